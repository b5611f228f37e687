"""Holds the queues of a node's destinations, and shares their rates with the peers.

All nodes of a cluster share each destination's rate. Each node reports its use of the rate, and passes the reports of
its peers on to the queues (``rate_log.py``). The queues outlive reloads.
"""

import random
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import Destination, Rate
from amfast.notify.log.facts import Fact, subject_of
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.writer import writer_of
from amfast.notify.queue import rate_log
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.limits import ARRIVAL_US
from amfast.notify.queue.traffic import Traffic
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.timeouts import Timeout, Timeouts

DAY_US: Final = 86_400 * 1_000_000
_SWEEP_MIN: Final = 1000
"""Idle queues are dropped once there are this many queues, as templates can choose ever new destinations."""
_JOINED_US: Final = 10_000_000
"""For this long after its start, a node expects old log entries, which its peers wrote while it was down.

Later reports arrive within moments, so an old timestamp means that the peer's clock is behind, and is corrected.
"""
_REPORT_SPACING_US: Final = 100_000
"""The minimum time between two reports of finished attempts at a destination, so that a burst does not flood gossip."""
_BURST_S: Final = 0.02
"""An attempt that closely follows a report waits this long, gossip's minimum spacing, so that a burst shares the next.
"""
_DISK_WAIT_S: Final = 0.2
"""An attempt waits at most this long for its report to reach the disk, so that a hanging disk does not block pages."""


class _DestinationState(Struct):
    """A destination's queue, with what this process reports to its peers about it. Times are monotonic."""

    kind: str
    queue: DestinationQueue
    used_us: int = 0
    """When the queue was last asked for. A queue that has been unused for long is forgotten."""
    busy_us: int = 0
    """When this node last delivered a message here while others were queued."""
    urgent_us: int = 0
    """When this node last delivered a message here while a new critical alert was queued."""
    quiet_until_us: int = 0
    next_report: Timer | None = None
    """The timer of a report that ``_REPORT_SPACING_US`` has postponed; None if the peers are up to date."""
    hang_watch: Timer | None = None
    """The timer that reports to the peers again if the attempts in flight stay unanswered for too long."""
    reported_rate: Rate | None = None
    """The announced rate that the last report has named."""
    is_reported_hanging: bool = False


