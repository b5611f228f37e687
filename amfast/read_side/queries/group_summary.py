"""Makes the summary of groups, a page at a time: the severity, number and age of the alerts, the worst group first."""

import json
from collections.abc import Callable, Collection, Generator, Iterable, Mapping, Sequence
from functools import lru_cache
from heapq import heapify, heappop, heappush, nsmallest
from typing import Final, NamedTuple

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.codec.instant import format_times_ms
from amfast._ext.listing.alert_states import AlertStates, Passing
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.name_counts import NameCounts
from amfast._ext.listing.summary import SummaryWriter
from amfast._ext.listing.worst_alerts import WorstAlerts
from amfast._ext.messages.message import json_labels, json_text
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.memory.budget import MemoryBudget, answer_bytes, room_bytes
from amfast.memory.estimates import SPOT_BYTES
from amfast.model.json_text import encode_for_html
from amfast.model.severity import rank_of
from amfast.model.silence import NO_COMMENT, Silence
from amfast.model.timestamp import Time, format_ms
from amfast.mute.silences import Silences
from amfast.read_side.queries.alert_counts import worst_values
from amfast.read_side.queries.folds import Fold, folded, labels_of, may_fold
from amfast.read_side.queries.group_delivery import ActiveAlerts, GroupDeliveries
from amfast.read_side.queries.problem_rows import ProblemRow, problem_rows
from amfast.read_side.queries.problem_stories import ProblemStage, Stories
from amfast.read_side.queries.worst_spots import keep_worst_spots
from amfast.runtime.slices import STEP_ITEMS, emptying
from amfast.web.ports import STATES, AlertFilter, GroupSortKey, SummaryPage

MUTES_SHOWN: Final = 10
"""A group names at most this many silences and this many inhibiting alerts: those that mute the most."""
_NOTHING_SHARED: Final = (b"{}",) * 4
_LOCATING_LABELS: Final = ("pod", "instance", "host", "hostname", "node", "service")
"""These labels say best where an alert is, in this order."""
_VALUE_CHARS_MAX: Final = 200
_AUTHORS_SHOWN: Final = 10
_ROUTED_VALUES_MAX: Final = 50


class SummarySources(NamedTuple):
    """What the summary draws on besides the alerts."""

    dispatcher: Dispatcher | None
    silences: Silences
    deliveries: GroupDeliveries
    heartbeats: bytes
    """See :func:`amfast.read_side.queries.heartbeats.heartbeat_rows`."""
    unprocessed: int
    """For so many alerts it is not known yet what mutes them. They count as active."""
    budget: MemoryBudget


class _Row(NamedTuple):
    """A group before its alerts are compared. The first five fields are its :meth:`GroupSortKey.order`."""

    is_quiet: bool
    mildness: int
    stage: int
    age_ns: int
    id: str
    number: int
    """This is unique, so that sorting never gets to the further fields."""
    group: Group
    counts: tuple[int, ...]
    severity: str
    offset_s: int
    problem: ProblemRow | None
    fold: Fold | None = None
    """If this is set, the row stands for the fold, and its group is only an example."""


