"""Keeps acknowledged alerts in the notifications of an integration that knows of them.

An acknowledged alert is no reason to notify, except by its resolution. But the receiver must not take a group for
resolved while somebody works on one of its alerts, as it would if the alert were merely silenced.
"""

from __future__ import annotations

from collections.abc import Iterable

from amfast.dispatch.flush import Acknowledged, Flush
from amfast.model.flush_alerts import Alerts


def with_acknowledged(alerts: Alerts, acknowledged: Acknowledged, notified: Iterable[int]) -> Alerts:
    """Add the acknowledged alerts that were notified as firing to those that have passed the stages."""
    notified_hashes = acknowledged.hashes.intersection(notified)
    if not notified_hashes:
        return alerts
    listed = notified_hashes.union(alerts.hashes)
    among = acknowledged.among
    return among.without(
        [position for position, alert_hash in enumerate(among.hashes) if alert_hash not in listed]
    )


def reminders(flush: Flush, notified_ns: int) -> frozenset[int]:
    """The firing alerts whose acknowledgement has ended since a time. Nobody works on them, so they are news again."""
    ends_ns = {} if flush.acknowledged is None else flush.acknowledged.ends_ns
    ended = frozenset(alert_hash for alert_hash, ended_ns in ends_ns.items() if ended_ns > notified_ns)
    return ended.difference(flush.muted) if ended else ended
