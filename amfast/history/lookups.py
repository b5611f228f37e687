"""The look-ups of which an answer is made. They are JSON, so that a node's own database and a peer serve them alike.

Each look-up has a function that writes its request, a part of :func:`serve`, and a function that reads its reply.
What reads another node's JSON raises one of ``NONSENSE`` if it has another shape.
"""

from __future__ import annotations

import json
from array import array
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, Final, NamedTuple

from amfast.history.chosen_alerts import labels_in
from amfast.history.counting import count
from amfast.history.extent import Progress
from amfast.history.extent_table import read_extent
from amfast.history.query import GROUPS_MAX, LAST_NS, STEPS_MAX, Counting, HistoryQuery, Position
from amfast.history.reading import Reader
from amfast.history.selection import Selected, Selection, members_of, position_of
from amfast.history.sightings import Sighting, Wanted, find, is_seen_by_many, sighting_of
from amfast.matching.regex import Pattern
from amfast.matching.transfer import matchers_from, specs_of

DETAIL_BYTES_MAX: Final = 2 << 20
"""One reply has about this many bytes of labels and annotations. A larger alert comes without its annotations."""
_COUNT_MAX: Final = 10_000


class Select(NamedTuple):
    """Asks for the latest entries of a query. ``node`` is the name under which the asker knows the asked node."""

    question: HistoryQuery
    node: str
    is_compared: bool


class Locate(NamedTuple):
    """Asks for the position of the entry with a number."""

    number: int
    node: str


class Describe(NamedTuple):
    """Asks for the JSON of alerts by their hashes, and for the labels of alerts by their fingerprints."""

    alerts: list[int]
    fingerprints: list[str]


class Measure(NamedTuple):
    """Asks for the extent of a history. The asked node itself adds the progress that is not in its file yet."""

    progress: Progress | None = None


Lookup = Select | Locate | Wanted | Describe | Counting | Measure
_MEASURE: Final = [0, "", "Measure"]
"""An older node takes these fields for the search of an entry that it lacks, and answers null instead of failing."""


def request_for(lookup: Lookup) -> bytes:
    """Write the request of a look-up."""
    if isinstance(lookup, Counting):
        return _json(["Counting", specs_of(lookup.matchers), *lookup[1:]])
    if isinstance(lookup, Measure):
        return _json(["Locate", *_MEASURE])
    if not isinstance(lookup, Select):
        return _json([type(lookup).__name__, *lookup])
    asked = lookup.question
    matchers = specs_of(asked.matchers)
    texts = asked.receiver, asked.group_id, list(asked.kinds)
    numbers = asked.since_ns, asked.until_ns, asked.limit, asked.alerts
    return _json(["Select", lookup.node, lookup.is_compared, matchers, texts, numbers, asked.before])


def lookup_in(request: bytes) -> Lookup:
    """Read a request."""
    name, *fields = json.loads(request)
    if name == "Locate":
        return Measure() if fields == _MEASURE else Locate(_numbers(fields[:1])[0], _texts(fields[1:])[0])
    if name == "Describe":
        return Describe(_numbers(fields[0]), _texts(fields[1]))
    if name == "Wanted":
        wanted = Wanted(_texts(fields[0]), _numbers(fields[1]), list(map(int, fields[2])), int(fields[3]))
        if not 0 < len(wanted.alerts) == len(wanted.since_ns):
            raise ValueError("each alert has one time")
        return wanted
    if name == "Counting":
        since_ns, until_ns, steps = _numbers(fields[1:4])
        if not 0 < steps <= STEPS_MAX or len(fields[4]) > GROUPS_MAX:
            raise ValueError("the number of steps or groups is out of range")
        return Counting(matchers_from(fields[0]), since_ns, until_ns, steps, _texts(fields[4]))
    if name != "Select":
        raise ValueError("there is no such look-up")
    node, is_compared, specs, (receiver, group_id, kinds), numbers, before = fields
    Pattern(receiver)
    since_ns, until_ns, limit, alerts = _numbers(numbers)
    question = HistoryQuery(
        matchers_from(specs),
        receiver,
        str(group_id),
        _texts(kinds),
        since_ns,
        until_ns,
        None if before is None else Position(*map(int, before)),
        min(limit, _COUNT_MAX),
        min(alerts, _COUNT_MAX),
    )
    return Select(question, _texts([node])[0], bool(is_compared))


