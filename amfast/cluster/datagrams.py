"""Passes datagrams between the UDP socket and the membership core, in bulk or one at a time."""

import socket
from contextlib import suppress
from typing import Protocol

from amfast._ext.gossip import udp
from amfast._ext.gossip.swim import Core
from amfast.cluster.address import format_ip, parse_ip

_DATAGRAMS_PER_WAKEUP = 64
_DATAGRAM_BYTES_MAX = 65_536


class Datagrams(Protocol):
    """A bound, non-blocking UDP socket for the core. Its methods raise nothing."""

    def receive(self, core: Core, now_us: int) -> None:
        """Give waiting datagrams to the core, up to a limit, and send its answers."""
        ...

    def send(self, core: Core) -> None:
        """Send the datagrams that the core has ready."""
        ...


class OneByOne:
    """Implements ``Datagrams`` with the system calls that every system has."""

    def __init__(self, sock: socket.socket) -> None:
        self._sock = sock

    def receive(self, core: Core, now_us: int) -> None:
        for _ in range(_DATAGRAMS_PER_WAKEUP):
            try:
                packet, address = self._sock.recvfrom(_DATAGRAM_BYTES_MAX)
            except BlockingIOError:
                break
            except OSError:  # An earlier datagram was refused, but the socket still works.
                continue
            ip = parse_ip(address[0].partition("%")[0])
            if ip is not None:
                core.receive(now_us, packet, ip, address[1])
        self.send(core)

    def send(self, core: Core) -> None:
        for packet, ip, port in core.packets():
            host = format_ip(ip)
            if self._sock.family == socket.AF_INET6 and ":" not in host:
                host = "::ffff:" + host
            with suppress(OSError):  # The datagram is lost, which the protocol tolerates.
                self._sock.sendto(packet, (host, port))


class NoSocket:
    """Implements ``Datagrams`` while the port is not open."""

    def receive(self, core: Core, now_us: int) -> None:
        """Do nothing, as nothing arrives."""

    def send(self, core: Core) -> None:
        """Drop the datagrams."""
        core.packets()


def datagrams_of(sock: socket.socket) -> Datagrams:
    """Return the fastest implementation that works on this system."""
    if udp.AVAILABLE:
        return udp.UdpSocket(sock.fileno(), sock.family == socket.AF_INET6)
    return OneByOne(sock)
