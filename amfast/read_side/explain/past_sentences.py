"""Writes who was notified of an alert that is over, who was not and why, and of whom that is not known."""

from collections.abc import Iterable, Iterator
from copy import replace
from itertools import islice
from typing import Final, NamedTuple

from amfast.model.alert import NEVER_NS
from amfast.model.duration import format_duration
from amfast.model.episode import QUIET_S
from amfast.model.timestamp import NS
from amfast.read_side.explain.evidence import hole_in, period_of
from amfast.read_side.explain.explanation import (
    ExplainedIntegration,
    Explanation,
    LastFiring,
    LastNotification,
    PastMute,
)
from amfast.read_side.explain.roles import as_fallback, as_object, as_subject, is_fallback
from amfast.read_side.explain.why_not import muted_by, was_no_news, why_not, why_not_former_receiver
from amfast.read_side.explain.wording import (
    ARRIVAL_NS,
    EARLIER_MISSING,
    LATER_MISSING,
    LISTED_MAX,
    ON_AND_OFF,
    ON_TIME_NS,
    UNANSWERED,
    denial_of,
    doubt_of,
    failure_of,
    is_only_a_wait,
    listed,
    moment,
    notified_at,
)

_EXPIRED: Final = (
    "It expired because nobody repeated it. No resolution had come by then, so the problem may go on."
)
_RESENT_NS: Final = 600 * NS
"""Prometheus repeats a resolution for longer than this, so a shorter gap hides none."""
_NO_REASON: Final = "the cause is not known"


def past_sentences(about: Explanation, ending: Iterable[str]) -> Iterator[str]:
    """Who was notified while the alert fired, why the others were not, and of whom that is not known.

    That is the answer, so the sentences of the alert's ``ending`` follow it.
    """
    past = about.past or LastFiring()
    for notified in past.notified:
        yield from _page(about, past, notified)
    yield from _early_resolutions(about, past, past.ends_at_ns or 0)
    integrations = [(group, integration) for group in about.groups for integration in group.integrations]
    named_ns = {name: at_ns for name, at_ns in past.named_ns.items() if name not in past.notified}
    named_ns |= {(group.receiver, each.name): each.named_ns for group, each in integrations if each.named_ns}
    for name, at_ns in named_ns.items():
        yield (
            f"{as_subject(name)} got no message of its own: it had been over for a group_interval and still waited "
            f"for the rate limit, so a notice named it as over at {moment(at_ns)}."
        )
    unrecorded = {
        (group.receiver, integration.name): _unrecorded(
            about, why_not(about, past, group, integration), integration.doubt
        )
        for group, integration in integrations
        if (integration.has_missed or integration.doubt or was_no_news(about, past, group, integration))
        and not (integration.next and integration.next.fires)
        and (group.receiver, integration.name) not in past.partly_notified
        and (group.receiver, integration.name) not in named_ns
    }
    still_open = past.still_open & {
        (group.receiver, integration.name) for group, integration in integrations if integration.send_resolved
    }
    for name in [name for name in past.notified_earlier if name not in past.notified]:
        yield from _earlier_page(about, past, name, unrecorded.pop(name, None), is_open=name in still_open)
    is_alike = len(unrecorded) == len(integrations) and len(set(unrecorded.values())) == 1
    reasons = [lack.reason for lack in unrecorded.values()]
    unnamed_mutes = [mute for mute in past.mutes_earlier if any(mute not in reason for reason in reasons)]
    former = list(_former_receivers(about, past))
    yield from former
    if is_alike and not (former or past.notified_earlier or may_others_know(about)):
        yield _not_notified(None, unrecorded.popitem()[1])
    else:
        yield from (_not_notified(as_object(name), lack) for name, lack in unrecorded.items())
    yield from _other_messages(past)
    yield from _failed_fallbacks(past)
    was_muted_earlier = bool(unnamed_mutes) and past.since_ns is not None
    if was_muted_earlier:
        mutes = listed(unnamed_mutes[:LISTED_MAX])
        yield f"It had fired before, from {moment(past.first_starts_ns)} on, and was {mutes} then."
    yield from ending
    if about.ended_by == "expiry":
        yield _expired(about)
    yield from _earlier_expiry(past)
    yield from _late_arrival(about, past)
    yield from _gap_before_page(about, past)
    if not was_muted_earlier and about.episode_began_ns is None and _began_earlier(past):
        yield f"It had fired already at {moment(past.episode_began_ns or 0)}, within the same episode."
    if past.previous is not None and not past.was_notified:
        yield _previous_episode(past.previous)
    elif past.has_unread_episodes:
        yield "It had many earlier episodes, of which only the latest were looked at; the history has all."
    yield from _later_gap(about, past)


