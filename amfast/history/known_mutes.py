"""Finds the mutes that the history has from before a restart, which the new process takes for news."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from amfast.history.batch import EventRow
from amfast.history.packing import hash_bytes, numbers
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import group_json, parse_details
from amfast.model.entry_kinds import OF_FLUSHES

_PAIRS_MAX: Final = 200_000
"""At most this many pairs of an alert and its cause are looked for. Further ones are recorded once more."""


class Cause(NamedTuple):
    """What has muted the alerts of an entry."""

    kind: str
    name: str
    """The id of a silence, the fingerprint of an alert, or the names of time intervals."""
    group: str
    """The JSON of the group that time intervals have muted; otherwise empty."""

    def outlasts_notification(self, group: str) -> bool:
        """Whether this mute is no news after a notification of a group. A silence cannot end and come back."""
        return self.kind == "silenced" or (self.kind == "muted" and self.group != group)


def cause_of(kind: str, details: str, group: str) -> Cause:
    """Return the cause of an entry, which has these details and this JSON of a group."""
    by = parse_details(details)["by"]
    return Cause(kind, str(by.get("silence") or by.get("fingerprint") or by.get("timeIntervals")), group)


def known_mutes(reader: Reader, rows: Sequence[EventRow]) -> dict[int, set[Cause]]:
    """Return by alert which causes of the rows were recorded before the restart, and since the alert began to fire."""
    recorded: dict[int, set[Cause]] = {}
    if not rows or not _has_entries_before(reader, rows[0].started_ns):
        return recorded
    started_ns = rows[0].started_ns
    sought = _causes(rows)
    alerts = set(sought)
    for stored in reader.between(0, LAST_NS):
        if not alerts:
            break
        entries = stored.entries() if stored.mentions(alerts) else []
        for entry in reversed(entries):
            concerned = alerts.intersection(entry.alerts)
            if entry.kind == "fired":
                alerts -= concerned
            elif entry.kind == "notified":
                for alert in concerned:
                    sought[alert] = {
                        cause for cause in sought[alert] if cause.outlasts_notification(entry.group)
                    }
            elif concerned and entry.kind in OF_FLUSHES and entry.at_ns < started_ns:
                cause = cause_of(entry.kind, entry.details, entry.group)
                for alert in [alert for alert in concerned if cause in sought[alert]]:
                    sought[alert].remove(cause)
                    recorded.setdefault(alert, set()).add(cause)
            alerts -= {alert for alert in concerned if not sought[alert]}
    return recorded


def _has_entries_before(reader: Reader, time_ns: int) -> bool:
    return next(reader.between(0, time_ns - 1), None) is not None


def _causes(rows: Sequence[EventRow]) -> dict[int, set[Cause]]:
    causes: dict[int, set[Cause]] = {}
    pairs_left = _PAIRS_MAX
    for row in rows:
        if pairs_left <= 0:
            break
        cause = cause_of(row.kind, row.details, group_json(row.group))
        for alert in numbers(hash_bytes(row.alerts[:pairs_left])):
            causes.setdefault(alert, set()).add(cause)
        pairs_left -= len(row.alerts)
    return causes
