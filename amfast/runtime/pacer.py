"""Shares the time of the event loop between long work and everything else.

Thousands of groups may be due at once. If each of them did even one step in every iteration of the event loop, a
request or a peer's probe would wait for all of those steps.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from typing import Final

from amfast.runtime.tasks import attempt

BUDGET_US: Final = 2_000
"""Long work may run for this time before it has to wait. A smaller budget costs more, as caches are refilled."""
OTHERS_SHARE: Final = 4
"""Other work may take this many times as long as the waiting work. Without a limit, a busy loop would starve it."""
WOKEN_MIN: Final = 8
"""An iteration wakes at least this many waiters, since it cannot know how many will fit into the budget."""
HOUSEKEEPING_US: Final = 40_000


class Pacer:
    """Implements :meth:`amfast.runtime.clock.Clock.pause` with a time budget and a FIFO queue.

    In each iteration of the event loop, the tasks at the front of the queue share one budget. Tasks that have not
    waited yet share another, so that a short request does not queue behind long ones.

    ``housekeeping`` is called every :data:`HOUSEKEEPING_US` for as long as tasks are waiting.
    """

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        monotonic_us: Callable[[], int],
        housekeeping: Callable[[], object] = lambda: None,
    ) -> None:
        self._loop = loop
        self._monotonic_us = monotonic_us
        self._housekeeping = housekeeping
        self._housekeeping_due_us = 0
        self._deadline_us = 0
        """The current budget ends at this time. It is 0 until the first pause of an iteration."""
        self._is_end_scheduled = False
        self._queue: deque[asyncio.Future[None]] = deque()
        self._postponed: list[asyncio.Future[None]] = []
        """These waiters were woken but found the budget spent. They return to the front of the queue."""
        self._resumed = 0

    async def pause(self) -> None:
        """Return at once while the budget lasts, and otherwise after the tasks that were waiting before."""
        if self._monotonic_us() < self._deadline_us:
            return
        if not self._deadline_us:
            self._deadline_us = self._monotonic_us() + BUDGET_US
            self._schedule_end()
            return
        await self._wait_in_queue()

    async def queue_up(self) -> None:
        """Pause, but leave what is left of the budget to the tasks that are waiting, if there are any."""
        if self._queue or self._postponed:
            self._schedule_end()
            await self._wait_in_queue()
        else:
            await self.pause()

    async def _wait_in_queue(self) -> None:
        await self._waiter(self._queue.append)
        while self._monotonic_us() >= self._deadline_us:
            await self._waiter(self._postponed.append)
        self._resumed += 1

    def _waiter(self, enqueue: Callable[[asyncio.Future[None]], None]) -> asyncio.Future[None]:
        waiter = self._loop.create_future()
        enqueue(waiter)
        return waiter

    def _schedule_end(self) -> None:
        if not self._is_end_scheduled:
            self._is_end_scheduled = True
            self._loop.call_soon(self._end_iteration)

    def _end_iteration(self) -> None:
        """Close the current budget, and wake as many waiters as it had room for, or more if all found room."""
        room = self._resumed if self._postponed else self._resumed * 3 // 2
        count = max(WOKEN_MIN, room)
        self._deadline_us = self._resumed = 0
        self._is_end_scheduled = False
        queue = self._queue
        queue.extendleft(reversed(self._postponed))
        self._postponed.clear()
        if not queue:
            return
        # Callbacks run in the order in which they were scheduled, so nothing comes between these and the woken tasks.
        self._loop.call_soon(self._begin_budget, self._monotonic_us())
        for _ in range(min(count, len(queue))):
            waiter = queue.popleft()
            if not waiter.cancelled():
                waiter.set_result(None)
        self._schedule_end()

    def _begin_budget(self, woken_us: int) -> None:
        now_us = self._monotonic_us()
        budget_us = max(BUDGET_US, (now_us - woken_us) // OTHERS_SHARE)
        if now_us >= self._housekeeping_due_us:
            self._housekeeping_due_us = now_us + HOUSEKEEPING_US
            attempt(self._housekeeping)
        self._deadline_us = self._monotonic_us() + budget_us
