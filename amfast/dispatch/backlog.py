"""Orders the flushes that are overdue, so that those of a flood cannot delay the others.

A flood may have 50,000 groups due within seconds, and the node needs longer than that to flush them. In the order of
their times, the page of another alert would come last. So overdue flushes queue in lanes, which are served round robin.
Each ``alertname`` of a route has a lane. The first flush of an ``alertname`` uses a lane for its label names instead,
as a flood may have a new name for each alert.
"""

from collections import deque

from amfast.model.labels import Labels
from amfast.model.severity import is_critical


class Backlog[T]:
    """Returns its items round robin by lane, and first in, first out within a lane."""

    def __init__(self) -> None:
        self._lanes: dict[int, deque[T]] = {}
        self.rotation: deque[int] = deque()
        """The lanes that have items, in the order in which they are served. It is empty if there is no backlog."""
        self._seen_names: set[int] = set()

    def add(self, item: T, route: object, labels: Labels) -> None:
        """Add the flush of a group on a route. ``labels`` are those of one of its alerts."""
        critical = is_critical(labels)
        lane = hash((route, critical, labels.get("alertname")))
        if lane not in self._seen_names:
            self._seen_names.add(lane)
            lane = hash((route, critical, tuple(labels)))
        if lane not in self._lanes:
            self._lanes[lane] = deque()
            self.rotation.append(lane)
        self._lanes[lane].append(item)

    def pop(self) -> T:
        lane = self.rotation.popleft()
        item = self._lanes[lane].popleft()
        if self._lanes[lane]:
            self.rotation.append(lane)
        else:
            del self._lanes[lane]
            if not self.rotation:
                self._seen_names.clear()
        return item

    def items(self) -> list[T]:
        return [item for lane in self._lanes.values() for item in lane]
