"""The JSON that tells a webhook of alerts, made of stored pieces."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from amfast._ext.messages.webhook import webhook_message
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.payload import Pause

_BYTES_A_STEP: Final = 128 << 10
"""Of a message, before others may go on: a fraction of a millisecond."""


async def message(
    notification: Notification, told: Alerts, firing: Sequence[int], version: str, pause: Pause
) -> bytes:
    """The object, and a newline. ``told`` are the alerts that there is room for, and any ``firing`` make its status."""
    written = told.json()
    while not written.go_on(_BYTES_A_STEP):
        await pause()
    receiver = receiver_seen(notification.receiver)
    return webhook_message(written, notification, receiver, len(told), bool(firing), version)
