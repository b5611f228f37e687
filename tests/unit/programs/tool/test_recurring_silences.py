"""The silence commands of amfast-tool against a whole node, for a recurring silence whose window runs."""

import json
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any

import pytest

from amfast.model.timestamp import NS, Time
from amfast.programs.tool import times
from amfast.programs.tool.__main__ import main
from tests.support.nodes import Nodes
from tests.support.tool_on_nodes import AT_NODE, connect_tool, tool_time

Run = Callable[..., str]


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Iterator[Nodes]:
    """It is Friday, 08:00 UTC."""
    with connect_tool(Nodes("{route: {receiver: a}, receivers: [{name: a}]}"), monkeypatch) as started:
        yield started


@pytest.fixture
def run(nodes: Nodes, capsysbinary: pytest.CaptureFixture[bytes]) -> Run:
    def run(*words: str) -> str:
        nodes.pass_s(0.01)
        status = main([AT_NODE, "--no-version-check", "silence", *words])
        said = b"".join(capsysbinary.readouterr()).decode()
        assert status == 0, said
        return said

    return run


def add(run: Run) -> str:
    now = tool_time()
    repeat = f"daily {now - timedelta(hours=1):%H:%M}-{now + timedelta(hours=1):%H:%M} UTC"
    return run("add", "job=a", f"--repeat={repeat}", "--until=2199-01-01", "-c", "x").split()[0]


def exported(run: Run) -> list[dict[str, Any]]:
    return json.loads(run("query", "--output=json"))


@pytest.mark.usefixtures("terminal")
def test_windows_are_skipped_and_finished_and_the_end_of_the_recurring_silence_is_said_once(run: Run) -> None:
    recurring_id = add(run)
    assert add(run) == recurring_id
    assert run("skip", recurring_id[:8]).startswith("Skipped the window")
    assert "The next is" in run("finish", recurring_id)
    said = run("expire", recurring_id, exported(run)[-1]["id"])
    assert said == f"The recurring silence {recurring_id} has ended, with all its windows.\n"


def test_a_last_day_before_the_next_window_says_that_the_recurring_silence_has_ended(run: Run) -> None:
    until = f"--until={tool_time() + timedelta(days=1):%Y-%m-%d}"
    recurring_id = run(
        "add", "job=a", "--repeat=daily 02:00-02:01 UTC", "--until=2199-01-01", "-c", "x"
    ).split()[0]
    assert "has ended" not in run("update", recurring_id, "--until=2198-01-01")
    run("skip", recurring_id, recurring_id, recurring_id)
    assert f"The recurring silence {recurring_id} has ended" in run("update", recurring_id, until)


_WEEKLY = "add", "job=a", "--repeat=tue 02:00-04:00 UTC", "--until=2199-01-01", "-c", "x"


def test_a_duration_is_refused_beside_a_repetition(run: Run) -> None:
    with pytest.raises(AssertionError, match="leave out --start, --end and --duration"):
        run(*_WEEKLY, "-d", "2h")


def test_the_default_duration_still_passes_beside_a_repetition_but_not_without_a_word(run: Run) -> None:
    assert "--duration has no effect" in run(*_WEEKLY, "-d", "1h")


@pytest.mark.usefixtures("terminal")
def test_a_new_recurring_silence_says_its_first_window_so_that_swapped_times_show(run: Run) -> None:
    assert "Its first window is from" in run(*_WEEKLY)
    assert "Its first window is from" not in run(*_WEEKLY)


def test_an_update_to_end_now_keeps_the_recurring_silence(run: Run) -> None:
    recurring_id = add(run)
    run("update", recurring_id, "--end=now")
    assert " repeats daily" in run("query")


