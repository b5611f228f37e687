"""Says what has kept an alert that is over from an integration.

The causes come from the history: failures, mutes, and what a group has recorded when the alert left it
(``model/unannounced.py``). Nothing is worked out from today's configuration, which may have changed since.
"""

from collections.abc import Callable, Sequence
from copy import replace
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.episode import QUIET_S
from amfast.model.timestamp import NS
from amfast.model.unannounced import GroupWaits, Hindrance, WhyUnannounced
from amfast.read_side.explain.evidence import hole_in, period_of
from amfast.read_side.explain.explanation import (
    ExplainedGroup,
    ExplainedIntegration,
    Explanation,
    LastFiring,
    PastMute,
)
from amfast.read_side.explain.roles import as_object
from amfast.read_side.explain.wording import (
    ARRIVAL_NS,
    LISTED_MAX,
    NO_NEWS,
    ON_AND_OFF,
    UNANSWERED,
    failure_of,
    listed,
    moment,
)

_LATE_PAGE_NS: Final = 86_400 * NS
"""A page waits for its destination for at most this long."""
_WORDS: Final = {
    Hindrance.GROUP_WAIT: "it ended while its group waited for the group_wait of {}",
    Hindrance.GROUP_INTERVAL: "it came and went between two chances of its group to notify, which come every {}",
    Hindrance.HELD_BACK: "it was held back or not firing at each chance of its group to notify, which come every {}",
    Hindrance.MIN_AGE: "its episode was shorter than the min_age of {}",
    Hindrance.NOT_ESCALATED: "its escalation was not due yet (muted time does not count for the min_age of {}, "
    "and a further alert of a group may wait for the next flush)",
}
_OF_SHORT_FIRING: Final = {
    Hindrance.GROUP_WAIT: "it fired for only {}, less than the group_wait of {}",
    Hindrance.GROUP_INTERVAL: "it fired for only {}, and changes of its group are sent every {}",
    Hindrance.MIN_AGE: "it fired for only {}, less than the min_age of {}",
}
_BESIDE_MUTES: Final = (
    "the rest of its time fell between the chances of its group to notify, which come every {}"
)
_REST_UNKNOWN: Final = "for the rest of its time the cause is not known"


