"""Keeps a state on disk: a snapshot in Alertmanager's format, and a journal of the changes since then."""

import asyncio
import contextlib
import logging
import threading
from collections.abc import Callable, Generator, Iterator
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import BinaryIO, Final, Protocol

from amfast.model.metric import Family, Kind, Summary, Value, single
from amfast.runtime.clock import Clock
from amfast.runtime.persistence import Persistence
from amfast.runtime.slices import RunInThread, completed, in_steps
from amfast.storage.atomic_files import open_if_there, remove_leftovers, set_aside, size_of, write_atomically
from amfast.storage.disk import MACHINE, Disk, in_time
from amfast.storage.frames import frames_of
from amfast.storage.journal import HEADER, Journal, Mark
from amfast.storage.recovery import salvage

JOURNAL_BYTES_MAX: Final = 64 << 20
"""A snapshot is written early when the journal reaches this length."""
POLL_S: Final = 10.0
"""The node checks at this interval whether a snapshot is needed early."""


class Persistent(Protocol):
    """A state that consists of delimited records."""

    persistence: Persistence
    """This gets every record that is stored, whether it comes from this node or from a peer."""

    def marshalling(self) -> Iterator[bytes]:
        """Yield all records, one piece for each step."""
        ...

    def load(self, data: bytes) -> None:
        """Take records as they are. Raises ValueError if the data cannot be decoded, and then stores nothing."""
        ...

    def merge(self, data: bytes) -> int:
        """Take the records that are newer than the stored ones. Raises ValueError as :meth:`load` does."""
        ...

    def is_certain(self, record: bytes) -> bool:
        """Whether the bytes are certainly one delimited record."""
        ...

    def collecting(self) -> Generator[None, None, int]:
        """Remove expired records in steps, and return their number."""
        ...


