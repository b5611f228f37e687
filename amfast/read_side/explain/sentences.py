"""Writes an explanation as sentences.

Times have the API's form, such as ``2026-12-18T03:14:20Z``, so that the caller can replace them by local ones.
"""

from collections.abc import Iterator, Sequence
from copy import replace
from typing import Final

from amfast.matching.matcher import format_matchers
from amfast.model.duration import format_duration
from amfast.model.episode import QUIET_S
from amfast.model.goquote import quote
from amfast.model.labels import Labels
from amfast.model.silence import NO_COMMENT
from amfast.model.timestamp import NS
from amfast.notify.reading.forecast import NextNotification
from amfast.notify.reading.health import SeenAttempt
from amfast.read_side.explain.copies import copies
from amfast.read_side.explain.explanation import (
    ExplainedFallback,
    ExplainedGroup,
    ExplainedInhibition,
    ExplainedIntegration,
    ExplainedSilence,
    Explanation,
    Interval,
    LastFiring,
    LastNotification,
    Turn,
    Unknown,
)
from amfast.read_side.explain.past_sentences import late_pages, may_others_know, past_sentences
from amfast.read_side.explain.roles import as_subject
from amfast.read_side.explain.twins import with_twins_joined
from amfast.read_side.explain.wording import (
    ARRIVAL_NS,
    LISTED_MAX,
    NO_NEWS,
    UNANSWERED,
    doubts_last,
    listed,
    moment,
    notified_at,
)

_CLOCKS_NS: Final = 5 * NS
"""A start that lies this little ahead comes from the sender's clock, and needs no explanation."""
_NO_SUCH_ALERT: Final = "This node knows no alert with these labels"
_ENDED: Final = {"sender": "Resolved by its sender", "expiry": "Expired", None: "Ended"}


def sentences(about: Explanation) -> list[str]:
    """All sentences. The first is the answer, and doubts about the record are the last."""
    texts = list(dict.fromkeys(_all(replace(about, groups=with_twins_joined(about.groups)))))
    # A sentence that only names the end of the alert is left out if another begins with that.
    beginnings = {f"{text.partition('; ')[0]}." for text in texts if "; " in text}
    return doubts_last(text for text in texts if text not in beginnings)


def _all(about: Explanation) -> Iterator[str]:
    if about.is_other_time:
        yield from _other_time(about)
        return
    if about.fired_again_ns is not None:
        yield from past_sentences(about, _earlier_firing(about, about.fired_again_ns))
        yield from copies(about)
        return
    if about.unknown is not None:
        yield from _no_such_alert(about, about.unknown)
    yield from _notifications(about)
    yield from copies(about)
    if about.wrong_clock:
        doubt = "It may have ended" if about.state == "firing" else "It may still fire"
        yield f"{doubt}, because {about.wrong_clock}."
    yield from _failures(about)
    yield from _restored(about)
    if about.state == "firing" and (about.starts_at_ns or 0) > about.now_ns + _CLOCKS_NS:
        yield f"It fires already, although its sender has put its start at {moment(about.starts_at_ns or 0)}."
    yield from _episode(about)
    since_ns, until_ns = about.firing_ns or (about.now_ns, about.now_ns)
    delay = about.delay
    if about.now_ns < delay.until_ns or delay.since_ns <= since_ns < until_ns < delay.until_ns:
        yield f"By --dispatch.start-delay, the node sends nothing before {moment(delay.until_ns)}."
    for receiver in dict.fromkeys(group.receiver for group in about.groups if group.lacks_memory):
        yield f"The node has not worked out what {receiver} gets next: memory is too short for so large a group."
    is_due = any(integration.next for group in about.groups for integration in group.integrations)
    if about.turn is not None and is_due:
        yield from _turn(about, about.turn)
    if about.unknown is not None:
        yield _assumed_labels(about)
    yield from _lacks_of_history(about)


