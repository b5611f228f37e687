"""Reads past alerts from the history and state of a node, or from a file of recorded events."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from copy import replace
from itertools import pairwise
from operator import attrgetter
from typing import Any, Final

from amfast.model.coverage import Coverage
from amfast.model.errors import AmfastError
from amfast.model.labels import make_labels
from amfast.model.own_alerts import EXPECT_LABEL, HEARTBEAT_MISSING, reminded_of
from amfast.model.silence import RELEASED, MatcherSpec, Silence
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.replay.gaps import with_coverage, with_gaps, with_short_gap
from amfast.programs.replay.past import AlertChange, Past
from amfast.template.quoting import unquote

_TYPES: Final = {"=": 0, "=~": 1, "!=": 2, "!~": 3, "?": 4}
_QUOTED: Final = r'"(?:[^"\\]|\\.)*+"'
_MATCHER: Final = re.compile(rf"[{{,]({_QUOTED}|.*?)(=~|!=|!~|=|\?)({_QUOTED})(?=,|}}$)", re.DOTALL)
"""This finds a matcher as the history writes it. A name such as ``service name`` may stand there without quotes."""
_SPACE: Final = re.compile(r"[\s\ufeff]*")
_RESEND_NS: Final = 300 * NS
"""Prometheus repeats every firing alert within this time."""
_NO_HISTORY: Final = "The node keeps no history, so only the alerts that fire now are replayed."
_NO_SNAPSHOT: Final = (
    "The file may lack alerts that fired all the time. "
    "amfast-tool history --limit=0 --output=json adds them, unless it is given a filter or --until."
)
_Labels = tuple[tuple[str, str], ...]


class _Timeline:
    """Puts what was reported of alerts into order."""

    def __init__(self) -> None:
        self._changes: list[AlertChange] = []
        self._fires: dict[_Labels, tuple[int, int | None]] = {}
        """The firing alerts, each with its start, and with its end if nobody repeats it."""
        self.silences: dict[str, Silence] = {}

    def fires(
        self, at_ns: int, labels: Mapping[str, str], starts_ns: int, until_ns: int | None = None
    ) -> None:
        """An alert was reported as firing."""
        key = tuple(sorted(labels.items()))
        self._time_out(key, at_ns)
        if key not in self._fires:
            self._changes.append(AlertChange(at_ns, dict(key), starts_ns))
        self._fires[key] = starts_ns, until_ns

    def ended(
        self, at_ns: int, labels: Mapping[str, str], ends_ns: int, *, has_expired: bool = False
    ) -> None:
        """An alert has ended."""
        key = tuple(sorted(labels.items()))
        self._time_out(key, at_ns)
        if key in self._fires:
            starts_ns, _ = self._fires.pop(key)
            # The history keeps the changes of one second as one entry, with the time of the first.
            self._changes.append(
                AlertChange(max(at_ns, ends_ns), dict(key), starts_ns, ends_ns, is_resolution=not has_expired)
            )

    def end_with(
        self,
        firing: Iterable[tuple[Mapping[str, str], int]],
        begin_ns: int,
        end_ns: int,
        *,
        has_all_ends: bool,
        last_gap_ns: int,
    ) -> None:
        """Have these alerts fire at the end. Each is given with its start.

        The others end, unless the timeline ``has_all_ends``: then they fire at a node that does not share its alerts.
        One that began before the last gap has ended by the end of that, or the record would have it.
        """
        last_ns = {tuple(change.labels.items()): change.at_ns for change in self._changes}
        starts = {tuple(sorted(labels.items())): starts_ns for labels, starts_ns in firing}
        for key, starts_ns in starts.items():
            self.fires(min(max(starts_ns, last_ns.get(key, begin_ns)), end_ns), dict(key), starts_ns)
        for key in [key for key in self._fires if key not in starts and not has_all_ends]:
            ended_ns = last_gap_ns if last_ns[key] < last_gap_ns < end_ns else end_ns
            self.ended(ended_ns, dict(key), ended_ns)

    def _time_out(self, key: _Labels, at_ns: int) -> None:
        starts_ns, until_ns = self._fires.get(key, (0, None))
        if until_ns is not None and until_ns < at_ns:
            del self._fires[key]
            self._changes.append(AlertChange(until_ns, dict(key), starts_ns, until_ns))

    def past(self, begin_ns: int, end_ns: int) -> Past:
        """Everything that was read."""
        for key in list(self._fires):
            self._time_out(key, end_ns)
        ordered = sorted(self._changes, key=attrgetter("at_ns"))
        # The node of the replay raises its own alerts, by its own configuration.
        missed = [change for change in ordered if _is_missed_heartbeat(change.labels)]
        changes = [
            change
            for change in ordered
            if not _is_missed_heartbeat(change.labels) and reminded_of(change.labels) is None
        ]
        if changes:
            end_ns = max(end_ns, changes[-1].at_ns)
        return Past(begin_ns, end_ns, changes, tuple(self.silences.values()), missed_heartbeats=missed)


def _is_missed_heartbeat(labels: Mapping[str, str]) -> bool:
    return labels.get("alertname") == HEARTBEAT_MISSING and EXPECT_LABEL in labels


def of_node(
    entries: Sequence[Any],
    alerts: Sequence[Any] | None,
    silences: Iterable[Any],
    begin_ns: int,
    end_ns: int,
    *,
    is_whole: bool = False,
    last_gap_ns: int = 0,
    earlier_silences: Iterable[Any] = (),
) -> Past:
    """Read the API of a node: the history, the latest entry first, and its silences.

    ``alerts`` are those that fire now, if they are known. They correct a history unless it ``is_whole``.
    """
    timeline = _Timeline()
    for silence in earlier_silences:
        _add_recorded_silence(timeline, silence)
    for labels, starts_ns in _firing_before(entries):
        timeline.fires(begin_ns, labels, min(starts_ns, begin_ns))
    _add_entries(timeline, entries)
    if alerts is None:
        _add_mentioned(timeline, entries, begin_ns)
    else:
        firing = [(alert["labels"], _ns(alert["startsAt"])) for alert in alerts]
        timeline.end_with(firing, begin_ns, end_ns, has_all_ends=is_whole, last_gap_ns=last_gap_ns)
    for silence in silences:
        specs = tuple(MatcherSpec(*_spec(matcher)) for matcher in silence["matchers"])
        _add_silence(timeline, silence, (specs,))
    return replace(timeline.past(begin_ns, end_ns), gaps=tuple(_unnamed(entries)))


def of_history(entries: Sequence[Any], snapshot: Mapping[str, Any], coverage: Coverage | None) -> Past:
    """Read a history with the ``snapshot`` of :func:`amfast.programs.tool.history.snapshot`, and note what is missing.

    The replay begins where the history does, if that is later than was asked for.
    """
    return _with_coverage(_of_entries(entries, snapshot, coverage), snapshot, coverage)


def of_snapshot(snapshot: Mapping[str, Any]) -> Past:
    """Read what a node without a history has."""
    return with_gaps(_of_entries((), snapshot, None), _NO_HISTORY)


def _of_entries(entries: Sequence[Any], snapshot: Mapping[str, Any], coverage: Coverage | None) -> Past:
    begin_ns, end_ns = _ns(snapshot["since"]), _ns(snapshot["at"])
    oldest_ns = _ns(entries[-1]["at"]) if entries else end_ns
    if coverage:
        begin_ns = max(begin_ns, coverage.since_ns)
    begin_ns = min(begin_ns, oldest_ns)
    is_whole = coverage is not None and not (coverage.gaps or coverage.unasked or any(_unnamed(entries)))
    last_gap_ns = 0
    if coverage:
        last_gap_ns = max((gap.until_ns for gap in coverage.gaps), default=0)
    past = of_node(
        entries,
        snapshot["alerts"],
        snapshot["silences"],
        begin_ns,
        end_ns,
        is_whole=is_whole,
        last_gap_ns=last_gap_ns,
        earlier_silences=snapshot.get("earlierSilences", ()),
    )
    reloads_ns = (_ns(entry["at"]) for entry in entries if entry["event"] == "reloaded" and entry["changed"])
    return replace(past, reconfigured_ns=max(reloads_ns, default=0))


def _with_coverage(past: Past, snapshot: Mapping[str, Any], coverage: Coverage | None) -> Past:
    return with_coverage(past, coverage, _ns(snapshot["since"]), _ns(snapshot["at"]))


def _unnamed(entries: Iterable[Any]) -> Iterator[str]:
    changes = [entry for entry in entries if entry["event"] in ("fired", "ended") and "total" in entry]
    if missing := sum(entry["total"] - len(entry["alerts"]) for entry in changes):
        yield f"{missing} changes of alerts are left out, as the entries of the history do not name them."


def _add_mentioned(timeline: _Timeline, entries: Sequence[Any], begin_ns: int) -> None:
    """Add the alerts that neither began nor ended within the time, but were notified or muted in it, or inhibited."""
    changed = {
        tuple(sorted(alert["labels"].items()))
        for entry in entries
        if entry["event"] in ("fired", "ended")
        for alert in entry["alerts"]
    }
    seen: set[_Labels] = set()
    for entry in reversed(entries):
        at_ns = _ns(entry["at"])
        source = [entry["by"]] if entry["event"] == "inhibited" else []
        for alert in (*entry.get("alerts", ()), *source):
            labels = alert["labels"]
            if not labels or (key := tuple(sorted(labels.items()))) in changed:
                continue
            if alert.get("state") == "resolved":
                timeline.ended(at_ns, labels, at_ns)
            else:
                starts_ns = at_ns if key in seen else begin_ns
                timeline.fires(starts_ns, labels, starts_ns)
            seen.add(key)


def _firing_before(entries: Sequence[Any]) -> list[tuple[Mapping[str, str], int]]:
    """The alerts that ended within the time without having begun in it: they fired before."""
    fired: set[_Labels] = set()
    earlier = []
    for entry in reversed(entries):
        if entry["event"] not in ("fired", "ended"):
            continue
        for alert in entry["alerts"]:
            key = tuple(sorted(alert["labels"].items()))
            if entry["event"] == "ended" and key not in fired:
                earlier.append((alert["labels"], _ns(entry["at"])))
            fired.add(key)
    return earlier


def _add_entries(timeline: _Timeline, entries: Sequence[Any]) -> None:
    for entry in reversed(entries):
        at_ns = _ns(entry["at"])
        if entry["event"] == "fired":
            for alert in entry["alerts"]:
                timeline.fires(at_ns, alert["labels"], _ns(alert["startsAt"]))
        elif entry["event"] == "ended":
            for alert in entry["alerts"]:
                has_expired = alert.get("endedBy") == "expiry"
                timeline.ended(at_ns, alert["labels"], _ns(alert["endsAt"]), has_expired=has_expired)
        elif entry["event"] == "silence":
            _add_recorded_silence(timeline, {"updatedAt": entry["at"], **entry["silence"]})


def _add_recorded_silence(timeline: _Timeline, silence: Any) -> None:  # noqa: ANN401 - JSON
    _add_silence(timeline, silence, tuple(map(_written_set, silence["matchers"])))


def _written_set(text: str) -> tuple[MatcherSpec, ...]:
    specs = []
    for written_name, operator, value in _MATCHER.findall(text):
        name = written_name
        if re.fullmatch(_QUOTED, written_name):
            name = unquote(written_name)
        specs.append(MatcherSpec(_TYPES[operator], name, unquote(value)))
    if not specs and text != "{}":
        raise ValueError(f"no matchers in {text[:80]!r}")
    return tuple(specs)


def _spec(matcher: Any) -> tuple[int, str, str]:  # noqa: ANN401 - JSON
    kind = int(matcher["isRegex"])
    if not matcher.get("isEqual", True):
        kind += _TYPES["!="]
    return kind, matcher["name"], matcher["value"]


def _add_silence(timeline: _Timeline, silence: Any, sets: tuple[tuple[MatcherSpec, ...], ...]) -> None:  # noqa: ANN401
    """Keep the last version of a silence."""
    starts_ns, ends_ns = _ns(silence["startsAt"]), _ns(silence["endsAt"])
    updated_ns = _ns(silence.get("updatedAt", silence["startsAt"]))
    # The node of the replay releases acknowledged alerts itself, each at its time.
    annotations = make_labels(
        pair for pair in (silence.get("annotations") or {}).items() if pair[0] != RELEASED
    )
    timeline.silences[silence["id"]] = Silence(
        silence["id"],
        sets,
        starts_ns,
        ends_ns,
        updated_ns,
        silence["createdBy"],
        silence["comment"],
        annotations,
    )


def of_file(data: bytes, warn: Callable[[str], object] = id) -> Past:
    """Read the output of ``amfast-tool history --output=json``, or the file of ``event_recorder``.

    Editors, shells and jq may have changed the encoding, the layout and the nesting. Raises AmfastError.
    """
    try:
        values = list(_unpacked(_json_values(data.decode(json.detect_encoding(data), "replace"), warn)))
        if values and "@timestamp" in values[0]:
            return _of_events(sorted(values, key=lambda event: _ns(event["@timestamp"])))
        return _of_exports(values)
    except json.JSONDecodeError as error:
        raise AmfastError(
            f"line {error.lineno}, column {error.colno}: this is not JSON: {error.msg}"
        ) from None
    except (KeyError, TypeError, ValueError, AttributeError, RecursionError) as error:
        why = f"it lacks the member {error}" if isinstance(error, KeyError) else error
        raise AmfastError(f"this is neither a history nor a file of events ({why})") from None


def _of_exports(values: Sequence[Any]) -> Past:
    """Read whole exports, pages of the API, and bare entries. Only the first say all that a replay needs."""
    entries = [entry for value in values for entry in value.get("entries", (value,))]
    entries.sort(key=lambda entry: (_ns(entry["at"]), _number(entry)), reverse=True)
    if values and all("snapshot" in value for value in values):
        exports = sorted(values, key=lambda export: _ns(export["snapshot"]["at"]))
        snapshots = [export["snapshot"] for export in exports]
        coverages = [Coverage.from_json(export.get("coverage")) for export in exports]
        past = _of_entries(entries, snapshots[-1] | {"since": snapshots[0]["since"]}, coverages[0])
        for snapshot, coverage in zip(snapshots, coverages, strict=True):
            past = _with_coverage(past, snapshot, coverage)
        between = (
            f"The file has nothing from {earlier['at']} to {later['since']}."
            for earlier, later in pairwise(snapshots)
            if _ns(earlier["at"]) < _ns(later["since"])
        )
        return with_gaps(replace(past, templates_digest=snapshots[-1].get("templates")), *between)
    if not entries:
        raise AmfastError("there is nothing in it")
    past = of_node(entries, None, (), _ns(entries[-1]["at"]), _ns(entries[0]["at"]) + 1)
    return with_gaps(past, _NO_SNAPSHOT)


def _number(entry: Any) -> int:  # noqa: ANN401 - JSON
    """The order of entries with the same time."""
    text = str(entry.get("id"))
    return int(text) if text.isdecimal() else 0


def _json_values(text: str, warn: Callable[[str], object]) -> Iterator[Any]:
    """The values of a text, however they are spread over lines. The recorder may still be writing the last line."""
    decoder = json.JSONDecoder()
    end = 0
    while (start := _SPACE.match(text, end).end()) < len(text):  # type: ignore[union-attr] # it always matches
        try:
            value, end = decoder.raw_decode(text, start)
        except json.JSONDecodeError:
            if not end or text.find("\n", start) >= 0:
                raise
            warn("the last line is not complete, and is left out")
            return
        yield value


def _unpacked(values: Iterable[Any]) -> Iterator[Any]:
    """The exports, entries or events, out of their lists."""
    for value in values:
        if isinstance(value, list):
            yield from _unpacked(value)
        else:
            yield value


def _of_events(events: Sequence[Any]) -> Past:
    timeline = _Timeline()
    for event in events:
        at_ns = _ns(event["@timestamp"])
        data = event["data"]
        for kind in ("alertCreated", "alertGrouped"):
            if kind in data:
                alert = data[kind]["alert"]
                _add_alert(timeline, at_ns, alert.get("details", alert))
        for kind in ("silenceCreated", "silenceUpdated"):
            if kind in data:
                silence = {"createdBy": "", "comment": "", **data[kind]["silence"]}
                _add_silence(timeline, silence, tuple(_recorded_sets(silence)))
    past = timeline.past(_ns(events[0]["@timestamp"]), _ns(events[-1]["@timestamp"]) + 1)
    return _with_unrecorded(past, events)


def _with_unrecorded(past: Past, events: Sequence[Any]) -> Past:
    """The recorder has an event for each report of an alert, so only a short file or a restart hides one."""
    if past.end_ns - past.begin_ns < _RESEND_NS:
        past = with_gaps(
            past, "The file has less than five minutes, in which not every firing alert is reported."
        )
    for earlier, later in pairwise(events):
        if "alertmanagerStartupEvent" in later["data"]:
            since = earlier["@timestamp"]
            until = later["@timestamp"]
            noted = with_gaps if _ns(until) - _ns(since) > _RESEND_NS else with_short_gap
            past = noted(past, f"The file has nothing from {since} to a start at {until}.")
    return past


def _recorded_sets(silence: Any) -> Iterator[tuple[MatcherSpec, ...]]:  # noqa: ANN401 - JSON
    names = ("TYPE_EQUAL", "TYPE_REGEXP", "TYPE_NOT_EQUAL", "TYPE_NOT_REGEXP")
    for matcher_set in silence["matcherSets"]:
        yield tuple(
            MatcherSpec(names.index(matcher["type"]), matcher["name"], matcher.get("pattern", ""))
            for matcher in matcher_set["matchers"]
        )


def _add_alert(timeline: _Timeline, at_ns: int, alert: Any) -> None:  # noqa: ANN401 - JSON
    labels = alert["labels"]
    if isinstance(pairs := labels.get("labels"), list):  # An output without a name writes a list of pairs.
        labels = {pair["key"]: pair.get("value", "") for pair in pairs}
    ends_ns = _ns(alert["endsAt"])
    if alert.get("resolved"):
        timeline.ended(at_ns, labels, ends_ns)
    else:
        until_ns = ends_ns if ends_ns > 0 else None
        timeline.fires(at_ns, labels, _ns(alert["startsAt"]), until_ns)


def _ns(text: str) -> int:
    return parse_rfc3339(text).ns
