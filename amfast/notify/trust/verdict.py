"""One verdict on whether an alert's state can be trusted, and the one rule that follows from it.

An alert is *unconfirmed* for a :class:`Reason`. **An unconfirmed alert is left out of the notification.** If the
integration was notified of it as firing, its resolution stays pending. The reasons differ only in this:

=================  ==============================================  =====================  ========================
reason             the alert                                       if it is undelivered   the group's resolution
=================  ==============================================  =====================  ========================
NOT_REPEATED       has expired after a restart or a member's loss  it is sent             is sent
UNREACHED          has expired while reports could not arrive      it is sent             waits
STALE              is from disk, and may have resolved since       it waits               waits for two minutes
MAYBE_INHIBITED    may have an inhibiting alert yet to arrive      it waits               waits
=================  ==============================================  =====================  ========================

As with Alertmanager, the real resolution of another alert closes the incident of one that is NOT_REPEATED. If that
stayed open for an hour, the group's next outage would page nobody.

The group's resolution also waits while the node knows that it lacks alerts of the group: because some node has rejected
them for lack of memory, or because Prometheus has not resent them since the start.
"""

from collections.abc import Mapping
from copy import replace
from enum import Enum, auto
from typing import Final

from amfast.dispatch.flush import ALL_REPORTED_US, MARGIN_US, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.unconfirmed import ReportGap
from amfast.notify.decision.case import Case, Draft, Extension, View, Why
from amfast.notify.log.record import NO_HASHES, Hashes
from amfast.notify.log.rejection_log import rejected_until_ns
from amfast.notify.stages.stage import Stage

FLUSH_AGAIN_US: Final = 10_000_000
"""After a start, a group in which only stale alerts fire is flushed this often, to see whether they are repeated."""


class Reason(Enum):
    """Why an alert is unconfirmed. The module's docstring has the table."""

    NOT_REPEATED = auto()
    UNREACHED = auto()
    STALE = auto()
    MAYBE_INHIBITED = auto()


