"""The addresses of this machine's interfaces."""

import ipaddress
import socket
from collections.abc import Iterator
from pathlib import Path

import psutil

from amfast.cluster.advertise import InterfaceAddress, NoAddressError

_IPV4_ROUTES = Path("/proc/net/route")
_ZERO = "00000000"


def interface_addresses() -> list[InterfaceAddress]:
    """Return the addresses of the interfaces that are up, in the kernel's order. Raises NoAddressError."""
    try:
        return list(_addresses())
    except OSError as error:
        raise NoAddressError(
            f"cannot list the interfaces ({error.strerror}) to find an IP address to advertise"
        ) from error


def _addresses() -> Iterator[InterfaceAddress]:
    default = _default_interface()
    # psutil's ``isup`` also asks for a carrier, which may come only after the start.
    up = {name for name, stats in psutil.net_if_stats().items() if "up" in stats.flags.split(",")}
    indexes = {name: index for index, name in socket.if_nameindex()}
    # An address with a label is listed under that, as in ``eth0:1``.
    listed = [(label.partition(":")[0], entries) for label, entries in psutil.net_if_addrs().items()]
    for name, entries in sorted(listed, key=lambda pair: indexes.get(pair[0], 0)):
        if name in indexes and name not in up:
            continue
        for entry in entries:
            if entry.family in {socket.AF_INET, socket.AF_INET6} and entry.netmask:
                bits = int(ipaddress.ip_address(entry.netmask)).bit_count()
                yield InterfaceAddress(ipaddress.ip_address(entry.address).packed, bits, name == default)


def _default_interface() -> str | None:
    """Return the interface of the first default route of IPv4 that has a gateway. psutil knows no routes."""
    try:
        rows = _IPV4_ROUTES.read_text().splitlines()[1:]
    except OSError:
        return None
    # The kernel lists the routes to one destination by their metric.
    for name, _, gateway, _, _, _, _, mask, *_ in map(str.split, rows):
        if mask == _ZERO and gateway != _ZERO:
            return name
    return None
