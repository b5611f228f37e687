"""What people do to a recurring silence. Virtual time begins on Friday, 2027-01-15, at 08:00 UTC."""

from collections.abc import Callable, Iterator
from copy import replace

import pytest

from amfast.model.silence import ORIGIN, REPEAT, UNTIL, MatcherSpec, Silence
from amfast.model.timestamp import NS, Time, format_ms
from amfast.notify.reading.other_time import as_of
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.runtime.slices import completed
from tests.support.nodes import Nodes
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.oncall.recurring_members import DAY_S, Member, meet, run_apart
from tests.unit.oncall.recurring_requests import (
    CONFIG,
    PUT_OFF,
    RESTORE,
    RUNS_NOW,
    Json,
    coming,
    move_next,
    other_cluster,
    post,
    wish,
)


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    with Nodes(CONFIG) as nodes:
        yield nodes


def listed(nodes: Nodes) -> list[tuple[str, list[str]]]:
    """The ID of each recurring silence, and the days of January on which its next windows begin."""
    recurring_silences = nodes.request("GET", "/series")[1]
    return [
        (recurring["id"], [window["startsAt"][8:10] for window in recurring["windows"]])
        for recurring in recurring_silences
    ]


@pytest.mark.parametrize("after_s", [0, 16])
def test_expiring_the_next_window_even_twice_ends_the_recurring_silence_but_not_the_running_window(
    nodes: Nodes, after_s: int
) -> None:
    recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
    running, pending = coming(nodes)
    for _ in range(2):
        nodes.pass_s(after_s)
        assert nodes.request("DELETE", f"/silence/{pending['id']}")[1]["runningID"] == running["id"]
    nodes.pass_s(20)
    assert [window["endsAt"] for window in coming(nodes)] == [running["endsAt"]]
    nodes.request("DELETE", f"/silence/{recurring_id}")
    assert coming(nodes) == []


def test_posting_an_expired_next_window_again_continues_its_recurring_silence(nodes: Nodes) -> None:
    post(nodes, wish())
    before, pending = listed(nodes), coming(nodes)[1]
    nodes.request("DELETE", f"/silence/{pending['id']}")
    post(nodes, pending | {"id": ""})
    nodes.pass_s(20)
    assert listed(nodes) == before


@pytest.mark.parametrize("after_s", [0, 100])
def test_its_id_ends_the_whole_recurring_silence_and_the_answer_says_so(nodes: Nodes, after_s: int) -> None:
    recurring_id = post(nodes, wish())
    nodes.pass_s(after_s)
    answer = nodes.request("DELETE", f"/silence/{recurring_id}")
    assert answer == (200, {"seriesID": recurring_id, "message": "the series has ended"})
    assert coming(nodes) == []
    nodes.pass_s(20)
    assert coming(nodes) == listed(nodes) == []


def test_the_ids_of_windows_that_are_no_longer_stored_name_their_recurring_silence() -> None:
    async def main(clock: VirtualClock) -> None:
        member = Member(clock)
        member.plan()
        await run_apart(clock, 2, member)
        first, second = (silence.id for silence in member.silences.list())
        for _ in range(9):
            await run_apart(clock, 24, member)
            member.silences.collect_garbage()
        assert member.silences.find(first) is member.silences.find(second) is None
        edits = RecurringEdits(member.silences, member.recurring_silences, clock)
        assert completed(edits.search(first)) == completed(edits.search(second)) == first
        assert completed(edits.search(second[:-4] + "0000")) is None

    run_virtual(main)


EDITS: dict[str, Callable[[Json], Json]] = {
    "no annotations": lambda window: window | {"annotations": {}},
    "forged annotations": lambda window: window | {"annotations": {ORIGIN: "x", "amfast_series": "y"}},
    "other matchers": lambda window: window | {"matchers": RESTORE},
    "other matchers without annotations": lambda window: window | {"matchers": RESTORE, "annotations": {}},
    "an earlier start": lambda window: window | {"startsAt": "2027-01-15T06:00:00Z"},
    "another schedule": lambda window: window | wish("sun 07:00-08:01 UTC"),
    "a copy": lambda window: window | {"id": None},
}


