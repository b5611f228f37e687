"""Silences on a virtual clock: life cycle, update rules, merging."""

import itertools
import random
from collections.abc import Callable
from copy import replace

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast.model.alert import NEVER_NS
from amfast.model.labels import label_key
from amfast.model.silence import MatcherSpec, Silence, SilenceNotFound, SilenceRefused
from amfast.model.silence_limits import CREATED_BYTES_MAX, MATCHERS_MAX
from tests.support.official_records import OFFICIAL, delimited, undelimited
from tests.support.silences import HOUR_NS, JOB_A, build, wish
from tests.support.states import marshalled, silencing
from tests.support.virtual import VirtualClock, run_virtual


def test_a_silence_is_pending_then_active_then_expired_and_mutes_only_while_active() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        silence_id = silences.set(wish(clock, starts_s=10, ends_s=20))
        for seconds, state, muting in (
            (0, "pending", ()),
            (10, "active", (silence_id,)),
            (10, "expired", ()),
        ):
            await clock.sleep(seconds)
            stored = silences.get(silence_id)
            assert stored is not None
            assert stored.state(clock.now_ns()) == state
            assert silencing(silences, {"job": "a"}) == muting
        assert silencing(silences, {"job": "b"}) == ()

    run_virtual(main)


def test_a_start_in_the_past_is_raised_to_now() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        stored = silences.get(silences.set(wish(clock, starts_s=-100)))
        assert stored is not None
        assert stored.starts_at_ns == clock.now_ns()

    run_virtual(main)


Change = Callable[[Silence, VirtualClock], Silence]
SAME_ID: list[tuple[str, float, Change]] = [
    ("another comment and end", 0, lambda s, _c: replace(s, comment="x", ends_at_ns=s.ends_at_ns + 1)),
    ("an active one shortened to now", 0, lambda s, c: replace(s, ends_at_ns=c.now_ns())),
    ("a pending one moved", 100, lambda s, _c: replace(s, starts_at_ns=s.starts_at_ns + 5)),
]
NEW_ID: list[tuple[str, float, Change]] = [
    ("other matchers", 0, lambda s, _c: replace(s, matcher_sets=((MatcherSpec(0, "job", "b"),),))),
    (
        "an active one with another start",
        0,
        lambda s, _c: replace(s, starts_at_ns=s.starts_at_ns - 2 * 10**9),
    ),
    ("a pending one moved into the past", 100, lambda s, c: replace(s, starts_at_ns=c.now_ns() - 1)),
]


@pytest.mark.parametrize(("_what", "starts_s", "change"), SAME_ID, ids=[row[0] for row in SAME_ID])
def test_a_change_that_takes_nothing_back_keeps_the_id(_what: str, starts_s: float, change: Change) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        silence_id = silences.set(wish(clock, starts_s=starts_s, ends_s=200))
        await clock.sleep(1)
        old = silences.get(silence_id)
        assert old is not None
        assert silences.set(change(old, clock)) == silence_id
        new = silences.get(silence_id)
        assert new is not None
        assert new.updated_at_ns == clock.now_ns()

    run_virtual(main)


@pytest.mark.parametrize(("_what", "starts_s", "change"), NEW_ID, ids=[row[0] for row in NEW_ID])
def test_any_other_change_ends_the_old_one_and_makes_a_new_one(
    _what: str, starts_s: float, change: Change
) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        silence_id = silences.set(wish(clock, starts_s=starts_s, ends_s=200))
        await clock.sleep(1)
        old = silences.get(silence_id)
        assert old is not None
        assert silences.set(change(old, clock)) != silence_id
        ended = silences.get(silence_id)
        assert ended is not None
        assert ended.state(clock.now_ns()) == "expired"

    run_virtual(main)


@pytest.mark.parametrize(("starts_s", "started_s"), [(0, 0), (100, 10)], ids=["active", "pending"])
def test_a_silence_that_is_ended_keeps_a_start_that_has_been(starts_s: float, started_s: float) -> None:
    async def main(clock: VirtualClock) -> None:
        silences, began_ns = build(clock), clock.now_ns()
        silence_id = silences.set(wish(clock, starts_s=starts_s, ends_s=200))
        await clock.sleep(10)
        silences.expire(silence_id)
        ended = silences.get(silence_id)
        assert ended is not None
        assert (ended.starts_at_ns - began_ns, ended.ends_at_ns - began_ns) == (started_s * 10**9, 10**10)

    run_virtual(main)


