"""Routing, grouping and the timers of groups, on virtual time."""

import asyncio
from functools import partial

import pytest

from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.dispatch.route import build_routes
from amfast.model.notification import NotifyError
from amfast.runtime.slices import STEP_ITEMS
from tests.support.alert_side import Nobody, make_store, post, route_to
from tests.support.alerts import alert
from tests.support.group_rows import sorted_rows
from tests.support.virtual import START_NS, VirtualClock, run_virtual
from tests.unit.dispatch.dispatchers import SECOND_NS, Recorder, Sender, build, in_cluster, route


def _attrs(caplog: pytest.LogCaptureFixture) -> str:
    return str([vars(record).get("attrs") for record in caplog.records])


TREE = build_routes(
    route(
        "root", "",
        route("a", 'team="a"', route("", 'severity="page"', group_wait_ns=7), route("a2", "", group_by=())),
        route("b", 'team=~"b|c"', goes_on=True),
        route("c", 'team="c"', group_by_all=True, group_by=()),
        route("d", 'team="a"'),
        group_by=("job", "alertname"),
    )
)  # fmt: skip


@pytest.mark.parametrize(
    ("labels", "receivers"),
    [
        ({}, ["root"]),
        ({"team": "a", "severity": "page"}, ["a"]),
        ({"team": "a"}, ["a2"]),
        ({"team": "b"}, ["b"]),
        ({"team": "c"}, ["b", "c"]),
        ({"team": "x"}, ["root"]),
    ],
)
def test_an_alert_takes_the_deepest_match_and_goes_on_only_with_continue(
    labels: dict[str, str], receivers: list[str]
) -> None:
    assert [found.options.receiver for found in TREE.match(labels)] == receivers


def test_route_keys_and_ids_are_those_of_the_reference() -> None:
    assert [(r.key, r.id) for r in TREE.walk()][:4] == [
        ("{}", "{}"),
        ('{}/{team="a"}', '{}/{team="a"}/0'),
        ('{}/{team="a"}/{severity="page"}', '{}/{team="a"}/0/{severity="page"}/0'),
        ('{}/{team="a"}/{}', '{}/{team="a"}/0/{}/1'),
    ]


def test_children_inherit_what_they_do_not_say() -> None:
    _root, _a, page, a2, _b, c, _d = TREE.walk()
    assert (page.options.receiver, page.options.group_wait_ns) == ("a", 7)
    assert page.options.group_by == ("alertname", "job")
    assert a2.options.group_by == ()
    assert c.options.group_by_all
    assert page.options.repeat_interval_ns == 4 * 3600 * SECOND_NS


def test_first_flushes_are_on_time_and_later_ones_that_are_due_close_together_are_made_together() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        for team in "tuv":
            put(alert(team=team, i="1"))
            await clock.sleep(0.005)
        await clock.sleep(26)
        assert recorder.ended == [5, 5.005, 5.01, 25, 25.1, 25.1]
        assert recorder.times == [5, 5.005, 5.01, 25, 25.005, 25.01], "each decides for the time it was due"
        await dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize(("late_s", "seen_s"), [(0.05, 5), (0.5, 5.5)])
def test_a_flush_that_begins_a_little_late_decides_for_the_time_at_which_it_was_due(
    late_s: float, seen_s: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main(clock: VirtualClock) -> None:
        _, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        on_due = Group.on_due
        monkeypatch.setattr(Group, "on_due", lambda *due: clock.call_later(late_s, partial(on_due, *due)))
        await clock.sleep(6)
        assert (recorder.times, recorder.ended) == ([seen_s], [5 + late_s])

    run_virtual(main)


def test_a_group_is_flushed_after_its_wait_and_then_at_every_interval() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        await clock.sleep(3)
        put(alert(team="t", i="2", starts=-1000))  # joining never shortens the wait
        await clock.sleep(43)
        assert recorder.flushes == [
            (5, ["1", "2"], [False, False]),
            (25, ["1", "2"], [False, False]),
            (45, ["1", "2"], [False, False]),
        ]
        await dispatcher.stop()

    run_virtual(main)


def test_a_group_that_is_flushed_a_little_early_is_flushed_once() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        await clock.sleep(0.0005)
        put(alert(team="u", i="2"))
        await clock.sleep(30)
        assert recorder.times == [5, 5, 25, 25]
        await dispatcher.stop()

    run_virtual(main)


def test_every_flush_waits_for_its_turn_from_its_own_beginning() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, Sender)
        recorder.takes_s = 22
        put(alert(team="t", i="1"))
        await clock.sleep(80)
        assert recorder.times == [5, 25, 45, 65]
        recorder.takes_s, recorder.error = 0, NotifyError("refused", retry=False)
        await clock.sleep(40)
        assert [flush.began_us for flush in recorder.whole] == list(map(clock.us_at, recorder.times))
        await dispatcher.stop()

    run_virtual(main)


