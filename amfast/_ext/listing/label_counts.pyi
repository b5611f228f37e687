from typing import Self, final

from amfast._ext.alerts.grouping import Members
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.text_search import TextSearch

@final
class LabelCounts:
    """Counts the alerts that a listing would show, by what people ask about.

    Each method is to be called until it is done, and the event loop may go on between two calls.
    """

    def __new__(cls, listing: Listing, group: Members | None = None) -> Self:
        """With a ``group``, only its alerts count."""

    def count_labels(self) -> bool:
        """Whether all alerts are counted by their labels."""

    def names_found(self) -> list[tuple[str, int, int]]:
        """The name of each label, how many alerts have it, and how many values there are."""

    def labels_with(self, part: TextSearch, name: str, most: int) -> list[tuple[str, str, int]] | None:
        """Labels whose value has a word: name, value and alerts; None while there is more to look at.

        Those that begin with it come first, then what most alerts have. With a ``name``, only labels of that.
        """

    def count_by_silence(self) -> dict[str, int] | None:
        """How many alerts each silence matches, in force or not; None while there is more to count."""