class SnapshotFile:
    """The snapshot and the journal of one state.

    ``name`` is ``silences`` or ``nflog``, as in the metrics. ``spacing_s`` is the time between two writes of the
    journal.
    """

    def __init__(
        self,
        directory: Path,
        name: str,
        state: Persistent,
        *,
        clock: Clock,
        log: logging.Logger,
        run: RunInThread = asyncio.to_thread,
        disk: Disk = MACHINE,
        spacing_s: float = 0.0,
    ) -> None:
        self._path = directory / name
        self._journal_path = directory / f"{name}.journal"
        self._name = name
        self._state = state
        self._clock = clock
        self._log = log
        self._run = run
        self._disk = disk
        self.journal = Journal(self._journal_path, self._journal_failed, run, disk, spacing_s)
        self._is_there = False
        """Whether there should be a snapshot on disk."""
        self._writing = threading.Lock()
        self._written = 0
        """The number of the maintenance run that wrote the snapshot."""
        self._failed_at: int | None = None
        """The number of the last maintenance run before the disk failed; None while the disk works.

        What has changed since then is only in memory, until a run succeeds.
        """
        self._maintenances = 0
        self._errors = 0
        self._size_bytes = 0
        self._damages = 0
        self._gc_durations = Summary()
        self._snapshot_durations = Summary()

    # Start

    def peek(self) -> None:
        """Read what another process has written so far. Raises AmfastError if a file cannot be read at all."""
        # The journal is opened first, as records that leave it are in the snapshot by then.
        with open_if_there(self._journal_path, self._disk) as file:
            if file is not None:
                with contextlib.suppress(ValueError):  # The journal has another version.
                    for content in frames_of(file, HEADER):
                        self._merge(content)
        with open_if_there(self._path, self._disk) as file:
            if file is not None:
                self._merge(file.read())

    def _merge(self, data: bytes) -> None:
        try:
            self._state.merge(data)
        except ValueError:
            salvage(data, self._state.merge, self._state.is_certain)

    async def take_over(self) -> None:
        """Begin to write once the other process has ended, and merge what it has left with this node's state."""
        self._take(self._state.merge, *await self._run(self._read))
        if self.journal.size:
            await self._run(self.journal.hold)
        self._state.persistence = self.journal
        await self._run(partial(self._write, *await in_steps(self._preparing(), self._clock.pause)))

    def load(self) -> None:
        """Read snapshot and journal, and write all changes from now on.

        Damaged files are kept under another name, and what can be read of them is taken. Raises AmfastError if a file
        cannot be read at all.
        """
        self._take(self._state.load, *self._read())
        if self._damages:
            self.maintain()  # What was read from damaged files must be on disk before anything else happens.
        elif self.journal.size:
            self.journal.hold()
        self._state.persistence = self.journal

    def _read(self) -> tuple[bytes, bytes | None]:
        """Return the snapshot, and the journal if there is one. Raises AmfastError."""
        remove_leftovers(self._path, self._disk)
        remove_leftovers(self._journal_path, self._disk)
        with open_if_there(self._path, self._disk) as file:
            snapshot = b"" if file is None else file.read()
            self._is_there = file is not None
        with open_if_there(self._journal_path, self._disk) as file:
            return snapshot, None if file is None else file.read()

    def _take(self, take: Callable[[bytes], object], snapshot: bytes, journal: bytes | None) -> None:
        if snapshot:
            try:
                take(snapshot)
            except ValueError as error:
                self._salvage(snapshot, take, error)
        if journal is not None:
            self._replay(BytesIO(journal))

    def _salvage(self, data: bytes, take: Callable[[bytes], object], why: ValueError) -> None:
        name = self._set_aside(self._path)
        recovered = salvage(data, take, self._state.is_certain)
        attrs = {
            "file": str(self._path),
            "err": str(why),
            "first_damage_at": recovered.first_at,
            "size": len(data),
            "records_kept": recovered.records,
            "bytes_lost": recovered.lost_bytes,
            "damaged_file_kept_as": str(name),
        }
        self._log.error("The file is damaged, going on with what can be read of it", extra={"attrs": attrs})

    def _replay(self, file: BinaryIO) -> None:
        unreadable = 0

        def take(content: bytes) -> None:
            nonlocal unreadable
            try:
                self._state.merge(content)
            except ValueError:  # This record is invalid, but the others of the same write are not.
                unreadable += 1
                salvage(content, self._state.merge, self._state.is_certain)

        attrs: dict[str, object] = {"file": str(self._journal_path)}
        try:
            replayed = self.journal.replay(file, take)
        except ValueError as error:
            attrs |= {"err": str(error), "damaged_file_kept_as": str(self._set_aside(self._journal_path))}
            self._log.error("The journal cannot be read, going on without it", extra={"attrs": attrs})
            return
        attrs |= {"writes": replayed.records, "unfinished_bytes": replayed.torn_bytes}
        if replayed.damaged_at < 0 and not unreadable:
            self._log.info("Changes since the last snapshot read from the journal", extra={"attrs": attrs})
            return
        name = self._set_aside(self._journal_path)
        attrs |= {
            "first_damage_at": replayed.damaged_at,
            "bytes_lost": replayed.lost_bytes,
            "unreadable": unreadable,
            "damaged_file_kept_as": str(name),
        }
        self._log.error(
            "The journal is damaged, going on with what can be read of it", extra={"attrs": attrs}
        )

    def _set_aside(self, path: Path) -> Path:
        self._damages += 1
        return set_aside(path, self._clock.now_ns(), self._disk)

    # While it runs

    async def maintain_every(self, seconds: float) -> None:
        """Collect garbage and write the snapshot periodically, until cancelled.

        The snapshot is written early if the journal has grown long, the disk has failed, or somebody has removed a
        file.
        """
        while True:
            waited_s = 0.0
            while waited_s < seconds:
                pause_s = min(POLL_S, seconds - waited_s)
                await self._clock.sleep(pause_s)
                waited_s += pause_s
                await self._run(self._poll)
                if self._failed_at is not None or self.journal.size > JOURNAL_BYTES_MAX:
                    break
            await self._run(partial(self._write, *await in_steps(self._preparing(), self._clock.pause)))

    def _poll(self) -> None:
        """Check that the files are still there. This runs in a thread."""
        try:
            self.journal.poll()
            if not self._is_there or size_of(self._path, self._disk) is not None:
                return
            why = "somebody has removed it"
        except OSError as error:
            why = str(error)
        self._failed("The file is not there, everything is written anew", self._path, why)

    def maintain(self) -> None:
        """Collect garbage and write the snapshot now."""
        with self._writing:
            number, mark, pieces = completed(self._preparing())
        self._write(number, mark, pieces)

    async def finish(self) -> bool:
        """Write everything before the process ends, and empty the journal.

        Returns False if the disk hangs, and a thread may then still be writing.
        """
        try:
            await in_time(self._finish())
        except TimeoutError:
            self._failed("Writing the snapshot takes too long", self._path, "the disk hangs")
            return False
        return True

    async def _finish(self) -> None:
        await self.journal.wait_written()
        await self._run(self._wait)
        await self._run(partial(self._end, *await in_steps(self._preparing(), self._clock.pause)))

    def _wait(self) -> None:
        """Wait for a run that was given up and may still be writing. This runs in a thread."""
        with self._writing:
            pass

    def _end(self, number: int, mark: Mark, pieces: list[bytes]) -> None:
        self._write(number, mark, pieces)
        self.journal.close()

    def _preparing(self) -> Generator[None, None, tuple[int, Mark, list[bytes]]]:
        """Return the number of this run, the mark in the journal, and the content of the snapshot.

        A change that happens meanwhile may be missing from the snapshot, because the journal has it after the mark.
        """
        started_us = self._clock.monotonic_us()
        yield from self._state.collecting()
        collected_us = self._clock.monotonic_us()
        self._gc_durations.observe((collected_us - started_us) / 1e6)
        self._maintenances += 1
        number = self._maintenances
        mark = self.journal.mark()
        pieces = []
        for piece in self._state.marshalling():
            pieces.append(piece)
            yield
        return number, mark, pieces

    def _write(self, number: int, mark: Mark, pieces: list[bytes]) -> None:
        """Write the snapshot, in any thread. Errors are logged and counted."""
        started_us = self._clock.monotonic_us()
        try:
            with self._writing:
                # A later run may have overtaken this one. Its data must not be replaced by older data.
                if number < self._written:
                    return
                write_atomically(self._path, pieces, self._disk)
                self._written = number
                self._is_there = True
                self.journal.cut(mark)
        except OSError as error:
            self._errors += 1
            self._failed("Writing the snapshot failed, the old file stays", self._path, error)
            return
        if self._failed_at is not None and self._failed_at < number:
            self._failed_at = None
            self._log.warning("The disk takes writes again", extra={"attrs": {"file": str(self._path)}})
        self._size_bytes = sum(map(len, pieces))
        self._snapshot_durations.observe((self._clock.monotonic_us() - started_us) / 1e6)

    def _journal_failed(self, error: Exception) -> None:
        message = "Writing the journal failed, changes are only in memory until the next snapshot succeeds"
        self._failed(message, self._journal_path, error)

    def _failed(self, message: str, path: Path, error: object) -> None:
        """Log a failure of the disk once, although the node tries again every few seconds."""
        if self._failed_at is None:
            attrs = {"file": str(path), "err": str(error)}
            self._log.error(message, extra={"attrs": attrs})
        self._failed_at = self._maintenances

    def metrics(self) -> Iterator[Family]:
        subject = "the notification log" if self._name == "nflog" else self._name
        rows: tuple[tuple[str, Kind, str, Value], ...] = (
            ("gc_duration_seconds", "summary", "Time to remove what has expired of", self._gc_durations),
            ("snapshot_duration_seconds", "summary", "Time to write the file of", self._snapshot_durations),
            ("snapshot_size_bytes", "gauge", "Size of the last file written of", float(self._size_bytes)),
            ("maintenance_total", "counter", "Maintenance runs of", float(self._maintenances)),
            ("maintenance_errors_total", "counter", "Failed maintenance runs of", float(self._errors)),
        )
        for suffix, kind, text, value in rows:
            yield single(f"alertmanager_{self._name}_{suffix}", kind, f"{text} {subject}.", value)
        amfast_rows: tuple[tuple[str, Kind, str, float], ...] = (
            (
                "disk_failing",
                "gauge",
                "1 if the disk did not take the last write of",
                self._failed_at is not None,
            ),
            ("damaged_files_total", "counter", "Damaged files found at the start, with", self._damages),
            ("journal_size_bytes", "gauge", "Size of the journal of", self.journal.size),
            ("journal_writes_total", "counter", "Writes to the journal of", self.journal.writes),
        )
        for suffix, kind, text, number in amfast_rows:
            yield single(f"amfast_{self._name}_{suffix}", kind, f"{text} {subject}.", float(number))
