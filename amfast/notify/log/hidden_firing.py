"""Keeps the firing alerts of a log entry from Go members, to which they are silenced.

Say db1 is acknowledged and db2 recovers. A Go member sees no alert that fires, and notifies the group as resolved. An
amfast member corrects that. If its entry listed db1 as firing, Go would say "resolved" again at each flush, for as long
as Prometheus repeats the resolution. So files and peers get that entry with its firing alerts in the receiver data,
and amfast members put them back.
"""

from __future__ import annotations

from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.notify.log.writer import writer_of

_NAME: Final = "amfast.firing"
_MARK: Final = _NAME.encode()
_HASH_END: Final = 1 << 64
_DIGITS_MAX: Final = 20


def hidden(entry: EntryFields) -> EntryFields:
    """The entry as Go members are to see it."""
    texts = {**texts_in(entry.receiver_data), _NAME: " ".join(map(str, entry.firing))}
    return entry._replace(firing=(), receiver_data=with_texts(entry.receiver_data, texts))


def revealed(entry: EntryFields) -> EntryFields:
    """The entry as its writer meant it. Go copies receiver data into its own entries, where the list means nothing."""
    if _MARK not in entry.receiver_data:
        return entry
    texts = texts_in(entry.receiver_data)
    words = texts.pop(_NAME, "").split()
    entry = entry._replace(receiver_data=with_texts(entry.receiver_data, texts))
    if entry.firing or not writer_of(entry).name:
        return entry
    hashes = (int(word) for word in words if word.isdecimal() and len(word) <= _DIGITS_MAX)
    return entry._replace(firing=tuple(sorted(alert_hash for alert_hash in hashes if alert_hash < _HASH_END)))