def test_an_expired_silence_comes_back_as_a_new_one() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        silence_id = silences.set(wish(clock))
        assert silences.expire(silence_id)
        assert silences.expire(silence_id), "ending it twice is no error"
        old = silences.get(silence_id)
        assert old is not None
        assert silences.set(replace(old, ends_at_ns=clock.now_ns() + HOUR_NS)) != silence_id

    run_virtual(main)


def test_a_change_wins_over_what_a_peer_with_a_fast_clock_said() -> None:
    async def main(clock: VirtualClock) -> None:
        from_peer: list[bytes] = []
        changes: list[bytes] = []
        here, peer = build(clock, changes), build(clock, from_peer)
        clock.skew_ns = 5 * 10**9
        silence_id = peer.set(wish(clock))
        clock.skew_ns = 0
        here.merge(from_peer[0])
        await clock.sleep(1)
        assert here.expire(silence_id)
        assert peer.merge(changes[-1]) == 1, "the peer takes the change over"
        assert here.merge(marshalled(peer)) == 0, "and does not undo it"

    run_virtual(main)


def test_a_silence_until_the_end_of_time_survives_a_restart() -> None:
    async def main(clock: VirtualClock) -> None:
        here, again = build(clock), build(clock)
        here.set(wish(clock, ends_at_ns=253_402_300_799 * 10**9))
        again.load(marshalled(here))
        assert list(again.list()) == list(here.list())

    run_virtual(main)


def test_what_could_not_be_read_again_or_would_stall_everything_is_refused() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        for fields, text in (
            ({"comment": "x" * (5 << 20)}, "at most 4194208 bytes"),
            ({"matcher_sets": ((MatcherSpec(1, "a", "b.*"),) * 1001,)}, "at most 1000 matchers"),
        ):
            with pytest.raises(SilenceRefused, match=text):
                silences.set(wish(clock, **fields))
        # Just small enough with its one matcher written once; we would have to write it twice.
        matcher = {"name": "a", "pattern": "x" * (3 << 20)}
        old_form = OFFICIAL["MeshSilence"](
            silence={"id": "a", "matchers": [matcher]}, expires_at={"seconds": 2**32}
        )
        assert silences.merge(delimited(old_form.SerializeToString())) == 0
        assert marshalled(silences) == b""

    run_virtual(main)