def test_a_group_founded_by_an_old_alert_is_flushed_at_once() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1", starts=-6))
        await clock.sleep(1)
        assert recorder.times == [0]
        await dispatcher.stop()

    run_virtual(main)


def test_groups_are_told_apart_by_their_labels() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        for i, team in enumerate("aab"):
            put(alert(team=team, i=str(i)))
        put(alert(i="none"))
        assert sorted(group.key for group in dispatcher._groups) == [
            '{}:{team="a"}', '{}:{team="b"}', "{}:{}",
        ]  # fmt: skip
        await clock.sleep(6)
        assert sorted(names for _, names, _ in recorder.flushes) == [["0", "1"], ["2"], ["none"]]
        await dispatcher.stop()

    run_virtual(main)


def test_groups_are_listed_by_their_labels_in_whatever_order_they_come() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, _, put = await build(clock)
        for teams in ("cab", "fde"):
            for team in teams:
                put(alert(team=team, i="1"))
            named = {id(group.rows): group.labels["team"] for group in dispatcher._groups}
            listed = [named[id(members)] for members in sorted_rows(dispatcher)]
            assert listed == sorted(named.values())
        await dispatcher.stop()

    run_virtual(main)


def test_a_large_group_is_looked_at_while_other_things_go_on(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        for number in range(5):
            put(*(alert(team="t", i=f"{number}/{n}") for n in range(STEP_ITEMS)))
        pauses: list[float] = []
        sleep = clock.sleep
        monkeypatch.setattr(clock, "sleep", lambda seconds: pauses.append(seconds) or sleep(seconds))
        await sleep(6)
        assert len(recorder.flushes[0][1]) == 5 * STEP_ITEMS
        assert pauses.count(0) >= 5
        await dispatcher.stop()

    run_virtual(main)


def test_a_few_large_groups_are_let_go_while_other_things_go_on(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, _, put = await build(clock)
        put(*(alert(team=f"{number % 10}", i=f"{number}") for number in range(2000)))
        pauses: list[float] = []
        sleep = clock.sleep
        monkeypatch.setattr(clock, "sleep", lambda seconds: pauses.append(seconds) or sleep(seconds))
        await dispatcher.stop()
        assert pauses.count(0) >= 3
        assert not sorted_rows(dispatcher)

    run_virtual(main)


def test_a_resolved_alert_is_notified_once_and_the_empty_group_goes() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1", ends=10))
        assert len(sorted_rows(dispatcher)) == 1
        await clock.sleep(100)
        assert recorder.flushes == [(5, ["1"], [False]), (25, ["1"], [True])]
        assert sorted_rows(dispatcher) == list(dispatcher._groups) == []
        put(alert(team="t", i="1", starts=100, ends=200))
        await clock.sleep(6)
        assert recorder.times[-1] == 105, "a new group waits again"
        await dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize("pipeline", [Recorder, Sender], ids=["in a stage", "in an attempt"])
def test_a_failure_keeps_the_resolved_alert_for_the_next_flush(pipeline: type[Recorder]) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, pipeline)
        put(alert(team="t", i="1", ends=10))
        await clock.sleep(6)
        recorder.error = NotifyError("receiver is down", retry=False)
        await clock.sleep(20)
        recorder.error = None
        await clock.sleep(60)
        assert recorder.flushes == [(5, ["1"], [False]), (25, ["1"], [True]), (45, ["1"], [True])]
        await dispatcher.stop()

    run_virtual(main)


def test_an_alert_that_fires_again_while_its_resolution_is_notified_stays() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        recorder.takes_s = 4
        put(alert(team="t", i="1", ends=1))
        await clock.sleep(6)
        put(alert(team="t", i="1", starts=6, ends=500))
        await clock.sleep(20)
        assert recorder.flushes == [(5, ["1"], [True]), (11, ["1"], [False])]
        await dispatcher.stop()

    run_virtual(main)


def test_a_flush_that_looks_again_sees_what_has_come_and_gone_meanwhile() -> None:
    async def main(clock: VirtualClock) -> None:
        _, recorder, put = await build(clock)
        recorder.takes_s, recorder.looks_again = 8, True
        put(alert(team="x", i="1"))
        put(alert(team="x", i="2"))
        await clock.sleep(10)
        put(alert(team="x", i="2", ends=10))
        put(alert(team="x", i="3", starts=10))
        await clock.sleep(5)
        assert recorder.flushes == [(5, ["1", "2"], [False, False])]
        assert recorder.renewed == [(13, ["1", "2", "3"], [False, True, False])]

    run_virtual(main)


def test_a_slow_flush_delays_the_next_which_then_starts_at_once() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        recorder.takes_s = 23
        put(alert(team="t", i="1"))
        await clock.sleep(6)
        assert recorder.times == [5]
        recorder.takes_s = 0
        await clock.sleep(60)
        assert recorder.times == [5, 28, 45, 65]
        await dispatcher.stop()

    run_virtual(main)


def test_an_attempt_that_hangs_delays_no_flush_and_is_made_anew_for_each() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, sender, put = await build(clock, Sender)
        sender.takes_s = 10_000
        put(alert(team="t", i="1"))
        await clock.sleep(66)
        assert sender.times == sender.attempt_times == [5, 25, 45, 65]
        await dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize(
    ("interval_s", "turn_s", "lasts_s"),
    [(1, 0, 10), (20, 0, 20), (20, 30, 50)],
    ids=["short", "first", "last"],
)
def test_the_deadline_of_a_flush_is_its_interval_but_ten_seconds_at_least_after_its_turn(
    interval_s: int, turn_s: int, lasts_s: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, group_interval_ns=interval_s * SECOND_NS)
        in_cluster(dispatcher, cluster_wait_s=lambda: float(turn_s))
        put(alert(team="t", i="1"))
        await clock.sleep(6)
        assert recorder.whole[0].deadline_us == clock.us_at(5 + lasts_s)
        await dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize(("interval_s", "lasts_s"), [(1, 10), (20, 20)])
@pytest.mark.parametrize("is_in_time", [True, False])
def test_later_flushes_cut_an_attempt_off_only_at_the_deadline_of_its_own(
    interval_s: int, lasts_s: int, is_in_time: bool
) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, sender, put = await build(clock, Sender, group_interval_ns=interval_s * SECOND_NS)
        sender.takes_s = lasts_s + (-0.1 if is_in_time else 0.1)
        put(alert(team="t", i="1"))
        await clock.sleep(5 + lasts_s + 1)
        assert sender.ended == ([5 + lasts_s - 0.1] if is_in_time else [])
        await dispatcher.stop()

    run_virtual(main)


def test_a_defect_in_one_flush_does_not_end_the_group(caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        recorder.error = ZeroDivisionError("oops")
        put(alert(team="t", i="1"))
        await clock.sleep(26)
        assert recorder.times == [5, 25]
        await dispatcher.stop()

    run_virtual(main)
    assert "ZeroDivisionError: oops" in _attrs(caplog)


@pytest.mark.parametrize("takes_s", [0.0, 1.0])
def test_a_defect_after_a_flush_does_not_end_the_group(
    takes_s: float, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    def forget(*_: object, **_more: object) -> None:
        raise ZeroDivisionError("oops")

    monkeypatch.setattr(Group, "conclude", forget)

    async def main(clock: VirtualClock) -> None:
        recorder = Recorder(clock)
        recorder.takes_s = takes_s
        root = build_routes(route("r", group_wait_ns=5 * SECOND_NS, group_interval_ns=20 * SECOND_NS))
        store = make_store(clock)
        dispatcher = route_to(store, root, {"r": recorder}, clock)
        await dispatcher.run()
        post(store, alert(team="t", i="1"))
        await clock.sleep(30)
        (group,) = dispatcher.groups()
        assert (group.flushed_us, group.is_flushing) == (clock.us_at(25), False)
        await dispatcher.stop()

    run_virtual(main)
    assert _attrs(caplog).count("ZeroDivisionError: oops") == 2


@pytest.mark.parametrize("pipeline", [Recorder, Sender], ids=["in a stage", "in an attempt"])
def test_a_flush_in_which_something_is_cancelled_by_itself_has_failed(
    pipeline: type[Recorder],
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, pipeline)
        recorder.error = asyncio.CancelledError()
        put(alert(team="t", i="1"))
        await clock.sleep(26)
        assert recorder.times == [5, 25]
        await dispatcher.stop()

    run_virtual(main)
    assert caplog.text.count("Flush failed") == 2
    assert "cancelled" in _attrs(caplog).lower()


def test_nothing_is_flushed_before_the_start_delay_is_over() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, not_before_us=clock.us_at(30))
        put(alert(team="t", i="1"))
        put(alert(team="u", i="2", starts=-100))
        await clock.sleep(31)
        assert recorder.times == [30, 30]
        await dispatcher.stop()

    run_virtual(main)


def test_a_start_delay_changes_when_a_group_is_flushed_first_but_not_its_phase() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, not_before_us=clock.us_at(12))
        put(alert(team="t", i="1"))
        await clock.sleep(50)
        assert recorder.times == [12, 25, 45]
        await dispatcher.stop()

    run_virtual(main)


def test_a_flush_that_came_due_before_the_start_is_made_at_once_and_then_keeps_the_phase_of_the_last_process() -> (
    None
):
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        (group,) = dispatcher._groups
        group.resume(clock.us_at(-47))
        group.start(clock.now_ns(), clock.monotonic_us())
        await clock.sleep(40)
        assert recorder.times == [0, 13, 33]
        await dispatcher.stop()

    run_virtual(main)


def test_a_timer_that_a_wrong_clock_saved_holds_a_group_up_no_longer_than_a_wait_lasts() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        (group,) = dispatcher._groups
        group.resume(clock.us_at(9000))
        group.start(clock.now_ns(), clock.monotonic_us())
        await clock.sleep(50)
        assert recorder.times == [20, 40]
        await dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize("pipeline", [Recorder, Sender], ids=["in a stage", "in an attempt"])
def test_an_unfinished_flush_is_made_again_by_the_next_process_in_the_same_phase(
    pipeline: type[Recorder],
) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, pipeline)
        recorder.takes_s = 8
        put(alert(team="t", i="1"))
        await clock.sleep(10)
        (group,) = dispatcher._groups
        assert group.next_due_us() == clock.us_at(5)
        await clock.sleep(5)
        assert group.next_due_us() == clock.us_at(25)
        await dispatcher.stop()

    run_virtual(main)


