"""When groups are due, on virtual time."""

import asyncio
import random
import weakref
from collections.abc import Callable
from functools import partial

import pytest

from amfast.daemon.loop_clock import FlushClock
from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.dispatch.flush_timers import FlushTimers
from amfast.runtime.gate import FEW, MANY
from amfast.runtime.pacer import Pacer
from tests.support.virtual import VirtualClock, most_in_a_turn, run_virtual

SEED = 36


class Due:
    def __init__(self, tick: Callable[[], object]) -> None:
        self.due_us: int | None = None
        self.tick = tick


def test_timers_are_kept_in_the_order_of_their_times_and_cancelled_ones_are_not() -> None:
    async def main(clock: VirtualClock) -> None:
        rng = random.Random(SEED)
        flush_timers = FlushTimers(clock, FEW)
        kept: list[tuple[int, int]] = []
        expected = []
        for number in range(500):
            due_us = clock.monotonic_us() + rng.randrange(0, 2000) * 10_000
            due = Due(lambda due=due_us, number=number: kept.append((due, number, clock.monotonic_us())))
            flush_timers.put(due_us, due)
            if rng.random() < 0.3:
                due.due_us = None
            else:
                expected.append((due_us, number))
            if rng.random() < 0.1:
                await clock.sleep(rng.random())
        await clock.sleep(30)
        assert sorted(expected) == sorted(entry[:2] for entry in kept), SEED
        assert all(abs(at_us - due_us) <= TIMER_RESOLUTION_US for due_us, _, at_us in kept), SEED

    run_virtual(main)


def test_many_that_are_due_together_have_turns() -> None:
    async def main(clock: VirtualClock) -> None:
        flush_timers = FlushTimers(clock, FEW)
        called: list[int] = []
        for number in range(3 * FEW):
            flush_timers.put(
                clock.monotonic_us() + 1_000_000, Due(lambda number=number: called.append(number))
            )
        seen: set[int] = set()
        await clock.sleep(1)
        for _ in range(20):
            seen.add(len(called))
            await asyncio.sleep(0)
        assert {FEW, 2 * FEW} <= seen
        assert called == sorted(called)

    run_virtual(main)


def test_no_more_are_called_while_the_work_of_those_before_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        monkeypatch.setattr(clock, "pause", partial(clock.sleep, 1))
        flush_timers = FlushTimers(clock, FEW)
        called_s: list[float] = []
        for _ in range(2 * FEW):
            flush_timers.put(clock.us_at(1), Due(lambda: called_s.append(clock.elapsed_s)))
        await clock.sleep(5)
        assert called_s == [1] * FEW + [2] * FEW

    run_virtual(main)


@pytest.mark.parametrize(
    ("spacing_us", "expected_s"), [(0, [0.1, 0.105, 0.11, 0.199, 0.3]), (100_000, [0.1, 0.2, 0.2, 0.2, 0.3])]
)
def test_calls_that_are_due_soon_after_another_wait_for_the_spacing_and_no_longer(
    spacing_us: int, expected_s: list[float]
) -> None:
    async def main(clock: VirtualClock) -> None:
        flush_timers = FlushTimers(clock, FEW, spacing_us)
        called_s: list[float] = []
        for due_s in (0.1, 0.105, 0.11, 0.199, 0.3):
            flush_timers.put(clock.us_at(due_s), Due(lambda: called_s.append(clock.elapsed_s)))
        await clock.sleep(1)
        assert called_s == expected_s

    run_virtual(main)


def test_there_is_one_timer_however_often_due_comes_before_all_others(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        timers: list[asyncio.TimerHandle] = []
        call_later = clock.call_later

        def noted(seconds: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
            timers.append(call_later(seconds, callback))
            return timers[-1]

        monkeypatch.setattr(clock, "call_later", noted)
        flush_timers = FlushTimers(clock, FEW)
        for due_s in range(100, 0, -1):
            flush_timers.put(clock.us_at(due_s), Due(lambda: None))
        assert [timer.cancelled() for timer in timers] == [True] * 99 + [False]
        flush_timers.clear()
        assert timers[-1].cancelled()

    run_virtual(main)


def test_a_call_that_fails_is_made_again_later_and_holds_up_no_other() -> None:
    async def main(clock: VirtualClock) -> None:
        asyncio.get_running_loop().set_exception_handler(lambda _loop, context: errors.append(context))
        flush_timers = FlushTimers(clock, FEW)
        called: list[tuple[str, float]] = []
        errors: list[object] = []

        def call(name: str, fails: int) -> None:
            called.append((name, clock.monotonic_us() / 1e6 - start_s))
            if len(called) <= fails:
                raise ValueError(name)

        start_s = clock.monotonic_us() / 1e6
        for name, fails in ("failing", 1), ("next", 0):
            flush_timers.put(clock.monotonic_us() + 1_000_000, Due(partial(call, name, fails)))
        await clock.sleep(30)
        assert called == [("failing", 1), ("next", 1), ("failing", 11)]
        assert len(errors) == 1

    run_virtual(main)


def test_thousands_of_cancelled_timers_are_let_go_some_at_a_turn() -> None:
    """Each timer may be the last to refer to a group that has ended."""

    async def main(clock: VirtualClock) -> None:
        flush_timers, gone = FlushTimers(clock, FEW), []
        for number in range(5000):
            due = Due(lambda: None)
            weakref.finalize(due, gone.append, number)
            flush_timers.put(clock.us_at(1), due)
            due.due_us = None
        del due
        assert await most_in_a_turn(gone, clock.sleep(2)) <= FEW
        assert len(gone) == 5000

    run_virtual(main)


@pytest.mark.parametrize("quiet_us", [20, 100])
def test_flushes_without_a_task_do_not_overtake_the_notifications_that_wait(quiet_us: int) -> None:
    """Thousands of quiet groups with a short interval keep a timer busy for good. A storm must get through."""
    sends, send_us = 2_000, 500

    async def main() -> None:
        clock, time_us = FlushClock(), [1]
        pacer = Pacer(asyncio.get_running_loop(), lambda: time_us[0])
        clock.monotonic_us, clock.pause, clock.queue_up = lambda: time_us[0], pacer.pause, pacer.queue_up
        flush_timers = FlushTimers(clock, MANY)

        def flush_quietly() -> None:
            time_us[0] += quiet_us
            flush_timers.put(0, quiet)

        async def send(count: int) -> None:
            for _ in range(count):
                await clock.pause()
                time_us[0] += send_us

        quiet = Due(flush_quietly)
        flush_timers.put(0, quiet)
        await asyncio.gather(*[send(sends // MANY) for _ in range(MANY)])
        flush_timers.clear()
        assert sends * send_us < time_us[0] < 1.1 * sends * send_us

    asyncio.run(main())
