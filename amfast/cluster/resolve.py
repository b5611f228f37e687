"""Resolves the names of the configured peers (docs/development/alertmanager/gossip.md, Missing peers)."""

import asyncio
import socket
from collections.abc import Awaitable, Callable, Iterable, Mapping

from amfast.cluster.address import format_address, is_loopback, parse_ip, shortest, split_host_port
from amfast.runtime.dns import look_up

Lookup = Callable[[str], Awaitable[list[bytes]]]
"""Finds all addresses of a host name. Raises OSError if there are none."""


async def system_lookup(host: str) -> list[bytes]:
    """Ask the system's resolver. Raises OSError, also for names that are no valid text."""
    try:
        infos = await look_up(host)
    except UnicodeError as error:
        raise OSError(f"{host!r} is not a host name") from error
    ips = [socket.inet_pton(family, str(address[0]).partition("%")[0]) for family, _, _, _, address in infos]
    return list(dict.fromkeys(shortest(ip) for ip in ips))


async def resolve(text: str, lookup: Lookup, timeout_s: float) -> list[tuple[bytes, int]]:
    """Return all addresses of ``host:port``.

    Raises AmfastError if it is malformed, and OSError if the host is unknown.
    """
    host, port = split_host_port(text, "--cluster.peer")
    ip = parse_ip(host)
    ips = [ip] if ip else await asyncio.wait_for(lookup(host), timeout_s)
    return [(ip, port) for ip in ips]


async def resolve_each(peers: Iterable[str], lookup: Lookup, timeout_s: float) -> dict[str, list[str]]:
    """Return the ``ip:port`` texts to which each peer resolves; none for an unknown host.

    Raises AmfastError if a peer is not ``host:port``.
    """
    peers = tuple(peers)
    outcomes = await asyncio.gather(
        *(resolve(peer, lookup, timeout_s) for peer in peers), return_exceptions=True
    )
    resolved: dict[str, list[str]] = {}
    for peer, outcome in zip(peers, outcomes, strict=True):
        if isinstance(outcome, OSError):
            resolved[peer] = []
        elif isinstance(outcome, BaseException):
            raise outcome
        else:
            resolved[peer] = [format_address(ip, port) for ip, port in outcome]
    return resolved


def addresses_of(resolved: Mapping[str, list[str]]) -> list[str]:
    """Return the addresses of all peers. A peer that did not resolve stays as it is."""
    return [address for peer, addresses in resolved.items() for address in addresses or [peer]]


def has_nonlocal(peers: Iterable[str]) -> bool:
    """Return whether any resolved peer is neither on the loopback nor called localhost."""
    for peer in peers:
        host, _ = split_host_port(peer, "--cluster.peer")
        ip = parse_ip(host)
        is_local = host.lower() == "localhost" if ip is None else is_loopback(ip)
        if not is_local:
            return True
    return False
