"""The states of a group, and of a flush that is under way. The package's docstring shows the transitions."""

import asyncio
from collections.abc import Callable
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.blips import NO_BLIPS, Blips
from amfast.dispatch.flush import NO_ESCALATION, Escalation, FinishFlush, Flush, FlushedGroup, Staged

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
    NEW_LIFE = auto()
    """The group would have ended, but still has resolutions to deliver. The next alert gives it a new phase."""
    OLDER = auto()
    """This follows ``ANY``. The last flush may have lacked an older alert that was lost, or posted during the stop."""


class UnusualGroup(Struct, frozen=True):
    """What a group carries from one flush to a later one. Most have none of it, and share :data:`USUAL_GROUP`."""

    cut_off_began_us: int = 0
    """When a flush began that a reload has cut off. The next one counts its peer wait from there."""
    pending: frozenset[int] = NO_HASHES
    """The hashes of resolved alerts that stay in the group because their resolution is pending."""
    undelivered: frozenset[int] = NO_HASHES
    """The hashes of the resolved alerts of a flush that has begun to deliver and has not succeeded."""
    fired: frozenset[int] = NO_HASHES
    """The hashes that become ``Unusual.only_for`` at an ``Awaited.EXTRA_FLUSH``.

    When an alert ends while its notification waits, they are set to the firing alerts of the latest flush.
    ``GroupSchedule.flush_for`` adds those whose mute has ended.
    """
    blips: Blips = NO_BLIPS
    escalation: Escalation = NO_ESCALATION


USUAL_GROUP: Final = UnusualGroup()


class RunningFlush(Struct, eq=False):
    """A flush that is under way. It is also the timer of its deadline."""

    number: int
    began_us: int
    """When it began, or when the flush did that a reload has cut off and which it replaces."""
    deadline_us: int
    flushed_before_us: int | None
    """When the flush before this one began."""
    only_for: frozenset[int] = NO_HASHES
    """See :attr:`amfast.dispatch.flush.Unusual.only_for`."""
    is_standby: bool = False
    """See :attr:`amfast.dispatch.flush.Unusual.is_standby`."""
    is_extra_flush: bool = False
    """See :attr:`amfast.dispatch.flush.Flush.is_extra_flush`."""
    task: asyncio.Task[None] | None = None
    """A flush on the short way gets one only when it has something to send, and none has one while it waits in line."""
    finish: FinishFlush | None = None
    """This is set while the flush waits in line at a destination."""
    snapshot: Snapshot | None = None
    flush: Flush | None = None
    """These two are set once the alerts are taken."""
    renewed: Snapshot | None = None
    """The snapshot that it has last taken anew."""
    end: Callable[[], None] | None = None
    """See :attr:`amfast.dispatch.flush.Staged.end`. On the long way the pipeline calls that itself."""
    held: tuple[StoredAlert, ...] = ()
    """Keeps the alerts of its snapshots in the table when another flush removes them from the group."""
    due_us: int | None = None
    is_late: bool = False
    is_cut_off: bool = False

    def tick(self) -> None:
        self.is_late = True
        self.cancel()

    def cancel(self) -> None:
        # A task that is cancelled before its first step would never run its ``finally``.
        if self.task is not None:
            asyncio.get_running_loop().call_soon(self.task.cancel)


class PeerWait(Struct, eq=False):
    """The timer of a flush that waits for its turn among the peers without a task."""

    tick: Callable[[], None]
    staged: Staged
    due_us: int | None = None


class Resumption(Struct, eq=False):
    """The timer of a flush whose wait in line is over, and which has yet to get a task."""

    group: FlushedGroup
    number: int
    due_us: int | None = None

    def tick(self) -> None:
        self.group.resume_flush(self.number, is_urgent=True)
