"""The past alerts and silences that a replay uses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from amfast.model.silence import Silence
from amfast.model.timestamp import NS

_ARRIVAL_NS: Final = 60 * NS
"""A new alert may take this long to arrive."""


@dataclass(frozen=True, slots=True)
class Change:
    """An alert began to fire, or ended. Times are nanoseconds since 1970."""

    at_ns: int
    """When the node received the change."""
    labels: Mapping[str, str]
    starts_ns: int
    ends_ns: int | None = None
    """None while the alert fires; otherwise its end, which is not later than ``at_ns``."""
    annotations: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Past:
    """Everything that happened between two times, in order."""

    begin_ns: int
    end_ns: int
    changes: Sequence[Change]
    silences: Sequence[Silence] = field(default=())
    gaps: Sequence[str] = ()
    """Why alerts of the time that was asked for may be missing, in sentences; empty if none are."""
    short_gaps: Sequence[str] = ()
    """The same for restarts that are too short to leave a verdict in doubt."""
    reconfigured_ns: int = 0
    """When a reload has last changed the configuration; 0 if none is recorded."""

    def count_firing_throughout(self) -> int:
        """Count the alerts that began before the replay and still fire. It does not know when they were notified."""
        older: set[tuple[tuple[str, str], ...]] = set()
        for change in self.changes:
            if change.ends_ns is not None:
                older.discard(tuple(change.labels.items()))
            elif change.starts_ns + _ARRIVAL_NS < change.at_ns <= self.begin_ns:
                older.add(tuple(change.labels.items()))
        return len(older)
