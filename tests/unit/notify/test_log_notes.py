"""What the notification log keeps beside the last message of each group, and for how long."""

from copy import replace
from functools import partial

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.config.extra import Expectation
from amfast.dispatch.flush import finished
from amfast.notify.decision.rules import Fate, decide, settle
from amfast.notify.log.formats import key_of_hand_over, revealed
from amfast.notify.log.heartbeat_log import HeartbeatEntry
from amfast.notify.log.receiver_data import listed_in, listed_text, with_texts
from amfast.notify.log.writer import is_later, signature
from tests.support.cases import case_of, set_notes
from tests.support.deliveries import KEY, Team, hashes, team_with
from tests.support.flushes import HOUR_NS
from tests.support.states import marshalled

DAY_S = 86_400
NO_NUMBERS = pytest.mark.parametrize("word", ["soon", "9" * 5000], ids=["text", "too long"])


@pytest.fixture
def team():
    with team_with() as team:
        yield team


def entry_at(stamp_ns: int, signed: bytes, receiver_data: bytes = b"") -> EntryFields:
    return EntryFields(*KEY, stamp_ns, (), (), receiver_data, signed, 0)


# Writers


def test_a_node_knows_its_own_entries_from_those_of_peers(team):
    assert not team.nflog.is_of_peer(entry_at(1, signature("here")))
    assert team.nflog.is_of_peer(entry_at(1, signature("there")))
    assert team.nflog.is_of_peer(entry_at(1, b""))


def test_outside_a_cluster_no_entry_is_signed_even_if_the_clock_goes_back(team):
    nflog = team.new_log()
    nflog.record(KEY, [1], [], HOUR_NS)
    team.clock.skew_ns = -HOUR_NS
    nflog.record(KEY, [2], [], HOUR_NS)
    assert nflog.peek(KEY).unknown == b""


def test_the_later_stamp_wins_and_the_true_times_decide_only_between_equal_stamps():
    of_fast_clock = entry_at(100, signature("fast"))
    first, second = entry_at(101, signature("a", 10)), entry_at(101, signature("b", 20))
    for earlier, later in ((of_fast_clock, first), (first, second)):
        assert is_later(later, earlier)
        assert not is_later(earlier, later)


def test_an_expired_entry_that_is_written_anew_at_any_step_of_the_collection_stays(team):
    for steps in range(12):
        nflog = team.new_log()
        nflog.record(KEY, [1], [], 0)
        nflog.collect_garbage()
        team.pass_s(7200)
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
def test_recipients_who_alone_have_got_an_alert_are_owed_its_resolution(send_resolved, owed):
    due = replace(decide(case_of("a", send_resolved=send_resolved)).due, reached=frozenset({"ann"}))
    record = settle(due.case.record, due, Fate.REACHED_SOME).record
    assert settle(record, due, Fate.LEFT_WITH_SOME).record.pending == hashes(owed)


def test_only_further_alerts_count_as_a_new_debt(team):
    for owed, additions in (("a", 1), ("a", 1), ("ab", 2), ("b", 2)):
        set_notes(team.nflog, KEY, owed=hashes(owed))
        assert team.nflog.debts_added == additions


def test_a_debt_lasts_until_a_day_after_the_next_flush_although_another_is_paid(team):
    set_notes(team.nflog, KEY, pending=hashes("ab"), next_us=team.clock.us_at(7 * DAY_S))
    team.hear_from_peer("", "b")
    for days, owed in ((7.5, "a"), (1, "")):
        team.pass_s(days * DAY_S)
        team.nflog.collect_garbage()
        assert team.nflog.record_of(KEY).pending == hashes(owed)


