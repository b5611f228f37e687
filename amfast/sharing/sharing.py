"""Runs this node's part of sharing: a link to each member that shares, the answers to them, and the periodic work."""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterator
from typing import Final

from msgspec import Struct

from amfast._ext.alerts.table import StoredAlert
from amfast._ext.sharing import saved
from amfast._ext.sharing.copies import LONG_AGO, RECORDS_MAX, Copies
from amfast._ext.sharing.records import MessageError, pack, unpack
from amfast._ext.sharing.reports import Reports
from amfast.alerts.store import AlertStore
from amfast.cluster.peer import Peer
from amfast.cluster.requests import RequestError
from amfast.cluster.roster import STARTED, LiveMember
from amfast.model.alert import LEASE_NS
from amfast.model.metric import Family, single
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import SENDER_AWAITED_US, ReportGap
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import Gate
from amfast.runtime.tasks import Tasks
from amfast.sharing.conflicts import judge
from amfast.sharing.link import Link, LinkContext, SharingCounts
from amfast.sharing.messages import ANNOUNCE, COMPARE, FETCH, KIND, PULL, RENEW, ReadPosition, head_of
from amfast.sharing.policy import FIELD
from amfast.sharing.ring import Ring
from amfast.sharing.source import PullSource

CHECK_S: Final = 15.0
"""At this interval the node checks one member, each in turn."""
SWEEP_SPACING_S: Final = 0.1
"""Searches for alerts that end soon are this far apart, so that one request asks for many."""
HAND_OVER_S: Final = 2.0
"""A node that stops waits at most this long for the members to get what only it has."""
LIMIT_FIELD: Final = "limit"
"""A member announces its limit per alertname in this field."""

_US: Final = 1_000_000
_ANY_DOWNTIME_S: Final = 1 << 32
_FRAME_ENTRIES: Final = 8192
_POLL_S: Final = 0.05
_SLEEP_MAX_S: Final = 3600.0


class _Running(Struct, frozen=True):
    """A link with its tasks. ``started`` tells the member's process from its successor."""

    link: Link
    started: str
    following: asyncio.Task[None]
    announcing: asyncio.Task[None]


