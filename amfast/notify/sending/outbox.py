"""What the reconcilers of a node share: their timers, their tasks, and an index of their notifications by log key."""

import asyncio
from collections import Counter
from collections.abc import Callable, Collection, Coroutine, Iterator
from itertools import islice
from typing import Any, Final, Protocol

from amfast._ext.codec.pb import EntryFields
from amfast.config.receivers import BUILT
from amfast.dispatch.flush_timers import FlushTimers
from amfast.model.metric import Family
from amfast.notify.decision.case import Due
from amfast.notify.decision.rules import Outcome, settle
from amfast.notify.log.facts import subject_of
from amfast.notify.log.formats import NAMED
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue.queues import DAY_US, Queues
from amfast.notify.sending.inheritance import Inheritance
from amfast.notify.sending.place import Place
from amfast.runtime.clock import Clock
from amfast.runtime.gate import FEW, MANY
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import emptying, in_steps

DRAIN_S: Final = 1.0
"""At a reload or a shutdown, attempts that are in flight get this long to be answered."""
_LAST_ENTRIES_S: Final = 0.5
"""A member that leaves may just have notified. Its last log entries get this long to arrive."""
_SWEEP_MIN: Final = 1000
"""The places of groups that are gone are dropped only once the outbox has this many places."""


class Sending(Protocol):
    """What the outbox and its readers need of :class:`amfast.notify.sending.outgoing.Outgoing`."""

    due: Due

    @property
    def awaits_permit(self) -> bool: ...

    @property
    def is_throttled(self) -> bool: ...

    @property
    def is_throttled_backlog(self) -> bool: ...

    @property
    def is_backlog(self) -> bool: ...

    @property
    def is_long_backlog(self) -> bool: ...

    def refresh(self) -> None: ...

    def note_if_hanging(self) -> None: ...


