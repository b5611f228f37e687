"""The states of a group, and of a flush that is under way. The package's docstring shows the transitions."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Final

from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import StoredAlert

NO_HASHES: Final[frozenset[int]] = frozenset()


class GroupState(Enum):
    """Where a group is in its life."""

    NEW = auto()
    """It collects alerts, and its timer does not run yet."""
    RESTING = auto()
    PREPARING = auto()
    OVERDUE = auto()
    """The latest flush still prepares, and the next one is due already."""
    DELIVERING = auto()
    HALTED = auto()
    """A reload or a stop has come, or the last alert has gone. No flush begins any more."""
    INTERRUPTED = auto()
    """It was halted while it was overdue, so its successor has to flush at once."""


STOPPED: Final = GroupState.HALTED, GroupState.INTERRUPTED
BEFORE_DELIVERING: Final = GroupState.PREPARING, GroupState.OVERDUE


class Awaited(Enum):
    """Which alerts are flushed after ``group_wait``, although the group exists."""

    NONE = auto()
    RELAPSE = auto()
    """An alert has ended while its notification waited, and may fire again. No resolution need have been sent."""
    SUCCESSOR = auto()
    """All alerts have ended while their notification waited, so any alert that fires next is awaited."""
    EXTRA_FLUSH = auto()
    """The relapse or successor has come, or a mute has ended. The flush is only for the integrations that lack it."""
    ANY = auto()
    """The node has restarted. Alertmanager would have forgotten the group, so any alert is awaited."""
    POSTED = auto()
    """Only copies from members fire. Alertmanager would have no group here, so an alert from a sender is awaited."""
    NEW_LIFE = auto()
    """The group would have ended, but still has resolutions to deliver. The next alert gives it a new phase."""
    OLDER = auto()
    """This follows ``ANY``. The last flush may have lacked an older alert that was lost, or posted during the stop."""


@dataclass(slots=True, eq=False)
class RunningFlush:
    """A flush that is under way. It is also the timer of its deadline."""

    number: int
    began_us: int
    """When it began, or when the flush did that a reload has cut off and which it replaces."""
    deadline_us: int
    task: asyncio.Task[None] = field(init=False)
    only_for: frozenset[int] = NO_HASHES
    """See :attr:`amfast.dispatch.flush.Unusual.only_for`."""
    flushed_before_us: int | None = None
    """When the flush before this one began."""
    snapshot: Snapshot | None = None
    held: list[StoredAlert] = field(default_factory=list)
    """Keeps the alerts of its snapshots in the table when another flush removes them from the group."""
    due_us: int | None = None
    is_late: bool = False
    is_cut_off: bool = False

    def tick(self) -> None:
        self.is_late = True
        self.cancel()

    def cancel(self) -> None:
        # A task that is cancelled before its first step would never run its ``finally``.
        asyncio.get_running_loop().call_soon(self.task.cancel)
