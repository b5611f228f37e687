"""A time that leaves its date open is read beside the silence that it changes. 15 January 2027 is a Friday."""

import pytest

from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS, format_ms, parse_rfc3339
from amfast.programs.tool import times
from amfast.programs.tool.moved_times import TypedTimes, is_stretched, moved


@pytest.fixture
def move(monkeypatch):
    def move(now, span, start="", end="", duration="", *, is_window=True):
        def time(text):
            return parse_rfc3339(f"2027-{text}:00Z")

        monkeypatch.setattr(times, "now", lambda: time(now))
        typed = TypedTimes(start and f"{start} UTC", end and f"{end} UTC", duration)
        edges = moved(*map(time, span.split()), typed, is_window=is_window)
        return " ".join(format_ms(edge)[5:16] for edge in edges)

    return move


TUESDAY, PATCH_DAY = "01-19T02:00 01-19T04:00", "02-09T02:00 02-09T04:00"
TONIGHT, WEEKEND = "01-15T21:00 01-15T23:00", "01-15T18:00 01-18T06:00"


@pytest.mark.parametrize(
    ("span", "start", "end", "expected"),
    [
        (TUESDAY, "01:00", "", "01-19T01:00 01-19T04:00"),
        (TUESDAY, "23:00", "", "01-18T23:00 01-19T04:00"),
        (TUESDAY, "03:00", "05:00", "01-19T03:00 01-19T05:00"),
        (TUESDAY, "", "05:00", "01-19T02:00 01-19T05:00"),
        (TUESDAY, "fri 12:00", "14:00", "01-15T12:00 01-15T14:00"),
        (TUESDAY, "today 12:00", "14:00", "01-15T12:00 01-15T14:00"),
        (PATCH_DAY, "tue 01:00", "", "02-09T01:00 02-09T04:00"),
        (PATCH_DAY, "wed 01:00", "wed 05:00", "02-10T01:00 02-10T05:00"),
        (PATCH_DAY, "", "tue 05:00", "02-09T02:00 02-09T05:00"),
        (WEEKEND, "17:00", "mon 08:00", "01-15T17:00 01-18T08:00"),
    ],
)
def test_a_later_window_stays_at_its_date(move, span, start, end, expected):
    assert move("01-15T10:00", span, start, end) == expected


@pytest.mark.parametrize(
    ("start", "end", "expected"),
    [
        ("", "23:30", "01-15T21:00 01-15T23:30"),
        ("", "06:00", "01-15T21:00 01-16T06:00"),
        ("", "21:15", "01-15T21:00 01-15T21:15"),
        ("19:00", "23:30", "01-15T19:00 01-15T23:30"),
        ("10:00", "12:00", "01-16T10:00 01-16T12:00"),
    ],
)
def test_a_running_window_goes_to_tomorrow_only_with_a_span_that_is_over_today(move, start, end, expected):
    assert move("01-15T22:30", TONIGHT, start, end) == expected


def test_an_end_within_a_window_that_is_over_does_not_reach_into_tomorrow(move):
    assert move("01-15T11:30", "01-15T09:00 01-15T10:00", end="09:30") == "01-15T09:00 01-15T09:30"


@pytest.mark.parametrize(("end", "expected"), [("19:00", "01-15T19:00"), ("06:00", "01-16T06:00")])
def test_a_window_of_a_whole_day_ends_at_the_next_such_time(move, end, expected):
    assert move("01-15T18:00", "01-15T00:00 01-16T00:00", end=end).endswith(expected)


@pytest.mark.parametrize("now", ["01-15T10:00", "01-16T08:30"])
def test_the_end_of_a_window_of_several_days_needs_its_day(move, now):
    with pytest.raises(AmfastError, match="give the day or the date"):
        move(now, WEEKEND, end="08:00")
    assert move(now, WEEKEND, end="mon 08:00").endswith("01-18T08:00")


def test_a_start_for_an_ordinary_silence_is_the_next_such_time_as_in_earlier_releases(move):
    assert move("01-15T10:00", TUESDAY, "01:00", is_window=False) == "01-16T01:00 01-19T04:00"


