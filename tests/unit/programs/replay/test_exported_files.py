"""Exports of the history and recorded events are read as the past of a replay."""

import json
from collections.abc import Callable
from typing import Any

import pytest

from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.programs.replay.sources import of_file, of_node
from tests.unit.programs.replay.pasts import BEGIN_NS, at, change, exported, silence

ODD = {"service name": "a\x85b\u2028c"}
ENTRIES = [
    change(0, "A", **ODD),
    silence('{service name="a\\u0085\\",b=\\"",x!~"y"}', 1, 9),
    change(5, "A", "ended", **ODD),
]
LAYOUTS: dict[str, Callable[[list[Any]], str]] = {
    "as written": lambda entries: exported(*entries).decode() + "\n",
    "jq .": lambda entries: json.dumps({"entries": entries[::-1]}, indent=2, ensure_ascii=False),
    "jq .entries": lambda entries: json.dumps(entries[::-1], indent=2),
    "jq .entries[]": lambda entries: "\r\n".join(json.dumps(one, indent=2) for one in entries),
    "two files in one": lambda entries: (
        f"{exported(entries[0]).decode()}\n\ufeff{exported(*entries[1:]).decode()}"
    ),
}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_history_is_read_in_any_layout_and_encoding(layout: str, encoding: str) -> None:
    past = of_file(LAYOUTS[layout](ENTRIES).encode(encoding))
    assert [(one.labels["service name"], one.ends_ns) for one in past.changes] == [
        (ODD["service name"], None),
        (ODD["service name"], BEGIN_NS + 5 * NS),
    ]
    assert past.silences[0].matcher_sets == (((0, "service name", 'a\x85",b="'), (3, "x", "y")),)


def test_recorded_events_may_have_odd_line_ends_and_an_unfinished_last_line() -> None:
    alert = {"labels": {"labels": [{"key": "a", "value": "b\x85c"}]}, "startsAt": at(0), "endsAt": at(99)}
    line = json.dumps({"@timestamp": at(0), "data": {"alertCreated": {"alert": alert}}}, ensure_ascii=False)
    warnings: list[str] = []
    assert [one.labels for one in of_file(f"{line}\n{line[:40]}".encode(), warnings.append).changes] == [
        {"a": "b\x85c"}
    ]
    assert warnings == ["the last line is not complete, and is left out"]
    with pytest.raises(AmfastError, match="line 2, column"):
        of_file(f"{line}\n{line[:40]}\n{line}\n".encode())


def test_the_alerts_of_the_node_correct_a_history_with_gaps() -> None:
    alerts = [{"labels": {"alertname": "Unrecorded"}, "startsAt": at(7)}]
    past = of_node([change(3, "Gone")], alerts, (), BEGIN_NS, BEGIN_NS + 60 * NS)
    assert [
        (one.labels["alertname"], (one.at_ns - BEGIN_NS) // NS, not one.ends_ns) for one in past.changes
    ] == [
        ("Gone", 3, True),
        ("Unrecorded", 7, True),
        ("Gone", 60, False),
    ]
