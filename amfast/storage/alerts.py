"""Writes and reads the file of alerts and group timers, from which a restarted node continues.

The file has a header line, then frames. The first byte of a frame gives its kind: ``M`` has the time of writing, ``P``
earlier downtimes, ``R`` some rows of the alert table, ``G`` the next flushes of some groups, ``O`` muted alerts whose
resolved notifications are pending, ``S`` the times of some resolutions, ``K`` the limit per alertname, ``I`` some
episodes, ``N`` alerts that were notified, ``D`` alerts against which the log has spoken, ``C`` the hash of the
configuration. The empty ``E`` is the end.
"""

import contextlib
import errno
import json
import logging
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

from msgspec import Struct, field

from amfast.model.errors import AmfastError
from amfast.model.group_name import GroupName
from amfast.model.metric import Family, Kind, Summary, Value, single
from amfast.model.span import UNKNOWN_STOP_NS
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds, Signal
from amfast.runtime.slices import RunInThread, batches
from amfast.storage.atomic_files import NewFile, open_if_there, remove_leftovers, set_aside
from amfast.storage.disk import MACHINE, Disk, in_time
from amfast.storage.frames import CONTENT_BYTES_MAX, frame, frames_of
from amfast.storage.recent_alerts import SPARE_BYTES, RecentAlertsFile, RecentRows

HEADER: Final = b"amfast alerts 2\n"
TIMES_END_NS: Final = 1 << 63
APART_S: Final = 60.0
"""Writes are this far apart, which is about the interval at which Prometheus repeats every alert."""
APART: Final = 100
"""After a slow write, the next one waits at least this many times as long as it took."""
SOON_S: Final = 5.0
"""An alert that waits for its first notification is saved within this time, as it may be over by the next start."""
PAUSES_MAX: Final = 100
"""The file remembers this many restarts. An alert that was last repeated before them counts as repeated after."""
JOINED_FRAMES: Final = 8
JOINED_BYTES: Final = 256 << 10
"""Frames go to a thread once there are so many or they are so large, as waking it costs as much as making one."""
_OF_GROUPS: Final = (b"G", b"O", b"D", b"N")
"""A flood has thousands of frames of these kinds. A group without its timer is flushed at once, which loses nothing."""

type _StoredKey = tuple[bytes, str, str, int]
"""A key that ``notify/log/log_keys.py`` has built. This file only writes it as JSON and reads it back."""


class Contents(Struct, frozen=True):
    """The functions that supply the contents of the file, and that restore them at the start."""

    rows: Callable[[int], tuple[int, bytes]]
    """This returns the next position, which is 0 at the end, and one frame of alerts from a position on."""
    take_rows: Callable[[bytes, int], tuple[int, int]]
    """This restores a frame that was written at a given time, and returns the numbers of all and of invalid alerts.

    It raises ValueError.
    """
    timers: Callable[[], Iterator[tuple[GroupName, int]]]
    """This yields every group with the wall time of its next flush, in nanoseconds."""
    pending_resolved: Callable[[], Iterator[object]]
    """This yields the muted alerts whose resolved notifications are pending."""
    take_pending_resolved: Callable[[Sequence[object], int], None]
    """This restores those that were written at a time. If some are invalid, it takes the rest and raises ValueError."""
    resolutions: Callable[[int], tuple[int, bytes]] = lambda _start: (0, b"")
    """This is like ``rows``, for the resolutions that a node has to know if it shares alerts."""
    take_resolutions: Callable[[bytes], None] = lambda _frame: None
    """This restores such a frame. It raises ValueError."""
    episodes: Callable[[int], tuple[int, bytes]] = lambda _start: (0, b"")
    """This is like ``rows``, for the episodes."""
    take_episodes: Callable[[bytes], object] = lambda _frame: None
    """This restores such a frame, after the alerts. It raises ValueError."""
    recent: RecentRows | None = None
    """These alerts go into a file of their own at once, and ``take_rows`` restores them too."""
    limit: int = 0
    """The alerts were admitted under this limit per alertname; 0 for none."""
    take_limit: Callable[[int], None] = lambda _limit: None
    """This restores that limit, before any alert."""
    notified: Callable[[], Iterable[tuple[_StoredKey, list[int]]]] = tuple
    """This yields keys of the notification log with hashes of firing alerts. Only the last write asks for them."""
    stale: Callable[[], Iterable[tuple[int, int]]] = tuple
    """This yields hashes of alerts, each with the time of an entry that speaks against it."""
    latest_debt: Callable[[], int] = int
    """This changes when a further alert has to wait for its first notification, and is 0 while none waits."""
    backlog_added: Signal = field(default_factory=Signal)
    config_hash: Callable[[], int] = int
    """This returns the hash of the configuration under which the timers were set, or 0 if there is none."""
    affordable_bytes: Callable[[], int] = lambda: sys.maxsize
    """This says how much memory one piece of work may take now."""


