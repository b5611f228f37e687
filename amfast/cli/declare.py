"""Declares command lines: each flag is a field of a dataclass, and each command has such a dataclass."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, fields
from functools import partial
from typing import Any, Literal

from amfast import __version__
from amfast.cli import values

Effect = Literal["full", "none"]
"""``none``: the flag is accepted, and the log warns that it has no effect."""


@dataclass(frozen=True, slots=True)
class Flag:
    """What the command line needs to know of a flag, besides the field that holds its value."""

    name: str
    kind: str
    """``string``, ``strings`` (repeatable), ``switch`` (no value), ``words`` or a key of :data:`PARSERS`."""
    default: str | None
    """The default as it would be typed; None if there is none, as for a switch that is off.

    A switch with the default ``auto`` is None unless it is given.
    """
    help: str
    effect: Effect = "full"
    """What the program does with it."""
    required: bool = False
    short: str = ""
    """One letter for use with a single dash."""
    hidden: bool = False
    """Whether help and completion leave it out."""
    most: int = 0
    """The most words that may be given; 0 for no limit."""


CHOICES: Mapping[str, Sequence[str]] = {"markup": ("html", "text"), "output": ("simple", "extended", "json")}
"""The possible values of each kind."""
PARSERS: dict[str, Callable[[str], Any]] = {
    "string": str,
    "strings": str,
    "duration": lambda text: values.parse_duration_ns(text) / 1e9,
    "int": values.parse_int,
    "size": values.parse_size,
    "memory": values.parse_memory_limit,
    "float": values.parse_float,
    "level": values.parse_log_level,
    "format": values.parse_log_format,
    "file": values.parse_file,
    **{kind: partial(values.parse_choice, choices) for kind, choices in CHOICES.items()},
}
"""The parser of each kind. It raises AmfastError. Switches have none."""


def flag(  # noqa: PLR0913 - each argument is a column of the table of flags
    name: str,
    kind: str,
    default: str | None,
    help_text: str,
    *,
    effect: Effect = "full",
    required: bool = False,
    short: str = "",
    hidden: bool = False,
    since: str = "",
) -> Any:  # noqa: ANN401 - it stands for the field's own type
    """Declare the field of one flag. ``since`` is the first Alertmanager that has it, if that is later than 0.25."""
    if since:
        help_text += f" Alertmanager does not have this flag before {since}."
    value: object
    if kind == "switch":
        value = None if default == "auto" else default == "true"
    elif kind == "strings":
        value = () if default is None else (default,)
    elif default is None and (kind == "file" or kind in CHOICES):
        value = ""
    else:
        value = PARSERS[kind](default or "")
    declared = Flag(name, kind, default, help_text, effect, required, short, hidden)
    return field(default=value, metadata={"flag": declared})


def words(name: str, help_text: str, *, most: int = 0) -> Any:  # noqa: ANN401 - it stands for the field's own type
    """Declare the field for words without a flag. Without ``most`` there may be any number."""
    return field(default=(), metadata={"flag": Flag(name, "words", None, help_text, most=most)})


def flags_of(options: type) -> dict[str, Flag]:
    """The flags of a dataclass by the names of their fields, in the order of the help."""
    return {name: flag for name, flag in _declared(options).items() if flag.kind != "words"}


def words_of(options: type) -> dict[str, Flag]:
    """The field for words without a flag, by its name. There is one at most."""
    return {name: flag for name, flag in _declared(options).items() if flag.kind == "words"}


def _declared(options: type) -> dict[str, Flag]:
    return {
        attribute.name: attribute.metadata["flag"]
        for attribute in fields(options)
        if "flag" in attribute.metadata
    }


@dataclass(frozen=True, slots=True)
class Command:
    """A program, or one of its commands. One that has commands itself cannot run."""

    name: str
    about: str = ""
    """Paragraphs with empty lines between them. Indented lines are shown as they are.

    The list of commands shows the words before the first full stop, colon or semicolon, and has room for 63 characters.
    """
    flags: Mapping[str, Flag] = field(default_factory=dict)
    """The flags, by the names of the fields that take their values."""
    words: Mapping[str, Flag] = field(default_factory=dict)
    """The positional arguments, by the names of the fields that take their values."""
    commands: Mapping[str, Command] = field(default_factory=dict)
    """The commands below this one, by name."""
    default: str = ""
    """The command that runs if none is named."""
    aliases: Mapping[str, str] = field(default_factory=dict)
    """Other words for the commands below this one, which help and completion leave out."""
    run: Callable[..., int | None] | None = None
    """The function that runs the command. It gives an exit status."""
    version: str = __version__
    """The text of ``--version``."""
