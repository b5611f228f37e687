"""Answers the API's questions about alerts and groups. Nothing here changes them."""

from __future__ import annotations

import asyncio
import string
from collections.abc import Callable, Generator, Iterable, Iterator
from dataclasses import field
from functools import lru_cache, partial
from typing import Any, Final, TypeVar, cast

from amfast._ext.alert_states import AlertStates, Passing
from amfast._ext.large import large_list
from amfast._ext.listing import Listing, ask_rules_again
from amfast._ext.pair_tests import Condition, Wanted
from amfast._ext.table import ALL_MARKS, SILENCE_ANCHOR, SOURCE_ANCHOR, TARGET_ANCHOR, Table
from amfast._ext.table_version import TableVersion
from amfast._ext.text_search import TextSearch
from amfast.alerts.store import AlertStore
from amfast.daemon.alert_counts import count_by_silence, count_labels
from amfast.daemon.group_summary import rank_of, summarize
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.model.clock import Clock
from amfast.model.dataclass import dataclass
from amfast.model.errors import AmfastError
from amfast.model.json_text import encode_for_html, receivers_json
from amfast.model.labels import Labels
from amfast.model.matcher import Matcher, MatchType
from amfast.model.matcher_conditions import Index, Pair
from amfast.model.metric import Family
from amfast.model.regex_threads import LongSearchError, UnfinishedError, searches
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences
from amfast.web.ports import AlertFilter, LabelsAsked, Page

T = TypeVar("T")

CONDITIONS_REMEMBERED: Final = 16
"""How many conditions of filters are kept, as dashboards repeat them. Each takes a byte for every label pair stored."""
STATUSES_REMEMBERED: Final = 4096
"""How many statuses of alerts are kept as JSON. Each takes some hundred bytes."""
SUMMARIES_KEPT: Final = 32
SUMMARY_KEPT_US: Final = 10_000_000
"""How long an answer is given again to the same query.

A thousand open pages ask all the time, also without a change.
"""
MINUTE_NS: Final = 60_000_000_000
HASH_MAX: Final = (1 << 64) - 1
GROUPS_A_SLICE: Final = 200
"""Groups that are counted before the event loop gets its turn."""
NO_LABELS: Final = b'{"names":[],"labels":[]}\n'
_PLAIN: Final = (string.ascii_letters + string.digits + "-").encode()
_EQUALITIES = (MatchType.EQUAL, MatchType.NOT_EQUAL)

Counted = dict[tuple[str, ...], tuple[int, int]]
"""The numbers of active and suppressed alerts, by the values of the metric's further labels."""