class Outbox:
    """The notifications that a node has yet to deliver."""

    def __init__(self, clock: Clock, nflog: NotificationLog, queues: Queues) -> None:
        self._clock = clock
        self._nflog = nflog
        self.queues = queues
        self.starts = FlushTimers(clock, MANY, origin=lambda reconciler: reconciler.origin())
        """Ends the peer waits. Among the timers that begin flushes, each would wait for a storm of the other."""
        self.wake_ups = FlushTimers(clock, MANY, origin=lambda outgoing: outgoing.owner.origin())
        """Resumes a few reconcilers at a time when thousands are woken together, as at the end of an outage."""
        self.cut_offs = FlushTimers(clock, FEW)
        """Cancels a few attempts that hang at a time, because each then does much work."""
        self._tasks: dict[asyncio.Task[None], None] = {}
        self.began = Signal()
        """Signals that a notification is in progress after none was. It wakes the check for attempts that hang."""
        self.sending: dict[Key, tuple[Sending, ...]] = {}
        """The notifications in progress. Sibling routes with the same matchers and receiver share a key."""
        self.places: dict[Key, Place] = {}
        self._sweep_at = _SWEEP_MIN
        self.inheritance = Inheritance(clock, nflog)
        self.on_named: Callable[[Key, Collection[int]], None] | None = None
        """Is called when this node's storm notice has listed resolved alerts, which then need no separate message.

        The arguments are the log key of the waiting message and the hashes of those alerts.
        """
        NAMED.watch(nflog, lambda named: self._refresh(subject_of(named.entry)))
        nflog.peer_watchers.append(self._on_peer_entry)

    # Failover

    def shorten_peer_waits(self) -> None:
        """A member has gone: have no peer wait end later than one that begins now, at the node's new position.

        Counted from their flushes instead, the waits of several nodes that move up could all be over at once.
        """
        wait_s = _LAST_ENTRIES_S + self.queues.traffic.peer_wait_s()
        end_us = self._clock.monotonic_us() + int(wait_s * 1e6)

        async def shorten() -> None:
            for reconciler in self.starts.pending():
                reconciler.end_peer_wait_by(end_us)
                await self._clock.pause()

        self.spawn(shorten()).add_done_callback(self.forget_task)

    # Tasks and reloads

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Run the work of a reconciler, which has to call :meth:`forget_task` at its end."""
        task = asyncio.get_running_loop().create_task(work)
        self._tasks[task] = None
        return task

    def forget_task(self, task: asyncio.Task[None]) -> None:
        del self._tasks[task]

    def before_reload(self) -> None:
        """Tell the queues that their tickets are about to leave only for a moment."""
        for _, queue in self.queues:
            queue.is_emptied_by_reload = bool(queue.tickets)

    async def drain(self) -> None:
        """After all reconcilers were suspended: wait briefly for the attempts in flight, and cancel the rest."""
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=DRAIN_S)
        # The latest go first, or the connections of the earliest would be free for them.
        while tasks := list(islice(reversed(self._tasks), FEW)):
            for task in tasks:
                # A task that is cancelled before its first step would never run its ``finally``.
                asyncio.get_running_loop().call_soon(task.cancel)
            await asyncio.wait(tasks)
        for timers in (self.starts, self.wake_ups, self.cut_offs):
            await in_steps(emptying(timers.clear()), self._clock.pause)

    def on_reload(self, moved: Callable[[Key], Key]) -> None:
        """Follow a new configuration, for which ``moved`` gives the keys of the log."""
        self.places = {moved(key): place for key, place in self.places.items()}
        self.inheritance.on_reload()

    def after_reload(self) -> None:
        """Have the queues grant no permit for a moment, so that the notifications regain their old order."""
        for _, queue in self.queues:
            if queue.is_emptied_by_reload:
                queue.await_refill()

    # Notifications in progress

    def add(self, key: Key, sending: Sending) -> None:
        """Note that a notification is in progress, until :meth:`remove` is called for it."""
        if not self.sending:
            self.began.send()
        self.sending[key] = (*self.sending.get(key, ()), sending)

    def remove(self, key: Key, sending: Sending) -> None:
        """Note that a notification has ended, whether or not it was delivered."""
        of_key = self.sending[key]
        if len(of_key) == 1:
            del self.sending[key]
        else:
            self.sending[key] = tuple(other for other in of_key if other is not sending)

    def is_undelivered(self, key: Key) -> bool:
        """Whether a notification for a key is in progress, or waits for the next flush."""
        return key in self.sending or key in self.places

    def settle(self, due: Due, outcome: Outcome) -> bool:
        """Update the log's record of a group with what has become of its message.

        Return whether the record has changed.
        """
        before = self._nflog.record_of(due.key)
        record = settle(before, due, outcome).record
        if record is not before:
            self._nflog.keep(due.key, record, due.case.flush)
        return record is not before

    def settle_named(self, due: Due, hashes: Collection[int]) -> None:
        """Record that a storm notice has listed some alerts of a queued notification as resolved.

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

    def keep_place(self, due: Due) -> Place:
        """Note that a notification has to wait. Its new alerts are then undelivered, and are sent even if they end."""
        place, now_us = self.places.get(due.key), self._clock.monotonic_us()
        if place is None or place.entry is not due.entry:
            self._sweep(now_us)
            place = self.places[due.key] = Place(due.entry, due.case.flush.began_us or now_us)
            place.was_undelivered = due.key in self._nflog.undelivered_keys
        if self.settle(due, Outcome.WAITS):
            place.on_new_alert(now_us)
        return place

    def _sweep(self, now_us: int) -> None:
        """Forget the idle places that are two days old, but only when their number has doubled since the last sweep."""
        if len(self.places) >= self._sweep_at:
            self.places = {
                key: place
                for key, place in self.places.items()
                if key in self.sending or now_us - place.since_us < 2 * DAY_US
            }
            self._sweep_at = max(2 * len(self.places), _SWEEP_MIN)

    def _on_peer_entry(self, entry: EntryFields) -> None:
        place = self.places.pop(entry[:4], None) if self.places else None
        if place is not None and place.spent_us and place.queue is not None:
            # The peer's delivery counts against the rate, so this node's attempt at the same message no longer does.
            place.queue.take_back(place.spent_us)
        if self.sending:
            self._refresh(entry[:4])

    def metrics(self) -> Iterator[Family]:
        now_us = self._clock.monotonic_us()
        waiting: Counter[str] = Counter(dict.fromkeys(BUILT, 0))
        paused = waiting.copy()
        for kind, queue in self.queues:
            if queue.queued:
                waiting[kind] += queue.queued
            if queue.paused_until_us > now_us:
                paused[kind] += 1
        # A throttled message is out of the line during its back-off and its retries.
        for (_, _, kind, _), of_key in self.sending.items():
            if any(sending.is_throttled and not sending.awaits_permit for sending in of_key):
                waiting[kind] += 1
        for name, text, counts in (
            ("notifications_waiting", "Notifications that wait for a destination's rate limit.", waiting),
            ("destinations_paused", "Destinations that have asked for a pause which is not over.", paused),
        ):
            samples = [((kind,), float(number)) for kind, number in counts.items()]
            yield Family(f"amfast_{name}", "gauge", text, samples, ("integration",))
