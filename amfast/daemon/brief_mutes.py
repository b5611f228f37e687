"""Takes up a notification again when a mute ends that has stopped it on its way.

Alertmanager does not look at mutes between its attempts, and amfast does. Say the pager is down at a flush, the alert
is silenced for a minute, and the pager comes back. Alertmanager pages then, so amfast must not wait for the next flush.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from amfast.daemon.alert_queries import AlertQueries
from amfast.dispatch.flush import Flush
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

_LOOK_NS: Final = 5 * NS
"""Nodes look at whole multiples of this wall time, so that they flush together and their peer waits keep them apart."""
_AFTER_END_NS: Final = NS // 10
"""They look this much later, as silences end at round times and Alertmanager counts their last moment."""


class _GroupOf(NamedTuple):
    """Names a group, which a reload may replace."""

    receiver: str
    key: str


@dataclass(slots=True)
class _Watch:
    """The muted alerts of one group by their hashes, and the monotonic limit of the last flush that lacked one."""

    alerts: dict[int, Labels]
    deadline_us: int


class BriefMutes:
    """Has one watch for a group. It ends with the first mute, as further alerts follow ``group_interval``."""

    def __init__(self, queries: AlertQueries, tasks: Tasks, clock: Clock) -> None:
        self._queries = queries
        self._tasks = tasks
        self._clock = clock
        self._watches: dict[_GroupOf, _Watch] = {}

    def watch(self, flush: Flush, alerts: Mapping[int, Labels]) -> None:
        """See :attr:`amfast.notify.delivery_context.DeliveryContext.on_stopped`."""
        self._tasks.begin(self._add(_GroupOf(flush.receiver, flush.group_key), alerts, flush.deadline_us))

    async def _add(self, group: _GroupOf, alerts: Mapping[int, Labels], deadline_us: int) -> None:
        audible = await self._audible(alerts)  # These were dropped for their age, or by a time interval.
        muted = {hashed: labels for hashed, labels in alerts.items() if hashed not in audible}
        if (watch := self._watches.get(group)) is not None:
            watch.alerts, watch.deadline_us = watch.alerts | muted, max(watch.deadline_us, deadline_us)
        elif muted:
            watch = self._watches[group] = _Watch(muted, deadline_us)
            try:
                await self._flush_when_audible(group, watch)
            finally:
                del self._watches[group]

    async def _flush_when_audible(self, group: _GroupOf, watch: _Watch) -> None:
        clock = self._clock
        while True:
            await clock.sleep((_LOOK_NS - (clock.now_ns() - _AFTER_END_NS) % _LOOK_NS) / NS)
            if clock.monotonic_us() >= watch.deadline_us:
                return
            if audible := await self._audible(watch.alerts):
                self._flush(group, watch.alerts[min(audible)], audible)
                return

    async def _audible(self, alerts: Mapping[int, Labels]) -> frozenset[int]:
        """The hashes of the alerts that are neither silenced nor inhibited now."""
        mutes, audible = self._queries.mutes, set()
        deadline_us = mutes.search_deadline_us()
        for hashed, labels in alerts.items():
            if not await mutes.is_muted(labels, deadline_us):
                audible.add(hashed)
            await self._clock.pause()
        return frozenset(audible)

    def _flush(self, name: _GroupOf, member: Labels, hashes: frozenset[int]) -> None:
        if (dispatcher := self._queries.dispatcher) is None:
            return
        for route in dispatcher.root.match(member):
            group = dispatcher.group_of(route, member)
            if group and _GroupOf(route.options.receiver, group.key) == name:
                group.flush_for(hashes)
