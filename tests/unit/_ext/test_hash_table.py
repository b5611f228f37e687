"""The table of hashes behaves as a dict does, in a fraction of its memory."""

import random
import tracemalloc

import pytest

from amfast._ext.containers.hash_table import HashTable

MASK = (1 << 64) - 1


@pytest.mark.parametrize("seed", range(10))
def test_it_has_what_a_dict_has(seed: int) -> None:
    rng = random.Random(seed)
    keys = [0, 1, -1, MASK, *(rng.getrandbits(64) - (1 << 63) for _ in range(rng.choice((3, 50, 2000))))]
    table, model = HashTable(), dict[int, int]()
    for _ in range(2 * len(keys)):
        key, some = rng.choice(keys), rng.choices(keys, k=rng.randrange(3))
        assert table.has_any(some) == any(each & MASK in model for each in some)
        assert table.has_all(some) == all(each & MASK in model for each in some)
        if rng.random() < 0.8:
            assert table.add(key) == (key & MASK not in model)
            model.setdefault(key & MASK, 0)
        else:
            model[key & MASK] = rng.getrandbits(32)
            table.put(key, model[key & MASK])
    assert sorted(key & MASK for key in table) == sorted(model)
    assert sorted(table) == sorted(HashTable(model))
    assert len(table) == len(model)
    for key in keys:
        assert (key in table, table.number_of(key)) == (key & MASK in model, model.get(key & MASK, 0))


@pytest.mark.parametrize("count", [13_000, 13_200])
def test_a_hash_with_a_number_takes_thirty_bytes_at_most(count: int) -> None:
    tracemalloc.start()
    try:
        table = HashTable()
        for key in range(count):
            table.put(key, 1)
        assert 12 * count < tracemalloc.get_traced_memory()[0] < 30 * count
    finally:
        tracemalloc.stop()
