"""The state that the connections of one server share."""

from __future__ import annotations

import logging
from typing import Protocol

from amfast._ext.http.http_protocol import ServerShared
from amfast._ext.http.request_heads import Heads
from amfast.runtime.clock import Clock
from amfast.web import bounds
from amfast.web.answer_heads import AnswerHeads
from amfast.web.message import Handler, Request
from amfast.web.settings import Settings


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

    __slots__ = ("answer_heads", "bodies_bytes", "clock", "connections", "handler", "log", "settings")

    def __init__(
        self, handler: Handler, clock: Clock, log: logging.Logger, settings: Settings | None = None
    ) -> None:
        self.settings = settings
        self.answer_heads = AnswerHeads(
            clock, tuple if settings is None else lambda: settings.config.http.headers
        )
        super().__init__(
            Heads(bounds.HEADS_MAX),
            bounds.PAD_BYTES,
            bounds.PADS_MAX,
            Request,
            handler,
            self.answer_heads.bare,
            clock.now_ns,
        )
        self.handler = handler
        self.clock = clock
        self.log = log
        self.connections: set[Open] = set()
        self.bodies_bytes = 0
