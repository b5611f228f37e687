"""What is counted of connections to receivers, on loopback."""

import asyncio
import random
import socket

import pytest

from amfast.client.dial_metrics import CALLER, DialMetrics
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.waiting import PATIENCE_S


def counted(dials: DialMetrics, caller: str) -> dict[str, float]:
    """What is not 0, by the words in which the names and labels differ."""
    return {
        " ".join((family.name.split("_")[4], *labels[1:])): float(value)  # type: ignore[arg-type]
        for family in dials.metrics()
        for labels, value in family.samples
        if labels[0] == caller and value
    }


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    if (await reader.readline()).startswith(b"GET"):  # else it is TLS
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
    writer.close()
    await writer.wait_closed()


def test_connections_are_counted_for_who_wants_them_and_by_why_they_failed() -> None:
    async def main() -> None:
        dials = DialMetrics()
        client = NetworkClient(LoopClock(), random.Random(1), {}, dials=dials)

        async def ask(url: str, timeout_s: float = PATIENCE_S) -> None:
            await client.request("GET", url, headers={}, body=None, timeout_s=timeout_s, config=HttpConfig())

        server = await asyncio.start_server(answer, "127.0.0.1", 0)
        port = server.sockets[0].getsockname()[1]
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))  # and does not listen
            CALLER.set("slack")
            await ask(f"http://127.0.0.1:{port}/")
            with pytest.raises(HttpError):
                await ask(f"http://127.0.0.1:{deaf.getsockname()[1]}/")
            with pytest.raises(HttpError):
                await ask("http://nobody.invalid/")
            CALLER.set("jira")
            with pytest.raises(HttpError):
                await ask(f"https://127.0.0.1:{port}/")
        while "closed" not in counted(dials, "slack"):  # noqa: ASYNC110 - no callback reports it
            await asyncio.sleep(0.01)
        server.close()
        await client.close()
        assert counted(dials, "slack") == {
            "attempted": 3, "established": 1, "closed": 1, "failed refused": 1, "failed resolution": 1,
        }  # fmt: skip
        assert counted(dials, "jira") == {"attempted": 1, "failed unknown": 1}

    asyncio.run(main())
