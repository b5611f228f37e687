"""Writes the JSON message of a webhook from the stored pieces of its alerts."""

from __future__ import annotations

from typing import NamedTuple

from amfast._ext.messages.webhook import webhook_message
from amfast.model.flush_alerts import Alerts, AlertsJson
from amfast.model.news import Listing, only
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_BYTES


class _Pieces(NamedTuple):
    """The JSON of some alerts, beside that of what all alerts of their group have in common."""

    alerts: bytes
    common_labels: bytes
    common_annotations: bytes


async def message(notification: Notification, listing: Listing, version: str, pause: Pause) -> bytes:
    """Return the message and a newline. It has the status of the whole group, whichever alerts it lists."""
    written: AlertsJson | _Pieces = await _json_of(listing.alerts, pause)
    if notification.acknowledged:
        in_order = await _unacknowledged_first(listing.alerts, notification.acknowledged, pause)
        written = _Pieces(in_order, written.common_labels, written.common_annotations)
    if listing.common_of is not listing.alerts:
        common = await _json_of(listing.common_of, pause)
        written = _Pieces(written.alerts, common.common_labels, common.common_annotations)
    receiver, is_firing = receiver_seen(notification.receiver), bool(notification.group_alerts.firing)
    return webhook_message(written, notification, receiver, len(listing.alerts), is_firing, version)


async def _unacknowledged_first(alerts: Alerts, acknowledged: frozenset[int], pause: Pause) -> bytes:
    """The JSON of the alerts, beginning with those that fire and on which nobody works."""
    leading = frozenset(alerts.firing) - acknowledged
    parts = only(alerts, leading), only(alerts, frozenset(alerts.hashes) - leading)
    return b",".join([(await _json_of(part, pause)).alerts for part in parts if part])


async def _json_of(alerts: Alerts, pause: Pause) -> AlertsJson:
    writer = alerts.json()
    while not writer.go_on(STEP_BYTES):
        await pause()
    return writer
