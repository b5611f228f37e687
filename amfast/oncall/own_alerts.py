"""Posts the alerts that the node raises by itself, as Prometheus would: again and again until they are resolved.

Every node raises them with the same labels, so the notification log lets only one of them notify.
"""

import json
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from typing import Final, NamedTuple, Protocol

from amfast._ext.alerts.table import StoredAlert, Table
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time, format_nano
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, batches

LEASE_NS: Final = 300 * NS
"""An alert ends this long after it was last posted, so a peer's copy of it does not outlive the node for long."""
RENEWED_US: Final = 120_000_000
"""All alerts are posted again at this interval."""
_ROWS_SCANNED: Final = 50 * STEP_ITEMS
"""Compiled code compares this many rows of the table between two pauses."""


class AlertKeeper(Protocol):
    """Has the alerts of the node."""

    table: Table

    def post(self, body: bytes, resolve_timeout_ns: int, /, *, is_own: bool) -> object:
        """Store and route alerts."""
        ...


class OwnAlert(NamedTuple):
    """What an alert of the node says."""

    labels: Labels
    annotations: Labels
    url: str


async def alerts_having(
    table: Table, pairs: list[tuple[str, str]], clock: Clock
) -> AsyncIterator[StoredAlert]:
    """Yield the stored alerts that have all these labels, including resolved ones, with pauses."""
    start = -1
    while start:
        start, alerts = table.having(pairs, max(start, 0), _ROWS_SCANNED)
        for batch in batches(alerts):
            for stored in batch:
                yield stored
            await clock.pause()
        await clock.pause()


class OwnAlerts:
    """Keeps the alerts of one alertname firing. They are told apart by the value of one label."""

    def __init__(self, alertname: str, label: str, store: AlertKeeper, clock: Clock) -> None:
        self._alertname = alertname
        self._label = label
        self._store = store
        self._clock = clock
        self.firing: Mapping[str, OwnAlert] = {}
        self._starts_ns: dict[str, int] = {}
        self.renew_us = clock.monotonic_us() + RENEWED_US

    async def adopt_restored(self, is_own: Callable[[OwnAlert], bool]) -> None:
        """Take over what the last process had raised, so that it goes on firing or is resolved.

        The file also has copies of what peers have raised. Those are left to them, and end with their lease.
        """
        firing = {}
        async for stored in alerts_having(self._store.table, [("alertname", self._alertname)], self._clock):
            labels, annotations, _, _, _, url, _ = stored.fields()
            alert = OwnAlert(labels, annotations, url)
            left_us = (stored.ends_at_ns - self._clock.now_ns()) // 1000
            if self._label in labels and left_us > 0 and is_own(alert):
                self.renew_us = min(self.renew_us, self._clock.monotonic_us() + left_us - RENEWED_US)
                firing[labels[self._label]] = alert
                self._starts_ns[labels[self._label]] = stored.starts_at_ns
        self.firing = firing

    async def set(self, firing: Mapping[str, OwnAlert]) -> None:
        """Have these alerts fire, and resolve the others. The mapping must not be changed afterwards."""
        now_us = self._clock.monotonic_us()
        before = self.firing
        is_renewal = now_us >= self.renew_us
        if firing is before and not is_renewal:
            return
        for keys in batches(list(before)):
            ended = [key for key in keys if key not in firing or firing[key].labels != before[key].labels]
            await self._post(ended, before, is_resolved=True)
        for keys in batches(list(firing)):
            due = [key for key in keys if is_renewal or firing[key] != before.get(key)]
            await self._post(due, firing, is_resolved=False)
        self.firing = firing
        if is_renewal:
            self.renew_us = now_us + RENEWED_US

    async def _post(self, keys: Sequence[str], alerts: Mapping[str, OwnAlert], *, is_resolved: bool) -> None:
        now_ns = self._clock.now_ns()
        body = []
        for key in keys:
            starts_ns = self._starts_ns.setdefault(key, now_ns)
            fields = {
                "labels": dict(alerts[key].labels),
                "annotations": dict(alerts[key].annotations),
                "generatorURL": alerts[key].url,
                "startsAt": format_nano(Time(min(starts_ns, now_ns))),
            }
            if is_resolved:
                fields["endsAt"] = format_nano(Time(now_ns))
                del self._starts_ns[key]
            body.append(fields)
        if body:
            self._store.post(json.dumps(body).encode(), LEASE_NS, is_own=True)
        await self._clock.pause()