def test_a_silence_with_the_most_matchers_that_are_allowed_mutes_here_and_at_a_peer() -> None:
    async def main(clock: VirtualClock) -> None:
        here, peer = build(clock), build(clock)
        some = tuple(MatcherSpec(0, "job", "a") for _ in range(MATCHERS_MAX // 2))
        silence_id = here.set(wish(clock, matcher_sets=(some, some)))
        peer.merge(marshalled(here))
        assert silencing(here, {"job": "a"}) == silencing(peer, {"job": "a"}) == (silence_id,)

    run_virtual(main)


def test_the_largest_silence_can_be_ended_and_read_by_everybody_then() -> None:
    async def main(clock: VirtualClock) -> None:
        here, peer, again = build(clock), build(clock), build(clock)
        small = wish(clock, comment="x" * (4 << 20))
        stored_bytes = len(encode_silence(replace(small, id="id-1", updated_at_ns=clock.now_ns()), 10**18))
        largest = replace(small, comment="x" * ((4 << 20) + CREATED_BYTES_MAX - stored_bytes))
        with pytest.raises(SilenceRefused):
            here.set(replace(largest, comment=largest.comment + "x" * 10))
        silence_id = here.set(largest)
        await clock.sleep(1.123456789)
        here.expire(silence_id)
        again.load(marshalled(here))
        peer.merge(marshalled(here))
        for silences in (here, peer, again):
            assert [one.state(clock.now_ns()) for one in silences.list()] == ["expired"]

    run_virtual(main)


def test_a_silence_that_is_too_large_costs_none_of_the_others(caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        here, changes = build(clock), []
        there = build(clock, changes)
        there.set(wish(clock))
        there.set(wish(clock))
        (first, last), huge = (
            changes,
            replace(wish(clock), id="huge", updated_at_ns=1, comment="x" * (5 << 20)),
        )
        blob = first + encode_silence(huge, clock.now_ns() + HOUR_NS) + last
        assert here.merge(blob) == 2
        assert here.merge(blob) == 0
        assert [record.attrs["silence_id"] for record in caplog.records] == ["huge"]  # type: ignore[attr-defined]
        here.collect_garbage()
        here.merge(blob)
        assert len(caplog.records) == 2, "now and then it is said again"

    run_virtual(main)


def test_unknown_ids_are_told_apart() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        with pytest.raises(SilenceNotFound):
            silences.set(wish(clock, id="unknown"))
        assert silences.expire("unknown") is False
        assert silences.get("unknown") is None

    run_virtual(main)


def test_limits_refuse_what_is_too_many_or_too_large() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, silences_max=1, silence_bytes_max=200)
        silences.set(wish(clock))
        with pytest.raises(SilenceRefused, match=r"number of silences: 1 \(limit: 1\)"):
            silences.set(wish(clock))
        with pytest.raises(SilenceRefused, match=r"maximum size: \d+ bytes \(limit: 200 bytes\)"):
            build(clock, silence_bytes_max=200).set(wish(clock, comment="x" * 200))

    run_virtual(main)


def test_where_there_are_as_many_as_allowed_each_can_still_be_changed() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, silences_max=1)
        silence_id = silences.set(wish(clock))
        old = silences.get(silence_id)
        assert old is not None
        assert silences.set(replace(old, comment="changed")) == silence_id

    run_virtual(main)


def test_silences_that_are_made_after_a_start_come_after_those_of_the_file() -> None:
    async def main(clock: VirtualClock) -> None:
        before, again = build(clock), build(clock)
        for name in "abc":
            before.set(wish(clock, comment=name))
        again.load(marshalled(before))
        again._new_id = lambda: "later"
        again.set(wish(clock, comment="d"))
        assert [one.comment for one in again.list()] == ["a", "b", "c", "d"]

    run_virtual(main)


def test_a_change_that_makes_a_silence_too_large_is_refused_and_the_silence_stays_as_it_was() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, silence_bytes_max=200)
        silence_id = silences.set(wish(clock))
        before = silences.get(silence_id)
        assert before is not None
        with pytest.raises(SilenceRefused, match="maximum size"):
            silences.set(replace(before, comment="x" * 200))
        assert silences.get(silence_id) == before

    run_virtual(main)


def test_a_silence_is_as_large_as_alertmanager_stores_it() -> None:
    async def main(clock: VirtualClock) -> None:
        silences, large = build(clock), wish(clock, comment="x" * 200)
        silences.set(large)
        official = OFFICIAL["MeshSilence"].FromString(undelimited(marshalled(silences)))
        official.silence.ClearField("matchers")  # for older versions, and not counted
        size = official.ByteSize()
        build(clock, silence_bytes_max=size).set(large)
        with pytest.raises(SilenceRefused, match=f"maximum size: {size} bytes"):
            build(clock, silence_bytes_max=size - 1).set(large)

    run_virtual(main)


def test_what_is_found_in_a_damaged_file_is_a_silence_if_it_has_an_id_and_all_its_times() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        whole = wish(clock, id="a", updated_at_ns=clock.now_ns())
        assert silences.is_certain(encode_silence(whole, 2 * 10**18))
        assert not silences.is_certain(encode_silence(whole, 0))
        for lacking in ({"id": ""}, {"starts_at_ns": 0}, {"ends_at_ns": 0}, {"updated_at_ns": 0}):
            assert not silences.is_certain(encode_silence(replace(whole, **lacking), 2 * 10**18)), lacking  # type: ignore[arg-type]
        assert not silences.is_certain(2 * encode_silence(whole, 2 * 10**18))

    run_virtual(main)


def test_metrics_count_the_silences_by_state_and_those_that_do_not_compile() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        for starts_s in (0, 0, 0, 100, 100):
            silences.set(wish(clock, starts_s=starts_s, ends_s=200))
        silences.expire("id-1")
        bad = wish(clock, ends_s=200, matcher_sets=((MatcherSpec(1, "job", "(a"),),))
        silences.merge(encode_silence(replace(bad, id="a peer's"), clock.now_ns() + HOUR_NS))
        found = {family.name: dict(family.samples) for family in silences.metrics()}
        assert found["alertmanager_silences"] == {("active",): 3, ("pending",): 2, ("expired",): 1}
        assert found["alertmanager_silences_matcher_compile_errors_total"]["index",] == 1
        assert found["alertmanager_silences_state_size"][()] == 6

    run_virtual(main)


