"""The terms in which the rules speak of alerts, such as *relapse* and *new episode*."""

from collections.abc import Collection, Iterable

from amfast.dispatch.flush import ALL_REPORTED_US, Acknowledged, Flush
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.model.unconfirmed import RESOLVED_WITHIN_NS
from amfast.notify.decision.case import Case
from amfast.notify.log.formats import lists_muted
from amfast.notify.log.receiver_data import all_listed_ns
from amfast.notify.log.record import NO_HASHES, Hashes, Partial, Record, Times, among, latest


def ends_ns(alerts: Alerts, hashes: Collection[int]) -> dict[int, int]:
    """When some resolved alerts have ended."""
    if not hashes:
        return {}
    ended = only(alerts, hashes)
    return dict(zip(ended.hashes, ended.ends_ns(NEVER_NS), strict=True))


def are_put_off(case: Case, resolved: Hashes) -> bool:
    """Whether it is sure that a mute has put off all these resolutions.

    Alertmanager drops a muted resolution at the first flush after the end, so it would send none of them now.
    But it has one again that was reported since, and Prometheus repeats resolutions for 15 minutes.

    The record does not say why a resolution is pending. That of an escalation receiver may have waited for a young
    alert, and that of an alert which has run out for its sender. They do not count, as an incident that stays open
    rings nobody.
    """
    flush = case.flush
    if flush.is_escalation or not resolved <= case.record.pending - flush.unusual.lingering:
        return False
    flushed_ns = flush.regular_ns if flush.unusual.only_for else flush.now_ns - flush.interval_us * 1000
    ended = only(case.alerts, resolved)
    stored = map(ended.stored_at, range(len(ended)))
    return all(alert.ends_at_ns - RESOLVED_WITHIN_NS <= alert.updated_at_ns < flushed_ns for alert in stored)


def episodes_ns(alerts: Alerts, hashes: Collection[int]) -> dict[int, int]:
    """When the present episodes of some alerts began."""
    if not hashes:
        return {}
    chosen = only(alerts, hashes)
    return dict(zip(chosen.hashes, chosen.episodes_ns(0, len(chosen)), strict=True))


def later_than(times_ns: Times, limit_ns: int) -> Hashes:
    """The alerts whose time is after a limit."""
    return frozenset(alert_hash for alert_hash, at_ns in times_ns.items() if at_ns > limit_ns)


def ended_before(alerts: Alerts, times_ns: Times) -> Hashes:
    """The resolved alerts that have not fired since their times."""
    ends = ends_ns(alerts, times_ns).items()
    return frozenset(alert_hash for alert_hash, end_ns in ends if end_ns < times_ns[alert_hash])


def named_as_over(record: Record, alerts: Alerts) -> Hashes:
    """The resolved alerts that have not fired since a notice named them as over, unless a message has had them."""
    if not record.named_ns:
        return NO_HASHES
    return ended_before(alerts, among(record.named_ns, frozenset(alerts.resolved) - record.told))


def old_resolutions(record: Record, alerts: Alerts) -> Hashes:
    """The resolutions that Prometheus sends again for 15 minutes after they were notified."""
    if record.entry is None or (known := record.told_or_owed).issuperset(alerts.resolved):
        return NO_HASHES
    ends, at_ns = zip(alerts.hashes, alerts.ends_ns(NEVER_NS), strict=True), record.at_ns
    return frozenset(alert_hash for alert_hash, end_ns in ends if end_ns < at_ns and alert_hash not in known)


def reminders(flush: Flush, notified_ns: int) -> Hashes:
    """The firing alerts whose acknowledgement has ended since a time. Nobody works on them, so they are news again."""
    if flush.unusual.acknowledged is None:
        return NO_HASHES
    return later_than(flush.unusual.acknowledged.ends_ns, notified_ns).difference(flush.muted)


def listed_ago_ns(case: Case) -> int:
    """The age of the last message that listed all alerts, from which the repeat interval counts."""
    entry = case.record.entry
    if entry is None or not entry.receiver_data:
        return case.age_ns
    return case.age_ns + entry.timestamp_ns - all_listed_ns(entry)


