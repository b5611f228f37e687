"""Compiles modules for tests, to call what only compiled modules can call."""

import fcntl
import importlib.util
import subprocess
import sys
from hashlib import sha256
from pathlib import Path
from types import ModuleType

ROOT = Path(__file__).parents[2]
BUILD = """
import sys
from Cython.Build import cythonize
from setuptools import setup
root, name = sys.argv[1:]
modules = cythonize([f"{name}.pyx"], include_path=[root], language_level=3, quiet=True)
setup(ext_modules=modules, script_args=["--quiet", "build_ext", "--inplace"])
"""


def compiled(name: str, source: str) -> ModuleType:
    """The module, which is compiled once for all tests, and again when anything that it may include has changed."""
    headers = sorted((ROOT / "amfast" / "_ext").rglob("*.pxd"))
    seen = sha256("\0".join([sys.version, source, *(path.read_text() for path in headers)]).encode())
    folder = ROOT / "build" / "tests" / f"{name}-{seen.hexdigest()[:16]}"
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not list(folder.glob(f"{name}.*.so")):
            (folder / f"{name}.pyx").write_text(source)
            command = [sys.executable, "-c", BUILD, str(ROOT), name]
            done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
            assert done.returncode == 0, done.stderr
    (built,) = folder.glob(f"{name}.*.so")
    spec = importlib.util.spec_from_file_location(name, built)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
