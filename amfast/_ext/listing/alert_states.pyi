from collections.abc import Callable
from typing import Self, final

from amfast._ext.alerts.grouping import Places
from amfast._ext.listing.listing import Listing

@final
class AlertStates:
    """How each alert is muted, how bad it is, and in which groups: what all summaries have to know."""

    severities: list[str]
    """Those that were found; the first is that of alerts without one, and of whatever is too many."""

    def __new__(cls, places: Places, rank_of: Callable[[str], int]) -> Self:
        """``rank_of`` tells how bad a severity is; more is worse."""

    def look(self, listing: Listing) -> bool:
        """Look at all alerts, with a listing that has no filter. False while there are more: then ask again.

        Another listing makes it begin anew.
        """

@final
class Passing:
    """Which alerts the matchers of a filter take. Whoever keeps it spares the next summary to ask about them."""