def _notifications(about: Explanation) -> Iterator[str]:
    """Who was and will be notified, and what holds that back."""
    if about.state == "absent":
        yield from past_sentences(about, _last_firing(about))
        yield from _mutes_and_groups(about)
    elif about.state == "firing":
        yield from _mutes_and_groups(about)
        yield from late_pages(about)
    else:
        unconfirmed = [_unconfirmed(*group.unconfirmed) for group in about.groups if group.unconfirmed]
        unconfirmed += [
            f"Its resolution waits, as it would close at {group.receiver} a group where another alert may still fire."
            for group in about.groups
            if group.is_kept_open
        ]
        yield from unconfirmed
        ending = _mutes_and_groups(about) if _is_anything_owed(about) else _groups(about)
        has_doubt = any(integration.doubt for group in about.groups for integration in group.integrations)
        if unconfirmed or (has_doubt and about.coverage is None):
            # The end is the answer if it is in question, or if nothing else is known for lack of a history.
            yield from ending
            ending = iter(())
        yield from past_sentences(about, ending)


def _mutes_and_groups(about: Explanation) -> Iterator[str]:
    """A silence that has not begun holds nothing back yet, so it comes after the notifications."""
    yield from _mutes(about, [silence for silence in about.silences if silence.starts_at_ns <= about.now_ns])
    yield from _groups(about)
    yield from _silences(
        about, [silence for silence in about.silences if silence.starts_at_ns > about.now_ns]
    )


def _is_anything_owed(about: Explanation) -> bool:
    """Whether an integration may still wait for a message of an alert that is over. Else its mutes do not matter.

    Without a history, the present mutes are also the only hint at why it may not have been notified.
    """
    integrations = [integration for group in about.groups for integration in group.integrations]
    for group in about.groups:
        if group.fallback:
            integrations += group.fallback.integrations
    return any(
        integration.next
        or (integration.doubt and about.coverage is None)
        or (integration.send_resolved and integration.last and integration.last.fires)
        for integration in integrations
    )


def _end(about: Explanation) -> str:
    """How and when an alert has ended."""
    # A resolution that comes after an expiry gives the alert the end that its sender has seen.
    is_overwritten = about.ended_by == "expiry" and about.is_resolved_late
    ended_ns = about.ends_at_ns
    if about.past and is_overwritten:
        ended_ns = about.past.ends_at_ns
    ended_by = None if about.wrong_clock else about.ended_by
    return f"{_ENDED[ended_by]} at {moment(ended_ns or about.now_ns)}"


def _unconfirmed(member: str, until_ns: int | None, is_unreached: bool) -> str:
    """Why an alert that has run out is not notified as resolved."""
    if until_ns is None:
        why = f"its sender may still report it to {member}. Its resolution waits until that member answers"
    else:
        event = f"{member} started or left" if member else "this node started"
        if is_unreached and member:
            event = f"{member} lost a request with alerts"
        elif is_unreached:
            event = "this node was cut off from all members and senders"
        why = f"its sender has not reported it since {event}. Its resolution waits until {moment(until_ns)}"
    return f"It is not known to have ended: {why}."


def _groups(about: Explanation) -> Iterator[str]:
    """A receiver that fails comes first, or the first line would say that all is well."""
    for group in sorted(about.groups, key=lambda group: not any(each.failure for each in group.integrations)):
        if about.state == "absent":
            yield _where_to(about, group)
        elif not group.integrations:
            if about.state == "resolved":
                yield f"{_end(about)}."
            yield f"It goes to {group.receiver}, which has no integrations and notifies nobody."
        yield from filter(None, (sentence(about, group, integration) for integration in group.integrations))
        if group.fallback is not None:
            yield from filter(
                None,
                (
                    _fallback(about, group, group.fallback, integration)
                    for integration in group.fallback.integrations
                ),
            )


def _restored(about: Explanation) -> Iterator[str]:
    if any(
        group.is_restored and not (group.unconfirmed and about.state == "resolved") for group in about.groups
    ):
        yield "This node has not received it since it started."
        if about.state == "firing" and (ends_ns := (about.past or LastFiring()).ends_at_ns) is not None:
            yield f"The history has its end at {moment(ends_ns)}, which the node had not saved before it stopped."


