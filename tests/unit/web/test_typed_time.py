"""A node reads typed times in the zone of whoever asks."""

from collections.abc import Iterator
from typing import Any
from urllib.parse import urlencode

import pytest

from amfast.model.timestamp import parse_rfc3339
from tests.support.nodes import Nodes
from tests.support.typed_times import TABLE

NOW = "2026-12-26T12:00:00Z"


@pytest.fixture(scope="module")
def nodes() -> Iterator[Nodes]:
    with Nodes("{route: {receiver: db}, receivers: [{name: db}]}", 1) as nodes:
        yield nodes


def read(nodes: Nodes, text: str, **parameters: str) -> Any:
    status, answer = nodes.request("GET", f"/time?{urlencode({'text': text, 'now': NOW, **parameters})}")
    assert status == 200
    return answer


@pytest.mark.parametrize("block", TABLE["times"], ids=lambda block: block["now"])
def test_a_time_has_one_meaning_or_a_problem(nodes: Nodes, block: Any) -> None:
    for text, tense, expected in block["cases"]:
        answer = read(nodes, text, tense=tense, zone=block["zone"], now=block["now"])
        if expected.endswith("Z"):
            assert parse_rfc3339(answer["time"]) == parse_rfc3339(expected), text
        else:
            assert expected in answer["problem"], text


def test_a_duration_counts_from_a_given_start(nodes: Nodes) -> None:
    assert read(nodes, "2h", **{"from": "2027-01-03T03:00:00Z"}) == {"time": "2027-01-03T05:00:00.000Z"}


@pytest.mark.parametrize(
    ("text", "zone"),
    [("tomorrow 14:30", "Asia/Calcutta"), ("tomorrow 9am", ""), ("tomorrow 10am europe/berlin", "UTC")],
)
def test_a_zone_may_have_its_former_name_or_small_letters_and_is_utc_by_default(
    nodes: Nodes, text: str, zone: str
) -> None:
    assert read(nodes, text, zone=zone) == {"time": "2026-12-27T09:00:00.000Z"}


@pytest.mark.parametrize(
    "zone", ["Etc/Unknown", "Europe", "../UTC", "a/" * 2000, "\0"], ids=lambda zone: zone[:12]
)
def test_an_unknown_zone_stops_only_the_texts_that_need_it(nodes: Nodes, zone: str) -> None:
    assert "unknown time zone" in read(nodes, "14:00", zone=zone)["problem"]
    for text in "2h", "14:00 UTC":
        assert read(nodes, text, zone=zone) == {"time": "2026-12-26T14:00:00.000Z"}


@pytest.mark.parametrize("name", ["tense", "now", "from"])
def test_a_wrong_parameter_is_refused_by_its_name(nodes: Nodes, name: str) -> None:
    status, answer = nodes.request("GET", f"/time?text=2h&{name}=soon")
    assert (status, answer.split()[0]) == (400, name)
