"""Runs background tasks so that none fails silently.

Every failure goes to the event loop's exception handler, which logs it.
"""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Final

from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds

PAUSE_S: Final = 1.0
"""Work that has failed is restarted after this time."""


async def outcome_of[T](work: asyncio.Future[T]) -> T:
    """Await work that goes on if the caller is cancelled.

    ``asyncio.shield`` would then log its failure as a defect. Here that is left to whoever has started the work.
    """
    try:
        if not work.done():
            await asyncio.wait([work])
        return work.result()
    finally:
        del work  # Its error refers to this frame, which would be a cycle.


class Tasks:
    """Holds the tasks of one owner, which must call :meth:`cancel` in the end."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._running: dict[asyncio.Task[Any], None] = {}
        """The tasks are kept, and cancelled, in the order in which they began."""

    def begin(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Run a coroutine once."""
        task = self._hold(work)
        task.add_done_callback(_report_if_failed)
        return task

    def keep(self, work: Callable[[], Coroutine[Any, Any, None]]) -> asyncio.Task[None]:
        """Run the work until it returns or is cancelled, and restart it after each failure."""

        async def again() -> None:
            while not await self._worked(work):
                await self._clock.sleep(PAUSE_S)

        return self.begin(again())

    def every(self, interval_s: float, action: Callable[[], Awaitable[None]]) -> asyncio.Task[None]:
        """Repeat ``action`` for ever, with a sleep of ``interval_s`` before each run."""

        async def repeat() -> None:
            while True:
                await self._clock.sleep(interval_s)
                await action()

        return self.keep(repeat)

    def watch(self, rounds: Rounds, poll: Callable[[], Awaitable[float]]) -> asyncio.Task[None]:
        """Repeat ``poll`` for ever. It returns for how many seconds it may rest."""

        async def repeat() -> None:
            rest_s = 0.0
            while True:
                await rounds.wait(rest_s)
                rest_s = await poll()

        return self.keep(repeat)

    async def finish[T](self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine to its end even if the caller is cancelled.

        Only then is a failure logged instead of raised.
        """
        task = self._hold(work)
        try:
            return await outcome_of(task)
        except asyncio.CancelledError:
            task.add_done_callback(_report_if_failed)
            raise
        finally:
            del task  # Its error refers to this frame, and the cycle would keep all that the work has held.

    def cancel_soon(self) -> None:
        """Cancel all tasks without waiting for them."""
        for task in self._running:
            task.cancel()

    async def cancel(self) -> None:
        """Cancel all tasks and wait until they have ended."""
        self.cancel_soon()
        await asyncio.gather(*self._running, return_exceptions=True)

    def _hold[T](self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.get_running_loop().create_task(work)
        self._running[task] = None
        task.add_done_callback(self._let_go)
        return task

    def _let_go(self, task: asyncio.Task[Any]) -> None:
        self._running.pop(task, None)

    async def _worked(self, work: Callable[[], Coroutine[Any, Any, None]]) -> bool:
        try:
            await work()
        except asyncio.CancelledError as error:
            if _is_cancelling():
                raise
            report_failure(error)  # Something that the task awaited was cancelled, not the task.
        except Exception as error:  # noqa: BLE001 - it is logged
            report_failure(error)
        else:
            return True
        return False


def _is_cancelling() -> bool:
    """A frame that kept its own task would form a cycle with the error that ends the task."""
    task = asyncio.current_task()
    return task is None or task.cancelling() > 0


def report_failure(error: BaseException) -> None:
    """Log an error that has no caller to be raised to."""
    context = {"message": "work in the background failed", "exception": error}
    asyncio.get_running_loop().call_exception_handler(context)


def attempt(action: Callable[[], object]) -> bool:
    """Call a function, log its failure instead of raising it, and return whether it succeeded."""
    try:
        action()
    except Exception as error:  # noqa: BLE001 - it is logged
        report_failure(error)
        return False
    return True


def _report_if_failed(task: asyncio.Task[Any]) -> None:
    if task.cancelled():
        if not task.cancelling():
            report_failure(asyncio.CancelledError("something that it waited for was cancelled"))
    elif (error := task.exception()) is not None:
        report_failure(error)
