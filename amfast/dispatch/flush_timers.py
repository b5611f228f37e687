"""The timers of all groups, in one heap with one timer of the event loop.

One request may create tens of thousands of groups, which are then due together. They are called in batches, each only
after the flushes of the previous batch have run, so that the node starts no more than it can finish.
"""

import asyncio
from collections.abc import Callable, Iterator
from heapq import heappop, heappush
from itertools import count
from typing import Any, Final, Protocol

from amfast.dispatch.backlog import Backlog
from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.pacer import BUDGET_US
from amfast.runtime.tasks import report_failure

SPACING_US: Final = 100_000
"""Flushes after a group's first are made together if they are due within this time of one another.

A CPU that wakes for each flush must refill its caches each time, which costs more than the flush itself.
"""
OVERDUE_US: Final = 200_000
"""A call that is this late starts a backlog, which sets the order of the due calls (``backlog.py``)."""
_SORTING_US: Final = 5 * BUDGET_US
"""Filling the backlog gets more time than making the calls, or it would fall behind too."""
_RETRY_US: Final = 10_000_000
"""A call that has failed is made again after this time."""
_BUSY: Final = -(1 << 62)


class Ticking(Protocol):
    """Something that is called at a time."""

    due_us: int | None
    """The monotonic time of the call. To set another time, or None, cancels the timer."""

    def tick(self) -> None:
        """Do what is due."""


Origin = Callable[[Any], tuple[object, Labels]]
"""Gives the route of what is due, and the labels of one of its alerts."""


Entry = tuple[int, int, Ticking]
"""A time, a number that keeps equal times in the order of their arrival, and what is due."""


class FlushTimers:
    """Calls what is due, in the order of the times.

    At most ``batch_size`` calls are made together, because the tasks that they start or cancel may do much of their
    work. A batch also ends after ``BUDGET_US``, like other long work. Calls that become due within ``spacing_us`` of
    the last batch wait for the end of that time. With ``origin``, overdue calls go through a :class:`Backlog`.
    """

    def __init__(
        self, clock: Clock, batch_size: int, spacing_us: int = 0, origin: Origin | None = None
    ) -> None:
        self._origin = origin
        self._backlog: Backlog[Entry] = Backlog()
        self._clock = clock
        self._batch_size = batch_size
        self._spacing_us = spacing_us
        self._not_before_us = 0
        self._heap: list[Entry] = []
        self._numbers = count()
        self._timer: Timer | asyncio.Task[None] | None = None
        """What calls :meth:`_call_due` next."""
        self._timer_us = 0

    def put(self, due_us: int, due: Ticking) -> None:
        """Have ``due`` called once, at a monotonic time."""
        due.due_us = due_us
        heappush(self._heap, (due_us, next(self._numbers), due))
        if self._timer is None or (due_us < self._timer_us and self._not_before_us < self._timer_us):
            self._set_timer()

    def pending(self) -> Iterator[Any]:
        """Yield what has a timer and is not overdue, the earliest first. Timers may be set meanwhile."""
        heap = self._heap.copy()
        while heap:
            due_us, _, due = heappop(heap)
            if due.due_us == due_us:
                yield due

    def clear(self) -> list[Entry]:
        """Cancel all calls. The entries are returned because freeing them at once may take long."""
        if self._timer is not None:
            self._timer.cancel()
        entries, self._heap, self._timer = self._heap, [], None
        entries += self._backlog.items()
        self._backlog = Backlog()
        return entries

    def _set_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer_us = max(self._heap[0][0], self._not_before_us)
        self._timer = self._clock.call_later(
            (self._timer_us - self._clock.monotonic_us()) / 1e6, self._call_due
        )

    def _call_due(self) -> None:
        heap, monotonic_us = self._heap, self._clock.monotonic_us
        now_us = monotonic_us()
        self._timer_us = _BUSY  # What is put meanwhile sets no timer.
        backlog = self._backlog
        if self._origin is not None and (backlog.lanes or (heap and heap[0][0] < now_us - OVERDUE_US)):
            self._move_to_backlog(self._origin, now_us)
            now_us = monotonic_us()
        for _ in range(self._batch_size):
            if backlog.lanes:
                due_us, _, due = backlog.pop()
            elif heap and heap[0][0] <= now_us + TIMER_RESOLUTION_US:
                due_us, _, due = heappop(heap)
            else:
                self._timer = None
                if heap:
                    self._set_timer()
                return
            if due.due_us != due_us:
                continue
            self._not_before_us = now_us + self._spacing_us
            try:
                due.tick()
            except Exception as defect:  # noqa: BLE001 - it is logged, and the other calls go on
                report_failure(defect)
                if due.due_us == due_us:
                    self.put(now_us + _RETRY_US, due)
            if monotonic_us() - now_us >= BUDGET_US:
                break
        self._timer = asyncio.get_running_loop().create_task(self._go_on())

    def _move_to_backlog(self, origin: Origin, now_us: int) -> None:
        heap, monotonic_us = self._heap, self._clock.monotonic_us
        while heap and heap[0][0] <= now_us and monotonic_us() < now_us + _SORTING_US:
            due_us, _, due = entry = heappop(heap)
            if due.due_us == due_us:
                self._backlog.add(entry, *origin(due))

    async def _go_on(self) -> None:
        await self._clock.queue_up()
        self._call_due()