def _other_messages(past: LastFiring) -> Iterator[str]:
    """The messages that are neither a page nor the resolution of one."""
    for name, error in past.partly_notified.items():
        if name not in past.notified:
            yield f"{as_subject(name)} was notified only in part ({error})."


def _later_gap(about: Explanation, past: LastFiring) -> Iterator[str]:
    """The firing is the last one only as far as there is a record since."""
    if about.coverage is None or past.ends_at_ns is None:
        return
    gaps = [gap for gap in about.coverage.gaps if gap.until_ns > past.ends_at_ns]
    if gaps:
        gap = max(gaps, key=lambda gap: gap.until_ns - gap.since_ns)
        yield f"{LATER_MISSING}: the history has no record {period_of(gap)}."


def _late_arrival(about: Explanation, past: LastFiring) -> Iterator[str]:
    """That an alert was recorded long after its start, which says something of the alert only within the coverage."""
    if past.starts_at_ns is None or about.coverage is None:
        if past.was_notified and about.doubt:
            yield f"{EARLIER_MISSING}: {about.doubt}."
        return
    late_ns = past.arrived_ns - past.starts_at_ns
    if hole := hole_in(about.coverage, past.starts_at_ns, past.arrived_ns):
        if late_ns > ARRIVAL_NS and past.was_notified:
            yield f"{EARLIER_MISSING}: {hole}."
    elif late_ns >= QUIET_S * NS:
        came = "last came back" if _began_earlier(past) else "arrived, or came back, only"
        yield f"It {came} at {moment(past.arrived_ns)}."


def _gap_before_page(about: Explanation, past: LastFiring) -> Iterator[str]:
    """A page that seems late may be a repeat of one that a gap has hidden, or be late because no node ran."""
    late_ns = [
        first.at_ns or 0 for name, first in past.notified_first.items() if _was_late(past, name[0], first)
    ]
    began_ns = past.episode_began_ns or past.arrived_ns
    if late_ns and began_ns and about.coverage is not None:
        for gap in islice(about.coverage.gaps_within(began_ns, max(late_ns)), 1):
            yield f"{EARLIER_MISSING}: the history has no record {period_of(gap)}."


def late_pages(about: Explanation) -> Iterator[str]:
    """What the history adds for an alert that still fires: why its pages were or are late, and where else it went."""
    past = about.past or LastFiring()
    yield from _earlier_expiry(past)
    yield from _early_resolutions(about, past, past.ends_at_ns or about.now_ns)
    yield from _start_before_record(about, past)
    yield from _gap_before_page(about, past)
    for name, first in past.notified_first.items():
        yield from _why_late(about, past, name, first, f" at {moment(first.at_ns or 0)}")
    yield from _delays_so_far(about, past)
    fallbacks = {
        as_fallback(group.fallback.receiver, group.receiver) for group in about.groups if group.fallback
    }
    for name, page in past.notified.items():
        # The log has nothing for a destination that has taken the place of the one that was notified.
        is_former = all(
            integration.last is None and (page.at_ns or 0) < integration.changed_ns
            for integration in _integrations_named(about, name)
        )
        if is_former and name[0] not in fallbacks:
            yield f"Under an earlier configuration, {as_object(name)} was notified{notified_at(page)}."