@pytest.mark.parametrize("position", [0, 1])
@pytest.mark.parametrize("edit", EDITS)
def test_an_edit_leaves_one_recurring_silence_with_its_id(nodes: Nodes, edit: str, position: int) -> None:
    recurring_id = post(nodes, wish())
    nodes.pass_s(5)
    window = coming(nodes)[position]
    post(nodes, EDITS[edit](window))
    nodes.pass_s(20)
    assert [listed_id for listed_id, _ in listed(nodes)] == [recurring_id]
    assert [silence["status"]["state"] for silence in coming(nodes)].count("pending") == 1
    nodes.request("DELETE", f"/silence/{window['id']}")
    nodes.pass_s(20)
    assert coming(nodes) == []


def test_other_matchers_for_the_running_window_keep_what_was_done_to_the_next(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, coming(nodes)[1] | {"comment": "edited"})
    nodes.request("POST", "/series/skip", {"id": recurring_id})
    post(nodes, coming(nodes)[0] | {"matchers": RESTORE})
    assert listed(nodes) == [(recurring_id, ["15", "17", "18"])]
    assert [(window["matchers"][0]["value"], window["comment"]) for window in coming(nodes)] == [
        ("restore", ""),
        ("restore", "edited"),
    ]


@pytest.mark.parametrize("undone", ["finish", "end"])
def test_an_extended_window_that_an_undo_restores_stays_in_its_recurring_silence(
    nodes: Nodes, undone: str
) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, coming(nodes)[0] | {"endsAt": "2027-01-15T09:00:00Z"})
    extended = coming(nodes)[0]
    if undone == "finish":
        nodes.request("POST", "/series/finish", {"id": recurring_id})
    else:
        nodes.request("DELETE", f"/silence/{recurring_id}")
    nodes.pass_s(5)
    post(nodes, extended if undone == "finish" else extended | {"id": None})
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]
    assert min(window["endsAt"] for window in coming(nodes)) == extended["endsAt"]
    nodes.request("DELETE", f"/silence/{recurring_id}")
    assert coming(nodes) == []


def test_extending_a_window_that_has_ended_to_the_end_of_the_next_mutes_now(nodes: Nodes) -> None:
    post(nodes, wish())
    first, second = coming(nodes)
    nodes.pass_s(100)
    extended_id = post(nodes, first | {"endsAt": second["endsAt"]})
    assert nodes.request("GET", f"/silence/{extended_id}")[1]["status"]["state"] == "active"


@pytest.mark.parametrize(("is_skipped", "days"), [(False, ["16", "17"]), (True, ["17", "18"])])
def test_a_window_that_has_ended_and_is_extended_runs_in_its_recurring_silence_again(
    nodes: Nodes, is_skipped: bool, days: list[str]
) -> None:
    recurring_id = post(nodes, wish())
    first = coming(nodes)[0]
    nodes.pass_s(100)
    if is_skipped:
        nodes.request("POST", "/series/skip", {"id": recurring_id})
        post(nodes, coming(nodes)[0] | {"annotations": {UNTIL: "2027-12-31"}})
    post(nodes, first | {"endsAt": "2027-01-15T09:00:00Z"})
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["15", *days])]
    assert nodes.request("POST", "/series/finish", {"id": recurring_id})[0] == 200
    nodes.pass_s(20)
    assert [window["startsAt"][8:10] for window in coming(nodes)] == days[:1]


