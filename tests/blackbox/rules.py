"""The sentences that a record is held to. Each rule gets one destination with its debts, and yields its complaints."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from tests.blackbox.complaint import Complaint
from tests.blackbox.debts import ORDER, Debt, News, debts_of
from tests.blackbox.destination import PATIENCE_S, Destination
from tests.blackbox.edit_rules import EDIT_RULES
from tests.blackbox.every_outage import expired, kept_open, rhythmic, settled
from tests.blackbox.facts import ALWAYS, NEWS_S, Facts
from tests.blackbox.kinds import AT_ONCE, COSTLY, PAUSING, REFUSING, WITH_INCIDENTS, Period
from tests.blackbox.notice_rules import counted, discreet, named, noticed, promised, replaced
from tests.blackbox.on_call_rules import acknowledged, early, handed, heard, marked, spaced
from tests.blackbox.plan import Alert, Outlet
from tests.blackbox.readers import readers
from tests.blackbox.record import Notice, Record, Request
from tests.blackbox.replicas import steady
from tests.blackbox.spans import Span, covers, touches, without

PROMPT_S: Final = 1.0
URGENT_S: Final = 15.0
RANK_S: Final = 60.0
"""Waiting for this long raises a notification by one rank."""
_TIMER_S: Final = 0.002
"""A timer may fire this much before its time."""
_CROSSED_S: Final = 2.0
_SEVERITIES: Final = ("critical", "error", "warning", "info", "none")
_RESERVES: Final[Mapping[News, float]] = {"firing": 1, "resolved": 1.5, "repeated": 1.5, "over": 2}
"""The manual has each kind of news leave so many fifths of a period to what matters more."""
_URGENT_MAX: Final = 10
"""A service that takes one message a second has room for this many critical alerts in their time."""


class Violation(NamedTuple):
    rule: str
    at_s: float
    alert: Alert | None
    outlet: Outlet | None
    text: str


def violations(record: Record) -> list[Violation]:
    """Return what is wrong with a run, in the order of time."""
    facts = Facts(record)
    result = [Violation("sound", 0.0, None, None, defect) for defect in record.defects]
    result += _with_edits(facts) if record.setup.routes else _without_edits(facts)
    return sorted(result, key=lambda violation: violation.at_s)


def _without_edits(facts: Facts) -> Iterator[Violation]:
    for receiver in facts.setup.receivers:
        for outlet in receiver.outlets:
            destination = Destination(facts, receiver, outlet)
            debts = debts_of(destination)
            for name, rule in RULES.items():
                for at_s, alert, text in rule(destination, debts):
                    yield Violation(name, at_s, alert, outlet, text)


def _with_edits(facts: Facts) -> Iterator[Violation]:
    for reader in readers(facts):
        for name, rule in EDIT_RULES.items():
            for at_s, alert, text in rule(reader):
                yield Violation(name, at_s, alert, reader.outlet, text)


def true(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """What is sent is not silenced, and is true when it is sent. Only the first word of a firing may come later."""
    facts = destination.facts
    for message in destination.messages:
        moment = message.at_s - NEWS_S, message.at_s
        closes_incident = not message.firing and destination.outlet.server.kind in WITH_INCIDENTS
        for alert in (*message.firing, *message.resolved):
            firing, is_said_to_fire = facts.firing[alert], alert in message.firing
            as_said = firing if is_said_to_fire else without(ALWAYS, [*firing, *facts.awaited[alert]])
            if is_said_to_fire and destination.believes_firing(alert, message.at_s):
                as_said = [*as_said, *facts.lent[alert]]
            if covers(facts.surely_silenced[alert], *moment) and not closes_incident:
                yield Complaint(message.at_s, alert, f"{alert.name} was sent although it is silenced")
            elif is_said_to_fire and _is_late_page(destination, alert, message):
                continue
            elif not (is_said_to_fire or destination.outlet.send_resolved):
                yield Complaint(message.at_s, alert, f"{alert.name} was resolved without send_resolved")
            elif not touches([*as_said, *facts.doubtful[alert]], *moment):
                state = "firing after it has resolved" if is_said_to_fire else "resolved while it may fire"
                yield Complaint(message.at_s, alert, f"{alert.name} was announced as {state}")


def _is_late_page(destination: Destination, alert: Alert, message: Request) -> bool:
    """Return whether an alert has ended, and no message that the sender can know of has announced that firing."""
    facts = destination.facts
    if facts.ended(alert, message.at_s) is None:
        return False
    pages_s = [
        page.at_s
        for page in destination.naming(alert)
        if alert in page.firing
        and page.at_s < message.at_s
        and (page.node == message.node or page.ended_s + NEWS_S < message.at_s)
        and not destination.was_abandoned(page)
    ]
    audible = without(facts.firing[alert], facts.surely_silenced[alert])
    return any(max(pages_s, default=-inf) < span.begin_s < message.at_s for span in audible)


def prompt(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A service that is up and has room gets a first notification within a second of when Alertmanager sends it."""
    for debt in debts:
        is_late = debt.news == "firing" and debt.is_exact and debt.span.length_s > PROMPT_S
        if is_late and _has_room(destination, debt):
            yield Complaint(debt.since_s, debt.alert, f"{debt} {_fate(debt)}, although the service had room")