def _start_before_record(about: Explanation, past: LastFiring) -> Iterator[str]:
    """A node that has lost its files notifies an old alert anew, which must not read as its first, late page."""
    arrived_ns = past.arrived_ns or about.episode_began_ns
    starts_ns = about.starts_at_ns
    if about.coverage is None or not (arrived_ns and starts_ns) or arrived_ns - starts_ns <= ARRIVAL_NS:
        return
    named_doubts = {
        integration.doubt for group in about.groups for integration in group.integrations if integration.next
    }
    if (hole := hole_in(about.coverage, starts_ns, arrived_ns)) and hole not in named_doubts:
        yield f"{EARLIER_MISSING}: {hole}."


def _delays_so_far(about: Explanation, past: LastFiring) -> Iterator[str]:
    """The mutes that are over and the failures that have passed, while an integration has not been notified."""
    waiting = {
        (group.receiver, integration.name): integration
        for group in about.groups
        for integration in group.integrations
        if not (integration.last and integration.last.fires)
        and (group.receiver, integration.name) not in past.notified
    }
    over = [
        f"{words}{_period(mute)}" for words, mute in past.mutes.items() if mute.known_end_ns <= about.now_ns
    ]
    if waiting and over and not past.notified:
        yield f"While it has fired, it was {listed(over[-LISTED_MAX:])}."
    for name, integration in waiting.items():
        if name in past.errors and not (integration.attempt or integration.failure):
            yield f"While it has fired, {failure_of(as_object(name), past.errors[name])}."


def _earlier_expiry(past: LastFiring) -> Iterator[str]:
    if past.expired_ns:
        yield (
            f"It had expired at {moment(past.expired_ns)} because nobody repeated it, "
            "so any resolution of that time did not come from its sender."
        )


def _early_resolutions(about: Explanation, past: LastFiring, ends_ns: int) -> Iterator[str]:
    """Name each resolution that people got while the alert fired on. The history shows no end for it."""
    for name, resolution in past.first_resolutions.items():
        page = past.notified.get(name)
        resolved_ns = resolution.at_ns or 0
        if page is None or not (page.at_ns or 0) < resolved_ns < ends_ns - ARRIVAL_NS:
            continue
        by = f" from {resolution.node}" if resolution.node else ""
        # A gap may hide a real end.
        if about.coverage is not None and not any(about.coverage.gaps_within(page.at_ns or 0, resolved_ns)):
            yield (
                f"{as_subject(name)} got a resolution{by} at {moment(resolved_ns)}, but the alert fired on. "
                "That happens if a node misses its repeats, or one of two senders resolves it early."
            )


def _began_earlier(past: LastFiring) -> bool:
    return past.episode_began_ns is not None and past.episode_began_ns + ARRIVAL_NS < past.arrived_ns


def _was_late(past: LastFiring, receiver: str, first: LastNotification) -> bool:
    """Whether the first notification of an episode came later than its routes would have sent it in a new group."""
    waits_ns = [
        max(route.group_wait_ns, route.min_age_ns) for route in past.routes if route.receiver == receiver
    ]
    began_ns = min(past.episode_began_ns or past.arrived_ns, past.since_ns or past.arrived_ns)
    return (first.at_ns or 0) > began_ns + min(waits_ns, default=0) + ON_TIME_NS


def _previous_episode(past: LastFiring) -> str:
    pages = past.notified_first
    facts = [f"{as_object(name)} was notified{notified_at(first)}" for name, first in pages.items()]
    errors = past.errors_earlier | past.errors
    facts += [failure_of(as_object(name), error) for name, error in errors.items() if name not in pages]
    if past.unanswered - pages.keys():
        facts.append(UNANSWERED)
    if not pages:
        facts += [f"it was {mute}" for mute in past.mutes_earlier | past.mutes]
    if not facts:
        facts = [muted_by(intervals) for _, intervals in past.first_muted.values()][:1]
    until = ""
    if past.ends_at_ns is not None:
        until = f", until {moment(past.ends_at_ns)}"
    return f"It had an earlier episode{until}, in which {listed(facts[:LISTED_MAX])}."