@pytest.mark.parametrize(
    ("since_the_stop", "unannounced", "pending"),
    [("nothing", "a", "c"), ("a message", "", ""), ("new episodes", "", "")],
)
def test_a_group_takes_over_what_a_stopped_node_owed_unless_that_is_outdated_or_silenced(
    team, since_the_stop, unannounced, pending
):
    team.deliver("d")
    team.pass_s(10)
    stopped = team.new_log("stopped")
    set_notes(stopped, KEY, owed=hashes("ab"))
    set_notes(stopped, KEY, pending=hashes("c"))
    stopped.hand_over()
    team.nflog.merge(marshalled(stopped))
    team.pass_s(10)
    if since_the_stop == "a message":
        team.hear_from_peer("d")
    elif since_the_stop == "new episodes":
        team.began_s = team.clock.elapsed_s
    team.context.outbox.inheritance.take_debts(KEY, *team.flush("-a d", silenced="b c"))
    assert team.nflog.record_of(KEY).owed == hashes(unannounced)
    assert team.nflog.record_of(KEY).pending == hashes(pending)


@NO_NUMBERS
def test_the_first_flush_sends_what_was_handed_over_beside_a_word_that_is_no_hash(team, word):
    (owed,) = hashes("a")
    team.pass_s(10)
    team.nflog.record(
        key_of_hand_over(KEY), (), (), HOUR_NS, with_texts(b"", {"unannounced": f"{word} {owed}"})
    )
    team.run(finished(partial(team.pipeline, *team.flush("-a", number=1))))
    assert team.pager.messages == ["a", "-a"]


# Recoveries


def recover_a(team: Team) -> dict[int, int]:
    """Have a later message replace the resolution of an alert, and give when that was sent."""
    team.deliver("a")
    team.deliver("-a")
    sent_ns = dict.fromkeys(hashes("a"), team.clock.now_ns())
    team.deliver("b")
    return sent_ns


@pytest.mark.parametrize(("hours", "is_known"), [(0, True), (0.25, True), (1, False), (-1, False)])
def test_a_recovery_is_known_for_as_long_as_prometheus_may_send_it_again(team, hours, is_known):
    sent_ns = recover_a(team)
    team.clock.skew_ns = int(hours * HOUR_NS)
    team.nflog.collect_garbage()
    assert team.nflog.record_of(KEY).recovered_ns(hashes("a")) == (sent_ns if is_known else {})


def test_a_recovery_is_forgotten_when_its_alert_is_sent_as_firing(team):
    recover_a(team)
    for alerts in ("a b", "b c", "b c"):
        team.deliver(alerts)
    assert team.nflog.record_of(KEY).recovered_ns(hashes("a")) == {}


def test_a_restart_tells_recoveries_from_the_debts_of_a_receiver_whose_name_is_a_number(team):
    sent_ns = recover_a(team)
    key_of_number = (b"{}:{}", "911", "webhook", 0)
    set_notes(team.nflog, key_of_number, pending=hashes("c"))
    restarted = team.new_log()
    restarted.restore_rows(list(team.nflog.rows()), team.clock.now_ns())
    assert restarted.record_of(KEY).recovered_ns(hashes("a")) == sent_ns
    pending = {key: record.pending for key, record in restarted.records_with_notes() if record.pending}
    assert pending == {key_of_number: hashes("c")}


# Heartbeats


@pytest.fixture
def heartbeat(team):
    return HeartbeatEntry(team.nflog, team.clock, Expectation(name="watchdog"), "seen")


def test_the_time_of_a_heartbeat_is_kept_while_it_is_renewed_and_for_a_week_after(team, heartbeat):
    heartbeat.write(42)
    for _ in range(3):
        team.pass_s(6 * DAY_S)
        heartbeat.renew()
        assert heartbeat.read_ns() == 42
    team.pass_s(8 * DAY_S)
    heartbeat.renew()
    assert heartbeat.read_ns() is None


def test_a_time_that_is_missing_or_fresh_is_not_gossiped_again(team, heartbeat):
    records = []
    team.nflog.on_change = records.append
    heartbeat.renew()
    heartbeat.write(42)
    team.pass_s(600)
    heartbeat.renew()
    assert len(records) == 1


@NO_NUMBERS
def test_a_time_of_a_heartbeat_that_cannot_be_read_is_unknown(team, heartbeat, word):
    heartbeat.write(42)
    (entry,) = team.nflog.entries()
    team.nflog.record(entry[:4], entry.firing, (), HOUR_NS, with_texts(b"", {"at": word}))
    assert heartbeat.read_ns() is None
