"""What the connections of one server have in common."""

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
    """A connection, as the server deals with it."""

    def check(self, now_us: int) -> None:
        """Look whether the peer takes too long over what it is doing."""

    def drain(self) -> None:
        """Close when the request under way is answered, at once without one."""

    def abort(self) -> None:
        """Close at once."""


class ServerContext(ServerShared):
    """The handler and the clock, and what all connections hold together."""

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
