"""The look-ups of which an answer is made. They are packed, so that a node's own database and a peer serve them alike.

Each look-up has a type, a part of :func:`serve`, and a function that reads its reply. What reads another node's bytes
raises one of ``NONSENSE`` if they have another shape.
"""

import json
from collections.abc import Mapping, Sequence
from copy import replace
from typing import Annotated, Final, NamedTuple

from msgspec import Meta, Struct

from amfast.history.counting import TURNS_MAX, count
from amfast.history.descriptions import Describe, Descriptions, describe
from amfast.history.extent import GAPS_MAX, Extent, Progress
from amfast.history.extent_table import read_extent
from amfast.history.own_views import Courses, RecordedChange, Trace, courses_of, trace
from amfast.history.query import GROUPS_MAX, STEPS_MAX, Counting, Cursor, HistoryQuery, Position
from amfast.history.reading import Reader
from amfast.history.rows import fields_of
from amfast.history.selection import HistorySelection, Selected, position_of
from amfast.history.sent_annotations import SENT
from amfast.history.sightings import Sighting, Wanted, find, is_seen_by_many, sighting_of
from amfast.matching.regex import Pattern
from amfast.matching.transfer import SentMatcher, matchers_from, specs_of
from amfast.model.span import Span
from amfast.model.wire import Int64, check_json, pack, unpack

_COUNT_MAX: Final = 10_000


class Select(NamedTuple):
    """Asks for the latest entries of a query. ``node`` is the name under which the asker knows the asked node."""

    question: HistoryQuery
    node: str
    is_compared: bool


class Locate(Struct, frozen=True, tag="locate"):
    """Asks for the position of the entry with a number."""

    number: Int64
    node: str


class Measure(Struct, frozen=True, tag="measure", omit_defaults=True):
    """Asks for the extent of a history. The asked node itself adds the progress that is not in its file yet."""

    progress: Progress | None = None


Lookup = Select | Locate | Wanted | Trace | Describe | Counting | Measure


class _SelectSpec(Struct, frozen=True, tag="select"):
    """A :class:`Select` whose matchers are not compiled yet."""

    node: str
    is_compared: bool
    matchers: list[SentMatcher]
    words: Sequence[str]
    receiver: str
    group_id: str
    kinds: Sequence[str]
    since_ns: Int64
    until_ns: Int64
    before: Cursor | None
    limit: Int64
    alerts: Int64


class _Period(Struct, frozen=True):
    since_ns: Int64
    until_ns: Int64


class _CountingSpec(Struct, frozen=True, tag="count"):
    """A :class:`Counting` whose matchers are not compiled yet."""

    matchers: list[SentMatcher]
    since_ns: Int64
    until_ns: Int64
    steps: Annotated[int, Meta(gt=0, le=STEPS_MAX)]
    groups: Annotated[Sequence[str], Meta(max_length=GROUPS_MAX)]
    catching_up: Annotated[list[_Period], Meta(max_length=GAPS_MAX + 1)]
    turns_ns: Annotated[Sequence[Int64], Meta(max_length=TURNS_MAX)]


class _Request(Struct, frozen=True):
    lookup: _SelectSpec | Locate | Wanted | Trace | Describe | _CountingSpec | Measure


class _Selection(Struct, frozen=True):
    entries: list[Selected]
    is_full: bool


class _Located(Struct, frozen=True):
    cursor: Cursor | None


class _Found[T](Struct, frozen=True):
    records: list[T]


def request_for(lookup: Lookup) -> bytes:
    """Write the request of a look-up."""
    if isinstance(lookup, Counting):
        matchers, since_ns, until_ns, steps, groups, spans, turns_ns = lookup
        periods = [_Period(*span) for span in spans]
        return pack(
            _Request(_CountingSpec(specs_of(matchers), since_ns, until_ns, steps, groups, periods, turns_ns))
        )
    if not isinstance(lookup, Select):
        return pack(_Request(lookup))
    question = lookup.question
    spec = _SelectSpec(
        node=lookup.node,
        is_compared=lookup.is_compared,
        matchers=specs_of(question.matchers),
        words=question.words,
        receiver=question.receiver,
        group_id=question.group_id,
        kinds=question.kinds,
        since_ns=question.since_ns,
        until_ns=question.until_ns,
        before=None if question.before is None else str(question.before),
        limit=question.limit,
        alerts=question.alerts,
    )
    return pack(_Request(spec))


