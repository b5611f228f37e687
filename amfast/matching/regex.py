"""Regular expressions of matchers. One engine (``_ext/matching/regex_search.pyx``) searches all, in linear time.

Patterns are anchored by wrapping, ``^(?:…)$``, and searched for, exactly as Alertmanager does it: a pattern
such as ``a)|(b`` is legal there and means what the wrapped text means
(docs/development/alertmanager/configuration.md, Matchers).
"""

import logging
import re
from collections import OrderedDict, deque
from functools import partial
from threading import RLock
from typing import Final, Self, cast
from weakref import ref

from amfast._ext.matching.regex_search import Regex
from amfast.matching.budget import QUICK_STEPS, Budget, OverBudgetError

STEPS_MAX: Final = 4_000_000_000
"""A search is broken off after this many steps, which take half a minute at worst."""
EFFORT_MAX: Final = 16 << 20
"""The programs of all patterns of one request may have this many steps. A million are compiled in 15 ms."""
LITERALS_MAX: Final = 256
"""A list of up to this many literal values is filed under each of them. A longer one is filed as a pattern."""
PATTERNS_REMEMBERED: Final = 64
"""The latest short patterns are kept, so that what is checked first and stored later is compiled once."""
_SHORT_CHARS: Final = 1024
_LITERALS_CHARS_MAX: Final = 64 * LITERALS_MAX
_SMALL_STEPS: Final = 4096
"""A program of up to this size is kept as long as its pattern."""
_LARGE_STEPS_MAX: Final = 16 << 20
"""Larger programs are kept up to this size in all, as a short text can have a program of many megabytes."""
_QUICK_COMPILE_STEPS: Final = 100_000
_CALL_STEPS: Final = 30
"""A call of :meth:`Pattern.matches` takes as long as this many steps."""
_LOGGED_CHARS: Final = 200

_COUNTS: Final = re.compile(r"\{(\d+)(?:,(\d*))?\}")
_LITERALS: Final = re.compile(r"((?:\^|\((?:\?:)?)*+)((?:[^\\.+*?()\[\]{}^$]++|\\[!-/:-@\[-`{-~])*+)([)$]*+)")
_ALTERNATIVE: Final = re.compile(r"((?:[^\\|]|\\.)*+)\|")
_ESCAPE: Final = re.compile(r"\\(.)")


class PatternError(ValueError):
    """A pattern that RE2 as Go knows it does not accept."""


