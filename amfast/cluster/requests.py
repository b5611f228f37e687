"""Requests with answers between amfast members (docs/development/gossip.md, Between amfast members).

A request is a user message by TCP with a key of its own. Alertmanager drops such a message without a line in its log,
so a request does no harm even if it reaches one that has just taken over the address of an amfast node.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Final

from msgspec import Struct, field

from amfast._ext.codec.pb import encode_part
from amfast._ext.gossip.swim import RemoteError, StreamMessage
from amfast.cluster.errors import describe
from amfast.cluster.roster import LiveMember, Roster
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import report_failure

BODY_BYTES_MAX: Final = 8 << 20
"""Neither a request nor an answer may be longer."""
IN_FLIGHT_MAX: Final = 8
"""At most this many requests are under way to one member. Further ones wait, within their timeout."""
WAITING_MAX: Final = 256
"""At most this many requests to one member are under way or wait. Further ones fail at once."""
HANDLED_MAX: Final = 64
"""At most this many requests are handled at a time, and a quarter of them for one member."""

REQUESTS: Final = "requests"
"""A member that understands requests announces this field."""

_KEY: Final = "amfast"
_PREFIX: Final = encode_part(_KEY, b"")[: 2 + len(_KEY)]
"""Every Part with this key begins with these bytes: a tag, a length and the key."""
_ANSWERED: Final = b"\x00"
_REFUSED: Final = b"\x01"
_REASON_BYTES_MAX: Final = 300
_STRANGER_WAITS: Final = 20
_STRANGER_WAIT_S: Final = 0.05

Handler = Callable[[LiveMember, bytes], Awaitable[bytes]]
"""This gets the asking member and the body, and returns the answer. It raises RequestError to refuse."""

Send = Callable[[LiveMember, bytes, float], Awaitable[StreamMessage]]
"""This sends a user message to a member, and reads its reply within a timeout. Raises OSError and RemoteError."""


class RequestError(Exception):
    """A request got no answer. The text says why, without naming the member."""


class RefusedError(RequestError):
    """The member was reached and has refused the request."""


class _Queue(Struct):
    """The requests to one member."""

    slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(IN_FLIGHT_MAX))
    length: int = 0


def understands_requests(member: LiveMember) -> bool:
    """Return whether a member may be asked. Alertmanager may not."""
    return REQUESTS in member.fields


def is_request(part: bytes) -> bool:
    """Return whether a user message is a request, and not an update of a state."""
    return part.startswith(_PREFIX)


class Requests:
    """Asks other members, and answers them. A handler is cancelled after ``handler_timeout_s``."""

    def __init__(self, roster: Roster, send: Send, clock: Clock, handler_timeout_s: float) -> None:
        self._roster = roster
        self._send = send
        self._clock = clock
        self._handler_timeout_s = handler_timeout_s
        self._handlers: dict[str, Handler] = {}
        self._queues: dict[str, _Queue] = {}
        self._handled: Counter[str] = Counter()
        roster.announce(**{REQUESTS: "1"})

    def handle(self, kind: str, handler: Handler) -> None:
        """Answer the requests of a kind with ``handler``. Requests of other kinds are refused."""
        self._handlers[kind] = handler

    async def ask(self, name: str, kind: str, body: bytes, timeout_s: float) -> bytes:
        """Send a request to the member ``name``, and return its answer. Raises RequestError.

        A request that fails may have been handled, and in rare cases one is handled twice.
        """
        if len(body) > BODY_BYTES_MAX:
            raise RequestError(f"the request has {len(body)} bytes, at most {BODY_BYTES_MAX} are possible")
        queue = self._queues.get(name)
        if queue is None:
            queue = self._queues[name] = _Queue()
        if queue.length >= WAITING_MAX:
            raise RequestError("too many requests wait for it")
        queue.length += 1
        try:
            async with asyncio.timeout(timeout_s), queue.slots:
                member = self._askable(name)
                part = encode_part(_KEY, _join_texts(self._roster.name, name, kind) + body)
                reply = await self._send(member, part, timeout_s)
        except (OSError, RemoteError) as error:
            raise RequestError(describe(error)) from error
        finally:
            queue.length -= 1
            if not queue.length:
                del self._queues[name]
        return _body_of(reply)

    def _askable(self, name: str) -> LiveMember:
        member = self._roster.get(name)
        if member is None:
            raise RequestError("it is not a live member")
        if not understands_requests(member):
            raise RequestError("it is Alertmanager, and takes no requests")
        return member

    async def answer(self, request: bytes) -> bytes:
        """Return the reply to the data of a request's Part. Any failure becomes a refusal with its reason."""
        try:
            return _ANSWERED + await self._answer(request)
        except RequestError as error:
            reason = str(error)
        except TimeoutError:
            reason = "the answer took too long"
        except Exception as error:  # noqa: BLE001 - it is logged
            report_failure(error)
            reason = "the answer failed, see the log of that member"
        return _REFUSED + reason.encode(errors="replace")[:_REASON_BYTES_MAX]

    async def _answer(self, request: bytes) -> bytes:
        (asker, target, kind), body = _split_texts(request, 3)
        if target != self._roster.name:
            raise RequestError("another node has its address now")
        handler = self._handlers.get(kind)
        if handler is None:
            raise RequestError(f"it does not answer requests of the kind {kind!r}")
        if len(body) > BODY_BYTES_MAX:
            raise RequestError("the request is too long")
        if self._handled.total() >= HANDLED_MAX or self._handled[asker] >= HANDLED_MAX // 4:
            raise RequestError("it is busy with other requests")
        self._handled[asker] += 1
        try:
            async with asyncio.timeout(self._handler_timeout_s):
                answer = await handler(await self._member(asker), body)
        finally:
            self._handled[asker] -= 1
            if not self._handled[asker]:
                del self._handled[asker]
        if len(answer) > BODY_BYTES_MAX:
            raise RequestError(f"the answer has {len(answer)} bytes, at most {BODY_BYTES_MAX} are possible")
        return answer

    async def _member(self, name: str) -> LiveMember:
        """Return the asking member. The first request of a new one can be faster than the gossip about its join."""
        for _ in range(_STRANGER_WAITS):
            if (member := self._roster.get(name)) is not None:
                return member
            await self._clock.sleep(_STRANGER_WAIT_S)
        raise RequestError("it does not know this node as a member")


def _body_of(reply: StreamMessage) -> bytes:
    status, body = reply.user_state[:1], reply.user_state[1:]
    if reply.kind == "user" and status == _REFUSED:
        raise RefusedError(body[:_REASON_BYTES_MAX].decode(errors="replace"))
    if reply.kind != "user" or status != _ANSWERED or len(body) > BODY_BYTES_MAX:
        raise RequestError("its reply is not an answer to a request")
    return body


def _join_texts(*texts: str) -> bytes:
    """Return each text after one byte with its length."""
    return b"".join(bytes((len(encoded),)) + encoded for encoded in map(str.encode, texts))


def _split_texts(data: bytes, count: int) -> tuple[list[str], bytes]:
    """Return the first ``count`` texts of :func:`_join_texts`, and what follows them. Raises RequestError."""
    texts = []
    offset = 0
    for _ in range(count):
        if offset >= len(data) or (end := offset + 1 + data[offset]) > len(data):
            raise RequestError("the request is cut off")
        texts.append(data[offset + 1 : end].decode(errors="replace"))
        offset = end
    return texts, data[offset:]
