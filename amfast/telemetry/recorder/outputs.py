"""Defines what an output is, and the outputs that write lines: files and standard output."""

import asyncio
import contextlib
import logging
import os
import queue
import stat
import threading
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Protocol

from amfast.model.errors import AmfastError
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.private_files import closed_bits, give_to_folder_owner, new_mode, take_away
from amfast.telemetry.recorder.event_forms import EventForm, json_form, protobuf_form

log = logging.getLogger("amfast.eventrecorder")

CLOSE_S = 30.0
"""After a reload, an old output gets this many seconds to write its last events."""
END_S = 8.0
"""When the node stops, an output gets this many seconds to write its last events."""

PATIENCE_S = 5.0
"""Other outputs wait this many seconds for one that writes lines. After that it gets no events until it is done."""


class RecordedEvent:
    """A recorded event for the outputs. ``write`` gives its bytes in a form, or raises ValueError."""

    __slots__ = ("_write", "_written", "kind")

    def __init__(self, kind: str, write: Callable[[EventForm], bytes]) -> None:
        self.kind = kind
        self._write = write
        self._written: dict[EventForm, bytes] = {}

    def in_form(self, form: EventForm) -> bytes:
        """Return the bytes of the event, made once for all outputs of a form. Raises ValueError."""
        if form not in self._written:
            self._written[form] = self._write(form)
        return self._written[form]


def form_of(name: str, *, is_binary: bool = False) -> EventForm:
    """Return the form for an output with this configured name. Names and schema v2 came with the same release."""
    return (protobuf_form if is_binary else json_form)(bool(name))


class EventOutput(Protocol):
    """A destination of events."""

    @property
    def name(self) -> str:
        """Return the name in metrics and log lines, without secrets."""
        ...

    def encode(self, entry: RecordedEvent) -> bytes:
        """Return the bytes to write for an event. Raises ValueError."""
        ...

    async def write(self, payloads: Sequence[bytes]) -> str:
        """Write or queue the payloads. Return the reason if that failed, or an empty text."""
        ...

    async def close(self, within_s: float = CLOSE_S) -> None:
        """Write what is left, within a time limit, and end."""
        ...


class LineOutput:
    """Writes lines of JSON in a thread of its own, so that a slow disk or a full pipe delays nothing else."""

    def __init__(
        self, name: str, form: EventForm, write: Callable[[bytes], None], end: Callable[[], None]
    ) -> None:
        self.name = name
        self._form = form
        self._write = write
        self._end = end
        self._jobs: queue.SimpleQueue[tuple[asyncio.Future[str], bytes] | None] = queue.SimpleQueue()
        self._loop = asyncio.get_running_loop()
        self._ended = asyncio.Event()
        self._current_write: asyncio.Future[str] | None = None
        # The thread is a daemon, because Python would wait for the event loop's executor before the process ends.
        threading.Thread(target=self._work, name=name, daemon=True).start()

    def encode(self, entry: RecordedEvent) -> bytes:
        return entry.in_form(self._form) + b"\n"

    async def write(self, payloads: Sequence[bytes]) -> str:
        """Write the payloads in the thread. Return the reason if that failed or took too long, or an empty text."""
        if self._current_write is not None and not self._current_write.done():
            return "still writing what came before"
        self._current_write = done = self._loop.create_future()
        self._jobs.put((done, b"".join(payloads)))
        finished, _ = await asyncio.wait([done], timeout=PATIENCE_S)
        return done.result() if finished else f"not written within {PATIENCE_S:g} s"

    async def close(self, within_s: float = CLOSE_S) -> None:
        """Let the thread finish its writes, and wait for it within the time limit."""
        self._jobs.put(None)
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                await self._ended.wait()

    def _work(self) -> None:
        while (job := self._jobs.get()) is not None:
            done, data = job
            try:
                self._write(data)
                problem = ""
            except OSError as error:
                problem = error.strerror or type(error).__name__
            self._call(_answer, done, problem)
        with contextlib.suppress(OSError):
            self._end()
        self._call(self._ended.set)

    def _call(self, callback: Callable[..., object], *args: object) -> None:
        with contextlib.suppress(RuntimeError):  # The event loop may have ended.
            self._loop.call_soon_threadsafe(callback, *args)


def _answer(done: asyncio.Future[str], problem: str) -> None:
    if not done.done():
        done.set_result(problem)


async def file_output(path: str, name: str = "") -> LineOutput:
    """Append to a file, which is made if it is missing. Raises AmfastError if it cannot be opened."""
    try:
        file = await IN_THREAD(partial(_Appended, Path(path)))
    except OSError as error:
        raise AmfastError(f"cannot write to {path}: {error.strerror}") from None
    return LineOutput(f"file:{name or path}", form_of(name), file.write, file.close)


async def stdout_output(descriptor: int = 1, name: str = "") -> LineOutput:
    """Write to standard output."""
    shown = f"stdout:{name}" if name else "stdout"
    return LineOutput(shown, form_of(name), lambda data: _write_all(descriptor, data), lambda: None)


class _Appended:
    """A file that is opened again after somebody renamed or removed it, as log rotation does."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._descriptor = self._open()

    def _open(self) -> int:
        # Opening a named pipe without a reader must fail, not wait.
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC | os.O_NONBLOCK
        descriptor = os.open(self._path, flags, new_mode(self._path))
        give_to_folder_owner(self._path)
        try:
            # A file that only a group may read was set up so, for the program that ships it.
            if os.fstat(descriptor).st_mode & stat.S_IROTH:
                take_away(closed_bits(self._path.parent), descriptor)
        except OSError as error:
            attrs = {"file": str(self._path), "err": error.strerror}
            text = "Other users may read the file of events, and the node cannot change that"
            log.warning(text, extra={"attrs": attrs})
        os.set_blocking(descriptor, True)
        return descriptor

    def write(self, data: bytes) -> None:
        """Append to the file that has the path now. Raises OSError."""
        if self._has_gone():
            descriptor = self._open()
            os.close(self._descriptor)
            self._descriptor = descriptor
        _write_all(self._descriptor, data)

    def _has_gone(self) -> bool:
        try:
            at_path = self._path.stat()
        except FileNotFoundError:
            return True
        opened = os.fstat(self._descriptor)
        return (at_path.st_dev, at_path.st_ino) != (opened.st_dev, opened.st_ino)

    def close(self) -> None:
        os.close(self._descriptor)


def _write_all(descriptor: int, data: bytes) -> None:
    rest = memoryview(data)
    while rest:
        rest = rest[os.write(descriptor, rest) :]
