"""Finds members that run, but not at the address that they advertise, such as containers with Docker's own address.

That a member does not answer proves nothing: it may have ended, and another may have its address. So a member is
checked only with a sign that it runs. Either it answers at the address of a ``--cluster.peer``, or it has come back
from the dead, which only the member itself can bring about.
"""

import logging
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import Final

from amfast._ext.gossip.swim import ALIVE, Member
from amfast.cluster.address import format_address
from amfast.cluster.node import GossipNode
from amfast.runtime.clock import Clock

MEMBERS_MAX: Final = 64
"""So many members are checked at a time, and as many are remembered, because anybody can invent members."""
_HELD_US: Final = 60_000_000
"""A finding ends unless it is made again within this time. Peers that are no members are dialled every 15 s."""
_HINT: Final = "give each node a --cluster.advertise-address that the others reach, and open that port"

_Key = tuple[str, str]
"""The name of a member, and the address that it advertises."""


class WrongAddresses:
    """``answers`` says whether a node with a name is at an address, and ``begin`` runs a check in the background."""

    def __init__(
        self,
        node: GossipNode,
        own_address: str,
        *,
        answers: Callable[[str, bytes, int], Awaitable[bool]],
        begin: Callable[[Coroutine[None, None, None]], object],
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._node = node
        self._own_address = own_address
        self._answers = answers
        self._begin = begin
        self._clock = clock
        self._log = log
        self._checking: set[tuple[_Key, tuple[bytes, int] | None]] = set()
        self._found_us: dict[_Key, int] = {}
        node.on_rejoin = lambda name, ip, port: self._suspect(name, (ip, port), None)

    def sentences(self) -> list[str]:
        """Return a sentence for the health check about each such member."""
        return [f"{self._fault(*key)}; {_HINT}" for key in self._findings()]

    def look_behind(self, ip: bytes, port: int, listed: Iterable[Member]) -> None:
        """Check the members that were listed at an address which none of them advertises."""
        for member in listed:
            if member.state == ALIVE:
                self._suspect(member.name, (member.ip, member.port), (ip, port))

    def _suspect(self, name: str, advertised: tuple[bytes, int], dialled: tuple[bytes, int] | None) -> None:
        key = name, format_address(*advertised)
        if name == self._node.name or self._node.peers.was_heard(*key):
            return
        if (key, dialled) not in self._checking and len(self._checking) < MEMBERS_MAX:
            self._checking.add((key, dialled))
            self._begin(self._check(key, advertised, dialled))

    async def _check(
        self, key: _Key, advertised: tuple[bytes, int], dialled: tuple[bytes, int] | None
    ) -> None:
        name, address = key
        try:
            if address != self._own_address and await self._answers(name, *advertised):
                self._found_us.pop(key, None)
            elif dialled is None or await self._answers(name, *dialled):
                self._note(key)
        finally:
            self._checking.remove((key, dialled))

    def _note(self, key: _Key) -> None:
        found_us = self._found_us = self._findings()
        if key not in found_us:
            if len(found_us) >= MEMBERS_MAX or self._node.peers.was_heard(*key):
                return
            attrs = {"peer": key[0], "addr": key[1], "err": self._fault(*key), "hint": _HINT}
            self._log.warning("peer is not at the address that it advertises", extra={"attrs": attrs})
        found_us[key] = self._clock.monotonic_us()

    def _findings(self) -> dict[_Key, int]:
        since_us = self._clock.monotonic_us() - _HELD_US
        return {
            key: at_us
            for key, at_us in self._found_us.items()
            if at_us > since_us and not self._node.peers.was_heard(*key)
        }

    def _fault(self, name: str, address: str) -> str:
        if address == self._own_address:
            return f"{' and '.join(sorted((name, self._node.name)))} both advertise {address}"
        return f"{name} runs, but does not answer at {address}, which it advertises"
