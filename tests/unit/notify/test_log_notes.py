"""What the notification log keeps beside the last message of each group, and for how long."""

from copy import replace

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.config.extra import Expectation
from amfast.notify.decision.rules import Outcome, decide, settle
from amfast.notify.log.facts import subject_of
from amfast.notify.log.formats import revealed
from amfast.notify.log.heartbeat_log import HEARTBEATS, HeartbeatEntry
from amfast.notify.log.nflog import ABANDONED_US, NotificationLog
from amfast.notify.log.receiver_data import listed_in, listed_text, with_texts
from amfast.notify.log.writer import is_later, signature
from tests.support.cases import KEY, SteppedClock, case_of, entry_of_peer, hashes, new_log, set_notes
from tests.support.flushes import HOUR_NS

DAY_S = 86_400
NO_NUMBERS = pytest.mark.parametrize("word", ["soon", "9" * 5000], ids=["text", "too long"])


@pytest.fixture
def clock():
    return SteppedClock()


@pytest.fixture
def nflog(clock):
    return new_log("here", clock)


def entry_at(stamp_ns: int, signed: bytes, receiver_data: bytes = b"") -> EntryFields:
    return EntryFields(*KEY, stamp_ns, (), (), receiver_data, signed, 0)


# Writers


def test_a_node_knows_its_own_entries_from_those_of_peers(nflog):
    assert not nflog.is_of_peer(entry_at(1, signature("here")))
    assert nflog.is_of_peer(entry_at(1, signature("there")))
    assert nflog.is_of_peer(entry_at(1, b""))


def test_outside_a_cluster_no_entry_is_signed_even_if_the_clock_goes_back(clock):
    nflog = new_log(clock=clock)
    nflog.record(KEY, [1], [], HOUR_NS)
    clock.skew_ns = -HOUR_NS
    nflog.record(KEY, [2], [], HOUR_NS)
    assert nflog.peek(KEY).unknown == b""


def test_the_later_stamp_wins_and_the_true_times_decide_only_between_equal_stamps():
    of_fast_clock = entry_at(100, signature("fast"))
    first, second = entry_at(101, signature("a", 10)), entry_at(101, signature("b", 20))
    for earlier, later in ((of_fast_clock, first), (first, second)):
        assert is_later(later, earlier)
        assert not is_later(earlier, later)


def test_an_expired_entry_that_is_written_anew_at_any_step_of_the_collection_stays(clock):
    for steps in range(12):
        nflog = new_log(clock=clock)
        nflog.record(KEY, [1], [], 0)
        nflog.collect_garbage()
        clock.pass_s(7200)
        collecting = nflog.collecting()
        for _ in range(steps):
            next(collecting, None)
        nflog.record(KEY, [2], [], HOUR_NS)
        list(collecting)
        assert nflog.peek(KEY).firing == (2,)


# Lists of alerts


def test_an_entry_names_the_listed_alerts_unless_they_are_many():
    assert listed_in(listed_text({3, 7})) == {3, 7}
    assert listed_text(range(1000)) == {}


@NO_NUMBERS
def test_a_word_among_the_hidden_alerts_that_is_no_hash_costs_only_itself(word):
    receiver_data = with_texts(b"", {"amfast.firing": f"3 {word} 7"})
    assert revealed(entry_at(1, signature("peer"), receiver_data)).firing == (3, 7)


# Debts


@pytest.mark.parametrize(("send_resolved", "owed"), [(True, "a"), (False, "")])
def test_recipients_who_alone_have_got_an_alert_are_due_its_resolution(send_resolved, owed):
    due = replace(decide(case_of("a", send_resolved=send_resolved)).due, reached=frozenset({"ann"}))
    record = settle(due.case.record, due, Outcome.REACHED_SOME).record
    assert settle(record, due, Outcome.LEFT_WITH_SOME).record.pending == hashes(owed)


def test_only_further_alerts_count_as_a_new_debt(nflog):
    for owed, additions in (("a", 1), ("a", 1), ("ab", 2), ("b", 2)):
        set_notes(nflog, KEY, undelivered=hashes(owed))
        assert nflog.backlogs_added == additions


def test_a_debt_lasts_until_a_day_after_the_next_flush_although_another_is_paid(nflog, clock):
    set_notes(nflog, KEY, pending=hashes("ab"), next_us=clock.monotonic_us() + 7 * DAY_S * 10**6)
    nflog.merge(entry_of_peer(clock, "", "b"))
    for days, owed in ((7.5, "a"), (1, "")):
        clock.pass_s(days * DAY_S)
        nflog.collect_garbage()
        assert nflog.record_of(KEY).pending == hashes(owed)


