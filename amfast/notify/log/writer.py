"""Names the node that wrote an entry of the notification log, in a field that Alertmanager does not know.

Alertmanager passes the field on with the entry, and leaves it out of the next entry that it writes itself. It would
copy receiver data into that one, and the name would then be wrong.
"""

from functools import lru_cache
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields, decode_part, encode_part

_TAG: Final = b"\xca\x3e"
"""This is the tag of field 1001 with a length."""
DIGEST_HEAD: Final = b"\xd2\x3e\x11"
"""The tag and the length of field 1002, which follows it and has the identity digest (``identities.py``)."""
_DATA_TAG: Final = b"\x12"
"""A Part has this tag before its data. Its codec writes and reads the length here, too."""
_NAME_BYTES_MAX: Final = 255
_DIGITS_MAX: Final = 19


class Writer(NamedTuple):
    """Who wrote an entry and when. The name is empty for an entry of Alertmanager."""

    name: str
    at_ns: int


def signature(name: str, at_ns: int | None = None) -> bytes:
    """Return the field for an entry. ``at_ns`` is the true time, if the entry had to get a later timestamp."""
    text = name if at_ns is None else f"{name}\0{at_ns}"
    return _TAG + encode_part("", text.encode()).removeprefix(_DATA_TAG)


def writer_of(entry: EntryFields) -> Writer:
    """Read who wrote an entry, whatever a peer has put into it."""
    name, at_ns = _read(entry.unknown.partition(DIGEST_HEAD)[0][: _NAME_BYTES_MAX + 2 * _DIGITS_MAX])
    return Writer(name, at_ns or entry.timestamp_ns)


def is_later(entry: EntryFields, other: EntryFields) -> bool:
    """Whether an entry replaces another.

    Two nodes that replace the same entry of a fast clock choose the same timestamp. Their true times decide then.
    If those are equal too, their names do, so that all nodes keep the same entry.
    """
    if entry.timestamp_ns == other.timestamp_ns and entry.unknown and other.unknown:
        writer, other_writer = writer_of(entry), writer_of(other)
        return (writer.at_ns, writer.name) > (other_writer.at_ns, other_writer.name)
    return entry.timestamp_ns > other.timestamp_ns


@lru_cache(64)
def _read(unknown: bytes) -> tuple[str, int]:
    if not unknown.startswith(_TAG):
        return "", 0
    try:
        name, _, digits = decode_part(_DATA_TAG + unknown.removeprefix(_TAG))[1].partition(b"\0")
        return name.decode(errors="replace"), int(digits[:_DIGITS_MAX] or 0)
    except ValueError:
        return "", 0
