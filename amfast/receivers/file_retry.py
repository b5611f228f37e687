"""Retries attempts that fail while a key, a token or a certificate is being replaced.

For a moment such a file may be empty, missing or out of date. An attempt that fails then is retried within the flush,
and does not have to wait for the next interval.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from amfast.model.notification import Integration, Notification, NotifyError

_Stamp = tuple[int, int, int] | None
"""The modification time, size and inode of a file, or None if it is missing."""


class FileRetry:
    """Wraps an integration whose configuration names files."""

    def __init__(self, integration: Integration, files: Sequence[str]) -> None:
        self._integration = integration
        self._files = files
        self.kind = integration.kind
        self.index = integration.index

    @property
    def send_resolved(self) -> bool:
        return self._integration.send_resolved

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        before = [stamp_of(file) for file in self._files]
        try:
            await self._integration.notify(notification)
        except NotifyError as error:
            file_problem = self._file_in_flux(before)
            if file_problem is None or (error.retry and not error.after_s):
                raise
            transient = error.reworded(f"{error} ({file_problem})")
            transient.retry = True
            transient.after_s = 0.0
            raise transient from None

    def _file_in_flux(self, before: Sequence[_Stamp]) -> str | None:
        """Describe a file that seems to be in the middle of being replaced, or return None."""
        for file, stamp in zip(self._files, before, strict=True):
            now = stamp_of(file)
            if now != stamp:
                return f"{file} has changed meanwhile"
            if now is None:
                return f"{file} is not there"
            if now[1] == 0:
                return f"{file} is empty"
        return None


def stamp_of(file: str) -> _Stamp:
    """Return a value that changes when the file does."""
    try:
        stat = os.stat(file)  # noqa: PTH116 - pathlib is too slow for every attempt
    except OSError:
        return None
    return stat.st_mtime_ns, stat.st_size, stat.st_ino
