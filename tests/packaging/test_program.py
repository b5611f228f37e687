"""A program that is one file imports its modules from itself: code, compiled modules, and files of packages."""

import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tomllib
from importlib.metadata import files
from pathlib import Path

import pytest
from packaging.requirements import Requirement

from amfast.web.ui_files import without_comments
from tests.support.node_process import NodeProcess
from tests.support.web import ask

ROOT = Path(__file__).parents[2]
MAIN = """
import sys
from importlib.resources import files
from pkgutil import get_data

def main():
    import json, ssl
    from amfast._ext import first
    from amfast._ext import second
    said = [
        sys.argv[1:],
        get_data("amfast", "texts/one.txt").decode(),
        files("amfast").joinpath("texts", "one.txt").read_text(),
        [path.name for path in files("amfast").joinpath("texts").iterdir()],
        [module.__name__ for module in (first, second) if module.__file__.startswith("/proc/self/")],
        ssl.create_default_context().check_hostname,
        sys.path,
    ]
    print(json.dumps(said))
    return 7
"""
MODULE = """
#include <Python.h>
static struct PyModuleDef module = {PyModuleDef_HEAD_INIT, "amfast._ext.NAME", NULL, -1};
PyMODINIT_FUNC PyInit_NAME(void) { return PyModule_Create(&module); }
"""
CAN_BE_LINKED = """
import os, sys, sysconfig
facts = sysconfig.get_config_vars()
library = f"{facts['LIBPL']}/libpython{facts['LDVERSION']}.a"
if sys.version_info >= (3, 14) and os.path.exists(library) and sys.base_prefix != "/usr":
    print(sys.executable, sysconfig.get_path("include"), facts["EXT_SUFFIX"], sep="\\n")
"""


def python_to_link() -> list[str]:
    """Its program, the folder of its headers, and how its compiled modules end. It need not be the one that tests."""
    for python in filter(None, (shutil.which(ROOT / "build/program/python/bin/python3"), sys.executable)):
        asked = subprocess.run([python, "-c", CAN_BE_LINKED], capture_output=True, text=True, check=False)
        if asked.stdout:
            return asked.stdout.splitlines()
    pytest.skip("needs a Python with its static library (scripts/install-static-python)")


@pytest.fixture(scope="module")
def linked(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The file that keeps the linked interpreter, so that it is linked once."""
    return tmp_path_factory.mktemp("interpreter") / "linked"


def build_program(python: str, linked: Path, folder: Path) -> Path:
    """Make a program of ``folder/packages``."""
    command = [python, ROOT / "packaging" / "program" / "build.py", "--packages", folder / "packages"]
    command += ["--linked", linked, "--out", folder / "program", "--notice", folder / "NOTICE"]
    subprocess.run([str(word) for word in command], check=True, timeout=1100)
    return folder / "program"


def copy_dependencies(packages: Path) -> None:
    for line in tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]:
        needed = Requirement(line)
        if needed.marker is None or needed.marker.evaluate():
            for file in files(needed.name):
                if file.suffix != ".pyc" and ".." not in file.parts:
                    (packages / file).parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(file.locate(), packages / file)


def test_a_node_in_one_file_serves_its_page_and_has_its_templates(tmp_path: Path, linked: Path) -> None:
    python, _, suffix = python_to_link()
    if suffix != sysconfig.get_config_var("EXT_SUFFIX"):
        pytest.skip("needs a Python with its static library in the version that the modules were built for")
    # `make newest` puts the modules of another Python beside these.
    foreign = {path.name for path in (ROOT / "amfast").rglob("*.so") if not path.name.endswith(suffix)}
    unused = shutil.ignore_patterns("*.c", "__pycache__", *foreign)
    shutil.copytree(ROOT / "amfast", tmp_path / "packages" / "amfast", ignore=unused)
    copy_dependencies(tmp_path / "packages")
    program = build_program(python, linked, tmp_path)
    shutil.rmtree(tmp_path / "packages")
    with NodeProcess(tmp_path, command=[str(program)], env=os.environ) as node:
        served = ask(node.port, "GET", "/page/alerts/alerts.js").body
    assert served == without_comments((ROOT / "amfast/web/ui/alerts/alerts.js").read_bytes())
    (tmp_path / "amtool").hardlink_to(program)
    render = ("template", "render", "--template.glob=x", '--template.text={{ template "__alertmanager" . }}')
    assert subprocess.check_output([tmp_path / "amtool", *render], text=True, timeout=60) == "Alertmanager"


def test_a_program_of_one_file_needs_nothing_beside_it(tmp_path: Path, linked: Path) -> None:
    python, include, suffix = python_to_link()
    package = tmp_path / "packages" / "amfast"
    (package / "_ext").mkdir(parents=True)
    (package / "texts").mkdir()
    (package / "texts" / "one.txt").write_text("eins, два")
    (package / "__main__.py").write_text(MAIN)
    for init in (package, package / "_ext"):
        (init / "__init__.py").touch()
    for name in ("first", "second"):
        command = [
            "cc",
            "-shared",
            "-fPIC",
            f"-I{include}",
            "-xc",
            "-",
            "-o",
            package / "_ext" / (name + suffix),
        ]
        subprocess.run(command, input=MODULE.replace("NAME", name), text=True, check=True)
    alone = tmp_path / "alone"
    alone.mkdir()
    build_program(python, linked, tmp_path).rename(alone / "alertmanager")
    (alone / "json.py").write_text("raise SystemExit('a module of somebody else')")
    environment = {"PYTHONPATH": str(alone), "PYTHONHOME": "/nowhere"}
    run = subprocess.run(
        ["./alertmanager", "--x", "ü"],
        cwd=alone,
        env=environment,
        capture_output=True,
        check=False,
        timeout=60,
    )
    assert run.returncode == 7, run.stderr.decode()
    text, names = "eins, два", ["amfast._ext.first", "amfast._ext.second"]
    assert json.loads(run.stdout) == [["--x", "ü"], text, text, ["one.txt"], names, True, []]


def test_no_part_of_the_standard_library_is_left_out_that_amfast_imports(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.syspath_prepend(ROOT / "packaging" / "program")
    import build

    imports = re.compile(r"^ *(?:import|from) (\w+)", re.MULTILINE)
    sources = (path.read_text() for path in (ROOT / "amfast").rglob("*.py"))
    names = {name for source in sources for name in imports.findall(source)} & sys.stdlib_module_names
    assert "asyncio" in names
    for name in names - {"uuid"}:  # which can do without its compiled part
        for place in (
            f"{name}.py",
            f"{name}/__init__.py",
            f"lib-dynload/_{name}.so",
            f"lib-dynload/{name}.so",
        ):
            assert not build.LEFT_OUT.match(place), name


def test_a_program_finds_packages_in_a_folder_without_a_module_of_its_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(ROOT / "packaging" / "program")
    import build

    package = tmp_path / "backports" / "zstd"
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    bundle = build.Bundle()
    bundle.add_tree(tmp_path)
    assert {name: is_package for name, (_, is_package, *_) in bundle.modules.items()} == {
        "backports": True,
        "backports.zstd": True,
    }
