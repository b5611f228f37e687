"""The sockets on which the web server listens."""

import asyncio
import socket

from amfast.web.server.sockets import bound


def test_an_ipv6_address_that_the_machine_lacks_is_left_out_even_if_it_comes_first(monkeypatch):
    addresses = [
        (socket.AF_INET6, socket.SOCK_STREAM, 0, "", ("2001:db8::1", 0, 0, 0)),
        (socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", 0)),
    ]
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: addresses)
    (listener,) = asyncio.run(bound(":0"))
    with listener:
        assert listener.getsockname()[0] == "127.0.0.1"
