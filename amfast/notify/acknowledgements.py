"""What acknowledgements change in a notification (docs/reference/delivery.md, Acknowledgements and escalation).

An acknowledgement is a silence, so ``SilenceStage`` drops its alerts. Unlike other silenced alerts they stay in the
notifications, their resolutions are sent, and they are notified again when they re-fire or the acknowledgement ends.
``oncall/`` creates and ends acknowledgements.
"""

from collections.abc import Mapping
from copy import replace

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts, only
from amfast.model.notification import Need, Notification
from amfast.notify.decision import terms
from amfast.notify.decision.case import Case, Draft, Due, Extension, Settled, View, Why
from amfast.notify.log.formats import READING_STEP_NS, lists_muted
from amfast.notify.log.receiver_data import ACKNOWLEDGED_AT, acknowledged_ns, all_listed_ns
from amfast.notify.log.record import NO_HASHES, Hashes, Times
from amfast.notify.stages.stage import Stage


class AcknowledgementStage(Stage):
    """Marks the alerts that only acknowledgements silence, before ``SilenceStage`` drops them."""

    async def run(self, view: View) -> None:
        silences, flush, alerts = self._muters.silences, view.flush, view.alerts
        if not (silences.has_acknowledgements and silences.may_mute(alerts)):
            return
        acknowledged_by, ends_ns = await silences.acknowledged(alerts, flush.now_ns)
        # The first flush of a new episode may come before the periodic check has released its alert.
        if (release_ended := self._context.release_ended) is not None and await release_ended(
            (alerts.labels_at(position), silence_ids) for position, silence_ids in acknowledged_by.items()
        ):
            acknowledged_by, ends_ns = await silences.acknowledged(alerts, flush.now_ns)
        if not acknowledged_by and not ends_ns:
            return
        hashes = alerts.hashes
        view.acknowledged = frozenset([hashes[position] for position in acknowledged_by])
        ended_ns = {
            hashes[position]: at_ns for position, at_ns in ends_ns.items() if not alerts.has_ended(position)
        }
        view.extend(_Acknowledged(alerts, view.acknowledged, ended_ns))
        # A new group inherits which of these alerts were notified as resolved under another key.
        for delivery in self._setup.all_deliveries if flush.number == 1 else ():
            if delivery.role.send_resolved:
                self._context.outbox.inheritance.take_resolutions(
                    delivery.key(flush), flush, view.acknowledged
                )

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        """``SilenceStage`` knows when acknowledgements end."""


class _Acknowledged(Extension):
    """``among`` are the alerts that reached the stage, and ``ended_ns`` says when their acknowledgements ended."""

    __slots__ = ("_among", "_ended_ns", "_firing", "_hashes")

    def __init__(self, among: Alerts, hashes: Hashes, ended_ns: Times) -> None:
        self._among = among
        self._hashes = hashes
        self._firing = hashes.difference(among.resolved)
        self._ended_ns = ended_ns

    def has_muted_changes(self, case: Case) -> bool:
        return self._firing != self._hashes or bool(case.refiring)

    def select(self, case: Case) -> Case:
        """An acknowledged alert stays in the notifications, or its group could seem resolved while it fires.

        An escalation receiver or a fallback gets only the alerts that it knows, since the others must not escalate.
        """
        known = case.refiring.union(case.record.notified if case.role.send_resolved else case.record.firing)
        if case.is_primary:
            known |= self._firing
        if not (added := known & self._hashes):
            return case
        return replace(case, alerts=only(self._among, added.union(case.alerts.hashes)))

    def refiring(self, case: Case, hashes: Hashes) -> Hashes:
        """The acknowledged alerts that fire, although their last notification may have been a resolution.

        For an escalation receiver or a fallback, a resolution counts only within the alert's present episode.
        """
        if not case.role.send_resolved:
            return hashes
        record = case.record
        maybe_resolved = record.unlogged_ends.union(() if record.partial is None else record.partial.resolved)
        sent_ns = record.recovered_ns(self._firing)
        resolved = sent_ns if case.is_primary else terms.within_episodes(self._among, sent_ns)
        return hashes.union(self._overlooked(case), self._firing & maybe_resolved, resolved)

    def _overlooked(self, case: Case) -> Hashes:
        """The acknowledged alerts that still fire, although a Go member has just resolved their whole group."""
        entry = case.record.entry
        # An entry with only muted alerts stands for no notification (``decision/muted_alerts.py``).
        if entry is None or entry.firing or (lists_muted(entry) and not entry.resolved):
            return NO_HASHES
        return self._firing & case.record.omitted if case.node.is_of_go_member(entry) else NO_HASHES

    def reminders(self, notified_ns: int) -> Hashes:
        """Nobody works on an alert whose acknowledgement has ended, so the alert is notified again."""
        return terms.later_than(self._ended_ns, notified_ns)

    def amend(self, draft: Draft) -> Draft:
        case, entry = draft.case, draft.case.record.entry
        draft = replace(draft, unattended=frozenset(draft.unattended) - (self._hashes - case.refiring))
        if entry is None:
            return draft
        # The entry is written after the response, and an acknowledgement may have ended since the request was built.
        made_before_ns = entry.timestamp_ns - min(all_listed_ns(entry), acknowledged_ns(entry))
        if not (reminders := case.view.reminders(case.flush.now_ns - case.age_ns - made_before_ns)):
            return draft
        return replace(draft, reminders=reminders, is_repeat_due=terms.listed_ago_ns(case) > 0)

    def on_skipped(self, case: Case, draft: Draft, why: Why) -> Case:
        """If all firing alerts are acknowledged, Alertmanager clears the entry, so the others' return is notified."""
        role, record = case.role, case.record
        is_exempt = role.send_resolved or role.fallback_for or case.is_outdated or why is Why.AWAITS_SENDER
        if is_exempt or not (draft.resolved and self._hashes.issuperset(draft.shown.firing)):
            return case
        ended = frozenset(record.firing) - self._hashes - record.unlogged_ends
        return case.with_record(
            record.with_ends(ended, max(case.flush.now_ns, record.at_ns) + READING_STEP_NS)
        )

    def annotate(self, notification: Notification, due: Due) -> None:
        """A chat must post, and not silently edit an earlier message, for a reminder or an alert that joins."""
        newly_firing = due.newly_firing()
        notification.must_be_noticed |= bool(due.reminders or (self._hashes and newly_firing))
        reminded = due.reminders.intersection(due.firing) - newly_firing if newly_firing else NO_HASHES
        notification.needs = (
            dict.fromkeys(reminded, Need.REMINDED)
            | dict(notification.needs)
            | dict.fromkeys(self._firing, Need.ACKNOWLEDGED)
            | dict.fromkeys(due.case.refiring, Need.REFIRING)
        )

    def entry_texts(self, due: Due) -> Mapping[str, str]:
        return {} if self._firing.isdisjoint(due.firing) else {ACKNOWLEDGED_AT: str(due.case.flush.now_ns)}

    def on_delivered(self, settled: Settled, due: Due) -> Settled:
        """Peers have to know the resolution of an acknowledged alert for as long as the alert may re-fire."""
        if not due.case.role.send_resolved:
            return settled
        overlooked = self._overlooked(due.case.with_record(settled.record))
        recovered = self._hashes.intersection(due.resolved).difference(due.case.record.resolved)
        record = settled.record.with_ends(recovered, due.case.flush.now_ns)
        corrects_go = bool(overlooked) and (self._firing | record.omitted).issuperset(due.firing)
        return settled._replace(record=record, hides_firing=corrects_go)
