"""Forecasts what the coming flushes of a group will tell its receiver."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from amfast.dispatch.group import Group
from amfast.explain.dry_run import DryRun, Line, Mutes
from amfast.explain.explanation import NextNotification
from amfast.model.flush_alerts import Alerts
from amfast.notify.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.runtime.clock import Clock

FLUSHES_MAX: Final = 16
"""The most flushes of one group that are rehearsed to find the next that mentions an alert.

For two minutes after a start there may be a dozen that say nothing, because alerts that inhibit others may not have
been heard of.
"""

_READINGS_NS: Final = 1_000_000
"""The two clocks are read one after the other, so a time of one is only nearly the same of the other."""
_DRIFT_NS: Final = 10_000_000
"""The wall clock drifts so far from the monotonic one until a notification repeats. A flush may then find that it is
already due, or not yet."""


class Forecast:
    """Forecasts the notifications of one group, for all its alerts that the same silences match.

    ``next_change_ns`` gives the first time after another at which something may be muted, or no longer be.
    """

    def __init__(
        self,
        group: Group,
        pipeline: Pipeline,
        mutes: Mutes,
        clock: Clock,
        now_ns: int,
        next_change_ns: Callable[[int], int | None],
    ) -> None:
        self.rehearsal = DryRun(group, pipeline, mutes, clock)
        self._group = group
        self._next_change_ns = next_change_ns
        self._now_ns = now_ns
        self.due_us = due_us(group, pipeline.deliveries[0].context.nflog)
        self._shift_ns = clock.now_ns() - clock.monotonic_us() * 1000
        self._deliveries = pipeline.deliveries
        self._is_flushing = group.is_flushing
        self._flushes: list[tuple[int, list[Line | None], int | None]] = []
        """For each flush, its time and what it tells each integration.

        The last value is the time of the flush before, if that one may tell the same already.
        """
        self._earliest_ns: int | None = None
        self._next_ns = self._now_ns if group.is_flushing else self._due_ns()

    async def tellings(self, alert_hash: int) -> list[NextNotification | None]:
        """What each integration is told of an alert next; None if nothing is due."""
        found: list[NextNotification | None] = [None] * len(self._deliveries)
        for number in range(FLUSHES_MAX):
            if number == len(self._flushes) and not await self._flush():
                break
            at_ns, lines, earliest_ns = self._flushes[number]
            for index, line in enumerate(lines):
                if found[index] is None and line is not None and line.tells(alert_hash):
                    found[index] = NextNotification(
                        alert_hash in line.firing, at_ns, line.reason, earliest_ns
                    )
            if None not in found:
                break
        return found

    async def _flush(self) -> bool:
        """Rehearse the next flush that may tell something. False if there is none."""
        at_ns = self._next_ns
        if at_ns is None:
            return False
        is_under_way = not self._flushes and self._is_flushing
        lines = await (
            self.rehearsal.flush(at_ns, self._telling) if is_under_way else self.rehearsal.flush(at_ns)
        )
        self._flushes.append((at_ns, lines, self._earliest_ns))
        self._earliest_ns = None
        if is_under_way:
            self._next_ns = self._due_ns()  # for alerts that came after the present flush had begun
        elif self.rehearsal.again_us is not None:
            self._next_ns = self._shift_ns + self.rehearsal.again_us * 1000 + _READINGS_NS
        else:
            coming_ns = min(self._coming(at_ns), default=None)
            self._next_ns = None if coming_ns is None else self._flush_after(coming_ns)
            if coming_ns is not None:
                earliest_ns = self._flush_after(coming_ns - _DRIFT_NS)
                self._earliest_ns = None if earliest_ns == self._next_ns else earliest_ns
        return True

    def _telling(self) -> Alerts | None:
        """The alerts of the flush that is under way, if an integration is being told of them or will be tried again."""
        tellings = (delivery.attempts.telling(self._group.key) for delivery in self._deliveries)
        return next((alerts for alerts in tellings if alerts is not None), None)

    def _coming(self, at_ns: int) -> Iterator[int]:
        """The times at which there may be something to tell after a flush that began at a time."""
        if (change_ns := self._next_change_ns(at_ns)) is not None:
            yield change_ns
        interval_ns = self._group.route.options.repeat_interval_ns
        for age_ns in self.rehearsal.ages_ns():
            if age_ns <= interval_ns:
                yield at_ns + interval_ns - age_ns + 1

    def _due_ns(self) -> int | None:
        return None if self.due_us is None else self._shift_ns + self.due_us * 1000

    def _flush_after(self, time_ns: int) -> int | None:
        """The time of the first flush at or after a time."""
        if (at_us := self.due_us) is None:
            return None
        wanted_us = -((self._shift_ns - time_ns) // 1000)
        if at_us < wanted_us:
            period_us = self._group.route.options.group_interval_ns // 1000
            # A group that has moved its flush away from another node's keeps the new rhythm.
            at_us = self._group.due_after(at_us) if at_us == self._group.due_us else at_us + period_us
            at_us += max(-((at_us - wanted_us) // period_us), 0) * period_us
        return self._shift_ns + at_us * 1000


def due_us(group: Group, log: NotificationLog) -> int | None:
    """The monotonic time of a group's next flush."""
    if group.due_us is None:
        return None
    return group.due_us + int(group.put_off_s(log.will_have_met) * 1e6)
