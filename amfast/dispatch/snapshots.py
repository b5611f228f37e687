"""Takes the snapshot of a group's alerts that a flush works on."""

from collections.abc import Generator
from typing import Final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.alerts.snapshot import Snapshot
from amfast.model.alert import make_alert
from amfast.runtime.arrivals import OTHERS_S, Arrivals
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

_COMPARISONS: Final = 20
"""Sorting takes at most this many comparisons for each alert, in a group of up to a million."""
MANY_ALERTS: Final = 5000
"""A group with so many alerts is large: its snapshot takes a megabyte."""


class RouteSnapshots:
    """Takes the snapshots of a route's groups. Those of a large group share what they can."""

    def __init__(self) -> None:
        self._being_read: dict[tuple[str, ...], Snapshot] = {}
        """Integrations that are down retry together. The later ones wait for the first one's snapshot, and share it."""
        self._hashes: dict[tuple[str, ...], tuple[int, ...]] = {}
        """The hashes that fired in a group's last snapshot. The log's entry holds these integer objects anyway.

        Alerts leave a group only after a snapshot has had them as resolved, so nothing stays of a group that shrinks.
        """

    async def take(
        self, rows: GroupRows, arrivals: Arrivals, clock: Clock, earlier: Snapshot | None, *, with_texts: bool
    ) -> Snapshot:
        """Take a snapshot at a moment when no request is half stored, so that none is split over two flushes.

        The snapshot judges the alerts by the time of that moment. By an earlier time, alerts that a request has just
        resolved would fire. It shares the memory of the ``earlier`` snapshot if the alerts have not changed.
        """
        first_waited_us = None
        while True:
            being_read = self._being_read.get(rows.values)
            earlier = being_read or earlier
            if being_read is not None or not rows.sort(STEP_ITEMS * _COMPARISONS):
                await clock.pause()
                continue
            if not arrivals.is_in_flight:
                break
            if first_waited_us is None:
                first_waited_us = clock.monotonic_us()
            elif clock.monotonic_us() - first_waited_us >= OTHERS_S * 1e6:
                break
            await arrivals.wait()
        snapshot = Snapshot(rows, clock.now_ns(), make_alert)
        if earlier is not None and with_texts and snapshot.read_like(earlier):
            return snapshot
        if len(snapshot) <= STEP_ITEMS:
            snapshot.read_states(with_texts)  # Most flushes send nothing, so the texts are copied on demand.
            return snapshot
        if with_texts and len(snapshot) >= MANY_ALERTS:
            return await self._read_large(snapshot, rows.values, clock)
        while not snapshot.read(STEP_ITEMS, with_texts):
            await clock.pause()
        return snapshot

    async def _read_large(self, snapshot: Snapshot, group: tuple[str, ...], clock: Clock) -> Snapshot:
        self._being_read[group] = snapshot
        try:
            while not snapshot.read(STEP_ITEMS, with_texts=True):
                await clock.pause()
        finally:
            del self._being_read[group]
        firing = snapshot.share_hashes(self._hashes.pop(group, ()))
        if len(firing) >= MANY_ALERTS:
            self._hashes[group] = firing
        return snapshot


def take_snapshot(
    rows: GroupRows, now_ns: int, *, with_texts: bool = True
) -> Generator[None, None, Snapshot]:
    """Sort the alerts and copy their state, in steps. Without texts, only their labels can be asked for."""
    while not rows.sort(STEP_ITEMS * _COMPARISONS):
        yield
    snapshot = Snapshot(rows, now_ns, make_alert)
    while not snapshot.read(STEP_ITEMS, with_texts):
        yield
    return snapshot
