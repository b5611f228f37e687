"""Opens the sockets on which the server listens, or takes them over from systemd."""

from __future__ import annotations

import asyncio
import errno
import os
import socket
from collections.abc import MutableMapping
from contextlib import suppress
from typing import Any, Final

from amfast.model.errors import AmfastError

_PORT_MAX: Final = 65_535
BACKLOG: Final = 1024
"""This many connections may wait to be accepted."""
_KEEP_ALIVE: Final = {"TCP_KEEPIDLE": 60, "TCP_KEEPINTVL": 15, "TCP_KEEPCNT": 9}
"""TCP probes an idle connection after 60 s, and then every 15 s."""
_FIRST_INHERITED: Final = 3
"""This is ``SD_LISTEN_FDS_START`` of sd_listen_fds(3)."""
_INTERNET: Final = (socket.AF_INET, socket.AF_INET6)
_VSOCK: Final = "vsock://"
_NOT_THERE: Final = frozenset((errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT))
"""Binding fails with these errors on a machine that has no addresses of the family."""


def split_address(text: str) -> tuple[str | None, int]:
    """Split ``host:port``. Without a host, as in ``:9093``, the host is None and stands for every address.

    An IPv6 address stands in brackets. Raises AmfastError.
    """
    host, colon, port_text = text.rpartition(":")
    if host.startswith("[") and host.endswith("]"):
        host = host[1:-1]
    elif ":" in host:
        raise AmfastError(f"listen address {text!r}: write an IPv6 address in brackets, such as [::1]:9093")
    if not colon or not port_text.isascii() or not port_text.isdigit() or int(port_text[:6]) > _PORT_MAX:
        raise AmfastError(f"listen address {text!r}: expected host:port, such as 127.0.0.1:9093 or :9093")
    return host or None, int(port_text)


async def bound(address: str) -> list[socket.socket]:
    """Sockets for ``host:port``, one for each address that this stands for; all have the same port.

    ``vsock://:port`` is for the host of a virtual machine. Raises AmfastError for an address that is wrong, taken or
    not ours.
    """
    is_vsock = address.startswith(_VSOCK)
    host, port = split_address(address.removeprefix(_VSOCK))
    sockets: list[socket.socket] = []
    try:
        if is_vsock:
            return [_bound(socket.AF_VSOCK, (socket.VMADDR_CID_ANY, port or socket.VMADDR_PORT_ANY))]
        infos = await _look_up(host, port)
        for family, _, _, _, socket_address in dict.fromkeys(infos):
            try:
                sockets.append(_bound(family, (socket_address[0], port, *socket_address[2:])))
            except OSError as error:
                # "Every address" does without IPv6 on a machine that lacks it.
                is_optional = host is None and error.errno in _NOT_THERE and family != socket.AF_INET
                if not is_optional:
                    raise
            else:
                port = sockets[0].getsockname()[1]
    except OSError as error:
        for sock in sockets:
            sock.close()
        raise AmfastError(f"cannot listen on --web.listen-address={address}: {why(error)}") from None
    return sockets


async def _look_up(host: str | None, port: int) -> list[Any]:
    """Return the addresses from :func:`socket.getaddrinfo`. Only names are resolved in a thread."""
    with suppress(socket.gaierror):
        flags = socket.AI_PASSIVE | socket.AI_NUMERICHOST
        # The host is passed as bytes, because Python raises UnicodeError for a text that is not a valid name.
        number = host.encode("ascii", "replace") if host else None
        return socket.getaddrinfo(number, port, type=socket.SOCK_STREAM, flags=flags)
    loop = asyncio.get_running_loop()
    return await loop.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)


def _bound(family: int, socket_address: Any) -> socket.socket:  # noqa: ANN401 - it depends on the family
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
    host = str(socket_address[0]).partition("%")[0]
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
    return str(address[0]) if isinstance(address, tuple) else ""
