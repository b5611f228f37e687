"""Routes gossip messages to their states, and chooses whether an update goes by gossip or by TCP.

States have names, and this module does not look into them. See docs/development/alertmanager/gossip.md, User messages.
"""

import logging
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from itertools import islice
from typing import Protocol

from amfast._ext.codec.pb import (
    SPLIT_RECORD_BYTES,
    decode_full_state,
    decode_part,
    encode_part,
    full_state_head,
    whole_records,
)
from amfast.cluster.long_messages import ArrivingState
from amfast.model.metric import Histogram
from amfast.runtime.slices import STEP_BYTES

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

_PART_TAG = _KEY_TAG = 1 << 3 | 2
_DATA_TAG = 2 << 3 | 2
_KEY_BYTES_MAX = 64
_FIXED_BYTES = {1: 8, 5: 4}
"""The sizes of protobuf's fixed numbers, by wire type."""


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


class FloodedState(Protocol):
    """A state that can do without some records, so that those give way when a message or the memory is short."""

    def marshalling_ordinary(self) -> Iterator[bytes]:
        """Yield the other records, as :meth:`ReplicatedState.marshalling` does."""
        ...

    def marshalling_flood(self) -> Iterator[bytes]:
        """Yield the records that give way."""
        ...

    def takes_records(self, size: int, /) -> bool:
        """Whether long records of this total size can be merged at once. Otherwise they are passed over."""
        ...


