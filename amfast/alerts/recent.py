"""Knows the alerts whose latest change nobody would report again, and which the file of all alerts lacks."""

import asyncio
from collections.abc import Callable
from operator import attrgetter
from typing import Final

from amfast._ext.alerts.alert_rows import dump_alerts
from amfast._ext.alerts.table import Table
from amfast.model.alert import LEASE_NS
from amfast.model.timestamp import NS

CHANGES_MAX: Final = 1000
"""Further changes wait for the next file of all alerts, so that a storm does not have to wait for the disk."""


class RecentAlerts:
    """See :class:`amfast.storage.recent_alerts.RecentRows`. ``Table.recent`` says which changes count."""

    def __init__(self, table: Table) -> None:
        self._table = table
        self.on_change: Callable[[], None] = lambda: None
        self.saved: Callable[[], asyncio.Future[None]]
        """This exists once changes are collected."""

    def __len__(self) -> int:
        return len(self._table.recent)

    def watch(self, on_change: Callable[[], None], saved: Callable[[], asyncio.Future[None]]) -> None:
        self.on_change = on_change
        self.saved = saved
        self._table.recent_max = CHANGES_MAX
        self._table.repeated_within_s = LEASE_NS // NS

    def dump(self) -> bytes:
        recent = self._table.recent
        by_row = dict(zip(map(attrgetter("row"), recent), recent, strict=True))
        return dump_alerts(self._table, list(by_row.values()))

    def forget(self, count: int) -> None:
        del self._table.recent[:count]

    def include_all(self) -> None:
        self._table.recent.extend(self._table)
