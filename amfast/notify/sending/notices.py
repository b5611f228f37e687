"""Sends a notice (``model/notice.py``) with a permit of its destination.

A notice counts against the rate like any message. But it is not a group's notification, so it changes no group's entry
in the notification log. If it fails, the destination does not count as down, and no fallback is notified.
"""

import asyncio
from typing import Final

from amfast.events import NoticeAttempted
from amfast.model.errors import drop_frames
from amfast.model.notification import ANSWER_S, Integration, Notification, NotifyError
from amfast.model.pace import Destination
from amfast.notify.queue.tickets import Ticket
from amfast.notify.sending.delivery_context import DeliveryContext

_ANSWER_S: Final = 10.0
"""The timeout of a notice. The messages that the notice is to replace are held back meanwhile."""


async def attempt_notice(
    context: DeliveryContext,
    integration: Integration,
    destination: Destination,
    ticket: Ticket,
    notification: Notification,
) -> NotifyError | None:
    """Make one attempt to send a notice, with a ticket that has its permit. Return the error, or None on success.

    The notification has the notice, and the alerts by which templates choose the channel.
    """
    outbox = context.outbox
    queue = outbox.queues.of(destination)
    failure: NotifyError | None = NotifyError("no answer", retry=True, is_unanswered=True)
    ANSWER_S.set(_ANSWER_S)
    try:
        if destination.shared or queue.rates(destination.pace):
            await outbox.queues.report_attempt(destination)
        async with asyncio.timeout(_ANSWER_S):
            await integration.notify(notification)
        failure = None
    except NotifyError as error:
        drop_frames(error)
        failure = error
    except TimeoutError:
        pass
    finally:
        if failure is None:
            queue.on_delivered(ticket)
        else:
            queue.end(ticket, is_counted=failure.is_unanswered)
            if failure.is_unanswered:
                queue.confirm(ticket)  # The notice may have arrived, and no retry will reuse its permit.
            if failure.is_too_many:
                queue.on_failed(failure, ticket)
        outbox.queues.report_use(destination, is_delivered=failure is None and not ticket.claim.is_reply)
    _record(context, integration, notification, failure)
    return failure


def _record(
    context: DeliveryContext,
    integration: Integration,
    notification: Notification,
    failure: NotifyError | None,
) -> None:
    """Put an attempt into the metrics, the history and, if it has failed, the node's log."""
    kind, index, receiver = integration.kind, integration.index, notification.receiver
    error = "" if failure is None else str(failure)
    context.counts.notices[kind, "delivered" if failure is None else "failed"] += 1
    if failure is not None:
        attrs = {"receiver": receiver, "integration": f"{kind}[{index}]", "err": error}
        context.log.warning("A notice has failed", extra={"attrs": attrs})
    if (keep := context.recording.to_history) is not None and (notice := notification.notice) is not None:
        is_in_doubt = failure is not None and failure.may_have_arrived
        keep(NoticeAttempted(receiver, kind, index, notice, notification.lines_shown, error, is_in_doubt))
