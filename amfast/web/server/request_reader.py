"""Parses the bytes of a connection into requests and refusals. Only a long post of alerts is passed on unfinished.

The parser is llhttp, through ``httptools``. A head that it has parsed before is not parsed again
(:mod:`amfast._ext.http.request_heads`), and the body after such a head reaches the handler without a copy.
"""

import asyncio
import re
from typing import Final, cast
from urllib.parse import quote_from_bytes

import httptools

from amfast._ext.http.http_protocol import ConnectionIO
from amfast.web import bounds
from amfast.web.message import (
    ArrivingRequest,
    Handler,
    RequestTarget,
    Response,
    WebClient,
    WebRequest,
    parse_target,
    refusal,
)
from amfast.web.server.context import ServerContext
from amfast.web.upload import Upload

_FRAMING_RATIO: Final = 16
"""Each byte of a body may come with this many bytes of chunk framing."""
_BIG_BODY: Final = Response(
    413,
    b"413 Request Entity Too Large: a body has at most %d MiB" % (bounds.BODY_BYTES_MAX >> 20),
    close=True,
)
_BIG_UPLOAD: Final = refusal(413, f"a post of alerts has at most {bounds.UPLOAD_BYTES_MAX >> 30} GiB")
_UNREAD_BODY: Final = b"..."
"""This stands for the body of a request that is judged or handled by its head."""
_BIG_HEAD: Final = refusal(
    431,
    f"request line and headers have at most {bounds.HEADER_BYTES_MAX >> 20} MiB and {bounds.HEADER_COUNT_MAX} headers",
)
_LONG_ACCEPT: Final = refusal(431, f"the Accept headers have at most {bounds.ACCEPT_BYTES_MAX >> 10} KiB")
_LONG_PATH: Final = refusal(414, f"a path has at most {bounds.PATH_BYTES_MAX >> 10} KiB")
_LINE_BYTES: Final = len("GET  HTTP/1.1\r\n\r\n")
_HEADER_BYTES: Final = len(": \r\n")
_UNUSUAL: Final = frozenset((b"transfer-encoding", b"expect", b"upgrade", b"trailer"))
_UNUSUAL_METHODS: Final = frozenset(("HEAD", "CONNECT"))
_TEXT: Final = frozenset((*range(0x20, 0x7F), *b"\r\n"))
_ROOM_BYTES_MIN: Final = 4096
_ASCII: Final = bytes(range(128))
_BLANK_LINE: Final = re.compile(rb"(?m)^\r?\n")
_EMPTY_LINES: Final = re.compile(rb"[\r\n]+")
_EXPECTS_CONTINUE: Final = re.compile(rb"(?i)(?:^|[ \t,])100-continue(?:$|[ \t,])")


type KnownHead = tuple[str, RequestTarget, list[tuple[bytes, bytes]], dict[bool, Handler]]
"""A known head stands for a method, a target, headers, and the handlers for requests with and without a body."""


