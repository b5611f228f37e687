"""Makes the summary of groups, a page at a time: the severity, number and age of the alerts, the worst group first."""

from __future__ import annotations

import json
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from amfast._ext.alerts.grouping import Members
from amfast._ext.codec.instant import format_times_ms
from amfast._ext.listing.alert_states import AlertStates, Passing
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.summary import Summary
from amfast._ext.listing.worst_alerts import WorstAlerts
from amfast._ext.messages.message import json_labels, json_text
from amfast.dispatch.group import Group
from amfast.model.json_text import encode_for_html
from amfast.model.severity import rank_of
from amfast.model.silence import Silence
from amfast.model.timestamp import Time, format_ms
from amfast.mute.silences import Silences
from amfast.queries.group_delivery import ActiveAlerts
from amfast.runtime.slices import STEP_ITEMS
from amfast.web.ports import STATES, AlertFilter, GroupPlace, Page

_HELD: Final = 1000
"""Once this many groups beyond a page have been collected, all but the worst are dropped."""
MUTES_SHOWN: Final = 10
"""A group names at most this many silences and this many inhibiting alerts: those that mute the most."""
_NOTHING_SHARED: Final = (b"{}",) * 4
_PLACES: Final = ("pod", "instance", "host", "hostname", "node", "service")
"""These labels say best where an alert is, in this order."""
_VALUE_CHARS_MAX: Final = 200


class Sources(NamedTuple):
    """What the summary draws on besides the alerts."""

    silences: Silences
    delivery_of: Callable[[Group, ActiveAlerts], Generator[object, None, Mapping[str, object]]]
    unprocessed: int
    """For so many alerts it is not known yet what mutes them. They count as active."""


_Row = tuple[int, int, int, str, int, Group, tuple[int, ...], str, int]
"""A row holds what is known of a group before its alerts are compared.

Rows sort by the fields of a :class:`GroupPlace` and a unique number. Then follow the group, the number of its alerts in
each state, the severity, and the zone offset of the oldest start.
"""


def summarize(
    listing: Listing,
    states: AlertStates,
    groups: Iterable[Group],
    wanted: AlertFilter,
    page: Page,
    passing: Passing | None = None,
    *,
    sources: Sources,
) -> Generator[object, None, bytes]:
    """Compute the summary in steps, and return it as JSON. A step that is a function has to be called and awaited."""
    takes = _receivers_taken(wanted)
    only = None
    if wanted.group_id:
        groups = list(groups)
        only = {group.members for group in groups}

    def is_wanted(group: Members) -> bool:
        is_one = only is None or group in only
        return is_one and takes(group.receiver) and (wanted.muted or not group.muted_by)

    summary = Summary(listing, states, is_wanted, passing)
    while not summary.begin():
        yield None
    after = None if page.after is None else tuple(page.after)
    rows: list[_Row] = []
    count = 0
    asked = [place for place, state in enumerate(STATES) if state in page.states]
    for looked_at, group in enumerate(groups, 1):
        if looked_at % STEP_ITEMS == 0:
            yield None
        found = summary.of_group(group.members)
        if not found or (asked and not any(found[0][place] for place in asked)):
            continue
        counts, number, starts_ns, offset_s = found
        count += 1
        severity = states.severities[number]
        row = (
            *(0 if counts[0] or counts[4] else 1, -rank_of(severity), -starts_ns, group.id),
            *(count, group, counts, severity, offset_s),
        )
        if after is None or row[:4] > after:
            rows.append(row)
            if len(rows) > page.limit + _HELD:
                rows.sort()
                del rows[page.limit + 1 :]
    rows.sort()
    shown = yield from _all_shown(summary, rows[: page.limit], sources)
    for number, row in enumerate(rows[: page.limit] if page.alerts else ()):
        yield None
        alerts = yield from _alerts_of(WorstAlerts(listing, states, row[5].members, page.alerts))
        shown[number] = b"%b,%b}" % (shown[number][:-1], alerts)
    following = _following(rows, page.limit)
    return b'{"groups":[%b],"next":%b,"total":%b}\n' % (
        b",".join(shown),
        following,
        _total(summary, states.severities, count, sources.unprocessed),
    )


def _alerts_of(worst: WorstAlerts) -> Generator[None, None, bytes]:
    """Return the JSON members with the worst alerts of a group, and with what mutes how many of its alerts."""
    while not worst.look():
        yield
    portions = []
    while (portion := worst.portion()) is not None:
        portions.append(portion)
        yield
    return b'"worst":[%b],"silencedBy":%b,"inhibitedBy":%b' % (
        b"".join(portions),
        _most(worst.silences),
        _most(worst.inhibitors),
    )


def _most(counts: dict[str, int]) -> bytes:
    most = sorted(counts.items(), key=lambda item: (-item[1], item[0]))[:MUTES_SHOWN]
    return _json(dict(most))