@pytest.mark.parametrize("seed", range(8))
def test_the_next_time_at_which_a_silence_begins_or_ends_is_known_whatever_changes(seed: int) -> None:
    rng = random.Random(seed)

    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        for _ in range(100):
            known = list(silences.list())
            starts_s = rng.choice([0, 5, 50])
            new = wish(clock, starts_s=starts_s, ends_s=starts_s + rng.choice([1, 20, 400]))
            if known and rng.random() < 0.3:
                silences.expire(rng.choice(known).id)
            elif known and rng.random() < 0.3:
                now_ns = clock.now_ns()
                theirs = replace(new, id=rng.choice(known).id, updated_at_ns=now_ns + rng.choice([-1, 1]))
                silences.merge(encode_silence(theirs, now_ns + HOUR_NS))
            elif rng.random() < 0.7:
                silences.set(new)
            await clock.sleep(rng.choice([0, 0, 1, 10, 300]))
            clock.skew_ns = rng.choice([0, 0, 0, -30, 30]) * 10**9
            times = [time_ns for one in silences.list() for time_ns in (one.starts_at_ns, one.ends_at_ns)]
            coming = [time_ns for time_ns in times if time_ns > clock.now_ns()]
            assert silences.steady_until_ns() == min(coming, default=NEVER_NS)

    run_virtual(main)


def test_a_refused_replacement_leaves_the_old_silence_active() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, silences_max=1)
        silence_id = silences.set(wish(clock))
        old = silences.get(silence_id)
        assert old is not None
        with pytest.raises(SilenceRefused):
            silences.set(replace(old, matcher_sets=((MatcherSpec(0, "job", "b"),),)))
        assert silencing(silences, {"job": "a"}) == (silence_id,)

    run_virtual(main)


def test_every_change_reaches_a_peer_whatever_the_order() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here = build(clock, changes)
        silence_id = here.set(wish(clock))
        await clock.sleep(1)
        here.expire(silence_id)
        for order in itertools.permutations(changes):
            there = build(clock)
            for record in (*order, *order):
                there.merge(record)
            assert list(there.list()) == list(here.list())
            assert silencing(there, {"job": "a"}) == ()

    run_virtual(main)


def test_what_a_later_version_says_of_a_silence_stays_when_it_is_changed_here() -> None:
    async def main(clock: VirtualClock) -> None:
        here, unknown = build(clock), b"\xa2\x06\x01x"
        theirs = replace(wish(clock), id="a", updated_at_ns=clock.now_ns(), unknown=unknown)
        here.merge(encode_silence(theirs, clock.now_ns() + HOUR_NS))
        seen = here.get("a")
        assert seen is not None
        assert here.set(replace(seen, comment="changed", unknown=b"")) == "a"
        here.expire("a")
        assert unknown in marshalled(here)

    run_virtual(main)


def test_what_is_over_or_known_hides_nothing_that_a_peer_says_after_it() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, peer = build(clock), build(clock, changes)
        over = encode_silence(replace(wish(clock), id="over", updated_at_ns=1), clock.now_ns() - 1)
        ids = [peer.set(wish(clock)) for _ in range(2)]
        here.merge(changes[0])
        assert here.merge(over + changes[0] + changes[1]) == 1
        assert silencing(here, {"job": "a"}) == tuple(ids)

    run_virtual(main)


