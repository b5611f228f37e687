"""Converts the file of an earlier release when it is opened, so that all other modules know one form.

=======  ==========  ==================================================================================================
version  written by  what differs from the next one
=======  ==========  ==================================================================================================
2        0.2.0       Rows have no checksums.
3        to 0.7.0    Rows may be packed with zlib, the extent may be missing, and ``_Entries`` rewrites some entries.
=======  ==========  ==================================================================================================

Only the rows that differ are written, in place, so a conversion needs no more room than any other write. The version
changes last. After a kill the file is therefore a whole one of version 3, and the next opening finishes the work.
"""

import json
import sqlite3
import zlib
from collections.abc import Callable
from contextlib import suppress
from copy import replace
from functools import lru_cache
from typing import Any, Final

from amfast.history.extent import Extent, Progress
from amfast.history.extent_table import store_extent
from amfast.history.packing import pack, unpack
from amfast.history.reading import AlertsRow, EntriesRow, Reader, verified
from amfast.history.rows import HistoryEntry, details_from, fields_of, lines, parse_details
from amfast.history.schema import EXTENT_TABLE, STORE_ALERTS, STORE_ENTRIES, VERSION, checksum, with_checksum
from amfast.model.json_text import encode
from amfast.model.members import NONSENSE
from amfast.model.outcome_words import WAITED_FOR_PERMIT
from amfast.model.timestamp import parse_rfc3339

OLD_VERSIONS: Final = (2, 3)
_ZLIB_MARK: Final = b"\x78"
_REWRITTEN_TABLE: Final = "CREATE TABLE IF NOT EXISTS rewritten (checksum INTEGER)"
"""This has the rows of entries that are done. A second pass would withhold the errors that the first found safe."""
_WITHHELD: Final = (
    "the reason is not shown, as an earlier version may have quoted a secret in it; see the log"
)
_WAITS: Final = (
    ": the node waited for its peers, and none of them notified",
    ": the node no longer knows why it waited",
)
_TURNS: Final = (b"\tstarted\t", b"\tstopped\t", b"\tdamaged\t")
_END_UNKNOWN: Final = "an earlier version has not noted how long it ran"


def convert(
    connection: sqlite3.Connection,
    version: int,
    on_stored: Callable[[int], None],
    on_read: Callable[[], None],
) -> None:
    """Convert a file within the open transaction. Raises what a reader raises.

    ``on_stored`` gets the size of each row that was written, and may commit. ``on_read`` is called for every row.
    """
    execute = connection.execute
    if version == OLD_VERSIONS[0]:
        for table in ("entries", "alerts"):
            execute(f"ALTER TABLE {table} ADD COLUMN checksum INTEGER")
        execute("PRAGMA user_version = 3")
        execute("COMMIT")  # A damaged file is then salvaged as one of version 3.
        execute("BEGIN")
    reader = ConvertingReader(connection)
    for number, stored in execute("SELECT number, checksum FROM alerts ORDER BY number").fetchall():
        on_read()
        if (alerts := with_checksum(*reader.alerts_row(number)))[-1] != stored:
            execute(STORE_ALERTS, alerts)
            on_stored(_size(alerts))
    for number, stored in execute("SELECT number, checksum FROM entries ORDER BY number").fetchall():
        on_read()
        if (entries := with_checksum(*reader.entries_row(number)))[-1] != stored:
            execute(STORE_ENTRIES, entries)
            execute(_REWRITTEN_TABLE)
            execute("INSERT INTO rewritten VALUES (?)", entries[-1:])
            on_stored(_size(entries))
    if not execute("SELECT 1 FROM sqlite_master WHERE name = 'extent'").fetchall():
        execute(EXTENT_TABLE)
        store_extent(connection, _extent_of_entries(Reader(connection)))
    execute("DROP TABLE IF EXISTS rewritten")
    execute(f"PRAGMA user_version = {VERSION}")


class ConvertingReader(Reader):
    """Gives single rows of version 3 in today's form. Read all alerts first, and then the entries in their order."""

    def __init__(self, connection: sqlite3.Connection) -> None:
        super().__init__(connection)
        self._entries = _Entries()
        self._done: set[int] = set()
        with suppress(sqlite3.DatabaseError):  # The table exists only after a conversion was interrupted.
            self._done = {total for (total,) in self._execute("SELECT checksum FROM rewritten")}

    def alerts_row(self, number: int) -> AlertsRow:
        row = AlertsRow(*self._values("alerts", number, packed=1))
        for line in lines(row.text()):
            self._entries.routed.update(line.split(b"\t")[1:])
        return row

    def entries_row(self, number: int) -> EntriesRow:
        row = EntriesRow(*self._values("entries", number, packed=3))
        try:
            converted = self._entries.converted(row)
        except NONSENSE as error:
            raise ValueError(f"a row is damaged: {type(error).__name__} in its entries") from None
        return row if self._done and checksum(row) in self._done else converted

    def _values(self, table: str, number: int, packed: int) -> list[Any]:
        """Return the verified values of a row, whose last ``packed`` columns may have zlib."""
        row = self._execute(f"SELECT * FROM {table} WHERE number = ?", (number,)).fetchone()  # noqa: S608
        has_checksum = row is None or row[-1] is not None
        try:
            values = list(verified(row if has_checksum else (*row[:-1], checksum(row[:-1]))))
            values[-packed:] = [
                pack(zlib.decompress(column)) if column.startswith(_ZLIB_MARK) else column
                for column in values[-packed:]
            ]
        except (zlib.error, TypeError) as error:
            raise ValueError(f"a row is damaged: {error}") from None
        if not has_checksum and (b"\0" in (text := unpack(values[-1])) or not text.endswith(b"\n")):
            raise ValueError("a row is damaged: its text is not JSON")
        return values


