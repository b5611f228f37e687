"""The rules of delivery: :func:`decide` says what is due, and :func:`settle` takes in the answer.

Both are pure. They get a case (``case.py``) and give a new record (``log/record.py``). Begin with the four tables at
the end of this file: each row is a function above, which says in its first line what the rule is.

1. ``CHOICE`` says which alerts a message would have.
2. ``NEWS_AGAIN`` says which of them are new, although the last message had them as firing.
3. ``REASONS`` says whether the message is sent, and why. The first row that applies decides.
4. ``FATES`` says what is noted of a message that has not arrived.

Before the tables, :func:`decide` narrows the alerts for a fallback, and keeps the muted ones open. The alerts of the
case are then those of the new entry. The message shows the missed ones among them as firing, and may lack resolved
ones.

Alertmanager has only the third table: see docs/development/alertmanager/notify.md, Deduplication. For most flushes
the others change nothing, and ``plain.py`` predicts the decision.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from copy import replace
from enum import Enum, StrEnum, auto
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import FLUSH_TIME_MIN_S, MARGIN_US
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only, without
from amfast.model.timestamp import NS
from amfast.notify.decision import terms
from amfast.notify.decision.case import Case, Partner
from amfast.notify.decision.due import ALL_RESOLVED, FIRST, MORE_FIRING, REPEAT, SOME_RESOLVED, Due
from amfast.notify.decision.storms import drop_named
from amfast.notify.log.formats import READING_STEP_NS
from amfast.notify.log.receiver_data import acknowledged_ns, all_listed_ns, announced_in, surely_firing_in
from amfast.notify.log.record import NO_HASHES, Hashes, Lost, Partial, Record, latest, united

FLUSH_AGAIN_US: Final = 10_000_000
"""After a start, a group in which only doubted alerts fire is flushed this often, to see whether they are repeated."""
FALLBACK_KEPT_NS: Final = 15 * 86_400 * NS
"""A fallback's entries are kept as if this were the repeat interval, as no repeat renews them until the resolution."""
_WAIT_MAX_NS: Final = 86_400 * NS


class Why(StrEnum):
    """The reason of a decision."""

    NEW = "an alert fires that the receiver does not know"
    OVER = "what the receiver knows is over"
    PARTLY_OVER = "an alert has ended while others fire"
    REMINDER = "an acknowledgement has ended"
    REPEAT = "the repeat interval is over"
    # Nothing is sent for these.
    MUTED = "all alerts are muted"
    FALLBACK_RESTS = "the fallback is not due"
    NOTHING_OPEN = "nothing fires, and nothing has ended that the receiver knows"
    NOT_OVER = "what the receiver knows has ended, but the group is not over"
    UNCHANGED = "nothing has changed"
    AWAITS_SENDER = "no alert of the repeat has been received since the start"


class Fate(Enum):
    """What has become of a message."""

    ARRIVED = auto()
    WAITS = auto()
    UNANSWERED = auto()
    """An attempt has got no answer, and may have arrived."""
    AMBIGUOUS = auto()
    """An attempt has got an error that a service may also give after it has taken a message."""
    TOO_LARGE = auto()
    REACHED_SOME = auto()
    """Some recipients have got it, and others are refused."""
    LEFT_WITH_SOME = auto()
    """It is tried no more in this form, and some recipients may have it."""


class Decision(Struct, frozen=True):
    """``case`` has the new record. Without ``due``, nothing is sent."""

    why: Why
    case: Case
    due: Due | None = None


class Settled(NamedTuple):
    """The new notes. For a message that has arrived, also how its entry is to be written."""

    record: Record
    interval_ns: int = 0
    hides_firing: bool = False
    """See :func:`amfast.notify.log.formats.hidden`."""


def decide(case: Case) -> Decision:
    """Say what is due for an integration of a receiver, or of its fallback."""
    if case.role.is_fallback:
        if not case.flush.unusual.fallback_for:
            return Decision(Why.FALLBACK_RESTS, muted_alerts_stay_open(case))
        case = _whole_group(case) if case.flush.unusual.is_fallback_due else _what_it_knows(case)
    case = muted_alerts_stay_open(case)
    if not case.alerts and not has_muted_news(case):
        return Decision(Why.MUTED, case)
    for choose in CHOICE:
        case = choose(case)
    draft = _draft(case)
    for applies, why, reason in REASONS:
        if applies(draft):
            if reason is None:
                return Decision(why, _without_message(draft, why))
            return Decision(why, case, _due(draft, reason))
    raise AssertionError("the last row of REASONS always applies")


