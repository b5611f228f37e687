"""When a time interval begins or ends, also where clocks are set in between."""

from random import Random

import pytest

from amfast.model.interval import Range, TimeInterval, find_location
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.mute.intervals import first_change

MINUTE_NS = 60 * NS
DAYS = 3


def drawn(random: Random, zone: str) -> TimeInterval:
    """Some hours of some weekdays."""
    first = random.randrange(0, 1440, 15)
    times = (Range(first, random.randrange(first, 1440)),) if random.random() < 0.8 else None
    weekday = random.randrange(7)
    weekdays = (Range(weekday, random.randrange(weekday, 7)),) if random.random() < 0.5 else None
    return TimeInterval(times=times, weekdays=weekdays, location=find_location(zone))


@pytest.mark.parametrize("zone", ["UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata"])
@pytest.mark.parametrize("day", ["2026-03-28", "2026-10-24", "2026-03-07", "2026-06-15"])
def test_the_first_minute_of_a_change_is_found(zone: str, day: str) -> None:
    random = Random(f"{zone} {day}")
    for _ in range(5):
        interval = drawn(random, zone)
        since_ns = parse_rfc3339(f"{day}T00:00:30Z").ns + random.randrange(1440) * MINUTE_NS
        minutes = range(since_ns // MINUTE_NS + 1, since_ns // MINUTE_NS + DAYS * 1440)
        is_now = interval.contains(since_ns)
        slowly = next(
            (at * MINUTE_NS for at in minutes if interval.contains(at * MINUTE_NS) is not is_now), None
        )
        found = first_change(interval.contains, [interval], since_ns)
        assert found == slowly or (slowly is None and (found is None or found > minutes[-1] * MINUTE_NS)), (
            interval
        )


def test_an_end_that_the_clocks_skip_comes_when_they_are_set() -> None:
    until_half_past_two = TimeInterval(times=(Range(0, 149),), location=find_location("Europe/Berlin"))
    found = first_change(
        until_half_past_two.contains, [until_half_past_two], parse_rfc3339("2026-03-29T00:10:00Z").ns
    )
    assert found == parse_rfc3339("2026-03-29T01:00:00Z").ns


def test_what_never_changes_has_no_end() -> None:
    always = TimeInterval()
    assert first_change(always.contains, [always], parse_rfc3339("2026-12-18T00:00:00Z").ns) is None
