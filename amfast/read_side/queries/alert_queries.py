"""Answers the API's questions about alerts and groups. Only their marks of time intervals are changed here."""

from collections.abc import Awaitable, Callable, Generator, Iterator, Sequence
from contextlib import closing
from functools import cache, lru_cache, partial
from typing import Final, cast

from msgspec import Struct

from amfast._ext.alerts.table_version import firing_checksum
from amfast._ext.containers.large import large_list
from amfast._ext.listing.alert_states import AlertStates, Passing
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.text_search import TextSearch
from amfast._ext.matching.pair_cache import Condition, UndecidedError
from amfast.alerts.store import AlertStore
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.matching.matcher import Matcher
from amfast.matching.search_thread import SearchThread
from amfast.memory.budget import MemoryBudget
from amfast.model.metric import Family
from amfast.model.severity import rank_of
from amfast.mute.intervals import IntervalsByName
from amfast.notify.reading.readers import deliveries_state
from amfast.read_side.queries.alert_counts import (
    as_json,
    count_alerts,
    count_by_silence,
    count_labels,
    label_sets,
)
from amfast.read_side.queries.group_delivery import GroupDeliveries
from amfast.read_side.queries.group_summary import SummarySources, summarize
from amfast.read_side.queries.heartbeats import heartbeat_rows
from amfast.read_side.queries.list_searches import EQUALITIES, ListSearches, condition_of
from amfast.read_side.queries.mutes import Mutes
from amfast.read_side.queries.open_lists import OpenLists
from amfast.read_side.queries.summary_cache import SUMMARY_KEPT_US, SummaryCache
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, batches
from amfast.web.message import Part
from amfast.web.ports import AlertFilter, LabelsAsked, SummaryPage

CONDITIONS_REMEMBERED: Final = 16
"""This many filter conditions are cached for dashboards. Each takes a byte for every alert and label pair."""
MINUTE_NS: Final = 60_000_000_000
HASH_MAX: Final = (1 << 64) - 1
_END_OF_TIME_NS: Final = (1 << 63) - 1
NO_LABELS: Final = b'{"names":[],"labels":[]}\n'

Counted = dict[tuple[str, ...], tuple[int, ...]]
"""The numbers of active, suppressed and unprocessed alerts, by the values of the metric's further labels."""


class _Query(Struct, frozen=True):
    """What one request asks for. It keeps the results of its searches when its listing begins again."""

    selection: AlertFilter
    conditions: list[Condition]
    searches: ListSearches | None
    """Without it, listings block for as long as their searches take."""


