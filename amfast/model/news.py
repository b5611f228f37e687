"""Tells the news in a notification from what its receiver knows already.

An alert is news if the receiver's last message did not have it with its present status. If that message had ``a`` and
``b`` as firing, and now ``a`` fires, ``b`` has resolved and ``c`` has begun, then ``b`` and ``c`` are news. They are
why the message is sent, so whatever leaves alerts out keeps them longest. In a first message every alert is news, and
in a repeat none is.
"""

from __future__ import annotations

from collections.abc import Container

from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification


def news_in(notification: Notification) -> set[int]:
    """The hashes of the alerts that are news."""
    alerts = notification.alerts
    newly_firing = set(alerts.firing).difference(notification.known_firing)
    return newly_firing | set(alerts.resolved).difference(notification.known_resolved)


def news_first(notification: Notification, most: int) -> Alerts:
    """At most so many alerts, in the order of the group. News is chosen first, and firing before resolved."""
    alerts = notification.alerts
    if len(alerts) <= most:
        return alerts
    news = news_in(notification)
    ranked = sorted((*alerts.firing, *alerts.resolved), key=lambda alert_hash: alert_hash not in news)
    return only(alerts, set(ranked[:most]))


def only(alerts: Alerts, hashes: Container[int]) -> Alerts:
    """The alerts that have one of the hashes."""
    others = [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash not in hashes]
    return alerts.without(others)


def news_counted(notification: Notification) -> str:
    """Words such as ``1 new, 2 resolved, 58 still firing``. They are empty for a first message and for a repeat."""
    news = news_in(notification)
    if not (news and notification.known_firing):
        return ""
    firing = notification.group_alerts.firing
    new = len(news.intersection(firing))
    counts = {"new": new, "resolved": len(news) - new, "still firing": len(firing) - new}
    return ", ".join(f"{count} {what}" for what, count in counts.items() if count)
