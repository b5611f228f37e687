"""Periodic work leaves out the rounds of a rest, and misses no signal."""

import pytest

from amfast.runtime.rounds import UNTIL_WOKEN, Rounds, Signal
from amfast.runtime.tasks import Tasks
from tests.support.virtual import run_virtual


@pytest.mark.parametrize(
    ("rest_s", "work_s", "signals_s", "rounds_s"),
    [
        pytest.param(0, 0, [], [2, 4, 6, 8, 10], id="no rest"),
        pytest.param(-5, 0, [], [2, 4, 6, 8, 10], id="a deadline that has passed"),
        pytest.param(3, 0, [], [2, 6, 10], id="a deadline between rounds"),
        pytest.param(UNTIL_WOKEN, 0, [], [2], id="nothing happens"),
        pytest.param(UNTIL_WOKEN, 0, [6, 6.5, 7.9], [2, 8], id="a storm of signals"),
        pytest.param(UNTIL_WOKEN, 1, [2.5], [2, 5], id="a signal during a round"),
    ],
)
def test_the_next_round_is_the_first_after_a_deadline_or_a_signal(rest_s, work_s, signals_s, rounds_s):
    async def main(clock):
        began_us, polled_s = clock.monotonic_us(), []
        signal, tasks = Signal(), Tasks(clock)

        async def poll():
            polled_s.append((clock.monotonic_us() - began_us) / 1e6)
            await clock.sleep(work_s)
            return rest_s

        tasks.watch(Rounds(clock, 2, signal), poll)
        for signal_s in signals_s:
            clock.call_later(signal_s, signal.send)
        await clock.sleep(11)
        await tasks.cancel()
        assert polled_s == pytest.approx(rounds_s, abs=0.001)

    run_virtual(main)
