"""The rules for acknowledgements, escalation and fallbacks under flapping. ``rules.py`` lists them with the others."""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf
from typing import Final

from tests.blackbox.complaint import Complaint
from tests.blackbox.debts import GATHERING_SHARE, Debt
from tests.blackbox.destination import PATIENCE_S, Destination
from tests.blackbox.facts import NEWS_S, Facts
from tests.blackbox.plan import Alert
from tests.blackbox.record import Request
from tests.blackbox.spans import Span, around, covers, touches, without

_ANSWER_S: Final = 10.0


def heard(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """An alert that fires is muted by a person's choice, or its receiver or fallback was last told that it fires."""
    facts, spare = destination.facts, destination.spare()
    # How long an alert may wait for the pace of a service is the matter of ``flows`` and ``fallback``.
    if destination.periods or destination.outlet.server.is_strict:
        return
    excuses = [*facts.deserted, *(spare or destination).troubled, Span(facts.record.end_s)]
    for alert in facts.firing:
        if alert.team != destination.receiver.team or facts.is_over_limit(alert.group):
            continue
        told = without(destination.told_firing(alert), destination.outdated_by_spare(alert))
        owed = [*destination.wanted(alert), *destination.relapses(alert)]
        if spare is not None:
            told += spare.told_firing(alert)
            owed += () if destination.outlet.send_resolved else spare.relapses(alert)
        for span in without(owed, [*told, *excuses, *facts.unconfirmed[alert]]):
            if span.length_s > (stated_s := _stated_s(destination, span)):
                text = f"{alert.name} fired unheard from {span.begin_s:.1f} to {span.end_s:.1f}, over {stated_s:.0f} s"
                yield Complaint(span.begin_s + stated_s, alert, text)


def _stated_s(destination: Destination, span: Span) -> float:
    """Return ``notified_s``, ``fallback_s`` or ``corrected_s`` of the manual, counted from the post."""
    facts, receiver = destination.facts, destination.receiver
    round_s = _round_s(facts)
    stated_s = round_s * (2 if facts.setup.has_go_member else 1) + receiver.min_age_s * GATHERING_SHARE
    if touches(destination.troubled, span.begin_s, span.begin_s + stated_s):
        return stated_s + max(receiver.fallback_after_s, facts.setup.turn_s + 2) + round_s
    return stated_s


def _round_s(facts: Facts) -> float:
    """Return how long it takes until a group is flushed, the last node has had its turn, and a service has answered."""
    return facts.latest_flush_s(0) + facts.setup.turn_s + PATIENCE_S


def acknowledged(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """An acknowledged episode is neither repeated nor escalated."""
    for message in destination.messages:
        if not message.resolved and all(_is_settled(destination, alert, message) for alert in message.firing):
            alert = message.firing[0]
            deed = "repeated" if destination.believes_firing(alert, message.at_s) else "escalated"
            yield Complaint(message.at_s, alert, f"{alert.name} was {deed} although it is acknowledged")


def _is_settled(destination: Destination, alert: Alert, message: Request) -> bool:
    """Return whether the alert is acknowledged, and so no reason for this message."""
    episodes, at_s = destination.episodes[alert], message.at_s
    if not covers(episodes.surely_acknowledged, at_s - NEWS_S, at_s):
        return False
    last_word = destination.last_word(alert, at_s)
    if last_word is None or last_word.at_s < around(episodes.possible, at_s).begin_s:
        return destination.receiver.min_age_s > 0
    # One relapse follows the fallback's resolution, and ``heard`` demands it.
    if any(span.end_s == at_s for span in destination.outdated_by_spare(alert)):
        return False
    # A resolution that got no answer or a 502 may have arrived, which makes this a relapse.
    if any(
        request.is_in_doubt and alert in request.resolved and last_word.at_s < request.at_s < at_s
        for request in destination.requests
    ):
        return False
    # A node that has not heard of the last message sends a copy of it.
    return alert in last_word.firing and not touches(
        destination.facts.unsteady, last_word.at_s, last_word.ended_s + NEWS_S
    )


def early(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """An escalation receiver hears of no episode that is younger than ``min_age`` without its muted time."""
    if not (min_age_s := destination.receiver.min_age_s):
        return
    for alert, episodes in destination.episodes.items():
        aged = episodes.maybe_aged(min_age_s)
        for message in destination.naming(alert):
            # A page that comes after the end of its alert must have been due before.
            firing = destination.facts.ended(alert, message.at_s)
            fired_s = message.at_s if firing is None else firing.end_s
            episode_s = around(episodes.possible, fired_s).begin_s
            if alert in message.resolved:
                attempts = (request for request in destination.requests if request.at_s < message.at_s)
                if not any(alert in request.firing for request in attempts):
                    yield Complaint(
                        message.at_s, alert, f"{alert.name} was sent as resolved, but never escalated"
                    )
            elif not (
                touches(aged, fired_s, fired_s + NEWS_S)
                or destination.was_told_within(alert, episode_s, message.at_s)
            ):
                text = (
                    f"{alert.name} was escalated before its episode of {episode_s:.1f} was {min_age_s} s old"
                )
                yield Complaint(message.at_s, alert, text)


def marked(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A webhook says that it is an escalation if its receiver has a ``min_age``, and only then."""
    for message in destination.messages:
        if message.firing and message.is_escalation not in (None, destination.receiver.min_age_s > 0):
            text = "is marked as an escalation" if message.is_escalation else "is not marked as an escalation"
            yield Complaint(message.at_s, message.firing[0], f"the message {text}")


def spaced(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Only a regular flush escalates again within the shorter of ``group_interval`` and ``min_age``."""
    facts = destination.facts
    if not destination.receiver.min_age_s:
        return
    disturbed = [
        *facts.unsteady,
        *destination.troubled,
        # The route that comes on duty has a group of its own, with flushes at other times.
        *(Span(at_s, at_s) for at_s in (*facts.record.reloads_s, *(facts.setup.day or ()))),
    ]
    interval_s = min(facts.setup.group_interval_s, destination.receiver.min_age_s)
    for messages in destination.by_group.values():
        regular_s = -inf
        told: set[Alert] = set()
        for earlier, message in pairwise(messages):
            # A flush that only resolves or repeats does not put off the one that it asks for.
            is_after_call = not told.issuperset(earlier.firing)
            told.update(earlier.firing)
            gap_s = message.at_s - earlier.at_s
            further = [alert for alert in message.firing if alert not in earlier.firing]
            is_calm = not touches(disturbed, earlier.at_s - interval_s, message.at_s)
            # Once all that was escalated is resolved or muted, the next escalation is a first one again.
            goes_on = any(
                covers(destination.unmuted(alert), earlier.at_s, message.at_s) for alert in earlier.firing
            )
            # Nodes whose groups are out of step each have their own interval, for a pager too.
            is_same_sequence = goes_on and message.node == earlier.node
            is_soon = (
                is_after_call and is_same_sequence and further and gap_s < interval_s - NEWS_S and is_calm
            )
            if not is_soon or _cannot_wait(destination, earlier, message, interval_s):
                continue
            # The regular flushes cannot be seen from outside, but no two are closer than ``group_interval``.
            if message.at_s - regular_s >= facts.setup.group_interval_s - NEWS_S:
                regular_s = message.at_s
            else:
                text = f"{further[0].name} was escalated {gap_s:.1f} s after the last message of its group"
                yield Complaint(message.at_s, further[0], text)


def _cannot_wait(destination: Destination, earlier: Request, message: Request, interval_s: float) -> bool:
    """Return whether an escalation has a resolution, a relapse, or an alert that was due a whole interval ago."""
    if message.resolved or any(destination.facts.ended(alert, message.at_s) for alert in earlier.firing):
        return True
    min_age_s, due_s = destination.receiver.min_age_s, message.at_s - interval_s
    return any(
        touches(destination.episodes[alert].maybe_aged(min_age_s), due_s, due_s + NEWS_S)
        for alert in message.firing
        if alert not in earlier.firing
    )


def handed(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Only a success stops the clock of a fallback, which gets what never arrived, even if that has resolved."""
    facts, spare = destination.facts, destination.spare()
    if spare is None:
        return
    wait_s = max(destination.receiver.fallback_after_s, facts.setup.turn_s + 2)
    for outage in destination.down:
        failures = [
            request
            for request in destination.requests
            if outage.begin_s <= request.at_s < outage.end_s
            and request.firing
            and _is_seen_to_fail(facts, request)
        ]
        for (alert, fires), failed_s in _first_failures_s(destination, failures).items():
            over_s = max(failures[0].at_s + wait_s, failed_s + facts.setup.turn_s)
            due_s = _undisturbed_s([*facts.deserted, *facts.unconfirmed[alert]], over_s, _round_s(facts))
            mutes = [
                *facts.chosen[alert],
                *facts.doubtful[alert],
                *destination.episodes[alert].maybe_acknowledged,
            ]
            if due_s >= min(outage.end_s, facts.record.end_s) or touches(mutes, failed_s, due_s):
                continue
            # In a quiet time the fallback gets only what a flush has seen before it.
            is_unflushed = touches(facts.quiet_times, fires.begin_s, facts.latest_flush_s(fires.begin_s))
            if is_unflushed and touches(facts.quiet_times, failed_s, due_s):
                continue
            # A relapse between two flushes would not reach a working pager either, although a retry may carry it.
            is_brief = fires.end_s < facts.latest_flush_s(fires.begin_s)
            was_named = any(outage.begin_s <= message.at_s <= due_s for message in spare.naming(alert))
            has_arrived = was_named if is_brief else spare.was_told_within(alert, fires.begin_s, due_s)
            if not (has_arrived or spare.believes_firing(alert, failed_s)):
                text = f"{alert.name} failed at {failed_s:.1f} in an outage that was seen at {failures[0].at_s:.1f}"
                yield Complaint(due_s, alert, f"{text}, and had reached nobody at {due_s:.1f}")


def _is_seen_to_fail(facts: Facts, request: Request) -> bool:
    """Return whether a node has lived to see that a request fails. A service has ten seconds to answer."""
    return request.outcome != "unanswered" or not touches(
        facts.absences[request.node], request.at_s, request.at_s + _ANSWER_S
    )


def _first_failures_s(
    destination: Destination, failures: Sequence[Request]
) -> dict[tuple[Alert, Span], float]:
    """Return when the news first failed to arrive, for each time that an alert has begun to fire."""
    facts = destination.facts
    return {
        (alert, facts.ended(alert, request.at_s) or around(facts.firing[alert], request.at_s)): request.at_s
        for request in reversed(failures)
        for alert in request.firing
        if not destination.believes_firing(alert, request.at_s)
    }


def _undisturbed_s(breaks: Sequence[Span], begin_s: float, length_s: float) -> float:
    """Return when some time has passed without a break."""
    spans = without([Span(begin_s)], breaks)
    return next((span.begin_s + length_s for span in spans if span.length_s >= length_s), inf)
