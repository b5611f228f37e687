"""Questions that take longer than a turn of the event loop: who asks again goes on where it had to stop."""

from __future__ import annotations

from collections.abc import Callable, Generator, Hashable
from time import monotonic
from typing import Final, Generic, TypeVar, cast

from amfast.matching.matcher_index import MatcherIndex
from amfast.matching.regex_threads import LongSearchError, UnfinishedError, searches
from amfast.model.labels import Labels

T = TypeVar("T")
H = TypeVar("H", bound=Hashable)
Steps = Generator[bool, None, T]
"""Finds an answer a step at a time. It gives True where the next one has to wait for a search."""

AT_ONCE: Final = 256
"""Things that are tried in a step: a tenth of a millisecond."""
_STEP_CHARS: Final = 2 << 20
"""Characters that are compared in the time of a step."""
BEGUN_MAX: Final = 16
"""Questions under way, each of which may keep much in memory. Others begin anew until one of them is answered."""
ABANDONED_S: Final = 1.0
"""If nobody has asked again for so long, nobody will."""


class Unfinished(Generic[T]):
    """The questions that are under way, by what tells them apart."""

    def __init__(self) -> None:
        self._begun: dict[Hashable, tuple[Steps[T], float]] = {}
        """With the time when somebody last asked, the one that was not asked for the longest time first."""

    def __contains__(self, question: Hashable) -> bool:
        return question in self._begun

    def answer(self, question: Hashable, begin: Callable[[], Steps[T]]) -> T:
        """The answer. Raises UnfinishedError, or LongSearchError where it has to wait: ask again, and it goes on."""
        steps = self._begun.pop(question)[0] if question in self._begun else begin()
        while True:
            try:
                has_to_wait = next(steps)
            except StopIteration as end:
                return cast("T", end.value)
            if has_to_wait or not searches.may_compare(_STEP_CHARS):
                if self._has_room():
                    self._begun[question] = steps, monotonic()
                raise LongSearchError if has_to_wait else UnfinishedError

    def _has_room(self) -> bool:
        if len(self._begun) < BEGUN_MAX:
            return True
        first = next(iter(self._begun))
        if monotonic() - self._begun[first][1] < ABANDONED_S:
            return False
        del self._begun[first]
        return True

    def forget(self, question: Hashable) -> None:
        """Begin anew when somebody asks again."""
        self._begun.pop(question, None)

    def forget_all(self) -> None:
        """The same of all questions."""
        self._begun.clear()


def matching_of_few(index: MatcherIndex[H], labels: Labels, few: int) -> list[H] | None:
    """Everything in an index that matches; None where more than ``few`` would have to be tried."""
    candidates = index.candidates(labels)
    return index.select(candidates, labels) if len(candidates) <= few else None


def everything_matching(index: MatcherIndex[H], labels: Labels) -> Steps[list[H]]:
    """Everything in an index that matches."""
    return matching(index, index.candidates(labels), labels)


def matching(index: MatcherIndex[H], candidates: list[H], labels: Labels) -> Steps[list[H]]:
    """Those of some items that match."""
    found: list[H] = []
    for count, item in enumerate(candidates):
        if count and count % AT_ONCE == 0:
            yield False
        while True:
            try:
                found += index.select((item,), labels)
            except LongSearchError:
                yield True
            else:
                break
    return found
