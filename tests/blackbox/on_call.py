"""Scenarios in which people acknowledge, undo and plan, while alerts flap and pagers and nodes fail."""

from copy import replace
from math import inf
from random import Random
from typing import Final

from tests.blackbox.draws import BEGIN_S, SPARE
from tests.blackbox.plan import (
    Acknowledgement,
    Alert,
    Downtime,
    Maintenance,
    Outage,
    Outlet,
    Partition,
    Plan,
    Receiver,
    Server,
    Setup,
    Source,
    Undo,
)
from tests.blackbox.spans import Span

_RHYTHMS_S: Final = (
    (inf, 0),
    (inf, 0),
    (540, 60),
    (100, 100),
    (20, 25),
    (200, 200),
    (90, 280),
    (150, 330),
    (250, 420),
)
"""An alert fires and rests for so long. The last three rests lie around the five minutes that end an episode."""
_DISKS: Final = (("1", "1"), ("2", "2"), ("1", "2"), ("1", ""), ("2", "1"))
"""These are hosts and disks. Matchers for the first two fit the third too, and those for the fourth the first."""
_DEEDS: Final = ("ack", "ack", "ack ack", "ack undo", "ack undo", "ack ack undo", "ack undo ack")
_LEAD: Final = Outlet(Server("lead", "webhook"))
_DEPUTY: Final = Outlet(Server("deputy", "webhook"))
_LENGTHS_S: Final = {1: 1800, 2: 1000, 3: 800}
"""A run of more nodes is shorter, so that it costs about the same."""
_PROBE_INTERVAL_S: Final = 10
"""Probes take most of the processor time of a run, and no promise waits for them."""


def oncall(random: Random) -> Plan:
    """People acknowledge, undo and plan while alerts flap, the pager dies, and nodes restart or lose each other."""
    nodes = random.choice((1, 1, 1, 2, 2, 3))
    plan = Plan(_setup(random, nodes), end_s=_LENGTHS_S[nodes])
    _add_group(plan, random, "g0", "ops", random.randint(2, 5))
    _add_group(plan, random, "g1", random.choice(("ops", "db")), 1)
    _add_answers(plan, random)
    _add_maintenance(plan, random)
    _add_outages(plan, random)
    _add_node_faults(plan, random)
    return plan


def hours(random: Random) -> Plan:
    """As ``oncall``, with routes for day and night, or a quiet time, or both."""
    plan = oncall(random)
    day, quiet_time = (_minutes(random, plan, 12), _minutes(random, plan, 7))
    day, quiet_time = random.choice(((day, None), (day, None), (None, quiet_time), (day, quiet_time)))
    plan.setup = replace(plan.setup, day=day, quiet_time=quiet_time)
    return plan


def _minutes(random: Random, plan: Plan, most: int) -> Span:
    begin_s = 60 * random.randint(1, int(plan.end_s / 100))
    return Span(begin_s, begin_s + 60 * random.randint(1, most))


def spreading(random: Random) -> Plan:
    """An outage spreads over 20 hosts, and nobody answers. One integration of the escalation receiver may be dead."""
    plan = Plan(_setup(random, random.choice((1, 2))), end_s=900)
    step_s = random.uniform(3, 25)
    for number in range(20):
        fires = Span(round(BEGIN_S + number * step_s, 3))
        plan.sources.append(Source(Alert(f"g0n{number}", "g0", "critical"), (fires,), "script"))
    _add_outages(plan, random)
    return plan


def _setup(random: Random, nodes: int) -> Setup:
    pager = Outlet(Server("pager", "webhook"), send_resolved=random.random() < 0.75)
    outlets = random.choice(((_LEAD,), (_LEAD,), (_DEPUTY, _LEAD)))
    receivers = (
        Receiver("ops", "ops", (pager,), random.choice((None, SPARE)), random.choice((30, 120, 240))),
        Receiver("lead", "ops", outlets, min_age_s=random.choice((120, 300, 600 if nodes == 1 else 200))),
        Receiver("db", "db", (Outlet(Server("db", "webhook")),)),
    )
    return Setup(
        nodes,
        receivers,
        group_wait_s=random.choice((1, 10, 30)),
        group_interval_s=random.choice((40, 60, 120)),
        repeat_interval_s=random.choice((200, 14_400, 14_400)),
        probe_interval_s=_PROBE_INTERVAL_S,
    )


