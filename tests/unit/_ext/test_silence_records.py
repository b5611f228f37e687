"""What is known of many silences at once, beside what each says of itself."""

import random

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast._ext.codec.silence_records import SilenceRecord, active_of, in_order
from amfast.model.silence import Silence


def some_records(rng: random.Random, now_ns: int) -> dict[str, SilenceRecord]:
    records = {}
    for number in range(rng.choice((0, 1, 50))):
        times = sorted(now_ns + rng.randint(-3, 3) for _ in range(2))
        silence = Silence(f"id{number}", (), *times, now_ns + rng.randint(-3, 3), "a", "b", {})
        records[silence.id] = SilenceRecord(silence, encode_silence(silence, times[1]), times[1])
    for record, arrival in zip(records.values(), rng.sample(range(100), len(records)), strict=True):
        record.arrival = arrival
    return records


@pytest.mark.parametrize("seed", range(20))
def test_silences_come_once_and_in_the_order_of_their_arrival(seed: int) -> None:
    rng = random.Random(seed)
    records = some_records(rng, 10**18)
    ids = rng.choices(list(records), k=rng.randint(0, 80)) if records else []
    assert in_order(ids, records) == tuple(sorted(set(ids), key=lambda one: records[one].arrival))


def test_a_silence_that_is_not_here_has_no_place_in_the_order() -> None:
    with pytest.raises(KeyError):
        in_order(["gone"], {})


@pytest.mark.parametrize("seed", range(20))
def test_the_active_ones_of_many_are_those_that_say_so_themselves(seed: int) -> None:
    rng = random.Random(seed)
    now_ns = 10**18
    records = some_records(rng, now_ns)
    ids = (*rng.sample(list(records), len(records) // 2), *(("gone",) if seed % 2 else ()))
    found = active_of(ids, records, now_ns)
    assert found == tuple(one for one in ids if one in records and records[one].state(now_ns) == "active")
    assert active_of(found, records, now_ns) is found
