"""A simulated node: the compiled core, driven as ``amfast.cluster.peer`` drives it, on its own clock."""

import logging
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from random import Random

from amfast._ext.gossip.swim import (
    ALIVE,
    SUSPECT,
    Core,
    Event,
    Member,
    RemoteError,
    StreamMessage,
    StreamReader,
)
from amfast.cluster.channels import Channel, Channels
from amfast.cluster.peer import USER_COPIES
from tests.sim.clock import NodeClock, Timeline
from tests.sim.digest import Digest
from tests.sim.network import SimNetwork
from tests.sim.state import LastWriterWins
from tests.sim.streams import SimExchange
from tests.sim.timing import GossipTiming
from tests.support.states import full_state

PORT = 9094
CHANNEL = "sim"

_NEVER = 1 << 62
_MS = 1000
_LEAVE_US = 10_000_000
_BUFFERED_BYTES_MAX = 2 << 20
_NO_BYTES = b""

log = logging.getLogger("amfast.sim")


def name_of(index: int) -> str:
    """Return a node's name."""
    return f"node{index}"


def index_of(name: str) -> int:
    """Return the index of the node with that name."""
    return int(name[4:])


def ip_of(index: int) -> bytes:
    """Return a node's address, which is 10.x.y.z."""
    return (10 << 24 | index).to_bytes(4, "big")


EventWatch = Callable[["SimNode", Event], None]
NewsWatch = Callable[["SimNode", str], None]


@dataclass(slots=True)
class SimContext:
    """What all nodes of a simulation share. Watchers see everything and change nothing."""

    timeline: Timeline
    network: SimNetwork
    digest: Digest
    timing: GossipTiming
    seed_peers: tuple[bytes, ...]
    """The addresses that every node is configured to join."""
    watchers: dict[str, list[EventWatch]]
    """The watchers of each kind of event."""
    on_news: NewsWatch
    """This is called when a node gets a new user update, by gossip or push/pull."""
    on_end: Callable[[SimNode], None]
    """This is called when a node's process has ended."""