def test_extending_an_ended_window_with_a_client_that_knows_no_annotations_gives_an_ordinary_silence(
    nodes: Nodes,
) -> None:
    recurring_id = post(nodes, wish())
    first = coming(nodes)[0]
    nodes.pass_s(100)
    extended_id = post(nodes, first | {"endsAt": "2027-01-15T09:00:00Z", "annotations": {}})
    assert "annotations" not in nodes.request("GET", f"/silence/{extended_id}")[1]
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize("dropped", [{}, {"id": None}])
def test_an_import_restores_one_recurring_silence_however_often_it_is_run(order: int, dropped: Json) -> None:
    with Nodes(CONFIG) as source:
        recurring_id = post(source, wish())
        exported = coming(source)
    with Nodes(CONFIG) as nodes:
        for window in exported[::order] * 2:
            post(nodes, window | dropped)
        nodes.pass_s(20)
        assert [listed_id for listed_id, _ in listed(nodes)] == [recurring_id]
        assert {window["endsAt"] for window in coming(nodes)} == {window["endsAt"] for window in exported}
        assert len(coming(nodes)) == 2


def test_an_import_brings_an_ended_recurring_silence_back_once(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    exported = coming(nodes)
    nodes.request("DELETE", f"/silence/{recurring_id}")
    for window in exported:
        post(nodes, window)
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]


def test_the_undo_of_a_skip_gives_a_moved_window_its_day_again(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish("daily 02:00-04:00 UTC"))
    post(nodes, coming(nodes)[0] | {"startsAt": "2027-01-16T03:00:00Z", "endsAt": "2027-01-16T05:00:00Z"})
    (moved,) = coming(nodes)
    nodes.request("POST", "/series/skip", {"id": recurring_id})
    nodes.pass_s(2)
    post(nodes, moved)
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]


@pytest.mark.parametrize("order", [1, -1])
def test_an_import_of_an_ended_recurring_silence_keeps_what_was_skipped(nodes: Nodes, order: int) -> None:
    recurring_id = post(nodes, wish())
    for _ in range(2):
        nodes.request("POST", "/series/skip", {"id": recurring_id})
    exported = coming(nodes)
    nodes.request("DELETE", f"/silence/{recurring_id}")
    for window in exported[::order] * 2:
        post(nodes, window)
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["15", "18", "19"])]


def test_a_recurring_silence_that_has_run_out_can_be_planned_again_with_a_later_last_day(
    nodes: Nodes,
) -> None:
    recurring_id = post(nodes, wish(until="2027-01-15"))
    nodes.pass_s(100)
    post(nodes, wish() | {"id": recurring_id})
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]


def test_a_recurring_silence_can_be_prolonged_during_its_last_window(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish(until="2027-01-15"))
    times = {"startsAt": "2027-01-16T07:00:00Z", "endsAt": "2027-01-16T08:01:00Z"}
    post(
        nodes,
        coming(nodes)[0]
        | times
        | {"id": None, "annotations": wish()["annotations"] | {ORIGIN: recurring_id}},
    )
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]


