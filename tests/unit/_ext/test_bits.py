"""Sets of small numbers as the bits of one."""

import random

import pytest

from amfast._ext.containers.bits import bits_of, with_bits


@pytest.mark.parametrize("seed", range(20))
def test_the_bits_are_those_that_were_set(seed: int) -> None:
    rng = random.Random(seed)
    count = rng.choice((1, 7, 8, 9, 64, 10_000))
    numbers = [rng.randrange(count) for _ in range(rng.choice((0, 1, 3, count)))]
    some = with_bits(numbers, count)
    assert some == sum(1 << number for number in set(numbers))
    assert bits_of(some) == sorted(set(numbers))


@pytest.mark.parametrize("number", [-1, 8, 1 << 70])
def test_a_number_that_is_none_of_so_many_is_refused(number: int) -> None:
    with pytest.raises((ValueError, OverflowError)):
        with_bits([0, number], 8)
