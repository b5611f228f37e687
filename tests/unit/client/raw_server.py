"""A server of raw bytes on loopback, and a client that talks to it."""

import asyncio
import contextlib
import random
from collections.abc import AsyncIterator, Awaitable, Callable

from amfast.client.answers import Answer
from amfast.client.http import NetworkClient
from amfast.daemon.loop_clock import LoopClock
from tests.support.waiting import PATIENCE_S

Reply = Callable[[bytes], bytes]
Handler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


def reply(status: int, body: bytes = b"", *headers: str) -> bytes:
    lines = [f"HTTP/1.1 {status} X", f"Content-Length: {len(body)}", *headers]
    return "\r\n".join(lines).encode() + b"\r\n\r\n" + body


@contextlib.asynccontextmanager
async def serving(handle: Handler) -> AsyncIterator[str]:
    """A server, and its URL; it ends when its connections have ended."""
    tasks: set[asyncio.Task[object]] = set()

    async def run(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        tasks.add(task)
        with contextlib.suppress(ConnectionError):
            await handle(reader, writer)
        writer.close()
        with contextlib.suppress(ConnectionError):
            await writer.wait_closed()

    server = await asyncio.start_server(run, "127.0.0.1", 0)
    try:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
    finally:
        server.close()
        if tasks:
            _, left = await asyncio.wait(tasks, timeout=PATIENCE_S)
            assert not left


def talk(
    answer: Reply, use: Callable[[NetworkClient, str], Awaitable[Answer]], *, closing: bool = False
) -> tuple[Answer, list[bytes]]:
    """Run ``use`` with a client and the URL of a server; also returns the requests as they came.

    A ``closing`` server closes each connection when it has answered.
    """
    requests: list[bytes] = []

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while head := await _head(reader):
            length = next(
                (int(line.split(b":")[1]) for line in head.split(b"\r\n") if b"ontent-Length:" in line), 0
            )
            requests.append(head + await reader.readexactly(length))
            writer.write(answer(requests[-1]))
            await writer.drain()
            if closing:
                return

    async def run() -> Answer:
        async with serving(handle) as url:
            client = NetworkClient(LoopClock(), random.Random(1), {})
            try:
                return await use(client, url)
            finally:
                await client.close()

    return asyncio.run(run()), requests


async def _head(reader: asyncio.StreamReader) -> bytes:
    try:
        return await reader.readuntil(b"\r\n\r\n")
    except asyncio.IncompleteReadError:
        return b""
