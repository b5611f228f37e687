"""A program that is one file imports its modules from itself: code, compiled modules, and files of packages."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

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
TWO_MODULES = """
#include <Python.h>
#define MODULE(name) \\
  static struct PyModuleDef name = {PyModuleDef_HEAD_INIT, "amfast._ext." #name, NULL, -1}; \\
  PyMODINIT_FUNC PyInit_##name(void) { return PyModule_Create(&name); }
MODULE(first)
MODULE(second)
"""
CAN_BE_LINKED = """
import os, sys, sysconfig
facts = sysconfig.get_config_vars()
library = f"{facts['LIBPL']}/libpython{facts['LDVERSION']}.a"
if sys.version_info >= (3, 11) and os.path.exists(library) and sys.base_prefix != "/usr":
    print(sys.executable, sysconfig.get_path("include"), facts["EXT_SUFFIX"], sep="\\n")
"""


def python_to_link() -> list[str]:
    """Its program, the folder of its headers, and how its compiled modules end. It need not be the one that tests."""
    for python in filter(None, (sys.executable, shutil.which("python3"))):
        asked = subprocess.run([python, "-c", CAN_BE_LINKED], capture_output=True, text=True, check=False)
        if asked.stdout:
            return asked.stdout.splitlines()
    pytest.skip("needs a Python of its own folder, with its static library")


def test_a_program_of_one_file_needs_nothing_beside_it(tmp_path: Path) -> None:
    python, include, suffix = python_to_link()
    package = tmp_path / "packages" / "amfast"
    (package / "_ext").mkdir(parents=True)
    (package / "texts").mkdir()
    (package / "texts" / "one.txt").write_text("eins, два")
    (package / "__main__.py").write_text(MAIN)
    for init in (package, package / "_ext"):
        (init / "__init__.py").touch()
    modules = package / "_ext" / f"modules{suffix}"
    subprocess.run(
        ["cc", "-shared", "-fPIC", f"-I{include}", "-xc", "-", "-o", modules],
        input=TWO_MODULES.encode(),
        check=True,
    )
    build = [python, ROOT / "packaging" / "program" / "build.py", "--packages", tmp_path / "packages"]
    build += ["--linked", tmp_path / "linked", "--out", tmp_path / "program", "--notice", tmp_path / "NOTICE"]
    subprocess.run([str(word) for word in build], check=True, capture_output=True, timeout=300)
    alone = tmp_path / "alone"
    alone.mkdir()
    (tmp_path / "program").rename(alone / "alertmanager")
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
