"""Keeps on disk what nobody would send again, until the next file of all alerts has it.

Prometheus repeats what a crash has cost. A script that posts an alert or its resolution once does not. So the node
writes such alerts to ``alerts.recent`` before it answers, unless they outrun the disk. The file is small and is
replaced as a whole. It has a header line and one frame: the time of writing in eight bytes, and the alerts.
"""

import asyncio
import contextlib
import errno
import logging
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final, Protocol

from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.slices import RunInThread
from amfast.runtime.tasks import Tasks
from amfast.storage.atomic_files import NewFile, open_if_there, remove_leftovers
from amfast.storage.disk import Disk
from amfast.storage.frames import frame, frames_of

HEADER: Final = b"amfast recent alerts 1\n"
WAIT_MAX_S: Final = 0.5
"""Requests wait for the disk this long in all, until the next file of all alerts.

A script that posts its alerts one by one would otherwise have the last of them notified much later on a slow disk.
"""
REGAINED_PART: Final = 0.05
"""This part of each pause between two writes may be waited again, so the disk slows a sender down by at most that."""
SPARE_BYTES: Final = 1 << 20
"""The files of alerts leave this much of the disk to silences and the notification log."""

_TIME_BYTES: Final = 8


class RecentRows(Protocol):
    """The alerts that have changed in a way that nobody would report again, oldest first."""

    def __len__(self) -> int: ...

    def watch(self, on_change: Callable[[], None], saved: Callable[[], asyncio.Future[None]]) -> None:
        """Begin to collect them. ``saved`` gives what a request waits for before it is answered."""
        ...

    def dump(self) -> bytes:
        """Serialize them as they are now, like a frame of the file of all alerts."""
        ...

    def forget(self, count: int) -> None:
        """Forget the oldest."""
        ...

    def include_all(self) -> None:
        """Count all alerts that are stored now as recent."""
        ...


class RecentAlertsFile:
    """Writes the recent alerts whenever they change, several requests together."""

    def __init__(
        self,
        directory: Path,
        rows: RecentRows,
        *,
        clock: Clock,
        log: logging.Logger,
        run: RunInThread,
        disk: Disk,
    ) -> None:
        self._rows = rows
        self._path = directory / "alerts.recent"
        self._clock = clock
        self._log = log
        self._run = run
        self._disk = disk
        self._content = b""
        self._has_changed = asyncio.Event()
        self._latest_write, self._next_write = Gate(), Gate()
        """The first gate opens at the end of the write that began last, the second at the end of the next write."""
        self._latest_write.set()
        self._patience_s = WAIT_MAX_S
        self._is_overdue = self._is_failing = self._may_exist = False

    def read(self, *, is_ours: bool) -> None:
        """Read the file, for :meth:`restore`. Raises AmfastError."""
        if is_ours:
            remove_leftovers(self._path, self._disk)
        with open_if_there(self._path, self._disk) as file:
            if file is None:
                return
            self._may_exist = True
            with contextlib.suppress(ValueError):
                self._content = next(iter(frames_of(file, HEADER)), b"")
        if not self._content:
            self._report_damage()

    def restore(self, take_rows: Callable[[bytes, int], tuple[int, int]], others_saved_at_ns: int) -> int:
        """Restore what was read, unless the file of all alerts is newer, and return the number of alerts.

        Call this before any other alert is restored, as of two rows of an alert the first one counts.
        """
        content, self._content = self._content, b""
        written_ns = int.from_bytes(content[:_TIME_BYTES], "little", signed=True)
        if not content or written_ns < others_saved_at_ns:
            return 0
        try:
            count, lost = take_rows(content[_TIME_BYTES:], written_ns)
        except ValueError:
            count = 0
            lost = 1
        if lost:
            self._report_damage()
        self._rows.include_all()  # The next write replaces the file, and must have them too.
        return count

    def _report_damage(self) -> None:
        self._log.error("The file of recent alerts is damaged", extra={"attrs": {"file": str(self._path)}})

    def forget(self) -> None:
        """Remove the file. Raises OSError."""
        with contextlib.suppress(FileNotFoundError):
            self._disk.unlink(self._path)
        self._may_exist = False

    def note_saved(self, count: int) -> None:
        """Note that the file of all alerts now has the oldest ``count`` changes."""
        self._rows.forget(count)
        self._patience_s = WAIT_MAX_S
        if self._may_exist:
            self._has_changed.set()

    def begin(self, tasks: Tasks) -> None:
        """Write the file after each change, until the tasks are cancelled."""
        self._rows.watch(self._has_changed.set, self._saved)
        tasks.keep(self._write_changes)

    async def _write_changes(self) -> None:
        while True:
            idle_since_us = self._clock.monotonic_us()
            await self._has_changed.wait()
            self._has_changed.clear()
            self._latest_write, self._next_write = self._next_write, Gate()
            began_us = self._clock.monotonic_us()
            regained_s = REGAINED_PART * (began_us - idle_since_us) / 1e6
            self._patience_s = min(max(self._patience_s, 0) + regained_s, WAIT_MAX_S)
            timer = self._clock.call_later(self._patience_s, self._stop_waiting)
            try:
                await self._write()
            finally:
                timer.cancel()
                self._latest_write.set()
            self._patience_s -= (self._clock.monotonic_us() - began_us) / 1e6
            if self._is_overdue:
                self._is_overdue = False
                self._next_write = Gate()

    def _saved(self) -> asyncio.Future[None]:
        write = self._next_write if self._has_changed.is_set() else self._latest_write
        return write.wait()

    def _stop_waiting(self) -> None:
        self._is_overdue = True
        self._latest_write.set()
        self._next_write.set()

    async def _write(self) -> None:
        work = self.forget
        if len(self._rows):
            content = self._clock.now_ns().to_bytes(_TIME_BYTES, "little", signed=True) + self._rows.dump()
            work = partial(self._replace, HEADER + frame(content))
            self._may_exist = True
        try:
            await self._run(work)
        except OSError as error:
            if not self._is_failing:
                attrs = {"file": str(self._path), "err": str(error)}
                self._log.error("Writing the recent alerts failed", extra={"attrs": attrs})
            self._is_failing = True
        else:
            self._is_failing = False

    def _replace(self, data: bytes) -> None:
        missing = len(data) + SPARE_BYTES - self._disk.free(self._path.parent)
        if missing > 0 and not self._disk.reclaim(missing):
            raise OSError(errno.ENOSPC, f"the disk lacks {missing} bytes")
        new = NewFile(self._path, self._disk)
        new.write(data)
        new.put_in_place()
