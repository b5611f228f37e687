"""Decides when a channel gets a storm notice, and which messages that notice replaces.

Each channel for which messages wait has a watcher. If more messages wait than fit into one period of the rate, and they
have alerts that no notice of any node has named (``log/storm_log.py``), the watcher asks the queue for a permit. With
the permit the watcher counts the channel's alerts (``storm_draft.py``), and sends the notice.

A notice replaces the messages whose alerts are long over (``decision/storms.py``), but only those that would not fit
into the next period. Say a Teams workflow accepts 25 messages in five minutes. 5 messages about firing alerts wait, and
100 about alerts that are long over. The oldest 20 of the 100 fit, and the notice replaces the other 80. These 80 are
*set aside*: they take no permit while the notice is in flight. If the notice fails, they are sent after all. This
count ignores the permits reserved for more urgent messages, so some of the 20 may have to wait for a later period.
"""

import asyncio
import math
from collections.abc import Awaitable, Generator
from typing import Final, Protocol

from msgspec import Struct, field

from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US
from amfast.model.notice import Notice
from amfast.model.notification import NotifyError
from amfast.model.pace import Destination, Rate
from amfast.notify.decision.case import Due
from amfast.notify.decision.storms import is_long_over
from amfast.notify.log import storm_log
from amfast.notify.log.facts import Fact
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.storm_log import change_digest
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.queues import DAY_US
from amfast.notify.queue.rate_period import RESERVED_PART, capacity_beside
from amfast.notify.queue.tickets import Ticket
from amfast.notify.queue.urgency import RankClass, rank_class_of
from amfast.notify.sending.outbox import Outbox
from amfast.notify.sending.place import claim_of_notice
from amfast.notify.sending.storm_draft import ChannelGroups, NoticeDraft, queued_changes
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.rounds import UNTIL_WOKEN, Rounds
from amfast.runtime.slices import STEP_ITEMS, in_steps
from amfast.runtime.tasks import Tasks

_ROUND_S: Final = 0.4
"""A watcher checks whether a notice is needed this long after a message is queued.

By then a storm's critical alerts have their permits. The time is less than ``STORM_SHOWS_US``, after which less urgent
messages may take the permit that the notice needs.
"""
_ROUND_PER_MESSAGE_S: Final = 0.002
"""The pause between two checks, per waiting message, so that checking a long queue cannot occupy the node."""
_POLL_S: Final = 5.0
"""How often a watcher polls for alerts that have become old enough to replace, and for the death of the sending peer.
"""
_OVERDUE_US: Final = 10_000_000
"""A message that has waited for one period of the rate plus this time causes a notice, even if the queue is short."""
_CALM_US: Final = 300_000
"""A storm is taken to have arrived in full once no further message was queued for this long."""
_GATHERING_US: Final = 2_000_000
"""A notice that has its permit waits for further messages of the storm, to cover them, at most this long."""
_PERIOD_MIN_S: Final = 30.0
"""A channel gets at most one notice in this time, however short the period of its rate is."""
_THROTTLED_PERIOD_S: Final = 60.0
"""The least time between two notices to a channel that has no fixed rate and is slowed only by 429s, as at Slack."""
_UNKNOWN_RATE: Final = Rate(1, 1)
"""A service that throttles, and has no known rate, is taken to have this one."""
_THROTTLED_MAX: Final = 3
"""A notice that was throttled this often counts as failed, so that it leaves the permits to the messages."""
_AFTER_PAUSE_US: Final = 1_000_000
"""A notice that has failed leaves this much time after a pause to the messages, if other channels wait too."""
_RETRY_S: Final = 10.0
"""A failed notice that has surely not arrived is retried after 10 s, then 20 s, 30 s, up to one period of the rate."""
_SAME_WAIT_US: Final = 300_000_000
"""If a message begins to wait more than this long after the last notice, its alerts count as unnamed.

An alert may wait a second time, as when a silence ends, and the old notice says nothing about the new wait.
"""


