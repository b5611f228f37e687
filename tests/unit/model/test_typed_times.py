"""Typed times and durations. The page and its node pass the same table in ``tests/e2e/ui/test_typed_times.py``."""

import json
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from amfast.model.errors import AmfastError
from amfast.model.timestamp import parse_rfc3339
from amfast.model.typed_times import Tense, parse_length, parse_time
from amfast.programs.tool.decode import decode
from amfast.programs.tool.times import for_api
from tests.support.typed_times import TABLE

TIMES = [(block["now"], block["zone"], *case) for block in TABLE["times"] for case in block["cases"]]


@pytest.fixture
def live_in() -> Iterator[Callable[[str], None]]:
    with pytest.MonkeyPatch.context() as patch:

        def move(zone: str) -> None:
            patch.setenv("TZ", zone)
            time.tzset()

        yield move
    time.tzset()


@pytest.mark.parametrize(("text", "expected"), TABLE["durations"])
def test_a_duration_has_one_meaning_or_is_refused(text: str, expected: int | str) -> None:
    if isinstance(expected, int):
        assert parse_length(text) == expected * 1_000_000
    else:
        with pytest.raises(AmfastError, match=expected):
            parse_length(text)


@pytest.mark.parametrize("case", TIMES, ids=lambda case: f"{case[2]} {case[3]}")
def test_a_time_has_one_meaning_or_is_refused(case: Any, live_in: Callable[[str], None]) -> None:
    now, zone, text, side, expected = case
    live_in(zone)
    if expected.endswith("Z"):
        assert parse_time(text, Tense(side), parse_rfc3339(now).ns).ns == parse_rfc3339(expected).ns
    else:
        with pytest.raises(AmfastError, match=expected):
            parse_time(text, Tense(side), parse_rfc3339(now).ns)


def test_the_abbreviation_that_the_tool_prints_is_read_and_settles_a_repeated_hour(
    live_in: Callable[[str], None],
) -> None:
    live_in("Europe/Berlin")
    assert parse_time("2026-10-25 02:30:00 CEST", Tense.PAST, 0) == parse_rfc3339("2026-10-25T02:30:00+02:00")
    assert parse_time("2026-10-25 02:30:00 CET", Tense.PAST, 0) == parse_rfc3339("2026-10-25T02:30:00+01:00")


@pytest.mark.parametrize(
    ("text", "expected"),
    [("05:00Z", "2027-01-03T05:00Z"), ("2h", "2027-01-03T05:00Z"), ("in 2h", "2026-12-26T14:00Z")],
)
def test_an_end_counts_from_its_start_unless_it_names_the_present(text: str, expected: str) -> None:
    now, start = parse_rfc3339("2026-12-26T12:00Z"), parse_rfc3339("2027-01-03T03:00Z")
    assert parse_time(text, Tense.FUTURE, now.ns, from_ns=start.ns).ns == parse_rfc3339(expected).ns


@pytest.mark.parametrize(
    "text",
    [
        "2027-01-04 10:00:00+00:00",
        "2027-01-04T10:00:00+0000",
        "2027-01-04t11:00:00,000000000+01",
        "2027-01-04 10:00:00 UTC",
        "2027-01-04 11:00 Europe/Berlin",
        "2027-01-04 11:00:00 +0100 CET",
        "Mon, 04 Jan 2027 05:00:00 -0500",
        "Mon Jan  4 10:00:00 UTC 2027",
        "Mon 04 Jan 2027 10:00:00 AM UTC",
        "20270104T100000Z",
    ],
)
def test_a_time_that_a_program_has_written_is_taken_from_a_file_and_from_a_flag(text: str) -> None:
    expected_ns = parse_rfc3339("2027-01-04T10:00:00Z").ns
    assert parse_rfc3339(for_api(text)).ns == parse_time(text, Tense.FUTURE, 0).ns == expected_ns
    assert decode(json.dumps({"alerts": [{"startsAt": text}]}).encode()).alerts[0].starts_at.ns == expected_ns


