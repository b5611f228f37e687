"""What ``amfast-load outage`` expects of a target, what it leaves to it, and how it searches."""

import json
from copy import replace

import pytest

from amfast.programs.load.__main__ import main
from amfast.programs.load.identity import Identity
from amfast.programs.load.outage.alerts import OutageAlerts, group_of
from amfast.programs.load.outage.flags import parse_outage
from amfast.programs.load.outage.intake import Intake
from amfast.programs.load.outage.ledger import ChangeTimes, Ledger
from amfast.programs.load.outage.report import OutageReport
from amfast.programs.load.outage.result import OutageResult
from amfast.programs.load.outage.scenario import GROUP_BY, OutageScenario
from amfast.programs.load.outage.search import next_size
from amfast.programs.load.outage.workload import Workload
from amfast.programs.load.report import machine, save

ALERTS = OutageAlerts("abc")
PLAIN, SILENCED, SOURCE, TARGET = 1, 97, 0, 899
"""The source is silenced too, so that it needs no notification of its own."""


def outage(begins: dict[int, float], ends: dict[int, float], allow_copies: bool = False) -> Ledger:
    def send(changes: ChangeTimes, times: dict[int, float]) -> None:
        for number, at_s in times.items():
            changes.sent(range(number, number + 1), at_s)
            changes.answered(range(number, number + 1), at_s)

    ledger = Ledger(OutageScenario(alerts=2000, allow_copies=allow_copies), ALERTS, 3, 0)
    send(ledger.begins, begins)
    send(ledger.ends, ends)
    return ledger


def message(status: str, *numbers: int, alerts: OutageAlerts = ALERTS) -> bytes:
    group = {name: alerts.labels(numbers[0])[name] for name in GROUP_BY}
    listed = [json.loads(alerts.json(number, "", "")) | {"status": status} for number in numbers]
    return json.dumps({"status": status, "groupLabels": group, "alerts": listed}).encode()


BOTH = {TARGET: 0, SOURCE: 0}
CASES = {
    "in time": ({PLAIN: 0}, {PLAIN: 120}, [20], [160], ""),
    "never notified": ({PLAIN: 0}, {PLAIN: 120}, [], [], "missing"),
    "never resolved": ({PLAIN: 0}, {PLAIN: 120}, [10], [], "missing"),
    "late at first": ({PLAIN: 0}, {}, [21], [], "late"),
    "resolved late": ({PLAIN: 0}, {PLAIN: 120}, [10], [161], "late"),
    "may have missed the first flush": ({PLAIN: 9.5}, {}, [41], [], ""),
    "ended before it was due": ({PLAIN: 90}, {PLAIN: 120}, [], [], ""),
    "a follower's duplicate": ({PLAIN: 0}, {}, [10, 40], [], "duplicate"),
    "resolved while it fires": ({PLAIN: 0}, {}, [10], [40], "wrong"),
    "a follower's old view": ({PLAIN: 90}, {PLAIN: 101}, [130], [135], ""),
    "firing long after its end": ({PLAIN: 90}, {PLAIN: 101}, [150], [], "wrong"),
    "silenced and quiet": ({SILENCED: 0}, {SILENCED: 120}, [], [], ""),
    "silenced and notified": ({SILENCED: 0}, {}, [10], [], "wrong"),
    "inhibited and quiet": (BOTH, {TARGET: 125, SOURCE: 120}, [], [], ""),
    "inhibited and notified": (BOTH, {}, [10], [], "wrong"),
    "resolved while inhibited": (BOTH, {TARGET: 60}, [], [70], "wrong"),
    "resolved with its source": (BOTH, {TARGET: 120, SOURCE: 120}, [], [130], ""),
    "won the race with its source": ({TARGET: 0, SOURCE: 9.5}, {TARGET: 60}, [10], [], ""),
    "lost the race with its source": ({TARGET: 0, SOURCE: 11}, {}, [], [], ""),
    "due before its source came": ({TARGET: 0, SOURCE: 60}, {}, [], [], "missing"),
    "inhibited after it was notified": ({TARGET: 0, SOURCE: 60}, {TARGET: 120}, [10], [], ""),
    "freed and notified": (BOTH, {SOURCE: 60}, [100], [], ""),
    "freed and forgotten": (BOTH, {SOURCE: 60}, [], [], "missing"),
}


@pytest.mark.parametrize(("begins", "ends", "firing", "resolved", "fault"), CASES.values(), ids=CASES)
def test_only_what_no_correct_node_would_do_is_a_fault(begins, ends, firing, resolved, fault):
    ledger = outage(begins, ends)
    for status, times in (("firing", firing), ("resolved", resolved)):
        for at_s in times:
            ledger.read(message(status, next(iter(begins))), at_s)
    assert ledger.verdict(300).faults.counts == ({fault: 1} if fault else {})


