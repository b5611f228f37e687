"""The rule for a storm that is over: a storm notice names its alerts, which then need no notifications of their own.

Say a channel accepts 25 messages in five minutes, 100 alerts fire at 10:00, and all resolve at 10:10. Without this
rule, the queued ones would be sent as firing, and then as resolved, until 10:50. With it, a notice at 10:15 counts them
as resolved. ``Record.named_ns`` notes that only after the notice is delivered, so no alert is lost.
``sending/storm.py`` chooses which notifications a notice replaces.
"""

from copy import replace

from amfast.model.flush_alerts import only
from amfast.model.unconfirmed import RESOLVED_WITHIN_NS
from amfast.notify.decision.case import Case, Due
from amfast.notify.decision.terms import named_as_over


def is_long_over(due: Due, now_ns: int) -> bool:
    """Whether a storm notice may replace all missed alerts of a queued notification.

    Their sender must have resolved them a ``group_interval`` ago. An event that is posted once only expires, and its
    notification is all that anybody learns of it. An alert that was notified as firing keeps its resolution.
    """
    case = due.case
    if not (case.missed and case.role.has_storm_notices) or case.role.fallback_for or case.down_error:
        return False
    ended = only(case.alerts, case.missed - case.record.notified - case.view.unconfirmed)
    limit_ns = now_ns - case.flush.interval_us * 1000
    # This reads the store, because an alert may have re-fired since the snapshot.
    return len(ended) == len(case.missed) and all(
        alert.ends_at_ns <= min(limit_ns, alert.updated_at_ns + RESOLVED_WITHIN_NS)
        for alert in map(ended.stored_at, range(len(ended)))
    )


def drop_named(case: Case) -> Case:
    """An alert that a storm notice has named as resolved counts as delivered, and so does its resolution."""
    if not (named := named_as_over(case.record, case.alerts)):
        return case
    case = replace(case, record=case.record.without_undelivered(named), named=named & case.record.undelivered)
    # Without send_resolved no message shows them, and they may have to clear the entry.
    return case.without(named) if case.role.send_resolved else case
