"""Connections to receivers that end, or are forgotten by somebody on the way, before they are used again."""

import asyncio
import random
import socket
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import pytest
import uvloop

from amfast.client import connection_pool, exchange, sockets
from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.model.notification import ANSWER_S
from tests.support.certificates import Authority
from tests.unit.client.kept_connections import OK, Receiver, post, talking

Run = Callable[[Coroutine[Any, Any, None]], None]
LIMIT_S = 20.0
"""The time limit of one request, longer than any answered request takes however busy the machine is."""
HANGS_S = 300.0
"""The time limit of one test."""


@pytest.fixture(params=[asyncio.run, uvloop.run])
def run(request: pytest.FixtureRequest) -> Run:
    def running(body: Coroutine[Any, Any, None]) -> None:
        request.param(asyncio.wait_for(body, HANGS_S))

    return running


@pytest.fixture(params=["http", "https"])
def authority(request: pytest.FixtureRequest, tmp_path: Path) -> Authority | None:
    """Who vouches for the receiver, if it speaks TLS."""
    return Authority(tmp_path) if request.param == "https" else None


def let_pass(client: NetworkClient, seconds: float) -> None:
    """Set the loop's time ahead. The timers of uvloop go by the real time, so the client's is fired by hand."""
    loop = asyncio.get_running_loop()
    before = loop.time
    loop.time = lambda: before() + seconds  # type: ignore[method-assign]
    client._timeouts._expire()


def test_an_idle_connection_ends_when_its_time_is_over(
    monkeypatch: pytest.MonkeyPatch, authority: Authority | None, run: Run
) -> None:
    monkeypatch.setattr(connection_pool, "KEPT_S", 0.1)

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver, authority) as client:
            await post(client, receiver)
            while not receiver.ended:  # noqa: ASYNC110 - until the server notices
                await asyncio.sleep(0.01)
            await post(client, receiver)
            assert [number for number, _ in receiver.requests] == [0, 1]

    run(body())


def test_a_request_lost_on_a_dead_connection_is_repeated_on_a_new_one(
    authority: Authority | None, run: Run
) -> None:
    async def body() -> None:
        receiver = Receiver(OK, b"")
        async with talking(receiver, authority) as client:
            await post(client, receiver)
            assert (await post(client, receiver)).status == 200
            assert [number for number, _ in receiver.requests] == [0, 0, 1]

    run(body())


def test_a_408_on_a_kept_connection_is_retried_on_a_new_one(run: Run) -> None:
    """Its 408 and our request may cross on the way."""
    timed_out = b"HTTP/1.1 408 X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"

    async def body() -> None:
        receiver = Receiver(OK, timed_out, timed_out)
        async with talking(receiver) as client:
            await post(client, receiver)
            assert (await post(client, receiver)).status == 408, "and once only"
            assert [number for number, _ in receiver.requests] == [0, 0, 1]
            assert (await post(client, receiver)).status == 200

    run(body())


def test_a_request_is_repeated_only_once_and_not_after_an_answer_has_begun(run: Run) -> None:
    async def body() -> None:
        for replies, connections in (
            ((OK, b"", b""), [0, 0, 1]),
            ((b"",), [0]),
            ((OK, b"HTTP/1.1 200 OK\r\nX: "), [0, 0]),
        ):
            receiver = Receiver(*replies)
            async with talking(receiver) as client:
                if replies[0]:
                    await post(client, receiver)
                asking = asyncio.ensure_future(post(client, receiver))
                if replies[-1]:
                    while len(receiver.requests) < 2:  # noqa: ASYNC110 - until the server notices
                        await asyncio.sleep(0.01)
                    receiver.writers[0].close()
                with pytest.raises(HttpError, match="closed the connection") as caught:
                    await asking
                assert caught.value.lost
                assert [number for number, _ in receiver.requests] == connections

    run(body())


