"""Make a program that is one file: ``python build.py --packages FOLDER --out FILE …``.

It holds the interpreter that runs this script, its standard library and the packages of FOLDER. The interpreter needs
its static library (``libpythonX.Y.a``). The compiler is that of the interpreter's own folder, or the machine's.
"""

import argparse
import importlib.machinery
import marshal
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Iterator
from pathlib import Path

from licences import notice

HERE = Path(__file__).parent
ROOT = "/bundle/"
STANDARD = Path(sysconfig.get_path("stdlib"))
LIBRARIES = Path(sysconfig.get_config_var("LIBDIR"))
BASE = Path(sys.base_prefix)

FROZEN = ("encodings", "encodings.aliases", "encodings.utf_8", "encodings.latin_1")
"""What the interpreter imports before it asks the bundle."""
LEFT_OUT = re.compile(
    r"(test|idlelib|turtledemo|tkinter|lib2to3|ensurepip|venv|pydoc_data|curses|site-packages|config-[^/]*)/"
    r"|lib-dynload/(_test|_xx|xx|_tkinter|_curses|readline|_uuid|_ctypes_test)|turtle\.py"
    r"|botocore/data/(?!(sns|sts|sso|sso-oidc|signin)/)[^/]*/"
    r"|.*(__pycache__|/tests?/|/_testcapi\.)"
)
"""Parts of the standard library and of packages that no program of ours uses."""
CODE_SUFFIXES = (".py", ".so", ".pyc", ".pyi", ".pyx", ".pxd", ".c", ".h", ".typed", ".a", ".exe")


class Bundle:
    """What stands behind the interpreter, and the index that says where."""

    def __init__(self) -> None:
        self.content = bytearray()
        self.modules: dict[str, tuple[str, bool, int, int, tuple[str, ...] | None]] = {}
        self.files: dict[str, tuple[int, int]] = {}
        self.libraries: dict[str, tuple[int, int, tuple[str, ...]]] = {}

    def add(self, data: bytes) -> tuple[int, int]:
        begin = len(self.content)
        self.content += data
        return begin, len(data)

    def add_tree(self, folder: Path) -> None:
        for path in sorted(folder.rglob("*")):
            name = path.relative_to(folder).as_posix()
            if path.is_dir() or LEFT_OUT.match(name):
                continue
            if path.suffix == ".py":
                place = self.add(marshal.dumps(code_of(path, name)))
                self.modules[module_of(name)] = (name, path.name == "__init__.py", *place, None)
            elif path.suffix == ".so":
                self.add_compiled(path, name.removeprefix("lib-dynload/"))
            elif path.suffix not in CODE_SUFFIXES and folder != STANDARD and ".dist-info/" not in name:
                self.files[name] = self.add(path.read_bytes())
        self.add_namespaces()

    def add_namespaces(self) -> None:
        """Add an empty module for each folder of modules that has none, as namespace packages do."""
        for name in list(self.modules):
            module = name
            while (module := module.rpartition(".")[0]) and module not in self.modules:
                file = f"{module.replace('.', '/')}/__init__.py"
                code = compile("", ROOT + file, "exec", dont_inherit=True)
                self.modules[module] = (file, True, *self.add(marshal.dumps(code)), None)

    def add_compiled(self, path: Path, name: str) -> None:
        if path.name.endswith(tuple(importlib.machinery.EXTENSION_SUFFIXES)):
            self.modules[module_of(name)] = (name, False, *self.add(stripped(path)), self.needs(path))

    def needs(self, path: Path) -> tuple[str, ...]:
        """The libraries that come with this interpreter and not with every Linux, which are added."""
        listing = run(tool("readelf"), "--dynamic", path)
        names = tuple(
            name for name in re.findall(r"NEEDED.*\[(.*)\]", listing) if (LIBRARIES / name).exists()
        )
        for name in names:
            if name not in self.libraries:
                self.libraries[name] = (0, 0, ())  # for those that need each other
                library = LIBRARIES / name
                self.libraries[name] = (*self.add(stripped(library)), self.needs(library))
        return names


def module_of(name: str) -> str:
    """``yaml._yaml`` for ``yaml/_yaml.cpython-314-x86_64-linux-gnu.so``."""
    folder, _, file = name.rpartition("/")
    parts = [*folder.split("/"), file.partition(".")[0]] if folder else [file.partition(".")[0]]
    return ".".join(parts).removesuffix(".__init__")


