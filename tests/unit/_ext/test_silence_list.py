"""Lists that are written from records, beside a model that has the decoded silences."""

import json
import random
from collections.abc import Collection, Iterable
from copy import replace

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast._ext.codec.silence_records import SilenceRecord, scan_silences
from amfast._ext.listing.silence_list import SilenceList, count_states, silence_json
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.models.silence_list import listed
from tests.support.seed import SEED

NOW_NS = 1_800_000_000 * NS
STATES = ("active", "pending", "expired")
TEXTS = ("", "a", "b", 'q"\\', "<&>\n\x01", "é\u2028😀", "x" * 900 + "\x02" * 300)
PLAIN = Silence("id", ((MatcherSpec(0, "a", "b"),),), NOW_NS - NS, NOW_NS + NS, 5, "me", "why", {})


def any_matchers(rng: random.Random, count: int) -> tuple[MatcherSpec, ...]:
    return tuple(
        MatcherSpec(rng.randrange(5), rng.choice(TEXTS[:3]), rng.choice(TEXTS)) for _ in range(count)
    )


def any_silence(rng: random.Random, number: int) -> Silence:
    far_ns = (0, 253_402_300_799 * NS, NOW_NS + rng.randrange(-200 * NS, 200 * NS))
    times_ns = rng.choices((NOW_NS - 1, NOW_NS, NOW_NS + 1, NOW_NS + 70 * NS, *far_ns), k=3)
    sets = (any_matchers(rng, rng.randrange(1, 6)),) if number % 50 else ()
    annotations = {rng.choice(TEXTS): rng.choice(TEXTS) for _ in range(rng.randrange(4))}
    starts_ns, ends_ns, updated_ns = times_ns
    author, comment = rng.choices(TEXTS, k=2)
    return Silence(
        f"<{number}", sets, starts_ns, ends_ns, updated_ns, author, comment, annotations, b"\xa0\x06\x01"
    )


def records_of(silences: Iterable[Silence]) -> list[SilenceRecord]:
    return scan_silences(b"".join(encode_silence(silence, NOW_NS) for silence in silences))


def chosen(
    records: list[SilenceRecord],
    states: Collection[str] = STATES,
    matchers: Iterable[MatcherSpec] = (),
    now_ns: int = NOW_NS,
    ended_after_ns: int = -1,
) -> SilenceList:
    listing = SilenceList(records, states, matchers, now_ns, ended_after_ns)
    while not listing.choose():
        pass
    return listing


def written(listing: SilenceList, size: int = 5000) -> bytes:
    return b"".join(iter(lambda: listing.portion(size), b""))


@pytest.mark.parametrize("count", [0, 1, 2, 3, 10, 200])
def test_a_list_has_the_bytes_of_the_model_and_decodes_nothing(count: int) -> None:
    rng = random.Random(SEED)
    silences = [any_silence(rng, number + 1) for number in range(count)]
    records = records_of(silences)
    for _ in range(30):
        states = rng.sample(STATES, rng.randrange(1, 4))
        matchers = any_matchers(rng, rng.randrange(3))
        after_ns = rng.choice((-1, NOW_NS - 1))
        retained = [silence for silence in silences if silence.ends_at_ns > after_ns]
        listing = chosen(records, states, matchers, NOW_NS, after_ns)
        assert written(listing, rng.choice((1, 5000))) == listed(retained, states, matchers, NOW_NS), SEED
        counts = {state: sum(one.state(NOW_NS) == state for one in retained) for state in STATES}
        assert count_states(records, NOW_NS, after_ns) == counts
    for silence, record in zip(silences, records, strict=True):
        if silence.matcher_sets:
            assert b"[%b]\n" % silence_json(record, NOW_NS) == listed([silence], STATES, (), NOW_NS)
        assert record.silence is None


def test_a_filter_has_to_fit_one_set_and_a_silence_with_several_cannot_be_shown() -> None:
    first, second = MatcherSpec(0, "a", "1"), MatcherSpec(0, "b", "2")
    records = records_of([PLAIN, replace(PLAIN, id="several", matcher_sets=((first,), (second,)))])
    assert chosen(records).unshowable == chosen(records, matchers=[second]).unshowable == "several"
    assert chosen(records, matchers=[first, second]).unshowable is None
    assert silence_json(records[1], NOW_NS) is None


def test_the_digest_changes_with_all_that_a_list_shows_and_not_with_the_order_of_arrival() -> None:
    other = replace(PLAIN, id="other")
    lists = [
        [],
        [PLAIN],
        [other],
        [PLAIN, other],
        [replace(PLAIN, comment="")],
        [replace(PLAIN, updated_at_ns=6)],
    ]
    digests = [chosen(records_of(silences)).digest for silences in lists]
    digests += [chosen(records_of([PLAIN]), now_ns=NOW_NS + later_s * NS).digest for later_s in (-2, 2)]
    assert len(set(digests)) == len(digests)
    assert chosen(records_of([other, PLAIN])).digest == digests[3]


def test_large_silences_are_chosen_in_steps() -> None:
    records = records_of(replace(PLAIN, id=str(number), comment="x" * (1 << 20)) for number in range(3))
    listing = SilenceList(records, STATES, (), NOW_NS, 0)
    assert [listing.choose() for _ in records] == [False, False, True]
    assert [one["id"] for one in json.loads(written(listing))] == ["0", "1", "2"]
