"""Parses the answer to one HTTP/1.1 request (RFC 9112).

Strict parsers such as llhttp protect servers and proxies, which pass messages on. For a client that only wants to know
whether its notification has arrived, a refused answer means that people get the notification again and again. This
parser therefore takes all that the RFCs let a recipient take, and gives up the connection if the framing is in doubt.
"""

import re
import zlib
from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.client.answers import BODY_BYTES_MAX, HEADER_BYTES_MAX, HEADERS_MAX

_START: Final = b"HTTP/"
_END_OF_HEAD: Final = re.compile(rb"\n\r?\n")
_STATUS_LINE: Final = re.compile(r"HTTP/([0-9])\.([0-9])[ \t]+([0-9]{3})(?:[ \t\r]|\Z)")
_CHUNK_SIZE: Final = re.compile(rb"[ \t]*([0-9a-fA-F]+)[ \t\r]*(?:;|\Z)")
_LENGTH: Final = re.compile(r"([0-9]{1,20})(?:[ \t]*,[ \t]*\1)*")
_BLANKS: Final = " \t\r"
_SINGLE: Final = frozenset(("content-type", "date", "location", "retry-after"))
"""These fields are no lists, so the first one counts if a server sends several."""
_BYTES_MAX: Final = HEADER_BYTES_MAX + 8 * BODY_BYTES_MAX
"""The limit for a whole answer, including interim answers, chunk sizes and trailers."""
_FIRST_FINAL_STATUS: Final = 200
_SWITCHING_PROTOCOLS: Final = 101
_WITHOUT_BODY: Final = (_SWITCHING_PROTOCOLS, 204, 304)
_COMPRESSED: Final = ("gzip", "x-gzip", "deflate")
_GZIP_OR_ZLIB: Final = 32 + zlib.MAX_WBITS
_REMEMBERED: Final = 16
"""In a storm of notifications, the heads of one server differ only by the second in ``Date``, and often its answers."""
SHORT_BYTES: Final = 1024
"""A longer answer is not worth remembering, because it usually quotes the message."""


class ParsedAnswer(Struct, frozen=True):
    """What a server has answered. Several requests may get the same object, so its headers must not be changed."""

    status: int
    body: bytes
    headers: Mapping[str, str]
    is_reusable: bool


class _Head(NamedTuple):
    """The head of a final answer, and what it says about the body and the connection."""

    status: int
    headers: Mapping[str, str]
    length: int | None
    is_chunked: bool
    is_reusable: bool


class AnswerParser:
    """Takes the bytes of one answer as they arrive."""

    __slots__ = (
        "_body",
        "_buffer",
        "_bytes_left",
        "_is_chunked",
        "headers",
        "is_reusable",
        "received",
        "status",
    )

    def __init__(self) -> None:
        self.status: int | None = None
        """The final status, from the moment when its headers are complete."""
        self.headers: Mapping[str, str] = {}
        self.is_reusable = False
        """Whether the connection can carry another request once the answer has ended."""
        self.received = 0
        self._buffer = b""
        self._body = b""
        self._is_chunked = False
        self._bytes_left: int | None = None
        """The bytes that the body or the chunk still lacks. It is None before a chunk, and for a body of no length."""

    def feed(self, data: bytes) -> bool:
        """Take more bytes, and return whether no more are wanted. Raises ValueError if they are not HTTP."""
        self.received += len(data)
        self._buffer += data
        while self.status is None:
            if not self._read_head():
                return False
        has_ended = self._read_chunks() if self._is_chunked else self._read_body()
        if has_ended and not self._buffer:
            return True
        if has_ended or len(self._body) >= BODY_BYTES_MAX or self.received > _BYTES_MAX:
            self.is_reusable = False
            return True
        return False

    def body(self) -> bytes:
        """Return the body as far as it has arrived. A server may compress it, as no request says otherwise."""
        if self.headers.get("content-encoding", "").lower() in _COMPRESSED:
            try:
                return zlib.decompressobj(_GZIP_OR_ZLIB).decompress(self._body, BODY_BYTES_MAX)
            except zlib.error:
                pass
        return self._body[:BODY_BYTES_MAX]

    def result(self) -> ParsedAnswer:
        """Return the answer as far as it has arrived."""
        return ParsedAnswer(self.status or 0, self.body(), self.headers, self.is_reusable)

    def _read_head(self) -> bool:
        """Read one head, which may be that of an interim answer. Return False if it is not complete yet."""
        buffer = self._buffer = self._buffer.lstrip(b"\r\n")
        end = _END_OF_HEAD.search(buffer)
        unread = 0 if end is None else len(buffer) - end.end()
        if self.received - unread > HEADER_BYTES_MAX or not _START.startswith(buffer[: len(_START)]):
            raise ValueError
        if end is None:
            return False
        self._buffer = buffer[end.end() :]
        if (head := _parse_head(buffer[: end.start()])) is not None:
            self.status, self.headers, self._bytes_left, self._is_chunked, self.is_reusable = head
        return True

    def _read_body(self) -> bool:
        """Move bytes into the body, and return whether as many have come as were announced."""
        taken = self._buffer[: self._bytes_left]
        self._body += taken
        self._buffer = self._buffer[len(taken) :]
        if self._bytes_left is None:
            return False
        self._bytes_left -= len(taken)
        return not self._bytes_left

    def _read_chunks(self) -> bool:
        """Read the chunks that have arrived, and return whether the last one and its trailers were among them."""
        buffer = self._buffer
        at = 0
        while len(self._body) < BODY_BYTES_MAX:
            if self._bytes_left:
                taken = buffer[at : at + self._bytes_left]
                self._body += taken
                at += len(taken)
                # None awaits the size of the next chunk. Zero would mean that the last one was read.
                self._bytes_left = self._bytes_left - len(taken) or None
            end = buffer.find(b"\n", at)
            if end < 0:
                break
            line, at = buffer[at:end].rstrip(b"\r"), end + 1
            if self._bytes_left == 0 and not line:
                self._buffer = buffer[at:]
                return True
            if self._bytes_left is None and line:
                size = _CHUNK_SIZE.match(line)
                if size is None:
                    raise ValueError
                self._bytes_left = int(size[1], 16)
        self._buffer = buffer[at:]
        return False


