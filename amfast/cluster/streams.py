"""Answers the TCP streams that other members open (docs/development/alertmanager/gossip.md, Streams)."""

import asyncio
import logging
import re
from collections.abc import Callable, Coroutine, Generator
from contextlib import closing

from amfast._ext.codec.pb import decode_part
from amfast._ext.gossip.swim import RemoteError, StreamMessage, StreamReader
from amfast._ext.gossip.wire import LabelError, SizeError
from amfast.cluster.errors import warn_of_size
from amfast.cluster.long_messages import ArrivingState, taking_whole
from amfast.cluster.node import GossipNode
from amfast.cluster.requests import Requests, is_request
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_BYTES

STREAMS_MAX = 256
PUSH_PULLS_MAX = 127
BUFFERED_BYTES_MAX = 144 << 20
"""All open streams together may bring this many bytes, which is a little more than the longest state."""
_HTTP = re.compile(rb"[A-Z]{3,7} [/*h]")
_TLS = b"\x16\x03"
_NOT_HTTP = (
    b"HTTP/1.0 400 Bad Request\r\n\r\n"
    b"This is the gossip port of the node. Its API is on the port of --web.listen-address, 9093 by default.\n"
)
_ADVICE = {
    "HTTP": "clients need the port of --web.listen-address",
    "TLS": "clients need the port of --web.listen-address, and either all nodes or none need --cluster.tls-config",
}
_WARN_AGAIN_US = 300 * 1_000_000


class Streams:
    """The streams that peers have opened to a node.

    ``begin`` starts a task for an answer that takes a while, and ``pump`` carries out what the node has decided since.
    """

    def __init__(
        self,
        label: bytes,
        node: GossipNode,
        log: logging.Logger,
        *,
        clock: Clock,
        requests: Requests,
        begin: Callable[[Coroutine[None, None, None]], object],
        pump: Callable[[], None],
    ) -> None:
        self.label = label
        self.node = node
        self.log = log
        self.requests = requests
        self.begin = begin
        self.pump = pump
        self.open = 0
        self.push_pulls = 0
        self.buffered_bytes = 0
        self._clock = clock
        self._warned_us: dict[str, int] = {}

    def warn_of(self, protocol: str) -> None:
        """Log that a stream has another protocol, at most once in five minutes for each."""
        if self.may_warn(protocol):
            err = f"the peer sent {protocol} to the gossip port: {_ADVICE[protocol]}"
            self.log.warning("Connection with the wrong protocol", extra={"attrs": {"err": err}})

    def may_warn(self, subject: str) -> bool:
        """Return whether five minutes have passed since the last warning about a subject."""
        now_us = self._clock.monotonic_us()
        if subject in self._warned_us and now_us - self._warned_us[subject] < _WARN_AGAIN_US:
            return False
        self._warned_us[subject] = now_us
        return True

    def accept(self) -> Acceptor | None:
        """Return a new stream; None if too many are open."""
        return Acceptor(self) if self.open < STREAMS_MAX else None


