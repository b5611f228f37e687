"""Members that compare their records end up like one node that has received everything."""

import json
import random

import msgpack
import pytest
import xxhash

from amfast._ext.sharing.copies import RECORDS_MAX
from amfast._ext.sharing.records import MessageError, pack, unpack
from amfast._ext.sharing.saved import restore
from amfast.model.timestamp import NS
from tests.support.sharing import TIMEOUT_S, WEEK_S, Member, Timeline, exchange


@pytest.fixture
def time():
    return Timeline()


@pytest.fixture
def pair(time):
    return Member(time), Member(time, boot_s=1e6)


def decoded(records):
    unpacker = msgpack.Unpacker()
    unpacker.feed(records)
    return list(unpacker)


def key_of(name):
    number = xxhash.xxh64_intdigest(f'"alertname":"{name}"'.encode())
    return number - (number >> 63 << 64)


def record(name, text=None):
    """Return a record as another program would write it, of an alert that fires."""
    fields = [key_of(name), 0, 1_800_000_000, 0, 0, 1_800_000_600, 0, 0, 200, -1, 0, 0, 1]
    return msgpack.packb([*fields, text or json.dumps({"labels": {"alertname": name}})])


def merge(member, records):
    return member.copies.merge(records, member.monotonic_us(), *member.times())


def test_a_copy_has_everything_that_was_posted(time, pair):
    one, other = pair
    notes = {"summary": 'a "b"\n\u2028<ü>', "empty": ""}
    posted = time.alert(ends=60.5, annotations=notes, generatorURL="http://p/g?a=1&b")
    one.post(posted | {"startsAt": "2027-01-15T09:00:00.000000001+02:00"})
    other.pull(one)
    assert [stored.fields() for stored in other.store] == [stored.fields() for stored in one.store]
    assert other.reports.digest == one.reports.digest == key_of("a")


def test_records_are_msgpack_with_ages_and_keys_by_xxhash(time, pair):
    pair[0].post(time.alert(starts=0, ends=60))
    time.now_s = 2
    ((*fields, _content),) = decoded(pair[0].records())
    assert fields == [key_of("a"), 0, 1_800_000_000, 0, 0, 1_800_000_060, 0, 0, 2_000_000, -1, 0, 0]


@pytest.mark.parametrize(
    "number", [0, 127, 128, 256, 65_536, 2**32, 2**63 - 1, -1, -33, -129, -32_769, -(2**63)]
)
def test_heads_are_read_and_written_as_the_msgpack_library_does(number):
    assert unpack(msgpack.packb([number]) + b"rest") == ([number], b"rest")
    assert msgpack.unpackb(pack([number])) == [number]


def test_nothing_is_fetched_or_announced_for_what_all_members_are_sent(time, pair):
    for time.now_s in range(0, 600, 60):
        for member in pair:
            member.post(time.alert(starts=0, ends=time.now_s + 240), time.alert("timeout"))
            assert member.due() == b""
        exchange(*pair)
    assert [(one.fetched, one.copies.taken, one.reports.logged) for one in pair] == [(0, 0, 2)] * 2


def test_a_repeat_is_asked_for_in_the_last_quarter_and_needs_no_text(time, pair):
    one, other = pair
    one.post(time.alert(starts=0, ends=240))
    other.pull(one)
    time.now_s = 120
    one.post(time.alert(starts=0, ends=360))
    time.now_s = 172
    assert other.due() == b""
    time.now_s = 181
    assert merge(other, one.copies.later_than(other.due(), *one.times())) == b""
    assert other.firing() == {"a": 360}


def test_a_repeat_that_comes_after_the_question_is_announced(time, pair):
    one, other = pair
    one.post(time.alert())
    other.pull(one)
    time.now_s = 0.8 * TIMEOUT_S
    assert one.copies.later_than(other.due(), *one.times()) == b""
    one.reports.has_news = False
    one.post(time.alert())
    assert one.reports.has_news


def test_changed_annotations_come_with_the_next_repeat(time, pair):
    one, other = pair
    for time.now_s in (0, 60):
        one.post(time.alert(starts=0, ends=time.now_s + 240, annotations={"value": str(time.now_s)}))
        other.pull(one)
    assert [stored.fields()[1] for stored in other.store] == [{"value": "60"}]