@pytest.mark.parametrize(
    "body",
    [
        b"[]",
        b"\xff",
        message("firing", 1, 4),
        message("firing", 1, 1),
        message("firing", 5000),
        message("firing", 1).replace(b"api-1", b"api-2"),
        message("firing", 1).replace(b"is not ready", b"is ready"),
        message("firing", 1).replace(b"firing", b"resolved", 1),
    ],
    ids=[
        "no object",
        "no text",
        "two groups",
        "twice",
        "unknown",
        "other label",
        "other annotation",
        "other status",
    ],
)
def test_a_garbled_notification_is_wrong(body):
    ledger = outage({1: 0, 4: 0}, {})
    ledger.read(body, 10)
    assert ledger.faults.counts == {"wrong": 1}


@pytest.mark.parametrize(("other_begins_s", "wrong"), [(0, 1), (65, 0)])
def test_a_group_is_not_resolved_while_a_notified_alert_of_it_fires(other_begins_s, wrong):
    first, other = 3, 3 + 899 * 2
    ledger = outage({first: 0, other: other_begins_s}, {first: 60})
    ledger.read(message("firing", first, other), other_begins_s + 10)
    ledger.read(message("resolved", first), 80)
    assert ledger.faults.counts["wrong"] == wrong


def test_notifications_of_another_run_are_no_fault_and_no_pass():
    ledger = outage({PLAIN: 0}, {})
    ledger.read(message("firing", PLAIN, alerts=OutageAlerts("def")), 10)
    result = OutageResult(1, 3, ledger.verdict(15), False, [], [], {}, 0, 0, [])
    assert result.failures == ["the notifications were not seen"]


def test_a_trial_gives_no_more_time_to_an_alert_that_was_taken_late():
    assert outage({PLAIN: 15}, {}).verdict(20, all_due_s=20).faults.counts == {"missing": 1}


def test_duplicates_that_are_allowed_are_counted_and_excuse_nothing_else():
    ledger = outage({PLAIN: 0}, {PLAIN: 120}, allow_copies=True)
    for at_s in (10, 25):
        ledger.read(message("firing", PLAIN), at_s)
    faults = ledger.verdict(300).faults
    assert (faults.counts["duplicate"], faults.failures) == (1, ["1 missing"])


def test_a_search_that_counts_duplicates_passes_with_them_and_lists_them_where_they_are_known():
    settings = parse_outage(["--search", "--count-copies", "--name=it"])
    trials = []
    for begins in ({PLAIN: 0}, {PLAIN: 0, PLAIN + 1: 0}):
        ledger = outage(begins, {}, settings.scenario.allow_copies)
        for at_s in (10, 25):
            ledger.read(message("firing", PLAIN), at_s)
        trials.append(OutageResult(len(begins), 3, ledger.verdict(60), False, [], [], {}, 0, 0, []))
    assert OutageReport(settings, Workload(settings), {"it": trials}, 0).markdown().splitlines()[-2:] == [
        "| it | 1 | 2 | 1 | passed. |",
        "| it | 2 | 2 | unknown | not passed: 1 missing. |",
    ]


def test_the_sources_of_an_alert_are_those_that_its_rule_names():
    labels = list(map(ALERTS.labels, range(40_000)))
    sources: dict[tuple[str, ...], list[int]] = {}
    for number, own in enumerate(labels):
        if (own["severity"], own["cluster"]) == ("critical", "eu-0"):
            sources.setdefault(tuple(map(own.get, GROUP_BY)), []).append(number)
    for number, own in enumerate(labels[:3000]):
        expected = sources[tuple(map(own.get, GROUP_BY))] if own["severity"] == "info" else []
        assert list(ALERTS.sources(number, len(labels))) == expected


def report_of(*identities: Identity) -> OutageReport:
    """Each has sent a duplicate, and has notified an alert that began later after 34 s."""
    settings = parse_outage(["--program=a", "--program=b", "--alerts=2000"])
    results = {}
    for name, identity in zip("ab", identities, strict=True):
        ledger = outage({PLAIN: 0, PLAIN + 3: 60}, {}, allow_copies=identity.product == "Alertmanager")
        for number, at_s in ((PLAIN, 10), (PLAIN, 25), (PLAIN + 3, 94)):
            ledger.read(message("firing", number), at_s)
        result = OutageResult(2, 3, ledger.verdict(120), False, [], [], {}, 0, 0, [(0, 0), (1, 1)])
        results[name] = [replace(result, identity=identity, intake=Intake(1000, 2000, 0.1))]
    return OutageReport(settings, Workload(settings), results, 1_800_000_000)


def test_a_report_and_each_of_its_charts_name_the_programs_the_machine_and_the_date():
    files = report_of(Identity("amfast", "0.8.0"), Identity("Alertmanager", "0.25.0")).files()
    assert json.loads(files.pop("report.json"))["programs"]["b"]["version"] == "0.25.0"
    assert len(files) == 5
    for text in files.values():
        assert all(
            word in text for word in ("amfast 0.8.0", "Alertmanager 0.25.0", machine()["cpu"], "2027-01-15")
        )
    assert "**Alertmanager 0.25.0 is an old version." in files["report.md"]


