"""Declares Click's options and arguments as the fields of a dataclass, so that their values are typed and frozen."""

from collections.abc import Callable
from dataclasses import field, fields
from typing import Any, Final

import click

from amfast.cli import values
from amfast.model.errors import AmfastError


class _Parsed[Value](click.ParamType[Value]):
    def __init__(self, name: str, parse: Callable[[str], Value]) -> None:
        self.name = name
        self._parse = parse

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> Value:
        try:
            return self._parse(value)
        except AmfastError as error:
            self.fail(str(error), param, ctx)


DURATION: Final = _Parsed("duration", lambda text: values.parse_duration_ns(text) / 1e9)
INTEGER: Final = _Parsed("integer", values.parse_int)
FLOAT: Final = _Parsed("float", values.parse_float)
SIZE: Final = _Parsed("size", values.parse_size)
MEMORY: Final = _Parsed("size", values.parse_memory_limit)
FILE: Final = click.Path(exists=True, dir_okay=False)


def option(*names: str, since: str = "", has_effect: bool = True, **settings: Any) -> Any:  # noqa: ANN401 - the field's type
    """The field for a ``click.Option``, whose default is written as it is typed. Without one, the field is empty.

    ``since`` is the first Alertmanager that has the flag, if that is later than 0.25. A flag without effect is
    accepted, and only the reference lists it: help, manual page and completion leave it out.
    """
    if since:
        settings["help"] += f" Alertmanager does not have this flag before {since}."
    if not has_effect:
        settings["help"] += " Without effect."
        settings["hidden"] = True
    default = settings.get("default", () if settings.get("multiple") else "")
    settings["show_default"] = bool(default)
    if default and "type" in settings:
        default = settings["type"](default)
    metadata = {"parameter": lambda name: click.Option([*names, name], **settings), "has_effect": has_effect}
    return field(default=default, metadata=metadata)


def switch(name: str, *short: str, default: bool | None = False, **settings: Any) -> Any:  # noqa: ANN401 - the field's type
    """The field for an option without a value, which ``--no-`` before its name turns off."""
    return option(f"{name}/--no-{name.removeprefix('--')}", *short, default=default, **settings)


def argument(metavar: str, *, nargs: int = -1, **settings: Any) -> Any:  # noqa: ANN401 - the field's type
    """The field for a ``click.Argument``: any number of words, or with ``nargs=1`` one or None."""
    settings |= {"metavar": metavar, "nargs": nargs, "required": False}
    metadata = {"parameter": lambda name: click.Argument([name], **settings)}
    return field(default=None if nargs == 1 else (), metadata=metadata)


def parameters_of(options: type) -> list[click.Parameter]:
    """The options and arguments of a dataclass, named after its fields."""
    return [member.metadata["parameter"](member.name) for member in fields(options) if member.metadata]


def given_to(options: type, ctx: click.Context) -> dict[str, Any]:
    """The values that somebody has given for the fields of a dataclass."""
    return {
        member.name: ctx.params[member.name]
        for member in fields(options)
        if ctx.get_parameter_source(member.name) not in (None, click.ParameterSource.DEFAULT)
    }
