"""Remembers when muted alerts were notified, after the entry of their message has expired.

No repeat renews an entry while its alerts are acknowledged, silenced or inhibited. A node then forgets it, and one that
starts does not take it. Keeping the entry itself would change what is sent when the mute ends, also by Alertmanager.
So this is another entry, which only answers to people read. It lasts a little longer than the mute.
"""

from collections import defaultdict
from contextlib import suppress
from itertools import islice
from typing import Final

from amfast.dispatch.flush import Flush
from amfast.notify.log.formats import READINGS_MAX
from amfast.notify.log.log_keys import Key, key_of_told
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.notify.log.writer import Writer, writer_of

_DIGITS_MAX: Final = 19


def told_before_mute(nflog: NotificationLog, key: Key, now_ns: int) -> dict[Writer, frozenset[int]]:
    """By the node and the time of their last message, the alerts. What a peer has written wrongly is left out."""
    entry = nflog.peek(key_of_told(key))
    if entry is None or entry.expires_at_ns < now_ns:
        return {}
    told = {}
    for name, words in texts_in(entry.receiver_data).items():
        at_ns, _, node = name.partition(" ")
        with suppress(ValueError):
            writer = Writer(node, min(abs(int(at_ns[:_DIGITS_MAX])), entry.timestamp_ns))
            told[writer] = frozenset(int(word[:16], 16) for word in words.split())
    return told


def keep_told(nflog: NotificationLog, key: Key, flush: Flush, *, at_once: bool) -> None:
    """Note the muted alerts of a message that has not been repeated, and keep those that were noted before.

    ``at_once`` does not wait until a repeat is due, for an entry that is about to lose these alerts.
    """
    entry, kept = nflog.peek(key), nflog.peek(key_of_told(key))
    is_old = entry is not None and flush.now_ns - entry.timestamp_ns > flush.repeat_interval_ns
    is_fresh = kept is not None and flush.now_ns < (kept.timestamp_ns + kept.expires_at_ns) // 2
    if not at_once and ((kept is None and not is_old) or (is_fresh and not flush.muted_resolved)):
        return
    before = told_before_mute(nflog, key, flush.now_ns)
    writers = {alert_hash: writer for writer, hashes in before.items() for alert_hash in hashes}
    ended = frozenset(flush.muted_resolved)
    if entry is not None:
        writers |= dict.fromkeys(entry.firing, writer_of(entry))
        ended = ended.union(entry.resolved)
    words: dict[str, list[str]] = defaultdict(list)
    for alert_hash in islice(sorted((writers.keys() & flush.muted) - ended), READINGS_MAX):
        words[f"{writers[alert_hash].at_ns} {writers[alert_hash].name}"].append(f"{alert_hash:x}")
    data = with_texts(b"", {name: " ".join(hashes) for name, hashes in words.items()})
    if (words or before) and not (kept and is_fresh and kept.receiver_data == data):
        nflog.record(key_of_told(key), (), (), flush.repeat_interval_ns + flush.interval_us * 1000, data)
