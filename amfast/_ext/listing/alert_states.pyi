from collections.abc import Callable
from typing import Self, final

from amfast._ext.alerts.grouping import Places
from amfast._ext.listing.listing import Listing

@final
class AlertStates:
    """Records for all summaries how each alert is muted, its severity, and its groups."""

    severities: list[str]
    """The severities that were found. The first stands for alerts without one, and for those over the limit."""

    def __new__(cls, places: Places, rank_of: Callable[[str], int]) -> Self:
        """``rank_of`` ranks a severity, where higher is worse."""

    def scan(self, listing: Listing) -> bool:
        """Scan the alerts with a listing that has no filter. Returns False if it must be called again.

        A different listing restarts the scan.
        """

@final
class Passing:
    """Caches which alerts pass the matchers of a filter, so that the next summary need not match them again."""
