"""Plain functions pause in the midst of their calls, and the coroutine around them notices nothing."""

import asyncio
import gc
import sys
import weakref
from contextvars import ContextVar

import pytest
from greenlet import getcurrent, greenlet

from amfast.runtime.pausing import pause_point, steps_of, with_pauses
from amfast.runtime.slices import completed

NAME: ContextVar[str] = ContextVar("name")


async def next_iteration() -> None:
    await asyncio.sleep(0)


def test_a_pause_point_does_nothing_where_nobody_can_pause() -> None:
    pause_point()


def test_a_function_yields_at_each_of_its_pause_points() -> None:
    def work() -> str:
        pause_point()
        pause_point()
        return "done"

    assert len(list(steps_of(work))) == 2
    assert completed(steps_of(work)) == "done"


def test_two_coroutines_take_turns_and_each_keeps_its_context() -> None:
    seen: list[str] = []

    async def work(name: str) -> str:
        NAME.set(name)
        for _ in range(2):
            seen.append(NAME.get())
            pause_point()
        await next_iteration()
        return NAME.get()

    async def in_task(name: str) -> tuple[str, str]:
        return await with_pauses(work(name), next_iteration), NAME.get()

    async def main() -> list[tuple[str, str]]:
        return list(await asyncio.gather(in_task("a"), in_task("b")))

    assert asyncio.run(main()) == [("a", "a"), ("b", "b")]
    assert seen == ["a", "b", "a", "b"]


def test_work_that_overlaps_or_is_nested_leaks_no_stack() -> None:
    stacks: list[weakref.ref[greenlet]] = []

    def work() -> None:
        stacks.append(weakref.ref(getcurrent()))
        pause_point()

    for _ in range(10):
        first, second = steps_of(work), steps_of(lambda: completed(steps_of(work)))
        next(first)
        completed(second)
        completed(first)
    assert len({stack() for stack in stacks} - {None}) <= 1


@pytest.mark.parametrize("waits_at_pause_point", [True, False])
def test_a_timeout_ends_the_work_where_it_waits_and_leaves_no_cycle(waits_at_pause_point: bool) -> None:
    async def work() -> str:
        try:
            async with asyncio.timeout(0):
                while waits_at_pause_point:
                    pause_point()
                await asyncio.Event().wait()
        except TimeoutError:
            return "timed out"
        return "never"

    async def main() -> None:
        gc.collect()
        assert await with_pauses(work(), next_iteration) == "timed out"
        assert gc.collect() == 0

    asyncio.run(main())


def test_an_error_after_a_pause_reaches_the_caller_and_the_next_work_runs() -> None:
    def work() -> None:
        pause_point()
        raise ValueError("broken")

    with pytest.raises(ValueError, match="broken"):
        completed(steps_of(work))
    assert completed(steps_of(lambda: 1)) == 1


def test_work_within_work_that_fails_again_and_again_does_not_use_up_the_depth_of_calls() -> None:
    def work() -> None:
        completed(steps_of(pause_point))
        raise ValueError("refused")

    for _ in range(sys.getrecursionlimit()):
        with pytest.raises(ValueError, match="refused"):
            completed(steps_of(work))
