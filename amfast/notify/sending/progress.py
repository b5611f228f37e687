"""The states of a message on its way to one integration, and what holds in each. ``outgoing.py`` moves it along.

Most messages go from ``NEW`` through ``ATTEMPTING`` to ``DELIVERED``, and need none of the objects in this file::

           a permit is free                 the service takes it
    NEW ─────────────────────▶ ATTEMPTING ─────────────────────▶ DELIVERED
     │                          │      ▲
     │ it has to wait    failed │      │ it has a permit
     │                          ▼      │
     └───────────────────────▶ PREPARING ◀──────▶ QUEUED

``ENDED`` can follow each of the three states in the middle. :class:`MessageState` says what holds in each state, and
the following holds in all.

* A message is in ``Outbox.sending`` from when it leaves ``NEW`` until it is ``DELIVERED`` or ``ENDED``. A group has at
  most one there for an integration, so a later flush has to take over before it sends.
* A message has one ticket at a time, and gets a new one for each wait. Each permit that a ticket gets is ended once.
* A message's ``due`` and its ``notification`` belong together, and change only in ``PREPARING``.
* A message needs no task while it is ``QUEUED``: ``Outgoing.run`` returns when it has lined up, and is called again
  when the queue answers (:data:`amfast.dispatch.flush.Outcome`). So what has to outlast a wait is in the objects below.

Three objects are made when they are first needed:

==================  ====================================  ==========================================================
object              is made                               lasts
==================  ====================================  ==========================================================
:class:`FlushWait`  at the first wait or failure          until the message is ``DELIVERED`` or ``ENDED``
:class:`Waiting`    when it first queues, fails or hangs  over flushes and reloads, until nothing is left to send
:class:`Takeover`   when a later flush wants to send      until the message is ``DELIVERED`` or ``ENDED``
==================  ====================================  ==========================================================

For example, Slack answers 500 at 0 s. The message is ``QUEUED`` for its back-off of 0.5 s, takes its alerts anew in
``PREPARING``, fails again, and so on. At 300 s the group's next flush takes over, and the message is ``ENDED``. That
flush makes a new one, which finds the ``Waiting`` of the first, and with it the position in line.
"""

import asyncio
from copy import replace
from enum import Enum, auto
from typing import Final, Literal, NamedTuple

from msgspec import Struct, field

from amfast._ext.codec.pb import EntryFields
from amfast.model.notification import NotifyError
from amfast.model.pace import Destination, Pace
from amfast.notify.decision.due import Due
from amfast.notify.health.attempts import Attempt
from amfast.notify.log.log_keys import Key
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.line import NO_CLAIM, LineClaim, Ticket
from amfast.notify.queue.urgency import NEW_AND_CRITICAL, order_in_line
from amfast.runtime.clock import Timer

_HEAD_START_US: Final = 5_000_000
"""A message that was already waiting before a restart or a reload lines up as if it had come this much earlier.

A reload that changes the groups' keys has all groups notified again, and alerts that nobody has heard of must not wait
behind those copies. A value of a minute or more would let such a message pass one of a better rank.
"""
_STARVED_US: Final = 600_000_000
"""A message that is still throttled this long after its first 429 has failed, whatever else the service takes."""


class MessageState(Enum):
    """Where a message is on its way."""

    NEW = auto()
    """The message has asked for no permit yet.

    In this state it waits for the message of an earlier flush to end. If it finds that a later flush is already
    sending, it is dropped without leaving this state.
    """
    PREPARING = auto()
    """The message works out its rank, or takes its group's alerts anew. It has a ``FlushWait``, and is in no queue.

    It may hold a permit, which it gives back if it is now less urgent than when it lined up.
    """
    QUEUED = auto()
    """The message waits in the queue, for the end of its back-off or for a permit, or has just been woken from there.

    It has a ``FlushWait``. The log notes its new alerts as *owed*, which means that they are sent even if they end
    meanwhile, unless the message only corrects a resolution. Only a message in this state can be woken.
    """
    ATTEMPTING = auto()
    """The message holds a permit, and its request may have left the node. So a later flush waits for the answer."""
    DELIVERED = auto()
    """The service has taken the message. The queue has been told, and the log is written before anything else runs."""
    ENDED = auto()
    """The message is over without being known to have arrived, and holds no permit.

    Either nothing is due any more, the service has refused it, a later flush has taken over, or a reload or a stop has
    cut it off. The service may still have taken an attempt that got no answer.
    """