class Acceptor:
    """The accepting side of one stream. It takes one message and gives at most one answer.

    Only after a request of another amfast member does it take a further message.
    """

    def __init__(self, streams: Streams) -> None:
        self._streams = streams
        self._reader = StreamReader(streams.label, apart=True)
        self._push_pull = False
        self._bytes = 0
        self._is_closed = False
        self._rest: asyncio.StreamReader | None = None
        """While a task reads a long message, this passes it the bytes."""
        self.transport: asyncio.ReadTransport | None = None
        self.on_answer: Callable[[bytes], object] = lambda _answer: None
        self.is_kept = False
        streams.open += 1

    def feed(self, data: bytes) -> bytes | None:
        """Feed received bytes, and return the answer, which may be empty. The stream then closes unless it is kept.

        Returns None if more bytes are needed, or if :attr:`on_answer` gets the answer later.
        """
        if self._rest is None and self._reader.has_long():
            return None  # Nothing follows a message before its answer.
        self.is_kept = False
        self._bytes += len(data)
        self._streams.buffered_bytes += len(data)
        if self._streams.buffered_bytes > BUFFERED_BYTES_MAX:
            return self._refused(SizeError(f"peers send more than {BUFFERED_BYTES_MAX} bytes at a time"))
        if self._rest is not None:
            self._rest.feed_data(data)
            return None
        return self._read(data)

    def _read(self, data: bytes) -> bytes | None:
        try:
            message = self._reader.feed(data)
        except RemoteError as error:
            if answer := self._for_other_protocol(data):
                return answer
            return self._refused(error)
        if message is not None:
            return self._answered(message)
        if self._reader.has_long():
            self._rest = asyncio.StreamReader()
            if self.transport is not None:
                self._rest.set_transport(self.transport)
            self._streams.begin(self._read_long(self._rest))
        return None

    async def _read_long(self, rest: asyncio.StreamReader) -> None:
        """Take a long message. The peer of a push/pull waits for its answer, so that comes before the merging ends."""
        try:
            with closing(self._streams.node.long_message(self._taking)) as long:
                try:
                    message = await long.receive(self._reader, rest)
                except OSError:
                    await long.salvage()
                    return
                if message.kind == "push_pull":
                    self._give(self._answered(message))
                taken = await long.finish()
                if message.kind != "push_pull":
                    self._give(self._answered(taken or message))
        except RemoteError as error:
            self.on_answer(self._refused(error))
        finally:
            self._rest = None
            if self._is_closed:
                self._release()

    def _give(self, answer: bytes | None) -> None:
        if answer is not None:
            self.on_answer(answer)

    def _taking(self, message: StreamMessage, state: ArrivingState) -> Generator[None, None, StreamMessage]:
        node = self._streams.node
        if message.kind == "push_pull":
            node.warn_of_other_cluster(message)
            node.take_push_pull(message)
            self._streams.pump()
            yield from node.channels.receiving_full_state(state)
        elif message.kind == "user":
            yield from state.filling(STEP_BYTES)
            if is_request(bytes(state.buffer)):
                return (yield from taking_whole(message, state))
            yield from node.channels.receiving_update(state)
        return message

    def _for_other_protocol(self, data: bytes) -> bytes:
        """Log a stream that begins with HTTP or TLS, and return its answer. Only HTTP gets one."""
        is_first_read = len(data) == self._bytes
        if is_first_read and _HTTP.match(data):
            self._streams.warn_of("HTTP")
            return _NOT_HTTP
        if is_first_read and data.startswith(_TLS):
            self._streams.warn_of("TLS")
        return b""

    def _refused(self, error: RemoteError) -> bytes:
        """Log an unusable stream and return the answer. Only what an operator can mend gets a warning."""
        if isinstance(error, SizeError) and self._streams.may_warn("size"):
            warn_of_size(self._streams.log, error)
        level = logging.WARNING if isinstance(error, LabelError) else logging.DEBUG
        self._streams.log.log(level, "unusable stream", extra={"attrs": {"err": str(error)}})
        if not error.answer:
            return b""
        return self._streams.node.core.error_reply(str(error))

    def _answered(self, message: StreamMessage) -> bytes | None:
        if message.kind == "user" and is_request(message.user_state):
            return self._begin_request(message.user_state)
        if message.kind != "push_pull":
            return self._streams.node.answer(message)
        if self._is_closed or self._streams.push_pulls >= PUSH_PULLS_MAX:
            return b""
        self._push_pull = True
        self._streams.push_pulls += 1
        self._streams.begin(self._answer_push_pull(message))
        return None

    def _begin_request(self, part: bytes) -> bytes | None:
        try:
            _, request = decode_part(part)
        except ValueError:
            return b""
        self._streams.begin(self._answer_request(request))
        return None

    async def _answer_request(self, request: bytes) -> None:
        reply = await self._streams.requests.answer(request)
        if self._is_closed:
            return
        self._streams.buffered_bytes -= self._bytes
        self._bytes = 0
        self._reader = StreamReader(self._streams.label, apart=True)
        self.is_kept = True
        self.on_answer(self._streams.node.core.user_message(reply))

    async def _answer_push_pull(self, message: StreamMessage) -> None:
        answer = await self._streams.node.answer_push_pull(message)
        self._streams.pump()  # This is needed even if the peer is gone by now.
        self.on_answer(answer)

    def close(self) -> None:
        """Release what the stream counted against the limits, after it has ended and what it brought is merged."""
        self._is_closed = True
        if self._rest is None:
            self._release()
        else:
            self._rest.feed_eof()

    def _release(self) -> None:
        self._streams.open -= 1
        self._streams.buffered_bytes -= self._bytes
        self._streams.push_pulls -= self._push_pull
