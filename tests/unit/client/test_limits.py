"""Time limits with one timer, on virtual time."""

import asyncio
import random

import pytest

from amfast.runtime.timeouts import Timeout, Timeouts
from tests.support.virtual import VirtualClock, run_virtual


def test_only_what_takes_too_long_is_interrupted_and_on_time() -> None:
    chances = random.Random(1)
    cases = [(chances.choice((0.0, chances.uniform(0, 20))), chances.uniform(0, 20)) for _ in range(500)]

    async def main(clock: VirtualClock) -> None:
        limits = Timeouts()

        async def one(takes_s: float, may_s: float) -> None:
            began_s = clock.elapsed_s
            try:
                with Timeout(limits, may_s):
                    await asyncio.sleep(takes_s)
                assert takes_s <= may_s + 0.02
            except TimeoutError:
                assert takes_s > may_s
                assert clock.elapsed_s - began_s == pytest.approx(may_s, abs=0.02)

        async with asyncio.TaskGroup() as tasks:
            for case in cases:
                tasks.create_task(one(*case))
                await asyncio.sleep(0.01)
        assert not limits.under_way

    run_virtual(main)


def test_a_cancellation_from_outside_is_no_timeout() -> None:
    async def main(_clock: VirtualClock) -> None:
        limits = Timeouts()

        async def wait() -> None:
            with Timeout(limits, 1.0):
                await asyncio.sleep(5)

        for cancelled_after_s in (0.5, 1.0):
            task = asyncio.ensure_future(wait())
            asyncio.get_running_loop().call_later(cancelled_after_s, task.cancel)
            with pytest.raises(asyncio.CancelledError):
                await task

    run_virtual(main)


def test_a_limit_within_another_one_leaves_it_alone() -> None:
    async def main(clock: VirtualClock) -> None:
        limits = Timeouts()

        async def try_ten_times() -> None:
            with Timeout(limits, 3.0):
                for _ in range(10):
                    with pytest.raises(TimeoutError), Timeout(limits, 1.0):
                        await asyncio.sleep(5)

        with pytest.raises(TimeoutError):
            await try_ten_times()
        assert clock.elapsed_s == pytest.approx(3, abs=0.05)

    run_virtual(main)


def test_limits_that_were_closed_serve_another_event_loop() -> None:
    limits = Timeouts()

    async def main(_clock: VirtualClock) -> None:
        with Timeout(limits, 1.0):
            await asyncio.sleep(0.5)
        limits.close()

    for _ in range(2):
        run_virtual(main)
