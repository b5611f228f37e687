"""Lets the event loop wait a moment for a thread that usually needs microseconds, but may hang.

The log and the small files of the configuration are used deep in code that cannot await. While disk and pipe work, that
code gets what it would get without a thread. When they hang or crawl, it goes on without them.
"""

from _thread import LockType
from collections.abc import Callable
from typing import Final

WAIT_MAX_S: Final = 0.1
SHARE: Final = 0.1
"""In the long run, the waits take at most this share of the time."""


class Patience:
    """The time that may still be spent on waiting. ``monotonic_s`` is the machine's clock, by which threads run."""

    def __init__(self, monotonic_s: Callable[[], float]) -> None:
        self._monotonic_s = monotonic_s
        self._left_s = WAIT_MAX_S
        self._counted_until_s = monotonic_s()

    def wait(self, done: LockType) -> bool:
        """Wait for the release of a lock, and return whether that came in time."""
        began_s = self._monotonic_s()
        allowed_s = min(self._left_s + (began_s - self._counted_until_s) * SHARE, WAIT_MAX_S)
        is_done = done.acquire(timeout=allowed_s)
        self._counted_until_s = self._monotonic_s()
        self._left_s = max(allowed_s - (self._counted_until_s - began_s), 0.0)
        return is_done
