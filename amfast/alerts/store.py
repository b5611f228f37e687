"""Keeps the latest state of every alert, and reports changes to routing and inhibition."""

import logging
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from itertools import pairwise
from typing import Final, cast

from amfast._ext.alerts.alert_parser import AlertParser, BodyEmpty, BodyInvalid, BodyUnfinished, PostedAlerts
from amfast._ext.alerts.alert_rows import dump, restore
from amfast._ext.alerts.grouping import Places
from amfast._ext.alerts.table import StoredAlert, Table, Watcher
from amfast._ext.runtime.allocator import give_back
from amfast.alerts.alertname_limit import AlertnameLimit
from amfast.alerts.episodes import Episodes
from amfast.alerts.recent import RecentAlerts
from amfast.alerts.senders import SenderFaults
from amfast.alerts.unconfirmed import UnconfirmedAlerts
from amfast.memory.admission import Admission
from amfast.memory.budget import MemoryBudget
from amfast.model.alert import LEASE_NS, Alert, make_alert
from amfast.model.metric import Family, Summary, single
from amfast.model.timestamp import NS
from amfast.runtime.arrivals import OTHERS_S, OWN_WORK_S, Arrivals
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import STEP_BYTES, STEP_ITEMS, batches, exhaust

ALERTS_PER_FRAME = 500
"""A frame of the alerts file holds this many alerts, which share their label pairs."""
PART_EFFORT = 10 * STEP_BYTES
"""A body that takes the parser more effort is read twice: it is checked in parts, and then stored in the same parts.

The 256 alerts that Prometheus sends at a time stay below this, unless they are large and most of them new.
"""
GONE_MIN = 10_000
"""Memory goes back to the system once this many alerts are removed, because that takes some milliseconds."""
MANY_ALERTS = 10_000
"""A store with more alerts than this does not wait for the regular collection to remove the idle ones."""
IDLE_NS = 180 * NS
"""A resolved alert is idle when it was not posted for so long. Prometheus repeats it every minute or two, for 15."""
OFFSET_HOLDS_NS = 900 * NS
"""Time zones change at whole quarters of an hour."""

_UNLIMITED: Final = (1 << 63) - 1
_IS_OVER: Final = object()
OnPosted = Callable[[Sequence[tuple[bool, Alert]]], None]
"""The callback gets the alerts of one request, each with whether it is new."""


def _ignore(_news: object) -> None:
    """Stand in for a callback that was not set."""


def part_of(body: bytes, start: int, following: int) -> bytes:
    """Return a part as a body of its own. ``following`` is where the next part starts, or 0 for the last."""
    opening = b"[" if start else b""
    if following:
        return opening + (body[start : following - 1] + b"]")
    return opening + body[start:]


