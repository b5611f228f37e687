"""Retries and repeats are one entry for people, whichever node has recorded them and wherever a page ends."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from amfast.events import GroupInfo
from amfast.history import runs, selection
from amfast.history.batch import EventRow
from amfast.history.extent import Progress
from amfast.history.reading import Reader
from amfast.history.rows import details_from
from amfast.history.store import HistoryStore
from amfast.model.timestamp import NS, Time, format_ms
from tests.support.nodes import Nodes
from tests.unit.history.records import GROUP, ROOM, ask, fired

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 3m
  routes: [{receiver: chat, matchers: [team=web]}]
receivers:
- {name: page, webhook_configs: [{url: 'http://page/'}]}
- {name: chat, webhook_configs: [{url: 'http://chat/'}]}
"""
DOWN = {"alertname": "Down", "instance": "db1"}
SLOW = {"alertname": "Slow", "instance": "web1", "team": "web"}
NODES = ["node0", "node1", "node2"]


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 3, "page chat").with_histories(tmp_path) as nodes:
        yield nodes


def entries(nodes: Nodes, query: str, limit: int = 1000) -> list[Any]:
    """All pages, each from the next node."""
    found, after, node = [], "", 0
    while after is not None:
        page = nodes.get(f"history?{query}&limit={limit}&after={after}", node)
        found += page["entries"]
        after, node = page["next"], (node + 1) % len(nodes.nodes)
    return found


def test_an_outage_is_one_entry_of_each_group_since_its_first_failure_on_any_page(nodes: Nodes) -> None:
    nodes.receivers["page"].mode = "fails"
    nodes.post(DOWN, {"alertname": "Full"}, SLOW)
    nodes.pass_s(300)
    nodes.post(DOWN | {"instance": "db2"})
    nodes.pass_s(300)
    nodes.reload()
    nodes.receivers["page"].mode = "well"
    nodes.pass_s(100)
    failures = entries(nodes, "event=failed")
    joined = entries(nodes, "join=true")
    assert len(failures) > 50
    assert not any("run" in entry for entry in failures)
    outages = [entry for entry in joined if entry["event"] == "failed"]
    assert sorted(entry["group"]["labels"]["alertname"] for entry in outages) == ["Down", "Full"]
    for outage in outages:
        own = [entry for entry in failures if entry["group"] == outage["group"]]
        assert (outage["id"], outage["run"]["since"]) == (own[0]["id"], own[-1]["at"])
        assert (outage["run"]["nodes"], outage["run"]["mayBeOlder"]) == (NODES, False)
        assert outage["run"]["count"] >= len(own)
    assert [entry["run"]["nodes"] for entry in joined if entry["event"] == "reloaded"] == [NODES]
    for limit in (1, 3):
        assert entries(nodes, "join=true", limit) == joined
    assert entries(nodes, "join=true&event=failed&since=4m") == outages

    counts = nodes.get("history/counts?since=20m&steps=4")
    assert counts["failedGroups"] == {"total": 2, "steps": [0, 2, 2, 2]}
    assert sum(counts["failed"]) == len(failures)


def test_repeats_are_one_entry_and_the_first_notification_keeps_its_place(nodes: Nodes) -> None:
    nodes.post(SLOW)
    nodes.pass_s(900)
    sent = entries(nodes, "event=notified")
    repeat, first = entries(nodes, "join=true&event=notified", 1)
    assert first == sent[-1]
    run = {"since": first["at"], "mayBeOlder": False, "count": len(nodes.notified), "nodes": ["node0"]}
    assert repeat == sent[0] | {"run": run}
    assert len(sent) > 3


def test_a_restart_of_one_node_does_not_divide_an_outage_but_that_of_all_does(nodes: Nodes) -> None:
    nodes.receivers["page"].mode = "fails"
    nodes.post(DOWN)
    for node in range(3):
        nodes.pass_s(120)
        nodes.restart(node)
    nodes.pass_s(120)
    query = "event=failed&join=true"
    (earlier,) = [entry for entry in entries(nodes, query) if "run" in entry and "503" in entry["error"]]
    assert earlier["run"]["since"] == entries(nodes, "event=failed")[-1]["at"]
    for node in range(3):
        nodes.crash(node)
    nodes.pass_s(30)
    for node in range(3):
        nodes.start(node)
    nodes.pass_s(200)
    gap = nodes.get("history")["coverage"]["gaps"][-1]
    after, before = [entry for entry in entries(nodes, query) if "503" in entry["error"]]
    assert before["run"]["since"] == earlier["run"]["since"]
    assert before["at"] <= gap["from"] < gap["to"] <= after["run"]["since"]
    assert after["run"]["mayBeOlder"]