def summarize(
    listing: Listing,
    states: AlertStates,
    selection: AlertFilter,
    page: SummaryPage,
    passing: Passing | None = None,
    *,
    sources: SummarySources,
) -> Generator[object, None, bytes]:
    """Compute the summary in steps, and return it as JSON. A step that is a function has to be called and awaited."""
    groups: dict[GroupRows, Group] = {}
    all_groups = sources.dispatcher.groups() if sources.dispatcher else ()
    for looked_at, group in enumerate(all_groups, 1):
        groups[group.rows] = group
        if looked_at % STEP_ITEMS == 0:
            yield None
    takes = _receivers_taken(selection)

    def is_wanted(group_rows: GroupRows) -> bool:
        if selection.group_id and (group_rows not in groups or groups[group_rows].id != selection.group_id):
            return False
        return takes(group_rows.receiver) and (selection.muted or not group_rows.muted_by)

    left_out = b"" if page.with_heartbeats else sources.heartbeats
    summary = SummaryWriter(listing, states, is_wanted, passing, left_out)
    while not summary.begin():
        yield None
    with sources.budget.claim(summary.spots_size * SPOT_BYTES if page.as_problems else 0) as granted_bytes:
        stories = Stories(summary, sources.dispatcher, sources.deliveries)
        total: dict[str, object] = {}
        if page.as_problems:
            spots_max = room_bytes(granted_bytes) // SPOT_BYTES
            omitted = yield from keep_worst_spots(summary, states.severities, spots_max)
            problems = yield from problem_rows(summary, groups, stories.receiver_of)
            heap, count = yield from _heap_of_rows(
                summary, states.severities, problems.items(), page, stories
            )
            total["omitted"] = omitted
        else:
            candidates = ((group, None) for group in groups.values())
            heap, count = yield from _heap_of_rows(summary, states.severities, candidates, page, stories)
        if page.by:
            counted = _in_states(summary.counted, page.states)
            total["values"] = yield from worst_values(listing, states, counted, page.by)
        if page.is_folded and (yield from may_fold(row.group for row in heap)):
            names = NameCounts(listing, states, _in_states(summary.counted, page.states))
            heap = yield from _with_folds(heap, names, stories)
        numbers = {"groups": count, "rows": len(heap)} if page.is_folded else {"groups": count}
        rows = yield from _first_rows(heap, page, stories)
        yield from emptying(heap)
        size_max = answer_bytes(sources.budget.affordable_bytes())
        shown = yield from _all_shown(summary, rows[: page.limit], sources, stories, size_max)
        is_cut = False
        if page.alerts:
            worst = (WorstAlerts(listing, states, row.group.rows, page.alerts) for row in rows)
            shown, is_cut = yield from _with_alerts(shown, worst, size_max)
    total |= {
        "unprocessed": sources.unprocessed,
        "heartbeats": summary.left_out_count,
        "isCut": is_cut or len(shown) < min(len(rows), page.limit),
    }
    return b'{"groups":[%b],"next":%b,"total":%b}\n' % (
        b",".join(shown),
        _following(rows, len(shown)),
        _total(summary, states.severities, numbers | {name: value for name, value in total.items() if value}),
    )


def _heap_of_rows(
    summary: SummaryWriter,
    severities: Sequence[str],
    candidates: Iterable[tuple[Group, ProblemRow | None]],
    page: SummaryPage,
    stories: Stories,
) -> Generator[None, None, tuple[list[_Row], int]]:
    """Return the rows that may be on a page, and the number of all.

    A problem has the worst stage that it may be in, which is cheap to find. So all of them may be on the page.
    """
    heap: list[_Row] = []
    count = 0
    after = None if page.as_problems else page.after and page.after.order(1)
    state_positions = [position for position, state in enumerate(STATES) if state in page.states]
    mildness = [-rank_of(severity) for severity in severities]
    for number, (group, problem) in enumerate(candidates, 1):
        if number % STEP_ITEMS == 0:
            yield None
        if problem is not None and problem.without:
            tally = summary.of_part(group.rows, problem.spots)
        else:
            tally = summary.of_group(group.rows)
        if not tally or (state_positions and not any(tally[0][position] for position in state_positions)):
            continue
        count += 1
        counts, severity, starts_ns, offset_s = tally
        active, _, _, _, acknowledged = counts
        if problem is None:
            stage = 0 if active or acknowledged else 1
        elif active:
            stage = stories.stage_at_worst(problem)
        else:
            stage = ProblemStage.ACKNOWLEDGED if acknowledged else ProblemStage.QUIET
        order = not (active or acknowledged), mildness[severity], stage, -starts_ns, group.id, number
        if after is None or order[:5] > after:
            heappush(heap, _Row(*order, group, counts, severities[severity], offset_s, problem))
        if problem is None and len(heap) > 2 * page.limit + STEP_ITEMS:
            heap = nsmallest(page.limit + 1, heap)
    return heap, count


def _in_states(counted: bytearray, states: Collection[str]) -> bytes:
    """Leave out of :attr:`SummaryWriter.counted` the alerts that are in none of some states, if any are given."""
    kept = {number for number, state in enumerate(STATES, 1) if state in states or not states}
    kept |= {number + len(STATES) for number in kept}
    return bytes(counted).translate(bytes(number * (number in kept) for number in range(256)))


