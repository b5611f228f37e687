from collections.abc import Sequence
from typing import Self, final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.alert_states import AlertStates
from amfast._ext.listing.listing import Listing

@final
class NameCounts:
    """Counts alerts by their *kind*, which is a name with a severity. Call :meth:`sort` until it is done.

    A *part* is the number of a kind, with whether it means the alerts that are active or acknowledged, or the others.
    """

    kinds: list[tuple[str, str]]
    """The name and the severity of each kind. A label that is missing is empty."""
    parts_by_spot: dict[tuple[GroupRows, ...], tuple[tuple[int, bool], ...]]
    """The parts that the alerts of each spot belong to. An alert's spot is all its groups."""
    silences_by_kind: dict[int, set[str]]
    """The silences, active or not, that match the silenced alerts of each kind that has some."""
    acknowledgements: set[str]
    """After :meth:`read`: the silences, active or not, that match the part's acknowledged alerts."""

    def __new__(cls, listing: Listing, states: AlertStates, counted: bytes) -> Self:
        """``counted`` is :attr:`amfast._ext.listing.summary.SummaryWriter.counted`.

        An alert that was omitted there only adds to the numbers and labels of a kind that others have.
        """

    def sort(self) -> bool:
        """Sort further alerts into their kinds. False if some remain."""

    def of_kind(self, kind: int, is_firing: bool) -> tuple[tuple[int, ...], int, int]:
        """How many alerts of a kind are in each state, and the oldest start in one part, with its offset in seconds."""

    def read(
        self, kind: int, is_firing: bool
    ) -> (
        tuple[
            dict[str, tuple[int, list[tuple[str, int]]]],
            dict[tuple[GroupRows, ...], tuple[Sequence[int], dict[int, int]]],
        ]
        | None
    ):
        """Read the alerts of a part that are still there. If this returns None, let the event loop run and repeat it.

        The first result has for each label its number of values, and the three most frequent ones with their counts.
        The second has for each spot the hashes of the active alerts, and when each acknowledged one's episode began.
        """