def _failures(about: Explanation) -> Iterator[str]:
    """A forecast takes every attempt for a success, which would reassure falsely of an integration that is failing."""
    for group in about.groups:
        for integration in group.integrations:
            is_promised = about.is_other_time or about.state == "absent" or integration.next is not None
            attempt = integration.attempt
            said = sentence(about, group, integration)
            # A retry that hangs has only its own time, which hides how long the outage has lasted.
            is_said = attempt and _attempt(attempt) in said and not (attempt.is_in_flight and attempt.error)
            if is_promised and not is_said:
                yield from _failure(group.receiver, integration)
        if group.fallback is not None and group.fallback.due_at_ns is not None:
            for integration in group.fallback.integrations:
                if not integration.attempt:
                    yield from _failure(group.fallback.receiver, integration)


def _failure(receiver: str, integration: ExplainedIntegration) -> Iterator[str]:
    if integration.failure is not None and not integration.is_refusing:
        since_ns, error = integration.failure
        yield f"{receiver}/{integration.name} has been failing since {moment(since_ns)}: {error}."


def sentence(about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration) -> str:
    """One integration's last and next notification of the alert."""
    name = f"{group.receiver}/{integration.name}"
    if about.is_other_time or about.fired_again_ns is not None:
        return ""
    if about.state == "firing":
        return _firing(about, group, integration, name)
    if about.state == "resolved":
        # The log drops a resolution with the group's next message.
        recorded = (about.past or LastFiring()).resolved.get((group.receiver, integration.name))
        if recorded and not (integration.last or integration.next):
            is_older = (recorded.at_ns or 0) < integration.changed_ns
            integration = replace(integration, last=replace(recorded, is_of_other_settings=is_older))
        if integration.named_ns:
            return f"{_end(about)}; a notice to {name} named it as over at {moment(integration.named_ns)}."
        has_no_message = integration.has_missed and not (integration.next or integration.last)
        if group.unconfirmed is not None and integration.last is not None and integration.last.fires:
            has_no_message = integration.next is None
        if group.lacks_memory and (integration.last is None or integration.last.fires):
            has_no_message = True
        then = "" if has_no_message else f"; {_resolution(integration, name)}"
        return f"{_end(about)}{then}.{_hint_at_key(about, group, integration)}"
    if integration.last is None:
        return ""
    verb = "fires" if integration.last.fires else "has ended"
    return f"{name} was notified{notified_at(integration.last, f' that such an alert {verb}')}."


# Which alert this is


def _last_firing(about: Explanation) -> Iterator[str]:
    if about.past is not None and about.unknown is None:
        yield f"This node does not have this alert now. It last fired{_time_of_firing(about, about.past)}."


def _earlier_firing(about: Explanation, again_ns: int) -> Iterator[str]:
    past = about.past or LastFiring()
    if past.starts_at_ns or past.ends_at_ns:
        yield f"This is about the firing{_time_of_firing(about, past)}."
    for name, resolution in past.resolved.items():
        yield f"{as_subject(name)} was notified{notified_at(resolution, ' of the resolution')}."
    yield f"It fired again at {moment(again_ns)}."


def _time_of_firing(about: Explanation, past: LastFiring) -> str:
    since = "" if past.starts_at_ns is None else f" from {moment(past.starts_at_ns)}"
    until = "to" if since else "until"
    to = "; the history has no end"
    if past.ends_at_ns is not None:
        to = f" {until} {moment(past.ends_at_ns)}"
    by = ", when its sender resolved it" if about.ended_by == "sender" else ""
    return f"{since}{to}{by}"


def _no_such_alert(about: Explanation, unknown: Unknown) -> Iterator[str]:
    for at_ns, receiver in unknown.retests[:LISTED_MAX]:
        yield f"A retest has sent a made-up alert with these labels to {receiver} at {moment(at_ns)}."
    nor = ""
    if about.coverage is not None and not unknown.retests:
        nor = f", and the history has none since {moment(about.coverage.since_ns)}"
    yield f"{_NO_SUCH_ALERT}{nor}.{_meant(unknown)}"
    if (flood := unknown.flood) is not None and flood.goes_on:
        yield f"It may have been refused, and would be again, whatever follows here: {flood.sentence}."
    elif flood is not None:
        yield (
            f"It may have been refused for lack of memory, as alerts with {flood.description} were until "
            f"{moment(about.now_ns - flood.ago_ms * 1_000_000)}. To take them all, {flood.remedy}."
        )
    if unknown.limited_ns:
        dropped_at = moment(unknown.limited_ns)
        yield f"It may have been dropped: --alerts.per-alertname-limit last dropped one at {dropped_at}."
    if unknown.limit:
        yield _limit(unknown)


