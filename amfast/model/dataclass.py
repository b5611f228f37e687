"""The standard library's ``dataclass``, except that a method is compiled when it is first used.

The library compiles up to six methods for each class, which would be a third of a node's start. Most are never called:
a node that is ready has used fewer than one in ten. Fields, slots, ``fields``, ``replace`` and ``asdict`` remain the
library's, and so do ``__eq__``, ``__hash__`` and ``__repr__``. A late method costs a third of a millisecond once, reads
no file, and is an ordinary method from then on.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from dataclasses import MISSING, FrozenInstanceError, field, fields
from functools import partial
from types import FunctionType
from typing import Any, Final, NoReturn, dataclass_transform, overload

__all__ = ["dataclass"]


_FROM_FACTORY: Final = object()
"""The default of a parameter whose field has a ``default_factory``."""


@overload
def dataclass[T](cls: type[T], /) -> type[T]: ...
@overload
def dataclass[T](**options: bool) -> Callable[[type[T]], type[T]]: ...
@dataclass_transform(field_specifiers=(field,))
def dataclass[T](cls: type[T] | None = None, /, **options: bool) -> type[T] | Callable[[type[T]], type[T]]:
    """Make a dataclass, with the options of the standard decorator. ``InitVar`` is not supported."""
    return partial(_make, **options) if cls is None else _make(cls)


def _make[T](cls: type[T], /, **options: bool) -> type[T]:
    if not options.get("slots") or options.keys() & {"init", "order", "unsafe_hash"}:
        return dataclasses.dataclass(**options)(cls)
    cls.__doc__ = cls.__doc__ or cls.__name__  # The library would make one up with inspect, which is slow.
    is_frozen = options.get("frozen", False)
    # To freeze a class, the library compiles two more methods. It insists on that below a class that it has frozen.
    has_standard_base = cls.__setattr__ not in (object.__setattr__, _refuse_change)
    without_methods = {"init": False, "eq": False, "repr": False, "frozen": is_frozen and has_standard_base}
    cls = dataclasses.dataclass(**options | without_methods)(cls)

    methods: dict[str, object] = {"__init__": _LateMethod(cls, "__init__", is_frozen)}
    if options.get("repr", True):
        methods["__repr__"] = _LateMethod(cls, "__repr__", is_frozen)
    if options.get("eq", True):
        methods["__eq__"] = _LateMethod(cls, "__eq__", is_frozen)
        methods["__hash__"] = _LateMethod(cls, "__hash__", is_frozen) if is_frozen else None
    if is_frozen:
        methods |= {"__setattr__": _refuse_change, "__delattr__": _refuse_change, "__setstate__": _restore}
    for name, method in methods.items():
        if vars(cls).get(name) is None:
            setattr(cls, name, method)
    return cls


class _LateMethod:
    """Stands in a class for a method, until the first lookup replaces it."""

    def __init__(self, cls: type, name: str, is_frozen: bool) -> None:
        self._class = cls
        self._name = name
        self._is_frozen = is_frozen

    def __get__(self, instance: object, owner: type | None = None) -> object:
        if self._name == "__init__":
            method = _constructor(self._class, self._is_frozen)
        else:
            method = _standard_method(self._class, self._name)
        method.__qualname__ = f"{self._class.__qualname__}.{self._name}"
        setattr(self._class, self._name, method)
        return method.__get__(instance, owner)


def _standard_method(cls: type, name: str) -> FunctionType:
    """Have the library compile one method, for another class with the same fields."""
    same_fields = [
        (each.name, each.type, field(repr=each.repr, hash=each.hash, compare=each.compare))
        for each in fields(cls)
    ]
    twin = dataclasses.make_dataclass(
        cls.__name__,
        same_fields,
        namespace={"__doc__": cls.__doc__},
        init=False,
        repr=name == "__repr__",
        eq=name == "__eq__",
        unsafe_hash=name == "__hash__",
    )
    method: FunctionType = vars(twin)[name]
    return method


def _constructor(cls: type, is_frozen: bool) -> FunctionType:
    """Compile ``__init__``. The library writes that of a frozen class only with two more, at three times the cost."""
    scope: dict[str, Any] = {"__from_factory": _FROM_FACTORY}
    positional: list[str] = []
    keywords: list[str] = []
    statements = []
    for each in fields(cls):
        name = parameter = value = each.name
        if each.default_factory is not MISSING:
            scope[f"__new_{name}"] = each.default_factory
            parameter = f"{name}=__from_factory"
            value = f"__new_{name}()" + (f" if {name} is __from_factory else {name}" if each.init else "")
        elif each.default is not MISSING:
            scope[f"__default_{name}"] = each.default
            parameter = f"{name}=__default_{name}"
            value = name if each.init else f"__default_{name}"
        elif not each.init:
            continue  # __post_init__ sets this field.
        if each.init:
            (keywords if each.kw_only else positional).append(parameter)
        if is_frozen:
            scope[f"__set_{name}"] = getattr(cls, name).__set__  # The slot itself takes any assignment.
            statements.append(f"__set_{name}(__self, {value})")
        else:
            statements.append(f"__self.{name} = {value}")
    if hasattr(cls, "__post_init__"):
        statements.append("__self.__post_init__()")
    parameters = ", ".join(["__self", *positional, *(["*", *keywords] if keywords else [])])
    exec(f"def __init__({parameters}): {'; '.join(statements) or 'pass'}", scope)  # noqa: S102 - names of fields
    constructor: FunctionType = scope["__init__"]
    return constructor


def _refuse_change(instance: object, name: str, _value: object = None) -> NoReturn:
    raise FrozenInstanceError(f"cannot change field {name!r} of {type(instance).__name__}")


def _restore(instance: object, state: tuple[None, dict[str, object]]) -> None:
    """Fill a frozen object for ``copy`` and ``pickle``, which would assign to its fields."""
    _, slots = state
    for name, value in slots.items():
        object.__setattr__(instance, name, value)
