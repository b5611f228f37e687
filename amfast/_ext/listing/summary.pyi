from collections.abc import Callable, Collection, Mapping
from typing import Self, final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.alert_states import AlertStates, Passing
from amfast._ext.listing.listing import Listing

@final
class SummaryWriter:
    """Sums up groups as a listing would show them, one after the other.

    Call :meth:`begin` until it reports that all alerts are counted, and again whenever the event loop has run. If
    :meth:`compare` returns None, let the event loop run and repeat the call.
    """

    acknowledgements: set[str]
    """After :meth:`compare`: the silences, active or not, that match the group's acknowledged alerts."""
    examples: list[dict[str, str]]
    """After :meth:`compare`: the labels of a few alerts that are as bad as the worst."""
    values_by_name: dict[str, set[str]]
    """After :meth:`compare`: all values that its alerts have of the labels in ``names``."""
    left_out_count: int
    counted: bytearray
    """For each row of the table, the number of the state under which its alert was counted, plus one; else 0.

    The number of states is added to that if :meth:`keep_spots` has omitted the alert.
    """
    spots_size: int
    """Spots have numbers below this. Several numbers may stand for the same groups."""

    def __new__(
        cls,
        listing: Listing,
        states: AlertStates,
        takes: Callable[[GroupRows], bool],
        passing: Passing | None = None,
        left_out: bytes = b"",
    ) -> Self:
        """``takes`` decides whether a group is wanted. ``passing`` caches which alerts pass this filter.

        An alert whose row has a byte other than 0 in ``left_out`` is counted only in :attr:`left_out_count`.
        """

    def begin(self) -> bool: ...
    def of_group(self, group: GroupRows) -> tuple[tuple[int, ...], int, int, int] | tuple[()]:
        """Return how many alerts of a group are in each state, its severity, and its start.

        The states are active, silenced, inhibited, muted and acknowledged.

        The severity is the worst one, as an index into the list. The start is the oldest one, with its offset in
        seconds. Both are those of the active alerts, or of all if none is active. A group without alerts to show gives
        nothing.
        """

    def of_spot(
        self, number: int
    ) -> tuple[tuple[GroupRows, ...], tuple[tuple[int, ...], int, int, int]] | None:
        """Return the groups of a spot, and what :meth:`of_group` does for its alerts. None if it has none to show."""

    def keep_spots(self, is_kept: bytes) -> int:
        """Have :meth:`find_spots` omit the spots whose byte is 0, and return the number of their alerts.

        These still count in the totals and in their groups.
        """

    def find_spots(self) -> Collection[tuple[GroupRows, ...]] | None:
        """Return the spots of the counted alerts, once; None after a step. An alert's spot is all its groups."""

    def of_part(
        self, group: GroupRows, spots: Collection[tuple[GroupRows, ...]]
    ) -> tuple[tuple[int, ...], int, int, int] | tuple[()]:
        """Return what :meth:`of_group` does, for the alerts of some spots that were found."""

    def collect(
        self, group: GroupRows, by_spot: Mapping[tuple[GroupRows, ...], tuple[dict[int, int], dict[int, int]]]
    ) -> bool:
        """Sort a group's alerts into the active and the acknowledged ones of these spots; False if some remain.

        Each is entered by its hash in the notification log, with the time at which its episode began.
        """

    def compare(
        self,
        group: GroupRows,
        spots: Collection[tuple[GroupRows, ...]] | None = None,
        names: Collection[str] = (),
    ) -> tuple[bytes, bytes, bytes, bytes] | tuple[()] | None:
        """Return as JSON the labels and annotations that all alerts of a group share, and the others of one example.

        The example is the oldest alert with the severity that :meth:`of_group` returns. ``spots`` selects a part.
        """

    def total(self, severity: int) -> tuple[int, ...]:
        """Return how many alerts of a severity are in each state, each counted once."""