def _limit(unknown: Unknown) -> str:
    return (
        f"By --alerts.per-alertname-limit, a node drops such an alert while {unknown.limit} of its name fire."
    )


def _meant(unknown: Unknown) -> str:
    if not unknown.near:
        return ""
    return f" Did you mean {' or '.join(f'{name}={quote(value)}' for name, value in unknown.near)}?"


def _lacks_of_history(about: Explanation) -> Iterator[str]:
    """Why the history may not have the alert."""
    if about.unknown is None:
        if about.no_history:
            yield f"{about.no_history[0].upper()}{about.no_history[1:]}."
    elif about.no_history:
        yield f"It is not known whether one has fired before: {about.no_history}."
    elif about.coverage is not None:
        if not (about.unknown.near or about.unknown.retests):
            yield "An alert that has reached the node only after its end leaves no entry in the history."
        if about.coverage.gaps or about.coverage.unasked:
            yield about.coverage.sentence()


def _assumed_labels(about: Explanation) -> str:
    routed_names = [refusal.mismatch.name for group in about.groups for refusal in group.refusals]
    routed_names += [matcher.name for group in about.groups for matcher in group.matchers]
    missing = [name for name in dict.fromkeys(routed_names) if name not in about.labels][:LISTED_MAX]
    labels = ", ".join(f"{name}={quote(value)}" for name, value in about.labels.items())
    routes = f"; routes also ask for {listed(missing)}" if missing else ""
    return f"This assumes no other labels than {{{labels}}}{routes}."


def _episode(about: Explanation) -> Iterator[str]:
    """An episode is named if it did not begin with the alert, or if a further blip could still escalate."""
    if (began_ns := about.episode_began_ns) is None:
        return
    over_ns = 0 if about.firing_ns is None else about.firing_ns[1] + QUIET_S * NS
    if about.now_ns < over_ns and any(group.min_age_ns for group in about.groups):
        yield f"Its episode began at {moment(began_ns)}, and goes on if it fires again before {moment(over_ns)}."
    elif about.starts_at_ns is not None and abs(began_ns - about.starts_at_ns) > ARRIVAL_NS:
        yield f"Its episode began at {moment(began_ns)}, when the cluster first had it as firing."


def _other_time(about: Explanation) -> Iterator[str]:
    if about.unknown is not None and about.unknown.near:
        yield f"{_NO_SUCH_ALERT}.{_meant(about.unknown)}"
    unless = "" if about.inhibited is None else ", if nothing inhibits it then"
    for group in about.groups:
        if not group.integrations:
            yield f"It would go to {group.receiver}, which has no integrations and notifies nobody."
        elif group.would_notify_ns is None:
            yield f"{group.receiver} would not be notified, as far ahead as this node has looked."
        else:
            until = ", unless somebody acknowledges" if group.min_age_ns else ""
            yield f"{group.receiver} would be notified at {moment(group.would_notify_ns)}{unless}{until}."
    last_ns = max([about.now_ns, *(group.would_notify_ns or about.now_ns for group in about.groups)])
    yield from _mutes(about, [silence for silence in about.silences if silence.starts_at_ns <= last_ns])
    yield from _failures(about)
    yield f"This supposes that it begins to fire at {moment(about.now_ns)}, as the first alert of its group."
    if about.unknown is not None:
        if about.unknown.limit:
            yield _limit(about.unknown)
        yield _assumed_labels(about)


# What mutes the alert


