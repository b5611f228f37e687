"""Why a node may lack the latest reports of an alert. ``alerts/unconfirmed.py`` explains the notion."""

from typing import Final, NamedTuple

from amfast.model.timestamp import NS

SENDER_AWAITED_US: Final = 3600 * 1_000_000
"""A sender that has restarted with a node gets this long to report its alerts again, as it counts ``for`` anew."""
RESOLVED_WITHIN_NS: Final = 10 * NS
"""An end this near to its report is a resolution, from a clock that is a little ahead."""
ALONE_NOTICED_NS: Final = 30 * NS
"""A node that is cut off has given up all members within this time."""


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
    is_cut_off: bool = False
    """Whether the cause is rather that reports have not got through: ``member`` has lost posts, or, without one, this
    node has heard neither members nor senders (``alerts/cut_off.py``).
    """

    def is_over(self, now_us: int) -> bool:
        return self.until_us is not None and self.until_us <= now_us

    def length(self) -> tuple[bool, int]:
        """A key by which the gap that stays open longest is the greatest."""
        return self.until_us is None, self.until_us or 0
