"""Windows that people skip and move. Virtual time begins on Friday, 2027-01-15, at 08:00 UTC."""

import random
from collections.abc import Iterator
from copy import replace
from datetime import UTC, date, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from amfast.model.schedule import Window, parse_schedule
from amfast.model.silence import EXCEPTIONS, REPEAT, UNTIL, MatcherSpec, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.notify.reading.other_time import as_of
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.runtime.slices import completed, exhaust
from tests.support.nodes import Nodes
from tests.support.seed import SEED
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.oncall.recurring_members import DAY_S, Member, meet
from tests.unit.oncall.recurring_requests import (
    CONFIG,
    RESTORE,
    Json,
    coming,
    move_next,
    other_cluster,
    post,
    wish,
)

TUESDAYS = "tue 02:00-04:00 UTC"
HOUR_NS = 3600 * NS


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    with Nodes(CONFIG) as nodes:
        yield nodes


def change(nodes: Nodes, action: str, day: str, *times: str, node: int = 0) -> tuple[int, Json]:
    body = {"id": series(nodes)["id"], "day": f"2027-{day}"}
    body |= {name: f"2027-{time}:00Z" for name, time in zip(("startsAt", "endsAt"), times, strict=False)}
    return nodes.request("POST", f"/series/{action}", body, node=node)


def series(nodes: Nodes) -> Json:
    (recurring,) = nodes.request("GET", "/series?windows=4")[1]
    return recurring


def plan(nodes: Nodes) -> list[str]:
    return [f"{each['startsAt'][5:16]}-{each['endsAt'][11:13]}" for each in series(nodes)["windows"]]


def days(nodes: Nodes, kind: str = "windows") -> list[str]:
    return [window["startsAt"][8:10] for window in series(nodes)[kind]]


def reschedule(nodes: Nodes, repeat: str) -> None:
    post(nodes, wish(repeat) | {"id": coming(nodes)[-1]["id"]})


@pytest.mark.parametrize("keeps_times", [False, True])
def test_a_day_that_is_added_after_a_skip_has_its_window_at_once(nodes: Nodes, keeps_times: bool) -> None:
    recurring_id = post(nodes, wish(TUESDAYS))
    nodes.request("POST", "/series/skip", {"id": recurring_id})
    post(nodes, (coming(nodes)[0] if keeps_times else {"id": recurring_id}) | wish("sun,tue 02:00-04:00 UTC"))
    assert (days(nodes), days(nodes, "skipped")) == (["17", "24", "26", "31"], ["19"])


def test_a_skip_without_a_note_as_older_versions_stored_it_outlasts_another_schedule(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS) | {"startsAt": "2027-01-26T02:00:00Z", "endsAt": "2027-01-26T04:00:00Z"})
    assert EXCEPTIONS not in coming(nodes)[0]["annotations"]
    reschedule(nodes, "sun,tue 02:00-04:00 UTC")
    assert days(nodes) == ["17", "24", "26", "31"]


def test_a_skip_stays_with_its_night_in_a_zone_where_that_has_another_date(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS))
    change(nodes, "skip", "01-26")
    reschedule(nodes, "mon 18:00-20:00 America/Los_Angeles")
    assert days(nodes) == ["19", "02", "09", "16"]


@pytest.mark.parametrize("has_own_times", [False, True])
@pytest.mark.parametrize(
    ("old", "day", "new", "planned"),
    [
        ("23:00-01:00 UTC", "01-17", "00:00-02:00 UTC", ["16", "17", "19", "20"]),
        ("00:30-01:30 Europe/Berlin", "01-18", "23:30-00:30 UTC", ["15", "16", "18", "19"]),
        ("22:00-23:00 UTC", "01-17", "01:00-02:00 UTC", ["16", "17", "19", "20"]),
        ("09:00-08:00 UTC", "01-17", "11:00-10:00 UTC", ["15", "16", "18", "19"]),
    ],
)
def test_a_skip_stays_with_its_night_when_the_times_cross_midnight(
    old: str, day: str, new: str, planned: list[str], has_own_times: bool
) -> None:
    with Nodes(CONFIG) as nodes:
        post(nodes, wish(f"daily {old}"))
        change(nodes, "skip", day)
        (read,) = coming(nodes)
        first = next(parse_schedule(f"daily {new}", "2027-06-30").windows(1_800_010_800 * NS))
        times = {"startsAt": format_ms(Time(first[1] + 60 * NS)), "endsAt": format_ms(Time(first[2]))}
        edit = {"id": read["id"], "annotations": read["annotations"] | {REPEAT: f"daily {new}"}}
        post(nodes, wish() | edit | (times if has_own_times else {}))
        assert [each for each in days(nodes) if each >= planned[0]][:3] == planned[:3]


