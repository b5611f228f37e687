"""One HTTP/1.1 connection, which passes requests to the handler one at a time and writes the responses.

A request whose handler answers synchronously is answered from within the call that brought its last byte; while an
answer is awaited or sent in parts, or the peer does not read, nothing more is read. Whatever a peer sends, memory and
time are bounded: see the constants in :mod:`amfast.web.bounds`.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Iterator
from typing import TYPE_CHECKING, Final, cast

from amfast._ext.http.http_protocol import ConnectionIO
from amfast.config.web_config import WebConfig
from amfast.runtime.tls_errors import TlsError
from amfast.web import bounds
from amfast.web.message import Part, Response, WebClient, WebRequest, refusal
from amfast.web.server.answer_heads import BODILESS
from amfast.web.server.context import ServerContext
from amfast.web.server.request_reader import RequestReader
from amfast.web.server.sockets import ip_of
from amfast.web.server.streaming import ResponseStream, close_parts, cut
from amfast.web.upload import Upload

if TYPE_CHECKING:
    type Answering = asyncio.Future[Response]

_JOIN_BYTES_MAX: Final = 65_536
_CONTINUE: Final = b"HTTP/1.1 100 Continue\r\n\r\n"
_BREAKS_OFF: Final = refusal(400, "the request breaks off")
_OWN_LIMITS: Final = frozenset((408, 413, 503))
"""Alertmanager would take a request that is refused with one of these."""
_TLS_HANDSHAKE: Final = 0x16
_WRONG_PROTOCOL: Final = "Connection with the wrong protocol"
MAYBE_GOSSIP: Final = "If it is a node, its --cluster.peer needs the gossip port, 9094 by default"
_TLS_HERE: Final = TlsError(
    "this node", "the peer began TLS, and this port speaks plain HTTP: its URL needs http://", _WRONG_PROTOCOL
)
_NO_HTTP: Final = TlsError("this node", f"what the peer sent is not HTTP. {MAYBE_GOSSIP}", _WRONG_PROTOCOL)


class ServerConnection(RequestReader):
    """The protocol object of one accepted socket."""

    __slots__ = (
        "_admitted_by",
        "_answering",
        "_awaited",
        "_ending",
        "_is_last",
        "_reading",
        "_refused",
        "_request",
        "_screening",
        "_sending",
        "_stream",
        "_transport",
        "_unsent_bytes",
        "_waiting",
        "_write_paused",
    )

    def __init__(self, context: ServerContext) -> None:
        super().__init__(context, ConnectionIO(context, self))
        self._waiting: deque[WebRequest | Response] = deque()
        """These requests and refusals are answered after the current response."""
        self._answering: Answering | None = None
        self._awaited: WebRequest | None = None
        """The request whose answer that is."""
        self._screening: asyncio.Future[object] | None = None
        """No more of a body is read until this check of its head is done."""
        self._stream: ResponseStream | None = None
        self._ending = False
        """The connection closes when everything is sent."""
        self._is_last = False
        """The next response is the last one, and announces that."""
        self._write_paused = False
        self._sending: Response | None = None
        self._reading = True
        self._refused = False
        self._unsent_bytes = 0
        self._request: WebRequest | None = None
        """The request whose response is being sent."""
        self._admitted_by: WebConfig | None = None
        """These settings have let that request in."""

    # Callbacks of asyncio

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._context.connections.add(self)
        self._context.connected.send()
        self._io.client = WebClient(ip_of(transport.get_extra_info("peername")))
        sock = transport.get_extra_info("socket")
        is_direct = sock is not None and transport.get_extra_info("sslcontext") is None
        self._io.open(self._transport, sock.fileno() if is_direct else -1)
        settings = self._context.settings
        if settings is not None and not settings.has_tls:  # With TLS, the handshake has done this.
            settings.poll()
        if self._context.draining:
            self._end()

    def on_full_read(self) -> None:
        if self._reading and not self._transport.is_closing():
            # Otherwise the event loop would read this connection tens of times, which is thousands of requests, before
            # it turns to another one.
            self._reading = False
            self._transport.pause_reading()
            self._context.clock.call_later(0, self.tune_reading)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        self._context.connections.discard(self)
        if self._upload is not None or (self._io.in_message and not self._io.ignores_input):
            self._drop_request(_BREAKS_OFF)
        self._io.close()
        self._release(self._held_bytes)
        self._drop_body_buffer()
        self._ending = True
        self._waiting.clear()
        self._stop_stream()
        self._sent()
        # Alerts are stored even if their sender has left, as while its password is checked.
        brings_alerts = self._awaited is not None and self._context.posts_alerts(self._awaited)
        if self._answering is not None and not brings_alerts:
            # A task that is cancelled before its first step would never release its slot in the request limit.
            asyncio.get_running_loop().call_soon(self._answering.cancel)
        if self._screening is not None:
            self._screening.cancel()
        del self._parser  # The parser refers back to this object.

    def eof_received(self) -> bool:
        """Keep the socket open for an answer under way: a client may close its half after asking."""
        has_tls = self._transport.get_extra_info("sslcontext") is not None
        if self._io.in_message and self._screening is None and not has_tls:
            self._refuse(_BREAKS_OFF)
        elif self._io.in_message and not self._io.ignores_input:
            self._drop_request(_BREAKS_OFF)
        self._io.ignores_input = True
        if self._answering is None and self._stream is None and not self._waiting:
            return False
        self._ending = True
        return not has_tls

    def pause_writing(self) -> None:
        self._write_paused = True
        self._since_us = self._context.clock.monotonic_us()
        self._unsent_bytes = self._transport.get_write_buffer_size()
        if self._stream is not None:
            self._stream.pause_writing()

    def resume_writing(self) -> None:
        self._write_paused = False
        self._since_us = self._context.clock.monotonic_us()
        if self._stream is not None:
            self._stream.resume_writing()
            return
        self._sent()
        self._advance()

    # From request to response

    def is_ready(self) -> bool:
        # This spells out `_is_idle`, because it runs for every request.
        is_busy = self._answering is not None or self._stream is not None or self._write_paused
        return not (is_busy or self._waiting or self._ending or self._is_last)

    def on_request(self, request: WebRequest, size: int) -> None:
        # A refusal reports the head that was read last, and this one has not passed through the reader.
        self._method, self._target, self._headers = request.method, request.target, request.headers
        self._headers_done = True
        if self._hold(size):
            self._body_bytes = 0
            self._take(request)

    def on_result(self, request: WebRequest, size: int, result: Response | Awaitable[Response]) -> None:
        self._hold(size)
        self._body_bytes = 0
        self._respond(request, result)

    def _owe_continue(self) -> None:
        if self._is_idle:
            self._transport.write(_CONTINUE)
        else:
            self._owes_continue = True

    def _screen(self) -> None:
        is_in_body = self._io.in_message and self._headers_done and not self._io.ignores_input
        if self._is_screened or self._screening is not None or not is_in_body:
            return
        request = self._unread_request()
        # The rest of the present read is taken in before reading pauses.
        held_bytes = min(self._body_bytes + bounds.PAD_BYTES, self._announced_bytes or bounds.BODY_BYTES_MAX)
        verdict = self._context.screen(request, held_bytes)
        if verdict is None:
            self._is_screened = True
        elif isinstance(verdict, Response):
            self._refuse(verdict)
        else:
            self._screening = asyncio.ensure_future(verdict)
            self._screening.add_done_callback(lambda done: self._screen_again(request, done))
            self.tune_reading()

    def _screen_again(self, request: WebRequest, screening: asyncio.Future[object]) -> None:
        self._screening = None
        if screening.cancelled():
            return
        if (error := screening.exception()) is not None:
            self._refuse(self.on_error(request, error))
        self._screen()
        self.tune_reading()

    def _on_foreign(self, first_byte: int) -> None:
        why = _TLS_HERE if first_byte == _TLS_HANDSHAKE else _NO_HTTP
        self._context.log_refusal(why, self._transport.get_extra_info("peername"))

    def _refuse(self, response: Response) -> None:
        if not self._io.ignores_input:
            self._refused = True
            is_with_handler = self._upload is not None
            self._drop_request(response)
            if not is_with_handler:
                self._take(response)

    def _drop_request(self, refused_with: Response) -> None:
        """Give up the request that is being read, and all further input."""
        # The sockets take a short body at once. A sender may give up on a longer one because the node is slow.
        is_given_up = refused_with is _BREAKS_OFF and self._is_long
        self._io.ignores_input = True
        self._io.in_message = False
        self._body = b""
        self._drop_body_buffer()
        if self._upload is None:
            self._release(self._body_bytes)
        else:
            self._upload.break_off(refused_with.status, refused_with.body)
            self._forget_upload()
        self._body_bytes = 0
        if self._headers_done and (is_given_up or refused_with.status in _OWN_LIMITS):
            self._context.on_lost(self._unread_request(), refused_with.status)

    @property
    def _is_free(self) -> bool:
        return self._answering is None and self._stream is None and not self._write_paused

    @property
    def _is_idle(self) -> bool:
        return self._is_free and not self._waiting

    def _take(self, message: WebRequest | Response) -> None:
        if self._is_idle:
            self._handle(message)
        else:
            if isinstance(message, WebRequest):
                message.body = bytes(message.body)
            self._waiting.append(message)

    def _handle(self, message: WebRequest | Response) -> None:
        if isinstance(message, Response):
            self._write(None, message)
            return
        try:
            result = self._context.handler(message)
        except Exception as error:  # noqa: BLE001 - it is logged
            result = self.on_error(message, error)
        self._respond(message, result)

    def on_error(self, request: WebRequest, error: BaseException) -> Response:
        self._context.log.error("%s %s failed", request.method, request.target.raw_path, exc_info=error)
        return refusal(500)

    def _respond(self, request: WebRequest, result: Response | Awaitable[Response]) -> None:
        if (settings := self._context.settings) is not None:
            self._admitted_by = settings.config
        if isinstance(result, Response):
            self._write(request, result)
            return
        request.body = bytes(request.body)
        self._awaited = request
        self._answering = answering = asyncio.ensure_future(result)
        answering.add_done_callback(lambda done: self._answered(request, done))

    def _answered(self, request: WebRequest, answering: Answering) -> None:
        self._answering = self._awaited = None
        if answering.cancelled():
            response = refusal(503)
        elif (error := answering.exception()) is not None:
            response = self.on_error(request, error)
        else:
            response = answering.result()
        self._write(request, response)
        self._advance()

    def _advance(self) -> None:
        while self._waiting and self._is_free:
            self._handle(self._waiting.popleft())
        if self._is_idle and self._owes_continue:
            self._owes_continue = False
            self._transport.write(_CONTINUE)
        self.tune_reading()

    def tune_reading(self) -> None:
        """Keep reading unless much output is pending, so that a disconnect is noticed even during a response."""
        is_busy = self._answering is not None or self._stream is not None
        owes_much = self._write_paused or self._waiting or (is_busy and self._io.in_message)
        if self._upload is not None:
            owes_much = not self._upload.is_wanted
        should_read = self._ending or (not owes_much and self._screening is None)
        if should_read != self._reading and not self._transport.is_closing():
            self._reading = should_read
            if should_read:
                self._transport.resume_reading()
            else:
                self._transport.pause_reading()

    def _write(self, request: WebRequest | None, response: Response) -> None:
        if request is not None:
            self._release(len(request.body) if request.upload is None else self._end_upload(request.upload))
        self._request = request
        self._sending = response
        if self._transport.is_closing():
            if response.parts is not None:
                close_parts(response.parts)
            self._sent()
            return
        keep_alive = request is not None and request.keep_alive and not response.close
        keep_alive = keep_alive and not self._context.draining and not self._ending and not self._is_last
        if response.parts is not None:
            self._write_parts(request, response, response.parts, keep_alive=keep_alive)
            return
        is_http10 = request is not None and request.is_http10
        has_body = request is None or request.method != "HEAD"
        framing = _connection_line(keep_alive=keep_alive, is_http10=is_http10)
        if has_body and response.status not in BODILESS:
            framing = f"Content-Length: {len(response.body)}\r\n{framing}"
        head = self._context.answer_heads.head(
            response.status, response.headers, framing, is_http10=is_http10
        )
        if not has_body or not response.body:
            self._transport.write(head)
        elif len(response.body) <= _JOIN_BYTES_MAX:
            self._transport.write(head + response.body)
        else:
            self._transport.writelines((head, response.body))
        self._written(keep_alive=keep_alive)

    def _end_upload(self, upload: Upload) -> int:
        """Return how many bytes an upload held when it got its answer. If that is early, the connection ends."""
        if upload.is_complete:
            return upload.held_bytes
        upload.break_off(_BREAKS_OFF.status, _BREAKS_OFF.body)
        self._forget_upload()
        self._io.in_message = False
        self._io.ignores_input = self._refused = self._is_last = True
        return self._held_bytes

    def _written(self, *, keep_alive: bool) -> None:
        """Finish a response whose bytes are all with the transport."""
        if not self._write_paused:
            self._sent()
        if not self._io.in_message:
            self._since_us = self._context.clock.monotonic_us()
        if not keep_alive:
            self._end()

    def _write_parts(
        self, request: WebRequest | None, response: Response, parts: Iterator[Part], *, keep_alive: bool
    ) -> None:
        is_http10 = request is not None and request.is_http10
        # In HTTP/1.0, closing the connection marks the end of the body.
        keep_alive = keep_alive and not is_http10
        framing = _connection_line(keep_alive=keep_alive, is_http10=is_http10)
        if not is_http10:
            framing = f"Transfer-Encoding: chunked\r\n{framing}"
        head = self._context.answer_heads.head(
            response.status, response.headers, framing, is_http10=is_http10
        )
        if request is not None and request.method == "HEAD":
            close_parts(parts)
            self._transport.write(head)
            self._written(keep_alive=keep_alive)
            return
        name = ""
        if request is not None:
            name = f"{request.method} {request.target.raw_path}"

        def done() -> None:
            self._stream = None
            self._written(keep_alive=keep_alive and not self._context.draining and not self._ending)
            self._advance()

        def broken(error: Exception) -> None:
            self._context.log.error("%s failed while its answer was sent", name, exc_info=error)
            cut(self._transport)

        self._stream = stream = ResponseStream(
            response, parts, self._transport, is_chunked=not is_http10, done=done, broken=broken
        )
        try:
            stream.start(head, self._context.clock)
        except Exception:
            self._context.log.exception("%s failed", name)
            self._stop_stream()
            self._sent()
            self._write(None, refusal(500))

    def _stop_stream(self) -> None:
        if self._stream is not None:
            stream, self._stream = self._stream, None
            try:
                stream.close()
            except Exception:
                self._context.log.exception("the parts of an answer could not be closed")

    def _sent(self) -> None:
        """Run the callback of the last response, none of which is buffered any more."""
        if self._sending is not None:
            sending, self._sending, self._request = self._sending, None, None
            # The callback may refer to the response, and that cycle would keep its unsent parts alive.
            on_sent, sending.on_sent = sending.on_sent, None
            if on_sent is not None:
                on_sent()

    # Closing

    def _end(self) -> None:
        """Send what is left, then close.

        Input from a peer that is still sending is discarded for a moment, because a reset would lose the response.
        """
        self._since_us = self._context.clock.monotonic_us()
        self._io.ignores_input = self._ending = True
        self._drop_body_buffer()
        self._waiting.clear()
        if self._refused and self._transport.can_write_eof() and not self._transport.is_closing():
            try:
                self._transport.write_eof()
            except OSError:  # The peer has closed, and has answered the refusal with a reset.
                self._transport.abort()
            self.tune_reading()
        elif not self._transport.is_closing():  # asyncio's TLS transport must not be closed twice.
            self._transport.close()

    def drain(self) -> None:
        """Close after the current response, or at once if there is none."""
        if self._is_idle and not self._io.in_message and not self._ending:
            self._end()
        elif self._stream is not None:
            self._stream.drain()

    def abort(self) -> None:
        cut(self._transport)

    def _expel(self) -> None:
        """Cut a response that is being sent, so that it does not look complete."""
        user = None if self._request is None else self._request.user
        attrs = {"user": user or ""}
        self._context.log.info(
            "Ended an answer, as the access of its client has changed", extra={"attrs": attrs}
        )
        cut(self._transport)

    def _is_still_allowed(self, request: WebRequest) -> bool:
        settings = self._context.settings
        earlier = self._admitted_by
        if settings and earlier and not settings.still_admits(request.user, earlier):
            return False
        return self._context.still_allows(request)

    def check(self, now_us: int) -> None:
        """Enforce the timeouts, and changed access on long responses. The server calls this every few seconds."""
        if self._request is not None and not self._is_still_allowed(self._request):
            self._expel()
            return
        if self._io.has_answered:
            self._io.has_answered = False
            self._since_us = now_us
        waited_us = now_us - self._since_us
        unsent_bytes = self._transport.get_write_buffer_size()
        if self._write_paused or (self._ending and unsent_bytes):
            if unsent_bytes != self._unsent_bytes:
                self._unsent_bytes = unsent_bytes
                self._since_us = now_us
            elif waited_us > bounds.WRITE_TIMEOUT_US:
                cut(self._transport)
        elif self._answering is not None or self._stream is not None:
            self._check_upload(now_us)
        elif self._ending:
            if waited_us > bounds.LINGER_US:
                self._transport.abort()
        elif not self._waiting:
            self._check_peer(waited_us)

    def _check_upload(self, now_us: int) -> None:
        if (upload := self._upload) is not None and upload.is_wanted:
            self._check_body(now_us - self._since_us, self._body_bytes)
            # A body that has come quickly so far would otherwise be awaited for hours.
            self._check_body(now_us - self._wanted_us, upload.held_bytes)

    def _check_peer(self, waited_us: int) -> None:
        if not self._io.in_message:
            is_crowded = len(self._context.connections) > bounds.CROWD
            timeout_us = bounds.CROWDED_TIMEOUT_US if is_crowded else bounds.IDLE_TIMEOUT_US
            if waited_us > timeout_us:
                self._end()
            self._is_last = waited_us > bounds.IDLE_NOTICE_US
            return
        if self._headers_done:
            self._check_body(waited_us, self._body_bytes)
        elif waited_us > bounds.HEADER_TIMEOUT_US:
            self._refuse(refusal(408))

    def _check_body(self, waited_us: int, body_bytes: int) -> None:
        if waited_us > bounds.BODY_TIMEOUT_US + body_bytes * 1_000_000 // bounds.BODY_BYTES_PER_S:
            self._refuse(refusal(408))


def _connection_line(*, keep_alive: bool, is_http10: bool) -> str:
    if not keep_alive:
        return "Connection: close\r\n"
    return "Connection: keep-alive\r\n" if is_http10 else ""
