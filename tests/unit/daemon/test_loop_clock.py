"""The clocks of a running node."""

import asyncio

import pytest
import uvloop

from amfast.daemon.loop_clock import FlushClock, LoopClock
from amfast.runtime.pacer import BUDGET_US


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
