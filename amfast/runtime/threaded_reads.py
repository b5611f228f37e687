"""Reads the files of ``named_files.py`` in threads, so that a disk that hangs does not stop the event loop."""

import asyncio
import logging
from _thread import allocate_lock, get_ident
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final

from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.patience import Patience

HANGING_S: Final = 5.0
"""Nobody waits for a read that has lasted for so long."""

_log = logging.getLogger("amfast")


class _Read:
    """A read that a thread has not finished."""

    __slots__ = ("awaited", "began_s", "done", "is_logged")

    def __init__(self, began_s: float) -> None:
        self.began_s = began_s
        self.done = allocate_lock()
        self.done.acquire()
        self.awaited: Awaitable[bool] | None = None
        """All tasks share this wait for ``done``, as it takes a thread."""
        self.is_logged = False


class ThreadedReads:
    """Lets no ``read`` hold up the thread that makes this for more than a moment of the machine's clock."""

    def __init__(self, read: Callable[[str], object], monotonic_s: Callable[[], float]) -> None:
        self.protected_thread = get_ident()
        self._read = read
        self._monotonic_s = monotonic_s
        self._patience = Patience(monotonic_s)
        self._under_way: dict[str, _Read] = {}
        """A file has only one, so that a disk that hangs takes few threads."""
        self._renewed: set[str] = set()
        """:meth:`renew` has read these in this iteration of the event loop, so nobody has to again."""

    async def renew(self, paths: Sequence[str]) -> None:
        """Wait until the files are read anew, or their disk hangs."""
        for read in filter(None, [self.begin(path) for path in paths]):
            if (left_s := read.began_s + HANGING_S - self._monotonic_s()) > 0:
                read.awaited = read.awaited or IN_THREAD(partial(read.done.acquire, timeout=left_s))
                await asyncio.shield(read.awaited)
        if not self._renewed:
            asyncio.get_running_loop().call_soon(self._renewed.clear)
        self._renewed.update(paths)

    def hangs(self, path: str) -> bool:
        """Return whether the disk does not answer."""
        read = self._under_way.get(path)
        return read is not None and self._monotonic_s() - read.began_s >= HANGING_S

    def begin(self, path: str) -> _Read | None:
        """Have a thread read a file, unless one does. Return that read if it is not over within a moment."""
        if path in self._renewed:
            return None
        if (read := self._under_way.get(path)) is not None:
            if not read.is_logged and self.hangs(path):
                read.is_logged = True
                text = "The disk of a file does not answer, what was last read of it is used"
                _log.warning(text, extra={"attrs": {"file": path}})
            return read
        read = self._under_way[path] = _Read(self._monotonic_s())
        try:
            IN_THREAD.begin(partial(self._read, path), lambda *_: self._under_way.pop(path).done.release())
        except RuntimeError:  # The system has no thread to spare.
            del self._under_way[path]
            return None
        return None if self._patience.wait(read.done) else read
