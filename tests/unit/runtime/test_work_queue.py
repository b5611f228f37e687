"""Work in the background is done in order, whatever becomes of the work before it."""

import asyncio
from functools import partial

from amfast.runtime.work_queue import WorkQueue
from tests.support.virtual import VirtualClock, run_virtual


def test_work_is_done_in_order_and_a_failure_is_reported_without_stopping_the_rest() -> None:
    async def main(clock: VirtualClock) -> None:
        queue, done, failures = WorkQueue(clock), list[int](), list[object]()
        asyncio.get_running_loop().set_exception_handler(lambda _, it: failures.append(type(it["exception"])))

        async def work(seconds: int) -> None:
            await clock.sleep(seconds)
            done.append(6 // seconds)

        for seconds in (3, 0, 1):
            queue.add(partial(work, seconds))
        await queue.done()
        await queue.stop()
        queue.add(partial(work, 2))
        await clock.sleep(10)
        assert (done, failures) == ([2, 6], [ZeroDivisionError])

    run_virtual(main)


def test_a_queue_that_stops_still_does_all_steps() -> None:
    async def main(clock: VirtualClock) -> None:
        queue, done = WorkQueue(clock), list[int]()
        queue.add(partial(clock.sleep, 10))
        queue.add(map(done.append, (1, 2)))
        await clock.sleep(1)
        assert (done, queue.is_done) == ([], False)
        await queue.stop()
        queue.add(map(done.append, (3,)))
        assert (done, queue.is_done) == ([1, 2, 3], True)

    run_virtual(main)


def test_a_job_that_is_finished_at_once_while_it_runs_is_done_once_and_fails_nothing(caplog):
    async def main(clock):
        queue, steps = WorkQueue(clock), []

        async def job():
            await clock.sleep(2)
            steps.append("done")

        queue.add(job)
        await clock.sleep(1)
        queue.finish()
        await clock.sleep(5)
        assert (steps, caplog.text) == (["done"], "")

    run_virtual(main)
