"""Limits the alerts of one ``alertname``, and finds a resolved one that can make room for another.

Nodes that share alerts must come to the same ones, or each would notify of those that the others lack, without end.
They admit posted alerts at the same moment, though, and none can take back an alert that it may have notified. So a
node also keeps all that its peers have admitted. Each admits an alert only while it knows of fewer than the limit, so
a process adds at most the limit to the total. Alerts that were admitted under a higher limit, or under none, have to
fit this node's own. Otherwise a limit that is added to stop a runaway rule would change nothing.
"""

import heapq
from collections.abc import Iterator
from contextlib import contextmanager

from amfast._ext.alerts.table import StoredAlert, Table
from amfast.runtime.clock import Clock

SPARE_ENTRIES = 100
"""A heap is rebuilt when it has this many outdated entries beyond its share."""


class AlertnameLimit:
    """Keeps a heap of the end times of the stored alerts for each ``alertname``.

    A heap may have an end that is too early. It is corrected when it comes to the top. So an alert whose end moves on
    every minute costs nothing here. An alert whose end moves back gets another entry.
    """

    def __init__(self, table: Table, clock: Clock, alerts_max: int) -> None:
        self._clock = clock
        self._max = alerts_max
        self._may_exceed = False
        self._alerts: dict[str, dict[int, StoredAlert]] = {}
        self._ends: dict[str, list[tuple[int, int]]] = {}
        table.on_shortened = self.end_earlier

    @contextmanager
    def admitted_under(self, limit: int) -> Iterator[None]:
        """Keep all alerts of a peer or an earlier process, if its limit was no higher. 0 stands for none."""
        self._may_exceed = 0 < limit <= self._max
        try:
            yield
        finally:
            self._may_exceed = False

    def make_room(self, new: StoredAlert, name: str) -> bool:
        """Return whether another alert can be stored. If necessary, resolved ones are removed for it."""
        alerts = self._alerts.setdefault(name, {})
        while len(alerts) >= self._max:
            ended = self._ended(name)
            if ended is None and self._may_exceed:
                break
            if ended is None:
                return False
            ended.forget()
            alerts = self._alerts.setdefault(name, {})
        alerts[new.row] = new
        self._enter(name, 0, new.row)
        return True

    def end_earlier(self, stored: StoredAlert) -> None:
        """Record that the end of an alert has moved back."""
        name = stored.labels.get("alertname", "")
        if stored.row in self._alerts.get(name, ()):
            self._enter(name, stored.ends_at_ns, stored.row)

    def _enter(self, name: str, end_ns: int, row: int) -> None:
        ends = self._ends.setdefault(name, [])
        heapq.heappush(ends, (end_ns, row))
        alerts = self._alerts.get(name, {})
        if len(ends) > 2 * len(alerts) + SPARE_ENTRIES:
            self._ends[name] = [(alert.ends_at_ns, row) for row, alert in alerts.items()]
            heapq.heapify(self._ends[name])

    def forget(self, gone: StoredAlert) -> None:
        """Remove an alert that is no longer stored."""
        name = gone.labels.get("alertname", "")
        alerts = self._alerts.get(name, {})
        alerts.pop(gone.row, None)
        if not alerts:
            self._alerts.pop(name, None)
            self._ends.pop(name, None)

    def _ended(self, name: str) -> StoredAlert | None:
        """Return the alert that was resolved first, or None if all are firing."""
        alerts = self._alerts[name]
        ends = self._ends[name]
        while ends:
            end_ns, row = ends[0]
            alert = alerts.get(row)
            if alert is None:
                heapq.heappop(ends)
                continue
            true_end_ns = alert.ends_at_ns
            if true_end_ns == end_ns:
                return alert if true_end_ns <= self._clock.now_ns() else None
            heapq.heapreplace(ends, (true_end_ns, row))
        return None