class Mutes:
    """What mutes an alert, for lists of alerts.

    The table of alerts marks the label pairs that a silence or an inhibition rule asks for. Alerts without such a pair
    are not looked at.
    """

    def __init__(self, table: Table, silences: Silences, clock: Clock) -> None:
        self._table = table
        self._silences = silences
        self._clock = clock
        self.inhibitor = Inhibitor((), clock)
        self._watched_for = self.inhibitor
        self._silences_seen = 0
        self._silences_everywhere: bool | Wanted = False
        self._in_force: dict[str, bool] = {}
        self._in_force_for = -1
        self._in_force_between_ns = 0, 0
        self._silences_index_seen = 0
        """How many changes of what the silences need the table knows of."""
        self._rules_seen: tuple[Inhibitor, int] = (self.inhibitor, -1)
        self._rules_version = 0
        self._is_unsure = False
        """Whether an alert counts as not inhibited because it takes long to find out."""
        self._watched: dict[int, set[Pair]] = {}
        self._answers: dict[int, tuple[str]] = {}
        """The status of inhibited alerts, by the alert that inhibits them."""
        self._rules_everywhere: bool | Wanted = False

    @property
    def silences_version(self) -> int:
        """Changes when a silence came, went or changed."""
        version = self._silences.version + 1
        if version != self._silences_seen:
            self._silences_seen = version
            index, known = self._silences.index, self._silences_everywhere
            news = index.changed_since(self._silences_index_seen)
            if news is None:
                self._watch(SILENCE_ANCHOR, self._silences.interests())
            else:
                self._watch_more(SILENCE_ANCHOR, *news)
            everything = index.tries_always or index.has_patterns
            if (
                index.tries_always
                or not everything
                or not isinstance(known, Wanted)
                or news is None
                or not known.add([pair for pair in news[0] if not isinstance(pair[1], str)])
            ):
                self._silences_everywhere = found = _unmarked(index, everything=everything)
                self._table.silences_want = found if isinstance(found, Wanted) else None
            self._silences_index_seen = index.changes
        return version

    @property
    def silences_everywhere(self) -> bool | Wanted:
        """Whether a silence may match any alert, or any with a wanted pair. Otherwise only those with a marked pair."""
        return self._silences_everywhere

    def silences_steady_until_ns(self) -> int:
        """When the next silence begins or ends by itself."""
        return self._silences.steady_until_ns()

    def silence_marks(self) -> int:
        """The marks of which an alert has one if a silence may mute it now."""
        _ = self.silences_version  # brings the marks up to date
        return ALL_MARKS if self._silences_everywhere is True else SILENCE_ANCHOR

    def inhibition_marks(self, inhibitor: Inhibitor) -> int:
        """The marks of which an alert has one if one of these rules may mute it."""
        # The table marks only what the rules in force ask for.
        everything = self._rules_everywhere is True or inhibitor is not self._watched_for
        return ALL_MARKS if everything else TARGET_ANCHOR

    def matching(self, labels: Labels, key: int) -> tuple[str, ...] | None:
        """The silences that match; None if there are more to try than the event loop has time for: ask again then."""
        try:
            return self._silences.matching(labels, key)
        except UnfinishedError:
            return None

    @property
    def silences_in_force(self) -> dict[str, bool]:
        """Whether silences are active now, by id, as far as somebody has asked :meth:`active` and noted it here."""
        version, now_ns = self._silences.version, self._clock.now_ns()
        since_ns, until_ns = self._in_force_between_ns
        if version != self._in_force_for or not since_ns <= now_ns < until_ns:
            self._in_force = {}
            self._in_force_for = version
            self._in_force_between_ns = now_ns, self._silences.steady_until_ns()
        return self._in_force

    def active(self, silence_ids: tuple[str, ...]) -> tuple[str, ...]:
        return self._silences.active(silence_ids)

    def watch_for(self, inhibitor: Inhibitor) -> None:
        """Have the table report every alert that could inhibit others by these rules."""
        self._watched_for = inhibitor
        self._table.all_are_sources = self._watch(SOURCE_ANCHOR, inhibitor.source_interests())
        found = _unmarked(inhibitor.sources, everything=self._table.all_are_sources)
        self._table.sources_want = found if isinstance(found, Wanted) else None
        everything = self._watch(TARGET_ANCHOR, inhibitor.target_interests())
        self._table.watch(TARGET_ANCHOR, (), ())  # other rules may ask for the same pairs
        self._rules_everywhere = found = _unmarked(inhibitor.targets, everything=everything)
        self._table.rules_want = found if isinstance(found, Wanted) else None

    @property
    def rules_version(self) -> int:
        """Changes when inhibition has to be asked about all alerts again.

        Changes of single alerts are noted in their rows.
        """
        is_settled = self.inhibitor.expire()
        seen = (self.inhibitor, self.inhibitor.forgotten)
        if seen != self._rules_seen or not is_settled or (self._is_unsure and not searches.are_under_way):
            self._is_unsure = False
            self._rules_seen = seen
            self._rules_version += 1
            self.inhibitor.on_changed = partial(ask_rules_again, self._table)
        return self._rules_version

    @property
    def inhibitions(self) -> tuple[int, int]:
        """Changes when an alert may be inhibited that was not, or the other way round."""
        return self.rules_version, self.inhibitor.version

    @property
    def rules_everywhere(self) -> bool | Wanted:
        """The same as :attr:`silences_everywhere`, for inhibition rules."""
        return self._rules_everywhere

    def can_be_inhibited(self, labels: Labels) -> bool:
        return self.inhibitor.can_inhibit(labels)

    def is_target(self, labels: Labels) -> bool:
        """Whether a rule may mute such an alert. The answer holds until :meth:`watch_for` gets other rules."""
        return self.inhibitor is not self._watched_for or self.inhibitor.can_inhibit(labels)

    def inhibiting(self, labels: Labels, key: int, row: int | None = None) -> tuple[str, ...] | None:
        """The alert that inhibits this one, as the API names it; empty if none does. None as for :meth:`matching`.

        All alerts that the same one inhibits get the same object, so that a list writes their status once. If there is
        a ``row``, the table hears when the answer may change.
        """
        try:
            found = self.inhibitor.verdict(labels, key, row=row)
        except UnfinishedError:
            return None
        except LongSearchError:
            self._is_unsure = True
            return ()
        if found is None:
            return ()
        source = found[1].fingerprint
        answer = self._answers.get(source)
        if answer is None:
            if len(self._answers) >= STATUSES_REMEMBERED:
                self._answers.clear()
            answer = self._answers[source] = (f"{source:016x}",)
        return answer

    def _watch(self, mark: int, interests: tuple[frozenset[Pair], bool]) -> bool:
        """Have the table mark these pairs instead of those before; whether everything is of interest."""
        pairs, everything = interests
        before = self._watched.get(mark, set())
        if pairs != before:
            self._table.watch(mark, pairs - before, before - pairs)
            self._watched[mark] = set(pairs)
        return everything

    def _watch_more(
        self, mark: int, came: Iterable[tuple[str, object]], gone: Iterable[tuple[str, object]]
    ) -> None:
        """Have the table mark some more pairs, and some no longer. Patterns among them do not count."""
        before = self._watched.setdefault(mark, set())
        added = {(name, value) for name, value in came if isinstance(value, str)} - before
        removed = {(name, value) for name, value in gone if isinstance(value, str)} & before
        if added or removed:
            self._table.watch(mark, added, removed)
            before |= added
            before -= removed

    def status_json(
        self, silenced_by: tuple[str, ...], inhibited_by: tuple[str, ...], muted_by: tuple[str, ...]
    ) -> bytes:
        return _status_json(silenced_by, inhibited_by, muted_by)

    def receivers_json(self, names: tuple[str, ...]) -> bytes:
        return receivers_json(names)


