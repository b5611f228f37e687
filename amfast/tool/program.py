"""Runs one call of the tool, from the command line to the exit status."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from dataclasses import fields
from typing import Final

from amfast.cli import grammar
from amfast.model.errors import AmfastError
from amfast.tool import defaults
from amfast.tool.call import Call, Common
from amfast.tool.commands import program

_INTERRUPTED: Final = 130
_CONTROL_CHARACTERS: Final = frozenset((*range(0x20), *range(0x7F, 0xA0))) - {ord("\t"), ord("\n")}
"""Characters that control a terminal: they move its cursor, change its colours, and more."""


def run(name: str, argv: Sequence[str]) -> int:
    """Run a command, for the name under which the tool was called. The status is 0, or 1 after an error."""
    try:
        command, values = grammar.read(program(name), argv, defaults=defaults.read)
        names = {one.name for one in fields(Common)}
        common = Common(**{name: value for name, value in values.items() if name in names})
        call = Call(name, common, _print, _warn)
        if common.enable_feature:
            call.words  # noqa: B018 - unknown names are an error, whatever is asked
        return command.run(values, call) or 0 if command.run else 0
    except grammar.TextAsked as asked:
        _print(asked.text)
        return 0
    except AmfastError as error:
        _warn(f"{name}: error: {error}\n\n")
        return 1
    except KeyboardInterrupt:
        return _INTERRUPTED


def _print(text: str) -> None:
    if sys.stdout.isatty():  # the texts of alerts must not control the terminal; programs get every byte
        text = text.translate(dict.fromkeys(_CONTROL_CHARACTERS, "�"))
    try:
        sys.stdout.buffer.write(text.encode("utf-8", "surrogateescape"))
        sys.stdout.flush()
    except (
        BrokenPipeError
    ):  # the reader has ended; without this, the interpreter would try to write again at its end
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _warn(text: str) -> None:
    print(text, end="", file=sys.stderr)  # noqa: T201 - a command line's answer
