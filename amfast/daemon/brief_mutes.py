"""Takes up a notification again when a mute ends that has stopped it on its way.

Alertmanager does not look at mutes between its attempts, and amfast does. Say the pager is down at a flush, the alert
is silenced for a minute, and the pager comes back. Alertmanager pages then, so amfast must not wait for the next flush.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.daemon.alert_queries import AlertQueries
from amfast.dispatch.flush import Flush
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

_LOOK_NS: Final = 5 * NS
"""Nodes look at whole multiples of this wall time, so that they flush together and their peer waits keep them apart."""


class _Stopped(NamedTuple):
    """A flush whose notification has lost alerts. It names its group, which a reload may replace."""

    receiver: str
    group_key: str
    deadline_us: int


class BriefMutes:
    """Watches alerts until the limit of their flush. Each flush reports those anew that a fallback has yet to get."""

    def __init__(self, queries: AlertQueries, tasks: Tasks, clock: Clock) -> None:
        self._queries = queries
        self._tasks = tasks
        self._clock = clock

    def watch(self, flush: Flush, alerts: Sequence[Labels]) -> None:
        """See :attr:`amfast.notify.delivery_context.DeliveryContext.on_stopped`."""
        self._tasks.begin(self._watch(_Stopped(flush.receiver, flush.group_key, flush.deadline_us), alerts))

    async def _watch(self, stopped: _Stopped, alerts: Sequence[Labels]) -> None:
        clock = self._clock
        muted, _ = await self._sorted_by_mute(alerts)
        while muted:
            await clock.sleep((_LOOK_NS - clock.now_ns() % _LOOK_NS) / NS)
            if clock.monotonic_us() >= stopped.deadline_us:
                return
            muted, audible = await self._sorted_by_mute(muted)
            if audible:
                self._flush(stopped, audible)

    async def _sorted_by_mute(self, alerts: Sequence[Labels]) -> tuple[list[Labels], list[Labels]]:
        """The alerts that are silenced or inhibited now, and the others."""
        mutes, muted, audible = self._queries.mutes, list[Labels](), list[Labels]()
        deadline_us = mutes.search_deadline_us()
        for labels in alerts:
            (muted if await mutes.is_muted(labels, deadline_us) else audible).append(labels)
            await self._clock.pause()
        return muted, audible

    def _flush(self, stopped: _Stopped, alerts: Sequence[Labels]) -> None:
        if (dispatcher := self._queries.dispatcher) is None:
            return
        for route in dispatcher.root.match(alerts[0]):
            group = dispatcher.group_of(route, alerts[0])
            if group and (route.options.receiver, group.key) == (stopped.receiver, stopped.group_key):
                group.flush_for(frozenset(map(alert_hash, alerts)))
