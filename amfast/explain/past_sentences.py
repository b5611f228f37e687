"""Writes who was notified of an alert that is over, who was not and why, and of whom that is not known."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from amfast.explain.explanation import Explanation, Past
from amfast.explain.why_not import muted_by, was_no_news, why_not, why_not_former_receiver
from amfast.explain.wording import ARRIVAL_NS, LISTED_MAX, UNANSWERED, listed, moment, notified_at
from amfast.model.incident import QUIET_S
from amfast.model.timestamp import NS

_EXPIRED: Final = (
    "It expired because nobody repeated it. No resolution had arrived, so the problem may go on."
)
_RESENT_NS: Final = 600 * NS
"""Prometheus repeats a resolution for longer than this, so a shorter gap hides none."""
_NO_REASON: Final = "the reason is not recorded"


def past_sentences(about: Explanation) -> Iterator[str]:
    """Who was notified while the alert fired, why the others were not, and of whom that is not known."""
    if about.ended_by == "expiry":
        yield _expired(about)
    past = about.past or Past()
    if past.starts_at_ns is not None and past.arrived_ns - past.starts_at_ns >= QUIET_S * NS:
        yield f"It arrived, or came back, only at {moment(past.arrived_ns)}."
    for notified in past.notified:
        yield from _page(about, past, notified)
    integrations = [(group, one) for group in about.groups for one in group.integrations]
    unrecorded = {
        (group.receiver, one.name): _Unrecorded(why_not(about, past, group, one), one.doubt)
        for group, one in integrations
        if (one.has_missed or one.doubt or was_no_news(about, past, group, one))
        and not (one.next and one.next.fires)
    }
    still_open = past.still_open & {
        (group.receiver, one.name) for group, one in integrations if one.send_resolved
    }
    for (receiver, name), first in past.notified_earlier.items():
        if (receiver, name) not in past.notified:
            but = _of_last_firing(
                unrecorded.pop((receiver, name), None), is_open=(receiver, name) in still_open
            )
            yield f"{receiver}/{name} was notified{notified_at(first, ' that it fired')}{but}."
    is_alike = len(unrecorded) == len(integrations) and len(set(unrecorded.values())) == 1
    reasons = [lack.reason for lack in unrecorded.values()]
    unnamed_mutes = [mute for mute in past.mutes_earlier if any(mute not in reason for reason in reasons)]
    former = list(_former_receivers(about, past))
    yield from former
    if is_alike and not (former or past.notified_earlier or may_others_know(about)):
        yield _not_notified(None, unrecorded.popitem()[1])
    else:
        yield from (_not_notified("/".join(name), lack) for name, lack in unrecorded.items())
    yield from _failed_fallbacks(about, past)
    if unnamed_mutes and past.since_ns is not None:
        mutes = listed(unnamed_mutes[:LISTED_MAX])
        yield f"It had fired before, from {moment(past.since_ns)} on, and was {mutes} then."
    if past.previous is not None and not past.was_notified:
        yield _previous_incident(past.previous)


def _previous_incident(past: Past) -> str:
    pages = past.notified_earlier | past.notified
    facts = [f"{'/'.join(name)} was notified{notified_at(first)}" for name, first in pages.items()]
    errors = past.errors_earlier | past.errors
    facts += [f"{'/'.join(name)} failed ({error})" for name, error in errors.items() if name not in pages]
    facts += [] if pages else [f"it was {mute}" for mute in past.mutes]
    facts = facts or [muted_by(intervals) for _, intervals in past.muted_receivers.values()][:1]
    until = "" if past.ends_at_ns is None else f", until {moment(past.ends_at_ns)}"
    return f"It had an earlier incident{until}, in which {listed(facts[:LISTED_MAX])}."


def _expired(about: Explanation) -> str:
    ends_ns = about.ends_at_ns or (about.past or Past()).ends_at_ns or 0
    gaps = about.coverage.gaps_within(ends_ns - QUIET_S * NS, ends_ns) if about.coverage else ()
    for gap in gaps:
        if gap.until_ns - gap.since_ns < _RESENT_NS:
            continue
        period = f"from {moment(gap.since_ns)} to {moment(gap.until_ns)} ({gap.reason})"
        return f"It expired, so the problem may go on, or its resolution was missed: there is no record {period}."
    return _EXPIRED


def _page(about: Explanation, past: Past, name: tuple[str, str]) -> Iterator[str]:
    """The notification of an integration, and what else it has got or missed since the alert's start."""
    whom = "/".join(name)
    yield f"{whom} was notified{notified_at(past.notified[name], ' that it fired')}."
    if mutes := _mutes_before(past, name):
        yield f"Before {whom} was notified, {listed(mutes[:LISTED_MAX])}."
    if error := past.errors_earlier.get(name):
        yield f"{whom} had failed earlier in its incident ({error})."
    elif error := past.errors.get(name):
        yield f"{whom} also failed while it fired ({error})."
    earlier = past.notified_earlier.get(name)
    if earlier is not None:
        yield f"{whom} was also notified{notified_at(earlier)}, before the alert ended and came back."
    if about.state == "absent" and name in past.resolution_errors and name not in past.resolved:
        yield f"No resolution to {whom} is recorded: it failed ({past.resolution_errors[name]})."