class Restored(Struct):
    """The result of reading the file at the start."""

    saved_at_ns: int = 0
    """The writing of the file began at this time. It is 0 without a file."""
    pauses: list[tuple[int, int]] = field(default_factory=list)
    """No process was running between these wall times. Each downtime lasts from a write to the next start."""
    alerts: int = 0
    timers: dict[GroupName, int] = field(default_factory=dict)
    config_hash: int = 0
    """The timers were set under the configuration with this hash. It is 0 if the file does not say."""
    notified: dict[_StoredKey, list[int]] = field(default_factory=dict)
    stale_ns: dict[int, int] = field(default_factory=dict)
    has_episodes: bool = False
    """Whether the file says when episodes began, which the file of recent alerts does not."""
    is_complete: bool = False
    skipped_frames: int = 0
    """So many found no room in memory."""


class AlertsFile:
    """Writes and reads the file of alerts and group timers, a few frames at a time."""

    def __init__(
        self,
        directory: Path,
        contents: Contents,
        *,
        clock: Clock,
        log: logging.Logger,
        run: RunInThread,
        disk: Disk = MACHINE,
    ) -> None:
        self._path = directory / "alerts"
        self._contents = contents
        self._clock = clock
        self._log = log
        self._run = run
        self._disk = disk
        self.recent: RecentAlertsFile | None = None
        if contents.recent is not None:
            self.recent = RecentAlertsFile(
                directory, contents.recent, clock=clock, log=log, run=run, disk=disk
            )
        self._new: NewFile | None = None
        """This is the file of the latest write."""
        self._is_failing = self._is_finishing = False
        self._errors = 0
        self._damages = 0
        self._size_bytes = 0
        self._took_s = 0.0
        self._durations = Summary()
        self._pauses: Sequence[tuple[int, int]] = ()
        """The downtimes that were restored go into the next file too."""
        self._first_affordable: dict[bytes, int] = {}

    # Reading

    async def restore(self, *, is_ours: bool = True) -> Restored:
        """Restore the contents of the file. Raises AmfastError if it cannot be read at all.

        A damaged file is kept under another name, and what can be read of it is taken. A file with another format stays
        as it is.
        """
        if is_ours:
            remove_leftovers(self._path, self._disk)
        restored = Restored()
        if self.recent is not None:
            self.recent.read(is_ours=is_ours)
        with open_if_there(self._path, self._disk) as file:
            damage = "" if file is None else await self._read(file, restored)
        self._take_recent(restored)
        if file is None and not restored.alerts:
            return restored
        if restored.saved_at_ns or restored.alerts:
            now_ns = self._clock.now_ns()
            # The clock may have been ahead when the file was written. With only recent alerts, all the past counts.
            restored.pauses.append((min(restored.saved_at_ns or UNKNOWN_STOP_NS, now_ns), now_ns))
            self._pauses = restored.pauses[-PAUSES_MAX:]
        if restored.skipped_frames:
            text = "Memory is short, so some saved timers of groups and notes on their notifications were not read"
            self._log.warning(text, extra={"attrs": {"file": str(self._path)}})
        if damage and is_ours:
            self._report_damage(restored, damage)
            return restored
        attrs = {"file": str(self._path), "alerts": restored.alerts, "groups": len(restored.timers)}
        self._log.info("Alerts read from the data directory", extra={"attrs": attrs})
        return restored

    async def _read(self, file: BinaryIO, restored: Restored) -> str:
        """Restore what can be read. Returns the first error, or an empty text."""
        try:
            reader = frames_of(file, HEADER)
        except ValueError as error:
            return str(error)
        damage = ""
        for content in reader:
            try:
                self._take(content, restored)
            except ValueError as error:
                damage = damage or str(error)
            await self._clock.pause()
        if reader.damages or reader.end != reader.size or not restored.is_complete:
            first = reader.damages[0] if reader.damages else reader.end
            damage = damage or f"the first damage is at {first} of {reader.size} bytes"
        return damage

    def _take(self, content: bytes, restored: Restored) -> None:
        """Restore the content of a frame. If some of it is invalid, restore the rest and raise ValueError.

        A matching checksum does not make content valid.
        """
        kind, body = content[:1], content[1:]
        if restored.saved_at_ns and kind != b"K":
            self._take_recent(restored)
        if kind == b"M":
            restored.saved_at_ns = _time_of(_read_json(body))
        elif not restored.saved_at_ns:
            raise ValueError("when it was written is lost")
        elif kind == b"K":
            self._contents.take_limit(_positive_of(_read_json(body), "limit"))
        elif kind == b"R":
            count, lost = self._contents.take_rows(body, restored.saved_at_ns)
            restored.alerts += count
            if lost:
                raise ValueError("there are alerts that make no sense")
        elif kind == b"S":
            self._contents.take_resolutions(body)
        elif kind == b"I":
            restored.has_episodes = True
            self._contents.take_episodes(body)
        elif kind == b"E":
            restored.is_complete = True
        else:
            self._take_json(kind, body, restored)

    def _take_json(self, kind: bytes, body: bytes, restored: Restored) -> None:
        if kind in _OF_GROUPS and not self._has_room_for(kind):
            restored.skipped_frames += 1
        elif kind == b"P":
            restored.pauses += map(_pause_of, _read_list(body))
        elif kind == b"C":
            restored.config_hash = _positive_of(_read_json(body), "hash")
        elif kind == b"G":
            _take_timers(_read_list(body), restored.timers)
        elif kind == b"O":
            self._contents.take_pending_resolved(_read_list(body), restored.saved_at_ns)
        elif kind == b"D":
            restored.stale_ns.update(map(_stale_of, _read_list(body)))
        elif kind == b"N":
            restored.notified.update(map(_notified_of, _read_list(body)))

    def _has_room_for(self, kind: bytes) -> bool:
        """The frames of a kind are one piece of work, so they take half of what was spare at the first of them."""
        affordable_bytes = self._contents.affordable_bytes()
        if kind not in self._first_affordable:
            self._first_affordable[kind] = affordable_bytes
            return True
        return 2 * affordable_bytes > self._first_affordable[kind]

    def _take_recent(self, restored: Restored) -> None:
        if self.recent is not None:
            restored.alerts += self.recent.restore(self._contents.take_rows, restored.saved_at_ns)

    def _report_damage(self, restored: Restored, why: str) -> None:
        self._damages += 1
        attrs = {
            "file": str(self._path),
            "err": why,
            "alerts_kept": restored.alerts,
            "groups_kept": len(restored.timers),
            "damaged_file_kept_as": str(set_aside(self._path, self._clock.now_ns(), self._disk)),
        }
        self._log.error(
            "The file of alerts is damaged, going on with what can be read of it", extra={"attrs": attrs}
        )

    # Writing

    async def write_every(self, seconds: float) -> None:
        """Write the file every minute, or every ``seconds`` if that is sooner, until cancelled.

        An alert that has to wait for its first notification brings a write forward. If a write takes long, the file is
        written less often.
        """
        saved_debt = 0
        rounds = Rounds(self._clock, min(seconds, SOON_S), self._contents.backlog_added)
        while True:
            rest_s = min(seconds, max(SOON_S, APART * self._took_s))
            due_us = self._clock.monotonic_us() + int(min(seconds, max(APART_S, rest_s)) * 1e6)
            await self._clock.sleep(rest_s)
            while self._contents.latest_debt() in (0, saved_debt):
                left_s = (due_us - self._clock.monotonic_us()) / 1e6
                if left_s <= SOON_S:
                    await self._clock.sleep(max(left_s, 0))
                    break
                await rounds.wait(left_s - SOON_S)
            saved_debt = self._contents.latest_debt()
            await self.write()

    async def write(self) -> None:
        """Write the file now, without blocking the event loop. Errors are logged and counted."""
        await self._write(self._run)

    async def finish(self) -> bool:
        """Write the file for the last time. Returns False if the disk hangs, and a thread may then still be writing."""
        errors = self._errors
        self._is_finishing = True
        is_in_time = await self._write(lambda work: in_time(self._run(work)))
        if self.recent is not None and self._errors == errors:
            with contextlib.suppress(OSError):  # The next start ignores it, as it is older.
                await in_time(self._run(self.recent.forget))
        return is_in_time

    async def _write(self, run: RunInThread) -> bool:
        started_us = self._clock.monotonic_us()
        recent_count = len(self._contents.recent or ())
        try:
            new = await run(self._begin)
            await run(partial(new.write, HEADER))
            for data in _joined(map(frame, self._frames())):
                await self._append(new, data, run)
            await run(new.put_in_place)
        except OSError as error:
            self._errors += 1
            if not self._is_failing:
                attrs = {"file": str(self._path), "err": str(error) or "the disk hangs"}
                self._log.error("Writing the alerts failed, the old file stays", extra={"attrs": attrs})
            self._is_failing = True
            return not isinstance(error, TimeoutError)
        if self._is_failing:
            self._is_failing = False
            self._log.warning("The disk takes writes again", extra={"attrs": {"file": str(self._path)}})
        if self.recent is not None:
            self.recent.note_saved(recent_count)
        self._size_bytes = new.size
        self._took_s = (self._clock.monotonic_us() - started_us) / 1e6
        self._durations.observe(self._took_s)
        return True

    async def _append(self, new: NewFile, data: bytes, run: RunInThread) -> None:
        """Write frames. If the disk is short of room, the history gives some, but only if the whole file then fits."""
        while not await run(partial(self._write_if_room, new, data)):
            rest = max(await self._measure() - new.size, len(data))
            await run(partial(self._make_room, new, rest))

    def _write_if_room(self, new: NewFile, data: bytes) -> bool:
        has_room = self._disk.free(self._path.parent) >= len(data) + SPARE_BYTES
        if has_room:
            new.write(data)
        return has_room

    async def _measure(self) -> int:
        """Work out how large the whole file would be."""
        size = len(HEADER)
        for content in self._frames():
            size += len(frame(content))
            await self._clock.pause()
        return size

    def _make_room(self, new: NewFile, size: int) -> None:
        while (missing := size + SPARE_BYTES - self._disk.free(self._path.parent)) > 0:
            if not self._disk.reclaim(missing):
                new.give_up()
                raise OSError(errno.ENOSPC, f"the disk lacks {missing} bytes")

    def _begin(self) -> NewFile:
        """Begin a write, in a thread. An earlier write may have been given up while another thread is still in it."""
        if self._new is not None:
            self._new.give_up()  # This does nothing if that write has put its file in place.
        self._new = NewFile(self._path, self._disk)
        return self._new

    def _frames(self) -> Iterator[bytes]:
        yield b"M" + json.dumps(self._clock.now_ns()).encode()
        if self._contents.limit:
            yield b"K" + json.dumps(self._contents.limit).encode()
        if self._pauses:
            yield b"P" + json.dumps(self._pauses).encode()
        yield from (b"R" + rows for rows in _slices(self._contents.rows))
        yield from (b"I" + records for records in _slices(self._contents.episodes))
        yield from (b"S" + records for records in _slices(self._contents.resolutions) if records)
        # The hash comes before the timers, so that a reload in between does not give old timers a new hash.
        if config_hash := self._contents.config_hash():
            yield b"C" + json.dumps(config_hash).encode()
        # With an interval of centuries, a flush may be due after the last time that the format has.
        timers = (
            [key, values, min(due_ns, TIMES_END_NS - 1)] for (key, values), due_ns in self._contents.timers()
        )
        yield from _list_frames(b"G", timers)
        yield from _list_frames(b"O", self._contents.pending_resolved())
        yield from _list_frames(b"D", iter(list(self._contents.stale())))
        if self._is_finishing:
            notified = (
                [key[0].decode(errors="replace"), *key[1:], hashes]
                for key, hashes in self._contents.notified()
            )
            yield from _list_frames(b"N", notified)
        yield b"E"

    def forget(self) -> None:
        """Remove the file, because it would be older at each start. Raises AmfastError."""
        try:
            if self.recent is not None:
                self.recent.forget()
            self._disk.unlink(self._path)
        except FileNotFoundError:
            return
        except OSError as error:
            raise AmfastError(f"cannot remove {self._path}: {error.strerror}") from error

    def metrics(self) -> Iterator[Family]:
        rows: tuple[tuple[str, Kind, str, Value], ...] = (
            ("snapshot_duration_seconds", "summary", "Time to write the file of", self._durations),
            ("snapshot_size_bytes", "gauge", "Size of the last file written of", float(self._size_bytes)),
            ("snapshot_errors_total", "counter", "Failed writes of the file of", float(self._errors)),
            (
                "damaged_files_total",
                "counter",
                "Damaged files found at the start, with",
                float(self._damages),
            ),
            (
                "disk_failing",
                "gauge",
                "1 if the disk did not take the last write of",
                float(self._is_failing),
            ),
        )
        for suffix, kind, text, value in rows:
            yield single(f"amfast_alerts_{suffix}", kind, f"{text} alerts.", value)


