"""Scenarios in which nearly everything is drawn from the seed."""

from copy import replace
from math import inf
from random import Random
from typing import Final

from tests.blackbox.draws import (
    BEGIN_S,
    PAGER,
    SEVERITIES,
    SPARE,
    add_burst,
    add_flapping,
    add_people,
    add_restarts,
    setup,
)
from tests.blackbox.plan import Alert, Downtime, Outage, Outlet, Plan, Receiver, Server, Silence, Source
from tests.blackbox.spans import Span

_LIMITED: Final = {
    "dingtalk": 50,
    "discord": 70,
    "email": 60,
    "feishu": 120,
    "msteams": 100,
    "msteamsv2": 35,
    "pushover": 60,
    "rocketchat": 30,
    "slack": 70,
    "telegram": 50,
    "wechat": 70,
    "wecom": 50,
}
"""So many groups are more than a service of the kind takes at once."""
_KINDS: Final = (*_LIMITED, "mattermost", "pagerduty", "webhook", "webhook")


def calm(random: Random) -> Plan:
    """Alerts flap, people silence and reload, and the services accept everything."""
    channel = Outlet(Server("chat", random.choice(_KINDS)), send_resolved=random.random() < 0.6)
    receiver = Receiver("ops", "ops", (PAGER, channel))
    plan = Plan(setup(random, receiver, repeat_interval_s=random.choice((300, 14_400))), end_s=1000)
    add_flapping(plan, random, 6, 650)
    add_burst(
        plan, random, random.choices(SEVERITIES, k=random.choice((3, 30))), Span(random.uniform(BEGIN_S, 400))
    )
    add_people(plan, random, 650)
    return plan


def storm(random: Random) -> Plan:
    """More groups of mixed severities fire and resolve than a service takes, which may also be slow."""
    kind = random.choice(sorted(_LIMITED))
    server = Server("chat", kind, is_strict=True, answer_s=random.choice((0.05, 0.05, 0.5, 2.0)))
    outlets = (Outlet(server, send_resolved=random.random() < 0.6), *random.choice(((), (PAGER,))))
    receiver = Receiver(
        "ops", "ops", outlets, random.choice((None, None, SPARE)), random.choice((30, 60, 120))
    )
    plan = Plan(setup(random, receiver), end_s=1300 if kind == "msteamsv2" else 800)
    _add_storm(plan, random, _LIMITED[kind])
    add_people(plan, random, 300)
    return plan


