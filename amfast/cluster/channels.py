"""Routes gossip messages to their states, and chooses whether an update goes by gossip or by TCP.

States have names, and this module does not look into them. See docs/development/alertmanager/gossip.md, User messages.
"""

from __future__ import annotations

import logging
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from typing import Protocol

from amfast._ext.codec.pb import (
    decode_full_state,
    decode_part,
    encode_part,
    full_state_head,
)
from amfast.model.metric import Histogram
from amfast.runtime.slices import STEP_BYTES, completed, exhaust
from amfast.runtime.work_queue import WorkQueue

GOSSIP_BYTES_MAX = 700
"""A Part of up to half a packet travels by gossip. A longer one goes by TCP and is never passed on."""

OVERSIZE_QUEUE_MAX = 200

BACKLOG_MESSAGES = 100
"""With this many messages in its queue, gossip needs about a second to send each of them once."""

BACKLOG_BYTES_MAX = 4 << 20
"""Updates of this total size may wait to be sent by TCP, many in one Part."""

BACKLOG_WAIT_S = 0.1
"""A Part of a backlog that is not full waits this long for more records, as it takes a connection to every member."""

STATE_BYTES_MAX = 20 << 20
"""No peer accepts a longer full state, or a longer Part by TCP."""

HEADS_BYTES_MAX = 1 << 10
"""This much room is kept for the headers that precede the parts of a full state."""


class ReplicatedState(Protocol):
    """A state that a channel replicates."""

    def marshalling(self) -> Iterator[bytes]:
        """Yield all records, delimited, in pieces of a few hundred kilobytes. Only a longer record makes more."""
        ...

    def merge(self, data: bytes) -> int:
        """Merge the records that are newer, and return how many changed something.

        Raises ValueError and merges nothing if the data cannot be decoded.
        """
        ...


Merging = Callable[[memoryview], Iterator[None]]
"""Merges as a :class:`ReplicatedState` does, a slice at each step. It raises ValueError before anything is merged."""


class MessageCounts:
    """The number and the bytes of the messages of one kind (``full_state`` or ``update``)."""

    __slots__ = ("received", "received_bytes", "sent", "sent_bytes")

    def __init__(self) -> None:
        self.received = self.received_bytes = self.sent = self.sent_bytes = 0

    def count_received(self, size: int) -> None:
        self.received += 1
        self.received_bytes += size

    def count_sent(self, size: int) -> None:
        self.sent += 1
        self.sent_bytes += size


class Channel:
    """Sends the updates of one state."""

    def __init__(self, key: str, state: ReplicatedState, channels: Channels, merging: Merging | None) -> None:
        self.key = key
        self.state = state
        self.merging = merging
        head_bytes = len(encode_part(key, bytes(GOSSIP_BYTES_MAX))) - GOSSIP_BYTES_MAX
        self.record_bytes_max = GOSSIP_BYTES_MAX - head_bytes
        """Data of up to this length makes a Part that gossip carries."""
        self.oversize: deque[bytes] = deque()
        self.backlog: deque[bytes] = deque()
        """These records go by TCP, many in one Part, because the queue of gossip or ``oversize`` is too long."""
        self.backlog_bytes = 0
        self.oversize_sent = self.oversize_failed = self.oversize_dropped = 0
        self.oversize_seconds = Histogram()
        self.propagated = 0
        self.on_queued: Callable[[], object] = bool
        """This is called after an update of this node has begun to wait for the next round of gossip."""
        self._channels = channels
        self._gossiped: deque[bytes] = deque(maxlen=BACKLOG_MESSAGES + 1)
        """These latest records go by gossip alone. It sends the newest first, so in a backlog they would come last."""
        self._next = 0
        """If the state is too large to be sent whole, the next exchange begins with the piece at this index."""

    def broadcast(self, data: bytes) -> None:
        """Send one delimited record to every member: by gossip if it is small enough, else by TCP.

        Gossip carries about a hundred records a second. Those of a burst also go by TCP, or they would reach a peer
        after its peer wait, and it would notify again.
        """
        part = encode_part(self.key, data)
        if len(part) <= GOSSIP_BYTES_MAX:
            self._channels.gossip(part)
            self.on_queued()
            self._gossiped.append(data)
            while self._gossiped and self._channels.is_backlogged():
                self._add_to_backlog(self._gossiped.popleft())
        elif len(part) <= STATE_BYTES_MAX and len(self.oversize) < OVERSIZE_QUEUE_MAX:
            self.oversize.append(part)
            self._channels.on_oversize(self)
        elif not self._add_to_backlog(data):
            self.oversize_dropped += 1

    def _add_to_backlog(self, data: bytes) -> bool:
        """Queue a record for TCP, and return whether there was room."""
        if self.backlog_bytes + len(data) > BACKLOG_BYTES_MAX:
            return False
        self.backlog.append(data)
        self.backlog_bytes += len(data)
        self._channels.on_oversize(self)
        return True

    def next_for_tcp(self) -> bytes:
        """Take the next Part that goes by TCP: large updates first, as gossip does not carry them. Empty if none."""
        if self.oversize:
            return self.oversize.popleft()
        if not self.backlog:
            return b""
        data = bytearray()
        while self.backlog and len(data) < STEP_BYTES:
            data += self.backlog.popleft()
        self.backlog_bytes -= len(data)
        return encode_part(self.key, bytes(data))

    def part_of(self, pieces: list[bytes], room: int) -> list[bytes]:
        """Return as many pieces as fit into ``room``. The next call continues after them, so all are sent in time."""
        first = self._next % len(pieces)
        part = []
        for piece in pieces[first:] + pieces[:first]:
            room -= len(piece)
            if room < 0:
                break
            part.append(piece)
        self._next = first + max(len(part), 1)  # A piece that never fits is skipped.
        return part

    def merge(self, data: bytes) -> None:
        """Merge an update, and pass it on once if it was news and is small. Raises ValueError.

        The length of the whole Part decides, not that of its data alone. Otherwise 693 to 700 bytes of data would make
        every receiver send to everyone by TCP (docs/development/alertmanager/gossip.md, User messages).
        """
        changed = self.state.merge(data)
        if changed and len(data) <= self.record_bytes_max:
            self.propagated += changed
            self.pass_on(data)

    def pass_on(self, data: bytes) -> None:
        """Gossip news of another member, of at most ``record_bytes_max`` bytes."""
        self._channels.gossip(encode_part(self.key, data))


