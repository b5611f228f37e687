"""The interface through which a state has its changes on disk before it confirms them."""

from typing import Protocol


class Persistence(Protocol):
    """Takes the delimited records of a state as they are stored."""

    def add(self, record: bytes) -> None:
        """Queue a record for the disk. The call never blocks."""
        ...

    @property
    def is_write_pending(self) -> bool:
        """Whether :meth:`wait_written` would have to wait."""
        ...

    async def wait_written(self) -> None:
        """Return when all records queued so far are on disk or given up."""
        ...

    def hurry(self) -> None:
        """Write the queued records at once, instead of waiting for others that could share the write."""
        ...


class NoPersistence:
    """Keeps nothing, for a state that lives in memory only."""

    def add(self, record: bytes) -> None:
        """Ignore the record."""

    @property
    def is_write_pending(self) -> bool:
        """Nothing is ever written."""
        return False

    async def wait_written(self) -> None:
        """Return at once."""

    def hurry(self) -> None:
        """Do nothing."""
