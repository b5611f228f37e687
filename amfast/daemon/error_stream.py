"""Writes standard error in a thread, so that a reader that has stopped cannot stop the node.

While the reader keeps up, a line is out when the call that wrote it returns, so that not even a kill loses it.
Otherwise lines wait in a queue. When that is full the oldest are lost, and the log says so once it is read again.
"""

import atexit
import io
import logging
import os
import select
import sys
import time
from _thread import LockType, allocate_lock, start_new_thread
from contextlib import suppress
from queue import Empty, SimpleQueue
from threading import RLock
from typing import Final

from amfast.runtime.patience import Patience

QUEUE_BYTES_MAX: Final = 1 << 20
STALL_S: Final = 2.0
"""At the exit, the process waits for its last lines until the reader has taken nothing for this long."""
EXIT_WAIT_MAX_S: Final = 10.0
_POLL_S: Final = 0.005

_Line = tuple[bytes, LockType | None]
"""The writer of a line may wait for its lock, which is released when the line is out."""


class ErrorStream(io.TextIOBase):
    """A text stream whose ``write`` never hangs and never fails."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._queue: SimpleQueue[_Line] = SimpleQueue()
        self._patience = Patience(time.monotonic)
        # The writing thread takes no lock, because the search for cycles may log in any thread at any time. So each
        # counter is changed either by that thread alone, or under this lock.
        self._adding = RLock()
        self._added_bytes = 0
        self._dropped_lines = 0
        self._written_bytes = 0
        self._refused_lines = 0
        self._reported_lines = 0

    def install(self) -> None:
        """Become ``sys.stderr``, through which Python also writes what no code has caught."""
        start_new_thread(self._write_all, ())
        sys.stderr = self
        atexit.register(self.drain)

    @property
    def lost_lines(self) -> int:
        """How many lines found the queue full, or were refused, as by a full disk."""
        return self._dropped_lines + self._refused_lines

    def fileno(self) -> int:
        return self._descriptor

    def writable(self) -> bool:
        return True

    def write(self, text: str, /) -> int:
        line = text.encode(errors="backslashreplace")
        done = None
        with self._adding:
            if self._added_bytes == self._written_bytes:
                done = allocate_lock()
                done.acquire()
            with suppress(Empty):
                while self._added_bytes - self._written_bytes + len(line) > QUEUE_BYTES_MAX:
                    oldest, _ = self._queue.get_nowait()
                    self._added_bytes -= len(oldest)
                    self._dropped_lines += oldest.count(b"\n")
            self._added_bytes += len(line)
            self._queue.put((line, done))
        if done is not None:
            self._patience.wait(done)
        return len(text)

    def drain(self) -> None:
        """Wait until all lines are out, or the reader seems to have stopped."""
        began_s = moved_s = time.monotonic()
        while (written := self._written_bytes) != self._added_bytes:
            time.sleep(_POLL_S)
            now_s = time.monotonic()
            if self._written_bytes != written:
                moved_s = now_s
            if now_s > moved_s + STALL_S or now_s > began_s + EXIT_WAIT_MAX_S:
                return

    def _write_all(self) -> None:
        following: _Line | None = None
        while True:
            lines = [following or self._queue.get()]
            following = None
            size = len(lines[0][0])
            # Up to this size a write to a pipe is never mixed with another, such as one of events to standard output.
            with suppress(Empty):
                while following is None:
                    line = self._queue.get_nowait()
                    if size + len(line[0]) > select.PIPE_BUF:
                        following = line
                    else:
                        lines.append(line)
                        size += len(line[0])
            if self._write_out(b"".join([data for data, _ in lines])):
                self._report_losses()
            self._written_bytes += size
            for _, done in lines:
                if done is not None:
                    done.release()

    def _write_out(self, data: bytes) -> bool:
        """Return whether all of the data was taken."""
        while data:
            try:
                data = data[os.write(self._descriptor, data) :]
            except BlockingIOError:
                # Another process that shares the pipe or terminal has made it non-blocking.
                select.select((), (self._descriptor,), ())
            except OSError:
                self._refused_lines += data.count(b"\n")
                return False
        return True

    def _report_losses(self) -> None:
        """Log the losses once the queue is empty, as the report would otherwise push out another line."""
        if (count := self.lost_lines - self._reported_lines) and self._queue.empty():
            self._reported_lines += count
            text = "Lines of this log were lost, as standard error did not take them"
            logging.getLogger("amfast").error(text, extra={"attrs": {"lines": count}})


STANDARD_ERROR: Final = ErrorStream(2)