def _silences(about: Explanation, silences: Sequence[ExplainedSilence]) -> Iterator[str]:
    for silence in silences:
        begins = ""
        if silence.starts_at_ns > about.now_ns:
            begins = f"from {moment(silence.starts_at_ns)} "
        by = f" by {silence.created_by}" if silence.created_by else ""
        why = "" if silence.comment in ("", NO_COMMENT) else f" ({silence.comment})"
        if silence.acknowledged_at_ns is None or begins:
            yield f"Silenced {begins}until {moment(silence.ends_at_ns)}{by}{why}."
        else:
            since = moment(silence.acknowledged_at_ns)
            yield f"Acknowledged{by} since {since}{why}, until {moment(silence.ends_at_ns)} at most."


def _mutes(about: Explanation, silences: Sequence[ExplainedSilence]) -> Iterator[str]:
    yield from _silences(about, silences)
    if about.inhibited is not None:
        yield f"Inhibited as long as {_alert(about.inhibited.labels)} fires, {_rule(about.inhibited)}."
    is_heard = any(group.integrations and not group.intervals for group in about.groups)
    for group in about.groups:
        muted = f"The route to {group.receiver} is muted" if is_heard else "Muted"
        yield from _intervals(group.intervals, muted)


def _rule(inhibited: ExplainedInhibition) -> str:
    if inhibited.rule:
        return f"by the rule {inhibited.rule}"
    return f"as {format_matchers(inhibited.source)} inhibits {format_matchers(inhibited.target)}"


def _intervals(intervals: Sequence[Interval], muted: str) -> Iterator[str]:
    for interval in intervals:
        if not interval.is_active:
            yield f"{muted}{_until(interval)} by the time interval {interval.name}."
    if active := [interval for interval in intervals if interval.is_active]:
        names = ", ".join(interval.name for interval in active)
        yield f"{muted}{_until(active[0])}, outside {names}."


def _until(interval: Interval) -> str:
    if interval.until_ns is None:
        return ""
    return f" until {moment(interval.until_ns)}"


# What the receivers know


def _firing(about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration, name: str) -> str:
    last = integration.last
    if last is not None and not last.fires:
        last = None
    coming = integration.next
    if last is not None and integration.doubt:
        then = ""
        if coming is not None:
            then = f" Its next notification is at {_when(coming)}."
        return f"It is not known whether {name} has been notified: {integration.doubt}.{then}"
    notified = ""
    if last is not None:
        notified = f"{name} was notified{notified_at(last)}{_of_which_firing(about, last)}"
    foreseen_ns = None if group.lacks_memory else group.foreseen_until_ns
    if coming is None and foreseen_ns is not None and about.inhibited is None:
        was = f"{notified}, and" if notified else name
        return f"{was} gets nothing of it by {moment(foreseen_ns)}; the node has not looked further."
    if (
        coming is None
        and (group.is_restored or group.unconfirmed)
        and not (notified or about.is_muted(group))
    ):
        return f"{name} will be notified that it fires only if its sender repeats it."
    if coming is None:
        return f"{notified}." if notified else ""
    trouble = _trouble(about, group, integration)
    if last is None:
        return _not_yet(about, group, integration, coming, trouble)
    return f"{notified}{_since(about, integration, last, coming, trouble)}."


def _of_which_firing(about: Explanation, last: LastNotification) -> str:
    """The log has an alert as firing until its resolution is sent, also if it has ended and begun again."""
    notified_ns = last.at_ns or about.now_ns
    is_earlier = notified_ns + ARRIVAL_NS < (about.starts_at_ns or 0) <= about.now_ns
    if about.past is not None and about.past.ends_at_ns is None and 0 < about.past.arrived_ns <= notified_ns:
        is_earlier = False  # Its sender has named a start that lay ahead.
    return " of an earlier firing" if is_earlier else ""


def _since(
    about: Explanation,
    integration: ExplainedIntegration,
    last: LastNotification,
    coming: NextNotification,
    trouble: str,
) -> str:
    """What follows the last notification of an alert that fires."""
    is_of_earlier_firing = bool(_of_which_firing(about, last))
    if trouble:
        which = "that of this firing" if is_of_earlier_firing else "the next notification"
        return f"; {which} has not arrived yet: {trouble}"
    is_no_news = is_of_earlier_firing and not (integration.send_resolved or coming.is_for_alert)
    why = f" ({NO_NEWS})" if is_no_news else ""
    if integration.only_changes and coming.fires and not coming.is_for_alert and coming.cause != "repeat":
        return f"{why}; the message at {_when(coming)} lists only what has changed in its group"
    return why + _again(coming)


