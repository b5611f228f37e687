"""Leaves what a node still owes to its peers when it stops, as a rollout may replace all nodes and their disks.

A node owes the alerts that wait for their first notification (``missed.py``), and the resolutions of notified alerts
that are muted (``pending_resolved.py``). It writes one entry of the log for each integration, since it has no time to
gossip one for each group. The hashes stand in the entry's data, because its lists would say that alerts fire or have
ended.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.notify.log.entries import resolved_in
from amfast.notify.log.log_keys import Key, key_of_lost, key_of_owed
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.notify.pending_resolved import PendingResolved, to_be_reminded_of

_KEPT_NS: Final = 3600 * 10**9
_DIGITS_MAX: Final = 20


def hand_over(nflog: NotificationLog) -> None:
    """At a stop: write the entries."""
    owed: dict[Key, dict[str, set[int]]] = defaultdict(lambda: defaultdict(set))
    for name, debts in _debts(nflog).items():
        for key, hashes in debts.items():
            owed[key_of_owed(key)][name].update(hashes)
    for key, by_name in owed.items():
        texts = {name: " ".join(map(str, sorted(hashes))) for name, hashes in by_name.items()}
        nflog.record(key, (), (), _KEPT_NS, with_texts(b"", texts))


def take_handed_over(nflog: NotificationLog, key: Key, flush: Flush, unmuted: Alerts) -> None:
    """At a group's first flush: owe what a node has owed for its alerts when it stopped."""
    if (handed_over := nflog.peek(key_of_owed(key))) is None:
        return
    stopped_ns = handed_over.timestamp_ns
    alerts = flush.muted_among or unmuted
    for entry in nflog.peek(key), nflog.peek(key_of_lost(key)):
        if entry is not None and entry.timestamp_ns > stopped_ns:
            return  # Another node has dealt with the group since.
    entry = nflog.peek(key)
    # The list is of all groups of the integration, and this one may have sent a resolution that another still owes.
    unresolved = frozenset(alerts.hashes).difference(resolved_in(entry))
    for name, debts in _debts(nflog).items():
        is_unannounced = debts is nflog.unannounced
        candidates = to_be_reminded_of(flush, unmuted, entry) if is_unannounced else unresolved
        listed = only(alerts, _hashes_in(handed_over.receiver_data, name).intersection(candidates))
        starts = zip(listed.hashes, listed, strict=True)
        owed = [alert_hash for alert_hash, alert in starts if alert.starts_at.ns < stopped_ns]
        debts.keep(key, debts.of(key).union(owed), flush.next_us)


def _debts(nflog: NotificationLog) -> Mapping[str, PendingResolved]:
    return {"unannounced": nflog.unannounced, "pending": nflog.pending_resolved}


@lru_cache(maxsize=16)
def _hashes_in(data: bytes, name: str) -> frozenset[int]:
    """One list of a hand-over, which all groups of an integration read."""
    words = texts_in(data).get(name, "").split()
    return frozenset(int(word) for word in words if word.isdecimal() and len(word) <= _DIGITS_MAX)
