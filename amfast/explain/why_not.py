"""Says what has kept an alert that is over from an integration.

The configuration may have changed since. So the reasons come from the history, which has the routes that took the
alert. Only where it lacks them does the present route stand in.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from amfast.dispatch.flush import call_gap_ns
from amfast.explain.evidence import hole_in, period_of
from amfast.explain.explanation import (
    ExplainedGroup,
    ExplainedIntegration,
    Explanation,
    LastFiring,
    PastMute,
    PastRoute,
)
from amfast.explain.wording import (
    ARRIVAL_NS,
    LISTED_MAX,
    NO_NEWS,
    ON_AND_OFF,
    UNANSWERED,
    failure_of,
    listed,
    moment,
)
from amfast.model.alert import NEVER_NS
from amfast.model.duration import format_duration
from amfast.model.incident import QUIET_S
from amfast.model.timestamp import NS
from amfast.notify.sending.outbox import DAY_US


def why_not(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> str:
    """What is known to have kept an incident from an integration; empty if nothing is."""
    name = group.receiver, integration.name
    reason = _of_last_firing(about, past, group, integration)
    if name in past.errors_earlier and name not in past.errors and name not in past.notified_earlier:
        earlier = f"{failure_of(integration.name, past.errors_earlier[name])} earlier in its incident"
        return f"{earlier}, and the last time {reason}" if reason else earlier
    if not reason and (former := _of_former_integrations(about, past, group, integration)):
        return former
    if was_no_news(about, past, group, integration) and name not in past.errors:
        adds_nothing = not reason or _is_only_a_short_firing(past, group, integration)
        return NO_NEWS if adds_nothing else f"{NO_NEWS}; besides, {reason}"
    if integration.send_resolved or name not in past.paged_before_ns:
        return reason
    return _after_earlier_page(about, past, group, integration, reason)


def _after_earlier_page(
    about: Explanation,
    past: LastFiring,
    group: ExplainedGroup,
    integration: ExplainedIntegration,
    reason: str,
) -> str:
    """Weigh a reason against an earlier page that no resolution has followed, and that the log has forgotten since."""
    name = group.receiver, integration.name
    is_recent = past.arrived_ns - past.paged_before_ns[name] < group.repeat_interval_ns
    if is_recent and _is_only_a_short_firing(past, group, integration) and reason:
        return f"either its group had no chance to notify it ({reason}), or, {NO_NEWS}"
    if reason and not _is_only_a_partial_mute(past, group, name):
        return reason
    # If a long firing went without a message, that earlier page is the most likely cause that is left.
    is_long = _length_ns(about) > group.group_interval_ns + group.group_wait_ns
    may_have_been_muted = past.was_muted_otherwise and not _has_outlasted_mutes(past, group)
    is_all_known = bool(past.routes) and not (integration.doubt or may_have_been_muted)
    if is_long and is_all_known:
        besides = f"; besides, {reason}" if reason else ""
        return f"most likely, {NO_NEWS}{besides}"
    return reason


def _is_only_a_short_firing(
    past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> bool:
    """Whether an alert has joined a group, and nothing but its length can have kept it from the flushes."""
    name = group.receiver, integration.name
    routes = [route for route in past.routes if route.receiver == group.receiver]
    was_held = past.mutes or past.was_muted_otherwise or group.muted_then or group.min_age_ns
    was_on_its_way = name in past.errors or name in past.ended_in_line or integration.has_waited
    has_joined = any(route.has_joined and route.group_id not in past.muted_groups for route in routes)
    return has_joined and not (was_held or was_on_its_way)


def with_doubt_about_start(about: Explanation) -> Explanation:
    """Take back each denial that nothing explains, if the alert has arrived just after a time without a record.

    Say that Alertmanager pages at 03:00, amfast takes its folder over at 03:02, and a restarted Prometheus reports the
    alert with a new start. The node sends no second page, and its history has only a firing without one.
    """
    past = about.past
    if past is None or about.coverage is None:
        return about
    began_ns = past.incident_began_ns or past.arrived_ns
    hole = ""
    if began_ns:
        hole = hole_in(about.coverage, began_ns - QUIET_S * NS, began_ns)
    if not hole:
        return about

    def doubted(group: ExplainedGroup, integration: ExplainedIntegration) -> ExplainedIntegration:
        name = group.receiver, integration.name
        if not integration.has_missed or name in past.notified_earlier:
            return integration
        if why_not(about, past, group, integration) and not _is_only_a_partial_mute(past, group, name):
            return integration
        return replace(integration, has_missed=False, doubt=f"it may have fired before, and {hole}")

    return _with_each(about, doubted)


def with_doubt_about_late_page(about: Explanation) -> Explanation:
    """Take back each denial of a page that may have been waiting at the alert's end, if the record has a hole since."""
    past = about.past
    if past is None or about.coverage is None or past.ends_at_ns is None:
        return about
    gaps = list(about.coverage.gaps_within(past.ends_at_ns, past.ends_at_ns + DAY_US * 1000))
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
            facts.append(f"{failure_of(name, error)}, which {receiver} no longer has{doubt}")
    is_later = about.firing_ns is not None and about.firing_ns[1] < integration.changed_ns
    if not facts and is_later and not was_no_news(about, past, group, integration):
        return "this integration was added, changed or moved after the alert's end"
    return listed(facts[:LISTED_MAX]) if facts else ""


