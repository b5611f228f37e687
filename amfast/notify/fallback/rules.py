"""The rules of a receiver with a fallback: :class:`PrimaryRules` for its own integrations, and :class:`FallbackRules`.

An alert that ends without having reached a primary joins the fallback's *backlog*. That is an undelivered alert in the
record of one of the fallback's integrations.
"""

from collections.abc import Iterable, Sequence
from copy import replace
from typing import Final

from amfast.model.flush_alerts import Alerts, only
from amfast.model.notification import Need, Notification
from amfast.model.timestamp import NS
from amfast.notify.decision import terms
from amfast.notify.decision.case import Case, Due, Extension, IntegrationRole, Settled
from amfast.notify.decision.rules import has_muted_changes
from amfast.notify.log.formats import READING_STEP_NS
from amfast.notify.log.log_keys import IntegrationName, Key
from amfast.notify.log.record import NO_HASHES, NO_RECORD, Hashes, Record, latest

FALLBACK_KEPT_NS: Final = 15 * 86_400 * NS
"""A fallback's entries are kept as if this were the repeat interval, as no repeat renews them until the resolution."""


class _Rules(Extension):
    __slots__ = ()

    def put_off(self, case: Case) -> Hashes:
        """A mute that begins after an alert's end only puts the alert off, unless the mute is an acknowledgement."""
        return case.view.muted_after_end - case.view.acknowledged


class PrimaryRules(_Rules):
    """``fallbacks`` has the name in the log and the role of each integration of the fallback."""

    __slots__ = ("_fallbacks",)

    def __init__(self, fallbacks: Sequence[tuple[IntegrationName, IntegrationRole]]) -> None:
        self._fallbacks = fallbacks

    def _records(self, case: Case) -> list[tuple[Key, IntegrationRole, Record]]:
        keys = [((case.key[0], *name), role) for name, role in self._fallbacks]
        return [(key, role, case.node.record_of(key)) for key, role in keys]

    def is_idle(self, case: Case) -> bool:
        return all(record is NO_RECORD for _, _, record in self._records(case))

    def on_lost(self, case: Case, lost: Hashes) -> Case:
        backlogs = (
            (key, record, _backlog(case, role, record, lost)) for key, role, record in self._records(case)
        )
        return replace(
            case,
            other_records=tuple((key, record.with_undelivered(new)) for key, record, new in backlogs if new),
        )

    def _to_correct(self, case: Case, firing: Iterable[int]) -> dict[int, int]:
        """When the fallback got each of these alerts as resolved, unless the primary has got it as firing since.

        Without ``send_resolved``, that resolution is the last notification, so the primary gets the next
        re-firing, once. If the fallback got it instead, it would need the next resolution too, and so on without end.
        """
        if case.role.send_resolved:
            return {}
        own = case.record
        sent_ns = latest(
            *[record.recovered_ns(firing) for _, role, record in self._records(case) if role.send_resolved]
        )
        paged_ns = latest(own.corrected_ns, dict.fromkeys(sent_ns.keys() & own.firing, own.at_ns))
        return {
            alert_hash: at_ns for alert_hash, at_ns in sent_ns.items() if at_ns > paged_ns.get(alert_hash, 0)
        }

    def new_again(self, case: Case, hashes: Hashes) -> Hashes:
        return hashes.union(self._to_correct(case, case.alerts.firing))

    def refiring(self, case: Case, hashes: Hashes) -> Hashes:
        if not case.view.acknowledged:
            return hashes
        alerts = case.flush.alerts
        sent_ns = self._to_correct(case, case.view.acknowledged.intersection(alerts.firing))
        return hashes.union(terms.within_episodes(alerts, sent_ns))

    def on_delivered(self, settled: Settled, due: Due) -> Settled:
        record = settled.record
        if not (sent_ns := self._to_correct(due.case.with_record(record), due.firing)):
            return settled
        # The entry forgets these alerts when they end. The note must not be rounded to before the resolution.
        corrected_ns = {alert_hash: at_ns + READING_STEP_NS for alert_hash, at_ns in sent_ns.items()}
        return settled._replace(record=replace(record, corrected_ns={**record.corrected_ns, **corrected_ns}))


