"""What goes into the rows of the history."""

import json

import pytest

from amfast.events import GroupInfo
from amfast.history.batch import Changes
from amfast.history.packing import number_bytes, numbers
from amfast.history.rows import ends_by_cause, group_json
from amfast.model.timestamp import NS

SENDER, EXPIRY, UNKNOWN = ',"endedBy":"sender"', ',"endedBy":"expiry"', ""


@pytest.mark.parametrize(
    ("leads_ns", "expected"),
    [
        ([], {}),
        ([-NS, NS // 10], {SENDER: [0, 1]}),
        ([NS, 60 * NS], {EXPIRY: [0, 1]}),
        ([0, NS // 2, NS, 0], {SENDER: [0, 3], UNKNOWN: [1], EXPIRY: [2]}),
    ],
)
def test_ends_are_sorted_by_how_long_after_the_last_report_they_came(
    leads_ns: list[int], expected: dict[str, list[int]]
) -> None:
    hashes, reported_at = number_bytes(range(len(leads_ns))), number_bytes([0] * len(leads_ns))
    changes = Changes(1, b"", b"", b"", hashes, number_bytes(leads_ns), reported_at=reported_at)
    assert {cause: list(numbers(alerts)) for cause, alerts, _ in ends_by_cause(changes)} == expected


def test_equal_groups_share_their_json_and_another_receiver_has_its_own() -> None:
    first, equal, other = (
        group_json(GroupInfo('{}:{a="b"}', {"a": "b"}, receiver)) for receiver in ("db", "db", "web")
    )
    assert first is equal
    assert json.loads(other) == json.loads(first) | {"receiver": {"name": "web"}}