def test_pending_resolutions_of_a_group_that_is_no_longer_flushed_are_forgotten_after_a_day(nflog, clock):
    set_notes(nflog, KEY, pending={1, 2}, next_us=clock.monotonic_us() + 5_000_000)
    clock.pass_s(ABANDONED_US / 1e6 + 4)
    nflog.collect_garbage()
    assert nflog.record_of(KEY).pending == {1, 2}
    clock.pass_s(2)
    nflog.collect_garbage()
    assert len(list(nflog.records_with_notes())) == len(nflog._next_flush_us) == 0


def test_a_resolution_that_was_notified_while_the_node_was_away_is_no_longer_pending(nflog, clock):
    nflog.record(KEY, {1}, {2}, HOUR_NS)
    nflog.restore_rows([["{}:{}", "team", "webhook", 0, [1, 2, 3]]], clock.now_ns() - 1)
    assert nflog.record_of(KEY).pending == {3}


def test_pending_resolutions_are_read_as_they_were_written_and_one_bad_row_costs_that_row(nflog, clock):
    keys = [('{}:{team="ü"}'.encode(), "team", "webhook", index) for index in range(2)]
    for key in keys:
        set_notes(nflog, key, pending={1, 2**64 - 1})
    restarted = new_log(clock=clock)
    with pytest.raises(ValueError, match="no list of pending resolutions"):
        restarted.restore_rows([["x"], *nflog.rows()], clock.now_ns())
    assert [restarted.record_of(key).pending for key in keys] == [{1, 2**64 - 1}] * 2


# Recoveries


def write(nflog: NotificationLog, clock: SteppedClock, firing: str, resolved: str = "") -> None:
    clock.pass_s(10)
    nflog.record(KEY, hashes(firing), hashes(resolved), HOUR_NS)


def recover_a(nflog: NotificationLog, clock: SteppedClock) -> dict[int, int]:
    """Have a later message replace the resolution of an alert, and give when that was sent."""
    write(nflog, clock, "a")
    write(nflog, clock, "", "a")
    sent_ns = dict.fromkeys(hashes("a"), clock.now_ns())
    write(nflog, clock, "b")
    return sent_ns


@pytest.mark.parametrize(("hours", "is_known"), [(0, True), (0.25, True), (1, False), (-1, False)])
def test_a_recovery_is_known_for_as_long_as_prometheus_may_send_it_again(nflog, clock, hours, is_known):
    sent_ns = recover_a(nflog, clock)
    clock.skew_ns = int(hours * HOUR_NS)
    nflog.collect_garbage()
    assert nflog.record_of(KEY).recovered_ns(hashes("a")) == (sent_ns if is_known else {})


def test_a_recovery_is_forgotten_when_its_alert_is_sent_as_firing(nflog, clock):
    recover_a(nflog, clock)
    for firing in ("ab", "bc", "c"):
        write(nflog, clock, firing)
    assert nflog.record_of(KEY).recovered_ns(hashes("a")) == {}


def test_a_restart_tells_recoveries_from_the_debts_of_a_receiver_whose_name_is_a_number(nflog, clock):
    sent_ns = recover_a(nflog, clock)
    key_of_number = (b"{}:{}", "911", "webhook", 0)
    set_notes(nflog, key_of_number, pending=hashes("c"))
    restarted = new_log(clock=clock)
    restarted.restore_rows(list(nflog.rows()), clock.now_ns())
    assert restarted.record_of(KEY).recovered_ns(hashes("a")) == sent_ns
    pending = {key: record.pending for key, record in restarted.records_with_notes() if record.pending}
    assert pending == {key_of_number: hashes("c")}


# Heartbeats


@pytest.fixture
def heartbeat(nflog, clock):
    return HeartbeatEntry(nflog, clock, Expectation(name="watchdog"), "seen")


def test_the_time_of_a_heartbeat_is_kept_while_it_is_renewed_and_for_a_week_after(clock, heartbeat):
    heartbeat.write(42)
    for _ in range(3):
        clock.pass_s(6 * DAY_S)
        heartbeat.renew()
        assert heartbeat.read_ns() == 42
    clock.pass_s(8 * DAY_S)
    heartbeat.renew()
    assert heartbeat.read_ns() is None


def test_a_time_that_is_missing_or_fresh_is_not_gossiped_again(nflog, clock, heartbeat):
    records = []
    nflog.on_change = records.append
    heartbeat.renew()
    heartbeat.write(42)
    clock.pass_s(600)
    heartbeat.renew()
    assert len(records) == 1


@NO_NUMBERS
def test_a_time_of_a_heartbeat_that_cannot_be_read_is_unknown(nflog, heartbeat, word):
    heartbeat.write(42)
    (entry,) = nflog.all_entries()
    HEARTBEATS.put(nflog, subject_of(entry), {"time_ns": word}, HOUR_NS)
    assert heartbeat.read_ns() is None
