"""The order in which groups are listed. It is brought up to date in steps when a list is asked for."""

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
_Rank = tuple[object, ...]
"""A group's sort key, and a number that orders groups with equal keys."""
_Ranked = tuple[_Rank, GroupRows]


class GroupOrder:
    """Sorts the rows of groups by the labels of the group, then by its receiver."""

    def __init__(self) -> None:
        self._ranks: list[_Rank] = []
        self._rows: list[GroupRows] = []
        """The rows in the order of ``_ranks``. Those of ended groups stay for a while."""
        self._new: deque[Group] = deque()
        self._added_count = self._sorted_count = self._gone_count = 0
        self._work: Iterator[None] = iter(())

    def add(self, group: Group) -> None:
        """Note a new group."""
        self._new.append(group)
        self._added_count += 1

    def forget(self) -> None:
        """Note that a group has ended."""
        self._gone_count += 1
        new = self._new
        for _ in range(min(WEEDED, len(new))):  # Perhaps nobody ever asks for a list.
            if new[0].rows.is_closed:
                new.popleft()
                self._gone_count -= 1
            else:
                new.rotate(-1)

    def rows(self) -> Generator[None, None, list[GroupRows]]:
        """The sorted rows of all present groups. Some ended groups and some later ones may be among them."""
        added_count = self._added_count
        while self._sorted_count < added_count or self._has_many_gone():
            if next(self._work, _IS_OVER) is _IS_OVER:  # Another request may have begun to sort.
                self._work = self._sort()
            else:
                yield
        ordered = self._rows
        size = len(self._rows)
        copy: list[GroupRows] = large_list(())
        for batch in batches(ordered):
            if copy:
                yield
            if ordered is not self._rows or len(ordered) != size:  # Another request has added groups.
                return large_list(self._rows)
            copy += batch
        return copy

    def emptying(self) -> Iterator[None]:
        """Release all groups in steps, when others replace them. A list that is being made is still finished."""
        leaving = self._ranks, self._rows
        self._ranks, self._rows = [], []
        for container in (self._new, *leaving):
            yield from emptying(container)

    def _sort(self) -> Iterator[None]:
        added_count = self._added_count
        new, self._new = self._new, deque()
        is_few = len(new) * MERGED_SHARE < len(self._rows)
        numbers = range(self._sorted_count, self._sorted_count + len(new))
        ranked = (_ranked(new.popleft(), number) for number in numbers)
        if is_few and not self._has_many_gone():
            yield from self._insert(ranked)
        else:
            yield from self._merge(ranked)
        self._sorted_count = added_count

    def _has_many_gone(self) -> bool:
        return self._gone_count > STEP_ITEMS + len(self._rows) // 2

    def _insert(self, new: Iterator[_Ranked]) -> Iterator[None]:
        for number, (rank, rows) in enumerate(new, 1):
            index = bisect(self._ranks, rank)
            self._ranks.insert(index, rank)
            self._rows.insert(index, rows)
            if number % STEP_ITEMS == 0:
                yield

    def _merge(self, new: Iterator[_Ranked]) -> Iterator[None]:
        self._gone_count = 0
        leaving = self._ranks, self._rows
        runs: list[Iterator[_Ranked]] = []
        for batch in batches(new):
            if runs:
                yield
            runs.append(_taking(sorted(batch, reverse=True)))
        runs.append(zip(*leaving, strict=False))  # One of the two may be emptied already.
        ranks: list[_Rank] = large_list(())
        ordered: list[GroupRows] = large_list(())
        for number, (rank, rows) in enumerate((yield from _merged(runs)), 1):
            if not rows.is_closed:
                ranks.append(rank)
                ordered.append(rows)
            if number % STEP_ITEMS == 0:
                yield
        self._ranks = ranks
        self._rows = ordered
        for old in leaving:
            yield from emptying(old)


def _merged(runs: list[Iterator[_Ranked]]) -> Generator[None, None, Iterator[_Ranked]]:
    """Merge sorted runs. To find the first item of a thousand runs takes several steps."""
    begun: list[Iterator[_Ranked]] = []
    for batch in batches(runs):
        if begun:
            yield
        together = iter(merge(*batch))
        begun.append(chain(list(islice(together, 1)), together))
    return iter(merge(*begun))


def _ranked(group: Group, number: int) -> _Ranked:
    return (*group.order, number), group.rows


def _taking(run: list[_Ranked]) -> Iterator[_Ranked]:
    """Pop a run from its end. Otherwise all runs would be freed at nearly the same time."""
    while run:
        yield run.pop()