class FallbackRules(_Rules):
    """``primaries`` are their cases for the same flush. A fallback that ``is_due`` gets the whole group."""

    __slots__ = ("_is_due", "_is_failing", "_primaries")

    def __init__(self, primaries: Sequence[Case], *, is_due: bool, is_failing: bool) -> None:
        self._primaries = primaries
        self._is_due = is_due
        self._is_failing = is_failing

    def has_changes(self, case: Case) -> bool:
        """Whether an alert that the fallback knows has ended or re-fired, which it gets even if it is not due."""
        known = (case.record.notified - case.view.unconfirmed) | case.record.undelivered
        has_ended = not known.isdisjoint(case.alerts.resolved)
        return has_ended or has_muted_changes(case) or bool(self._resolved_only_here(case))

    def prepare(self, case: Case) -> Case:
        return self._whole_group(case) if self._is_due else self._known_alerts(case)

    def _known_alerts(self, case: Case) -> Case:
        """A fallback that is not due gets only the alerts that it knows, and its backlog.

        While the receiver fails, it also gets the firing ones that the receiver lacks. A resolution alone could read as
        the end of the whole group, and a second notification would follow within seconds.
        """
        firing = frozenset(case.alerts.firing)
        paged = firing.intersection(*[primary.record.firing for primary in self._primaries])
        record = case.record.without_undelivered(paged)
        hashes = record.notified_or_due | self._resolved_only_here(case)
        if record.firing and self._is_failing:
            hashes |= firing - paged
        return replace(case, record=record, alerts=only(case.alerts, hashes))

    def _whole_group(self, case: Case) -> Case:
        """A fallback that is due gets the whole group, but for delivered resolutions of alerts that it never had."""
        record = case.record
        for primary in self._primaries:
            ended = primary.record.undelivered.intersection(case.alerts.resolved)
            ended -= terms.named_as_over(primary.record, case.alerts)
            record = record.with_undelivered(_backlog(primary, case.role, record, ended))
        delivered = frozenset(case.alerts.resolved) - record.notified_or_due
        for primary in self._primaries:
            delivered = terms.ended_before(case.alerts, primary.record.recovered_ns(delivered))
        return case.with_record(record).without(delivered)

    def _resolved_only_here(self, case: Case) -> Hashes:
        """The alerts that fire again after their resolution has reached the fallback, and not a primary.

        That primary still has them as firing. It makes no attempt, so no failure brings them to the fallback.
        """
        if not case.role.send_resolved or not (sent_ns := case.record.recovered_ns(case.alerts.firing)):
            return NO_HASHES
        records = [primary.record for primary in self._primaries if primary.role.send_resolved]
        return NO_HASHES.union(
            *[terms.later_than(sent_ns, each.at_ns).intersection(each.firing) for each in records]
        )

    def new_again(self, case: Case, _hashes: Hashes) -> Hashes:
        """A fallback goes by the episode alone: a duplicate is better than an outage hidden by a reused start."""
        if case.role.send_resolved:
            return case.record.unlogged_ends | terms.new_episodes(case, case.alerts, ignores_starts=True)
        return case.record.unlogged_ends | self._over_since_notified(case)

    def _over_since_notified(self, case: Case) -> Hashes:
        """For a fallback without ``send_resolved`` that is due, the alerts that have been over since it got them."""
        if case.record.entry is None or not self._is_due:
            return NO_HASHES
        alerts: Alerts = case.flush.alerts if case.view.acknowledged else case.alerts
        sent_ns = latest(
            *[each.record.recovered_ns(alerts.firing) for each in self._primaries if each.role.send_resolved]
        )
        return terms.new_episodes(case, alerts, ignores_starts=True) | terms.later_than(
            sent_ns, case.record.at_ns
        )

    def refiring(self, case: Case, hashes: Hashes) -> Hashes:
        """A fallback that is due gets its primaries' re-firing alerts. It leaves its own to primaries that work."""
        if not case.view.acknowledged:
            return hashes
        undelivered = NO_HASHES.union(*[primary.refiring for primary in self._primaries if self._is_due])
        hashes |= undelivered - case.record.notified
        if not case.role.send_resolved:
            return hashes | (undelivered and undelivered & self._over_since_notified(case))
        sent_ns = case.record.recovered_ns(hashes - undelivered)
        handled = frozenset(sent_ns)
        for record in (primary.record for primary in self._primaries if primary.role.send_resolved):
            paged = handled.intersection(record.firing) - terms.later_than(sent_ns, record.at_ns - 1)
            handled = paged.union(record.recovered_ns(handled))
        return hashes - handled

    def annotate(self, notification: Notification, due: Due) -> None:
        """Somebody knows of the alerts that have reached all primaries, so those go last if the message is cut."""
        notification.must_be_noticed |= bool(due.newly_firing())
        needs_by_primary = [_still_known(replace(primary, alerts=due.alerts)) for primary in self._primaries]
        known = set(due.alerts.firing).intersection(*needs_by_primary) - due.case.view.acknowledged
        needs = {each: min(needs[each] for needs in needs_by_primary) for each in known if needs_by_primary}
        notification.needs = {**notification.needs, **needs}

    def on_delivered(self, settled: Settled, _due: Due) -> Settled:
        return settled._replace(interval_ns=max(settled.interval_ns, FALLBACK_KEPT_NS))


def _still_known(primary: Case) -> dict[int, Need]:
    paged = frozenset(primary.alerts.firing).intersection(primary.record.firing)
    paged -= terms.new_episodes(primary, primary.alerts)
    reminded = paged & primary.view.reminders(primary.record.at_ns)
    return dict.fromkeys(paged, Need.PAGED) | dict.fromkeys(reminded, Need.REMINDED)


def _backlog(primary: Case, role: IntegrationRole, record: Record, lost: Hashes) -> Hashes:
    """Those of a primary's ``lost`` alerts that a fallback with this role and record was not notified of."""
    new = lost - record.notified_or_due
    if not role.send_resolved:
        # Its entry keeps an alert as firing after the end, and says nothing of a later outage.
        signs_ns = latest(terms.episodes_ns(primary.alerts, lost), primary.record.recovered_ns(lost))
        new |= terms.later_than(signs_ns, record.at_ns).intersection(record.firing) - record.undelivered
    sent_ns = record.recovered_ns(new)
    since_ns = primary.waiting_since_ns or primary.now_ns
    ends = terms.ends_ns(primary.alerts, sent_ns).items()
    return new.difference(
        alert_hash for alert_hash, end_ns in ends if sent_ns[alert_hash] >= min(since_ns, end_ns)
    )