class WatchedMessage(Protocol):
    """What a watcher needs of :class:`amfast.notify.sending.outgoing.Outgoing`."""

    due: Due
    ticket: Ticket

    @property
    def awaits_permit(self) -> bool: ...

    def refresh_in_place(self) -> None: ...

    def send_notice(self, ticket: Ticket, notice: Notice) -> Awaitable[NotifyError | int]: ...


class Storms(Struct):
    """Has a watcher for each channel, which sends the notices of storms there.

    While no message waits for its channel, a watcher has no task and refers to nothing of the configuration.
    """

    clock: Clock
    nflog: NotificationLog
    outbox: Outbox
    external_url: str
    groups: ChannelGroups | None = None
    """Finds the alerts of a channel; None in a dry run, which therefore sends no notices."""
    _watchers: dict[bytes, StormWatcher] = field(default_factory=dict)
    _swept_from: int = STEP_ITEMS

    def at(self, destination: Destination, channel: bytes) -> StormWatcher:
        """The watcher of a channel at a destination, which is created if there is none.

        The caller has to call the watcher's ``enter`` before it awaits anything. A watcher without messages is idle,
        and the next call of this method may drop it.
        """
        if (watcher := self._watchers.get(destination.digest + channel)) is None:
            if len(self._watchers) >= self._swept_from:
                self._watchers = {key: kept for key, kept in self._watchers.items() if not kept.is_idle}
                self._swept_from = 2 * len(self._watchers) + STEP_ITEMS
            watcher = self._watchers[destination.digest + channel] = StormWatcher(destination, channel, self)
        return watcher


