"""Formats events as the JSON fields that the API shows, with the alerts that they concern."""

from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final, Protocol

from amfast._ext.codec.instant import format_times_ms
from amfast.events import (
    GroupInfo,
    GroupMuted,
    Inhibited,
    NodeChanged,
    NoticeAttempted,
    NotNotified,
    RareEvent,
    SilenceChanged,
    Silenced,
    Unannounced,
)
from amfast.history.batch import EventRow
from amfast.history.rows import details_from
from amfast.matching.matcher_grammar import RESERVED
from amfast.model.duration import format_duration
from amfast.model.entry_kinds import OVER
from amfast.model.goquote import quote
from amfast.model.group_name import GroupName, id_of
from amfast.model.json_text import encode
from amfast.model.notice import LINE_CHARS
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import Time, format_ms

_OPERATORS: Final = ("=", "=~", "!=", "!~")


class InGroup(Protocol):
    """A group that an alert is in."""

    @property
    def name(self) -> GroupName: ...


class EventFormatter:
    """Makes a row of each event, but one for all alerts that the same silence or alert has muted."""

    def __init__(self) -> None:
        self._rows: list[EventRow] = []
        self._muted: dict[tuple[str, object], tuple[int, str, array[int]]] = {}
        """The hashes are in arrays, because the cycle collector would walk lists with millions of items in all."""
        self._silenced: dict[tuple[int, bool], tuple[int, Iterable[Silence], array[int]]] = {}
        """Alerts that the same silences have muted are collected under the address of that tuple of silences."""

    def silenced(self) -> Iterator[None]:
        """Format what silences have muted, one silence in each step. Call this once, after all events."""
        for (_, is_over), (at_ns, silences, hashes) in self._silenced.items():
            for silence in silences:
                cause = "silenced", (silence.id, silence.updated_at_ns, is_over)
                mute = self._muted.get(cause)
                if mute is None:
                    details = _mute_details(_silenced_by(silence), is_over=is_over)
                    mute = self._muted[cause] = at_ns, details, array("Q")
                mute[2].extend(hashes)
                yield

    def rows(self) -> Iterator[EventRow]:
        """Yield all rows, in no particular order."""
        for (kind, _), (at_ns, details, hashes) in self._muted.items():
            yield EventRow(at_ns, kind, None, details, hashes)
        yield from self._rows

    def add(self, at_ns: int, event: RareEvent, write: Callable[[object], str] = encode) -> None:
        """Format an event, with ``write`` as the JSON encoder."""
        if isinstance(event, Silenced):
            mute = self._silenced.setdefault(
                (id(event.silences), event.is_over), (at_ns, event.silences, array("Q"))
            )
            mute[2].extend(event.hashes)
        elif isinstance(event, Inhibited):
            self._add_inhibited(at_ns, event)
        elif isinstance(event, GroupMuted):
            self._add_muted(at_ns, event)
        elif isinstance(event, Unannounced):
            self._rows.append(
                EventRow(at_ns, "unannounced", event.group, _cause_details(event), event.hashes)
            )
        elif isinstance(event, NoticeAttempted):
            self._rows.append(EventRow(at_ns, "notice", None, details_from(_notice(event))))
        elif isinstance(event, NodeChanged):
            details = details_from(dict(event.fields), write) if event.fields else ""
            self._rows.append(EventRow(at_ns, event.kind, None, details))
        else:
            self._add_other(at_ns, event, write)

    def _add_other(
        self, at_ns: int, event: NotNotified | SilenceChanged, write: Callable[[object], str]
    ) -> None:
        group: GroupInfo | None = None
        firing: Sequence[int] = ()
        resolved: Sequence[int] = ()
        fields: dict[str, object]
        more_details = ""
        if isinstance(event, SilenceChanged):
            kind = "silence"
            fields = {"silence": _silence(event.silence, at_ns)}
            if event.is_own:
                fields["here"] = True
            if event.automatic_ns:
                fields["automatic"] = True
            if event.user:
                fields["user"] = event.user
        else:
            kind = "failed"
            group, firing, resolved = event.group, event.firing, event.resolved
            fields = {
                "integration": {"name": event.integration, "index": event.index},
                "error": event.error,
                "attempts": event.attempts,
                "triesAgain": event.goes_on,
            }
            if event.may_have_arrived:
                fields["mayHaveArrived"] = True
            if event.is_partial:
                fields["partly"] = True
            more_details = event.details.decode(errors="replace")
        details = details_from(fields, write) + more_details
        self._rows.append(EventRow(at_ns, kind, group, details, firing, resolved))

    def _add_muted(self, at_ns: int, event: GroupMuted) -> None:
        resolved = frozenset(event.resolved)
        for is_over in (False, True):
            alerts = [alert for alert in event.alerts if (alert in resolved) == is_over]
            names_only_group = not event.alerts and not is_over
            if alerts or names_only_group:
                details = _mute_details({"timeIntervals": event.intervals}, is_over=is_over)
                self._rows.append(EventRow(at_ns, "muted", event.group, details, alerts))

    def _add_inhibited(self, at_ns: int, event: Inhibited) -> None:
        cause = "inhibited", (event.rule, event.source, event.is_over)
        if cause not in self._muted:
            fields = {
                "rule": event.rule,
                "fingerprint": f"{event.source:016x}",
                "startsAt": format_ms(Time(event.since_ns)),
            }
            self._muted[cause] = at_ns, _mute_details(fields, is_over=event.is_over), array("Q")
        self._muted[cause][2].extend(event.hashes)