class Pattern:
    """An anchored pattern. The same text gives the same object as long as that is in use."""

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
        pattern = cls.unchecked(text)
        if not pattern.effort:
            pattern._compile()  # noqa: SLF001 - of the same class
        return pattern

    @classmethod
    def unchecked(cls, text: str) -> Self:
        """The pattern of a text, which is not compiled yet and may be invalid."""
        reference = _patterns_in_use.get(text)
        pattern = None if reference is None else reference()
        if pattern is None:
            pattern = super().__new__(cls)
            pattern.text = text
            pattern.effort = 0
            pattern._program = None
            _patterns_in_use[text] = ref(pattern, partial(_forget, text))
            if len(text) <= _SHORT_CHARS:
                _latest.append(pattern)
        return cast(Self, pattern)

    def _compile(self) -> Regex:
        if not self.effort and _large.is_half_full and may_be_large(self.text):
            # The size is known only afterwards, and a full cache beside the largest program would take 200 MB.
            _large.shrink_to(_LARGE_STEPS_MAX // 2)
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

    def matches(self, value: str, budget: Budget | None = None) -> bool:
        """Whether all of a value matches.

        Without a budget the call blocks until it knows, and lets other threads run meanwhile. With one it raises
        OverBudgetError where it would take longer.
        """
        if not value and self.effort:
            return self._matches_empty
        program = self._program or _large.get(self.text)
        if budget is None:
            program = program or self._compile()
            is_match = program.matches(value, QUICK_STEPS) if len(value) <= _SHORT_CHARS else None
            return self._search_to_end(program, value) if is_match is None else is_match
        if program is not None and budget.left > 0:
            is_match = program.matches(value, budget.left)
            budget.left -= program.last_cost + _CALL_STEPS
            if is_match is not None:
                return is_match
        raise OverBudgetError

    def rest(self) -> None:
        """Free what earlier searches have left to speed up the next. Large programs have a bound of their own."""
        if self._program is not None:
            self._program.rest()

    def _search_to_end(self, program: Regex, value: str) -> bool:
        is_match = program.matches(value, STEPS_MAX, is_apart=True)
        if is_match is None:
            attrs = {
                "expression": self.text[:_LOGGED_CHARS],
                "value_length": len(value),
                "limit_steps": STEPS_MAX,
            }
            message = "A regular expression takes too long to search for, and does not match"
            logging.getLogger("amfast.background").warning(message, extra={"attrs": attrs})
        return is_match is True


_patterns_in_use: Final[dict[str, ref[Pattern]]] = {}
"""A ``WeakValueDictionary`` would take longer than compiling. Two threads may make two patterns of one text."""
_latest: Final[deque[Pattern]] = deque(maxlen=PATTERNS_REMEMBERED)


def literals_of(text: str) -> tuple[str, ...] | None:
    """The only values that an expression matches, if it is a short list of literal alternatives such as ``a|b``."""
    if len(text) > _LITERALS_CHARS_MAX:
        return None
    parts = _LITERALS.fullmatch(text)
    if parts is None or parts[1].count("(") != parts[3].count(")"):
        return None
    if "\\" in text:
        values = [_ESCAPE.sub(r"\1", alternative) for alternative in _ALTERNATIVE.findall(f"{parts[2]}|")]
    else:
        values = parts[2].split("|")
    return tuple(dict.fromkeys(values)) if len(values) <= LITERALS_MAX else None


class CompileBudget:
    """What the patterns of one request may still take to compile."""

    def __init__(self) -> None:
        self._steps_left = EFFORT_MAX

    def take(self, pattern: Pattern | None) -> None:
        """Raises PatternError when they take too long in all."""
        if pattern is not None:
            self._steps_left -= pattern.effort
        if self._steps_left < 0:
            raise PatternError(
                f"the regular expressions are too large in all: more than {EFFORT_MAX:,} steps"
            )


class _LargePrograms:
    """Keeps the large programs that were used last."""

    def __init__(self) -> None:
        self._programs: OrderedDict[str, Regex] = OrderedDict()
        self._steps = 0
        self._lock = RLock()
        """The cycle collector may have :meth:`drop` called while its thread holds the lock."""

    def get(self, text: str) -> Regex | None:
        with self._lock:
            program = self._programs.pop(text, None)
            if program is not None:
                self._programs[text] = program
            return program

    def drop(self, text: str) -> None:
        with self._lock:
            evicted = self._programs.pop(text, None)
            if evicted is not None:
                self._steps -= evicted.size

    def keep(self, text: str, program: Regex) -> None:
        with self._lock:
            if text in self._programs:
                return
            self._programs[text] = program
            self._steps += program.size
        self.shrink_to(_LARGE_STEPS_MAX)

    @property
    def is_half_full(self) -> bool:
        return self._steps > _LARGE_STEPS_MAX // 2

    def shrink_to(self, steps: int) -> None:
        evicted = []  # They are freed after the lock is released.
        with self._lock:
            while self._steps > steps and len(self._programs) > 1:
                evicted.append(self._programs.popitem(last=False)[1])
                self._steps -= evicted[-1].size


_large: Final = _LargePrograms()


def _forget(text: str, _pattern: ref[Pattern]) -> None:
    """Free what was kept for a pattern that is no longer used."""
    _patterns_in_use.pop(text, None)
    _large.drop(text)


def may_be_large(text: str) -> bool:
    """Whether it may take milliseconds to compile a pattern."""
    if len(text) > _QUICK_COMPILE_STEPS or "{" not in text:
        return len(text) > _QUICK_COMPILE_STEPS
    steps = len(text)
    groups = 1
    for repetition in _COUNTS.finditer(text):
        least, most = repetition.groups()
        times = max(int(most or least), 1)
        if text[repetition.start() - 1 : repetition.start()] == ")":
            groups *= times  # At worst, each repeated group contains all the rest.
        else:
            steps += times
        if steps * groups > _QUICK_COMPILE_STEPS:
            break
    return steps * groups > _QUICK_COMPILE_STEPS


def _read(text: str) -> Regex:
    try:
        return Regex(f"^(?:{text})$".encode())
    except UnicodeEncodeError:
        raise PatternError("invalid UTF-8") from None
    except ValueError as error:
        raise PatternError(str(error)) from None