def test_words_and_a_receiver_select_the_same_for_the_chart_as_for_the_entries(nodes: Nodes) -> None:
    nodes.receivers["page"].mode = "fails"
    nodes.post(DOWN, SLOW)
    nodes.pass_s(50)
    for query, numbers in {
        "search=DB1": (1, 0, 1),
        "receiver=chat": (1, 1, 0),
        "search=x": (0, 0, 0),
    }.items():
        counts = nodes.get(f"history/counts?steps=1&{query}")
        assert (*counts["fired"], *counts["notified"], counts["failedGroups"]["total"]) == numbers
        kinds = [entry["event"] for entry in entries(nodes, f"join=true&{query}")]
        assert tuple(map(kinds.count, ("fired", "notified", "failed"))) == numbers
    assert nodes.request("GET", "/history/counts?receiver=(")[0] == 400


@pytest.fixture(params=[1, 2], ids=["alone", "cluster"])
def failing(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Nodes]:
    """The pager has been down for 7 minutes, with a flush every 5."""
    config = CONFIG.replace("group_interval: 1m", "group_interval: 5m").replace("3m", "1h")
    with Nodes(config, request.param, "page chat").with_histories(tmp_path) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(DOWN)
        nodes.pass_s(420)
        yield nodes


def test_an_outage_names_the_alerts_that_have_left_it(failing: Nodes) -> None:
    failing.post(DOWN | {"instance": "db2"})
    failing.pass_s(300)
    failing.silence("instance=db1", for_s=7200)
    failing.pass_s(600)
    for query, instances in {"": ["db1", "db2"], "search=db1": ["db1"]}.items():
        (outage,) = entries(failing, f"join=true&event=failed&{query}")
        assert sorted(alert["labels"]["instance"] for alert in outage["alerts"]) == instances
        assert outage["firing"] == len(instances)
    (outage,) = entries(failing, "join=true&event=failed&alerts=1")
    assert (outage["firing"], len(outage["alerts"])) == (2, 1)


def test_the_chart_has_each_step_of_the_retries_and_a_silence_ends_them(failing: Nodes) -> None:
    assert failing.get("history/counts?since=5m&steps=5")["failedGroups"] == {"total": 1, "steps": [1] * 5}
    failing.pass_s(30)
    failing.silence("instance=db1", for_s=600)
    failing.pass_s(270)
    assert failing.get("history/counts?since=8m&steps=8")["failedGroups"]["steps"] == [1] * 4 + [0] * 4
    failing.pass_s(900)
    later, earlier = entries(failing, "join=true&event=failed", 1)
    (silenced,) = entries(failing, "event=silenced")
    assert earlier["at"] < silenced["at"] < later["run"]["since"]
    assert not later["run"]["mayBeOlder"]


START_NS = 1_700_000_000 * NS
SMS = GroupInfo(GROUP.key, GROUP.labels, "sms", name=GROUP.name)


def at_ns(minute: int) -> int:
    return START_NS + minute * 60 * NS


def event(kind: str, minute: int, group: GroupInfo = GROUP, **fields: object) -> EventRow:
    details = details_from({"integration": {"name": "webhook", "index": 0}} | fields)
    return EventRow(at_ns(minute), kind, group, details, (1, 2), ())


def failure(minute: int, error: str = "code 503: no", group: GroupInfo = GROUP, **fields: object) -> EventRow:
    return event("failed", minute, group, **({"error": error, "attempts": 2, "triesAgain": False} | fields))


def outages(tmp_path: Path, events: list[Any], query: str = "") -> list[Any]:
    store = HistoryStore(tmp_path / "history.db", ROOM)
    store.write(events, 0, Progress(START_NS, at_ns(100_000)))
    found: list[Any] = ask(store, f"join=true&event=failed&{query}")["entries"]
    store.close()
    return found


