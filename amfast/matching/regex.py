"""Regular expressions of matchers: no pattern takes more than linear time.

Patterns are anchored by wrapping, ``^(?:…)$``, and searched for, exactly as Alertmanager does it: a pattern
such as ``a)|(b`` is legal there and means what the wrapped text means (docs/alertmanager/configuration.md, Matchers).

What is plain text with ``.*`` here and there is compared as it is (``_ext/matching/globs.pyx``), most other short
ones are matched by their positions (``_ext/matching/glushkov.pyx``), and the rest by a program
(``_ext/matching/regex_search.pyx``).
"""

from __future__ import annotations

import logging
import re
from collections import OrderedDict, deque
from collections.abc import Callable, Sequence
from functools import partial
from threading import Lock
from typing import Final, Self, cast
from weakref import ref

from amfast._ext.matching.globs import globs_of, has_gaps, without_cycles
from amfast._ext.matching.glushkov import matcher_of
from amfast._ext.matching.regex_search import Regex
from amfast.matching.glob_search import FEW, GlobSearch
from amfast.matching.regex_candidates import Candidates
from amfast.matching.regex_threads import STEPS_MAX, searches

EFFORT_MAX: Final = 16 << 20
"""Steps that the programs of all patterns of one request may have; a million are read in 15 ms."""
SOON_STEPS: Final = 100_000
"""Looked at on the event loop: a millisecond. What takes more is for a thread."""
SOON_CHARS: Final = 100_000
"""Of a value that is searched there, for half a millisecond even where no step has to be looked at."""
_SMALL_STEPS: Final = 4096
"""Of a program that is kept as long as its pattern."""
_LARGE_STEPS_MAX: Final = 16 << 20
"""Of all others together, of which those used last are kept: a short text can have a program of many megabytes."""
_READ_BYTES: Final = 10
"""Of a pattern without a program, in the time of a step."""

VALUES_REMEMBERED: Final = 32
"""By one pattern that has a program."""
REMEMBERED_CHARS_MAX: Final = 1024
"""Of a value that is remembered; longer ones would hold much memory, and are rare."""
_REMEMBERED_CHARS: Final = 1024
"""Of a pattern; who uses larger ones keeps them."""
PATTERNS_REMEMBERED: Final = 64
"""The latest, so that what is checked first and stored later is read once."""
_BROKEN_OFF_CHARS: Final = 4 << 20
"""That are compared in the time of a search that is broken off."""
_COMPARISONS: Final = 16
"""That take as long as it takes to search for an expression."""
_LOGGED_CHARS: Final = 200

_COUNTS: Final = re.compile(r"\{(\d+)(?:,(\d*))?\}")


class PatternError(ValueError):
    """A pattern that RE2 as Go knows it does not accept."""


class Pattern:
    """An anchored pattern; the same one for the same text as long as somebody has it."""

    __slots__ = (
        "__weakref__",
        "_long",
        "_search",
        "comparisons",
        "globs",
        "is_plain",
        "literals",
        "matches",
        "text",
    )

    text: str
    globs: list[bytes] | None
    """See :func:`globs_of`; None where nothing is known. Compare values with them only if :attr:`is_plain`."""
    is_plain: bool
    """Whether the globs say all."""
    literals: frozenset[str] | None
    """The only values that match, where the pattern is nothing but alternatives of plain text."""
    comparisons: int
    """As many take as long as it takes to see whether a long value matches."""
    matches: Callable[[str], bool]
    """Whether all of a value matches. Raises PatternError for an :meth:`unchecked` pattern that is none."""

    def __new__(cls, text: str) -> Self:
        """Raises PatternError for a text that is no pattern, or too large."""
        made = cls.unchecked(text)
        made.check()
        return made

    @classmethod
    def unchecked(cls, text: str) -> Self:
        """A pattern that is compiled when somebody asks whether it matches, and only then found to be none."""
        known = _known.get(text)
        made = None if known is None else known()
        if made is None:
            made = super().__new__(cls)
            made._read(text)
            _known[text] = ref(made, partial(_known.pop, text))
            if len(text) <= _REMEMBERED_CHARS:
                _latest.append(made)
        return cast(Self, made)

    def _read(self, text: str) -> None:
        self.text = text
        self.globs, self.is_plain = globs_of(text) or (None, False)
        self.literals = None
        self._search: _Search | None = None
        self._long: _Search | GlobSearch | None = None
        self.comparisons = _COMPARISONS
        if self.globs is None or not self.is_plain:
            self._compile_later()
        elif not has_gaps(self.globs):
            self.literals = without_cycles(frozenset(glob.decode() for glob in self.globs))
            self.matches = self.literals.__contains__
        else:
            search = self._long = GlobSearch(text, self.globs)
            self.matches = search.matches
            if len(self.globs) <= FEW:
                self.comparisons = search.comparisons

    def _compile_later(self) -> None:
        search = self._long = _Search(self.text)
        matcher = matcher_of(self.text, search)
        if matcher is None:
            self.matches = self._search = search
        else:
            self.matches = matcher

    def check(self) -> None:
        """Raises PatternError for a text that is no pattern, or too large."""
        if self._search is not None and not self._search.effort:
            self._search.compile()

    @property
    def is_whole(self) -> bool:
        """Whether its parentheses match, so that it is an expression also when nothing is around it."""
        return self._search is None or self._search.is_whole

    def soon(self, value: str) -> bool | None:
        """As ``matches``, but None where that takes long, and for a pattern that is none."""
        search = self._search if value.isascii() and len(value) <= REMEMBERED_CHARS_MAX else self._long
        try:
            return search.soon(value) if isinstance(search, _Search) else self.matches(value)
        except PatternError:
            return None

    def may_match(self, value: str) -> bool:
        """As :meth:`soon`, but True in place of None: who asks next sees to it."""
        return self.soon(value) is not False

    @staticmethod
    def among(patterns: Sequence[Pattern], value: str) -> Candidates:
        """See :class:`Candidates`."""
        return Candidates(patterns, value)

    def apart(self, value: str, steps: int) -> bool:
        """As ``matches``, for a thread that has the time for so many steps."""
        return self.matches(value) if self._long is None else self._long.apart(value, steps)

    @property
    def effort(self) -> int:
        """What it took to read: see :data:`EFFORT_MAX`."""
        return len(self.text) // _READ_BYTES if self._search is None else self._search.effort


