"""Orders the flushes that are overdue, so that those of a flood cannot delay the others.

A flood may have 50,000 groups due within seconds, and the node needs longer than that to flush them. In the order of
their times, the page of another alert would come last. So overdue flushes queue in lanes, which are served round robin.
Each ``alertname`` of a route has a lane. The first flush of an ``alertname`` uses a lane for its label names instead,
as a flood may have a new name for each alert.

A wide outage fills thousands of lanes, so the lanes of critical alerts have a rotation of their own, which goes first.
"""

from collections import deque
from typing import Final

from amfast.model.labels import Labels
from amfast.model.severity import is_critical

_CRITICAL_IN_A_ROW: Final = 4
"""After this many critical flushes another one is served, so that a critical flood cannot starve the others."""


class Backlog[T]:
    """Returns its items round robin by lane, and first in, first out within a lane."""

    def __init__(self) -> None:
        self.lanes: dict[int, deque[T]] = {}
        """The lanes that have items. It is empty if there is no backlog."""
        self._critical: deque[int] = deque()
        self._others: deque[int] = deque()
        """These two rotations have the keys of the lanes, in the order in which they are served."""
        self._critical_in_a_row = 0
        self._seen_names: set[int] = set()

    def add(self, item: T, route: object, labels: Labels) -> None:
        """Add the flush of a group on a route. ``labels`` are those of one of its alerts."""
        critical = is_critical(labels)
        lane = hash((route, critical, labels.get("alertname")))
        if lane not in self._seen_names:
            self._seen_names.add(lane)
            lane = hash((route, critical, tuple(labels)))
        if lane not in self.lanes:
            self.lanes[lane] = deque()
            (self._critical if critical else self._others).append(lane)
        self.lanes[lane].append(item)

    def pop(self) -> T:
        if self._critical and (self._critical_in_a_row < _CRITICAL_IN_A_ROW or not self._others):
            rotation = self._critical
            self._critical_in_a_row += 1
        else:
            rotation = self._others
            self._critical_in_a_row = 0
        lane = rotation.popleft()
        item = self.lanes[lane].popleft()
        if self.lanes[lane]:
            rotation.append(lane)
        else:
            del self.lanes[lane]
            if not self.lanes:
                self._seen_names.clear()
        return item

    def items(self) -> list[T]:
        return [item for lane in self.lanes.values() for item in lane]
