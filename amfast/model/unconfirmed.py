"""Why a node cannot trust its state of an alert. ``notify/stages/trust.py`` says what follows from each reason."""

from enum import Enum, auto
from typing import Final, NamedTuple

from amfast.model.timestamp import NS

SENDER_AWAITED_US: Final = 3600 * 1_000_000
"""A sender that has restarted with a node gets this long to report its alerts again, as it counts ``for`` anew."""
RESOLVED_WITHIN_NS: Final = 10 * NS
"""An end this near to its report is a resolution, from a clock that is a little ahead."""
ALONE_NOTICED_NS: Final = 30 * NS
"""A node that is cut off has given up all members within this time."""


class Unconfirmed(Enum):
    """The reason for which an alert is unconfirmed."""

    NOT_REPEATED = auto()
    """The alert has expired after a restart or the loss of a member (``alerts/unconfirmed.py``)."""
    UNREACHED = auto()
    """The alert has expired while posts were lost, or while this node was isolated (``alerts/cut_off.py``)."""
    STALE = auto()
    """The alert is from disk, and may have changed since."""
    INHIBITOR_AWAITED = auto()
    """An alert that inhibits it may not have arrived since the start."""
    REJECTED = auto()
    """Some node has rejected the alert for lack of memory, so only its group is known."""


class LostPosts(NamedTuple):
    """Between two wall times, nodes have lost posts of alerts: refused them at a limit, or not read them in time."""

    first_ns: int
    last_ns: int
    member: str
    """The name of the node that has lost the last one. It is empty without a cluster."""


class ReportGap(NamedTuple):
    """Reports may be missing because a node has started or cannot be asked."""

    member: str
    """The name or address of that node. It is empty for this one."""
    until_us: int | None = None
    """The monotonic time until which the reports are awaited; None for as long as the member is lost."""
    reason: Unconfirmed = Unconfirmed.NOT_REPEATED
    """With ``UNREACHED``, ``member`` has lost posts or, if it is empty, this node was isolated."""

    def is_over(self, now_us: int) -> bool:
        return self.until_us is not None and self.until_us <= now_us

    def length(self) -> tuple[bool, int]:
        """A key by which the gap that stays open longest is the greatest."""
        return self.until_us is None, self.until_us or 0
