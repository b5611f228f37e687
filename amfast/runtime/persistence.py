"""The interface through which a state has its changes on disk before it confirms them."""

from __future__ import annotations

from collections.abc import Awaitable
from typing import Protocol


class Persistence(Protocol):
    """Takes the delimited records of a state as they are stored."""

    def add(self, record: bytes) -> None:
        """Queue a record for the disk. The call never blocks."""
        ...

    def pending_write(self) -> Awaitable[None] | None:
        """Return an awaitable that ends when all queued records are on disk or given up, or None if there are none."""
        ...

    def hurry(self) -> None:
        """Write the queued records at once, instead of waiting for others that could share the write."""
        ...


class NoPersistence:
    """Keeps nothing, for a state that lives in memory only."""

    def add(self, record: bytes) -> None:
        """Ignore the record."""

    def pending_write(self) -> None:
        """Return None, because there is never anything to wait for."""

    def hurry(self) -> None:
        """Do nothing."""
