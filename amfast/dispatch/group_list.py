"""The collection of a dispatcher's groups."""

from array import array
from collections.abc import Generator, Iterator
from itertools import chain, islice

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.containers.large import LargeDict
from amfast.dispatch.group import Group
from amfast.dispatch.group_order import GroupOrder
from amfast.dispatch.route import Route
from amfast.runtime.slices import emptying


class GroupList:
    """Holds groups by their route and by the values of their group labels.

    Groups refer to this list and not to the dispatcher. So clearing it frees an old configuration at once,
    without waiting for the cycle collector.
    """

    def __init__(self) -> None:
        self._by_route: dict[Route, LargeDict[tuple[str, ...], Group]] = {}
        self._slots: list[Group | None] = []
        """A group stays in its slot, so that callers can iterate without a copy while groups come and go."""
        self._free_slots = array("I")
        self._order = GroupOrder()

    def __len__(self) -> int:
        return len(self._slots) - len(self._free_slots)

    def __iter__(self) -> Iterator[Group]:
        """Yield each current group unless it ends before it is reached. Groups added meanwhile may be included."""
        return filter(None, islice(self._slots, len(self._slots)))

    def routes(self) -> list[Route]:
        """The routes that have groups."""
        return list(self._by_route)

    def get(self, route: Route, values: tuple[str, ...]) -> Group | None:
        groups = self._by_route.get(route)
        return None if groups is None else groups.get(values)

    def add(self, group: Group) -> None:
        groups = self._by_route.get(group.route)
        if groups is None:
            groups = self._by_route[group.route] = LargeDict()
        groups[group.values] = group
        if self._free_slots:
            group.slot = self._free_slots.pop()
            self._slots[group.slot] = group
        else:
            group.slot = len(self._slots)
            self._slots.append(group)
        self._order.add(group)

    def forget(self, group: Group) -> None:
        """Remove a group that has ended."""
        route, values = group.route, group.values
        groups = self._by_route.get(route)
        if groups is not None and groups.get(values) is group:
            groups.pop(values)
            if not groups:
                del self._by_route[route]
            self._slots[group.slot] = None
            self._free_slots.append(group.slot)
            self._order.forget()

    def clear(self) -> Iterator[None]:
        """Remove all groups. The iterator that this returns frees their memory, a slice at each step."""
        steps = [*map(emptying, self._by_route.values()), self._order.emptying(), emptying(self._slots)]
        self._by_route = {}
        self._slots = []
        self._free_slots = array("I")
        self._order = GroupOrder()
        return chain.from_iterable(steps)

    def rows_in_order(self) -> Generator[None, None, list[GroupRows]]:
        """See :meth:`GroupOrder.rows`."""
        return self._order.rows()
