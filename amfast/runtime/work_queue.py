"""Runs jobs in the background, one after the other."""

from collections import deque
from collections.abc import Awaitable, Callable, Iterator
from functools import partial

from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.slices import exhaust
from amfast.runtime.tasks import Tasks, attempt, report_failure

Job = Callable[[], Awaitable[object]] | Iterator[None]
"""A coroutine function, or an iterator that does one short step of its work for each item."""


class WorkQueue:
    """A queue whose task exists only while there is work. ``on_done`` is called whenever it becomes empty.

    An owner that passes its own ``tasks`` cancels them itself, and then calls :meth:`finish` instead of :meth:`stop`.
    """

    def __init__(
        self, clock: Clock, tasks: Tasks | None = None, on_done: Callable[[], None] = lambda: None
    ) -> None:
        self._on_done = on_done
        self._clock = clock
        self._tasks = tasks or Tasks(clock)
        self._jobs: deque[Job] = deque()
        """The job that is running stays at the front until it has ended."""
        self._emptied = Gate()
        self._has_stopped = False

    def add(self, job: Job) -> None:
        """Have a job done after all earlier ones. A queue that has stopped treats it as :meth:`finish` does."""
        if self._has_stopped:
            _finish_at_once(job)
            return
        self._jobs.append(job)
        if len(self._jobs) == 1:
            self._emptied.clear()
            self._tasks.begin(self._run_all())

    @property
    def is_done(self) -> bool:
        """Whether no job runs or waits."""
        return not self._jobs

    async def done(self) -> None:
        """Return when the queue is empty."""
        if self._jobs:
            await self._emptied.wait()

    async def stop(self) -> None:
        """Cancel the queue's task, and then :meth:`finish`."""
        self._has_stopped = True
        await self._tasks.cancel()
        self.finish()

    def finish(self) -> None:
        """Do all remaining steps without a pause. Coroutines are dropped, because they could wait for long."""
        self._has_stopped = True
        while self._jobs:
            attempt(partial(_finish_at_once, self._jobs.popleft()))
        self._emptied.set()
        self._on_done()

    async def _run_all(self) -> None:
        while self._jobs:
            try:
                await self._run(self._jobs[0])
            except Exception as error:  # noqa: BLE001 - it is logged, and the other jobs are done
                report_failure(error)
            if not self._jobs:
                return  # ``finish`` has emptied the queue meanwhile.
            self._jobs.popleft()
        self._emptied.set()
        self._on_done()

    async def _run(self, job: Job) -> None:
        if isinstance(job, Iterator):
            for _ in job:
                await self._clock.pause()
        else:
            await self._clock.pause()
            await job()


def _finish_at_once(job: Job) -> None:
    if isinstance(job, Iterator):
        exhaust(job)
