"""Flushes are given up when their time is over, with one timer for all of them."""

from __future__ import annotations

import random

import pytest

from amfast._ext.deadlines import AT_ONCE, Deadlines
from tests.support.virtual import VirtualClock, run_virtual


def test_each_is_given_up_in_time_unless_it_has_ended() -> None:
    chances = random.Random(1)
    limits_s = [chances.uniform(0, 20) for _ in range(500)]
    ended = set(chances.sample(range(500), 200))
    given_up: dict[int, float] = {}

    async def main(clock: VirtualClock) -> None:
        deadlines = Deadlines[int](clock, lambda one: given_up.__setitem__(one, clock.elapsed_s))
        for number, limit_s in enumerate(limits_s):
            deadlines.add(number, clock.monotonic_us() + int(limit_s * 1e6))
        for number in ended:
            deadlines.discard(number, clock.monotonic_us() + int(limits_s[number] * 1e6))
        await clock.sleep(30)
        assert list(deadlines.latest_first()) == []

    run_virtual(main)
    assert given_up == {
        number: pytest.approx(limit_s, abs=0.02)
        for number, limit_s in enumerate(limits_s)
        if number not in ended
    }


def test_thousands_at_one_time_are_given_up_some_at_a_turn() -> None:
    async def main(clock: VirtualClock) -> None:
        given_up: list[int] = []
        deadlines = Deadlines[int](clock, given_up.append)
        for number in range(3 * AT_ONCE):
            deadlines.add(number, clock.monotonic_us() + 1_000_000)
        clock.call_later(1.0, lambda: seen.append(len(given_up)))
        seen: list[int] = []
        await clock.sleep(2)
        assert (seen, given_up) == ([AT_ONCE], list(range(3 * AT_ONCE)))

    run_virtual(main)


def test_nothing_is_given_up_after_the_end() -> None:
    async def main(clock: VirtualClock) -> None:
        given_up: list[int] = []
        deadlines = Deadlines[int](clock, given_up.append)
        deadlines.add(1, clock.monotonic_us() + 1_000_000)
        deadlines.clear()
        await clock.sleep(2)
        assert given_up == []

    run_virtual(main)
