"""Compresses texts and numbers for the database."""

from array import array
from collections.abc import Iterable
from compression import zstd
from typing import Final

_LEVEL: Final = 1
_AS_IT_IS: Final = b"\0"
"""This byte precedes uncompressed data. No frame of zstd begins with it."""
_SMALL: Final = 1024
"""Compressing less than this is not worth the time."""
_MATCH_BYTES_MIN: Final = 7
"""zstd looks for no shorter matches. Alerts repeat whole labels, so this saves both time and bytes."""
_OPTIONS: Final[dict[int, int]] = {
    zstd.CompressionParameter.compression_level: _LEVEL,
    zstd.CompressionParameter.min_match: _MATCH_BYTES_MIN,
}


def pack(data: bytes, *, is_final: bool = True) -> bytes:
    """Compress data for :func:`unpack`. Data that is not final stays uncompressed, as it is soon rewritten."""
    if len(data) < _SMALL or not is_final:
        return _AS_IT_IS + data if data else b""
    return zstd.compress(data, options=_OPTIONS)


def unpack(packed: bytes) -> bytes:
    """Undo :func:`pack`. Raises ValueError for other bytes."""
    if packed[:1] in (b"", _AS_IT_IS):
        return packed[1:]
    try:
        return zstd.decompress(packed)
    except zstd.ZstdError as error:
        raise ValueError(f"a row is damaged: {error}") from None


def numbers(data: bytes) -> array[int]:
    """Read signed 64-bit numbers."""
    return array("q", data)


def number_bytes(values: Iterable[int]) -> bytes:
    """Write numbers so that :func:`numbers` can read them."""
    return array("q", values).tobytes()


def hash_bytes(hashes: Iterable[int]) -> bytes:
    """Write unsigned 64-bit numbers."""
    return array("Q", hashes).tobytes()
