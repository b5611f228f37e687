"""Holds the queues of a node's destinations, and shares their rates with the peers.

All nodes of a cluster share each destination's rate. So this file tells the peers how much of a rate this node has
used, and passes their reports on to the queues (``rate_log.py``). The queues outlive reloads.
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
"""One day. This is a unit of time, and no limit by itself."""
_SWEEP_MIN: Final = 1000
"""Idle queues are dropped only once there are this many queues.

Templates can choose ever new destinations, which would otherwise fill the memory. A higher value keeps more of them.
"""
_JOINED_US: Final = 10_000_000
"""For this long after its start, a node expects to get old log entries, which its peers wrote while it was away.

After that, a peer's report on its use of a rate arrives within moments. So a report with an old timestamp means that
the peer's clock is behind, and the node corrects the report's times. With a higher value, such a clock goes uncorrected
for longer, and the nodes may exceed a rate.
"""
_REPORT_SPACING_US: Final = 100_000
"""The end of an attempt is reported to the peers no sooner than this after the last report on its destination.

A burst of attempts would otherwise flood the gossip. With a higher value, peers learn later of capacity that is free
again.
"""
_BURST_S: Final = 0.02
"""An attempt that closely follows a report to the peers waits this long, so that a whole burst shares the next report.

Gossip cannot be sent more often than this anyway. A higher value delays the messages of a burst by as much.
"""
_DISK_WAIT_S: Final = 0.2
"""An attempt waits at most this long until the report of its use of a rate is on disk.

The limit keeps a disk that hangs from holding up pages. With such a disk, a higher value delays each paced message by
as much.
"""


class _DestinationState(Struct):
    """A destination's queue, with what this process reports to its peers about it. Times are monotonic."""

    kind: str
    queue: DestinationQueue
    used_us: int = 0
    """When the queue was last asked for. A queue that has been unused for long is forgotten."""
    busy_us: int = 0
    """When this node last delivered a message here while others stood in line."""
    urgent_us: int = 0
    """When this node last delivered a message here while a new critical alert stood in line."""
    quiet_until_us: int = 0
    """Until this time a further report to the peers is put off; see ``_REPORT_SPACING_US``."""
    next_report: Timer | None = None
    """The timer of a report that was put off; None if the peers have been told everything."""
    hang_watch: Timer | None = None
    """The timer that reports to the peers again if the attempts under way stay unanswered for too long."""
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
            self._take_rate_use(report)
        rate_log.RATE_USE.watch(nflog, self._take_rate_use)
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
        """When a destination has last taken a message of any node; 0 if that is not known."""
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
        """Tell the peers that an attempt has ended or a permit was given back, if that matters to them.

        It matters if the destination has a rate, which all nodes share. It also matters if this node has delivered
        while more messages stand in line, because the peers then leave that backlog to this node.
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
        """Do :meth:`report_use` after a success, unless :meth:`report_attempt` has told the peers all that matters.

        That report has assumed an arrival ``ARRIVAL_US`` after the attempt began, and most answers come sooner. Peers
        then count the message a moment too long, which is safe, and the log and the gossip are spared a second entry.
        """
        state = self._state_of(destination.kind, destination.digest)
        queue = state.queue
        has_news = state.is_reported_hanging or queue.announced != state.reported_rate
        if has_news or queue.queued or destination.shared or state.used_us > began_us + ARRIVAL_US:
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
        """Tell the peers and the disk of an attempt before it is made, if the attempt counts against a rate.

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
        """Tell a destination's queue that a peer has delivered there, which shows that the service works.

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

    def _take_rate_use(self, report: Fact[rate_log.RateReport]) -> None:
        """Tell a destination's queue how much of the rate a peer, or an earlier process of this node, has used."""
        entry = report.entry
        # An entry whose key is not hexadecimal is ignored, because no version of amfast writes one.
        with suppress(ValueError):
            queue = self._state_of(subject_of(entry)[2], bytes.fromhex(entry.group_key.decode())).queue
            is_news = self._clock.monotonic_us() - self._started_us > _JOINED_US
            use = rate_log.read_use(report, self._clock, is_news=is_news)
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
