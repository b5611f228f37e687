"""Removes the oldest part of the history, at a cost that depends on how much goes and not on how much stays."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterable
from typing import Final

from amfast.history.packing import number_bytes, numbers, pack, unpack
from amfast.history.rows import Entry, entries, lines
from amfast.history.schema import STORE_ALERTS

_SHARE: Final = 16
"""When there is no room, a sixteenth is removed at a time."""
_ALERTS_SHARE: Final = 4
"""Labels and annotations may fill three quarters of the file before they are removed ahead of their entries."""
_ROWS_MAX: Final = 100
"""One write removes at most this many rows because of their age."""
_SIZES: Final = {
    "entries": "length(changes) + length(about) + length(said)",
    "alerts": "length(hashes) + length(since) + length(said)",
}


class Pruner:
    """Works within an open transaction. It calls ``may_commit`` after each row, so that the journal can stay small."""

    def __init__(self, connection: sqlite3.Connection, may_commit: Callable[[], None]) -> None:
        self._ask = connection.execute
        self._may_commit = may_commit

    def forget_old(self, keep_from_ns: int) -> int:
        """Remove the entries before ``keep_from_ns``. Returns the time that has to expire before more can go."""
        last, left_ns = 0, keep_from_ns
        rows = self._ask("SELECT last, until FROM entries ORDER BY number LIMIT ?", (_ROWS_MAX,))
        for number, until_ns in rows:
            if until_ns >= keep_from_ns:
                left_ns = until_ns
                break
            last = number
        rows.close()
        if last:
            self._forget(last)
        return left_ns

    def forget_oldest(self) -> bool:
        """Remove the oldest part to make room. Returns False if there is nothing left."""
        sizes = [sum(size for _, size in self._rows(table)) for table in ("entries", "alerts")]
        is_mostly_alerts = sizes[1] > (_ALERTS_SHARE - 1) * sizes[0]
        return self._forget_share("alerts" if is_mostly_alerts else "entries")

    def forget_alerts(self, most: int) -> int:
        """Remove the oldest entries until at most ``most`` alerts are left, or the oldest alerts if all are firing.

        Returns how many alerts are left.
        """
        left = self._count()
        while left > most:
            before = left
            self._forget_share("entries")
            if (left := self._count()) == before:
                self._forget_share("alerts")
                left = self._count()
        return left

    def _count(self) -> int:
        """Count the alerts in the file."""
        return int(self._ask("SELECT ifnull(sum(length(hashes)), 0) / 8 FROM alerts").fetchone()[0])

    def _forget_share(self, table: str) -> bool:
        """Remove the oldest rows of a table, and the entries of that time. Returns False if the table is empty."""
        rows, gone = self._rows(table), 0
        total = sum(size for _, size in rows)
        for last, size in rows:
            gone += size
            if gone * _SHARE >= total:
                if table == "alerts":
                    self._delete_up_to("alerts", last)
                self._forget(last)
                return True
        return False

    def _rows(self, table: str) -> list[tuple[int, int]]:
        """Return the number of the last entry and the size of each row."""
        text = f"SELECT last, {_SIZES[table]} FROM {table} ORDER BY number"  # noqa: S608 - the names are constants
        return self._ask(text).fetchall()

    def _forget(self, last: int) -> None:
        """Remove all entries up to ``last``, and the labels of the alerts that were resolved in them."""
        old = self._ask(
            "SELECT number, changes, about, said FROM entries WHERE number <= ?1 AND last <= ?1 ORDER BY number",
            (last,),
        ).fetchall()
        over: set[int] = set()
        for number, changes, about, details in old:
            _follow(over, entries(number, changes, about, unpack(details)))
        # A resolved notification follows soon after the resolution, and its entry still needs the alert's labels.
        following = self._ask(
            "SELECT changes, about FROM entries WHERE number > ? ORDER BY number LIMIT ?",
            (last, len(old) + 1),
        )
        for changes, about in following:
            over.difference_update(numbers(unpack(changes)), numbers(unpack(about)))
        # The entries go last. If the process is killed in between, they still show which alerts are resolved.
        self._forget_alerts(last, over)
        self._delete_up_to("entries", last)

    def _forget_alerts(self, last: int, over: set[int]) -> None:
        """Up to entry ``last``, remove the labels of the alerts in ``over``, and outdated versions of all others."""
        gone = set(over)
        rows = self._ask(
            "SELECT number, hashes FROM alerts WHERE number <= ?1 AND last <= ?1 ORDER BY number DESC",
            (last,),
        ).fetchall()
        for number, packed in rows:
            hashes = numbers(packed)
            left = [at for at, alert in enumerate(hashes) if alert not in gone]
            gone.update(hashes)
            if not left:
                self._change("DELETE FROM alerts WHERE number = ?", number)
            elif len(left) < len(hashes):
                self._keep(number, left)

    def _keep(self, number: int, places: list[int]) -> None:
        """Keep only the alerts at these positions of a row."""
        row = self._ask("SELECT last, hashes, since, said FROM alerts WHERE number = ?", (number,)).fetchone()
        last, hashes, since, details = row[0], numbers(row[1]), numbers(row[2]), lines(unpack(row[3]))
        columns = (number_bytes([column[at] for at in places]) for column in (hashes, since))
        text = b"".join([details[at] + b"\n" for at in places])
        self._change(STORE_ALERTS, number, last, *columns, pack(text))

    def _delete_up_to(self, table: str, last: int) -> None:
        found = f"SELECT number FROM {table} WHERE number <= ?1 AND last <= ?1 ORDER BY number"  # noqa: S608
        for (number,) in self._ask(found, (last,)).fetchall():
            self._change(f"DELETE FROM {table} WHERE number = ?", number)  # noqa: S608 - the names are constants

    def _change(self, statement: str, *values: int | bytes) -> None:
        self._ask(statement, values)
        self._may_commit()


def _follow(over: set[int], found: Iterable[Entry]) -> None:
    """Update ``over`` to the alerts that are resolved after these entries."""
    for entry in found:
        if entry.kind == "ended":
            over.update(entry.alerts)
        elif entry.kind == "fired":
            over.difference_update(entry.alerts)
        else:
            over.update(entry.others)
