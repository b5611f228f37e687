"""The virtual time of the tests hides no fault."""

import asyncio

import pytest

from tests.support.virtual import START_NS, VirtualClock, run_virtual


def test_an_error_in_a_callback_is_raised() -> None:
    async def main(clock: VirtualClock) -> None:
        clock.call_later(1, lambda: 1 / 0)
        await clock.sleep(2)

    with pytest.raises(ZeroDivisionError):
        run_virtual(main)


class _Part:
    """Holds a task that fails, so that the error, its frames, this and the task are a cycle."""

    def __init__(self) -> None:
        self.task = asyncio.get_running_loop().create_task(self._run())

    async def _run(self) -> None:
        raise ValueError("nobody looks")


def test_the_error_of_a_task_is_raised_unless_somebody_asks_how_it_ended() -> None:
    async def ignoring(clock: VirtualClock) -> None:
        _Part()
        await clock.sleep(1)

    async def asking(clock: VirtualClock) -> None:
        part = _Part()
        await clock.sleep(1)
        assert str(part.task.exception()) == "nobody looks"

    with pytest.raises(ValueError, match="nobody looks"):
        run_virtual(ignoring)
    run_virtual(asking)


def test_what_went_wrong_before_a_test_failed_is_shown_with_its_failure() -> None:
    async def main(clock: VirtualClock) -> None:
        clock.call_later(1, lambda: 1 / 0)
        await clock.sleep(2)
        raise KeyError

    with pytest.raises(ZeroDivisionError) as raised:
        run_virtual(main)
    assert isinstance(raised.value.__context__, KeyError)


def test_what_still_runs_at_the_end_ends_with_it() -> None:
    ends: list[float] = []

    async def run_on(clock: VirtualClock) -> None:
        try:
            await clock.sleep(100)
        finally:
            ends.append(clock.elapsed_s)

    async def main(clock: VirtualClock) -> asyncio.Task[None]:
        running = asyncio.create_task(run_on(clock))
        await clock.sleep(1)
        return running

    assert run_virtual(main).cancelled()
    assert ends == [1]


def test_monotonic_time_does_not_begin_at_0() -> None:
    async def main(clock: VirtualClock) -> None:
        assert (clock.elapsed_s, clock.now_ns()) == (0, START_NS)
        assert clock.monotonic_us() == clock.us_at(0) > 10**9
        await clock.sleep(0.1)
        assert (clock.elapsed_s, clock.now_ns()) == (0.1, START_NS + 10**8)
        assert clock.monotonic_us() == clock.us_at(0.1)

    run_virtual(main)
