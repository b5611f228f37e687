"""Finds the rows of a damaged database that are still whole."""

import contextlib
import sqlite3
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from amfast.history.conversion import OLD_VERSIONS, ConvertingReader
from amfast.history.reading import AlertsRow, EntriesRow, Reader, RowName
from amfast.history.schema import APPLICATION, VERSION

_UNREADABLE: Final = (sqlite3.Error, ValueError, MemoryError)


class Salvage:
    """Reads a file that was set aside. ``blamed`` is a row that could not be parsed, whatever its checksum says."""

    def __init__(self, path: Path, blamed: RowName | None) -> None:
        self._path = path
        self._blamed = blamed
        self.is_ours = False
        """Whether the file has turned out to be a history that this version can read."""
        self.kept = 0
        """This many rows were whole."""
        self.gap: tuple[int, int | None] | None = None
        """Entries are missing between these times. None stands for the end of the file."""

    def rows(self) -> Iterator[EntriesRow | AlertsRow]:
        """Yield the rows that are whole, the alerts first."""
        with (
            contextlib.suppress(*_UNREADABLE),
            contextlib.closing(
                sqlite3.connect(f"{self._path.absolute().as_uri()}?immutable=1", uri=True)
            ) as connection,
        ):
            application, version = (
                connection.execute(f"PRAGMA {name}").fetchone()[0]
                for name in ("application_id", "user_version")
            )
            self.is_ours = application == APPLICATION and version in (OLD_VERSIONS[-1], VERSION)
            if self.is_ours:
                reader = Reader(connection) if version == VERSION else ConvertingReader(connection)
                yield from self._alerts(reader)
                yield from self._entries(reader)

    def _alerts(self, reader: Reader) -> Iterator[AlertsRow]:
        for number in _numbers(reader.connection, "alerts")[0]:
            with contextlib.suppress(*_UNREADABLE):
                row = reader.alerts_row(number)
                if list(row.alerts()) and self._blamed != ("alerts", number):
                    self.kept += 1
                    yield row

    def _entries(self, reader: Reader) -> Iterator[EntriesRow]:
        row_numbers, is_complete = _numbers(reader.connection, "entries")
        before: EntriesRow | None = None
        is_missing = False
        for number in row_numbers:
            try:
                row = reader.entries_row(number)
                is_whole = bool(row.entries()) and self._blamed != ("entries", number)
            except _UNREADABLE:
                is_whole = False
            if not is_whole:
                is_missing = True
                continue
            follows_hole = not is_complete and before is not None and before.last + 1 < number
            if is_missing or follows_hole:
                self._widen(before, row.since_ns)
            before = row
            is_missing = False
            self.kept += 1
            yield row
        if is_missing:
            self._widen(before, None)
        elif not is_complete and self.gap is None:
            self._widen(None, None)

    def _widen(self, before: EntriesRow | None, until_ns: int | None) -> None:
        since_ns = 0 if before is None else before.until_ns
        if self.gap is not None:
            since_ns = self.gap[0]
        self.gap = since_ns, until_ns


def _numbers(connection: sqlite3.Connection, table: str) -> tuple[list[int], bool]:
    """Return the numbers of a table's rows, and whether these are all.

    A damaged page ends a scan, so the table is scanned from both of its ends.
    """
    row_numbers: set[int] = set()
    is_complete = True
    for order in ("ASC", "DESC"):
        try:
            for (number,) in connection.execute(f"SELECT number FROM {table} ORDER BY number {order}"):  # noqa: S608
                row_numbers.add(number)
        except _UNREADABLE:
            is_complete = False
    return sorted(row_numbers), is_complete
