"""Finds what is news when a time interval mutes a group, which every flush of the group reports again."""

from array import array
from copy import replace
from typing import Final, NamedTuple

from amfast.events import GroupMuted
from amfast.model.group_name import GroupName

MUTED_AGAIN_NS: Final = 3_600_000_000_000
"""A group is recorded again if no flush has reported it for this long."""
MUTED_MAX: Final = 10_000


class _Report(NamedTuple):
    intervals: tuple[str, ...]
    at_ns: int
    firings: array[int]
    """Each alert has a number here that is made of its hash and its start."""
    resolved: array[int]
    """The hashes of those that were over. One that has expired may come back with its old start."""


class MutedGroups:
    """Remembers the last report of each muted group."""

    def __init__(self) -> None:
        self._reports: dict[GroupName, _Report] = {}

    def forget(self, group: GroupName) -> None:
        """Note that a group has notified, so that its next mute is news."""
        if self._reports:
            self._reports.pop(group, None)

    def news(self, event: GroupMuted, now_ns: int) -> GroupMuted | None:
        """Return the event with the alerts that the last report did not have, or None if nothing is new."""
        before = self._reports.pop(event.group.name, None)
        if len(self._reports) >= MUTED_MAX:
            self._reports.clear()
        firings = array("q", map(hash, zip(event.alerts, event.starts_ns, strict=True)))
        self._reports[event.group.name] = _Report(
            event.intervals, now_ns, firings, array("Q", event.resolved)
        )
        if before is None or before.intervals != event.intervals or now_ns - before.at_ns > MUTED_AGAIN_NS:
            return replace(event, starts_ns=())
        returned = set(before.resolved).difference(event.resolved)
        if firings == before.firings and not returned:
            return None
        earlier_firings = set(before.firings)
        alerts = zip(event.alerts, firings, strict=True)
        new = [alert for alert, firing in alerts if firing not in earlier_firings or alert in returned]
        return replace(event, alerts=new, starts_ns=()) if new else None
