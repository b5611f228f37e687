"""Saves what can be read of a damaged file of delimited records (docs/development/alertmanager/storage.md, Files).

Such a file has neither checksums nor marks: a record is a length (base-128 varint) and so many bytes. After damage, a
record counts only if it is certainly one, and another one, or the end of the file, follows at once.
"""

from collections.abc import Callable
from typing import Final

from msgspec import Struct

RECORD_BYTES_MAX: Final = 4 << 20
"""The longest record that is ever written. After damage, a larger length is taken for more damage."""
LENGTH_BYTES_MAX: Final = 4
"""The length of a record takes at most this many bytes."""
TRIES_MAX: Final = 1_000_000
"""A record is searched for at no more than this many positions.

The rest of the file then counts as lost, which bounds the time.
"""
FIRST_TAG: Final = b"\x0a"
"""The first byte of every record: the tag of its field 1, which is a message."""
_MORE: Final = 0x80


class Recovered(Struct):
    """The result of reading a damaged file."""

    records: int = 0
    """The number of records that could be read."""
    first_at: int = -1
    """The first damage begins at this offset, which is -1 if there is none."""
    lost_bytes: int = 0


def salvage(data: bytes, take: Callable[[bytes], object], is_certain: Callable[[bytes], bool]) -> Recovered:
    """Read every record that can be read, and give it to ``take`` in delimited form.

    ``take`` raises ValueError for a record that it cannot read. ``is_certain`` returns whether bytes are certainly such
    a record.
    """
    recovered = Recovered()
    search = _RecordSearch(data, is_certain)
    offset = 0
    while offset < len(data):
        end = record_end(data, offset)
        if end is not None and _taken(data[offset:end], take):
            recovered.records += 1
            offset = end
            continue
        if recovered.first_at < 0:
            recovered.first_at = offset
        onward = search.after_damage(offset, end)
        recovered.lost_bytes += onward - offset
        offset = onward
    return recovered


def _taken(record: bytes, take: Callable[[bytes], object]) -> bool:
    try:
        take(record)
    except ValueError:
        return False
    return True


def record_end(data: bytes, offset: int) -> int | None:
    """The end of the record that begins at a position; None if none can begin there."""
    length = shift = 0
    for index in range(offset, min(offset + LENGTH_BYTES_MAX, len(data))):
        length |= (data[index] & ~_MORE) << shift
        shift += 7
        if data[index] < _MORE:
            end = index + 1 + length
            is_possible = length <= RECORD_BYTES_MAX and end <= len(data)
            return end if is_possible else None
    return None


class _RecordSearch:
    """Searches for the beginnings of records in damaged bytes."""

    def __init__(self, data: bytes, is_certain: Callable[[bytes], bool]) -> None:
        self._data = data
        self._is_certain = is_certain
        self._tries = TRIES_MAX

    def after_damage(self, start: int, end: int | None) -> int:
        """Find where to go on after a damaged record. ``end`` is where it ends by its length, if it has one."""
        # If only the content of a record is damaged, its length still leads to the next one.
        if end is not None and (end == len(self._data) or self.is_record(end)):
            return end
        return self.next(start + 1)

    def next(self, start: int) -> int:
        """Find from ``start`` on a record that another one or the end follows. Returns the end if there is none."""
        data = self._data
        tag_at = data.find(FIRST_TAG, start + 1)
        while tag_at >= 0 and self._tries > 0:
            self._tries -= 1
            # The length before the tag has one byte, or several, of which all but the last have their highest bit set.
            for offset in range(tag_at - 1, max(start, tag_at - LENGTH_BYTES_MAX) - 1, -1):
                if offset < tag_at - 1 and data[offset] < _MORE:
                    break
                if self.is_record(offset):
                    return offset
            tag_at = data.find(FIRST_TAG, tag_at + 1)
        return len(data)

    def is_record(self, offset: int) -> bool:
        end = self._certain_end(offset)
        return end is not None and (end == len(self._data) or self._certain_end(end) is not None)

    def _certain_end(self, offset: int) -> int | None:
        data = self._data
        end = record_end(data, offset)
        if end is None:
            return None
        tag_at = offset + 1
        while data[tag_at - 1] >= _MORE:
            tag_at += 1
        # Field 1 must fit into the record. This quick check rules out most other bytes.
        if data[tag_at : tag_at + 1] != FIRST_TAG:
            return None
        inner_end = record_end(data, tag_at + 1)
        if inner_end is None or inner_end > end:
            return None
        return end if self._is_certain(data[offset:end]) else None
