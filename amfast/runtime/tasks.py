"""Work in the background, none of which ends unheard.

Whatever goes wrong there is told to the event loop, whose handler of exceptions writes it into the log.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Final, TypeVar

from amfast.runtime.clock import Clock

PAUSE_S: Final = 1.0
"""Before work that has failed begins again."""

T = TypeVar("T")


class Tasks:
    """The tasks of one owner, who must call :meth:`cancel` in the end."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._running: dict[asyncio.Task[Any], None] = {}
        """In the order they began, in which they are cancelled."""

    def begin(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Do something once."""
        task = self._hold(work)
        task.add_done_callback(_report_if_failed)
        return task

    def keep(self, work: Callable[[], Coroutine[Any, Any, None]]) -> asyncio.Task[None]:
        """Do what goes on until it returns or is cancelled. Where it fails it begins again a little later."""

        async def again() -> None:
            while not await self._worked(work):
                await self._clock.sleep(PAUSE_S)

        return self.begin(again())

    def every(self, interval_s: float, action: Callable[[], Awaitable[None]]) -> asyncio.Task[None]:
        """Do ``action`` again and again, ``interval_s`` after the last time; first after one interval."""

        async def repeat() -> None:
            while True:
                await self._clock.sleep(interval_s)
                await action()

        return self.keep(repeat)

    async def finish(self, work: Coroutine[Any, Any, T]) -> T:
        """Do something to its end, even if the caller is cancelled; else what goes wrong is for the caller to hear."""
        task = self._hold(work)
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            task.add_done_callback(_report_if_failed)
            raise

    async def cancel(self) -> None:
        """Cancel all and wait until they ended."""
        tasks = tuple(self._running)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _hold(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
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
            task = asyncio.current_task()
            if task is None or task.cancelling():
                raise
            report_failure(error)  # something that it waited for was cancelled, not it
        except Exception as error:  # noqa: BLE001 - it is told
            report_failure(error)
        else:
            return True
        return False


def report_failure(error: BaseException) -> None:
    """Have the log say what went wrong where nobody else would hear of it."""
    context = {"message": "work in the background failed", "exception": error}
    asyncio.get_running_loop().call_exception_handler(context)


tell = report_failure


def attempt(action: Callable[[], object]) -> bool:
    """Do something whose failure must not keep the caller from going on; whether it worked."""
    try:
        action()
    except Exception as error:  # noqa: BLE001 - it is told
        report_failure(error)
        return False
    return True


def _report_if_failed(task: asyncio.Task[Any]) -> None:
    if task.cancelled():
        if not task.cancelling():
            report_failure(asyncio.CancelledError("something that it waited for was cancelled"))
    elif (error := task.exception()) is not None:
        report_failure(error)