def _not_yet(
    about: Explanation,
    group: ExplainedGroup,
    integration: ExplainedIntegration,
    coming: NextNotification,
    trouble: str,
) -> str:
    """No notification of an alert that fires is recorded."""
    name = f"{group.receiver}/{integration.name}"
    if about.is_muted(group) and not (trouble and coming.at_ns <= about.now_ns):
        return f"{name} is notified at {_when(coming)}, if the alert fires then."
    if group.min_age_ns and not (trouble or integration.attempt) and coming.at_ns > about.now_ns:
        return f"{group.receiver} is notified at {_when(coming)} unless somebody acknowledges."
    fails = ""
    if integration.attempt is not None:
        fails = f"; at present {name} {_attempt(integration.attempt)}"
    why = trouble or _waits(about, group, coming) + fails
    if sentence := _not_to_be_denied(about, group, integration, why):
        return sentence
    is_alone = len(about.groups) == len(about.groups[0].integrations) == 1
    if trouble or not is_alone or may_others_know(about):
        twice = sum(other_group.receiver == group.receiver for other_group in about.groups) > 1
        route = f" by the route {format_matchers(group.matchers)}" if twice else ""
        return f"{name} has not been notified yet{route}: {why}."
    starts_ns = min(about.starts_at_ns or 0, about.now_ns)
    has_fired_before = (about.episode_began_ns or about.now_ns) + _CLOCKS_NS < starts_ns
    which = "of this firing " if has_fired_before else ""
    return f"Nobody has been notified {which}yet: {why}."


def _not_to_be_denied(
    about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration, why: str
) -> str:
    """What to say if the integration was or may have been notified all the same; empty if it was not."""
    name = f"{group.receiver}/{integration.name}"
    earlier = (about.past or LastFiring()).notified_earlier.get((group.receiver, integration.name))
    if earlier is not None and (earlier.at_ns or 0) >= (about.starts_at_ns or 0):
        return f"{name} was notified{notified_at(earlier)}, before the alert ended and came back; now {why}."
    if (
        _trouble(about, group, integration)
        and integration.attempt is not None
        and integration.attempt.may_have_arrived
    ):
        but = "" if integration.attempt.is_in_flight else f", but {UNANSWERED}"
        return f"It is not known whether {name} has been notified: {why}{but}."
    if integration.doubt:
        return (
            f"It is not known whether {name} has been notified: {integration.doubt}. "
            f"No notification is recorded: {why}."
        )
    return ""


def _again(coming: NextNotification) -> str:
    """The next notification of an alert that was notified, with the reason that the dry run has given."""
    again = f", and is again at {_when(coming)}"
    if not coming.fires:
        return f", and gets its resolution at {_when(coming)}"
    if coming.cause == "repeat":
        if coming.is_for_alert:
            return f"{again}, as its acknowledgement is over then"
        return f"; this repeats at {_when(coming)}"
    if coming.is_for_alert:
        return again
    if coming.cause == "firing":
        return f"{again}, with another alert of the group that is new to it"
    return f"{again}, with the resolution of another alert" if coming.cause == "resolved" else again


def _waits(about: Explanation, group: ExplainedGroup, coming: NextNotification) -> str:
    """Why an alert that an integration has not been notified of has to wait."""
    at = _when(coming)
    if group.held_until_ns is not None:
        return f"until {at}, the node waits for alerts that may inhibit it"
    if coming.at_ns <= about.now_ns:
        return "the notification is being sent"
    # A group that lives on only for resolutions that are held back waits for group_wait again.
    is_wait_longer = group.group_interval_ns + NS < coming.at_ns - about.now_ns <= group.group_wait_ns
    if group.flushed_at_ns is None or is_wait_longer:
        return f"the group waits until {at}"
    return f"changes of the group are sent every {format_duration(group.group_interval_ns)}, next at {at}"


