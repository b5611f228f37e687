"""Regular expressions of matchers. One engine (``_ext/matching/regex_search.pyx``) searches all, in linear time.

Patterns are anchored by wrapping, ``^(?:…)$``, and searched for, exactly as Alertmanager does it: a pattern
such as ``a)|(b`` is legal there and means what the wrapped text means (docs/alertmanager/configuration.md, Matchers).
"""

from __future__ import annotations

import logging
import re
from collections import OrderedDict, deque
from functools import partial
from threading import Lock
from typing import Final, Self, cast
from weakref import ref

from amfast._ext.matching.regex_search import Regex
from amfast.matching.budget import QUICK_STEPS
from amfast.matching.regex_threads import STEPS_MAX, searches

EFFORT_MAX: Final = 16 << 20
"""The programs of all patterns of one request may have this many steps. A million are compiled in 15 ms."""
LITERALS_MAX: Final = 256
"""A list of up to this many plain values is filed under each of them. A longer one is filed as a pattern."""
PATTERNS_REMEMBERED: Final = 64
"""The latest short patterns are kept, so that what is checked first and stored later is compiled once."""
_SHORT_CHARS: Final = 1024
_LITERALS_CHARS_MAX: Final = 64 * LITERALS_MAX
_SMALL_STEPS: Final = 4096
"""A program of up to this size is kept as long as its pattern."""
_LARGE_STEPS_MAX: Final = 16 << 20
"""Larger programs are kept up to this size in all, as a short text can have a program of many megabytes."""
_LOGGED_CHARS: Final = 200

_COUNTS: Final = re.compile(r"\{(\d+)(?:,(\d*))?\}")
_LITERALS: Final = re.compile(r"((?:\^|\((?:\?:)?)*+)((?:[^\\.+*?()\[\]{}^$]++|\\[!-/:-@\[-`{-~])*+)([)$]*+)")
_ALTERNATIVE: Final = re.compile(r"((?:[^\\|]|\\.)*+)\|")
_ESCAPE: Final = re.compile(r"\\(.)")


class PatternError(ValueError):
    """A pattern that RE2 as Go knows it does not accept."""


class Pattern:
    """An anchored pattern. The same text gives the same object as long as somebody has it."""

    __slots__ = ("__weakref__", "_matches_empty", "_program", "compile_cost", "effort", "is_whole", "text")

    text: str
    effort: int
    """The program has this many steps, or 0 before it is compiled."""
    compile_cost: int
    """Compiling takes as long as this many steps of a search."""
    is_whole: bool
    """Whether the parentheses match, so that the text is an expression also when nothing is around it."""
    _matches_empty: bool
    _program: Regex | None

    def __new__(cls, text: str) -> Self:
        """Raises PatternError for a text that is invalid or too large."""
        made = cls.unchecked(text)
        if not made.effort:
            made._compile()  # noqa: SLF001 - of the same class
        return made

    @classmethod
    def unchecked(cls, text: str) -> Self:
        """The pattern of a text, which is not compiled yet and may be invalid."""
        known = _known.get(text)
        made = None if known is None else known()
        if made is None:
            made = super().__new__(cls)
            made.text, made.effort, made._program = text, 0, None
            _known[text] = ref(made, partial(_known.pop, text))
            if len(text) <= _SHORT_CHARS:
                _latest.append(made)
        return cast(Self, made)

    def _compile(self) -> Regex:
        program = _read(self.text)
        is_large = program.size > _SMALL_STEPS
        self._matches_empty = program.matches("", STEPS_MAX, is_large) is True
        self.is_whole = program.is_one_group
        self.compile_cost = program.size + program.ranges_read + len(self.text)
        if is_large:
            _large.keep(self.text, program)
        else:
            self._program = program
        self.effort = program.size
        return program

    def matches(self, value: str) -> bool:
        """Whether all of a value matches. For what takes long see :class:`RegexThreads`."""
        found = self.quickly(value)
        return searches.matches(self.text, value, self.apart) if found is None else found

    def may_match(self, value: str) -> bool:
        """Whether a value matches, or takes too long to search."""
        return self.quickly(value) is not False

    def quickly(self, value: str) -> bool | None:
        """Whether a value matches, or None if it takes long to find out."""
        if not value and self.effort:
            return self._matches_empty
        if (known := searches.known(self.text, value)) is not None:
            return known
        if len(value) > _SHORT_CHARS and not searches.may_compare(32 * len(value)):
            return None
        program = self._program or _large.get(self.text)
        return None if program is None else program.matches(value, QUICK_STEPS)

    def apart(self, value: str, most: int) -> bool:
        """Search in a thread, within so many steps."""
        program = self._program or _large.get(self.text) or self._compile()
        found = program.matches(value, most, is_apart=True)
        if found is None:
            _warn_of_limit(self.text, value, most)
        return found is True


