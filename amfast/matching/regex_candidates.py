"""Many expressions whose text is in one long value: threads find out which of them match if that takes long."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count
from typing import Final, Protocol

from amfast.matching.regex_threads import AT_A_TIME, COMPARED_CHARS, LongSearchError, searches

_numbers: Final = count()


class _Pattern(Protocol):
    text: str
    comparisons: int

    def apart(self, value: str, steps: int, /) -> bool: ...


class _Part:
    """Those that one thread tries."""

    __slots__ = ("found", "number", "patterns")

    def __init__(self, patterns: Sequence[_Pattern]) -> None:
        self.patterns = patterns
        self.number = next(_numbers)
        self.found: list[_Pattern] | None = None

    def search(self, value: str, steps: int) -> bool:
        found = []
        for pattern in self.patterns:
            is_match = searches.known(pattern.text, value)
            if is_match is None:
                try:
                    is_match = pattern.apart(value, steps)
                except ValueError:  # it is no expression, which who tries it hears
                    found.append(pattern)
                    continue
                searches.remember(pattern.text, value, is_match=is_match)
            if is_match:
                found.append(pattern)
        self.found = found
        return True


class Candidates:
    """Those for one value."""

    __slots__ = ("_found", "_parts")

    def __init__(self, patterns: Sequence[_Pattern], value: str) -> None:
        is_quick = sum([one.comparisons for one in patterns]) * len(value) <= COMPARED_CHARS
        self._found = patterns if is_quick else None
        self._parts = () if is_quick else [_Part(patterns[one::AT_A_TIME]) for one in range(AT_A_TIME)]

    def matching(self, value: str) -> Sequence[_Pattern]:
        """The expressions that may match the value, and do not take long to ask.

        For what takes long see :class:`RegexThreads`.
        """
        if self._found is None:
            self._found = self._ask(value)
        return self._found or ()

    def _ask(self, value: str) -> list[_Pattern] | None:
        is_late = False
        for part in self._parts:
            try:
                searches.matches(part.number, value, part.search)
            except LongSearchError:  # after the others have begun, too
                is_late = True
        if is_late:
            raise LongSearchError
        if any(part.found is None for part in self._parts):
            return None
        return [pattern for part in self._parts for pattern in part.found or ()]