def _read_json(body: bytes) -> object:
    try:
        return json.loads(body)
    except RecursionError:
        raise ValueError("it is nested too deep") from None


def _read_list(body: bytes) -> list[object]:
    parsed = _read_json(body)
    if not isinstance(parsed, list):
        raise ValueError("it is no list")  # noqa: TRY004 - the file is wrong, not the caller
    return parsed


def _time_of(value: object) -> int:
    if not isinstance(value, int) or not 0 < value < TIMES_END_NS:
        raise ValueError(f"{value!r:.40} is no time")
    return value


def _pause_of(row: object) -> tuple[int, int]:
    match row:
        case [began_ns, ended_ns]:
            return _time_of(began_ns), _time_of(ended_ns)
    raise ValueError(f"{row!r:.40} is no pause")


def _positive_of(value: object, meaning: str) -> int:
    if not isinstance(value, int) or value < 1:
        raise ValueError(f"{value!r:.40} is no {meaning}")
    return value


def _notified_of(row: object) -> tuple[_StoredKey, list[int]]:
    match row:
        case [str(group_key), str(receiver), str(integration), int(idx), [*items]]:
            hashes = [item for item in items if isinstance(item, int)]
            if len(hashes) == len(items):
                return (group_key.encode(), receiver, integration, idx), hashes
    raise ValueError(f"{row!r:.40} is no list of notified alerts")


