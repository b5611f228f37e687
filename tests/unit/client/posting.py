"""Posts with an ``http_config`` to servers that keep their requests."""

import asyncio
import random
import ssl
from collections.abc import Callable
from pathlib import Path

from amfast.client.answers import Answer
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.config.load import loads
from amfast.config.receivers.webhook import WebhookConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.waiting import PATIENCE_S

Reply = Callable[[bytes], bytes]
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"


def file(text: str) -> str:
    """A whole file whose only webhook has an ``http_config`` written in flow style."""
    webhook = f"{{url: 'http://h', http_config: {{{text}}}}}"
    return f"route: {{receiver: r}}\nreceivers: [{{name: r, webhook_configs: [{webhook}]}}]"


def config(text: str, folder: Path | None = None) -> HttpConfig:
    """Such an ``http_config``, in a file of ``folder``."""
    whole = loads(file(text), str((folder or Path()) / "am.yml"))
    assert whole.unsupported == ()
    (found,) = whole.receivers[0].integrations
    assert isinstance(found, WebhookConfig)
    assert found.http_config is not None
    return found.http_config


class Server:
    """Answers each request by ``reply`` and keeps them all."""

    def __init__(self, reply: Reply = lambda _: OK, tls: ssl.SSLContext | None = None) -> None:
        self.requests: list[bytes] = []
        self.reply = reply
        self.tls = tls
        self.port = 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                length = next(
                    (int(it[15:]) for it in head.split(b"\r\n") if it.startswith(b"Content-Length:")), 0
                )
                self.requests.append(head + await reader.readexactly(length))
                writer.write(self.reply(self.requests[-1]))
                await writer.drain()
        except asyncio.IncompleteReadError, OSError:
            pass
        finally:
            writer.close()

    def header(self, name: str, request: int = -1) -> list[str]:
        """The values of a header of one request."""
        lines = self.requests[request].decode().split("\r\n")
        return [line.partition(": ")[2] for line in lines if line.partition(":")[0].lower() == name.lower()]


def post(servers: list[Server], how: HttpConfig, url: str = "", times: int = 1) -> Answer:
    """Post to the first server, or to ``url`` in which ``{0}`` and the like are the ports."""

    async def run() -> Answer:
        running = [await asyncio.start_server(one.serve, "127.0.0.1", 0, ssl=one.tls) for one in servers]
        for one, server in zip(servers, running, strict=True):
            one.port = server.sockets[0].getsockname()[1]
        client = NetworkClient(LoopClock(), random.Random(1), {})
        target = (url or "http://127.0.0.1:{0}/p").format(*(one.port for one in servers))
        try:
            for _ in range(times):
                answer = await client.request(
                    "POST", target, headers={}, body=b"{}", timeout_s=PATIENCE_S, config=how
                )
        finally:
            await client.close()
            for server in running:
                server.close()
        return answer

    return asyncio.run(run())
