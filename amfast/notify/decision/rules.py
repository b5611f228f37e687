"""The rules of delivery: :func:`decide` says what is due, and :func:`settle` records the outcome of an attempt.

Both are pure. They get a case (``case.py``) and return a new record (``log/record.py``). Begin with the four tables at
the end of this file: each row is a function whose docstring states the rule.

1. ``SELECTION`` says which alerts a notification would have.
2. ``NEW_AGAIN`` says which of them are new, although the last notification had them as firing.
3. ``REASONS`` says whether the notification is sent, and why. The first row that applies decides.
4. ``OUTCOMES`` says what is recorded of a notification that was not delivered.

The selected alerts are those of the new entry. The notification shows the missed ones among them as firing, and may
lack resolved ones. The rules of a feature are not here, but in its :class:`~amfast.notify.decision.case.Extension`.

Alertmanager's ``DedupStage`` is only the third table: see docs/development/alertmanager/notify.md, Deduplication. For
most flushes the others change nothing, and ``fast_path.py`` predicts the decision.
"""

from collections.abc import Callable, Mapping, Sequence
from copy import replace
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from amfast.config.receivers.common import block_of
from amfast.model.flush_alerts import Alerts, only, without
from amfast.model.timestamp import NS
from amfast.notify.decision import terms
from amfast.notify.decision.case import (
    ALL_RESOLVED,
    FIRST,
    MORE_FIRING,
    REPEAT,
    SOME_RESOLVED,
    Case,
    Draft,
    Due,
    Settled,
    Why,
)
from amfast.notify.decision.storms import drop_named
from amfast.notify.log.formats import READING_STEP_NS
from amfast.notify.log.receiver_data import announced_in, surely_firing_in
from amfast.notify.log.record import NO_HASHES, Hashes, Lost, Partial, Record, united

_WAIT_MAX_NS: Final = 86_400 * NS


class Outcome(Enum):
    """What has become of a notification. ``OUTCOMES`` says what is recorded for each."""

    DELIVERED = auto()
    WAITS = auto()
    UNANSWERED = auto()
    """An attempt has had no response, and may have arrived."""
    AMBIGUOUS = auto()
    """An attempt has failed with an error that a service may also return after it has accepted a message."""
    TOO_LARGE = auto()
    REACHED_SOME = auto()
    """The mail server has accepted some recipients, and rejected others."""
    LEFT_WITH_SOME = auto()
    """The mail is not retried in this form, and some recipients may have received it."""


class Decision(Struct, frozen=True):
    """``case`` has the new record. Without ``due``, nothing is sent."""

    why: Why
    case: Case
    due: Due | None = None


def decide(case: Case) -> Decision:
    """Say what is due for an integration."""
    extensions = case.view.extensions
    for extension in extensions:
        case = extension.prepare(case)
    case = keep_muted_pending(case)
    if not case.alerts and not has_muted_changes(case):
        return Decision(Why.MUTED, case)
    for select in (*[extension.select for extension in extensions], *SELECTION):
        case = select(case)
    draft = _draft(case)
    for extension in extensions:
        draft = extension.amend(draft)
    for applies, why, reason in REASONS:
        if applies(draft):
            if reason is None:
                return Decision(why, _skipped(draft, why))
            return Decision(why, case, _due(draft, reason))
    raise AssertionError("the last row of REASONS always applies")


def settle(record: Record, due: Due, outcome: Outcome) -> Settled:
    """Record the outcome of a notification. ``record`` is the current one, as a peer may have delivered meanwhile."""
    if outcome is Outcome.DELIVERED:
        return _delivered(record, due)
    for note in OUTCOMES[outcome]:
        record = note(record, due)
    return Settled(record)


# Muted alerts


def keep_muted_pending(case: Case) -> Case:
    """A receiver that may know an alert as firing gets its resolution, even if the alert is muted by then."""
    view, record = case.view, case.record
    if not case.role.send_resolved or not (view.muted or record.pending):
        return case
    # A mute ends the attempts, one of which may have opened an incident. The attempts for a re-firing alert go on.
    maybe_notified = record.maybe_fired and record.maybe_fired - case.refiring
    in_group = record.pending if view.is_escalation else record.pending.intersection(case.alerts.hashes)
    pending = united(united(record.notified, maybe_notified).intersection(view.muted), in_group)
    if not (pending or record.pending):
        return case
    # An unchanged note is written again, or the log would let it expire.
    return case.with_record(replace(record, pending=pending))


