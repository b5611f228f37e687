"""Says when time intervals have stopped the ages of a lead's alerts (docs/on-call.md, Escalate).

An alert ages while the lead's route or a twin of it is on duty. It also does while a relief is, if a pager of the
lead's own shift had it then. So with one pager for day and night, the night's lead takes over the age. If the night
has other pagers too, these first get their time to answer.
"""

from __future__ import annotations

from collections.abc import Sequence

from amfast.dispatch.flush import Flush
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.shift import Rota, Shift
from amfast.model.span import Span
from amfast.notify.stage import TimeIntervals


class Stops:
    """The spans from a time until a flush, which are worked out once for the alerts that have the same routes."""

    def __init__(self, intervals: TimeIntervals, flush: Flush, since_ns: int) -> None:
        self._intervals = intervals
        self._flush = flush
        self._since_ns = since_ns
        self._of_own_shifts = intervals.muted_spans(flush.shifts, since_ns, flush.now_ns)
        self._by_rota: dict[Rota, list[Span]] = {}

    def of(self, alerts: Alerts, position: int) -> Sequence[Span]:
        """The spans of one alert. They may overlap."""
        pager_of = self._flush.pager_of
        if not self._of_own_shifts or pager_of is None:
            return self._of_own_shifts
        rota = pager_of(alerts.labels_at(position)).rota
        if not rota.reliefs:
            return self._of_own_shifts
        if rota not in self._by_rota:
            self._by_rota[rota] = self._all_muted(rota.reliefs)
            if pagers := self._on_duty_with_lead(rota.pagers):
                self._by_rota[rota] += self._all_muted(pagers)
        return self._by_rota[rota]

    def _all_muted(self, others: Sequence[Shift]) -> list[Span]:
        flush = self._flush
        return list(self._intervals.muted_spans((*flush.shifts, *others), self._since_ns, flush.now_ns))

    def _on_duty_with_lead(self, pagers: Sequence[Sequence[Shift]]) -> list[Shift]:
        """The hours of the pagers that are on duty together with the lead, now or when its quiet time ends."""
        intervals, now_ns = self._intervals, self._flush.now_ns
        quiet = intervals.muted_spans(self._flush.shifts, now_ns, now_ns)
        at_ns = quiet[0].until_ns if quiet else now_ns
        if at_ns == NEVER_NS:
            return []
        return [
            shift for shifts in pagers if not intervals.muted_spans(shifts, at_ns, at_ns) for shift in shifts
        ]
