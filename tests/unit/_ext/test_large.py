"""A dict that grows a part at a time."""

import random
import sys

import pytest

from amfast._ext.containers.large import LargeDict


@pytest.mark.parametrize("seed", range(2))
def test_it_answers_as_a_dict_does_whatever_its_size(seed: int) -> None:
    rng = random.Random(seed)
    large: LargeDict[object, int] = LargeDict()
    plain: dict[object, int] = {}
    keys: list[object] = [
        rng.choice((rng.getrandbits(64), -number, (str(number),))) for number in range(12_000)
    ]
    for _ in range(40_000):
        key = rng.choice(keys)
        if rng.random() < 0.7:
            large[key] = plain[key] = rng.randrange(10)
        else:
            assert large.pop(key) == plain.pop(key, None)
        asked = rng.choice(keys)
        assert large.get(asked) == plain.get(asked)
        assert (asked in large) is (asked in plain)
        assert len(large) == len(plain)
    assert {key: value for part in large.parts for key, value in part.items()} == plain


def test_no_part_of_it_has_a_large_share() -> None:
    large: LargeDict[int, None] = LargeDict()
    for number in range(200_000):
        large[number << 8] = None
    assert max(map(len, large.parts)) < 2_000


@pytest.mark.parametrize("size", [10, 1000, 20_000])
def test_an_iteration_sees_each_key_that_stays_once_while_others_come_and_go(size: int) -> None:
    large: LargeDict[int, int] = LargeDict()
    for number in range(size):
        large[number] = number
    seen = []
    for key in large:
        if key >= 0 and key % 2 == 0:
            seen.append(large[key])
            large.pop(key + 1)
            large[-key - 1] = large[-key - 2] = 0
    assert sorted(seen) == list(range(0, size, 2))


@pytest.mark.parametrize("staying", [0, 10, 2000])
def test_it_shrinks_when_most_items_have_gone(staying: int) -> None:
    large: LargeDict[int, int] = LargeDict()
    for number in range(100_000):
        large[number] = number
    for number in range(staying, 100_000):
        large.pop(number)
    assert sum(map(sys.getsizeof, large.parts)) < 500_000  # It has had ten times as much.
    assert (len(large), [large[number] for number in range(staying)]) == (staying, list(range(staying)))