def has_muted_changes(case: Case) -> bool:
    """Whether a muted alert has resolved or fires again, which may matter although none has passed the stages."""
    return _has_muted_resolution(case) or any(each.has_muted_changes(case) for each in case.view.extensions)


def _has_muted_resolution(case: Case) -> bool:
    """Without ``send_resolved`` the entry has to forget a muted alert that ends, or its next outage pages nobody."""
    resolved = () if case.role.send_resolved else case.view.muted_resolved
    return bool(resolved) and not frozenset(resolved).isdisjoint(case.record.firing)


def _still_undelivered(case: Case) -> Hashes:
    """An undelivered alert is dropped if it is silenced or inhibited while it waits.

    A time interval only postpones the alert, which was due before the interval began and which nobody chose to mute.
    """
    view = case.view
    if view.is_quiet_time or not view.muted:
        return case.record.undelivered
    return case.record.undelivered - frozenset(view.muted).difference(
        *[each.put_off(case) for each in view.extensions]
    )


# Which alerts a notification has


def _drop_old_resolutions(case: Case) -> Case:
    """With ``only_changes``, a resolution is sent once, however often Prometheus repeats it."""
    return case.without(terms.old_resolutions(case.record, case.alerts)) if case.role.only_changes else case


def _announce_or_give_up(case: Case) -> Case:
    """An undelivered alert that has resolved is *missed*, and still sent as firing, unless it is given up as *lost*.

    An attempt without a response may have opened an incident for a lost alert, so its resolution is still sent.
    """
    record = case.record
    if not record.undelivered:
        return case
    undelivered = _still_undelivered(case)
    ended = undelivered.intersection(case.alerts.resolved)
    lost = _lost_already(case, ended)
    if given_up := _to_give_up(case, ended - lost):
        lost |= given_up
        is_rejected = case.down_error is None or not case.down_error.retry
        earlier = record.rejected.intersection(case.alerts.resolved) if is_rejected else NO_HASHES
        record = replace(record, lost=Lost(lost | earlier, case.now_ns, is_rejected))
    record = replace(record, undelivered=undelivered - lost if lost else undelivered).with_pending(
        lost & record.maybe_fired
    )
    case = replace(case, record=record, missed=ended - lost, given_up=given_up)
    for extension in case.view.extensions if lost else ():
        case = extension.on_lost(case, lost)
    return case


def _lost_already(case: Case, ended: Hashes) -> Hashes:
    """A peer may have given alerts up during this wait, or the last process after it had saved them as undelivered."""
    if (lost := case.record.lost) is None:
        return NO_HASHES
    if lost.at_ns >= (case.waiting_since_ns or case.now_ns):
        return ended & lost.hashes
    if not case.waiting_since_ns:
        return terms.ended_before(case.alerts, dict.fromkeys(ended & lost.hashes, lost.at_ns))
    return NO_HASHES


def _to_give_up(case: Case, ended: Hashes) -> Hashes:
    """Nobody wants a backlog after a long outage, so a resolved alert is retried only as long as by Alertmanager.

    Alertmanager may flush an alert just before its end, and retries until the deadline of its last node's flush. Say
    ``group_interval`` is 5 minutes, Slack is down from 10:00, and an alert fires from 10:01 to 10:03. If an attempt
    fails after 10:08, the alert is lost. Each node adds its own peer wait, so that only the first reports the loss.
    A notification that is only queued is tried for a day, and so is that of a fallback, which is the last resort.
    """
    if not (since_ns := case.waiting_since_ns):
        return NO_HASHES
    if case.now_ns - since_ns > _WAIT_MAX_NS:
        return ended
    if case.down_error is None or case.role.fallback_for:
        return NO_HASHES
    if not case.down_error.retry:
        return ended
    # A sender may date the end back, so the time does not count from before the wait.
    surely_over = ended - case.view.unconfirmed if since_ns < case.expired_ns else NO_HASHES
    return terms.ended_before(case.alerts, dict.fromkeys(surely_over, case.expired_ns))


def _drop_rejected(case: Case) -> Case:
    """Lost alerts of a notification that the service has rejected are left out, or it would reject the next one too."""
    if case.record.lost is None:
        return case
    return case.without(case.record.rejected.intersection(case.alerts.resolved) - case.record.notified_or_due)


# Which alerts of the last notification are new again


