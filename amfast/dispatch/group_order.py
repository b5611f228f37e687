"""The order in which groups are listed. It is brought up to date in steps when a list is asked for."""

from __future__ import annotations

from bisect import bisect
from collections import deque
from collections.abc import Generator, Iterator
from heapq import merge
from itertools import chain, islice
from typing import Final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.containers.large import large_list
from amfast.dispatch.group import Group
from amfast.runtime.slices import STEP_ITEMS, batches, emptying

MERGED_SHARE: Final = 50
"""If one in this many groups is new, merging all of them is quicker than inserting each."""
WEEDED: Final = 4
"""For each group that ends, this many that were never listed are checked, and dropped if they have ended."""

_IS_OVER: Final = object()
_Place = tuple[tuple[object, str], int]
"""A group's sort key, and a number that orders groups with equal keys."""
_Placed = tuple[_Place, GroupRows]


class GroupOrder:
    """Sorts the members of groups by the labels of the group, then by its receiver."""

    def __init__(self) -> None:
        self._places: list[_Place] = []
        self._members: list[GroupRows] = []
        """The members in the order of ``_places``. Those of ended groups stay for a while."""
        self._new: deque[Group] = deque()
        self._came = self._sorted = self._gone = 0
        self._work: Iterator[None] = iter(())

    def add(self, group: Group) -> None:
        """Note a new group."""
        self._new.append(group)
        self._came += 1

    def forget(self) -> None:
        """Note that a group has ended."""
        self._gone += 1
        for _ in range(min(WEEDED, len(self._new))):  # Perhaps nobody ever asks for a list.
            if self._new[0].rows.is_closed:
                self._new.popleft()
                self._gone -= 1
            else:
                self._new.rotate(-1)

    def members(self) -> Generator[None, None, list[GroupRows]]:
        """The sorted members of all present groups. Some ended groups and some later ones may be among them."""
        wanted = self._came
        while self._sorted < wanted or self._has_many_gone():
            if next(self._work, _IS_OVER) is _IS_OVER:  # Another request may have begun to sort.
                self._work = self._sort()
            else:
                yield
        members, size = self._members, len(self._members)
        copy: list[GroupRows] = large_list(())
        for some in batches(members):
            if copy:
                yield
            if members is not self._members or len(members) != size:  # Another request has added groups.
                return large_list(self._members)
            copy += some
        return copy

    def emptying(self) -> Iterator[None]:
        """Release all groups in steps, when others replace them. A list that is being made is still finished."""
        leaving = self._places, self._members
        self._places, self._members = [], []
        for some in (self._new, *leaving):
            yield from emptying(some)

    def _sort(self) -> Iterator[None]:
        came = self._came
        new, self._new = self._new, deque()
        is_few = len(new) * MERGED_SHARE < len(self._members)
        numbers = range(self._sorted, self._sorted + len(new))
        placed = (_placed(new.popleft(), number) for number in numbers)
        yield from self._insert(placed) if is_few and not self._has_many_gone() else self._merge(placed)
        self._sorted = came

    def _has_many_gone(self) -> bool:
        return self._gone > STEP_ITEMS + len(self._members) // 2

    def _insert(self, new: Iterator[_Placed]) -> Iterator[None]:
        for number, (place, members) in enumerate(new, 1):
            at = bisect(self._places, place)
            self._places.insert(at, place)
            self._members.insert(at, members)
            if number % STEP_ITEMS == 0:
                yield

    def _merge(self, new: Iterator[_Placed]) -> Iterator[None]:
        self._gone = 0
        leaving = self._places, self._members
        runs: list[Iterator[_Placed]] = []
        for some in batches(new):
            if runs:
                yield
            runs.append(_taking(sorted(some, reverse=True)))
        runs.append(zip(*leaving, strict=False))  # One of the two may be emptied already.
        places: list[_Place] = large_list(())
        members: list[GroupRows] = large_list(())
        for number, (place, its) in enumerate((yield from _merged(runs)), 1):
            if not its.is_closed:
                places.append(place)
                members.append(its)
            if number % STEP_ITEMS == 0:
                yield
        self._places, self._members = places, members
        for old in leaving:
            yield from emptying(old)


def _merged(runs: list[Iterator[_Placed]]) -> Generator[None, None, Iterator[_Placed]]:
    """Merge sorted runs. To find the first item of a thousand runs takes several steps."""
    begun: list[Iterator[_Placed]] = []
    for some in batches(runs):
        if begun:
            yield
        together = iter(merge(*some))
        begun.append(chain(list(islice(together, 1)), together))
    return iter(merge(*begun))


def _placed(group: Group, number: int) -> _Placed:
    return (group.order, number), group.rows


def _taking(run: list[_Placed]) -> Iterator[_Placed]:
    """Pop a run from its end. Otherwise all runs would be freed at nearly the same time."""
    while run:
        yield run.pop()
