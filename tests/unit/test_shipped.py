"""The packages hold only what the programs use, in forms that every supported system takes."""

import ast
import re
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.programs.tool.commands import MODULES

ROOT = Path(__file__).parents[2]
PACKAGE = ROOT / "amfast"
KINDS = (*BUILT, *ROBOTS)

LOADED_BY_NAME = {
    *(f"amfast.receivers.{kind}" for kind in KINDS),
    *(f"amfast.config.receivers.{kind}" for kind in BUILT),
    *(f"amfast.programs.tool.{module}" for module in MODULES.values()),
}
CALLED_BY_LIBRARIES = {
    *("data_received", "eof_received"),
    *("on_message_begin", "on_url", "on_header", "on_headers_complete", "on_body", "on_message_complete"),
    "format_commands",
    *("writable", "cert_verify", "_get_ssl_context", "_setup_proxy_ssl_context", "_setup_ssl_cert"),
}
"""These are the methods that asyncio, Click, httptools, io, requests and botocore call."""
KEPT = {
    "amfast.receivers.sender.Messenger",  # The manual offers it to those who write a kind of receiver.
    "amfast.programs.load.shape.TWELFTH",  # The benchmarks use it, and it has to change with the labels beside it.
}


@cache
def sources() -> dict[str, str]:
    """The text of each Python module by its dotted name."""
    return {
        ".".join(path.relative_to(ROOT).with_suffix("").parts): path.read_text()
        for path in PACKAGE.rglob("*.py")
        if path.name != "_version.py"
    }


def test_every_module_is_a_program_or_is_imported_by_the_package():
    """What only the tests or ``make docs`` need belongs in ``tests/support``."""
    imported = LOADED_BY_NAME | KEPT
    for text in sources().values():
        for module, names in re.findall(r"(?m)^ *from (amfast[\w.]*) import (\([^)]*|.*)", text):
            imported |= {module, *(f"{module}.{name}" for name in re.findall(r"\w+", names))}
    assert [name for name in sources().keys() - imported if not name.endswith("__")] == []


def test_no_module_doubles_as_a_command():
    commands = [name for name, text in sources().items() if '__name__ == "__main__"' in text]
    assert [name for name in commands if not name.endswith(".__main__")] == []


def test_every_function_class_and_constant_is_used_by_the_package():
    """This goes by names alone, so it misses an unused method that has the name of a used one."""
    used = CALLED_BY_LIBRARIES | {kind.capitalize() for kind in KINDS}
    for path in PACKAGE.rglob("*.pyx"):
        used.update(re.findall(r"\.(\w+)", path.read_text()))
    defined = set()
    for module, text in sources().items():
        defined |= {(module, name) for name in re.findall(r"(?m)^(\w+)(?::[^=\n]+)? = ", text)}
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name) | ast.ClassDef(name=name):
                    defined.add((module, name))
                case ast.Name(id=name, ctx=ast.Load()) | ast.Attribute(attr=name) | ast.alias(name=name):
                    used.add(name)
                case ast.Constant(value=str(name)):
                    used.add(name)
    unused = {f"{module}.{name}" for module, name in defined if name not in used and name[:2] != "__"}
    assert sorted(unused - KEPT) == []


def test_no_scripts_of_the_page_import_one_another_in_a_circle():
    """A script that is loaded later counts too. A type in a comment does not, nor does a list to preload."""
    graph = {}
    for path in (PACKAGE / "web/ui").rglob("*.js"):
        code = re.sub(r"(?s)/\*\*.*?\*/", "", path.read_text())
        graph[path.resolve()] = {
            (path.parent / name).resolve() for name in re.findall(r'(?:from |import[ (])"(\.[^"]+)"', code)
        }
    assert any(graph.values())
    TopologicalSorter(graph).prepare()  # raises CycleError with the circle


def test_the_debian_package_does_without_the_option_that_adduser_is_going_to_lose():
    scripts = [path for path in (ROOT / "packaging" / "debian").iterdir() if path.is_file()]
    assert [path.name for path in scripts if "--gecos" in path.read_text()] == []