def new_again(case: Case) -> Hashes:
    """The alerts that are new, although the entry has them as firing."""
    hashes = NO_HASHES.union(*[find(case) for find in NEW_AGAIN])
    for extension in case.view.extensions:
        hashes = extension.new_again(case, hashes)
    return hashes


def _begun_anew(case: Case) -> Hashes:
    """A new episode is new to every integration."""
    return terms.new_episodes(case, case.alerts)


def _ended_since(case: Case) -> Hashes:
    """An alert is new after an end that the entry does not show.

    Examples are a resolution that was held back or got no response, and an alert that had resolved when it was sent.
    """
    record, entry = case.record, case.record.entry
    if case.role.send_resolved or not (entry and entry.receiver_data) or case.node.is_of_go_member(entry):
        return record.unlogged_ends
    return record.unlogged_ends.union(frozenset(entry.firing) - surely_firing_in(entry))


def _back_in_new_group(case: Case) -> Hashes:
    """Without ``send_resolved``, Alertmanager clears the entry when its group ends, and so notifies every return.

    The entry has missed the group's end if its destination was not in the configuration then, or if only copies from
    members, which Alertmanager would not have, have kept the group alive.
    """
    alerts, record = case.alerts, case.record
    if case.role.send_resolved:
        return NO_HASHES
    if len(earlier := alerts.begun_before(record.at_ns + 1)) == len(alerts):
        return NO_HASHES
    back = only(alerts.without(earlier).still_firing(), frozenset(record.firing))
    if back and (steady := alerts.at(earlier).still_firing()):
        is_new_group = case.node.are_copies(steady) and not case.node.are_copies(back)
        return frozenset(back.hashes if is_new_group else ())
    # An entry that a peer wrote during this flush has missed no end, although a start may lie in the future.
    flush_began_ns = case.flush.first_now_ns or case.flush.now_ns
    if not case.flush.is_first or flush_began_ns <= record.at_ns <= case.now_ns:
        return NO_HASHES
    # An alert without ``startsAt`` also has a later start if it is only new to this node.
    return frozenset(back.hashes) - terms.later_than(terms.episodes_ns(alerts, back.hashes), record.at_ns)


# Whether the notification is sent


def _draft(case: Case) -> Draft:
    shown = case.alerts.as_firing(case.missed) if case.missed else case.alerts
    resolved, returned = shown.resolved, case.missed
    if not shown.firing and _has_muted_resolution(case):
        resolved += case.view.muted_resolved
    if (entry := case.record.entry) is None:
        return Draft(case, shown, resolved, shown.firing, returned)
    known = frozenset(entry.firing)
    if again := new_again(case) | case.record.undelivered:
        returned |= again.intersection(known, shown.firing)
    is_repeat_due = terms.listed_ago_ns(case) > terms.repeat_after_ns(case)
    return Draft(
        case, shown, resolved, shown.firing, returned, known - returned if returned else known, is_repeat_due
    )


def _begins(draft: Draft) -> bool:
    """An alert fires, and the receiver knows of none. That is also so when the entry has expired without a repeat."""
    return bool(draft.unattended) and not draft.known


def _grows(draft: Draft) -> bool:
    """A further alert fires."""
    return not draft.known.issuperset(draft.unattended)


def _is_over(draft: Draft) -> bool:
    """Nothing fires, and an alert that the receiver knows has ended.

    Alertmanager accepts any resolved alert here. A node that lacks the alerts which its peers have notified would then
    clear the entry, and their resolution would never be sent. Without ``send_resolved`` only the entry is written, for
    any resolved alert, unless a member with other routes may still have the other alerts in its group.
    """
    if draft.shown.firing or not draft.resolved:
        return False
    entry = draft.case.record.entry
    if not draft.case.role.send_resolved and not (entry and draft.case.node.is_of_other_routes(entry)):
        return bool(draft.known)
    return not united(draft.known, draft.case.record.omitted).isdisjoint(draft.resolved)


def _only_seems_over(draft: Draft) -> bool:
    """The notification would close the group's incident only because an alert is missing, held back or muted."""
    if not (draft.case.role.send_resolved and _is_over(draft)):
        return False
    view = draft.case.view
    if any(extension.holds_resolution(draft) for extension in view.extensions):
        return True
    has_muted_firing = len(view.muted) > len(view.muted_resolved)
    return has_muted_firing and terms.are_put_off(
        draft.case, draft.case.record.notified.intersection(draft.resolved)
    )


