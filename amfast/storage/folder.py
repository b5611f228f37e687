"""The data folder of a node, which one process writes at a time.

If another process still uses the folder, as in a rolling update, the node reads the files and works. It writes once the
other process has ended, so that neither overwrites the other's changes.
"""

import asyncio
import logging
import os
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from amfast.model.metric import Family
from amfast.runtime.clock import Clock
from amfast.runtime.slices import RunInThread
from amfast.runtime.tasks import Tasks
from amfast.storage.alerts import AlertsFile, Restored
from amfast.storage.atomic_files import used_by
from amfast.storage.snapshot import SnapshotFile

POLL_S: Final = 1.0
"""The node checks at this interval whether the other process has ended."""


class DataFolder:
    """The files of a node, written by one process at a time.

    ``take`` locks the folder. It returns a file descriptor to close at the end, a negative number if there is none, or
    None while another process has the folder. Without ``keeps_alerts`` there is no file of alerts.
    """

    def __init__(
        self,
        path: Path,
        files: Sequence[SnapshotFile],
        alerts: AlertsFile,
        *,
        keeps_alerts: bool,
        take: Callable[[Path], int | None],
        run: RunInThread,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._path = path
        self._files = files
        self._alerts = alerts
        self._keeps_alerts = keeps_alerts
        self._take = take
        self._run = run
        self._clock = clock
        self._log = log
        self._lock: int | None = None
        self.on_taken: Callable[[Tasks], object] = id
        """The folder calls this once the process may write, with the tasks that run until the end."""

    def is_ours(self) -> bool:
        """Return whether this process may write into the folder."""
        return self._lock is not None

    def open(self) -> None:
        """Read silences and notification log. Raises AmfastError."""
        self._lock = self._take(self._path)
        if self._lock is None:
            attrs = {"dir": str(self._path), "used_by": used_by(self._path)}
            message = (
                "Another process uses the data directory: it is read now, and written once that one has gone"
            )
            self._log.warning(message, extra={"attrs": attrs})
        for file in self._files:
            if self._lock is None:
                file.peek()
            else:
                file.load()

    async def restore_alerts(self) -> Restored:
        """Read the file of alerts, if alerts are kept. Raises AmfastError."""
        if self._keeps_alerts:
            return await self._alerts.restore(is_ours=self._lock is not None)
        if self._lock is not None:
            self._alerts.forget()
        return Restored()

    def begin(self, tasks: Tasks, interval_s: float) -> None:
        """Begin to write periodically, as soon as no other process uses the folder."""
        if self._lock is None:
            tasks.keep(partial(self._wait, tasks, interval_s))
            return
        self.on_taken(tasks)
        for file in self._files:
            tasks.keep(partial(file.maintain_every, interval_s))
        if self._keeps_alerts:
            tasks.keep(partial(self._alerts.write_every, interval_s))
            if self._alerts.recent is not None:
                self._alerts.recent.begin(tasks)

    async def _wait(self, tasks: Tasks, interval_s: float) -> None:
        while (lock := await self._run(partial(self._take, self._path))) is None:
            await self._clock.sleep(POLL_S)
        self._lock = lock
        for file in self._files:
            await file.take_over()
        self._log.info(
            "The other process has gone, the data directory is written",
            extra={"attrs": {"dir": str(self._path)}},
        )
        self.begin(tasks, interval_s)

    async def finish(self, *, with_alerts: bool) -> bool:
        """Write all files for the last time.

        Returns False if the disk hangs, and a thread may then still be writing.
        """
        if self._lock is None:
            message = (
                "Another process still uses the data directory, what was changed here is known to peers only"
            )
            self._log.warning(message, extra={"attrs": {"dir": str(self._path)}})
            return True
        finishing = [file.finish() for file in self._files]
        if self._keeps_alerts and with_alerts:
            finishing.append(self._alerts.finish())
        return all(await asyncio.gather(*finishing))

    def close(self) -> None:
        """Unlock the folder."""
        lock, self._lock = self._lock, None
        if lock is not None and lock >= 0:
            os.close(lock)

    def metrics(self) -> Iterator[Family]:
        for file in self._files:
            yield from file.metrics()
        yield from self._alerts.metrics()
