"""Long work of many, in slices, on an event loop whose time passes only while somebody works."""

from __future__ import annotations

import asyncio
import contextlib
from collections import Counter
from contextvars import ContextVar
from itertools import pairwise

import pytest
import uvloop

from amfast.daemon.fair_turns import LONG_US, OTHERS_SHARE, TIDY_US, FairTurns
from tests.support.virtual import VirtualClock, most_in_a_turn, run_virtual


class Time:
    def __init__(self) -> None:
        self.us = 0

    def now_us(self) -> int:
        return self.us


async def longest_wait_us(time: Time, workers: set[asyncio.Task[None]]) -> int:
    """What somebody would wait who has something to do in every turn of the event loop."""
    longest = 0
    while any(not worker.done() for worker in workers):
        before_us = time.us
        await asyncio.sleep(0)
        longest = max(longest, time.us - before_us)
    return longest


def test_others_wait_for_few_slices_however_many_work() -> None:
    async def main() -> None:
        time, done = Time(), []
        turns = FairTurns(asyncio.get_running_loop(), time.now_us)

        async def work(number: int) -> None:
            for slice_us in (10, 10, 1000, 1000, 3000):
                await turns.wait()
                time.us += slice_us
            done.append(number)

        workers = {asyncio.create_task(work(number)) for number in range(200)}
        assert await longest_wait_us(time, workers) <= LONG_US + 3000
        assert done == sorted(done), "who began first is done first"

    asyncio.run(main())


def test_who_is_cancelled_while_waiting_keeps_nobody_from_going_on() -> None:
    async def main() -> None:
        turns = FairTurns(asyncio.get_running_loop(), Time().now_us)
        first, second, third = [asyncio.create_task(turns.wait()) for _ in range(3)]
        await asyncio.sleep(0)
        first.cancel()
        second.cancel()
        await asyncio.wait_for(third, 5)
        for one in (first, second):
            with contextlib.suppress(asyncio.CancelledError):
                await one
        await asyncio.wait_for(turns.wait(), 5)

    asyncio.run(main())


@pytest.mark.parametrize("others_us", [0, 100_000])
def test_short_slices_fill_a_turn_and_get_their_share_of_a_busy_node(others_us: int) -> None:
    async def main() -> None:
        time, done, tidied = Time(), [], []
        turns = FairTurns(asyncio.get_running_loop(), time.now_us, lambda: tidied.append(time.us))

        async def work() -> None:
            await turns.wait()
            time.us += 100
            done.append(turn)

        turn, workers = 0, asyncio.gather(*[work() for _ in range(2000)])
        while not workers.done():
            turn += 1
            time.us += others_us
            await asyncio.sleep(0)
        turn_us = max(LONG_US, others_us // OTHERS_SHARE)
        assert max(Counter(done).values()) * 100 == turn_us
        assert max(b - a for a, b in pairwise(tidied)) <= TIDY_US + others_us + turn_us

    asyncio.run(main())


def test_who_gives_way_goes_on_in_another_turn_though_there_is_time_left() -> None:
    async def main() -> None:
        loop, called = asyncio.get_running_loop(), []
        turns = FairTurns(loop, Time().now_us)
        for number in range(3):
            loop.call_soon(called.append, number)
            await turns.wait()
            assert called[-1] == number

    asyncio.run(main())


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run])
def test_tasks_and_callbacks_go_on_in_the_order_of_the_line_each_with_its_own_context(run) -> None:
    """Else a flush would have the time limit and the trace of another one."""

    async def main() -> None:
        turns, seen = FairTurns(asyncio.get_running_loop(), Time().now_us), []
        name: ContextVar[str] = ContextVar("name")

        async def work(mine: str) -> None:
            name.set(mine)
            turns.call(lambda: seen.append(f"call of {name.get()}"))
            turns.call(lambda: seen.append("cancelled")).cancel()
            await turns.wait()
            seen.append(name.get())

        await asyncio.gather(work("a"), work("b"))
        assert seen == ["call of a", "a", "call of b", "b"]

    run(main())


def test_those_whose_sleep_ends_at_one_time_wait_in_line() -> None:
    async def main(clock: VirtualClock) -> None:
        time, woken_s = Time(), []
        turns = FairTurns(asyncio.get_running_loop(), time.now_us)

        async def work() -> None:
            await turns.wait(15)
            time.us += LONG_US // 5
            woken_s.append(clock.elapsed_s)

        assert await most_in_a_turn(woken_s, asyncio.gather(*[work() for _ in range(100)])) == 5
        assert woken_s == [15] * 100

    run_virtual(main)