def _expired(about: Explanation) -> str:
    if about.is_resolved_late:
        return "It expired because nobody repeated it. Its sender has resolved it since."
    ends_ns = about.ends_at_ns or (about.past or LastFiring()).ends_at_ns or 0
    gaps = about.coverage.gaps_within(ends_ns - QUIET_S * NS, ends_ns) if about.coverage else ()
    for gap in gaps:
        if gap.until_ns - gap.since_ns < _RESENT_NS:
            continue
        period = period_of(gap)
        return f"It expired, so the problem may go on, or its resolution was missed: there is no record {period}."
    if about.state == "absent":
        return f"{_EXPIRED} The history would not show a later one."
    return _EXPIRED


def _page(about: Explanation, past: LastFiring, name: tuple[str, str]) -> Iterator[str]:
    """The notification of an integration, and what else it has got or missed since the alert's start."""
    page = past.notified[name]
    changed_ns = max((integration.changed_ns for integration in _integrations_named(about, name)), default=0)
    page = replace(page, is_of_other_settings=(page.at_ns or 0) < changed_ns)
    is_late = (page.at_ns or 0) > (past.ends_at_ns or NEVER_NS) + NS
    late = " It had ended by then." if is_late else ""
    yield f"{as_subject(name)} was notified{notified_at(page, ' that it fired')}.{late}"
    latest = past.notified_last.get(name, page)
    if page.is_of_other_settings and (latest.at_ns or 0) >= changed_ns:
        yield f"With its present settings, {as_object(name)} was notified{notified_at(latest, ' that it fired')}."
    yield from _first_page(about, past, name, past.notified[name])
    named_error = _error_of_delay(past, name)
    if (error := past.errors_earlier.get(name, named_error)) != named_error:
        yield f"{as_subject(name)} had failed earlier in its episode ({error})."
    elif (error := past.errors.get(name, named_error)) != named_error:
        yield f"{as_subject(name)} also failed while it fired ({error})."
    yield from _missing_resolution(about, past, name)


def _integrations_named(about: Explanation, name: tuple[str, str]) -> list[ExplainedIntegration]:
    return [
        integration
        for group in about.groups
        for integration in group.integrations
        if (group.receiver, integration.name) == name
    ]


def _missing_resolution(about: Explanation, past: LastFiring, name: tuple[str, str]) -> Iterator[str]:
    """That an integration which was paged has got no resolution, and that none is to come."""
    whom = as_object(name)
    integrations = _integrations_named(about, name)
    is_forgotten = not any(integration.last or integration.next for integration in integrations)
    is_gone = not (integrations or is_fallback(name) or _has_heir(about, past, name))
    if (about.state == "absent" or (is_forgotten and not is_fallback(name))) and name not in past.resolved:
        if name in past.resolution_errors:
            yield f"No resolution to {whom} is recorded: it failed ({past.resolution_errors[name]})."
        elif past.ends_at_ns and not about.doubt and (is_gone or any(map(_awaits_resolution, integrations))):
            yield f"No resolution to {whom} is recorded."


def _has_heir(about: Explanation, past: LastFiring, name: tuple[str, str]) -> bool:
    """Whether the log has the alert for a newer integration that was never paged: the same under another name."""
    return any(
        integration.last is not None
        and integration.kind == name[1].partition("[")[0]
        and (past.notified[name].at_ns or 0) < integration.changed_ns
        and (group.receiver, integration.name) not in past.notified
        for group in about.groups
        for integration in group.integrations
    )


def _awaits_resolution(integration: ExplainedIntegration) -> bool:
    return integration.send_resolved and (integration.last is None or integration.last.fires)