def _stale_of(row: object) -> tuple[int, int]:
    match row:
        case [int(hashed), int(at_ns)]:
            return hashed, at_ns
    raise ValueError(f"{row!r:.40} is no alert with a time")


def _joined(frames: Iterable[bytes]) -> Iterator[bytes]:
    waiting: list[bytes] = []
    for data in frames:
        waiting.append(data)
        if len(waiting) >= JOINED_FRAMES or sum(map(len, waiting)) >= JOINED_BYTES:
            yield b"".join(waiting)
            waiting.clear()
    if waiting:
        yield b"".join(waiting)


def _slices(dump: Callable[[int], tuple[int, bytes]]) -> Iterator[bytes]:
    start = -1
    while start:
        start, data = dump(max(start, 0))
        yield data


def _list_frames(kind: bytes, rows: Iterator[object]) -> Iterator[bytes]:
    for batch in batches(rows):
        yield from _frames_of(kind, batch)


def _frames_of(kind: bytes, rows: Sequence[object]) -> Iterator[bytes]:
    """Write rows into one frame, or into several if they are very long."""
    content = kind + json.dumps(rows).encode()
    if len(content) <= CONTENT_BYTES_MAX or len(rows) == 1:
        yield content
    else:
        middle = len(rows) // 2
        yield from _frames_of(kind, rows[:middle])
        yield from _frames_of(kind, rows[middle:])


def _take_timers(rows: list[object], timers: dict[GroupName, int]) -> None:
    """Restore the valid timers, and then raise ValueError if any was invalid."""
    wrong: list[object] = []
    for row in rows:
        match row:
            case [str(key), [*values], int(due_ns)] if due_ns > 0:
                timers[key, tuple(map(str, values))] = due_ns
            case _:
                wrong.append(row)
    if wrong:
        raise ValueError(f"{wrong[0]!r:.40} is no timer")
