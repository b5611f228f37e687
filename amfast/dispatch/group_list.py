"""The groups that there are."""

from __future__ import annotations

from array import array
from collections.abc import Generator, Iterator
from itertools import chain, islice

from amfast._ext.alerts.grouping import Members
from amfast._ext.containers.large import LargeDict
from amfast.dispatch.group import Group
from amfast.dispatch.group_order import GroupOrder
from amfast.dispatch.route import Route
from amfast.runtime.slices import emptying


class GroupList:
    """Groups by their routes, and the values by which a route tells its groups apart.

    They know the list, and not the dispatcher: cleared, it lets a configuration of before go at once, and not when
    somebody looks for circles of references.
    """

    def __init__(self) -> None:
        self._by_route: dict[Route, LargeDict[tuple[str, ...], Group]] = {}
        self._slots: list[Group | None] = []
        """A group stays in its slot, so that nobody needs a copy to go through them while others come and go."""
        self._free_slots = array("I")
        self._order = GroupOrder()

    def __len__(self) -> int:
        return len(self._slots) - len(self._free_slots)

    def __iter__(self) -> Iterator[Group]:
        """Each that is here now, unless it has ended when its turn comes; and perhaps some that come meanwhile."""
        return filter(None, islice(self._slots, len(self._slots)))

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
        """Let a group go that has ended."""
        if self.get(group.route, group.values) is group:
            groups = self._by_route[group.route]
            groups.pop(group.values)
            if not groups:
                del self._by_route[group.route]
            self._slots[group.slot] = None
            self._free_slots.append(group.slot)
            self._order.forget()

    def clear(self) -> Iterator[None]:
        """Let all go. What this returns gives memory back, a slice at each step."""
        steps = [*map(emptying, self._by_route.values()), self._order.emptying(), emptying(self._slots)]
        self._by_route, self._slots, self._free_slots, self._order = {}, [], array("I"), GroupOrder()
        return chain.from_iterable(steps)

    def members_in_order(self) -> Generator[None, None, list[Members]]:
        """See :meth:`GroupOrder.members`."""
        return self._order.members()
