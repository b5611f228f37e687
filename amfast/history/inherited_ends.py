"""Keeps the labels of alerts whose resolution the node sends although it has never had them as firing.

Say that Alertmanager pages at 03:00, and amfast takes its folder over at 03:05. The first report that amfast gets is
the resolution. No scan finds that alert, so the entry of the message would have only its hash.
"""

from typing import Final

from amfast.history.batch import Changes
from amfast.history.packing import hash_bytes, number_bytes
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Alerts, only
from amfast.model.json_text import encode
from amfast.model.timestamp import NS

_AFTER_START_NS: Final = 3600 * NS
_ALERTS_MAX: Final = 1000


class InheritedEnds:
    """Looks at the messages of a process's first hour. The database drops the ends of alerts that it knows."""

    def __init__(self, started_ns: int) -> None:
        self._started_ns = started_ns
        self._seen: set[int] = set()

    def among(self, alerts: Alerts, now_ns: int) -> list[Changes]:
        """The ends of those alerts of a message that began before the process, and were in no message of it yet."""
        room = _ALERTS_MAX - len(self._seen)
        if now_ns > self._started_ns + _AFTER_START_NS or not room or not alerts.resolved:
            return []
        if not alerts.begun_before(self._started_ns):
            return []
        resolved = only(alerts, frozenset(alerts.resolved) - self._seen)
        hashes = frozenset(
            resolved.hashes[position] for position in resolved.begun_before(self._started_ns)[:room]
        )
        self._seen |= hashes
        older = only(resolved, hashes)
        return list(map(_end_of, older.hashes, older, strict=False))


def _end_of(alert_hash: int, alert: Alert) -> Changes:
    """Return the end of an alert under the time of that end, so that an answer can match it with a peer's record."""
    details: dict[str, object] = {"labels": dict(alert.labels), "annotations": dict(alert.annotations)}
    if alert.generator_url:
        details["generatorURL"] = alert.generator_url
    details["fingerprint"] = f"{alert.fingerprint:016x}"
    ended_ns = max(alert.ends_at.ns, 0)
    return Changes(
        at_ns=ended_ns,
        details=f"{encode(details)}\n".encode(errors="replace"),
        began=hash_bytes([alert_hash]),
        since=number_bytes([max(alert.starts_at.ns, 0)]),
        ended=hash_bytes([alert_hash]),
        ended_at=number_bytes([ended_ns]),
        reported_at=number_bytes([alert.updated_at.ns]),
        is_inherited=True,
    )
