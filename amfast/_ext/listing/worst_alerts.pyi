from typing import Self, final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.alert_states import AlertStates
from amfast._ext.listing.listing import Listing

@final
class WorstAlerts:
    """Selects the worst of the alerts that a listing would show of a group, and counts what mutes the group's alerts.

    The event loop may run between two calls.
    """

    inhibitors: dict[str, int]
    """How many alerts each alert inhibits, by its fingerprint."""

    def __new__(cls, listing: Listing, states: AlertStates, group: GroupRows, count_max: int) -> Self: ...
    @property
    def silences(self) -> dict[str, int]:
        """How many alerts each silence mutes, by its id."""

    def scan(self) -> bool:
        """Scan the alerts of the group. Returns False if it must be called again."""

    def portion(self) -> bytes | None:
        """Return the next alerts as JSON, separated by commas also across portions, or None after the last one."""
