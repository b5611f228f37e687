"""The stages that every flush passes before it fans out to the receiver's integrations, in their order.

Each is one small object, so that the list in ``daemon/app.py`` reads like the table of
the pipeline (docs/alertmanager/notify.md, Pipeline).
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import ClassVar, Protocol

from amfast.matching.regex_threads import WAIT_MAX_S, searches
from amfast.model.flush import CachedVerdicts, Flush
from amfast.model.flush_alerts import Alerts, Asked
from amfast.model.labels import Labels
from amfast.notify.cached_flush import CachedFlush, cache_of
from amfast.notify.metrics import Counts
from amfast.runtime.clock import Clock

ALERTS_A_SLICE = 500
"""Asked about before the event loop may go on: a few milliseconds, where many silences might match."""
FEW_ALERTS = 2
QUICK_US = 500
"""More alerts are asked about in the next turn after one that was as short, and fewer after one four times as long."""
LOOKS_MAX = 5
"""At the alerts of one flush, where silences keep changing meanwhile."""
Marks = Callable[[], int]
"""The marks that an alert has one of if it may be muted now; nobody asks about the others."""
Muting = Callable[[Alerts, Asked], Sequence[int]]
"""Gives the places of those that are muted now, in order, of the alerts that are asked about."""
VerdictsOf = Callable[[Asked], CachedVerdicts | None]
"""Gives what the answers depend on that were given just now about some alerts."""


def one_by_one(is_muted: Callable[[Labels, int], object]) -> Muting:
    """Ask about the labels of each alert, and the number by which they are known."""
    return lambda alerts, asked: [place for place, key in asked if is_muted(alerts.labels_at(place), key)]


def _unknown(_asked: Asked) -> None:
    """Nobody can say."""


def _is_settled() -> None:
    """There is nothing to wait for."""


class Stage(Protocol):
    """Lets some alerts through, or waits; an empty answer ends the flush with success."""

    name: ClassVar[str]
    """What traces call it; empty for what is not traced."""
    reason: ClassVar[str]
    """Why it lets alerts not through, as metrics and traces call it."""

    async def __call__(self, flush: Flush, alerts: Alerts, /) -> Alerts: ...


@dataclass(frozen=True, slots=True)
class Settle:
    """Wait until the cluster has settled, so that the position among the peers means something."""

    name: ClassVar = ""
    reason: ClassVar = ""
    settled: Callable[[], Callable[[], Awaitable[None]] | None]
    """What waits for that; None where the cluster has settled."""

    async def __call__(self, _flush: Flush, alerts: Alerts) -> Alerts:
        if (wait := self.settled()) is not None:
            await wait()
        return alerts


Holding = Callable[[tuple[str, ...], int], tuple[str, ...]]
"""Which of the named time intervals hold a moment, in nanoseconds since 1970."""


@dataclass(frozen=True, slots=True)
class IntervalVerdicts:
    """See :class:`amfast.model.flush.CachedVerdicts`."""

    holding: Holding
    names: tuple[str, ...]
    are_active: bool

    def holds(self, now_ns: int) -> bool:
        """Whether one of the intervals still holds, or none."""
        return bool(self.holding(self.names, now_ns)) == self.are_active

    def count(self) -> None:
        """Nobody counts who asks about intervals."""


def _depend_on(flush: Flush, verdicts: IntervalVerdicts | None) -> None:
    """Note why a flush was let through; None for one that is muted, which the history is to hear of each time."""
    if (cache := cache_of(flush)) is not None:
        cache.depend_on(verdicts)


@dataclass(frozen=True, slots=True)
class ActiveIntervals:
    """Drop everything outside the route's active time intervals, if it has any."""

    name: ClassVar = "TimeActiveStage"
    reason: ClassVar = "active_time_interval"
    holding: Holding
    counts: Counts

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        names = flush.active_time_intervals
        if not names or self.holding(names, flush.now_ns):
            flush.mark_muted(())
            if names:
                _depend_on(flush, IntervalVerdicts(self.holding, names, are_active=True))
            return alerts
        flush.mark_muted(names)  # one of them would have been enough, so all of them mute
        _depend_on(flush, None)
        self.counts.suppressed(len(alerts), self.reason, flush)
        return alerts.first(0)


