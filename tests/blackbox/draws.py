"""The pieces from which scenarios are drawn."""

from collections.abc import Sequence
from itertools import cycle
from math import inf
from random import Random
from typing import Final

from tests.blackbox.plan import Alert, Downtime, Outlet, Plan, Receiver, Server, Setup, Silence, Source
from tests.blackbox.spans import Span

BEGIN_S: Final = 70.0
"""By this time a cluster has settled."""
SEVERITIES: Final = ("critical", "error", "warning", "warning", "unheard", "info")
"""No node knows ``unheard``."""
SPARE: Final = Receiver("spare", "", (Outlet(Server("spare", "webhook")),))
PAGER: Final = Outlet(Server("pager", "webhook"))


def setup(random: Random, *routed: Receiver, nodes: int = 0, repeat_interval_s: int = 14_400) -> Setup:
    """Draw the size of the cluster and the intervals."""
    return Setup(
        nodes or random.choice((1, 3)),
        routed,
        group_wait_s=random.choice((1, 10, 30)),
        group_interval_s=random.choice((60, 60, 120, 300)),
        repeat_interval_s=repeat_interval_s,
    )


def add_burst(
    plan: Plan,
    random: Random,
    severities: Sequence[str],
    span: Span,
    *,
    spread_s: float = 0.0,
    team: str = "ops",
    rules: Sequence[str] = (),
) -> list[Alert]:
    """Add a group of one alert for each severity. Each fires for the span, moved by up to ``spread_s``.

    The groups take their ``alertname`` from the ``rules`` in turn. Without rules, each has a name of its own.
    """
    sender, node = random.choice(("prometheus", "script")), random.randrange(plan.setup.nodes)
    alerts = []
    for severity, rule in zip(severities, cycle(rules or [""])):
        group, moved_s = _new_group(plan), _milliseconds(random.uniform(0, spread_s))
        fires = Span(_milliseconds(span.begin_s) + moved_s, _milliseconds(span.end_s) + moved_s)
        alerts.append(Alert(f"{group}n0", group, severity, team, rule=rule))
        plan.sources.append(Source(alerts[-1], (fires,), sender, node))
    return alerts


def add_recovering_group(plan: Plan, random: Random, rule: str, severity: str, span: Span) -> None:
    """Add a group of several alerts that begin together. One ends with the span, and the others go on."""
    group = _new_group(plan)
    for number in range(random.randint(2, 5)):
        fires = Span(_milliseconds(span.begin_s), inf if number else _milliseconds(span.end_s))
        plan.sources.append(Source(Alert(f"{group}n{number}", group, severity, rule=rule), (fires,)))


def add_flapping(plan: Plan, random: Random, groups: int, until_s: float) -> None:
    """Add groups of up to three alerts that come and go, each with a sender of its own."""
    for _ in range(groups):
        group = _new_group(plan)
        for number in range(random.randint(1, 3)):
            fires, at_s = [], random.uniform(BEGIN_S, (BEGIN_S + until_s) / 2)
            while at_s < until_s:
                length_s = random.choice(
                    (random.uniform(5, 60), random.uniform(60, 300), random.uniform(60, 300), inf)
                )
                fires.append(Span(_milliseconds(at_s), _milliseconds(at_s + length_s)))
                at_s += length_s + random.uniform(5, 300)
            alert = Alert(f"{group}n{number}", group, random.choice(SEVERITIES))
            sender = random.choice(("prometheus", "prometheus", "script"))
            plan.sources.append(Source(alert, tuple(fires), sender, random.randrange(plan.setup.nodes)))


def add_people(plan: Plan, random: Random, until_s: float) -> None:
    """Add up to three silences and two reloads."""
    for _ in range(random.randint(0, 3)):
        attribute, begin_s = (
            random.choice(("instance", "group", "severity")),
            random.uniform(BEGIN_S, until_s),
        )
        alert = random.choice(plan.sources).alert
        if attribute == "group" and alert.rule:
            attribute = "rule"
        value = getattr(alert, attribute)
        span = Span(begin_s, begin_s + random.uniform(20, 200))
        plan.silences.append(Silence(attribute, value, span, random.randrange(plan.setup.nodes)))
    plan.reloads_s += sorted(random.uniform(BEGIN_S, until_s) for _ in range(random.randint(0, 2)))


def add_restarts(plan: Plan, random: Random, first_s: float, count: int) -> None:
    """Stop or kill one node after the other. Each is ready again before the next one goes."""
    at_s = first_s
    for _ in range(count):
        span = Span(at_s, at_s + random.choice((1, 5, 30)))
        node = random.choice((0, random.randrange(plan.setup.nodes)))
        plan.downtimes.append(Downtime(node, span, is_killed=random.random() < 0.5))
        at_s = span.end_s + random.uniform(90, 150)


def _new_group(plan: Plan) -> str:
    return f"g{len(plan.sources)}"


def _milliseconds(at_s: float) -> float:
    return round(at_s, 3) if at_s < inf else inf
