"""Helpers that the rules share: the times and episodes of alerts, and when a repeat is due."""

from collections.abc import Collection

from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts, only
from amfast.model.unconfirmed import RESOLVED_WITHIN_NS
from amfast.notify.decision.case import Case, View
from amfast.notify.log.receiver_data import all_listed_ns
from amfast.notify.log.record import NO_HASHES, Hashes, Partial, Record, Times, among


def ends_ns(alerts: Alerts, hashes: Collection[int]) -> dict[int, int]:
    """When some resolved alerts have ended."""
    if not hashes:
        return {}
    ended = only(alerts, hashes)
    return dict(zip(ended.hashes, ended.ends_ns(NEVER_NS), strict=True))


def are_put_off(case: Case, resolved: Hashes) -> bool:
    """Whether a mute has certainly postponed all these resolutions.

    Alertmanager drops a muted resolution at the first flush after the end, so it would send none of them now, except
    one that was reported again since. Prometheus resends resolutions for 15 minutes.

    The record does not say why a resolution is pending. An escalation's may have waited for a young alert, and an
    expired alert's for its sender. These do not count, because an incident that stays open pages nobody.
    """
    flush = case.flush
    if case.view.is_escalation or not resolved <= case.record.pending - flush.lingering:
        return False
    flushed_ns = flush.regular_ns if flush.only_for else flush.now_ns - flush.interval_us * 1000
    ended = only(case.alerts, resolved)
    stored = map(ended.stored_at, range(len(ended)))
    return all(alert.ends_at_ns - RESOLVED_WITHIN_NS <= alert.updated_at_ns < flushed_ns for alert in stored)


def episodes_ns(alerts: Alerts, hashes: Collection[int]) -> dict[int, int]:
    """When the present episodes of some alerts began."""
    if not hashes:
        return {}
    chosen = only(alerts, hashes)
    return dict(zip(chosen.hashes, chosen.episodes_ns(0, len(chosen)), strict=True))


def within_episodes(alerts: Alerts, times_ns: Times) -> list[int]:
    """The alerts whose time lies in their present episode."""
    episodes = episodes_ns(alerts, times_ns).items()
    return [alert_hash for alert_hash, began_ns in episodes if began_ns <= times_ns[alert_hash]]


def later_than(times_ns: Times, limit_ns: int) -> Hashes:
    """The alerts whose time is after a limit."""
    return frozenset(alert_hash for alert_hash, at_ns in times_ns.items() if at_ns > limit_ns)


def ended_before(alerts: Alerts, times_ns: Times) -> Hashes:
    """The resolved alerts that have not fired since their times."""
    ends = ends_ns(alerts, times_ns).items()
    return frozenset(alert_hash for alert_hash, end_ns in ends if end_ns < times_ns[alert_hash])


def named_as_over(record: Record, alerts: Alerts) -> Hashes:
    """The resolved alerts that have not fired since a storm notice named them, unless they were notified as firing."""
    if not record.named_ns:
        return NO_HASHES
    return ended_before(alerts, among(record.named_ns, frozenset(alerts.resolved) - record.notified))


def old_resolutions(record: Record, alerts: Alerts) -> Hashes:
    """The resolutions that Prometheus sends again for 15 minutes after they were notified."""
    if record.entry is None or (known := record.notified_or_due).issuperset(alerts.resolved):
        return NO_HASHES
    ends, at_ns = zip(alerts.hashes, alerts.ends_ns(NEVER_NS), strict=True), record.at_ns
    return frozenset(alert_hash for alert_hash, end_ns in ends if end_ns < at_ns and alert_hash not in known)


def listed_ago_ns(case: Case) -> int:
    """The age of the last message that listed all alerts, from which the repeat interval counts."""
    entry = case.record.entry
    if entry is None or not entry.receiver_data:
        return case.age_ns
    return case.age_ns + entry.timestamp_ns - all_listed_ns(entry)


def repeat_after_ns(case: Case) -> int:
    """The age of the last message beyond which a flush repeats it.

    An entry is written after its flush, so it is not quite a ``group_interval`` old at the next flush, which still has
    to repeat if ``repeat_interval`` is at most that. The margin is small for a peer's entry, or members that flush at
    different times would all repeat.
    """
    repeat_ns, interval_ns = case.flush.repeat_interval_ns, case.flush.interval_us * 1000
    if repeat_ns > interval_ns or (entry := case.record.entry) is None:
        return repeat_ns
    return min(repeat_ns, interval_ns - interval_ns // (10 if case.node.is_of_peer(entry) else 2))


def covers(partial: Partial, view: View, alerts: Alerts) -> bool:
    """Whether some alerts are neither a change nor a repeat for the recipients of a partly delivered mail."""
    flush, acknowledged = view.flush, view.acknowledged
    firing = frozenset(alerts.firing)
    if firing - acknowledged and abs(flush.now_ns - partial.at_ns) > flush.repeat_interval_ns:
        return False
    # Without send_resolved, no mail has shown the end of an alert's last episode.
    if firing & view.reminders(partial.at_ns) or later_than(episodes_ns(alerts, firing), partial.at_ns):
        return False
    return firing.issubset(partial.firing) and set(partial.resolved).issuperset(alerts.resolved)


def new_episodes(case: Case, alerts: Alerts, *, ignores_starts: bool = False) -> Hashes:
    """The alerts of a new episode that the entry still has as firing, because no resolution was sent.

    A node that senders reach late takes old alerts for new episodes, so their starts have to be later too,
    unless the caller ``ignores_starts``.
    """
    if (entry := case.record.entry) is None:
        return NO_HASHES
    earlier = [] if ignores_starts else alerts.begun_before(entry.timestamp_ns + 1)
    if len(earlier) == len(alerts):
        return NO_HASHES
    node = case.node
    # A script may give a large group starts in the future. An object or a set for all its alerts would block the loop.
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