def _following(rows: list[_Row], limit: int) -> bytes:
    """Return the cursor of the next page, or null on the last page."""
    return json_text(str(GroupPlace(*rows[limit - 1][:4]))) if len(rows) > limit else b"null"


def _receivers_taken(wanted: AlertFilter) -> Callable[[str], bool]:
    """Return a predicate for the wanted receivers, which evaluates the filter once for each."""
    takes = wanted.takes_receivers
    return lru_cache(None)(lambda name: takes is None or takes((name,)))


def _all_shown(summary: Summary, rows: list[_Row], sources: Sources) -> Generator[object, None, list[bytes]]:
    shown, silences = [], sources.silences
    summary.begin()
    for row in rows:
        while (shared := summary.compare(row[5].members)) is None:
            yield None
            summary.begin()
        text = _shown(row, shared or _NOTHING_SHARED)
        more: dict[str, object] = {}
        if shared and (varying := _varying(summary.examples, json.loads(shared[2]))):
            more["varying"] = varying
        if active := silences.active(tuple(summary.acknowledgements)):
            more["acknowledgement"] = _latest(silences.stored(active))
        shown.append(_with_members(text, more))
    for number, row in enumerate(rows):
        delivery = yield from sources.delivery_of(row[5], ActiveAlerts(row[6][0], -row[2]))
        shown[number] = _with_members(shown[number], delivery)
    return shown


def _with_members(json_object: bytes, members: Mapping[str, object]) -> bytes:
    return b"%b,%b" % (json_object[:-1], _json(members)[1:]) if members else json_object


def _json(value: object) -> bytes:
    return encode_for_html(value).encode("utf-8", "replace")


def _shortest_first(text: str) -> tuple[int, str]:
    """Sort ``db-2`` before ``db-10``."""
    return len(text), text


def _varying(examples: Sequence[Mapping[str, str]], names: Iterable[str]) -> dict[str, object] | None:
    """Choose among the names the label that tells the alerts apart best, and give its values in the examples."""
    values = {
        name: sorted(
            {one[name] for one in examples if 0 < len(one.get(name, "")) <= _VALUE_CHARS_MAX},
            key=_shortest_first,
        )
        for name in names
        if name not in ("alertname", "severity")
    }
    usable = [
        name for name in (*_PLACES, *sorted(values, key=lambda it: -len(values[it]))) if values.get(name)
    ]
    return {"name": usable[0], "values": values[usable[0]]} if usable else None


def _latest(acknowledgements: Iterable[Silence]) -> dict[str, object]:
    """Who has acknowledged last and since when, with all authors and the first deadline of any of them."""
    found = list(acknowledgements)
    latest = max(found, key=lambda one: (one.starts_at_ns, one.id))
    return {
        "silenceID": latest.id,
        "createdBy": latest.created_by,
        "comment": latest.comment,
        "since": format_ms(Time(latest.acknowledged_at_ns)),
        "endsAt": format_ms(Time(min(one.ends_at_ns for one in found))),
        "authors": sorted({one.created_by for one in found}),
    }


def _shown(row: _Row, shared: tuple[bytes, ...]) -> bytes:
    labels, notes, other_labels, other_notes = shared
    _, _, minus_starts_ns, group_id, _, group, counts, severity, offset_s = row
    return (
        b'{"id":"%b","labels":%b,"receiver":{"name":%b},"alerts":%b,"severity":%b,"startsAt":"%b",'
        b'"commonLabels":%b,"commonAnnotations":%b,"oldest":{"labels":%b,"annotations":%b}}'
    ) % (
        group_id.encode(),
        json_labels(group.labels),
        json_text(group.members.receiver),
        _counts(counts),
        json_text(severity),
        format_times_ms([(-minus_starts_ns, offset_s)])[0].encode(),
        labels,
        notes,
        other_labels,
        other_notes,
    )


def _total(summary: Summary, severities: list[str], groups: int, unprocessed: int) -> bytes:
    """The numbers for all pages together: alerts by severity, the worst first."""
    by_severity = [(severity, summary.total(number)) for number, severity in enumerate(severities)]
    by_severity.sort(key=lambda item: (-rank_of(item[0]), item[0]))
    counts = tuple(map(sum, zip(*(total for _, total in by_severity), strict=True)))
    shown = b",".join(
        b'{"severity":%b,"alerts":%b}' % (json_text(severity), _counts(total))
        for severity, total in by_severity
        if any(total)
    )
    more = b',"unprocessed":%d' % unprocessed if unprocessed else b""
    return b'{"groups":%d,"alerts":%b,"severities":[%b]%b}' % (groups, _counts(counts), shown, more)


def _counts(counts: tuple[int, ...]) -> bytes:
    active, silenced, inhibited, muted, count = counts
    more = b',"acknowledged":%d' % count if count else b""
    return b'{"active":%d,"silenced":%d,"inhibited":%d,"muted":%d%b}' % (
        active,
        silenced,
        inhibited,
        muted,
        more,
    )