def test_a_request_that_must_not_be_repeated_reuses_only_a_connection_that_just_worked(
    monkeypatch: pytest.MonkeyPatch, run: Run
) -> None:
    async def body() -> None:
        receiver = Receiver(OK, OK, OK, b"")
        async with talking(receiver) as client:
            monkeypatch.setattr(exchange, "JUST_NOW_S", HANGS_S)
            await post(client, receiver)
            await post(client, receiver, once=True)
            monkeypatch.setattr(exchange, "JUST_NOW_S", -1.0)
            await post(client, receiver, once=True)
            monkeypatch.setattr(exchange, "JUST_NOW_S", HANGS_S)
            with pytest.raises(HttpError) as caught:
                await post(client, receiver, once=True)
            assert caught.value.lost
            assert [number for number, _ in receiver.requests] == [0, 0, 1, 1]

    run(body())


def test_a_connection_that_somebody_on_the_way_has_forgotten_costs_seconds(
    monkeypatch: pytest.MonkeyPatch, authority: Authority | None, run: Run
) -> None:
    monkeypatch.setattr(sockets, "UNACKNOWLEDGED_S", 0.3)

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver, authority) as client:
            await post(client, receiver)
            receiver.forget(0)
            assert (await post(client, receiver)).status == 200
            assert [number for number, _ in receiver.requests] == [0, 1]

    run(body())


def test_where_one_kept_connection_gives_no_answer_the_others_are_not_tried(
    monkeypatch: pytest.MonkeyPatch, authority: Authority | None, run: Run
) -> None:
    monkeypatch.setattr(sockets, "UNACKNOWLEDGED_S", HANGS_S)

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver, authority) as client:
            await asyncio.gather(*(post(client, receiver) for _ in range(3)))
            for number in range(3):
                receiver.forget(number)
            with pytest.raises(HttpError, match="no answer within"):
                await post(client, receiver, timeout_s=0.1)
            assert (await post(client, receiver, timeout_s=LIMIT_S)).status == 200
            assert receiver.requests[-1][0] == 3

    run(body())


def test_an_idle_connection_is_probed_every_few_seconds(run: Run) -> None:
    """The probes keep a load balancer from forgetting it, and end a forgotten one before it is needed."""

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver) as client:
            await post(client, receiver)
            (connection,) = client._exchange._open
            assert connection._transport is not None
            sock = connection._transport.get_extra_info("socket")
            assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE) == 1
            times = [socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL]
            assert [sock.getsockopt(socket.IPPROTO_TCP, one) for one in times] == [15, 5]
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 1)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 1)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 500)
            receiver.forget(0)
            while not connection.is_closed:  # noqa: ASYNC110 - until the system notices
                await asyncio.sleep(0.01)

    run(body())


def test_a_receiver_that_hangs_does_not_hold_an_attempt_without_a_limit_for_ever(run: Run) -> None:
    async def body() -> None:
        ANSWER_S.set(LIMIT_S)
        receiver = Receiver(b"HTTP/1.1 2")
        async with talking(receiver) as client:
            asking = asyncio.ensure_future(post(client, receiver, timeout_s=None))
            while not receiver.requests:  # noqa: ASYNC110 - until the server notices
                await asyncio.sleep(0.01)
            let_pass(client, LIMIT_S)
            with pytest.raises(HttpError, match=rf"^no answer within {LIMIT_S:g} s$") as caught:
                await asking
            assert (caught.value.retry, caught.value.lost) == (True, True)
            assert (await post(client, receiver, timeout_s=None)).status == 200

    run(body())


def test_one_connection_that_has_ended_takes_no_other_with_it(run: Run) -> None:
    """A server may end each of them after so many requests."""

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver) as client:
            await asyncio.gather(*(post(client, receiver) for _ in range(3)))
            receiver.replies = [b""]
            await post(client, receiver)
            await asyncio.gather(*(post(client, receiver) for _ in range(3)))
            assert len(receiver.writers) == 4
            assert [number for number, _ in receiver.requests[3:5]][1] == 3, (
                "the request is made again on a new one"
            )

    run(body())


