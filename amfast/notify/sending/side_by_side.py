"""Runs the deliveries of one flush to several integrations, so that none waits for another.

Each delivery has a task while it works, and none while its message waits in line. Say a receiver has PagerDuty and
Slack. PagerDuty's message leaves at once, and Slack's waits in line. The flush then has no task. When that wait ends,
the queue tells the group to resume the flush (:data:`amfast.dispatch.flush.Outcome`).
"""

import asyncio
from collections.abc import Sequence
from typing import Any

from amfast.dispatch.flush import FinishFlush, Outcome
from amfast.model.notification import NotifyError
from amfast.notify.log.record import NO_HASHES, Hashes
from amfast.notify.sending.delivery import InLine


class SideBySide:
    """Runs the deliveries of one flush to several integrations. It raises an error only when all of them have ended."""

    __slots__ = ("_ends", "_finishes")

    def __init__(self, finishes: Sequence[FinishFlush], pending: Hashes) -> None:
        self._finishes = tuple(finishes)
        """What is left to do of each delivery that has not ended and has no task at the moment."""
        self._ends: tuple[Hashes | BaseException, ...] = (pending,) if pending else ()
        """For each delivery that has ended, its exception, or the alerts that the group must keep even if resolved."""

    async def __call__(self) -> Outcome:
        """Run the deliveries until each has ended or waits in a queue.

        If any waits, return ``self`` to be called again.
        """
        tasks: list[asyncio.Future[Outcome]] = []
        try:
            in_line = self._start(tasks)
            while True:
                await _until_any_can_continue(tasks, in_line)
                self._collect(tasks)
                in_line = self._start(tasks)
                if not tasks:
                    break
        except asyncio.CancelledError:
            await self._cut_off(tasks)
            raise
        if in_line:
            return self
        # A raised error's traceback refers to this object. Clear ``_ends`` first, or its errors would form a reference
        # cycle.
        ends, self._ends = self._ends, ()
        return combined(ends)

    def _start(self, tasks: list[asyncio.Future[Outcome]]) -> tuple[InLine, ...]:
        """Give a task to each delivery that can continue, and return those whose messages still wait in a queue."""
        in_line = tuple(
            finish for finish in self._finishes if isinstance(finish, InLine) and finish.outgoing.has_to_wait
        )
        tasks += [asyncio.ensure_future(finish()) for finish in self._finishes if finish not in in_line]
        self._finishes = in_line
        return in_line

    def _collect(self, tasks: list[asyncio.Future[Outcome]]) -> None:
        """Remove the tasks that are done from ``tasks``, and keep each one's result or what it has left to do."""
        for task in [task for task in tasks if task.done()]:
            tasks.remove(task)
            if task.cancelled():
                self._ends += (asyncio.CancelledError(),)
            elif (error := task.exception()) is not None:
                self._ends += (error,)
            elif isinstance(outcome := task.result(), frozenset):
                self._ends += (outcome,) if outcome else ()
            else:
                self._finishes += (outcome,)

    async def _cut_off(self, tasks: list[asyncio.Future[Outcome]]) -> None:
        """Cancel all deliveries, and wait until they have ended.

        A delivery without a task gets one first, because only its running task takes its message out of the queue and
        the outbox.
        """
        while tasks or self._finishes:
            tasks += [asyncio.ensure_future(finish()) for finish in self._finishes]
            self._finishes = ()
            for task in tasks:
                asyncio.get_running_loop().call_soon(task.cancel)
            await asyncio.wait(tasks)
            self._collect(tasks)
        self._ends = ()


async def _until_any_can_continue(
    tasks: Sequence[asyncio.Future[Outcome]], in_line: Sequence[InLine]
) -> None:
    """Return when one of the ``tasks`` is done, or one of the messages ``in_line`` has left its queue."""
    woken: asyncio.Future[None] = asyncio.get_running_loop().create_future()
    for finish in in_line:
        finish.outgoing.report_wake_to(woken)
    awaited: list[asyncio.Future[Any]] = [*tasks, woken]
    try:
        await asyncio.wait(awaited, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for finish in in_line:
            finish.outgoing.report_wake_to(None)


def combined(ends: Sequence[Hashes | BaseException]) -> Hashes:
    """Unite the hashes of the alerts that any of the deliveries needs the group to keep, even if they are resolved.

    If any have failed, raise one NotifyError with all their errors.
    """
    pending = NO_HASHES
    failures = []
    for end in ends:
        if isinstance(end, NotifyError):
            failures.append(str(end.with_traceback(None)))
        elif isinstance(end, BaseException):
            raise end
        else:
            pending |= end
    if failures:
        raise NotifyError("; ".join(failures), retry=False)
    return pending