_known: Final[dict[str, ref[Pattern]]] = {}
"""As a ``WeakValueDictionary``, which takes longer than all the rest. Should two threads read a text at the same time,
there are two patterns for a while."""
_latest: Final[deque[Pattern]] = deque(maxlen=PATTERNS_REMEMBERED)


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
    """Those that were used last."""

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
        gone = []  # given back when nobody waits for the lock any more
        with self._lock:
            if text in self._known:
                return
            self._known[text] = program
            self._steps += program.size
            while self._steps > _LARGE_STEPS_MAX:
                gone.append(self._known.popitem(last=False)[1])
                self._steps -= gone[-1].size


_large: Final = _LargePrograms()


class _Search:
    """Whether a pattern matches that needs a program."""

    __slots__ = ("_is_hard", "_program", "_remembered", "_takes_nothing", "_text", "effort", "is_whole")

    def __init__(self, text: str) -> None:
        self._text = text
        self._program: Regex | None = None
        self._remembered: dict[str, bool] = {}
        self._is_hard = False
        """Whether the last search was broken off. One by a thread leaves what makes the next ones quick."""
        self.effort = 0
        """Steps of the program, 0 before it is read."""
        self.is_whole = False
        self._takes_nothing: bool | None = None
        """Whether an empty value matches, which each that files a matcher asks."""

    def compile(self) -> Regex:
        """Be ready to search. Raises PatternError."""
        program = self._program or _large.get(self._text) or _read(self._text)
        if not self.effort:
            self.effort, self.is_whole = program.size, program.is_one_group
            self._takes_nothing = program.matches("", STEPS_MAX, is_apart=program.size > _SMALL_STEPS)
        if program.size <= _SMALL_STEPS:
            self._program = program
        else:
            _large.keep(self._text, program)
        return program

    def __call__(self, value: str) -> bool:
        """Raises PatternError. For what takes long see :class:`RegexThreads`."""
        found = self.soon(value)
        if found is None and not value:
            self.compile()
            return self._takes_nothing is True
        return searches.matches(self._text, value, self.apart) if found is None else found

    def soon(self, value: str) -> bool | None:
        """Whether the value matches; None if it takes long to find out. Raises PatternError."""
        is_short = len(value) <= REMEMBERED_CHARS_MAX
        found = self._takes_nothing if not value else self._remembered.get(value) if is_short else None
        if found is None and (self._program is None or not is_short):
            found = searches.known(self._text, value)
        if found is not None:
            return found
        if len(value) > SOON_CHARS or not (is_short or searches.may_compare(_COMPARISONS * len(value))):
            return None
        program = self._program or _large.get(self._text)
        if program is None and not may_be_large(self._text):
            program = self.compile()
        if program is None or self._is_hard or (self._program is None and searches.is_spent):
            return None
        found = program.matches(value, SOON_STEPS)
        if found is None:
            self._is_hard = True
            searches.may_compare(_BROKEN_OFF_CHARS)
            return None
        if not is_short:
            searches.remember(self._text, value, is_match=found)
        else:  # the same values come again and again
            if len(self._remembered) >= VALUES_REMEMBERED:
                self._remembered.clear()
            self._remembered[value] = found
        return found

    def apart(self, value: str, most: int) -> bool:
        """As a call, for a thread that has the time."""
        found = self.compile().matches(value, most, is_apart=True)
        self._is_hard = False
        if found is None:
            _warn_of_limit(self._text, value, most)
        return found is True


def _warn_of_limit(text: str, value: str, most: int) -> None:

    attrs = {"expression": text[:_LOGGED_CHARS], "value_length": len(value), "limit_steps": most}
    message = "A regular expression takes too long to search for, and does not match"
    logging.getLogger("amfast.background").warning(message, extra={"attrs": attrs})


def may_be_large(text: str) -> bool:
    """Whether it may take milliseconds to compile a pattern."""
    if len(text) > SOON_STEPS or "{" not in text:
        return len(text) > SOON_STEPS
    steps, groups = len(text), 1
    for found in _COUNTS.finditer(text):
        least, most = found.groups()
        times = max(int(most or least), 1)
        if text[found.start() - 1 : found.start()] == ")":
            groups *= times  # as if each repeated all others
        else:
            steps += times
        if steps * groups > SOON_STEPS:
            break
    return steps * groups > SOON_STEPS


def _read(text: str) -> Regex:
    try:
        return Regex(f"^(?:{text})$".encode())
    except UnicodeEncodeError:
        raise PatternError("invalid UTF-8") from None
    except ValueError as error:
        raise PatternError(str(error)) from None