class Queues:
    """Has one queue for each destination."""

    def __init__(
        self, clock: Clock, nflog: NotificationLog, rng: random.Random, peer_wait_s: Callable[[], float]
    ) -> None:
        self._clock = clock
        self._started_us = clock.monotonic_us()
        self._nflog = nflog
        self._random = rng
        self._process = 0
        """A random ID that marks this process's reports to the peers on its use of rates; 0 until the first report."""
        self.traffic = Traffic(clock, peer_wait_s)
        self._destinations: dict[bytes, _DestinationState] = {}
        self._sweep_at = _SWEEP_MIN
        self._disk_waits = Timeouts()
        self.integrations: Mapping[IntegrationName, tuple[Destination, bool]] = {}
        """The destination and ``send_resolved`` of each integration of the active configuration."""
        for report in rate_log.RATE_USE.all(nflog):
            self._on_rate_report(report)
        rate_log.RATE_USE.watch(nflog, self._on_rate_report)
        nflog.peer_watchers.append(self._on_peer_entry)

    def __iter__(self) -> Iterator[tuple[str, DestinationQueue]]:
        """Yield each queue with the kind of its integrations."""
        return ((state.kind, state.queue) for state in self._destinations.values())

    def of(self, destination: Destination) -> DestinationQueue:
        """Return the queue of a destination.

        Callers must not keep it over a wait, because idle queues are forgotten.
        """
        queue = self._state_of(destination.kind, destination.digest).queue
        if destination.shared:
            queue.shared = [self.of(shared) for shared in destination.shared]
            for shared, shared_queue in zip(destination.shared, queue.shared, strict=True):
                for rate in shared.pace.rates:
                    shared_queue.period.keep_for(rate)
        return queue

    def taken_us(self, destination: Destination) -> int:
        """When a destination last accepted a message from any node; 0 if unknown."""
        state = self._destinations.get(destination.digest)
        return 0 if state is None else state.queue.outage.taken_us

    def _state_of(self, kind: str, digest: bytes) -> _DestinationState:
        state = self._destinations.get(digest)
        if state is None:
            self._sweep()
            state = self._destinations[digest] = _DestinationState(kind, DestinationQueue(self.traffic))
        state.used_us = self._clock.monotonic_us()
        return state

    def _sweep(self) -> None:
        """Forget the idle queues, but only when their number has doubled since the last sweep, which keeps it cheap."""
        if len(self._destinations) < self._sweep_at:
            return
        now_us = self._clock.monotonic_us()
        self._destinations = {
            digest: state
            for digest, state in self._destinations.items()
            if state.queue.tickets
            or state.queue.in_flight_us
            or now_us - state.used_us < max(state.queue.period.length_us, DAY_US // 24)
        }
        self._sweep_at = max(2 * len(self._destinations), _SWEEP_MIN)

    # Sharing the rates with the peers

    def report_use(self, destination: Destination, *, is_delivered: bool = False) -> None:
        """Report a finished attempt or a returned permit to the peers, if the destination has a rate or a backlog.

        All nodes share the rate. And peers leave a backlog to the node that delivers while more messages are queued.
        """
        for shared in destination.shared:
            self.report_use(shared)
        state = self._state_of(destination.kind, destination.digest)
        queue = state.queue
        if is_delivered and queue.queued:
            state.busy_us = self._clock.monotonic_us()
            if queue.has_urgent:
                state.urgent_us = state.busy_us
        elif not queue.rates(destination.pace):
            return
        self._report_soon(destination, state)

    def report_delivery(self, destination: Destination, began_us: int) -> None:
        """Do :meth:`report_use` after a success, unless :meth:`report_attempt` has covered all that matters.

        That report has assumed an arrival ``ARRIVAL_US`` after the attempt began, and most answers come sooner. Peers
        then count the message a moment too long, which is safe, and the log and the gossip are spared a second entry.
        """
        state = self._state_of(destination.kind, destination.digest)
        queue = state.queue
        has_changed = state.is_reported_hanging or queue.announced != state.reported_rate
        if has_changed or queue.queued or destination.shared or state.used_us > began_us + ARRIVAL_US:
            self.report_use(destination, is_delivered=True)
        elif state.hang_watch is not None and not queue.in_flight_us:
            state.hang_watch.cancel()
            state.hang_watch = None

    def _report_soon(self, destination: Destination, state: _DestinationState) -> None:
        """Report to the peers now, or set a timer for that if the last report on this destination was too recent."""
        left_us = state.quiet_until_us - self._clock.monotonic_us()
        if left_us <= 0:
            self._report(destination, state)
        elif state.next_report is None:
            state.next_report = self._clock.call_later(
                left_us / 1e6, partial(self._report, destination, state)
            )

    async def report_attempt(self, destination: Destination) -> None:
        """Replicate and persist an attempt that counts against a rate, before it is made.

        If this node crashed during the attempt, nobody would otherwise know that the service has counted it.
        """
        postponed = []
        for counted in (*destination.shared, destination):
            state = self._state_of(counted.kind, counted.digest)
            if state.queue.rates(counted.pace):
                self._report_soon(counted, state)
                if state.next_report is not None:
                    postponed.append((counted, state))
        if postponed:
            await self._clock.sleep(_BURST_S)
        for counted, state in postponed:
            if state.next_report is not None:
                self._report(counted, state)
        self._nflog.hurry()
        with suppress(TimeoutError), Timeout(self._disk_waits, _DISK_WAIT_S):
            await self._nflog.wait_written()

    def _report(self, destination: Destination, state: _DestinationState) -> None:
        """Write this process's use of a destination's rate to the notification log, which takes it to the peers."""
        if state.next_report is not None:
            state.next_report.cancel()
        state.next_report = None
        queue = state.queue
        self._process = self._process or self._random.getrandbits(30) + 1
        arrivals_us = []
        is_hanging = False
        if queue.rates(destination.pace):
            is_hanging = self._watch_for_hanging(destination, state)
            arrivals_us = queue.arrivals_for_peers(is_hanging=is_hanging)
        use = rate_log.RateUse(arrivals_us, state.busy_us, state.urgent_us, queue.announced, is_hanging)
        rate_log.record_use(self._nflog, self._clock, destination, self._process, use, queue.period.length_us)
        state.reported_rate, state.is_reported_hanging = queue.announced, is_hanging
        state.quiet_until_us = self._clock.monotonic_us() + _REPORT_SPACING_US

    def _watch_for_hanging(self, destination: Destination, state: _DestinationState) -> bool:
        """Return whether this node's attempts at a destination hang. If it is too early to say, report again later."""
        if state.hang_watch is not None:
            state.hang_watch.cancel()
        if not (from_us := state.queue.hangs_from_us()):
            return False
        left_us = from_us - self._clock.monotonic_us()
        if left_us > 0:
            after_s = (left_us + _REPORT_SPACING_US) / 1e6
            state.hang_watch = self._clock.call_later(after_s, partial(self.report_use, destination))
        return left_us <= 0

    def _on_peer_entry(self, entry: EntryFields) -> None:
        destination, send_resolved = self.integrations.get(entry[1:4], (None, False))
        if destination is not None and (entry.firing or (entry.resolved and send_resolved)):
            self._count_delivery(destination, entry)

    def _count_delivery(self, destination: Destination, entry: EntryFields) -> None:
        """Record a peer's delivery in the destination's queue, which shows that the service works.

        Alertmanager does not report its use of a rate, so its delivery is also counted against the rate here.
        """
        queue = self.of(destination)
        queue.on_working()
        if destination.is_edit is not None:
            self.of(destination.of_edits()).on_working()
        for shared in destination.shared:
            self._count_delivery(shared, entry)
        if not destination.pace.rates:
            return
        name = writer_of(entry).name
        period = queue.period
        if not any(peer == name and process for peer, process in period.peers_us):
            now_us = self._clock.monotonic_us()
            arrival_us = now_us - max(self._clock.now_ns() - entry.timestamp_ns, 0) // 1000
            messages_max = max(rate.messages for rate in destination.pace.rates)
            arrivals_us = sorted([*period.peers_us.get((name, 0), ()), arrival_us])[-messages_max:]
            period.set_peer((name, 0), arrivals_us, now_us - DAY_US)

    def _on_rate_report(self, report: Fact[rate_log.RateReport]) -> None:
        """Record in a destination's queue how much of the rate a peer, or an earlier process of this node, has used."""
        entry = report.entry
        # An entry whose key is not hexadecimal is ignored, because no version of amfast writes one.
        with suppress(ValueError):
            queue = self._state_of(subject_of(entry)[2], bytes.fromhex(entry.group_key.decode())).queue
            is_fresh = self._clock.monotonic_us() - self._started_us > _JOINED_US
            use = rate_log.read_use(report, self._clock, is_fresh=is_fresh)
            name = writer_of(entry).name
            queue.period.peers_us.pop((name, 0), None)
            withdrawn = len(queue.period.peers_us.get((name, entry.idx), ())) - len(use.arrivals_us)
            if not use.is_hanging:
                queue.hanging_peers.discard((name, entry.idx))
            # The peer's attempts hang, so it no longer lists them as its use of the rate. The service may have counted
            # them anyway, so this node now sends one message at a time. A single hanging attempt is ignored: the peer
            # may itself be sending one at a time because of this node, and the two would keep each other slow.
            elif withdrawn > 1:
                queue.hanging_peers.add((name, entry.idx))
                if queue.queued:
                    # All other nodes see the peer's capacity come free at the same moment. Each starts a new peer wait
                    # now, or they would send together.
                    queue.peer_busy_us = queue.peer_urgent_us = self._clock.monotonic_us()
            queue.period.set_peer((name, entry.idx), use.arrivals_us, self._clock.monotonic_us() - DAY_US)
            queue.on_peer_backlog(use.busy_us, use.urgent_us)
            queue.announced = queue.announced or use.announced
            queue.reconsider()
