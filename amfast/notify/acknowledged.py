"""Keeps acknowledged alerts in the notifications of an integration that knows of them.

An acknowledged alert is no reason to notify, except by its resolution. But the receiver must not take a group for
resolved while somebody works on one of its alerts, as it would if the alert were merely silenced.

Nor must it take an alert for resolved that has *relapsed*: one that it got as resolved, and that fires again. The
next message replaces a group's entry in the notification log, so each node remembers recoveries (``recoveries.py``).
Those of acknowledged alerts are also in a second entry, which outlives the node. Alertmanager carries that along.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice

from amfast.dispatch.flush import Acknowledged, Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.ages import KEPT_NS, READINGS_MAX, Reading, read_readings, write_readings
from amfast.notify.dedup import Due
from amfast.notify.nflog import NotificationLog
from amfast.notify.pending_resolved import Key


def with_acknowledged(alerts: Alerts, acknowledged: Acknowledged, notified: Iterable[int]) -> Alerts:
    """Add the acknowledged alerts that were notified as firing to those that have passed the stages."""
    known = acknowledged.hashes.intersection(notified)
    if not known:
        return alerts
    kept, among = known.union(alerts.hashes), acknowledged.among
    return among.without([position for position, one in enumerate(among.hashes) if one not in kept])


def repeat_after_ns(flush: Flush) -> int:
    """The age from which a notification is repeated. One that is older than the end of an acknowledgement is."""
    ends_ns = {} if flush.acknowledged is None else flush.acknowledged.ends_ns
    # An alert that a later stage has dropped is no reason to repeat the others.
    ended_ns = max(map(ends_ns.__getitem__, ends_ns.keys() - flush.muted), default=0) if ends_ns else 0
    return min(flush.repeat_interval_ns, flush.now_ns - ended_ns) if ended_ns else flush.repeat_interval_ns


def key_of_recoveries(key: Key) -> Key:
    """The key under which the log has when acknowledged alerts were sent as resolved, in the form of readings."""
    return key[0], f"{key[1]} (recovered)", key[2], key[3]


def relapsed(nflog: NotificationLog, key: Key, acknowledged: Acknowledged) -> frozenset[int]:
    """The acknowledged alerts that fire, although the integration's last message had them as resolved."""
    entry, firing, began_ns = nflog.peek(key), acknowledged.firing, acknowledged.began_ns
    recoveries = [
        *nflog.recoveries.get(key, ()),
        *(() if entry is None else [(entry.timestamp_ns, entry.resolved)]),
    ]
    saved = read_readings(nflog, key_of_recoveries(key))
    recoveries += [(saved[alert_hash].at_ns, (alert_hash,)) for alert_hash in firing.intersection(saved)]
    hashes = set(acknowledged.owed & firing)
    for at_ns, resolved in recoveries:
        hashes.update(
            alert_hash for alert_hash in firing.intersection(resolved) if began_ns.get(alert_hash, 0) <= at_ns
        )
    if hashes:
        hashes.difference_update(() if entry is None else entry.firing, nflog.omitted(key))
    return frozenset(hashes)


def note_recoveries(nflog: NotificationLog, due: Due, acknowledged: Acknowledged, now_ns: int) -> None:
    """After a notification: remember when its acknowledged alerts were sent as resolved."""
    if recovered := acknowledged.hashes.intersection(due.resolved).difference(due.known_resolved()):
        key = key_of_recoveries(due.key)
        readings = dict.fromkeys(recovered, Reading(now_ns))
        for alert_hash, reading in read_readings(nflog, key).items():
            if reading.at_ns > now_ns - KEPT_NS:
                readings.setdefault(alert_hash, reading)
        write_readings(nflog, key, dict(islice(readings.items(), READINGS_MAX)))