@pytest.mark.parametrize("wrong_s", [0, -3600, 3600])
@pytest.mark.parametrize("is_collected", [False, True])
@pytest.mark.parametrize("knew_it", [False, True])
def test_an_old_copy_does_not_revive_a_resolved_alert(time, wrong_s, is_collected, knew_it):
    old, new = Member(time, wrong_s=wrong_s), Member(time, boot_s=5)
    old.post(time.alert(starts=-7200, ends=WEEK_S))
    if knew_it:
        new.pull(old)
    time.now_s = 10
    new.post(time.alert(starts=-7200, ends=10))
    time.now_s = 5 * 86_400 if knew_it else 7200
    if is_collected:
        new.collect()
        new.due()
    exchange(new, old)
    assert new.firing() == old.firing() == {}


@pytest.mark.parametrize("is_repeated", [False, True])
def test_a_node_with_a_slow_clock_keeps_a_resolution_that_comes_back_with_a_later_end(time, is_repeated):
    resolver, cut_off, slow = Member(time), Member(time, boot_s=5), Member(time, wrong_s=-90)
    resolver.post(time.alert(starts=-200, ends=WEEK_S))
    exchange(resolver, cut_off, slow)
    time.now_s = 10
    resolver.post(time.alert(starts=-200, ends=-110))
    exchange(resolver, slow)
    if is_repeated:
        time.now_s = 30
        resolver.post(time.alert(starts=-200, ends=-110))
    resolver.collect()
    time.now_s = 40
    cut_off.pull(resolver)
    slow.pull(cut_off)
    assert slow.firing() == {}


def test_an_alert_that_a_peer_has_removed_stays_resolved_when_the_clock_is_set_back(time):
    resolver, fast = Member(time), Member(time, wrong_s=100)
    resolver.post(time.alert(starts=-200, ends=WEEK_S))
    fast.pull(resolver)
    time.now_s = 10
    resolver.post(time.alert(starts=-200, ends=-110))
    resolver.collect()
    fast.pull(resolver)
    fast.wrong_s = 0
    fast.store.table.clock_set(-100 * NS, 0, 100)
    exchange(resolver, fast)
    assert resolver.firing() == fast.firing() == {}


def test_an_old_copy_does_not_extend_an_alert_that_fires_again(time, pair):
    old, new = pair
    old.post(time.alert(starts=0, ends=WEEK_S))
    time.now_s = 10
    new.post(time.alert(starts=0, ends=10))
    time.now_s = 20
    new.post(time.alert(starts=20, ends=260))
    exchange(new, old)
    assert new.firing() == old.firing() == {"a": 260}


def test_a_resolution_is_forgotten_once_no_copy_can_be_left(time, pair):
    member = pair[0]
    member.post(time.alert(starts=0, ends=WEEK_S), time.alert("expires", starts=0, ends=1))
    time.now_s = 10
    member.post(time.alert(starts=0, ends=10))
    member.collect()
    counts = []
    for time.now_s in (WEEK_S, WEEK_S + 7200):
        member.due()
        counts.append(member.reports.remembered)
    assert counts == [1, 0]


def test_an_alert_without_an_end_lasts_as_long_whatever_the_clocks_show(time):
    one, other = Member(time, wrong_s=-1000), Member(time, wrong_s=1000)
    one.post(time.alert())
    time.now_s = 100
    other.pull(one)
    assert other.firing() == {"a": 1000 + TIMEOUT_S}


def test_a_slow_answer_does_not_make_an_old_resolution_win(time, pair):
    one, other = pair
    one.post(time.alert(starts=-10, ends=0))
    time.now_s = 1
    other.post(time.alert(starts=-10, ends=240))
    other.pull(one, back_s=8)
    assert other.firing() == {"a": 240}


