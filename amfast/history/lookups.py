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
from amfast.history.runs import Stretch, follow
from amfast.history.selection import AskedEntries, HistorySelection, Selected, position_of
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


class Follow(NamedTuple):
    """Asks for the stretches of the topics of a page, whose earliest entry is of the time ``since_ns``."""

    select: Select
    topics: list[str]
    since_ns: int


class Locate(Struct, frozen=True, tag="locate"):
    """Asks for the position of the entry with a number."""

    number: Int64
    node: str


class Measure(Struct, frozen=True, tag="measure", omit_defaults=True):
    """Asks for the extent of a history. The asked node itself adds the progress that is not in its file yet."""

    progress: Progress | None = None


Lookup = Select | Follow | Locate | Wanted | Trace | Describe | Counting | Measure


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
    is_joined: bool


class _FollowSpec(Struct, frozen=True, tag="follow"):
    select: _SelectSpec
    topics: list[str]
    since_ns: Int64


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
    words: Sequence[str]
    receiver: str


class _Request(Struct, frozen=True):
    lookup: _SelectSpec | _FollowSpec | Locate | Wanted | Trace | Describe | _CountingSpec | Measure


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
        matchers, since_ns, until_ns, steps, groups, spans, turns_ns, words, receiver = lookup
        periods = [_Period(*span) for span in spans]
        spec = _CountingSpec(
            specs_of(matchers), since_ns, until_ns, steps, groups, periods, turns_ns, words, receiver
        )
        return pack(_Request(spec))
    if isinstance(lookup, Follow):
        return pack(_Request(_FollowSpec(_spec_of(lookup.select), lookup.topics, lookup.since_ns)))
    return pack(_Request(_spec_of(lookup) if isinstance(lookup, Select) else lookup))


def _spec_of(lookup: Select) -> _SelectSpec:
    question = lookup.question
    return _SelectSpec(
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
        is_joined=question.is_joined,
    )


def lookup_in(request: bytes) -> Lookup:
    """Read a request."""
    spec = unpack(request, _Request).lookup
    if isinstance(spec, _CountingSpec):
        spans = [Span(period.since_ns, period.until_ns) for period in spec.catching_up]
        matchers, turns_ns = matchers_from(spec.matchers), sorted(spec.turns_ns)
        Pattern(spec.receiver)
        period = spec.since_ns, spec.until_ns
        return Counting(
            matchers, *period, spec.steps, spec.groups, spans, turns_ns, spec.words, spec.receiver
        )
    if isinstance(spec, _FollowSpec):
        return Follow(_select_of(spec.select), spec.topics, spec.since_ns)
    return _select_of(spec) if isinstance(spec, _SelectSpec) else spec


def _select_of(spec: _SelectSpec) -> Select:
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
        is_joined=spec.is_joined,
    )
    return Select(question, spec.node, spec.is_compared)


def serve(reader: Reader, lookup: Lookup, keep_from_ns: int) -> bytes:
    """Answer a look-up with nothing from before ``keep_from_ns``. Raises TooMuch, and what the reader raises."""
    reply: Struct
    if isinstance(lookup, Select):
        asked = _asked(reader, lookup.question, keep_from_ns)
        reply = _Selection(*HistorySelection(asked, lookup.node, is_compared=lookup.is_compared).latest())
    elif isinstance(lookup, Follow):
        asked = _asked(reader, lookup.select.question, keep_from_ns)
        reply = _Found(follow(asked, lookup.topics, lookup.since_ns, keep_from_ns, lookup.select.node))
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


def _asked(reader: Reader, question: HistoryQuery, keep_from_ns: int) -> AskedEntries:
    return AskedEntries(reader, replace(question, since_ns=max(question.since_ns, keep_from_ns)))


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


def stretches_in(reply: bytes) -> list[Stretch]:
    """Read the reply to :class:`Follow`."""
    return unpack(reply, _Found[Stretch]).records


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
