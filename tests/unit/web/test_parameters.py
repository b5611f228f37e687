"""Every parameter of every route keeps to its stated range, or is refused by its name."""

import json
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from amfast.web.params import Params, params_of
from amfast.web.route import API_PATH, Slots
from tests.support.api_calls import call
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 1s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
RANGES = {
    ("history", "limit"): (1000, lambda answer: len(answer["entries"])),
    ("history", "alerts"): (10_000, lambda answer: max(len(one["alerts"]) for one in answer["entries"])),
    ("explain", "limit"): (100, lambda answer: len(answer["alerts"])),
    ("alerts/labels", "limit"): (100, lambda answer: max(len(answer["names"]), len(answer["labels"]))),
    ("alerts/groups/summary", "limit"): (1000, lambda answer: len(answer["groups"])),
    ("alerts/groups/summary", "alerts"): (
        20,
        lambda answer: max(len(one["worst"]) for one in answer["groups"]),
    ),
}
"""The manual states these ranges, which begin at 1. Each comes with what the number limits in an answer."""
NEEDED = {"explain": "filter=team=a&"}
IN_ALERTMANAGERS_WORDS = {("alerts", "filter"), ("alerts/groups", "filter"), ("silences", "filter")}
EDGES = [
    *map(
        str,
        (0, 1, 2, -1, 20, 21, 100, 101, 1000, 1001, 10_000, 10_001, 2**31, 2**63 - 1, 2**63, 2**64, 10**30),
    ),
    *(
        "0" * 9 + "5000",
        "9" * 5000,
        "1.5",
        "1e3",
        "+1",
        " 1",
        "\u0661",
        "²",
        "NaN",
        "true",
        "null",
        "\0",
        "\n",
        "é" * 201,
    ),
    *(
        f"{year}-12-31T23:59:59{zone}"
        for year in ("0000", "0001", "1969", "2262", "9999")
        for zone in ("Z", "-23:59")
    ),
    *(
        "2027-02-30T00:00:00Z",
        "2027-12-31T23:59:59Z",
        "292y",
        "293y",
        "9999999999y",
        "-1h",
        "0s",
        "1" * 400 + "h",
    ),
    *(f"{at}.{tie}" for at in (0, 2**63 - 1, 10**19 - 1) for tie in (0, 10**31 - 1)),
    *(f"{quiet}.9.{sign}{'9' * 21}.{'f' * 16}" for quiet in (0, 1) for sign in ("", "-")),
    *(
        "(",
        "a{1001}",
        "(a*)*b",
        "a=",
        "=a",
        "a=~(",
        '{a="b"',
        "{}",
        'a="\\ud800"',
        'a="\\xff"',
        'a!~".*"',
        "fired",
    ),
]
RAW = ["%", "%zz", "a;b", "%ff%fe", "%ed%a0%80"]
"""These are sent without escaping them."""


def values(dice: random.Random) -> Iterator[str]:
    yield from map(quote, EDGES)
    yield from RAW
    for _ in range(15):
        one, other = dice.choices(EDGES, k=2)
        yield quote(one[: dice.randint(0, 30)] + other[dice.randint(0, 5) :][:30])


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1).with_histories(tmp_path) as nodes:
        nodes.post(*({"alertname": f"A{number % 3}", "team": "a", "n": str(number)} for number in range(9)))
        nodes.silence("n=1", for_s=600)
        nodes.pass_s(10)
        yield nodes


def ask(nodes: Nodes, target: str) -> tuple[int, Any]:
    status, body = nodes._within(0, call(nodes.nodes[0].app, target), 0.001)
    return status, json.loads(body)


def parameters(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[str, str]]:
    """Each route with each parameter that it reads, so that new ones are tested without being listed here."""
    names: set[str] = set()
    for method in ("many", "last"):
        read = getattr(Params, method)
        monkeypatch.setattr(Params, method, lambda self, name, read=read: names.add(name) or read(self, name))
    for declared in nodes.nodes[0].app._site.routes:
        is_query = (
            declared.method == "GET" and declared.slots is not Slots.STREAM and "{" not in declared.path
        )
        if declared.is_of_api and is_query:
            route = declared.path.removeprefix(API_PATH)
            names.clear()
            params_of.cache_clear()
            ask(nodes, f"{route}?{NEEDED.get(route, '')}x=y")
            yield from [(route, name) for name in sorted(names)]


def test_a_parameter_keeps_to_its_range_or_is_refused_by_name(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = list(parameters(nodes, monkeypatch))
    assert {("history", "until"), ("explain", "at"), ("silences", "filter"), *RANGES} < set(found)
    wrong = []
    for route, name in found:
        for value in values(random.Random(f"{route} {name}")):
            status, answer = ask(nodes, f"{route}?{NEEDED.get(route, '')}{name}={value}")
            is_right = status == 200 or (
                status == 400 and (name in answer or (route, name) in IN_ALERTMANAGERS_WORDS)
            )
            if value and (route, name) in RANGES:
                most, size = RANGES[route, name]
                is_in_range = value.isdigit() and len(value) < 7 and 1 <= int(value) <= most
                is_right &= (status == 200) == is_in_range and (status != 200 or size(answer) <= int(value))
            if not is_right:
                wrong.append((route, name, value[:50], status, str(answer)[:100]))
    assert wrong == []


def test_times_beyond_those_of_the_history_select_everything_or_nothing(nodes: Nodes) -> None:
    everything = nodes.get("history")["entries"]
    first, last = "0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z"
    assert nodes.get(f"history?since={first}&until={last}")["entries"] == everything != []
    assert (
        nodes.get(f"history?since={last}")["entries"] == nodes.get(f"history?until={first}")["entries"] == []
    )
