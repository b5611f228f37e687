"""Notices alerts that flap in step with their group's flushes, so that no flush sees them firing.

A job that fails for three minutes of every five does that under a ``group_interval`` of five minutes. Each flush then
finds a *flap*: an alert that has begun and ended since the flush before. So does an hourly job that fails for a minute,
at every twelfth flush.
"""

from collections import OrderedDict
from collections.abc import Mapping
from copy import replace
from itertools import islice
from types import MappingProxyType
from typing import Final

from msgspec import Struct

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.snapshot import SnapshotAlerts
from amfast._ext.alerts.table import StoredAlert
from amfast.model.timestamp import NS

_KEPT_NS: Final = 2 * 3600 * NS
"""A flap is remembered this long beyond two intervals, so that those of an hourly job add up."""
REMEMBERED: Final = 10_000
"""A group remembers this many flaps, and a route this many ended groups. Short-lived alerts may come without end."""
CATCHES_IN_A_ROW: Final = 4
"""A group gets this many extra flushes in a row for different alerts, and then one in each interval."""


class Flaps(Struct, frozen=True):
    """The recent flaps of a group, by their hashes."""

    found_ns: Mapping[int, int] = MappingProxyType({})
    """When a flush last found each flap, the latest last. These are times, because a replay skips idle flushes."""
    in_step: frozenset[int] = frozenset()
    """The alerts that were found flapping twice, until a regular flush sees them firing."""
    interval_ns: int = 0
    caught_ns: int = 0
    """When the group last had an extra flush for a flap. A regular flush has to come before the next."""
    caught: frozenset[int] = frozenset()
    """The alerts that an extra flush has seen firing. Only these wait, or the same alert would always be first."""
    booked_until_ns: int = 0
    """Each extra flush books one interval. Without that limit, a hundred flapping hosts would page every minute."""

    def after_flush(self, alerts: SnapshotAlerts, now_ns: int, interval_ns: int) -> Flaps:
        """What is known after a flush of these alerts."""
        resolved = alerts.only_resolved()
        if not self.found_ns and len(resolved.begun_before(now_ns - interval_ns)) == len(resolved):
            return NO_FLAPS
        is_extra_flush = abs(now_ns - self.caught_ns) < NS
        firing = frozenset(alerts.firing) if self.found_ns else frozenset()
        found_ns = {
            hashed: at_ns
            for hashed, at_ns in self.found_ns.items()
            if (is_extra_flush or hashed not in firing) and now_ns - at_ns < _kept_ns(interval_ns)
        }
        in_step = found_ns.keys() & self.in_step
        for hashed, starts_ns in zip(resolved.hashes, resolved.starts_ns(0, len(resolved)), strict=True):
            if starts_ns <= now_ns - interval_ns:
                continue
            # An extra flush may have found this same flap already.
            if starts_ns > found_ns.pop(hashed, now_ns):
                in_step.add(hashed)
            found_ns[hashed] = now_ns
        if not found_ns:
            return NO_FLAPS
        if len(found_ns) > REMEMBERED:
            found_ns = dict(islice(found_ns.items(), len(found_ns) - REMEMBERED, None))
            in_step.intersection_update(found_ns)
        caught = (self.caught | firing).intersection(in_step)
        return Flaps(found_ns, frozenset(in_step), interval_ns, self.caught_ns, caught, self.booked_until_ns)

    def catching(self, now_ns: int) -> Flaps:
        """What is known once an extra flush is asked for. Alerts that fire together share one."""
        booking_ns = 0 if abs(now_ns - self.caught_ns) < NS else self.interval_ns
        return replace(self, caught_ns=now_ns, booked_until_ns=max(self.booked_until_ns, now_ns) + booking_ns)

    def matters(self, now_ns: int) -> bool:
        """Whether a further flap could still be counted with one of these."""
        return any(now_ns - at_ns < _kept_ns(self.interval_ns) for at_ns in self.found_ns.values())

    def is_to_catch(self, alert: StoredAlert, now_ns: int) -> bool:
        """Whether an alert that fires is likely to become one more flap, and may have an extra flush."""
        if not self.in_step or (hashed := alert_hash(alert.labels)) not in self.in_step:
            return False
        booked_ns = self.booked_until_ns - now_ns
        if hashed not in self.caught:
            return booked_ns <= (CATCHES_IN_A_ROW - 1) * self.interval_ns
        return booked_ns < self.interval_ns and self.found_ns[hashed] > self.caught_ns + NS


NO_FLAPS: Final = Flaps()


class EndedGroups(OrderedDict[str, Flaps]):
    """The flaps of a route's groups that have ended, by key. Flapping alerts may all be resolved at the same flush."""

    def keep(self, key: str, flaps: Flaps, now_ns: int) -> None:
        """Keep the flaps of a group for its next life, and forget those that are too old to matter."""
        self[key] = flaps
        while len(self) > REMEMBERED or (self and not next(iter(self.values())).matters(now_ns)):
            self.popitem(last=False)


def _kept_ns(interval_ns: int) -> int:
    return 2 * interval_ns + _KEPT_NS
