"""Opens the sockets on which the server listens, or takes them over from systemd."""

import asyncio
import errno
import logging
import os
import socket
from collections.abc import MutableMapping, Sequence
from contextlib import ExitStack, suppress
from typing import Any, Final

from amfast.model.errors import AmfastError

_PORT_MAX: Final = 65_535
_KEEP_ALIVE: Final = {"TCP_KEEPIDLE": 15, "TCP_KEEPINTVL": 15, "TCP_KEEPCNT": 9}
"""As in Go, TCP probes an idle connection every 15 s, which also keeps it in the tables of firewalls."""
_FIRST_INHERITED: Final = 3
"""This is ``SD_LISTEN_FDS_START`` of sd_listen_fds(3)."""
_INTERNET: Final = (socket.AF_INET, socket.AF_INET6)
_WILDCARDS: Final = {socket.AF_INET: "0.0.0.0", socket.AF_INET6: "::"}  # noqa: S104 - the operator asks for it
_MAPPED: Final = "::ffff:"
"""A socket of IPv6 writes this before an address of IPv4."""
_VSOCK: Final = "vsock://"
_NOT_THERE: Final = frozenset((errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT))
"""Binding fails with these errors on a machine that has no addresses of the family."""

type Endpoint = tuple[socket.AddressFamily, tuple[Any, ...]]
"""A family, and the address of a socket in it."""


def split_address(text: str) -> tuple[str | None, int]:
    """Split ``host:port``. Without a host, as in ``:9093``, the host is None and stands for every address.

    An IPv6 address stands in brackets, and a port may be the name of a service. Raises AmfastError.
    """
    host, colon, port_text = text.rpartition(":")
    if host.startswith("[") and host.endswith("]"):
        host = host[1:-1]
    elif ":" in host:
        raise AmfastError(f"listen address {text!r}: write an IPv6 address in brackets, such as [::1]:9093")
    port = _port_named(port_text)
    if not colon or port is None:
        raise AmfastError(f"listen address {text!r}: expected host:port, such as 127.0.0.1:9093 or :9093")
    return host or None, port


def _port_named(text: str) -> int | None:
    try:
        port = int(text) if text.isascii() and text.isdigit() else socket.getservbyname(text.lower(), "tcp")
    except OSError, ValueError:
        return None
    return port if port <= _PORT_MAX else None


async def bound(addresses: Sequence[str], log: logging.Logger) -> list[list[socket.socket]]:
    """Return the sockets for each ``host:port``. Those of one address have the same port.

    One socket of each must be there. The others, for the other family of a wildcard or for further addresses of a name,
    are bound last and only if possible, so that they take nothing away that is asked for by name.

    Raises AmfastError for an address that is wrong, taken or not ours.
    """
    groups: list[list[socket.socket]] = []
    further: list[tuple[str, list[socket.socket], Endpoint]] = []
    with ExitStack() as opened:
        for address in addresses:
            try:
                first, *others = await _endpoints(address)
                groups.append([opened.enter_context(_bound(*first))])
            except OSError as error:
                raise _cannot_listen(address, error) from None
            further += [(address, groups[-1], endpoint) for endpoint in others]
        for address, group, (family, (host, _, *scope)) in further:
            where = (host, port_of(group[0]), *scope)
            if any(_overlaps(sock, family, where) for sockets in groups for sock in sockets):
                continue
            try:
                group.append(opened.enter_context(_bound(family, where)))
            except OSError as error:
                if error.errno in _NOT_THERE:
                    continue
                if address.startswith(":"):  # Without a host, each family is asked for as much as the other.
                    raise _cannot_listen(address, error) from None
                attrs = {"address": format_address(where), "err": why(error)}
                log.warning("Cannot listen on a part of --web.listen-address", extra={"attrs": attrs})
        opened.pop_all()
    return groups


def _cannot_listen(address: str, error: OSError) -> AmfastError:
    return AmfastError(f"cannot listen on --web.listen-address={address}: {why(error)}")


async def _endpoints(address: str) -> list[Endpoint]:
    """Return all that an address stands for. The first is what Go listens on, which prefers IPv4.

    ``vsock://:port`` is for the host of a virtual machine.
    """
    host, port = split_address(address.removeprefix(_VSOCK))
    if address.startswith(_VSOCK):
        return [(socket.AF_VSOCK, (socket.VMADDR_CID_ANY, port or socket.VMADDR_PORT_ANY))]
    infos = await _look_up(_unmapped(host or _WILDCARDS[socket.AF_INET]), port)
    endpoints: list[Endpoint] = [(family, where) for family, _, _, _, where in infos]
    endpoints.sort(key=lambda endpoint: endpoint[0] != socket.AF_INET)
    if endpoints[0][1][0] in _WILDCARDS.values():
        endpoints += [(family, (wildcard, port)) for family, wildcard in _WILDCARDS.items()]
    return endpoints