def test_a_group_that_collides_with_another_node_moves_to_another_phase() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        met: set[str] = {'{}:{team="t"}'}
        take_collision = partial(_taken_from, met)
        in_cluster(
            dispatcher,
            cluster_wait_s=lambda: 3.0,
            take_collision=take_collision,
            collided_us=lambda: -(10**12),
        )
        put(alert(team="t", i="1"))
        await clock.sleep(6)
        assert met == set(), "what a group of the same name did before is forgotten"
        met.add('{}:{team="t"}')
        await clock.sleep(65)
        assert recorder.times == [5, 28, 48, 68]
        await dispatcher.stop()

    run_virtual(main)


def test_groups_in_phase_with_one_that_has_collided_move_with_it() -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock)
        collided_us = [0]
        in_cluster(dispatcher, cluster_wait_s=lambda: 3.0, collided_us=lambda: collided_us[0])
        put(alert(team="a", i="1"), alert(team="b", i="1"))
        await clock.sleep(8)
        put(alert(team="c", i="1"))
        await clock.sleep(1)
        collided_us[0] = clock.us_at(8.2)  # as its peer wait ends three seconds after a flush
        await clock.sleep(80)
        times: dict[str, list[float]] = {"a": [], "b": [], "c": []}
        for flush in recorder.whole:
            times[flush.group_labels["team"]].append((flush.now_ns - START_NS) / 1e9)
        assert times["a"] == times["b"] == [5, 28, 48, 68, 88]
        assert times["c"] == [8, 28, 48, 68, 88]
        await dispatcher.stop()

    run_virtual(main)


