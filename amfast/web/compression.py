"""Compresses responses with zstd or else gzip, for clients that accept it (RFC 9110, section 12.5.3)."""

import zlib
from collections.abc import Awaitable, Callable, Iterator, Mapping
from compression import zstd
from functools import lru_cache
from typing import Final, Protocol

from amfast.runtime.slices import STEP_BYTES
from amfast.web.message import Handler, Part, Response, WebRequest

GZIP: Final = 31
"""This value of ``wbits`` selects the gzip format in zlib."""
_GZIP_LEVEL: Final = 3
"""Lists shrink to an eighth, at 5 ms for a megabyte. Level 6 takes more than twice as long for a sixth less."""
_ZSTD_LEVEL: Final = 1
"""Lists shrink to less than with gzip, in a quarter of its time. Up to level 5, higher ones make them no smaller."""
WORTH_BYTES: Final = 1000
"""A shorter body fits into one packet anyway."""
CACHED_BYTES_MAX: Final = 256 * 1024
"""A longer body is not cached, and is compressed in steps while it is sent."""
PACKED_KEPT: Final = 16
"""This many compressed bodies are cached, because all clients of the web UI get the same ones."""


class _Packer(Protocol):
    def compress(self, data: bytes, /) -> bytes: ...
    def flush(self) -> bytes: ...


def coding_for(accept_encoding: str) -> str:
    """Return zstd or gzip, whichever an ``Accept-Encoding`` header prefers, or an empty text for neither.

    ``*`` is taken to mean the uncompressed body.
    """
    if not accept_encoding:
        return ""
    weights = _weights(accept_encoding)
    best, coding = max((weights.get(name, 0.0), name) for name in _PACKERS)
    if best <= 0 or best < weights.get("identity", 0.0):
        return ""
    return coding


def takes_gzip(accept_encoding: str) -> bool:
    """Whether an ``Accept-Encoding`` header names gzip with a weight above zero."""
    return _weights(accept_encoding).get("gzip", 0.0) > 0


def _weights(accept_encoding: str) -> Mapping[str, float]:
    weights = {}
    for entry in accept_encoding.split(","):
        coding, _, parameter = entry.partition(";")
        name, _, weight = parameter.partition("=")
        try:
            weights[coding.strip().lower()] = float(weight) if name.strip().lower() == "q" else 1.0
        except ValueError:
            weights[coding.strip().lower()] = 1.0
    return weights


def compressing(handler: Handler, coding: str) -> Handler:
    """Wrap a handler so that its responses are compressed where that is worth it."""

    def answer(request: WebRequest) -> Response | Awaitable[Response]:
        result = handler(request)
        if isinstance(result, Response):
            return _compressed(result, coding)
        return awaited(result)

    async def awaited(awaitable: Awaitable[Response]) -> Response:
        return _compressed(await awaitable, coding)

    return answer


def _compressed(response: Response, coding: str) -> Response:
    if response.parts is None and len(response.body) < WORTH_BYTES:
        return response
    response.headers = (*response.headers, ("Content-Encoding", coding), ("Vary", "Accept-Encoding"))
    if response.parts is not None:
        response.parts = _packed(response.parts, coding)
    elif len(response.body) > CACHED_BYTES_MAX:
        response.parts = _packed(_slices(response.body), coding)
        response.body = b""
    else:
        response.body = _pack(response.body, coding)
    return response


@lru_cache(PACKED_KEPT)
def _pack(body: bytes, coding: str) -> bytes:
    packer = _PACKERS[coding]()
    return packer.compress(body) + packer.flush()


def _packed(parts: Iterator[Part], coding: str) -> Iterator[Part]:
    packer = _PACKERS[coding]()
    for part in parts:
        yield packer.compress(part) if isinstance(part, bytes) else part
    yield packer.flush()


def _slices(body: bytes) -> Iterator[bytes]:
    return (body[offset : offset + STEP_BYTES] for offset in range(0, len(body), STEP_BYTES))


def _gzip() -> _Packer:
    return zlib.compressobj(_GZIP_LEVEL, wbits=GZIP)


def _zstd() -> _Packer:
    return zstd.ZstdCompressor(_ZSTD_LEVEL)


_PACKERS: Final[Mapping[str, Callable[[], _Packer]]] = {"gzip": _gzip, "zstd": _zstd}
