"""``check-config`` points out time intervals that do not do what they seem to, and passes the file all the same."""

import pytest

from amfast.programs.tool.__main__ import main

REST = """
receivers: [{name: team, webhook_configs: [{url: 'http://team/'}]}, {name: nobody}]
time_intervals:
- {name: office, time_intervals: [{times: &office [{start_time: '09:00', end_time: '17:00'}]}]}
- {name: tokyo, time_intervals: [{times: *office, location: Asia/Tokyo}]}
- {name: december, time_intervals: [{times: *office, months: [december]}]}
- {name: weekend, time_intervals: [{weekdays: [saturday, sunday]}]}
- {name: always, time_intervals: [{}]}
- {name: evening, time_intervals: [{times: [&evening {start_time: '18:00', end_time: '23:59'}]}]}
- {name: morning, time_intervals: [{times: [&morning {start_time: '00:00', end_time: '06:00'}]}]}
- {name: early, time_intervals: [{times: [{start_time: '00:01', end_time: '06:00'}]}]}
- {name: late, time_intervals: [{times: [{start_time: '22:00', end_time: '24:00'}]}]}
- {name: night, time_intervals: [{times: [*evening, *morning], location: Europe/Paris}]}
- {name: one_day, time_intervals: [{times: [*evening, *morning], days_of_month: ['1']}]}
- {name: one_year, time_intervals: [{times: [*evening, *morning], years: ['2031']}]}
"""
ACTIVE, MUTE = "active_time_intervals", "mute_time_intervals"


@pytest.fixture
def notes(tmp_path, capsys):
    def check(route: str) -> list[str]:
        file = tmp_path / "alertmanager.yml"
        root = f"receiver: team, repeat_interval: 14d, routes: [{{matchers: [a=b], {route}}}]"
        file.write_text(f"route: {{{root}}}{REST}")
        assert main(["check-config", "--strict", str(file)]) == 0
        printed = capsys.readouterr()
        assert printed.out.endswith(" - 0 templates\n\n")
        return printed.err.splitlines()

    return check


@pytest.mark.parametrize(
    ("route", "words"),
    [
        (f"{ACTIVE}: [office], group_interval: 24h", "group_interval of 1d"),
        (f"{ACTIVE}: [tokyo], group_interval: 12h", "group_interval of 12h"),
        (f"{MUTE}: [morning], group_interval: 2d", "group_interval of 2d"),
        (f"{MUTE}: [weekend], group_interval: 1w", "can miss"),
        (f"{MUTE}: [weekend], routes: [{{matchers: [c=d]}}]", f"repeat {MUTE}: [weekend]"),
        (f"{ACTIVE}: [office], routes: [{{matchers: [c=d]}}, {{receiver: team}}]", "and 1 more"),
        (f"{MUTE}: [weekend], routes: [{{receiver: nobody, routes: [{{receiver: team}}]}}]", "any hour"),
        (f"{MUTE}: [weekend], routes: [{{matchers: [severity=critical]}}]", "any hour"),
        (f"{MUTE}: [late, early]", "'early' starts at 00:01"),
        (f"{MUTE}: [night]", "'night' ends at 23:59, so its routes notify"),
        (f"{ACTIVE}: [night]", "'night' ends at 23:59, so its routes are muted"),
        (f"{MUTE}: [morning, evening]", "'evening' ends at 23:59"),
        (f"{MUTE}: [one_year]", "'one_year' ends at 23:59"),
    ],
)
def test_a_trap_gets_one_note_and_fails_nothing(notes, route: str, words: str) -> None:
    (note,) = notes(route)
    assert note.startswith("Note: ")
    assert words in note


@pytest.mark.parametrize(
    "route",
    [
        f"{ACTIVE}: [office], group_interval: 8h",
        f"{ACTIVE}: [office], group_interval: 30s",
        f"{ACTIVE}: [office], group_interval: 24h, receiver: nobody",
        f"{ACTIVE}: [office, tokyo, evening], group_interval: 12h, {MUTE}: [late]",
        f"{MUTE}: [weekend, december], group_interval: 24h",
        f"{MUTE}: [always], group_interval: 24h",
        f"group_interval: 24h, routes: [{{{ACTIVE}: [office], continue: true}}, {{{MUTE}: [office]}}]",
        f"{MUTE}: [weekend], routes: [{{{MUTE}: [weekend]}}]",
        f"{MUTE}: [weekend], routes: [{{receiver: nobody}}]",
        f"{MUTE}: [weekend], routes: [{{routes: [{{{ACTIVE}: [office]}}]}}]",
        f"{MUTE}: [weekend], routes: [{{matchers: [alertname=Watchdog]}}]",
        f"{MUTE}: [evening]",
        f"{MUTE}: [early]",
        f"{MUTE}: [evening, late, morning]",
        f"{MUTE}: [one_day]",
    ],
)
def test_a_sound_route_gets_no_note(notes, route: str) -> None:
    assert notes(route) == []


def test_a_night_that_lacks_a_minute_on_each_side_of_midnight_gets_both_remedies(notes) -> None:
    remedies = [note.partition(": write ")[2] for note in notes(f"{MUTE}: [evening, early]")]
    assert remedies == ["end_time: '24:00'", "start_time: '00:00'"]