class TrustStage(Stage):
    """Finds the unconfirmed alerts. It drops none, because what is left out depends on each integration's record."""

    runs_without_alerts = True

    async def run(self, view: View) -> None:
        context, flush = self._context, view.flush
        alerts, clock = flush.alerts, context.clock
        by_reason: dict[Reason, Hashes] = {}
        lacks_alerts = False
        if context.run_out is not None and context.run_out.may_concern(alerts):
            if gaps := await context.run_out.among(alerts, clock):
                view.unconfirmed = frozenset(gaps)
                by_reason = _by_reason(gaps, flush)
            rejected_for_ns = rejected_until_ns(context.nflog, flush.group_key) - flush.now_ns
            if (lacks_alerts := rejected_for_ns > 0) and not alerts.firing:
                flush.group.flush_by(clock.monotonic_us() + rejected_for_ns // 1000 + MARGIN_US)
        cold_start = context.cold_start
        if cold_start is not None and cold_start.may_concern(view.alerts) and not cold_start.is_over:
            may_be_inhibited = self._muters.inhibitions.may_mute(view.alerts)
            if may_be_inhibited and (held := await cold_start.maybe_inhibited(view.alerts)):
                flush.group.flush_by(cold_start.until_us)
                by_reason[Reason.MAYBE_INHIBITED] = held - by_reason.get(Reason.NOT_REPEATED, NO_HASHES)
        may_await_repeats = alerts.resolved and flush.now_ns < context.started_ns + ALL_REPORTED_US * 1000
        if by_reason or lacks_alerts or may_await_repeats or context.restored.may_doubt(alerts):
            view.extend(_Unconfirmed(by_reason, lacks_alerts=lacks_alerts))

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        """The end of a cold start needs no time here: the stage asks for that flush, which is never skipped."""
        context = self._context
        if context.run_out is None or not context.run_out.may_concern(alerts):
            return None
        gaps = (await context.run_out.among(alerts, context.clock)).values()
        ends_us = [gap.until_us for gap in gaps if gap.until_us is not None]
        return flush.now_ns + (min(ends_us) - context.clock.monotonic_us()) * 1000 if ends_us else None


def _by_reason(gaps: Mapping[int, ReportGap], flush: Flush) -> dict[Reason, Hashes]:
    until_us = {hashed: gap.until_us for hashed, gap in gaps.items() if gap.is_cut_off and gap.until_us}
    if until_us:
        flush.group.flush_by(min(until_us.values()) + MARGIN_US)
    return {Reason.UNREACHED: frozenset(until_us), Reason.NOT_REPEATED: frozenset(gaps.keys() - until_us)}


class _Unconfirmed(Extension):
    __slots__ = ("_by_reason", "_lacks_alerts")

    def __init__(self, by_reason: Mapping[Reason, Hashes], *, lacks_alerts: bool) -> None:
        self._by_reason = by_reason
        self._lacks_alerts = lacks_alerts

    def is_idle(self, case: Case) -> bool:
        is_unconfirmed = self._by_reason or self._lacks_alerts or case.node.restored.may_doubt(case.alerts)
        return not is_unconfirmed and bool(case.alerts.firing or not _awaits_repeats_ns(case))

    def _verdict(self, case: Case) -> tuple[Mapping[Reason, Hashes], bool]:
        """The alerts that one integration's notification leaves out, and whether all that fire have lapsed.

        An alert that the last notification had in the same state stays in, unless it is stale.
        """
        record, alerts, restored = case.record, case.alerts, case.node.restored
        stale, have_lapsed = NO_HASHES, False
        if restored.downtimes:
            trusted, have_lapsed = restored.trusted(
                alerts, record.entry, record.pending, lists_all=case.is_primary
            )
            stale = (
                frozenset(alerts.hashes).difference(trusted.hashes) if trusted is not alerts else NO_HASHES
            )
        verdict = {Reason.STALE: stale}
        if self._by_reason:
            changed = stale.union(
                frozenset(alerts.firing).difference(record.firing),
                frozenset(alerts.resolved).difference(record.resolved),
            )
            for reason, hashes in self._by_reason.items():
                verdict[reason] = hashes & (
                    changed if reason is Reason.MAYBE_INHIBITED else changed - record.undelivered
                )
        if not case.role.send_resolved:
            # Alertmanager clears the entry of an alert that expires, and so notifies the alert's return.
            verdict.pop(Reason.UNREACHED, None)
        return verdict, have_lapsed

    def select(self, case: Case) -> Case:
        verdict, have_lapsed = self._verdict(case)
        record, restored, stale = case.record, case.node.restored, verdict[Reason.STALE]
        left_out = NO_HASHES.union(*verdict.values())
        if case.role.send_resolved:
            record = record.with_pending(
                (left_out - stale.intersection(case.alerts.resolved)) & record.notified
            )
        if case.is_primary:
            # These alerts are due, and are sent even if they end before they are confirmed.
            due = verdict.get(Reason.MAYBE_INHIBITED, NO_HASHES) - case.record.omitted
            if stale:
                due |= restored.overtaken(case.alerts).difference(record.notified, record.resolved)
            record = record.with_undelivered(due)
        held = self._by_reason.get(Reason.UNREACHED, NO_HASHES)
        case = case.with_record(record).without(left_out)
        if (have_lapsed or stale) and (left_us := (restored.doubted_until_ns - case.now_ns) // 1000) > 0:
            # Once something is notified, further extra flushes would page for every change of the group.
            wait_us = left_us if case.alerts.firing and not have_lapsed else min(left_us, FLUSH_AGAIN_US)
            return replace(case, held=held | stale, flush_again_us=wait_us + MARGIN_US)
        return replace(case, held=held)

    def holds_resolution(self, draft: Draft) -> bool:
        """Say pod a was paged, and pod b may be inhibited. If a ends now, a notification would read "resolved".

        Alertmanager's would have b. So the resolution waits, and goes along with b, or when b has ended too.
        """
        case = draft.case
        lacks_alerts = (
            self._lacks_alerts or self._by_reason.get(Reason.MAYBE_INHIBITED) or _awaits_repeats_ns(case)
        )
        return bool(lacks_alerts) or not case.held.isdisjoint(case.record.pending)

    def holds_repeat(self, draft: Draft) -> bool:
        """All alerts of the repeat come from disk, and may be over."""
        return draft.case.node.restored.await_senders(draft.case.alerts)

    def on_skipped(self, case: Case, _draft: Draft, why: Why) -> Case:
        if why is Why.AWAITS_SENDER and case.now_ns < case.node.restored.doubted_until_ns:
            return replace(case, flush_again_us=min(case.flush_again_us or FLUSH_AGAIN_US, FLUSH_AGAIN_US))
        if why is Why.NOT_OVER and case.flush_again_us is None and (left_ns := _awaits_repeats_ns(case)):
            return replace(case, flush_again_us=left_ns // 1000 + MARGIN_US)
        return case


def _awaits_repeats_ns(case: Case) -> int:
    """For how long the node still expects an alert that the entry has as firing and the group lacks; 0 if none.

    A new process gets the log at once, and the alerts only as Prometheus repeats them.
    """
    entry, node = case.record.entry, case.node
    left_ns = node.started_ns + ALL_REPORTED_US * 1000 - case.now_ns
    if left_ns <= 0 or entry is None or not (entry.timestamp_ns < node.started_ns or node.is_of_peer(entry)):
        return 0
    return left_ns if frozenset(entry.firing).difference(case.alerts.hashes, case.view.muted) else 0
