"""Says when time intervals have stopped the ages of a lead's alerts (docs/on-call.md, Escalate).

An alert ages while the lead's route or a twin of it is on duty. It also does while a relief is, if a pager of the
lead's own shift had it then. So with one pager for day and night, the night's lead takes over the age. If the night
has other pagers too, these first get their time to answer.
"""

from __future__ import annotations

from amfast.dispatch.flush import Flush
from amfast.model.alert import NEVER_NS
from amfast.model.shift import Shift
from amfast.model.span import Span
from amfast.notify.stage import TimeIntervals


def stopped_spans(intervals: TimeIntervals, flush: Flush, since_ns: int) -> list[Span]:
    """The spans from a time until the flush. They may overlap."""
    own, reliefs, now_ns = flush.shifts, flush.rota.reliefs, flush.now_ns
    spans = list(intervals.muted_spans(own + reliefs, since_ns, now_ns))
    if reliefs and (pagers := _pagers_of_own_shift(intervals, flush)):
        spans += intervals.muted_spans(own + pagers, since_ns, now_ns)
    return spans


def _pagers_of_own_shift(intervals: TimeIntervals, flush: Flush) -> tuple[Shift, ...]:
    """The hours of the pagers that are on duty together with the lead, now or when its quiet time ends."""
    quiet = intervals.muted_spans(flush.shifts, flush.now_ns, flush.now_ns)
    at_ns = quiet[0].until_ns if quiet else flush.now_ns
    if at_ns == NEVER_NS:
        return ()
    on_duty = (shifts for shifts in flush.rota.pagers if not intervals.muted_spans(shifts, at_ns, at_ns))
    return tuple(shift for shifts in on_duty for shift in shifts)
