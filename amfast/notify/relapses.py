"""Finds *relapses*: alerts that fire again after an integration has got them as resolved.

Deduplication notifies a relapse like any alert that the log lacks. But an acknowledgement, a ``min_age`` or the rule of
a fallback would hold it back, and leave "resolved" as the last word. So these three ask when it was sent as resolved.

The next message replaces a group's entry in the notification log, so each node saves the replaced ones
(``recoveries.py``). An acknowledgement may outlast all nodes, so the recoveries of its alerts are also in a second
entry, which Alertmanager carries along.
"""

from __future__ import annotations

from itertools import islice
from typing import Final

from amfast.dispatch.flush import Acknowledged
from amfast.model.news import only
from amfast.notify.ages import KEPT_NS, READINGS_MAX, Reading, read_readings, write_readings
from amfast.notify.dedup import Due
from amfast.notify.nflog import NotificationLog
from amfast.notify.pending_resolved import Key

RECOVERED: Final = " (recovered)"


def key_of_recoveries(key: Key) -> Key:
    """The key under which the log has when acknowledged alerts were sent as resolved, in the form of readings."""
    return key[0], key[1] + RECOVERED, key[2], key[3]


def recovered_ns(nflog: NotificationLog, key: Key, firing: frozenset[int]) -> dict[int, int]:
    """When an integration last got each of these alerts as resolved, unless it has got it as firing since."""
    entry, saved = nflog.peek(key), read_readings(nflog, key_of_recoveries(key))
    unknown = firing.difference(() if entry is None else entry.firing, nflog.omitted(key))
    times_ns = {alert_hash: saved[alert_hash].at_ns for alert_hash in unknown.intersection(saved)}
    latest = () if entry is None else [(entry.timestamp_ns, entry.resolved)]
    for at_ns, resolved in (*nflog.recoveries.get(key, ()), *latest):
        for alert_hash in unknown.intersection(resolved):
            times_ns[alert_hash] = max(at_ns, times_ns.get(alert_hash, 0))
    return times_ns


def relapsed(
    nflog: NotificationLog, key: Key, acknowledged: Acknowledged, *, is_first: bool
) -> frozenset[int]:
    """The acknowledged alerts that fire, although the integration's last message had them as resolved.

    Only a receiver that ``is_first`` to be notified gets every incident. A lead and a fallback are owed no relapse of
    an earlier one.
    """
    owed = owed_to_fallback(nflog, key, acknowledged) | overlooked(nflog, key, acknowledged)
    sent_ns = recovered_ns(nflog, key, acknowledged.firing)
    if is_first or not sent_ns:
        return owed.union(sent_ns)
    alerts = only(acknowledged.among, frozenset(sent_ns))
    incidents = zip(alerts.hashes, alerts.incidents_ns(0, len(alerts)), strict=True)
    return owed.union(alert_hash for alert_hash, began_ns in incidents if began_ns <= sent_ns[alert_hash])


def owed_to_fallback(nflog: NotificationLog, key: Key, acknowledged: Acknowledged) -> frozenset[int]:
    """The relapses that a failing receiver has not got, and of which its fallback does not know either."""
    entry, owed = nflog.peek(key), acknowledged.owed & acknowledged.firing
    return owed.difference(() if entry is None else entry.firing, nflog.omitted(key))


def overlooked(nflog: NotificationLog, key: Key, acknowledged: Acknowledged) -> frozenset[int]:
    """The acknowledged alerts that fire on, although a Go member has just called their whole group resolved.

    To Go they are merely silenced. See ``hidden_firing.py`` for the entry of the message that corrects this.
    """
    entry = nflog.peek(key)
    if entry is None or entry.firing or not nflog.is_of_go_member(entry):
        return frozenset()
    return acknowledged.firing & nflog.omitted(key)


def note_recoveries(nflog: NotificationLog, due: Due, acknowledged: Acknowledged, now_ns: int) -> None:
    """After a notification: remember when its acknowledged alerts were sent as resolved."""
    if recovered := acknowledged.hashes.intersection(due.resolved).difference(due.known_resolved()):
        key = key_of_recoveries(due.key)
        readings = dict.fromkeys(recovered, Reading(now_ns))
        for alert_hash, reading in read_readings(nflog, key).items():
            if reading.at_ns > now_ns - KEPT_NS:
                readings.setdefault(alert_hash, reading)
        write_readings(nflog, key, dict(islice(readings.items(), READINGS_MAX)))