class _Rotation:
    """Some records of a state. If they cannot be sent whole, each exchange goes on where the last one ended."""

    def __init__(self, marshalling: Callable[[], Iterator[bytes]]) -> None:
        self._marshalling = marshalling
        self._next = 0

    def gathering(self, room: int) -> Generator[None, None, list[bytes]]:
        """Give the pieces from the next one on, up to the first that exceeds ``room``."""
        pieces: list[bytes] = []
        first, count = self._next, 0
        for count, piece in enumerate(self._marshalling(), 1):
            if count > first:
                pieces.append(piece)
                if (room := room - len(piece)) < 0:
                    return pieces
            yield
        if first >= count:
            self._next = first % max(count, 1)
            return (yield from self.gathering(room)) if count else pieces
        for piece in islice(self._marshalling(), first):
            pieces.append(piece)
            if (room := room - len(piece)) < 0:
                break
            yield
        return pieces

    def cut(self, pieces: list[bytes], room: int) -> None:
        """Keep as many of the gathered pieces as fit into ``room``."""
        length = _length(pieces)
        while length > room:
            length -= len(pieces.pop())
        self._next += max(len(pieces), 1)  # A piece that never fits is skipped.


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

    def __init__(
        self, key: str, state: ReplicatedState, channels: Channels, flooded: FloodedState | None
    ) -> None:
        self.key = key
        self.state = state
        self._flooded = flooded
        self.ordinary = _Rotation(flooded.marshalling_ordinary if flooded else state.marshalling)
        self.flood = _Rotation(flooded.marshalling_flood) if flooded else None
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

    def merging(self, state: ArrivingState, end: int) -> Iterator[None]:
        """Merge the records up to a position as they arrive. Raises ValueError, and keeps those before the fault."""
        split: list[bytes] = []
        while left := end - state.position:
            yield from state.filling(STEP_BYTES)
            if not (size := whole_records(bytes(state.buffer[: min(left, STEP_BYTES)]))):
                size = sum((yield from state.peeking_varint()))
                if size > left:
                    raise ValueError("a record goes past the end")
                if not self._takes(_length(split) + size):
                    self._merge_all(split)
                    yield from state.skipping(size)
                    continue
            split.append((yield from state.taking(size)))
            if size < SPLIT_RECORD_BYTES or self._flooded is None:
                self._merge_all(split)
                yield
        self._merge_all(split)

    def _takes(self, size: int) -> bool:
        return size <= STATE_BYTES_MAX if self._flooded is None else self._flooded.takes_records(size)

    def _merge_all(self, records: list[bytes]) -> None:
        data = b"".join(records)
        records.clear()
        if data:
            self.state.merge(data)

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

    ``gossip`` queues a Part for the packets. ``on_oversize`` is called when a channel has an update for TCP.
    """

    def __init__(
        self,
        gossip: Callable[[bytes], None],
        on_oversize: Callable[[Channel], None],
        log: logging.Logger,
        may_warn: Callable[[], bool],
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

    def add(self, key: str, state: ReplicatedState, flooded: FloodedState | None = None) -> Channel:
        channel = self.by_key[key] = Channel(key, state, self, flooded)
        return channel

    def gathering(self, size_max: int) -> Generator[None, None, list[bytes]]:
        """Give the pieces of the full state, which are gathered in steps.

        A longer state is cut, beginning with its floods. Later exchanges bring the remaining records.
        """
        room = size_max - HEADS_BYTES_MAX
        parts: dict[str, list[bytes]] = {}
        for key, channel in self.by_key.items():
            parts[key] = yield from channel.ordinary.gathering(room)
        lengths = {key: sum(map(len, pieces)) for key, pieces in parts.items()}
        for parts_left, key in zip(
            range(len(parts), 0, -1), sorted(parts, key=lengths.__getitem__), strict=True
        ):
            if lengths[key] > room // parts_left:
                lengths[key] = self._cut(key, self.by_key[key].ordinary, parts[key], room // parts_left)
            room -= lengths[key]
        state = []
        for key, channel in self.by_key.items():
            flood = [] if channel.flood is None else (yield from channel.flood.gathering(room))
            length = sum(map(len, flood))
            if channel.flood is not None and length > room:
                length = self._cut(key, channel.flood, flood, room)
            room -= length
            state += [full_state_head(key, lengths[key] + length), *parts[key], *flood]
        self.full_state.count_sent(sum(map(len, state)))
        return state

    def _cut(self, key: str, rotation: _Rotation, pieces: list[bytes], room: int) -> int:
        """Return the length of the pieces that are left."""
        rotation.cut(pieces, room)
        attrs = {"key": key, "sent": _length(pieces)}
        self._log.warning("state is too large to be sent to a peer at once", extra={"attrs": attrs})
        return _length(pieces)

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
        for key, data in parts:
            if (channel := self._channel_of(key, len(data))) is None:
                continue
            try:
                channel.merge(bytes(data))
            except ValueError as error:
                self.warn("merge remote state", error, key)
                return

    def receiving_update(self, part: ArrivingState) -> Iterator[None]:
        """Merge a long user message as it arrives. Errors are logged."""
        self.update.count_received(part.size)
        try:
            yield from self._merging_part(part, part.size)
        except ValueError as error:
            self.warn("merge broadcast", error)

    def receiving_full_state(self, state: ArrivingState) -> Iterator[None]:
        """Merge a long user state of a push/pull as it arrives, up to its first fault."""
        self.full_state.count_received(state.size)
        try:
            while state.position < state.size:
                tag, size = yield from _reading_field(state, state.size)
                end = state.position + size
                yield from self._merging_part(state, end) if tag == _PART_TAG else state.skipping(size)
                yield
        except ValueError as error:
            self.warn("merge remote state", error)

    def _merging_part(self, state: ArrivingState, end: int) -> Iterator[None]:
        key = ""
        while state.position < end:
            tag, size = yield from _reading_field(state, end)
            if tag == _KEY_TAG and size <= _KEY_BYTES_MAX:
                key = (yield from state.taking(size)).decode()
            elif tag == _DATA_TAG and (channel := self._channel_of(key, size)) is not None:
                yield from channel.merging(state, state.position + size)
            else:
                yield from state.skipping(size)
            yield

    def _channel_of(self, key: str, size: int) -> Channel | None:
        if key not in self.by_key:
            self.warn("unknown state key", ValueError(f"a state of {size} bytes"), key[:_KEY_BYTES_MAX])
        return self.by_key.get(key)

    def warn(self, message: str, error: ValueError, key: str = "") -> None:
        """Log that a member has sent something unusable, unless that happens too often."""
        if self._may_warn():
            attrs = {"err": str(error)[:200]}
            if key:
                attrs["key"] = key
            self._log.warning(message, extra={"attrs": attrs})


def _reading_field(state: ArrivingState, end: int) -> Generator[None, None, tuple[int, int]]:
    """Read the head of a field of protobuf, and give its tag and the size of its value. Raises ValueError."""
    tag = yield from state.taking_varint()
    match tag & 7:
        case 0:
            _, size = yield from state.peeking_varint()
        case 2:
            size = yield from state.taking_varint()
        case wire_type if wire_type in _FIXED_BYTES:
            size = _FIXED_BYTES[wire_type]
        case _:
            raise ValueError("a field is of an unknown type")
    if size > end - state.position:
        raise ValueError("a field goes past the end")
    return tag, size


def _length(pieces: Iterable[bytes]) -> int:
    return sum(map(len, pieces))
