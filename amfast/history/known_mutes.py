"""Finds the mutes that the history has from before a restart, which the new process takes for news."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Final

from amfast.history.batch import Row
from amfast.history.packing import hash_bytes, numbers
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.model.entry_kinds import MUTES

_PAIRS_MAX: Final = 200_000
"""At most this many pairs of an alert and its cause are looked for. Further ones are recorded once more."""


def cause_of(details: str) -> str:
    """Return the id of the silence, or the fingerprint of the alert, that has muted the alerts of an entry."""
    by = json.loads(f"{{{details[1:]}}}")["by"]
    return str(by.get("silence") or by.get("fingerprint"))


def known_mutes(reader: Reader, rows: Sequence[Row]) -> dict[int, set[str]]:
    """Return by alert which causes of the rows were recorded before the restart, and since the alert began to fire."""
    known: dict[int, set[str]] = {}
    if not rows or next(reader.between(0, (started_ns := rows[0].started_ns) - 1), None) is None:
        return known
    wanted = _causes(rows)
    alerts = set(wanted)
    for stored in reader.between(0, LAST_NS):
        if not alerts:
            break
        for entry in reversed(stored.entries()) if stored.mentions(alerts) else ():
            found = alerts.intersection(entry.alerts)
            if entry.kind == "fired":
                alerts -= found
            elif entry.kind == "notified":
                # An inhibition that comes back after a notification is news. A silence cannot come back.
                for alert in found:
                    wanted[alert] = {one for one in wanted[alert] if one[0] == "silenced"}
            elif found and entry.kind in MUTES and entry.at_ns < started_ns:
                cause = entry.kind, cause_of(entry.details)
                for alert in [alert for alert in found if cause in wanted[alert]]:
                    wanted[alert].remove(cause)
                    known.setdefault(alert, set()).add(cause[1])
            alerts -= {alert for alert in found if not wanted[alert]}
    return known


def _causes(rows: Sequence[Row]) -> dict[int, set[tuple[str, str]]]:
    causes: dict[int, set[tuple[str, str]]] = {}
    left = _PAIRS_MAX
    for row in rows:
        if left <= 0:
            break
        cause = row.kind, cause_of(row.details)
        for alert in numbers(hash_bytes(row.alerts[:left])):
            causes.setdefault(alert, set()).add(cause)
        left -= len(row.alerts)
    return causes