def _with_folds(heap: list[_Row], names: NameCounts, stories: Stories) -> Generator[None, None, list[_Row]]:
    """Return a heap in which folds stand in place of their rows."""
    problems = (row.problem for row in heap if row.problem is not None)
    folds, replaced = yield from folded(problems, names, stories)
    if not folds:
        return heap
    rows = [row for row in heap if row.group not in replaced]
    for fold in folds:
        counts, starts_ns, offset_s = names.of_kind(fold.kind, bool(fold.firing))
        order = not fold.firing, -rank_of(fold.severity), fold.stage, -starts_ns, fold.id, -fold.kind
        example = fold.example
        rows.append(_Row(*order, example.group, counts, fold.severity, offset_s, example, fold))
        yield
    heapify(rows)
    yield from emptying(heap)
    return rows


def _first_rows(heap: list[_Row], page: SummaryPage, stories: Stories) -> Generator[None, None, list[_Row]]:
    """Take the rows of a page from the heap, and one more if there is a next page."""
    rows: list[_Row] = []
    after = page.after.order(ProblemStage.QUIET) if page.after and page.as_problems else None
    while heap and len(rows) <= page.limit:
        row = heappop(heap)
        if heap and len(heap) % STEP_ITEMS == 0:
            yield None
        if row.problem is not None and row.fold is None and row.stage < ProblemStage.UNACKNOWLEDGED:
            stage = yield from stories.stage(row.problem)
            if stage > row.stage:
                heappush(heap, row._replace(stage=stage))
                continue
        if after is None or row[:5] > after:
            rows.append(row)
    return rows


def _with_alerts(
    shown: list[bytes], worst_of_rows: Iterable[WorstAlerts], size_max: int
) -> Generator[None, None, tuple[list[bytes], bool]]:
    """Add to rows their worst alerts, and what mutes how many of their alerts.

    The rows end with the portion of alerts that reaches a size. Also returns whether the last row lacks some.
    """
    written = []
    size = 0
    for row, worst in zip(shown, worst_of_rows, strict=False):
        yield
        while not worst.scan():
            yield
        size += len(row)
        portions: list[bytes] = []
        while (portion := worst.portion()) is not None and (size < size_max or not any(portions)):
            portions.append(portion)
            size += len(portion)
            yield
        written.append(
            b'%b,"worst":[%b],"silencedBy":%b,"inhibitedBy":%b}'
            % (row[:-1], b"".join(portions), _most(worst.silences), _most(worst.inhibitors))
        )
        if size >= size_max:
            return written, portion is not None
    return written, False


def _most(counts: dict[str, int]) -> bytes:
    most = sorted(counts.items(), key=lambda pair: (-pair[1], pair[0]))[:MUTES_SHOWN]
    return _json(dict(most))


def _following(rows: list[_Row], limit: int) -> bytes:
    """Return the cursor of the next page, or null on the last page."""
    if len(rows) <= limit:
        return b"null"
    last = rows[limit - 1]
    return json_text(str(GroupSortKey(last.stage, last.mildness, last.age_ns, last.id)))


def _receivers_taken(selection: AlertFilter) -> Callable[[str], bool]:
    """Return a predicate for the wanted receivers, which evaluates the filter once for each."""
    takes = selection.takes_receivers
    return lru_cache(None)(lambda name: takes is None or takes((name,)))


