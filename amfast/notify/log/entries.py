"""Reads an entry of the notification log where there may be none, as before a group's first notification."""

from __future__ import annotations

from amfast._ext.codec.pb import EntryFields


def firing_in(entry: EntryFields | None) -> tuple[int, ...]:
    """The hashes of the alerts that an entry has as firing."""
    return () if entry is None else entry.firing


def resolved_in(entry: EntryFields | None) -> tuple[int, ...]:
    """The hashes of the alerts that an entry has as resolved."""
    return () if entry is None else entry.resolved
