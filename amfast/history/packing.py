"""Compresses texts and numbers for the database."""

from __future__ import annotations

import sys
import zlib
from array import array
from collections.abc import Iterable
from importlib import import_module
from types import ModuleType
from typing import Final

_LEVEL: Final = 1
_ZSTD_MAGIC: Final = b"\x28\xb5\x2f\xfd"
_AS_IT_IS: Final = b"\0"
"""This byte precedes uncompressed data. Neither zstd nor zlib begins with it."""
_SMALL: Final = 1024
"""Compressing less than this is not worth the time."""


def _load_zstd() -> ModuleType | None:
    """Load zstd, which some builds of Python lack."""
    try:
        module_name = "compression.zstd" if sys.version_info >= (3, 14) else "backports.zstd"
        return import_module(module_name)
    except ImportError:
        return None


_ZSTD: Final = _load_zstd()
_MATCH_BYTES_MIN: Final = 7
"""zstd looks for no shorter matches. Alerts repeat whole labels, so this saves both time and bytes."""
_OPTIONS: Final[dict[int, int]] = {}
if _ZSTD is not None:
    _OPTIONS[_ZSTD.CompressionParameter.compression_level] = _LEVEL
    _OPTIONS[_ZSTD.CompressionParameter.min_match] = _MATCH_BYTES_MIN


def pack(data: bytes, *, is_final: bool = True) -> bytes:
    """Compress data for :func:`unpack`. Data that is not final stays uncompressed, as it is soon rewritten."""
    if len(data) < _SMALL or not is_final:
        return _AS_IT_IS + data if data else b""
    if _ZSTD is None:
        return zlib.compress(data, _LEVEL)
    packed: bytes = _ZSTD.compress(data, options=_OPTIONS)
    return packed


def unpack(packed: bytes) -> bytes:
    """Undo :func:`pack`. Raises ValueError for other bytes, and for those that this Python cannot read."""
    if packed[:1] in (b"", _AS_IT_IS):
        return packed[1:]
    try:
        if not packed.startswith(_ZSTD_MAGIC):
            return zlib.decompress(packed)
        if _ZSTD is not None:
            data: bytes = _ZSTD.decompress(packed)
            return data
    except Exception as error:  # noqa: BLE001 - each library has its own errors
        raise ValueError(f"a row is damaged: {error}") from None
    raise ValueError("it is packed with zstd, which this Python does not have")


def numbers(data: bytes) -> array[int]:
    """Read signed 64-bit numbers."""
    return array("q", data)


def number_bytes(values: Iterable[int]) -> bytes:
    """Write numbers so that :func:`numbers` can read them."""
    return array("q", values).tobytes()


def hash_bytes(hashes: Iterable[int]) -> bytes:
    """Write unsigned 64-bit numbers."""
    return array("Q", hashes).tobytes()
