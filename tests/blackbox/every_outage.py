"""Situations in which Alertmanager leaves an outage unnotified or an incident wrongly closed, and their rules."""

from collections.abc import Iterator, Sequence
from copy import replace
from itertools import pairwise
from random import Random
from typing import Final

from tests.blackbox.complaint import Complaint
from tests.blackbox.debts import Debt
from tests.blackbox.destination import Destination
from tests.blackbox.draws import BEGIN_S, PAGER, add_burst, setup
from tests.blackbox.facts import NEWS_S
from tests.blackbox.plan import Alert, Downtime, Outage, Outlet, Plan, Receiver, Server, Source
from tests.blackbox.spans import Span, covers, touches

_BOTH: Final = Receiver("ops", "ops", (PAGER, Outlet(Server("chat", "webhook"), send_resolved=False)))


def _add(plan: Plan, group: int, number: int, *fires: Span, sender: str = "prometheus") -> None:
    spans = tuple(Span(round(span.begin_s, 3), round(span.end_s, 3)) for span in fires)
    plan.sources.append(Source(Alert(f"g{group}n{number}", f"g{group}", "critical"), spans, sender))


def second_outage(random: Random) -> Plan:
    """An alert recovers beside one that fires on, and fails again after a short or a long gap."""
    plan = Plan(setup(random, _BOTH), end_s=1600)
    for group, gap_s in enumerate((100, 330, random.uniform(30, 700))):
        ended_s = random.uniform(150, 450)
        _add(plan, group, 0, Span(BEGIN_S))
        _add(plan, group, 1, Span(BEGIN_S, ended_s), Span(ended_s + gap_s))
    return plan


def cron(random: Random) -> Plan:
    """Jobs post their failures once and without an end, and ``resolve_timeout`` is below ``group_interval``."""
    plan = Plan(replace(setup(random, _BOTH), group_interval_s=300, resolve_timeout_s=90), end_s=1400)
    for group in range(3):
        _add(plan, group, 0, Span(BEGIN_S))
        for number in range(1, 4):
            _add(plan, group, number, Span(random.uniform(BEGIN_S, 700)), sender="cron")
    return plan


def watchdog(random: Random) -> Plan:
    """A dead man's switch has a ``repeat_interval`` that equals its ``group_interval``."""
    plan = Plan(replace(setup(random, _BOTH, repeat_interval_s=60), group_interval_s=60), end_s=600)
    add_burst(plan, random, ["none"], Span(BEGIN_S))
    return plan


def migration(random: Random) -> Plan:
    """A node starts with its log and no alerts. In each group, a resolution comes before the other alert's repeat."""
    plan = Plan(setup(random, _BOTH, nodes=1), end_s=900)
    plan.downtimes.append(Downtime(0, Span(432, 434), loses_alerts=True))
    for group in range(3):
        _add(plan, group, 0, Span(BEGIN_S))
        _add(plan, group, 1, Span(BEGIN_S, random.uniform(436, 450)))
    return plan


def out_of_step(random: Random) -> Plan:
    """Alerts end during the peer wait of later members, and the resolutions of the first member fail."""
    timers = replace(setup(random, _BOTH, nodes=3), group_wait_s=50, group_interval_s=120)
    plan = Plan(replace(timers, shares_alerts=False, settle_timeout_s=20), end_s=700)
    # The first member gets the alerts with their first repeat, and so flushes 10 s after the others.
    plan.downtimes.append(Downtime(0, Span(BEGIN_S - 5, BEGIN_S + 5)))
    flush_s = BEGIN_S + 50 + 2 * 120
    plan.outages.append(Outage(PAGER.server, Span(flush_s, flush_s + random.uniform(17, 22)), "fails"))
    for group in range(8):
        _add(plan, group, 0, Span(BEGIN_S, flush_s + random.uniform(2, 8)))
    return plan


ALL: Final = (second_outage, cron, watchdog, migration, out_of_step)


def _is_undisturbed(destination: Destination, alert: Alert, span: Span) -> bool:
    """Return whether no mute, absent node, outage or rate limit can hold back a message about an alert."""
    facts, receiver = destination.facts, destination.receiver
    disturbances = *facts.silenced[alert], *facts.unsteady, *destination.troubled
    is_first = alert in destination.routed and bool(receiver.team) and not receiver.min_age_s
    is_limited = (
        destination.periods or destination.outlet.server.is_strict or facts.is_over_limit(alert.group)
    )
    return (
        is_first and not is_limited and not touches(disturbances, *span) and span.end_s < facts.record.end_s
    )


def expired(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """An alert that fires for ``group_wait`` is sent as firing, even if ``resolve_timeout`` ends it before a flush."""
    facts = destination.facts
    for post in facts.record.posts:
        span = Span(post.at_s, facts.latest_flush_s(post.at_s) + facts.setup.turn_s)
        is_due = post.is_timeout and post.ends_s - post.at_s > facts.setup.group_wait_s
        is_due = is_due and _is_undisturbed(destination, post.alert, span)
        if is_due and not destination.was_told_within(post.alert, *span):
            yield Complaint(span.end_s, post.alert, f"{post.alert.name} expired and was never sent as firing")


def rhythmic(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Where ``repeat_interval`` is at most ``group_interval``, every flush repeats."""
    facts = destination.facts
    if facts.setup.repeat_interval_s > facts.setup.group_interval_s or facts.record.reloads_s:
        return
    for messages in destination.by_group.values():
        for message, following in pairwise(messages):
            due_s = facts.latest_flush_s(message.at_s) + facts.setup.turn_s
            span = Span(message.at_s - facts.setup.group_interval_s, due_s)
            for alert in message.firing:
                is_due = covers(destination.unmuted(alert), *span) and _is_undisturbed(
                    destination, alert, span
                )
                if is_due and following.at_s > due_s:
                    yield Complaint(due_s, alert, f"a flush of {alert.group} did not repeat")


def kept_open(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """No message calls a group resolved while Prometheus keeps one of its notified alerts firing unmuted."""
    facts = destination.facts
    if not destination.receiver.team or destination.receiver.min_age_s:
        return
    for message in destination.messages:
        if message.firing or facts.is_over_limit(message.group):
            continue
        moment = message.at_s - facts.setup.turn_s - NEWS_S, message.at_s
        for alert in (other for other in facts.members[message.group] if other not in message.resolved):
            is_repeated = not facts.posts_by_alert[alert][0].is_of_script
            is_open = destination.believes_firing(alert, message.at_s)
            if is_repeated and is_open and covers(destination.unmuted(alert), *moment):
                yield Complaint(message.at_s, alert, f"{alert.group} was resolved while {alert.name} fires")


def settled(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """No node even attempts a page for an alert that was notified and has ended since."""
    facts = destination.facts
    for request in destination.requests:
        for alert in () if request.outcome == "accepted" else request.firing:
            firing, moment = facts.ended(alert, request.at_s - NEWS_S), (request.at_s, request.at_s)
            if firing is None or touches([*facts.firing[alert], *facts.doubtful[alert]], *moment):
                continue
            pages = (page for page in destination.naming(alert) if alert in page.firing)
            if any(
                firing.begin_s <= page.at_s < page.ended_s + NEWS_S < request.at_s
                and not (destination.was_abandoned(page) or touches(facts.unsteady, page.at_s, request.at_s))
                for page in pages
            ):
                yield Complaint(request.at_s, alert, f"a page was attempted for {alert.name} after its end")