def test_a_report_begins_with_what_a_buyer_asks_and_shows_each_delay_beside_its_limit():
    text = report_of(Identity("amfast", "0.8.0"), Identity("Alertmanager", "0.34.0")).markdown()
    assert [line.split(" | ")[0][2:] for line in text.splitlines() if line.startswith("|")][2:8] == [
        "new alerts a second",
        "repeated alerts a second",
        "CPU of a node in all",
        "memory of a node",
        "time to list all alerts",
        "duplicates",
    ]
    assert "| longest delay of first alerts (late after 20 s) | 10.0 s | 10.0 s |" in text
    assert "| longest delay of later alerts (late after 40 s) | 34.0 s | 34.0 s |" in text
    assert "- **amfast 0.8.0**: not passed: 1 duplicate\n" in text
    assert "- **Alertmanager 0.34.0**: passed. Its duplicates are counted and not judged" in text
    assert "old version" not in text
    assert "copie" not in text


def test_the_usual_outage_has_1798_groups():
    assert len(set(map(group_of, range(OutageScenario().alerts)))) == 1798


@pytest.mark.parametrize("capacity", [0, 10, 11, 2000, 30_000, 250_000, 1_000_000])
def test_the_search_ends_within_a_quarter_of_the_capacity(capacity):
    passed, failed, tried = None, None, set()
    while size := next_size(passed, failed, 30_000, 1_000_000):
        assert size not in tried
        tried.add(size)
        passed, failed = (size, failed) if size <= capacity else (passed, size)
    assert capacity / 1.25 <= (passed or 0) <= capacity


@pytest.mark.parametrize(
    ("flags", "text"),
    [
        ("--phase=5s", "--phase must be from 40s"),
        ("--nodes=2", "--nodes needs --program"),
        ("--count-duplicates", "--count-duplicates needs --search"),
        ("--compare --program=a", "leave out --program"),
        ("--compare --target=127.0.0.1:1", "leave out --target"),
        ("--config.file=a.yml --receiver-url=http://127.0.0.1:1/", "notify only the tool"),
        ("--config.file=a.yml --may-page", "notify only the tool"),
        ("--max-alerts=20", "--max-alerts needs --search"),
        ("--program=a --target=127.0.0.1:1", "leave out --target"),
        ("--program=", "is empty"),
        ("--program=a --program=b --name=c", "a --name of its own"),
        ("--receiver=0.0.0.0:9099", "add --receiver-url"),
    ],
)
def test_flags_that_cannot_work_are_refused(flags, text, capsys):
    assert main(["outage", "--print-config", *flags.split()]) == 2
    assert text in capsys.readouterr().err


def test_a_missing_program_is_named_before_another_is_run(capsys):
    assert main(["outage", "--program=false", "--program=./nothing"]) == 2
    assert "cannot start './nothing'" in capsys.readouterr().err


def test_the_messages_to_the_users_integrations_stand_beside_the_verdict_and_in_its_chart():
    report = report_of(Identity("amfast", "0.8.0"), Identity("Alertmanager", "0.34.0"))
    for runs, count in zip(report.results.values(), (25, 605), strict=True):
        runs[0] = replace(runs[0], messages={"msteamsv2": count})
    files = report.files()
    top = files["report.md"].partition("## What was measured")[0]
    assert "| messages to msteamsv2 | 25 | 605 |" in top
    assert "not passed: 1 duplicate\n  - It sent 25 message(s) to your other integrations" in top
    assert "were owed a notification" in top
    for text in (top, files["faults.svg"]):
        assert all(words in text for words in ("msteamsv2", "605", "not judged", "notice", "never refuses"))
    assert "less work" not in files["report.md"]


def test_each_chart_names_the_size_and_the_summary_says_which_way_is_better():
    files = report_of(Identity("amfast", "0.8.0"), Identity("Alertmanager", "0.34.0")).files()
    assert all("2,000 alerts, 3 node(s)" in text for name, text in files.items() if name.endswith(".svg"))
    for words in ("↑ more is better", "new alerts a second ↑", "memory of a node ↓", "duplicates ↓"):
        assert words in files["summary.svg"]


def test_a_run_without_a_result_leaves_an_earlier_report_alone(tmp_path, capsys):
    (tmp_path / "report.md").write_text("earlier")
    assert main(["outage", "--program=false", f"--report={tmp_path}"]) == 2
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {"report.md": "earlier"}
    assert "is that of an earlier run" in capsys.readouterr().err


def test_a_new_report_leaves_no_earlier_chart_of_the_tool_and_all_other_files(tmp_path):
    save(report_of(Identity("amfast", "0.8.0"), Identity("Alertmanager", "0.34.0")).files(), tmp_path)
    (tmp_path / "rate.svg").touch()  # Another mode has a chart of this name.
    save({"report.md": ""}, tmp_path)
    assert {file.name for file in tmp_path.iterdir()} == {"report.md", "report.json", "rate.svg"}