def settle(record: Record, due: Due, fate: Fate) -> Settled:
    """Take in what has become of a message. ``record`` is the present one, as a peer may have delivered meanwhile."""
    if fate is Fate.ARRIVED:
        return _arrived(record, due)
    for note in FATES[fate]:
        record = note(record, due)
    return Settled(record)


# Muted alerts


def muted_alerts_stay_open(case: Case) -> Case:
    """A receiver that may have got an alert as firing gets its resolution, even if the alert is muted by then."""
    flush, record = case.flush, case.record
    if not case.role.send_resolved or not (flush.muted or record.pending):
        return case
    # The mute ends the attempts, one of which may have opened an incident. Those of a relapse go on.
    maybe_told = record.maybe_fired and record.maybe_fired - terms.relapses(case)
    in_group = record.pending if flush.is_escalation else record.pending.intersection(case.alerts.hashes)
    pending = united(united(record.told, maybe_told).intersection(flush.muted), in_group)
    if not (pending or record.pending):
        return case
    # An unchanged note is made again all the same, since the log would let it expire.
    return case.noting(replace(record, pending=pending))


def has_muted_news(case: Case) -> bool:
    """Whether a muted alert has resolved or relapsed, which may matter although none has passed the stages."""
    acknowledged = case.flush.unusual.acknowledged
    if acknowledged is not None and (acknowledged.firing != acknowledged.hashes or terms.relapses(case)):
        return True
    return _has_muted_resolution(case) or bool(_ended_under_mute(case))


def _ended_under_mute(case: Case) -> Hashes:
    """With ``resolve_while_muted``, the muted alerts that the receiver may know, once nothing of the group fires."""
    if not (case.flush.unusual.is_over_under_mute and case.role.resolves_while_muted):
        return NO_HASHES
    if case.flush.unusual.is_over_in_quiet_time and not block_of(case.role.kind).kept_for_a_group:
        return NO_HASHES  # A message would disturb the quiet. Closing an incident wakes nobody.
    return (case.record.told | case.record.maybe_fired).intersection(case.flush.muted_resolved)


def _has_muted_resolution(case: Case) -> bool:
    """Without ``send_resolved`` the entry has to forget a muted alert that ends, or its next outage pages nobody."""
    resolved = () if case.role.send_resolved else case.flush.muted_resolved
    return bool(resolved) and not frozenset(resolved).isdisjoint(case.record.firing)


def _still_owed(case: Case) -> Hashes:
    """An alert that is silenced or inhibited while it waits is owed to nobody.

    A quiet time only puts it off. It was due before that began, and nobody has chosen not to hear of it. Where there
    is a fallback, the same holds for a mute that begins after its end, unless that is an acknowledgement.
    """
    flush = case.flush
    if flush.is_quiet_time or not flush.muted:
        return case.record.owed
    put_off = flush.unusual.muted_after_end if case.stand_ins or case.role.is_fallback else NO_HASHES
    if flush.unusual.acknowledged is not None:
        put_off -= flush.unusual.acknowledged.hashes
    return case.record.owed - (frozenset(flush.muted) - put_off)


# What a fallback gets


def has_news_for_fallback(case: Case) -> bool:
    """Whether an alert that the fallback knows has ended or relapsed. It hears of that even if it is not due."""
    known = (case.record.told - case.flush.unusual.unconfirmed) | case.record.owed
    has_ended = not known.isdisjoint(case.alerts.resolved)
    return has_ended or has_muted_news(case) or bool(terms.resolved_only_at_fallback(case))


def _what_it_knows(case: Case) -> Case:
    """A fallback that is not due gets only the alerts that it knows, or is still owed.

    While the receiver fails, it also gets the firing ones that the receiver lacks. A resolution alone could read as the
    end of the whole group, and a second message would follow within seconds.
    """
    firing = frozenset(case.alerts.firing)
    paged = firing.intersection(*[first.record.firing for first in case.firsts])
    record = case.record.not_owing(paged)
    hashes = record.told_or_owed | terms.resolved_only_at_fallback(case)
    if record.firing and any(first.is_failing for first in case.firsts):
        hashes |= firing - paged
    return replace(case, record=record, alerts=only(case.alerts, hashes))