def test_a_copy_with_other_matchers_is_a_recurring_silence_of_its_own(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    (copy_id, _) = (post(nodes, window | {"id": None, "matchers": RESTORE}) for window in coming(nodes))
    nodes.request("DELETE", f"/silence/{recurring_id}")
    assert listed(nodes) == [(copy_id, ["15", "16", "17"])]


def test_a_window_is_finished_or_skipped_and_the_recurring_silence_goes_on_at_all_nodes() -> None:
    with Nodes(CONFIG, 2) as nodes:
        recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
        nodes.pass_s(5)
        _, finished = nodes.request("POST", "/series/finish", {"id": recurring_id}, node=1)
        _, skipped = nodes.request("POST", "/series/skip", {"id": recurring_id}, node=1)
        assert finished["next"] == skipped["window"]
        assert skipped["next"]["startsAt"] == "2027-01-17T07:00:00.000Z"
        nodes.pass_s(20)
        assert listed(nodes) == [(recurring_id, ["17", "18", "19"])]
        assert nodes.request("POST", "/series/finish", {"id": recurring_id})[0] == 400


def test_an_end_in_a_moment_keeps_the_recurring_silence(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, coming(nodes)[0] | {"endsAt": format_ms(Time(nodes.nodes[0].now_ns() + NS // 2))})
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]


def test_skipping_the_last_window_leaves_the_running_one(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish(until="2027-01-16"))
    assert "next" not in nodes.request("POST", "/series/skip", {"id": recurring_id})[1]
    nodes.pass_s(20)
    assert [window["id"] for window in coming(nodes)] == [recurring_id]
    assert nodes.request("POST", "/series/skip", {"id": recurring_id})[0] == 400


@pytest.mark.parametrize(("body", "status"), [({"id": "x"}, 404), ({}, 422), ({"id": 1}, 400), ([], 400)])
def test_a_request_that_names_no_recurring_silence_is_refused(
    nodes: Nodes, body: object, status: int
) -> None:
    assert nodes.request("POST", "/series/skip", body)[0] == status


def _strip(member: Member) -> None:
    member.silences.set(replace(member.having("pending")[0], annotations={}))


def _change_matchers(member: Member) -> None:
    member.silences.set(replace(member.having("pending")[0], matcher_sets=((MatcherSpec(0, "a", "b"),),)))


def _extend_ended(member: Member) -> None:
    member.silences.set(replace(member.having("expired")[-1], ends_at_ns=member.clock.now_ns() + 600 * NS))


@pytest.mark.parametrize("edit", [_strip, _change_matchers, _extend_ended])
def test_an_edit_at_a_member_that_guards_nothing_leaves_one_recurring_silence(
    edit: Callable[[Member], None],
) -> None:
    async def main(clock: VirtualClock) -> None:
        node, peer, unguarded = Member(clock), Member(clock), Member(clock)
        node.plan()
        recurring_id = node.having("pending")[0].id
        await run_apart(clock, 27, node)
        meet(node, peer)
        unguarded.silences.merge(marshalled(node.silences))
        edit(unguarded)
        for member in node, peer:
            member.silences.merge(marshalled(unguarded.silences))
        await run_apart(clock, 24 * 8, node, peer)
        assert [recurring.id for recurring in completed(node.recurring_silences.planned(1))] == [recurring_id]
        assert len(node.having("pending")) == 1
        assert node.having("pending") == peer.having("pending")

    run_virtual(main)


def test_a_window_that_outlives_its_recurring_silence_does_not_bring_it_back_by_an_import(
    nodes: Nodes,
) -> None:
    post(nodes, wish("daily 07:00-09:00 UTC"))
    nodes.expire(coming(nodes)[1]["id"])
    nodes.pass_s(20)
    (exported,) = coming(nodes)
    assert exported["annotations"][UNTIL] == "2027-01-15"


def test_a_pattern_that_is_copied_at_such_a_member_does_not_end_with_its_original() -> None:
    async def main(clock: VirtualClock) -> None:
        member = Member(clock)
        member.plan()
        await run_apart(clock, 3, member)
        original = member.having("pending")[0]
        copy_id = member.silences.set(replace(original, id="", matcher_sets=((MatcherSpec(0, "a", "b"),),)))
        await run_apart(clock, 1, member)
        for _ in range(2):
            RecurringEdits(member.silences, member.recurring_silences, clock).end(original.origin)
        assert [recurring.id for recurring in completed(member.recurring_silences.planned(1))] == [copy_id]

    run_virtual(main)


@pytest.mark.parametrize(
    ("repeat", "until", "status"),
    [
        ("daily 00:00-24:00 UTC", "2099-12-31", 400),
        ("daily 00:00-23:59 UTC", "2099-12-31", 400),
        ("mon-wed 12:00-12:00 UTC", "2099-12-31", 400),
        ("1,2,last 00:00-24:00 UTC", "2099-12-31", 400),
        ("sat,sun,day 15 00:00-24:00 UTC", "2099-12-31", 400),
        ("fri 18:00-mon 06:00 UTC", "2099-12-31", 400),
        ("daily 00:00-24:00 UTC", "2027-01-16", 200),
        ("daily 00:00-23:00 UTC", "2199-12-31", 200),
        ("sat,sun 00:00-24:00 UTC", "2099-12-31", 200),
    ],
)
def test_windows_without_a_gap_count_as_one_silence(repeat: str, until: str, status: int) -> None:
    with Nodes(CONFIG, extra="silences: {max_duration: 2d}") as nodes:
        answer = nodes.request("POST", "/silences", wish(repeat, until))
        assert (answer[0], "max_duration" in answer[1]) == (status, status == 400)


def test_a_recurring_silence_that_breaks_a_new_rule_may_be_shortened_and_skipped_but_not_prolonged(
    nodes: Nodes,
) -> None:
    recurring_id = post(nodes, wish("daily 00:00-24:00 UTC"))
    nodes.extra = "silences: {max_duration: 2d}"
    nodes.reload()
    for until, status in ("2027-07-30", 400), ("2027-05-30", 200):
        assert (
            nodes.request("POST", "/silences", coming(nodes)[1] | {"annotations": {UNTIL: until}})[0]
            == status
        )
    for action in "skip", "finish":
        assert nodes.request("POST", f"/series/{action}", {"id": recurring_id})[0] == 200


def test_a_forecast_knows_the_later_windows_before_the_successor_is_made() -> None:
    now_ns = 1_800_000_000 * NS
    running = Silence("a", (), now_ns - NS, now_ns + 60 * NS, 0, "", "", wish()["annotations"])
    (window,) = as_of([running], now_ns + 3 * DAY_S * NS, now_ns)
    assert window.ends_at_ns == running.ends_at_ns + 3 * DAY_S * NS


@pytest.mark.parametrize("is_first", [True, False])
def test_a_window_that_is_begun_early_and_finished_does_not_come_again(nodes: Nodes, is_first: bool) -> None:
    recurring_id = post(nodes, wish("fri 09:00-10:00 UTC" if is_first else RUNS_NOW))
    nodes.pass_s(100)
    move_next(nodes, "15T08:01", "15T10:00")
    nodes.pass_s(5)
    nodes.request("POST", "/series/finish", {"id": recurring_id})
    nodes.pass_s(20)
    assert listed(nodes)[0][1][0] == ("22" if is_first else "17")


@pytest.mark.parametrize(("skips", "days"), [(0, ["18", "26", "02"]), (1, ["25", "02", "09"])])
def test_a_window_that_is_moved_earlier_leaves_its_day(nodes: Nodes, skips: int, days: list[str]) -> None:
    recurring_id = post(nodes, wish("tue 02:00-04:00 UTC"))
    for _ in range(skips):
        nodes.request("POST", "/series/skip", {"id": recurring_id})
    for day in "17", days[0]:
        move_next(nodes, f"{day}T02:00", f"{day}T04:00")
    post(nodes, coming(nodes)[0] | {"matchers": RESTORE, "annotations": {}})
    assert listed(nodes) == [(recurring_id, days)]
    nodes.request("POST", "/series/skip", {"id": recurring_id})
    assert listed(nodes)[0][1][:2] == days[1:]


@pytest.mark.parametrize("repeat", [RUNS_NOW, "daily 09:00-10:00 UTC"], ids=["running", "pending"])
def test_a_window_that_is_moved_past_later_ones_leaves_them_as_they_are(nodes: Nodes, repeat: str) -> None:
    recurring_id = post(nodes, wish(repeat))
    times = {"startsAt": "2027-01-17T12:00:00Z", "endsAt": "2027-01-17T13:00:00Z"}
    moved_id = post(nodes, coming(nodes)[0] | times)
    nodes.pass_s(20)
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]
    moved = next(silence for silence in coming(nodes) if silence["id"] == moved_id)
    assert (moved["startsAt"], list(moved["annotations"])) == (
        "2027-01-17T12:00:00.000Z",
        ["amfast_moved_from"],
    )


def test_a_skip_that_is_undone_loses_no_window(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish("tue 02:00-04:00 UTC"))
    nodes.request("POST", "/series/skip", {"id": recurring_id})
    move_next(nodes, "19T02:00", "19T04:00")
    assert listed(nodes) == [(recurring_id, ["19", "26", "02"])]


@pytest.mark.parametrize("until", ["2027-01-15", "2027-06-30"])
@pytest.mark.parametrize("other", [{}, {"comment": "another"}])
def test_adding_a_recurring_silence_again_prolongs_it_and_never_shortens_it(
    nodes: Nodes, until: str, other: Json
) -> None:
    recurring_id = post(nodes, wish(until=until))
    for last_day in "2027-12-31", "2027-02-01":
        assert post(nodes, wish("Every day 7:00-8:01 utc", last_day) | other) == recurring_id
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]
    assert [window["annotations"][UNTIL] for window in coming(nodes)] == ["2027-12-31"] * 2


@pytest.mark.parametrize("until", ["2027-06-30", "2027-12-31"])
def test_adding_a_recurring_silence_again_does_not_bring_a_finished_window_back(
    nodes: Nodes, until: str
) -> None:
    recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
    nodes.request("POST", "/series/finish", {"id": recurring_id})
    nodes.pass_s(5)
    assert post(nodes, wish("daily 07:00-09:00 UTC", until)) == recurring_id
    assert listed(nodes) == [(recurring_id, ["16", "17", "18"])]


def test_a_last_day_before_the_next_window_takes_that_window_away(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, coming(nodes)[1] | {"annotations": {UNTIL: "2027-01-15"}})
    assert [window["id"] for window in coming(nodes)] == [recurring_id]


def test_a_recurring_silence_is_found_by_the_id_of_a_window(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, wish("tue 02:00-04:00 UTC"))
    window_id = coming(nodes)[1]["id"]
    (recurring,) = nodes.request("GET", f"/series?id={window_id}")[1]
    assert (recurring["id"], recurring["foundBy"]) == (recurring_id, window_id)
    assert nodes.request("GET", "/series?id=x")[1] == []


def spans(nodes: Nodes) -> list[str]:
    """The running and the pending windows, each as its state, its day of January and its end."""
    return [
        f"{window['status']['state']} {window['startsAt'][8:10]} to {window['endsAt'][11:16]}"
        for window in coming(nodes)
    ]


@pytest.mark.parametrize("by_recurring_id", [False, True])
@pytest.mark.parametrize(
    ("actions", "repeat", "expected"),
    [
        ([], "daily 07:30-10:00 UTC", ["active 15 to 09:00", "pending 16 to 10:00"]),
        ([], "daily 08:30-10:00 UTC", ["active 15 to 09:00", "pending 16 to 10:00"]),
        ([], "daily 22:00-23:00 UTC", ["active 15 to 09:00", "pending 15 to 23:00"]),
        (["finish"], "daily 07:30-10:00 UTC", ["pending 16 to 10:00"]),
        (["finish"], "daily 08:30-10:00 UTC", ["pending 16 to 10:00"]),
        (["finish", "skip"], "daily 07:30-10:00 UTC", ["pending 17 to 10:00"]),
        (["finish", "skip", "skip"], "daily 05:00-06:00 UTC", ["pending 18 to 06:00"]),
        (["finish", "skip", "skip"], "daily 22:00-23:00 UTC", ["pending 15 to 23:00"]),
    ],
)
def test_another_schedule_begins_no_mute_and_brings_no_finished_or_skipped_window_back(
    nodes: Nodes, actions: list[str], repeat: str, expected: list[str], by_recurring_id: bool
) -> None:
    recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
    for action in actions:
        nodes.request("POST", f"/series/{action}", {"id": recurring_id})
    nodes.pass_s(5)
    for schedule in "daily 07:45-11:00 UTC", repeat, repeat:
        if by_recurring_id or schedule != coming(nodes)[-1]["annotations"][REPEAT]:
            post(nodes, wish(schedule) | {"id": recurring_id if by_recurring_id else coming(nodes)[-1]["id"]})
        nodes.pass_s(20)
    assert spans(nodes) == expected
    assert [listed_id for listed_id, _ in listed(nodes)] == [recurring_id]


def test_another_schedule_for_the_last_window_begins_after_it(nodes: Nodes) -> None:
    post(nodes, wish("daily 07:00-09:00 UTC", "2027-01-15"))
    nodes.pass_s(120)
    post(nodes, coming(nodes)[0] | wish("daily 08:01-10:00 UTC"))
    nodes.pass_s(20)
    assert spans(nodes) == ["active 15 to 09:00", "pending 16 to 10:00"]


def test_another_schedule_of_which_only_a_running_window_is_left_is_refused(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish("tue 02:00-04:00 UTC"))
    status, answer = nodes.request("POST", "/silences", wish(until="2027-01-15") | {"id": recurring_id})
    assert (status, "no window is left" in answer) == (400, True)
    assert spans(nodes) == ["pending 19 to 04:00"]


DB1 = {"name": "instance", "value": "db1", "isRegex": False}
CHANGES_TO_NEXT: dict[str, Callable[[Nodes], object]] = {
    "skipped": lambda nodes: nodes.request("POST", "/series/skip", {"id": coming(nodes)[-1]["id"]}),
    "moved": lambda nodes: move_next(nodes, "16T12:00", "16T13:00"),
    "rescheduled": lambda nodes: post(nodes, wish("sun 03:00-04:00 UTC") | {"id": coming(nodes)[-1]["id"]}),
    "narrowed": lambda nodes: post(nodes, coming(nodes)[-1] | {"matchers": [*wish()["matchers"], DB1]}),
    "commented": lambda nodes: post(nodes, coming(nodes)[-1] | {"comment": "edited"}),
    "made the last": lambda nodes: post(nodes, coming(nodes)[-1] | {"annotations": {UNTIL: "2027-01-16"}}),
}


def plan_and_change_next(nodes: Nodes, change: str) -> str:
    recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
    nodes.pass_s(5)
    CHANGES_TO_NEXT[change](nodes)
    nodes.pass_s(5)
    return recurring_id


def future(nodes: Nodes) -> list[object]:
    """Each recurring silence with its times after today, and what the silences that begin after today mute and say."""
    times = [
        (
            recurring["id"],
            [window for window in recurring["windows"] if window["startsAt"] > "2027-01-16"][:3],
        )
        for recurring in nodes.request("GET", "/series?windows=5")[1]
    ]
    later = [silence for silence in coming(nodes) if silence["startsAt"] > "2027-01-16"]
    return [*times, *((silence["matchers"], silence["comment"]) for silence in later)]


@pytest.mark.parametrize("start", ["07:00", "08:00"])
@pytest.mark.parametrize("change", CHANGES_TO_NEXT)
def test_a_start_in_the_past_changes_neither_the_running_window_nor_the_next(
    nodes: Nodes, change: str, start: str
) -> None:
    nodes.pass_s(5)
    recurring_id = plan_and_change_next(nodes, change)
    before = future(nodes)
    assert post(nodes, coming(nodes)[0] | {"startsAt": f"2027-01-15T{start}:00Z"}) == recurring_id
    nodes.pass_s(20)
    assert future(nodes) == before


@pytest.mark.parametrize("change", CHANGES_TO_NEXT)
def test_putting_off_the_running_window_keeps_what_was_done_to_the_next(nodes: Nodes, change: str) -> None:
    plan_and_change_next(nodes, change)
    before = future(nodes)
    post(nodes, coming(nodes)[0] | PUT_OFF)
    nodes.pass_s(20)
    assert [span for span in spans(nodes) if " 15 " in span] == ["pending 15 to 11:00"]
    assert future(nodes) == before


def test_a_window_that_is_put_off_stays_in_its_recurring_silence_if_nobody_has_changed_the_next(
    nodes: Nodes,
) -> None:
    recurring_id = post(nodes, wish())
    post(nodes, coming(nodes)[0] | PUT_OFF)
    assert spans(nodes) == ["pending 15 to 11:00"]
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]


def test_a_window_that_is_put_off_stays_in_its_recurring_silence_if_it_gets_the_change_of_the_next(
    nodes: Nodes,
) -> None:
    recurring_id = plan_and_change_next(nodes, "commented")
    post(nodes, coming(nodes)[0] | PUT_OFF | {"comment": "edited"})
    assert listed(nodes) == [(recurring_id, ["15", "16", "17"])]


def test_a_window_goes_on_running_if_the_rules_refuse_its_later_times() -> None:
    with Nodes(CONFIG, extra="silences: {max_duration: 3h}") as nodes:
        plan_and_change_next(nodes, "skipped")
        too_long = coming(nodes)[0] | PUT_OFF | {"endsAt": "2027-01-15T20:00:00Z"}
        assert nodes.request("POST", "/silences", too_long)[0] == 400
        assert spans(nodes) == ["active 15 to 09:00", "pending 17 to 09:00"]


@pytest.mark.parametrize("ends", ["09:00", "09:30"])
@pytest.mark.parametrize("change", CHANGES_TO_NEXT)
def test_each_import_on_a_new_node_gives_what_was_done_to_the_next_window(change: str, ends: str) -> None:
    with other_cluster() as source:
        plan_and_change_next(source, change)
        post(source, coming(source)[0] | {"endsAt": f"2027-01-15T{ends}:00Z"})
        exported, expected = coming(source), (spans(source), future(source))
    with Nodes(CONFIG) as nodes:
        for _ in range(2):
            nodes.pass_s(60)
            for window in exported:
                post(nodes, window)
            nodes.pass_s(20)
            assert (spans(nodes), future(nodes)) == expected


@pytest.mark.parametrize("change", CHANGES_TO_NEXT)
def test_each_import_of_an_ended_recurring_silence_gives_what_was_done_to_the_next_window(
    nodes: Nodes, change: str
) -> None:
    recurring_id = plan_and_change_next(nodes, change)
    exported, expected = coming(nodes), (spans(nodes), future(nodes))
    nodes.request("DELETE", f"/silence/{recurring_id}")
    for _ in range(2):
        nodes.pass_s(60)
        for window in exported:
            post(nodes, window)
        nodes.pass_s(20)
        assert (spans(nodes), future(nodes)) == expected


@pytest.mark.parametrize("change", ["rescheduled", "narrowed"])
def test_an_import_gives_the_change_also_when_the_running_window_has_passed(change: str) -> None:
    with other_cluster() as source:
        plan_and_change_next(source, change)
        (passed, pending), expected = coming(source), future(source)
    with Nodes(CONFIG) as nodes:
        nodes.pass_s(3700)
        post(nodes, passed | {"startsAt": None, "endsAt": None})
        post(nodes, pending)
        nodes.pass_s(20)
        assert future(nodes) == expected


def test_an_import_of_an_older_export_does_not_bring_the_old_schedule_back(nodes: Nodes) -> None:
    recurring_id = post(nodes, wish("daily 07:00-09:00 UTC"))
    exported = coming(nodes)
    post(nodes, wish("sun 03:00-04:00 UTC") | {"id": recurring_id})
    expected = future(nodes)
    for window in exported:
        post(nodes, window)
    nodes.pass_s(20)
    assert future(nodes) == expected


@pytest.mark.parametrize(
    ("deed", "days"), [("skip", ["18", "19", "20"]), ("last day", ["15"]), ("move", ["15", "16", "17"])]
)
def test_an_edit_holds_although_a_node_that_has_missed_it_has_gone_on_alone(
    deed: str, days: list[str]
) -> None:
    with Nodes(CONFIG, 2) as nodes:
        recurring_id = post(nodes, wish("daily 08:05-09:00 UTC"))
        nodes.pass_s(30)
        nodes.crash(1)
        for _ in range(3 if deed == "skip" else 0):
            nodes.request("POST", "/series/skip", {"id": recurring_id})
        if deed == "last day":
            post(nodes, coming(nodes)[0] | {"annotations": {UNTIL: "2027-01-15"}})
        if deed == "move":
            post(nodes, coming(nodes)[0] | {"startsAt": "2027-01-15T08:40:00Z"})
        nodes.pass_s(30)
        nodes.crash(0)
        nodes.start(1)
        nodes.until(400)
        nodes.start(0)
        nodes.pass_s(120)
        assert {window["startsAt"][8:10] for window in coming(nodes)} <= set(days)
        assert listed(nodes) == ([] if deed == "last day" else [(recurring_id, days)])
