"""Decides how far to trust alerts that were read from disk and have not been received again.

The node received nothing between the writing of the file and the start. So an entry of the notification log from that
time, written by a peer or before a crash, is newer than these alerts.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from amfast._ext.codec.pb import EntryFields
from amfast.model.flush_alerts import Alerts
from amfast.notify.dedup import REPEAT


@dataclass(frozen=True, slots=True)
class RestoredAlerts:
    """``downtimes`` are in order, and each lasts from the writing of a file to its reading."""

    downtimes: Sequence[tuple[int, int]] = ()

    def trusted(
        self, alerts: Alerts, entry: EntryFields | None, pending: frozenset[int] = frozenset()
    ) -> Alerts:
        """The alerts that a notification may have.

        An alert that is older than the entry counts only if the entry has it as firing, or its resolution is pending.
        Otherwise its resolution was notified already, or the peer did not know it and its sender will repeat it.
        """
        if entry is not None:
            for began_ns, ended_ns in reversed(self.downtimes):
                if began_ns < entry.timestamp_ns:
                    return alerts.received_since(ended_ns, pending.union(entry.firing))
        return alerts

    def allows(self, reason: str, alerts: Alerts) -> bool:
        """Whether to notify. A notification is repeated only if one of its alerts was received since the start."""
        if reason != REPEAT or not self.downtimes:
            return True
        return len(alerts.received_since(self.downtimes[-1][1], ())) > 0


NOTHING_RESTORED = RestoredAlerts()