def serve(reader: Reader, lookup: Lookup, keep_from_ns: int) -> bytes:
    """Answer a look-up with nothing from before ``keep_from_ns``. Raises TooMuch, and what the reader raises."""
    if isinstance(lookup, Select):
        question = replace(lookup.question, since_ns=max(lookup.question.since_ns, keep_from_ns))
        return _json(Selection(reader, question, lookup.node, is_compared=lookup.is_compared).latest())
    if isinstance(lookup, Counting):
        return _json(count(reader, lookup, keep_from_ns))
    if isinstance(lookup, Measure):
        extent = read_extent(reader)
        return _json(
            (extent.after(lookup.progress) if lookup.progress else extent).without_before(keep_from_ns)
        )
    if isinstance(lookup, Locate):
        entry = reader.entry(lookup.number)
        return _json(entry and position_of(entry, members_of(entry), lookup.node))
    if isinstance(lookup, Wanted):
        return _json(list(find(reader, lookup, keep_from_ns)))
    return _json(_described(reader, lookup))


def _described(reader: Reader, lookup: Describe) -> tuple[list[object], dict[str, object], bool]:
    """Find the JSON that each alert had when it last began to fire. Also returns whether the reply had no room left."""
    alerts, marks = (
        set(lookup.alerts),
        {f'"fingerprint":"{one}"'.encode(): one for one in lookup.fingerprints},
    )
    details: list[object] = []
    labels: dict[str, object] = {}
    size = 0
    for row in reader.alerts_rows():
        if not (alerts or marks):
            break
        if not marks and alerts.isdisjoint(row.hashes()):
            continue
        text = row.text()
        here = [mark for mark in marks if mark in text]
        for alert, line in reversed(list(row.alerts(text))):
            if size >= DETAIL_BYTES_MAX:
                return details, labels, True
            if alert in alerts:
                alerts.remove(alert)
                if found := _detail(line):
                    details.append((alert, found))
                    size += len(found)
            for mark in here:
                if mark in marks and mark in line and len(line) <= DETAIL_BYTES_MAX:
                    labels[marks.pop(mark)] = labels_in(line)
                    size += len(line)
    return details, labels, False


def _detail(line: bytes) -> str:
    """Return the JSON in the line of an alert, or nothing if even its labels are too large."""
    text = line.split(b"\t", 1)[0].decode()
    parsed = json.loads(text)
    if len(line) > DETAIL_BYTES_MAX:
        text = _json(parsed | {"annotations": {}}).decode()
    return text if len(text) <= DETAIL_BYTES_MAX else ""


# Reading replies


def selection_in(reply: bytes) -> tuple[list[Selected], bool]:
    """Read the reply to :class:`Select`: the entries, and whether there may be earlier ones."""
    listed, is_full = json.loads(reply)
    found = []
    for (at_ns, tie), number, kind, members, alerts, states, weight in listed:
        position = Position(min(max(int(at_ns), 0), LAST_NS), int(tie))
        one = Selected(
            position, int(number), str(kind), dict(members), _numbers(alerts), _numbers(states), int(weight)
        )
        if len(one.alerts) != len(one.states):
            raise ValueError("each alert has one state")
        if is_seen_by_many(one.kind, one.members):
            sighting_of(one)  # This raises now what would otherwise fail after the nodes are mixed.
        found.append(one)
    return found, bool(is_full and found)


def position_in(reply: bytes) -> Position | None:
    """Read the reply to :class:`Locate`."""
    found = json.loads(reply)
    return None if found is None else Position(*found)


def sightings_in(reply: bytes) -> list[Sighting]:
    """Read the reply to :class:`Wanted`."""
    found = [
        Sighting(str(topic), int(at_ns), _numbers(alerts), _numbers(onsets))
        for topic, at_ns, alerts, onsets in json.loads(reply)
    ]
    if any(len(one.alerts) != len(one.onsets) for one in found):
        raise ValueError("each alert has one onset")
    return found


def details_in(reply: bytes) -> tuple[dict[int, str], Mapping[str, Any], bool]:
    """Read the reply to :class:`Describe`: JSON by hash, labels by fingerprint, and whether there may be more."""
    details, labels, has_more = json.loads(reply)
    for _, text in details:
        if not (json.loads(text)["labels"] is not None and text.endswith("}")):
            raise ValueError("an alert has labels")
    return dict(details), dict(labels), bool(has_more)


def _json(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode("utf-8", "replace")


def _numbers(values: Iterable[Any]) -> list[int]:
    return array("q", values).tolist()


def _texts(values: Iterable[Any]) -> list[str]:
    return [str(one).encode("utf-8", "replace").decode() for one in values]