def _earlier_page(
    about: Explanation, past: LastFiring, name: tuple[str, str], lack: _Unrecorded | None, *, is_open: bool
) -> Iterator[str]:
    """The notification of an integration that has got only earlier firings of the episode."""
    whom = as_object(name)
    page = past.notified_earlier[name]
    but = _of_last_firing(about, lack, is_open=is_open)
    yield f"{as_subject(name)} was notified{notified_at(page, ' that it fired')}{but}."
    yield from _first_page(about, past, name, page)
    later = _mutes_found(past, name[0], page.at_ns or 0, NEVER_NS)
    later = [mute for mute in later if mute not in but]
    is_said = len(later) == 1 and lack is not None and not is_open and bool(past.mutes)
    if later and not is_said:
        yield f"After the alert had reached {whom}, {listed(later[:LISTED_MAX])}."
    if (error := past.errors_earlier.get(name)) and error != _error_of_delay(past, name):
        yield f"{as_subject(name)} had failed earlier in its episode ({error})."
    elif is_open and (error := past.errors.get(name)):
        when = "while it last fired" if about.fired_again_ns is None else "in this firing"
        yield f"{as_subject(name)} failed {when} ({error})."
    if is_open:
        yield from _missing_resolution(about, past, name)


def _error_of_delay(past: LastFiring, name: tuple[str, str]) -> str:
    """The error that :func:`_first_page` names; empty if it names none."""
    first = past.notified_first.get(name)
    if first and _was_late(past, name[0], first):
        return past.errors_before_page.get(name, "")
    return ""


def _first_page(
    about: Explanation, past: LastFiring, name: tuple[str, str], named: LastNotification
) -> Iterator[str]:
    """The first notification of the episode unless it is named already, and what may have made it late."""
    whom = as_object(name)
    first = past.notified_first.get(name, named)
    if first.at_ns != named.at_ns:
        # The record may begin within the episode, so this is not called the first.
        yield f"{as_subject(name)} was notified already{notified_at(first)}, before the alert ended and came back."
    notified_ns = first.at_ns or 0
    yield from _why_late(about, past, name, first, "" if first.at_ns == named.at_ns else " that time")
    if mutes := _mutes_found(past, name[0], notified_ns, (named.at_ns or 0) - NS):
        yield f"Between the two times that the alert reached {whom}, {listed(mutes[:LISTED_MAX])}."


def _why_late(
    about: Explanation, past: LastFiring, name: tuple[str, str], first: LastNotification, when: str
) -> Iterator[str]:
    """What has held up the first notification of an episode, if that was late."""
    if not _was_late(past, name[0], first):
        return
    if past.arrived_ns < (first.at_ns or 0) and (lack := _lack_at_start(about, past, name[0])):
        yield (
            f"The alert reached {as_object(name)}{when} only after a change of the configuration: "
            f"when the alert began, {lack}."
        )
    # The alert is the subject, or the "it" of a delay would be read as the integration.
    if delays := _delays(past, name, first):
        yield f"Before the alert reached {as_object(name)}{when}, {listed(delays[-LISTED_MAX:])}."


def _lack_at_start(about: Explanation, past: LastFiring, receiver: str) -> str:
    """Why a receiver that takes the alert now did not when it began; empty if it did, or that is not known."""
    routes = [route for route in past.routes if route.receiver == receiver]
    is_routed_now = any(group.receiver == receiver and group.integrations for group in about.groups)
    if not (past.routes and is_routed_now) or any(route.has_integrations for route in routes):
        return ""
    return "that receiver had no integrations" if routes else "no route led it to that receiver"


def _delays(past: LastFiring, name: tuple[str, str], first: LastNotification) -> list[str]:
    """The mutes before the first notification of an episode, its wait and its failure."""
    delays = _mutes_found(past, name[0], 0, (first.at_ns or 0) - NS)
    if first.waited_ns:
        delays.append(f"its group waited in line for {format_duration(first.waited_ns)}")
    if error := past.errors_before_page.get(name):
        mishap = "an earlier firing was not sent" if is_only_a_wait(error) else "an attempt failed"
        delays.append(f"{mishap} ({error})")
    return delays


