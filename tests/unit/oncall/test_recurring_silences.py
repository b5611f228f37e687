"""Maintenance windows that repeat. Virtual time begins on Friday, 2027-01-15, at 08:00 UTC."""

from copy import replace
from itertools import islice
from typing import Any

import pytest

from amfast.model.schedule import ScheduleError, parse_schedule
from amfast.model.silence import REPEAT, UNTIL, MatcherSpec
from amfast.model.timestamp import NS, Time, format_ms, parse_rfc3339
from amfast.runtime.slices import completed, exhaust
from tests.support.nodes import Nodes
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.oncall.recurring_members import Member, meet, run_apart

CONFIG = """
route: {receiver: page, group_wait: 10s, group_interval: 1m, repeat_interval: 10m}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""
BACKUP = {"job": "backup"}


def windows(repeat: str, after: str, count: int = 3, until: str = "2030-01-01") -> list[str]:
    found = islice(parse_schedule(repeat, until).windows(parse_rfc3339(f"{after}:00Z").ns), count)
    return [f"{format_ms(Time(start))[5:16]} {(end - start) // NS // 60}" for _, start, end in found]


@pytest.mark.parametrize(
    ("repeat", "after", "expected"),
    [
        ("tue 02:00-04:00 Europe/Berlin", "2027-03-23T02:00", ["03-23T01:00 120", "03-30T00:00 120"]),
        ("Tuesdays  2:00 \N{EN DASH} 4:00 europe/berlin", "2027-03-23T03:00", ["03-30T00:00 120"]),
        ("fri-mon 23:00-01:00 UTC", "2027-01-19T00:30", ["01-18T23:00 120", "01-22T23:00 120"]),
        ("sat, sun 00:00-24:00 utc", "2027-01-15T08:00", ["01-16T00:00 1440", "01-17T00:00 1440"]),
        ("every day 09:00-09:30 America/New_York", "2027-01-15T08:00", ["01-15T14:00 30", "01-16T14:00 30"]),
        ("day 15 06:00-07:00 UTC", "2027-01-15T08:00", ["02-15T06:00 60", "03-15T06:00 60"]),
        ("1st,last 06:00-07:00 UTC", "2028-02-02T08:00", ["02-29T06:00 60", "03-01T06:00 60"]),
        ("2nd tue 02:00-04:00 UTC", "2027-01-15T08:00", ["02-09T02:00 120", "03-09T02:00 120"]),
        ("1st, third Sunday 02:00-04:00 UTC", "2027-01-15T08:00", ["01-17T02:00 120", "02-07T02:00 120"]),
        ("last fri,day 2 02:00-04:00 UTC", "2027-01-15T08:00", ["01-29T02:00 120", "02-02T02:00 120"]),
        ("2nd,tue,last day 02:00-04:00 UTC", "2027-02-24T08:00", ["02-28T02:00 120", "03-02T02:00 120"]),
        ("fri 18:00-mon 06:00 UTC", "2027-01-18T05:00", ["01-15T18:00 3600", "01-22T18:00 3600"]),
        ("fri 18:00 - Friday 06:00 UTC", "2027-01-15T05:00", ["01-08T18:00 9360", "01-15T18:00 9360"]),
        ("2nd sat 20:00-sun 24:00 UTC", "2027-01-15T08:00", ["02-13T20:00 1680"]),
        ("fri 18:00-mon 06:00 Europe/Berlin", "2027-03-25T08:00", ["03-26T17:00 3540"]),
        # Summer time begins: the hour from 02:00 does not exist, and the window is not lost.
        ("sun 02:00-04:00 Europe/Berlin", "2027-03-27T00:00", ["03-28T01:00 60", "04-04T00:00 120"]),
        ("sun 02:30-03:00 Europe/Berlin", "2027-03-27T00:00", ["03-28T01:30 30"]),
        ("sun 02:00-02:30 Europe/Berlin", "2027-03-27T00:00", ["03-28T01:00 30"]),
        # Summer time ends: the hour from 02:00 comes twice, and the window covers both.
        ("sun 02:00-02:30 Europe/Berlin", "2027-10-30T00:00", ["10-31T00:00 90", "11-07T01:00 30"]),
    ],
)
def test_windows_go_by_the_local_time_of_their_zone(repeat: str, after: str, expected: list[str]) -> None:
    assert windows(repeat, after, len(expected)) == expected


def test_the_last_window_begins_on_the_last_day() -> None:
    assert windows("daily 23:00-01:00 UTC", "2027-01-15T08:00", until="2027-01-16")[-1] == "01-16T23:00 120"


@pytest.mark.parametrize(
    ("repeat", "until", "text"),
    [
        ("0 2 * * 2", "2027-06-30", "is no repetition"),
        ("tue 02:00-04:00", "2027-06-30", "has no time zone"),
        ("tue 02:00-04:00 CET", "2027-06-30", "unknown time zone"),
        ("tue 02:00-04:00 ../../etc/passwd", "2027-06-30", "unknown time zone"),
        ("dienstag 02:00-04:00 UTC", "2027-06-30", "is no day"),
        ("day 31 02:00-04:00 UTC", "2027-06-30", "or 'last'"),
        ("5th tue 02:00-04:00 UTC", "2027-06-30", "or 'last tue'"),
        ("2nd tue,wed 02:00-04:00 UTC", "2027-06-30", "can be read in two ways"),
        ("every 2nd tue 02:00-04:00 UTC", "2027-06-30", "can be read in two ways"),
        ("thu,fri 18:00-mon 06:00 UTC", "2027-06-30", "begins on one"),
        ("day 15 18:00-mon 06:00 UTC", "2027-06-30", "begins on one"),
        ("fri 18:00-montag 06:00 UTC", "2027-06-30", "is no day"),
        ("tue 02:60-04:00 UTC", "2027-06-30", "no time of day"),
        ("tue 24:00-04:00 UTC", "2027-06-30", "cannot begin at 24:00"),
        ("tue 02:00-04:00 UTC", "", "needs a last day"),
        ("tue 02:00-04:00 UTC", "30.06.2027", "is no last day"),
        ("tue 02:00-04:00 UTC", "9999-12-31", "must lie in the years"),
    ],
)
def test_a_wrong_schedule_is_refused_with_its_cause(repeat: str, until: str, text: str) -> None:
    with pytest.raises(ScheduleError, match=text):
        parse_schedule(repeat, until)


def test_nodes_apart_make_the_same_bytes_and_stop_after_the_last_day() -> None:
    async def main(clock: VirtualClock) -> None:
        one, other = Member(clock), Member(clock)
        one.plan(days=3)
        meet(one, other)
        await run_apart(clock, 30, one, other)
        assert marshalled(one.silences) == marshalled(other.silences)
        assert (len(one.having("expired")), len(one.having("pending"))) == (2, 1)
        await run_apart(clock, 70, one)
        assert (
            len(one.having("expired")),
            one.having("pending"),
            completed(one.recurring_silences.planned(3)),
        ) == (
            4,
            [],
            [],
        )

    run_virtual(main)


@pytest.mark.parametrize("apart_hours", [0, 1, 24, 80])
@pytest.mark.parametrize("state", ["active", "pending"])
def test_expiring_a_window_ends_the_recurring_silence_also_across_a_partition(
    state: str, apart_hours: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        one, other = Member(clock), Member(clock)
        one.plan()
        meet(one, other)
        await run_apart(clock, 25, one, other)
        one.silences.expire(one.having(state)[0].id)
        await run_apart(clock, apart_hours, one, other)
        meet(one, other)
        await run_apart(clock, 2, one, other)
        for _ in range(100):
            await run_apart(clock, 2, one, other)
            assert one.having("pending") == other.having("pending") == other.having("active") == []

    run_virtual(main)


def test_an_edit_wins_over_a_copy_that_is_made_later_and_is_passed_on_to_the_next_window() -> None:
    async def main(clock: VirtualClock) -> None:
        one, late = Member(clock), Member(clock)
        one.plan()
        meet(one, late)
        await run_apart(clock, 2, one)
        one.silences.set(replace(one.having("pending")[0], comment="edited"))
        await run_apart(clock, 24, one, late)
        meet(one, late)
        assert [silence.comment for silence in late.silences.list()] == ["backups", "edited", "edited"]

    run_virtual(main)


def test_other_matchers_for_the_next_window_go_on_as_one_recurring_silence() -> None:
    async def main(clock: VirtualClock) -> None:
        one = Member(clock)
        one.plan()
        await run_apart(clock, 3, one)
        other_job = ((MatcherSpec(0, "job", "restore"),),)
        one.silences.set(replace(one.having("pending")[0], matcher_sets=other_job))
        await run_apart(clock, 72, one)
        assert [silence.matcher_sets for silence in one.having("pending")] == [other_job]
        assert len(completed(one.recurring_silences.planned(3))) == 1

    run_virtual(main)


def test_an_edit_at_another_member_that_spoils_the_schedule_ends_the_recurring_silence() -> None:
    async def main(clock: VirtualClock) -> None:
        one = Member(clock)
        one.plan()
        await run_apart(clock, 3, one)
        one.silences.set(replace(one.having("pending")[0], annotations={REPEAT: "whenever"}))
        await run_apart(clock, 200, one)
        assert len(one.silences.kinds.windows) <= 2
        assert one.having("pending") == one.having("active") == []

    run_virtual(main)


@pytest.mark.parametrize(
    ("down_hours", "active", "pending"), [(3, 0, 1), (49, 1, 1), (100, 0, 1), (200, 0, 0)]
)
def test_a_recurring_silence_goes_on_after_all_nodes_were_down_for_less_than_the_retention(
    down_hours: int, active: int, pending: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        before, after = Member(clock), Member(clock)
        before.plan()
        await clock.sleep(down_hours * 3600)
        after.silences.load(marshalled(before.silences))
        exhaust(after.recurring_silences.check())
        assert (len(after.having("active")), len(after.having("pending"))) == (active, pending)

    run_virtual(main)


def plan(nodes: Nodes, repeat: str, until: str = "2027-06-30") -> tuple[int, Any]:
    matchers = [{"name": "job", "value": "backup", "isRegex": False}]
    body = {
        "matchers": matchers,
        "createdBy": "ada",
        "comment": "",
        "annotations": {REPEAT: repeat, UNTIL: until},
    }
    return nodes.request("POST", "/silences", body)


def test_a_recurring_silence_from_the_api_mutes_on_all_nodes_and_is_listed_once() -> None:
    with Nodes(CONFIG, 3) as nodes:
        _, first = plan(nodes, "fri 09:10-09:20 Europe/Berlin")
        nodes.until(660)
        nodes.post(BACKUP)
        nodes.until(1190)
        assert nodes.notified == []
        answers = [nodes.request("GET", "/series?windows=2", node=node)[1] for node in range(3)]
        ((recurring,),) = {tuple(map(str, answer)): answer for answer in answers}.values()
        assert recurring["id"] == recurring["silenceID"] == first["silenceID"]
        assert [one["startsAt"][:16] for one in recurring["windows"]] == [
            "2027-01-15T08:10",
            "2027-01-22T08:10",
        ]
        assert [one["status"]["state"] for one in nodes.request("GET", "/silences")[1]] == [
            "active",
            "pending",
        ]
        nodes.pass_s(100)
        assert len(nodes.notified) == 1


def test_the_api_refuses_a_recurring_silence_that_it_cannot_continue() -> None:
    with Nodes(CONFIG) as nodes:
        assert plan(nodes, "fri 09:10-09:20 UTC", until="") == (
            400,
            "invalid silence: amfast_repeat and amfast_until: a recurring silence needs a last day, such as 2027-06-30",
        )
        assert plan(nodes, "mon 09:10-09:20 UTC", until="2027-01-17")[1].endswith(
            "no window is left until 2027-01-17"
        )
