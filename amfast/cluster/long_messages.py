"""Reads a long message as it arrives, because a peer's state may be larger than this node's whole memory.

The bytes are buffered for as long as they are affordable, so a node with memory to spare takes them as fast as the peer
sends. Beyond that it merges some before it reads on, and TCP has the peer wait.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Generator, Iterator
from typing import Final

from amfast._ext.gossip.swim import StreamMessage, StreamReader
from amfast.memory.budget import MemoryBudget
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_BYTES

VARINT_BYTES_MAX: Final = 10


class ArrivingState:
    """The user state of a message. Its generators yield after each step, and for as long as bytes are missing."""

    def __init__(self, size: int, next_piece: Callable[[], bytes]) -> None:
        self.size = size
        self.position = 0
        """So many bytes have been taken or skipped."""
        self.buffer = bytearray()
        """The bytes from ``position`` on, as far as they were asked for."""
        self._next_piece = next_piece

    def filling(self, count: int) -> Iterator[None]:
        """Have the buffer hold ``count`` bytes, or all that are left."""
        while len(self.buffer) < min(count, self.size - self.position):
            self.buffer += self._next_piece()
            yield

    def taking(self, count: int) -> Generator[None, None, bytes]:
        yield from self.filling(count)
        taken = bytes(memoryview(self.buffer)[:count])
        del self.buffer[:count]
        self.position += len(taken)
        return taken

    def skipping(self, count: int) -> Iterator[None]:
        for start in range(0, count, STEP_BYTES):
            yield from self.taking(min(count - start, STEP_BYTES))

    def peeking_varint(self) -> Generator[None, None, tuple[int, int]]:
        """Give the number that comes next, and its length in bytes. Raises ValueError."""
        yield from self.filling(VARINT_BYTES_MAX)
        number = 0
        for index, byte in enumerate(self.buffer[:VARINT_BYTES_MAX]):
            number |= (byte & 0x7F) << 7 * index
            if not byte >> 7:
                return number, index + 1
        raise ValueError("a number is cut off")

    def taking_varint(self) -> Generator[None, None, int]:
        number, length = yield from self.peeking_varint()
        yield from self.taking(length)
        return number


type Take = Callable[[StreamMessage, ArrivingState], Generator[None, None, StreamMessage]]
"""This deals with a long message in steps. It returns the message, with its state if that is needed whole."""


def taking_whole(message: StreamMessage, state: ArrivingState) -> Generator[None, None, StreamMessage]:
    """See :data:`Take`."""
    return message._replace(user_state=(yield from state.taking(state.size)))


class LongMessage:
    """Passes the rest of one message to ``take``. Its methods raise RemoteError."""

    def __init__(self, take: Take, budget: MemoryBudget, clock: Clock) -> None:
        self._take = take
        self._budget = budget
        self._clock = clock
        self._chunks: deque[bytes] = deque()
        self._buffered_bytes = 0
        self._steps: Generator[None, None, StreamMessage] | None = None
        self._taken: StreamMessage | None = None

    async def receive(self, reader: StreamReader, source: asyncio.StreamReader) -> StreamMessage:
        """Return the message without its state, when its last byte has come. Raises OSError too.

        ``reader`` has reported it as long.
        """
        self._steps = self._taking(reader)
        while reader.missing_bytes > self._buffered_bytes and self._taken is None:
            if self._buffered_bytes > self._budget.affordable_bytes():
                await self._step()
                continue
            if not (chunk := await source.read(STEP_BYTES)):
                raise ConnectionError("the peer closed the connection within a message")
            self._chunks.append(chunk)
            self._buffered_bytes += len(chunk)
        while reader.message is None:
            await self._step()
        return reader.message

    async def finish(self) -> StreamMessage | None:
        """Do what is left, and return the result of ``take``; None if no long message has come."""
        while self._steps is not None and self._taken is None:
            await self._step()
        return self._taken

    async def salvage(self) -> None:
        """After the peer has gone or timed out, pass on what has come of its message."""
        while self._chunks and self._taken is None:
            await self._step()

    def close(self) -> None:
        """Drop what is left, and end the cycle of references through the steps."""
        self._steps = None
        self._chunks.clear()

    async def _step(self) -> None:
        try:
            next(self._steps or iter(()))
        except StopIteration as end:
            self._taken = end.value
        await self._clock.pause()

    def _taking(self, reader: StreamReader) -> Generator[None, None, StreamMessage]:
        def next_piece() -> bytes:
            piece = reader.read_piece(b"")
            if piece is None and self._chunks:
                self._buffered_bytes -= len(self._chunks[0])
                piece = reader.read_piece(self._chunks.popleft())
            return piece or b""

        while reader.message is None:
            next_piece()
            yield
        state = ArrivingState(reader.state_size, next_piece)
        taken = yield from self._take(reader.message, state)
        yield from state.skipping(state.size - state.position)
        return taken
