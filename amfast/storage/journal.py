"""The journal beside a snapshot.

It has all changes since the snapshot, which are on disk before they are confirmed. A thread does the writing, and the
event loop never waits for the disk. Changes that come while the disk is busy are written together.
"""

import asyncio
import contextlib
import os
import threading
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final, NamedTuple

from msgspec import Struct

from amfast.runtime.gate import Gate
from amfast.runtime.slices import RunInThread
from amfast.storage.atomic_files import read_all, size_of, sync_folder, write_all, write_atomically
from amfast.storage.disk import MACHINE, WAIT_MAX_S, Disk
from amfast.storage.frames import frame, frames_of

HEADER: Final = b"amfast journal 2\n"
FRAME_BYTES_MAX: Final = 1 << 20
"""One frame holds at most this many bytes of records, or a single longer one. Writing it takes two copies."""
PENDING_BYTES_MAX: Final = 64 << 20
"""At most this many bytes of records wait for the disk. Further ones are left to the next snapshot."""


class Mark(NamedTuple):
    """A position in the journal. A snapshot makes everything before it superfluous."""

    generation: int
    size: int


class Replay(Struct):
    """The result of reading a journal at the start."""

    records: int = 0
    damaged_at: int = -1
    """The first damage begins at this offset, which is -1 if there is none."""
    lost_bytes: int = 0
    """The number of damaged bytes."""
    torn_bytes: int = 0
    """A crash has cut off a write of this length. That write had not been confirmed."""


class _Batch:
    """The records of one write, and the tasks that wait for it.

    If the disk hangs, they wait for :data:`WAIT_MAX_S` at most. The write is then given up.
    """

    def __init__(self, on_failure: Callable[[Exception], None]) -> None:
        self.records: list[bytes] = []
        self.bytes = 0
        self._on_failure = on_failure
        self.ended = Gate()
        self._deadline = asyncio.get_running_loop().call_later(WAIT_MAX_S, self._give_up)

    def _give_up(self) -> None:
        self._on_failure(TimeoutError(f"a write has taken more than {WAIT_MAX_S:g} s"))
        self.end()

    def end(self) -> None:
        """Wake all waiting tasks."""
        self._deadline.cancel()
        self.ended.set()


