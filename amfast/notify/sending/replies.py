"""Sends replies: notices that answer a group's messages, such as the one that says who has acknowledged its alerts.

A reply about a critical alert waits in the queue of its destination, because even in a storm the channel needs to know
who is handling the alert. Only new critical alerts, and critical ones whose acknowledgement has ended, go before the
reply. Any other reply must not delay a notification, so it is not queued, but polls every second until the queue is
empty and the rate has permits to spare.
"""

import asyncio
from collections.abc import Sequence
from copy import replace
from typing import Final
from weakref import WeakValueDictionary

from msgspec import Struct

from amfast.model.notice import Notice
from amfast.model.notification import Notification
from amfast.model.pace import Destination
from amfast.notify.queue.tickets import QueueClaim, Ticket
from amfast.notify.queue.urgency import RESERVES_OF_LAST
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.notices import attempt_notice
from amfast.notify.sending.outbox import Outbox
from amfast.notify.sending.place import claim_of_notice

GIVEN_UP_US: Final = 60_000_000
"""A reply is given up this long after the event that it reports, because by then the channel has moved on."""
CRITICAL_GIVEN_UP_US: Final = 900_000_000
"""The same limit for a reply about a critical alert, which covers three periods of the slowest built-in rate."""
_POLL_S: Final = 1.0
_RETRY_S: Final = 10.0
"""A reply whose attempt has failed is tried again after this time, unless the service names another."""


class Reply(Struct, frozen=True, eq=False):
    """A notice that answers a group's messages in one channel.

    ``notification`` holds the notice's text. It also holds alerts, as the receiver's templates may need them to choose
    the channel.
    """

    delivery: Delivery
    channel: bytes
    notification: Notification
    is_critical: bool


class Replies:
    """Sends the replies to each channel in order, except that those about critical alerts may pass the others."""

    def __init__(self) -> None:
        self._sending: WeakValueDictionary[tuple[bytes, bool], asyncio.Lock] = WeakValueDictionary()
        self._unsent: dict[tuple[bytes, bool], list[Reply]] = {}

    async def send(self, reply: Reply, since_us: int) -> None:
        """Send a reply, or log why it is given up. The time limit for giving up counts from ``since_us``."""
        key = reply.channel, reply.is_critical
        unsent = self._unsent.setdefault(key, [])
        unsent.append(reply)
        try:
            async with self._sending.setdefault(key, asyncio.Lock()):
                # The notice of an earlier reply may have taken this one along.
                trouble = await _keep_trying(unsent, since_us) if reply in unsent else ""
        finally:
            if reply in unsent:
                unsent.remove(reply)
            if not unsent and self._unsent.get(key) is unsent:
                del self._unsent[key]
        if trouble:
            integration = reply.delivery.integration
            name = f"{integration.kind}[{integration.index}]"
            attrs = {"receiver": reply.notification.receiver, "integration": name, "err": trouble}
            reply.delivery.context.log.warning("A notice is given up", extra={"attrs": attrs})


def _joined(replies: Sequence[Reply]) -> Notification:
    """One notice for all waiting replies about critical alerts, or twenty acknowledgements would use up a rate."""
    first = replies[0]
    headlines = [each.notification.notice.headline for each in replies if each.notification.notice]
    if len(headlines) == 1 or not first.is_critical:
        return first.notification
    return replace(first.notification, notice=Notice(headlines[0], headlines[1:]), kept={})


async def _keep_trying(unsent: list[Reply], since_us: int) -> str:
    """Try to send the first of some replies until its time limit, and remove from the list those that have arrived.

    Return why the first was not delivered, or an empty string if it was.
    """
    reply = unsent[0]
    delivery, notification = reply.delivery, reply.notification
    context = delivery.context
    destination = delivery.destination
    if not isinstance(destination, Destination):
        destination = destination(notification)
    until_us = since_us + (CRITICAL_GIVEN_UP_US if reply.is_critical else GIVEN_UP_US)
    trouble = "the channel has had no capacity for it"
    while (left_s := (until_us - context.clock.monotonic_us()) / 1e6) > 0:
        wait_s = _POLL_S
        if reply.is_critical:
            ticket = await _wait_in_queue(context.outbox, destination, since_us, left_s)
        else:
            ticket = Ticket(destination.pace, RESERVES_OF_LAST, QueueClaim(is_reply=True))
            context.outbox.queues.of(destination).try_begin(ticket)
        if ticket.began_us:
            notification = _joined(unsent)
            error = await attempt_notice(context, delivery.integration, destination, ticket, notification)
            if error is None:
                del unsent[: 1 + notification.lines_shown]
                return ""
            trouble = str(error)
            if error.may_have_arrived or not error.retry:
                break
            if error.is_too_many and reply.is_critical and destination.pace.has_pauses:
                # The queue pauses after this 429, so the reply is requeued at once. If it slept instead, other
                # messages would take the permits at the end of the pause.
                continue
            wait_s = error.after_s or _RETRY_S
        await context.clock.sleep(max(min(wait_s, left_s), _POLL_S))
    return trouble


async def _wait_in_queue(outbox: Outbox, destination: Destination, since_us: int, seconds: float) -> Ticket:
    """Wait for a permit for at most some seconds. The ticket has a ``began_us`` if it was granted one."""
    claim = claim_of_notice(since_us, is_reply=True)
    ticket = Ticket(destination.pace._replace(lends_reserve=False), claim=claim)
    queue = outbox.queues.of(destination)
    limit = outbox.queues.traffic.clock.call_later(seconds, lambda: queue.wake(ticket))
    try:
        await queue.wait_for_permit(ticket, 0)
    finally:
        limit.cancel()
    return ticket
