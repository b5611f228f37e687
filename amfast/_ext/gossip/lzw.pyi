"""LZW as memberlist uses it: GIF's variant, least significant bit first, literal width 8.

See docs/development/alertmanager/gossip.md, Compression.
"""

from typing import final

@final
class Inflater:
    """Decompresses a stream piece by piece, for the compiled reader of streams."""

def compress(data: bytes) -> bytes:
    """Return the LZW stream of ``data``."""

def decompress(data: bytes, size_max: int) -> bytes:
    """Return the content of an LZW stream. Bytes after its end code are ignored.

    Raises RemoteError if the stream is broken or cut off, or holds more than ``size_max`` bytes.
    """

def decompress_at_once(data: bytes, size_max: int) -> bytes | None:
    """Decompress as for a packet. Returns None where :func:`decompress`, which streams use, raises an error."""
