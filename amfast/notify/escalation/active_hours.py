"""Says how alerts age when time intervals switch between escalation routes (docs/development/design.md, Escalation).

An alert ages while the escalation receiver's route, a sibling with the same key or an *alternate* escalation route is
active, so no switch delays a first escalation. An alert that has escalated to the alternate goes to the new escalation
receiver at once, unless the primary receiver is *swapped* too, as for one in another time zone. The new primary
receiver then gets a ``min_age`` to acknowledge.

The node cannot know which primary receiver pages. So one that becomes active is a swap if another goes, or none stays.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from amfast.dispatch.flush import Flush
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.route_hours import RouteHours
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.notify.escalation.group import primaries_of
from amfast.notify.escalation.primary_routes import NO_HOURS, ActiveHours
from amfast.notify.stages.stage import TimeIntervals

_OVERLAP_NS: Final = 3600 * NS
"""A slower alternate that stays active this long after a switch is a later step. One that leaves sooner hands over."""


class _Pauses(NamedTuple):
    spans: Sequence[Span]
    swapped_ns: int = 0


class AgePauses:
    """When time intervals have paused ageing, from a time until a flush. Alerts with the same routes share the work."""

    def __init__(self, intervals: TimeIntervals, flush: Flush, since_ns: int) -> None:
        self._intervals = intervals
        self._flush = flush
        self._since_ns = since_ns
        self._quiet = intervals.muted_spans(flush.all_hours, since_ns, flush.now_ns)
        self._by_hours = {NO_HOURS: _Pauses(self._quiet)}

    def of(self, alerts: Alerts, position: int) -> Sequence[Span]:
        """The spans in which an alert has not aged. They may overlap."""
        return self._cached(alerts, position).spans if self._quiet else ()

    def swapped_ns(self, alerts: Alerts, position: int) -> int:
        """When the escalation route became active, if a primary receiver of the alert was swapped then; otherwise 0."""
        return self._cached(alerts, position).swapped_ns if self._quiet else 0

    def _cached(self, alerts: Alerts, position: int) -> _Pauses:
        hours = primaries.hours if (primaries := primaries_of(self._flush, alerts, position)) else NO_HOURS
        if hours not in self._by_hours:
            self._by_hours[hours] = self._pauses(hours) if hours.alternates else _Pauses(self._quiet)
        return self._by_hours[hours]

    def _pauses(self, hours: ActiveHours) -> _Pauses:
        flush, muted_spans = self._flush, self._intervals.muted_spans
        change_ns = self._quiet[-1].until_ns
        at_ns = flush.now_ns if change_ns == NEVER_NS else change_ns
        later_steps = {each for each in hours.slower if not muted_spans([each], at_ns, at_ns + _OVERLAP_NS)}
        alternates = [each for each in hours.alternates if each not in later_steps]
        spans = muted_spans([*flush.all_hours, *alternates], self._since_ns, flush.now_ns)
        if change_ns > flush.now_ns:
            return _Pauses(spans)
        before, after = self._active_primaries(hours, change_ns - 1), self._active_primaries(hours, change_ns)
        is_swapped = after - before and (before - after or not before)
        return _Pauses(spans, change_ns if is_swapped else 0)

    def _active_primaries(self, hours: ActiveHours, at_ns: int) -> set[tuple[RouteHours, ...]]:
        return {routes for routes in hours.primaries if not self._intervals.muted_spans(routes, at_ns, at_ns)}