class RunEnd(Enum):
    """How :meth:`amfast.notify.sending.outgoing.Outgoing.run` has ended."""

    TO_LOG = auto()
    """The log's entry has to be written: the message is delivered, or it has no alerts to send."""
    NOT_DUE = auto()
    """A refresh has shown that nothing is due any more, as when a peer has delivered the message."""
    IN_LINE = auto()
    """The message is ``QUEUED``, and ``run`` has to be called again."""


class FlushWait(Struct, eq=False):
    """What a message needs within one flush, once it has had to wait or has failed. Times are monotonic."""

    refreshed_us: int
    """When the message last read the current alerts of its group."""
    error: NotifyError | None = None
    """The error of the message's last attempt that has ended; None if that succeeded, or if there was none."""
    failed_us: int = 0
    """When the message's last failed attempt began."""
    not_before_us: int = 0
    """The end of the back-off or of a new peer wait. The message's next ticket does not stand in line before then."""
    throttled_after_pause: int = 0
    """How many 429s the message has got since it was first throttled right after a pause, including that one.

    The service should have had capacity after the pause, so it may be throttling this message alone.
    """
    attempts_in_outage: int = 0
    """How many attempts the message had made when an outage ended. They no longer lengthen its back-off."""
    is_throttled_retry: bool = False
    """Whether the next attempt is a retry after a 429, where Alertmanager would wait for the next flush instead."""
    may_probe: bool = False
    """Whether the queue may cut the message's back-off short, to learn whether the destination works again."""
    keeps_place: bool = False
    """Whether the message was woken only to refresh its alerts, and so lines up again without a new peer wait."""
    in_line_us: int = 0
    """How long the delivered message waited for a permit, which the history shows.

    It is 0 if anything else delayed the message too, such as a failed attempt or ``fallback_after``.
    """
    rank: int | None = None
    """The cached rank of the message in line, which is slow to work out for a large group; None until it is needed."""
    waiting: Waiting | None = None
    """What the message remembers from flush to flush, as of when it last lined up.

    The message keeps its own reference, because the outbox drops the object as soon as a peer delivers the message.
    """
    hold_timer: Timer | None = None
    """For a message to a fallback, the timer that wakes it when the cluster's first node may send it.

    The message then works out anew how much longer this node has to wait, as its position in the cluster may have
    changed.
    """
    woken: asyncio.Future[None] | None = None
    """A future that is completed when the ticket leaves the queue; None unless a task is waiting for that."""
    dropped_now_ns: int = 0
    """The ``now_ns`` of a notification that was dropped to save memory, for rebuilding it; 0 if none was dropped."""


class Retrying(NamedTuple):
    """The failed attempts and the back-off of a message, which the group's next flush goes on with.

    This is used if the next flush takes over less than ten seconds after the attempts began. Alertmanager retries for
    at least that long, however short ``group_interval`` is.
    """

    began_us: int
    attempt: Attempt
    error: NotifyError
    not_before_us: int


class Hold(NamedTuple):
    """Delays a message to a fallback receiver until the original receiver has been failing for ``fallback_after``.

    A new firing alert or a reload ends the hold.
    """

    first_node_due_us: int
    """When the first node of the cluster may send the message. Each other node adds its peer wait."""
    outage_key: Key | None = None
    """The log key of the failing integration, if that was already down before this group's message failed; else None.

    ``fallback_after`` then counts from the start of that outage, so the fallback is due sooner.
    """
    due_without_outage_us: int = 0
    """When the first node may send if the integration recovers, so that only this group's own failure counts."""


