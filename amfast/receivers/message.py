"""Writes the JSON message of a webhook from the stored pieces of its alerts."""

from collections.abc import Iterator
from functools import partial
from typing import Final

from amfast._ext.messages.webhook import after_alerts, before_alerts
from amfast.client.body import Body, StreamedBody
from amfast.memory import HELD_LINE
from amfast.memory.messages import MessageTurns
from amfast.model.flush_alerts import Alerts
from amfast.model.news import MessageListing, in_order_of_need
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_BYTES

WHOLE_BYTES_MAX: Final = 1 << 20
"""A message that is larger, or lacks the memory, is never held whole. It is measured, and written again to be sent."""


async def message(
    notification: Notification,
    listing: MessageListing,
    version: str,
    pause: Pause,
    turns: MessageTurns | None,
) -> Body:
    """Return the message and a newline. It has the status of the whole group, whichever alerts it lists."""
    alerts = listing.alerts
    if notification.needs:
        alerts = alerts.at(in_order_of_need(alerts, notification))
    before = before_alerts(receiver_seen(notification.receiver), bool(notification.group_alerts.firing))
    chunks = []
    length = 0
    whole_bytes_max = WHOLE_BYTES_MAX
    writer = alerts.json()
    while True:
        is_done = writer.advance(STEP_BYTES)
        chunk = writer.take()
        length += len(chunk)
        if length <= whole_bytes_max:
            chunks.append(chunk)
        else:
            chunks.clear()
        if is_done:
            break
        if turns is not None and length <= whole_bytes_max:
            whole_bytes_max = min(whole_bytes_max, turns.budget.affordable_bytes(HELD_LINE))
        await pause()
    if listing.common_of is not alerts:
        writer = listing.common_of.json()
        while not writer.advance(STEP_BYTES):
            writer.take()
            await pause()
    after = after_alerts(writer, notification, len(alerts), version)
    if length <= whole_bytes_max:
        return b"".join((before, *chunks, after))
    return StreamedBody(len(before) + length + len(after), partial(_written, before, alerts, after))


def _written(before: bytes, alerts: Alerts, after: bytes) -> Iterator[bytes]:
    yield before
    writer = alerts.json()
    while not writer.advance(STEP_BYTES):
        yield writer.take()
    yield writer.take() + after
