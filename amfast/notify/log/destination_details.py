"""Tells the history for whom an entry of the log was written, as members may have it at different positions."""

from functools import lru_cache
from zlib import crc32

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.audiences import STAMP_BYTES, decoded
from amfast.notify.log.writer import STAMP_HEAD


def destination_details(entry: EntryFields | None) -> bytes:
    """The details of the notification that an entry stands for; empty if it has no stamp."""
    return b"" if entry is None else _details(entry.unknown.partition(STAMP_HEAD)[2][:STAMP_BYTES])


@lru_cache(10_000)
def _details(encoded: bytes) -> bytes:
    if len(encoded) < STAMP_BYTES:
        return b""
    stamp = decoded(encoded)
    destination = stamp.audience if stamp.is_sole else stamp.audience + stamp.variant
    # The API shows this, so it is too short to find a secret address by.
    return b',"destination":"%04x"' % (crc32(destination) & 0xFFFF)
