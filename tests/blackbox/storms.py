"""Storms in a channel that try what its notices count, replace and show."""

from copy import replace
from math import inf
from random import Random
from typing import Final

from tests.blackbox.draws import (
    BEGIN_S,
    PAGER,
    SEVERITIES,
    add_burst,
    add_people,
    add_recovering_group,
    setup,
)
from tests.blackbox.kinds import Period, periods_kept
from tests.blackbox.plan import Detail, Outlet, Plan, Receiver, Server
from tests.blackbox.spans import Span

_KINDS: Final = ("dingtalk", "discord", "msteamsv2", "rocketchat", "slack", "telegram", "wechat", "wecom")
_SLACK_PERIOD: Final = Period(60, 60)
"""Slack has no rate that a node keeps in advance, but takes one message a second."""
_WITHHELD: Final[tuple[tuple[Detail, ...], ...]] = (
    ("name", "severity", "address", "receiver"),
    ("name",),
    ("severity",),
    ("severity", "address", "receiver"),
    ("address",),
    ("receiver",),
)


def _channel(random: Random, withheld: tuple[Detail, ...] = ()) -> Outlet:
    """Draw a channel. One that answers within milliseconds does so before the node has finished other work."""
    answer_s = random.choice((0.005, 0.02, 0.05, 2.0))
    server = Server("chat", random.choice(_KINDS), is_strict=True, answer_s=answer_s)
    return Outlet(server, send_resolved=random.random() < 0.5, withheld=withheld)


def _period(channel: Outlet) -> Period:
    return min(periods_kept(Receiver("ops", "ops", ()), channel), default=_SLACK_PERIOD)


def _plan(random: Random, channel: Outlet, *receivers: Receiver) -> Plan:
    """Begin a plan that is long enough for the channel to work off a storm."""
    drawn = setup(random, *receivers, nodes=random.choice((1, 1, 3)))
    return Plan(
        replace(drawn, group_interval_s=random.choice((40, 60, 120))),
        end_s=400 + 6 * _period(channel).length_s,
    )


def _add_mixed_storm(plan: Plan, random: Random, period: Period) -> list[str]:
    """Add groups that share some names. Some stay, some end soon, and some come later. Returns the names."""
    rules = [f"Rule{number}" for number in range(random.choice((2, 5, 12)))]
    for groups, begin_s, lasts_s in (
        (period.count, BEGIN_S, inf),
        (random.choice((1, 4)) * period.count // 2, BEGIN_S + 2, random.uniform(35, 60)),
        (period.count // 2, BEGIN_S + period.length_s * random.uniform(0.5, 1.5), random.uniform(35, 200)),
    ):
        severities = random.choices(SEVERITIES[1:], k=groups)
        span = Span(begin_s, begin_s + lasts_s)
        add_burst(plan, random, severities, span, spread_s=random.choice((0, 20)), rules=rules)
    for severity in ("critical", "warning"):
        span = Span(BEGIN_S - 5, BEGIN_S + random.uniform(30, 150))
        add_recovering_group(plan, random, random.choice((*rules, "RuleOfItsOwn")), severity, span)
    return rules


def namesakes(random: Random) -> Plan:
    """In a storm, names span many groups and two teams, and one alert of a group recovers while the others fire."""
    channel = _channel(random)
    other = PAGER
    if channel.server.kind == "slack":
        channel, other = replace(channel, channel="#first"), replace(channel, channel="#second")
    plan = _plan(random, channel, Receiver("ops", "ops", (channel,)), Receiver("db", "db", (other,)))
    rules = _add_mixed_storm(plan, random, _period(channel))
    add_burst(plan, random, ["warning"] * 3, Span(BEGIN_S + 1), team="db", rules=[*rules[:2], "RuleOfDb"])
    add_people(plan, random, 300)
    return plan


def brim(random: Random) -> Plan:
    """A storm ends soon. It leaves a few messages waiting, or a little less or more than a period takes."""
    channel = _channel(random)
    period = _period(channel)
    plan = _plan(random, channel, Receiver("ops", "ops", (channel,)))
    plan.setup = replace(plan.setup, group_wait_s=1, group_interval_s=random.choice((20, 40)))
    waiting = random.choice(
        (4, period.count + random.randint(-2, 6), 2 * period.count + random.randint(-2, 6))
    )
    rules = random.choice(([], ["HostDown"]))
    add_burst(plan, random, ["warning"] * (period.shared + waiting), Span(BEGIN_S, BEGIN_S + 6), rules=rules)
    add_burst(plan, random, ["warning"] * random.choice((0, 0, 5)), Span(BEGIN_S + 30), rules=["DiskFull"])
    return plan


def customers(random: Random) -> Plan:
    """A storm goes to a channel whose templates withhold names, severities, the node's address or the receiver."""
    channel = _channel(random, random.choice(_WITHHELD))
    plan = _plan(random, channel, Receiver("ops", "ops", (channel,)))
    _add_mixed_storm(plan, random, _period(channel))
    return plan


def escalated(random: Random) -> Plan:
    """Nobody answers the pages of a storm, so that it reaches a channel which is the escalation receiver."""
    channel = _channel(random)
    plan = _plan(
        random, channel, Receiver("ops", "ops", (PAGER,)), Receiver("lead", "ops", (channel,), min_age_s=30)
    )
    _add_mixed_storm(plan, random, _period(channel))
    return plan


def crowd(random: Random) -> Plan:
    """A storm has more names than a notice has room for, so that notices are packed and cut."""
    server = Server("chat", random.choice(("discord", "wechat", "wecom")), is_strict=True)
    channel = Outlet(server, send_resolved=random.random() < 0.5)
    plan = _plan(random, channel, Receiver("ops", "ops", (channel,)))
    for groups, lasts_s in ((25, inf), (random.choice((40, 90)), 40)):
        rules = [f"KubeDeploymentReplicasMismatch{len(plan.sources) + number}" for number in range(groups)]
        severities = random.choices(SEVERITIES[1:], k=groups)
        add_burst(plan, random, severities, Span(BEGIN_S, BEGIN_S + lasts_s), rules=rules)
    return plan


ALL: Final = (namesakes, brim, customers, escalated, crowd)
