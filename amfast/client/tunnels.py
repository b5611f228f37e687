"""Opens tunnels through HTTP proxies (CONNECT) and SOCKS5 proxies."""

import asyncio
import ipaddress
import ssl
from typing import Final, cast

from amfast.client.answer_parser import AnswerParser
from amfast.client.answers import HEADER_BYTES_MAX
from amfast.client.errors import HttpError
from amfast.client.heads import basic, joined
from amfast.client.sockets import HANDSHAKE_S
from amfast.client.urls import UrlTarget
from amfast.config.http import SecretLists
from amfast.model.version import USER_AGENT

SOCKS: Final = ("socks5", "socks5h")

_ANSWER_S: Final = 60.0
"""A proxy may take this long to reach the server."""
_OPEN: Final = 2
"""The status of a successful CONNECT begins with this digit."""
_UNAUTHORIZED: Final = (401, 407)

_NO_PROXY: Final = "the proxy does not answer as one does"

_VERSION: Final = 5
_NO_AUTH, _PASSWORD = 0, 2
"""The authentication methods of SOCKS (RFC 1928, RFC 1929)."""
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
    """A connection to a proxy, which becomes a connection to the server."""

    def __init__(self) -> None:
        self._reader = asyncio.StreamReader(HEADER_BYTES_MAX)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        self._reader.feed_data(data)

    def connection_lost(self, _exc: Exception | None) -> None:
        self._reader.feed_eof()

    def close(self) -> None:
        """Abort the connection."""
        self._transport.abort()

    async def open(self, proxy: UrlTarget, headers: SecretLists, host: str, port: int) -> None:
        """Have the proxy connect to a host. Only an HTTP proxy gets the ``headers``. Raises HttpError."""
        try:
            async with asyncio.timeout(_ANSWER_S):
                if proxy.scheme in SOCKS:
                    await self._open_socks(proxy, host, port)
                else:
                    await self._open_http(proxy, headers, host, port)
        except TimeoutError:
            raise HttpError("the proxy does not answer", suspect="proxy") from None
        except asyncio.IncompleteReadError:
            raise HttpError("the proxy closed the connection", suspect="proxy") from None
        except asyncio.LimitOverrunError:
            raise HttpError(_NO_PROXY, suspect="proxy") from None

    async def hand_over(self, protocol: asyncio.Protocol, tls: ssl.SSLContext | None, name: str) -> None:
        """Give the tunnel to a protocol. With ``tls``, the server's certificate must match ``name``. Raises OSError."""
        transport = self._transport
        if transport.is_closing():
            raise ConnectionResetError
        if tls is None:
            transport.set_protocol(protocol)
        else:
            encrypted = await asyncio.get_running_loop().start_tls(
                transport, protocol, tls, server_hostname=name, ssl_handshake_timeout=HANDSHAKE_S
            )
            if encrypted is None:
                raise ConnectionResetError
            transport = encrypted
        protocol.connection_made(transport)

    async def _open_http(self, proxy: UrlTarget, headers: SecretLists, host: str, port: int) -> None:
        authority = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        fields = [
            (name, "" if value is None else value.reveal()) for name, values in headers for value in values
        ]
        if proxy.login is not None:
            fields = [(name, value) for name, value in fields if name.lower() != "proxy-authorization"]
            fields.append(("Proxy-Authorization", basic(*proxy.login)))
        if all(name.lower() != "user-agent" for name, _ in fields):
            fields.append(("User-Agent", USER_AGENT))
        lines = [
            f"CONNECT {authority} HTTP/1.1",
            f"Host: {authority}",
            *(f"{name}: {value}" for name, value in fields),
        ]
        self._transport.write(joined(lines) + b"\r\n")
        answer = AnswerParser()
        try:
            while answer.status is None:
                answer.feed(await self._reader.readuntil(b"\n"))
        except ValueError:
            raise HttpError(_NO_PROXY, suspect="proxy") from None
        if answer.status // 100 != _OPEN:
            hint = ""
            if answer.status in _UNAUTHORIZED:
                hint = ": it wants another name and password"
            raise HttpError(f"the proxy refuses the connection with {answer.status}{hint}", suspect="proxy")

    async def _open_socks(self, proxy: UrlTarget, host: str, port: int) -> None:
        """Open a SOCKS tunnel. The proxy resolves the name, also for the scheme ``socks5``, as in Go."""
        read, write = self._reader.readexactly, self._transport.write
        methods = (_NO_AUTH,) if proxy.login is None else (_NO_AUTH, _PASSWORD)
        write(bytes((_VERSION, len(methods), *methods)))
        version, method = await read(2)
        if version != _VERSION:
            raise HttpError(_NO_PROXY, suspect="proxy")
        if method == _PASSWORD and proxy.login is not None:
            write(b"\x01" + b"".join(_with_length(text) for text in proxy.login))
            if (await read(2))[1] != 0:
                raise HttpError("the SOCKS proxy refuses the name and the password", suspect="proxy")
        elif method != _NO_AUTH:
            raise HttpError("the SOCKS proxy wants a name and a password", suspect="proxy")
        write(bytes((_VERSION, 1, 0)) + _socks_address(host) + port.to_bytes(2, "big"))
        _, refusal, _, kind = await read(4)
        if refusal:
            reason = _REFUSALS.get(refusal, f"error {refusal}")
            raise HttpError(f"the SOCKS proxy refuses the connection: {reason}", suspect="proxy")
        # The reply ends with an address and a port, which are not needed. A name comes with its length.
        address_bytes = _ADDRESS_BYTES.get(kind)
        if address_bytes is None:
            (address_bytes,) = await read(1)
        await read(address_bytes + 2)


def _with_length(text: str) -> bytes:
    encoded = text.encode()
    if len(encoded) > _TEXT_MAX:
        raise HttpError(
            "the SOCKS proxy cannot take a text of more than 255 bytes", retry=False, suspect="proxy"
        )
    return bytes((len(encoded),)) + encoded


def _socks_address(host: str) -> bytes:
    try:
        address = ipaddress.ip_address(host.partition("%")[0]).packed
    except ValueError:
        return bytes((_NAME,)) + _with_length(host)
    return bytes((next(kind for kind, size in _ADDRESS_BYTES.items() if size == len(address)),)) + address
