"""The look-ups of which an answer is made. They are JSON, so that a node's own database and a peer serve them alike.

Each look-up has a function that writes its request, a part of :func:`serve`, and a function that reads its reply.
What reads another node's JSON raises one of ``NONSENSE`` if it has another shape.

A request begins with the name of its look-up's class, so renaming one of these classes breaks mixed clusters.
"""

from __future__ import annotations

import json
from array import array
from collections.abc import Iterable, Mapping
from copy import replace
from typing import Any, Final, NamedTuple

from amfast.history.counting import TURNS_MAX, count
from amfast.history.descriptions import Describe, describe
from amfast.history.extent import GAPS_MAX, Progress
from amfast.history.extent_table import read_extent
from amfast.history.own_views import Courses, RecordedChange, Trace, courses_of, trace
from amfast.history.query import GROUPS_MAX, LAST_NS, STEPS_MAX, Counting, HistoryQuery, Position
from amfast.history.reading import Reader
from amfast.history.reload_errors import without_unsafe_error
from amfast.history.rows import fields_of
from amfast.history.selection import HistorySelection, Selected, position_of
from amfast.history.sent_annotations import SENT
from amfast.history.sightings import Sighting, Wanted, find, is_seen_by_many, sighting_of
from amfast.matching.regex import Pattern
from amfast.matching.transfer import matchers_from, specs_of
from amfast.model.json_text import encode
from amfast.model.span import Span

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


class Measure(NamedTuple):
    """Asks for the extent of a history. The asked node itself adds the progress that is not in its file yet."""

    progress: Progress | None = None


Lookup = Select | Locate | Wanted | Trace | Describe | Counting | Measure
_MEASURE: Final = [0, "", "Measure"]
"""An older node takes these fields for the search of an entry that it lacks, and answers null instead of failing."""
_TRACE: Final = [0, "", "Trace"]
"""The same holds for a request that begins with these fields."""


def request_for(lookup: Lookup) -> bytes:
    """Write the request of a look-up."""
    if isinstance(lookup, Counting):
        return _json(["Counting", specs_of(lookup.matchers), *lookup[1:]])
    if isinstance(lookup, Measure):
        return _json(["Locate", *_MEASURE])
    if isinstance(lookup, Trace):
        return _json(["Locate", *_TRACE, *lookup])
    if not isinstance(lookup, Select):
        return _json([type(lookup).__name__, *lookup])
    question = lookup.question
    matchers = specs_of(question.matchers)
    texts = question.receiver, question.group_id, list(question.kinds)
    numbers = question.since_ns, question.until_ns, question.limit, question.alerts
    fields = [lookup.node, lookup.is_compared, matchers, texts, numbers, question.before]
    # An older node refuses a request with words, and so counts as not asked instead of answering with other alerts.
    return _json(["Select", *fields, *question.words])


def lookup_in(request: bytes) -> Lookup:
    """Read a request."""
    name, *fields = json.loads(request)
    if name == "Locate":
        return _named_locate(fields)
    if name == "Describe":
        times = _numbers(fields[2]) if fields[2:] else []
        if times and len(times) != len(fields[0]):
            raise ValueError("each alert has one time")
        return Describe(_numbers(fields[0]), _texts(fields[1]), times, *_numbers(fields[3:4]))
    if name == "Wanted":
        lookup = Wanted(_texts(fields[0]), _numbers(fields[1]), list(map(int, fields[2])), int(fields[3]))
        if not 0 < len(lookup.alerts) == len(lookup.since_ns):
            raise ValueError("each alert has one time")
        return lookup
    if name == "Counting":
        since_ns, until_ns, steps = _numbers(fields[1:4])
        if not 0 < steps <= STEPS_MAX or len(fields[4]) > GROUPS_MAX:
            raise ValueError("the number of steps or groups is out of range")
        # An older node sends neither of the next two fields.
        catching_up = []
        if fields[5:]:
            catching_up = [Span(*_numbers(span)) for span in fields[5][: GAPS_MAX + 1]]
        turns_ns = sorted(_numbers(fields[6][:TURNS_MAX])) if fields[6:] else []
        groups = _texts(fields[4])
        return Counting(matchers_from(fields[0]), since_ns, until_ns, steps, groups, catching_up, turns_ns)
    if name != "Select":
        raise ValueError("there is no such look-up")
    node, is_compared, specs, (receiver, group_id, kinds), numbers, before, *words = fields
    Pattern(receiver)
    since_ns, until_ns, limit, alerts = _numbers(numbers)
    position = None if before is None else Position(*map(int, before))
    question = HistoryQuery(
        matchers_from(specs),
        receiver,
        str(group_id),
        _texts(kinds),
        since_ns,
        until_ns,
        position,
        min(limit, _COUNT_MAX),
        min(alerts, _COUNT_MAX),
        _texts(words),
    )
    return Select(question, _texts([node])[0], bool(is_compared))


