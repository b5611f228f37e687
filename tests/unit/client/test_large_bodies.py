"""A large body is written as the server takes it."""

import asyncio
import random
from collections.abc import Iterator

import pytest
import uvloop

from amfast.client.answers import Answer
from amfast.client.body import Body, StreamedBody
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.waiting import PATIENCE_S
from tests.unit.client.raw_server import reply, serving, talk

CHUNK = random.Random(1).randbytes(50_000)


async def post(client: NetworkClient, url: str, body: Body) -> Answer:
    return await client.request("POST", url, headers={}, body=body, timeout_s=PATIENCE_S, config=HttpConfig())


@pytest.mark.parametrize(
    "body",
    [CHUNK * 200, StreamedBody(len(CHUNK) * 200, lambda: iter([CHUNK] * 200))],
    ids=["bytes", "streamed"],
)
def test_a_large_body_arrives_whole_also_after_a_redirect(body: Body) -> None:
    def answer(request: bytes) -> bytes:
        return reply(200) if request.startswith(b"POST /new") else reply(307, b"", "Location: /new")

    last, requests = talk(answer, lambda client, url: post(client, url, body))
    assert last.status == 200
    assert [request.partition(b"\r\n\r\n")[2] == CHUNK * 200 for request in requests] == [True, True]


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
def test_little_is_written_for_a_server_that_answers_without_reading(run) -> None:
    written: list[None] = []
    has_answer = asyncio.Event()

    def chunks() -> Iterator[bytes]:
        for _ in range(20_000):
            written.append(None)
            yield CHUNK

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        for _ in range(2000):
            await asyncio.sleep(0)
        writer.write(reply(413))
        await has_answer.wait()

    async def main() -> None:
        async with serving(handle) as url:
            client = NetworkClient(LoopClock(), random.Random(1), {})
            assert (await post(client, url, StreamedBody(len(CHUNK) * 20_000, chunks))).status == 413
            has_answer.set()
            await client.close()

    run(main())
    assert len(written) < 1000


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("says_no_more", [False, True])
@pytest.mark.parametrize("chunks", [30, 200])
def test_a_server_that_reports_success_before_it_reads_gets_the_whole_body(run, says_no_more, chunks) -> None:
    async def main() -> bytes:
        received: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()

        async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(reply(200))
            if says_no_more:
                writer.write_eof()
            try:
                received.set_result(await reader.readexactly(len(CHUNK) * chunks))
            except asyncio.IncompleteReadError, OSError:
                received.set_result(b"")

        async with serving(handle) as url:
            client = NetworkClient(LoopClock(), random.Random(1), {})
            assert (await post(client, url, CHUNK * chunks)).status == 200
            body = await received
            await client.close()
        return body

    is_whole = run(main()) == CHUNK * chunks
    assert is_whole