def _is_only_a_partial_mute(past: LastFiring, group: ExplainedGroup, name: tuple[str, str]) -> bool:
    """Whether an alert was muted only after or before flushes that could have notified it."""
    due_ns = past.arrived_ns + max(group.group_wait_ns, group.min_age_ns) + group.group_interval_ns
    starts_ns = [mute.began_ns or mute.found_ns for mute in past.mutes.values()]
    return name not in past.errors and (
        min(starts_ns, default=0) > due_ns or _has_outlasted_mutes(past, group)
    )


def _has_outlasted_mutes(past: LastFiring, group: ExplainedGroup) -> bool:
    """Whether an alert is known to have fired through a flush after its last mute."""
    mutes = [*past.mutes_earlier.values(), *past.mutes.values()]
    return bool(mutes) and _time_beside(past, mutes)[1] > group.min_age_ns + group.group_interval_ns


def was_no_news(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> bool:
    """Whether the log shows that an integration without resolutions still has an earlier firing as open."""
    last = integration.last
    if integration.send_resolved or last is None or not last.fires or about.firing_ns is None:
        return False
    if last.at_ns is None:
        is_earlier = bool(past.routes) and not integration.doubt
    else:
        is_earlier = last.at_ns < min(about.firing_ns[0], past.arrived_ns)
    return is_earlier and (group.receiver, integration.name) not in past.notified


def _of_last_firing(
    about: Explanation, past: LastFiring, group: ExplainedGroup, integration: ExplainedIntegration
) -> str:
    mutes = _mutes_of(past)
    if not mutes and group.min_age_ns:
        mutes = past.acknowledged_earlier
    if error := past.errors.get((group.receiver, integration.name)):
        return _with_mutes(
            failure_of(integration.name, error) + _with_old_settings(about, integration), mutes
        )
    if (late := past.ended_in_line.get((group.receiver, integration.name))) or integration.has_waited:
        is_in_line = integration.is_waiting or (late and late.waited_ns)
        how = "in line" if is_in_line else "for its turn, or for the service to take messages"
        return f"it ended while its notification waited {how}"
    if about.past is None and about.state == "resolved" and about.starts_at_ns == about.ends_at_ns:
        return "it was resolved already when it arrived"
    if about.past is None and about.coverage and not about.doubt and _length_ns(about) > ARRIVAL_NS:
        return "it was over already whenever it arrived, as after a break in the network or by a slow clock"
    if any(receiver == group.receiver for receiver, _ in (*past.notified, *past.errors)):
        # A flush has taken the alert to this receiver, so no wait of a route is the reason.
        return _with_mutes("", mutes)
    by_routes = _by_recorded_routes if past.routes else _by_present_route
    reason = by_routes(about, past, group, may_have_been_muted=bool(mutes or integration.doubt))
    rest = ""
    if not (reason or integration.doubt):
        rest = _beside_mutes(about, past, group)
    return ", and ".join(filter(None, (_with_mutes(reason, mutes), rest))) or _lasting_mutes(past)


def _lasting_mutes(past: LastFiring) -> str:
    """The mutes of earlier firings that are known to have outlasted the last one, for which no flush may have come."""
    lasting = [
        words
        for words, mute in past.mutes_earlier.items()
        if mute.is_end_known
        and mute.known_end_ns >= (past.ends_at_ns or NEVER_NS)
        and not past.acknowledged_earlier
    ]
    return f"it was still {listed(lasting[:LISTED_MAX])}" if lasting else ""


def _with_old_settings(about: Explanation, integration: ExplainedIntegration) -> str:
    """The history names an integration by its index, which another one may have taken since."""
    is_later = about.firing_ns is not None and about.firing_ns[1] < integration.changed_ns
    return " before it was changed or replaced" if is_later else ""


def why_not_former_receiver(about: Explanation, past: LastFiring, route: PastRoute) -> str:
    """What has kept an alert from a receiver that a route gave it to then, and none would now."""
    errors = {name: error for (receiver, name), error in past.errors.items() if receiver == route.receiver}
    if errors:
        reason = listed([failure_of(name, error) for name, error in errors.items()])
    elif route.group_id in past.muted_groups:
        reason = muted_by(past.muted_groups[route.group_id])
    else:
        reason = _unless_reloaded(
            past, _too_short(about, past, route, may_have_been_muted=bool(past.mutes or about.doubt))
        )
    is_still_routed = any(group.receiver == route.receiver for group in about.groups)
    gone = "integrations" if is_still_routed else "a route"
    return (
        _with_mutes(reason, _mutes_of(past))
        or f"it had {gone} there when it began, which a reload has taken away"
    )


def _mutes_of(past: LastFiring) -> list[str]:
    """The mutes of the last firing. One that has covered only a part of it has its times."""
    mutes = []
    for words, mute in past.mutes.items():
        before_ns, after_ns = _time_beside(past, [mute])
        since = f" from {moment(mute.began_ns or 0)}" if before_ns else ""
        until = f" until {moment(mute.ends_ns or 0)}" if after_ns else ""
        if mute.ends_ns is not None and not mute.is_end_known:
            until = " until a time that the node no longer knows"
        if mute.is_rule_gone and mute.found_ns < past.reloaded_ns < mute.known_end_ns:
            until += f" (unless the reload at {moment(past.reloaded_ns)} has ended that)"
        pauses = ON_AND_OFF if mute.has_pauses else ""
        mutes.append(words + pauses + since + until)
    return mutes


def _time_beside(past: LastFiring, mutes: Collection[PastMute]) -> tuple[int, int]:
    """For how long the last firing is known to have lasted before the first of some mutes, and after the last."""
    before_ns = min(mute.began_ns or 0 for mute in mutes) - past.arrived_ns
    ended_ns = max(mute.known_end_ns for mute in mutes)
    if before_ns <= NS:
        before_ns = 0
    return before_ns, max((past.ends_at_ns or 0) - ended_ns, 0)


def _beside_mutes(about: Explanation, past: LastFiring, group: ExplainedGroup) -> str:
    """What has kept an alert back in the part of its last firing that no mute has covered; empty if there is none."""
    routes = [route for route in past.routes if route.receiver == group.receiver]
    if not (routes and past.mutes and any(_time_beside(past, past.mutes.values()))):
        return ""
    route = _quickest(about, past, routes) or routes[0]
    return _of_unmuted_time(past, route, *_time_beside(past, past.mutes.values()))


def _of_unmuted_time(past: LastFiring, route: PastRoute, before_ns: int, after_ns: int) -> str:
    """Why nothing was sent in the times before and after a mute; empty if they were long enough."""
    # Earlier firings of the incident count for its age too, unless they were muted.
    was_muted = past.mutes_earlier or past.was_muted_otherwise or past.first_muted
    earlier_ns = 0
    if not was_muted:
        earlier_ns = past.arrived_ns - (past.incident_began_ns or past.arrived_ns)
    if earlier_ns + before_ns + after_ns < route.min_age_ns and not _has_escalated(past, route):
        why = f"the rest of its time was less than the min_age of {format_duration(route.min_age_ns)}"
    elif max(before_ns - route.group_wait_ns, after_ns) > route.group_interval_ns + route.min_age_ns:
        return ""
    elif after_ns or route.has_joined:
        interval = format_duration(route.group_interval_ns)
        why = f"the rest of its time fell between the chances of its group to notify, which come every {interval}"
    elif before_ns <= route.group_wait_ns:
        why = f"before that, its group waited for the group_wait of {format_duration(route.group_wait_ns)}"
    else:
        return ""
    return _unless_reloaded(past, why)


def _has_escalated(past: LastFiring, route: PastRoute) -> bool:
    return any(receiver == route.receiver for receiver, _ in past.notified_earlier)


def _with_mutes(reason: str, mutes: Sequence[str]) -> str:
    """A mute may have been short, and so may a failure. So neither replaces another reason."""
    muted = f"it was {listed(mutes[:LISTED_MAX])}" if mutes else ""
    return ", and ".join(filter(None, (reason, muted)))


def _by_recorded_routes(
    about: Explanation, past: LastFiring, group: ExplainedGroup, *, may_have_been_muted: bool
) -> str:
    routes = [route for route in past.routes if route.receiver == group.receiver]
    if not routes:
        receivers = list(dict.fromkeys(route.receiver for route in past.routes))
        return f"when it began to fire, it went only to {listed(receivers[:LISTED_MAX])}"
    if not routes[0].has_integrations:
        return f"when it began to fire, {group.receiver} had no integrations"
    # Of a route for the day and one for the night to the same receiver, one is always muted.
    unmuted = [route for route in routes if route.group_id not in past.muted_groups]
    if not unmuted:
        too_young = ""
        if routes[0].min_age_ns:
            too_young = _too_short(about, past, routes[0], may_have_been_muted=True)
        muted = muted_by(past.muted_groups[routes[0].group_id])
        if group.unmuted_ns and len(routes) == 1 and about.firing_ns and not about.was_reloaded:
            after_ns = about.firing_ns[1] - group.unmuted_ns
            rest = ""
            if not (too_young or past.mutes):
                rest = _of_unmuted_time(past, routes[0], 0, after_ns)
            muted = ", and ".join(filter(None, (f"{muted} until {moment(group.unmuted_ns)}", rest)))
        return ", and ".join(filter(None, (_unless_reloaded(past, too_young), muted)))
    # The alert may have ended before any flush could record that its route was muted.
    if (route := _quickest(about, past, unmuted)) is None:
        return muted_by(_muted_then(about)[unmuted[0].group_id])
    return _unless_reloaded(past, _too_short(about, past, route, may_have_been_muted=may_have_been_muted))


def _muted_then(about: Explanation) -> dict[str, tuple[str, ...]]:
    """By the id of a group, the time intervals that are known to have muted it throughout the last firing."""
    groups = () if about.was_reloaded else about.groups
    return {
        twin.id: twin.muted_then for group in groups for twin in group.twins or (group,) if twin.muted_then
    }


def _quickest(about: Explanation, past: LastFiring, routes: Sequence[PastRoute]) -> PastRoute | None:
    """Of some routes to one receiver, the one that would have notified first; None if all were muted."""
    muted = {*past.muted_groups, *_muted_then(about)}
    return min(
        (route for route in routes if route.group_id not in muted),
        key=lambda route: route.group_interval_ns if route.has_joined else route.group_wait_ns,
        default=None,
    )


def _unless_reloaded(past: LastFiring, reason: str) -> str:
    """The history has only the waiting times with which an alert began."""
    if reason and past.reloaded_ns:
        return f"{reason} (by its route before the reload at {moment(past.reloaded_ns)}, which may have changed that)"
    return reason


def _by_present_route(
    about: Explanation, past: LastFiring, group: ExplainedGroup, *, may_have_been_muted: bool
) -> str:
    route = PastRoute(
        group.id, group.receiver, group.group_wait_ns, group.group_interval_ns, group.min_age_ns
    )
    if group.muted_then:
        reason = muted_by(group.muted_then)
    else:
        reason = _too_short(
            about, past, route, may_have_been_muted=may_have_been_muted or about.is_muted(group)
        )
    if reason and about.was_reloaded:
        return f"by the present configuration, which was loaded later, {reason}"
    return reason


def _length_ns(about: Explanation) -> int:
    if about.firing_ns is None:
        return 0
    return about.firing_ns[1] - about.firing_ns[0]


def muted_by(intervals: Sequence[str]) -> str:
    """The words for time intervals as a reason."""
    return f"the time interval {', '.join(intervals)} muted its route"


def _too_short(about: Explanation, past: LastFiring, route: PastRoute, *, may_have_been_muted: bool) -> str:
    """The wait that an alert has not outlasted; empty if none is known."""
    if about.firing_ns is None:
        return ""
    starts_ns, ends_ns = about.firing_ns
    length_ns = ends_ns - starts_ns
    short = f"it fired for only {format_duration(length_ns // NS * NS)}"
    # The node forgets an incident that is over, but the history shows its earlier firings.
    began_ns = min(past.since_ns or starts_ns, starts_ns)
    if (past.incident_began_ns or 0) > began_ns + ARRIVAL_NS:
        began_ns = past.incident_began_ns or began_ns
    age_ns = ends_ns - (about.incident_began_ns or began_ns)
    if 0 <= age_ns < route.min_age_ns:
        young = f"its incident had lasted only {format_duration(age_ns // NS * NS)}"
        is_one_firing = 0 <= length_ns - age_ns <= ARRIVAL_NS and length_ns < route.min_age_ns
        brief = short if is_one_firing else young
        return f"{brief}, less than the min_age of {format_duration(route.min_age_ns)}"
    if wait := _group_wait_not_outlasted(past, route, length_ns, ends_ns):
        return f"{short}, {wait}"
    if _was_mostly_muted(past, route, ends_ns):
        return f"muted time did not count for the min_age of {format_duration(route.min_age_ns)}"
    return _between_flushes(past, route, length_ns, age_ns, ends_ns, may_have_been_muted=may_have_been_muted)


def _group_wait_not_outlasted(past: LastFiring, route: PastRoute, length_ns: int, ends_ns: int) -> str:
    """How a firing has ended before the first flush that could take it; empty if it has not."""
    if route.min_age_ns:
        return ""
    wait = format_duration(route.group_wait_ns)
    if length_ns < route.group_wait_ns:
        # A group that lives on only for resolutions that are held back waits for group_wait again.
        if route.has_joined and length_ns < route.group_interval_ns:
            return f"and changes of its group are sent every {format_duration(route.group_interval_ns)}"
        return f"less than the group_wait of {wait}"
    is_reloaded_in_wait = (
        not route.has_joined and 0 < past.reloaded_ns < past.arrived_ns + route.group_wait_ns
    )
    if is_reloaded_in_wait and ends_ns < past.reloaded_ns + route.group_wait_ns:
        return f"and a route that changes begins its group_wait of {wait} anew"
    return ""


def _was_mostly_muted(past: LastFiring, route: PastRoute, ends_ns: int) -> bool:
    """Whether the mutes of earlier firings have left an incident less time than the ``min_age`` of a route."""
    if not route.min_age_ns or _has_escalated(past, route) or past.mutes or past.acknowledged_earlier:
        return False
    age_ns = ends_ns - (past.incident_began_ns or ends_ns)
    return any(
        age_ns - (min(mute.ends_ns, ends_ns) - max(mute.began_ns, ends_ns - age_ns)) < route.min_age_ns
        for mute in past.mutes_earlier.values()
        if mute.began_ns is not None and mute.ends_ns is not None
    )


def _between_flushes(
    past: LastFiring,
    route: PastRoute,
    length_ns: int,
    age_ns: int,
    ends_ns: int,
    *,
    may_have_been_muted: bool,
) -> str:
    """How an alert can have been due for less than a ``group_interval``; empty if it cannot."""
    if past.starts_at_ns is None or past.was_muted_otherwise or may_have_been_muted:
        return ""
    was_muted = past.mutes_earlier or route.group_id in past.first_muted
    if route.min_age_ns and was_muted and not _has_escalated(past, route):
        return ""  # It is not recorded how much of its age was muted, and did not count.
    if past.routes and not (route.has_joined or route.min_age_ns):
        return ""  # The first flush of a group does not wait for the group_interval.
    had_ns = ends_ns - past.arrived_ns
    due_ns = age_ns - route.min_age_ns
    gap_ns = call_gap_ns(route.min_age_ns, route.group_interval_ns // 1000)
    # An escalation waits no longer than that gap, whatever the group_interval is.
    is_escalation = gap_ns and due_ns >= 0 and not _has_escalated(past, route)
    interval_ns = gap_ns if is_escalation else route.group_interval_ns
    if length_ns < interval_ns:
        brief = f"it fired for only {format_duration(length_ns // NS * NS)}"
    elif 0 <= due_ns < gap_ns:
        # The history has no inhibition or time interval that came and went between two flushes.
        return (
            f"it fired only {format_duration(max(due_ns // NS, 1) * NS)} longer than the min_age, for which muted time "
            f"does not count, and the escalations of a group are {format_duration(gap_ns)} apart"
        )
    elif 0 < had_ns < interval_ns:
        brief = f"it ended {format_duration(had_ns // NS * NS)} after it had arrived"
    else:
        return ""
    return f"{brief}, and changes of its group are sent every {format_duration(route.group_interval_ns)}"