def code_of(path: Path, name: str) -> object:
    source = path.read_bytes().replace(os.fsencode(BASE), b"/usr")
    return compile(source, ROOT + name, "exec", dont_inherit=True)


def stripped(path: Path) -> bytes:
    """A library without symbols for debugging, and without the folder in which it lies here.

    What it looks for there, such as OpenSSL its settings, it finds where Linux has it; nobody else can put it there.
    """
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / "library"
        run(tool("strip"), "--strip-unneeded", "-o", copy, path)
        data = copy.read_bytes()
    base = re.escape(os.fsencode(BASE))

    def elsewhere(found: re.Match[bytes]) -> bytes:
        text = re.sub(base + rb"(?=/ssl)", b"/etc", found[0])
        return re.sub(base, b"/usr", text).ljust(len(found[0]), b"\0")

    return re.sub(base + rb"[^\0]*", elsewhere, data)


def run(*command: str | Path) -> str:
    return subprocess.run(
        [str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True
    ).stdout


def frozen_header() -> Iterator[str]:
    """The C source of the modules that are linked in."""
    sources = {"_bundle": HERE / "bundle.py"}
    for name in FROZEN:
        path = STANDARD / name.replace(".", "/")
        sources[name] = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    rows = []
    for number, (name, path) in enumerate(sources.items()):
        code = marshal.dumps(code_of(path, f"{name}.py"))
        yield f"static const unsigned char code_{number}[] = {{{','.join(map(str, code))}}};\n"
        rows.append(f'{{"{name}", code_{number}, {len(code)}, {int(path.name == "__init__.py")}}}')
    yield f"static const struct _frozen frozen[] = {{{', '.join(rows)}, {{0}}}};\n"


def tool(name: str) -> str:
    """A program of the compiler's, such as ``gcc``."""
    return str(next((BASE / "bin").glob(f"*-linux-gnu-{name}"), name))


def link(out: Path) -> None:
    """Make the program without its modules, unless it is there and younger than its sources."""
    sources = (HERE / "program.c", HERE / "bundle.py", HERE / "build.py")
    if out.exists() and out.stat().st_mtime > max(source.stat().st_mtime for source in sources):
        return
    version = sysconfig.get_config_var("LDVERSION")
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "frozen.h").write_text("".join(frozen_header()))
        run(
            tool("gcc"),
            "-std=gnu23",
            "-O2",
            "-flto=auto",  # takes minutes, and makes everything a tenth faster
            f"-I{folder}",
            f"-I{sysconfig.get_path('include')}",
            HERE / "program.c",
            "-Wl,--export-dynamic,--whole-archive",
            Path(sysconfig.get_config_var("LIBPL")) / f"libpython{version}.a",
            "-Wl,--no-whole-archive",
            *(sysconfig.get_config_var("LIBS") + " " + sysconfig.get_config_var("SYSLIBS")).split(),
            "-s",
            "-o",
            out,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--packages", type=Path, required=True, help="folder that pip --target has filled")
    parser.add_argument("--linked", type=Path, required=True, help="where the interpreter alone is kept")
    parser.add_argument("--out", type=Path, required=True, help="the program")
    parser.add_argument("--notice", type=Path, required=True, help="what it holds, and under which licences")
    options = parser.parse_args()
    link(options.linked)
    shutil.copy(options.linked, options.out)
    bundle = Bundle()
    bundle.add_tree(STANDARD)
    bundle.add_tree(options.packages)
    options.notice.write_text(notice(options.packages, bundle.libraries))
    start = options.out.stat().st_size

    def moved(table: dict) -> dict:
        """The table with places in the program instead of places in the bundle."""
        at = 2 if table is bundle.modules else 0
        return {name: (*row[:at], row[at] + start, *row[at + 1 :]) for name, row in table.items()}

    index = marshal.dumps((moved(bundle.modules), moved(bundle.files), moved(bundle.libraries)))
    with options.out.open("ab") as file:
        file.write(bundle.content + index)
        file.write((start + len(bundle.content)).to_bytes(8, "little") + len(index).to_bytes(8, "little"))


if __name__ == "__main__":
    main()
