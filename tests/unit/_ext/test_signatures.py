"""stubtest passes over a compiled function that shows no signature, and would not notice a wrong stub."""

import inspect
import pkgutil
from importlib import import_module

import amfast._ext


def compiled_functions():
    for module in pkgutil.walk_packages(amfast._ext.__path__, "amfast._ext."):
        for member in vars(import_module(module.name)).values():
            if getattr(member, "__module__", "") == module.name:
                functions = vars(member).values() if isinstance(member, type) else [member]
                yield from filter(callable, filter(inspect.isroutine, functions))


def has_signature(function):
    try:
        inspect.signature(function)
    except ValueError:
        return False
    return True


def test_every_compiled_function_shows_its_signature():
    """One with a default that is no literal needs ``@cython.binding(True)`` for that."""
    public = [
        function
        for function in compiled_functions()
        if not getattr(function, "__name__", "_").startswith("_")
    ]
    assert len(public) > 200
    assert [function.__qualname__ for function in public if not has_signature(function)] == []
