"""The verdict on whether an alert's state can be trusted, and the one rule that follows from it.

**An unconfirmed alert is left out of the notification.** If the integration was notified of the alert as firing, the
alert's resolution stays pending. The reasons (:class:`~amfast.model.unconfirmed.Unconfirmed`) differ only in this:

=================  ===========================  =====================
reason             if the alert is undelivered  the group's resolution
=================  ===========================  =====================
NOT_REPEATED       it is sent                   is sent
UNREACHED          it is sent                   waits
STALE              it waits                     waits for two minutes
INHIBITOR_AWAITED  it waits                     waits
REJECTED           (the node lacks the alert)   waits
=================  ===========================  =====================

As with Alertmanager, the real resolution of another alert closes the incident of one that is NOT_REPEATED. If that
incident stayed open for an hour, the group's next outage would page nobody.

After a start, the group's resolution also waits for the notified alerts that Prometheus has not resent yet.
"""

from collections.abc import Mapping
from copy import replace
from typing import Final

from amfast.dispatch.flush import ALL_REPORTED_US, MARGIN_US, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.unconfirmed import ReportGap, Unconfirmed
from amfast.notify.decision.case import Case, Draft, Extension, View, Why
from amfast.notify.log.record import NO_HASHES, Hashes
from amfast.notify.log.rejection_log import rejected_until_ns
from amfast.notify.stages.stage import Stage

FLUSH_AGAIN_US: Final = 10_000_000
"""After a start, a group in which only stale alerts fire is flushed this often, to see whether they were resent."""
Verdict = dict[Unconfirmed, Hashes]
"""The hashes of the unconfirmed alerts, by reason."""