def _shrinks(draft: Draft) -> bool:
    """An alert has resolved while others fire, and no notification has said so.

    Behind a load balancer a repeated resolution reaches some nodes only, so the entry of a peer may lack it.
    """
    if not (draft.resolved and draft.shown.firing and draft.case.role.send_resolved):
        return False
    record = draft.case.record
    unlisted = frozenset(draft.resolved).difference(record.resolved)
    if record.entry is None:
        unlisted &= record.omitted
    return bool(unlisted and unlisted - terms.ended_before(draft.shown, record.recovered_ns(unlisted)))


def _has_nothing_open(draft: Draft) -> bool:
    """Nothing fires."""
    return not draft.shown.firing


def _is_unchanged(draft: Draft) -> bool:
    """No repeat is due, or all firing alerts are acknowledged."""
    return not (draft.is_repeat_due and draft.unattended)


def _is_repeat_held(draft: Draft) -> bool:
    """A feature holds the repeat back."""
    return any(extension.holds_repeat(draft) for extension in draft.case.view.extensions)


def _reminds(draft: Draft) -> bool:
    """An acknowledgement has ended, and its alert still fires."""
    return bool(draft.reminders)


def _due(draft: Draft, reason: str) -> Due:
    case, sent = draft.case, draft.shown
    if draft.resolved and not case.role.send_resolved:
        sent = sent.still_firing()
    elif case.flush.lingering:
        # The new entry keeps them all the same, or a resolution that is posted again would be sent again.
        notified = case.flush.lingering.intersection(sent.resolved, case.record.resolved)
        sent = without(sent, notified) or sent
    firing = draft.shown.firing
    return Due(
        case, firing, draft.resolved, reason, sent, draft.is_repeat_due, draft.returned, draft.reminders
    )


def _skipped(draft: Draft, why: Why) -> Case:
    case, record = draft.case, draft.case.record
    if why is Why.NOT_OVER:
        # Alertmanager has sent this resolution, and so pages again if one of its alerts returns.
        held = record.notified.intersection(draft.resolved)
        ended = held.intersection(record.firing) - record.unlogged_ends
        record = record.with_pending(held).with_ends(ended, record.at_ns + READING_STEP_NS)
    if record.left_out and why is not Why.AWAITS_SENDER:
        record = replace(record, left_out=NO_HASHES)
    case = case.with_record(record)
    for extension in case.view.extensions:
        case = extension.on_skipped(case, draft, why)
    return case


# What is recorded of a notification


def _delivered(record: Record, due: Due) -> Settled:
    settled = Settled(record, due.case.view.flush.repeat_interval_ns)
    for extension in due.case.view.extensions:
        settled = extension.on_delivered(settled, due)
    if settled.record.left_out:
        return settled._replace(record=replace(settled.record, left_out=NO_HASHES))
    return settled


def _mark_undelivered(record: Record, due: Due) -> Record:
    """The new alerts are undelivered, unless a peer has delivered them meanwhile, and perhaps their resolution too."""
    if record.undelivered.issuperset(due.firing):
        return record  # This runs at every retry, and a set of the alerts of a large group takes megabytes.
    new = due.newly_firing()
    if corrected := due.case.record.unlogged_ends:
        # A notification that only corrects a resolution without a response is no page: that firing was notified.
        new -= corrected.intersection(due.alerts.at(due.alerts.begun_before(due.case.record.at_ns)).hashes)
    if record.undelivered or due.missed:
        new = new.difference(record.undelivered, due.missed)
    if (entry := record.entry) is due.entry or entry is None:
        return record.with_undelivered(new)
    # The peer's entry would have cleared its alerts, had they been marked as undelivered when it arrived.
    return record.with_undelivered(
        new.difference(entry.firing if due.case.node.is_of_go_member(entry) else announced_in(entry))
    )


def _may_have_opened(record: Record, due: Due) -> Record:
    """An incident may be open, which has to be closed. People in a channel want no backlog of such resolutions."""
    role, block = due.case.role, block_of(due.case.role.kind)
    if not (role.send_resolved and (block.may_keep_incidents or block.kept_for_a_group)):
        return record
    return replace(record, maybe_fired=record.maybe_fired | due.newly_firing())