@pytest.mark.parametrize(("there_s", "back_s"), [(0.05, 0), (0, 0.05), (0.05, 0.01)])
@pytest.mark.parametrize("fires_again", [False, True])
def test_reports_that_are_closer_than_a_request_takes_keep_their_order(
    time, pair, there_s, back_s, fires_again
):
    one, other = pair
    one.post(time.alert(starts=-10, ends=240))
    time.now_s += 0.001
    other.post(time.alert(starts=-10, ends=0))
    if fires_again:
        one.pull(other)
        time.now_s += 0.001
        one.post(time.alert(starts=-10, ends=240))
    exchange(*pair, there_s=there_s, back_s=back_s)
    assert one.firing() == other.firing() == ({"a": 240} if fires_again else {})


@pytest.mark.parametrize("seed", range(10))
def test_members_agree_with_one_node_that_gets_the_reports_of_senders_that_disagree(time, seed):
    rng = random.Random(seed)
    members, alone = [Member(time, boot_s=rng.randrange(10**6)) for _ in range(3)], Member(time)
    for _ in range(100):
        time.now_s += rng.choice((1, 30, 200))
        ends = rng.choice((None, time.now_s, time.now_s + 240, time.now_s + 3600))
        alert = time.alert(rng.choice("ab"), starts=0, ends=ends)
        for member in (alone, rng.choice(members)):
            member.post(alert)
        exchange(*members)
        if rng.random() < 0.2:
            rng.choice(members).collect()
        assert [member.firing() for member in members] == [alone.firing()] * 3


# Alerts from disk


def restarted(time, saved, wrong_s=0):
    member = Member(time, wrong_s=wrong_s)
    member.restore(*saved)
    return member


def resolved_alone(time, one, other, *, is_collected):
    """Let both members have an alert for a week, and only the second its resolution at 1000 s."""
    one.post(time.alert(starts=0, ends=WEEK_S))
    other.pull(one)
    time.now_s = 1000
    other.post(time.alert(starts=0, ends=1000))
    if is_collected:
        other.collect()


@pytest.mark.parametrize("wrong_s", [0, -60, 900])
@pytest.mark.parametrize("is_collected", [False, True])
def test_a_saved_resolution_ends_an_old_copy(time, pair, is_collected, wrong_s):
    one, other = pair
    resolved_alone(time, one, other, is_collected=is_collected)
    saved = other.save()
    time.now_s = 3 * 86_400
    other = restarted(time, saved, wrong_s)
    exchange(other, one)
    assert one.firing() == other.firing() == {}


@pytest.mark.parametrize("is_repeated", [False, True])
def test_an_old_copy_does_not_extend_an_alert_that_fired_again_before_a_restart(time, pair, is_repeated):
    one, other = pair
    resolved_alone(time, one, other, is_collected=False)
    time.now_s = 1010
    other.post(time.alert(starts=1010, ends=2000))
    other = restarted(time, other.save())
    if is_repeated:
        other.post(time.alert(starts=1010, ends=2000))
    exchange(other, one)
    assert one.firing() == other.firing() == {"a": 2000}


def test_a_saved_resolution_leaves_what_was_posted_after_it(time, pair):
    one, other = pair
    resolved_alone(time, one, other, is_collected=True)
    saved = other.save()
    time.now_s = 1010
    one.post(time.alert(starts=1010, ends=WEEK_S + 1))
    time.now_s = 5000
    other = restarted(time, saved)
    exchange(other, one)
    assert one.firing() == other.firing() == {"a": WEEK_S + 1}


@pytest.mark.parametrize(("starts", "is_forgotten"), [(0, False), (1010, False), (1010, True)])
def test_a_machine_that_goes_back_to_a_snapshot_with_its_clock_resolves_nothing_that_fires_again(
    time, pair, starts, is_forgotten
):
    one, other = pair
    resolved_alone(time, one, other, is_collected=True)
    one.pull(other)
    saved = other.save()
    time.now_s = 1010
    one = Member(time) if is_forgotten else one
    one.post(time.alert(starts=starts, ends=WEEK_S))
    time.now_s = 86_400
    other = restarted(time, saved, wrong_s=1005 - time.now_s)
    exchange(other, one)
    assert one.firing() == other.firing() == {"a": WEEK_S}


