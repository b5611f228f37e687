"""What the event loop tells of itself."""

from __future__ import annotations

import asyncio
import select
import socket

import pytest
import uvloop

from amfast.daemon.loop_clock import FlushClock, LoopClock, loop_fd
from amfast.runtime.pacer import BUDGET_US


def test_its_descriptor_is_readable_when_the_event_loop_has_something_to_do() -> None:
    async def scenario() -> None:
        mine, theirs = socket.socketpair()
        with mine, theirs:
            mine.setblocking(False)
            read = asyncio.Event()
            asyncio.get_running_loop().add_reader(mine, lambda: mine.recv(1) and read.set())
            await asyncio.sleep(0.01)  # then the loop looks at the socket
            assert not _is_readable(loop_fd())
            theirs.send(b"!")
            assert _is_readable(loop_fd())
            await read.wait()
            assert not _is_readable(loop_fd())
            asyncio.get_running_loop().remove_reader(mine)

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(scenario())


def test_an_event_loop_of_asyncio_does_not_tell() -> None:
    async def scenario() -> int:
        return loop_fd()

    assert asyncio.run(scenario()) == -1


def _is_readable(descriptor: int) -> bool:
    return bool(select.select([descriptor], [], [], 0)[0])


@pytest.mark.parametrize("sleep_s", [None, 0.001])
def test_a_request_does_not_wait_behind_flushes_that_are_due_or_wake_together(sleep_s: float | None) -> None:
    async def scenario() -> None:
        clock, flush_clock, done = LoopClock(), FlushClock(), []

        def spend_the_budget() -> None:
            until_us = clock.monotonic_us() + BUDGET_US
            while clock.monotonic_us() < until_us:
                pass

        async def flush() -> None:
            await (flush_clock.pause() if sleep_s is None else flush_clock.sleep(sleep_s))
            spend_the_budget()
            done.append("flush")

        flushes = asyncio.gather(*[flush() for _ in range(200)])
        await asyncio.sleep(0)
        await asyncio.sleep(2 * (sleep_s or 0))
        for _ in range(3):
            spend_the_budget()
            await clock.pause()
        done.append("request")
        await flushes
        assert done[-1] == "flush"

    uvloop.run(scenario())
