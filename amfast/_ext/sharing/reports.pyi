from collections.abc import Callable
from typing import Self, final

from amfast._ext.alerts.table import StoredAlert, Table, Watcher

@final
class Reports(Watcher):
    """Knows when each alert of a table was last reported and shortened, and describes alerts as records.

    All methods take the present time of both clocks, because records have ages instead of times.
    """

    logged: int
    """The position behind the last change in the log."""
    digest: int
    """The keys of all firing alerts, combined by exclusive or. Alerts that were only read from disk do not count."""
    remembered: int
    """The number of removed alerts whose resolution is still known."""
    has_news: bool
    """This is set when a change should be announced. The caller clears it to get the next call of ``on_news``."""
    on_news: Callable[[], None] | None
    """This is called when ``has_news`` is set. It must not use the table."""
    on_conflict: Callable[[], None] | None
    """This is called for each change that is logged because a peer is wrong. It must not use the table."""
    due_us: int
    """:meth:`sweep` has nothing to do before this time."""
    on_due: Callable[[], None] | None
    """This is called when a report moves ``due_us`` back. It must not use the table."""

    def __new__(cls, table: Table) -> Self: ...
    def origin(self, stored: StoredAlert) -> tuple[bool, int, int]:
        """Return whether a sender posts an alert to this node, and when it was last reported and shortened anywhere."""

    def is_in_log(self, position: int) -> bool:
        """Return whether the log still has all changes from a position on."""

    def changes(self, position: int, count: int, now_us: int, now_ns: int) -> tuple[int, bytes]:
        """Return the position to continue at, and the records of at most ``count`` changes in the log."""

    def scan(self, start: int, count: int, now_us: int, now_ns: int) -> tuple[int, bytes]:
        """Return the entry to continue at (0 at the end), and the records of ``count`` entries from ``start``."""

    def sweep(self, start: int, count: int, now_us: int, now_ns: int) -> tuple[int, bytes]:
        """Look at about ``count`` entries that may be due, and drop the resolutions that are no longer needed.

        Returns where to continue (0 at the end), and the records of the alerts whose last quarter has begun.
        """
