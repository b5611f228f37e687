"""Migrates a database of version 1, which had a row for each entry, alert and mention."""

from __future__ import annotations

import sqlite3
from collections.abc import Iterator
from itertools import groupby
from operator import itemgetter
from typing import Final

from amfast.history.packing import number_bytes
from amfast.history.rows import FULL_BYTES, AlertsBlock, EntryBlock, group_tag
from amfast.history.schema import STORE_ALERTS, STORE_ENTRIES
from amfast.model.entry_kinds import CHANGES

_ALERTS: Final = """
SELECT hash, since, said, (SELECT group_concat(grp) FROM member WHERE alert = hash) FROM alert ORDER BY rowid
"""
_EVENTS: Final = "SELECT number, at, kind, grp, said FROM event ORDER BY number"
_ABOUT: Final = "SELECT event, alert, state FROM about ORDER BY event, alert"
_ALERTS_BEFORE: Final = -1_000_000_000
"""Alerts are kept as if they had begun to fire before all entries."""
_ALERTS_A_ROW: Final = 100


def move_from_version_1(connection: sqlite3.Connection) -> None:
    """Move everything within the open transaction. If the process is killed, the file is as it was."""
    _move_alerts(connection)
    _move_entries(connection)
    for table in ("event", "about", "alert", "member", "grp"):
        connection.execute(f"DROP TABLE {table}")


def _move_alerts(connection: sqlite3.Connection) -> None:
    groups = connection.execute("SELECT number, id, receiver FROM grp")
    tags = {str(number): group_tag(group_id, receiver) for number, group_id, receiver in groups}
    rows = connection.execute(_ALERTS)
    number = _ALERTS_BEFORE
    while batch := rows.fetchmany(_ALERTS_A_ROW):
        row = AlertsBlock(number)
        lines = []
        for _, _, details, group_numbers in batch:
            line = details.encode("utf-8", "replace")
            if group_numbers:
                line += b"".join([tags.get(group, b"") for group in group_numbers.split(",")])
            lines.append(line)
        hashes = number_bytes([alert[0] for alert in batch])
        since = number_bytes([alert[1] or 0 for alert in batch])
        row.add(number, hashes, since, b"\n".join(lines) + b"\n")
        connection.execute(STORE_ALERTS, row.values())
        number += 1


def _move_entries(connection: sqlite3.Connection) -> None:
    groups = dict(connection.execute("SELECT number, said FROM grp"))
    about = groupby(connection.execute(_ABOUT), itemgetter(0))
    mentioned: tuple[int, Iterator[tuple[int, int, int]]] | None = next(about, None)
    block: EntryBlock | None = None
    for number, at_ns, kind, group, details in connection.execute(_EVENTS):
        while mentioned is not None and mentioned[0] < number:
            mentioned = next(about, None)
        states = []
        if mentioned is not None and mentioned[0] == number:
            states = list(mentioned[1])
        if block is None or block.size >= FULL_BYTES or number != block.last + 1:
            if block is not None:
                connection.execute(STORE_ENTRIES, block.values())
            block = EntryBlock(number)
        if kind in CHANGES:
            columns = [[mention[column] for mention in states] for column in (1, 2)]
        else:
            columns = [[alert for _, alert, state in states if state == is_firing] for is_firing in (1, 0)]
        block.add(at_ns, kind, groups.get(group, ""), details, *map(number_bytes, columns))
    if block is not None:
        connection.execute(STORE_ENTRIES, block.values())
