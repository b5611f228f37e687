"""The notification log on a virtual clock."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast._ext.codec.pb import EntryFields, decode_entries, encode_entry
from amfast.notify.log.formats import revealed
from amfast.notify.log.nflog import NotificationLog, without_known
from amfast.notify.log.receiver_data import LISTED, texts_in, with_texts
from tests.support.cases import set_notes
from tests.support.notification_log import HOUR_NS, KEY, build
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual


def test_an_entry_travels_to_a_peer_as_one_record() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, there = build(clock, changes), build(clock)
        here.record(KEY, {7, 3}, {9}, HOUR_NS)
        assert there.merge(changes[0]) == 1
        entry = there.query(KEY)
        assert entry is not None
        assert (entry.firing, entry.resolved) == ((3, 7), (9,))
        assert entry.expires_at_ns == clock.now_ns() + 2 * HOUR_NS
        assert there.merge(changes[0]) == 0, "the same entry again changes nothing"

    run_virtual(main)


def test_hidden_firing_alerts_reach_amfast_and_the_files_but_mean_nothing_in_an_entry_of_go() -> None:
    async def main(clock: VirtualClock) -> None:
        here, peer, restarted = build(clock), build(clock), build(clock)
        here.sign_as("here")
        here.record(KEY, {7, 3}, {9}, HOUR_NS, with_texts(b"", {"thread": "1"}), hides_firing=True)
        (shared,) = decode_entries(marshalled(here))
        assert (shared.firing, shared.resolved) == ((), (9,))
        peer.merge(marshalled(here))
        restarted.load(marshalled(peer))
        assert here.peek(KEY) == peer.peek(KEY) == restarted.peek(KEY)
        assert marshalled(restarted) == marshalled(here)
        of_go = revealed(shared._replace(unknown=b""))
        assert (of_go.firing, texts_in(of_go.receiver_data)) == ((), {"thread": "1"})

    run_virtual(main)


def test_what_fires_is_remembered_until_it_is_to_be_repeated_however_long_that_is() -> None:
    """Otherwise it would repeat with every retention. A resolved alert needs no repeat."""

    async def main(clock: VirtualClock) -> None:
        log = build(clock)
        log.record(KEY, {1}, set(), 1000 * HOUR_NS)
        log.record(KEY._replace(idx=1), set(), {1}, 1000 * HOUR_NS)
        log.record(KEY._replace(idx=2), {1}, set(), 292 * 8766 * HOUR_NS)
        for _ in range(2):
            await clock.sleep(990 * 3600)
            log.collect_garbage()
        again = build(clock)
        again.load(marshalled(log))
        assert [again.query(KEY._replace(idx=index)) is None for index in range(3)] == [False, True, False]

    run_virtual(main)


def test_the_later_entry_wins_in_whatever_order_they_come() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here = build(clock, changes)
        here.record(KEY, {1}, set(), HOUR_NS)
        await clock.sleep(1)
        here.record(KEY, {2}, set(), HOUR_NS)
        for order in (changes, changes[::-1]):
            there = build(clock)
            for record in order:
                there.merge(record)
            assert there.query(KEY) == here.query(KEY)

    run_virtual(main)


def test_an_expired_or_known_entry_hides_none_that_a_peer_sends_after_it() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, peer = build(clock), build(clock, changes)
        for index, repeat_ns in enumerate((1, HOUR_NS, HOUR_NS)):
            peer.record(KEY._replace(idx=index), {1}, set(), repeat_ns)
        here.merge(changes[1])
        await clock.sleep(1)
        assert here.merge(b"".join(changes)) == 1
        assert [here.query(KEY._replace(idx=index)) is not None for index in range(3)] == [False, True, True]

    run_virtual(main)


def test_what_was_sent_last_wins_everywhere_even_against_an_entry_from_the_future() -> None:
    async def main(clock: VirtualClock) -> None:
        ahead_changes: list[bytes] = []
        ahead = build(clock, ahead_changes)
        clock.skew_ns = 60 * 10**9
        ahead.record(KEY, {1}, set(), HOUR_NS)
        clock.skew_ns = 0
        changes: list[bytes] = []
        here = build(clock, changes)
        here.merge(ahead_changes[0])
        here.record(KEY, {2}, set(), HOUR_NS)
        assert ahead.merge(changes[0]) == 1
        for log in (here, ahead):
            entry = log.query(KEY)
            assert entry is not None
            assert entry.firing == (2,)
            assert entry.timestamp_ns == clock.now_ns() + 60 * 10**9 + 1

    run_virtual(main)


def test_two_nodes_that_collide_notice_it_once_and_no_other_node_does() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        first, second, third = build(clock, changes), build(clock, changes), build(clock)
        notified_us = clock.monotonic_us()
        first.record(KEY, {1}, set(), HOUR_NS, is_on_time=True)
        await clock.sleep(0.1)
        second.record(KEY, {1}, set(), HOUR_NS, is_on_time=True)
        await clock.sleep(0.2)
        for log in (first, second, third):
            for record in changes:
                log.merge(record)
        assert [log.collided_us() for log in (first, second, third)] == [
            notified_us,
            notified_us + 100_000,
            0,
        ]
        assert [log.take_collision("{}:{}") for log in (first, second, third)] == [True, True, False]
        assert not first.take_collision("{}:{}")

    run_virtual(main)


def test_a_collision_is_forgotten_with_its_entry() -> None:
    async def main(clock: VirtualClock) -> None:
        here, there = build(clock), build(clock)
        there.on_change = here.merge
        for log in (here, there):
            log.record(KEY, {1}, set(), HOUR_NS, is_on_time=True)
            await clock.sleep(0.1)
        for _ in range(2):
            await clock.sleep(7200)
            here.collect_garbage()
        assert not here.take_collision("{}:{}")

    run_virtual(main)


@pytest.mark.parametrize(("at_turn", "later_s"), [(False, 0.1), (True, 3)])
def test_a_notification_after_another_or_after_retries_is_no_collision(
    *, at_turn: bool, later_s: float
) -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, there = build(clock), build(clock, changes)
        here.record(KEY, {1}, set(), HOUR_NS, is_on_time=at_turn)
        await clock.sleep(later_s)
        there.record(KEY, {1}, set(), HOUR_NS, is_on_time=True)
        assert here.merge(changes[0]) == 1
        assert not here.take_collision("{}:{}")

    run_virtual(main)


def test_an_omitted_alert_is_known_until_it_is_named_again_or_a_flush_has_seen_it() -> None:
    async def main(clock: VirtualClock) -> None:
        here, there = build(clock), build(clock)
        there.on_change = here.merge
        there.record(KEY, {1, 2, 3}, set(), HOUR_NS)
        there.record(KEY, {3}, {1}, HOUR_NS)
        assert here.record_of(KEY).omitted == there.record_of(KEY).omitted == {2}
        there.record(KEY, {3}, {1, 2}, HOUR_NS)
        assert here.record_of(KEY).omitted == there.record_of(KEY).omitted == set()
        there.record(KEY, set(), set(), HOUR_NS)
        set_notes(here, KEY, left_out=())
        assert (here.record_of(KEY).omitted, there.record_of(KEY).omitted) == (set(), {3})

    run_virtual(main)


def test_alerts_omitted_by_peers_take_no_more_room_than_one_entry_and_go_with_it() -> None:
    async def main(clock: VirtualClock) -> None:
        here, there = build(clock), build(clock)
        there.on_change = here.merge
        for at in range(0, 1000, 10):
            there.record(KEY, range(at, at + 10), set(), HOUR_NS)
        assert here.record_of(KEY).omitted == set(range(980, 990))
        await clock.sleep(2 * 3600 + 1)
        assert here.collect_garbage() == 0
        await clock.sleep(3600)
        assert here.collect_garbage() == 1
        assert here.record_of(KEY).omitted == set()

    run_virtual(main)


def test_entries_are_forgotten_when_their_time_is_over_and_refused_from_then_on() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        log = build(clock, changes)
        log.record(KEY, {1}, set(), HOUR_NS)
        assert log.collect_garbage() == 0
        await clock.sleep(2 * 3600 + 1)
        assert log.collect_garbage() == 0, "if the clock is right"
        await clock.sleep(3600)
        assert log.collect_garbage() == 1
        assert log.query(KEY) is None
        assert log.merge(changes[0]) == 0

    run_virtual(main)


def test_a_group_of_half_a_million_alerts_is_known_to_peers_and_after_a_restart_with_all_others() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, peer, late_peer, again = build(clock, changes), build(clock), build(clock), build(clock)
        many = [2**64 - number for number in range(1, 500_001)]
        here.record(KEY, many, set(), HOUR_NS)
        here.record(KEY._replace(idx=1), {1}, set(), HOUR_NS)
        assert sum(map(peer.merge, changes)) == 2
        assert late_peer.merge(marshalled(here)) == 2
        again.load(marshalled(here))
        for log in (peer, late_peer, again):
            entry = log.query(KEY)
            assert entry is not None
            assert entry.firing == tuple(sorted(many))
            assert log.query(KEY._replace(idx=1)) is not None

    run_virtual(main)


def test_what_is_found_in_a_damaged_file_is_an_entry_if_it_says_whom_about_what_and_when() -> None:
    whole = EntryFields(*KEY, 10**18, (1,), (), b"", b"", 2 * 10**18)

    async def main(clock: VirtualClock) -> None:
        log = build(clock)

        def is_certain(**lacking: object) -> bool:
            entry = whole._replace(**lacking)
            return log.is_certain(encode_entry(entry, entry.expires_at_ns))

        assert is_certain()
        assert not is_certain(group_key=b"")
        assert not is_certain(receiver="")
        assert not is_certain(integration="")
        assert not is_certain(timestamp_ns=0)
        assert not is_certain(expires_at_ns=0)
        record = encode_entry(whole, whole.expires_at_ns)
        assert not log.is_certain(record + record)
        assert not log.is_certain(record[:-1])

    run_virtual(main)


def test_queries_and_misses_are_counted() -> None:
    async def main(clock: VirtualClock) -> None:
        log = build(clock)
        log.query(KEY)
        log.record(KEY, {1}, set(), HOUR_NS)
        log.query(KEY)
        found = {family.name: dict(family.samples).get(()) for family in log.metrics()}
        assert found["alertmanager_nflog_queries_total"] == 2
        assert found["alertmanager_nflog_query_errors_total"] == 1

    run_virtual(main)


def test_what_is_marshalled_is_what_is_loaded() -> None:
    async def main(clock: VirtualClock) -> None:
        log, again = build(clock), build(clock)
        for index in range(5):
            log.record(KEY._replace(idx=index), {index}, set(), HOUR_NS, receiver_data=b"")
        again.load(marshalled(log))
        assert marshalled(again) == marshalled(log)
        with pytest.raises(ValueError):
            again.load(marshalled(log)[:-1])

    run_virtual(main)


names = st.sampled_from(["", "team", "équipe"])
entries = st.builds(
    EntryFields,
    group_key=st.sampled_from([b"{}:{}", b"{}/{}:{}"]),
    receiver=names,
    integration=names,
    idx=st.sampled_from([0, 1, 300]),
    timestamp_ns=st.integers(1, 3),
    firing=st.sampled_from([(), (1, 2)]),
    resolved=st.sampled_from([(), (3,)]),
    receiver_data=st.just(b""),
    unknown=st.sampled_from([b"", b"\xfa\x06\x01x"]),
    expires_at_ns=st.just(2 * 10**18),
)


@given(st.lists(entries, max_size=8), st.lists(entries, max_size=8))
def test_of_what_a_peer_sends_only_that_is_read_which_is_not_stored_as_it_is(
    known: list[EntryFields], sent: list[EntryFields]
) -> None:
    async def main(clock: VirtualClock) -> None:
        log = build(clock)
        for entry in known:
            log.merge(encode_entry(entry, entry.expires_at_ns))
        records = [encode_entry(entry, entry.expires_at_ns) for entry in sent]
        stored = {log._logged[key].record for key in log._logged}
        news = [record for record in records if record not in stored]
        assert without_known(b"".join(records), log._logged) == b"".join(news)
        with pytest.raises(ValueError, match="past the end"):
            without_known(b"".join(records) + b"\x09", log._logged)

    run_virtual(main)


def test_the_notes_that_alertmanager_has_copied_into_its_entry_say_nothing_of_its_message() -> None:
    async def main(clock) -> None:
        key, data = (b"group", "team", "webhook", 0), with_texts(b"", {LISTED: "1"})
        log = NotificationLog(clock=clock, retention_ns=10**15)
        log.sign_as("here")
        log.record(key, (1, 2), (), 10**12, data)
        own = log.peek(key)
        assert log.notes_of(own) == {LISTED: "1"}
        assert log.notes_of(own._replace(unknown=b"")) == {}

    run_virtual(main)


def test_nodes_that_both_replace_the_entry_of_a_fast_clock_agree_on_the_later_notification() -> None:
    async def main(clock: VirtualClock) -> None:
        fast, first, second = build(clock), build(clock), build(clock)
        fast.record(KEY, {1}, (), HOUR_NS)
        entry = fast.peek(KEY)._replace(timestamp_ns=clock.now_ns() + HOUR_NS)
        ahead = encode_entry(entry, entry.expires_at_ns)
        for name, log, firing in (("z", first, {2}), ("a", second, {3})):
            log.sign_as(name)
            log.merge(ahead)
            log.record(KEY, firing, (), HOUR_NS)
            await clock.sleep(20)
        second.merge(marshalled(first))
        first.merge(marshalled(second))
        assert first.peek(KEY).firing == second.peek(KEY).firing == (3,)

    run_virtual(main)


def test_an_entry_from_a_clock_that_is_ahead_ages_from_its_first_query_until_it_is_replaced() -> None:
    async def main(clock: VirtualClock) -> None:
        log, stamp_ns = build(clock), clock.now_ns() + 10 * HOUR_NS
        entry = EntryFields(*KEY, stamp_ns, (1,), (), b"", b"", stamp_ns + HOUR_NS)
        log.merge(encode_entry(entry, entry.expires_at_ns))
        log.query(KEY)
        await clock.sleep(3600)
        assert log.age_ns(KEY, log.query(KEY), clock.now_ns()) == pytest.approx(HOUR_NS)
        log.record(KEY, {1}, (), HOUR_NS)
        assert log.age_ns(KEY, log.query(KEY), clock.now_ns()) == 0

    run_virtual(main)


@pytest.mark.parametrize(("saved_after_ns", "owed"), [(1, {1, 2}), (-1, {2})])
def test_a_restart_keeps_an_unannounced_alert_unless_it_was_notified_after_the_save(
    saved_after_ns: int, owed: set[int]
) -> None:
    async def main(clock: VirtualClock) -> None:
        before, restarted = build(clock), build(clock)
        set_notes(before, KEY, undelivered=frozenset({1, 2}))
        notified_ns = restarted.record(KEY, (), {1}, HOUR_NS)
        restarted.restore_rows(list(before.rows()), notified_ns + saved_after_ns)
        assert restarted.record_of(KEY).undelivered == owed

    run_virtual(main)


def test_nodes_that_write_an_entry_at_the_very_same_time_agree_on_one() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = build(clock), build(clock)
        for name, log, firing in (("z", first, {2}), ("a", second, {3})):
            log.sign_as(name)
            log.record(KEY, firing, (), HOUR_NS)
        assert (first.merge(marshalled(second)), second.merge(marshalled(first))) == (0, 1)
        assert marshalled(first) == marshalled(second)
        assert first.merge(marshalled(second)) == 0

    run_virtual(main)
