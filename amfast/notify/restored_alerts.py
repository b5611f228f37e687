"""What alerts are worth that were read from disk and not heard of since.

Their senders could not be heard between the writing of the file and the start, so a log entry of that time, of a peer
or of a life that ended by a crash, knows more of them than this node does.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from amfast._ext.codec.pb import EntryFields
from amfast.model.flush_alerts import Alerts


@dataclass(frozen=True, slots=True)
class RestoredAlerts:
    """``pauses`` are the times in which nobody was heard, each from the writing of a file to its reading, in order."""

    pauses: Sequence[tuple[int, int]] = ()

    def counting(
        self, alerts: Alerts, entry: EntryFields | None, owed: frozenset[int] = frozenset()
    ) -> Alerts:
        """The alerts to speak of.

        Those not heard of since a pause that began before the entry count only if it has them as firing, or their end
        is owed. Else they are over, and it was told; or whoever told of others did not know of them, and they will be
        heard.
        """
        if entry is not None:
            for began_ns, ended_ns in reversed(self.pauses):
                if began_ns < entry.timestamp_ns:
                    return alerts.heard(ended_ns, owed.union(entry.firing))
        return alerts

    def allows(self, reason: str, alerts: Alerts) -> bool:
        """Whether to speak of the alerts that count, if any. What was said is repeated only if some is still true."""
        if not self.pauses:
            return True
        told = alerts.heard(self.pauses[-1][1], ()) if reason == "repeat interval elapsed" else alerts
        return len(told) > 0


NOTHING_RESTORED = RestoredAlerts()
"""All that is known was heard."""