@lru_cache(_REMEMBERED)
def parse_whole(data: bytes) -> ParsedAnswer | None:
    """Parse an answer that has come in one piece. The result is None if it is incomplete or malformed."""
    parser = AnswerParser()
    try:
        return parser.result() if parser.feed(data) else None
    except ValueError:
        return None


@lru_cache(_REMEMBERED)
def _parse_head(head: bytes) -> _Head | None:
    """Parse a head, and decide where its body ends (RFC 9112, section 6.3). Raises ValueError.

    The result is None for an interim answer.
    """
    first, *lines = head.decode("latin-1").split("\n")
    match = _STATUS_LINE.match(first)
    if match is None or len(lines) > HEADERS_MAX:
        raise ValueError
    status = int(match[3])
    is_persistent = match.group(1, 2) >= ("1", "1")
    if status < _FIRST_FINAL_STATUS and status != _SWITCHING_PROTOCOLS:
        return None
    headers = _fields(lines)
    options = headers.get("connection", "").lower()
    keeps_alive = "close" not in options and (is_persistent or "keep-alive" in options)
    coding = headers.get("transfer-encoding", "").lower()
    length = headers.get("content-length")
    if status in _WITHOUT_BODY:
        is_certain = status != _SWITCHING_PROTOCOLS and not coding and length in (None, "0")
        return _Head(status, headers, 0, is_chunked=False, is_reusable=keeps_alive and is_certain)
    if length is None or coding not in ("", "identity"):
        is_chunked = coding.rstrip(", \t").endswith("chunked")
        is_reusable = keeps_alive and is_persistent and is_chunked and length is None
        return _Head(status, headers, None, is_chunked, is_reusable)
    match = _LENGTH.fullmatch(length)
    if match is None:
        raise ValueError
    return _Head(status, headers, int(match[1]), is_chunked=False, is_reusable=keeps_alive)


def _fields(lines: list[str]) -> dict[str, str]:
    """Return the fields of a head by their names in lower case. Those of the same name are joined into a list."""
    fields: dict[str, str] = {}
    name = ""
    for line in lines:
        if line.startswith((" ", "\t")):  # The line continues the one before it.
            if name:
                fields[name] = f"{fields[name]} {line.strip(_BLANKS)}".strip(" ")
            continue
        name, _, value = line.partition(":")
        name = name.rstrip(_BLANKS).lower()
        value = value.strip(_BLANKS)
        if name not in fields:
            fields[name] = value
        elif name in _SINGLE or fields[name] == value:
            name = ""
        else:
            fields[name] += f", {value}"
    return fields
