"""Runs one call of the tool, from the command line to the exit status."""

import os
import re
import sys
from collections.abc import Sequence
from functools import partial
from typing import Final

from amfast.cli import grammar
from amfast.cli.texts import TextAsked
from amfast.model.errors import AmfastError
from amfast.programs.tool.call import AMTOOL, Call, Common
from amfast.programs.tool.commands import program

_INTERRUPTED: Final = 130
_CONTROLS: Final = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
"""Characters that move the cursor of a terminal, change its colours or reverse its text, and invalid bytes."""
_UNPAIRED: Final = re.compile("[\ud800-\udc7f\udd00-\udfff]")
"""JSON can name these halves of characters, but UTF-8 has no bytes for them."""


def run(name: str, argv: Sequence[str]) -> int:
    """Run a command, for the name under which the tool was called. The status is 0, or 1 after an error."""
    try:
        return grammar.invoke(program(name), name, argv, partial(_call, name)) or 0
    except TextAsked as answer:
        _print(answer.text)
        return 0
    except AmfastError as error:
        _warn(f"{name}: error: {error}\n\n")
        return 1
    except KeyboardInterrupt:
        return _INTERRUPTED


def _call(name: str, common: Common) -> Call:
    write_exactly = partial(_print, is_exact=True)
    call = Call(name, common, write_exactly if name == AMTOOL else _print, write_exactly, _warn)
    if common.enable_feature:
        call.words  # noqa: B018 - unknown names are an error, whatever is asked
    return call


def _escaped(text: str, characters: re.Pattern[str]) -> str:
    """JSON and YAML read these escapes as the characters themselves, so a program loses nothing."""
    return characters.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


def _print(text: str, *, is_exact: bool = False) -> None:
    """Print a text. A pipe may end at a terminal too, so it gets control characters only with ``is_exact``."""
    keeps_controls = is_exact and not sys.stdout.isatty()
    unsafe = _UNPAIRED if keeps_controls else _CONTROLS
    text = _escaped(text, unsafe)
    try:
        sys.stdout.buffer.write(text.encode("utf-8", "surrogateescape"))
        sys.stdout.flush()
    except BrokenPipeError:
        # The reader has ended. Without this, the interpreter would try to write again when it exits.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _warn(text: str) -> None:
    print(_escaped(text, _CONTROLS), end="", file=sys.stderr)  # noqa: T201 - a command line's answer