def lookup_in(request: bytes) -> Lookup:
    """Read a request."""
    spec = unpack(request, _Request).lookup
    if isinstance(spec, _CountingSpec):
        spans = [Span(period.since_ns, period.until_ns) for period in spec.catching_up]
        matchers, turns_ns = matchers_from(spec.matchers), sorted(spec.turns_ns)
        return Counting(matchers, spec.since_ns, spec.until_ns, spec.steps, spec.groups, spans, turns_ns)
    if not isinstance(spec, _SelectSpec):
        return spec
    Pattern(spec.receiver)
    question = HistoryQuery(
        matchers=matchers_from(spec.matchers),
        words=spec.words,
        receiver=spec.receiver,
        group_id=spec.group_id,
        kinds=spec.kinds,
        since_ns=spec.since_ns,
        until_ns=spec.until_ns,
        before=None if spec.before is None else Position.of(spec.before),
        limit=min(spec.limit, _COUNT_MAX),
        alerts=min(spec.alerts, _COUNT_MAX),
    )
    return Select(question, spec.node, spec.is_compared)


def serve(reader: Reader, lookup: Lookup, keep_from_ns: int) -> bytes:
    """Answer a look-up with nothing from before ``keep_from_ns``. Raises TooMuch, and what the reader raises."""
    reply: Struct
    if isinstance(lookup, Select):
        question = replace(lookup.question, since_ns=max(lookup.question.since_ns, keep_from_ns))
        selection = HistorySelection(reader, question, lookup.node, is_compared=lookup.is_compared)
        reply = _Selection(*selection.latest())
    elif isinstance(lookup, Counting):
        reply = count(reader, lookup, keep_from_ns)
    elif isinstance(lookup, Measure):
        extent = read_extent(reader)
        if lookup.progress:
            extent = extent.after(lookup.progress)
        reply = extent.without_before(keep_from_ns)
    elif isinstance(lookup, Locate):
        entry = reader.entry(lookup.number)
        reply = _Located(None if entry is None else str(position_of(entry, fields_of(entry), lookup.node)))
    elif isinstance(lookup, Describe):
        reply = describe(reader, lookup)
    elif isinstance(lookup, Trace):
        reply = _Found(trace(reader, lookup, keep_from_ns))
    else:
        reply = _Found(list(find(reader, lookup, keep_from_ns)))
    return pack(reply)


# Reading replies. They raise now what would otherwise fail after the nodes are mixed.


def selection_in(reply: bytes) -> tuple[list[Selected], bool]:
    """Read the reply to :class:`Select`: the entries, and whether there may be earlier ones."""
    selection = unpack(reply, _Selection)
    check_json([entry.fields for entry in selection.entries])
    for entry in selection.entries:
        if not isinstance(entry.fields.get(SENT, {}), dict):
            raise TypeError("annotations are listed by alert")
        if is_seen_by_many(entry.kind, entry.fields):
            sighting_of(entry)
    return selection.entries, selection.is_full and bool(selection.entries)


def position_in(reply: bytes) -> Position | None:
    """Read the reply to :class:`Locate`."""
    cursor = unpack(reply, _Located).cursor
    return None if cursor is None else Position.of(cursor)


def extent_in(reply: bytes) -> Extent:
    """Read the reply to :class:`Measure`."""
    extent = unpack(reply, Extent)
    return replace(extent, gaps=tuple(sorted(extent.gaps)))


def sightings_in(reply: bytes) -> list[Sighting]:
    """Read the reply to :class:`Wanted`."""
    sightings = unpack(reply, _Found[Sighting]).records
    if any(len(sighting.alerts) != len(sighting.onsets) for sighting in sightings):
        raise ValueError("each alert has one onset")
    return sightings


def courses_in(reply: bytes) -> Courses:
    """Read the reply to :class:`Trace`."""
    return courses_of(unpack(reply, _Found[RecordedChange]).records)


def details_in(
    reply: bytes, *, is_own: bool = False
) -> tuple[dict[tuple[int, int], str], Mapping[str, Mapping[str, str]], bool]:
    """Read the reply to :class:`Describe`: JSON by hash and time, labels by fingerprint, and whether there is more.

    The JSON goes into an answer as it is, so it is checked here, unless this node has just done that in its own reply.
    """
    described = unpack(reply, Descriptions)
    details: dict[tuple[int, int], str] = {}
    for version in described.versions:
        if not is_own and (json.loads(version.text)["labels"] is None or not version.text.endswith("}")):
            raise ValueError("an alert has labels")
        details |= {(version.alert, at_ns): version.text for at_ns in version.times}
    return details, described.labels, described.is_full