def _whole_group(case: Case) -> Case:
    """A fallback that is due gets the whole group, but for delivered resolutions of alerts that it never had."""
    record = case.record
    for first in case.firsts:
        ended = first.record.owed.intersection(case.alerts.resolved)
        ended -= terms.named_as_over(first.record, case.alerts)
        record = record.owing(_debts(case.of(first), Partner(case.role, record), ended))
    delivered = frozenset(case.alerts.resolved) - record.told_or_owed
    for first in case.firsts:
        delivered = terms.ended_before(case.alerts, first.record.recovered_ns(delivered))
    return case.noting(record).without(delivered)


def _debts(first: Case, stand_in: Partner, lost: Hashes) -> Hashes:
    """A fallback is owed the alerts that have ended before they arrived, unless it has heard of that outage."""
    record = stand_in.record
    owed = lost - record.told_or_owed
    if not stand_in.role.send_resolved:
        # Its entry keeps an alert as firing after the end, and says nothing of a later outage.
        signs_ns = latest(terms.episodes_ns(first.alerts, lost), first.record.recovered_ns(lost))
        owed |= terms.later_than(signs_ns, record.at_ns).intersection(record.firing) - record.owed
    sent_ns = record.recovered_ns(owed)
    ends = terms.ends_ns(first.alerts, sent_ns).items()
    return owed.difference(
        alert_hash
        for alert_hash, end_ns in ends
        if sent_ns[alert_hash] >= min(first.waiting_since_ns, end_ns)
    )


# Which alerts a message has


def _add_acknowledged(case: Case) -> Case:
    """An acknowledged alert stays in the messages, or its group could seem resolved while somebody works on it.

    An escalation receiver or a fallback gets only those that it knows, since the others must not escalate.
    """
    if (acknowledged := case.flush.unusual.acknowledged) is None:
        return case
    known = terms.relapses(case).union(case.record.told if case.role.send_resolved else case.record.firing)
    if case.is_first_to_hear:
        known |= acknowledged.firing
    if not (added := known & acknowledged.hashes):
        return case
    return replace(case, alerts=only(acknowledged.among, added.union(case.alerts.hashes)))


def _add_ended_under_mute(case: Case) -> Case:
    """With ``resolve_while_muted`` an incident closes when its cause is mended, and not when the silence ends."""
    if not (ended := _ended_under_mute(case)) or (among := case.flush.muted_among) is None:
        return case
    return replace(case, alerts=only(among, ended.union(case.alerts.hashes)))