class Sharing:
    """Shares the alerts of a store, which must still be empty. Call ``offer``, ``begin``, ``halt`` and ``stop``."""

    def __init__(
        self,
        store: AlertStore,
        peer: Peer,
        objection: Callable[[LiveMember], str],
        *,
        clock: Clock,
        log: logging.Logger,
        epoch: int,
        timeout_s: float,
    ) -> None:
        self._store = store
        self._peer = peer
        self._objection = objection
        """Says why alerts are not shared with a member, or gives an empty text."""
        self._clock = clock
        self._log = log
        self._timeout_s = timeout_s
        self._reports = Reports(store.table)
        self._copies = Copies(self._reports, judge, store.post_copies)
        self._source = PullSource(self._reports, self._copies, clock, epoch)
        self._ring = Ring(peer.roster.name, self._reports, clock, self._ask, self._announce)
        self._counts = SharingCounts()
        self._context = LinkContext(
            self._ask,
            store,
            self._reports,
            self._copies,
            clock,
            log,
            self._counts,
            self._note_learned,
            self._review,
        )
        self.watch_clock: Callable[[], Awaitable[None]] = clock.pause
        """Corrects the ends that this node has given to alerts if its clock was set. They are sent as time left."""
        self.clock_step_ns: Callable[[], int] = int
        """Returns by how much the wall clock was set since its last call."""
        self._running: dict[str, _Running] = {}
        self._objections: dict[str, str] = {}
        self._tasks = Tasks(clock)
        self._begun, self._ready = Gate(), Gate()
        self._is_offered = self._is_following = False
        self._is_due = asyncio.Event()
        self._sweep_timer: Timer | None = None
        self._checks = self._answered_us = 0
        self._unlinked_us: dict[str, int] = {}
        """When members have recently gone or ceased to share, by their names."""
        self.longest_running_s = 0
        """Of the members that have given this node all their alerts, one had been taking alerts for so long."""
        store.watch(self._reports)
        store.unconfirmed.members = self
        store.arrivals.before_read = self._rescan_after_clock_step
        store.clock_was_set.listen(self._rescan_after_clock_step)
        if store.limit:
            peer.roster.announce(**{LIMIT_FIELD: str(store.limit)})
        peer.requests.handle(KIND, self._answer)
        peer.roster.watch(self._review_member)

    # Start and stop

    def offer(self, field: str) -> None:
        """Announce the present policy to the members, or with an empty text that this node does not share."""
        if field != self._peer.roster.fields.get(FIELD, ""):
            self._is_offered = bool(field)
            self._peer.roster.announce(**{FIELD: field})
            for member in self._peer.roster.others():
                self._review_member(member.name)

    def begin(self, settle_left_s: float) -> None:
        """Begin to exchange alerts, once the saved ones are restored and routing is in place."""
        self._note_recent_resolutions()
        self._reports.on_news = self._ring.note_change
        self._reports.on_conflict = self._announce
        self._reports.on_due = self._is_due.set
        self._is_following = True
        self._begun.set()
        for member in self._peer.roster.others():
            self._review_member(member.name)
        self._tasks.keep(self._ring.run)
        self._tasks.keep(self._sweep_when_due)
        self._tasks.every(CHECK_S, self._check_next)
        self._tasks.begin(self._review_when_settled())
        self._tasks.begin(self._give_up_learning(settle_left_s))

    def halt(self) -> None:
        """Take no more alerts from the members. They are still answered."""
        self._is_following = False
        for running in self._running.values():
            running.following.cancel()

    async def stop(self) -> None:
        """Wait a moment for the members to get the last changes and repeats, and end all tasks."""
        if len(self._store):
            self._source.offer_all()
            self._announce()
        until_us = self._clock.monotonic_us() + HAND_OVER_S * _US
        while (now_us := self._clock.monotonic_us()) < until_us and self._is_being_read(now_us):
            await self._clock.sleep(_POLL_S)
        self._reports.on_news = self._reports.on_conflict = self._reports.on_due = None
        if self._sweep_timer is not None:
            self._sweep_timer.cancel()
        await self._tasks.cancel()

    def _is_being_read(self, now_us: int) -> bool:
        links = [link for link in self._links() if link.is_listening and not link.error]
        return bool(links) and (
            any(link.will_pull for link in links) or now_us - self._answered_us < 2 * _POLL_S * _US
        )

    # The file of alerts

    def dump(self, start: int) -> tuple[int, bytes]:
        """Serialize the resolutions of one frame. Returns the next ``start``, which is 0 at the end, and the bytes."""
        return saved.dump(
            self._reports, start, _FRAME_ENTRIES, self._clock.monotonic_us(), self._clock.now_ns()
        )

    def restore(self, data: bytes) -> None:
        """Load the resolutions of one frame, after all alerts. Raises ValueError."""
        saved.restore(self._reports, data, self._clock.monotonic_us(), self._clock.now_ns())

    def _note_recent_resolutions(self) -> None:
        """Count the resolutions that only the file of recent alerts has, or the peers' older files would undo them."""
        for stored in self._store.table.recent:
            _, _, _, (ends_ns, _), (updated_ns, _), _, _ = stored.fields()
            if stored.is_restored and ends_ns <= updated_ns:
                saved.add(self._reports, stored, updated_ns)

    # Learning at the start

    @property
    def is_settled(self) -> bool:
        """Whether the cluster has settled and the alerts of its members are stored."""
        return self._ready.is_set()

    async def wait_settled(self) -> None:
        """Return when :attr:`is_settled` is true."""
        await self._ready.wait()

    async def _review_when_settled(self) -> None:
        await self._peer.wait_settled()
        self._review()

    def _review(self) -> None:
        """Let flushes begin when each member has given its alerts, or does not answer while another one has."""
        waiting = [link for link in self._links() if not link.has_learned]
        has_any = len(waiting) < len(self._running)
        if self._peer.is_settled and all(has_any and link.error for link in waiting):
            self._ready.set()

    async def _give_up_learning(self, after_s: float) -> None:
        await self._clock.sleep(after_s)
        await self._peer.wait_settled()
        self._review()
        if not self._ready.is_set():
            attrs = {"peers": ",".join(link.name for link in self._links() if not link.has_learned)}
            self._log.info(
                "Not all alerts of the peers are here yet, continuing anyway", extra={"attrs": attrs}
            )
            self._ready.set()

    async def _note_learned(self, running_s: int) -> None:
        self.longest_running_s = max(self.longest_running_s, running_s)
        await self._end_leases(running_s)
        # A copy that agrees with an alert from disk is no news to the table, yet its member vouches for the alert.
        async for source in self._store.sources():
            if source.is_restored and not self.is_from_disk(source):
                self._store.on_news(source)

    async def _end_leases(self, running_s: int) -> None:
        """Give restored alerts their saved ends again, if a member would have received their repeats.

        The start has moved those ends by the time that this node was down. A member that has run for that time, or for
        a whole lease, has just given this node every repeat. So an alert that is still restored has had none.
        """
        has_run_whole_lease = running_s * NS >= LEASE_NS
        # Only ends that were moved by no more than this are put back. ``running_s`` is rounded down.
        lent_max_s = _ANY_DOWNTIME_S if has_run_whole_lease else max(running_s, 0) + 1
        start = -1
        while start:
            now_us, now_ns = self._clock.monotonic_us(), self._clock.now_ns()
            start = self._copies.end_leases(max(start, 0), RECORDS_MAX, lent_max_s, now_us, now_ns)
            await self._store.catch_up()
            await self._clock.pause()

    # Members

    def peers(self) -> dict[str, str]:
        """Return for each other member why this node gets no alerts from it now, or an empty text if it does."""
        reasons = {}
        for member in self._peer.roster.others():
            running = self._running.get(member.name)
            reasons[member.name] = self._objection(member) if running is None else running.link.error
        return reasons

    def differing(self) -> list[str]:
        """Return the members whose firing alerts stay different from this node's."""
        return [link.name for link in self._links() if link.stays_different]

    def _links(self) -> list[Link]:
        return [running.link for running in self._running.values()]

    def _review_member(self, name: str) -> None:
        """Begin or end the link to a member, after it or the policy has changed."""
        if not self._is_following:
            return
        member = self._peer.roster.get(name)
        running = self._running.get(name)
        self._log_change(name, member)
        started = None
        if member is not None and not self._objection(member):
            started = member.fields.get(STARTED, "")
        if running is not None and running.started != started:
            running.following.cancel()
            running.announcing.cancel()
            del self._running[name]
            self._note_unlinked(name)
            for link in self._links():  # They may have changes that the member gave only to them.
                link.check()
        if member is not None and started is not None and name not in self._running:
            self._unlinked_us.pop(name, None)
            link = Link(name, self._context, _limit_of(member))
            self._running[name] = _Running(
                link, started, self._tasks.keep(link.follow), self._tasks.keep(link.announce)
            )
            link.note_news()
        self._ring.set_members(self._running)
        self._review()

    def _note_unlinked(self, name: str) -> None:
        now_us = self._unlinked_us[name] = self._clock.monotonic_us()
        self._unlinked_us = {
            member: at_us for member, at_us in self._unlinked_us.items() if now_us < at_us + SENDER_AWAITED_US
        }

    def _log_change(self, name: str, member: LiveMember | None) -> None:
        before = self._objections.pop(name, None)
        if member is None or FIELD not in member.fields or not self._is_offered:
            return
        objection = self._objections[name] = self._objection(member)
        if objection and objection != before:
            self._log.warning(
                "Alerts are not shared with a peer; if it belongs to this cluster, give both the same configuration "
                "or --cluster.share-alerts",
                extra={"attrs": {"peer": name, "reason": objection}},
            )
        elif objection != before:
            self._log.info("Sharing alerts with a peer", extra={"attrs": {"peer": name}})

    # Copies that nobody can confirm (``alerts/unconfirmed.py``)

    def is_mere_copy(self, stored: StoredAlert) -> bool:
        """Return whether no sender posts an alert to this node, and its last report has not ended it."""
        is_posted, reported_us, shortened_us = self._reports.origin(stored)
        return not is_posted and (shortened_us == LONG_AGO or shortened_us + 1 < reported_us)

    def is_from_disk(self, stored: StoredAlert) -> bool:
        """Return whether no running member is known to have had a report of an alert."""
        return self._reports.origin(stored)[1] == LONG_AGO

    def gap_between(self, reported_ns: int, ends_ns: int) -> ReportGap | None:
        """Return why this node may not know of a repeat at a member, between a report and its end."""
        now_us, now_ns = self._clock.monotonic_us(), self._clock.now_ns()
        reported_us, ends_us = (now_us + (at_ns - now_ns) // 1000 for at_ns in (reported_ns, ends_ns))
        for absent in self._peer.absent():
            if absent.is_missing and reported_us < absent.since_us:
                return ReportGap(absent.name or absent.address)
        changes = [(at_us, name) for name, at_us in self._unlinked_us.items()]
        for link in self._links():
            if link.may_lack_repeats(ends_us):
                return ReportGap(link.name)
            changes.append((link.started_us, link.name))
        changed_us, name = max(changes, default=(LONG_AGO, ""))
        if reported_us < changed_us and now_us < changed_us + SENDER_AWAITED_US:
            return ReportGap(name, changed_us + SENDER_AWAITED_US)
        return None

    # Requests

    async def _ask(self, name: str, request: bytes) -> bytes:
        self._counts.sent_bytes += len(request)
        answer = await self._peer.requests.ask(name, KIND, request, self._timeout_s)
        self._counts.received_bytes += len(answer)
        await self.watch_clock()
        return answer

    async def _answer(self, member: LiveMember, request: bytes) -> bytes:
        if not self._begun.is_set():
            await self._begun.wait()
        await self._clock.pause()
        if self._store.bodies_in_parts.is_in_flight:
            await self._store.bodies_in_parts.wait()
        await self.watch_clock()
        running = self._running.get(member.name)
        if running is None or self._objection(member):
            raise RequestError("it does not share alerts with this node")
        try:
            answer = self._answer_link(running.link, *unpack(request))
        except MessageError as error:
            raise RequestError(f"it cannot read the request: {error}") from None
        self._answered_us = self._clock.monotonic_us()
        self._counts.received_bytes += len(request)
        self._counts.sent_bytes += len(answer)
        return answer

    def _answer_link(self, link: Link, head: list[int], body: bytes) -> bytes:
        if not self._is_following and head in ([ANNOUNCE], [COMPARE]):
            raise RequestError("it is stopping")
        if head == [COMPARE]:
            return self._source.compare(body, may_vouch=self._ring.is_deferring)
        if head == [ANNOUNCE]:
            link.note_announcement()
            return pack(())
        if head == [RENEW]:
            return self._source.renew(body)
        if head == [FETCH]:
            return self._source.fetch(body)
        if head[:1] != [PULL]:
            raise MessageError("its kind is unknown")
        answer_head, records = self._source.pull(head_of(ReadPosition, head[1:]))
        if not answer_head.has_more:
            link.will_pull = self._reports.has_news = False
        return pack(answer_head, records)

    def _announce(self) -> None:
        for running in self._running.values():
            running.link.note_news()

    # Periodic work

    def _rescan_after_clock_step(self) -> None:
        """A forward step can skip the time in which a copy is renewed. A flush may be the first to run after it."""
        if self.clock_step_ns() > 0 and self._is_following:
            for link in self._links():
                link.rescan()

    async def _check_next(self) -> None:
        if links := self._links():
            self._checks += 1
            links[self._checks % len(links)].check()

    async def _sweep_when_due(self) -> None:
        """Ask all members about the alerts whose last quarter has begun."""
        clock = self._clock
        reports = self._reports
        while True:
            self._is_due.clear()
            if (wait_s := (reports.due_us - clock.monotonic_us()) / _US) > 0:
                self._sweep_timer = clock.call_later(min(wait_s + 0.001, _SLEEP_MAX_S), self._is_due.set)
                await self._is_due.wait()
                self._sweep_timer.cancel()
                continue
            start = -1
            while start:
                start, records = reports.sweep(
                    max(start, 0), RECORDS_MAX, clock.monotonic_us(), clock.now_ns()
                )
                if records:
                    for link in self._links():
                        link.renew(records)
                await clock.pause()
            await clock.sleep(SWEEP_SPACING_S)

    def metrics(self) -> Iterator[Family]:
        counts = self._counts
        copies = self._copies
        name = "amfast_shared_alerts"
        yield Family(
            f"{name}_peer",
            "gauge",
            "Whether this node gets alerts from a member (1) or not (0).",
            [((peer,), float(not objection)) for peer, objection in self.peers().items()],
            ("peer",),
        )
        yield single(f"{name}_enabled", "gauge", "Whether this node shares alerts.", float(self._is_offered))
        yield single(
            f"{name}_differing_peers",
            "gauge",
            "Members whose firing alerts stay different from this node's, although it gets alerts from them.",
            float(len(self.differing())),
        )
        yield single(
            f"{name}_remembered",
            "gauge",
            "Removed alerts whose resolution is remembered, so that no old copy revives them.",
            float(self._reports.remembered),
        )
        for suffix, about, count in (
            ("taken", "New alerts and new ends that this node has taken from peers.", copies.taken),
            ("invalid", "Alerts from peers that failed the checks of posted alerts.", copies.invalid),
            ("oversize", "Times that an alert was too large to be sent to a peer.", copies.oversize),
            (
                "scans",
                "Times that this node began to compare all alerts of a peer, not counting those after falling behind.",
                counts.scans,
            ),
            ("failed_requests", "Requests about alerts that got no valid answer.", counts.failures),
            ("sent_bytes", "Bytes of requests and answers about alerts that were sent.", counts.sent_bytes),
            (
                "received_bytes",
                "Bytes of requests and answers about alerts that were received.",
                counts.received_bytes,
            ),
        ):
            yield single(f"{name}_{suffix}_total", "counter", about, float(count))


def _limit_of(member: LiveMember) -> int:
    try:
        return int(member.fields.get(LIMIT_FIELD, "0"))
    except ValueError:
        return 0