async def _look_up(host: str, port: int) -> list[Any]:
    """Return the addresses from :func:`socket.getaddrinfo`. Only names are resolved in a thread."""
    with suppress(socket.gaierror):
        # The host is passed as bytes, because Python raises UnicodeError for a text that is not a valid name.
        number = host.encode("ascii", "replace")
        return socket.getaddrinfo(number, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    return await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)


def _overlaps(sock: socket.socket, family: socket.AddressFamily, where: tuple[Any, ...]) -> bool:
    """Return whether a socket has some of the clients of an address. Binding would not tell, only listening."""
    if sock.family != family or port_of(sock) != where[1]:
        return False
    hosts = sock.getsockname()[0], where[0]
    return hosts[0] == hosts[1] or _WILDCARDS[family] in hosts


def _bound(family: int, socket_address: tuple[Any, ...]) -> socket.socket:
    sock = socket.socket(family, socket.SOCK_STREAM)
    try:
        if family in _INTERNET:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind(socket_address)
    except BaseException:
        sock.close()
        raise
    return sock


def keep_alive(sock: socket.socket) -> None:
    """Enable TCP keep-alive for the connections of a socket, so that they end when a peer vanishes."""
    if sock.family in _INTERNET:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for name, value in _KEEP_ALIVE.items():
            if hasattr(socket, name):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)


def inherited(environment: MutableMapping[str, str]) -> list[socket.socket]:
    """Return the sockets that systemd has opened (sd_listen_fds(3)). Child processes do not inherit them.

    Raises AmfastError when there are none, or one is of another kind.
    """
    process = environment.pop("LISTEN_PID", "")
    count = environment.pop("LISTEN_FDS", "")
    environment.pop("LISTEN_FDNAMES", None)
    if process != str(os.getpid()) or not count.isdigit() or count == "0":
        raise AmfastError("--web.systemd-socket: systemd has handed over no sockets, see systemd.socket(5)")
    sockets = []
    for number in range(_FIRST_INHERITED, _FIRST_INHERITED + int(count)):
        try:
            sock = socket.socket(fileno=number)
        except OSError as error:
            raise AmfastError(f"--web.systemd-socket: descriptor {number}: {why(error)}") from None
        sockets.append(sock)
        sock.set_inheritable(False)
        if sock.type != socket.SOCK_STREAM or not sock.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            raise AmfastError(
                "--web.systemd-socket: expected sockets that listen (ListenStream=, without Accept=yes)"
            )
    return sockets


def port_of(sock: socket.socket) -> int:
    """Return the port of a socket, or 0 if it has none."""
    socket_address = sock.getsockname()
    return int(socket_address[1]) if isinstance(socket_address, tuple) else 0


def name_of(sock: socket.socket) -> str:
    """Return the address of a socket, as host and port or as a file name."""
    socket_address = sock.getsockname()
    if isinstance(socket_address, tuple):
        return format_address(socket_address)
    return os.fsdecode(socket_address)


def format_address(socket_address: tuple[Any, ...]) -> str:
    """Format an address as ``host:port``."""
    host = _unmapped(str(socket_address[0]).partition("%")[0])
    if ":" in host:
        return f"[{host}]:{socket_address[1]}"
    return f"{host}:{socket_address[1]}"


def why(error: OSError) -> str:
    """Explain why listening failed, and what to do about it."""
    if error.errno == errno.EADDRINUSE:
        return "the port is in use by another program; stop it or choose another port"
    if error.errno == errno.EADDRNOTAVAIL:
        return "this machine does not have that address"
    if error.errno == errno.EACCES:
        return "no permission; ports below 1024 need privileges"
    if error.errno is not None and error.errno > 0:
        return os.strerror(error.errno)
    return error.strerror or "the name does not resolve"


def ip_of(address: object) -> str:
    """Return the IP address in the address of a socket; empty if it has none."""
    return _unmapped(address[0]) if isinstance(address, tuple) and isinstance(address[0], str) else ""


def _unmapped(host: str) -> str:
    return host.removeprefix(_MAPPED) if "." in host else host