def _may_have_closed(record: Record, due: Due) -> Record:
    """The receiver may have the resolution, so a re-firing alert has to be sent. A duplicate does less harm."""
    if not due.case.role.send_resolved:
        return record
    before = replace(record, entry=due.entry)
    ended = frozenset(before.firing).intersection(due.resolved)
    if ended <= before.unlogged_ends:
        return record
    # The time is that of the entry, so that the next one is later whichever node's clock it has.
    return record.with_ends(ended | before.unlogged_ends, before.at_ns + READING_STEP_NS)


def _lose_unknown_resolutions(record: Record, due: Due) -> Record:
    """Alerts that began and ended between two flushes are given up, or their storm would block the group for ever."""
    if not (unknown := frozenset(due.resolved).difference(due.case.record.firing)):
        return record
    hashes = unknown | record.rejected.intersection(due.alerts.resolved)
    return replace(record, lost=Lost(hashes, due.case.now_ns, is_refused=True))


def _note_recipients(record: Record, due: Due) -> Record:
    """The recipients of a mail get no duplicate of it from a later flush, a peer or the next process."""
    before, alerts = record.partial, due.sent_alerts
    is_known = before and before.recipients >= due.reached and terms.covers(before, due.case.view, alerts)
    if is_known or record.entry is not due.entry:
        return record
    partial = Partial(due.reached, alerts.firing, alerts.resolved, due.case.now_ns, record.at_ns)
    return replace(record, last_partial=partial)


def _follow_recipients(record: Record, due: Due) -> Record:
    """The recipients of a mail are notified of every later change, even of one that leads back to the entry."""
    if (partial := record.partial) is None:
        return record
    if record.entry is not None:
        record = record.crossed(partial, record.entry)
    return record.with_pending(partial.firing) if due.case.role.send_resolved else record


# What is recorded without a notification


def after_wait(case: Case, before: Alerts) -> Record:
    """An alert that resolves while its flush waits is undelivered, unless it was notified or was to escalate."""
    record = case.record
    ended = frozenset(case.alerts.resolved).intersection(before.firing)
    if not (ended and case.view.keeps_ended):
        return record
    # A peer may have sent the resolution too by now. An alert from disk may have resolved long before the flush.
    sent_ns = record.recovered_ns(ended)
    ends = terms.ends_ns(case.alerts, ended - record.notified).items()
    return record.with_undelivered(
        [alert_hash for alert_hash, end_ns in ends if sent_ns.get(alert_hash, 0) < before.now_ns <= end_ns]
    )


def after_flush(case: Case) -> Record:
    """When nothing is left to send, drop the notes on the attempts, so that the same alerts can be new again."""
    record = case.record
    record = replace(
        record, undelivered=_still_undelivered(case), maybe_fired=record.maybe_fired & record.pending
    )
    return replace(record, last_partial=None) if record.partial and case.alerts else record


# The tables

SELECTION: Final[Sequence[Callable[[Case], Case]]] = (
    _drop_old_resolutions,
    drop_named,
    _announce_or_give_up,
    _drop_rejected,
)

NEW_AGAIN: Final[Sequence[Callable[[Case], Hashes]]] = (
    _begun_anew,
    _ended_since,
    _back_in_new_group,
)

REASONS: Final[Sequence[tuple[Callable[[Draft], bool], Why, str | None]]] = (
    # The last column is Alertmanager's reason, which templates get. Without one, nothing is sent.
    # Only a notification renews an entry. So a row that holds repeats back lets it expire, and the group begins anew.
    (_begins, Why.NEW, FIRST),
    (_grows, Why.NEW, MORE_FIRING),
    (_only_seems_over, Why.NOT_OVER, None),
    (_is_over, Why.OVER, ALL_RESOLVED),
    (_shrinks, Why.PARTLY_OVER, SOME_RESOLVED),
    (_has_nothing_open, Why.NOTHING_OPEN, None),
    (_is_unchanged, Why.UNCHANGED, None),
    (_is_repeat_held, Why.AWAITS_SENDER, None),
    (_reminds, Why.REMINDER, REPEAT),
    (lambda _draft: True, Why.REPEAT, REPEAT),
)

OUTCOMES: Final[Mapping[Outcome, Sequence[Callable[[Record, Due], Record]]]] = {
    Outcome.WAITS: [_mark_undelivered],
    Outcome.UNANSWERED: [_may_have_opened, _may_have_closed],
    Outcome.AMBIGUOUS: [_may_have_closed],
    Outcome.TOO_LARGE: [_lose_unknown_resolutions],
    Outcome.REACHED_SOME: [_note_recipients],
    Outcome.LEFT_WITH_SOME: [_follow_recipients],
}
