from collections.abc import Callable, Generator, Iterable
from typing import Self, final

from amfast._ext.alerts.table import Router, StoredAlert, Table
from amfast._ext.matching.pair_cache import Prefilter

@final
class Places(Router):
    """Caches where alerts are routed, keyed by the labels that routing depends on."""

    epoch: int
    """This number grows with every :meth:`begin`."""
    searched: int
    """The number of rows that were scanned so far to check whether an alert is in a group."""

    def __new__(cls, table: Table) -> Self:
        """Become the router of the table's rows."""

    def begin(
        self,
        names: Iterable[str] | None,
        tested: Iterable[str] = (),
        kind_of: Callable[[str, str], int | None] | None = None,
        prefilter: Prefilter | None = None,
    ) -> None:
        """Start routing anew, by the given label names only, or by all.

        For the ``tested`` names, values with the same ``kind_of(name, value)`` share a place. Kind 0 is routed like a
        missing label. A value of kind None, or of a kind above 253, is routed by itself. Two names must not use the
        same kind above 0. A value that the ``prefilter`` rules out has kind 0, and ``kind_of`` is not called for it.
        """

    def close(self) -> None:
        """Drop all references to groups, because the garbage collector cannot see cycles through this object."""

    def take_unplaced(self) -> list[StoredAlert]:
        """Return the alerts that were reported since the last call and have no known place."""

    def join(self, stored: StoredAlert) -> bool:
        """Put an alert into the groups of an equally routed one, if such an alert has been placed meanwhile."""

    def routed_labels(self, stored: StoredAlert) -> dict[str, str]:
        """Return the labels of an alert that routing depends on, in name order."""

    def put(
        self, stored: StoredAlert, groups: tuple[GroupRows, ...], receivers: bytes, names: tuple[str, ...]
    ) -> None:
        """Make a place for alerts like this one, with its groups, and put it into them.

        ``receivers`` is what listings show, a JSON list; ``names`` are the receivers' names in the same order.
        """

    def sweep(self, start: int, count: int) -> int:
        """Route up to ``count`` rows from ``start``, those without a place; returns where to go on, 0 at the end."""

@final
class GroupRows:
    """The alerts of one group."""

    receiver: str
    values: tuple[str, ...]
    """The label values that distinguish the group from the others of its route."""
    muted_by: tuple[str, ...]
    """The time intervals that muted the group at its last flush."""
    has_flushed: bool
    is_closed: bool
    keeps_tail: bool
    """Whether the tail of the group's JSON never changes. Otherwise every listing makes it anew."""
    on_alert: Callable[[StoredAlert, bool], None] | None
    """This is called with each alert that joins, and True, and with each resolved alert that fires again."""
    awaits_post: bool
    """Whether :attr:`on_alert` also gets an alert from a member when a sender posts it to this node."""

    def __new__(
        cls,
        places: Places,
        receiver: str,
        make_tail: Callable[[GroupRows], bytes | Generator[None, None, bytes]],
        values: tuple[str, ...] = (),
        keeps_tail: bool = True,
    ) -> Self:
        """``make_tail`` returns the JSON that a listing writes after the group's alerts, and may work in steps."""

    def __len__(self) -> int: ...
    @property
    def name(self) -> tuple[str, tuple[str, ...]]:
        """The id of the group in the history."""

    def close(self, count: int = ...) -> bool:
        """Accept no more alerts, and release up to ``count``. Return True when none is left."""

    def sort(self, comparisons: int) -> bool:
        """Bring the alerts into group order, within about so many comparisons.

        True when all are in order; else it is to be called again.

        See docs/development/alertmanager/notify.md, Order within a group.
        """

    def hold(self, stored: StoredAlert) -> None:
        """Add an alert to a group that no place leads to. It must not be in the group yet."""

    def stored(self) -> list[StoredAlert]:
        """Return the rows as stored alerts."""
