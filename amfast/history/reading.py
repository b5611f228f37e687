"""Reads the rows of the database, and finds those that are damaged."""

import sqlite3
import threading
from array import array
from collections.abc import Container, Iterator
from typing import Any, Final, NamedTuple

from amfast.history.packing import numbers, unpack
from amfast.history.query import TooMuch
from amfast.history.rows import HistoryEntry, entries, lines
from amfast.history.schema import checksum

RowName = tuple[str, int]
"""A row is named by its table and its number."""
_BLOBS: Final = 3
"""In both tables, so many columns before the checksum are bytes, and all others are numbers."""
_ANY_NUMBER: Final = (1 << 63) - 1
_LAST_LABELLED: Final = """
SELECT number FROM alerts WHERE number < (
  SELECT ifnull(min(number), :any_number) FROM entries WHERE number > (
    SELECT ifnull(max(number), 0) FROM entries WHERE since <= :at_ns
  )
) ORDER BY number DESC LIMIT 1
"""
"""This selects the last row of alerts that begins before the rows of entries that are all later than a time."""


def verified(row: tuple[Any, ...] | None) -> tuple[Any, ...]:
    """Return the values of a whole row without its checksum. Raises ValueError if the row is damaged."""
    if row is None:
        raise ValueError("a row is missing")
    values = row[:-1]
    if [type(column) for column in values] != [int] * (len(values) - _BLOBS) + [bytes] * _BLOBS:
        raise ValueError("a row is damaged: its columns have other types")
    if row[-1] != checksum(values):
        raise ValueError("a row is damaged: its checksum is wrong")
    return values


class EntriesRow(NamedTuple):
    """A row of entries. All methods raise ValueError if it is damaged."""

    number: int
    last: int
    since_ns: int
    until_ns: int
    changes: bytes
    about: bytes
    packed: bytes

    def mentions(self, alerts: Container[int]) -> bool:
        """Return whether an entry may concern one of the alerts, which is quicker to find than the entries."""
        return any(
            any(map(alerts.__contains__, numbers(unpack(column)))) for column in (self.changes, self.about)
        )

    def text(self) -> bytes:
        return unpack(self.packed)

    def entries(self, text: bytes | None = None) -> list[HistoryEntry]:
        try:
            return entries(self.number, self.changes, self.about, text or self.text())
        except StopIteration, IndexError:
            raise ValueError("a row is damaged: its columns do not fit each other") from None


class AlertsRow(NamedTuple):
    """A row of labels and annotations. All methods raise ValueError if it is damaged."""

    number: int
    last: int
    packed_hashes: bytes
    packed_since: bytes
    packed: bytes

    def hashes(self) -> array[int]:
        return numbers(self.packed_hashes)

    def text(self) -> bytes:
        return unpack(self.packed)

    def alerts(self, text: bytes | None = None) -> Iterator[tuple[int, bytes]]:
        """Yield the hash and the line of each alert."""
        return zip(self.hashes(), lines(text or self.text()), strict=True)


class Reader:
    """Reads verified rows. Its methods raise ValueError for a damaged one, and the errors of sqlite3."""

    def __init__(self, connection: sqlite3.Connection, given_up: threading.Event | None = None) -> None:
        self._given_up = given_up
        self.connection = connection
        self._execute = connection.execute
        self.current: RowName | None = None
        """This row was read last. If the caller cannot parse what it got, this is the row to blame."""

    def stop_if_given_up(self) -> None:
        """Raise TooMuch if nobody waits for the result any more. Reading a row does this, too."""
        if self._given_up is not None and self._given_up.is_set():
            raise TooMuch

    def entries_row(self, number: int) -> EntriesRow:
        self.stop_if_given_up()
        self.current = "entries", number
        row = self._execute("SELECT * FROM entries WHERE number = ?", (number,)).fetchone()
        return EntriesRow(*verified(row))

    def alerts_row(self, number: int) -> AlertsRow:
        self.current = "alerts", number
        row = self._execute("SELECT * FROM alerts WHERE number = ?", (number,)).fetchone()
        return AlertsRow(*verified(row))

    def between(self, since_ns: int, until_ns: int) -> Iterator[EntriesRow]:
        """Yield the rows that may have entries from one time up to another, by their latest entry, the newest first."""
        for _, number in self.overlapping(since_ns, until_ns):
            yield self.entries_row(number)

    def overlapping(self, since_ns: int, until_ns: int) -> list[tuple[int, int]]:
        """Return the time of the latest entry and the number of each row that :meth:`between` yields."""
        overlapping = []
        for number, first_ns, last_ns in self._execute("SELECT number, since, until FROM entries").fetchall():
            if not (isinstance(first_ns, int) and isinstance(last_ns, int) and 0 < first_ns <= last_ns):
                self.entries_row(number)  # Damage to the times must not hide the row.
            if last_ns >= since_ns and first_ns <= until_ns:
                overlapping.append((last_ns, number))
        return sorted(overlapping, reverse=True)

    def entries_rows(self) -> Iterator[EntriesRow]:
        """Yield all rows of entries, in the order in which they were written."""
        for row in self._execute("SELECT * FROM entries ORDER BY number"):
            self.stop_if_given_up()
            self.current = "entries", row[0]
            yield EntriesRow(*verified(row))

    def rows_with_changes(self, since_ns: int, last: int) -> Iterator[EntriesRow]:
        """Yield the rows in which alerts may have begun or ended since a time, up to the entry ``last``."""
        statement = "SELECT number FROM entries WHERE until >= ? AND number <= ? AND length(changes)"
        for (number,) in self._execute(statement, (since_ns, last)).fetchall():
            yield self.entries_row(number)

    def last_labelled_by(self, at_ns: int) -> int:
        """Return the last entry of the last row of alerts that may have one that began by a time; else 0."""
        row = self._execute(_LAST_LABELLED, {"at_ns": at_ns, "any_number": _ANY_NUMBER}).fetchone()
        return 0 if row is None else self.alerts_row(row[0]).last

    def alerts_rows(self, last: int = _ANY_NUMBER, *, oldest_first: bool = False) -> Iterator[AlertsRow]:
        """Yield the rows of alerts up to the entry ``last``, by default the newest first."""
        statement = "SELECT * FROM alerts WHERE number <= ? ORDER BY number"
        for row in self._execute(statement if oldest_first else f"{statement} DESC", (last,)):
            self.stop_if_given_up()
            self.current = "alerts", row[0]
            yield AlertsRow(*verified(row))

    def entry(self, number: int) -> HistoryEntry | None:
        """Return the entry with a number, if it is still there."""
        row = self._execute("SELECT max(number) FROM entries WHERE number <= ?", (number,)).fetchone()[0]
        row_entries = [] if row is None else self.entries_row(row).entries()
        return next((entry for entry in row_entries if entry.number == number), None)