class Journal:
    """Writes delimited records in checksummed frames, one for each write. ``on_failure`` gets the disk's errors.

    Writes begin at least ``spacing_s`` apart, so that several records can share one.
    """

    def __init__(
        self,
        path: Path,
        on_failure: Callable[[Exception], None],
        run: RunInThread = asyncio.to_thread,
        disk: Disk = MACHINE,
        spacing_s: float = 0.0,
    ) -> None:
        self._path = path
        self._disk = disk
        self._on_failure = on_failure
        self._run = run
        self._spacing_s = spacing_s
        self._not_before_s = 0.0
        """The time of the event loop at which the next write may begin."""
        self._is_hurried = asyncio.Event()
        self._lock = threading.Lock()
        self._file = -1
        self._generation = 0
        self._under_way: _Batch | None = None
        """The records that are being written."""
        self._next: _Batch | None = None
        """The records that wait."""
        self._task: asyncio.Task[None] | None = None
        self.size = 0
        """The number of bytes on disk."""
        self.writes = 0

    def replay(self, file: BinaryIO, take: Callable[[bytes], object]) -> Replay:
        """Read the journal of an earlier process, and continue after its last good record. ``take`` gets each write.

        Raises ValueError if the journal has another version, and OSError.
        """
        first_line = file.read(len(HEADER))
        if HEADER.startswith(first_line) and first_line != HEADER:
            return Replay()  # A crash came before the first record.
        file.seek(0)
        reader = frames_of(file, HEADER)
        replayed = Replay()
        for content in reader:
            take(content)
            replayed.records += 1
        self.size = reader.end
        if reader.damages:
            replayed.damaged_at = reader.damages[0]
            replayed.lost_bytes = reader.lost_bytes
        else:
            replayed.torn_bytes = reader.size - reader.end
        return replayed

    def hold(self) -> None:
        """Sync the journal of the earlier process, which may have ended before it was on disk."""
        try:
            with self._lock:
                self._open()
                self._disk.fdatasync(self._file)
                sync_folder(self._path.parent, self._disk)
        except OSError as error:
            self._on_failure(error)

    # Called in the event loop

    def add(self, record: bytes) -> None:
        """Have one delimited record written soon. The call never waits."""
        if self._next is None:
            self._next = _Batch(self._on_failure)
            if self._task is None:
                self._task = asyncio.get_running_loop().create_task(self._write_pending())
        batch = self._next
        batch.records.append(record)
        batch.bytes += len(record)
        if batch.bytes > PENDING_BYTES_MAX:
            batch.records.clear()
            batch.bytes = 0
            self._on_failure(OSError("changes come faster than the disk takes them"))

    @property
    def is_write_pending(self) -> bool:
        """Whether :meth:`wait_written` would have to wait. Nobody waits for a write that was given up."""
        latest = self._next or self._under_way
        return latest is not None and not latest.ended.is_set()

    async def wait_written(self) -> None:
        """Return when all records added so far are on disk or given up."""
        if (latest := self._next or self._under_way) is not None:
            await latest.ended.wait()

    def hurry(self) -> None:
        """Write the records that wait without keeping the spacing."""
        if self._next is not None:
            self._is_hurried.set()

    def mark(self) -> Mark:
        """The position up to which a snapshot of the present state makes the journal superfluous."""
        return Mark(self._generation, self.size)

    async def _write_pending(self) -> None:
        loop = asyncio.get_running_loop()
        while self._next is not None:
            if (rest_s := self._not_before_s - loop.time()) > 0:
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(rest_s):
                        await self._is_hurried.wait()
            self._is_hurried.clear()
            self._not_before_s = loop.time() + self._spacing_s
            batch = self._under_way = self._next
            self._next = None
            try:
                if batch.records:
                    await self._run(partial(self._append, batch.records))
            except Exception as error:  # noqa: BLE001 - any error is reported, and no task may wait for ever
                self._on_failure(error)
            self._under_way = None
            batch.end()
        self._task = None

    # Called in threads

    def poll(self) -> None:
        """Check that the file is still there and complete.

        If not, call ``on_failure`` and begin a new one. Raises OSError.
        """
        with self._lock:
            self._poll()

    def _poll(self) -> None:
        if (size_of(self._path, self._disk) or 0) < self.size:
            self._close()
            self.size = 0
            self._generation += 1
            self._on_failure(OSError("somebody has removed or cut it"))

    def _append(self, records: list[bytes]) -> None:
        with self._lock:
            self._poll()
            self._open()
            size = self.size
            try:
                for content in _frame_contents(records):
                    framed = frame(content)
                    write_all(self._file, framed, self._disk)
                    size += len(framed)
                self._disk.fdatasync(self._file)
            except OSError:
                with contextlib.suppress(OSError):
                    self._disk.ftruncate(self._file, self.size)
                self._close()  # The next write opens the file again.
                raise
            self.size = size
            self.writes += 1

    def _open(self) -> None:
        """Open the file, and cut off what follows the last good record. Raises OSError."""
        if self._file >= 0:
            return
        file = self._disk.open(self._path, os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC)
        try:
            self._disk.ftruncate(file, self.size)
            if self.size == 0:
                write_all(file, HEADER, self._disk)
                sync_folder(self._path.parent, self._disk)
        except OSError:
            self._disk.close(file)
            raise
        self.size = max(self.size, len(HEADER))
        self._file = file

    def cut(self, mark: Mark) -> None:
        """Remove what comes before the mark, because a snapshot on disk has it. Raises OSError."""
        with self._lock:
            if mark.generation != self._generation or size_of(self._path, self._disk) is None:
                return
            self._generation += 1
            self._close()
            rest = read_all(self._path, self._disk)[max(mark.size, len(HEADER)) : self.size]
            try:
                if rest:
                    write_atomically(self._path, (HEADER, rest), self._disk)
                else:
                    self._disk.unlink(self._path)
            finally:  # The new file may be in place even after an error.
                self.size = min(self.size, size_of(self._path, self._disk) or 0)

    def close(self) -> None:
        """Close the file."""
        with self._lock:
            self._close()

    def _close(self) -> None:
        # Even a close that fails gives the descriptor back, and another file may soon have it. So do not try again.
        # What matters is on disk already.
        file, self._file = self._file, -1
        if file >= 0:
            with contextlib.suppress(OSError):
                self._disk.close(file)


def _frame_contents(records: list[bytes]) -> Iterator[bytes]:
    """Join the records to contents of frames."""
    start = size = 0
    for index, record in enumerate(records):
        if size and size + len(record) > FRAME_BYTES_MAX:
            yield b"".join(records[start:index])
            start = index
            size = 0
        size += len(record)
    yield b"".join(records[start:])