def test_a_skip_does_not_pass_to_the_evening_of_a_day_that_is_added(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS))
    change(nodes, "skip", "01-19")
    reschedule(nodes, "mon,tue 22:00-23:00 UTC")
    assert (days(nodes)[:3], days(nodes, "skipped")) == (["18", "25", "26"], ["19"])


def test_a_moved_window_stands_for_the_same_night_when_the_times_cross_midnight(nodes: Nodes) -> None:
    post(nodes, wish("daily 23:00-01:00 UTC"))
    change(nodes, "move", "01-16", "01-17T03:00", "01-17T04:00")
    reschedule(nodes, "daily 00:00-02:00 UTC")
    assert plan(nodes)[:3] == ["01-16T00:00-02", "01-17T03:00-04", "01-18T00:00-02"]


@pytest.mark.parametrize("is_posted", [False, True])
def test_a_window_that_has_become_a_silence_of_its_own_is_not_moved_a_second_time(
    nodes: Nodes, is_posted: bool
) -> None:
    post(nodes, wish(TUESDAYS))
    if is_posted:
        move_next(nodes, "27T09:00", "27T10:00")
    else:
        change(nodes, "move", "01-19", "01-27T09:00", "01-27T10:00")
    (single,) = (each for each in coming(nodes) if each["startsAt"][8:10] == "27")
    status, answer = change(nodes, "move", "01-19", "01-28T09:00", "01-28T10:00")
    assert (status, single["id"] in str(answer), len(coming(nodes))) == (400, True, 2)
    assert change(nodes, "unskip", "01-19")[0] == 400
    nodes.expire(single["id"])
    assert change(nodes, "move", "01-19", "01-28T09:00", "01-28T10:00")[0] == 200


def test_a_moved_window_stays_when_the_end_of_the_schedule_is_edited(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS))
    move_next(nodes, "20T12:00", "20T14:00")
    reschedule(nodes, "tue 02:00-05:00 UTC")
    assert plan(nodes)[:2] == ["01-20T12:00-14", "01-26T02:00-05"]
    assert [window.get("isMoved") for window in series(nodes)["windows"][:2]] == [True, None]


def test_a_window_that_was_done_early_takes_no_day_from_another_schedule(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS))
    move_next(nodes, "15T08:01", "15T08:02")
    nodes.pass_s(200)
    reschedule(nodes, "sun,tue 02:00-04:00 UTC")
    assert days(nodes) == ["17", "24", "26", "31"]


def test_a_later_last_day_loses_no_window_behind_one_that_was_put_off(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS, "2027-01-19"))
    move_next(nodes, "28T12:00", "28T14:00")
    post(nodes, coming(nodes)[0] | wish(TUESDAYS))
    assert days(nodes)[:2] == ["26", "02"]
    assert sorted(silence["startsAt"][8:10] for silence in coming(nodes)) == ["26", "28"]


def test_later_windows_are_listed_with_their_own_matchers_while_one_runs(nodes: Nodes) -> None:
    post(nodes, wish())
    post(nodes, coming(nodes)[1] | {"matchers": RESTORE})
    assert (series(nodes)["matchers"], series(nodes)["later"]["matchers"]) == (
        ['job="backup"'],
        ['job="restore"'],
    )


def test_what_is_skipped_and_moved_at_one_node_holds_at_another_after_a_restart() -> None:
    with Nodes(CONFIG, 2) as nodes:
        post(nodes, wish(TUESDAYS))
        for day in "01-26", "02-09":
            change(nodes, "skip", day)
        nodes.pass_s(20)
        change(nodes, "move", "02-02", "02-03T12:00", "02-03T13:00", node=1)
        change(nodes, "unskip", "02-09", node=1)
        nodes.pass_s(20)
        for node in 1, 0:
            nodes.crash(node)
        nodes.start(0)
        nodes.pass_s(20)
        assert plan(nodes) == ["01-19T02:00-04", "02-03T12:00-13", "02-09T02:00-04", "02-16T02:00-04"]


