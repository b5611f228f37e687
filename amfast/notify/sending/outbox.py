"""Holds the messages that a node has yet to deliver, and the queues of its destinations.

Both outlive flushes and reloads. All nodes of a cluster share each destination's rate, so the outbox also tells the
peers how much of a rate this node has used, and passes their reports on to the queues (``queue/rate_log.py``).
"""

import random
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from functools import partial
from typing import Final, Protocol

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.config.receivers import BUILT
from amfast.dispatch.flush import STAGGER, Flush
from amfast.model.metric import Family
from amfast.model.notification import NotifyError
from amfast.model.pace import Destination, Rate
from amfast.notify.decision.due import Due
from amfast.notify.decision.rules import Fate, settle
from amfast.notify.health.failure_log import outage_since_ns
from amfast.notify.log.facts import Fact, subject_of
from amfast.notify.log.formats import NAMED
from amfast.notify.log.inheritance import Inheritance
from amfast.notify.log.log_keys import IntegrationName, Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.writer import writer_of
from amfast.notify.queue import rate_log
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.limits import ARRIVAL_US
from amfast.notify.queue.traffic import Traffic
from amfast.notify.sending.progress import Hold, Waiting
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.rounds import Signal
from amfast.runtime.timeouts import Timeout, Timeouts

DAY_US: Final = 86_400 * 1_000_000
"""One day. This is a unit of time, and no limit by itself."""
_SWEEP_MIN: Final = 1000
"""The outbox drops idle queues and outdated :class:`Waiting` objects only once it has this many of both together.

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


class DeferredError(NotifyError):
    """Ends a delivery whose message is left to a later flush, which continues where this one has stopped."""

    def __init__(self) -> None:
        super().__init__("a later flush goes on with the notification", retry=True)


class Sending(Protocol):
    """What the outbox needs of :class:`amfast.notify.sending.outgoing.Outgoing`."""

    due: Due

    @property
    def is_in_line(self) -> bool: ...

    @property
    def is_throttled(self) -> bool: ...

    @property
    def is_throttled_backlog(self) -> bool: ...

    @property
    def is_backlog(self) -> bool: ...

    @property
    def is_long_backlog(self) -> bool: ...

    def refresh(self) -> None: ...

    def end_for_reload(self) -> None: ...

    async def give_way(self) -> None: ...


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


class Outbox:
    """The messages that a node has on their way, and the queues in which they wait."""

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
        self.began = Signal()
        """Signals that a message is on its way after none was. It wakes the periodic check for attempts that hang."""
        self.sending: dict[Key, tuple[Sending, ...]] = {}
        """The messages that are on their way, by their key in the notification log.

        Two routes with the same matchers and receiver share a key, so a key can have several messages.
        """
        self.waiting: dict[Key, Waiting] = {}
        """By key in the notification log, what is remembered from flush to flush of a message that had to wait."""
        self.inheritance = Inheritance(clock, nflog)
        self._integrations: Mapping[IntegrationName, tuple[Destination, bool]] = {}
        self.on_peer_page: Mapping[str, Callable[[str], None]] = {}
        """For each receiver that has a fallback, a function that takes a group key.

        It is called when a peer delivers firing alerts of that group to the original receiver. If some of these alerts
        had earlier ended undelivered, they are no longer owed to the fallback.
        """
        self.on_named: Callable[[Key, Collection[int]], None] | None = None
        """Is called when this node's storm notice has listed resolved alerts, which then need no separate message.

        The arguments are the log key of the waiting message and the hashes of those alerts.
        """
        for report in rate_log.RATE_USE.all(nflog):
            self._take_rate_use(report)
        rate_log.RATE_USE.watch(nflog, self._take_rate_use)
        NAMED.watch(nflog, lambda named: self._refresh(subject_of(named.entry)))
        nflog.peer_watchers.append(self._on_peer_entry)

    def on_reload(
        self, integrations: Mapping[IntegrationName, tuple[Destination, bool]], moved: Callable[[Key], Key]
    ) -> None:
        """Take the destination and ``send_resolved`` of each integration of a new configuration.

        ``moved`` gives the keys of the log in that configuration. Each waiting message to a fallback forgets when it is
        due, because ``fallback_after`` may have changed.
        """
        self._integrations = integrations
        self.waiting = {moved(key): waiting for key, waiting in self.waiting.items()}
        for waiting in self.waiting.values():
            waiting.hold = None
        self.inheritance.on_reload()

    def end_waits(self) -> None:
        """Before a reload, wake all waiting messages so that they end.

        The groups of the new configuration send their alerts instead.
        """
        for waiting in self.waiting.values():
            if waiting.queue is not None and waiting.queue.tickets:
                waiting.queue.is_emptied_by_reload = True
        for of_key in self.sending.values():
            for sending in of_key:
                sending.end_for_reload()

    def on_flushing_again(self) -> None:
        """After a reload, have the queues grant no permit for a moment, so that the messages regain their old order."""
        for waiting in self.waiting.values():
            if waiting.queue is not None:
                waiting.queue.await_refill()

    def queue(self, destination: Destination) -> DestinationQueue:
        """Return the queue of a destination.

        Callers must not keep it over a wait, because idle queues are forgotten.
        """
        queue = self._state_of(destination.kind, destination.digest).queue
        if destination.shared:
            queue.shared = [self.queue(shared) for shared in destination.shared]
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

    # Messages on their way

    def settle(self, due: Due, fate: Fate) -> bool:
        """Update the log's record of a group with what has become of its message.

        Return whether the record has changed.
        """
        before = self._nflog.record_of(due.key)
        record = settle(before, due, fate).record
        if record is not before:
            self._nflog.keep(due.key, record, due.case.flush)
        return record is not before

    def settle_named(self, due: Due, hashes: Collection[int]) -> None:
        """Record that a storm notice has told the channel that some alerts of a waiting message are resolved.

        The message is then refreshed, because those alerts may need no message any more (``decision/storms.py``).
        """
        if hashes:
            record = self._nflog.record_of(due.key).with_named(hashes, self._clock.now_ns())
            self._nflog.keep(due.key, record)
            self._refresh(due.key)
            if self.on_named is not None:
                self.on_named(due.key, hashes)

    def _refresh(self, key: Key) -> None:
        for sending in self.sending.get(key, ()):
            sending.refresh()

    def note(self, flush: Flush, due: Due) -> Waiting:
        """Remember that a message has to wait, and note its new alerts in the log, to be sent even if they end."""
        waiting = self.waiting.get(due.key)
        if waiting is None or waiting.entry is not due.entry:
            self._sweep()
            waiting = self.waiting[due.key] = Waiting(due.entry, flush.began_us or self._clock.monotonic_us())
            waiting.was_owed_before = due.key in self._nflog.owing
        if self.settle(due, Fate.WAITS):
            waiting.on_new_alert(self._clock.monotonic_us())
        return waiting

    def held_until_us(self, key: Key) -> int:
        """When this node may send a message that waits until its fallback receiver is due; 0 for any other message.

        That is the time for the cluster's first node, plus the peer wait that this node has at present.
        """
        waiting = self.waiting.get(key)
        if waiting is None or (hold := waiting.hold) is None:
            return 0
        if hold.outage_key is not None and outage_since_ns(self._nflog, hold.outage_key) is None:
            hold = waiting.hold = Hold(hold.due_without_outage_us)
        return hold.first_node_due_us + int((1 + STAGGER) * self.traffic.peer_wait_s() * 1e6)

    async def take_over(self, key: Key, flush: Flush) -> bool:
        """End the message that an earlier flush of the group has on its way for a key. Return False if there is none.

        An attempt that is under way may first get its answer. Raises DeferredError if the message belongs to a flush
        that is later than the caller's.
        """
        has_waited = False
        while (sending := self.sending_of(key, flush)) is not None:
            if sending.due.case.flush.number > flush.number:
                raise DeferredError
            flush.group.begin_delivering(flush.number)
            await sending.give_way()
            has_waited = True
        return has_waited

    def sending_of(self, key: Key, flush: Flush) -> Sending | None:
        """The message that the group of a flush has on its way for a key; None if there is none."""
        for sending in self.sending.get(key, ()):
            if sending.due.case.flush.group is flush.group:
                return sending
        return None

    def add(self, key: Key, sending: Sending) -> None:
        """Note that a message is on its way, until :meth:`remove` is called for it."""
        if not self.sending:
            self.began.send()
        self.sending[key] = (*self.sending.get(key, ()), sending)

    def remove(self, key: Key, sending: Sending) -> None:
        """Note that a message is no longer on its way, whether or not it was delivered."""
        of_key = self.sending[key]
        if len(of_key) == 1:
            del self.sending[key]
        else:
            self.sending[key] = tuple(other for other in of_key if other is not sending)

    def _sweep(self) -> None:
        """Forget the idle queues, and each :class:`Waiting` that is two days old and has no message on its way.

        This does something only when the number of both has doubled since the last sweep, which keeps it cheap.
        """
        if len(self._destinations) + len(self.waiting) < self._sweep_at:
            return
        now_us = self._clock.monotonic_us()
        self._destinations = {
            digest: state
            for digest, state in self._destinations.items()
            if state.queue.tickets
            or state.queue.under_way_us
            or now_us - state.used_us < max(state.queue.period.length_us, DAY_US // 24)
        }
        self.waiting = {
            key: waiting
            for key, waiting in self.waiting.items()
            if key in self.sending or now_us - waiting.since_us < 2 * DAY_US
        }
        self._sweep_at = max(2 * (len(self._destinations) + len(self.waiting)), _SWEEP_MIN)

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
        if is_delivered and queue.in_line:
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
        if has_news or queue.in_line or destination.shared or state.used_us > began_us + ARRIVAL_US:
            self.report_use(destination, is_delivered=True)
        elif state.hang_watch is not None and not queue.under_way_us:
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
        """Handle the entry of a notification that a peer has delivered."""
        waiting = self.waiting.pop(entry[:4], None) if self.waiting else None
        if waiting is not None and waiting.spent_us and waiting.queue is not None:
            # The peer's delivery counts against the rate, so this node's attempt at the same message no longer does.
            waiting.queue.take_back(waiting.spent_us)
        if entry.firing and self._nflog.owing and entry.receiver in self.on_peer_page:
            self.on_peer_page[entry.receiver](entry.group_key.decode(errors="replace"))
        if self.sending:
            self._refresh(entry[:4])
        destination, send_resolved = self._integrations.get(entry[1:4], (None, False))
        if destination is not None and (entry.firing or (entry.resolved and send_resolved)):
            self._count_delivery(destination, entry)

    def _count_delivery(self, destination: Destination, entry: EntryFields) -> None:
        """Tell a destination's queue that a peer has delivered there, which shows that the service works.

        Alertmanager does not report its use of a rate, so its delivery is also counted against the rate here.
        """
        queue = self.queue(destination)
        queue.on_working()
        if destination.is_edit is not None:
            self.queue(destination.of_edits()).on_working()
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
                if queue.in_line:
                    # All other nodes see the peer's capacity come free at the same moment. Each starts a new peer wait
                    # now, or they would send together.
                    queue.peer_busy_us = queue.peer_urgent_us = self._clock.monotonic_us()
            queue.period.set_peer((name, entry.idx), use.arrivals_us, self._clock.monotonic_us() - DAY_US)
            queue.on_peer_backlog(use.busy_us, use.urgent_us)
            queue.announced = queue.announced or use.announced
            queue.reconsider()

    def metrics(self) -> Iterator[Family]:
        now_us = self._clock.monotonic_us()
        waiting: Counter[str] = Counter(dict.fromkeys(BUILT, 0))
        paused = waiting.copy()
        for state in self._destinations.values():
            if state.queue.in_line:
                waiting[state.kind] += state.queue.in_line
            if state.queue.paused_until_us > now_us:
                paused[state.kind] += 1
        # A throttled message is out of the line during its back-off and its retries.
        for (_, _, kind, _), of_key in self.sending.items():
            if any(sending.is_throttled and not sending.is_in_line for sending in of_key):
                waiting[kind] += 1
        for name, text, counts in (
            ("notifications_waiting", "Notifications that wait for a destination's rate limit.", waiting),
            ("destinations_paused", "Destinations that have asked for a pause which is not over.", paused),
        ):
            samples = [((kind,), float(number)) for kind, number in counts.items()]
            yield Family(f"amfast_{name}", "gauge", text, samples, ("integration",))