def _all_shown(
    summary: SummaryWriter,
    rows: list[_Row],
    sources: SummarySources,
    stories: Stories,
    size_max: int,
) -> Generator[object, None, list[bytes]]:
    """Write the rows, up to the one that reaches a size."""
    shown: list[bytes] = []
    size = 0
    routes = sources.dispatcher.root.walk() if sources.dispatcher else ()
    asked_labels = {matcher.name for route in routes for matcher in route.matchers}
    summary.begin()
    for row in rows:
        size += len(shown[-1]) if shown else 0
        if size >= size_max:
            break
        part = row.problem if row.problem is not None and row.problem.without else None
        parting = sorted({name for route in part.without for name in route.asked_labels}) if part else ()
        while (shared := summary.compare(row.group.rows, part.spots if part else None, parting)) is None:
            yield None
            summary.begin()
        if row.fold is not None:
            shown.append(_fold_shown(row, row.fold, shared or _NOTHING_SHARED, sources.silences))
            continue
        fields = _label_fields(summary, row, shared, asked_labels)
        if active := sources.silences.active(tuple(summary.acknowledgements)):
            fields["acknowledgement"] = _latest(sources.silences.stored(active))
        shown.append(_with_fields(_shown(row, shared or _NOTHING_SHARED), fields))
    for number, row in enumerate(rows[: len(shown)]):
        if row.problem is None:
            alerts = ActiveAlerts(row.counts[0], -row.age_ns)
            delivery = yield from sources.deliveries.of(sources.dispatcher, row.group, alerts)
            shown[number] = _with_fields(shown[number], delivery)
        elif row.fold is None:
            receivers = yield from stories.receivers(row.problem)
            delivery = {"stage": ProblemStage(row.stage).name.lower(), "receivers": receivers}
            shown[number] = _with_fields(shown[number], delivery)
    return shown


def _label_fields(
    summary: SummaryWriter, row: _Row, shared: tuple[bytes, ...], asked_labels: set[str]
) -> dict[str, object]:
    """The fields that say how a row's alerts are routed and differ. ``summary`` has just compared them."""
    fields: dict[str, object] = {}
    if row.problem is not None and row.problem.without:
        fields["without"] = sorted(route.public_id for route in row.problem.without)
        fields["routedBy"] = {
            name: sorted(values)
            for name, values in summary.values_by_name.items()
            if 0 < len(values) <= _ROUTED_VALUES_MAX
        }
    elif shared and row.problem is not None:
        common = json.loads(shared[0])
        if asked := asked_labels.intersection(common):
            fields["routedBy"] = {name: [common[name]] for name in sorted(asked)}
    if shared and (varying := _varying(summary.examples, json.loads(shared[2]))):
        fields["varying"] = varying
    return fields


def _fold_shown(row: _Row, fold: Fold, of_example: tuple[bytes, ...], silences: Silences) -> bytes:
    """A fold has the fields of a row, so that a client can treat both alike (web/openapi.yml, Fold)."""
    common, differing = labels_of(fold, _LOCATING_LABELS)
    ordinary = tuple(
        silence_id for silence_id in fold.silences if not silences.kinds.are_acknowledgements((silence_id,))
    )
    told = fold.numbers | {"differing": differing}
    told |= _who_and_until("acknowledged", fold.acknowledgements, silences)
    told |= _who_and_until("silenced", ordinary, silences)
    labels, notes, other_labels, other_notes = map(json.loads, of_example)
    labels |= other_labels
    # The example's worst alert may have another name or severity, and then it says nothing of the fold.
    is_of_fold = (labels.get("alertname"), labels.get("severity", "")) == (fold.name, fold.severity)
    own_labels = {name: value for name, value in labels.items() if name not in common}
    fields = {
        "id": f"fold-{fold.id}",
        "labels": {"alertname": fold.name, "severity": fold.severity},
        "receiver": {"name": row.group.rows.receiver},
        "alerts": json.loads(_counts(row.counts)),
        "severity": fold.severity,
        "startsAt": format_times_ms([(-row.age_ns, row.offset_s)])[0],
        "commonLabels": common,
        "commonAnnotations": {},
        "oldest": {
            "labels": own_labels if is_of_fold else {},
            "annotations": notes | other_notes if is_of_fold else {},
        },
        "stage": fold.stage.name.lower(),
        "receivers": [],
        "fold": told,
    }
    return _json(fields)


def _who_and_until(state: str, silence_ids: tuple[str, ...], silences: Silences) -> dict[str, object]:
    """The authors of those among some silences that are active, and the first of their ends."""
    active = list(silences.stored(silences.active(silence_ids)))
    authors = sorted({silence.created_by for silence in active})
    fields: dict[str, object] = {f"{state}By": authors[:_AUTHORS_SHOWN]}
    if active:
        fields[f"{state}Until"] = format_ms(Time(min(silence.ends_at_ns for silence in active)))
    return fields


