"""Pauses of long work, on an event loop whose time passes only while somebody works."""

import asyncio
from collections import Counter
from contextvars import ContextVar
from itertools import pairwise

import pytest
import uvloop

from amfast.runtime.pacer import BUDGET_US, HOUSEKEEPING_US, OTHERS_SHARE, Pacer

on_both_loops = pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])


class Work:
    """A pacer with a time that the test advances."""

    def __init__(self) -> None:
        self.us = 1
        self.housekept_us: list[int] = []
        loop = asyncio.get_running_loop()
        self.pause = Pacer(loop, lambda: self.us, lambda: self.housekept_us.append(self.us)).pause

    async def steps(self, *steps_us: int) -> None:
        for step_us in steps_us:
            await self.pause()
            self.us += step_us

    async def longest_iteration_us(self, workers: asyncio.Future) -> int:
        longest = 0
        while not workers.done():
            before_us = self.us
            await asyncio.sleep(0)
            longest = max(longest, self.us - before_us)
        return longest


@on_both_loops
def test_a_pause_suspends_only_when_the_budget_is_spent(run) -> None:
    async def main() -> None:
        work, others = Work(), []
        for _ in range(3):
            others.clear()
            asyncio.get_running_loop().call_soon(others.append, "ran")
            await work.steps(*[BUDGET_US // 10] * 10)
            assert others == []
            await work.pause()
            assert others == ["ran"]

    run(main())


@on_both_loops
def test_idle_time_does_not_count_against_the_budget(run) -> None:
    async def main() -> None:
        work, others = Work(), []
        await work.pause()
        await asyncio.sleep(0)
        work.us += 100 * BUDGET_US
        asyncio.get_running_loop().call_soon(others.append, "ran")
        await work.steps(1, 1)
        assert others == []

    run(main())


@on_both_loops
def test_others_wait_for_few_steps_however_many_tasks_work(run) -> None:
    async def main() -> None:
        work = Work()
        workers = asyncio.gather(*[work.steps(10, 10, 1000, 1000, 3000) for _ in range(200)])
        assert await work.longest_iteration_us(workers) <= BUDGET_US + 3000

    run(main())


@on_both_loops
def test_waiters_resume_in_their_order_and_each_with_its_own_context(run) -> None:
    """With another context, a flush would have the time limit and the trace of another one."""

    async def main() -> None:
        work, resumed = Work(), []
        name: ContextVar[int] = ContextVar("name")

        async def worker(number: int) -> None:
            name.set(number)
            await work.steps(number * 37 % 900)
            resumed.append(name.get())

        await asyncio.gather(*[worker(number) for number in range(300)])
        assert resumed == list(range(300))

    run(main())


@pytest.mark.parametrize("iterations", range(1, 6))
def test_cancelled_waiters_hold_up_nobody(iterations: int) -> None:
    async def main() -> None:
        work = Work()
        *cancelled, last = [asyncio.create_task(work.steps(BUDGET_US)) for _ in range(30)]
        for _ in range(iterations):
            await asyncio.sleep(0)
        for task in cancelled:
            task.cancel()
        await asyncio.wait_for(last, 60)
        await asyncio.wait_for(work.steps(BUDGET_US, BUDGET_US), 60)
        assert cancelled[-1].cancelled()

    asyncio.run(main())


@pytest.mark.parametrize("others_us", [0, 100_000])
def test_short_steps_fill_the_budget_and_get_their_share_of_a_busy_loop(others_us: int) -> None:
    async def main() -> None:
        work, done = Work(), []

        async def worker() -> None:
            await work.steps(100)
            done.append(iteration)

        iteration, workers = 0, asyncio.gather(*[worker() for _ in range(2000)])
        while not workers.done():
            iteration += 1
            work.us += others_us
            await asyncio.sleep(0)
        budget_us = max(BUDGET_US, others_us // OTHERS_SHARE)
        assert max(Counter(done).values()) * 100 == budget_us
        assert max(b - a for a, b in pairwise(work.housekept_us)) <= HOUSEKEEPING_US + others_us + budget_us

    asyncio.run(main())


def test_few_waiters_are_woken_in_vain() -> None:
    class CountingLoop(asyncio.SelectorEventLoop):
        waits = 0

        def create_future(self) -> asyncio.Future:
            self.waits += 1
            return super().create_future()

    async def main() -> None:
        work = Work()
        await asyncio.gather(*[work.steps(100) for _ in range(1000)])

    loop = CountingLoop()
    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        runner.run(main())
    assert loop.waits < 1300


@on_both_loops
def test_new_work_neither_starves_the_queue_nor_waits_for_it(run) -> None:
    async def main() -> None:
        work, requests = Work(), []
        queued = asyncio.gather(*[work.steps(BUDGET_US) for _ in range(50)])
        for _ in range(3):
            await asyncio.sleep(0)
        for _ in range(60):
            requests.append(asyncio.create_task(work.steps(BUDGET_US)))
            await asyncio.sleep(0)
        assert queued.done()
        assert sum(request.done() for request in requests) > 50
        await asyncio.gather(*requests)

    run(main())


@on_both_loops
def test_a_task_that_pauses_between_starting_others_does_not_run_far_ahead_of_them(run) -> None:
    async def main() -> None:
        work, running, most = Work(), set(), 0
        for _ in range(5000):
            await work.steps(20)
            task = asyncio.create_task(work.steps(200))
            running.add(task)
            task.add_done_callback(running.discard)
            most = max(most, len(running))
        await asyncio.gather(*running)
        assert most <= 4 * BUDGET_US // 20

    run(main())
