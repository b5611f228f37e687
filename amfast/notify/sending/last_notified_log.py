"""Remembers when muted alerts were notified, after the entry of their message has expired.

No repeat renews an entry while its alerts are acknowledged, silenced or inhibited. A node then forgets the entry, and a
starting node does not accept it. Keeping the entry itself would change what is sent when the mute ends, also by
Alertmanager. So the times are a separate fact, which only explain and the web UI read. The fact lasts a little longer
than the mute.
"""

from typing import Final

from amfast.notify.decision.case import View
from amfast.notify.log.facts import ByAlert, Facts, by_alert
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.writer import Writer, writer_of

LAST_NOTIFIED: Final = Facts("last notified", ByAlert[Writer])


def notified_before_mute(nflog: NotificationLog, key: Key, now_ns: int) -> dict[Writer, frozenset[int]]:
    """The muted alerts, by the node and the time of their last notification."""
    fact = LAST_NOTIFIED.get(nflog, key)
    if fact is None or fact.entry.expires_at_ns < now_ns:
        return {}
    return {
        Writer(node, min(abs(at_ns), fact.entry.timestamp_ns)): frozenset(hashes)
        for (node, at_ns), hashes in fact.value.rows
    }


def keep_last_notified(nflog: NotificationLog, key: Key, view: View, *, force: bool) -> None:
    """Note the muted alerts of a message that has not been repeated, and keep those that were noted before.

    ``force`` does not wait until a repeat is due, for an entry that is about to lose these alerts.
    """
    flush = view.flush
    entry, kept = nflog.peek(key), LAST_NOTIFIED.get(nflog, key)
    is_old = entry is not None and flush.now_ns - entry.timestamp_ns > flush.repeat_interval_ns
    is_fresh = kept is not None and not kept.needs_renewal(flush.now_ns)
    if not force and ((kept is None and not is_old) or (is_fresh and not view.muted_resolved)):
        return
    before = notified_before_mute(nflog, key, flush.now_ns)
    writers = {alert_hash: writer for writer, hashes in before.items() for alert_hash in hashes}
    ended = frozenset(view.muted_resolved)
    if entry is not None:
        writers |= dict.fromkeys(entry.firing, writer_of(entry))
        ended = ended.union(entry.resolved)
    notified = by_alert((muted, writers[muted]) for muted in sorted((writers.keys() & view.muted) - ended))
    if (notified.rows or before) and not (kept and is_fresh and kept.value == notified):
        LAST_NOTIFIED.put(nflog, key, notified, 2 * (flush.repeat_interval_ns + flush.interval_us * 1000))
