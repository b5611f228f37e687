"""Flushes a group again when a mute ends that had stopped one of its notifications between two attempts.

Alertmanager does not look at mutes between its attempts, and amfast does. Say the pager is down at a flush, the alert
is silenced for a minute, and the pager comes back. Alertmanager pages then, so amfast must not wait for the next flush.
"""

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from msgspec import Struct, field

from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import last_firing_ns
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

_CHECK_INTERVAL_NS: Final = 5 * NS
"""Nodes check at whole multiples of this wall time, so they flush together and their peer waits keep them apart."""
_AFTER_END_NS: Final = NS // 10
"""They check this much later, as silences end at round times and Alertmanager counts their last moment."""
_MESSAGES_MAX: Final = 3
"""A watch ends after so many messages in an interval, or hosts that come back one by one would each make a page."""


class _GroupOf(NamedTuple):
    """Names a group, which a reload may replace."""

    receiver: str
    key: str


class _MuteWatch(Struct):
    """The muted alerts of one group by their hashes, and the deadline of the last flush that left any out."""

    alerts: dict[int, Labels]
    deadline_us: int
    messages_ns: set[int] = field(default_factory=set)
    """The time of the group's last message at each flush that was asked for. A flush may have nothing to send."""


class BriefMutes:
    """Has at most one watch for a group."""

    def __init__(self, queries: AlertQueries, tasks: Tasks, clock: Clock) -> None:
        self._queries = queries
        self._tasks = tasks
        self._clock = clock
        self._watches: dict[_GroupOf, _MuteWatch] = {}

    def watch(self, flush: Flush, alerts: Mapping[int, Labels]) -> None:
        """See :attr:`amfast.notify.sending.delivery_context.DeliveryContext.on_stopped`."""
        self._tasks.begin(self._add(_GroupOf(flush.receiver, flush.group_key), alerts, flush.deadline_us))

    async def _add(self, name: _GroupOf, alerts: Mapping[int, Labels], deadline_us: int) -> None:
        audible = await self._audible(alerts)  # These were dropped for their age, or by a time interval.
        muted = {hashed: labels for hashed, labels in alerts.items() if hashed not in audible}
        if (watch := self._watches.get(name)) is not None:
            watch.alerts = watch.alerts | muted
            watch.deadline_us = max(watch.deadline_us, deadline_us)
            watch.messages_ns.clear()
        elif muted:
            watch = self._watches[name] = _MuteWatch(muted, deadline_us)
            try:
                await self._flush_when_audible(name, watch)
            finally:
                del self._watches[name]

    async def _flush_when_audible(self, name: _GroupOf, watch: _MuteWatch) -> None:
        clock = self._clock
        while watch.alerts:
            await clock.sleep(
                (_CHECK_INTERVAL_NS - (clock.now_ns() - _AFTER_END_NS) % _CHECK_INTERVAL_NS) / NS
            )
            if clock.monotonic_us() >= watch.deadline_us:
                return
            if audible := await self._audible(watch.alerts):
                self._flush(name, watch, audible)

    def _flush(self, name: _GroupOf, watch: _MuteWatch, audible: frozenset[int]) -> None:
        """Flush for some alerts of a watch, and take them out of it."""
        for group, pipeline in self._groups(name, watch.alerts[min(audible)]):
            watch.messages_ns.add(last_firing_ns(pipeline.all_deliveries, name.key, name.receiver))
            if len(watch.messages_ns) > _MESSAGES_MAX:
                watch.alerts = {}
                return
            group.flush_for(audible)
        watch.alerts = {hashed: labels for hashed, labels in watch.alerts.items() if hashed not in audible}

    async def _audible(self, alerts: Mapping[int, Labels]) -> frozenset[int]:
        """The hashes of the alerts that are neither silenced nor inhibited now."""
        mutes = self._queries.mutes
        audible = set()
        deadline_us = mutes.search_deadline_us()
        for hashed, labels in alerts.items():
            if not await mutes.is_muted(labels, deadline_us):
                audible.add(hashed)
            await self._clock.pause()
        return frozenset(audible)

    def _groups(self, name: _GroupOf, labels: Labels) -> Iterator[tuple[Group, Pipeline]]:
        """The groups of the configuration in force that have this name. Twin routes have one each."""
        if (dispatcher := self._queries.dispatcher) is None:
            return
        for route in dispatcher.root.match(labels):
            group = dispatcher.group_of(route, labels)
            pipeline = dispatcher.pipeline_of(route)
            if group and isinstance(pipeline, Pipeline) and (route.options.receiver, group.key) == name:
                yield group, pipeline