def _unmarked(index: Index[Any], *, everything: bool) -> bool | Wanted:
    """Which alerts without a marked pair a silence or rule may match: all, none, or those with a wanted pair."""
    return Wanted(index.wants) if everything and not index.tries_always else everything


@dataclass(slots=True)
class _Summary:
    """The answer to one query, for all clients that ask it. One of them has it made, and the others wait for it."""

    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    begun: int = 0
    """How many answers were begun, including one that is being made."""
    number: int = 0
    """The number of the answer that is kept."""
    state: object = None
    """The state of alerts and silences before the answer was made."""
    at_us: int = 0
    answer: bytes = b""
    passing: Passing = field(default_factory=Passing)


class AlertQueries:
    """Lists, counts and summarizes alerts and groups. Every reload replaces ``dispatcher``.

    ``loop_fd`` is readable when the event loop has something to do: a long list then lets it. With ``keys_in_metrics``
    the alerts of each group are counted separately.
    """

    def __init__(
        self,
        store: AlertStore,
        mutes: Mutes,
        clock: Clock,
        loop_fd: int = -1,
        *,
        keys_in_metrics: bool = False,
    ) -> None:
        self._store = store
        self._clock = clock
        self._loop_fd = loop_fd
        self.mutes = mutes
        self._condition = lru_cache(CONDITIONS_REMEMBERED)(_condition)
        self._word = lru_cache(CONDITIONS_REMEMBERED)(TextSearch)
        self.dispatcher: Dispatcher | None = None
        self._keys_in_metrics = keys_in_metrics
        self._counted: Counted | None = None
        self._census = TableVersion(store.table)
        self._summaries: dict[str, _Summary] = {}
        """The latest answers, by query. The one asked for last is at the end."""
        self._summing = asyncio.Lock()
        self._alert_states = AlertStates(store.places, rank_of)
        """What all summaries have to know of the alerts."""
        self._states_of: tuple[Dispatcher | None, object] | None = None
        """The dispatcher, and the state of alerts and silences, for which that is true."""
        self._states_at_us = 0
        self._last_state: tuple[int, object] = 0, None
        """When the state of alerts and silences was looked at last, and what it was."""
        self._told_us = 0

    @property
    def is_loaded(self) -> bool:
        return self.dispatcher is None or self.dispatcher.loaded.is_set()

    async def wait_loaded(self) -> None:
        while self.dispatcher is not None and not self.dispatcher.loaded.is_set():
            await self.dispatcher.loaded.wait()

    def alerts(self, wanted: AlertFilter) -> Iterator[bytes]:
        """The list of all stored alerts.

        Their receivers are those of the routes that match, in the order of the routes.
        """
        listing = self._listing(wanted)
        return _portions(listing, listing.alerts)

    def groups(self, wanted: AlertFilter) -> Iterator[bytes]:
        """The list of groups with their alerts."""
        return self._unless_reloaded(self._in_groups(self._listing(wanted), wanted))

    def _in_groups(self, listing: Listing, wanted: AlertFilter) -> Iterator[bytes]:
        """Write the list of all groups, or of the one that is wanted, a portion at a time."""
        if wanted.group_id:
            found = yield from self._find(wanted.group_id)
            members = [found.members] if found else []
        else:
            members = []
            if self.dispatcher is not None:
                members = yield from _without_text(self.dispatcher.members_in_order())
        if not wanted.muted:
            members, all_members = large_list(()), members
            for start in range(0, len(all_members), GROUPS_A_SLICE):
                if start:
                    yield b""
                members += [
                    group for group in all_members[start : start + GROUPS_A_SLICE] if not group.muted_by
                ]
        listing.set_groups(members)
        yield from _portions(listing, listing.in_groups)

    def _find(self, group_id: str) -> Generator[bytes, None, Group | None]:
        """The group with an id. It yields nothing whenever the event loop should go on."""
        for number, group in enumerate(self.dispatcher.groups() if self.dispatcher else (), 1):
            if group.id == group_id:
                return group
            if number % GROUPS_A_SLICE == 0:
                yield b""
        return None

    async def tag(self, wanted: AlertFilter, *, in_groups: bool) -> str:
        """A text that changes whenever the list of alerts, or of groups, would."""
        tag = await self._worked_out(lambda: self._tag(wanted, in_groups=in_groups))
        return tag.decode()

    def _tag(self, wanted: AlertFilter, *, in_groups: bool) -> Generator[None, None, bytes]:
        """Go through the list without writing it, which takes a quarter of the time.

        The text also changes with the silences, rules and routes in force. Otherwise something could be muted and
        unmuted while a long list is being written, and the tag would not show it. Time intervals begin and end with a
        minute.
        """
        mutes = self.mutes
        before = (
            mutes.silences_version,
            mutes.silences_steady_until_ns(),
            mutes.inhibitions,
            self._store.places.epoch,
            self._clock.now_ns() // MINUTE_NS if in_groups else 0,
        )
        listing = self._listing(wanted)
        listing.is_tagging = True
        for _ in self._in_groups(listing, wanted) if in_groups else _portions(listing, listing.alerts):
            yield
        return f"{listing.tag:x}.{hash(before) & HASH_MAX:x}".encode()

    def census(self) -> object | None:
        """Changes when alerts came or ended, or are inhibited otherwise.

        None if the count is unfinished: call again.
        """
        number = self._census.take(self._clock.now_ns())
        return None if number is None else (number, self.mutes.inhibitions)

    def note_told(self, since_us: int) -> None:
        """Hear that clients are told of what has changed up to this monotonic time."""
        self._told_us = since_us

    async def summary(
        self, wanted: AlertFilter, page: Page, query: str | None = None, *, is_live: bool = False
    ) -> bytes:
        """A page of the summary of groups, the worst first.

        When something changes, all clients that look at the same page ask for it at the same time. Those with the same
        ``query`` get one answer. Who ``is_live`` was told of a change, and will be of the next one: an answer that was
        begun since the last is new enough.
        """
        if query is None:
            return await self._summarized(wanted, page)
        kept = self._summaries[query] = self._summaries.pop(query) if query in self._summaries else _Summary()
        if len(self._summaries) > SUMMARIES_KEPT:
            del self._summaries[next(iter(self._summaries))]
        begun = kept.begun
        async with kept.turn:
            if kept.number > begun:  # another client had it made after this one asked
                return kept.answer
            now_us = self._clock.monotonic_us()
            if (
                is_live
                and kept.number
                and kept.at_us >= self._told_us
                and now_us - kept.at_us < SUMMARY_KEPT_US
            ):
                return kept.answer
            state = await self._state(is_live=is_live)
            if kept.state != state or now_us - kept.at_us >= SUMMARY_KEPT_US:
                kept.begun = number = kept.begun + 1
                answer = await self._summarized(wanted, page, kept.passing, state)
                kept.number, kept.state, kept.at_us, kept.answer = number, state, now_us, answer
            return kept.answer

    async def _state(self, *, is_live: bool) -> object:
        """Changes when a summary may. New annotations and time intervals do not count.

        Who ``is_live`` gets what was found for another one after the last change that clients were told of.
        """
        now_us = self._clock.monotonic_us()
        found_us, state = self._last_state
        if (
            is_live
            and state is not None
            and found_us >= self._told_us
            and now_us - found_us < SUMMARY_KEPT_US
        ):
            return state
        while (alerts := self.census()) is None:
            await self._clock.sleep(0)
        state = (
            alerts,
            self.mutes.silences_version,
            self.mutes.silences_steady_until_ns(),
            self._store.places.epoch,
        )
        self._last_state = now_us, state
        return state

    async def _summarized(
        self, wanted: AlertFilter, page: Page, passing: Passing | None = None, state: object = None
    ) -> bytes:
        """Make one summary after the other: any number may be asked for, and each takes memory for all alerts."""
        async with self._summing:
            return await self._worked_out(lambda: self._summary_steps(wanted, page, passing, state))

    def _summary_steps(
        self, wanted: AlertFilter, page: Page, passing: Passing | None, state: object
    ) -> Generator[object, None, bytes]:
        """Make a summary. Look at all alerts before, unless another one has done so for the same state."""
        now_us, states_of = self._clock.monotonic_us(), (self.dispatcher, state)
        if state is None or self._states_of != states_of or now_us - self._states_at_us >= SUMMARY_KEPT_US:
            self._states_of = None
            listing = self._listing(AlertFilter())
            while not self._alert_states.look(listing):
                yield None
            self._states_of, self._states_at_us = states_of, now_us
        groups: Iterable[Group] = self.dispatcher.groups() if self.dispatcher else []
        if wanted.group_id:
            found = yield from self._find(wanted.group_id)
            groups = [found] if found else []
        return (
            yield from summarize(self._listing(wanted), self._alert_states, groups, wanted, page, passing)
        )

    async def labels(self, wanted: AlertFilter, asked: LabelsAsked) -> bytes:
        """Count the labels of alerts, for suggestions."""
        return await self._worked_out(lambda: self._label_steps(wanted, asked))

    def _label_steps(self, wanted: AlertFilter, asked: LabelsAsked) -> Generator[object, None, bytes]:
        if not wanted.group_id:
            return (yield from count_labels(self._listing(wanted), asked))
        group = yield from self._find(wanted.group_id)
        if group is None:
            return NO_LABELS
        return (yield from count_labels(self._listing(wanted), asked, group.members))

    async def silenced(self, wanted: AlertFilter) -> bytes:
        """How many of these alerts each silence matches."""
        return await self._worked_out(lambda: count_by_silence(self._listing(wanted)))

    async def _worked_out(self, begin: Callable[[], Generator[object, None, bytes]]) -> bytes:
        """Run the steps, and let the event loop go on between them. A reload replaces the groups: then begin again."""
        while True:
            await self.wait_loaded()
            dispatcher = self.dispatcher
            steps = begin()
            while self.dispatcher is dispatcher:
                try:
                    next(steps)
                except StopIteration as end:
                    return bytes(end.value)
                await self._clock.sleep(0)

    def _unless_reloaded(self, portions: Iterator[bytes]) -> Iterator[bytes]:
        """End the list with an error when a reload replaces the groups, so that a part does not look like the whole."""
        dispatcher = self.dispatcher
        for portion in portions:
            if self.dispatcher is not dispatcher:
                raise AmfastError("a reload put others in the place of the groups that were listed")
            yield portion

    async def count(self) -> None:
        """Count the alerts for the next :meth:`metrics`, a slice at a time."""
        counting = self._count()
        while self._counted is None:
            try:
                next(counting)
            except StopIteration as end:
                self._counted = end.value
            else:
                await self._clock.sleep(0)

    def _count(self) -> Generator[None, None, Counted]:
        """Count active and suppressed alerts, in all or for each group.

        An alert in several groups counts once in all.
        """
        listing = self._listing(AlertFilter())
        if not self._keys_in_metrics:
            while (total := listing.count()) is None:
                yield
            return {(): total}
        counted: Counted = {}
        groups = () if self.dispatcher is None else self.dispatcher.members_by_key()
        for number, (key, members) in enumerate(groups, 1):
            while (found := listing.count_in(members)) is None:
                yield
            before = counted.get((key,), (0, 0))  # groups on routes with the same matchers share a key
            counted[key,] = (before[0] + found[0], before[1] + found[1])
            if number % GROUPS_A_SLICE == 0:
                yield
        return counted

    def metrics(self) -> Iterator[Family]:
        """The numbers of alerts by state."""
        counted, self._counted = self._counted, None
        counting = self._count()
        while counted is None:
            try:
                next(counting)
            except StopIteration as end:
                counted = end.value
        samples = (  # a generator, as there may be three samples for each of many groups
            ((state, *key), count)
            for key, (active, suppressed) in counted.items()
            for state, count in (("active", active), ("suppressed", suppressed), ("unprocessed", 0))
        )
        yield Family(
            "alertmanager_alerts",
            "gauge",
            "Alerts that have not ended, by state. unprocessed is always 0: the state is worked out when asked for.",
            samples,
            ("state", "group_key") if self._keys_in_metrics else ("state",),
        )

    def _listing(self, wanted: AlertFilter) -> Listing:
        # Equalities first: they cost least, and other matchers see only what is left.
        matchers = sorted(wanted.matchers, key=lambda matcher: matcher.type not in _EQUALITIES)
        return Listing(
            self._store.places,
            self.mutes,
            [self._condition(matcher) for matcher in matchers],
            active=wanted.active,
            silenced=wanted.silenced,
            inhibited=wanted.inhibited,
            takes_receivers=wanted.takes_receivers,
            now_ns=self._clock.now_ns(),
            loop_fd=self._loop_fd,
            words=[self._word(word) for word in wanted.words],
        )


