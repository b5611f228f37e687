"""Has RE2 compile the patterns of templates, unless that would hold up the event loop for long.

RE2 cannot pause, and its time grows with the square of what a pattern repeats. So the engine of the matchers reads a
pattern first: it tells the size in linear time, and the errors in Go's words.
"""

from typing import Final

import re2

from amfast._ext.matching.regex_search import Regex
from amfast.matching.regex import PatternError

PATTERN_MAX: Final = 4096
"""A pattern may have this many characters."""
PARTS_MAX: Final = 16_384
"""A pattern may have this many parts with its repetitions written out. RE2 takes up to a quarter of a second."""
_MEMORY_MAX: Final = 4 << 20
"""This also ends the compiling of large classes after about that time."""
_TOO_MANY_CLASSES: Final = r"expression too large: it repeats large classes such as \pL too often"
_IN_GO_WORDS: Final = {"invalid escape sequence: `\\`": "trailing backslash at end of expression: ``"}
"""No matcher has this error, because its expression stands in parentheses."""

_COMPILING_STEPS: Final = 1_000
"""Each count such as ``{0,1000}`` costs this again, as RE2 writes out even those that it then drops."""
_STEPS_PER_INSTRUCTION: Final = 8
"""This includes the reverse program, which RE2 makes at the first match."""
_SQUARED_PARTS_PER_STEP: Final = 100

_OPTIONS = re2.Options()
_OPTIONS.max_mem = _MEMORY_MAX
_OPTIONS.log_errors = False


def checked(text: str) -> Regex:
    """Read a pattern for its size. Raises PatternError."""
    if len(text) > PATTERN_MAX:
        raise PatternError(f"expression too large: {len(text)} characters (at most {PATTERN_MAX})")
    try:
        program = Regex(text.encode())
    except UnicodeEncodeError:
        raise PatternError("invalid UTF-8") from None
    except ValueError as error:
        raise PatternError(_IN_GO_WORDS.get(str(error), str(error))) from None
    if program.size > PARTS_MAX:
        raise PatternError(
            f"expression too large: {program.size} parts with its repetitions written out (at most {PARTS_MAX}); "
            "write * or + in place of counts such as {0,1000}"
        )
    return program


def compiled(text: str) -> tuple[re2._Regexp, int]:
    """Return a pattern for searches in bytes, and the steps of a rendering that this has cost. Raises PatternError."""
    program = checked(text)
    try:
        re2.purge()  # The library has a cache of its own, which would keep the pattern's memory.
        regexp = re2.compile(text.encode(), _OPTIONS)
    except re2.error as error:
        reason, _, fragment = error.args[0].decode(errors="replace").partition(": ")
        raise PatternError(f"{reason}: `{fragment}`" if fragment else _TOO_MANY_CLASSES) from None
    steps = _COMPILING_STEPS * (1 + text.count("{")) + program.ranges_read
    repeated = max(program.size - len(text), 0)
    return (
        regexp,
        steps + _STEPS_PER_INSTRUCTION * regexp.programsize + repeated**2 // _SQUARED_PARTS_PER_STEP,
    )
