"""Forgets the oldest of the history. What that costs depends on how much goes, not on how much stays."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterable
from typing import Final

from amfast.history.packing import number_bytes, numbers, pack, unpack
from amfast.history.rows import Entry, entries, lines
from amfast.history.schema import STORE_ALERTS

_SHARE: Final = 16
"""If there is no room, one part in so many goes at one time."""
_ALERTS_SHARE: Final = 4
"""What alerts say may take all but one part in so many, before it goes ahead of the entries about them."""
_ROWS_MAX: Final = 100
"""No more rows go at one time because they are old."""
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
        """Forget entries that are older than that. Gives the time that must become too old before more can go."""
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
        """Forget a part of what there is, to make room. Gives False if there is nothing."""
        sizes = [sum(size for _, size in self._rows(table)) for table in ("entries", "alerts")]
        is_mostly_alerts = sizes[1] > (_ALERTS_SHARE - 1) * sizes[0]
        return self._forget_share("alerts" if is_mostly_alerts else "entries")

    def forget_alerts(self, most: int) -> int:
        """Forget the oldest entries until the file has no more alerts than that, or the oldest alerts if all fire.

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
        """Forget the oldest rows of a table, and the entries of that time. Gives False if it has none."""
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
        """Give the number of the last entry of each row, and the size of the row."""
        text = f"SELECT last, {_SIZES[table]} FROM {table} ORDER BY number"  # noqa: S608 - the names above
        return self._ask(text).fetchall()

    def _forget(self, last: int) -> None:
        """Forget all entries up to this one, and what alerts say that have ended with them."""
        old = self._ask(
            "SELECT number, changes, about, said FROM entries WHERE number <= ?1 AND last <= ?1 ORDER BY number",
            (last,),
        ).fetchall()
        over: set[int] = set()
        for number, changes, about, said in old:
            _follow(over, entries(number, changes, about, unpack(said)))
        # Of an end people are told soon after, and then it is still to be shown who ended.
        following = self._ask(
            "SELECT changes, about FROM entries WHERE number > ? ORDER BY number LIMIT ?",
            (last, len(old) + 1),
        )
        for changes, about in following:
            over.difference_update(numbers(unpack(changes)), numbers(unpack(about)))
        # The entries go last. If the process is killed in between, they still say which alerts have ended.
        self._forget_alerts(last, over)
        self._delete_up_to("entries", last)

    def _forget_alerts(self, last: int, over: set[int]) -> None:
        """Forget what these alerts said up to an entry, and of the others what they said before they said it anew."""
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
        """Leave only the alerts at these places of a row."""
        row = self._ask("SELECT last, hashes, since, said FROM alerts WHERE number = ?", (number,)).fetchone()
        last, hashes, since, said = row[0], numbers(row[1]), numbers(row[2]), lines(unpack(row[3]))
        columns = (number_bytes([column[at] for at in places]) for column in (hashes, since))
        text = b"".join([said[at] + b"\n" for at in places])
        self._change(STORE_ALERTS, number, last, *columns, pack(text))

    def _delete_up_to(self, table: str, last: int) -> None:
        found = f"SELECT number FROM {table} WHERE number <= ?1 AND last <= ?1 ORDER BY number"  # noqa: S608
        for (number,) in self._ask(found, (last,)).fetchall():
            self._change(f"DELETE FROM {table} WHERE number = ?", number)  # noqa: S608 - the names above

    def _change(self, statement: str, *values: int | bytes) -> None:
        self._ask(statement, values)
        self._may_commit()


def _follow(over: set[int], found: Iterable[Entry]) -> None:
    """Change ``over`` to the alerts that have ended after these entries."""
    for entry in found:
        if entry.kind == "ended":
            over.update(entry.alerts)
        elif entry.kind == "fired":
            over.difference_update(entry.alerts)
        else:
            over.update(entry.others)
