"""Chooses the address that is advertised to other members.

See docs/development/alertmanager/gossip.md, Advertised address.
"""

import ipaddress
from collections.abc import Callable, Iterable
from copy import replace

from msgspec import Struct

from amfast.cluster.address import is_unspecified, parse_ip, split_host_port
from amfast.cluster.options import ClusterOptions
from amfast.model.errors import AmfastError


class InterfaceAddress(Struct, frozen=True):
    """One address of an interface that is up."""

    ip: bytes
    prefix_bits: int
    on_default_route: bool


Interfaces = Callable[[], list[InterfaceAddress]]


class NoAddressError(AmfastError):
    """No address to advertise was found."""

    def __init__(self, reason: str) -> None:
        super().__init__(
            f"{reason}: set --cluster.advertise-address, "
            "or --cluster.listen-address= (nothing behind the =) for a node without a cluster"
        )


_NOT_FORWARDABLE = (
    "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "192.0.0.0/24", "192.0.2.0/24", "198.51.100.0/24",
    "203.0.113.0/24", "240.0.0.0/4", "::1/128", "::/128", "::ffff:0:0/96", "2001:db8::/32", "2001:10::/28",
    "fe80::/10",
)  # fmt: skip
_PRIVATE = (
    "10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15", "192.88.99.0/24",
    "fc00::/7", "2001::/16", "2002::/16", "64:ff9b::/96", "100::/64",
)  # fmt: skip


def advertise_ip(
    listen_ip: bytes, advertise_host: str, interfaces: Interfaces, *, allow_public: bool
) -> bytes:
    """Return the address to advertise, in its shortest form.

    ``advertise_host`` is the flag's host or empty. Raises AmfastError when it is no IP address, or when there is no
    flag and no interface has a fitting address.
    """
    if advertise_host:
        ip = parse_ip(advertise_host)
        if ip is None:
            raise AmfastError(f"--cluster.advertise-address: {advertise_host!r} is not an IP address")
        return ip
    if not is_unspecified(listen_ip):
        return listen_ip
    return _discover(interfaces(), allow_public=allow_public)


def why_alone(options: ClusterOptions, interfaces: Interfaces) -> str | None:
    """Return why a node without peers has to keep its port closed, or None if it has an address to advertise.

    Such a node must not listen. Others may name it as their peer, and would join a member that they cannot reach
    afterwards. Its port would also be open on a public address, where anybody could send it silences.
    """
    if options.peers or options.advertise_address:
        return None
    hosts, _ = split_host_port(options.listen_address, "--cluster.listen-address")
    host = hosts.partition(",")[0]
    if host and ((ip := parse_ip(host)) is None or not is_unspecified(ip)):
        return None
    try:
        _discover(interfaces(), allow_public=options.allow_insecure_public_advertise)
    except NoAddressError as error:
        return str(error)
    return None


def _discover(addresses: list[InterfaceAddress], *, allow_public: bool) -> bytes:
    usable = [address for address in addresses if not _inside(address, _NOT_FORWARDABLE)]
    usable.sort(key=lambda address: (not address.on_default_route, len(address.ip), address.prefix_bits))
    for address in usable:
        if _inside(address, _PRIVATE):
            return address.ip
    if allow_public and usable:
        return usable[0].ip
    # Alertmanager gives up here. But an address such as 192.168.0.7/8 is private, however wide its mask is.
    for address in usable:
        if _inside(replace(address, prefix_bits=8 * len(address.ip)), _PRIVATE):
            return address.ip
    kind = "private or public" if allow_public else "private"
    raise NoAddressError(f"no interface has a {kind} IP address to advertise")


def _inside(address: InterfaceAddress, blocks: Iterable[str]) -> bool:
    """Return whether one of the blocks holds the whole network of the address."""
    ip = ipaddress.ip_address(address.ip)
    return any(
        ip in block and address.prefix_bits >= block.prefixlen for block in map(ipaddress.ip_network, blocks)
    )
