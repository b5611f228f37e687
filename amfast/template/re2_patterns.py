"""Patterns that RE2 compiles, with Go's errors."""

from __future__ import annotations

import re
from typing import Final

import re2

from amfast.matching.regex import PatternError

_ESCAPES = re.compile(r"\\Q.*?(?:\\E|\Z)|\\(.)", re.DOTALL)
_GO_WORDS: Final = {
    "missing )": "missing closing )",
    "missing ]": "missing closing ]",
    "trailing \\": "trailing backslash at end of expression",
    "no argument for repetition operator": "missing argument to repetition operator",
    "bad repetition operator": "invalid nested repetition operator",
    "invalid repetition size": "invalid repeat count",
    "invalid named capture group": "invalid named capture",
    "invalid perl operator": "invalid or unsupported Perl syntax",
    "pattern too large - compile failed": "expression too large",
}


def compiled(text: str, options: re2.Options) -> re2._Regexp:
    """Compile a pattern for searches in bytes. Raises PatternError with Go's message."""
    if any(escape[1] == "C" for escape in _ESCAPES.finditer(text)):
        raise PatternError(_without_byte_escape(text, options))
    try:
        re2.purge()  # The library has a cache of its own, which would keep the pattern's memory.
        return re2.compile(text.encode(), options)
    except UnicodeEncodeError:
        raise PatternError("invalid UTF-8") from None
    except re2.error as error:
        raise PatternError(_in_go_words(error.args[0])) from None


def _without_byte_escape(text: str, options: re2.Options) -> str:
    r"""Return the first error in a pattern with ``\C``, which RE2 accepts and Go does not. Both refuse ``\G``."""
    try:
        compiled(_ESCAPES.sub(lambda escape: r"\G" if escape[1] == "C" else escape[0], text), options)
    except PatternError as error:
        return str(error).replace(r"\G", r"\C")
    return r"invalid escape sequence: `\C`"


def _in_go_words(text: bytes) -> str:
    """Rewrite an error of RE2 in Go's form, such as ``missing closing ): `^(?:a()$` ``."""
    reason, _, fragment = text.decode("utf-8", "replace").partition(": ")
    return f"{_GO_WORDS.get(reason, reason)}: `{fragment}`"
