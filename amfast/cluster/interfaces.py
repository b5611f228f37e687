"""The addresses of this machine's interfaces."""

import fcntl
import ipaddress
import os
import socket
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil

from amfast.cluster.advertise import InterfaceAddress, NoAddressError

_IPV4_ROUTES = Path("/proc/self/net/route")
"""/proc/net is a link to this directory, and systemd's ``ProcSubset=pid`` hides only the link."""
_ZERO = "00000000"
_SIOCGIFFLAGS, _IFF_UP = 0x8913, 0x1
_IFREQ = struct.Struct("16sH22x")
"""The name and the flags of an interface (netdevice(7))."""


def interface_addresses() -> list[InterfaceAddress]:
    """Return the addresses of the interfaces that are up, in the kernel's order. Raises NoAddressError."""
    try:
        return list(_addresses())
    except OSError as error:
        raise NoAddressError(
            f"cannot list the interfaces ({error.strerror}) to find an IP address to advertise"
        ) from error


def _addresses() -> Iterator[InterfaceAddress]:
    """Only the addresses are required. A sandbox may hide the routes, the order and the state of the interfaces."""
    default = _default_interface()
    indexes = {}
    with suppress(OSError):
        indexes = {name: index for index, name in socket.if_nameindex()}
    # An address with a label is listed under that, as in ``eth0:1``.
    listed = [(label.partition(":")[0], entries) for label, entries in psutil.net_if_addrs().items()]
    for name, entries in sorted(listed, key=lambda pair: indexes.get(pair[0], 0)):
        if _is_known_to_be_down(name):
            continue
        for entry in entries:
            if entry.family in {socket.AF_INET, socket.AF_INET6} and entry.netmask:
                bits = int(ipaddress.ip_address(entry.netmask)).bit_count()
                yield InterfaceAddress(ipaddress.ip_address(entry.address).packed, bits, name == default)


def _is_known_to_be_down(name: str) -> bool:
    """``psutil.net_if_stats`` also needs the counters in /proc/net and the link's speed, and fails without either."""
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            answer = fcntl.ioctl(probe, _SIOCGIFFLAGS, _IFREQ.pack(os.fsencode(name), 0))
    except OSError:
        return False
    return not _IFREQ.unpack(answer)[1] & _IFF_UP


def _default_interface() -> str | None:
    """Return the interface of the first default route of IPv4 that has a gateway. psutil knows no routes."""
    try:
        rows = os.fsdecode(_IPV4_ROUTES.read_bytes()).splitlines()[1:]
    except OSError:
        return None
    # The kernel lists the routes to one destination by their metric.
    for name, _, gateway, _, _, _, _, mask, *_ in map(str.split, rows):
        if mask == _ZERO and gateway != _ZERO:
            return name
    return None