def _named_locate(fields: list[Any]) -> Lookup:
    if fields[:3] == _TRACE:
        if len(fields[3]) != len(fields[4]):
            raise ValueError("each alert has one time")
        return Trace(_numbers(fields[3]), list(map(int, fields[4])))
    if fields == _MEASURE:
        return Measure()
    return Locate(_numbers(fields[:1])[0], _texts(fields[1:])[0])


def serve(reader: Reader, lookup: Lookup, keep_from_ns: int) -> bytes:
    """Answer a look-up with nothing from before ``keep_from_ns``. Raises TooMuch, and what the reader raises."""
    reply: object
    if isinstance(lookup, Select):
        question = replace(lookup.question, since_ns=max(lookup.question.since_ns, keep_from_ns))
        reply = HistorySelection(reader, question, lookup.node, is_compared=lookup.is_compared).latest()
    elif isinstance(lookup, Counting):
        reply = count(reader, lookup, keep_from_ns)
    elif isinstance(lookup, Measure):
        extent = read_extent(reader)
        if lookup.progress:
            extent = extent.after(lookup.progress)
        reply = extent.without_before(keep_from_ns)
    elif isinstance(lookup, Locate):
        entry = reader.entry(lookup.number)
        reply = None if entry is None else position_of(entry, fields_of(entry), lookup.node)
    elif isinstance(lookup, Describe):
        reply = describe(reader, lookup)
    elif isinstance(lookup, Trace):
        reply = trace(reader, lookup, keep_from_ns)
    else:
        reply = list(find(reader, lookup, keep_from_ns))
    return _json(reply)


# Reading replies


def selection_in(reply: bytes) -> tuple[list[Selected], bool]:
    """Read the reply to :class:`Select`: the entries, and whether there may be earlier ones."""
    listed, is_full = json.loads(reply)
    entries = []
    for (at_ns, tie), number, kind, fields, alerts, states, weight in listed:
        position = Position(min(max(int(at_ns), 0), LAST_NS), int(tie))
        safe_fields = without_unsafe_error(kind, dict(fields))
        entry = Selected(
            position, int(number), str(kind), safe_fields, _numbers(alerts), _numbers(states), int(weight)
        )
        if len(entry.alerts) != len(entry.states):
            raise ValueError("each alert has one state")
        if not isinstance(entry.fields.get(SENT, {}), dict):
            raise ValueError("annotations are listed by alert")  # noqa: TRY004 - it is foreign JSON
        if is_seen_by_many(entry.kind, entry.fields):
            sighting_of(entry)  # This raises now what would otherwise fail after the nodes are mixed.
        entries.append(entry)
    return entries, bool(is_full and entries)


def position_in(reply: bytes) -> Position | None:
    """Read the reply to :class:`Locate`."""
    fields = json.loads(reply)
    return None if fields is None else Position(*fields)


def sightings_in(reply: bytes) -> list[Sighting]:
    """Read the reply to :class:`Wanted`."""
    sightings = [
        Sighting(str(topic), int(at_ns), _numbers(alerts), _numbers(onsets))
        for topic, at_ns, alerts, onsets in json.loads(reply)
    ]
    if any(len(sighting.alerts) != len(sighting.onsets) for sighting in sightings):
        raise ValueError("each alert has one onset")
    return sightings


def courses_in(reply: bytes) -> Courses:
    """Read the reply to :class:`Trace`."""
    return courses_of(
        [
            (int(alert), RecordedChange(int(at_ns), int(onset_ns), bool(is_start), bool(is_by_sender)))
            for alert, (at_ns, onset_ns, is_start, is_by_sender) in json.loads(reply) or ()
        ]
    )


def details_in(
    lookup: Describe, reply: bytes, *, is_own: bool = False
) -> tuple[dict[tuple[int, int], str], Mapping[str, Any], bool]:
    """Read the reply to :class:`Describe`: JSON by hash and time, labels by fingerprint, and whether there is more.

    The JSON goes into an answer as it is, so it is checked here, unless this node has just done that in its own reply.
    """
    versions, labels, has_more = json.loads(reply)
    details: dict[tuple[int, int], str] = {}
    latest = {}
    for alert, text, *times in versions:
        if not is_own and (json.loads(text)["labels"] is None or not text.endswith("}")):
            raise ValueError("an alert has labels")
        if times:
            for at_ns in times[0]:
                details[alert, at_ns] = text
        else:  # An older node knows only the last version.
            latest[alert] = text
    details |= {
        key: latest[key[0]] for key in zip(lookup.alerts, lookup.times, strict=True) if key[0] in latest
    }
    return details, dict(labels), bool(has_more)


def _json(value: object) -> bytes:
    return encode(value).encode("utf-8", "replace")


def _numbers(values: Iterable[Any]) -> list[int]:
    return array("q", values).tolist()


def _texts(values: Iterable[Any]) -> list[str]:
    return [str(text).encode("utf-8", "replace").decode() for text in values]
