"""Says how alerts age for an escalation over changes of shifts (docs/development/design.md, Escalation).

An alert ages while the escalation receiver's route, a twin of it or a relief is on duty, so no change puts a first call
off. One that the relief was called for goes to the new escalation receiver at once, unless the pager is *swapped* too,
as for that of another time zone. That pager then gets a ``min_age`` to answer.

Nothing tells a pager from a chat. So a receiver that comes on duty counts as a swap if another goes, or none stays.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from amfast.dispatch.flush import Flush
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.shift import NO_HOURS, ActiveHours, Shift
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.notify.escalation.group import primaries_of
from amfast.notify.stages.stage import TimeIntervals

_OVERLAP_NS: Final = 3600 * NS
"""A slower relief that stays this long after the change is a later step. One that leaves sooner hands over."""


class _Turns(NamedTuple):
    """What holds for all alerts with one rota."""

    stopped: Sequence[Span]
    swapped_ns: int = 0


class Stops:
    """The turns from a time until a flush, which are worked out once for the alerts that have the same routes."""

    def __init__(self, intervals: TimeIntervals, flush: Flush, since_ns: int) -> None:
        self._intervals = intervals
        self._flush = flush
        self._since_ns = since_ns
        self._quiet = intervals.muted_spans(flush.shifts, since_ns, flush.now_ns)
        self._by_hours = {NO_HOURS: _Turns(self._quiet)}

    def of(self, alerts: Alerts, position: int) -> Sequence[Span]:
        """The spans in which an alert has not aged. They may overlap."""
        return self._turns_of(alerts, position).stopped if self._quiet else ()

    def swapped_ns(self, alerts: Alerts, position: int) -> int:
        """When the escalation's shift began, if a receiver of the alert was swapped for another then; otherwise 0."""
        return self._turns_of(alerts, position).swapped_ns if self._quiet else 0

    def _turns_of(self, alerts: Alerts, position: int) -> _Turns:
        hours = primaries.hours if (primaries := primaries_of(self._flush, alerts, position)) else NO_HOURS
        if hours not in self._by_hours:
            self._by_hours[hours] = self._turns(hours) if hours.alternates else _Turns(self._quiet)
        return self._by_hours[hours]

    def _turns(self, hours: ActiveHours) -> _Turns:
        flush = self._flush
        change_ns = self._quiet[-1].until_ns
        at_ns = flush.now_ns if change_ns == NEVER_NS else change_ns
        later_steps = {
            shift
            for shift in hours.slower
            if not self._intervals.muted_spans([shift], at_ns, at_ns + _OVERLAP_NS)
        }
        alternates = [shift for shift in hours.alternates if shift not in later_steps]
        stopped = self._intervals.muted_spans([*flush.shifts, *alternates], self._since_ns, flush.now_ns)
        if change_ns > flush.now_ns:
            return _Turns(stopped)
        before, after = self._active_now(hours, change_ns - 1), self._active_now(hours, change_ns)
        is_swapped = after - before and (before - after or not before)
        return _Turns(stopped, change_ns) if is_swapped else _Turns(stopped)

    def _active_now(self, hours: ActiveHours, at_ns: int) -> set[tuple[Shift, ...]]:
        """The hours of the pagers that are on duty at a time."""
        return {shifts for shifts in hours.pagers if not self._intervals.muted_spans(shifts, at_ns, at_ns)}
