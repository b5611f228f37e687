from typing import Self, final

from amfast._ext.alerts.grouping import Members
from amfast._ext.listing.alert_states import AlertStates
from amfast._ext.listing.listing import Listing

@final
class WorstAlerts:
    """So many alerts of a group that a listing would show, the worst first, and what mutes alerts of the group.

    The event loop may go on between two calls.
    """

    inhibitors: dict[str, int]
    """How many alerts each alert inhibits, by its fingerprint."""

    def __new__(cls, listing: Listing, states: AlertStates, group: Members, most: int) -> Self: ...
    @property
    def silences(self) -> dict[str, int]:
        """How many alerts each silence mutes, by its id."""

    def look(self) -> bool:
        """Look at the alerts of the group. False while there are more: then ask again."""

    def portion(self) -> bytes | None:
        """The next alerts as JSON, with commas between all of them; None behind the last one."""