class StormWatcher:
    """Watches the messages that wait for one channel. Times are monotonic.

    The watcher's task ends with the last of those messages. What has to outlast a reload or a restart is in the log.
    """

    def __init__(self, destination: Destination, channel: bytes, storms: Storms) -> None:
        self._destination = destination
        self._channel = channel
        self._clock, self._nflog, self._outbox = storms.clock, storms.nflog, storms.outbox
        self._external_url, self._groups = storms.external_url, storms.groups
        self._tasks = Tasks(self._clock)
        self._task: asyncio.Task[None] | None = None
        self._rounds = Rounds(self._clock, _ROUND_S)
        self._messages: dict[WatchedMessage, None] = {}
        self._to_replace: set[Key] = set()
        """While a notice is drafted and sent, the keys of the messages that it is going to replace."""
        self._set_aside: dict[WatchedMessage, None] = {}
        """The messages that stay out of the queue because the notice is going to replace them.

        A queued message in ``_to_replace`` moves here only when it reaches the head of the queue.
        """
        self._calm_us = 0
        """Until when the watcher expects more messages: new ones, or those that return with their group's next flush.
        """
        self._end: Timer | None = None
        self._is_sending = False
        self._entry: Fact[storm_log.LoggedNotice] | None = None
        """The last notice that any node has sent to this channel. ``_notified`` and ``_noticed_us`` are read from it.
        """
        self._notified: frozenset[int] = frozenset()
        self._noticed_us = 0
        self._unnameable: set[int] = set()
        """The digests of the waiting alerts that the last draft could not name. They cause no further notice."""
        self._needed_us = 0
        """Since when the channel needs a notice; 0 if it needs none."""
        self._retry_us = 0
        self._failures = 0

    @property
    def is_idle(self) -> bool:
        return self._task is None and self._clock.monotonic_us() > self._retry_us

    @property
    def _queue(self) -> DestinationQueue:
        return self._outbox.queues.of(self._destination)

    # What the messages call

    def enter(self, message: WatchedMessage, destination: Destination) -> int:
        """Watch a message, and return when it may be queued: 0 for now, or in a day if a notice will replace it."""
        self._destination = destination  # A reload may have changed the pace.
        now_us = self._clock.monotonic_us()
        if message not in self._messages:
            self._messages[message] = None
            self._calm_us = max(self._calm_us, now_us + _CALM_US)
        self._rounds.wake()
        if self._task is None:
            self._task = self._tasks.keep(self._watch)
        if not self.replaces(message):
            self._set_aside.pop(message, None)
            return 0
        self._set_aside[message] = None
        return now_us + DAY_US

    def leave(self, message: WatchedMessage, *, comes_back: bool) -> None:
        """Stop watching a message. ``comes_back`` says that a later flush of its group will send it instead."""
        del self._messages[message]
        self._set_aside.pop(message, None)
        if comes_back:
            self._calm_us = self._clock.monotonic_us() + self._stagger_us() + _CALM_US
        self._end_if_empty()

    def replaces(self, message: WatchedMessage) -> bool:
        """Whether a notice in flight is going to replace a message, which therefore must not use a permit."""
        return message.due.key in self._to_replace and self._is_long_over(message.due)

    def _stagger_us(self) -> int:
        """How long a message may be missing from the queue until its group's next flush returns it.

        On any node but the first, that flush begins late, by ``STAGGER`` times the peer wait. Without this allowance,
        the watcher would take the storm to be over.
        """
        return int(STAGGER * self._outbox.queues.traffic.peer_wait_s() * 1e6)

    def _end_if_empty(self) -> None:
        """End the watcher's task if no message waits.

        The task stays until ``_calm_us``, as messages may return, and a queued notice would lose its place.
        """
        if self._messages or self._is_sending or self._task is None:
            return
        if self._end is not None:
            self._end.cancel()
        self._end = None
        if (left_us := self._calm_us - self._clock.monotonic_us()) > TIMER_RESOLUTION_US:
            self._end = self._clock.call_later(left_us / 1e6, self._end_if_empty)
            return
        self._task.cancel()
        self._task = None
        self._rounds = Rounds(self._clock, _ROUND_S)
        self._unnameable = set()
        self._note_need(0)

    # Whether a notice is needed

    async def _watch(self) -> None:
        wait_s = 0.0
        while True:
            await self._rounds.wait(wait_s)
            wait_s = await self._round()
            if wait_s > (least_s := len(self._messages) * _ROUND_PER_MESSAGE_S) > _ROUND_S:
                await self._clock.sleep(least_s)
                wait_s -= least_s

    async def _round(self) -> float:
        """Send a notice if one is due. Return the seconds until the next check, which a new message cuts short."""
        self._read_log()
        rate = self._notice_rate()
        is_needed = rate is not None and (
            await in_steps(self._needing_notice(rate), self._clock.pause) or await self._replaceable(rate)
        )
        now_us = self._clock.monotonic_us()
        wait_s = _POLL_S if any(message.due.missed for message in self._messages) else UNTIL_WOKEN
        if rate is None or not is_needed:
            if self._needed_us and now_us < self._calm_us:
                return 0
            self._note_need(0)
            return wait_s
        if self._failures and len(self._queue.tickets) > len(self._messages):
            # The service may throttle only this channel, whose notice would then begin pause after pause for all.
            self._retry_us = max(self._retry_us, self._queue.paused_until_us + _AFTER_PAUSE_US)
        next_us = self._noticed_us and self._noticed_us + self._spacing_us(rate)
        self._note_need(self._needed_us or now_us, max(next_us, self._retry_us))
        # All nodes find that the notice is needed. Each waits for the peers before it, so that only one sends it.
        peer_wait_s = (1 + STAGGER) * self._outbox.queues.traffic.peer_wait_s()
        left_us = max(max(self._needed_us, next_us) + int(peer_wait_s * 1e6), self._retry_us) - now_us
        if left_us > TIMER_RESOLUTION_US:
            return min(left_us / 1e6, _POLL_S if peer_wait_s else wait_s)
        try:
            await self._notify(rate)
        except Exception:
            # A bug counts as a failed notice, or immediate retries would use up the permits.
            self._on_failure(NotifyError("a defect", retry=False), rate)
            raise
        return 0

    def _note_need(self, since_us: int, next_us: int = 0) -> None:
        """Have the queue keep a permit free for a notice that may leave at ``next_us``.

        ``since_us`` is since when the channel needs that notice. If it is 0, none is needed and the permit is released.
        """
        if since_us:
            # The last notice got its permit up to ``_GATHERING_US`` before it was sent, so the rate may free that
            # permit this much earlier. The queue keeps the permit from then, or a message would take it.
            self._queue.notices_due_us[self._channel] = next_us - _GATHERING_US
        elif self._needed_us:
            self._queue.notices_due_us.pop(self._channel, None)
            self._queue.reconsider()
        self._needed_us = since_us

    def _spacing_us(self, rate: Rate) -> int:
        """The least time between two notices to this channel.

        It grows with the number of the destination's channels that need a notice, so that notices take only about a
        fifth of the permits.
        """
        channels = len(self._queue.notices_due_us.keys() | {self._channel})
        return int(math.ceil(channels / max(rate.messages // RESERVED_PART, 1)) * rate.per_s * 1e6)

    def _notice_rate(self) -> Rate | None:
        """The rate that limits the channel, scaled up so that its period is the least time between two notices.

        For example, 1 message a second becomes 30 in 30 s. None means that no notice is to be sent, as when no rate
        delays the messages, or the service is down or hangs.
        """
        queue, pace = self._queue, self._destination.pace
        hangs = 0 < queue.hangs_from_us() < self._clock.monotonic_us()
        if self._groups is None or queue.outage.is_of_several or hangs or not queue.is_limited(pace):
            return None
        if not (rates := (*queue.rates(pace), *pace.of_service)):
            return _lengthened(pace.after_throttling or _UNKNOWN_RATE, _THROTTLED_PERIOD_S)
        return min((_lengthened(rate, _PERIOD_MIN_S) for rate in rates), key=lambda rate: rate.messages)

    def _read_log(self) -> None:
        entry = storm_log.last_notice(self._nflog, self._destination, self._channel)
        if entry is not self._entry:
            self._entry = entry
            self._notified = frozenset() if entry is None else entry.value.digests
            self._failures = 0
            self._note_need(0)
            if entry is not None:
                age_us = max(self._clock.now_ns() - entry.entry.timestamp_ns, 0) // 1000
                self._noticed_us = self._clock.monotonic_us() - age_us

    def _waiting_for_rate(self) -> list[WatchedMessage]:
        return [each for each in self._messages if each.awaits_permit or each.due.key in self._to_replace]

    def _needing_notice(self, rate: Rate) -> Generator[None, None, bool]:
        """Whether waiting messages have alerts that no notice has named, and the queue is long or one is overdue."""
        waiting = 0
        has_unnamed = is_overdue = False
        now_us = self._clock.monotonic_us()
        overdue_us = now_us - int(rate.per_s * 1e6) - _OVERDUE_US
        reserves = 0.0
        for message in self._waiting_for_rate():
            due = message.due
            # A retry that reuses the permit of an unanswered attempt needs no new one, so it is not counted.
            waiting += not message.ticket.spent_us
            if (place := self._outbox.places.get(due.key)) is not None:
                place.paced_us = place.paced_us or now_us
            if any(self._is_unnamed(due, *change) for change in self._nameable(due)):
                has_unnamed = True
                # More urgent messages may keep passing this one, so a long wait needs a notice even in a short queue.
                # If a 429 has paused the queue, the wait counts from the end of that pause.
                is_overdue |= (
                    place is not None and max(place.paced_us, self._queue.paused_until_us) < overdue_us
                )
                reserves = max(reserves, message.ticket.reserves)
            yield
        permits = rate.messages if self._destination.pace.lends_reserve else capacity_beside(rate, reserves)
        if waiting > 1:
            # The messages for other channels of the destination take permits too.
            waiting += max(len(self._queue.tickets) - len(self._messages), 0)
        # Once a notice is needed, ``is_long`` stays true until the notice is sent, even if the queue shrinks meanwhile.
        # Otherwise the last messages could wait for another period of the rate with no notice naming their alerts.
        is_long = waiting > permits or is_overdue or self._needed_us > 0
        # If only one message waits for this channel while other channels compete for permits, no notice is sent: the
        # message itself could go with the notice's permit.
        is_alone = len(self._messages) <= 1 < len(self._queue.tickets)
        return has_unnamed and is_long and not is_alone

    def _nameable(self, due: Due) -> list[tuple[int, bool]]:
        """The result of :func:`queued_changes`, without the alerts that the last draft could not name."""
        changes = queued_changes(due).items()
        return [
            each for each in changes if change_digest(each[0], due.entry, each[1]) not in self._unnameable
        ]

    def _is_unnamed(self, due: Due, alert_hash: int, is_resolved: bool) -> bool:
        """Whether a notice has yet to name an alert of a waiting message.

        An alert that a notice has named as firing, and that has resolved since, counts as named.
        """
        place = self._outbox.places.get(due.key)
        if place is not None and place.since_us > self._noticed_us + _SAME_WAIT_US:
            return True
        return self._notified.isdisjoint(
            change_digest(alert_hash, due.entry, state) for state in {False, is_resolved}
        )

    # Which messages it replaces

    def _is_long_over(self, due: Due) -> bool:
        return is_long_over(due, self._clock.now_ns()) and rank_class_of(due)[0] is RankClass.MISSED

    async def _replaceable(self, rate: Rate) -> set[Key]:
        """The keys of the messages whose alerts ended unnotified long ago, and that do not fit into the next period."""
        over = []
        for message in self._waiting_for_rate():
            if message.due.missed and message in self._messages:
                if self._is_long_over(message.due) and self._nameable(message.due):
                    over.append(message)
                await self._clock.pause()
        # The notice takes a permit itself, so it would gain nothing by replacing a single message.
        if len(over) <= rate.messages + 1:
            return set()
        fitting = max(rate.messages - (len(self._queue.tickets) - len(over)), 0)
        over.sort(key=lambda message: message.ticket.claim.order_us)
        return {message.due.key for message in over[fitting:]}

    def _replace_only(self, keys: set[Key]) -> None:
        """Note which messages the notice is going to replace. Any others that were set aside for it are requeued."""
        self._to_replace = keys
        for message in [message for message in self._set_aside if message.due.key not in keys]:
            message.refresh_in_place()

    # Sending it

    async def _notify(self, rate: Rate) -> None:
        """Wait for a permit, and send the notice, unless a peer has sent one meanwhile or it would say nothing new."""
        clock, destination, entry = self._clock, self._destination, self._entry
        # The ticket is dated back by ``_ROUND_S``, to about when the messages came. Where a service lends its reserve,
        # a ticket may borrow only once it is ``STORM_SHOWS_US`` old. A ticket dated now would wait for that at the head
        # of the queue, and delay the older messages behind it.
        ticket = Ticket(destination.pace, claim=claim_of_notice(clock.monotonic_us() - int(_ROUND_S * 1e6)))
        not_before_us = 0
        if self._queue.has_urgent and (self._queue.rates(destination.pace) or destination.shared):
            # The notice waits for half a period of the rate, so that the waiting critical alerts get all permits that
            # are free now. Alertmanager would deliver those alerts at once.
            not_before_us = self._needed_us + int(rate.per_s * 1e6) // 2
        if not await self._queue.wait_for_permit(ticket, not_before_us):
            return
        try:
            draft = (
                await self._draft(ticket.began_us, rate)
                if self._is_still_due(entry) and self._notice_rate()
                else None
            )
            if draft is not None and self._is_still_due(entry):
                self._is_sending = True
                await self._send(ticket, draft, rate)
        finally:
            if not self._is_sending:
                self._queue.end(ticket, is_counted=False)
                self._outbox.queues.report_use(destination)
                self._retry_us = max(self._retry_us, clock.monotonic_us() + _GATHERING_US)
            self._is_sending = False
            self._replace_only(set())
            self._end_if_empty()

    def _is_still_due(self, entry: Fact[storm_log.LoggedNotice] | None) -> bool:
        """Whether messages still wait, and no peer has sent a notice since the one that ``entry`` stands for."""
        self._read_log()
        return self._entry is entry and bool(self._messages)

    async def _draft(self, began_us: int, rate: Rate) -> NoticeDraft | None:
        """Wait briefly for further messages of the storm, and then work out what the notice says.

        Return None if the notice would neither name a further alert nor replace a message, or if the configuration was
        reloaded meanwhile.
        """
        await self._clock.queue_up()
        latest_us = began_us + self._stagger_us() + _GATHERING_US
        while (left_us := min(self._calm_us, latest_us) - self._clock.monotonic_us()) > TIMER_RESOLUTION_US:
            await self._clock.sleep(left_us / 1e6)
        self._replace_only(await self._replaceable(rate))
        in_order = sorted(self._waiting_for_rate(), key=lambda message: message.ticket.claim.order_us)
        waiting = {message.due.key: message.due for message in in_order}
        draft = NoticeDraft(waiting, self._to_replace, self._is_unnamed, self._external_url, self._clock)
        if self._groups is None or not await self._groups.visit(self._channel, waiting, draft.add):
            return None
        await draft.finish()
        self._unnameable = draft.unnameable
        self._replace_only({due.key for due in draft.replaced()})
        if not draft.has_unnamed and draft.has_withheld_names:
            # Each further alert of a spreading storm would otherwise have all groups read again, for nothing.
            self._retry_us = self._clock.monotonic_us() + int(rate.per_s * 1e6)
        return draft if draft.has_unnamed else None

    async def _send(self, ticket: Ticket, draft: NoticeDraft, rate: Rate) -> None:
        # Templates choose the notice's channel and sender from the alerts of one message. A message that is not queued
        # may be about to change its channel, and a resolution may have a sender such as "RESOLVED".
        sender = min(
            self._messages,
            key=lambda each: (not each.awaits_permit, not each.due.firing, len(each.due.alerts)),
        )
        lines_shown = await sender.send_notice(ticket, draft.notice())
        if isinstance(lines_shown, NotifyError):
            self._on_failure(lines_shown, rate)
            return
        # The chat may have cut the notice short. Only messages whose alerts are named in the lines that were shown are
        # replaced. The others go on waiting.
        for due in draft.replaced(lines_shown):
            self._outbox.settle_named(due, due.missed)
        storm_log.record_notice(self._nflog, self._destination, self._channel, draft.notified(lines_shown))

    def _on_failure(self, error: NotifyError, rate: Rate) -> None:
        """Set the time at which a failed notice is tried again.

        A notice that may have arrived waits for a whole period of the rate, so that the channel does not get two.
        """
        self._failures += 1 if error.is_too_many else _THROTTLED_MAX
        wait_s = rate.per_s
        if self._failures < _THROTTLED_MAX:
            wait_s = 0
        elif error.retry and not (error.may_have_arrived or error.is_ambiguous):
            wait_s = min(_RETRY_S * self._failures / _THROTTLED_MAX, wait_s)
        self._retry_us = self._clock.monotonic_us() + int(wait_s * 1e6)


def _lengthened(rate: Rate, least_s: float) -> Rate:
    """Scale a rate up to a period of at least ``least_s``, as from 1 in 1 s to 30 in 30 s.

    The result allows at least two messages, so that a notice does not take the only permit of a period.
    """
    times = max(math.ceil(least_s / rate.per_s), 1 if rate.messages > 1 else 2)
    return Rate(rate.messages * times, rate.per_s * times)