def repeat_after_ns(case: Case) -> int:
    """The age of the last message beyond which a flush repeats it.

    An entry is written after its flush, so it is not quite a ``group_interval`` old at the next one. That flush has to
    repeat if ``repeat_interval`` is no longer. The margin is small for a peer's entry, or members that flush at
    different times would all repeat.
    """
    repeat_ns, interval_ns = case.flush.repeat_interval_ns, case.flush.interval_us * 1000
    if repeat_ns > interval_ns or (entry := case.record.entry) is None:
        return repeat_ns
    return min(repeat_ns, interval_ns - interval_ns // (10 if case.node.is_of_peer(entry) else 2))


def covers(partial: Partial, flush: Flush, alerts: Alerts) -> bool:
    """Whether some alerts are neither a change nor a repeat to those who have got a mail."""
    acknowledged = NO_HASHES if flush.unusual.acknowledged is None else flush.unusual.acknowledged.hashes
    firing = frozenset(alerts.firing)
    if firing - acknowledged and abs(flush.now_ns - partial.at_ns) > flush.repeat_interval_ns:
        return False
    # Without send_resolved, no mail has shown the end of an alert's last episode.
    if firing & reminders(flush, partial.at_ns) or later_than(episodes_ns(alerts, firing), partial.at_ns):
        return False
    return firing.issubset(partial.firing) and set(partial.resolved).issuperset(alerts.resolved)


def new_episodes(case: Case, alerts: Alerts) -> Hashes:
    """The alerts of a new episode that the entry still has as firing, because no resolution was sent.

    A node that senders reach late takes old alerts for new episodes, so their starts have to be later too. Only a
    fallback goes by the episode alone: there a copy is better than an outage hidden by a start that is used again.
    """
    if (entry := case.record.entry) is None:
        return NO_HASHES
    earlier = [] if case.role.is_fallback else alerts.begun_before(entry.timestamp_ns + 1)
    if len(earlier) == len(alerts):
        return NO_HASHES
    node = case.node
    # A script may give a large group starts in the future. An object or a set for all of it would hold the node up.
    later = alerts.without(earlier).still_firing()
    episodes = enumerate(later.episodes_ns(0, len(later)))
    later = later.at([position for position, began_ns in episodes if began_ns > entry.timestamp_ns])
    if not later:
        return NO_HASHES
    later = only(later, frozenset(later.hashes).intersection(entry.firing))
    times = zip(later.hashes, later.episodes_ns(0, len(later)), later.starts_ns(0, len(later)), strict=True)
    return frozenset(
        alert_hash
        for alert_hash, began_ns, starts_ns in times
        if node.restored.is_new_episode(began_ns, starts_ns, entry.timestamp_ns, node.started_ns)
    )


def awaits_repeats_for_ns(case: Case) -> int:
    """For how long the node still expects an alert that the entry has as firing and the group lacks; 0 if none.

    A new process gets the log at once, and the alerts only as Prometheus repeats them.
    """
    entry, node = case.record.entry, case.node
    left_ns = node.started_ns + ALL_REPORTED_US * 1000 - case.now_ns
    if left_ns <= 0 or entry is None or not (entry.timestamp_ns < node.started_ns or node.is_of_peer(entry)):
        return 0
    return left_ns if frozenset(entry.firing).difference(case.alerts.hashes, case.flush.muted) else 0


def relapses(case: Case) -> Hashes:
    """The acknowledged alerts that fire, although "resolved" may be the last word that people have of them.

    For an escalation or a fallback, a resolution counts only if it was sent during the alert's present episode.
    """
    if (acknowledged := case.flush.unusual.acknowledged) is None:
        return NO_HASHES
    record = case.record
    undelivered = NO_HASHES
    if case.role.is_fallback and case.flush.unusual.is_fallback_due:
        undelivered = undelivered.union(*[relapses(case.of(first)) for first in case.firsts])
    hashes = (undelivered & acknowledged.firing) - record.told
    if not case.role.send_resolved:
        corrections = _within_episodes(acknowledged, to_correct(case, acknowledged.firing))
        return hashes.union(corrections, undelivered and undelivered & over_for_fallback(case))
    maybe_resolved = record.unlogged_ends.union(() if record.partial is None else record.partial.resolved)
    sent_ns = record.recovered_ns(acknowledged.firing)
    hashes = hashes.union(
        overlooked(case),
        acknowledged.firing & maybe_resolved,
        sent_ns if case.is_first_to_hear else _within_episodes(acknowledged, sent_ns),
    )
    if case.role.is_fallback and case.firsts:
        return hashes - _left_to_firsts(case, among(sent_ns, hashes - undelivered))
    return hashes


def _within_episodes(acknowledged: Acknowledged, sent_ns: Times) -> list[int]:
    episodes = episodes_ns(acknowledged.among, sent_ns).items()
    return [alert_hash for alert_hash, began_ns in episodes if began_ns <= sent_ns[alert_hash]]


def _left_to_firsts(case: Case, sent_ns: Times) -> Hashes:
    """The relapses that a fallback need not get, because each first integration has got them or will try to.

    If such an attempt fails, the fallback gets the relapse like any other alert.
    """
    hashes = frozenset(sent_ns)
    for first in case.firsts:
        if first.role.send_resolved:
            paged = hashes.intersection(first.record.firing) - later_than(sent_ns, first.record.at_ns - 1)
            hashes = paged.union(first.record.recovered_ns(hashes))
    return hashes


def overlooked(case: Case) -> Hashes:
    """The acknowledged alerts that fire on, although a Go member has just called their whole group resolved."""
    entry, acknowledged = case.record.entry, case.flush.unusual.acknowledged
    # An entry with only muted alerts stands for no message (``muted_alerts.py``).
    if acknowledged is None or entry is None or entry.firing or (lists_muted(entry) and not entry.resolved):
        return NO_HASHES
    return acknowledged.firing & case.record.omitted if case.node.is_of_go_member(entry) else NO_HASHES


def to_correct(case: Case, firing: Iterable[int]) -> dict[int, int]:
    """When the fallback got each of these alerts as resolved, unless the integration has got it as firing since.

    Without ``send_resolved``, that resolution is the latest word that people have, so the integration gets the next
    relapse, once. If the fallback got it instead, it would be owed the next resolution, and so on without end.
    """
    if case.role.send_resolved or case.role.is_fallback:
        return {}
    record = case.record
    sent_ns = latest(
        *[each.record.recovered_ns(firing) for each in case.stand_ins if each.role.send_resolved]
    )
    paged_ns = latest(record.corrected_ns, dict.fromkeys(sent_ns.keys() & record.firing, record.at_ns))
    return {alert_hash: at_ns for alert_hash, at_ns in sent_ns.items() if at_ns > paged_ns.get(alert_hash, 0)}


def over_for_fallback(case: Case) -> Hashes:
    """For a fallback without ``send_resolved`` that is due, the alerts that have been over since it got them."""
    if case.record.entry is None or not case.flush.unusual.is_fallback_due:
        return NO_HASHES
    alerts = case.alerts if case.flush.unusual.acknowledged is None else case.flush.unusual.acknowledged.among
    sent_ns = latest(
        *[first.record.recovered_ns(alerts.firing) for first in case.firsts if first.role.send_resolved]
    )
    return new_episodes(case, alerts) | later_than(sent_ns, case.record.at_ns)


def resolved_only_at_fallback(case: Case) -> Hashes:
    """The alerts that fire again after their resolution has reached this fallback, and not a first integration.

    That one still has them as firing. It makes no attempt, so no failure brings them to the fallback.
    """
    if not case.role.send_resolved or not (sent_ns := case.record.recovered_ns(case.alerts.firing)):
        return NO_HASHES
    records = [first.record for first in case.firsts if first.role.send_resolved]
    return NO_HASHES.union(*[later_than(among(sent_ns, record.firing), record.at_ns) for record in records])
