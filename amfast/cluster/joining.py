"""Joins the configured peers at the start, and later those that are missing.

See docs/development/alertmanager/gossip.md, Missing peers.
"""

import asyncio
import logging
import socket
from collections.abc import Callable, Iterable, Sequence
from typing import Final

from amfast._ext.gossip.swim import Member, RemoteError
from amfast.cluster.address import format_address
from amfast.cluster.errors import describe
from amfast.cluster.exchanges import Exchanges
from amfast.cluster.metrics import JoinCounters
from amfast.cluster.node import GossipNode
from amfast.cluster.options import ClusterOptions
from amfast.cluster.resolve import Lookup, addresses_of, resolve, resolve_each
from amfast.cluster.strangers import LABEL_HINT, judge
from amfast.cluster.turns import Turns
from amfast.runtime.clock import Clock

_STRANGER_CHECKS: Final = 2
"""An address is given up after so many retries found a stranger there. One may find a member that is just starting."""

_UNKNOWN: Final = (socket.EAI_NONAME, socket.EAI_NODATA)
"""The resolver gives these codes for an unknown host. A peer that stays unknown is logged when it is resolved again."""


class JoinError(Exception):
    """No address of a peer could be joined. The text says why."""

    def __init__(self, text: str, *, is_absent: bool) -> None:
        super().__init__(text)
        self.is_absent = is_absent
        """This is true if the peer seems not to be started yet: it refuses connections, or its name is unknown."""