def _add_group(plan: Plan, random: Random, group: str, team: str, count: int) -> None:
    for position, (host, disk) in enumerate(_DISKS[:count]):
        alert = Alert(f"{group}n{host}{disk}", group, "critical", team, disk)
        at_s = BEGIN_S + random.uniform(0, 60 if position < 2 else plan.end_s / 2)
        firing_s, resting_s = random.choice(_RHYTHMS_S)
        fires = []
        while at_s < plan.end_s:
            end_s = at_s + firing_s * random.uniform(0.9, 1.1)
            fires.append(Span(round(at_s, 3), round(end_s, 3)))
            at_s = end_s + resting_s * random.uniform(0.9, 1.1)
        plan.sources.append(Source(alert, tuple(fires), backdated_s=random.choice((0, 0, 0, 3600))))


def _choice(random: Random, alert: Alert) -> tuple[str, str]:
    attribute = random.choice(
        ("group", "group", "instance", "severity", "disk" if alert.disk else "instance")
    )
    return attribute, getattr(alert, attribute)


def _add_answers(plan: Plan, random: Random) -> None:
    """Have people acknowledge alerts that fire. Some then undo that or acknowledge again, at once or later."""
    for _ in range(random.randint(0, 3)):
        source = random.choice(plan.sources)
        fires = random.choice(source.fires[:3])
        at_s = fires.begin_s + random.uniform(2, min(fires.length_s, 300))
        choice = _choice(random, source.alert)
        for deed in random.choice(_DEEDS).split():
            node = random.randrange(plan.setup.nodes)
            if deed == "ack":
                team = random.choice(("", "", source.alert.team))
                plan.answers.append(
                    Acknowledgement(*choice, at_s, random.choice((150, 500, 14_400, 14_400)), node, team)
                )
            else:
                plan.answers.append(Undo(*choice, at_s, node))
            at_s += random.choice((random.uniform(2, 28), random.uniform(35, 400)))
            choice = random.choice((choice, choice, _choice(random, source.alert)))


def _add_maintenance(plan: Plan, random: Random) -> None:
    if random.random() < 0.4:
        begin_s = 60 * random.randint(2, int(plan.end_s / 120))
        window = Span(begin_s, begin_s + 60 * random.randint(1, 6))
        planned_s = random.uniform(BEGIN_S, begin_s - 5)
        called_off_s = random.choice((inf, inf, random.uniform(planned_s + 2, window.end_s - 2)))
        choice = _choice(random, random.choice(plan.sources).alert)
        plan.maintenances.append(
            Maintenance(*choice, window, random.randrange(plan.setup.nodes), planned_s, called_off_s)
        )


def _add_outages(plan: Plan, random: Random) -> None:
    ops, lead, _ = plan.setup.routed
    dying = [*(ops.outlets if ops.fallback else ()), *lead.outlets[:-1]]
    for outlet in dying:
        begin_s = random.choice((0, random.uniform(BEGIN_S, plan.end_s / 2)))
        span = Span(begin_s, begin_s + random.choice((300, 600, plan.end_s)))
        plan.outages.append(Outage(outlet.server, span, random.choice(("refuses", "fails", "hangs"))))


def _add_node_faults(plan: Plan, random: Random) -> None:
    """Restart, replace or cut off one node after the other. Each is back and ready before the next fault."""
    at_s = BEGIN_S
    for _ in range(random.randint(0, 3)):
        at_s += random.uniform(20, plan.end_s / 4)
        node = random.randrange(plan.setup.nodes)
        fault = random.choice(("restart", "replacement", "partition")) if plan.setup.nodes > 1 else "restart"
        if fault == "partition":
            span = Span(at_s, at_s + random.choice((20, 120, 350)))
            plan.partitions.append(Partition(node, span))
        else:
            span = Span(at_s, at_s + random.choice((1, 5, 30, 30, 400)))
            plan.downtimes.append(Downtime(node, span, random.random() < 0.5, fault == "replacement"))
        at_s = span.end_s + 90


ALL: Final = (oncall, hours, spreading)
