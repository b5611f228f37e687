"""What the event loop tells of itself."""

from __future__ import annotations

import asyncio
import select
import socket

import uvloop

from amfast.daemon.fair_turns import LONG_US
from amfast.daemon.loop_clock import FlushClock, LoopClock, loop_fd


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


def test_a_flush_that_is_due_at_once_waits_behind_other_flushes_and_a_request_does_not() -> None:
    async def scenario() -> None:
        clock, flush_clock, done = LoopClock(), FlushClock(), []

        async def flush() -> None:
            await flush_clock.sleep(0)
            until_us = clock.monotonic_us() + LONG_US
            while clock.monotonic_us() < until_us:
                pass
            done.append("flush")

        flushes = asyncio.gather(*[flush() for _ in range(500)])
        await asyncio.sleep(0)
        flush_clock.call_later(0, lambda: done.append("due"))
        await clock.sleep(0)
        done.append("request")
        await flushes
        await flush_clock.sleep(0)
        assert done[-2:] == ["flush", "due"]

    uvloop.run(scenario())