class Joining:
    """Finds and joins peers through ``exchanges``."""

    def __init__(
        self,
        *,
        options: ClusterOptions,
        node: GossipNode,
        exchanges: Exchanges,
        lookup: Lookup,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self.counters = JoinCounters()
        self.unreachable: dict[str, int] = {}
        """This has the configured addresses that cannot be joined, with the monotonic time of the first failure."""
        self.on_other_address: Callable[[bytes, int, Sequence[Member]], object] = lambda *_: None
        """This gets the members that a peer lists, if none of them advertises the address that was dialled."""
        self._options = options
        self._node = node
        self._exchanges = exchanges
        self._lookup = lookup
        self._clock = clock
        self._log = log

    async def initial(self, own_address: str) -> int:
        """Look up and join the configured peers, none of which waits long for another.

        Returns how many exchanges worked. If none did, this may be the first node of the cluster.
        """
        turns = Turns(self._clock)

        async def join_peer(peer: str) -> list[int | JoinError]:
            addresses = await self._resolve((peer,))
            self._node.peers.expect(addresses, own_address, self._clock.monotonic_us())
            return await asyncio.gather(*(self._try(address, turns) for address in addresses))

        by_peer = await asyncio.gather(*map(join_peer, dict.fromkeys(self._options.peers)))
        outcomes = [outcome for of_peer in by_peer for outcome in of_peer]
        errors = [outcome for outcome in outcomes if isinstance(outcome, JoinError)]
        joined = sum(outcome for outcome in outcomes if isinstance(outcome, int))
        if errors and not joined:
            retry = f"every {self._options.reconnect_interval_s:g}s"
            extra = {"attrs": {"retry": retry, "err": "; ".join(map(str, errors))}}
            if all(error.is_absent for error in errors):
                self._log.info("no other node of the cluster is up yet", extra=extra)
            else:
                self._log.warning("failed to join cluster", extra=extra)
        else:
            self._log.debug("joined cluster", extra={"attrs": {"peers": joined}})
        return joined

    async def reconnect(self) -> None:
        """Retry every failed peer once. If that works, the core's join event takes it off the list."""
        peers = self._node.peers
        if any(not failed.name for failed in peers.failed.values()):
            await self._resolve_peers()
        for address, failed in tuple(peers.failed.items()):
            if failed.strangers >= _STRANGER_CHECKS:
                continue
            if not failed.name and not peers.is_configured(address):
                continue  # A host name had this address at the start, and anybody may have it now.
            attrs = {"peer": failed.name, "addr": address}
            try:
                await self._join(address)
            except JoinError as error:
                self.counters.reconnect_failed += 1
                attrs["err"] = str(error)
                self._log.debug("reconnect failure", extra={"attrs": attrs})
            else:
                self.counters.reconnected += 1
                self._log.debug("reconnect success", extra={"attrs": attrs})

    async def refresh(self) -> None:
        """Resolve the configured peers again, and join every address that no member has."""
        addresses = await self._resolve_peers()
        members = {format_address(member.ip, member.port) for member in self._node.members()}
        absent = set(addresses) - members
        self.unreachable = {
            address: since_us for address, since_us in self.unreachable.items() if address in absent
        }
        turns = Turns(self._clock)
        await asyncio.gather(
            *(self._refresh(address, turns) for address in dict.fromkeys(addresses) if address in absent)
        )

    async def _refresh(self, address: str, turns: Turns) -> None:
        outcome = await self._try(address, turns)
        if isinstance(outcome, JoinError):
            self.counters.refresh_failed += 1
            attrs = {"addr": address, "err": str(outcome)}
            level = logging.DEBUG if self._node.peers.is_spare(address) else logging.WARNING
            self._log.log(level, "refresh failure", extra={"attrs": attrs})
        else:
            self.counters.refreshed += 1
            self._log.debug("refresh success", extra={"attrs": {"addr": address}})

    async def _try(self, address: str, turns: Turns) -> int | JoinError:
        """Join a configured address, and remember if that fails."""
        async with turns.take():
            try:
                return await self._join(address)
            except JoinError as error:
                self.unreachable.setdefault(address, self._clock.monotonic_us())
                # With its traceback, the error would form a cycle with the frames that hold it.
                return JoinError(str(error), is_absent=error.is_absent)

    async def expire(self) -> None:
        """Remove the peers that have been missing for the reconnect timeout."""
        now_us = self._clock.monotonic_us()
        for address, failed in self._node.peers.expire(now_us, self._options.reconnect_timeout_s):
            attrs = {"peer": failed.name, "addr": address}
            self._log.debug("failed peer has timed out", extra={"attrs": attrs})

    async def _join(self, address: str) -> int:
        """Push/pull with every IP address of a peer. Returns how many worked. Raises JoinError if none did."""
        try:
            endpoints = await resolve(address, self._lookup, self._options.peers_resolve_timeout_s)
        except OSError as error:
            is_unknown = isinstance(error, socket.gaierror) and error.errno in _UNKNOWN
            raise JoinError(f"{address}: {describe(error)}", is_absent=is_unknown) from error
        errors: list[str] = []
        refused = 0
        for ip, port in endpoints:
            try:
                await self._check_successor(ip, port)
                self._note_answer(ip, port, await self._exchanges.join(ip, port))
            except (OSError, RemoteError) as error:
                self._node.peers.missed(format_address(ip, port))
                errors.append(f"{format_address(ip, port)}: {describe(error)}")
                refused += isinstance(error, ConnectionRefusedError)
        if len(errors) == len(endpoints):
            raise JoinError("; ".join(errors), is_absent=refused == len(endpoints))
        self.unreachable.pop(address, None)
        return len(endpoints) - len(errors)

    def _note_answer(self, ip: bytes, port: int, listed: Sequence[Member]) -> None:
        address = format_address(ip, port)
        is_advertised = any(format_address(member.ip, member.port) == address for member in listed)
        self._node.peers.reached(address, is_advertised=is_advertised)
        self._node.peers.introduced(member.name for member in listed)
        if not is_advertised:
            self.on_other_address(ip, port, listed)

    async def _resolve_peers(self) -> list[str]:
        return await self._resolve(self._options.peers)

    async def _resolve(self, peers: Iterable[str]) -> list[str]:
        resolved = await resolve_each(peers, self._lookup, self._options.peers_resolve_timeout_s)
        if self._node.peers.configure(resolved):
            self._node.steady_members.clear()
        return addresses_of(resolved)

    async def _check_successor(self, ip: bytes, port: int) -> None:
        """Look at who has the address of a former member before it gets any state.

        Raises RemoteError to keep it out, and OSError. With a label, the protocol itself keeps strangers out.
        """
        address = format_address(ip, port)
        peers = self._node.peers
        former = peers.failed.get(address)
        if former is None or not former.name or self._options.label:
            return
        verdict = judge(address, former, await self._exchanges.members_at(ip, port), peers)
        if verdict == "stranger":
            await self._resolve_peers()
        if verdict == "ours" or peers.failed.get(address) is not former:
            return
        extra = {"attrs": {"addr": address, "former_peer": former.name, "hint": LABEL_HINT}}
        if verdict == "unsure" or peers.is_configured(address):
            message = (
                "joining a node at the address of a former member, although it may belong to another cluster"
            )
            self._log.warning(message, extra=extra)
            return
        former.strangers += 1
        if former.strangers == _STRANGER_CHECKS:
            self._log.warning(
                "an unknown node has the address of a former member, and is kept out", extra=extra
            )
        raise RemoteError("an unknown node has this address now")