@pytest.mark.parametrize(
    "text",
    [
        "tomorrow 10:00 UTC",
        "2h",
        "01/04/2027 10:00 UTC",
        "Mon Jan 4 10:00:00 CST 2027",
        "30 Feb 2027 10:00 UTC",
    ],
)
def test_a_time_in_a_file_whose_meaning_depends_on_its_reader_is_refused(text: str) -> None:
    with pytest.raises(AmfastError):
        for_api(text)


PERIODS = [
    *(
        f"22:00{dash}02:00"
        for dash in ("-", " - ", "- ", "\N{EN DASH}", "\N{EM DASH}", " to ", "..", "\uff5e")
    ),
    *("22:00-2", "22:00-0200", "22-02", "10pm-2am", "10pm-2", "10pm-2:00", "22:00:00-02:00", "14:00-15:00"),
    *("14:00 -15:00", "22:00-02:00 UTC", "22:00-02:00 Europe/Berlin", "from 22:00 until 02:00"),
    *("until 22:00-02:00", "tomorrow 22:00-02:00", "sat 22:00-02:00", "fri 18:00-mon 06:00"),
    *("2027-01-09 22:00-02:00", "2027-01-09 22:00-02", "2027-01-09T14:00-15:00"),
]


@pytest.mark.parametrize("tense", [Tense.LENGTH, Tense.FUTURE])
@pytest.mark.parametrize(
    "text",
    [
        *("1970-01-02 10:00:00 -0500 EST", "1970-01-02 12:00:00 -0300 -03", "1970-01-02 11:30:00 -0330 NST"),
        *("1970-01-02 10:00:00 -0500", "1970-01-02 10:00:00 -05:00", "1970-01-02 12:00:00 -03"),
        *("1970-01-02 10:00:00-05:00", "tomorrow 10:00 -05:00", "until 10:00 -05:00", "10:00:00 -0500"),
    ],
)
def test_a_time_west_of_greenwich_is_no_period(text: str, tense: Tense) -> None:
    assert parse_time(text, tense, 20 * 3600 * 10**9).ns == 39 * 3600 * 10**9


@pytest.mark.parametrize("text", PERIODS)
def test_a_period_is_never_read_as_a_time_with_its_zone(text: str) -> None:
    for tense in Tense:
        with pytest.raises(AmfastError, match="is a period"):
            parse_time(text, tense, 0)
    with pytest.raises(AmfastError, match="is a period"):
        parse_length(text)


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("22:00-02:00", "write 4h or 'until 02:00', and give 22:00 as the start"),
        ("22:00 -02:00", "write 4h or 'until 02:00'"),
        ("10pm-2:30am", "write 4h30m or 'until 2:30am', and give 10pm as the start"),
        ("22-02", "write 4h or 'until 02:00', and give 22:00 as the start"),
        ("fri 18:00-mon 06:00", "write 'until mon 06:00', and give fri 18:00 as the start"),
    ],
)
def test_the_refusal_of_a_period_says_what_to_type_for_a_length(text: str, advice: str) -> None:
    with pytest.raises(AmfastError, match=advice):
        parse_time(text, Tense.LENGTH, 0)


@pytest.mark.parametrize(
    "text",
    [
        *("2027-01-04T08:00:00-02:00", "2027-01-04T08:00-02:00", "2027-01-04 08:00:00-02:00"),
        *("2027-01-04 08:00-0200", "2027-01-04 08:00 -02:00", "08:00 -02:00", "08:00 UTC-2", "12:00+02:00"),
    ],
)
def test_a_zone_west_of_greenwich_is_no_period(text: str) -> None:
    now, expected = (parse_rfc3339(f"2027-01-04T{time}:00Z") for time in ("00:00", "10:00"))
    assert parse_time(text, Tense.FUTURE, now.ns).ns == expected.ns


def test_a_file_has_no_periods() -> None:
    assert parse_rfc3339(for_api("2027-01-04 08:00-02:00")).ns == parse_rfc3339("2027-01-04T10:00:00Z").ns
