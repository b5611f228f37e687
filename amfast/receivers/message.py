"""Writes the JSON message of a webhook from the stored pieces of its alerts."""

from __future__ import annotations

from io import BytesIO

from amfast._ext.messages.webhook import after_alerts, before_alerts
from amfast.model.news import MessageListing, in_order_of_need
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_BYTES


async def message(notification: Notification, listing: MessageListing, version: str, pause: Pause) -> bytes:
    """Return the message and a newline. It has the status of the whole group, whichever alerts it lists.

    The buffer grows in place and becomes the result, so a large message is in memory only once.
    """
    alerts = listing.alerts
    if notification.needs:
        alerts = alerts.at(in_order_of_need(alerts, notification))
    body = BytesIO()
    body.write(before_alerts(receiver_seen(notification.receiver), bool(notification.group_alerts.firing)))
    writer = alerts.json()
    while not writer.advance(STEP_BYTES):
        body.write(writer.take())
        await pause()
    body.write(writer.take())
    if listing.common_of is not alerts:
        writer = listing.common_of.json()
        while not writer.advance(STEP_BYTES):
            writer.take()
            await pause()
    body.write(after_alerts(writer, notification, len(alerts), version))
    return body.getvalue()