def test_what_a_peer_says_again_is_neither_stored_nor_written_again(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        here, peer = build(clock), build(clock)
        here.set(wish(clock))
        peer.merge(marshalled(here))
        written: list[bytes] = []
        monkeypatch.setattr(peer.persistence, "add", written.append)
        before = peer.version
        for _ in range(3):
            assert peer.merge(marshalled(here)) == 0
        assert (written, peer.version) == ([], before)

    run_virtual(main)


def test_patterns_of_a_silence_that_take_too_long_in_all_are_as_one_that_does_not_compile(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.matching.regex.EFFORT_MAX", 1200)
    large = tuple(MatcherSpec(1, "job", f"a{{500}}{number}") for number in range(3))

    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        for silence_id, some in (("two", large[:2]), ("three", large)):
            assert "too large" not in caplog.text
            theirs = replace(wish(clock, matcher_sets=(some,)), id=silence_id)
            silences.merge(encode_silence(theirs, clock.now_ns() + HOUR_NS))
        assert silencing(silences, {"job": "a"}) == ()

    run_virtual(main)
    (record,) = caplog.records
    assert "too large in all" in str(vars(record)["attrs"])


def test_a_peers_pattern_that_does_not_compile_is_kept_and_never_matches(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, there = build(clock, changes), build(clock)
        here.set(wish(clock, matcher_sets=((MatcherSpec(1, "job", "(a"),),)))
        assert there.merge(changes[0]) == 1
        assert silencing(there, {"job": "a"}) == ()
        assert len(list(there.list())) == 1
        assert marshalled(there) == changes[0]

    run_virtual(main)
    assert "Compiling silence matchers failed" in caplog.text


def test_expired_silences_stay_listed_until_their_retention_is_over() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        silences = build(clock, changes)
        silence_id = silences.set(wish(clock, ends_s=60))
        await clock.sleep(60 + 3599)
        assert silences.collect_garbage() == 0
        assert silences.get(silence_id) is not None
        await clock.sleep(2)
        assert silences.collect_garbage() == 0, "if the clock is right"
        await clock.sleep(3600)
        assert silences.collect_garbage() == 1
        assert silences.get(silence_id) is None
        assert silences.merge(changes[0]) == 0, "a peer that still has it does not bring it back"

    run_virtual(main)


def test_an_end_outlives_every_silence_it_ended() -> None:
    """A node that was away for longer than the retention still has the silence as it was: for a month more."""
    month_s = 30 * 86_400.0

    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here = build(clock, changes)
        silence_id = here.set(wish(clock, ends_s=month_s))
        away = build(clock)
        away.merge(changes[0])
        await clock.sleep(60)
        here.expire(silence_id)
        for _ in range(2):
            await clock.sleep(7200)
            here.collect_garbage()
        assert (list(here.list()), here.get(silence_id)) == ([], None), "as the retention is over"
        assert silencing(away, {"job": "a"}) == (silence_id,)
        assert here.merge(marshalled(away)) == 0
        assert away.merge(marshalled(here)) == 1
        assert silencing(here, {"job": "a"}) == silencing(away, {"job": "a"}) == ()
        for _ in range(2):
            await clock.sleep(month_s)
            assert here.collect_garbage() == away.collect_garbage()
        assert marshalled(here) == marshalled(away) == b""

    run_virtual(main)


def test_an_end_outlives_also_what_others_had_made_of_the_silence() -> None:
    """Whichever of the two is heard first, and though the node that ended it never knew of the longer one."""

    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        first, second = build(clock, changes), build(clock, changes)
        silence_id = first.set(wish(clock, ends_s=3600))
        second.merge(changes[0])
        known = second.get(silence_id)
        assert known is not None
        second.set(replace(known, ends_at_ns=known.ends_at_ns + 24 * HOUR_NS))
        await clock.sleep(1)
        first.expire(silence_id)
        _, longer, end = changes
        others = [build(clock), build(clock)]
        for other, order in zip(others, itertools.permutations((longer, end)), strict=True):
            for record in order:
                other.merge(record)
        for _ in range(3):
            await clock.sleep(7200)
            for other in others:
                other.collect_garbage()
        for other in others:
            other.merge(longer)
            assert silencing(other, {"job": "a"}) == ()

    run_virtual(main)


def test_silences_whose_retention_is_over_count_for_no_limit() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, silences_max=1)
        silences.expire(silences.set(wish(clock, ends_s=86_400)))
        with pytest.raises(SilenceRefused, match="number of silences: 1 "):
            silences.set(wish(clock))
        await clock.sleep(3600)
        silences.set(wish(clock))

    run_virtual(main)


def test_the_index_finds_what_trying_every_silence_finds() -> None:
    async def main(clock: VirtualClock) -> None:
        seed = 7
        rng = random.Random(seed)
        silences = build(clock)
        names, values = "abc", ["", "x", "y", "z"]

        def spec() -> MatcherSpec:
            kind = rng.randrange(4)
            return MatcherSpec(
                kind, rng.choice(names), rng.choice(values if kind in (0, 2) else [".*", "x|y", "z"])
            )

        for _ in range(60):
            sets = tuple(
                tuple(spec() for _ in range(rng.randrange(1, 4))) for _ in range(rng.randrange(1, 3))
            )
            silences.set(wish(clock, matcher_sets=sets))
        for silence in rng.sample(list(silences.list()), 15):
            silences.set(replace(silence, matcher_sets=((spec(),),)))
        for step in range(400):
            if step % 20 == 0:  # what is remembered of earlier questions must not outlive a change
                clock_step = rng.choice(["add", "expire", "collect"])
                if clock_step == "add":
                    silences.set(wish(clock, matcher_sets=((spec(), spec()),)))
                elif clock_step == "expire":
                    silences.expire(rng.choice(list(silences.list())).id)
                else:
                    await clock.sleep(rng.choice([1, 70, 4000, 9000]))
                    silences.collect_garbage()
                    silences.set(wish(clock, matcher_sets=((spec(),),), ends_s=5000))
            labels = {name: rng.choice(values[1:]) for name in names if rng.random() < 0.7}
            expected = tuple(
                silence.id
                for silence in silences.list()
                if silence.state(clock.now_ns()) == "active" and _matches(silence, labels)
            )
            key = rng.choice([None, label_key(labels)])
            assert silencing(silences, labels, key) == expected, f"seed {seed}"

    run_virtual(main)


def test_of_a_label_set_that_was_asked_about_only_later_silences_are_tried() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)

        def tried(*added: str) -> tuple[float, int]:
            for pattern in added:
                silences.set(wish(clock, matcher_sets=((MatcherSpec(1, "job", pattern),),)))
            found = len(silencing(silences, {"job": "a"}))
            counts = {family.name: dict(family.samples) for family in silences.metrics()}
            return counts["alertmanager_silences_query_silences_scanned_total"][()], found  # type: ignore[return-value]

        assert tried(*["b.*", "a.*"] * 10) == (10, 10)
        assert tried() == (10, 10)
        assert tried("a.*", ".*b") == (12, 11)
        assert tried() == (12, 11)

    run_virtual(main)


def test_of_alerts_known_by_a_number_a_few_silences_are_tried_once_as_well() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)

        def tried(pattern: str = "") -> tuple[float, int]:
            if pattern:
                silences.set(wish(clock, matcher_sets=((MatcherSpec(1, "job", pattern),),)))
            found = len(silencing(silences, {"job": "a"}, 7))
            counts = {family.name: dict(family.samples) for family in silences.metrics()}
            return counts["alertmanager_silences_query_silences_scanned_total"][()], found  # type: ignore[return-value]

        assert tried("a.*") == (1, 1)
        assert tried() == (1, 1)
        assert tried(".*a") == (2, 2)
        assert tried() == (2, 2)
        silences.expire(next(silences.list()).id)
        assert tried() == (2, 1)

    run_virtual(main)


