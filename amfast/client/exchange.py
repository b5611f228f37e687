"""One request and its answer, on connections that are kept."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final, NamedTuple

from amfast._ext.answer import request_of
from amfast.client import heads
from amfast.client.answers import NO_SECRETS, Answer
from amfast.client.connection import Connection
from amfast.client.connection_pool import KEPT_S, ConnectionPool, IdleConnections
from amfast.client.dial_metrics import DialMetrics
from amfast.client.errors import HttpError
from amfast.client.http_route import connect, route_to
from amfast.client.proxies import proxy_for
from amfast.client.timeouts import Timeouts
from amfast.client.tls import Contexts
from amfast.client.urls import in_parts, proxy_of, target_of
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig

JUST_NOW_S: Final = 1.0
"""A connection that answered so lately is still there."""
_TIRED: Final = 408
"""What a server says that ends an idle connection: it has not seen our request."""


class Call(NamedTuple):
    """A request but for its body: where it goes, and what is said before the length of the body."""

    line: IdleConnections
    head: bytes
    secrets: frozenset[str] = NO_SECRETS
    """What the head says that must not be shown."""


class Exchange:
    """Makes requests over HTTP/1.1, through proxies where that is wanted. No cookies, no automatic decompression.

    There is no limit to the connections: one receiver that hangs delays no other.
    """

    def __init__(self, environment: Mapping[str, str], dials: DialMetrics, limits: Timeouts) -> None:
        self._environment = environment
        self._dials = dials
        self._limits = limits
        self._contexts = Contexts()
        self._idle = ConnectionPool()
        self._open: set[Connection] = set()

    def close(self) -> None:
        """Cut all connections; the next request would open new ones."""
        self._idle.close()
        for wire in list(self._open):
            wire.close()

    def check(self, config: TlsConfig) -> None:
        """Raise HttpError when TLS cannot be spoken so."""
        if config != TlsConfig():
            self._contexts.get(config)

    def call(self, method: str, url: str, headers: list[tuple[str, str]], config: HttpConfig) -> Call:
        """What to say, and to whom. Raises HttpError."""
        try:
            place, query = in_parts(url)
            target = target_of(place)
            named = proxy_for(config, place, self._environment)
            proxy = None if named is None else proxy_of(named)
        except ValueError:
            raise HttpError("the URL is malformed", retry=False) from None
        way = route_to(target, proxy, config)
        head = heads.request(method, target, query, headers, None if way.host else proxy)
        return Call(self._idle.line(way), head)

    async def request(
        self, call: Call, body: bytes | None, *, once: bool = False, afresh: bool = False
    ) -> Answer:
        """Raises HttpError. ``once``: the request must not be made again when it may have arrived.

        ``afresh``: no kept connection is tried.
        """
        answer = None if afresh else await self.ask_kept(call, body, math.inf, once=once)
        if answer is not None:
            return answer
        wire = await self._dial(call.line)
        asked = wire.asked + 1
        try:
            made: Answer = await wire.ask(request_of(call.head, body), call.secrets)
        except asyncio.CancelledError:
            if wire.asked == asked:
                wire.close()
            raise
        return made

    async def ask_kept(
        self,
        call: Call,
        body: bytes | None,
        end_s: float,
        *,
        once: bool = False,
    ) -> Answer | None:
        """Ask on a kept connection. None where there is none, or where the request can be made again on a new one.

        Raises HttpError, and TimeoutError if the loop's time comes to be ``end_s``.
        """
        line, limits = call.line, self._limits
        kept: Connection | None = self._idle.take(line, JUST_NOW_S if once else KEPT_S)
        if kept is None:
            return None
        kept.end_s = end_s
        limits.begin(kept)
        asked = kept.asked + 1
        """Another number says that the answer has come, and that the connection is somebody else's already."""
        try:
            answer: Answer = await kept.ask(request_of(call.head, body), call.secrets)
            if answer.status != _TIRED:
                return answer
        except HttpError:
            if once or kept.has_heard:
                raise
        except (asyncio.CancelledError, TimeoutError):
            if kept.asked == asked:
                kept.close()
                if not kept.has_heard:
                    self._idle.drop(line)  # what swallowed this request may have done so to all of them
            raise
        finally:
            if kept.asked == asked:
                del limits.under_way[kept]
        return None

    async def _dial(self, line: IdleConnections) -> Connection:
        wire = Connection(partial(self._idle.give, line))
        self._dials.begin()
        try:
            await connect(wire, line.way, self._contexts)
        except BaseException as error:
            wire.close()
            self._dials.fail(error)
            raise
        wire.on_end = partial(self._ended, self._dials.succeed())
        if not wire.is_closed:
            self._open.add(wire)
        return wire

    def _ended(self, count: Callable[[], None], wire: Connection) -> None:
        self._open.discard(wire)
        count()
