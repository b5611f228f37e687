"""Retries attempts that fail while a key, a token or a certificate is being replaced.

For a moment such a file may be empty, missing or out of date. An attempt that fails then is retried within the flush,
and does not have to wait for the next interval.
"""

from collections.abc import Sequence

from amfast.model.notification import Integration, Notification, NotifyError
from amfast.runtime.named_files import NAMED_FILES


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

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(notification)

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        await NAMED_FILES.renew(self._files)
        before = [NAMED_FILES.last_content(file) for file in self._files]
        try:
            await self._integration.notify(notification)
        except NotifyError as error:
            if error.retry and not error.after_s:
                raise
            await NAMED_FILES.renew(self._files)
            if (file_problem := self._file_in_flux(before, error)) is None:
                raise
            transient = error.reworded(f"{error} ({file_problem})")
            transient.retry = True
            transient.after_s = 0.0
            raise transient from None

    def _file_in_flux(self, before: Sequence[bytes | None], error: NotifyError) -> str | None:
        """Describe a file that seems to be in the middle of being replaced, or return None."""
        for file, content in zip(self._files, before, strict=True):
            now = NAMED_FILES.content(file)
            if now != content:
                return f"{file} has changed meanwhile"
            if NAMED_FILES.hangs(file) and not error.retry:  # A guess must not shorten a service's pause.
                return f"{file} could not be read in time, and may have changed"
            if now is None:
                return f"{file} is not there"
            if not now:
                return f"{file} is empty"
        return None
