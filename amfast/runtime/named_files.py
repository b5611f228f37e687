"""Reads the small files that a node needs again and again: secrets, certificates and the web configuration.

They may be replaced at any time, so they are read at each use, and their disk may hang. In a running node a thread
therefore reads them, and the event loop waits only a moment (``threaded_reads.py``). After that it goes on with what
the file had at the last read. That may be weeks old, so a notification first awaits :meth:`NamedFiles.renew`. It goes
out with the last known token only when the network drive with the token is down, and not when that is slow.
"""

import errno
import os
from _thread import get_ident
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:  # It imports asyncio, which would delay each command that reads a configuration.
    from amfast.runtime.threaded_reads import ThreadedReads

BYTES_MAX: Final = 16 << 20
_CHUNK_BYTES: Final = 64 << 10

_Outcome = bytes | tuple[int, str]
"""The content of a file, or the number and the text of an error."""
_NO_ANSWER: Final = errno.ETIMEDOUT, "its disk does not answer"


class NamedFiles:
    """Reads at once until it is given ``threads``. Commands and simulated nodes have none."""

    def __init__(self) -> None:
        self._last: dict[str, _Outcome] = {}
        self.threads: ThreadedReads | None = None

    def read_now(self, path: str, *, may_wait: bool = False) -> _Outcome:
        """Read a file however long its disk takes, and remember the outcome."""
        outcome = self._last[path] = _outcome_of(path, may_wait=may_wait)
        return outcome

    def read(self, path: str, *, may_wait: bool = False) -> bytes:
        """Return the first :data:`BYTES_MAX` bytes of a file. Raises OSError.

        A pipe gives only what it has now. A command ``may_wait``, for a password manager behind a pipe.
        """
        if self.threads is not None and self.threads.protected_thread == get_ident():
            self.threads.begin(path)
            outcome = self._last.get(path, _NO_ANSWER)
        else:
            outcome = self.read_now(path, may_wait=may_wait)
        if isinstance(outcome, tuple):
            raise OSError(*outcome)
        return outcome

    async def renew(self, paths: Sequence[str]) -> None:
        """Wait until the files are read anew or their disk hangs, for a caller that is about to :meth:`read` them."""
        if self.threads is not None and self.threads.protected_thread == get_ident():
            await self.threads.renew(paths)

    def content(self, path: str) -> bytes | None:
        """Return what :meth:`read` does, or None if the file cannot be read."""
        try:
            return self.read(path)
        except OSError:
            return None

    def last_content(self, path: str) -> bytes | None:
        """Do what :meth:`content` does, but spare the read if an earlier one has succeeded."""
        last = self._last.get(path)
        return last if isinstance(last, bytes) else self.content(path)

    def hangs(self, path: str) -> bool:
        """Return whether the disk does not answer, so that the file may have another content than was read."""
        return self.threads is not None and self.threads.hangs(path)

    def read_ahead(self, paths: Iterable[str]) -> None:
        """Read the files of a configuration before their first use. This waits for the disk, so call it in a thread."""
        for path in paths:
            # A pipe gives its content only once.
            if os.path.isfile(path):  # noqa: PTH113 - Path raises for some errors
                self.content(path)

    def forget(self, paths: Iterable[str]) -> None:
        """Drop the contents of files that are no longer needed."""
        for path in paths:
            self._last.pop(path, None)


def _outcome_of(path: str, *, may_wait: bool) -> _Outcome:
    chunks: list[bytes] = []
    try:
        descriptor = os.open(path, os.O_RDONLY if may_wait else os.O_RDONLY | os.O_NONBLOCK)
        try:
            with suppress(BlockingIOError):
                size = 0
                while size < BYTES_MAX and (chunk := os.read(descriptor, _CHUNK_BYTES)):
                    chunks.append(chunk)
                    size += len(chunk)
        finally:
            os.close(descriptor)
    except OSError as error:
        return error.errno or errno.EIO, error.strerror or type(error).__name__
    except ValueError:
        return errno.EINVAL, "no file can have this name"
    return b"".join(chunks)


NAMED_FILES: Final = NamedFiles()
"""The files of this process."""