_known: Final[dict[str, ref[Pattern]]] = {}
"""A ``WeakValueDictionary`` would take longer than compiling. Two threads may make two patterns of one text."""
_latest: Final[deque[Pattern]] = deque(maxlen=PATTERNS_REMEMBERED)


def literals_of(text: str) -> tuple[str, ...] | None:
    """The only values that an expression matches, if it is a short list of plain alternatives such as ``a|b``."""
    found = _LITERALS.fullmatch(text) if len(text) <= _LITERALS_CHARS_MAX else None
    if found is None or found[1].count("(") != found[3].count(")"):
        return None
    if "\\" in text:
        values = [_ESCAPE.sub(r"\1", one) for one in _ALTERNATIVE.findall(f"{found[2]}|")]
    else:
        values = found[2].split("|")
    return tuple(dict.fromkeys(values)) if len(values) <= LITERALS_MAX else None


class CompileBudget:
    """What the patterns of one request may still take to compile."""

    def __init__(self) -> None:
        self._left = EFFORT_MAX

    def take(self, pattern: Pattern | None) -> None:
        """Raises PatternError when they take too long in all."""
        self._left -= 0 if pattern is None else pattern.effort
        if self._left < 0:
            raise PatternError(
                f"the regular expressions are too large in all: more than {EFFORT_MAX:,} steps"
            )


class _LargePrograms:
    """Keeps the large programs that were used last."""

    def __init__(self) -> None:
        self._known: OrderedDict[str, Regex] = OrderedDict()
        self._steps = 0
        self._lock = Lock()

    def get(self, text: str) -> Regex | None:
        with self._lock:
            found = self._known.get(text)
            if found is not None:
                self._known.move_to_end(text)
            return found

    def keep(self, text: str, program: Regex) -> None:
        gone = []  # They are freed after the lock is released.
        with self._lock:
            if text in self._known:
                return
            self._known[text] = program
            self._steps += program.size
            while self._steps > _LARGE_STEPS_MAX:
                gone.append(self._known.popitem(last=False)[1])
                self._steps -= gone[-1].size


_large: Final = _LargePrograms()


def _warn_of_limit(text: str, value: str, most: int) -> None:

    attrs = {"expression": text[:_LOGGED_CHARS], "value_length": len(value), "limit_steps": most}
    message = "A regular expression takes too long to search for, and does not match"
    logging.getLogger("amfast.background").warning(message, extra={"attrs": attrs})


def may_be_large(text: str) -> bool:
    """Whether it may take milliseconds to compile a pattern."""
    if len(text) > QUICK_STEPS or "{" not in text:
        return len(text) > QUICK_STEPS
    steps, groups = len(text), 1
    for found in _COUNTS.finditer(text):
        least, most = found.groups()
        times = max(int(most or least), 1)
        if text[found.start() - 1 : found.start()] == ")":
            groups *= times  # as if each repeated all others
        else:
            steps += times
        if steps * groups > QUICK_STEPS:
            break
    return steps * groups > QUICK_STEPS


def _read(text: str) -> Regex:
    try:
        return Regex(f"^(?:{text})$".encode())
    except UnicodeEncodeError:
        raise PatternError("invalid UTF-8") from None
    except ValueError as error:
        raise PatternError(str(error)) from None