def why_not(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> str:
    """What is known to have kept an episode from an integration; empty if nothing is."""
    name = group.receiver, integration.name
    reason = _of_last_firing(about, past, group, integration)
    if name in past.errors_earlier and name not in past.errors and name not in past.notified_earlier:
        earlier = f"{failure_of(as_object(name), past.errors_earlier[name])} earlier in its episode"
        return f"{earlier}, and the last time {reason}" if reason else earlier
    return reason or _of_former_integrations(about, past, group, integration)


def with_doubt_about_start(about: Explanation) -> Explanation:
    """Take back each denial that nothing explains, if the alert has arrived just after a time without a record.

    Say that Alertmanager pages at 03:00, amfast takes its folder over at 03:02, and a restarted Prometheus reports the
    alert with a new start. The node sends no second page, and its history has only a firing without one.
    """
    past = about.past
    if past is None or about.coverage is None:
        return about
    began_ns = past.episode_began_ns or past.arrived_ns
    hole = ""
    if began_ns:
        hole = hole_in(about.coverage, began_ns - QUIET_S * NS, began_ns)
    if not hole:
        return about

    def doubted(group: ExplainedGroup, integration: ExplainedIntegration) -> ExplainedIntegration:
        name = group.receiver, integration.name
        if not integration.has_missed or name in past.notified_earlier:
            return integration
        if (reason := why_not(about, past, group, integration)) and not reason.endswith(_REST_UNKNOWN):
            return integration
        return replace(integration, has_missed=False, doubt=f"it may have fired before, and {hole}")

    return _with_each(about, doubted)


def with_doubt_about_late_page(about: Explanation) -> Explanation:
    """Take back each denial of a page that may have been waiting at the alert's end, if the record has a hole since."""
    past = about.past
    if past is None or about.coverage is None or past.ends_at_ns is None:
        return about
    gaps = list(about.coverage.gaps_within(past.ends_at_ns, past.ends_at_ns + _LATE_PAGE_NS))
    if not gaps:
        return about

    def doubted(group: ExplainedGroup, integration: ExplainedIntegration) -> ExplainedIntegration:
        name = group.receiver, integration.name
        if not integration.has_missed or integration.has_waited or name in past.given_up:
            return integration
        if name in past.notified_earlier or (
            name not in past.errors and why_not(about, past, group, integration)
        ):
            return integration
        doubt = f"its page may have come after its end, and the history has no record {period_of(gaps[0])}"
        return replace(integration, has_missed=False, doubt=doubt)

    return _with_each(about, doubted)


def _with_each(
    about: Explanation, doubted: Callable[[ExplainedGroup, ExplainedIntegration], ExplainedIntegration]
) -> Explanation:
    groups = [
        replace(group, integrations=tuple(doubted(group, integration) for integration in group.integrations))
        for group in about.groups
    ]
    return replace(about, groups=tuple(groups))


def _of_former_integrations(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> str:
    """That an integration came later than the alert, and how those have failed that the receiver had before."""
    present = {sibling.name for sibling in group.integrations}
    facts = []
    for (receiver, name), error in (past.errors_earlier | past.errors).items():
        if receiver == group.receiver and name not in present and (receiver, name) not in past.notified:
            doubt = ""
            if (receiver, name) in past.unanswered:
                doubt = f"; there, {UNANSWERED}"
            facts.append(
                f"{failure_of(as_object((receiver, name)), error)}, which {receiver} no longer has{doubt}"
            )
    is_later = about.firing_ns is not None and about.firing_ns[1] < integration.changed_ns
    if not facts and is_later:
        return "this integration was added, changed or moved after the alert's end"
    return listed(facts[:LISTED_MAX]) if facts else ""


def was_no_news(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> bool:
    """Whether the log shows that an integration without resolutions has got an earlier firing of the episode."""
    last = integration.last
    if integration.send_resolved or last is None or not last.fires or about.firing_ns is None:
        return False
    if (past.episode_began_ns or about.episode_began_ns or 0) >= (last.at_ns or about.firing_ns[0]):
        return False
    if last.at_ns is None:
        is_earlier = bool(past.routes) and not integration.doubt
    else:
        is_earlier = last.at_ns < min(about.firing_ns[0], past.arrived_ns)
    return is_earlier and (group.receiver, integration.name) not in past.notified


def _of_last_firing(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> str:
    name = group.receiver, integration.name
    if error := past.errors.get(name):
        # The history names an integration by its index, which another one may have taken since.
        is_changed = about.firing_ns is not None and about.firing_ns[1] < integration.changed_ns
        when = " before it was changed or replaced" if is_changed else ""
        return _joined(failure_of(as_object(name), error) + when, _mutes(past))
    if integration.has_waited:
        how = "in line" if integration.is_waiting else "for its turn, or for the service to take messages"
        return f"it ended while its notification waited {how}"
    is_recorded_no_news = group.receiver in past.no_news and not integration.send_resolved
    if is_recorded_no_news or was_no_news(about, past, group, integration):
        return f"{NO_NEWS}; besides, {_mutes(past)}" if past.mutes else NO_NEWS
    if about.past is None and about.state == "resolved" and about.starts_at_ns == about.ends_at_ns:
        return "it was resolved already when it arrived"
    if about.past is None and about.coverage and not about.doubt and _length_ns(about) > ARRIVAL_NS:
        return "it was over already whenever it arrived, as after a break in the network or by a slow clock"
    why = past.unannounced.get(group.receiver) or _before_leaving(about, past, group, integration)
    return _of_receiver(about, past, group.receiver, why)


def why_not_former_receiver(about: Explanation, past: LastFiring, receiver: str) -> str:
    """What has kept an alert from a receiver that a route gave it to then, and none would now."""
    errors = [
        failure_of(as_object(name), error) for name, error in past.errors.items() if name[0] == receiver
    ]
    if errors:
        return _joined(listed(errors), _mutes(past))
    is_still_routed = any(group.receiver == receiver for group in about.groups)
    gone = "integrations" if is_still_routed else "a route"
    reason = _of_receiver(about, past, receiver, past.unannounced.get(receiver))
    return reason or f"it had {gone} there when it began, which a reload has taken away"


def _before_leaving(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> WhyUnannounced | None:
    """What the next flush of its group is going to record of an alert."""
    if not group.has_alert or about.firing_ns is None or integration.doubt:
        return None
    timers_ns = group.group_wait_ns, group.group_interval_ns, group.repeat_interval_ns
    waits = GroupWaits(group.flushed_at_ns, *timers_ns, group.min_age_ns)
    episode_ns = about.episode_began_ns or past.episode_began_ns or about.firing_ns[0]
    cause = waits.cause_of(episode_ns, *about.firing_ns, about.now_ns)
    return None if cause is None else waits.with_setting(cause)


def _of_receiver(about: Explanation, past: LastFiring, receiver: str, why: WhyUnannounced | None) -> str:
    """What has kept the last firing from all integrations of a receiver."""
    if any(name[0] == receiver for name in (*past.notified, *past.errors)):
        return _mutes(past)  # A flush has taken the alert there, so neither a route nor a wait is the cause.
    routes = [route for route in past.routes if route.receiver == receiver]
    if past.routes and not routes:
        receivers = list(dict.fromkeys(route.receiver for route in past.routes))
        return _joined(
            f"when it began to fire, it went only to {listed(receivers[:LISTED_MAX])}", _mutes(past)
        )
    if routes and not routes[0].has_integrations:
        return _joined(f"when it began to fire, {receiver} had no integrations", _mutes(past))
    # Of a route for the day and one for the night to the same receiver, one is always muted.
    is_quiet = routes and all(route.group_id in past.muted_groups for route in routes)
    mutes = _joined(muted_by(past.muted_groups[routes[0].group_id]) if is_quiet else "", _mutes(past))
    if why is not None and not (mutes and _only_adds_to_mutes(past, why)):
        return _joined(_words(about, past, why), mutes)
    if is_quiet or not past.mutes or not all(_part(past, mute) for mute in past.mutes.values()):
        return mutes
    return _joined(mutes, _of_unmuted_time(why))


def _only_adds_to_mutes(past: LastFiring, why: WhyUnannounced) -> bool:
    """Whether the mutes come first. One without a known end may have been brief, and found by another group."""
    if why.cause is Hindrance.GROUP_INTERVAL:
        return all(mute.is_end_known for mute in past.mutes.values())
    return why.cause in (Hindrance.HELD_BACK, Hindrance.NOT_ESCALATED)


def _of_unmuted_time(why: WhyUnannounced | None) -> str:
    if why is None:
        return _REST_UNKNOWN
    words = _WORDS[why.cause] if why.cause is Hindrance.NOT_ESCALATED else _BESIDE_MUTES
    return words.format(format_duration(why.setting_ns))


def _words(about: Explanation, past: LastFiring, why: WhyUnannounced) -> str:
    setting = format_duration(why.setting_ns)
    length_ns = _length_ns(about)
    is_of_episode = (
        why.cause is Hindrance.MIN_AGE and (past.episode_began_ns or past.arrived_ns) < past.arrived_ns
    )
    if why.cause in _OF_SHORT_FIRING and not is_of_episode and 0 < length_ns < why.setting_ns:
        return _OF_SHORT_FIRING[why.cause].format(format_duration(length_ns // NS * NS), setting)
    return _WORDS[why.cause].format(setting)


def _mutes(past: LastFiring) -> str:
    """The mutes of the last firing; empty if there were none."""
    mutes = []
    for words, mute in past.mutes.items():
        is_forgotten = mute.ends_ns is not None and not mute.is_end_known
        until = " until a time that the node no longer knows" if is_forgotten else ""
        mutes.append(words + (ON_AND_OFF if mute.has_pauses else "") + _part(past, mute) + until)
    return f"it was {listed(mutes[:LISTED_MAX])}" if mutes else ""


def _part(past: LastFiring, mute: PastMute) -> str:
    """The times of a mute, as far as they are known to lie within the last firing."""
    began_ns = mute.began_ns or 0
    since = f" from {moment(began_ns)}" if began_ns > past.arrived_ns + NS else ""
    until = f" until {moment(mute.known_end_ns)}" if mute.known_end_ns < (past.ends_at_ns or 0) else ""
    return since + until


def _joined(*reasons: str) -> str:
    """A mute may have been short, and so may a failure. So neither replaces another reason."""
    return ", and ".join(filter(None, reasons))


def _length_ns(about: Explanation) -> int:
    if about.firing_ns is None:
        return 0
    return about.firing_ns[1] - about.firing_ns[0]


def muted_by(intervals: Sequence[str]) -> str:
    """The words for time intervals as a reason."""
    return f"the time interval {', '.join(intervals)} muted its route"
