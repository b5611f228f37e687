"""The place of a notification in its destination's queue, which outlives flushes and reloads."""

from copy import replace
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.config.receivers.common import block_of
from amfast.model.notification import NotifyError
from amfast.model.pace import Pace
from amfast.notify.decision.case import Due
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.tickets import NO_CLAIM, QueueClaim, Ticket
from amfast.notify.queue.urgency import NEW_AND_CRITICAL, queue_order
from amfast.notify.sending.back_off import BackOff

_HEAD_START_US: Final = 5_000_000
"""A message that was already waiting before a restart or a reload is queued as if it had come this much earlier.

A reload that changes the groups' keys has all groups notified again, and undelivered alerts must not wait
behind those copies. A minute or more would let such a message pass one of a better rank.
"""
_STARVED_US: Final = 600_000_000
"""A message that is still throttled this long after its first 429 has failed, whatever else the service accepts."""


class Place(Struct, eq=False):
    """Exists from when a notification first queues, fails or hangs, until nothing is due for its key of the log."""

    entry: EntryFields | None
    """The log's entry that the message is to replace. If the log has another one by now, this object is outdated."""
    since_us: int
    """When the first flush began that had this message to send."""
    claim: QueueClaim = NO_CLAIM
    """The message's position in the queue and its counts of failures, which each of its new tickets inherits."""
    queue: DestinationQueue | None = None
    """The queue in which the message has last waited or made an attempt."""
    spent_us: int = 0
    """The assumed arrival time of an attempt that got no answer, and counts against the rate of ``queue``; or 0.

    The retry reuses the permit of that attempt, so that one message counts only once.
    """
    down_error: NotifyError | None = None
    """The error of the outage, for as long as the message has had no chance to arrive because its service is down."""
    was_undelivered: bool = False
    """Whether the log already listed alerts as yet to be sent when this object was made, as after a restart."""
    paced_us: int = 0
    """When ``storm.py`` first saw the message wait for a channel's rate; 0 if never. A long wait causes a notice."""
    throttled_us: int = 0
    """When the service first throttled the message; 0 if never."""
    is_starved: bool = False
    """Whether the service has throttled the message for ``_STARVED_US``."""

    def next_ticket(
        self, due: Due, rank: int, pace: Pace, back_off: BackOff, began_us: int, reader: bytes
    ) -> Ticket:
        """Make the ticket for the message's next wait. ``began_us`` is when its flush began trying to deliver it."""
        order_us, reserves = queue_order(rank, self.since_us, is_reminder=due.is_only_reminder)
        if self.was_undelivered:
            order_us -= _HEAD_START_US
        before = self.claim
        # The claim is built anew from positional arguments, because ``_replace`` takes four times as long.
        self.claim = QueueClaim(
            order_us,
            rank,
            before.queued_us or began_us,
            before.new_alert_us,
            before.throttled_attempts,
            before.failures,
            back_off.is_throttled_retry,
            back_off.may_probe,
            due.case.role.has_storm_notices,
            reader,
            bool(self.throttled_us and due.newly_firing()) and block_of(due.case.role.kind).is_retried_on_429,
        )
        back_off.may_probe = False
        return Ticket(pace, reserves, self.claim, self.spent_us)

    def count_failure(self) -> None:
        self.claim = replace(self.claim, failures=self.claim.failures + 1)

    def count_throttled(self, now_us: int) -> None:
        self.throttled_us = self.throttled_us or now_us
        self.is_starved = now_us - self.throttled_us >= _STARVED_US
        self.claim = replace(self.claim, throttled_attempts=self.claim.throttled_attempts + 1)

    def on_new_alert(self, now_us: int) -> None:
        """Note that a new firing alert has joined, and reset the count of 429s, which must not delay that alert."""
        self.claim = replace(self.claim, new_alert_us=now_us, throttled_attempts=0)


def claim_of_notice(queued_us: int, *, is_reply: bool = False) -> QueueClaim:
    """The place of a notice: that of a message of rank 1 that has waited for a day.

    Only new critical alerts, and critical alerts whose acknowledgement has ended, go before it.
    """
    return QueueClaim(queued_us - 86_400_000_000, NEW_AND_CRITICAL + 1, queued_us, is_reply=is_reply)