class AlertStore:
    """Holds all alerts by their labels. They are posted to this node, or are copies from its peers.

    ``places`` finds the groups of alerts that are stored already. Only alerts that are new to routing go to ``place``.
    ``stopwatch_ns`` measures short durations. ``seed`` keeps senders from provoking collisions in the hash tables.
    """

    def __init__(  # noqa: PLR0913 - all are keywords
        self,
        *,
        clock: Clock,
        log: logging.Logger,
        local_offset_s: Callable[[int], int],
        stopwatch_ns: Callable[[], int],
        is_uri: Callable[[str], bool],
        classic_names: bool = False,
        per_alertname_max: int = 0,
        budget: MemoryBudget | None = None,
        names_in_metrics: bool = False,
        seed: int = 0,
    ) -> None:
        self.table = Table(seed)
        self._parser = AlertParser(self.table, classic_names=classic_names, is_uri=is_uri)
        self._copy_parser = AlertParser(self.table, classic_names=classic_names, is_uri=is_uri)
        """A parser predicts each alert from the one before, so copies have their own."""
        self.senders = SenderFaults(clock, log)
        self._parser.on_untimely = self.senders.note_untimely
        self._watcher: Watcher | None = None
        self._stopwatch_ns = stopwatch_ns
        self._stored = self._storing_ns = 0
        self._offset_s = self._offset_from_ns = self._offset_until_ns = 0
        """The local time zone has this offset between these two wall times."""
        self._clock = clock
        self._log = log
        self._local_offset_s = local_offset_s
        self.places = Places(self.table)
        self.recent = RecentAlerts(self.table)
        self.unconfirmed = UnconfirmedAlerts(clock)
        self._name_limit = (
            AlertnameLimit(self.table, clock, per_alertname_max) if per_alertname_max > 0 else None
        )
        self.admission = Admission(
            self.table, budget or MemoryBudget(None, clock), clock, log, self._name_limit
        )
        self.episodes = Episodes(self.table, clock, budget or MemoryBudget(None, clock))
        self._per_alertname_max = per_alertname_max
        self._names_in_metrics = names_in_metrics
        self._saved_limit = 0
        self.limited_ns = 0
        """The limit per alertname has last dropped an alert at this time; 0 if it never has."""
        self._news = 0
        self._most_held = 0
        """The table has had at most this many rows since memory was last given back."""
        self._collected_us: int | None = None
        """The last collection was for the alerts that had resolved by this monotonic time."""
        self.place: Callable[[Sequence[StoredAlert]], None] = _ignore
        """The store calls this with alerts whose groups are not known yet."""
        self.on_news: Callable[[StoredAlert], None] = _ignore
        """The store calls this with every alert that could inhibit others, when it begins to fire or is resolved."""
        self.changed = Signal()
        """This is sent when reports or copies have come, and when the clock was set."""
        self.clock_was_set = Signal()
        self.clock_was_set.listen(self.changed.send)
        self._on_posted: OnPosted | None = None
        self._on_freed: Callable[[Sequence[int]], None] = _ignore
        self._behind: deque[Iterator[None]] = deque()
        self.arrivals = Arrivals(clock)
        """Flushes wait for these requests, whose alerts are not all stored and routed yet."""
        self.bodies_in_parts = Arrivals(clock)
        """Peers wait for these among them. Waiting for copies too would make two nodes wait for each other."""

    def close(self) -> None:
        """Release the other parts of the node, as Python does not collect cycles through the table.

        Only a process that goes on needs this, as the simulator's does.
        """
        self.places.close()
        self.admission.close()
        self.table.on_heard = None
        self._on_freed = _ignore
        self.unconfirmed.members = None
        self.table.recent.clear()
        self.table.watcher = Watcher()

    def watch(self, watcher: Watcher) -> None:
        """Have ``watcher`` follow all reports. Call this before the first alert is stored."""
        self._watcher = self.table.watcher = watcher

    def record(self, on_posted: OnPosted | None) -> None:
        """Call ``on_posted`` with all posted alerts from now on, after they have their groups."""
        self._on_posted = on_posted
        self.table.keeps_posted = on_posted is not None

    def report_freed(self, on_freed: Callable[[Sequence[int]], None]) -> None:
        """Have each collection call ``on_freed`` with the keys of the alerts that neither store nor groups hold."""
        self._on_freed = on_freed
        self.table.freed = []

    def __len__(self) -> int:
        return len(self.table)

    def __iter__(self) -> Iterator[StoredAlert]:
        """Iterate over all stored alerts, including resolved ones, by fingerprint."""
        return iter(self.table)

    def post(
        self, body: bytes | memoryview, resolve_timeout_ns: int, *, is_own: bool = False
    ) -> PostedAlerts:
        """Store and route the valid alerts of a body without a pause. ``is_own`` says that no sender has posted them.

        Raises BodyEmpty, BodyError and BodyInvalid, with nothing stored.
        """
        posted = self._post_whole(body, resolve_timeout_ns, is_own=is_own)
        while self._behind:
            steps = self._behind.popleft()
            self.arrivals.end(steps)
            exhaust(steps)
        return posted

    def try_post(
        self,
        body: bytes | memoryview,
        resolve_timeout_ns: int,
        effort: int = PART_EFFORT,
        *,
        is_own: bool = False,
    ) -> PostedAlerts | None:
        """Store the valid alerts of a body. Routing many new ones is left to :meth:`catch_up`.

        Returns None, with nothing stored, for a body that needs :meth:`post_in_parts`. Raises as :meth:`post` does.
        """
        started_ns = self._stopwatch_ns()
        now_ns = self._clock.now_ns()
        if not self._offset_from_ns <= now_ns < self._offset_until_ns:
            self._offset_s = self._local_offset_s(now_ns)
            self._offset_from_ns = now_ns - now_ns % OFFSET_HOLDS_NS
            self._offset_until_ns = self._offset_from_ns + OFFSET_HOLDS_NS
        if self._watcher is not None:
            self._watcher.now_us = self._clock.monotonic_us()
        posted = self._parser.post(body, now_ns, self._offset_s, resolve_timeout_ns, effort)
        if posted is None:
            return None
        if not is_own:
            self.unconfirmed.cut_off.note_report(now_ns)
        if posted.needs_follow_up:
            if posted.has_recent:
                self.recent.on_change()
            steps = self._follow_up(posted)
            # The first step is made at once, unless earlier requests wait. Most requests need no second one.
            if self._behind or next(steps, _IS_OVER) is not _IS_OVER:
                self._put_off(steps)
        self.changed.send()
        self._stored += posted.stored
        self._storing_ns += self._stopwatch_ns() - started_ns
        return posted

    def note_invalid(self, address: str, reason: str) -> None:
        """Have the log and the health check say that posted alerts were refused."""
        self.senders.note_invalid(address, reason)

    def post_copies(self, body: bytes | bytearray) -> int:
        """Store alerts from a peer, whose times the watcher supplies. Routing is left to :meth:`catch_up`.

        This also follows up on the ends that the watcher has moved. Returns the number of invalid alerts, and raises as
        :meth:`post` does.
        """
        now_ns = self._clock.now_ns()
        posted = self._copy_parser.post(memoryview(body), now_ns, self._local_offset_s(now_ns), 0)
        if posted.needs_follow_up:
            self._put_off(self._follow_up(posted))
        self.changed.send()
        return len(posted.complaints or ())

    @property
    def limit(self) -> int:
        """The limit per alertname; 0 if there is none."""
        return max(self._per_alertname_max, 0)

    def admitted_under(self, limit: int) -> AbstractContextManager[None]:
        """Store alerts that a peer or an earlier process has admitted. ``limit`` is its limit per alertname."""
        return nullcontext() if self._name_limit is None else self._name_limit.admitted_under(limit)

    def _put_off(self, steps: Iterator[None]) -> None:
        self._behind.append(steps)
        self.arrivals.begin(steps, OWN_WORK_S)

    def _post_whole(
        self, body: bytes | memoryview, resolve_timeout_ns: int, *, is_own: bool = False
    ) -> PostedAlerts:
        return cast("PostedAlerts", self.try_post(body, resolve_timeout_ns, _UNLIMITED, is_own=is_own))

    async def post_in_parts(
        self,
        body: bytes,
        resolve_timeout_ns: int,
        on_part: Callable[[PostedAlerts], None] = _ignore,
        read_on: Callable[[int], Awaitable[bytes]] | None = None,
    ) -> None:
        """Store and route the alerts of a large body, with pauses between its parts. Raises as :meth:`post` does.

        ``body`` is what has come so far, and ``read_on`` gives more (:meth:`amfast.web.upload.Upload.read_on`).
        All that has come is checked before any of it is stored. So an error leaves only what had come earlier.
        """
        request = object()
        start = count = 0
        is_whole = read_on is None
        try:
            while True:
                starts, count = await self._check_parts(body, start, count, is_whole=is_whole)
                for arrivals in self.arrivals, self.bodies_in_parts:
                    arrivals.begin(request, OWN_WORK_S if read_on is None else OTHERS_S)
                for start, following in pairwise(starts):
                    on_part(self._post_whole(part_of(body, start, following), resolve_timeout_ns))
                    await self.catch_up()
                    await self._clock.pause()
                if read_on is None or (len(starts) > 1 and not starts[-1]):
                    break
                # The comma stays, because a part at 0 would be taken for the beginning of the array.
                body, start = body[max(starts[-1] - 1, 0) :], min(starts[-1], 1)
                kept_bytes = len(body)
                body += await read_on(kept_bytes)
                is_whole = len(body) == kept_bytes
        finally:
            self.arrivals.end(request)
            self.bodies_in_parts.end(request)
        while read_on is not None and await read_on(0):
            pass  # Alertmanager ignores what follows the array.

    async def _check_parts(
        self, body: bytes, start: int, count: int, *, is_whole: bool
    ) -> tuple[list[int], int]:
        """Return where the parts of a body start, and ``count`` with their alerts added. Raises the worst error.

        The last start is that of the unfinished rest, or a 0 behind the end of the array.
        """
        starts = [start]
        wrong_type: ValueError | None = None
        invalid_alert: ValueError | None = None

        def keep_error(error: ValueError) -> None:
            nonlocal wrong_type, invalid_alert
            if isinstance(error, BodyInvalid):
                invalid_alert = invalid_alert or error
            else:
                wrong_type = wrong_type or error

        with suppress(*(() if is_whole else (BodyEmpty, BodyUnfinished))):
            while len(starts) == 1 or starts[-1]:
                part_count, following = self._parser.check_part(
                    body, starts[-1], PART_EFFORT, count, keep_error
                )
                count += part_count
                starts.append(following)
                await self._clock.pause()
        try:
            if wrong_type is not None:
                raise wrong_type
            if invalid_alert is not None:
                raise invalid_alert
        finally:
            wrong_type = invalid_alert = None  # A cycle through the traceback would keep the body in memory.
        return starts, count

    @property
    def is_behind(self) -> bool:
        """Whether :meth:`catch_up` has work to do."""
        return bool(self._behind)

    async def catch_up(self) -> None:
        """Finish routing and reporting all alerts that have been posted by now, with pauses."""
        last = self._behind[-1] if self._behind else None
        while last in self._behind:
            if next(self._behind[0], _IS_OVER) is _IS_OVER:
                self.arrivals.end(self._behind.popleft())
            else:
                await self._clock.pause()

    async def saved(self) -> None:
        """Return when the recent alerts are on disk, or the disk has failed."""
        await self.recent.saved()

    def _follow_up(self, posted: PostedAlerts) -> Iterator[None]:
        """Route new alerts and report them to inhibition and the recorder, in steps."""
        yield from self._place_unplaced()
        for number, stored in enumerate(self.table.take_news()):
            if number and number % STEP_ITEMS == 0:
                yield
            if stored.may_inhibit:
                self.on_news(stored)
                self._news += 1
        if self._on_posted is not None:
            if unplaced := self.places.take_unplaced():  # These came meanwhile, and are reported too.
                self.place(unplaced)
            alerts = self.table.take_posted()
            self._on_posted([(is_new, make_alert(*fields)) for is_new, fields in alerts])
        if posted.dropped and self.admission.over_name_limit:
            self.limited_ns = self._clock.now_ns()
            attrs = {"alerts": self.admission.over_name_limit, "limit": self._per_alertname_max}
            self.admission.over_name_limit = 0
            self._log.warning("Alerts dropped, too many of one alertname", extra={"attrs": attrs})

    def _place_unplaced(self) -> Iterator[None]:
        """Find the groups of the alerts that have none yet, in steps."""
        for number, batch in enumerate(batches(self.places.take_unplaced())):
            if number:
                yield
            self.place(batch)

    async def sources(self, deficit_bytes: int | None = None) -> AsyncIterator[StoredAlert]:
        """Yield the stored alerts that could inhibit others, with pauses.

        New rules take memory for each. With ``deficit_bytes`` (:meth:`Admission.deficit_bytes`), alerts that do not fit
        are shed, and :meth:`place_all` has to follow.
        """
        start = -1
        while start:
            if deficit_bytes is not None:
                self.admission.shed(max(start, 0), STEP_ITEMS, deficit_bytes)
            start, candidates = self.table.sources(max(start, 0), STEP_ITEMS)
            for stored in candidates:
                if stored.may_inhibit:
                    yield stored
            await self._clock.pause()

    async def place_all(self, released_bytes: int | None = 0) -> None:
        """Find the groups of all stored alerts, as after a reload, with pauses.

        The resolved alerts that only their groups have kept from the last collection are removed first, if they have
        left those since. With frequent reloads they would otherwise be in a group again at every collection.
        :meth:`Admission.shed` explains ``released_bytes``. With None, no alert is shed.
        """
        if self._collected_us is not None:
            age_ns = (self._clock.monotonic_us() - self._collected_us) * 1000
            await self._remove_resolved(age_ns, only_idle=True)
        start = -1
        shed = self.admission.shed_rows
        while start:
            first = max(start, 0)
            if released_bytes is not None:
                self.admission.shed(first, STEP_ITEMS, released_bytes)
            if shed:
                # The groups before the reload still hold the alerts that were shed, so a sweep would route those too.
                for row in range(first, first + STEP_ITEMS):
                    if row not in shed:
                        self.places.sweep(row, 1)
                start = self.places.sweep(first + STEP_ITEMS, 0)
            else:
                start = self.places.sweep(first, STEP_ITEMS)
            for _ in self._place_unplaced():
                await self._clock.pause()
            await self._clock.pause()
        if shed:
            shed.clear()
            await self.collect_garbage()

    def dump(self, start: int) -> tuple[int, bytes]:
        """Serialize the alerts of one frame. Returns the next ``start``, which is 0 at the end, and the bytes."""
        return dump(self.table, self._clock.now_ns(), start, ALERTS_PER_FRAME)

    def restore_limit(self, limit: int) -> None:
        """Note the limit per alertname of the process that has saved the alerts, before they are restored."""
        self._saved_limit = limit

    def restore(self, data: bytes, saved_at_ns: int) -> tuple[int, int]:
        """Load the alerts of one frame. This happens before alerts are routed.

        Returns the number of alerts and the number of invalid ones. Raises ValueError.
        """
        with self.admitted_under(self._saved_limit):
            return restore(self.table, data, saved_at_ns, self._clock.now_ns(), LEASE_NS)

    async def clock_set(self, step_ns: int) -> None:
        """After a step of the wall clock, move the ends of the alerts that were posted without one."""
        start = -1
        while start:
            start = self.table.clock_set(step_ns, max(start, 0), STEP_ITEMS)
            await self._clock.pause()
        self.clock_was_set.send()

    def _give_back(self) -> None:
        """Give the memory of removed alerts back to the system, if there are enough."""
        held = self.table.held
        if self._most_held - held >= GONE_MIN:
            give_back()
            self._most_held = held
        self._most_held = max(self._most_held, held)

    async def collect_garbage(self) -> int:
        """Remove the resolved alerts that have left their groups, and return their number.

        The others have yet to be notified, and a member that joins can fetch only what is stored.
        """
        count = await self._remove_resolved(0, only_idle=False)
        await self._free_removed()
        await self.episodes.forget_ended()
        return count

    async def collect_idle(self) -> None:
        """If there are many alerts, remove the resolved ones that have left their groups and are no longer repeated.

        Until the regular collection, they could come to take several times the memory of the alerts that fire.
        """
        if len(self) > MANY_ALERTS and await self._remove_resolved(IDLE_NS, only_idle=True):
            await self._free_removed()
        await self._pass_on_freed()
        await self.episodes.forget_ended()

    async def _remove_resolved(self, age_ns: int, *, only_idle: bool) -> int:
        count = 0
        start = -1
        collected_us = self._clock.monotonic_us() - age_ns // 1000
        if self._collected_us is None or collected_us > self._collected_us:
            self._collected_us = collected_us
        self._give_back()
        while start:
            self.table.watcher.now_us = self._clock.monotonic_us()
            at_ns = self._clock.now_ns() - age_ns
            start, gone = self.table.collect(at_ns, max(start, 0), STEP_ITEMS, only_idle=only_idle)
            count += gone
            await self._clock.pause()
        return count

    async def _free_removed(self) -> None:
        """Free the rows of removed alerts, and shrink the table."""
        start = -1
        while start:
            start = self.table.sweep(max(start, 0), STEP_ITEMS)
            await self._pass_on_freed()
            self._give_back()
            await self._clock.pause()
        for _ in self.table.fit():
            await self._clock.pause()

    async def _pass_on_freed(self) -> None:
        while keys := self.table.freed:
            batch = keys[-STEP_ITEMS:]
            del keys[-STEP_ITEMS:]
            self._on_freed(batch)
            if keys:
                await self._clock.pause()

    def metrics(self) -> Iterator[Family]:
        processing = Summary()
        processing.count = self._stored
        processing.total = self._storing_ns / NS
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
        refused = self.admission.refused
        limited: list[tuple[tuple[str, ...], float]] = [((), refused.total())] if refused else []
        if self._names_in_metrics:
            limited = [((name,), count) for name, count in refused.items()]
        yield Family(
            "alertmanager_alerts_limited_total",
            "counter",
            "Alerts dropped by the limit per alertname, or for lack of memory.",
            limited,
            ("alertname",) if self._names_in_metrics else (),
        )
        yield Family(
            "alertmanager_alerts_subscriber_channel_writes_total",
            "counter",
            "Alerts handed to routing (dispatcher), and to the inhibition rules that may have them as a source.",
            [(("dispatcher",), self._stored), (("inhibitor",), self._news)],
            ("subscriber",),
        )
