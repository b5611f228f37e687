"""Threads for what waits for the disk."""

import asyncio
import threading

import pytest

from amfast.runtime.disk_threads import DiskThreads

WAIT_S = 60


def test_what_the_work_returns_or_raises_comes_back_to_the_loop() -> None:
    async def ask() -> None:
        run = DiskThreads()
        for number in range(100):
            assert await run(lambda number=number: number * 2) == number * 2  # type: ignore[misc]
            with pytest.raises(OSError, match="full"):
                await run(fail)

    def fail() -> None:
        raise OSError("full")

    asyncio.run(ask())


def test_work_that_hangs_holds_up_no_other_and_threads_are_used_again() -> None:
    async def ask() -> None:
        run, may_go_on = DiskThreads(), threading.Event()
        hanging = run(lambda: may_go_on.wait(WAIT_S))
        left = asyncio.ensure_future(hanging)
        assert len({await run(threading.get_ident) for _ in range(20)}) == 1
        left.cancel()
        may_go_on.set()
        assert await run(lambda: "done") == "done", "who no longer waits is no harm"

    asyncio.run(ask())
