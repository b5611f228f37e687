"""Imports modules from the file of the running program, in which build.py has put them behind the interpreter.

Code is read from there, and compiled modules go through files in memory: nothing is unpacked, so a start is as fast as
from an installation, on any disk, also where nothing may be written. Frozen into the program as ``_bundle``.
"""

import _imp
import marshal
import os
import sys
from _frozen_importlib import ModuleSpec

import _libraries

PROGRAM = "/proc/self/exe"
ROOT = "/bundle/"
"""What the paths of modules begin with. There is no such folder."""
TAIL = 16
"""The file ends with where the index begins, and how long it is."""
MAINS = {
    "tool": "amfast.programs.tool.__main__",
    "load": "amfast.programs.load.__main__",
    "": "amfast.__main__",
}
"""By the end of the name under which the program was called, what it runs."""
AUTHORITIES = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
)
"""Where Linux distributions keep the certificates that are trusted, in the order in which Go looks."""


class Bundle:
    """Finds and loads modules, and reads the files of packages, as ``importlib`` asks for it."""

    def __init__(self) -> None:
        self.file = os.open(PROGRAM, os.O_RDONLY | os.O_CLOEXEC)
        end = os.lseek(self.file, 0, os.SEEK_END)
        tail = os.pread(self.file, TAIL, end - TAIL)
        begin, size = int.from_bytes(tail[:8], "little"), int.from_bytes(tail[8:], "little")
        self.modules, self.files, self.libraries = marshal.loads(os.pread(self.file, size, begin))
        self.loaded = set()
        self.paths = "/proc/self/"

    def find_spec(self, name, path=None, target=None):
        entry = self.modules.get(name)
        if entry is None:
            return None
        file, is_package, _, _, _ = entry
        spec = ModuleSpec(name, self, origin=ROOT + file, is_package=is_package)
        spec.has_location = True
        if is_package:
            spec.submodule_search_locations.append(spec.origin.rpartition("/")[0])
        return spec

    def create_module(self, spec):
        _, _, begin, size, needs = self.modules[spec.name]
        if needs is None:
            return None
        for library in needs:
            self.load_library(library)
        file, spec.origin = self.in_memory(spec.name, begin, size)
        try:
            return _imp.create_dynamic(spec)
        finally:
            os.close(file)

    def exec_module(self, module):
        name = module.__spec__.name
        if self.modules[name][4] is None:
            exec(self.get_code(name), module.__dict__)
            if name == "botocore.loaders":
                read_from(self, module)
        else:
            _imp.exec_dynamic(module)

    def get_code(self, name):
        _, _, begin, size, _ = self.modules[name]
        return marshal.loads(os.pread(self.file, size, begin))

    def get_source(self, name):
        return None

    def is_package(self, name):
        return self.modules[name][1]

    def get_data(self, path):
        """The content of a file that came with a package."""
        try:
            begin, size = self.files[path.removeprefix(ROOT)]
        except KeyError:
            raise FileNotFoundError(path) from None
        return os.pread(self.file, size, begin)

    def get_resource_reader(self, name):
        return Resources(self, self.modules[name][0].rpartition("/")[0])

    def load_library(self, name):
        if name not in self.loaded:
            self.loaded.add(name)
            begin, size, needs = self.libraries[name]
            for other in needs:
                self.load_library(other)
            file, path = self.in_memory(name, begin, size)
            _libraries.load(path)
            os.close(file)

    def in_memory(self, name, begin, size):
        """An open file in memory with that part of the program, and its path.

        The linker takes two files of the same path for one, so each path is longer than the last.
        """
        self.paths += "./"
        file = _libraries.memory(name)
        while size:
            sent = os.sendfile(file, self.file, begin, size)
            begin, size = begin + sent, size - sent
        return file, f"{self.paths}fd/{file}"


def read_from(bundle, loaders):
    """Have botocore find its data in the bundle: it looks for files and folders by their paths."""
    import gzip
    import io

    def opened(path, _mode="rb"):
        if path.startswith(ROOT):
            return io.BytesIO(bundle.get_data(path))
        with open(path, "rb") as file:
            return io.BytesIO(file.read())

    loaders.os = Disk(bundle)
    loaders._JSON_OPEN_METHODS = {  # noqa: SLF001 - it cannot be told otherwise
        ".json": opened,
        ".json.gz": lambda path, _mode: io.BytesIO(gzip.decompress(opened(path).read())),
    }


class Disk:
    """``os`` and ``os.path`` where the files of the bundle are as good as others."""

    def __init__(self, bundle):
        self.bundle, self.path = bundle, self

    def __getattr__(self, name):
        return getattr(os.path, name, None) or getattr(os, name)

    def isfile(self, path):
        return path.removeprefix(ROOT) in self.bundle.files or os.path.isfile(path)

    def isdir(self, path):
        return self.inside(path).is_dir() or os.path.isdir(path)

    def exists(self, path):
        return self.isfile(path) or self.isdir(path)

    def listdir(self, path):
        return [one.name for one in self.inside(path).iterdir()] or os.listdir(path)

    def inside(self, path):
        return Resources(self.bundle, path.removeprefix(ROOT))


class Resources:
    """A folder or file of a package, as far as ``importlib.resources`` is used to read files."""

    def __init__(self, bundle, path):
        self.bundle, self.path, self.name = bundle, path, path.rpartition("/")[2]

    def files(self):
        return self

    def joinpath(self, *names):
        return Resources(self.bundle, "/".join((self.path, *names)))

    __truediv__ = joinpath

    def is_file(self):
        return self.path in self.bundle.files

    def is_dir(self):
        return any(path.startswith(self.path + "/") for path in self.bundle.files)

    def iterdir(self):
        here = self.path + "/"
        names = {path[len(here) :].partition("/")[0] for path in self.bundle.files if path.startswith(here)}
        return (self.joinpath(name) for name in sorted(names))

    def read_bytes(self):
        return self.bundle.get_data(self.path)

    def read_text(self, encoding="utf-8", errors="strict"):
        return self.read_bytes().decode(encoding, errors)

    def open(self, mode="r", **options):
        import io

        file = io.BytesIO(self.read_bytes())
        return file if "b" in mode else io.TextIOWrapper(file, **options)


def run():
    """Run what the program was called for, and return its status."""
    sys.meta_path.append(Bundle())
    if "SSL_CERT_FILE" not in os.environ:
        for path in AUTHORITIES:
            if os.path.exists(path):
                os.environ["SSL_CERT_FILE"] = path
                break
    called = os.path.basename(sys.argv[0])
    main = next(module for part, module in MAINS.items() if called.endswith(part))
    return __import__(main, fromlist=["main"]).main()
