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
    tags = {str(number): group_tag(its_id, receiver) for number, its_id, receiver in groups}
    rows = connection.execute(_ALERTS)
    number = _ALERTS_BEFORE
    while some := rows.fetchmany(_ALERTS_A_ROW):
        row = AlertsBlock(number)
        lines = [
            details.encode("utf-8", "replace")
            + (b"".join([tags.get(one, b"") for one in members.split(",")]) if members else b"")
            for _, _, details, members in some
        ]
        hashes, since = number_bytes([one[0] for one in some]), number_bytes([one[1] or 0 for one in some])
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
        states = [*mentioned[1]] if mentioned is not None and mentioned[0] == number else []
        if block is None or block.size >= FULL_BYTES or number != block.last + 1:
            if block is not None:
                connection.execute(STORE_ENTRIES, block.values())
            block = EntryBlock(number)
        if kind in CHANGES:
            columns = [[one[place] for one in states] for place in (1, 2)]
        else:
            columns = [[alert for _, alert, state in states if state == one] for one in (1, 0)]
        block.add(at_ns, kind, groups.get(group, ""), details, *map(number_bytes, columns))
    if block is not None:
        connection.execute(STORE_ENTRIES, block.values())
