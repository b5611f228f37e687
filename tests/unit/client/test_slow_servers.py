"""Servers that take their time, and addresses of this machine, for which Alertmanager waits and which it reaches."""

import asyncio
import contextlib
import random
import re
from collections.abc import AsyncIterator

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.kinds import Secret
from amfast.daemon.loop_clock import LoopClock
from tests.support.waiting import PATIENCE_S, until
from tests.unit.client.raw_server import Handler, _head, reply, serving, talk

TOKEN = reply(200, b'{"access_token":"t"}', "Content-Type: application/json")
PLAIN = HttpConfig()


@contextlib.asynccontextmanager
async def talking(handle: Handler) -> AsyncIterator[tuple[NetworkClient, str]]:
    async with serving(handle) as url:
        client = NetworkClient(LoopClock(), random.Random(1), {})
        try:
            yield client, url
        finally:
            await client.close()


async def post(client: NetworkClient, url: str, config: HttpConfig = PLAIN, body: bytes = b"{}") -> Answer:
    return await client.request("POST", url, headers={}, body=body, timeout_s=PATIENCE_S, config=config)


async def read_request(reader: asyncio.StreamReader) -> bytes:
    head = await _head(reader)
    if length := re.search(rb"Content-Length: (\d+)", head):
        await reader.readexactly(int(length[1]))
    return head


def with_token_from(url: str) -> HttpConfig:
    return HttpConfig(oauth2=OAuth2(client_id="a", client_secret=Secret("b"), token_url=f"{url}/token"))


@pytest.mark.parametrize(("status", "most", "body"), [(200, 9, b"abc"), (200, 0, None), (500, 9, None)])
def test_the_slow_body_of_a_success_is_read_on_after_it_has_counted(
    monkeypatch: pytest.MonkeyPatch, status: int, most: int, body: bytes | None
) -> None:
    monkeypatch.setattr("amfast.client.answers.BODY_WAIT_S", 0.0)
    monkeypatch.setattr("amfast.client.exchange._READ_ON_MAX", most, raising=False)
    has_counted = asyncio.Event()

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(reply(status, b"abc")[:-2])
        await has_counted.wait()
        writer.write(b"bc")

    async def main() -> None:
        async with talking(handle) as (client, url):
            answer = await post(client, url)
            has_counted.set()
            assert (answer.status, answer.body) == (status, b"a")
            assert (answer.late_body and await answer.late_body) == body

    asyncio.run(main())


def test_a_token_may_come_long_after_its_headers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.client.answers.BODY_WAIT_S", 0.0)

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while await read_request(reader):
            writer.write(TOKEN[:-5])
            await asyncio.sleep(0.05)
            writer.write(TOKEN[-5:])

    async def main() -> None:
        async with talking(handle) as (client, url):
            assert (await post(client, url, with_token_from(url))).status == 200

    asyncio.run(main())


@pytest.mark.parametrize("answered", [0, 1])
def test_a_retry_takes_the_token_that_comes_first_be_it_for_an_attempt_that_has_ended(answered: int) -> None:
    asking: list[asyncio.StreamWriter] = []

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while head := await read_request(reader):
            if b"/token" in head:
                asking.append(writer)
            else:
                writer.write(reply(200 if b"Bearer t" in head else 401))

    async def main() -> None:
        async with talking(handle) as (client, url):
            config = with_token_from(url)
            first = asyncio.create_task(post(client, url, config))
            await until(lambda: asking)
            first.cancel()
            retry = asyncio.create_task(post(client, url, config))
            await until(lambda: asking[1:])
            asking[answered].write(TOKEN)
            assert (await retry).status == 200

    asyncio.run(main())


def test_a_server_that_is_too_busy_to_read_a_long_message_does_not_count_as_dead(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The system keeps the limit by its own time, so the server has to be busy for real."""
    monkeypatch.setattr("amfast.client.sockets.UNACKNOWLEDGED_S", 1.5)

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await asyncio.sleep(2.5)
        await read_request(reader)
        writer.write(reply(200))

    async def main() -> None:
        async with talking(handle) as (client, url):
            assert (await post(client, url, body=bytes(8 << 20))).status == 200

    asyncio.run(main())


@pytest.mark.parametrize("host", ["", "0.0.0.0", "[::]", "localhost"])
def test_a_host_that_means_this_machine_reaches_a_server_with_only_ipv4(host: str) -> None:
    answer, _ = talk(lambda _: reply(200), lambda client, url: post(client, url.replace("127.0.0.1", host)))
    assert answer.status == 200


def test_a_redirect_to_a_port_alone_does_not_lead_to_this_machine() -> None:
    with pytest.raises(HttpError, match="malformed"):
        talk(lambda _: reply(307, b"", "Location: http://:1/"), post)
