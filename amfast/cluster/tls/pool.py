"""Sends packets over one connection for each address (docs/development/alertmanager/gossip.md, TLS).

Sending never waits and never fails. A packet that cannot be sent is lost, as a datagram would be. So a peer that cannot
be reached counts as one that does not answer, and does not delay packets for others.
"""

import asyncio
import logging
from collections import deque
from typing import Final

from amfast.cluster.address import format_address
from amfast.cluster.errors import describe
from amfast.cluster.tls.counters import Counters
from amfast.cluster.tls.frame import packet_frame
from amfast.cluster.tls.outbound import Dialler, Outbound
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

ADDRESSES_MAX: Final = 1024
"""At most this many connections are kept. One more closes the least recently used one."""
_QUEUED_MAX: Final = 64
"""At most this many packets wait for a connection. Further ones replace the oldest."""
_UNSENT_BYTES_MAX: Final = 1 << 20
"""If a slow peer has not read this many bytes, further packets are dropped."""


class PeerConnections:
    """The connections of one node, which listens at ``from_addr`` (``ip:port``)."""

    def __init__(
        self,
        dialler: Dialler,
        *,
        from_addr: str,
        counters: Counters,
        timeout_s: float,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._dialler = dialler
        self._from_addr = from_addr
        self._counters = counters
        self._timeout_s = timeout_s
        self._log = log
        self._links: dict[tuple[bytes, int], _Link] = {}
        """The connections by address. The one that was used least recently comes first."""
        self._tasks = Tasks(clock)

    def send(self, packet: bytes, ip: bytes, port: int) -> None:
        """Send a packet now, or as soon as the connection is open."""
        address = ip, port
        link = self._links.pop(address, None)
        if link is None:
            link = _Link()
            link.task = self._tasks.begin(self._carry(link, ip, port))
            if len(self._links) >= ADDRESSES_MAX:
                self._links.pop(next(iter(self._links))).task.cancel()
        self._links[address] = link
        if link.connection is not None:
            self._write(link.connection, packet)
            return
        if len(link.waiting) == _QUEUED_MAX:
            self._counters.packet_write_errors += 1
        link.waiting.append(packet)

    async def close(self) -> None:
        """Close all connections."""
        self._links.clear()
        await self._tasks.cancel()

    async def _carry(self, link: _Link, ip: bytes, port: int) -> None:
        """Open a connection, and keep it until it ends or the task is cancelled."""
        connection: Outbound | None = None
        try:
            connection = await self._dialler.dial(ip, port, self._timeout_s)
            for packet in link.waiting:
                self._write(connection, packet)
            link.waiting.clear()
            link.connection = connection
            await asyncio.wait((connection.ended,))
        except OSError as error:
            self._counters.packet_write_errors += len(link.waiting)
            attrs = {"addr": format_address(ip, port), "err": describe(error)}
            self._log.debug("cannot dial for packets", extra={"attrs": attrs})
        finally:
            if connection is not None:
                connection.close()
            if self._links.get((ip, port)) is link:
                del self._links[ip, port]

    def _write(self, connection: Outbound, packet: bytes) -> None:
        if connection.ended.done() or connection.buffered_bytes() > _UNSENT_BYTES_MAX:
            self._counters.packet_write_errors += 1
        else:
            connection.write(packet_frame(packet, self._from_addr))
            self._counters.packet_bytes_sent += len(packet)


class _Link:
    """The connection to one address, with the packets that wait for it."""

    def __init__(self) -> None:
        self.waiting: deque[bytes] = deque(maxlen=_QUEUED_MAX)
        self.connection: Outbound | None = None
        self.task: asyncio.Task[None]