def _mutes_found(past: LastFiring, receiver: str, since_ns: int, until_ns: int) -> list[str]:
    """What flushes have first found to mute the alert for a receiver between two times."""
    mutes = [
        f"it was {mute}{_period(times)}"
        for (mute, _), times in past.every_mute.items()
        if since_ns <= times.found_ns < until_ns
    ]
    # Of a route for the day and one for the night to the same receiver, one is muted while the other notifies.
    routes = [
        past.first_muted.get(route.group_id, (until_ns, ()))
        for route in past.routes
        if route.receiver == receiver
    ]
    if routes and all(since_ns <= muted_ns < until_ns - ARRIVAL_NS for muted_ns, _ in routes):
        mutes.append(muted_by(routes[0][1]))
    return list(dict.fromkeys(mutes))


def _period(mute: PastMute) -> str:
    since = ON_AND_OFF if mute.has_pauses else ""
    if mute.began_ns is not None:
        since += f" from {moment(mute.began_ns)}"
    if not mute.is_end_known:
        return since
    return f"{since} until {moment(mute.ends_ns or 0)}"


def _failed_fallbacks(past: LastFiring) -> Iterator[str]:
    for name, error in (past.errors_earlier | past.errors).items():
        if is_fallback(name) and name not in (*past.notified, *past.notified_earlier):
            yield f"{as_subject(name)} failed as well ({error})."


def _former_receivers(about: Explanation, past: LastFiring) -> Iterator[str]:
    """Why the receivers were not notified that took the alert then, and would not now."""
    named = {group.receiver for group in about.groups if group.integrations}
    named.update(receiver for receiver, _ in (*past.notified, *past.notified_earlier, *past.named_ns))
    for route in {route.receiver: route for route in past.routes if route.has_integrations}.values():
        if route.receiver not in named:
            is_unanswered = any(receiver == route.receiver for receiver, _ in past.unanswered)
            doubt = about.doubt
            if is_unanswered and not doubt:
                doubt = UNANSWERED
            yield _not_notified(
                route.receiver, _Unrecorded(why_not_former_receiver(about, past, route.receiver), doubt)
            )


class _Unrecorded(NamedTuple):
    """No notification of a firing is recorded. Either text is empty if there is none."""

    reason: str
    doubt: str


def _unrecorded(about: Explanation, reason: str, doubt: str) -> _Unrecorded:
    """The notification log may prove that nothing was sent, while only the history could say why."""
    if about.doubt and not (reason or doubt):
        reason = f"the reason is not known, as {about.doubt}"
    if about.fired_again_ns is not None and not (reason or doubt):
        # A group records its cause only when an alert leaves it.
        reason = "it came back before its group had sent it"
    return _Unrecorded(reason, doubt)


def may_others_know(about: Explanation) -> bool:
    """Whether a fallback, or a receiver of an earlier configuration, has or may have got the alert."""
    fallbacks = [
        integration for group in about.groups if group.fallback for integration in group.fallback.integrations
    ]
    # The log has only the last word, and a resolution may have followed a firing.
    has_fallen_back = any(
        integration.last and (integration.last.fires or about.past is None) for integration in fallbacks
    )
    past = about.past or LastFiring()
    routed = {
        (group.receiver, integration.name) for group in about.groups for integration in group.integrations
    }
    return (
        has_fallen_back
        or bool(past.notified or past.partly_notified or past.named_ns)
        or not past.unanswered <= routed
    )


def _not_notified(name: str | None, lack: _Unrecorded) -> str:
    """Without a name, this is said of everybody."""
    if lack.doubt:
        explanation = f" No notification is recorded: {lack.reason}." if lack.reason else ""
        return f"{doubt_of(name)}: {lack.doubt}.{explanation}"
    return f"{denial_of(name)}: {lack.reason or _NO_REASON}."


def _of_last_firing(about: Explanation, lack: _Unrecorded | None, *, is_open: bool) -> str:
    """What follows the notification of an earlier firing of the episode."""
    if lack is None:
        return ""
    firing = "its last firing" if about.fired_again_ns is None else "this firing"
    if lack.doubt:
        explanation = ""
        if lack.reason:
            explanation = f". No notification of that is recorded: {lack.reason}"
        return f"; whether also of {firing} is not known: {lack.doubt}{explanation}"
    if is_open:
        return ", and got no resolution before it fired again"
    return f", but not of {firing}: {lack.reason or _NO_REASON}"
