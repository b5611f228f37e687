"""Joins the configured peers at the start, and later those that are missing.

Attempts follow one another, as each may take the whole TCP timeout. See docs/alertmanager/gossip.md, Missing peers.
"""

from __future__ import annotations

import logging
import socket
from collections.abc import Awaitable, Callable
from typing import Final

from amfast._ext.gossip.swim import RemoteError
from amfast.cluster.address import format_address
from amfast.cluster.errors import describe
from amfast.cluster.metrics import JoinCounters
from amfast.cluster.node import Node
from amfast.cluster.options import Options
from amfast.cluster.resolve import Lookup, resolve, resolve_peers
from amfast.runtime.clock import Clock

Exchange = Callable[[bytes, int], Awaitable[None]]
"""This runs one push/pull with join intent with an IP address and port. Raises OSError and RemoteError."""

_UNKNOWN: Final = (socket.EAI_NONAME, socket.EAI_NODATA)
"""The resolver gives these codes for an unknown host. A peer that stays unknown is logged when it is resolved again."""


class JoinError(Exception):
    """No address of a peer could be joined. The text says why."""

    def __init__(self, text: str, *, is_absent: bool) -> None:
        super().__init__(text)
        self.is_absent = is_absent
        """This is true if the peer seems not to be started yet: it refuses connections, or its name is unknown."""


class Joining:
    """Finds and joins peers through ``exchange``."""

    def __init__(
        self,
        *,
        options: Options,
        node: Node,
        exchange: Exchange,
        lookup: Lookup,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self.counters = JoinCounters()
        self._options = options
        self._node = node
        self._exchange = exchange
        self._lookup = lookup
        self._clock = clock
        self._log = log

    async def initial(self, addresses: list[str]) -> int:
        """Join the resolved peers.

        Returns how many exchanges worked. If none did, this may be the first node of the cluster.
        """
        joined = 0
        errors: list[JoinError] = []
        for address in addresses:
            try:
                joined += await self._join(address)
            except JoinError as error:
                errors.append(error)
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
        for address, failed in tuple(self._node.peers.failed.items()):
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
        options = self._options
        addresses = await resolve_peers(options.peers, self._lookup, options.peers_resolve_timeout_s)
        members = {format_address(member.ip, member.port) for member in self._node.members()}
        for address in addresses:
            if address in members:
                continue
            try:
                await self._join(address)
            except JoinError as error:
                self.counters.refresh_failed += 1
                attrs = {"addr": address, "err": str(error)}
                self._log.warning("refresh failure", extra={"attrs": attrs})
            else:
                self.counters.refreshed += 1
                self._log.debug("refresh success", extra={"attrs": {"addr": address}})

    async def expire(self) -> None:
        """Remove the peers that have been missing for the reconnect timeout."""
        now_us = self._clock.monotonic_us()
        for address, failed in self._node.peers.expire(now_us, self._options.reconnect_timeout_s):
            attrs = {"peer": failed.name, "addr": address}
            self._log.debug("failed peer has timed out", extra={"attrs": attrs})

    async def _join(self, address: str) -> int:
        """Push/pull with every IP address of a peer. Returns how many worked. Raises JoinError if none did."""
        try:
            found = await resolve(address, self._lookup, self._options.peers_resolve_timeout_s)
        except OSError as error:
            is_unknown = isinstance(error, socket.gaierror) and error.errno in _UNKNOWN
            raise JoinError(f"{address}: {describe(error)}", is_absent=is_unknown) from error
        errors: list[str] = []
        refused = 0
        for ip, port in found:
            try:
                await self._exchange(ip, port)
            except (OSError, RemoteError) as error:
                errors.append(f"{format_address(ip, port)}: {describe(error)}")
                refused += isinstance(error, ConnectionRefusedError)
        if len(errors) == len(found):
            raise JoinError("; ".join(errors), is_absent=refused == len(found))
        return len(found) - len(errors)