class SimNode:
    """One member of the cluster. It can crash, start again with nothing but its name, pause, or leave."""

    def __init__(self, index: int, context: SimContext, clock: NodeClock, seeds: Random) -> None:
        self.index = index
        self.name = name_of(index)
        self.ip = ip_of(index)
        self.clock = clock
        self.life = 0
        """Counts starts and ends of the process. Work that began before the last one has no effect."""
        self.listening = False
        self.up_since_us = 0
        self.core: Core
        self.state: LastWriterWins
        self._context = context
        self._network = context.network
        self._timeline = context.timeline
        self._seeds = seeds
        self._reset()

    def _reset(self) -> None:
        self._pauses = 0
        self._dropping = False
        self._buffered_bytes = 0
        self._inbox: list[tuple[Callable[..., None], tuple[object, ...]]] = []
        self._leaving = False
        self._missing: dict[bytes, None] = {}
        self._armed_us = -1
        self._due_us = self._queued_us = _NEVER
        self._ticking_since_us = 0

    # Life cycle

    def start(self, phase_us: int = 0) -> None:
        """Start a process with an empty state. It has not joined yet. Its periodic work began ``phase_us`` ago."""
        timing = self._context.timing
        self.life += 1
        self._reset()
        self._missing = dict.fromkeys(ip for ip in self._context.seed_peers if ip != self.ip)
        self.core = Core(
            name=self.name,
            ip=self.ip,
            port=PORT,
            seed=self._seeds.getrandbits(64),
            probe_interval_us=timing.probe_interval_us,
            probe_timeout_us=timing.probe_timeout_us,
            gossip_interval_us=timing.gossip_interval_us,
            gossip_nodes=timing.gossip_nodes,
            push_pull_interval_us=timing.push_pull_interval_us,
            user_retransmit=timing.gossip_nodes * USER_COPIES,
            tcp_timeout_us=timing.tcp_timeout_us,
        )
        self._channels = Channels(self._gossip, self._send_oversize, log, lambda: True)
        self.state = LastWriterWins(lambda key: self._context.on_news(self, key))
        self._channel = self._channels.add(CHANNEL, self.state)
        self.listening = True
        self.up_since_us = self._timeline.now_us
        self._ticking_since_us = self._now_us() - phase_us
        self.core.start(self._ticking_since_us)
        self.pump()

    def join(self) -> None:
        """Join the configured peers. Later try again and again to join those that are missing."""
        self._join(iter([ip for ip in self._context.seed_peers if ip != self.ip]), self.begin_rejoining)

    def begin_rejoining(self) -> None:
        """Try from now on to join missing members (docs/development/alertmanager/gossip.md, Missing peers)."""
        self._later(self._context.timing.reconnect_interval_us, self._reconnect)
        self._later(self._context.timing.refresh_interval_us, self._refresh)

    def crash(self) -> None:
        """End the process at once, and lose its state."""
        self.life += 1
        self.listening = False
        self._reset()
        self._context.on_end(self)

    def leave(self) -> None:
        """Announce that this node leaves, and then end the process."""
        self._leaving = True
        self.core.leave(self._now_us())
        self._later(_LEAVE_US, self.crash)
        self.pump()

    def pause(self, *, keep: bool) -> int:
        """Do nothing until :meth:`resume`. Input is kept, as the buffers of the system do, or lost.

        Pauses may overlap. Returns what :meth:`resume` needs.
        """
        self._pauses += 1
        self._dropping = self._dropping or not keep
        return self.life

    def resume(self, life: int) -> None:
        """End one pause, unless its process has ended."""
        if life != self.life or self._pauses == 0:
            return
        self._pauses -= 1
        if self._pauses:
            return
        inbox, self._inbox = self._inbox, []
        self._dropping = False
        self._buffered_bytes = 0
        for call, args in inbox:
            if life == self.life:
                call(*args)
        if life == self.life:
            self._armed_us = -1
            self._arm()

    @property
    def paused(self) -> bool:
        """Return whether the process is paused."""
        return self._pauses > 0

    def update(self, key: str, stamp: int, value: bytes) -> None:
        """Write to the user state, and send the update to all."""
        self._channel.broadcast(self.state.put(key, stamp, value))
        self.pump()

    def living_members(self) -> list[Member]:
        """Return the members that this node takes for alive or suspects."""
        return [member for member in self.core.members() if member.state in (ALIVE, SUSPECT)]

    def entry(self, name: str) -> Member | None:
        """Return what the node knows of one member."""
        return next((member for member in self.core.members() if member.name == name), None)

    # Time

    def _now_us(self) -> int:
        return self.clock.local_us(self._timeline.now_us)

    def _later(self, wait_us: int, call: Callable[[], None]) -> None:
        """Call a function unless the process has ended by then. During a pause, wait."""
        life = self.life

        def due() -> None:
            if self.life == life:
                self._input(call)

        self._timeline.after(wait_us, due)

    def _arm(self) -> None:
        """Run the core at its next deadline, rounded up to a millisecond as the event loop does."""
        deadline_us = self.core.next_deadline_us()
        timing = self._context.timing
        if timing.idle_ticks:
            interval_us = timing.gossip_interval_us
            ticks = (self._now_us() - self._ticking_since_us) // interval_us
            deadline_us = min(deadline_us, self._ticking_since_us + (ticks + 1) * interval_us)
        if deadline_us == self._armed_us:
            return
        self._armed_us = deadline_us
        now_us = self._timeline.now_us
        wait_us = max(self.clock.world_us(deadline_us) - now_us, 0)
        self._due_us = now_us - -wait_us // _MS * _MS
        self._queue_timer()

    def _queue_timer(self) -> None:
        """Keep one call on its way, for the earliest time that was asked for. If it comes too early, it waits again."""
        if self._due_us < self._queued_us:
            self._queued_us = self._due_us
            self._timeline.at(self._due_us, self._on_timer, self._due_us, self.life)

    def _on_timer(self, due_us: int, life: int) -> None:
        if life != self.life or due_us != self._queued_us:
            return
        self._queued_us = _NEVER
        if self._pauses:
            return
        if self._due_us > due_us:
            self._queue_timer()
            return
        self._due_us = _NEVER
        self._armed_us = -1
        self.core.run(self._now_us())
        self.pump()

    # Input

    def packet(self, source: int, data: bytes) -> None:
        """Receive one datagram, or buffer it during a pause."""
        if not self.listening:
            return
        if self._pauses:
            self._buffered_bytes += len(data)
            if not self._dropping and self._buffered_bytes <= _BUFFERED_BYTES_MAX:
                self._inbox.append((self.packet, (source, data)))
            return
        now_us = self._timeline.now_us
        self._context.digest.packet(now_us, source, self.index, data)
        self.core.receive(self.clock.local_us(now_us), data, ip_of(source), PORT)
        self.pump()

    def stream(self, request: bytes, answer: Callable[[bytes], None]) -> None:
        """Answer the request of a stream, at once or after a pause."""
        life = self.life

        def take() -> None:
            if self.life == life:
                answer(self._answer(request))
                self.pump()

        if self.listening and not self._dropping:
            self._input(take)

    def _input(self, call: Callable[..., None], *args: object) -> None:
        if self._pauses:
            self._inbox.append((call, args))
        else:
            call(*args)

    def pump(self) -> None:
        """Do what the core has decided since the last call, and set its timer."""
        core = self.core
        events = core.events()
        if events:
            self._take(events)
        for packet, ip, _ in core.packets():
            self._network.send(self.index, packet, ip)
        for dial in core.dials():
            if dial.kind == "push_pull":
                self._push_pull(dial.ip)
            else:
                self._ping(dial.ip, dial.name, dial.seq_no, dial.deadline_us)
        self._arm()
        if self._leaving and core.leaving_done():
            self.crash()

    def _take(self, events: list[Event]) -> None:
        context = self._context
        now_us = self._timeline.now_us
        for event in events:
            kind = event[0]
            context.digest.event(now_us, self.index, event)
            if kind == "user":
                self._channels.receive_update(event[4])
            elif kind == "join":
                self._missing.pop(event[2], None)
            elif kind == "leave" and event[2] != self.ip:
                self._missing[event[2]] = None
            if kind in context.watchers:
                for watch in context.watchers[kind]:
                    watch(self, event)

    # Streams

    def _answer(self, request: bytes) -> bytes:
        """Return the answer to a stream. In a push/pull, this node's half is made before the peer's is merged."""
        self._context.digest.packet(self._timeline.now_us, -1, self.index, request)
        message = StreamReader(_NO_BYTES).feed(request)
        if message is None:
            return _NO_BYTES
        if message.kind == "ping":
            if message.name not in ("", self.name):
                return _NO_BYTES
            return self.core.ack_reply(message.seq_no)
        if message.kind == "user":
            self._channels.receive_update(message.user_state)
        if message.kind != "push_pull":
            return _NO_BYTES
        reply = self.core.push_pull_reply(message.join, full_state(self._channels))
        self._merge(message)
        return reply

    def _merge(self, message: StreamMessage) -> None:
        try:
            self.core.merge(self._now_us(), message)
        except RemoteError:
            return
        if message.user_state:
            self._channels.receive_full_state(message.user_state)

    def _dial(
        self,
        ip: bytes,
        request: bytes,
        wait_us: int,
        on_reply: Callable[[StreamMessage | None], None],
    ) -> None:
        """Connect, write, and read one message. ``on_reply`` is called once, with None after an error."""
        life = self.life

        def ended(reply: bytes | None) -> None:
            if reply is not None:
                self._context.digest.packet(self._timeline.now_us, -2, self.index, reply)
            on_reply(StreamReader(None).feed(reply) if reply else None)
            self.pump()

        def end(reply: bytes | None) -> None:
            if self.life == life:
                self._input(ended, None if self._dropping else reply)

        deadline_us = self._timeline.now_us + wait_us
        SimExchange(self._network, self.index, ip, request, deadline_us, end)

    def _push_pull(self, ip: bytes, *, join: bool = False, then: Callable[[], None] | None = None) -> None:
        def on_reply(message: StreamMessage | None) -> None:
            if message is not None and message.kind == "push_pull":
                self._merge(message)
            if then is not None:
                then()

        request = self.core.push_pull_request(join, full_state(self._channels))
        self._dial(ip, request, self._context.timing.tcp_timeout_us, on_reply)

    def _ping(self, ip: bytes, name: str, seq_no: int, deadline_us: int) -> None:
        def on_reply(message: StreamMessage | None) -> None:
            if message is not None and message.kind == "ack" and message.seq_no == seq_no:
                self.core.tcp_pong(self._now_us(), seq_no)

        wait_us = self.clock.world_us(deadline_us) - self._timeline.now_us
        self._dial(ip, self.core.ping_request(name, seq_no), wait_us, on_reply)

    # Outgoing user updates

    def _gossip(self, part: bytes) -> None:
        self.core.broadcast(part)

    def _send_oversize(self, channel: Channel) -> None:
        while part := channel.next_for_tcp():
            request = self.core.user_request(part)
            for member in self.living_members():
                if member.name != self.name:
                    self._dial(member.ip, request, self._context.timing.tcp_timeout_us, _ignore)

    # Joining, one peer after the other

    def _join(self, ips: Iterator[bytes], then: Callable[[], None]) -> None:
        ip = next(ips, None)
        if ip is None:
            then()
        else:
            self._push_pull(ip, join=True, then=lambda: self._join(ips, then))

    def _reconnect(self) -> None:
        interval_us = self._context.timing.reconnect_interval_us
        self._join(iter(tuple(self._missing)), lambda: self._later(interval_us, self._reconnect))

    def _refresh(self) -> None:
        """Join the configured peers that are not members. They all count as missing."""
        interval_us = self._context.timing.refresh_interval_us
        absent = [ip for ip in self._context.seed_peers if ip in self._missing]
        self._join(iter(absent), lambda: self._later(interval_us, self._refresh))


def _ignore(_: StreamMessage | None) -> None:
    """Do nothing, because a user message has no answer."""