def test_a_saved_resolution_is_forgotten_when_it_would_have_been_without_the_restart(time, pair):
    resolved_alone(time, *pair, is_collected=True)
    saved, counts = pair[1].save(), []
    for time.now_s in (WEEK_S, WEEK_S + 7200):
        counts.append(restarted(time, saved).reports.remembered)
    assert counts == [1, 0]


@pytest.mark.parametrize("data", [b"\x01", b"\xc1", b"\x01\x01\xff\x01", b"\x01\x00\x01\x01"])
def test_saved_resolutions_that_make_no_sense_are_refused(pair, data):
    with pytest.raises(MessageError):
        restore(pair[0].reports, data, *pair[0].times())


def test_an_old_folder_does_not_revive_an_alert_that_was_posted_for_a_week(time, pair):
    one, other = pair
    one.post(time.alert(starts=0, ends=WEEK_S))
    other.pull(one)
    saved = other.save()
    time.now_s = 10
    one.post(time.alert(starts=0, ends=10))
    one.collect()
    time.now_s = 3 * 86_400
    other = restarted(time, saved)
    assert other.firing() == {"a": WEEK_S}
    exchange(one, other)
    assert one.firing() == other.firing() == {}


def test_alerts_from_disk_go_to_the_members_that_lack_them_and_keep_their_saved_ends(time, pair):
    pair[0].post(time.alert(starts=0, ends=240), time.alert("over", starts=0, ends=50))
    saved = pair[0].save()
    time.now_s = 100
    old, running = restarted(time, saved), pair[1]
    exchange(running, old)
    assert (old.firing(), running.firing()) == ({"a": 340, "over": 150}, {"a": 240})


@pytest.mark.parametrize(("running_s", "firing"), [(99, {"a": 340, "over": 150}), (100, {"a": 240})])
def test_restored_alerts_lose_their_lease_if_a_member_ran_meanwhile(time, pair, running_s, firing):
    pair[0].post(time.alert(starts=0, ends=240), time.alert("over", starts=0, ends=50))
    saved = pair[0].save()
    time.now_s = 100
    old = restarted(time, saved)
    old.copies.end_leases(0, 100, running_s, *old.times())
    assert old.firing() == firing


# Limits and checks


def test_copies_count_against_the_limit_of_their_alertname(time):
    one, other = Member(time), Member(time, limit=2)
    one.post(*({"labels": {"alertname": "a", "n": str(n)}} for n in range(5)))
    other.pull(one)
    assert len(other.store) == 2


@pytest.mark.parametrize(
    "text",
    [
        '{"labels":{"alertname":"b"},"generatorURL":"no url"}',
        '{"labels":{"alertname":"b"},"annotations":{"":"x"}}',
        '{"labels":{}}',
        '{"labels":',
    ],
)
def test_a_copy_that_could_not_be_posted_is_counted_and_keeps_no_other_out(pair, text):
    member = pair[0]
    merge(member, record("a") + record("b", text) + record("c"))
    assert (set(member.firing()), member.copies.invalid) == ({"a", "c"}, 1)


def test_a_copy_whose_labels_are_not_those_of_its_key_is_not_stored(pair):
    merge(pair[0], record("a", '{"labels":{"alertname":"b"}}'))
    assert (len(pair[0].store), pair[0].store.table.held) == (0, 0)


def test_an_alert_that_is_too_large_is_counted_and_left_out(time, pair):
    member = pair[0]
    member.post(time.alert("large", annotations={"text": "x" * 2000}), time.alert("small"))
    keys = msgpack.packb(key_of("large")) + msgpack.packb(key_of("small"))
    left, records = member.copies.texts(keys, 1 << 20, 1000, *member.times())
    assert (left, [one[0] for one in decoded(records)], member.copies.oversize) == (0, [key_of("small")], 1)


@pytest.mark.parametrize(
    "records", [record("a")[:-1], record("a")[:9], b"\x90", record("a") * (RECORDS_MAX + 1)], ids=len
)
def test_broken_records_are_refused(pair, records):
    with pytest.raises(MessageError):
        merge(pair[0], records)
    pair[0].post({"labels": {"alertname": "posted"}})
    assert set(pair[0].firing()) == {"posted"}
