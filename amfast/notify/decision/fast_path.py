"""Predicts the decision for a plain flush, as TCP's header prediction does for a segment that arrives in order.

Most flushes find no change, or one obvious change. For them the rules come down to a few comparisons of the alerts with
the log entry. A case is *plain* if its view has no active extension, and its record has no notes but those of mutes and
of earlier resolutions. So a new extension or note sends its flushes to the rules without a change here.

For example, the entry has db1 and db2 as firing. While both fire, nothing is due. If db3 joins them, or db2 resolves, a
notification is due. But if db2 fires with a start after the entry, only the rules know whether that is a new episode.

**The rules are the only authority.** In the tests they run behind every prediction, and have to agree
(``tests/support/predictions.py``).
"""

from amfast.notify.decision.case import (
    ALL_RESOLVED,
    FIRST,
    MORE_FIRING,
    REPEAT,
    SOME_RESOLVED,
    Case,
    Due,
    Why,
)
from amfast.notify.decision.rules import Decision, has_muted_changes, keep_muted_pending, new_again
from amfast.notify.decision.terms import listed_ago_ns, repeat_after_ns
from amfast.notify.log.record import NO_HASHES, Record


def predict(case: Case) -> Decision | None:
    """What :func:`amfast.notify.decision.rules.decide` would give; None if the case is not plain."""
    if not _is_plain(case):
        return None
    if case.view.muted or case.record.pending:
        case = keep_muted_pending(case)
    alerts, entry = case.alerts, case.record.entry
    if not alerts:
        return Decision(Why.MUTED, case)
    known = NO_HASHES if entry is None else frozenset(entry.firing)
    firing, resolved = alerts.firing, alerts.resolved
    is_repeat_due = entry is not None and listed_ago_ns(case) > repeat_after_ns(case)
    if not known.issuperset(firing):
        why, reason = Why.NEW, MORE_FIRING if known else FIRST
    elif not firing and case.view.muted and case.record.pending:
        return None
    elif not firing and not known.isdisjoint(resolved):
        why, reason = Why.OVER, ALL_RESOLVED
    elif resolved and case.role.send_resolved and not known.isdisjoint(resolved):
        why, reason = Why.PARTLY_OVER, SOME_RESOLVED
    elif resolved and not _need_no_notification(case):
        return None
    elif firing and is_repeat_due:
        why, reason = Why.REPEAT, REPEAT
    else:
        return Decision(Why.UNCHANGED if firing else Why.NOTHING_OPEN, case)
    sent = alerts.still_firing() if resolved and not case.role.send_resolved else alerts
    return Decision(why, case, Due(case, firing, resolved, reason, sent, is_repeat_due))


def _is_plain(case: Case) -> bool:
    """Whether no rule would choose other alerts than those that have passed the stages, or find one new again."""
    view, alerts, role, record = case.view, case.alerts, case.role, case.record
    entry = record.entry
    if view.flush.lingering or (view.extensions and not all(each.is_idle(case) for each in view.extensions)):
        return False
    if record != Record(entry, pending=record.pending, resolved_ns=record.resolved_ns):
        return False
    if (role.only_changes and alerts.resolved) or (view.muted_resolved and has_muted_changes(case)):
        return False
    may_be_new_again = entry is not None and (
        entry.receiver_data or len(alerts.begun_before(entry.timestamp_ns + 1)) < len(alerts)
    )
    return not (may_be_new_again and new_again(case))


def _need_no_notification(case: Case) -> bool:
    """A quick check for resolved alerts that the entry does not have as firing. False leaves them to the rules."""
    record, alerts = case.record, case.alerts
    if not case.role.send_resolved:
        return bool(alerts.firing or not record.firing)
    if alerts.firing:
        return frozenset(record.resolved).issuperset(alerts.resolved)
    return record.pending.isdisjoint(alerts.resolved)