def _with_fields(json_object: bytes, fields: Mapping[str, object]) -> bytes:
    if not fields:
        return json_object
    return b"%b,%b" % (json_object[:-1], _json(fields)[1:])


def _json(value: object) -> bytes:
    return encode_for_html(value).encode("utf-8", "replace")


def _shortest_first(text: str) -> tuple[int, str]:
    """Sort ``db-2`` before ``db-10``."""
    return len(text), text


def _varying(examples: Sequence[Mapping[str, str]], names: Iterable[str]) -> dict[str, object] | None:
    """Choose among the names the label that tells the alerts apart best, and give its values in the examples."""
    values = {
        name: sorted(
            {labels[name] for labels in examples if 0 < len(labels.get(name, "")) <= _VALUE_CHARS_MAX},
            key=_shortest_first,
        )
        for name in names
        if name not in ("alertname", "severity")
    }
    usable = [
        name
        for name in (*_LOCATING_LABELS, *sorted(values, key=lambda name: -len(values[name])))
        if values.get(name)
    ]
    return {"name": usable[0], "values": values[usable[0]]} if usable else None


def _latest(acknowledgements: Iterable[Silence]) -> dict[str, object]:
    """Who has acknowledged last and since when, with all authors and the first deadline of any of them."""
    newest_first = sorted(
        acknowledgements, key=lambda silence: (silence.starts_at_ns, silence.id), reverse=True
    )
    latest = newest_first[0]
    commented = next((silence for silence in newest_first if silence.comment not in ("", NO_COMMENT)), None)
    fields: dict[str, object] = {
        "silenceID": latest.id,
        "silenceIDs": [silence.id for silence in newest_first],
        "createdBy": latest.created_by,
        "comment": latest.comment,
        "since": format_ms(Time(latest.acknowledged_at_ns)),
        "endsAt": format_ms(Time(min(silence.ends_at_ns for silence in newest_first))),
        "authors": sorted({silence.created_by for silence in newest_first}),
    }
    if commented:
        fields["lastComment"] = {"by": commented.created_by, "text": commented.comment}
    return fields


def _shown(row: _Row, shared: tuple[bytes, ...]) -> bytes:
    labels, notes, other_labels, other_notes = shared
    _, _, _, minus_starts_ns, group_id, _, group, counts, severity, offset_s, _, _ = row
    return (
        b'{"id":"%b","labels":%b,"receiver":{"name":%b},"alerts":%b,"severity":%b,"startsAt":"%b",'
        b'"commonLabels":%b,"commonAnnotations":%b,"oldest":{"labels":%b,"annotations":%b}}'
    ) % (
        group_id.encode(),
        json_labels(group.labels),
        json_text(group.rows.receiver),
        _counts(counts),
        json_text(severity),
        format_times_ms([(-minus_starts_ns, offset_s)])[0].encode(),
        labels,
        notes,
        other_labels,
        other_notes,
    )


def _total(summary: SummaryWriter, severities: list[str], numbers: Mapping[str, object]) -> bytes:
    """The numbers for all pages together: alerts by severity, the worst first."""
    by_severity = [(severity, summary.total(number)) for number, severity in enumerate(severities)]
    by_severity.sort(key=lambda pair: (-rank_of(pair[0]), pair[0]))
    counts = tuple(map(sum, zip(*(total for _, total in by_severity), strict=True)))
    shown = b",".join(
        b'{"severity":%b,"alerts":%b}' % (json_text(severity), _counts(total))
        for severity, total in by_severity
        if any(total)
    )
    return b'%b,"alerts":%b,"severities":[%b]}' % (_json(numbers)[:-1], _counts(counts), shown)


def _counts(counts: tuple[int, ...]) -> bytes:
    active, silenced, inhibited, muted, acknowledged = counts
    extra_fields = b',"acknowledged":%d' % acknowledged if acknowledged else b""
    return b'{"active":%d,"silenced":%d,"inhibited":%d,"muted":%d%b}' % (
        active,
        silenced,
        inhibited,
        muted,
        extra_fields,
    )
