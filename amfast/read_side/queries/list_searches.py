"""Lets a list of alerts await the searches that take too long for the event loop.

A listing is compiled and cannot await. It ends its step where it lacks an answer, and its caller awaits
:meth:`ListSearches.search_pending` before the next step.
"""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final

from amfast._ext.matching.pair_cache import Condition
from amfast.matching.budget import QUICK_STEPS, Budget, OverBudgetError
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.search_thread import SearchThread
from amfast.model.alert import NEVER_NS
from amfast.model.labels import Labels
from amfast.read_side.queries.mutes import Mutes
from amfast.runtime.clock import Clock

LIST_WAIT_US: Final = 1_000_000
"""A list waits this long to learn what mutes its alerts. Then it shows those that are still searched as unprocessed."""
_RESULTS_MAX: Final = 64
EQUALITIES: Final = (MatchType.EQUAL, MatchType.NOT_EQUAL)


class ListSearches:
    """Finds what mutes alerts, for one list."""

    def __init__(self, mutes: Mutes, clock: Clock) -> None:
        self._mutes = mutes
        self._clock = clock
        self._deadline_us: int | None = None
        self._pending: Callable[[], Awaitable[None]] | None = None
        self._silenced_so_far: dict[int, tuple[str, ...]] = {}
        self._perhaps_inhibited: set[int] = set()
        self.unknown: set[int] = set()
        """The keys of the alerts for which the list has given up waiting."""

    @property
    def has_pending(self) -> bool:
        """Whether the last step has ended for a search."""
        return self._pending is not None

    async def search_pending(self) -> None:
        """Make the search that the last step has ended for, if any."""
        search, self._pending = self._pending, None
        if search is not None:
            await search()

    def matching(self, labels: Labels, key: int) -> tuple[str, ...] | None:
        """The silences that match, or None if a search has to be awaited first."""
        if key in self._silenced_so_far:
            return tuple(
                [
                    silence_id
                    for silence_id in self._silenced_so_far[key]
                    if silence_id in self._mutes.silences.index
                ]
            )
        try:
            return self._mutes.silences.matching(labels, key, Budget())
        except OverBudgetError:
            self._pending = partial(self._search_silences, labels, key)
            return None

    async def _search_silences(self, labels: Labels, key: int) -> None:
        silence_ids, is_known = await self._mutes.silences.search(labels, key, self._deadline())
        if not is_known:
            self._silenced_so_far[key] = silence_ids
            self.unknown.add(key)

    def inhibiting(
        self, labels: Labels, key: int, row: int, began_ns: int = NEVER_NS
    ) -> tuple[str, ...] | None:
        """The alert that inhibits this one, or None if a search has to be awaited first."""
        if key in self._perhaps_inhibited:
            return ()
        try:
            return self._mutes.inhibiting(labels, key, row, began_ns, Budget())
        except OverBudgetError:
            self._pending = partial(self._search_rules, labels, key, began_ns)
            return None

    async def _search_rules(self, labels: Labels, key: int, began_ns: int) -> None:
        inhibitor = self._mutes.inhibitor
        _, is_known = await inhibitor.search(labels, inhibitor.key_for(key, began_ns), self._deadline())
        if not is_known:
            self._perhaps_inhibited.add(key)
            self.unknown.add(key)

    def _deadline(self) -> int:
        if self._deadline_us is None:
            self._deadline_us = self._clock.monotonic_us() + LIST_WAIT_US
        return self._deadline_us


class FilterTest:
    """Tries one matcher of a filter on values. A list waits for it however long that takes."""

    def __init__(self, matcher: Matcher, thread: SearchThread) -> None:
        self._matcher = matcher
        self._thread = thread
        self._results: dict[tuple[int, int], bool] = {}
        """The results of searches wait here, by the hash and size of the value, until the condition asks again."""

    def __call__(self, value: str) -> bool | None:
        """Whether a value fulfils the matcher, or None if :meth:`search` has to be awaited first."""
        if self._results and (is_match := self._results.pop((hash(value), len(value)), None)) is not None:
            return is_match
        try:  # One step of a listing tries hundreds of values.
            return self._matcher.matches_filter({self._matcher.name: value}, Budget(QUICK_STEPS // 5))
        except OverBudgetError:
            return None

    async def search(self, value: str) -> None:
        key = hash(value), len(value)
        search = partial(self._matcher.matches_filter, {self._matcher.name: value})
        if len(self._results) >= _RESULTS_MAX:
            self._results.clear()
        await self._thread.run_until(None, (self, key), search, partial(self._results.__setitem__, key))


def condition_of(thread: SearchThread, matcher: Matcher) -> Condition:
    """A matcher as listings take it."""
    return Condition(
        matcher.name,
        matcher.value if matcher.type in EQUALITIES else None,
        # An alert that has the label at all fulfils ``name!=""``.
        matcher.type is MatchType.EQUAL,
        matcher.matches_filter({}),
        FilterTest(matcher, thread),
    )