def test_on_the_day_before_a_window_an_evening_is_that_of_today_as_in_earlier_releases(move):
    assert move("01-18T10:00", TUESDAY, "20:00", duration="1h") == "01-18T20:00 01-18T21:00"


@pytest.mark.parametrize("start", ["", "fri 23:00"])
def test_the_weekday_of_the_evening_does_not_make_a_night_last_for_a_week(move, start):
    with pytest.raises(AmfastError, match="give the day or the date"):
        move("01-15T10:00", "01-15T22:00 01-16T02:00", start, "fri 04:00")


@pytest.mark.parametrize(
    ("typed", "is_warned"),
    [
        (("", "01:00", ""), True),
        (("", "fri 05:00", ""), True),
        (("sun 02:00", "", ""), True),
        (("now", "", ""), True),
        (("", "2027-01-20 06:00", ""), False),
        (("01:00", "", "2d"), False),
    ],
)
def test_a_window_that_an_open_date_makes_far_longer_is_worth_a_warning(typed, is_warned):
    assert is_stretched(TypedTimes(*typed), 7200 * NS, 23 * 3600 * NS) == is_warned
    assert not is_stretched(TypedTimes(*typed), 7200 * NS, 14 * 3600 * NS)


def test_a_date_or_a_duration_makes_a_window_as_long_as_they_say(move):
    assert move("01-15T10:00", WEEKEND, end="2027-01-20 06:00") == "01-15T18:00 01-20T06:00"
    assert move("01-15T10:00", TUESDAY, "01:00", duration="2d") == "01-19T01:00 01-21T01:00"


def test_yesterday_s_weekday_is_the_coming_one_for_a_window_that_is_days_away(move):
    assert move("01-11T07:00", WEEKEND, "sun 20:00") == "01-17T20:00 01-18T06:00"


@pytest.mark.parametrize(("span", "start"), [(TUESDAY, "20:00"), ("01-19T22:00 01-19T23:00", "08:00")])
def test_a_start_that_may_be_on_either_of_two_days_needs_its_day(move, span, start):
    with pytest.raises(AmfastError, match="give the day or the date"):
        move("01-15T10:00", span, start, duration="2h")


def test_tonight_s_window_can_be_put_off_until_the_morning(move):
    assert move("01-15T20:00", TONIGHT, "06:00", "08:00") == "01-16T06:00 01-16T08:00"


@pytest.mark.parametrize(
    ("now", "span", "start", "end", "expected"),
    [
        ("01-19T02:10", TUESDAY, "22:00", "04:00", "01-19T22:00 01-20T04:00"),
        ("01-15T20:05", TONIGHT, "fri 20:00", "sat 02:00", "01-15T20:00 01-16T02:00"),
        ("01-15T20:05", TUESDAY, "fri 20:00", "22:00", "01-15T20:00 01-15T22:00"),
        ("01-16T12:05", WEEKEND, "", "sat 10:00", "01-15T18:00 01-16T10:00"),
        ("01-12T04:30", TUESDAY, "tue 01:00", "", "01-19T01:00 01-19T04:00"),
    ],
)
def test_a_time_that_has_passed_today_goes_neither_to_yesterday_nor_to_next_week(
    move, now, span, start, end, expected
):
    assert move(now, span, start, end) == expected


def test_the_weekday_of_next_week_s_window_is_not_today(move):
    assert move("01-12T04:30", TUESDAY, "tue 22:00", "23:00") == "01-19T22:00 01-19T23:00"


def test_in_the_night_of_a_window_an_evening_is_the_coming_one(move):
    assert move("01-19T01:00", TUESDAY, "20:00", duration="1h") == "01-19T20:00 01-19T21:00"


def test_a_start_of_some_minutes_ago_on_the_evening_before_a_window_begins_the_work_now(move):
    assert move("01-18T18:05", TUESDAY, "18:00", "20:00") == "01-18T18:00 01-18T20:00"