class Channels:
    """All channels of one node, in the order in which they were added.

    ``gossip`` queues a Part for the packets. ``on_oversize`` is called when a channel has an update for TCP. A large
    state is merged in steps by ``queue``, or at once if there is none.
    """

    def __init__(
        self,
        gossip: Callable[[bytes], None],
        on_oversize: Callable[[Channel], None],
        log: logging.Logger,
        may_warn: Callable[[], bool],
        queue: WorkQueue | None = None,
        is_backlogged: Callable[[], bool] = bool,
    ) -> None:
        self.gossip = gossip
        self.on_oversize = on_oversize
        self.is_backlogged = is_backlogged
        """This says whether the queue of gossip is too long for news to travel in time."""
        self.by_key: dict[str, Channel] = {}
        self.full_state = MessageCounts()
        self.update = MessageCounts()
        self._log = log
        self._may_warn = may_warn
        self._queue = queue
        self._merging: deque[Iterator[None]] = deque()
        """These are the most recently received states. Some of them may still be merging."""

    async def wait_merged(self) -> None:
        """Return when all states that were received are merged."""
        if self._queue is not None:
            await self._queue.done()

    def add(self, key: str, state: ReplicatedState, merging: Merging | None = None) -> Channel:
        channel = self.by_key[key] = Channel(key, state, self, merging)
        return channel

    def local_state(self) -> bytes:
        """Return the full state for a push/pull; empty while there are no channels."""
        return b"".join(completed(self.gathering()))

    def gathering(self) -> Generator[None, None, list[bytes]]:
        """Give the pieces of the full state, which are gathered in steps."""
        # Merges under way are completed first, so that the peer gets what this node has just received.
        while self._merging:
            oldest = self._merging[0]
            yield from oldest
            if self._merging and self._merging[0] is oldest:
                self._merging.popleft()
        parts: dict[str, list[bytes]] = {}
        for key, channel in self.by_key.items():
            pieces = parts[key] = []
            for piece in channel.state.marshalling():
                pieces.append(piece)
                yield
        self._make_fit(parts)
        state = []
        for key, pieces in parts.items():
            state += [full_state_head(key, _length(pieces)), *pieces]
        self.full_state.count_sent(_length(state))
        return state

    def _make_fit(self, parts: dict[str, list[bytes]]) -> None:
        """Cut a state that is longer than peers accept.

        The list of members then still arrives, and later exchanges bring the remaining records.
        """
        room = STATE_BYTES_MAX - HEADS_BYTES_MAX
        by_length = sorted(parts, key=lambda key: _length(parts[key]))
        for parts_after, key in zip(reversed(range(len(parts))), by_length, strict=True):
            length = _length(parts[key])
            if length > room // (parts_after + 1):
                parts[key] = self.by_key[key].part_of(parts[key], room // (parts_after + 1))
                attrs = {"key": key, "len": length, "sent": _length(parts[key])}
                self._log.warning("state is too large to be sent to a peer at once", extra={"attrs": attrs})
            room -= _length(parts[key])

    def receive_update(self, part: bytes) -> None:
        """Merge a user message, whether it came by UDP or by TCP. Errors are logged."""
        self.update.count_received(len(part))
        try:
            key, data = decode_part(part)
        except ValueError as error:
            self.warn("decode broadcast", error)
            return
        channel = self.by_key.get(key)
        if channel is None:
            return
        try:
            channel.merge(data)
        except ValueError as error:
            self.warn("merge broadcast", error, key)

    def receive_full_state(self, state: bytes) -> None:
        """Merge the user state of a push/pull.

        A part that cannot be decoded ends the merge. A part with an unknown name is skipped.
        """
        self.full_state.count_received(len(state))
        try:
            parts = decode_full_state(state)
        except ValueError as error:
            self.warn("merge remote state", error)
            return
        merging = self._merge_all(parts)
        if self._queue is not None and len(state) > STEP_BYTES:
            self._merging.append(merging)
            self._queue.add(merging)
        else:
            exhaust(merging)

    def _merge_all(self, parts: Iterable[tuple[str, memoryview]]) -> Iterator[None]:
        for key, data in parts:
            channel = self.by_key.get(key)
            if channel is None:
                self.warn("unknown state key", ValueError(f"a state of {len(data)} bytes"), key[:64])
                continue
            try:
                if channel.merging is not None and len(data) > STEP_BYTES:
                    yield from channel.merging(data)
                else:
                    channel.merge(bytes(data))
            except ValueError as error:
                self.warn("merge remote state", error, channel.key)
                return
            yield

    def warn(self, message: str, error: ValueError, key: str = "") -> None:
        """Log that a member has sent something unusable, unless that happens too often."""
        if self._may_warn():
            attrs = {"err": str(error)[:200]}
            if key:
                attrs["key"] = key
            self._log.warning(message, extra={"attrs": attrs})


def _length(pieces: Iterable[bytes]) -> int:
    return sum(map(len, pieces))
