"""Keeps the forecasts of large groups within the node's memory.

A forecast runs the flushes of a whole group, so it takes as much memory as they do. People ask for explanations most
when a flood has filled the node, and several may ask at once.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Final, Self

LARGE_ALERTS: Final = 3000
"""The forecast of a smaller group takes two megabytes at most, for which the node always has room."""
ALERT_BYTES: Final = 1100
"""So much has to be free for each alert: 500 bytes for the forecast, and the rest for a flush that begins meanwhile."""


class ForecastRoom:
    """What all requests of a node share."""

    def __init__(self, free_bytes: Callable[[], int]) -> None:
        self.free_bytes = free_bytes
        self.lock = asyncio.Lock()


class RoomClaim:
    """The claim of one request. From its first large forecast to its end, those of other requests wait."""

    def __init__(self, room: ForecastRoom) -> None:
        self._room = room
        self._has_lock = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._has_lock:
            self._room.lock.release()

    async def fits(self, alerts: int) -> bool:
        """Whether a group of so many alerts may be forecast."""
        if alerts < LARGE_ALERTS:
            return True
        if not self._has_lock:
            self._has_lock = await self._room.lock.acquire()
        return self._room.free_bytes() >= alerts * ALERT_BYTES