def _has_room(destination: Destination, debt: Debt) -> bool:
    moment = debt.since_s, debt.since_s + PROMPT_S
    if touches(destination.down, *moment):
        return False
    for period in destination.periods:
        taken = sum(touches([span], *moment) for _, span in destination.counted(period.length_s))
        if taken >= (period.count if debt.is_urgent else period.shared):
            return False
    requests = *destination.requests, *destination.notice_requests
    earlier = [request for request in requests if request.at_s <= moment[1]]
    under_way = [request for request in earlier if request.ended_s >= moment[0]]
    if len(under_way) >= AT_ONCE.get(destination.outlet.server.kind, inf):
        return False
    if any(request.group == debt.alert.group and request.at_s < debt.since_s for request in under_way):
        return False
    if destination.outlet.server.kind not in PAUSING:
        return not any(
            request.group == debt.alert.group and request.outcome == "too often" for request in under_way
        )
    # After a refusal the rate is kept until nothing waits.
    is_busy = any(request.ended_s >= debt.since_s - PATIENCE_S for request in earlier)
    return not (is_busy and any(request.outcome == "too often" for request in earlier))


def urgent(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A new critical alert arrives within 15 s of its flush, unless others of its kind have used the reserve."""
    for debt in debts:
        moment = debt.since_s, debt.since_s + URGENT_S
        if not debt.is_urgent or debt.span.length_s <= URGENT_S:
            continue
        if touches([*destination.down, *destination.facts.unsteady], *moment):
            continue
        if not debt.is_exact and touches(destination.troubled, *moment):
            continue
        if _has_lent_reserve(destination, debts, moment):
            continue
        reserves = [(period.count - period.shared, period.length_s) for period in destination.periods]
        if all(
            _urgent_count(destination, length_s, moment) < reserve
            for reserve, length_s in (*reserves, (_URGENT_MAX, 0.0))
        ):
            yield Complaint(debt.since_s, debt.alert, f"{debt} {_fate(debt)}")


def _has_lent_reserve(destination: Destination, debts: Sequence[Debt], moment: tuple[float, float]) -> bool:
    """Whether a period is full, and its last ordinary message has not left a backlog from an earlier period."""
    if destination.outlet.server.kind not in REFUSING or destination.receiver.pace is not None:
        return False
    for period in destination.periods:
        taken = [
            request for request, span in destination.counted(period.length_s) if touches([span], *moment)
        ]
        ordinary = (request for request in taken if not _may_use_reserve(destination, request))
        last_s = max((request.at_s for request in ordinary), default=0)
        has_left_some = any(
            debt.news == "firing"
            and debt.since_s < last_s - period.length_s / 2
            and debt.until_s > last_s + URGENT_S
            for debt in debts
        )
        if len(taken) >= period.count and not has_left_some:
            return True
    return False


def _urgent_count(destination: Destination, period_s: float, moment: tuple[float, float]) -> int:
    return sum(
        touches([span], *moment) and _may_use_reserve(destination, request)
        for request, span in destination.counted(period_s)
    )


def _may_use_reserve(destination: Destination, request: Request) -> bool:
    return isinstance(request, Notice) or _rank(destination, request) == 0


def flows(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """While anything is owed, a service that is up and has room gets messages. So nothing is lost or left waiting."""
    for debt in debts:
        reserves = 0 if debt.is_urgent else _RESERVES[debt.news]
        if debt.news in ("resolved", "over") and debt.alert.severity == "critical":
            reserves = _RESERVES["firing"]
        span = debt.span
        if debt.news == "over":
            span = Span(span.begin_s, min(span.end_s, destination.left_to_notice_s(debt.alert, span.begin_s)))
        if span.length_s > PATIENCE_S and (gap := destination.idle(span, reserves)):
            text = f"{debt} {_fate(debt)}; the service had room from {gap.begin_s:.1f} to {gap.end_s:.1f}"
            yield Complaint(gap.begin_s, debt.alert, text)


def order(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Newly firing goes before resolved, repeated and over, each by severity. Waiting wins every second turn."""
    facts = destination.facts
    ranks = [
        (message, _rank(destination, message), _waited_s(destination, message))
        for message in destination.messages
        if not _replaces_abandoned(destination, message)
    ]
    for debt in debts:
        own_rank = _rank_of(debt.news, debt.alert)
        for message, rank, waited_s in ranks:
            # A new critical alert may always go first, and messages that leave together arrive in any order.
            if rank == 0 or not debt.since_s + PROMPT_S < message.at_s < debt.until_s - PROMPT_S:
                continue
            # Nodes that come and go do not know how long something has waited, and failed attempts pause by chance.
            if touches([*destination.troubled, *facts.unsteady], debt.cause.begin_s, message.at_s):
                continue
            raised_rank = max(own_rank - (message.at_s - debt.since_s - PROMPT_S) // RANK_S, min(own_rank, 1))
            is_passed = raised_rank < rank - waited_s / RANK_S
            # What is over already comes last, however long it has waited.
            if (is_over := ORDER[rank // len(_SEVERITIES)] == "over") != (debt.news == "over"):
                is_passed = is_over
            if rank < own_rank and _follows_lesser_news(ranks, message, rank):
                continue
            if is_passed and not _is_under_way(destination, debt, message.at_s):
                other = (message.firing or message.resolved)[0]
                verb = "was overtaken" if own_rank < rank else "starves: it was passed"
                text = f"{debt} {verb} by {other.name} ({other.severity}, {ORDER[rank // len(_SEVERITIES)]})"
                yield Complaint(message.at_s, debt.alert, text)
                break


def _follows_lesser_news(
    ranks: Sequence[tuple[Request, int, float]], message: Request, own_rank: int
) -> bool:
    """Return whether the turn before a message, or one beside it, went to something that matters less."""
    ordinary = [(other.at_s, rank) for other, rank, _ in ranks if rank and other is not message]
    before = [rank for at_s, rank in ordinary if at_s < message.at_s - PROMPT_S][-2:]
    beside = [rank for at_s, rank in ordinary if abs(at_s - message.at_s) <= PROMPT_S]
    return any(rank > own_rank for rank in (*before, *beside))


def _replaces_abandoned(destination: Destination, message: Request) -> bool:
    """Return whether a message is sent in place of one that no node knows of. It has the rank that the first had."""
    earlier = [other for other in destination.by_group[message.group] if other.at_s < message.at_s]
    return bool(earlier) and destination.was_abandoned(earlier[-1])


def _is_under_way(destination: Destination, debt: Debt, at_s: float) -> bool:
    return any(
        request.group == debt.alert.group and request.at_s - PROMPT_S <= at_s <= request.ended_s + PROMPT_S
        for request in destination.requests
    )


def _rank_of(news: News, alert: Alert) -> int:
    severity = alert.severity if alert.severity in _SEVERITIES else "warning"
    return ORDER.index(news) * len(_SEVERITIES) + _SEVERITIES.index(severity)


def _rank(destination: Destination, request: Request) -> int:
    """Return the best rank that a message can claim. 0 is that of a new critical alert."""
    news: News = "over"
    firing = [
        alert
        for alert in request.firing
        if touches(destination.facts.firing[alert], request.at_s - NEWS_S, request.at_s)
        or not _is_late_page(destination, alert, request)
    ]
    if any(_is_new(destination, alert, request.at_s) for alert in firing):
        news = "firing"
    elif request.resolved and (
        firing or any(destination.believes_firing(alert, request.at_s) for alert in request.resolved)
    ):
        news = "resolved"
    elif firing:
        news = "repeated"
    return min(_rank_of(news, alert) for alert in (*request.firing, *request.resolved))


def _is_new(destination: Destination, alert: Alert, at_s: float) -> bool:
    message = destination.last_word(alert, at_s)
    if message is None or alert in message.resolved:
        return True
    has_paged_again = any(message.at_s < end_s <= at_s for end_s in destination.episodes[alert].ends_s)
    return has_paged_again or not covers(destination.facts.audible(alert), message.at_s, at_s)


def _waited_s(destination: Destination, message: Request) -> float:
    """Return the longest time for which a message can have waited."""
    facts = destination.facts
    last_s = max(
        (other.at_s for other in destination.by_group[message.group] if other.at_s < message.at_s),
        default=-inf,
    )
    reasons_s = [change_s for change_s in facts.changes_s[message.group] if change_s > last_s - NEWS_S]
    if last_s > -inf:
        reasons_s.append(last_s + facts.setup.repeat_interval_s)
        # If the last message announced an alert that had ended already, its resolution has waited since then.
        if any(
            facts.ended(alert, last_s) and destination.believes_firing(alert, message.at_s)
            for alert in message.resolved
        ):
            reasons_s.append(last_s)
    return max(message.at_s - min(reasons_s), 0.0)


def rate(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """No rate is exceeded where that costs a ban, a loss or a long pause, nor one that ``pace`` sets."""
    pace, server = destination.receiver.pace, destination.outlet.server
    accepted = *destination.messages, *destination.notices
    for request in (*destination.requests, *destination.notice_requests):
        alert = (request.firing or request.resolved or list(destination.facts.firing))[0]
        if request.outcome == "invalid":
            yield Complaint(request.at_s, alert, "the service has refused or cut a message for its content")
        if pace is None:
            periods = COSTLY.get(server.kind, ()) if request.outcome == "too often" else ()
        else:
            periods = (Period(*pace),) if pace != "off" and request.outcome == "accepted" else ()
        # The mock has counted each message at some moment before its answer.
        unsure_s = server.answer_s if pace is None else -0.001
        for count, length_s in periods:
            begin_s, end_s = request.at_s - length_s - unsure_s, request.at_s + max(unsure_s, 0)
            if sum(begin_s <= other.at_s <= end_s and other is not request for other in accepted) >= count:
                yield Complaint(
                    request.at_s, alert, f"more than {count} messages were sent in {length_s:g} s"
                )


def _missed(destination: Destination, debts: Sequence[Debt]) -> list[Debt]:
    """Return the debts of alerts that have fired and resolved within one outage, of which the service knows nothing."""
    return [
        debt
        for debt in debts
        if debt.news == "firing"
        and debt.span.length_s > destination.patience_s(debt.span)
        and covers(destination.down, debt.cause.begin_s, debt.cause.end_s + NEWS_S)
        and debt.cause in destination.facts.firing[debt.alert]
        and destination.last_word(debt.alert, debt.cause.begin_s) is None
    ]


def bygone(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """No page outlives a failure after Alertmanager's last retry, and no resolution is the first word of a group."""
    for message in destination.messages:
        earlier = [request for request in destination.requests if request.at_s <= message.at_s]
        # A request that got no answer may have arrived, and then people have to learn of the end.
        if not any(
            request.group == message.group
            and request.firing
            and (request.outcome == "accepted" or request.is_in_doubt)
            for request in earlier
        ):
            alert = message.resolved[0]
            yield Complaint(message.at_s, alert, f"{alert.name} was resolved, but its group never announced")
        # Nobody stands behind a fallback, so it is not given up.
        for alert in message.firing if destination.receiver.team else ():
            if _is_lost(destination, alert, message):
                text = f"{alert.name} was sent although the outage has outlasted its last retry"
                yield Complaint(message.at_s, alert, text)


def _is_lost(destination: Destination, alert: Alert, message: Request) -> bool:
    """Return whether the sender of a message has seen an attempt fail when the page of an ended alert was too old."""
    facts = destination.facts
    firing = facts.ended(alert, message.at_s)
    if firing is None:
        return False
    unsure = [
        span.end_s for span in (*facts.lent[alert], *facts.doubtful[alert]) if span.begin_s < message.at_s
    ]
    # The peer wait of the last node counts, and that of the sender.
    too_old_s = facts.retried_s(max([firing.end_s, *unsure])) + 2 * facts.setup.turn_s + NEWS_S
    return any(
        request.node == message.node
        and request.outcome in ("down", "unanswered")
        and too_old_s < request.ended_s < message.at_s - NEWS_S
        and not _is_followed_by_peer(destination, request)
        for request in destination.requests
    )


def _is_followed_by_peer(destination: Destination, failed: Request) -> bool:
    """Return whether a peer has delivered the group's next request. What that lacks is then a new notification."""
    later = (
        request
        for request in destination.requests
        if request.group == failed.group and request.at_s > failed.at_s
    )
    following = next(later, failed)
    return following.node != failed.node and following.outcome == "accepted"


def fallback(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """The fallback is told of an alert that has waited for ``fallback_after``, or was over within an outage."""
    facts, receiver = destination.facts, destination.receiver
    if (spare := destination.spare()) is None:
        return
    # In a cluster each node has its attempt first.
    slack_s = PATIENCE_S + (facts.setup.nodes > 1) * facts.setup.nodes * facts.setup.peer_timeout_s
    missed = _missed(destination, debts)
    for debt in (debt for debt in debts if debt.news == "firing"):
        due_s = _after(debt.since_s, receiver.fallback_after_s + slack_s, facts.unsteady)
        if due_s < debt.until_s and not spare.believes_firing(debt.alert, due_s):
            yield Complaint(due_s, debt.alert, f"{debt} {_fate(debt)}, and the fallback was not told in time")
        elif debt in missed:
            due_s = max(due_s, _after(debt.until_s, facts.setup.group_interval_s + slack_s, facts.unsteady))
            stays_quiet = covers(facts.quiet(debt.alert), debt.until_s, due_s) and due_s < facts.record.end_s
            stays_quiet &= not touches(
                destination.episodes[debt.alert].maybe_acknowledged, debt.until_s, due_s
            )
            if stays_quiet and not any(
                told.was_told_within(debt.alert, 0, due_s) for told in (spare, destination)
            ):
                yield Complaint(
                    due_s, debt.alert, f"{debt} was over within an outage, and has reached nobody"
                )


def spared(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A fallback first hears that a group fires after ``fallback_after``, and only if the news is still missing."""
    facts = destination.facts
    for receiver in facts.setup.routed:
        if receiver.fallback != destination.receiver:
            continue
        primaries = [Destination(facts, receiver, outlet) for outlet in receiver.outlets]
        for message in (messages[0] for messages in destination.by_group.values() if messages):
            known_s = message.at_s - PATIENCE_S
            is_early = (
                message.at_s + _TIMER_S < facts.posts[message.group][0].at_s + receiver.fallback_after_s
            )
            is_early &= not any(
                _has_failed_since(primary, message, receiver.fallback_after_s) for primary in primaries
            )
            is_early &= not any(
                _may_be_lost(primary, alert, message.at_s)
                for primary in primaries
                for alert in message.firing
            )
            is_known = not message.resolved and not any(
                _is_new(primary, alert, known_s) for primary in primaries for alert in message.firing
            )
            is_known &= not any(
                primary.was_abandoned(request)
                for primary in primaries
                for request in primary.by_group[message.group]
            )
            # A repeat that fails is missing news too.
            is_known &= not any(_has_failed_repeat(primary, message) for primary in primaries)
            if message.firing and (is_early or is_known):
                why = "before fallback_after" if is_early else "although every integration had it"
                yield Complaint(
                    message.at_s, message.firing[0], f"{message.group} went to the fallback {why}"
                )


def _may_be_lost(destination: Destination, alert: Alert, at_s: float) -> bool:
    """Return whether a service has failed after the last retry for an ended alert. The fallback gets that at once."""
    firing = destination.facts.ended(alert, at_s)
    retried_s = inf if firing is None else destination.facts.retried_s(firing.end_s)
    return retried_s < at_s and touches(destination.troubled, retried_s, at_s)


def _has_failed_since(destination: Destination, message: Request, before_s: float) -> bool:
    """Return whether a service has failed, for any group, from so long before a message on without a success."""
    # A node may not know yet of the success of a peer.
    successes_s = [taken.ended_s for taken in destination.messages if taken.ended_s < message.at_s - NEWS_S]
    worked_s = max(successes_s, default=0.0)
    failed = [
        Span(request.at_s, request.ended_s)
        for request in destination.requests
        if request.outcome != "accepted"
    ]
    # An attempt that hangs while it asks for a token is not among the requests.
    return any(
        span.end_s >= worked_s and max(span.begin_s, worked_s) <= message.at_s - before_s
        for span in (*failed, *destination.down)
    )


def _has_failed_repeat(destination: Destination, message: Request) -> bool:
    """Return whether the last attempt for a group before a message has failed, although it had firing alerts."""
    attempts = [request for request in destination.requests if request.group == message.group]
    # The node may not know yet of a success in the last seconds.
    last_attempts = [
        attempt
        for known_s in (message.at_s - PATIENCE_S, message.at_s)
        for attempt in [request for request in attempts if request.at_s < known_s][-1:]
    ]
    return any(attempt.firing and attempt.outcome != "accepted" for attempt in last_attempts)


def _after(begin_s: float, wait_s: float, breaks: Sequence[Span]) -> float:
    """Return when a wait ends that has gone on without a break."""
    return next(
        (span.begin_s + wait_s for span in without([Span(begin_s)], breaks) if span.length_s >= wait_s), inf
    )


def needless(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """While all nodes run, a message follows a change or the repeat interval. So there are no copies."""
    facts, setup = destination.facts, destination.facts.setup
    for group, messages in destination.by_group.items():
        # Nodes that have kept different alerts under a limit need some flushes to agree.
        settles_s = 3 * setup.group_interval_s if facts.is_over_limit(group) else NEWS_S
        changes_s = list(facts.changes_s[group])
        for alert in facts.members[group]:
            changes_s += [*destination.episodes[alert].ends_s, *(span.end_s for span in facts.lent[alert])]
        for earlier, message in pairwise(messages):
            if _is_repeat(destination, earlier, message):
                continue
            if touches(facts.unsteady, earlier.at_s, message.at_s):
                continue
            if destination.was_abandoned(earlier) or _has_crossed_another(messages, earlier):
                continue
            # All nodes retry during an outage, and two may succeed before either hears of the other.
            has_crossed = message.node != earlier.node and message.at_s < earlier.ended_s + NEWS_S
            may_collide = (
                touches(destination.troubled, earlier.at_s, message.at_s)
                or _is_retry(destination, message)
                or _is_out_of_step(facts, group, message.at_s)
            )
            # Fallbacks and escalations are sent out of turn, so their groups are in step only by chance.
            if has_crossed and (
                may_collide or destination.receiver.min_age_s or not destination.receiver.team
            ):
                continue
            if any(_comes_late(destination, alert, message.at_s) for alert in message.firing):
                continue
            is_same = (set(message.firing), set(message.resolved)) == (
                set(earlier.firing),
                set(earlier.resolved),
            )
            begin_s = earlier.at_s - (0 if is_same else settles_s)
            has_changed = any(begin_s <= change_s <= message.at_s for change_s in changes_s)
            has_recovery = any(_is_new_end(destination, alert, message.at_s) for alert in message.resolved)
            if not (has_changed or has_recovery):
                text = f"node {message.node} sent {group} again, although nothing has changed since {earlier.at_s:.1f}"
                yield Complaint(message.at_s, (message.firing or message.resolved)[0], text)


def _is_repeat(destination: Destination, earlier: Request, message: Request) -> bool:
    """Return whether a repeat is due. Where every flush repeats, a reload or a delay may have moved one."""
    setup, reloads_s = destination.facts.setup, destination.facts.record.reloads_s
    if message.at_s - earlier.at_s >= setup.repeat_interval_s - NEWS_S:
        return True
    is_at_every_flush = setup.repeat_interval_s <= setup.group_interval_s
    is_moved = touches(destination.troubled, earlier.at_s, earlier.at_s) or any(
        earlier.at_s < reload_s <= message.at_s for reload_s in reloads_s
    )
    return is_at_every_flush and is_moved and message.at_s - earlier.at_s > setup.group_interval_s / 2


def _is_new_end(destination: Destination, alert: Alert, at_s: float) -> bool:
    """Return whether no message has had the latest end of an alert. Its post may have come long after it."""
    last_word = destination.last_word(alert, at_s)
    if last_word is None or alert in last_word.firing:
        return True
    return any(
        last_word.at_s - NEWS_S < post.ends_s <= at_s
        for post in destination.facts.posts_by_alert[alert]
        if not post.is_firing
    )


def _is_retry(destination: Destination, message: Request) -> bool:
    """Return whether the service has refused the last attempt of the same node for the group."""
    attempts = [
        request
        for request in destination.requests
        if (request.group, request.node) == (message.group, message.node) and request.at_s < message.at_s
    ]
    return bool(attempts) and attempts[-1].outcome == "too often"


def _has_crossed_another(messages: Sequence[Request], message: Request) -> bool:
    """Return whether two nodes have contradicted each other so closely that none knows which came last."""
    return any(
        other.node != message.node
        and 0 <= message.at_s - other.at_s < _CROSSED_S
        and (set(other.firing) & set(message.resolved) or set(other.resolved) & set(message.firing))
        for other in messages
    )


def _comes_late(destination: Destination, alert: Alert, at_s: float) -> bool:
    """Return whether an alert can be news to a destination, although it has not changed since the last message."""
    # For a fallback and an escalation receiver it is a change too that a further alert has waited long enough.
    if not destination.receiver.team or destination.receiver.min_age_s:
        return _is_new(destination, alert, at_s)
    # The last message may have been that of a peer, which never had this alert as due.
    if (firing := destination.facts.ended(alert, at_s)) and not destination.was_told_within(
        alert, firing.begin_s, at_s
    ):
        return True
    # The last flush of a shift leaves an alert that comes during its peer wait to the next shift.
    setup = destination.facts.setup
    if any(0 <= at_s - change_s <= setup.group_interval_s + setup.turn_s for change_s in setup.day or ()):
        return _is_new(destination, alert, at_s)
    # An acknowledgement that is undone at once may have held back the first message of an alert.
    return bool(destination.episodes[alert].maybe_acknowledged) and not destination.believes_firing(
        alert, at_s
    )


def _is_out_of_step(facts: Facts, group: str, at_s: float) -> bool:
    """Return whether an alert has come when one node had removed its ended group, and another still waited its turn."""
    turn_s = facts.setup.turn_s + NEWS_S
    begins_s = [
        span.begin_s for alert in facts.members[group] for span in facts.firing[alert] if span.begin_s < at_s
    ]
    return any(
        request.group == group and not request.firing and 0 < begin_s - request.at_s <= turn_s
        for request in facts.record.requests
        for begin_s in begins_s
    )


def limited(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A group with more alerts than the limit allows is notified too."""
    facts = destination.facts
    for group, alerts in facts.members.items():
        is_routed = alerts[0].team == destination.receiver.team
        if is_routed and facts.is_over_limit(group) and not destination.by_group[group]:
            yield Complaint(facts.record.end_s, alerts[0], f"{group} was never notified")


def _fate(debt: Debt) -> str:
    waited = f"{debt.span.length_s:.1f} s"
    return f"had not arrived after {waited}" if debt.payment is None else f"arrived after {waited}"


Rule = Callable[[Destination, Sequence[Debt]], Iterator[Complaint]]
RULES: Final[Mapping[str, Rule]] = {
    rule.__name__: rule
    for rule in (
        true,
        prompt,
        urgent,
        flows,
        order,
        rate,
        bygone,
        fallback,
        spared,
        needless,
        limited,
        expired,
        rhythmic,
        kept_open,
        settled,
        heard,
        acknowledged,
        early,
        marked,
        spaced,
        handed,
        named,
        noticed,
        counted,
        promised,
        replaced,
        discreet,
        steady,
    )
}