def _add_storm(plan: Plan, random: Random, groups: int) -> None:
    for lasts_s in (inf, random.uniform(35, 70), random.uniform(70, 200)):
        severities = random.choices(SEVERITIES[1:], k=groups // 3)
        begin_s = BEGIN_S + random.uniform(0, 10)
        add_burst(
            plan, random, severities, Span(begin_s, begin_s + lasts_s), spread_s=random.choice((0, 0, 20))
        )
    for _ in range(2):
        add_burst(plan, random, ["critical"], Span(BEGIN_S + random.uniform(5, 150)))
    add_flapping(plan, random, 3, 400)


def outages(random: Random) -> Plan:
    """A service refuses connections, fails, hangs or is in maintenance, while alerts flap."""
    server = Server("chat", random.choice(_KINDS), is_strict=random.random() < 0.5)
    outlets = (Outlet(server, send_resolved=random.random() < 0.6), *random.choice(((), (PAGER,))))
    receiver = Receiver("ops", "ops", outlets, random.choice((None, SPARE)), random.choice((30, 60, 120)))
    plan = Plan(setup(random, receiver), end_s=1200)
    at_s = BEGIN_S
    for _ in range(random.randint(1, 2)):
        begin_s = at_s + random.uniform(0, 100)
        at_s = begin_s + random.choice((8, 40, 200))
        troubles = (
            ("refuses", "hangs") if server.kind == "email" else ("refuses", "fails", "maintenance", "hangs")
        )
        plan.outages.append(
            Outage(server, Span(begin_s, at_s), random.choice(troubles), random.choice((30, 3600)))
        )
        add_burst(plan, random, random.choices(SEVERITIES, k=3), Span(begin_s + 1, at_s - 3))
        add_burst(plan, random, random.choices(SEVERITIES, k=2), Span(begin_s + 1))
        add_burst(plan, random, [random.choice(SEVERITIES)], Span(at_s + random.uniform(1, 60)))
    add_flapping(plan, random, 3, 600)
    add_people(plan, random, 600)
    return plan


def restarts(random: Random) -> Plan:
    """Nodes are stopped and killed during a storm."""
    plan = storm(random)
    plan.end_s += 200
    add_restarts(plan, random, BEGIN_S + random.uniform(5, 100), random.randint(1, 2))
    return plan


def once(random: Random) -> Plan:
    """Scripts post alerts once. Nodes restart before these repeat, escalate, or their silence ends."""
    lead = Receiver("lead", "ops", (Outlet(Server("lead", "webhook")),), min_age_s=300)
    receivers = (Receiver("ops", "ops", (PAGER,)), lead)
    plan = Plan(setup(random, *receivers, repeat_interval_s=random.choice((300, 14_400))), end_s=1100)
    for group in ("g0", "g1", "g2"):
        for number in range(2):
            alert = Alert(f"{group}n{number}", group, random.choice(SEVERITIES))
            fires = Span(BEGIN_S + round(random.uniform(1, 60), 3), random.choice((inf, inf, 700.5)))
            plan.sources.append(Source(alert, (fires,), "script", random.randrange(plan.setup.nodes)))
    plan.silences.append(Silence("instance", "g0n1", Span(BEGIN_S, random.uniform(300, 450))))
    add_restarts(plan, random, random.uniform(200, 280), random.randint(1, 3))
    return plan


def handover(random: Random) -> Plan:
    """Only one node has a silenced alert from a script. It restarts, the others return, and it goes for good."""
    plan = Plan(setup(random, Receiver("ops", "ops", (PAGER,)), nodes=3), end_s=1000)
    holder = random.randrange(3)
    add_burst(plan, random, ["warning"], Span(BEGIN_S))
    plan.downtimes += [
        Downtime(node, Span(100, random.uniform(200, 220))) for node in range(3) if node != holder
    ]
    plan.downtimes += [Downtime(holder, Span(180, 185)), Downtime(holder, Span(400), is_killed=True)]
    plan.silences.append(Silence("group", "g1", Span(120, 500), holder))
    plan.sources.append(Source(Alert("g1n0", "g1", "critical"), (Span(130),), "script", holder))
    return plan


def limit(random: Random) -> Plan:
    """A load balancer spreads more alerts of one name over three nodes than the limit allows."""
    drawn = setup(random, Receiver("ops", "ops", (PAGER,)), nodes=3)
    plan = Plan(replace(drawn, group_interval_s=60, alerts_of_a_name_max=random.choice((5, 10))), end_s=800)
    begin_s = BEGIN_S + round(random.uniform(0, 10), 3)
    for number in range(random.randint(18, 40)):
        plan.sources.append(
            Source(Alert(f"g0n{number}", "g0", "warning"), (Span(begin_s),), "balancer", number % 3)
        )
    add_burst(plan, random, ["critical"], Span(200))
    return plan


def paced(random: Random) -> Plan:
    """``pace`` sets a rate for a service that has none, or takes away that of a service that accepts everything."""
    kind, pace = random.choice(
        (("webhook", (10, 60)), ("slack", (20, 30)), ("msteamsv2", "off"), ("dingtalk", "off"))
    )
    server = Server("chat", kind, answer_s=random.choice((0.05, 2.0)))
    plan = Plan(setup(random, Receiver("ops", "ops", (Outlet(server),), pace=pace)), end_s=800)
    _add_storm(plan, random, 36)
    add_people(plan, random, 300)
    return plan


ALL: Final = (calm, storm, outages, restarts, once, handover, limit, paced)
