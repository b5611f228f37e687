"""The alerts of a flush beside their plain twin: a snapshot stays as it was taken, whatever happens meanwhile."""

import json
import random
from copy import replace

import pytest

from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import ALL_MARKS, SILENCE_ANCHOR, TARGET_ANCHOR
from amfast._ext.messages.message import json_labels, json_text
from amfast.model.alert import Alert, make_alert
from amfast.model.labels import make_labels
from amfast.model.timestamp import NS, ZERO, Time
from tests.models.flush_alerts import PlainAlerts, encode_json
from tests.support.alerts import alert, at
from tests.support.flush_alerts import OneGroup, flushed_alerts
from tests.support.seed import SEED
from tests.support.virtual import START_NS

TEXTS = (
    "",
    "x",
    "y" * 3000,
    "<&>",
    'say "hi"\\',
    "\x00\x1f\x7f\b\f\n\r\t",
    "é\u2028\u2029\u202a😀",
    "http://h/?a=1&b=2",
)
NAMES = ("a", "alertname", "instance", "job", "é", "z")


def any_time(rng: random.Random) -> Time:
    ns = rng.choice((0, 1, 120_000_000, 999_999_999, 100, rng.randrange(NS)))
    seconds = rng.choice(
        (-60_000_000_000, -1, 0, 1_000_000_000, 200_000_000_000, rng.randrange(3_000_000_000))
    )
    return Time(seconds * NS + ns, 60 * rng.choice((0, 0, 60, -60, 330, -570, rng.randrange(-1400, 1400))))


def any_alert(rng: random.Random, number: int) -> Alert:
    starts = any_time(rng)
    return Alert(
        labels=make_labels(
            {name: rng.choice(TEXTS[1:]) for name in NAMES if rng.random() < 0.5} | {"n": str(number)}
        ),
        annotations=make_labels({name: rng.choice(TEXTS) for name in NAMES if rng.random() < 0.5}),
        starts_at=starts,
        ends_at=ZERO
        if starts.ns < START_NS and rng.random() < 0.3
        else Time(starts.ns + rng.randrange(1, 4 * 10**18), starts.offset_s),
        updated_at=ZERO,
        generator_url=rng.choice(("", "http://h/graph?a=1&b=%3C")),
    )


def plain(group: OneGroup, now_ns: int) -> PlainAlerts:
    """The members as values."""
    alerts = (make_alert(*stored.fields(), stored.ends_at_ns > now_ns) for stored in group.rows.stored())
    return PlainAlerts(tuple(alerts), now_ns)