async def in_one_turn(client: NetworkClient, receiver: Receiver) -> list[asyncio.Task[Answer]]:
    """Two requests. The second has the connection before who made the first goes on with its answer."""
    await post(client, receiver)
    kept, has_taken = client._exchange._pool._all_idle, []

    async def take() -> Answer:
        while not kept:  # noqa: ASYNC110 - the turn matters
            await asyncio.sleep(0)
        has_taken.append(True)
        return await post(client, receiver)

    first = asyncio.create_task(post(client, receiver))
    await asyncio.sleep(0)
    assert not kept
    second = asyncio.create_task(take())
    while not has_taken:  # noqa: ASYNC110 - likewise
        await asyncio.sleep(0)
    assert not first.done()
    return [first, second]


def test_a_connection_that_is_taken_at_once_has_a_time_limit_of_its_own(run: Run) -> None:
    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver) as client:
            answers = await asyncio.gather(*await in_one_turn(client, receiver))
            assert [answer.status for answer in answers] == [200, 200]
            assert receiver.requests == [(0, b"POST")] * 3
            assert client._timeouts.under_way == {}

    run(body())


def test_a_request_cancelled_after_its_answer_leaves_the_connection_to_the_next(run: Run) -> None:
    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver) as client:
            first, second = await in_one_turn(client, receiver)
            first.cancel()
            assert (await second).status == 200
            assert first.cancelled()
            assert receiver.requests == [(0, b"POST")] * 3

    run(body())


OUTCOMES: dict[str, tuple[bytes, object, int]] = {
    "succeeds": (OK, (200, b""), 1),
    "closes": (b"", (200, b""), 2),
    "answers in chunks": (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", (200, b""), 1),
    "closes then": (b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", (200, b""), 1),
    "times out": (b"HTTP/1.1 408 X\r\nContent-Length: 0\r\n\r\n", (200, b""), 2),
    "fails": (b"HTTP/1.1 503 X\r\nContent-Length: 2\r\n\r\nno", (503, b"no"), 1),
    "redirects": (b"HTTP/1.1 307 X\r\nLocation: /\r\nContent-Length: 0\r\n\r\n", (200, b""), 2),
    "hangs": (b"HTTP/1.1 2", (f"no answer within {LIMIT_S:g} s", True, True), 1),
    "is no server": (b"SSH-2.0\r\n\r\n", ("the answer is not valid HTTP", False, False), 1),
}
"""For each behaviour of a server on a kept connection: its reply, the client's result, and the number of requests."""


@pytest.mark.parametrize("seed", range(2))
def test_whatever_happens_on_a_kept_connection_leaves_the_next_request_unharmed(
    authority: Authority | None, run: Run, seed: int
) -> None:
    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver, authority) as client:
            for name in random.Random(seed).sample(list(OUTCOMES), len(OUTCOMES)):
                reply, expected, requests = OUTCOMES[name]
                assert (await post(client, receiver)).status == 200
                receiver.replies, receiver.requests = [reply], []
                asking = asyncio.ensure_future(post(client, receiver, timeout_s=LIMIT_S))
                if name == "hangs":
                    while receiver.replies:  # noqa: ASYNC110 - until the server has the request
                        await asyncio.sleep(0)
                    let_pass(client, LIMIT_S)
                try:
                    result: object = (await asking)[:2]
                except HttpError as error:
                    result = (str(error), error.retry, error.lost)
                assert (result, len(receiver.requests)) == (expected, requests), name
            assert (await post(client, receiver)).status == 200
            assert not client._timeouts.under_way

    run(body())


def test_each_of_many_requests_has_a_time_limit_of_its_own(run: Run) -> None:
    """The time of each is over while the next is under way."""

    async def body() -> None:
        receiver = Receiver()
        async with talking(receiver) as client:
            await post(client, receiver)
            for _ in range(10):
                asking = asyncio.ensure_future(post(client, receiver, timeout_s=LIMIT_S))
                await asyncio.sleep(0)
                let_pass(client, 0.6 * LIMIT_S)
                assert (await asking).status == 200
            assert receiver.requests == [(0, b"POST")] * 11

    run(body())
