"""Keeps the latest state of every alert, and reports changes to routing and inhibition."""

from __future__ import annotations

import logging
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from itertools import pairwise
from typing import Final

from amfast._ext.alerts.alert_parser import AlertParser, PostedAlerts
from amfast._ext.alerts.alert_rows import dump, restore
from amfast._ext.alerts.grouping import Places
from amfast._ext.alerts.table import StoredAlert, Table
from amfast._ext.http.post_alerts import Posting
from amfast._ext.runtime.allocator import give_back
from amfast.alerts.alertname_limit import AlertnameLimit
from amfast.model.alert import Alert, make_alert
from amfast.model.metric import Family, Summary, single
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches, exhaust

ROWS_A_SLICE = 20_000
"""Rows that are looked at before the event loop gets its turn: about a millisecond."""
SAVED_A_SLICE = 500
"""Rows that are written or read before the event loop gets its turn: a millisecond or two."""
SWEPT_A_SLICE = 500
"""Rows that are let go of in that time. Each may be the last to refer to a group."""
NEW_A_SLICE = 25
"""New alerts that may inhibit others, each of which takes some dozen microseconds."""
SOURCE_EFFORT = 4
"""One of these counts as so many that turn out to inhibit none."""
PLACED_A_SLICE = 64
"""Alerts whose groups are to be found, or made: about a millisecond."""
PART_EFFORT = 650_000
"""What is read before the event loop gets its turn: one to four milliseconds, unless one alert has more.

The 256 alerts that Prometheus sends at a time are one part, unless they are large and most of them new.
"""
ALERTS_MAX = 250_000
"""Of a body; the parser refuses one that has more."""
GONE_MIN = 10_000
"""How many alerts must have gone before their memory is given back to the system, which takes some milliseconds."""
MANY_ALERTS = 10_000
"""A store with more alerts than this does not wait for the regular collection to remove the idle ones."""
IDLE_NS = 180 * NS
"""A resolved alert is idle when it was not posted for so long. Prometheus repeats it every minute or two, for 15."""
LEASE_NS = 300 * NS
"""How long an alert that was read from disk fires without being repeated: the usual resolve_timeout."""
OFFSET_HOLDS_NS = 900 * NS
"""Time zones change at whole quarters of an hour."""

_IS_OVER: Final = object()
Told = Callable[[Sequence[tuple[bool, Alert]]], None]
"""Takes the alerts of one request, each with whether it is new."""


def _ignore(_news: object) -> None:
    """Stands for a callback that was not set."""


def part_of(body: bytes, start: int, following: int) -> bytes:
    """A part as a body of its own, given where it starts and where the following one does, or 0."""
    opening = b"[" if start else b""
    return opening + (body[start : following - 1] + b"]" if following else body[start:])