def _mutes_before(past: Past, name: tuple[str, str]) -> list[str]:
    """What may have made the first notification of an integration late."""
    notified_ns = (past.notified[name].at_ns or 0) - NS
    recorded = past.mutes if name in past.notified_earlier else past.mutes | past.mutes_earlier
    mutes = [f"it was {mute}" for mute, at_ns in recorded.items() if at_ns < notified_ns]
    muted_ns, intervals = past.muted_receivers.get(name[0], (notified_ns, ()))
    # Of a route for the day and one for the night to the same receiver, one is muted while the other notifies.
    are_all_muted = all(
        route.group_id in past.muted_groups for route in past.routes if route.receiver == name[0]
    )
    return [*mutes, muted_by(intervals)] if are_all_muted and muted_ns + ARRIVAL_NS < notified_ns else mutes


def _failed_fallbacks(about: Explanation, past: Past) -> Iterator[str]:
    fallbacks = {group.fallback.receiver for group in about.groups if group.fallback}
    fallbacks -= {group.receiver for group in about.groups}
    for (receiver, name), error in (past.errors_earlier | past.errors).items():
        if receiver in fallbacks and (receiver, name) not in (*past.notified, *past.notified_earlier):
            yield f"The fallback {receiver}/{name} failed as well ({error})."


def _former_receivers(about: Explanation, past: Past) -> Iterator[str]:
    """Why the receivers were not notified that took the alert then, and would not now."""
    named = {group.receiver for group in about.groups}
    named.update(receiver for receiver, _ in (*past.notified, *past.notified_earlier))
    for route in {route.receiver: route for route in past.routes if route.has_integrations}.values():
        if route.receiver not in named:
            is_unanswered = any(receiver == route.receiver for receiver, _ in past.unanswered)
            doubt = about.doubt or (UNANSWERED if is_unanswered else "")
            yield _not_notified(
                route.receiver, _Unrecorded(why_not_former_receiver(about, past, route), doubt)
            )


class _Unrecorded(NamedTuple):
    """No notification of a firing is recorded. Either text is empty if there is none."""

    reason: str
    doubt: str


def may_others_know(about: Explanation) -> bool:
    """Whether a fallback, or a receiver of an earlier configuration, has or may have got the alert."""
    fallbacks = [one for group in about.groups if group.fallback for one in group.fallback.integrations]
    # The log has only the last word, and a resolution may have followed a firing.
    has_fallen_back = any(one.last and (one.last.fires or about.past is None) for one in fallbacks)
    past, routed = about.past or Past(), {group.receiver for group in about.groups}
    return (
        has_fallen_back
        or bool(past.notified)
        or any(receiver not in routed for receiver, _ in past.unanswered)
    )


def _not_notified(name: str | None, lack: _Unrecorded) -> str:
    """Without a name, this is said of everybody."""
    if lack.doubt:
        known = f" No notification is recorded: {lack.reason}." if lack.reason else ""
        return f"It is not known whether {name or 'anybody'} was notified that it fired: {lack.doubt}.{known}"
    who = "Nobody was" if name is None else f"{name} was not"
    return f"{who} notified that it fired: {lack.reason or _NO_REASON}."


def _of_last_firing(lack: _Unrecorded | None, *, is_open: bool) -> str:
    """What follows the notification of an earlier firing of the incident."""
    if lack is None:
        return ""
    if lack.doubt:
        known = f". No notification of that is recorded: {lack.reason}" if lack.reason else ""
        return f"; whether also of its last firing is not known: {lack.doubt}{known}"
    if is_open:
        return ", and got no resolution before it fired again"
    return f", but not of its last firing: {lack.reason or _NO_REASON}"
