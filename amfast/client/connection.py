"""One HTTP/1.1 connection (RFC 9112), which is kept open and carries one request at a time."""

import asyncio
from collections.abc import Callable, Iterator
from typing import Final, cast

from amfast.client import answers
from amfast.client.answer_parser import SHORT_BYTES, AnswerParser, ParsedAnswer, parse_whole
from amfast.client.answers import EXTRAS_END_S, NO_SECRETS, Answer
from amfast.client.body import Body, chunks_of
from amfast.client.errors import HttpError
from amfast.client.sockets import UNREAD_BYTES, SlowReaderWatch

MISDIRECTED: Final = 421
_REDIRECT: Final = 300
_SERVER_ERROR: Final = 500
_CHUNKS_IN_A_ROW: Final = 16
"""This is a megabyte. A server that takes a large body as fast as it comes would otherwise hold up the event loop."""
_NOT_HTTP: Final = "the answer is not valid HTTP"


class ClientConnection(asyncio.Protocol):
    """Sends requests and parses their answers. It calls ``on_idle`` whenever it can take another request.

    Once the headers of an answer have arrived, the answer counts, even if its body is too long, too slow or broken. The
    connection is closed then, and also when the server sends something that no request asked for. The slow body of a
    success is first read on if ``may_read_on`` allows it, because a server may stop its work when the client leaves.
    A server that reports success before it has read the request still gets the rest, within the request's time.
    """

    def __init__(self, on_idle: Callable[[ClientConnection], None]) -> None:
        self.loop = asyncio.get_running_loop()
        self.on_lost: Callable[[ClientConnection], None] = lambda _connection: None
        self.may_read_on: Callable[[], bool] = bool
        self.is_closed = False
        self.idle_since_s = 0.0
        self.opened_s = self.loop.time()
        self.edition: object = None
        """The state of the configuration and of its TLS files with which the connection was opened."""
        self.bytes_received = 0
        """The number of bytes that have arrived since the last request was sent."""
        self._on_idle = on_idle
        self._transport: asyncio.Transport | None = None
        self._answer: asyncio.Future[Answer] | None = None
        self._secrets = NO_SECRETS
        self._parser: AnswerParser | None = None
        """The parser of an answer of which a part has arrived."""
        self._body_end_s = 0.0
        self._body_timer: asyncio.TimerHandle | None = None
        self._late_body: asyncio.Future[bytes] | None = None
        """This is set while the body is read on after its answer was handed on."""
        self._unsent: Iterator[bytes] | None = None
        """The rest of a long request, which is given to the transport only as the server takes it."""
        self._is_writing_paused = False
        self._rest_timer: asyncio.TimerHandle | None = None
        """This is set while the rest of a request is written after its answer, and ends that."""

    def send(self, head: bytes, body: Body | None, secrets: frozenset[str]) -> asyncio.Future[Answer]:
        """Send a request. The future gives the answer, which carries ``secrets`` on, or raises HttpError.

        ``head`` has the request line and all headers except ``Content-Length``.
        """
        answer = self._answer = self.loop.create_future()
        self._secrets = secrets
        self.bytes_received = 0
        self._body_end_s = EXTRAS_END_S.get()
        if self._transport is None or self._transport.is_closing():
            self._fail(HttpError("the server closed the connection"))
        elif body is None:
            self._transport.write(head + b"\r\n")
        elif len(body) <= UNREAD_BYTES:
            self._transport.write(b"%bContent-Length: %d\r\n\r\n%b" % (head, len(body), bytes(body)))
        else:
            self._unsent = chunks_of(body)
            self._transport.write(b"%bContent-Length: %d\r\n\r\n%b" % (head, len(body), next(self._unsent)))
            self._write_on()
            watch = SlowReaderWatch(self._transport)
            answer.add_done_callback(lambda _answer: watch.close())
        return answer

    def _write_on(self) -> None:
        """Write the next pieces of a long request, and leave the others to a later iteration of the event loop."""
        for _ in range(_CHUNKS_IN_A_ROW):
            transport = self._transport
            if self._unsent is None or self._is_writing_paused or transport is None or transport.is_closing():
                return
            chunk = next(self._unsent, None)
            if chunk is None:
                self._unsent = None
                if self._rest_timer is not None:
                    transport.close()  # Unlike an abort, this sends what the transport still holds.
            else:
                transport.write(chunk)
        self.loop.call_soon(self._write_on)

    def close_if_abandoned(self) -> bool:
        """Close the connection if the wait for its answer was cancelled, and return whether it was.

        A task can also be cancelled after its answer has arrived, when the connection already serves another request.
        """
        is_abandoned = self._answer is not None and self._answer.cancelled()
        if is_abandoned:
            self.close()
        return is_abandoned

    def close(self) -> None:
        """Abort the connection, and any request on it."""
        self.is_closed = True
        self._unsent = None
        if self._rest_timer is not None:
            self._rest_timer.cancel()
            self._rest_timer = None
        if self._transport is not None:
            self._transport.abort()

    def _succeed(self, parsed: ParsedAnswer) -> None:
        if self._body_timer is not None:
            self._body_timer.cancel()
            self._body_timer = None
        answer, self._answer = self._answer, None
        self._parser = None
        if answer is not None and not answer.done():
            answer.set_result(Answer(parsed.status, parsed.body, parsed.headers, self._secrets))
        elif (late_body := self._late_body) is not None:
            self._late_body = None
            if not late_body.done():
                late_body.set_result(parsed.body)

    def _fail(self, error: HttpError) -> None:
        self.close()
        if self._parser is not None and self._parser.status is not None:
            self._succeed(self._parser.result())  # The status already shows whether the request worked.
            return
        answer, self._answer = self._answer, None
        if answer is not None and not answer.done():
            answer.set_exception(error)

    def _on_slow_body(self, parser: AnswerParser) -> None:
        """Hand on the answer as far as it has come, and go on reading if it is a success."""
        parsed, answer = parser.result(), self._answer
        is_worth_it = parsed.status < _REDIRECT and self.loop.time() < self._body_end_s and self.may_read_on()
        if answer is None or answer.done() or not is_worth_it:
            self._truncate_body(parser)
            return
        self._answer, self._late_body = None, self.loop.create_future()
        answer.set_result(
            Answer(parsed.status, parsed.body, parsed.headers, self._secrets, late_body=self._late_body)
        )
        self._body_timer = self.loop.call_at(self._body_end_s, self._truncate_body, parser)

    def _truncate_body(self, parser: AnswerParser) -> None:
        self.close()
        self._succeed(parser.result())

    def _parse_piece(self, data: bytes) -> ParsedAnswer | None:
        """Parse the next bytes of an answer, and return the answer if they end it."""
        parser = self._parser = self._parser or AnswerParser()
        try:
            if parser.feed(data):
                return parser.result()
        except ValueError:
            # The server has read the request, so a retry would only deliver it twice.
            self._fail(HttpError(_NOT_HTTP, retry=False, suspect="scheme"))
            return None
        if parser.status is not None and self._body_timer is None:
            end_s = min(self.loop.time() + answers.BODY_WAIT_S, self._body_end_s)
            self._body_timer = self.loop.call_at(end_s, self._on_slow_body, parser)
        return None

    # The event loop calls the following methods.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        if self.is_closed:
            cast("asyncio.Transport", transport).abort()
            return
        self._transport = cast("asyncio.Transport", transport)

    def connection_lost(self, exc: Exception | None) -> None:
        if self._transport is not None:
            self._transport = None
            self.on_lost(self)
        cause = "" if exc is None else f" ({type(exc).__name__})"
        self._fail(HttpError(f"the server closed the connection{cause}", lost=True))

    def pause_writing(self) -> None:
        self._is_writing_paused = True

    def resume_writing(self) -> None:
        self._is_writing_paused = False
        self.loop.call_soon(self._write_on)

    def data_received(self, data: bytes) -> None:
        if self._answer is None and self._late_body is None:
            self.close()
            return
        may_be_whole = not self.bytes_received and len(data) <= SHORT_BYTES
        self.bytes_received += len(data)
        parsed = (parse_whole(data) if may_be_whole else None) or self._parse_piece(data)
        if parsed is not None:
            self._succeed(parsed)
            self._keep_or_close(parsed)

    def _keep_or_close(self, parsed: ParsedAnswer) -> None:
        transport = self._transport
        if transport is None or self.is_closed:
            self.close()
            return
        if self._unsent is not None:
            chunk = next(self._unsent, None)
            if chunk is None:
                self._unsent = None
            else:
                transport.write(chunk)
        # A server may answer early, and the unsent rest of a request must not become the start of the next one.
        is_sent = self._unsent is None and not transport.get_write_buffer_size()
        # Behind a load balancer, only a new connection can reach another server than the one that has failed.
        if is_sent and parsed.is_reusable and parsed.status < _SERVER_ERROR and parsed.status != MISDIRECTED:
            self._on_idle(self)
        elif is_sent or parsed.status >= _REDIRECT:
            self.close()
        else:
            self._rest_timer = self.loop.call_at(self._body_end_s, self.close)
            if self._unsent is None:
                transport.close()

    def eof_received(self) -> bool:
        """Let the transport close, which also completes an answer that has no stated length."""
        if self._rest_timer is not None:
            return True  # A server that has nothing more to say may still be reading.
        if self._answer is None:
            self.close()
        return False