def _hold_doubted(case: Case) -> Case:
    """An alert from disk that may have resolved waits for its sender's repeat (``view/restored_alerts.py``)."""
    restored, record, alerts = case.node.restored, case.record, case.alerts
    if not restored.downtimes:
        return case
    trusted, has_lapsed = restored.trusted(
        alerts, record.entry, record.pending, lists_all=case.is_first_to_hear
    )
    if len(trusted) < len(alerts):
        doubted = frozenset(alerts.hashes).difference(trusted.hashes)
        if case.role.send_resolved:
            record = record.with_pending(doubted.intersection(alerts.firing, record.firing))
        if case.is_first_to_hear:
            record = record.owing(restored.overtaken(alerts).difference(record.told, record.resolved))
        case = replace(case, alerts=trusted, record=record, doubted=doubted)
    if (has_lapsed or case.doubted) and (left_us := (restored.doubted_until_ns - case.now_ns) // 1000) > 0:
        # Once something is notified, further extra flushes would page for every change of the group.
        wait_us = left_us if trusted.firing and not has_lapsed else min(left_us, FLUSH_AGAIN_US)
        return replace(case, flush_again_us=wait_us + MARGIN_US)
    return case


def _hold_maybe_inhibited(case: Case) -> Case:
    """After a start, a new alert waits for one that may inhibit it. It is owed meanwhile (``view/cold_start.py``)."""
    if not case.flush.unusual.maybe_inhibited:
        return case
    held = case.flush.unusual.maybe_inhibited.difference(case.record.firing)
    if case.is_first_to_hear:
        case = case.noting(case.record.owing(held - case.record.omitted))
    return case.without(held)


def _hold_unconfirmed(case: Case) -> Case:
    """An alert that has run out unconfirmed is no news, unless it is owed (``view/unconfirmed.py``).

    As with Alertmanager, the real resolution of another alert may then close the group's incident. If that stayed open,
    the group's next outage would ring nobody.
    """
    if not case.flush.unusual.unconfirmed:
        return case
    record, alerts = case.record, case.alerts
    unchanged = frozenset(alerts.firing).intersection(record.firing)
    unchanged |= frozenset(alerts.resolved).intersection(record.resolved)
    held = (case.flush.unusual.unconfirmed & case.doubted.union(alerts.hashes)) - record.owed - unchanged
    if case.role.send_resolved:
        case = case.noting(record.with_pending(held & record.told))
    return case.without(held)


def _hold_cut_off(case: Case) -> Case:
    """The resolution of an alert waits if it has run out while its repeats could not get through to the node."""
    if not (case.flush.unusual.cut_off and case.role.send_resolved):
        return case
    record = case.record
    held = case.flush.unusual.cut_off.intersection(case.alerts.hashes).difference(
        record.owed, record.resolved
    )
    return case.noting(record.with_pending(held & record.told)).without(held)


def _owe_timed_out(case: Case) -> Case:
    """An alert that ``resolve_timeout`` has ended is owed, unless its episode was notified (``view/timeouts.py``)."""
    if case.role.is_fallback or not case.flush.unusual.timed_out:
        return case
    record, timed_out = case.record, case.flush.unusual.timed_out.intersection(case.alerts.resolved)
    if record.entry is None and case.flush.is_first:
        return case  # An edit has made the group or the destination after the alert's end.
    told = timed_out & record.told
    told -= terms.later_than(terms.episodes_ns(case.alerts, told), record.at_ns)
    resolved = terms.ended_before(case.alerts, record.recovered_ns(timed_out))
    return case.noting(record.owing(timed_out - told - resolved - record.owed))


def _drop_unknown_to_escalation(case: Case) -> Case:
    """An escalation receiver gets no resolution of an alert that has escalated only to another of its integrations."""
    if not (case.alerts.resolved and case.flush.is_escalation):
        return case
    return case.without(
        frozenset(case.alerts.resolved).difference(case.record.told_or_owed, case.record.resolved)
    )


def _drop_old_resolutions(case: Case) -> Case:
    """With ``only_changes``, a resolution is sent once, however often Prometheus repeats it."""
    return case.without(terms.old_resolutions(case.record, case.alerts)) if case.role.only_changes else case


def _announce_or_give_up(case: Case) -> Case:
    """An owed alert that has ended is *missed*: it is sent as firing all the same, unless it is given up as *lost*.

    The fallback gets the lost ones. An attempt without an answer may have opened an incident, so that is still closed.
    """
    record = case.record
    if not record.owed:
        return case
    owed = _still_owed(case)
    ended = owed.intersection(case.alerts.resolved)
    lost = _lost_already(case, ended)
    if given_up := _to_give_up(case, ended - lost):
        lost |= given_up
        is_refused = case.delay is None or case.delay.down_error is None or not case.delay.down_error.retry
        earlier = record.refused.intersection(case.alerts.resolved) if is_refused else NO_HASHES
        record = replace(record, lost=Lost(lost | earlier, case.now_ns, is_refused))
    record = replace(record, owed=owed - lost if lost else owed).with_pending(lost & record.maybe_fired)
    case = replace(case, record=record, missed=ended - lost, given_up=given_up)
    if lost and not case.role.is_fallback:
        return replace(case, fallback_debts=[_debts(case, stand_in, lost) for stand_in in case.stand_ins])
    return case


def _lost_already(case: Case, ended: Hashes) -> Hashes:
    """A peer may have given alerts up during this wait, or the last process after it had saved them as owed."""
    if (lost := case.record.lost) is None:
        return NO_HASHES
    if lost.at_ns >= case.waiting_since_ns:
        return ended & lost.hashes
    if case.delay is None:
        return terms.ended_before(case.alerts, dict.fromkeys(ended & lost.hashes, lost.at_ns))
    return NO_HASHES


def _to_give_up(case: Case, ended: Hashes) -> Hashes:
    """Nobody wants a backlog after a long outage, so an ended alert is tried only as long as Alertmanager would.

    That may have flushed it just before its end, and retries for as long as a flush of its last node may take. Say
    ``group_interval`` is 5 minutes, Slack is down from 10:00, and an alert fires from 10:01 to 10:03. If an attempt
    fails after 10:08, the alert is lost. Each node adds its own peer wait, so that only the first reports the loss.
    A message that only stands in line is tried for a day, and so is that of a fallback, which has nobody behind it.
    """
    if (delay := case.delay) is None:
        return NO_HASHES
    if case.now_ns - delay.since_ns > _WAIT_MAX_NS:
        return ended
    if delay.down_error is None or case.role.is_fallback:
        return NO_HASHES
    if not delay.down_error.retry:
        return ended
    retried_ns = int((max(case.flush.interval_us / 1e6, FLUSH_TIME_MIN_S) + delay.peer_waits_s) * NS)
    limit_ns = delay.failed_ns - retried_ns
    # A sender may date the end back, so the time does not count from before the wait.
    surely_over = ended - case.flush.unusual.unconfirmed if delay.since_ns < limit_ns else NO_HASHES
    return terms.ended_before(case.alerts, dict.fromkeys(surely_over, limit_ns))


def _drop_refused(case: Case) -> Case:
    """The lost alerts for which the service has refused a message are left out, or it would refuse the next one too."""
    if case.record.lost is None:
        return case
    return case.without(case.record.refused.intersection(case.alerts.resolved) - case.record.told_or_owed)


# Which alerts of the last message are new again


def news_again(case: Case) -> Hashes:
    """The alerts that are new, although the entry has them as firing."""
    return NO_HASHES.union(*[find(case) for find in NEWS_AGAIN])


def _begun_anew(case: Case) -> Hashes:
    """A new episode is new to every integration. A fallback without ``send_resolved`` gets it only while it is due."""
    if case.role.is_fallback and not case.role.send_resolved:
        return terms.over_for_fallback(case)
    return terms.new_episodes(case, case.alerts)


def _ended_since(case: Case) -> Hashes:
    """An alert is new after an end that the entry does not show.

    Examples are a resolution that was held back or got no response, and an alert that was over when it was sent.
    """
    record, entry = case.record, case.record.entry
    keeps_late_pages = not (case.role.send_resolved or case.role.is_fallback)
    if not (keeps_late_pages and entry and entry.receiver_data) or case.node.is_of_go_member(entry):
        return record.unlogged_ends
    return record.unlogged_ends.union(frozenset(entry.firing) - surely_firing_in(entry))


def _back_in_new_group(case: Case) -> Hashes:
    """Without ``send_resolved``, Alertmanager clears the entry when its group ends, and so notifies every return.

    The entry here has missed that end if its destination was out of the configuration then, or if only copies from
    members, which Alertmanager would not have, have kept the group alive.
    """
    alerts, record = case.alerts, case.record
    if case.role.send_resolved or case.role.is_fallback:
        return NO_HASHES
    if len(earlier := alerts.begun_before(record.at_ns + 1)) == len(alerts):
        return NO_HASHES
    back = only(alerts.without(earlier).still_firing(), frozenset(record.firing))
    if back and (steady := alerts.at(earlier).still_firing()):
        is_new_group = case.node.are_copies(steady) and not case.node.are_copies(back)
        return frozenset(back.hashes if is_new_group else ())
    # An entry that a peer wrote during this flush has missed no end, although a start may lie in the future.
    flush_began_ns = case.flush.unusual.first_now_ns or case.flush.now_ns
    if not case.flush.is_first or flush_began_ns <= record.at_ns <= case.now_ns:
        return NO_HASHES
    # An alert without ``startsAt`` also has a later start if it is only new to this node.
    return frozenset(back.hashes) - terms.later_than(terms.episodes_ns(alerts, back.hashes), record.at_ns)


def _resolved_at_fallback(case: Case) -> Hashes:
    """An alert is new after the fallback has got its resolution."""
    return frozenset(terms.to_correct(case, case.alerts.firing)) if case.stand_ins else NO_HASHES


# Whether the message is sent


class _DraftMessage(Struct, frozen=True):
    """The message as it would be, beside the last one."""

    case: Case
    shown: Alerts
    """The alerts, with the missed ones as firing."""
    resolved: tuple[int, ...]
    known: Hashes
    """The alerts that the last message had as firing, and that have not been over since."""
    unattended: Collection[int]
    """The firing alerts on which nobody works, or which have relapsed."""
    returned: Hashes
    reminders: Hashes
    is_repeat_due: bool


def _draft(case: Case) -> _DraftMessage:
    flush, entry = case.flush, case.record.entry
    shown = case.alerts.as_firing(case.missed) if case.missed else case.alerts
    unattended: Collection[int] = shown.firing
    resolved = shown.resolved
    if not shown.firing and _has_muted_resolution(case):
        resolved += flush.muted_resolved
    if flush.unusual.acknowledged is not None:
        unattended = frozenset(unattended) - (flush.unusual.acknowledged.hashes - terms.relapses(case))
    returned, reminders = case.missed, NO_HASHES
    if entry is None:
        return _DraftMessage(
            case, shown, resolved, NO_HASHES, unattended, returned, reminders, is_repeat_due=False
        )
    known = frozenset(entry.firing)
    if again := news_again(case) | case.record.owed:
        returned |= again.intersection(known, shown.firing)
    if flush.unusual.acknowledged is not None:
        # The entry is written after the answer, and an acknowledgement may have ended since its message was made.
        made_before_ns = entry.timestamp_ns - min(all_listed_ns(entry), acknowledged_ns(entry))
        reminders = terms.reminders(flush, flush.now_ns - case.age_ns - made_before_ns)
    is_repeat_due = terms.listed_ago_ns(case) > (0 if reminders else terms.repeat_after_ns(case))
    known = known - returned if returned else known
    return _DraftMessage(case, shown, resolved, known, unattended, returned, reminders, is_repeat_due)


def _begins(draft: _DraftMessage) -> bool:
    """An alert fires, and the receiver knows of none. That is also so when the entry has expired without a repeat."""
    return bool(draft.unattended) and not draft.known


def _grows(draft: _DraftMessage) -> bool:
    """A further alert fires."""
    return not draft.known.issuperset(draft.unattended)


def _is_over(draft: _DraftMessage) -> bool:
    """Nothing fires, and an alert that the receiver knows has ended.

    Alertmanager accepts any resolved alert here. A node that lacks the alerts which its peers have notified would then
    clear the entry, and their resolution would never be sent. Without ``send_resolved`` only the entry is written.
    That is done for any resolved alert, unless a member with other routes may still have the others in its group.
    """
    if draft.shown.firing or not draft.resolved:
        return False
    entry = draft.case.record.entry
    if not draft.case.role.send_resolved and not (entry and draft.case.node.is_of_other_routes(entry)):
        return bool(draft.known)
    return not united(draft.known, draft.case.record.omitted).isdisjoint(draft.resolved)


def _only_seems_over(draft: _DraftMessage) -> bool:
    """The message would close the group's incident only because the node lacks an alert, or has put one off.

    Say pod a was paged, and the cold start holds pod b. If a ends now, the message lacks b and reads "resolved".
    Alertmanager's would have b. So the resolution waits, and goes along with b, or when b has ended too.
    """
    if not (draft.case.role.send_resolved and _is_over(draft)):
        return False
    flush, record = draft.case.flush, draft.case.record
    unusual = flush.unusual
    lacks_alert = unusual.maybe_inhibited or unusual.has_refused or terms.awaits_repeats_for_ns(draft.case)
    awaited = unusual.cut_off
    if draft.case.doubted and draft.case.now_ns < draft.case.node.restored.doubted_until_ns:
        awaited |= draft.case.doubted
    if lacks_alert or not awaited.isdisjoint(record.pending):
        return True
    ended = record.told.intersection(draft.resolved)
    muted_firing = len(flush.muted) - len(flush.muted_resolved)
    if (young := unusual.young) is not None:
        # Short alerts may follow each other all day, and an escalation that joins an open incident rings nobody.
        ended_ns = max(terms.ends_ns(draft.case.alerts, ended).values(), default=0)
        if flush.now_ns < ended_ns + young.held_max_ns:
            return True
        muted_firing -= young.held
    return muted_firing > 0 and terms.are_put_off(draft.case, ended)


def _shrinks(draft: _DraftMessage) -> bool:
    """An alert has ended while others fire, and no message has said so.

    Behind a load balancer a repeated resolution reaches some nodes only, so the entry of a peer may lack it.
    """
    if not (draft.resolved and draft.shown.firing and draft.case.role.send_resolved):
        return False
    record = draft.case.record
    unlisted = frozenset(draft.resolved).difference(record.resolved)
    if record.entry is None:
        unlisted &= record.omitted
    return bool(unlisted and unlisted - terms.ended_before(draft.shown, record.recovered_ns(unlisted)))


def _has_nothing_open(draft: _DraftMessage) -> bool:
    """Nothing fires."""
    return not draft.shown.firing


def _is_unchanged(draft: _DraftMessage) -> bool:
    """No repeat is due. Only an alert on which nobody works is worth one."""
    return not (draft.is_repeat_due and draft.unattended)


def _awaits_sender(draft: _DraftMessage) -> bool:
    """All alerts of the repeat come from disk, and may be over."""
    return draft.case.node.restored.await_senders(draft.case.alerts)


def _reminds(draft: _DraftMessage) -> bool:
    """An acknowledgement has ended, and its alert still fires."""
    return bool(draft.reminders)


def _due(draft: _DraftMessage, reason: str) -> Due:
    case, sent = draft.case, draft.shown
    if draft.resolved and not case.role.send_resolved:
        sent = sent.still_firing()
    elif case.flush.unusual.lingering:
        # The new entry keeps them all the same, or a resolution that is posted again would be sent again.
        notified = case.flush.unusual.lingering.intersection(sent.resolved, case.record.resolved)
        sent = without(sent, notified) or sent
    firing = draft.shown.firing
    return Due(
        case, firing, draft.resolved, reason, sent, draft.is_repeat_due, draft.returned, draft.reminders
    )


def _without_message(draft: _DraftMessage, why: Why) -> Case:
    case = draft.case
    record, acknowledged = case.record, case.flush.unusual.acknowledged
    if why is Why.AWAITS_SENDER:
        if case.now_ns >= case.node.restored.doubted_until_ns:
            return case
        return replace(case, flush_again_us=min(case.flush_again_us or FLUSH_AGAIN_US, FLUSH_AGAIN_US))
    if why is Why.NOT_OVER:
        # Alertmanager has sent this resolution, and so pages again if one of its alerts returns.
        held = record.told.intersection(draft.resolved)
        ended = held.intersection(record.firing) - record.unlogged_ends
        record = record.with_pending(held).with_ends(ended, record.at_ns + READING_STEP_NS)
        if (left_ns := terms.awaits_repeats_for_ns(case)) and case.flush_again_us is None:
            case = replace(case, flush_again_us=left_ns // 1000 + MARGIN_US)
    if record.left_out:
        record = replace(record, left_out=NO_HASHES)
    has_unsent_ends = draft.resolved and not (
        case.role.send_resolved or case.role.is_fallback or case.is_outdated
    )
    if has_unsent_ends and acknowledged is not None and acknowledged.hashes.issuperset(draft.shown.firing):
        # To Alertmanager all that fires is silenced. It clears the entry, and so notifies the others' next outage.
        ended = frozenset(record.firing) - acknowledged.hashes - record.unlogged_ends
        record = record.with_ends(ended, max(case.flush.now_ns, record.at_ns) + READING_STEP_NS)
    return case.noting(record)


# What is noted of a message


def _arrived(record: Record, due: Due) -> Settled:
    case = due.case.noting(record)
    flush, role = case.flush, case.role
    if due.case.record.entry is not None and role.send_resolved and flush.is_escalation:
        # After a crash the group may lack a notified alert. Its resolution would count as never notified.
        record = record.with_pending(frozenset(due.case.record.firing).difference(due.firing, due.resolved))
    if case.stand_ins and (sent_ns := terms.to_correct(case, due.firing)):
        # The entry forgets these alerts when they end. The note must not be rounded to before the resolution.
        corrected_ns = {alert_hash: at_ns + READING_STEP_NS for alert_hash, at_ns in sent_ns.items()}
        record = replace(record, corrected_ns={**record.corrected_ns, **corrected_ns})
    corrects_go = False
    if (acknowledged := flush.unusual.acknowledged) is not None and role.send_resolved:
        recovered = acknowledged.hashes.intersection(due.resolved).difference(due.case.record.resolved)
        record = record.with_ends(recovered, flush.now_ns)
        corrects_go = bool(terms.overlooked(case)) and (acknowledged.firing | record.omitted).issuperset(
            due.firing
        )
    if record.left_out:
        record = replace(record, left_out=NO_HASHES)
    return Settled(
        record, max(flush.repeat_interval_ns, FALLBACK_KEPT_NS if role.is_fallback else 0), corrects_go
    )


def _owe_new_alerts(record: Record, due: Due) -> Record:
    """The new alerts are owed, unless a peer has delivered them meanwhile, and perhaps their resolution too."""
    if record.owed.issuperset(due.firing):
        return record  # Every retry asks, and a set of the alerts of a large group takes megabytes.
    new = due.newly_firing()
    if corrected := due.case.record.unlogged_ends:
        # A message that only corrects an unconfirmed resolution is no page: that firing was notified.
        new -= corrected.intersection(due.alerts.at(due.alerts.begun_before(due.case.record.at_ns)).hashes)
    if record.owed or due.missed:
        new = new.difference(record.owed, due.missed)
    if (entry := record.entry) is due.entry or entry is None:
        return record.owing(new)
    # These are the alerts that the entry would have settled, had they been owed when it came.
    return record.owing(
        new.difference(entry.firing if due.case.node.is_of_go_member(entry) else announced_in(entry))
    )


def _may_have_opened(record: Record, due: Due) -> Record:
    """An incident may be open, which has to be closed. People in a channel want no backlog of such resolutions."""
    role, block = due.case.role, block_of(due.case.role.kind)
    if not (role.send_resolved and (block.may_keep_incidents or block.kept_for_a_group)):
        return record
    return replace(record, maybe_fired=record.maybe_fired | due.newly_firing())


def _may_have_closed(record: Record, due: Due) -> Record:
    """The last word may be "resolved", so a relapse has to be sent. A copy does less harm."""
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
    hashes = unknown | record.refused.intersection(due.alerts.resolved)
    return replace(record, lost=Lost(hashes, due.case.now_ns, is_refused=True))


def _note_recipients(record: Record, due: Due) -> Record:
    """Those who have got a mail get no copy of it from a later flush, a peer or the next process."""
    before, alerts = record.partial, due.sent_alerts
    is_known = before and before.recipients >= due.reached and terms.covers(before, due.case.flush, alerts)
    if is_known or record.entry is not due.entry:
        return record
    partial = Partial(due.reached, alerts.firing, alerts.resolved, due.case.now_ns, record.at_ns)
    return replace(record, last_partial=partial)


def _follow_recipients(record: Record, due: Due) -> Record:
    """Those who have got a mail hear of every change from there, also of one that leads back to the entry."""
    if (partial := record.partial) is None:
        return record
    if record.entry is not None:
        record = record.crossed(partial, record.entry)
    return record.with_pending(partial.firing) if due.case.role.send_resolved else record


# What is noted without a message


def after_wait(case: Case, before: Alerts) -> Record:
    """An alert that ends while its flush waits is owed, unless somebody has notified it or it was to escalate."""
    flush, record = case.flush, case.record
    ended = frozenset(case.alerts.resolved).intersection(before.firing)
    if not ended or flush.is_escalation or (case.role.is_fallback and not flush.unusual.is_fallback_due):
        return record
    # A peer may have sent the resolution too by now. An alert from disk may have been over long before the flush.
    sent_ns = record.recovered_ns(ended)
    ends = terms.ends_ns(case.alerts, ended - record.told).items()
    return record.owing(
        [alert_hash for alert_hash, end_ns in ends if sent_ns.get(alert_hash, 0) < before.now_ns <= end_ns]
    )


def after_flush(case: Case) -> Record:
    """When nothing is left to send, the notes on the attempts end, so that the same alerts can be news to all again."""
    record = case.record
    record = replace(record, owed=_still_owed(case), maybe_fired=record.maybe_fired & record.pending)
    return replace(record, last_partial=None) if record.partial and case.alerts else record


# The tables

CHOICE: Final[Sequence[Callable[[Case], Case]]] = (
    _add_acknowledged,
    _add_ended_under_mute,
    _hold_doubted,
    _hold_maybe_inhibited,
    _hold_unconfirmed,
    _hold_cut_off,
    _owe_timed_out,
    _drop_unknown_to_escalation,
    _drop_old_resolutions,
    drop_named,
    _announce_or_give_up,
    _drop_refused,
)

NEWS_AGAIN: Final[Sequence[Callable[[Case], Hashes]]] = (
    _begun_anew,
    _ended_since,
    _back_in_new_group,
    _resolved_at_fallback,
)

REASONS: Final[Sequence[tuple[Callable[[_DraftMessage], bool], Why, str | None]]] = (
    # The last column is Alertmanager's word, which templates get. Without one, nothing is sent.
    # Only a message renews an entry, so a row that holds back repeats lets it expire, and the group then begins anew.
    (_begins, Why.NEW, FIRST),
    (_grows, Why.NEW, MORE_FIRING),
    (_only_seems_over, Why.NOT_OVER, None),
    (_is_over, Why.OVER, ALL_RESOLVED),
    (_shrinks, Why.PARTLY_OVER, SOME_RESOLVED),
    (_has_nothing_open, Why.NOTHING_OPEN, None),
    (_is_unchanged, Why.UNCHANGED, None),
    (_awaits_sender, Why.AWAITS_SENDER, None),
    (_reminds, Why.REMINDER, REPEAT),
    (lambda _draft: True, Why.REPEAT, REPEAT),
)

FATES: Final[Mapping[Fate, Sequence[Callable[[Record, Due], Record]]]] = {
    Fate.WAITS: [_owe_new_alerts],
    Fate.UNANSWERED: [_may_have_opened, _may_have_closed],
    Fate.AMBIGUOUS: [_may_have_closed],
    Fate.TOO_LARGE: [_lose_unknown_resolutions],
    Fate.REACHED_SOME: [_note_recipients],
    Fate.LEFT_WITH_SOME: [_follow_recipients],
}
