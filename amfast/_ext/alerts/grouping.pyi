from collections.abc import Callable, Generator, Iterable
from typing import Self, final

from amfast._ext.alerts.table import Router, StoredAlert, Table
from amfast._ext.matching.pair_cache import Prefilter

@final
class Places(Router):
    """Where alerts are routed, by those of their labels that routing looks at."""

    epoch: int
    """Grows with every :meth:`begin`."""
    searched: int
    """How many members of groups were gone through so far to find out whether an alert is among them."""

    def __new__(cls, table: Table) -> Self:
        """From now on the table has its rows routed here."""

    def begin(
        self,
        names: Iterable[str] | None,
        tested: Iterable[str] = (),
        kind_of: Callable[[str, str], int | None] | None = None,
        prefilter: Prefilter | None = None,
    ) -> None:
        """Route everything anew, by these labels only, or by all.

        Of those among them that are ``tested``, values with the same ``kind_of(name, value)`` count as one: 0 as no
        value at all, and None as no other. Numbers beyond 253 count as None, and none is that of two names.
        What the ``prefilter`` rules out is of kind 0, without a question.
        """

    def close(self) -> None:
        """Know no group any more: who collects cycles cannot see those that go through here."""

    def take_unplaced(self) -> list[StoredAlert]:
        """The alerts reported since the last call for which no place is known."""

    def join(self, stored: StoredAlert) -> bool:
        """Put it into the groups of alerts like it, if such a one came meanwhile."""

    def routed_labels(self, stored: StoredAlert) -> dict[str, str]:
        """Those of its labels that routing looks at, in name order."""

    def put(
        self, stored: StoredAlert, groups: tuple[Members, ...], receivers: bytes, names: tuple[str, ...]
    ) -> None:
        """Make a place for alerts like this one, with its groups, and put it into them.

        ``receivers`` is what listings show, a JSON list; ``names`` are the receivers' names in the same order.
        """

    def sweep(self, start: int, count: int) -> int:
        """Route up to ``count`` rows from ``start``, those without a place; returns where to go on, 0 at the end."""

@final
class Members:
    """The alerts of one group."""

    receiver: str
    values: tuple[str, ...]
    """What tells the group apart from others of its route."""
    muted_by: tuple[str, ...]
    """The time intervals that muted the group at its last flush."""
    is_closed: bool
    keeps_tail: bool
    """Whether the tail is the same for good; else it is asked for with every listing."""
    on_join: Callable[[], None] | None
    """Called with the next alerts that come."""

    def __new__(
        cls,
        places: Places,
        receiver: str,
        make_tail: Callable[[Members], bytes | Generator[None, None, bytes]],
        values: tuple[str, ...] = (),
        keeps_tail: bool = True,
    ) -> Self:
        """``make_tail`` gives what a listing writes behind the alerts of the members it gets, maybe in steps."""

    def __len__(self) -> int: ...
    @property
    def name(self) -> tuple[str, tuple[str, ...]]:
        """What the history knows the group by."""

    def close(self, count: int = ...) -> bool:
        """Take no more alerts, and let up to ``count`` go; True when none is left."""

    def sort(self, comparisons: int) -> bool:
        """Bring the alerts into group order, within about so many comparisons.

        True when all are in order; else it is to be called again.

        See docs/alertmanager/notify.md, Order within a group.
        """

    def stored(self) -> list[StoredAlert]:
        """The alerts as they are held."""