class RequestReader(asyncio.BufferedProtocol):
    """The reading half of a connection. Its subclass gets every request and refusal, and writes the responses."""

    __slots__ = (
        "_accept_bytes",
        "_announced_bytes",
        "_answers",
        "_body",
        "_body_bytes",
        "_body_framing",
        "_context",
        "_head_bytes",
        "_headers",
        "_headers_done",
        "_held_bytes",
        "_io",
        "_is_http10",
        "_is_screened",
        "_is_usual",
        "_keep_alive",
        "_last_of_first_line",
        "_length_seen",
        "_method",
        "_owes_continue",
        "_parser",
        "_raw_bytes",
        "_replaying",
        "_since_us",
        "_target",
        "_upload",
        "_url",
        "_wanted_us",
        "buffer_updated",
        "get_buffer",
    )

    def __init__(self, context: ServerContext, io: ConnectionIO[BodyBuffer]) -> None:
        self._io = io
        # The event loop calls the compiled methods directly, which saves two calls of Python for each request.
        self.get_buffer = io.get_buffer  # type: ignore[method-assign]
        self.buffer_updated = io.buffer_updated  # type: ignore[method-assign]
        self._context = context
        self._parser = self._new_parser()
        self._last_of_first_line = b""
        """While the first line of a request is unfinished, this is the last byte that has come of it."""
        self._since_us = context.clock.monotonic_us()
        self._held_bytes = 0
        self._body_bytes = 0
        self._upload: Upload | None = None
        """The handler has the request that is being read, and gets its body through this."""
        self._wanted_us = 0
        """When the handler has last asked for more of it."""
        self._url = b""
        self._headers: list[tuple[bytes, bytes]] = []
        self._body: bytes | bytearray = b""
        self._body_framing = b""
        """After an offer to upgrade, these header lines frame the body. They are empty for every other request."""
        self._begin_message()
        self._io.in_message = False

    # Methods of the writing half

    def _take(self, message: WebRequest | Response) -> None:
        """Handle a request or send a refusal. The memory of the body is valid only during this call."""
        raise NotImplementedError

    def _refuse(self, response: Response) -> None:
        """Send an error after the pending responses, ignore further input, and close."""
        raise NotImplementedError

    def _on_foreign(self, first_byte: int) -> None:
        """Log that the peer speaks another protocol, whose first byte is given."""
        raise NotImplementedError

    def _owe_continue(self) -> None:
        """Send ``100 Continue`` after the pending responses."""
        raise NotImplementedError

    def _screen(self) -> None:
        """Refuse the request that is being read if its head shows that it may not pass."""
        raise NotImplementedError

    def tune_reading(self) -> None:
        """Pause or resume reading."""
        raise NotImplementedError

    # Known heads

    def on_partial_body(self, head: KnownHead, start: int, end: int, whole: int) -> None:
        self._begin_message()
        self._since_us = self._context.clock.monotonic_us()
        self._headers_done = True
        self._method, self._target, self._headers, _ = head
        self._announced_bytes = whole - start
        pad = self._context.pad
        if self._announced_bytes > bounds.LARGE_BODY_BYTES and self._posts_alerts():
            self._replay_head(b"Content-Length: %d\r\n" % self._announced_bytes)
            self._judge_length()
            self._parse(memoryview(pad)[start:end])
            return
        if self._announced_bytes > bounds.BODY_BYTES_MAX:
            self._refuse(_BIG_BODY)
            return
        if not self._hold(end - start):
            return
        lent = self._context.lend_pad() if whole <= len(pad) else None
        if lent is not None:
            self._io.body_buffer = BodyBuffer(head, lent, start, end, whole, is_lent=True)
        else:
            self._io.body_buffer = BodyBuffer(
                head, pad[start:end], 0, end - start, whole - start, is_lent=False
            )

    def on_body_bytes(self, size: int) -> None:
        buffer = self._io.body_buffer
        assert buffer is not None  # noqa: S101 - the bytes were read into it
        buffer.end += size
        if not self._hold(size) or buffer.end < buffer.whole:
            return
        self._io.body_buffer = None
        self._io.in_message = False
        self._release(self._body_bytes)
        self._body_bytes = self._announced_bytes = 0
        try:
            with memoryview(buffer.data)[buffer.start : buffer.whole] as body:
                self._io.handle(buffer.head, body)
        finally:
            self._return_pad(buffer)

    def _drop_body_buffer(self) -> None:
        buffer = self._io.body_buffer
        if buffer is not None:
            self._io.body_buffer = None
            self._return_pad(buffer)

    def _return_pad(self, buffer: BodyBuffer) -> None:
        if buffer.is_lent:
            self._context.take_back(buffer.data)

    def _learn(self, pad: bytearray, start: int, end: int) -> int:
        """Parse the head at ``start`` on its own and remember its meaning. Returns the position to continue at.

        The head is remembered only if llhttp agrees on where it ends and on its ``Content-Length``.
        """
        heads = self._context.heads
        pieces = heads.cut(pad, start, end)
        if pieces is None or not pieces[0].partition(b"\n")[0].isascii():
            return start
        before, digits, after = pieces
        head_end = start + len(before) + len(digits) + len(after)
        view = memoryview(pad)
        self._parse(view[start : head_end - 1])
        if self._io.ignores_input or not self._io.in_message or self._headers_done:
            return head_end - 1
        self._parse(view[head_end - 1 : head_end])
        if self._is_usual and self._length_seen == digits:
            head: KnownHead = (self._method, self._target, self._headers, self._answers)
            self._io.last_head = heads.learn(before, after, head)
        return head_end

    # Unknown heads

    def on_unknown(self, pad: bytearray, start: int, end: int) -> int:
        """Parse a piece of a request, and return where it ends. So the next request is looked at from its start."""
        if not self._io.in_message:
            if not self._io.ignores_input and pad[start] not in _TEXT:
                self._on_foreign(pad[start])
            learned_to = self._learn(pad, start, end)
            return learned_to if learned_to > start else self._parse_first_line(pad, start, end)
        if self._last_of_first_line:
            return self._parse_first_line(pad, start, end)
        if not self._headers_done:
            if blank_line := _BLANK_LINE.search(pad, start, end):
                end = blank_line.end()
        elif (missing_bytes := self._announced_bytes - self._body_bytes) > 0:
            end = min(end, start + missing_bytes)
        self._parse(memoryview(pad)[start:end])
        return end

    def _parse_first_line(self, pad: bytearray, start: int, end: int) -> int:
        """Mend what Go takes and llhttp refuses: a bare line feed, and letters that curl has left unescaped."""
        begin = start
        if not self._io.in_message and (empty_lines := _EMPTY_LINES.match(pad, start, end)):
            begin = empty_lines.end()
        line_end = pad.find(b"\n", begin, end) + 1
        line = bytes(pad[start : line_end or end])
        if line_end and not (self._last_of_first_line + line).endswith(b"\r\n"):
            line = line[:-1] + b"\r\n"
        self._parse(memoryview(line if line.isascii() else quote_from_bytes(line, _ASCII).encode()))
        self._last_of_first_line = line[-1:] if self._io.in_message and not line_end else b""
        return line_end or end

    def _new_parser(self) -> httptools.HttpRequestParser:
        """Return a parser that takes what Go's takes: a bare line feed after a header, and padded sizes of chunks."""
        parser = httptools.HttpRequestParser(self)
        parser.set_dangerous_leniencies(
            lenient_optional_cr_before_lf=True, lenient_spaces_after_chunk_size=True
        )
        return parser

    def _parse(self, data: memoryview) -> None:
        while data and not self._io.ignores_input:
            self._raw_bytes += len(data)
            rest = data[:0]
            try:
                self._parser.feed_data(data)
            except httptools.HttpParserUpgrade as upgrade:
                rest = data[upgrade.args[0] :]
                self._pass_over_upgrade()
            except httptools.HttpParserCallbackError:
                self._context.log.exception("a request could not be taken in")
                self._refuse(refusal(500))
            except httptools.HttpParserError:
                self._refuse(refusal(400))
            # The callbacks count a head exactly. This catches what llhttp skips, and a header that never ends.
            if self._raw_bytes > bounds.HEADER_BYTES_MAX + len(data) + _FRAMING_RATIO * self._body_bytes:
                self._refuse(refusal(400) if self._body_bytes else _BIG_HEAD)
            data = rest

    def _pass_over_upgrade(self) -> None:
        """Decline an upgrade, and continue as HTTP/1.1 with a new parser.

        The old parser has stopped before the body, so the new one is first fed a head with the same framing.
        """
        self._parser = self._new_parser()
        if self._body_framing and not self._io.ignores_input:
            self._replay_head(self._body_framing)

    def _replay_head(self, framing: bytes) -> None:
        """Prepare the parser for a body whose head it has not seen."""
        self._replaying = True
        self._parser.feed_data(b"POST / HTTP/1.1\r\n" + framing + b"\r\n")
        self._replaying = False

    # Callbacks of the parser

    def on_message_begin(self) -> None:
        if self._io.ignores_input or self._replaying:
            return
        self._begin_message()
        self._since_us = self._context.clock.monotonic_us()

    def on_url(self, url: bytes) -> None:
        if self._io.ignores_input or self._replaying:
            return
        self._url += url
        self._head_bytes += len(url)
        if self._head_bytes > bounds.HEADER_BYTES_MAX:
            self._refuse(_BIG_HEAD)

    def on_header(self, name: bytes, value: bytes) -> None:
        if self._headers_done or self._io.ignores_input or self._replaying:
            return  # The header is a trailer, or input is being ignored.
        header = (name.lower(), value.strip(b" \t"))
        self._head_bytes += len(name) + len(value) + _HEADER_BYTES
        if header[0].startswith(b"accept"):
            self._accept_bytes += len(value)
        if self._head_bytes > bounds.HEADER_BYTES_MAX or len(self._headers) >= bounds.HEADER_COUNT_MAX:
            self._refuse(_BIG_HEAD)
        elif self._accept_bytes > bounds.ACCEPT_BYTES_MAX:
            self._refuse(_LONG_ACCEPT)
        elif header[0] == b"content-length":
            self._length_seen = header[1]
        else:
            self._headers.append(header)

    def on_headers_complete(self) -> None:
        # Proxies disagree on what a bare line feed means among chunks, so a request could be hidden there.
        self._parser.set_dangerous_leniencies(lenient_optional_cr_before_lf=False)
        if self._io.ignores_input or self._replaying:
            return
        self._headers_done = True
        self._method = self._parser.get_method().decode("ascii")
        self._keep_alive = self._parser.should_keep_alive() and self._method != "CONNECT"
        version = self._parser.get_http_version()
        headers = self._headers
        self._is_http10 = version == "1.0"
        hosts = sum(1 for name, _ in headers if name == b"host")
        if version not in ("1.1", "1.0"):
            self._refuse(refusal(505, "unsupported protocol version"))
        elif hosts == 0 and version == "1.1":
            self._refuse(refusal(400, "missing required Host header"))
        elif hosts > 1:
            self._refuse(refusal(400))
        if self._parser.should_upgrade() and self._method != "CONNECT":
            framing = [header for header in headers if header[0] == b"transfer-encoding"]
            if self._length_seen:
                framing.append((b"content-length", self._length_seen))
            self._body_framing = b"".join(b"%b: %b\r\n" % header for header in framing)
        self._read_target()
        is_unusual = any(name in _UNUSUAL for name, _ in headers)
        self._announced_bytes = int(self._length_seen.lstrip(b"0") or b"0")
        self._judge_length()
        if is_unusual and not self._is_http10 and not self._io.ignores_input:
            self._read_unusual()
        self._is_usual = (
            version == "1.1"
            and self._keep_alive
            and self._method not in _UNUSUAL_METHODS
            and not self._io.ignores_input
            and not self._parser.should_upgrade()
            and not is_unusual
        )

    def on_body(self, body: bytes) -> None:
        if self._io.ignores_input:
            return
        if not self._hold(len(body)):
            return
        if self._upload is not None:
            self._upload.add(body)
            return
        if self._body_bytes == len(body):
            self._body = body
        else:
            if isinstance(self._body, bytes):
                self._body = bytearray(self._body)
            self._body += body
        # A body in chunks may turn out to be large, and there is no room to wait for that with many.
        may_be_large = not self._announced_bytes and self._context.bodies_bytes > bounds.LARGE_BODY_BYTES
        if (may_be_large or self._is_large) and self._posts_alerts():
            self._screen()
            if self._is_screened:
                self._begin_upload()

    def on_message_complete(self) -> None:
        self._parser.set_dangerous_leniencies(lenient_optional_cr_before_lf=True)
        if self._io.ignores_input or (self._body_framing and self._parser.should_upgrade()):
            return
        self._io.in_message = False
        self._raw_bytes = self._body_bytes = self._announced_bytes = 0
        self._io.ignores_input = not self._keep_alive
        if self._upload is not None:
            self._upload.complete()
            self._forget_upload()
            return
        body = self._body if isinstance(self._body, bytes) else memoryview(self._body)
        request = WebRequest(
            self._method, self._target, self._headers, body, self._keep_alive, self._is_http10, self._answers
        )
        request.client = cast("WebClient", self._io.client)
        self._body = b""
        self._take(request)

    # Uploads

    def _unread_request(self, kind: type[WebRequest] = WebRequest) -> WebRequest:
        request = kind(
            self._method, self._target, self._headers, _UNREAD_BODY, self._keep_alive, self._is_http10
        )
        request.client = cast("WebClient", self._io.client)
        return request

    def _posts_alerts(self) -> bool:
        return self._method == "POST" and self._context.posts_alerts(self._unread_request())

    def _begin_upload(self) -> None:
        request = self._unread_request(ArrivingRequest)
        request.upload = self._upload = Upload(self._on_wanted)
        self._upload.add(self._body)
        self._body = b""
        self._context.uploads.add(self._upload)
        self._share_pad()
        self._take(request)

    def _forget_upload(self) -> None:
        if self._upload is not None:
            self._context.uploads.remove(self._upload)
            self._upload = None
            self._share_pad()

    def _share_pad(self) -> None:
        """Each upload holds one read, so reads get shorter as there are more. A connection's next may begin one too."""
        self._context.limit_reads(
            max(bounds.PAD_BYTES // max(len(self._context.uploads), 1), _ROOM_BYTES_MIN)
        )

    def _on_wanted(self, released_bytes: int) -> None:
        self._release(released_bytes)
        self._wanted_us = self._context.clock.monotonic_us()
        self.tune_reading()

    # State and memory of a request

    def _begin_message(self) -> None:
        self._io.in_message = True
        self._headers_done = False
        self._is_http10 = False
        self._keep_alive = True
        self._is_usual = False
        self._is_screened = False
        self._announced_bytes = 0
        self._length_seen = b""
        self._method = ""
        self._body_framing = b""
        self._replaying = False
        self._url = b""
        self._headers = []
        self._head_bytes: int = _LINE_BYTES
        self._accept_bytes: int = 0
        self._answers: dict[bool, Handler] = {}
        self._io.has_answered = False
        self._body = b""
        self._body_bytes = 0
        self._raw_bytes = 0
        self._owes_continue = False

    def _read_target(self) -> None:
        if len(self._url.partition(b"?")[0]) > bounds.PATH_BYTES_MAX:
            self._refuse(_LONG_PATH)
            return
        target = parse_target(self._url)
        if target is None and self._method == "CONNECT":
            target = parse_target(b"/" + self._url)
        if target is None:
            self._refuse(refusal(400))
        else:
            self._target = target

    def _judge_length(self) -> None:
        if self._io.ignores_input:
            return
        if self._announced_bytes > bounds.BODY_BYTES_MAX:
            if not (self._is_large and self._posts_alerts()):
                self._refuse(_BIG_BODY)
            elif self._announced_bytes > bounds.UPLOAD_BYTES_MAX:
                self._refuse(_BIG_UPLOAD)
        if self._announced_bytes > bounds.PAD_BYTES:
            self._screen()

    def _read_unusual(self) -> None:
        """Judge the coding of the body, and give a client that waits the permission to send it."""
        codings = [value.lower() for name, value in self._headers if name == b"transfer-encoding"]
        expected = next((value for name, value in self._headers if name == b"expect"), b"")
        if codings not in ([], [b"chunked"]):
            self._refuse(refusal(501, "unsupported transfer encoding"))
        elif expected and not _EXPECTS_CONTINUE.search(expected):
            self._refuse(Response(417, close=True))
        elif expected and (self._announced_bytes or codings):
            if self._announced_bytes:
                self._screen()
            if not self._io.ignores_input:
                self._owe_continue()

    @property
    def _is_long(self) -> bool:
        return max(self._announced_bytes, self._body_bytes) > bounds.PAD_BYTES

    @property
    def _is_large(self) -> bool:
        return max(self._announced_bytes, self._body_bytes) > bounds.LARGE_BODY_BYTES

    def _hold(self, body_bytes: int) -> bool:
        """Count received bytes of a body and refuse the request above the limits. Returns whether they may be kept."""
        self._body_bytes += body_bytes
        self._held_bytes += body_bytes
        self._context.bodies_bytes += body_bytes
        all_bytes = self._context.bodies_bytes
        is_long = self._announced_bytes > bounds.PAD_BYTES or self._body_bytes > bounds.PAD_BYTES
        if is_long or all_bytes > bounds.UNSCREENED_BYTES_MAX:
            self._screen()
        own_bytes = self._body_bytes if self._upload is None else self._upload.held_bytes + body_bytes
        if own_bytes > bounds.BODY_BYTES_MAX:
            self._refuse(_BIG_BODY)
        elif self._body_bytes > bounds.UPLOAD_BYTES_MAX:
            self._refuse(_BIG_UPLOAD)
        else:
            # The other half of the room is left to the posts of Prometheus.
            needed_bytes = 2 * all_bytes if is_long and self._is_large else all_bytes
            if needed_bytes > bounds.BODIES_BYTES_MAX or (
                needed_bytes > bounds.UNSCREENED_BYTES_MAX and needed_bytes > self._context.affordable_bytes()
            ):
                self._refuse(refusal(503))
        return not self._io.ignores_input

    def _release(self, body_bytes: int) -> None:
        body_bytes = min(body_bytes, self._held_bytes)  # A lost connection has released everything.
        self._held_bytes -= body_bytes
        self._context.bodies_bytes -= body_bytes


class BodyBuffer:
    """Collects a body of known size."""

    __slots__ = ("data", "end", "head", "is_lent", "start", "whole")

    def __init__(
        self, head: KnownHead, data: bytearray, start: int, end: int, whole: int, *, is_lent: bool
    ) -> None:
        self.head = head
        self.data = data
        self.start = start
        """In ``data``, the body begins at ``start``, is received up to ``end``, and is complete at ``whole``."""
        self.end = end
        self.whole = whole
        self.is_lent = is_lent

    def room(self) -> memoryview:
        """Return the room for the next bytes. The buffer grows with what was received, not with what was announced.

        Thousands of connections may have announced a body and sent a byte of it.
        """
        if self.end == len(self.data):
            room = min(max(self.end, _ROOM_BYTES_MIN), bounds.PAD_BYTES, self.whole - self.end)
            self.data += bytes(room)
        return memoryview(self.data)[self.end : self.whole]
