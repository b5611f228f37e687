"""Stored entries of the notification log, and the filter for records that are stored already."""

from collections.abc import Callable
from typing import Self, final

from amfast._ext.codec.pb import EntryFields
from amfast._ext.containers.large import LargeDict

@final
class LogRecord:
    """An entry of the notification log with its bytes."""

    @property
    def entry(self) -> EntryFields: ...
    @property
    def record(self) -> bytes:
        """The entry as files and peers get it, delimited; empty if they could not read it."""
    @property
    def hashes(self) -> int:
        """How many alerts the entry lists."""
    notified_ns: int
    """When this node last notified without delay, so that a peer's entry of the same moment is a collision."""

    def __new__(cls, entry: EntryFields, notified_ns: int = 0, record: bytes | None = None) -> Self:
        """Without a ``record`` the entry is encoded."""

def without_known(
    data: bytes,
    known: LargeDict[tuple[bytes, str, str, int], LogRecord],
    is_refused: Callable[[bytes, str], bool] | None = None,
) -> bytes:
    """The delimited records in ``data``, except those that ``known`` has with the same bytes.

    Of several records, those with new keys are left out too if ``is_refused`` says so of their group and receiver.
    """
