"""Finds *relapses*: alerts that fire again after an integration has got them as resolved.

Deduplication notifies a relapse like any alert that the log lacks. But an acknowledgement, a ``min_age`` or the rule of
a fallback would hold it back, and leave "resolved" as the last word. So these three ask when it was sent as resolved.

The next message replaces a group's entry in the notification log, so each node saves the replaced ones
(``recoveries.py``). An acknowledgement may outlast all nodes, so the recoveries of its alerts are also in a second
entry, which Alertmanager carries along. A *recovery* is a resolution that was notified. That entry borrows the
format of the *readings* of ``ages.py``, and uses only their time.

An integration without ``send_resolved`` has no relapses of its own. But its fallback may have got an alert as firing
during an outage, and later as resolved. That is then the latest word that people have, so the integration gets the
next relapse, once. If the fallback got it instead, it would be owed the next resolution, and so on without end.

A resolution may also arrive although its attempt fails, as when a gateway gives up waiting for the answer. The group's
entry then still has the alert as firing. So the second entry notes the end, and a relapse is notified all the same.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import islice
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Acknowledged, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.notify.dedup import Due
from amfast.notify.log.entries import firing_in
from amfast.notify.log.log_keys import Key, key_of_corrections, key_of_recoveries
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.partial import last_partial
from amfast.notify.view.ages import KEPT_NS, READINGS_MAX, Reading, read_readings, write_readings

_READING_STEP_NS: Final = 1_000_000


def recovered_ns(nflog: NotificationLog, key: Key, firing: frozenset[int]) -> dict[int, int]:
    """When an integration last got each of these alerts as resolved, unless it has got it as firing since."""
    entry = nflog.peek(key)
    saved = read_readings(nflog, key_of_recoveries(key))
    unknown = firing.difference(firing_in(entry), nflog.omitted(key))
    times_ns = {alert_hash: saved[alert_hash].at_ns for alert_hash in unknown.intersection(saved)}
    latest = () if entry is None else [(entry.timestamp_ns, entry.resolved)]
    for at_ns, resolved in (*nflog.recoveries.get(key, ()), *latest):
        for alert_hash in unknown.intersection(resolved):
            times_ns[alert_hash] = max(at_ns, times_ns.get(alert_hash, 0))
    return times_ns


def ends_among_sent(alerts: Alerts, sent_ns: Mapping[int, int]) -> frozenset[int]:
    """The resolved alerts that have not fired since they were sent as resolved, at the times in ``sent_ns``."""
    if not sent_ns:
        return frozenset()
    sent = only(alerts, frozenset(sent_ns))
    ends = zip(sent.hashes, sent, strict=True)
    return frozenset(alert_hash for alert_hash, alert in ends if alert.ends_at_ns < sent_ns[alert_hash])


def relapsed(
    nflog: NotificationLog, key: Key, acknowledged: Acknowledged, *, is_first: bool
) -> frozenset[int]:
    """The acknowledged alerts that fire, although the integration's last message may have had them as resolved.

    A receiver ``is_first`` if it has no ``min_age`` and is not notified as a fallback. For the others, a resolution
    counts only if it was sent during the alert's present incident.
    """
    owed = owed_to_fallback(nflog, key, acknowledged) | overlooked(nflog, key, acknowledged)
    if (entry := nflog.peek(key)) is not None:
        owed |= acknowledged.firing & unlogged_ends(nflog, entry)
    if (partial := last_partial(nflog, key)) is not None:
        owed |= acknowledged.firing.intersection(partial.sent.resolved)
    sent_ns = recovered_ns(nflog, key, acknowledged.firing)
    if is_first:
        return owed.union(sent_ns)
    return owed.union(of_present_incidents(acknowledged, sent_ns))


def of_present_incidents(acknowledged: Acknowledged, sent_ns: Mapping[int, int]) -> list[int]:
    """Those of these acknowledged alerts whose incidents had begun when they were sent as resolved."""
    if not sent_ns:
        return []
    alerts = only(acknowledged.among, frozenset(sent_ns))
    incidents = zip(alerts.hashes, alerts.incidents_ns(0, len(alerts)), strict=True)
    return [alert_hash for alert_hash, began_ns in incidents if began_ns <= sent_ns[alert_hash]]


def to_correct(
    nflog: NotificationLog, key: Key, fallback_keys: Iterable[Key], firing: frozenset[int]
) -> dict[int, int]:
    """When the fallback got each of these alerts as resolved, unless the integration has got it as firing since."""
    sent_ns: dict[int, int] = {}
    for fallback_key in fallback_keys:
        for alert_hash, at_ns in recovered_ns(nflog, fallback_key, firing).items():
            sent_ns[alert_hash] = max(at_ns, sent_ns.get(alert_hash, 0))
    if not sent_ns:
        return sent_ns
    corrections = read_readings(nflog, key_of_corrections(key))
    paged_ns = {alert_hash: reading.at_ns for alert_hash, reading in corrections.items()}
    if (entry := nflog.peek(key)) is not None:
        for alert_hash in sent_ns.keys() & entry.firing:
            paged_ns[alert_hash] = max(entry.timestamp_ns, paged_ns.get(alert_hash, 0))
    return {alert_hash: at_ns for alert_hash, at_ns in sent_ns.items() if at_ns > paged_ns.get(alert_hash, 0)}


def note_corrections(nflog: NotificationLog, key: Key, sent_ns: Mapping[int, int], now_ns: int) -> None:
    """After a notification: remember what :func:`to_correct` has found, as the entry forgets alerts when they end."""
    # A reading has whole milliseconds, and must not be earlier than the resolution.
    readings = {alert_hash: Reading(at_ns + _READING_STEP_NS) for alert_hash, at_ns in sent_ns.items()}
    _add_readings(nflog, key_of_corrections(key), readings, now_ns)


def owed_to_fallback(nflog: NotificationLog, key: Key, acknowledged: Acknowledged) -> frozenset[int]:
    """The relapses that a failing receiver has not got, and of which its fallback does not know either."""
    entry = nflog.peek(key)
    owed = acknowledged.owed & acknowledged.firing
    return owed.difference(firing_in(entry), nflog.omitted(key))


def overlooked(nflog: NotificationLog, key: Key, acknowledged: Acknowledged) -> frozenset[int]:
    """The acknowledged alerts that fire on, although a Go member has just called their whole group resolved.

    To Go they are merely silenced. See ``hidden_firing.py`` for the entry of the message that corrects this.
    """
    entry = nflog.peek(key)
    if entry is None or entry.firing or not nflog.is_of_go_member(entry):
        return frozenset()
    return acknowledged.firing & nflog.omitted(key)


def note_unsent_ends(nflog: NotificationLog, entry: EntryFields, flush: Flush, firing: Iterable[int]) -> None:
    """Without ``send_resolved``: remember that the others of an entry have ended, if only acknowledged alerts fire.

    To Alertmanager those are silenced. It clears the entry then, and so it notifies the next outage of the others.
    """
    if flush.acknowledged is not None and flush.acknowledged.hashes.issuperset(firing):
        ended = frozenset(entry.firing) - flush.acknowledged.hashes - unlogged_ends(nflog, entry)
        reading = Reading(max(flush.now_ns, entry.timestamp_ns) + _READING_STEP_NS)
        _add_readings(nflog, key_of_recoveries(entry[:4]), dict.fromkeys(ended, reading), flush.now_ns)


def note_unconfirmed_ends(nflog: NotificationLog, due: Due, now_ns: int) -> None:
    """After a failed attempt that may have arrived: remember which alerts of the entry it has called resolved."""
    if (entry := due.entry) is None or not due.resolved:
        return
    noted = unlogged_ends(nflog, entry)
    if (ended := noted | frozenset(entry.firing).intersection(due.resolved)) != noted:
        # The time is that of the entry, so that the next one is later whichever node's clock it has.
        reading = Reading(entry.timestamp_ns + _READING_STEP_NS)
        _add_readings(nflog, key_of_recoveries(due.key), dict.fromkeys(ended, reading), now_ns)


def unlogged_ends(nflog: NotificationLog, entry: EntryFields) -> frozenset[int]:
    """The alerts that an entry has as firing, although an unsent or unconfirmed end has been noted since."""
    if not (readings := read_readings(nflog, key_of_recoveries(entry[:4]))):
        return frozenset()
    later = frozenset(
        alert_hash for alert_hash, reading in readings.items() if reading.at_ns > entry.timestamp_ns
    )
    return later.intersection(entry.firing) if later else later


def note_recoveries(nflog: NotificationLog, due: Due, acknowledged: Acknowledged, now_ns: int) -> None:
    """After a notification: remember when its acknowledged alerts were sent as resolved."""
    recovered = acknowledged.hashes.intersection(due.resolved).difference(due.known_resolved())
    _add_readings(nflog, key_of_recoveries(due.key), dict.fromkeys(recovered, Reading(now_ns)), now_ns)


def _add_readings(nflog: NotificationLog, key: Key, readings: dict[int, Reading], now_ns: int) -> None:
    if readings:
        for alert_hash, reading in read_readings(nflog, key).items():
            if reading.at_ns > now_ns - KEPT_NS:
                readings.setdefault(alert_hash, reading)
        write_readings(nflog, key, dict(islice(readings.items(), READINGS_MAX)))
