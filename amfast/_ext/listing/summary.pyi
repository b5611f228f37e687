from collections.abc import Callable
from typing import Self, final

from amfast._ext.alerts.grouping import Members
from amfast._ext.listing.alert_states import AlertStates, Passing
from amfast._ext.listing.listing import Listing

@final
class Summary:
    """Sums up groups as a listing would show them, one after the other.

    :meth:`begin` is to be called until it says that all alerts are counted, and again whenever the event loop has gone
    on. Where :meth:`compare` gives None, let the event loop go on, and ask the same again.
    """

    def __new__(
        cls,
        listing: Listing,
        states: AlertStates,
        takes: Callable[[Members], bool],
        passing: Passing | None = None,
    ) -> Self:
        """``takes`` tells whether a group is wanted. ``passing`` is what is known of the alerts with this filter."""

    def begin(self) -> bool: ...
    def of_group(self, group: Members) -> tuple[tuple[int, ...], int, int, int] | tuple[()]:
        """How many alerts of a group are active, silenced, inhibited and muted, how bad it is, and since when.

        That is the worst severity (its place in the list) and the oldest start with its offset in seconds, of the
        active alerts, or of all if there are none.
        Nothing of a group without alerts to show.
        """

    def compare(self, group: Members) -> tuple[bytes, bytes, bytes, bytes] | tuple[()] | None:
        """Labels and annotations that all alerts of a group have, and those that one has besides, as JSON.

        That one is the oldest of those with the severity that :meth:`of_group` gives.
        """

    def total(self, severity: int) -> tuple[int, ...]:
        """How many alerts of a severity are active, silenced, inhibited and muted, each counted once."""
