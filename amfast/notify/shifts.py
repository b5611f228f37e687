"""Says when time intervals have stopped the ages of a lead's alerts (docs/on-call.md, Escalate).

An alert ages while the lead's route or a twin of it is on duty. It also does while a relief is, if a pager of the
lead's own shift had it then. So with one pager for day and night, the night's lead takes over the age. If the night
has other pagers too, these first get their time to answer.

Nothing tells a pager from a chat. If one receiver stays while another is *swapped* for a third, either may be the
pager. An alert that the relief was called for then begins anew. A younger one keeps its age, so no first call is late.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from amfast.dispatch.flush import Flush
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.shift import Rota, Shift
from amfast.model.span import Span
from amfast.notify.stage import TimeIntervals


class _Turns(NamedTuple):
    """What holds for all alerts with one rota."""

    stopped: Sequence[Span]
    swapped: Sequence[Span]
    """The lead's quiet times in which another receiver stood in the place of one of its pagers."""


class Stops:
    """The spans from a time until a flush, which are worked out once for the alerts that have the same routes."""

    def __init__(self, intervals: TimeIntervals, flush: Flush, since_ns: int, min_age_ns: int) -> None:
        self._intervals = intervals
        self._flush = flush
        self._since_ns = since_ns
        self._min_age_ns = min_age_ns
        self._quiet = intervals.muted_spans(flush.shifts, since_ns, flush.now_ns)
        self._by_rota: dict[Rota, _Turns] = {}

    def of(self, alerts: Alerts, position: int) -> Sequence[Span]:
        """The spans of one alert. They may overlap."""
        pager_of = self._flush.pager_of
        if not self._quiet or pager_of is None:
            return self._quiet
        rota = pager_of(alerts.labels_at(position)).rota
        if not rota.reliefs:
            return self._quiet
        if rota not in self._by_rota:
            self._by_rota[rota] = self._turns(rota)
        stopped, swapped = self._by_rota[rota]
        due_ns = alerts.incidents_ns(position, 1)[0] + self._min_age_ns
        return [*stopped, *(span for span in swapped if due_ns <= span.until_ns)]

    def _turns(self, rota: Rota) -> _Turns:
        stopped, now_ns = self._all_muted(rota.reliefs), self._flush.now_ns
        is_quiet = self._quiet[-1].until_ns > now_ns
        own = self._on_duty(rota, self._quiet[-1].until_ns if is_quiet else now_ns)
        if own:
            stopped += self._all_muted([shift for shifts in own for shift in shifts])
        then = ((span, self._on_duty(rota, span.since_ns)) for span in self._quiet)
        return _Turns(stopped, [span for span, others in then if own - others and others - own])

    def _all_muted(self, others: Sequence[Shift]) -> list[Span]:
        flush = self._flush
        return list(self._intervals.muted_spans((*flush.shifts, *others), self._since_ns, flush.now_ns))

    def _on_duty(self, rota: Rota, at_ns: int) -> set[tuple[Shift, ...]]:
        """The hours of the pagers that are on duty at a time."""
        if at_ns == NEVER_NS:
            return set()
        return {shifts for shifts in rota.pagers if not self._intervals.muted_spans(shifts, at_ns, at_ns)}