def _condition(matcher: Matcher) -> Condition:
    name = matcher.name
    return Condition(
        name,
        matcher.value if matcher.type in _EQUALITIES else None,
        # An alert that has the label at all fulfils ``name!=""``.
        matcher.type is MatchType.EQUAL,
        matcher.matches_filter({}),
        matcher.matches if matcher.value else lambda value: matcher.matches_filter({name: value}),
    )


def _without_text(work: Generator[None, None, T]) -> Generator[bytes, None, T]:
    """What comes of work that is done while an answer is written, and adds nothing to it."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)
        yield b""


def _portions(listing: Listing, portion: Callable[[], bytes]) -> Iterator[bytes]:
    while not listing.is_done:
        try:
            made = portion()
        except LongSearchError:
            if not listing.is_looking:
                raise AmfastError(
                    "an alert came of which it takes long to find out if it is listed"
                ) from None
            made = b""
        yield made


@lru_cache(STATUSES_REMEMBERED)
def _status_json(
    silenced_by: tuple[str, ...], inhibited_by: tuple[str, ...], muted_by: tuple[str, ...]
) -> bytes:
    """The status of an alert as JSON. Whatever mutes an alert makes it suppressed."""
    state = "suppressed" if silenced_by or inhibited_by or muted_by else "active"
    return (
        f'{{"inhibitedBy":{_list_json(inhibited_by)},"mutedBy":{_list_json(muted_by)},'
        f'"silencedBy":{_list_json(silenced_by)},"state":"{state}"}}'
    ).encode("utf-8", "replace")


def _list_json(texts: tuple[str, ...]) -> str:
    """A list of texts as JSON. Ids need no escapes, which is quicker."""
    if not texts:
        return "[]"
    letters = "".join(texts)
    if letters.isascii() and not letters.encode().translate(None, _PLAIN):
        return '["' + '","'.join(texts) + '"]'
    return encode_for_html(texts)
