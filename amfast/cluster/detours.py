"""Brings by TCP what gossip carries, to the members that UDP does not reach.

Shared alerts always travel by TCP. A member that got them without the silences and the notification log would notify
what is silenced, and repeat what was notified. See docs/development/gossip.md, Where UDP is blocked.
"""

import asyncio
from collections import defaultdict, deque
from collections.abc import Callable, Coroutine, Iterator
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import decode_part, encode_part
from amfast.cluster.exchanges import Exchanges
from amfast.cluster.node import GossipNode
from amfast.cluster.roster import LiveMember
from amfast.runtime.clock import Clock

UPDATES_MAX: Final = 1024
"""This many updates are kept, which is what gossip carries in ten seconds. A faster burst goes by TCP anyway."""
_BLOCKED_PROBES: Final = 3
"""Fewer probes in a row that only TCP answers may be due to lost packets, and are not reported."""
_UNPROBED_MAX: Final = 16
"""A node that knows more members assumes that UDP reaches a new one, as it would take long to probe them all."""
_PAUSE_S: Final = 0.02
"""After a delivery, updates gather for this long, because each delivery takes a connection."""


class _Reach(Struct):
    """How one member is reached. Updates are counted from the start of this node."""

    member: LiveMember
    needs_tcp: bool
    updates_arrived: int
    updates_at_last_ack: int
    tcp_only_probes: int = 0
    known_incarnation: int | None = None
    """The member knows this node as it was at this incarnation, which rises when its fields change."""
    is_sending: bool = False


class Detours:
    """Learns from the probes which members need TCP, and sends them the gossiped updates. ``begin`` starts a task."""

    def __init__(
        self,
        node: GossipNode,
        exchanges: Exchanges,
        begin: Callable[[Coroutine[None, None, None]], object],
        clock: Clock,
    ) -> None:
        self._node = node
        self._exchanges = exchanges
        self._begin = begin
        self._clock = clock
        self._reaches: dict[str, _Reach] = {}
        self._latest: deque[bytes] = deque(maxlen=UPDATES_MAX)
        self._updates = 0

    def watch(self) -> None:
        """Begin to follow the members and their probes. Without this call nothing takes a detour."""
        self._node.roster.watch(self._on_member)
        self._node.on_udp_ack = self._on_udp_ack
        self._exchanges.on_tcp_ack = self._on_tcp_ack

    def add(self, part: bytes) -> None:
        """Take an update that was queued for gossip, whether it is this node's own or passed on."""
        if not self._reaches:
            return
        self._latest.append(part)
        self._updates += 1
        self._node.steady_members.clear()
        for reach in self._reaches.values():
            if reach.needs_tcp:
                self._start_sending(reach)

    def blocked(self) -> list[str]:
        """Return the names of the members that keep answering by TCP only."""
        return sorted(
            name for name, reach in self._reaches.items() if reach.tcp_only_probes >= _BLOCKED_PROBES
        )

    async def take_leave(self) -> None:
        """Give the members that answer by TCP only this node's last state, which says that it has left."""
        await asyncio.gather(
            *(self._introduce(reach) for reach in self._reaches.values() if reach.tcp_only_probes)
        )

    def _on_member(self, name: str) -> None:
        member = self._node.roster.get(name)
        if member is None:
            if gone := self._reaches.pop(name, None):
                gone.needs_tcp = False
        elif name in self._reaches:
            self._reaches[name].member = member
        else:
            needs_tcp = len(self._reaches) < _UNPROBED_MAX
            self._reaches[name] = _Reach(member, needs_tcp, self._updates, self._updates)

    def _on_udp_ack(self, name: str) -> bool:
        """Return whether updates are left for the next ack to vouch for."""
        reach = self._reaches.get(name)
        if reach is None:
            return False
        reach.needs_tcp = False
        reach.tcp_only_probes = 0
        reach.known_incarnation = self._incarnation()
        # The newest updates may still wait for their round of gossip, so only the next ack vouches for them.
        reach.updates_arrived = max(reach.updates_arrived, reach.updates_at_last_ack)
        reach.updates_at_last_ack = self._updates
        return reach.updates_arrived < self._updates

    def _on_tcp_ack(self, name: str) -> None:
        if reach := self._reaches.get(name):
            self._node.steady_members.clear()
            reach.needs_tcp = True
            reach.tcp_only_probes += 1
            self._start_sending(reach)
            if reach.known_incarnation != self._incarnation():
                self._begin(self._introduce(reach))

    def _incarnation(self) -> int | None:
        own_entry = self._node.core.member(self._node.name)
        return None if own_entry is None else own_entry[0].incarnation

    async def _introduce(self, reach: _Reach) -> None:
        """Tell a member how this node is now. On a stream, only a push/pull can say that."""
        reach.known_incarnation = self._incarnation()
        await self._exchanges.push_pull(reach.member)

    def _start_sending(self, reach: _Reach) -> None:
        if not reach.is_sending:
            reach.is_sending = True
            self._begin(self._send(reach))

    async def _send(self, reach: _Reach) -> None:
        """Send a member what it may lack. After a failure, the next update or probe tries again."""
        try:
            while reach.needs_tcp and reach.updates_arrived < self._updates:
                updates = self._updates
                parts = list(self._latest)[reach.updates_arrived - updates :]
                has_arrived = [await self._exchanges.send(part, reach.member) for part in _joined(parts)]
                await self._clock.sleep(_PAUSE_S)
                if not all(has_arrived):
                    return
                reach.updates_arrived = max(reach.updates_arrived, updates)
        finally:
            reach.is_sending = False


def _joined(parts: list[bytes]) -> Iterator[bytes]:
    """Yield one Part for each state, with its records in their order."""
    records_by_key: dict[str, list[bytes]] = defaultdict(list)
    for key, data in map(decode_part, parts):
        records_by_key[key].append(data)
    for key, records in records_by_key.items():
        yield encode_part(key, b"".join(records))
