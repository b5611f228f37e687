"""A group's timer with two phases."""

from types import SimpleNamespace

import pytest

from amfast.dispatch.flush_timers import FlushTimers
from amfast.dispatch.group_timer import GroupTimer, GroupTiming, RouteTiming
from tests.support.virtual import run_virtual


@pytest.mark.parametrize(
    ("collides_s", "later_s"),
    [(None, [430, 630, 730, 930, 1030]), (330, [430, 645, 730, 1030]), (430, [430, 630, 745, 930, 1045])],
)
def test_a_collision_moves_the_own_phase_or_ends_the_common_one(collides_s, later_s):
    async def main(clock):
        began_us, flushed_s, collisions = clock.monotonic_us(), [], []
        collided_us = 0

        def flush(due_us):
            nonlocal collided_us
            flushed_s.append(round((due_us - began_us) / 1e6))
            timer.begin_flush(due_us)
            if flushed_s[-1] == collides_s:
                collisions.append(True)
                collided_us = due_us + 15_000_000

        timers = FlushTimers(clock, 1)
        timing = GroupTiming(
            clock,
            timers,
            timers,
            lambda: 15,
            lambda _: collisions and collisions.pop(),
            lambda: collided_us,
            0,
        )
        timer = GroupTimer(RouteTiming(timing, 300_000_000))
        timer.set_phase(began_us + 30_000_000, began_us)
        timer.start(SimpleNamespace(key="", has_flushed=True, on_due=flush))
        timer.move_phase(began_us + 130_000_000)
        await clock.sleep(1100)
        assert flushed_s == [30, 130, 330, *later_s]

    run_virtual(main)