class AlertStore(Posting):
    """All alerts by their labels. Nodes do not exchange them, as Prometheus sends them to every node.

    ``places`` finds the groups of alerts that are stored already. Only alerts that are new to routing go to ``place``.
    ``stopwatch_ns`` is a clock for short times. ``seed`` keeps senders from knowing the places in the hash tables.
    """

    def __init__(  # noqa: PLR0913 - all of it by name
        self,
        *,
        clock: Clock,
        log: logging.Logger,
        local_offset_s: Callable[[int], int],
        stopwatch_ns: Callable[[], int],
        is_uri: Callable[[str], bool],
        classic_names: bool = False,
        per_alertname_max: int = 0,
        names_in_metrics: bool = False,
        seed: int = 0,
    ) -> None:
        self.table = Table(seed)
        intake = AlertParser(self.table, classic_names=classic_names, is_uri=is_uri)
        self._check_part = intake.check_part
        super().__init__(intake, clock.now_ns, stopwatch_ns, OFFSET_HOLDS_NS)
        self._clock = clock
        self._log = log
        self._local_offset_s = local_offset_s
        self.places = Places(self.table)
        self._alertname_limit = (
            AlertnameLimit(self.table, clock, per_alertname_max) if per_alertname_max > 0 else None
        )
        self._per_alertname_max = per_alertname_max
        self._names_in_metrics = names_in_metrics
        self._limited = 0
        self._news = 0
        self._most_held = 0
        """The most rows since memory was last given back."""
        self.place: Callable[[Sequence[StoredAlert]], None] = _ignore
        """Called with alerts whose groups are not known yet."""
        self.on_news: Callable[[StoredAlert], None] = _ignore
        """Called with every alert that could inhibit others, when it begins to fire or ends."""
        self._on_told: Told | None = None
        self._on_freed: Callable[[Sequence[int]], None] = _ignore
        self._takes_turns = False
        self._behind: deque[Iterator[None]] = deque()

    def close(self) -> None:
        """Release the other parts of the node, as Python does not collect cycles through the table.

        Only a process that goes on needs this, as the simulator's does.
        """
        self.places.close()
        self.table.make_room = self.table.on_forgotten = self.table.on_shortened = None
        self._on_freed = _ignore

    def record(self, on_told: Told | None) -> None:
        """Call ``on_told`` with all posted alerts from now on, after they have their groups."""
        self._on_told = on_told
        self.table.keeps_told = on_told is not None

    def report_freed(self, on_freed: Callable[[Sequence[int]], None]) -> None:
        """Have each collection call ``on_freed`` with the keys of the alerts that neither store nor groups hold."""
        self._on_freed = on_freed
        self.table.freed = []

    def __len__(self) -> int:
        return len(self.table)

    def __iter__(self) -> Iterator[StoredAlert]:
        """All stored alerts, ended ones included, by fingerprint."""
        return iter(self.table)

    def post_in_turns(self, body: bytes | memoryview, resolve_timeout_ns: int) -> PostedAlerts | None:
        """As :meth:`post`, but some of what follows from many new alerts may be left to :meth:`catch_up`.

        None, with nothing stored, for a body that needs :meth:`post_in_parts`.
        """
        self._takes_turns = True
        try:
            return self.post(body, resolve_timeout_ns, PART_EFFORT)
        finally:
            self._takes_turns = False

    async def post_in_parts(self, body: bytes, resolve_timeout_ns: int) -> list[PostedAlerts]:
        """As :meth:`post`, of a large body, with a turn for others between its parts. All are checked first."""
        try:
            starts = await self._check_parts(body)
        except ValueError:
            return [self.post(body, resolve_timeout_ns)]  # which says what is wrong
        posted = []
        for start, following in pairwise(starts):
            self._takes_turns = True
            try:
                posted.append(self.post(part_of(body, start, following), resolve_timeout_ns))
            finally:
                self._takes_turns = False
            await self.catch_up()
            await self._clock.sleep(0)
        return posted

    async def _check_parts(self, body: bytes) -> list[int]:
        """Where the parts of a body start, and a 0. Raises ValueError if it is to be refused."""
        starts, count = [0], 0
        while len(starts) == 1 or starts[-1]:
            more, following = self._check_part(body, starts[-1], PART_EFFORT)
            count += more
            if count > ALERTS_MAX:
                raise ValueError("there are too many")
            starts.append(following)
            await self._clock.sleep(0)
        return starts

    @property
    def is_behind(self) -> bool:
        """Whether there is something for :meth:`catch_up` to do."""
        return bool(self._behind)

    async def catch_up(self) -> None:
        """Do all that follows from what was posted by now, a slice at a time."""
        last = self._behind[-1] if self._behind else None
        while last in self._behind:
            if next(self._behind[0], _IS_OVER) is _IS_OVER:
                self._behind.popleft()
            else:
                await self._clock.sleep(0)

    def _follow_up(self, posted: PostedAlerts) -> None:
        sequel = self._sequel(posted)
        if not self._takes_turns:
            exhaust(sequel)
        elif self._behind or next(sequel, _IS_OVER) is not _IS_OVER:
            self._behind.append(sequel)

    def _sequel(self, posted: PostedAlerts) -> Iterator[None]:
        """What follows from new alerts. Each may be the first of a group, and inhibit others."""
        yield from self._place_some()
        effort = 0
        for stored in self.table.take_news():
            if effort >= NEW_A_SLICE * SOURCE_EFFORT:
                effort = 0
                yield
            if stored.may_inhibit:
                self.on_news(stored)
                self._news += 1
                effort += SOURCE_EFFORT
            else:
                effort += 1
        if self._on_told is not None:
            if unplaced := self.places.take_unplaced():  # which came meanwhile, and will be told of, too
                self.place(unplaced)
            told = self.table.take_told()
            self._on_told([(is_new, make_alert(*fields)) for is_new, fields in told])
        if posted.dropped:
            self._limited += posted.dropped
            attrs = {"alerts": posted.dropped, "limit": self._per_alertname_max}
            self._log.warning("Alerts dropped, too many of one alertname", extra={"attrs": attrs})

    def _place_some(self) -> Iterator[None]:
        """Find the groups of the alerts that are reported to have none."""
        for number, some in enumerate(batches(self.places.take_unplaced(), PLACED_A_SLICE)):
            if number:
                yield
            self.place(some)

    def _offset_at(self, now_ns: int) -> int:
        return self._local_offset_s(now_ns)

    async def sources(self) -> AsyncIterator[StoredAlert]:
        """The stored alerts that could inhibit others, a slice at a time."""
        start = -1
        while start:
            start, found = self.table.sources(max(start, 0), ROWS_A_SLICE // 10)
            for some in batches(found, NEW_A_SLICE):
                for stored in some:
                    if stored.may_inhibit:
                        yield stored
                await self._clock.sleep(0)
            await self._clock.sleep(0)

    async def place_all(self) -> None:
        """Find the groups of all stored alerts, as after a reload, a slice at a time."""
        start = -1
        while start:
            start = self.places.sweep(max(start, 0), ROWS_A_SLICE // 10)
            for _ in self._place_some():
                await self._clock.sleep(0)
            await self._clock.sleep(0)

    def dump(self, start: int) -> tuple[int, bytes]:
        """Write a slice of the alerts as bytes. Gives the place of the next slice first, or 0."""
        return dump(self.table, self._clock.now_ns(), start, SAVED_A_SLICE)

    def restore(self, data: bytes, saved_at_ns: int) -> tuple[int, int]:
        """Read a slice that was written at a time, before alerts get their groups.

        Gives the number of alerts, and of those that are invalid. Raises ValueError.
        """
        return restore(self.table, data, saved_at_ns, self._clock.now_ns(), LEASE_NS)

    async def clock_set(self, step_ns: int) -> None:
        """After the clock was set, have alerts that were posted without an end go on for as long as they had left."""
        start = -1
        while start:
            start = self.table.clock_set(step_ns, max(start, 0), ROWS_A_SLICE)
            await self._clock.sleep(0)

    def _give_back(self) -> None:
        """Give the memory of removed alerts back to the system, if there are enough."""
        held = self.table.held
        if self._most_held - held >= GONE_MIN:
            give_back()
            self._most_held = held
        self._most_held = max(self._most_held, held)

    async def collect_garbage(self) -> int:
        """Remove all resolved alerts, and return their number."""
        count = await self._remove_resolved(0, only_idle=False)
        await self._free_removed()
        return count

    async def collect_idle(self) -> None:
        """If there are many alerts, remove the resolved ones that have left their groups and are no longer repeated.

        Until the regular collection, they could come to take several times the memory of the alerts that fire.
        """
        if len(self) > MANY_ALERTS and await self._remove_resolved(IDLE_NS, only_idle=True):
            await self._free_removed()
        await self._pass_on_freed()

    async def _remove_resolved(self, age_ns: int, *, only_idle: bool) -> int:
        count, start = 0, -1
        self._give_back()
        while start:
            at_ns = self._clock.now_ns() - age_ns
            start, gone = self.table.collect(at_ns, max(start, 0), ROWS_A_SLICE, only_idle=only_idle)
            count += gone
            await self._clock.sleep(0)
        return count

    async def _free_removed(self) -> None:
        """Free the rows of removed alerts, and shrink the table."""
        start = -1
        while start:
            start = self.table.sweep(max(start, 0), SWEPT_A_SLICE)
            await self._pass_on_freed()
            self._give_back()
            await self._clock.sleep(0)
        for _ in self.table.fit():
            await self._clock.sleep(0)

    async def _pass_on_freed(self) -> None:
        while keys := self.table.freed:
            some = keys[-SWEPT_A_SLICE:]
            del keys[-SWEPT_A_SLICE:]
            self._on_freed(some)
            if keys:
                await self._clock.sleep(0)

    def metrics(self) -> Iterator[Family]:
        processing = Summary()
        processing.count, processing.total = self.stored, self.stored_in_s
        yield single(
            "alertmanager_dispatcher_alert_processing_duration_seconds",
            "summary",
            "Time to store one alert and route it into its groups.",
            processing,
        )
        yield single(
            "alertmanager_alerts_per_alert_limit",
            "gauge",
            "Most alerts kept of one alertname; 0 for no limit.",
            float(self._per_alertname_max),
        )
        limited: list[tuple[tuple[str, ...], float]] = [((), self._limited)] if self._limited else []
        if self._names_in_metrics:
            limited = (
                [((name,), count) for name, count in self._alertname_limit.refused.items()]
                if self._alertname_limit
                else []
            )
        yield Family(
            "alertmanager_alerts_limited_total",
            "counter",
            "Alerts dropped by the limit per alertname.",
            limited,
            ("alertname",) if self._names_in_metrics else (),
        )
        yield Family(
            "alertmanager_alerts_subscriber_channel_writes_total",
            "counter",
            "Alerts handed to routing (dispatcher), and to the inhibition rules that may have them as a source.",
            [(("dispatcher",), self.stored), (("inhibitor",), self._news)],
            ("subscriber",),
        )