class TrustStage(Stage):
    """Finds the unconfirmed alerts. It drops none, because what is left out depends on each integration's record."""

    runs_without_alerts = True

    async def run(self, view: View) -> None:
        context, flush = self._context, view.flush
        alerts, clock = flush.alerts, context.clock
        verdict: Verdict = {}
        if context.report_gaps is not None and context.report_gaps.may_concern(alerts):
            if gaps := await context.report_gaps.find(alerts, clock):
                view.unconfirmed = frozenset(gaps)
                verdict = _by_reason(gaps, flush)
            if (rejected_for_ns := rejected_until_ns(context.nflog, flush.group_key) - flush.now_ns) > 0:
                verdict[Unconfirmed.REJECTED] = NO_HASHES
                if not alerts.firing:
                    flush.group.flush_by(clock.monotonic_us() + rejected_for_ns // 1000 + MARGIN_US)
        cold_start = context.cold_start
        if cold_start is not None and cold_start.may_concern(view.alerts) and not cold_start.is_over:
            may_be_inhibited = self._muters.inhibitions.may_mute(view.alerts)
            if may_be_inhibited and (held := await cold_start.awaiting_inhibitor(view.alerts)):
                flush.group.flush_by(cold_start.until_us)
                expired = verdict.get(Unconfirmed.NOT_REPEATED, NO_HASHES)
                verdict[Unconfirmed.INHIBITOR_AWAITED] = held - expired
        may_await_repeats = alerts.resolved and flush.now_ns < context.started_ns + ALL_REPORTED_US * 1000
        if verdict or may_await_repeats or context.restored.may_concern(alerts):
            view.extend(_LeaveOutUnconfirmed(verdict))

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        """The end of a cold start needs no time here: the stage asks for that flush, which is never skipped."""
        context = self._context
        if context.report_gaps is None or not context.report_gaps.may_concern(alerts):
            return None
        gaps = (await context.report_gaps.find(alerts, context.clock)).values()
        ends_us = [gap.until_us for gap in gaps if gap.until_us is not None]
        return flush.now_ns + (min(ends_us) - context.clock.monotonic_us()) * 1000 if ends_us else None


def _by_reason(gaps: Mapping[int, ReportGap], flush: Flush) -> Verdict:
    """Also asks for a flush at the end of the first gap that holds the group's resolution back."""
    unreached = frozenset(hashed for hashed, gap in gaps.items() if gap.reason is Unconfirmed.UNREACHED)
    if ends_us := [until_us for hashed in unreached if (until_us := gaps[hashed].until_us)]:
        flush.group.flush_by(min(ends_us) + MARGIN_US)
    return {Unconfirmed.UNREACHED: unreached, Unconfirmed.NOT_REPEATED: frozenset(gaps) - unreached}


class _LeaveOutUnconfirmed(Extension):
    """Applies the verdict on a flush. It adds the STALE alerts, which depend on each integration's entry."""

    __slots__ = ("_verdict",)

    def __init__(self, verdict: Verdict) -> None:
        self._verdict = verdict

    def is_idle(self, case: Case) -> bool:
        is_unconfirmed = self._verdict or case.node.restored.may_concern(case.alerts)
        return not is_unconfirmed and bool(case.alerts.firing or not _awaits_repeats_ns(case))

    def _verdict_for(self, case: Case, stale: Hashes) -> Verdict:
        """The alerts that one integration's notification leaves out.

        An alert that the last notification had in the same state stays in, unless it is stale.
        """
        record, alerts = case.record, case.alerts
        verdict = {Unconfirmed.STALE: stale}
        if self._verdict:
            changed = stale.union(
                frozenset(alerts.firing).difference(record.firing),
                frozenset(alerts.resolved).difference(record.resolved),
            )
            for reason, hashes in self._verdict.items():
                still_sent = NO_HASHES if reason is Unconfirmed.INHIBITOR_AWAITED else record.undelivered
                verdict[reason] = (hashes & changed) - still_sent
        if not case.role.send_resolved:
            # Alertmanager clears the entry of an alert that expires, and so notifies the alert's return.
            verdict.pop(Unconfirmed.UNREACHED, None)
        return verdict

    def select(self, case: Case) -> Case:
        record, restored = case.record, case.node.restored
        stale, all_lapsed = restored.stale(
            case.alerts, record.entry, record.pending, lists_all=case.is_primary
        )
        verdict = self._verdict_for(case, stale)
        left_out = NO_HASHES.union(*verdict.values())
        if case.role.send_resolved:
            # A stale alert that the entry omits must not become pending, because a pending alert is never stale.
            stale_in_entry = stale.intersection(case.alerts.firing, record.firing)
            record = record.with_pending(((left_out - stale) & record.notified) | stale_in_entry)
        if case.is_primary:
            # These alerts are due, and are sent even if they end before they are confirmed.
            due = verdict.get(Unconfirmed.INHIBITOR_AWAITED, NO_HASHES) - case.record.omitted
            if stale:
                due |= restored.missed_in_downtime(case.alerts).difference(record.notified, record.resolved)
            record = record.with_undelivered(due)
        held = self._verdict.get(Unconfirmed.UNREACHED, NO_HASHES)
        case = case.with_record(record).without(left_out)
        if (all_lapsed or stale) and (left_us := (restored.resent_by_ns - case.now_ns) // 1000) > 0:
            # Once something is notified, further extra flushes would page for every change of the group.
            wait_us = left_us if case.alerts.firing and not all_lapsed else min(left_us, FLUSH_AGAIN_US)
            return replace(case, held=held | stale, flush_again_us=wait_us + MARGIN_US)
        return replace(case, held=held)

    def holds_resolution(self, draft: Draft) -> bool:
        """Say pod a was paged, and pod b awaits its inhibitor. If a ends now, a notification would read "resolved".

        Alertmanager's notification would have b. So the resolution is sent along with b, or when b has ended too.
        """
        case, verdict = draft.case, self._verdict
        lacks_alerts = Unconfirmed.REJECTED in verdict or verdict.get(Unconfirmed.INHIBITOR_AWAITED)
        return bool(lacks_alerts or _awaits_repeats_ns(case)) or not case.held.isdisjoint(case.record.pending)

    def holds_repeat(self, draft: Draft) -> bool:
        """A repeat waits if all its alerts come from disk, because they may have resolved."""
        return draft.case.node.restored.await_senders(draft.case.alerts)

    def on_skipped(self, case: Case, _draft: Draft, why: Why) -> Case:
        if why is Why.AWAITS_SENDER and case.now_ns < case.node.restored.resent_by_ns:
            return replace(case, flush_again_us=min(case.flush_again_us or FLUSH_AGAIN_US, FLUSH_AGAIN_US))
        if why is Why.NOT_OVER and case.flush_again_us is None and (left_ns := _awaits_repeats_ns(case)):
            return replace(case, flush_again_us=left_ns // 1000 + MARGIN_US)
        return case


def _awaits_repeats_ns(case: Case) -> int:
    """For how long the node still expects an alert that the entry has as firing and the group lacks; 0 if none.

    A new process gets the log at once, and the alerts only as Prometheus resends them.
    """
    entry, node = case.record.entry, case.node
    left_ns = node.started_ns + ALL_REPORTED_US * 1000 - case.now_ns
    if left_ns <= 0 or entry is None or not (entry.timestamp_ns < node.started_ns or node.is_of_peer(entry)):
        return 0
    return left_ns if frozenset(entry.firing).difference(case.alerts.hashes, case.view.muted) else 0