class Waiting(Struct, eq=False):
    """What is remembered from flush to flush of a message that could not be delivered at once."""

    entry: EntryFields | None
    """The log's entry that the message is to replace. If the log has another one by now, this object is outdated."""
    since_us: int
    """When the first flush began that had this message to send."""
    hold: Hold | None = None
    claim: LineClaim = NO_CLAIM
    """The message's position in line and its counts of failures, which each of its new tickets inherits."""
    queue: DestinationQueue | None = None
    """The queue in which the message has last waited or made an attempt."""
    spent_us: int = 0
    """The assumed arrival time of an attempt that got no answer, and counts against the rate of ``queue``; or 0.

    The retry reuses the permit of that attempt, so that one message counts only once.
    """
    retrying: Retrying | None = None
    down_error: NotifyError | None = None
    """The error of the outage, for as long as the message has had no chance to arrive because its service is down."""
    was_owed_before: bool = False
    """Whether the log already listed alerts as yet to be sent when this object was made, as after a restart."""
    paced_us: int = 0
    """When ``storm.py`` first saw the message wait for a channel's rate; 0 if never. A long wait causes a notice."""
    throttled_us: int = 0
    """When the service first throttled the message; 0 if never."""
    is_starved: bool = False
    """Whether the service has kept throttling it for so long that this is a failure."""

    def next_ticket(
        self, due: Due, rank: int, pace: Pace, wait: FlushWait, began_us: int, reader: bytes
    ) -> Ticket:
        """Make the ticket for the message's next wait. ``began_us`` is when its flush began trying to deliver it."""
        order_us, reserves = order_in_line(rank, self.since_us, is_reminder=due.is_only_reminder)
        if self.was_owed_before:
            order_us -= _HEAD_START_US
        before = self.claim
        # The claim is built anew from positional arguments, because ``_replace`` takes four times as long.
        self.claim = LineClaim(
            order_us,
            rank,
            before.queued_us or began_us,
            before.news_us,
            before.throttled_attempts,
            before.failures,
            wait.is_throttled_retry,
            wait.may_probe,
            due.case.role.has_storm_notices,
            reader,
        )
        wait.may_probe = False
        return Ticket(pace, reserves, self.claim, self.spent_us)

    def count_failure(self) -> None:
        self.claim = replace(self.claim, failures=self.claim.failures + 1)

    def count_throttled(self, now_us: int) -> None:
        self.throttled_us = self.throttled_us or now_us
        self.is_starved = now_us - self.throttled_us >= _STARVED_US
        self.claim = replace(self.claim, throttled_attempts=self.claim.throttled_attempts + 1)

    def on_new_alert(self, now_us: int) -> None:
        """Note that a new firing alert has joined the message.

        The new alert must not be delayed for what has happened to the older ones. So the message's :class:`Hold`, its
        inherited back-off and its count of 429s are dropped.
        """
        self.hold = self.retrying = None
        self.claim = replace(self.claim, news_us=now_us, throttled_attempts=0)


class Takeover(Struct, eq=False):
    """Exists while a later flush or a reload waits for a message to end. The message then does not line up again."""

    limit: Timer
    """The timer that cuts off the message's attempt if it has not ended in time."""
    is_cut_off: bool = False
    ended: asyncio.Event = field(default_factory=asyncio.Event)


class DeliveryFailure(NamedTuple):
    """Why a message is not delivered yet, and since when it has been on its way."""

    since_us: int
    error: str
    sign: Literal["error", "no answer", "pace"]
    """What the node has seen of the failure: an error, no answer, or a wait in line at a destination that works.

    A message that waits at a destination where other messages fail counts as having "no answer".
    """
    is_final: bool = False
    """Whether the service has refused the message for good, so that the fallback need not wait for retries."""


def failure_without_error(
    since_us: int, queue: DestinationQueue, destination: Destination, *, is_unanswered: bool
) -> DeliveryFailure:
    """Say what holds up a message that has got no error of its own: a hanging attempt, an outage, or the line."""
    if is_unanswered:
        return DeliveryFailure(since_us, "no answer", "no answer")
    if queue.outage.error:
        return DeliveryFailure(since_us, queue.outage.error, "no answer")
    # This text is for people. "Its turn" covers a wait for a peer, or for other attempts to end.
    awaited = "the rate limit of the service" if queue.is_limited(destination.pace) else "its turn"
    return DeliveryFailure(since_us, f"it waits for {awaited}", "pace")


def claim_of_notice(queued_us: int, *, is_reply: bool = False) -> LineClaim:
    """The place of a notice in line, which is that of a message of rank 1 that has waited for a day.

    That puts it behind new critical alerts and critical alerts whose acknowledgement has ended, and before other
    messages.
    """
    return LineClaim(queued_us - 86_400_000_000, NEW_AND_CRITICAL + 1, queued_us, is_reply=is_reply)