@pytest.mark.parametrize("count", [0, 1, 2, 3, 40])
def test_a_snapshot_has_what_the_plain_twin_has(count: int) -> None:
    rng = random.Random(SEED)
    for _ in range(30):
        group = OneGroup(rng.getrandbits(64))
        for number in range(count):
            group.post(any_alert(rng, number), now_ns=START_NS + number)
        now_ns = rng.choice((0, START_NS, START_NS + count, 9 * 10**18))
        native = group.snapshot(now_ns).alerts()
        twin = plain(group, now_ns)
        places = sorted(rng.sample(range(count), rng.randint(0, count)))
        revived = frozenset(twin.hashes[::2])
        for mine, right in (
            (native.as_firing(revived), twin.as_firing(revived)),
            (
                native.without(places).as_firing(revived).still_firing(),
                twin.without(places).as_firing(revived).still_firing(),
            ),
            (native, twin),
            (native.without(places), twin.without(places)),
            (native.first(count // 2), twin.first(count // 2)),
            (native.still_firing(), twin.still_firing()),
            (native.only_resolved(), twin.only_resolved()),
            (native.still_firing().first(5).without([0]), twin.still_firing().first(5).without([0])),
        ):
            assert len(mine) == len(right), SEED
            assert tuple(mine) == right.alerts, SEED
            assert mine.ends_ns(-1) == right.ends_ns(-1), SEED
            assert (mine.hashes, mine.firing, mine.resolved) == (
                right.hashes,
                right.firing,
                right.resolved,
            ), SEED
            by_name = rng.random() < 0.5
            actual, expected = mine.json(by_name=by_name), right.json(by_name=by_name)
            taken = b""
            while not actual.advance(rng.choice((1, 1000))):
                taken += actual.take()
            assert taken + actual.take() == expected.take(), SEED
            assert actual.common_labels == expected.common_labels, SEED
            assert actual.common_annotations == expected.common_annotations, SEED
            assert mine.common() == right.common(), SEED
            positions = rng.sample(range(len(right)), len(right) // 2)
            assert tuple(mine.at(positions)) == right.at(positions).alerts, SEED
            for position in positions:
                assert mine.made_at(position, lambda *parts: parts) == right.made_at(
                    position, lambda *parts: parts
                ), SEED
            for name in {"missing", *(name for one in right for name in one.labels)}:
                assert list(mine.values_of(name)) == list(right.values_of(name)), SEED


def test_the_restored_alerts_are_those_from_disk_that_were_last_received_before_a_time() -> None:
    before = OneGroup()
    for number in range(6):
        before.post(alert(i=str(number), ends=9000), now_ns=START_NS + number)
    group = before.begin_anew(START_NS + 100)
    group.post(alert(i="1", ends=9000), now_ns=START_NS - 10**18)
    alerts = group.snapshot().alerts()
    also = {one_hash for one, one_hash in zip(alerts, alerts.hashes, strict=True) if one.labels["i"] == "2"}
    positions = [restored[0] for restored in alerts.restored(START_NS + 4, also)]
    assert {alerts.labels_at(position)["i"] for position in positions} == {"0", "3"}


def test_what_alerts_have_in_common_an_absent_annotation_is_as_good_as_an_empty_one() -> None:
    alerts = (
        alert(i="1", annotations={"a": "", "b": "1", "c": ""}),
        alert(i="2", annotations={"b": "1", "c": "2"}),
    )
    actual = flushed_alerts(*alerts).json()
    assert actual.advance(1 << 20)
    assert json.loads(actual.common_annotations) == {"a": "", "b": "1"}
    assert json.loads(actual.common_labels) == {}


def test_a_snapshot_stays_as_it_was_when_its_alerts_are_posted_anew_or_forgotten() -> None:
    before = alert(i="1", ends=100, annotations={"summary": "before"})
    group = OneGroup()
    group.post(before)
    seen = group.snapshot().alerts()
    group.post(alert(i="1", ends=0, annotations={"summary": "after"}))
    group.rows.close()
    group.table.collect(START_NS + 1000 * NS, 0, 1 << 20)
    group.table.sweep(0, 1 << 20)
    for number in range(50):  # where the texts were, if nobody held them, are others by now
        group.table.watch(SILENCE_ANCHOR, {("other", str(number))}, set())
    (one,) = seen
    assert (one.labels, one.annotations, one.ends_at) == (before.labels, before.annotations, ZERO)
    actual = seen.json()
    assert actual.advance(1)
    (written,) = json.loads(b"[" + actual.take() + b"]")
    assert (written["status"], written["annotations"]) == ("firing", {"summary": "before"})


def test_texts_are_given_back_when_no_snapshot_holds_them_any_more() -> None:
    group = OneGroup()
    group.post(alert(i="1", ends=100, annotations={"summary": "before"}))
    seen = group.snapshot().alerts()
    group.rows.close()
    group.table.collect(START_NS + 1000 * NS, 0, 1 << 20)
    group.table.sweep(0, 1 << 20)
    assert len(group.table.pool) == 2
    del seen
    assert len(group.table.pool) == 0


def test_only_alerts_with_a_mark_are_asked_about() -> None:
    group = OneGroup()
    group.post(*(alert(i=str(n), team="a" if n % 2 else "b") for n in range(6)))
    group.table.watch(SILENCE_ANCHOR, {("team", "a")}, set())
    seen = group.snapshot(with_texts=False).alerts()
    assert [place for place, _ in seen.marked(0, 6, SILENCE_ANCHOR)] == [1, 3, 5]
    assert [place for place, _ in seen.marked(2, 3, SILENCE_ANCHOR)] == [3]
    assert seen.marked(0, 6, TARGET_ANCHOR) == []
    every = seen.marked(0, 6, ALL_MARKS)
    assert [seen.labels_at(place) for place, _ in every] == [
        {"i": str(n), "team": "a" if n % 2 else "b"} for n in range(6)
    ]
    keys = [one.key for one in group.rows.stored()]
    assert [key for _, key in every] == keys
    assert len(set(keys)) == 6
    some = seen.without([1, 2])
    assert [(place, some.labels_at(place)["i"]) for place, _ in some.marked(0, 6, SILENCE_ANCHOR)] == [
        (1, "3"),
        (3, "5"),
    ]


def test_a_snapshot_gives_no_alerts_before_all_are_read_and_no_more_than_was_asked_for() -> None:
    group = OneGroup()
    group.post(alert(i="1"), alert(i="2"))
    while not group.rows.sort(10):
        pass
    snapshot = Snapshot(group.rows, START_NS, make_alert)
    assert not snapshot.read(1, with_texts=False)
    with pytest.raises(ValueError, match="not all alerts"):
        snapshot.alerts()
    assert snapshot.read(1, with_texts=False)
    for ask in (list, lambda it: it.firing, lambda it: it.json(), lambda it: it.restored(0, ())):
        with pytest.raises(ValueError, match="no texts"):
            ask(snapshot.alerts())


def test_a_group_forgets_what_had_ended_unless_it_was_posted_anew_since() -> None:
    group = OneGroup()
    fires, ended, again, anew = (alert(i=str(i), ends=ends) for i, ends in enumerate((50, 5, 5, 5)))
    group.post(fires, ended, again, anew)
    snapshot = group.snapshot(at(10).ns)
    group.post(alert(i="2", starts=9, ends=50))
    group.post(alert(i="3", starts=6, ends=7))
    group.post(alert(i="00", ends=5))
    assert snapshot.forget_resolved() == 1
    assert [one.labels["i"] for one in group.snapshot(at(10).ns).alerts()] == ["0", "00", "2", "3"]


@pytest.mark.parametrize("has_read_texts", [True, False])
def test_a_snapshot_keeps_its_alerts_in_the_table_until_it_is_dropped(has_read_texts: bool) -> None:
    group = OneGroup()
    group.post(alert(i="ended", ends=5), alert(i="fires", ends=5000))
    while not group.rows.sort(10):
        pass
    snapshot = Snapshot(group.rows, at(1).ns, make_alert)
    if has_read_texts:
        assert snapshot.read(10, with_texts=True)
    else:
        snapshot.read_states(with_texts=True)
    assert group.snapshot(at(10).ns).forget_resolved() == 1
    group.table.collect(at(3600).ns, 0, 1000)
    group.table.sweep(0, 1000)
    group.post(alert(i="new", ends=5000))
    assert group.table.held == 3
    assert [one.labels["i"] for one in snapshot.alerts()] == ["ended", "fires"]
    del snapshot
    assert group.table.held == 2


def test_the_hash_of_an_alert_that_goes_on_firing_stays_one_object_while_others_come_and_go() -> None:
    rng, group = random.Random(SEED), OneGroup()
    known: tuple[int, ...] = ()
    for now in range(10, 200, 10):
        group.post(*(alert(i=str(rng.random()), ends=now + rng.randrange(-5, 50)) for _ in range(20)))
        snapshot, twin = group.snapshot(at(now).ns), plain(group, at(now).ns)
        before, known = known, snapshot.share_hashes(known)
        alerts = snapshot.alerts()
        assert (alerts.hashes, known) == (twin.hashes, twin.firing)
        assert set(map(id, before)) <= set(map(id, alerts.hashes))
        assert set(map(id, alerts.without([0]).firing + alerts.resolved)) <= set(map(id, alerts.hashes))
        snapshot.forget_resolved()


def test_hashes_that_are_not_the_groups_own_change_nothing() -> None:
    group = OneGroup()
    group.post(*(alert(i=str(i), ends=50) for i in range(5)))
    hashes = plain(group, START_NS).hashes
    for known in (hashes[::-1], (7, *hashes), hashes * 2):
        assert group.snapshot(START_NS).share_hashes(known) == hashes


@pytest.mark.parametrize("text", TEXTS)
def test_a_text_is_safe_in_html(text: str) -> None:
    assert json_text(text) == encode_json(text)
    assert json_labels({"b": text, text: "a"}) == encode_json({"b": text, text: "a"})


def test_a_text_that_is_none_is_refused() -> None:
    with pytest.raises(UnicodeEncodeError):
        json_text("\ud800")


@pytest.mark.parametrize(
    ("change", "reads_the_same"),
    [
        ({}, True),
        ({"ends_at": at(900)}, True),
        ({"ends_at": at(-1)}, False),
        ({"starts_at": at(-120)}, False),
        ({"annotations": {"value": "2"}}, False),
        ({"annotations": {}}, False),
        ({"generator_url": "http://other/"}, False),
        ({"labels": {"host": "b"}}, False),
    ],
)
def test_two_snapshots_are_alike_unless_a_message_would_show_the_change(change, reads_the_same):
    posted = replace(
        alert(host="a", starts=-60, ends=600, annotations={"value": "1"}), generator_url="http://one/"
    )
    group = OneGroup()
    group.post(posted)
    earlier = group.snapshot()
    before = earlier.alerts()
    group.post(replace(posted, **change))
    assert group.snapshot().alerts().reads_as(before) == reads_the_same
    later = Snapshot(group.rows, START_NS, make_alert)
    assert later.read_like(earlier) == reads_the_same
    assert later.read(1000, True)
    del earlier, before
    assert list(later.alerts()) == list(group.snapshot().alerts())


def test_a_snapshot_does_not_share_the_state_of_an_alert_that_has_run_out_since():
    group = OneGroup()
    group.post(alert(host="a", ends=60))
    earlier = group.snapshot()
    hashes = earlier.alerts().hashes
    later = Snapshot(group.rows, at(61).ns, make_alert)
    assert not later.read_like(earlier)
    assert later.read(1000, True)
    assert (earlier.alerts().resolved, later.alerts().resolved) == ((), hashes)
    assert later.alerts().hashes is hashes