def _taken_from(keys: set[str], key: str) -> bool:
    if key not in keys:
        return False
    keys.remove(key)
    return True


@pytest.mark.parametrize("pipeline", [Recorder, Sender], ids=["in a stage", "in an attempt"])
def test_stopping_cancels_what_is_being_sent(pipeline: type[Recorder]) -> None:
    async def main(clock: VirtualClock) -> None:
        dispatcher, recorder, put = await build(clock, pipeline)
        recorder.takes_s = 15
        put(alert(team="t", i="1"))
        await clock.sleep(6)
        await dispatcher.halt(drain=recorder.drain)
        await dispatcher.stop()
        await clock.sleep(100)
        assert (recorder.times, recorder.ended) == ([5], [])
        assert len(asyncio.all_tasks()) == 1

    run_virtual(main)


def test_a_flush_carries_the_intervals_of_its_route_which_children_do_not_inherit_and_labels_which_they_do() -> (
    None
):
    flushes: dict[str, Flush] = {}

    class Noting(Nobody):
        has_receivers = True

        async def __call__(self, flush: Flush) -> None:
            flushes[flush.receiver] = flush
            flush.group.mark_muted(flush.mute_time_intervals, flush.alerts)

    async def scenario(clock: VirtualClock) -> None:
        deep = route("deep", 'deep="1"', labels=(("tier", "2"), ("a", "b")))
        middle = route("middle", 'middle="1"', deep, mute_time_intervals=("m",), active_time_intervals=("n",),
                       labels=(("tier", "1"), ("team", "x")))  # fmt: skip
        root = build_routes(route("root", "", middle))
        store = make_store(clock)
        dispatcher = route_to(store, root, dict.fromkeys(("root", "middle", "deep"), Noting()), clock)
        await dispatcher.run()
        post(store, alert(middle="1"))
        post(store, alert(middle="1", deep="1"))
        await clock.sleep(31)
        assert {group.route.options.receiver: group.rows.muted_by for group in dispatcher._groups} == {
            "middle": ("m",),
            "deep": (),
        }
        await dispatcher.stop()

    run_virtual(scenario)
    middle, deep = flushes["middle"], flushes["deep"]
    assert (middle.mute_time_intervals, middle.active_time_intervals) == (("m",), ("n",))
    assert (deep.mute_time_intervals, deep.active_time_intervals) == ((), ())
    assert (middle.route_labels, deep.route_labels) == (
        {"team": "x", "tier": "1"},
        {"a": "b", "team": "x", "tier": "2"},
    )


def test_nobody_looks_at_the_alerts_of_a_receiver_without_integrations(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def scenario(clock: VirtualClock) -> None:
        store = make_store(clock)
        root = build_routes(route("nobody", labels=(("state", "{{ .Status }}"),)))
        dispatcher = route_to(store, root, {}, clock)
        await dispatcher.run()
        post(store, alert(i="1", ends=5))
        await clock.sleep(31)
        assert not dispatcher._groups, "what had ended is forgotten"
        await dispatcher.stop()

    run_virtual(scenario)
    assert caplog.records == []


@pytest.mark.parametrize(("goes_on", "hours"), [(True, ["day", "night"]), (False, ["day"])])
def test_the_hours_of_a_twin_route_count_only_if_alerts_can_reach_it(goes_on: bool, hours: list[str]) -> None:
    day = route("page", "team=db", goes_on=goes_on, active_time_intervals=("day",))
    night = route("page", "team=db", active_time_intervals=("night",))
    root = build_routes(route("page", "", day, night, group_by=("host",)))
    assert list(root.children[0].all_hours) == [((name,), (), ("host",)) for name in hours]
