"""Removes the oldest part of the history, at a cost that depends on how much goes and not on how much stays."""

import sqlite3
from collections.abc import Callable
from itertools import takewhile
from typing import Final

from amfast.history.extent_table import forget_before, note_unlabelled
from amfast.history.last_process import last_firings
from amfast.history.packing import number_bytes, numbers, pack, unpack
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import changes, lines
from amfast.history.schema import OVER, STORE_ALERTS, with_checksum
from amfast.model.entry_kinds import CHANGES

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

    def __init__(
        self, connection: sqlite3.Connection, reader: Reader, may_commit: Callable[[], None]
    ) -> None:
        self._reader = reader
        self._execute = connection.execute
        self._may_commit = may_commit
        self.unlabelled: set[int] = set()
        """The alerts whose labels were removed while they fired. The writer takes out those that end."""

    def forget_old(self, keep_from_ns: int) -> int:
        """Remove the entries before ``keep_from_ns``. Returns the time that has to expire before more can go."""
        last = 0
        oldest_ns = LAST_NS
        rows = self._execute("SELECT last, until FROM entries ORDER BY number LIMIT ?", (_ROWS_MAX,))
        for number, until_ns in rows:
            oldest_ns = until_ns
            if until_ns >= keep_from_ns:
                break
            last = number
        rows.close()
        if last:
            self._forget(last)
        return oldest_ns

    def forget_oldest(self) -> bool:
        """Remove the oldest part to make room. Returns False if there is nothing left."""
        sizes = [sum(size for _, size in self._rows(table)) for table in ("entries", "alerts")]
        is_mostly_alerts = sizes[1] > (_ALERTS_SHARE - 1) * sizes[0]
        if not is_mostly_alerts:
            return self._forget_share("entries")
        if self._forget_ended_alerts():
            return True
        return self._forget_share("alerts")

    def _forget_ended_alerts(self) -> bool:
        """Remove the oldest labels of alerts that had ended by then. Returns False if those are the minority.

        The others stay, as no query would find the later entries of an alert without its labels.
        """
        for sixteenths in (1, 2, 4, 8):
            last = self._end_of_share("alerts", sixteenths)
            over, until_ns = self._over_by(last)
            rows = self._execute(
                "SELECT hashes FROM alerts WHERE number <= :last AND last <= :last", {"last": last}
            ).fetchall()
            versions = [alert for (hashes,) in rows for alert in numbers(hashes)]
            if len(set(versions) - over) * 2 < len(versions):
                forget_before(self._reader, until_ns + 1)
                self._forget_alerts(last, over, set())
                self._forget(last)
                return True
        return False

    def _over_by(self, last: int) -> tuple[set[int], int]:
        """Return the alerts that have ended with the entries up to ``last``, and the time of their latest change."""
        over: set[int] = set()
        until_ns = 0
        for row in takewhile(lambda row: row.number <= last, self._reader.entries_rows()):
            for entry in row.entries():
                if entry.number <= last and entry.kind in CHANGES:
                    if entry.kind == "fired":
                        over.difference_update(entry.alerts)
                    else:
                        over.update(entry.alerts)
                    until_ns = max(until_ns, entry.at_ns)
        return over, until_ns

    def forget_alerts(self, most: int) -> int:
        """Remove the oldest entries until at most ``most`` alerts are left, or the oldest alerts if all are firing.

        Returns how many alerts are left.
        """
        count = self._count()
        while count > most:
            before = count
            self._forget_share("entries")
            if (count := self._count()) == before:
                if not self._forget_ended_alerts():
                    self._forget_share("alerts")
                count = self._count()
        return count

    def _count(self) -> int:
        """Count the alerts in the file."""
        return int(self._execute("SELECT ifnull(sum(length(hashes)), 0) / 8 FROM alerts").fetchone()[0])

    def _forget_share(self, table: str) -> bool:
        """Remove the oldest rows of a table, and the entries of that time. Returns False if the table is empty."""
        if not (last := self._end_of_share(table, 1)):
            return False
        if table == "alerts":
            note_unlabelled(self._reader)
            firing, _ = last_firings(self._reader)
            self._delete_up_to("alerts", last)
            for row in self._reader.alerts_rows():
                for alert in row.hashes():
                    firing.pop(alert, None)
            self.unlabelled.update(firing)
        self._forget(last)
        return True

    def _end_of_share(self, table: str, sixteenths: int) -> int:
        """Return the number of the last entry in the oldest part of a table; 0 if it is empty."""
        rows = self._rows(table)
        gone = 0
        total = sum(size for _, size in rows)
        for last, size in rows:
            gone += size
            if gone * _SHARE >= total * sixteenths:
                return last
        return 0

    def _rows(self, table: str) -> list[tuple[int, int]]:
        """Return the number of the last entry and the size of each row."""
        text = f"SELECT last, {_SIZES[table]} FROM {table} ORDER BY number"  # noqa: S608 - the names are constants
        return self._execute(text).fetchall()

    def _forget(self, last: int) -> None:
        """Remove all entries up to ``last``, and the labels of the alerts that were resolved in them."""
        old = self._execute(
            "SELECT number, until FROM entries WHERE number <= :last AND last <= :last ORDER BY number",
            {"last": last},
        ).fetchall()
        over: set[int] = set()
        for number, _ in old:
            for has_begun, alerts, _ in changes(self._reader.entries_row(number).changes):
                if has_begun:
                    over.difference_update(alerts)
                else:
                    over.update(alerts)
        # A resolved notification follows soon after the resolution, and its entry still needs the alert's labels.
        needed: set[int] = set()
        following = "SELECT number FROM entries WHERE last > ? AND number > ? ORDER BY number LIMIT ?"
        last_old = old[-1][0] if old else 0
        for (number,) in self._execute(following, (last, last_old, len(old) + 1)).fetchall():
            row = self._reader.entries_row(number)
            needed.update(numbers(unpack(row.changes)), numbers(unpack(row.about)))
        if old:
            forget_before(self._reader, max(until_ns for _, until_ns in old) + 1)
        # The entries go last. If the process is killed in between, they still show which alerts are resolved.
        self._forget_alerts(last, over, needed)
        self._delete_up_to("entries", last)

    def _forget_alerts(self, last: int, over: set[int], needed: set[int]) -> None:
        """Up to entry ``last``, remove the labels of resolved alerts unless they are needed, and outdated versions."""
        outdated: set[int] = set()
        rows = self._execute(
            "SELECT number, hashes, since FROM alerts WHERE number <= :last AND last <= :last ORDER BY number DESC",
            {"last": last},
        ).fetchall()
        for number, packed_hashes, packed_since in rows:
            hashes, since = numbers(packed_hashes), numbers(packed_since)
            if over.isdisjoint(hashes) and outdated.isdisjoint(hashes) and OVER not in since:
                outdated.update(hashes)
                continue
            kept_since = {}
            for index, (alert, start) in enumerate(zip(hashes, since, strict=True)):
                has_ended = alert in over or start == OVER
                if alert not in outdated and (alert in needed or not has_ended):
                    kept_since[index] = OVER if alert in over else start
            outdated.update(hashes)
            if not kept_since:
                self._change("DELETE FROM alerts WHERE number = ?", number)
            elif list(kept_since.values()) != since.tolist():
                self._keep(number, kept_since)

    def _keep(self, number: int, since: dict[int, int]) -> None:
        """Keep only the alerts at some positions of a row, with these values of ``since``."""
        row = self._reader.alerts_row(number)
        hashes = row.hashes()
        details = lines(row.text())
        columns = number_bytes([hashes[index] for index in since]), number_bytes(since.values())
        text = b"".join([details[index] + b"\n" for index in since])
        self._change(STORE_ALERTS, *with_checksum(number, row.last, *columns, pack(text)))

    def _delete_up_to(self, table: str, last: int) -> None:
        statement = f"SELECT number FROM {table} WHERE number <= :last AND last <= :last ORDER BY number"  # noqa: S608
        for (number,) in self._execute(statement, {"last": last}).fetchall():
            self._change(f"DELETE FROM {table} WHERE number = ?", number)  # noqa: S608 - the names are constants

    def _change(self, statement: str, *values: int | bytes) -> None:
        self._execute(statement, values)
        self._may_commit()
