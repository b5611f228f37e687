"""Keeps a list that is being sent whole when a reload comes, and of one configuration."""

import asyncio
import zlib
from collections import deque
from collections.abc import Callable, Generator, Iterator

from amfast.memory.budget import MemoryBudget, room_bytes
from amfast.runtime.clock import Clock
from amfast.web.message import Part


class _Rest:
    """The portions of a list that its client has not taken yet."""

    def __init__(self, portions: Iterator[Part]) -> None:
        self._portions = portions
        self._packed: deque[bytes] = deque()
        self._packed_bytes = 0
        self._error: Exception | None = None

    def take(self) -> Part | None:
        """The next portion, or None at the end."""
        if self._packed:
            return zlib.decompress(self._packed.popleft())
        if self._error is not None:
            raise self._error
        return next(self._portions, None)

    async def write_ahead(self, bytes_max: int) -> bool:
        """Make one more portion and keep it compressed. Returns False at the end, or if the list had to be given up."""
        if self._packed_bytes > bytes_max:
            self._packed.clear()
            self._portions = iter(())
            self._error = MemoryError(
                "a reload came while a client read a list, and its rest is too large to keep"
            )
            return False
        try:
            part = next(self._portions, None)
            if callable(part):
                await part()
            elif part:
                self._packed.append(zlib.compress(part, 1))
                self._packed_bytes += len(self._packed[-1])
        except Exception as error:  # noqa: BLE001 - it ends the answer when its turn comes, and not the reload
            self._error = error
            return False
        return part is not None


class OpenLists:
    """The lists of alerts and groups that clients are reading.

    A list is written only as fast as its client reads, from the groups, routes and rules in force. A reload cannot
    wait for that, so it has the rest written at once. Then a slow client holds only bytes, and no configuration.
    If the node cannot afford these, the answer fails, which resets its connection.
    """

    def __init__(self, clock: Clock, budget: MemoryBudget) -> None:
        self._budget = budget
        self._clock = clock
        self._unwritten: dict[_Rest, None] = {}
        self.reloads = 0
        """Work that has begun when this was lower has to begin again."""
        self.is_allowed = asyncio.Event()
        """This is clear while a reload has replaced only a part of the configuration."""
        self.is_allowed.set()

    def portions(self, begin: Callable[[], Iterator[Part]]) -> Iterator[Part]:
        """Yield a list. One that has no text yet begins again after a reload, as its filter may take very long."""
        part: Part | None = None
        while part is None:
            while not self.is_allowed.is_set():
                yield self.allowed
            portions = begin()
            part = yield from self._first_text(portions)
        rest = _Rest(portions)
        self._unwritten[rest] = None
        try:
            while part is not None:
                yield part
                part = rest.take()
        finally:
            self._unwritten.pop(rest, None)

    def _first_text(self, portions: Iterator[Part]) -> Generator[Part, None, bytes | None]:
        """Return the first portion with text, or None if a reload comes before it."""
        reloads = self.reloads
        for part in portions:
            if isinstance(part, bytes) and part:
                return part
            yield part
            if self.reloads != reloads:
                return None
        return b""

    async def allowed(self) -> None:
        """Return when no reload is half done."""
        while not self.is_allowed.is_set():
            await self.is_allowed.wait()

    async def finish(self) -> None:
        """Let no list begin until ``is_allowed`` is set, and write to their end those that have begun."""
        self.is_allowed.clear()
        self.reloads += 1
        for rest in list(self._unwritten):
            bytes_max = room_bytes(self._budget.affordable_bytes())
            while rest in self._unwritten and await rest.write_ahead(bytes_max):
                await self._clock.pause()
            self._unwritten.pop(rest, None)