@pytest.mark.parametrize(
    ("pattern", "value"),
    [
        ("[ab]*a[ab]{400}", "ab" * 10_000 + "a" + "b" * 400),
        (f"({'|'.join(f'host-{number:05}' for number in range(10_000))}):[0-9]+", "host-09999:9100"),
    ],
    ids=["a long value", "a large expression"],
)
def test_a_silence_holds_also_where_it_takes_long_to_find_that_out(pattern: str, value: str) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        specs = [(MatcherSpec(1, "job", pattern + tail),) for tail in ("", "|x", "c")]
        ids = [silences.set(wish(clock, matcher_sets=(some,))) for some in specs]
        assert await silences.search({"job": value}, 1) == (tuple(ids[:2]), True)
        assert silencing(silences, {"job": value}) == tuple(ids[:2])

    run_virtual(main)


@pytest.mark.parametrize("collected", [0, 1])
def test_a_silence_that_a_peer_gave_other_matchers_mutes_no_more_what_it_did(collected: int) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        ids = [silences.set(wish(clock, matcher_sets=((MatcherSpec(1, "job", "a.*"),),))) for _ in range(20)]
        assert silencing(silences, {"job": "a"}) == tuple(ids)
        for _ in range(collected):
            silences.collect_garbage()
        first = silences.get(ids[0])
        assert first is not None
        theirs = replace(
            first, matcher_sets=((MatcherSpec(1, "job", "b.*"),),), updated_at_ns=first.updated_at_ns + 1
        )
        silences.merge(encode_silence(theirs, clock.now_ns() + HOUR_NS))
        assert silencing(silences, {"job": "a"}) == tuple(ids[1:])
        assert silencing(silences, {"job": "b"}) == (ids[0],)

    run_virtual(main)


