"""Writes the JSON message of a webhook from the stored pieces of its alerts."""

from __future__ import annotations

from collections import defaultdict

from amfast._ext.messages.webhook import webhook_message
from amfast.model.flush_alerts import Alerts, AlertsJson
from amfast.model.named_tuple import NamedTuple
from amfast.model.news import MessageListing, only, order_in_list
from amfast.model.notification import Need, Notification, receiver_seen
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_BYTES


class _JsonPieces(NamedTuple):
    """The JSON of some alerts, beside that of what all alerts of their group have in common."""

    alerts: bytes
    common_labels: bytes
    common_annotations: bytes


async def message(notification: Notification, listing: MessageListing, version: str, pause: Pause) -> bytes:
    """Return the message and a newline. It has the status of the whole group, whichever alerts it lists."""
    written: AlertsJson | _JsonPieces = await _json_of(listing.alerts, pause)
    if notification.needs:
        in_order = await _in_order_of_need(listing.alerts, notification, pause)
        written = _JsonPieces(in_order, written.common_labels, written.common_annotations)
    if listing.common_of is not listing.alerts:
        common = await _json_of(listing.common_of, pause)
        written = _JsonPieces(written.alerts, common.common_labels, common.common_annotations)
    receiver = receiver_seen(notification.receiver)
    is_firing = bool(notification.group_alerts.firing)
    return webhook_message(written, notification, receiver, len(listing.alerts), is_firing, version)


async def _in_order_of_need(alerts: Alerts, notification: Notification, pause: Pause) -> bytes:
    firing = frozenset(alerts.firing)
    by_rank: dict[Need, set[int]] = defaultdict(set)
    for alert_hash in alerts.hashes:
        rank = order_in_list(notification.need_of(alert_hash), is_firing=alert_hash in firing)
        by_rank[rank].add(alert_hash)
    parts = (only(alerts, by_rank[rank]) for rank in sorted(by_rank))
    return b",".join([(await _json_of(part, pause)).alerts for part in parts])


async def _json_of(alerts: Alerts, pause: Pause) -> AlertsJson:
    writer = alerts.json()
    while not writer.advance(STEP_BYTES):
        await pause()
    return writer