def _resolution(integration: ExplainedIntegration, name: str) -> str:
    """When an integration is notified of an alert's resolution."""
    coming, last = integration.next, integration.last
    if last is not None and not last.fires and not (coming and coming.fires):
        return f"{name} was notified{notified_at(last)}"
    if coming is not None:
        return _coming_resolution(integration, coming, name)
    if not integration.send_resolved:
        return f"{name} gets no notifications of ends"
    if last is not None:
        return f"{name} is notified when nothing mutes the alert any more"
    return f"{name} has no notification to come"


def _hint_at_key(about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration) -> str:
    """Name ``resolve_while_muted`` beside a resolution that waits for the end of a mute."""
    is_silenced = any(
        silence.starts_at_ns <= about.now_ns and silence.acknowledged_at_ns is None
        for silence in about.silences
    )
    is_open = integration.send_resolved and integration.last is not None and integration.last.fires
    if integration.resolves_while_muted or group.intervals:
        return ""
    if not (is_open and (is_silenced or about.inhibited)):
        return ""
    return (
        f" With resolve_while_muted in amfast.yml, {group.receiver} would wait only until no alert of the "
        "group fires."
    )


def _coming_resolution(integration: ExplainedIntegration, coming: NextNotification, name: str) -> str:
    """The next message of an alert that is over, which is its page if that is still owed."""
    news = " that the alert fired" if coming.fires else ""
    if integration.attempt is not None:
        knows = "may not know" if integration.attempt.may_have_arrived else "does not know"
        return f"{name} {_attempt(integration.attempt)}, so it {knows} yet{news}"
    if line := _line(integration):
        return f"{name} is notified{news or ' of that'} when its turn comes: {line}"
    return f"{name} is notified at {_when(coming)}{news}"


def _trouble(about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration) -> str:
    """Why the present or the last flush has not reached an integration; empty if it has."""
    if _is_for_others(about, group, integration):
        return ""
    if integration.attempt is not None:
        return f"it {_attempt(integration.attempt)}"
    if not group.is_flushing:
        return ""
    if line := _line(integration):
        return line
    turn = about.turn
    began_ns = group.flushed_at_ns
    if turn is not None and turn.before and began_ns is not None and about.now_ns < began_ns + turn.wait_ns:
        return f"{listed(turn.before)} may notify first, until {moment(began_ns + turn.wait_ns)}"
    return ""


def _line(integration: ExplainedIntegration) -> str:
    """Why a notification waits without an attempt; empty if it does not."""
    if integration.paused_until_ns is not None:
        return f"its destination has asked for a pause until {moment(integration.paused_until_ns)}"
    if integration.is_waiting:
        return "it waits in line, as its destination takes only so many notifications at a time"
    if integration.is_refusing:
        return "its latest attempts have all failed, so this one waits in line"
    return ""


def _fallback(
    about: Explanation, group: ExplainedGroup, fallback: ExplainedFallback, integration: ExplainedIntegration
) -> str:
    """What an integration of the fallback has got of the alert, or when it will."""
    name = f"fallback {fallback.receiver}/{integration.name}"
    if integration.attempt is not None:
        return f"The {name} {_attempt(integration.attempt)}."
    if integration.last is not None and (integration.last.fires or about.state != "firing"):
        subject = "" if integration.last.fires else " of the resolution"
        return f"The {name} was notified{notified_at(integration.last, subject)}."
    if fallback.due_at_ns is None or about.state != "firing" or about.is_muted(group):
        return ""
    is_ahead = fallback.due_at_ns > about.now_ns
    when = f"by {moment(fallback.due_at_ns)}" if is_ahead else "with the next attempt"
    return f"If {group.receiver} keeps failing, the {name} is notified {when}."


def _is_for_others(about: Explanation, group: ExplainedGroup, integration: ExplainedIntegration) -> bool:
    """Whether a flush is under way that does not mention this alert."""
    return group.is_flushing and integration.next is not None and integration.next.at_ns > about.now_ns


