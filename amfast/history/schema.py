"""The tables of the database. A row has many entries or alerts, as a row of its own would cost more than they do."""

from collections.abc import Sequence
from typing import Final
from zlib import crc32

APPLICATION: Final = 0x616D6673
"""These are the letters ``amfs``, which distinguish the file from other databases."""
VERSION: Final = 4
"""The version of the file. An earlier one is converted (``conversion.py``), and a later one is set aside."""

# The column ``said`` has the JSON details of entries and alerts. Its name is part of the file format.
TABLES: Final = (
    """
CREATE TABLE entries (         -- entries that follow each other
  number INTEGER PRIMARY KEY,  -- of the first
  last INTEGER NOT NULL,       -- of the last
  since INTEGER NOT NULL,      -- when the earliest of them happened, in ns since 1970
  until INTEGER NOT NULL,      -- and the latest
  changes BLOB NOT NULL,       -- packed numbers: alerts that began to fire or were resolved
  about BLOB NOT NULL,         -- packed numbers: alerts that the other entries concern
  said BLOB NOT NULL,          -- packed text: a line for each
  checksum INTEGER             -- of the other columns
)
""",
    """
CREATE TABLE alerts (          -- labels, annotations and groups of alerts that began to fire
  number INTEGER PRIMARY KEY,  -- of the first entry that lists them
  last INTEGER NOT NULL,       -- and the last
  hashes BLOB NOT NULL,        -- of their labels, as in the notification log
  since BLOB NOT NULL,         -- when each began, in ns since 1970
  said BLOB NOT NULL,          -- packed text: a line for each
  checksum INTEGER
)
""",
)
EXTENT_TABLE: Final = """
CREATE TABLE extent (          -- of which times the entries are all that happened
  number INTEGER PRIMARY KEY,  -- always 1
  said BLOB NOT NULL,          -- JSON
  checksum INTEGER
)
"""
STORE_ENTRIES: Final = "INSERT OR REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?)"
STORE_ALERTS: Final = "INSERT OR REPLACE INTO alerts VALUES (?, ?, ?, ?, ?, ?)"
OVER: Final = -(1 << 63)
"""An alert has this in ``since`` if the entry of its end is removed, while later entries still need its labels."""


def checksum(values: Sequence[int | bytes]) -> int:
    """Return the checksum of a row's values. SQLite notices damage only where it hits the structure of its pages."""
    total = 0
    for value in values:
        total = crc32(value if isinstance(value, bytes) else b"%d," % value, total)
    return total


def with_checksum(*values: int | bytes) -> tuple[int | bytes, ...]:
    """Return the values of a row as they are stored."""
    return *values, checksum(values)