def test_an_import_and_the_undo_of_an_end_keep_what_was_skipped_while_a_window_ran() -> None:
    with other_cluster() as source:
        post(source, wish("daily 07:00-09:00 UTC"))
        change(source, "skip", "01-17")
        exported = coming(source)
        source.expire(exported[0]["id"])
        post(source, exported[0] | {"id": None})
        post(source, exported[1] | {"id": coming(source)[1]["id"]})
        assert days(source) == ["15", "16", "18", "19"]
    with Nodes(CONFIG) as nodes:
        nodes.pass_s(60)
        for window in exported:
            post(nodes, window)
        change(nodes, "skip", "01-18")
        for window in exported:
            post(nodes, window)
        assert days(nodes) == ["15", "16", "19", "20"]


def test_a_client_that_has_read_the_next_window_before_a_skip_does_not_take_that_back(nodes: Nodes) -> None:
    post(nodes, wish(TUESDAYS))
    (read,) = coming(nodes)
    change(nodes, "skip", "01-26")
    post(nodes, read | {"comment": "edited"})
    assert days(nodes) == ["19", "02", "09", "16"]


@pytest.mark.parametrize(
    ("asked", "status", "words"),
    [
        (("skip", "01-20"), 400, "no window on 2027-01-20"),
        (("skip", "01-12"), 400, "has begun"),
        (("skip", "12-28"), 400, "no window on"),
        (("skip", "02-02"), 400, "skipped already"),
        (("skip", "02-30"), 400, "must be a date"),
        (("unskip", "01-26"), 400, "not skipped"),
        (("move", "01-26", "01-26T02:00"), 422, "endsAt"),
        (("move", "01-26", "01-26T02:00", "01-26T01:00"), 400, "end after its start"),
        (("move", "01-26", "01-26T02:00", "01-26T09:00"), 400, "max_duration"),
        (("move", "01-26", "03-26T02:00", "03-26T09:00"), 400, "max_duration"),
    ],
)
def test_a_change_that_cannot_be_made_says_why_and_changes_nothing(
    asked: tuple[str, ...], status: int, words: str
) -> None:
    with Nodes(CONFIG, extra="silences: {max_duration: 3h}") as nodes:
        post(nodes, wish(TUESDAYS))
        change(nodes, "skip", "02-02")
        before = coming(nodes)
        answer = change(nodes, *asked)
        assert (answer[0], words in str(answer[1]), coming(nodes)) == (status, True, before)


@pytest.mark.parametrize(("day", "later"), [("01-19", ["26", "02"]), ("01-26", ["19", "02"])])
def test_a_window_that_is_moved_to_now_runs_at_once_and_does_not_come_again(
    nodes: Nodes, day: str, later: list[str]
) -> None:
    post(nodes, wish(TUESDAYS))
    change(nodes, "move", day, "01-15T07:59", "01-15T08:01")
    assert [silence["status"]["state"] for silence in coming(nodes)] == ["active", "pending"]
    nodes.pass_s(100)
    assert days(nodes)[:2] == later


def test_the_only_window_after_the_running_one_is_skipped_in_advance_and_brought_back(nodes: Nodes) -> None:
    post(nodes, wish("daily 08:01-09:00 UTC", "2027-01-16"))
    change(nodes, "skip", "01-16")
    nodes.pass_s(100)
    assert (days(nodes), days(nodes, "skipped")) == (["15"], ["16"])
    change(nodes, "unskip", "01-16")
    assert [silence["startsAt"][8:10] for silence in coming(nodes)] == ["15", "16"]


@pytest.mark.parametrize(
    ("action", "planned"), [("skip", ["15", "17", "18"]), ("unskip", ["15", "16", "17"])]
)
def test_a_later_window_stays_as_changed_although_a_node_that_has_missed_that_has_gone_on_alone(
    action: str, planned: list[str]
) -> None:
    with Nodes(CONFIG, 2) as nodes:
        post(nodes, wish("daily 08:05-09:00 UTC"))
        if action == "unskip":
            change(nodes, "skip", "01-16")
        nodes.pass_s(30)
        nodes.crash(1)
        change(nodes, action, "01-16")
        nodes.pass_s(30)
        nodes.crash(0)
        nodes.start(1)
        nodes.until(400)
        nodes.start(0)
        nodes.pass_s(120)
        assert days(nodes)[:3] == planned
        for day in planned[2], planned[1]:
            change(nodes, "skip", f"01-{day}")
        nodes.pass_s(30)
        assert [silence["startsAt"][8:10] for silence in coming(nodes)] == ["15", str(int(planned[2]) + 1)]