def _attempt(attempt: SeenAttempt) -> str:
    if attempt.is_in_flight:
        before = f" and failed before ({attempt.error})" if attempt.error else ""
        return f"has not answered since {moment(attempt.began_at_ns)}{before}"
    then = ""
    if attempt.next_at_ns is not None:
        then = f", the next attempt is due by {moment(attempt.next_at_ns)}"
    return f"fails ({attempt.error}){then}"


def attempt_elsewhere(nodes: str, name: str, attempt: SeenAttempt) -> str:
    """The attempt of other nodes to notify an integration."""
    return f"At {nodes}, {name} {_attempt(attempt)}."


def _where_to(about: Explanation, group: ExplainedGroup) -> str:
    if not group.integrations:
        return f"One would go to {group.receiver}, which has no integrations and notifies nobody."
    if _would_relapse(about, group):
        return (
            f"One would be sent to {group.receiver} although it is acknowledged, to correct the resolution."
        )
    if about.is_muted(group):
        return f"One would be sent to {group.receiver} when nothing mutes it any more."
    if group.min_age_ns:
        age = format_duration(group.min_age_ns)
        when = f"once its episode has lasted {age}"
        return f"One would be sent to {group.receiver} {when}, unless somebody acknowledges."
    if group.is_there and group.due_at_ns is not None:
        return _with_its_group(about, group, group.due_at_ns)
    return f"One would be sent to {group.receiver} {format_duration(group.group_wait_ns)} after it arrives."


def _with_its_group(about: Explanation, group: ExplainedGroup, due_ns: int) -> str:
    """When an alert would be notified that joins a group which has others."""
    if any(silence.starts_at_ns <= due_ns < silence.ends_at_ns for silence in about.silences):
        return f"One would be sent to {group.receiver} when nothing mutes it any more."
    sent = f"One would be sent to {group.receiver} at {moment(due_ns)}, with others of its group"
    still_firing = [
        f"{group.receiver}/{integration.name}"
        for integration in group.integrations
        if not integration.send_resolved and integration.last is not None and integration.last.fires
    ]
    episode_ends_ns = 0 if about.firing_ns is None else about.firing_ns[1] + QUIET_S * NS
    if not still_firing or episode_ends_ns <= about.now_ns:
        return f"{sent}."
    no_news = f"may reach {listed(still_firing)} only with the next change or repeat of its group"
    why = f"without send_resolved, the node still takes it for notified until {moment(episode_ends_ns)}"
    if len(still_firing) == len(group.integrations):
        return f"One {no_news}: {why}."
    return f"{sent}, but {no_news}: {why}."


def _would_relapse(about: Explanation, group: ExplainedGroup) -> bool:
    """Whether only acknowledgements mute an alert that an integration has last got as resolved."""
    holding = [silence for silence in about.silences if silence.starts_at_ns <= about.now_ns]
    if not holding or about.inhibited is not None or group.intervals:
        return False
    return all(silence.acknowledged_at_ns is not None for silence in holding) and any(
        integration.last is not None and not integration.last.fires for integration in group.integrations
    )


def _turn(about: Explanation, turn: Turn) -> Iterator[str]:
    if not turn.is_settled:
        yield "The cluster has not settled yet, and nobody is notified before that."
    if turn.before and not any(group.is_flushing for group in about.groups):
        wait = format_duration(-(-turn.wait_ns // NS) * NS)
        verb = "notifies" if len(turn.before) == 1 else "notify"
        yield f"{listed(turn.before)} {verb} first; {turn.node} does so {wait} later if they have not."


# Wording


def _alert(labels: Labels) -> str:
    """An alert with its name and, in braces, its other labels."""
    other_labels = ", ".join(f'{name}="{value}"' for name, value in labels.items() if name != "alertname")
    braces = f"{{{other_labels}}}" if other_labels else ""
    return labels.get("alertname", "") + braces


def _when(coming: NextNotification) -> str:
    early = ""
    if coming.earliest_ns is not None:
        early = f"{moment(coming.earliest_ns)} or "
    return early + moment(coming.at_ns)
