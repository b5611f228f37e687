"""The summary of groups on a real socket, as a page asks for it: the first groups, the next ones, then one of them."""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.alert_side import body_of
from tests.support.alerts import alert
from tests.support.web import RealClock, ServerThread, StandIns, ask, make_site

SUMMARY = "/api/v2/alerts/groups/summary"
FAR_S = 4_000_000_000
POSTED = [
    alert(alertname=name, instance=instance, severity=severity, starts=starts, ends=FAR_S)
    for name, instance, severity, starts in [
        ("DiskFull", "a", "warning", 0),
        ("DiskFull", "b", "critical", 5),
        ("HostDown", "a", "critical", 9),
        ("Slow", "a", "info", 20),
    ]
]


@pytest.fixture(scope="module")
def port() -> Iterator[int]:
    clock = RealClock()
    thread = ServerThread(make_site(StandIns(clock)).handle, clock)
    with thread:
        assert ask(thread.port, "POST", "/api/v2/alerts", body_of(*POSTED)).status == 200
        yield thread.port


def get(port: int, target: str) -> Any:
    answer = ask(port, "GET", target)
    assert answer.status == 200
    return json.loads(answer.body)


def names(answer: Any) -> list[str]:
    return [group["labels"]["alertname"] for group in answer["groups"]]


def test_the_worst_groups_come_first_and_of_these_the_newest(port: int) -> None:
    answer = get(port, SUMMARY)
    assert names(answer) == ["HostDown", "DiskFull", "Slow"]
    assert [(one["severity"], one["alerts"]["active"]) for one in answer["total"]["severities"]] == [
        ("critical", 2),
        ("warning", 1),
        ("info", 1),
    ]


def test_the_next_page_begins_behind_the_one_before(port: int) -> None:
    first = get(port, f"{SUMMARY}?limit=2")
    second = get(port, f"{SUMMARY}?limit=2&after={first['next']}")
    assert names(first) + names(second) == ["HostDown", "DiskFull", "Slow"]
    assert second["next"] is None
    assert first["total"] == second["total"]


def test_the_alerts_of_one_group_are_listed_by_its_id(port: int) -> None:
    group = get(port, SUMMARY)["groups"][1]
    (listed,) = get(port, f"/api/v2/alerts/groups?id={group['id']}")
    assert [one["labels"]["instance"] for one in listed["alerts"]] == ["a", "b"]
    assert get(port, "/api/v2/alerts/groups?id=0123456789abcdef") == []


def test_the_worst_alerts_of_a_group_come_with_its_line(port: int) -> None:
    group = get(port, SUMMARY)["groups"][1]
    (line,) = get(port, f"{SUMMARY}?id={group['id']}&alerts=1")["groups"]
    assert [one["labels"]["instance"] for one in line.pop("worst")] == ["b"]
    assert line == group | {"silencedBy": {}, "inhibitedBy": {}}
    assert names(get(port, f"{SUMMARY}?id=0123456789abcdef")) == []
    narrowed = get(port, f"{SUMMARY}?id={group['id']}&alerts=9&search=warning")["groups"][0]
    assert [one["labels"]["instance"] for one in narrowed["worst"]] == ["a"]


def test_the_labels_of_one_group_are_counted_by_its_id(port: int) -> None:
    group = get(port, SUMMARY)["groups"][1]
    found = get(port, f"/api/v2/alerts/labels?name=severity&id={group['id']}")
    assert found["names"] == [{"name": "severity", "alerts": 2, "values": 2}]
    assert {one["value"] for one in found["labels"]} == {"warning", "critical"}
    assert get(port, "/api/v2/alerts/labels?id=0123456789abcdef") == {"names": [], "labels": []}


def test_the_filters_of_lists_hold_for_the_summary(port: int) -> None:
    assert names(get(port, f"{SUMMARY}?filter=instance%3D%22b%22")) == ["DiskFull"]
    assert names(get(port, f"{SUMMARY}?receiver=unused")) == []


def test_words_are_looked_for_in_what_alerts_say(port: int) -> None:
    assert names(get(port, f"{SUMMARY}?search=host")) == ["HostDown"]
    assert names(get(port, f"{SUMMARY}?search=full&search=CRIT")) == ["DiskFull"]
    assert len(get(port, "/api/v2/alerts?search=full")) == 2


def test_a_user_who_types_a_matcher_learns_which_labels_there_are(port: int) -> None:
    found = get(port, "/api/v2/alerts/labels?part=in")
    assert found["names"] == [{"name": "instance", "alerts": 4, "values": 2}]
    assert found["labels"][0] == {"name": "severity", "value": "info", "alerts": 1}
    of_one = get(port, "/api/v2/alerts/labels?name=instance&filter=alertname%3D%22Slow%22")
    assert of_one["labels"] == [{"name": "instance", "value": "a", "alerts": 1}]
    assert get(port, "/api/v2/alerts/silenced") == {}


@pytest.mark.parametrize("query", ["limit=0", "limit=101", f"part={'x' * 201}", "filter=%7B"])
def test_a_question_for_labels_that_makes_no_sense_is_refused(query: str, port: int) -> None:
    assert ask(port, "GET", f"/api/v2/alerts/labels?{query}").status == 400


@pytest.mark.parametrize(
    "query",
    [
        "limit=0",
        "limit=-1",
        "limit=1001",
        "limit=many",
        "alerts=0",
        "alerts=1001",
        "limit=50&alerts=21",
        "after=x",
        "after=0.5.1",
        "filter=%7B",
        f"search={'x' * 201}",
    ],
)
def test_a_question_that_makes_no_sense_is_refused(query: str, port: int) -> None:
    answer = ask(port, "GET", f"{SUMMARY}?{query}")
    assert answer.status == 400
    assert isinstance(json.loads(answer.body), str)
