"""The past alerts and silences that a replay uses."""

from collections.abc import Mapping, Sequence
from copy import replace
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Final

from amfast.model.silence import Silence
from amfast.model.timestamp import NS

_ARRIVAL_NS: Final = 60 * NS
"""A new alert may take this long to arrive."""
_RESEND_NS: Final = 60 * NS
_RESOLVED_RETENTION_NS: Final = 900 * NS
"""Prometheus repeats a resolution for this long."""


@dataclass(frozen=True, slots=True)
class AlertChange:
    """An alert began to fire, or ended. Times are nanoseconds since 1970."""

    at_ns: int
    """When the node received the change."""
    labels: Mapping[str, str]
    starts_ns: int
    ends_ns: int | None = None
    """None while the alert fires; otherwise its end, which is not later than ``at_ns``."""
    annotations: Mapping[str, str] = field(default_factory=dict)
    is_resolution: bool = False
    """Whether the sender has reported this end. Otherwise the alert has expired."""
    generator_url: str = ""


def with_repeats(changes: Sequence[AlertChange]) -> list[AlertChange]:
    """Add the repeats of each resolution, as Prometheus sends them until the alert fires again.

    They matter because each puts the alert into its group again. A group that another alert has begun meanwhile then
    has news for its next flush, and a resolution that a mute had held back goes out after all.
    """
    repeats: list[AlertChange] = []
    next_ns: dict[frozenset[tuple[str, str]], int] = {}
    for change in reversed(changes):
        alert = frozenset(change.labels.items())
        if change.is_resolution:
            until_ns = change.at_ns + _RESOLVED_RETENTION_NS
            times_ns = range(
                change.at_ns + _RESEND_NS, min(until_ns, next_ns.get(alert, until_ns)), _RESEND_NS
            )
            repeats += (replace(change, at_ns=at_ns) for at_ns in times_ns)
        next_ns[alert] = change.at_ns
    return sorted((*changes, *repeats), key=attrgetter("at_ns"))


@dataclass(frozen=True, slots=True)
class Past:
    """Everything that happened between two times, in order."""

    begin_ns: int
    end_ns: int
    changes: Sequence[AlertChange]
    silences: Sequence[Silence] = field(default=())
    gaps: Sequence[str] = ()
    """Why alerts of the time that was asked for may be missing, in sentences; empty if none are."""
    short_gaps: Sequence[str] = ()
    """The same for restarts that are too short to leave a verdict in doubt."""
    reconfigured_ns: int = 0
    """When a reload has last changed the configuration; 0 if none is recorded."""
    missed_heartbeats: Sequence[AlertChange] = ()
    """The changes of the ``HeartbeatMissing`` that nodes have raised. They are not among ``changes``."""
    templates_digest: str | None = None
    """Stands for the template files of the node at the time of an export; None if that does not have it."""

    def firing_throughout(self) -> list[dict[str, str]]:
        """The alerts that began before the replay and still fire. It does not know when they were notified."""
        older: set[tuple[tuple[str, str], ...]] = set()
        for change in self.changes:
            if change.ends_ns is not None:
                older.discard(tuple(change.labels.items()))
            elif change.starts_ns + _ARRIVAL_NS < change.at_ns <= self.begin_ns:
                older.add(tuple(change.labels.items()))
        return list(map(dict, older))
