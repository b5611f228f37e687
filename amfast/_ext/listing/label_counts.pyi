from typing import Self, final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.alert_states import AlertStates
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.text_search import TextSearch

@final
class LabelCounts:
    """Counts the alerts that a listing would show, by label and by silence.

    Each method must be called until it is done, and the event loop may run between two calls.
    """

    def __new__(cls, listing: Listing, group: GroupRows | None = None) -> Self:
        """If a ``group`` is given, only its alerts are counted."""

    def count_labels(self) -> bool:
        """Count alerts by their labels, and return whether all are counted."""

    def weigh_values(self, name: str, states: AlertStates, counted: bytes) -> bool:
        """In place of :meth:`count_labels`, count the values of one label, and note the worst alert of each.

        ``counted`` is :attr:`amfast._ext.listing.summary.SummaryWriter.counted`.
        """

    def urgencies(self) -> list[int]:
        """How bad the worst alert is of each label that :meth:`labels_with` has returned. Higher is worse."""

    def counts_by_name(self) -> list[tuple[str, int, int]]:
        """Return each label name with its numbers of alerts and of values."""

    def labels_with(self, part: TextSearch, name: str, count_max: int) -> list[tuple[str, str, int]] | None:
        """Return name, value and number of alerts for labels whose value contains a word, or None if not done yet.

        Values that begin with the word come first, then the worst if they were weighed, then the most frequent ones.
        A ``name`` limits the search to that label.
        """

    def label_sets(self, count_max: int) -> list[dict[str, str]] | None:
        """Return the labels of at most so many alerts, or None if not done yet."""

    def count_alerts(self) -> int | None:
        """The number of alerts; None until all are counted."""

    def count_by_silence(self) -> dict[str, int] | None:
        """Return how many alerts each silence matches, active or not, or None if not done yet."""
