"""Notices alerts that flap in step with their group's flushes, so that no flush sees them firing.

A job that fails for three minutes of every five does that under a ``group_interval`` of five minutes. Each flush then
finds a *blip*: an alert that has begun and ended since the flush before. Under an interval of one minute, flushes
without the alert may lie between two blips of one incident.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.snapshot import SnapshotAlerts
from amfast._ext.alerts.table import StoredAlert
from amfast.model.incident import QUIET_S
from amfast.model.timestamp import NS


class Blips(NamedTuple):
    """The recent blips of a group, by their hashes."""

    found_ns: Mapping[int, int] = MappingProxyType({})
    """When a flush has last found each. Times decide and not flushes, as a replay skips those without a change."""
    in_step: frozenset[int] = frozenset()
    """Those that were found twice, by two flushes in a row or within one incident, until a regular flush sees them."""
    interval_ns: int = 0
    caught_ns: int = 0
    """When the group was last flushed out of turn for one of them. A regular flush has to come before the next."""
    caught: frozenset[int] = frozenset()
    """Those that such a flush has seen firing. The others need not wait, or the same one would always be first."""

    def after_flush(self, alerts: SnapshotAlerts, now_ns: int, interval_ns: int) -> Blips:
        """What is known after a flush of these alerts."""
        is_out_of_turn = abs(now_ns - self.caught_ns) < NS
        firing = frozenset(alerts.firing if self.found_ns else ())
        found_ns = {
            hashed: at_ns
            for hashed, at_ns in self.found_ns.items()
            if (is_out_of_turn or hashed not in firing) and now_ns - at_ns < _kept_ns(interval_ns)
        }
        in_step = found_ns.keys() & self.in_step
        resolved = alerts.only_resolved()
        times_ns = resolved.starts_ns(0, len(resolved)), resolved.incidents_ns(0, len(resolved))
        for hashed, starts_ns, incident_ns in zip(resolved.hashes, *times_ns, strict=True):
            if starts_ns <= now_ns - interval_ns:
                continue
            before_ns, found_ns[hashed] = found_ns.get(hashed, 0), now_ns
            if now_ns - before_ns < interval_ns * 3 // 2 or 0 < incident_ns < before_ns:
                in_step.add(hashed)
            else:
                in_step.discard(hashed)
        if not found_ns:
            return NO_BLIPS
        caught = (self.caught | firing).intersection(in_step)
        return Blips(found_ns, frozenset(in_step), interval_ns, self.caught_ns, caught)

    def matters(self, now_ns: int) -> bool:
        """Whether a further blip could still be counted with one of these."""
        return any(now_ns - at_ns < _kept_ns(self.interval_ns) for at_ns in self.found_ns.values())

    def is_in_step(self, alert: StoredAlert, now_ns: int) -> bool:
        """Whether an alert that fires is likely to become one more blip of a row."""
        if not self.in_step or (hashed := alert_hash(alert.labels)) not in self.in_step:
            return False
        found_ns = self.found_ns[hashed]
        is_next = now_ns < found_ns + self.interval_ns or 0 < alert.incident_began_ns < found_ns
        return is_next and (hashed not in self.caught or found_ns > self.caught_ns + NS)


NO_BLIPS: Final = Blips()


class EndedGroups(OrderedDict[str, Blips]):
    """The blips of a route's groups that have ended, by their keys. Flapping alerts may all rest at the same flush."""

    def keep(self, key: str, blips: Blips, now_ns: int) -> None:
        """Keep the blips of a group for its next life, and forget those that are too old to matter."""
        self[key] = blips
        while self and not self[oldest := next(iter(self))].matters(now_ns):
            del self[oldest]


def _kept_ns(interval_ns: int) -> int:
    return 2 * max(interval_ns, QUIET_S * NS)
