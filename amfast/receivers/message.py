"""Writes the JSON message of a webhook from the stored pieces of its alerts."""

from __future__ import annotations

from collections.abc import Sequence

from amfast._ext.messages.webhook import webhook_message
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_BYTES


async def message(
    notification: Notification, included: Alerts, firing: Sequence[int], version: str, pause: Pause
) -> bytes:
    """Return the message and a newline. It lists the ``included`` alerts, and is firing unless ``firing`` is empty."""
    writer = included.json()
    while not writer.go_on(STEP_BYTES):
        await pause()
    receiver = receiver_seen(notification.receiver)
    return webhook_message(writer, notification, receiver, len(included), bool(firing), version)
