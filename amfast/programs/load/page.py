"""Acts as a tab with the web UI. It listens to the node's events, and asks for its first screen after each change."""

import asyncio
import re
import time
from collections.abc import Callable
from http import HTTPStatus
from typing import Final, cast

from amfast.programs.load.client import LoadAnswer
from amfast.programs.load.target import Target

EVENTS: Final = "/api/v2/events"
SCREEN: Final = "/api/v2/alerts/groups/summary?incidents=true&limit=50&fold=true&live=true"
AGAIN_S: Final = 5.0
"""Seconds until it listens again to a node that went away, or that has no events."""
BUSY: Final = 503
"""The status if too many clients ask at the same time, as all tabs do after a change."""
AGAIN_BUSY_S: Final = 0.1
"""Seconds until the first of these tabs asks again. The others follow one by one."""
_CHANGE: Final = re.compile(rb"data: (?:alerts|silences)\n")
_STATUS: Final = re.compile(rb"HTTP/1\.[01] ([0-9]{3})")
_OK: Final = 200


class Listener(asyncio.Protocol):
    """One stream of events. ``changed`` is set when the tab should fetch its data again, and when the stream ends."""

    def __init__(self, target: Target, begun: Callable[[LoadAnswer], None]) -> None:
        self.target = target
        self.changed = asyncio.Event()
        self.is_open = False
        self._begun = begun
        self._has_begun = False
        self._asked_ns = 0
        self._transport: asyncio.Transport | None = None

    async def open(self) -> None:
        """Begin to listen. Raises OSError."""
        self.changed.clear()
        await asyncio.get_running_loop().create_connection(lambda: self, self.target.host, self.target.port)

    def close(self) -> None:
        """Stop listening."""
        if self._transport is not None:
            self._transport.abort()

    # Called by asyncio

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.is_open = True
        self._has_begun = False
        self._transport = cast("asyncio.Transport", transport)
        self._transport.write(self.target.get(EVENTS, "text/event-stream"))
        self._asked_ns = time.perf_counter_ns()

    def data_received(self, data: bytes) -> None:
        if not self._has_begun:
            self._has_begun = True
            status_line = _STATUS.match(data)
            status = int(status_line[1]) if status_line else 0
            problem = "" if status == _OK else "no stream of events: --pages are for amfast"
            if status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
                problem = "no stream of events: --pages need a token that may read"
            self._begun(LoadAnswer(status, len(data), time.perf_counter_ns() - self._asked_ns, problem))
            if status != _OK:
                self.close()
        if _CHANGE.search(data):
            self.changed.set()

    def connection_lost(self, _exc: Exception | None) -> None:
        self.is_open = False
        self._transport = None
        self.changed.set()
