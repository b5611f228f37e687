"""Work in the background: a failure is reported, and the work goes on."""

import asyncio
import itertools
from collections.abc import Callable, Coroutine
from typing import Any

import pytest

from amfast.model.errors import AmfastError
from amfast.runtime.tasks import PAUSE_S, Tasks, attempt
from tests.support.virtual import VirtualClock, run_virtual


def errors_in(main: Callable[[VirtualClock, Tasks], Coroutine[Any, Any, None]]) -> list[str]:
    """The errors that are reported to the event loop while ``main`` runs."""
    errors: list[str] = []

    async def run(clock: VirtualClock) -> None:
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(lambda _loop, context: errors.append(repr(context["exception"])))
        tasks = Tasks(clock)
        await main(clock, tasks)
        await tasks.cancel()
        assert asyncio.all_tasks() == {asyncio.current_task()}

    run_virtual(run)
    return errors


async def _wait_for_what_is_cancelled() -> None:
    future = asyncio.get_running_loop().create_future()
    future.cancel()
    await future


@pytest.mark.parametrize("own", [False, True], ids=["error", "cancelled_from_within"])
def test_work_that_fails_is_reported_and_begins_again(own: bool) -> None:
    times = []

    async def main(clock: VirtualClock, tasks: Tasks) -> None:
        async def work() -> None:
            times.append(clock.now_ns())
            await clock.sleep(5)
            if own:
                await _wait_for_what_is_cancelled()
            raise ValueError("no such luck")

        tasks.keep(work)
        await clock.sleep(3 * 5 + 2 * PAUSE_S + 0.5)

    errors = errors_in(main)
    assert errors == ["CancelledError()" if own else "ValueError('no such luck')"] * 3
    assert [later - earlier for earlier, later in itertools.pairwise(times)] == [6 * 10**9] * 2


def test_work_that_returns_is_over() -> None:
    async def main(_clock: VirtualClock, tasks: Tasks) -> None:
        await asyncio.wait_for(tasks.keep(lambda: asyncio.sleep(3)), 4)

    assert errors_in(main) == []


def test_what_is_done_again_and_again_is_done_after_a_failure_too() -> None:
    done = []

    async def main(clock: VirtualClock, tasks: Tasks) -> None:
        async def act() -> None:
            done.append(1)
            if len(done) == 2:
                raise ValueError("once")

        tasks.every(10, act)
        await clock.sleep(45)

    assert errors_in(main) == ["ValueError('once')"]
    assert len(done) == 4


def test_what_is_done_once_is_reported_when_it_fails_but_not_when_it_is_cancelled() -> None:
    async def main(clock: VirtualClock, tasks: Tasks) -> None:
        async def fail() -> None:
            raise ValueError("once")

        tasks.begin(fail())
        tasks.begin(_wait_for_what_is_cancelled())
        tasks.begin(asyncio.sleep(100)).cancel()
        await clock.sleep(1)

    assert errors_in(main) == [
        "ValueError('once')",
        "CancelledError('something that it waited for was cancelled')",
    ]


@pytest.mark.parametrize("leaves", [False, True], ids=["waits", "leaves"])
def test_work_that_is_to_be_finished_is_and_its_failure_goes_to_the_waiter_or_else_is_reported(
    leaves: bool,
) -> None:
    ended = []

    async def main(clock: VirtualClock, tasks: Tasks) -> None:
        async def work() -> None:
            await clock.sleep(5)
            ended.append(1)
            raise AmfastError("refused")

        waiting = asyncio.create_task(tasks.finish(work()))
        await clock.sleep(1)
        if leaves:
            waiting.cancel()
        await clock.sleep(5)
        with pytest.raises(asyncio.CancelledError if leaves else AmfastError):
            await waiting

    assert errors_in(main) == ["AmfastError('refused')"] * leaves
    assert ended == [1]


def test_an_attempt_that_fails_is_reported_and_keeps_nobody_from_going_on() -> None:
    async def main(_clock: VirtualClock, _tasks: Tasks) -> None:
        assert attempt(lambda: None)
        assert not attempt(lambda: 1 / 0)

    assert errors_in(main) == ["ZeroDivisionError('division by zero')"]