def _notice(event: NoticeAttempted) -> dict[str, object]:
    notice = event.notice
    fields: dict[str, object] = {
        "receiver": {"name": event.receiver},
        "integration": {"name": event.integration, "index": event.index},
        "notice": {
            "headline": notice.headline[:LINE_CHARS],
            "lines": [line[:LINE_CHARS] for line in notice.lines[: event.lines_shown]],
            "more": len(notice.lines) - event.lines_shown,
            "link": notice.link,
        },
    }
    if event.error:
        fields["error"] = event.error
    if event.may_have_arrived:
        fields["mayHaveArrived"] = True
    return fields


def _cause_details(event: Unannounced) -> str:
    why = event.why
    fields: dict[str, object] = {"cause": why.cause.value, "setting": format_duration(why.setting_ns)}
    if event.integration is not None:
        fields["integration"] = {"name": event.integration[0], "index": event.integration[1]}
    return details_from(fields)


def _mute_details(by: object, *, is_over: bool) -> str:
    details = details_from({"by": by})
    return details + OVER if is_over else details


def _silenced_by(silence: Silence) -> dict[str, object]:
    return {
        "silence": silence.id,
        "createdBy": silence.created_by,
        "comment": silence.comment,
        "startsAt": format_ms(Time(silence.starts_at_ns)),
        "endsAt": format_ms(Time(silence.ends_at_ns)),
    } | _acknowledged(silence)


def _acknowledged(silence: Silence) -> dict[str, object]:
    if not silence.is_acknowledgement:
        return {}
    return {"acknowledgedAt": format_ms(Time(silence.acknowledged_at_ns))}


def _silence(silence: Silence, now_ns: int) -> dict[str, object]:
    starts_at, ends_at = format_times_ms(((silence.starts_at_ns, 0), (silence.ends_at_ns, 0)))
    fields: dict[str, object] = {
        "id": silence.id,
        "state": silence.state(now_ns),
        "matchers": [f"{{{','.join(map(_matcher, specs))}}}" for specs in silence.matcher_sets],
        "createdBy": silence.created_by,
        "comment": silence.comment,
        "startsAt": starts_at,
        "endsAt": ends_at,
        **_acknowledged(silence),
    }
    if silence.annotations:
        fields["annotations"] = dict(silence.annotations)
    return fields


def _matcher(spec: MatcherSpec) -> str:
    """Write a matcher. One that came from a peer may have an operator that nobody knows."""
    operator = _OPERATORS[spec.type] if spec.type < len(_OPERATORS) else "?"
    name = spec.name if RESERVED.isdisjoint(spec.name) else quote(spec.name)
    return f"{name}{operator}{quote(spec.pattern)}"


def number_of(group: InGroup) -> int:
    """Return the id of a group as a number."""
    return int(id_of(group.name), 16)
