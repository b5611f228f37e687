"""Situations in which amfast was once later than Alertmanager, or wrong. The seed draws only their details."""

from copy import replace
from random import Random
from typing import Final

from tests.blackbox.draws import BEGIN_S, PAGER, add_burst, setup
from tests.blackbox.plan import Outage, Outlet, Plan, Receiver, Server
from tests.blackbox.spans import Span

_WORKFLOW: Final = Server("chat", "msteamsv2", is_strict=True)
_SLACK: Final = Server("chat", "slack", is_strict=True)


def _only(server: Server) -> Receiver:
    return Receiver("ops", "ops", (Outlet(server),))


def blip(random: Random) -> Plan:
    """A Teams workflow refuses connections for 8 s while six critical groups fire."""
    plan = Plan(setup(random, _only(_WORKFLOW)), end_s=450)
    flush_s = BEGIN_S + plan.setup.group_wait_s
    plan.outages.append(Outage(_WORKFLOW, Span(flush_s - 0.5, flush_s + 7.5), "refuses"))
    add_burst(plan, random, ["critical"] * 6, Span(BEGIN_S))
    return plan


def behind(random: Random) -> Plan:
    """25 warnings go to a Teams workflow, and a critical alert 5 s later."""
    plan = Plan(setup(random, _only(_WORKFLOW)), end_s=450)
    add_burst(plan, random, ["warning"] * 25, Span(BEGIN_S))
    add_burst(plan, random, ["critical"], Span(BEGIN_S + 5))
    return plan


def channels(random: Random) -> Plan:
    """One webhook of Slack gets 40 groups for one channel, and then one for another."""
    receivers = [Receiver(team, team, (Outlet(_SLACK, channel=f"#{team}"),)) for team in ("web", "db")]
    plan = Plan(setup(random, *receivers), end_s=200)
    add_burst(plan, random, ["warning"] * 40, Span(BEGIN_S), team="web")
    add_burst(plan, random, ["warning"], Span(BEGIN_S + random.uniform(0.5, 5)), team="db")
    return plan


def stale(random: Random) -> Plan:
    """Slack is down for 40 s while 20 groups fire and resolve, and one stays."""
    receiver = Receiver("ops", "ops", (Outlet(_SLACK, send_resolved=random.random() < 0.5),))
    plan = Plan(replace(setup(random, receiver), group_wait_s=1), end_s=500)
    plan.outages.append(Outage(_SLACK, Span(BEGIN_S - 1, BEGIN_S + 39), random.choice(("refuses", "fails"))))
    add_burst(plan, random, ["warning"] * 20, Span(BEGIN_S, BEGIN_S + 20))
    add_burst(plan, random, ["warning"], Span(BEGIN_S + 25))
    return plan


def repeats(random: Random) -> Plan:
    """Critical groups repeat a little faster than the rate, while one resolves and a warning fires."""
    server = Server("chat", "telegram", is_strict=True)
    plan = Plan(replace(setup(random, _only(server), repeat_interval_s=30), group_interval_s=40), end_s=900)
    add_burst(plan, random, ["critical"] * 24, Span(BEGIN_S), spread_s=40)
    add_burst(plan, random, ["critical"], Span(BEGIN_S, random.uniform(250, 300)))
    add_burst(plan, random, ["warning"], Span(random.uniform(250, 300)))
    return plan


def relapse(random: Random) -> Plan:
    """A receiver has a pager and a channel. The channel's resolutions wait, and an alert fires again."""
    receiver = Receiver("ops", "ops", (PAGER, Outlet(_WORKFLOW)))
    plan = Plan(replace(setup(random, receiver), group_interval_s=120), end_s=800)
    add_burst(plan, random, ["critical"] * 25, Span(BEGIN_S, BEGIN_S + 40))
    again_s = BEGIN_S + plan.setup.group_wait_s + 120 + random.randint(5, 30)
    plan.sources[0] = replace(plan.sources[0], fires=(*plan.sources[0].fires, Span(again_s)))
    return plan


def slow(random: Random) -> Plan:
    """Three nodes send 36 groups to DingTalk, which answers in 2 s."""
    server = Server("chat", "dingtalk", is_strict=True, answer_s=2.0)
    plan = Plan(setup(random, _only(server), nodes=3), end_s=400)
    add_burst(
        plan,
        random,
        random.choices(random.choice((["critical"], ["critical", "warning"])), k=36),
        Span(BEGIN_S),
    )
    return plan


ALL: Final = (blip, behind, channels, stale, repeats, relapse, slow)
