"""A receiver on loopback whose connections can be ended or forgotten."""

import asyncio
import contextlib
import ctypes
import random
import socket
import ssl
import struct
from collections.abc import AsyncIterator
from typing import Any

from amfast.client.answers import Answer
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.certificates import Authority

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
SO_ATTACH_FILTER = 26


class Receiver:
    """Answers each request with the next of ``replies``. An empty reply closes the connection."""

    def __init__(self, *replies: bytes) -> None:
        self.replies = list(replies)
        self.requests: list[tuple[int, bytes]] = []
        """Each request, with the number of its connection."""
        self.writers: list[asyncio.StreamWriter] = []
        self.tasks: list[asyncio.Task[Any] | None] = []
        self.ended: list[int] = []
        """Connections that the client has ended."""
        self.url = ""
        self.how = HttpConfig()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        number = len(self.writers)
        self.writers.append(writer)
        self.tasks.append(asyncio.current_task())
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                await reader.readexactly(2)
                self.requests.append((number, head.split(b" ", 1)[0]))
                reply = self.replies.pop(0) if self.replies else OK
                if not reply:
                    break
                writer.write(reply)
        except asyncio.IncompleteReadError, ConnectionError:
            self.ended.append(number)
        writer.close()

    def forget(self, number: int) -> None:
        """Let nothing of a connection through any more, like a load balancer that has forgotten it."""
        nothing = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
        self.writers[number].get_extra_info("socket").setsockopt(
            socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(nothing))
        )


@contextlib.asynccontextmanager
async def talking(receiver: Receiver, authority: Authority | None = None) -> AsyncIterator[NetworkClient]:
    """A client for the receiver, which runs meanwhile, with TLS if there is an ``authority``."""
    client = NetworkClient(LoopClock(), random.Random(1), {})
    context, scheme = None, "http"
    if authority is not None:
        context, scheme = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), "https"
        context.load_cert_chain(*authority.sign("receiver"))
        receiver.how = HttpConfig(tls_config=TlsConfig(ca_file=str(authority.file)))
    async with await asyncio.start_server(receiver.serve, "127.0.0.1", 0, ssl=context) as server:
        receiver.url = f"{scheme}://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
        try:
            yield client
        finally:
            await client.close()
            for writer in receiver.writers:
                writer.transport.abort()
            await asyncio.gather(*filter(None, receiver.tasks))


async def post(client: NetworkClient, receiver: Receiver, **more: Any) -> Answer:
    options = {"headers": {}, "body": b"{}", "timeout_s": None, "config": receiver.how, **more}
    return await client.request("POST", receiver.url, **options)