@dataclass(frozen=True, slots=True)
class MuteIntervals:
    """Drop everything within the route's mute time intervals."""

    name: ClassVar = "TimeMuteStage"
    reason: ClassVar = "mute_time_interval"
    holding: Holding
    counts: Counts

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        names = flush.mute_time_intervals
        muting = self.holding(names, flush.now_ns) if names else ()
        flush.mark_muted(muting)
        if names:
            _depend_on(flush, None if muting else IntervalVerdicts(self.holding, names, are_active=False))
        if not muting:
            return alerts
        self.counts.suppressed(len(alerts), self.reason, flush)
        return alerts.first(0)


@dataclass(frozen=True, slots=True)
class Inhibit:
    """Drop the alerts that another one inhibits now."""

    name: ClassVar = "MuteStage"
    reason: ClassVar = "inhibition"
    muting: Muting
    marks: Marks
    counts: Counts
    clock: Clock
    verdicts: VerdictsOf = _unknown

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        cache = cache_of(flush)
        free = await _without(alerts, self, cache)
        self.counts.suppressed(len(alerts) - len(free), self.reason, flush)
        if cache is not None:
            cache.suppress(self.reason, len(alerts) - len(free))
        return free


@dataclass(frozen=True, slots=True)
class Silence:
    """Drop the alerts that a silence mutes now."""

    name: ClassVar = "MuteStage"
    reason: ClassVar = "silence"
    muting: Muting
    version: Callable[[], int]
    """Another one when a silence came, went or changed."""
    marks: Marks
    counts: Counts
    clock: Clock
    verdicts: VerdictsOf = _unknown
    settled: Callable[[], Callable[[], Awaitable[object]] | None] = _is_settled
    """What waits until every silence has been read that came; None where they are. Until then some mute nothing."""

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        cache = cache_of(flush)
        audible = alerts
        for _ in range(LOOKS_MAX):
            while (wait := self.settled()) is not None:
                await wait()
            version, unanswered = self.version(), searches.unanswered
            audible = await _without(alerts, self, cache)
            if searches.unanswered != unanswered:
                await searches.settled(self.clock, WAIT_MAX_S)
            if self.version() == version:
                break  # else an alert that was asked about before may be silenced by now, or no longer
        self.counts.suppressed(len(alerts) - len(audible), self.reason, flush)
        if cache is not None:
            cache.suppress(self.reason, len(alerts) - len(audible))
        return audible


async def _without(
    alerts: Alerts,
    stage: Inhibit | Silence,
    cache: CachedFlush | None,
) -> Alerts:
    """The alerts that nothing mutes, asked about a slice at a time.

    A slice begins with a few, as a thousand silences may mute each, and goes on with more while that is quick.
    """
    muted: list[int] = []
    clock = stage.clock
    for start in range(0, len(alerts), ALERTS_A_SLICE):
        if start:
            await clock.sleep(0)
        asked = alerts.marked(start, ALERTS_A_SLICE, stage.marks())
        first, size = 0, FEW_ALERTS
        while True:
            began_us = clock.monotonic_us()
            some = asked[first : first + size]
            muted += await searches.patiently(partial(stage.muting, alerts, some), clock)
            if cache is not None:
                cache.depend_on(stage.verdicts(some))  # before anything can change
            first += size
            if first >= len(asked):
                break
            took_us = clock.monotonic_us() - began_us
            size = size * 2 if took_us < QUICK_US else max(size // 2, 1) if took_us > 4 * QUICK_US else size
            await clock.sleep(0)
    return alerts.without(muted)
