"""Names an entry's destination for the history, as members may have that destination at different positions."""

from functools import lru_cache
from zlib import crc32

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.identities import DIGEST_BYTES, decoded
from amfast.notify.log.writer import DIGEST_HEAD


def destination_details(entry: EntryFields | None) -> bytes:
    """The details of the notification that an entry stands for; empty without an identity digest."""
    return b"" if entry is None else _details(entry.unknown.partition(DIGEST_HEAD)[2][:DIGEST_BYTES])


@lru_cache(10_000)
def _details(encoded: bytes) -> bytes:
    if len(encoded) < DIGEST_BYTES:
        return b""
    digest = decoded(encoded)
    destination = digest.identity if digest.is_sole else digest.identity + digest.variant
    # The API shows this, so it is too short to find a secret address by.
    return b',"destination":"%04x"' % (crc32(destination) & 0xFFFF)
