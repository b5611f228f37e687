"""The streams that this node dials: push/pulls, pings, and updates that gossip cannot carry."""

import asyncio
import logging
from collections.abc import Callable, Generator
from contextlib import closing

from amfast._ext.gossip.swim import Dial, Member, RemoteError, StreamMessage
from amfast._ext.gossip.wire import SizeError
from amfast.cluster.channels import BACKLOG_WAIT_S, Channel
from amfast.cluster.errors import describe, warn_of_size
from amfast.cluster.long_messages import ArrivingState, Take, taking_whole
from amfast.cluster.network import Network
from amfast.cluster.node import ALWAYS_BYTES, GossipNode
from amfast.cluster.roster import LiveMember
from amfast.memory.estimates import STATE_COPIES
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_BYTES

_US = 1_000_000


class Exchanges:
    """Dials peers for ``node``; calls ``pump`` after each change of its state."""

    def __init__(
        self,
        *,
        node: GossipNode,
        network: Network,
        tcp_timeout_s: float,
        pump: Callable[[], None],
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._node = node
        self._network = network
        self._tcp_timeout_s = tcp_timeout_s
        self._pump = pump
        self._clock = clock
        self._log = log
        self.on_tcp_ack: Callable[[str], object] = id
        """This gets the name of a member that has answered a probe by TCP, after it did not by UDP."""

    async def join(self, ip: bytes, port: int) -> tuple[Member, ...]:
        """Run one push/pull with join intent, and return the peer's members. Raises OSError and RemoteError."""
        return await self._push_pull(ip, port, join=True)

    async def members_at(self, ip: bytes, port: int) -> tuple[Member, ...]:
        """Return the members that the node at an address lists, without joining it. Raises OSError and RemoteError."""
        request = self._node.empty_push_pull_request()
        reply = await self._exchange(ip, port, request, self._tcp_timeout_s)
        if reply.kind != "push_pull":
            raise RemoteError(f"the peer answered a push/pull with {reply.kind}")
        return reply.nodes

    async def answers(self, name: str, ip: bytes, port: int, *, timeout_s: float) -> bool:
        """Return whether a node with this name is at an address."""
        try:
            reply = await self._exchange(ip, port, self._node.core.ping_request(name, 0), timeout_s)
        except OSError, RemoteError:
            return False
        return reply.kind == "ack"

    async def dial(self, dial: Dial) -> None:
        """Make the exchange that the core asked for. The core decides what a failure means."""
        try:
            if dial.kind == "push_pull":
                await self._push_pull(dial.ip, dial.port, join=False)
            else:
                await self._ping(dial)
        except SizeError as error:
            warn_of_size(self._log, error, peer=dial.name)
        except (OSError, RemoteError) as error:
            attrs = {"kind": dial.kind, "peer": dial.name, "err": describe(error)}
            self._log.debug("exchange with a member failed", extra={"attrs": attrs})

    async def push_pull(self, member: LiveMember) -> None:
        """Run a push/pull out of turn. A failure is only logged."""
        await self.dial(Dial("push_pull", member.name, member.ip, member.port, seq_no=0, deadline_us=0))

    async def send(self, part: bytes, member: LiveMember) -> bool:
        """Send an update to one member, and return whether that worked."""
        return await self._delivered(await self._node.user_request(part), member)

    async def send_oversize(self, channel: Channel) -> None:
        """Empty the queues of a channel. Each update goes to all members at the same time."""
        while channel.oversize or channel.backlog:
            if not channel.oversize and channel.backlog_bytes < STEP_BYTES:
                await self._clock.sleep(BACKLOG_WAIT_S)
            request = await self._node.user_request(channel.next_for_tcp())
            others = [member for member in self._node.members() if member.name != self._node.name]
            await asyncio.gather(*(self._deliver(channel, request, member) for member in others))

    async def _deliver(self, channel: Channel, request: bytes, member: Member) -> None:
        channel.oversize_sent += 1
        started_us = self._clock.monotonic_us()
        if await self._delivered(request, member, key=channel.key):
            channel.oversize_seconds.observe((self._clock.monotonic_us() - started_us) / _US)
        else:
            channel.oversize_failed += 1

    async def _delivered(self, request: bytes, member: Member | LiveMember, **attrs: str) -> bool:
        try:
            await self._network.deliver(member.ip, member.port, request, self._tcp_timeout_s)
        except OSError as error:
            attrs |= {"peer": member.name, "err": describe(error)}
            self._log.debug("failed to send reliable", extra={"attrs": attrs})
            return False
        return True

    async def ask(self, member: LiveMember, part: bytes, timeout_s: float) -> StreamMessage:
        """Send a request to an amfast member, and return its reply. Raises OSError and RemoteError."""
        request = self._node.uncompressed_request(part)
        with closing(self._node.long_message(self._taking_answer)) as long:
            reply = await self._network.ask(member.ip, member.port, request, timeout_s, long)
            return await long.finish() or reply

    def _taking_answer(
        self, reply: StreamMessage, state: ArrivingState
    ) -> Generator[None, None, StreamMessage]:
        wanted_bytes = STATE_COPIES * state.size
        with self._node.budget.claim(wanted_bytes) as granted_bytes:
            if granted_bytes < wanted_bytes and state.size > ALWAYS_BYTES:
                raise SizeError(f"this node lacks the memory for its answer of {state.size} bytes")
            return (yield from taking_whole(reply, state))

    async def _exchange(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, take: Take | None = None
    ) -> StreamMessage:
        """Return the peer's reply. If it is long, it has no state: that has gone to ``take``, or was passed over."""
        with closing(self._node.long_message(take or _passing_over)) as long:
            try:
                reply = await self._network.exchange(ip, port, request, timeout_s, long)
            except OSError:
                await long.salvage()
                raise
            if take is not None:
                await long.finish()
            return reply

    async def _push_pull(self, ip: bytes, port: int, *, join: bool) -> tuple[Member, ...]:
        request = await self._node.push_pull_request(join=join)
        reply = await self._exchange(ip, port, request, self._tcp_timeout_s, self._taking_push_pull)
        self._node.take_push_pull(reply)
        self._pump()
        return reply.nodes

    def _taking_push_pull(
        self, reply: StreamMessage, state: ArrivingState
    ) -> Generator[None, None, StreamMessage]:
        self._node.take_push_pull(reply)
        self._pump()
        yield from self._node.channels.receiving_full_state(state)
        return reply

    async def _ping(self, dial: Dial) -> None:
        timeout_s = (dial.deadline_us - self._clock.monotonic_us()) / _US
        request = self._node.core.ping_request(dial.name, dial.seq_no)
        reply = await self._exchange(dial.ip, dial.port, request, timeout_s)
        if reply.kind == "ack" and reply.seq_no == dial.seq_no:
            self._node.core.tcp_pong(self._clock.monotonic_us(), dial.seq_no)
            self._node.peers.heard(dial.name)
            self.on_tcp_ack(dial.name)
            self._pump()


def _passing_over(reply: StreamMessage, state: ArrivingState) -> Generator[None, None, StreamMessage]:
    yield from state.skipping(state.size)
    return reply