def test_a_forecast_knows_what_is_skipped() -> None:
    now_ns = 1_800_000_000 * NS
    notes = wish("daily 09:00-10:00 UTC")["annotations"] | {EXCEPTIONS: "2027-01-16 nonsense 2027-01-17=/"}
    pending = Silence("a", (), now_ns + HOUR_NS, now_ns + 2 * HOUR_NS, 0, "", "", notes)
    (window,) = as_of([pending], now_ns + DAY_S * NS, now_ns)
    assert window.starts_at_ns == pending.starts_at_ns + 2 * DAY_S * NS


class Expected:
    """The plan as a person would keep it on paper: a schedule, and days that are struck out or have other times."""

    def __init__(self, rng: random.Random, now_ns: int) -> None:
        self.now_ns = now_ns
        self.choose_schedule(rng)
        self.until = date(2027, 3, 1)
        self.job = "backup"
        self.skipped: set[date] = set()
        self.moved: dict[date, Window] = {}
        self.singles: set[Window] = set()
        """The moved windows that have left the recurring silence."""

    def choose_schedule(self, rng: random.Random) -> None:
        """Its windows lie between midnight and noon in UTC, and people make their changes in the evening."""
        self.weekdays = rng.sample(["mon", "tue", "wed", "thu", "fri", "sat", "sun"], rng.randint(1, 7))
        self.hour, self.hours = rng.randint(2, 5), rng.randint(1, 5)
        self.zone = rng.choice(["UTC", "Europe/Berlin"])

    @property
    def annotations(self) -> dict[str, str]:
        times = f"{self.hour}:00-{self.hour + self.hours}:00"
        return {REPEAT: f"{','.join(self.weekdays)} {times} {self.zone}", UNTIL: self.until.isoformat()}

    def usual(self) -> list[Window]:
        today = datetime.fromtimestamp(self.now_ns // NS, UTC).date()
        windows = []
        for day in (today + timedelta(days=ahead) for ahead in range((self.until - today).days + 1)):
            start = datetime(day.year, day.month, day.day, self.hour, tzinfo=ZoneInfo(self.zone))
            start_ns = int(start.timestamp()) * NS
            if f"{day:%a}".lower() in self.weekdays and start_ns > self.now_ns:
                windows.append(Window(day, start_ns, start_ns + self.hours * HOUR_NS))
        return windows

    def windows(self) -> list[Window]:
        usual = [each for each in self.usual() if each.day not in self.skipped | self.moved.keys()]
        return sorted([*usual, *self.moved.values()], key=lambda window: window[1:])

    def all_times(self) -> set[tuple[int, int]]:
        return {window[1:] for window in (*self.windows(), *self.singles)}

    def skip(self, day: date) -> None:
        self.moved.pop(day, None)
        self.skipped.add(day)

    def pass_to(self, now_ns: int) -> None:
        self.now_ns = now_ns
        self.singles = {window for window in self.singles if window.starts_at_ns > now_ns}
        for window in list(self.moved.values()):
            if window.starts_at_ns <= now_ns:
                self.skip(window.day)


def _unskip(edits: RecurringEdits, expected: Expected, recurring_id: str, day: date) -> None:
    if day in {single.day for single in expected.singles}:
        with pytest.raises(SilenceRefused, match="has become the silence"):
            edits.unskip(recurring_id, "", day)
    else:
        edits.unskip(recurring_id, "", day)
        expected.skipped.remove(day)


def _edit_at_random(rng: random.Random, member: Member, expected: Expected, recurring_id: str) -> str:
    edits = RecurringEdits(member.silences, member.recurring_silences, member.clock)
    (pending,) = (window for window in member.having("pending") if REPEAT in window.annotations)
    window = rng.choice(expected.windows()[:4])
    deed = rng.choice(["skip", "unskip", "move", "schedule", "last day", "matchers", "end", "Go"])
    if deed == "skip" and len(expected.windows()) > 1:
        edits.skip(recurring_id, "", window.day)
        expected.skip(window.day)
    elif deed == "unskip" and (
        skipped := [each for each in expected.usual() if each.day in expected.skipped]
    ):
        _unskip(edits, expected, recurring_id, rng.choice(skipped).day)
    elif deed == "move":
        start_ns = window.starts_at_ns // (DAY_S * NS) * DAY_S * NS + rng.randint(1, 6) * HOUR_NS
        start_ns += rng.randint(-2, 2) * DAY_S * NS + rng.randrange(1, 3600) * NS
        if start_ns > expected.now_ns:
            expected.moved[window.day] = Window(window.day, start_ns, start_ns + HOUR_NS)
            edits.move(recurring_id, "", expected.moved[window.day])
    elif deed == "schedule":
        expected.choose_schedule(rng)
        first = next(parse_schedule(*expected.annotations.values()).windows(expected.now_ns))
        notes = {**rng.choice([pending.annotations, {}]), **expected.annotations}
        edits.set(replace(pending, starts_at_ns=first[1], ends_at_ns=first[2], annotations=notes))
    elif deed == "last day":
        expected.until += timedelta(days=rng.randint(1, 3))
        edits.set(replace(pending, annotations=expected.annotations))
    elif deed == "matchers":
        expected.job = f"job{rng.random()}"
        matchers = ((MatcherSpec(0, "job", expected.job),),)
        edits.set(replace(pending, matcher_sets=matchers, annotations=rng.choice([pending.annotations, {}])))
    elif deed == "end":
        first = expected.windows()[0]
        expected.moved[first.day] = first._replace(ends_at_ns=first.ends_at_ns + 60 * NS)
        edits.set(replace(pending, ends_at_ns=pending.ends_at_ns + 60 * NS))
    elif deed == "Go":
        alertmanager = Member(member.clock)
        alertmanager.silences.merge(marshalled(member.silences))
        alertmanager.silences.set(replace(pending, comment="by amtool", annotations={}))
        member.silences.merge(marshalled(alertmanager.silences))
    return deed


def _note_singles(member: Member, expected: Expected) -> None:
    """The node may make a moved window an ordinary silence, which then is no longer edited with the others."""
    singles = {
        (single.starts_at_ns, single.ends_at_ns)
        for single in member.having("pending")
        if REPEAT not in single.annotations
    }
    for moved in [moved for moved in expected.moved.values() if moved[1:] in singles]:
        expected.singles.add(moved)
        expected.skip(moved.day)


@pytest.mark.parametrize("run", range(4))
def test_after_any_edits_at_two_nodes_the_windows_are_those_that_people_have_planned(
    run: int,
) -> None:
    rng = random.Random(f"{SEED} {run}")

    async def main(clock: VirtualClock) -> None:
        await clock.sleep(12 * 3600)
        members = Member(clock), Member(clock)
        expected = Expected(rng, clock.now_ns())
        _, starts_ns, ends_ns = expected.windows()[0]
        matchers = ((MatcherSpec(0, "job", expected.job),),)
        first = Silence("", matchers, starts_ns, ends_ns, 0, "ada", "", expected.annotations)
        recurring_id = RecurringEdits(members[0].silences, members[0].recurring_silences, clock).set(first)
        deeds = []
        for _ in range(40):
            meet(*members)
            await clock.sleep(2)
            deeds.append(_edit_at_random(rng, rng.choice(members), expected, recurring_id))
            meet(*members)
            _note_singles(members[0], expected)
            for member in members:
                (planned,) = completed(member.recurring_silences.planned(200))
                assert (planned.id, planned.latest.matcher_sets[0][0].pattern) == (recurring_id, expected.job)
                singles = [one for one in member.having("pending") if REPEAT not in one.annotations]
                times = [window[1:] for window in planned.windows]
                times += [(single.starts_at_ns, single.ends_at_ns) for single in singles]
                assert sorted(times) == sorted(expected.all_times()), deeds
            if rng.random() < 0.25 and len(expected.windows()) > 4:
                await _live_through_a_night(clock, members, expected)

    run_virtual(main)


async def _live_through_a_night(clock: VirtualClock, members: tuple[Member, ...], expected: Expected) -> None:
    """See that each window that is due mutes at each member, and that nothing else has."""
    from_ns, to_ns = clock.now_ns(), clock.now_ns() + DAY_S * NS
    due = sorted(times for times in expected.all_times() if times[0] <= to_ns)
    for at_ns in [*(start_ns + NS // 2 for start_ns, _ in due), to_ns]:
        await clock.sleep((at_ns - clock.now_ns()) / NS)
        for member in members:
            exhaust(member.recurring_silences.check())
    for member in members:
        times = ((one.starts_at_ns, one.ends_at_ns) for one in member.silences.list())
        assert sorted(each for each in times if from_ns < each[0] < each[1] < to_ns) == due
    expected.pass_to(clock.now_ns())
