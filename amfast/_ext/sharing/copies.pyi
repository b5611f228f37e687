from collections.abc import Callable
from typing import Self, final

from amfast._ext.sharing.reports import Reports

RECORDS_MAX: int
"""A message has at most this many records."""
LONG_AGO: int
"""This stands for the time of a report that was read from disk, and for that of a shortening that never was."""
KEEP: int
"""The judge says that this node's report holds. It is announced again."""
TAKE: int
"""The judge says that the peer's report holds."""
INSIST: int
"""The judge says that this node's report holds, and counts as younger than the peer's from now on."""
AGREE: int
"""The judge says that both have the same report, so that only their times are joined."""
NOT_POSTED: int
ALL_POSTED: int
ALL_LOGGED: int
"""The results of :meth:`Copies.compare`, in ascending order."""

type _Claim = tuple[int, int, int, int, int, bool, bool]

@final
class Copies:
    """Exchanges the alerts of a table with peers. Methods that read a peer's bytes raise MessageError."""

    taken: int
    """The number of copies that have won."""
    invalid: int
    """The number of copies that failed the checks of posted alerts."""
    oversize: int
    """How often an alert was too large to be sent."""

    def __new__(
        cls,
        reports: Reports,
        judge: Callable[[_Claim, _Claim, int, int], int],
        post: Callable[[bytes | bytearray], int],
    ) -> Self:
        """``judge`` decides conflicts, as :func:`amfast.sharing.conflicts.judge` does.

        ``post`` has a body of alerts parsed into the table, and is called after every change of the table. It returns
        the number of invalid alerts, or raises ValueError with nothing stored.
        """

    def merge(self, records: bytes, asked_us: int, now_us: int, now_ns: int) -> bytes:
        """Store the records that win, and return the keys of those whose text has to be fetched for that.

        Ages count from ``asked_us``, so a slow answer makes its reports older.
        """

    def end_leases(self, start: int, count: int, lent_max_s: int, now_us: int, now_ns: int) -> int:
        """Give restored alerts their saved ends again, unless they were lent more than ``lent_max_s``.

        Handles ``count`` rows from ``start``. Returns the row to continue at, or 0 at the end.
        """

    def compare(self, records: bytes, now_us: int, now_ns: int) -> int:
        """Return whether a peer's changes were posted to this node too. Raises MessageError.

        The result is ``NOT_POSTED`` if one was not, ``ALL_LOGGED`` if this node has logged them all as its own changes,
        and otherwise ``ALL_POSTED``.
        """

    def later_than(self, records: bytes, now_us: int, now_ns: int) -> bytes:
        """Return this node's records for those of a peer's alerts that end later here, or have ended.

        If an alert does not end much later, its next report is announced.
        """

    def texts(
        self, keys: bytes, answer_bytes: int, text_max: int, now_us: int, now_ns: int
    ) -> tuple[int, bytes]:
        """Return how many bytes of the keys are left over, and records with texts until ``answer_bytes`` are full."""
