"""The cluster logic of one node, without sockets, tasks or timers.

The membership core decides who is a member. This module connects its events and messages with the channels and the
peers.
"""

import logging
from collections.abc import Callable
from functools import partial

from amfast._ext.gossip.lzw import compress
from amfast._ext.gossip.stream import wrap_stream
from amfast._ext.gossip.swim import ALIVE, SUSPECT, Core, Event, Member, RemoteError, StreamMessage
from amfast.cluster.address import format_address
from amfast.cluster.channels import STATE_BYTES_MAX, Channels
from amfast.cluster.log_rate_limit import LogRateLimit
from amfast.cluster.long_messages import LongMessage, Take
from amfast.cluster.peers import FAILED_MAX, PeerTable
from amfast.cluster.roster import Roster
from amfast.cluster.strangers import LABEL_HINT, is_looking_for_another
from amfast.memory import LEAST_BYTES
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import STATE_COPIES
from amfast.model.metric import Histogram
from amfast.runtime.clock import Clock
from amfast.runtime.slices import RunInThread, in_steps

QUEUED_MAX = 4096
"""A gossip queue that has grown too long is cut to this many updates."""

PING_BUCKETS = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5)

LARGE_BYTES = 256 << 10
"""Only a longer message is compressed, by a thread. LZW takes longer than sending the bytes of a shorter one."""

ALWAYS_BYTES = LEAST_BYTES // 2
"""So much of either is always affordable."""

_SAMPLES = 8
_SAMPLE_BYTES = 4 << 10
_COMPRESSED_SHARE_MAX = 0.7
"""A large message is compressed if its samples shrink to this share. The hashes of alerts do not shrink at all."""

_LABEL_TYPE = 244
EMPTY_PUSH_PULL = b"\x06\x83\xa4Join\xc2\xa5Nodes\x00\xacUserStateLen\x00"

_SERIES_MAX = 1024
"""A metric has at most this many series, because its labels contain names from the network."""


