"""The state that the connections of one server share."""

import logging
import sys
from collections.abc import Awaitable, Callable
from typing import Any, Protocol

from amfast._ext.http.http_protocol import ServerShared
from amfast._ext.http.request_heads import Heads
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Signal
from amfast.runtime.tls_errors import TlsError, TlsErrors
from amfast.web import bounds
from amfast.web.message import Handler, Response, WebRequest
from amfast.web.server.answer_heads import AnswerHeads
from amfast.web.server.settings import WebSettings
from amfast.web.server.sockets import format_address
from amfast.web.upload import Upload

type Screen = Callable[[WebRequest, int], Response | Awaitable[object] | None]
"""Judges a request by its head, and by the bytes of its body that are held at most if it has to wait.

It returns a refusal, what to await before it is asked again, or None to read on.
"""


class Open(Protocol):
    """A connection as the server sees it."""

    def check(self, now_us: int) -> None:
        """Enforce the timeouts."""

    def drain(self) -> None:
        """Close after the current response, or at once if there is none."""

    def abort(self) -> None:
        """Close at once."""


class ServerContext(ServerShared):
    """Holds the handler, the clock and the open connections, and counts the memory of their bodies."""

    __slots__ = (
        "_refusals",
        "affordable_bytes",
        "answer_heads",
        "bodies_bytes",
        "clock",
        "connected",
        "connections",
        "handler",
        "log",
        "on_lost",
        "posts_alerts",
        "screen",
        "settings",
        "still_allows",
        "uploads",
    )

    def __init__(
        self, handler: Handler, clock: Clock, log: logging.Logger, settings: WebSettings | None = None
    ) -> None:
        self.settings = settings
        self.screen: Screen = lambda _request, _held_bytes: None
        self.posts_alerts: Callable[[WebRequest], bool] = lambda _request: False
        self.on_lost: Callable[[WebRequest, int], None] = lambda _request, _status: None
        self.affordable_bytes: Callable[[], int] = lambda: sys.maxsize
        self.still_allows: Callable[[WebRequest], bool] = lambda _request: True
        self.answer_heads = AnswerHeads(clock, tuple if settings is None else settings.headers)
        super().__init__(
            Heads(bounds.HEADS_MAX),
            bounds.PAD_BYTES,
            bounds.PADS_MAX,
            WebRequest,
            handler,
            self.answer_heads.bare,
            clock.now_ns,
        )
        self.handler = handler
        self.clock = clock
        self.log = log
        self._refusals = TlsErrors(clock, log)
        self.connections: set[Open] = set()
        self.connected = Signal()
        self.bodies_bytes = 0
        self.uploads: set[Upload] = set()

    def log_refusal(self, refusal: TlsError, address: Any) -> None:  # noqa: ANN401 - it depends on the family
        """Log a connection that was refused before its first request."""
        has_port = isinstance(address, tuple)
        where = format_address(address) if has_port else "a local process"
        self._refusals.accepted(refusal, str(address[0]) if has_port else "", where)
