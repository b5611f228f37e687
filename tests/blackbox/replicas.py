"""Two replicas of Prometheus that disagree about the end of an alert, and the rule for them."""

from collections.abc import Iterator, Sequence
from math import inf
from random import Random

from tests.blackbox.complaint import Complaint
from tests.blackbox.debts import Debt
from tests.blackbox.destination import Destination
from tests.blackbox.draws import BEGIN_S, PAGER, setup
from tests.blackbox.facts import NEWS_S
from tests.blackbox.plan import Alert, Outlet, Plan, Receiver, Server, Source
from tests.blackbox.spans import Span, covers


def replicas(random: Random) -> Plan:
    """One replica resolves each alert and repeats that, while the other fires on for minutes or for good."""
    receiver = Receiver("ops", "ops", (PAGER, Outlet(Server("chat", "webhook"))))
    plan = Plan(setup(random, receiver), end_s=1100)
    for number in range(8):
        alert = Alert(f"g{number}n0", f"g{number}", "critical")
        resolved_s = random.uniform(250, 350)
        for end_s in (resolved_s, resolved_s + random.choice((random.uniform(70, 400), inf))):
            fires = Span(round(BEGIN_S + random.uniform(0, 60), 3), round(end_s, 3))
            plan.sources.append(Source(alert, (fires,)))
    return plan


def steady(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A resolution that was posted before does not end an alert that has been reported as firing since."""
    facts = destination.facts
    for message in destination.messages:
        for alert in message.resolved:
            is_repeated = any(post.at_s < message.at_s for post in facts.stale_repeats[alert])
            if is_repeated and covers(facts.firing[alert], message.at_s - NEWS_S, message.at_s):
                yield Complaint(message.at_s, alert, f"{alert.name} was resolved by a repeated resolution")