@pytest.mark.parametrize(
    ("between", "attempts"),
    [
        (event("notified", 5, SMS, reason="first notification"), [8]),
        (event("notified", 5, reason="first notification"), [4, 4]),
        (fired(at_ns(5), 1, 2), [4, 4]),
        (fired(at_ns(5), 2), [8]),
        (fired(at_ns(5), 3), [8]),
        (failure(5, "code 400: no"), [8, 2]),
        (failure(5, group=SMS), [8, 2]),
        (failure(5, triesAgain=True), [8]),
    ],
    ids=[
        "another receiver",
        "a success",
        "a new firing",
        "an alert that joins",
        "another alert",
        "another error",
        "a fallback",
        "attempts that a later entry includes",
    ],
)
def test_only_a_success_or_a_new_firing_divides_the_attempts_that_failed_alike(
    tmp_path: Path, between: object, attempts: list[int]
) -> None:
    found = outages(tmp_path, [failure(1), failure(2), between, failure(8), failure(9)])
    assert [entry["run"]["count"] if "run" in entry else entry["attempts"] for entry in found] == attempts


@pytest.mark.parametrize(
    ("kind", "group", "alerts", "lines"),
    [
        ("silenced", None, (1, 2), 2),
        ("inhibited", None, (1, 2), 2),
        ("silenced", None, (1,), 1),
        ("muted", GROUP, (1, 2), 2),
        ("muted", GroupInfo("other", GROUP.labels, "sms", name=("other", "sms")), (1, 2), 1),
    ],
)
def test_a_mute_of_all_its_alerts_ends_an_outage(
    tmp_path: Path, kind: str, group: GroupInfo | None, alerts: tuple[int, ...], lines: int
) -> None:
    mute = EventRow(at_ns(5), kind, group, details_from({"by": {}}), alerts)
    assert len(outages(tmp_path, [failure(1), failure(2), mute, failure(8), failure(9)])) == lines


@pytest.mark.parametrize(("minute", "attempts", "lines"), [(61, 1, 1), (300, 1, 2), (300, 900, 1)])
def test_hours_without_an_attempt_end_an_outage(
    tmp_path: Path, minute: int, attempts: int, lines: int
) -> None:
    events = [failure(1, attempts=1, triesAgain=attempts > 1), failure(minute, attempts=attempts)]
    assert len(outages(tmp_path, events)) == lines


def test_each_notification_that_never_arrived_keeps_its_entry(tmp_path: Path) -> None:
    found = outages(tmp_path, [failure(minute, "never arrived: 503", attempts=0) for minute in (1, 2)])
    assert ["run" in entry for entry in found] == [False, False]


def test_errors_that_differ_only_in_a_port_or_an_id_are_alike(tmp_path: Path) -> None:
    errors = ["read 10.0.0.1:50311: reset (id 7f3a9c)", "read 10.0.0.1:50999: reset (id b20e11)"]
    (outage,) = outages(tmp_path, [failure(minute, error) for minute, error in enumerate(errors)])
    assert (outage["error"], outage["run"]["count"]) == (errors[-1], 4)


def test_a_page_reads_no_further_back_than_its_runs_and_says_if_it_has_stopped_before(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    read, entries_row = [], Reader.entries_row
    monkeypatch.setattr(Reader, "entries_row", lambda *given: read.append(given[1]) or entries_row(*given))
    events = [*(failure(minute, "x" * 40_000) for minute in range(100)), fired(at_ns(100), 1, 2)]
    events += [failure(minute, "x" * 40_000) for minute in range(101, 131)]
    since = f"since={format_ms(Time(at_ns(125)))}"
    (outage,) = outages(tmp_path, events, since)
    assert (outage["run"]["since"], outage["run"]["mayBeOlder"]) == (format_ms(Time(at_ns(101))), False)
    assert 30 <= len(set(read)) < 35
    monkeypatch.setattr(runs, "EARLIER_MAX", 5)
    (outage,) = outages(tmp_path, [], since)
    assert outage["run"]["mayBeOlder"]


def test_a_page_that_finds_only_retries_ends_early_and_the_next_ones_lead_on(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(selection, "CONTINUED_MAX", 10)
    store = HistoryStore(tmp_path / "history.db", ROOM)
    store.write([fired(at_ns(0), 1, 2), *map(failure, range(1, 26))], 0, Progress(START_NS, at_ns(30)))
    pages, after = [], ""
    while after is not None:
        page = ask(store, f"join=true&after={after}")
        pages.append([(entry["event"], entry.get("run", {}).get("count")) for entry in page["entries"]])
        after = page["next"]
    store.close()
    assert pages == [[("failed", 50)], [], [("fired", None)]]
