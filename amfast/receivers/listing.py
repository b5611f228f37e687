"""Chooses the alerts of a JSON message that may have only so many, as with ``max_alerts``."""

from __future__ import annotations

from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.news import MessageListing, Standing, news_in, only, positions_to_keep, uncut
from amfast.model.notification import Notification
from amfast.model.severity import urgency_of
from amfast.receivers.payload import Pause
from amfast.runtime.slices import STEP_ITEMS


async def listing_of(notification: Notification, most: int, pause: Pause) -> MessageListing:
    """Return at most so many alerts in the order of the group, or all of them if ``most`` is 0.

    As in Alertmanager, the common labels are those of the listed alerts. If a worse one fires unlisted, it counts too,
    so that a server which goes by the common severity does not take the group for milder than it is.
    """
    alerts = notification.alerts
    if not most or len(alerts) <= most:
        return uncut(notification)
    notification.is_cut = True
    news = news_in(notification)
    firing = set(alerts.firing)
    hashes = alerts.hashes
    standings = [
        Standing(alert_hash in news, alert_hash in firing, urgency, notification.need_of(alert_hash))
        for alert_hash, urgency in zip(hashes, await _urgencies(alerts, pause), strict=True)
    ]
    positions = positions_to_keep(standings, most)
    listed_hashes = {hashes[position] for position in positions}
    listed = only(alerts, listed_hashes)
    if notification.whole_group is not None:
        return MessageListing(listed, notification.whole_group)
    worse = [
        (standing.urgency, position)
        for position, standing in enumerate(standings)
        if standing.is_firing and standing.urgency < standings[positions[0]].urgency
    ]
    if not worse:
        return MessageListing(listed, listed)
    _, worst_position = min(worse)
    return MessageListing(listed, only(alerts, listed_hashes | {hashes[worst_position]}))


async def _urgencies(alerts: Alerts, pause: Pause) -> list[int]:
    urgencies = alerts.convert(_urgency)
    while not urgencies.advance(STEP_ITEMS):
        await pause()
    return urgencies.objects


def _urgency(labels: Labels, *_rest: object) -> int:
    return urgency_of(labels.get("severity", ""))