class GossipNode:
    """The membership core, with everything else that makes one member of the cluster."""

    def __init__(  # noqa: PLR0913 - it is where the parts of a member meet
        self,
        *,
        core: Core,
        channels: Channels,
        peers: PeerTable,
        roster: Roster,
        clock: Clock,
        log: logging.Logger,
        run: RunInThread,
        budget: MemoryBudget,
        label: bytes = b"",
    ) -> None:
        self.name = roster.name
        self._label = label
        self.core = core
        self.channels = channels
        self.peers = peers
        self.roster = roster
        self.alive_messages: dict[str, int] = {}
        self.pings: dict[str, Histogram] = {}
        self.conflicts = 0
        self.on_conflict: Callable[[Event], object] = id
        self.on_rejoin: Callable[[str, bytes, int], object] = lambda _name, _ip, _port: None
        """This gets name, address and port of a member that had been given up there, and is alive again."""
        self._gone: dict[tuple[str, str], None] = {}
        self.on_udp_ack: Callable[[str], bool] = lambda _name: False
        """This gets the name of a member that has answered a probe by UDP, without the help of others.

        It returns whether it needs that member's next ack too.
        """
        self.steady_members: dict[str, Histogram] = {}
        """The members whose next ack would change nothing but their histogram, which the driver then updates itself.

        Whoever changes what an ack would record clears this.
        """
        self.pruned = 0
        self._clock = clock
        self._log = log
        self._run = run
        self.budget = budget
        self._log_limit = LogRateLimit(clock)

    def members(self) -> list[Member]:
        """Return all members that are alive or suspected, including this node, sorted by name."""
        return sorted(member for member in self.core.members() if member.state in (ALIVE, SUSPECT))

    async def push_pull_request(self, *, join: bool) -> bytes:
        """Return the request that begins a push/pull."""
        return await self._push_pull(self._label, join=join)

    def empty_push_pull_request(self) -> bytes:
        """Return a push/pull without members and state. The peer answers with its own, and learns nothing."""
        return wrap_stream(EMPTY_PUSH_PULL, self._label)

    async def user_request(self, part: bytes) -> bytes:
        """Return the request that brings an update to a member by TCP."""
        return await self._wrapped([self.core.user_message(part)], self._label)

    def uncompressed_request(self, part: bytes) -> bytes:
        """Return a user message for a stream without LZW, which would take longer than sending its bytes."""
        return _label_head(self._label) + self.core.user_message(part)

    async def _push_pull(self, label: bytes, *, join: bool, then: Callable[[], None] = lambda: None) -> bytes:
        """Return this node's half of a push/pull, with as much state as it can afford. ``then`` may change that."""
        with self.budget.claim(STATE_COPIES * STATE_BYTES_MAX) as granted_bytes:
            size_max = max(granted_bytes // STATE_COPIES, ALWAYS_BYTES)
            pieces = await in_steps(self.channels.gathering(size_max), self._clock.pause)
            pieces.insert(0, self.core.push_pull_head(join, sum(map(len, pieces))))
            then()
            return await self._wrapped(pieces, label)

    def long_message(self, take: Take) -> LongMessage:
        return LongMessage(take, self.budget, self._clock)

    async def _wrapped(self, pieces: list[bytes], label: bytes) -> bytes:
        """Return a message in the form in which it is written to a stream."""
        if sum(map(len, pieces)) > LARGE_BYTES:
            return await self._run(partial(_wrap, pieces, label))
        return b"".join([_label_head(label), *pieces])

    def take_push_pull(self, message: StreamMessage) -> None:
        """Merge the other node's half. Raises RemoteError, and then merges nothing."""
        if message.kind == "error":
            raise RemoteError(f"the peer answered: {message.error[:200]}")
        if message.kind != "push_pull":
            raise RemoteError(f"the peer answered a push/pull with {message.kind}")
        self.core.merge(self._clock.monotonic_us(), message)
        if message.user_state:
            self.channels.receive_full_state(message.user_state)

    def answer(self, message: StreamMessage) -> bytes:
        """Return the answer to the message of an accepted stream. An empty one closes the stream without an answer.

        A push/pull goes to :meth:`answer_push_pull` instead.
        """
        if message.kind == "ping":
            if message.name not in ("", self.name):
                return b""
            return self.core.ack_reply(message.seq_no)
        if message.kind == "user" and message.user_state:
            self.channels.receive_update(message.user_state)
        return b""

    async def answer_push_pull(self, message: StreamMessage) -> bytes:
        """Return this node's half of a push/pull, made before the peer's half is merged.

        See docs/development/alertmanager/gossip.md, Push and pull.
        """
        self.warn_of_other_cluster(message)
        return await self._push_pull(b"", join=message.join, then=partial(self._take_if_fitting, message))

    def _take_if_fitting(self, message: StreamMessage) -> None:
        try:
            self.take_push_pull(message)
        except RemoteError as error:
            self._log.debug("failed push/pull merge", extra={"attrs": {"err": str(error)}})

    def warn_of_other_cluster(self, message: StreamMessage) -> None:
        """Warn if another cluster retries a member of its own, whose address this node has now."""
        own_entry = self.core.member(self.name)
        if self._label or own_entry is None or self.core.alive_count() <= 1:
            return
        if is_looking_for_another(own_entry[0], message.nodes, self.peers) and self._log_limit.allows():
            attrs = {"members": ", ".join(member.name for member in message.nodes[:5]), "hint": LABEL_HINT}
            warning = (
                "nodes that may belong to another cluster join, as one of them had the address of this node"
            )
            self._log.warning(warning, extra={"attrs": attrs})

    def take_events(self, events: list[Event]) -> None:
        """Pass events of the core on to the channels, the peer table and the counters."""
        for event in events:
            self._take(event)

    def prune(self) -> None:
        """Remove the oldest gossiped updates if far too many are queued."""
        queued = self.core.queued_user_messages()
        if queued > QUEUED_MAX:
            attrs = {"current": queued, "limit": QUEUED_MAX}
            self._log.warning("dropping messages because too many are queued", extra={"attrs": attrs})
            self.pruned += self.core.prune_user_messages(QUEUED_MAX)

    def _take(self, event: Event) -> None:
        match event.kind:
            case "user":
                self.channels.receive_update(event.data)
            case "alive":
                if event.name in self.alive_messages or len(self.alive_messages) < _SERIES_MAX:
                    self.alive_messages[event.name] = self.alive_messages.get(event.name, 0) + 1
            case "ping":
                self._take_ack(event)
            case "join" | "leave" | "update":
                self.steady_members.clear()
                self._take_membership(event)
            case "conflict":
                self.conflicts += 1
                self.on_conflict(event)
            case _:
                self.steady_members.clear()
                self._log_event(event)

    def _log_event(self, event: Event) -> None:
        """Log an event that changes no membership."""
        attrs: dict[str, object] = {"peer": event.name}
        match event.kind:
            case "tcp_only":
                attrs["hint"] = (
                    "packets to it, or from it, are blocked or lost (UDP, unless gossip goes over TLS)"
                )
                self._log.warning("peer answers over TCP only", extra={"attrs": attrs})
            case "dead":
                self._log.warning("peer is dead", extra={"attrs": attrs})
            case "refuted":
                self._log.debug("refuted an accusation", extra={"attrs": {"incarnation": event.value}})
            case _:  # The only other kind is "suspect".
                self._log.debug("peer is suspect", extra={"attrs": attrs})

    def _take_membership(self, event: Event) -> None:
        address = format_address(event.ip, event.port)
        if event.kind == "join":
            was_gone = self.peers.joined(event.name, address)
            message = "peer rejoined" if was_gone else "peer joined"
            if (event.name, address) in self._gone:
                del self._gone[event.name, address]
                self.on_rejoin(event.name, event.ip, event.port)
        elif event.kind == "leave":
            self.peers.left(event.name, address, self._clock.monotonic_us(), in_order=bool(event.value))
            message = "peer left"
            self._gone[event.name, address] = None
            if len(self._gone) > FAILED_MAX:
                del self._gone[next(iter(self._gone))]
        else:
            self.peers.updated(address)
            message = "peer updated"
        level = logging.DEBUG if event.kind == "update" else logging.INFO
        self._log.log(level, message, extra={"attrs": {"peer": event.name, "addr": address}})
        self.roster.refresh(event.name)

    def _take_ack(self, event: Event) -> None:
        self.peers.heard(event.name)
        needs_next_ack = self.on_udp_ack(event.name)
        histogram = self.pings.get(event.name)
        if histogram is None:
            if len(self.pings) >= _SERIES_MAX:
                return
            histogram = self.pings[event.name] = Histogram(PING_BUCKETS)
        histogram.observe(event.value / 1_000_000)
        if not needs_next_ack:
            self.steady_members[event.name] = histogram


def _wrap(pieces: list[bytes], label: bytes) -> bytes:
    message = b"".join(pieces)
    pieces.clear()
    if not _is_compressible(message):
        return b"".join([_label_head(label), message])  # Unlike +, this lets the event loop run meanwhile.
    return wrap_stream(message, label)


def _is_compressible(message: bytes) -> bool:
    starts = range(0, len(message), len(message) // _SAMPLES)
    samples = b"".join([message[start : start + _SAMPLE_BYTES] for start in starts])
    return len(compress(samples)) <= _COMPRESSED_SHARE_MAX * len(samples)


def _label_head(label: bytes) -> bytes:
    return bytes((_LABEL_TYPE, len(label))) + label if label else b""
