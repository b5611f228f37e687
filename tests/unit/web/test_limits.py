"""GETs beyond the places that there are, on virtual time."""

import asyncio
import random
from collections.abc import Awaitable
from typing import Any

import pytest

from amfast.web import limits
from amfast.web.limits import SMALL_BYTES, WAIT_S, RequestLimits
from amfast.web.message import Response, WebRequest
from tests.support.virtual import VirtualClock, run_virtual

GET = WebRequest("GET", (), [])


def make(clock: VirtualClock, gets_max: int, timeout_s: float | None = None) -> RequestLimits:
    return RequestLimits(gets_max=gets_max, timeout_s=timeout_s, timeout_text="too long", clock=clock)


def send(response: Response) -> None:
    """The client has read it."""
    if response.on_sent is not None:
        response.on_sent()


async def answer_to(result: Response | Awaitable[Response]) -> Response:
    return result if isinstance(result, Response) else await result


@pytest.mark.parametrize("seed", range(10))
def test_whoever_finds_no_place_waits_for_one_whatever_others_do(seed: int) -> None:
    chance = random.Random(seed)
    places = chance.randint(1, 4)

    async def main(clock: VirtualClock) -> None:
        guard = make(clock, places, chance.choice((None, 60.0)))
        under_way = 0

        async def work(_request: WebRequest) -> Response:
            nonlocal under_way
            under_way += 1
            assert under_way <= places
            try:
                await asyncio.sleep(chance.choice((0, 0.01, 0.2)))
                if chance.random() < 0.1:
                    raise ZeroDivisionError
            finally:
                under_way -= 1
            return Response(200)

        handler = guard.wrap(work)

        async def client() -> None:
            await asyncio.sleep(chance.random() * 3)
            response = await answer_to(handler(GET))
            try:
                assert response.status == 200
                if chance.random() < 0.3:
                    await asyncio.sleep(0.1)
            finally:
                send(response)

        clients = [asyncio.ensure_future(client()) for _ in range(60)]
        for one in clients:
            if chance.random() < 0.2:
                asyncio.get_running_loop().call_later(chance.random() * 4, one.cancel)
        results = await asyncio.gather(*clients, return_exceptions=True)
        assert {type(result) for result in results} <= {
            type(None),
            asyncio.CancelledError,
            ZeroDivisionError,
        }
        assert results.count(None) > 30
        assert guard.refused == 0

    run_virtual(main)


def test_a_request_that_waits_for_too_long_or_behind_too_many_is_refused(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(limits, "WAITING_MAX", 3)

    async def main(clock: VirtualClock) -> None:
        guard = make(clock, 1)
        handler = guard.wrap(lambda _request: Response(200))
        unread = await answer_to(handler(GET))
        line = [asyncio.ensure_future(answer_to(handler(GET))) for _ in range(3)]
        await asyncio.sleep(WAIT_S / 2)
        assert (await answer_to(handler(GET))).status == 503
        assert [response.status for response in await asyncio.gather(*line)] == [503] * 3
        send(unread)
        assert isinstance(handler(GET), Response), "nobody is left in line"

    run_virtual(main)


def test_any_number_may_wait_for_an_answer_that_is_made_once() -> None:
    async def main(clock: VirtualClock) -> None:
        guard = make(clock, 2)
        made = asyncio.Event()
        body = b"x" * SMALL_BYTES

        async def shared(_request: WebRequest) -> Response:
            await made.wait()
            return Response(200, body)

        async def ask(handler: Any) -> Response:
            return await answer_to(handler(GET))

        asking = [asyncio.ensure_future(ask(guard.wrap(shared, is_shared=True))) for _ in range(100)]
        await asyncio.sleep(60)
        assert guard.wrap(lambda _request: Response(204))(GET).status == 204, "others find a place"  # type: ignore[union-attr]
        made.set()
        assert {response.status for response in await asyncio.gather(*asking)} == {200}
        body += b"x"  # and now whoever does not read it keeps it in memory
        asking = [asyncio.ensure_future(ask(guard.wrap(shared, is_shared=True))) for _ in range(3)]
        assert sorted(response.status for response in await asyncio.gather(*asking)) == [200, 503, 503]

    run_virtual(main)