class _Entries:
    """Rewrites the entries that have another form today.

    - The error of a reload may quote a secret, unless the entry says that it is safe, as those since 0.4.0 do.
    - 0.4.0 had three words for an alert that was lost while it waited.
    - Up to 0.6.0, a failed attempt and a notification from the log do not say whose fallback their receiver was.
    """

    def __init__(self) -> None:
        self.routed: set[bytes] = set()
        """The groups in which alerts have begun, each with its own receiver."""
        self._failing: dict[str, str] = {}
        """By the id of a group, its own receiver if that has failed under the configuration of the moment."""

    def converted(self, row: EntriesRow) -> EntriesRow:
        text = row.text()
        if not (self._failing or b"\tfailed\t" in text or b"\treloaded\t" in text):
            return row
        row_lines = lines(text)
        is_changed = False
        for index, entry in enumerate(row.entries(text)):
            if (details := self._details(entry)) != entry.details:
                head = row_lines[index].removesuffix(entry.details.encode())
                row_lines[index] = head + details.encode("utf-8", "replace")
                is_changed = True
        return row._replace(packed=pack(b"\n".join(row_lines) + b"\n")) if is_changed else row

    def _details(self, entry: HistoryEntry) -> str:
        details = entry.details
        if entry.kind in ("started", "reloaded"):
            self._failing.clear()
        if entry.kind == "reloaded" and "error" in (fields := parse_details(details)):
            is_safe = fields.pop("errorIsSafe", False)
            return details_from(fields if is_safe else fields | {"error": _WITHHELD})
        if entry.kind == "failed":
            for wait in _WAITS:
                details = details.replace(f'{wait}"', f': {WAITED_FOR_PERMIT}"', 1)
        if entry.kind == "failed" or (entry.kind == "notified" and self._failing):
            return details + self._role(entry)
        return details

    def _role(self, entry: HistoryEntry) -> str:
        """Return the details that an entry lacks. A fallback's entries have the group of the receiver that failed."""
        group_id, receiver, tag = _group_in(entry.group)
        if tag in self.routed:
            if entry.kind == "failed":
                self._failing[group_id] = receiver
            return ""
        owner = self._failing.get(group_id)
        has_no_reason = entry.kind == "failed" or '"fromLog":' in entry.details
        if owner and has_no_reason and '"fallbackFor":' not in entry.details:
            return details_from({"fallbackFor": owner})
        return ""


@lru_cache(1024)
def _group_in(text: str) -> tuple[str, str, bytes]:
    """Return the id and the receiver of a group, and how the line of an alert names the two."""
    group = json.loads(text)
    receiver = group["receiver"]["name"]
    return group["id"], receiver, f"{group['id']} {encode(receiver)}".encode("utf-8", "replace")


def _size(values: tuple[int | bytes, ...]) -> int:
    return sum(len(value) for value in values if isinstance(value, bytes))


def _extent_of_entries(reader: Reader) -> Extent:
    """Work out the extent of a file from its starts and stops. That of 0.2.0 has none, and so covers no time."""
    extent = Extent()
    since_ns = None
    until_ns = 0
    for index, row in enumerate(reader.entries_rows()):
        text = row.text()
        if index == 0 and row.number > 1:  # The start has been pruned.
            since_ns = row.until_ns
        has_turn = any(turn in text for turn in _TURNS)
        entries = row.entries(text) if has_turn else []
        for entry in entries:
            if entry.kind == "started":
                extent = _with_run(extent, since_ns, until_ns)
                since_ns = entry.at_ns
            elif entry.kind == "stopped" and since_ns is not None:
                extent = extent.after(Progress(since_ns, entry.at_ns, is_last=True))
                since_ns = None
            elif entry.kind == "damaged" and (missing := fields_of(entry)["missing"]):
                extent = extent.without_before(parse_rfc3339(missing["to"]).ns)
                since_ns = entry.at_ns
            until_ns = max(until_ns, entry.at_ns)
        until_ns = max(until_ns, row.until_ns)
    return _with_run(extent, since_ns, until_ns)


def _with_run(extent: Extent, since_ns: int | None, until_ns: int) -> Extent:
    """Add the time of a process that has recorded no stop, if there is one."""
    if since_ns is None:
        return extent
    return replace(extent.after(Progress(since_ns, until_ns)), end_reason=_END_UNKNOWN)
