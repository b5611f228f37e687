"""What a proxy is told before a connection through it is the server's."""

from __future__ import annotations

import asyncio
import ipaddress
import re
import ssl
from typing import Final, cast

from amfast.client.answers import HEADER_BYTES_MAX
from amfast.client.errors import HttpError
from amfast.client.heads import basic, joined
from amfast.client.sockets import HANDSHAKE_S
from amfast.client.urls import Target
from amfast.config.http import SecretLists
from amfast.model.version import USER_AGENT

SOCKS: Final = ("socks5", "socks5h")

_ANSWER_S: Final = 60.0
"""How long a proxy may take to reach the server."""
_STATUS: Final = re.compile(rb"HTTP/1\.[01] ([1-5][0-9]{2})\b")
_OPEN: Final = 2
"""The first digit of the answer to CONNECT."""
_STRANGER: Final = (401, 407)

_NO_PROXY: Final = "the proxy does not answer as one does"

_VERSION: Final = 5
_NOBODY, _USER = 0, 2
"""Ways to say who one is (RFC 1928, RFC 1929)."""
_TEXT_MAX: Final = 255
_ADDRESS_BYTES: Final = {1: 4, 4: 16}
_NAME: Final = 3
_REFUSALS: Final = {
    2: "it does not allow the connection",
    3: "it does not reach the network",
    4: "it does not reach the host",
    5: "the server refuses the connection",
}


class Tunnel(asyncio.Protocol):
    """A connection to a proxy, and then through it."""

    def __init__(self) -> None:
        self._reader = asyncio.StreamReader(HEADER_BYTES_MAX)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        self._reader.feed_data(data)

    def connection_lost(self, _exc: Exception | None) -> None:
        self._reader.feed_eof()

    def close(self) -> None:
        """Give it up."""
        self._transport.abort()

    async def ask(self, proxy: Target, headers: SecretLists, host: str, port: int) -> None:
        """Have the proxy connect us; an HTTP proxy is told the ``headers``. Raises HttpError."""
        try:
            async with asyncio.timeout(_ANSWER_S):
                if proxy.scheme in SOCKS:
                    await self._ask_socks(proxy, host, port)
                else:
                    await self._ask_http(proxy, headers, host, port)
        except TimeoutError:
            raise HttpError("the proxy does not answer") from None
        except asyncio.IncompleteReadError:
            raise HttpError("the proxy closed the connection") from None
        except asyncio.LimitOverrunError:
            raise HttpError(_NO_PROXY) from None

    async def become(self, protocol: asyncio.Protocol, tls: ssl.SSLContext | None, name: str) -> None:
        """Hand the connection over, with ``tls`` to a server that has to be called ``name``. Raises OSError."""
        transport = self._transport
        if transport.is_closing():
            raise ConnectionResetError
        if tls is None:
            transport.set_protocol(protocol)
        else:
            found = await asyncio.get_running_loop().start_tls(
                transport, protocol, tls, server_hostname=name, ssl_handshake_timeout=HANDSHAKE_S
            )
            if found is None:
                raise ConnectionResetError
            transport = found
        protocol.connection_made(transport)

    async def _ask_http(self, proxy: Target, headers: SecretLists, host: str, port: int) -> None:
        place = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        own = [
            (name, "" if value is None else value.reveal()) for name, values in headers for value in values
        ]
        if proxy.login is not None:
            own = [(name, value) for name, value in own if name.lower() != "proxy-authorization"]
            own.append(("Proxy-Authorization", basic(*proxy.login)))
        if all(name.lower() != "user-agent" for name, _ in own):
            own.append(("User-Agent", USER_AGENT))
        lines = [f"CONNECT {place} HTTP/1.1", f"Host: {place}", *(f"{name}: {value}" for name, value in own)]
        self._transport.write(joined(lines) + b"\r\n")
        answer = await self._reader.readuntil(b"\r\n\r\n")
        status = _STATUS.match(answer)
        if status is None:
            raise HttpError(_NO_PROXY)
        if int(status[1]) // 100 != _OPEN:
            hint = ": it wants another name and password" if int(status[1]) in _STRANGER else ""
            raise HttpError(f"the proxy refuses the connection with {int(status[1])}{hint}")

    async def _ask_socks(self, proxy: Target, host: str, port: int) -> None:
        """Names are looked up by the proxy, also for ``socks5``, as Go does."""
        read, write = self._reader.readexactly, self._transport.write
        ways = (_NOBODY,) if proxy.login is None else (_NOBODY, _USER)
        write(bytes((_VERSION, len(ways), *ways)))
        version, way = await read(2)
        if version != _VERSION:
            raise HttpError(_NO_PROXY)
        if way == _USER and proxy.login is not None:
            write(b"\x01" + b"".join(_counted(text) for text in proxy.login))
            if (await read(2))[1] != 0:
                raise HttpError("the SOCKS proxy refuses the name and the password")
        elif way != _NOBODY:
            raise HttpError("the SOCKS proxy wants a name and a password")
        write(bytes((_VERSION, 1, 0)) + _place(host) + port.to_bytes(2, "big"))
        _, refusal, _, kind = await read(4)
        if refusal:
            why = _REFUSALS.get(refusal, f"error {refusal}")
            raise HttpError(f"the SOCKS proxy refuses the connection: {why}")
        await read((_ADDRESS_BYTES.get(kind) or (await read(1))[0]) + 2)


def _counted(text: str) -> bytes:
    encoded = text.encode()
    if len(encoded) > _TEXT_MAX:
        raise HttpError("the SOCKS proxy cannot be told a text of more than 255 bytes", retry=False)
    return bytes((len(encoded),)) + encoded


def _place(host: str) -> bytes:
    try:
        address = ipaddress.ip_address(host.partition("%")[0]).packed
    except ValueError:
        return bytes((_NAME,)) + _counted(host)
    return bytes((next(kind for kind, size in _ADDRESS_BYTES.items() if size == len(address)),)) + address