def test_however_many_label_sets_are_asked_about_so_many_are_remembered(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("amfast.mute.match_cache.REMEMBERED_MAX", 10)

    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        ids = {
            silences.set(wish(clock, matcher_sets=((MatcherSpec(1, "job", f"|.*{end}"),),))): str(end)
            for end in range(20)
        }
        for number in range(100):
            job = f"x{number}"
            assert silencing(silences, {"job": job}) == tuple(
                silence_id for silence_id, end in ids.items() if job.endswith(end)
            )
            assert len(silences._verdicts._verdicts) <= 10
            assert len(silences._verdicts._leaving) <= 1
        silences.collect_garbage()
        assert silencing(silences, {"job": "x95"}) == ("id-6",)
        silences.collect_garbage()
        assert len(silences._verdicts._old_verdicts) == 1, "nobody has asked about the others since"

    run_virtual(main)


def _matches(silence: Silence, labels: dict[str, str]) -> bool:
    def one(spec: MatcherSpec) -> bool:
        value = labels.get(spec.name, "")
        pattern = {".*": True, "x|y": value in ("x", "y"), "z": value == "z"}
        hit = pattern[spec.pattern] if spec.type in (1, 3) else value == spec.pattern
        return hit != (spec.type in (2, 3))

    return any(all(one(spec) for spec in specs) for specs in silence.matcher_sets)


def test_what_is_read_from_a_file_mutes_as_what_was_made_here() -> None:
    async def main(clock: VirtualClock) -> None:
        specs = [
            (JOB_A,),
            ((MatcherSpec(1, "job", "a|b"), MatcherSpec(0, "env", "prod")),),
            ((MatcherSpec(1, "job", "b.*"),), (MatcherSpec(2, "env", ""),)),
            ((MatcherSpec(3, "job", "a.*"),),),
            ((MatcherSpec(1, "job", "a("),),),
            ((),),
        ]
        here = build(clock)
        there = build(clock)
        records = b"".join(
            encode_silence(wish(clock, id=f"s{number}", matcher_sets=sets), clock.now_ns() + HOUR_NS)
            for number, sets in enumerate(specs)
        )
        assert there.merge(records) == len(specs)
        here.load(records)
        for labels in ({"job": "a"}, {"job": "b", "env": "prod"}, {"job": "bc"}, {"env": "x"}, {}):
            assert silencing(here, labels) == silencing(there, labels)
        assert here.index.needed_pairs() == there.index.needed_pairs()
        assert list(here.list()) == list(there.list())
        assert marshalled(here) == marshalled(there) == records
        here.expire("s0")
        assert silencing(here, {"job": "a"}) == ()
        await clock.sleep(2 * 3600)
        assert here.collect_garbage() == 0
        await clock.sleep(3600)
        assert here.collect_garbage() == len(specs)
        assert silencing(here, {"job": "b"}) == ()

    run_virtual(main)


def test_of_two_records_with_one_id_in_a_file_the_last_one_counts() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        later = wish(clock, id="s", updated_at_ns=2)
        earlier = wish(clock, id="s", updated_at_ns=1, matcher_sets=((MatcherSpec(0, "job", "b"),),))
        silences.load(b"".join(encode_silence(one, clock.now_ns() + HOUR_NS) for one in (later, earlier)))
        assert list(silences.list()) == [earlier]
        assert silencing(silences, {"job": "a"}) == ()
        assert silencing(silences, {"job": "b"}) == ("s",)

    run_virtual(main)


def test_all_alerts_that_the_same_silences_mute_share_the_answer() -> None:
    """A list writes each answer once."""

    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        ids = tuple(silences.set(wish(clock)) for _ in range(20))
        first, second = (silences.matching({"job": "a", "i": value}, None) for value in "12")
        assert first == ids
        assert first is second

    run_virtual(main)