def test_a_file_restores_one_recurring_silence_when_forced_and_when_its_windows_have_passed(
    run: Run, tmp_path: Path
) -> None:
    recurring_id, file = add(run), tmp_path / "silences.json"
    running, pending = exported(run)
    pending["matchers"][0]["value"] = "b"
    passed = {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2020-01-01T01:00:00Z"}
    for flags, span in (["--force"], {}), ([], passed):
        run("expire", recurring_id)
        file.write_text(json.dumps([pending | span, running | span]))
        run("import", *flags, str(file))
        assert {window["annotations"]["amfast_origin"] for window in exported(run)} == {recurring_id}
        assert run("query").count(" repeats daily") == 1


@pytest.mark.usefixtures("terminal")
def test_an_update_reaches_the_recurring_silence_when_its_first_window_is_over(
    nodes: Nodes, run: Run
) -> None:
    recurring_id = add(run)
    assert "exists already" in run("add", "job=a", *schedule_flags(exported(run)[0]), "-c", "x")
    run("update", recurring_id, "--until=2198-01-01")
    assert [window["annotations"]["amfast_until"] for window in exported(run)] == ["2198-01-01"] * 2
    run("finish", recurring_id)
    nodes.pass_s(3)
    assert len(exported(run)) == 1, "the window has ended"
    assert "The times are for the next window" in run("update", recurring_id, "-c", "newer", "--duration=3h")
    (window,) = exported(run)
    length = datetime.fromisoformat(window["endsAt"]) - datetime.fromisoformat(window["startsAt"])
    assert (window["comment"], length) == ("newer", timedelta(hours=3))
    run("update", recurring_id[:8], "--repeat=2nd tue 02:00-02:01 UTC")
    assert run("query").count(" repeats ") == 1
    assert " repeats 2nd tue 02:00-02:01 UTC until 2198-01-01" in run("query")


def test_another_schedule_leaves_the_running_window_alone_and_the_next_one_skipped(run: Run) -> None:
    recurring_id = add(run)
    run("skip", recurring_id)
    before = exported(run)
    start, end = (datetime.fromisoformat(before[1][name]) for name in ("startsAt", "endsAt"))
    end += timedelta(minutes=5)
    run("update", recurring_id, f"--repeat=daily {start:%H:%M}-{end:%H:%M} UTC")
    assert [datetime.fromisoformat(window["endsAt"]) for window in exported(run)] == [
        datetime.fromisoformat(before[0]["endsAt"]),
        end,
    ]


def schedule_flags(window: dict[str, Any]) -> list[str]:
    return [f"--{name}={window['annotations'][f'amfast_{name}']}" for name in ("repeat", "until")]


def test_a_query_by_any_id_shows_the_recurring_silence_until_it_has_ended(nodes: Nodes, run: Run) -> None:
    recurring_id = add(run)
    next_id = exported(run)[1]["id"]
    assert " repeats daily" in run("query", f"--id={next_id}")
    assert run("query", "-q", f"--id={next_id}").split() == [next_id]
    run("finish", recurring_id)
    nodes.pass_s(3)
    assert len(exported(run)) == 1, "the window has ended"
    for name in recurring_id, recurring_id[:8]:
        assert f"{next_id} of the series {recurring_id} repeats daily" in run("query", f"--id={name}")
    assert json.loads(run("query", "--output=json", f"--id={recurring_id}")) == exported(run)
    assert run("query", "-q", "--expired", f"--id={recurring_id}").split() == [recurring_id]
    assert run("query", "-q", "job=b", f"--id={recurring_id}") == ""
    run("expire", recurring_id)
    assert run("query", "-q", f"--id={recurring_id}") == ""


def test_a_query_finds_a_recurring_silence_whose_first_window_is_no_longer_stored(
    run: Run, tmp_path: Path
) -> None:
    run("expire", add(run))
    window = json.loads(run("query", "--expired", "--output=json"))[0]
    recurring_id, window_id = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"
    window["annotations"] = {
        "amfast_repeat": "daily 00:00-24:00 UTC",
        "amfast_until": "2199-01-01",
        "amfast_origin": recurring_id,
    }
    file = tmp_path / "silences.json"
    file.write_text(
        json.dumps([window | {"id": window_id, "endsAt": f"{tool_time() + timedelta(hours=1):%FT%TZ}"}])
    )
    run("import", str(file))
    assert recurring_id not in run("query", "-q") + run("query", "-q", "--expired")
    for name in recurring_id, recurring_id[:8]:
        assert f"of the series {recurring_id} repeats daily" in run("query", f"--id={name}")


def test_a_window_that_has_passed_since_the_export_does_not_replace_the_next(
    run: Run, tmp_path: Path
) -> None:
    recurring_id, file = add(run), tmp_path / "silences.json"
    running, pending = exported(run)
    run("expire", recurring_id)
    pending |= {"startsAt": "2099-01-01T00:00:00.000Z", "endsAt": "2099-01-01T01:00:00.000Z"}
    file.write_text(
        json.dumps(
            [running | {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2020-01-01T01:00:00Z"}, pending]
        )
    )
    run("import", str(file))
    assert [window["startsAt"] for window in exported(run)] == [pending["startsAt"]]


def test_an_import_gives_an_ended_recurring_silence_its_prolonged_window_back(
    run: Run, tmp_path: Path
) -> None:
    recurring_id, file = add(run), tmp_path / "silences.json"
    run("update", recurring_id, "--duration=30h")
    before = exported(run)
    file.write_text(json.dumps(before))
    run("expire", recurring_id)
    for _ in range(2):
        run("import", str(file))
        assert [window["endsAt"] for window in exported(run)] == [window["endsAt"] for window in before]
    run("expire", recurring_id)
    assert exported(run) == []


def test_an_import_restores_an_ended_recurring_silence_whose_window_was_moved_but_an_update_does_not(
    run: Run, tmp_path: Path
) -> None:
    recurring_id, file = run(*_WEEKLY).split()[0], tmp_path / "silences.json"
    start = datetime.fromisoformat(exported(run)[-1]["startsAt"]) + timedelta(hours=3)
    moved = f"--start={start:%FT%TZ}", f"--end={start + timedelta(hours=2):%FT%TZ}"
    window_id = exported(run)[-1]["id"]
    run("update", window_id, *moved)
    before = exported(run)
    file.write_text(json.dumps(before))
    run("expire", recurring_id)
    assert "a silence of its own" in run("update", window_id, *moved)
    assert " repeats " not in run("query")
    run("expire", exported(run)[0]["id"])
    for _ in range(2):
        run("import", str(file))
        assert f"of the series {recurring_id} repeats" in run("query")
        assert [window["endsAt"] for window in exported(run)] == [window["endsAt"] for window in before]


def let_a_window_run_out(nodes: Nodes, run: Run, window_id: str) -> None:
    run("update", window_id, "--start=now", "--duration=4s")
    nodes.pass_s(2)
    assert len(exported(run)) == 2, "the next window is made"
    nodes.pass_s(3)
    assert len(exported(run)) == 1, "the window has ended"


@pytest.mark.parametrize("longer", ["--duration=20m", "--duration=8d", "--end=in 20m"])
def test_the_id_of_a_recurring_silence_prolongs_a_later_window_that_the_work_has_overrun(
    nodes: Nodes, run: Run, longer: str
) -> None:
    start = tool_time() + timedelta(days=2)
    recurring_id = run(*_WEEKLY[:2], f"--repeat={start:%a} 02:00-04:00 UTC", *_WEEKLY[3:]).split()[0]
    let_a_window_run_out(nodes, run, recurring_id)
    let_a_window_run_out(nodes, run, exported(run)[0]["id"])
    (next_window,) = exported(run)
    said = run("update", recurring_id, longer)
    running, pending = exported(run)
    assert f"To change the next one, name {pending['id']}" in said
    assert (running["status"]["state"], pending["startsAt"]) == ("active", next_window["startsAt"])


def test_a_prolonged_window_can_be_shortened_again_and_finished(nodes: Nodes, run: Run) -> None:
    recurring_id = add(run)
    run("update", recurring_id, "--end=in 4s")
    nodes.pass_s(5)
    assert len(exported(run)) == 1, "the window has ended"
    run("update", recurring_id, "--end=in 2h")
    run("update", recurring_id, "--end=in 10m")
    running, _ = exported(run)
    assert datetime.fromisoformat(running["endsAt"]) < tool_time() + timedelta(minutes=11)
    assert run("finish", recurring_id).startswith("Finished")


def test_hours_after_a_window_an_end_is_for_the_next_one(
    nodes: Nodes, run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    recurring_id = add(run)
    run("update", recurring_id, "--end=in 4s")
    nodes.pass_s(5)
    assert len(exported(run)) == 1, "the window has ended"
    hours_later = tool_time() + timedelta(hours=4)
    monkeypatch.setattr(times, "now", lambda: Time(int(hours_later.timestamp()) * NS))
    said = run("update", recurring_id, f"--end={hours_later - timedelta(hours=1):%H:%M} UTC")
    assert "The times are for the next window" in said
    assert [window["status"]["state"] for window in exported(run)] == ["pending"]


@pytest.mark.parametrize(
    ("flags", "hours"),
    [(["--start=20:00 UTC"], (20, 23)), (["--start=19:00 UTC", "--end=20:00 UTC"], (19, 20))],
)
@pytest.mark.usefixtures("terminal")
def test_a_time_without_a_day_is_on_the_day_of_the_window(
    run: Run, flags: list[str], hours: tuple[int, int]
) -> None:
    day = tool_time() + timedelta(days=3)
    recurring_id = run(*_WEEKLY[:2], f"--repeat={day:%a} 21:00-23:00 UTC", *_WEEKLY[3:]).split()[0]
    assert "It lasts from" in run("update", recurring_id, *flags)
    (window,) = exported(run)
    assert [window[edge][:13] for edge in ("startsAt", "endsAt")] == [f"{day:%F}T{hour}" for hour in hours]


def test_a_time_that_has_just_passed_is_not_taken_for_tomorrow_s(nodes: Nodes, run: Run) -> None:
    recurring_id, now = add(run), tool_time()
    passed, later = (f"{now + timedelta(minutes=minutes):%H:%M} UTC" for minutes in (-2, 90))
    run("update", recurring_id, f"--start={passed}", f"--end={later}")
    assert exported(run)[0]["status"]["state"] == "active"
    run("update", recurring_id, f"--end={passed}")
    nodes.pass_s(3)
    assert [window["status"]["state"] for window in exported(run)] == ["pending"], "it has ended"


@pytest.mark.usefixtures("terminal")
def test_the_times_of_a_later_day_name_the_window_that_they_move(run: Run) -> None:
    recurring_id = run(*_WEEKLY).split()[0]
    run("skip", recurring_id)
    start = datetime.fromisoformat(exported(run)[0]["startsAt"])
    said = run("update", recurring_id, f"--start={start + timedelta(days=9):%FT%TZ}", "--duration=1h")
    assert f"The window of {start.astimezone():%A %F %H:%M}" in said
    assert "Its first window is from" in run("update", recurring_id, "--repeat=tue 04:00-02:00 UTC")


def test_a_weekday_that_makes_a_window_last_for_days_is_taken_with_a_warning(run: Run) -> None:
    recurring_id = run(*_WEEKLY).split()[0]
    run("skip", recurring_id)
    assert "Warning: the window now mutes for 75 hours" in run("update", recurring_id, "--end=fri 05:00 UTC")


def test_a_moved_window_that_another_schedule_makes_a_silence_of_its_own_is_named(run: Run) -> None:
    first, added, later = (tool_time() + timedelta(days=ahead) for ahead in (2, 3, 4))
    times = "02:00-04:00 UTC"
    recurring_id = run(
        "add", "job=a", f"--repeat={first:%a} {times}", "--until=2199-01-01", "-c", "x"
    ).split()[0]
    run("update", recurring_id, f"--window={first:%F}", f"--start={later:%F} 02:00 UTC")
    said = run("update", recurring_id, f"--repeat={first:%a},{added:%a} {times}")
    (single,) = (each for each in exported(run) if "amfast_repeat" not in each["annotations"])
    assert f"window of {first:%F} is a silence of its own, {single['id']}" in said


def test_a_last_day_before_any_window_ends_the_recurring_silence_unless_it_is_long_past(run: Run) -> None:
    today = tool_time()
    repeat = f"--repeat={today + timedelta(days=4):%a} 02:00-04:00 UTC"
    recurring_id = run("add", "job=a", repeat, "--until=2199-01-01", "-c", "x").split()[0]
    with pytest.raises(AssertionError, match="no window"):
        run("update", recurring_id, "--until=2020-01-01")
    assert "has ended" in run("update", recurring_id, f"--until={today + timedelta(days=1):%Y-%m-%d}")


def test_the_id_of_an_ended_recurring_silence_names_the_window_that_still_runs(run: Run) -> None:
    recurring_id = add(run)
    # With other matchers the running window has an ID of its own, as every window but the first has.
    running = exported(run)[0] | {"matchers": [{"name": "job", "value": "b", "isRegex": False}]}
    with NamedTemporaryFile("w") as file:
        json.dump([running], file)
        file.flush()
        run("import", file.name)
    run("update", recurring_id, f"--until={tool_time():%F}")
    (running,) = exported(run)
    assert running["id"] != recurring_id
    assert running["id"] in run("query", f"--id={recurring_id}")
    end = f"{tool_time() + timedelta(minutes=10):%FT%T}"
    run("update", recurring_id, f"--end={end}Z")
    assert [(window["id"], window["endsAt"][:19]) for window in exported(run)] == [(running["id"], end)]
    with pytest.raises(AssertionError, match="names no recurring silence that goes on"):
        run("update", recurring_id, "--until=2199-01-01")


def test_a_recurring_silence_that_is_planned_again_while_its_last_window_runs_stays_one(run: Run) -> None:
    recurring_id = add(run)
    run("update", recurring_id, f"--until={tool_time():%F}")
    assert add(run) == recurring_id
    assert [window["status"]["state"] for window in exported(run)] == ["active", "pending"]
    run("expire", recurring_id)
    assert exported(run) == []


def test_a_last_window_that_is_extended_after_its_end_stays_in_its_recurring_silence(
    nodes: Nodes, run: Run
) -> None:
    recurring_id = add(run)
    run("update", recurring_id, f"--until={tool_time():%F}")
    run("finish", recurring_id)
    nodes.pass_s(3)
    assert exported(run) == [], "the window is over"
    for minutes in 20, 10:
        end = f"{tool_time() + timedelta(minutes=minutes):%FT%T}"
        run("update", recurring_id, f"--end={end}Z")
        assert [window["endsAt"][:19] for window in exported(run)] == [end]
    run("expire", recurring_id)
    assert exported(run) == []


def test_the_id_of_a_recurring_silence_that_is_over_names_its_last_window(nodes: Nodes, run: Run) -> None:
    recurring_id = add(run)
    with NamedTemporaryFile("w") as file:
        json.dump([exported(run)[0] | {"matchers": [{"name": "job", "value": "b", "isRegex": False}]}], file)
        file.flush()
        run("import", file.name)
    nodes.pass_s(3)
    assert exported(run)[0]["startsAt"] < f"{tool_time():%FT%T}", "the window has run"
    run("expire", recurring_id)
    run("update", recurring_id, f"--end={tool_time() + timedelta(minutes=10):%FT%T}Z")
    assert [silence["matchers"][0]["value"] for silence in exported(run)] == ["b"]


def test_an_update_that_brings_an_ended_recurring_silence_back_says_so(run: Run) -> None:
    recurring_id = add(run)
    end = exported(run)[0]["endsAt"]
    run("expire", recurring_id)
    assert "repeats again until 2199-01-01" in run("update", recurring_id, f"--end={end}")


def test_a_window_that_is_moved_back_leaves_the_others_skipped(run: Run) -> None:
    recurring_id = run(*_WEEKLY).split()[0]
    run("skip", recurring_id)
    first = exported(run)[-1]
    run("skip", recurring_id)
    second = exported(run)[-1]
    back = first["id"], f"--start={first['startsAt']}", f"--end={first['endsAt']}"
    run("update", *back)
    run("skip", recurring_id, recurring_id)
    run("update", *back)
    assert f"{second['startsAt'][:10]} 04:00:00 UTC (skipped)" in run("query")


def test_any_window_is_skipped_moved_and_brought_back_by_its_day_or_a_time_in_it(run: Run) -> None:
    first, second, third, far = (tool_time().date() + timedelta(days=days) for days in (3, 10, 17, 703))
    schedule = f"--repeat={first:%a} 02:00-04:00 UTC", "--until=2199-01-01"
    recurring_id = run("add", "job=a", *schedule, "-cx").split()[0]
    assert run("skip", recurring_id, f"--window={second}").startswith(f"Skipped the window {second} 02:00")
    assert run("skip", recurring_id, f"--window={far} 03:00 UTC").startswith(f"Skipped the window {far}")
    said = run("update", recurring_id, f"--window={third}", f"--start={third} 05:00 UTC")
    assert said.endswith(f"It is now {third} 05:00:00 UTC to {third} 07:00:00 UTC.\n")
    run("update", recurring_id, f"--repeat={first:%a} 02:00-05:00 UTC")
    listed = run("query")
    assert f"{second} 05:00:00 UTC (skipped)" in listed
    assert f"{third} 07:00:00 UTC (moved)" in listed
    assert run("unskip", recurring_id).startswith(f"The window {second} 02:00")
    assert f"{second} 05:00:00 UTC\n" in run("query")
    with pytest.raises(AssertionError, match="has no window at"):
        run("skip", recurring_id, f"--window={first + timedelta(days=1)}")
    with pytest.raises(AssertionError, match="moves one window"):
        run("update", recurring_id, f"--window={first}", "-cy")


def test_a_script_is_told_what_still_mutes(run: Run) -> None:
    own_id = add(run)
    flags = *schedule_flags(exported(run)[0]), "-cx", "--author=bob"
    like_id, unlike_id = (run("add", matcher, *flags).split()[0] for matcher in ("job=a", "job=b"))
    for action in "skip", "finish":
        warnings = run(action, own_id).splitlines()[1:]
        assert warnings == [
            f"Warning: the recurring silence {like_id} of bob still mutes the same alerts in that window"
        ]
        assert "Warning" not in run(action, like_id)
    windows = [window for window in exported(run) if window["annotations"]["amfast_origin"] == unlike_id]
    assert f"its running window {unlike_id} goes on" in run("expire", windows[-1]["id"])
    assert run("expire", own_id) == ""
