"""Keeps the extent of a history in its database, in a table that earlier versions of amfast ignore."""

from __future__ import annotations

import json
import sqlite3
from copy import replace
from typing import Final

from msgspec.structs import astuple

from amfast.history.extent import Extent, Progress
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import fields_of
from amfast.history.schema import EXTENT_TABLE, checksum
from amfast.model.coverage import Gap
from amfast.model.timestamp import parse_rfc3339

_TURNS: Final = (b"\tstarted\t", b"\tstopped\t", b"\tdamaged\t")
_END_UNKNOWN: Final = "an earlier version has not noted how long it ran"


def read_extent(reader: Reader) -> Extent:
    """Return the extent of a database. Raises what the reader raises."""
    if not _has_table(reader.connection):
        return _of_entries(reader)
    reader.current = None
    text, total = reader.connection.execute("SELECT said, checksum FROM extent").fetchone() or (None, 0)
    if not isinstance(text, bytes) or total != checksum([text]):
        raise ValueError("the row of the extent is damaged")
    since_ns, until_ns, gaps, *rest = json.loads(text)
    extent = Extent(since_ns, until_ns, tuple(sorted(Gap(*gap) for gap in gaps)), *rest)
    return replace(extent, departures=dict(extent.departures))


def store_extent(connection: sqlite3.Connection, extent: Extent) -> None:
    """Store the extent within the open transaction."""
    *fields, departures = astuple(extent)
    text = json.dumps([*fields, list(departures.items())], default=astuple).encode()
    connection.execute(EXTENT_TABLE)
    connection.execute("INSERT OR REPLACE INTO extent VALUES (1, ?, ?)", (text, checksum([text])))


def forget_before(reader: Reader, since_ns: int) -> None:
    """Note that entries before a time are removed. This adds no table, for which a full disk has no room."""
    if _has_table(reader.connection):
        store_extent(reader.connection, read_extent(reader).without_before(since_ns))


def note_unlabelled(reader: Reader) -> None:
    """Note that the labels of firing alerts are removed. A later write notes when the last of them has ended."""
    if _has_table(reader.connection):
        store_extent(reader.connection, replace(read_extent(reader), unlabelled_until_ns=LAST_NS))


def _has_table(connection: sqlite3.Connection) -> bool:
    return connection.execute("SELECT 1 FROM sqlite_master WHERE name = 'extent'").fetchone() is not None


def _of_entries(reader: Reader) -> Extent:
    """Work out the extent of an earlier version's file from its starts and stops. The first versions have none."""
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