class AlertQueries:
    """Lists, counts and summarizes alerts and groups. Every reload replaces ``dispatcher`` and ``intervals``.

    With ``keys_in_metrics``, the alerts of each group are counted separately. Without a ``budget`` there is no limit.
    """

    def __init__(
        self,
        store: AlertStore,
        mutes: Mutes,
        clock: Clock,
        *,
        keys_in_metrics: bool = False,
        budget: MemoryBudget | None = None,
    ) -> None:
        self._store = store
        self._clock = clock
        self._budget = budget = budget or MemoryBudget(None, clock)
        self.mutes = mutes
        self._condition = lru_cache(CONDITIONS_REMEMBERED)(partial(condition_of, SearchThread(clock)))
        self._word = lru_cache(CONDITIONS_REMEMBERED)(TextSearch)
        self.dispatcher: Dispatcher | None = None
        self.intervals = IntervalsByName(())
        self.expected: Sequence[Sequence[Matcher]] = ()
        """The matchers of each heartbeat under ``expect``."""
        self.lists = OpenLists(clock, budget)
        self._keys_in_metrics = keys_in_metrics
        self._counted: Counted = {}
        self._summaries = SummaryCache(self._state, clock, budget)
        self._deliveries = GroupDeliveries(mutes, clock)
        self._alert_states = AlertStates(store.places, rank_of)
        """All summaries share these states of the alerts."""
        self._states_of: tuple[int, object] | None = None
        """The shared states are valid for this number of reloads and this state of alerts and silences."""
        self._states_at_us = 0
        self._has_states = False
        self._unprocessed = 0
        self._heartbeats = b""

    @property
    def is_loaded(self) -> bool:
        return self.lists.is_allowed.is_set()

    async def wait_loaded(self) -> None:
        await self.lists.allowed()

    @property
    def reloads(self) -> int:
        """See :attr:`OpenLists.reloads`."""
        return self.lists.reloads

    async def let_go(self) -> None:
        """Drop what was cached by the groups and rules that a reload has replaced. No list may be allowed yet."""
        self.mutes.refresh_rules()
        if self._has_states:
            self._has_states = False
            # All alerts have ended by then, so this scan replaces the groups in the states with none.
            listing = self._listing(_Query(AlertFilter(), [], None), _END_OF_TIME_NS)
            while not self._alert_states.scan(listing):
                await self._clock.pause()

    def alerts(self, selection: AlertFilter) -> Iterator[Part]:
        """The list of all stored alerts.

        Their receivers are those of the routes that match, in the order of the routes.
        """
        query = self._query(selection)

        def begin() -> Iterator[Part]:
            listing = self._listing(query)
            return _portions(query, listing, listing.alerts)

        return self.lists.portions(begin)

    def groups(self, selection: AlertFilter) -> Iterator[Part]:
        """The list of groups with their alerts."""
        query = self._query(selection)
        return self.lists.portions(lambda: self._in_groups(self._listing(query), query))

    def _in_groups(self, listing: Listing, query: _Query) -> Iterator[Part]:
        """Write the list of all groups, or of the one that is wanted, a portion at a time."""
        selection = query.selection
        yield from _without_text(self._mark_muted_groups())
        if selection.group_id:
            chosen = yield from self._find(selection.group_id)
            group_rows = [chosen.rows] if chosen else []
        else:
            group_rows = []
            if self.dispatcher is not None:
                group_rows = yield from _without_text(self.dispatcher.rows_in_order())
        if not selection.muted:
            all_group_rows = group_rows
            group_rows = large_list(())
            for number, batch in enumerate(batches(all_group_rows)):
                if number:
                    yield b""
                group_rows += [group for group in batch if not group.muted_by]
        listing.set_groups(group_rows)
        yield from _portions(query, listing, listing.in_groups)

    def _mark_muted_groups(self) -> Generator[None]:
        """Note which time intervals mute each group now, because its last flush may be long ago or yet to come."""
        if self.dispatcher is None:
            return
        now_ns = self._clock.now_ns()
        muting = cache(self.intervals.muting)
        # A flush stops at the first kind of interval that mutes. Alertmanager's API names both kinds.
        by_route = {
            route: muting(route.active_time_intervals, (), now_ns)
            + muting((), route.mute_time_intervals, now_ns)
            for route in self.dispatcher.routes_with_groups()
            if route.active_time_intervals or route.mute_time_intervals
        }
        if not by_route:
            return
        for number, group in enumerate(self.dispatcher.groups(), 1):
            names = by_route.get(group.route)
            if names is not None and names != group.rows.muted_by:
                group.rows.muted_by = names
                self._states_of = None
            if number % STEP_ITEMS == 0:
                yield

    def _find(self, group_id: str) -> Generator[bytes, None, Group | None]:
        """Return the group with an id. The generator yields an empty portion after each step."""
        groups = self.dispatcher.groups() if self.dispatcher else ()
        for number, group in enumerate(groups, 1):
            if group.id == group_id:
                return group
            if number % STEP_ITEMS == 0:
                yield b""
        return None

    async def tag(self, selection: AlertFilter, *, in_groups: bool) -> str:
        """A text that changes whenever the list of alerts, or of groups, would."""
        tag = await self._worked_out(selection, partial(self._tag, in_groups=in_groups))
        return tag.decode()

    def _tag(self, query: _Query, *, in_groups: bool) -> Generator[Part, None, bytes]:
        """Go through the list without writing it, which takes a quarter of the time.

        The text also changes with the silences, rules and routes in force. Otherwise something could be muted and
        unmuted while a long list is being written, and the tag would not show it. Time intervals begin and end with a
        minute.
        """
        mutes = self.mutes
        before = (
            mutes.refresh_silences(),
            mutes.silences_steady_until_ns(),
            mutes.inhibitions,
            self._store.places.epoch,
            self._clock.now_ns() // MINUTE_NS if in_groups else 0,
        )
        listing = self._listing(query)
        listing.is_tagging = True
        if in_groups:
            yield from self._in_groups(listing, query)
        else:
            yield from _portions(query, listing, listing.alerts)
        return f"{listing.tag:x}.{hash(before) & HASH_MAX:x}".encode()

    def firing_state(self) -> object:
        """Return a value that changes when alerts fire, resolve or are inhibited."""
        return firing_checksum(self._store.table, self._clock.now_ns()), self.mutes.inhibitions

    def alerts_state(self) -> object:
        """Return a value that changes with ``firing_state``, and when alerts are notified or fail to be."""
        deliveries = deliveries_state(self.dispatcher) if self.dispatcher else None
        return self.firing_state(), deliveries, self._store.places.epoch

    async def summary(
        self, selection: AlertFilter, page: SummaryPage, query: str | None = None, *, is_live: bool = False
    ) -> bytes:
        """Return a page of the summary of groups, the worst first.

        Clients with the same ``query`` share one answer. One that ``is_live`` may wait a moment for others.
        """

        def summarized(passing: Passing | None, state: object) -> Awaitable[bytes]:
            return self._worked_out(selection, partial(self._summary_steps, page, passing, state))

        return await self._summaries.answer(query, summarized, is_live=is_live)

    def _state(self) -> object:
        """Return a value that changes when a summary may change, except by annotations and time intervals."""
        return self.alerts_state(), self.mutes.refresh_silences(), self.mutes.silences_steady_until_ns()

    def _summary_steps(
        self, page: SummaryPage, passing: Passing | None, state: object, query: _Query
    ) -> Generator[object, None, bytes]:
        """Compute a summary. The states of all alerts are refreshed first, unless they are still valid."""
        selection = query.selection
        yield from self._mark_muted_groups()
        now_us = self._clock.monotonic_us()
        states_of = self.reloads, state
        if state is None or self._states_of != states_of or now_us - self._states_at_us >= SUMMARY_KEPT_US:
            self._states_of = None
            self._has_states = True
            listing = self._listing(_Query(AlertFilter(), [], query.searches))
            while not self._alert_states.scan(listing):
                yield None
            self._heartbeats = yield from heartbeat_rows(self._store.table, self.expected)
            self._states_of = states_of
            self._states_at_us = now_us
            self._unprocessed = len(query.searches.unknown) if query.searches else 0
        sources = SummarySources(
            self.dispatcher,
            self.mutes.silences,
            self._deliveries,
            self._heartbeats,
            self._unprocessed,
            self._budget,
        )
        listing = self._listing(query)
        return (yield from summarize(listing, self._alert_states, selection, page, passing, sources=sources))

    async def labels(self, selection: AlertFilter, request: LabelsAsked) -> bytes:
        """Count the labels of alerts, for suggestions."""
        return await self._worked_out(selection, partial(self._label_steps, request))

    def _label_steps(self, request: LabelsAsked, query: _Query) -> Generator[object, None, bytes]:
        selection = query.selection
        if not selection.group_id:
            return (yield from count_labels(self._listing(query), request))
        group = yield from self._find(selection.group_id)
        if group is None:
            return NO_LABELS
        return (yield from count_labels(self._listing(query), request, group.rows))

    async def silenced(self, selection: AlertFilter) -> bytes:
        """Return as JSON how many of the wanted alerts each silence matches."""
        return as_json(await self.counts_by_silence(selection))

    async def counts_by_silence(self, selection: AlertFilter) -> dict[str, int]:
        """Count how many of the wanted alerts each silence matches."""
        return await self._worked_out(selection, lambda query: count_by_silence(self._listing(query)))

    async def count_of(self, selection: AlertFilter) -> int:
        """The number of the wanted alerts."""

        def steps(query: _Query) -> Generator[object, None, int]:
            rows = None
            if selection.group_id:
                group = yield from self._find(selection.group_id)
                if group is None:
                    return 0
                rows = group.rows
            return (yield from count_alerts(self._listing(query), rows))

        return await self._worked_out(selection, steps)

    async def label_sets(self, selection: AlertFilter, most: int) -> list[dict[str, str]]:
        """The labels of at most so many of the wanted alerts."""

        def steps(query: _Query) -> Generator[object, None, list[dict[str, str]]]:
            rows = None
            if selection.group_id:
                group = yield from self._find(selection.group_id)
                if group is None:
                    return []
                rows = group.rows
            return (yield from label_sets(self._listing(query), rows, most))

        return await self._worked_out(selection, steps)

    async def _worked_out[T](
        self, selection: AlertFilter, begin: Callable[[_Query], Generator[object, None, T]]
    ) -> T:
        """Run the steps of a query. They begin again after a reload, and after a search for a filter."""
        query = self._query(selection)
        while True:
            await self.wait_loaded()
            reloads = self.reloads
            with closing(begin(query)) as steps:  # They may have claimed memory.
                while self.reloads == reloads:
                    try:
                        step = next(steps)
                    except StopIteration as end:
                        return cast("T", end.value)
                    except UndecidedError as error:
                        await _search_for(error)()
                        break
                    if callable(step):
                        await step()
                    else:
                        await self._between_steps(query)

    async def _between_steps(self, query: _Query) -> None:
        if query.searches is not None and query.searches.has_pending:
            await query.searches.search_pending()
        else:
            await self._clock.pause()

    async def count(self) -> None:
        """Count the alerts for :meth:`metrics`, with pauses. Alerts that a reload has yet to route would be missed."""
        self._counted = await self._worked_out(AlertFilter(), self._count)

    def _count(self, query: _Query) -> Generator[None, None, Counted]:
        """Count active and suppressed alerts, in all or for each group.

        An alert in several groups counts once in all.
        """
        listing = self._listing(query)
        if not self._keys_in_metrics:
            while (total := listing.count()) is None:
                yield
            return {(): total}
        counted: Counted = {}
        groups = () if self.dispatcher is None else self.dispatcher.rows_by_key()
        for number, (key, group_rows) in enumerate(groups, 1):
            while (counts := listing.count_in(group_rows)) is None:
                yield
            before = counted.get((key,), (0, 0, 0))  # Groups on routes with the same matchers share a key.
            counted[key,] = tuple(map(sum, zip(before, counts, strict=True)))
            if number % STEP_ITEMS == 0:
                yield
        return counted

    def metrics(self) -> Iterator[Family]:
        """The numbers of alerts by state at the last :meth:`count`. Before the first there are none."""
        samples = (  # This is a generator, as each of many groups may have three samples.
            ((state, *key), count)
            for key, counts in self._counted.items()
            for state, count in zip(("active", "suppressed", "unprocessed"), counts, strict=True)
        )
        yield Family(
            "alertmanager_alerts",
            "gauge",
            "Alerts that have not ended, by state. An alert is unprocessed while a long search for what mutes it runs.",
            samples,
            ("state", "group_key") if self._keys_in_metrics else ("state",),
        )

    def _query(self, selection: AlertFilter) -> _Query:
        # Equalities come first: they cost least, and other matchers see only what is left.
        matchers = sorted(selection.matchers, key=lambda matcher: matcher.type not in EQUALITIES)
        return _Query(selection, list(map(self._condition, matchers)), ListSearches(self.mutes, self._clock))

    def _listing(self, query: _Query, at_ns: int = 0) -> Listing:
        selection = query.selection
        return Listing(
            self._store.places,
            self.mutes,
            query.conditions,
            searches=query.searches,
            active=selection.active,
            silenced=selection.silenced,
            inhibited=selection.inhibited,
            acknowledged=selection.acknowledged,
            takes_receivers=selection.takes_receivers,
            now_ns=at_ns or self._clock.now_ns(),
            words=[self._word(word) for word in selection.words],
        )


def _search_for(error: UndecidedError) -> Callable[[], Awaitable[None]]:
    test, value = error.args
    return partial(test.search, value)


def _without_text[T](work: Generator[None, None, T]) -> Generator[bytes, None, T]:
    """Run steps within a streamed answer, as empty portions, and return their result."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)
        yield b""


def _portions(query: _Query, listing: Listing, portion: Callable[[], bytes]) -> Iterator[Part]:
    while not listing.is_done:
        try:
            part: Part = portion()
        except UndecidedError as error:
            part = _search_for(error)
        yield part
        if query.searches is not None and query.searches.has_pending:
            yield query.searches.search_pending
