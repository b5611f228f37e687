"""Keeps the extent of a history in its database."""

import json
import sqlite3
from copy import replace

from msgspec.structs import astuple

from amfast.history.extent import Extent
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.schema import checksum
from amfast.model.coverage import Gap


def read_extent(reader: Reader) -> Extent:
    """Return the extent of a database. Raises what the reader raises."""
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
    connection.execute("INSERT OR REPLACE INTO extent VALUES (1, ?, ?)", (text, checksum([text])))


def forget_before(reader: Reader, since_ns: int) -> None:
    """Note that entries before a time are removed."""
    store_extent(reader.connection, read_extent(reader).without_before(since_ns))


def note_unlabelled(reader: Reader) -> None:
    """Note that the labels of firing alerts are removed. A later write notes when the last of them has ended."""
    store_extent(reader.connection, replace(read_extent(reader), unlabelled_until_ns=LAST_NS))
