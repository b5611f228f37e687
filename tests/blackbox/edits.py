"""A scenario in which people edit the configuration while alerts fire."""

from collections.abc import Callable
from copy import replace
from math import inf
from random import Random
from typing import Final

from tests.blackbox.draws import BEGIN_S
from tests.blackbox.plan import (
    Alert,
    Downtime,
    Edit,
    Outlet,
    Plan,
    Receiver,
    Route,
    Server,
    Setup,
    Silence,
    Source,
)
from tests.blackbox.readers import RENAMED
from tests.blackbox.spans import Span

_KINDS: Final = ("email", "incidentio", "opsgenie", "pagerduty", "slack", "victorops", "webhook", "webhook")
_GROUP_BY: Final = (("alertname",), ("alertname", "severity"), ("team",), ("instance",))
_NAMING: Final = " for.{{ .Receiver }}."
_QUIET_S: Final = 450
"""After the last alert has ended, every resolution is due within this time."""


def edits(random: Random) -> Plan:
    """Routes and receivers are edited during an outage, by reload or restart, beside silences and kills."""
    receivers = tuple(
        Receiver(team, team, _outlets(random, team), wording=_NAMING, password="first")
        for team in ("ops", "db")
    )
    setup = Setup(
        random.choice((1, 3)),
        receivers,
        group_wait_s=random.choice((1, 10, 30)),
        repeat_interval_s=random.choice((300, 14_400)),
        routes=tuple(Route(team, team, random.choice(_GROUP_BY[:3])) for team in ("ops", "db")),
    )
    plan, at_s, rolls = Plan(setup, end_s=inf), random.uniform(250, 320), []
    for number in range(random.randint(1, 3)):
        changes = random.sample(_CHANGES, random.choice((1, 1, 2)))
        if {_rename, _tune} <= set(changes):
            # Another name together with another text or password is another receiver.
            changes.pop()
        for change in changes:
            setup = change(setup, random, f"{change.__name__.replace('_', '')}{number}")
        rolls.append(_add_roll(plan, random, setup, " ".join(one.__doc__ for one in changes), at_s))
        at_s = rolls[-1].end_s + random.uniform(100, 250)
        if random.random() < 0.3:
            span = Span(at_s - random.uniform(10, 90), at_s)
            plan.downtimes.append(Downtime(random.randrange(setup.nodes), span, is_killed=True))
            at_s += random.uniform(70, 150)
    # By then the log has forgotten an entry that nobody renews, if repeat_interval is short.
    late_s = rolls[-1].end_s + random.uniform(650, 750)
    plan.end_s = late_s + _QUIET_S
    _add_alerts(plan, random, rolls, late_s)
    for _ in range(random.randint(0, 2)):
        attribute, begin_s = random.choice(("instance", "group")), random.uniform(BEGIN_S, at_s)
        span = Span(begin_s, begin_s + random.choice((60, 200, 7 * 86_400)))
        value = getattr(random.choice(plan.sources).alert, attribute)
        plan.silences.append(Silence(attribute, value, span, random.randrange(setup.nodes)))
    return plan


def _add_roll(plan: Plan, random: Random, setup: Setup, what: str, at_s: float) -> Span:
    """Give one node after the other the new files. Return the time from the first to the last."""
    is_reloaded, begin_s, end_s = random.random() < 0.6, at_s, at_s
    step_s = random.choice((0.5, 20, 150)) if is_reloaded else random.choice((80, 150))
    for node in random.sample(range(setup.nodes), setup.nodes):
        plan.edits.append(Edit(at_s, node, setup, is_reloaded, what))
        end_s = at_s if is_reloaded else at_s + random.choice((1, 5, 15))
        if not is_reloaded:
            plan.downtimes.append(Downtime(node, Span(at_s, end_s)))
        at_s += step_s
    return Span(begin_s, end_s)


def _add_alerts(plan: Plan, random: Random, rolls: list[Span], late_s: float) -> None:
    """Add alerts that end just before an edit, during it, soon after, long after, or never. Some begin near one."""
    for group, team in (("g0", "ops"), ("g1", "ops"), ("g2", "ops"), ("g3", "db")):
        for number in range(random.randint(1, 3)):
            roll = random.choice(rolls)
            begin_s = random.uniform(BEGIN_S, 150)
            if number and random.random() < 0.4:
                begin_s = random.uniform(roll.begin_s - 40, roll.end_s + 200)
            ends_s = (
                roll.begin_s - random.uniform(1, 40),
                random.uniform(roll.begin_s, roll.end_s + 5),
                roll.end_s + random.uniform(5, 200),
                late_s - random.uniform(0, 40),
            )
            end_s = (
                inf if random.random() < 0.05 else random.choice([one for one in ends_s if one > begin_s + 5])
            )
            alert = Alert(f"{group}n{number}", group, random.choice(("critical", "warning")), team)
            sender = random.choice(("prometheus", "prometheus", "prometheus", "script"))
            fires = Span(round(begin_s, 3), round(end_s, 3))
            plan.sources.append(Source(alert, (fires,), sender, random.randrange(plan.setup.nodes)))


def _outlets(random: Random, team: str) -> tuple[Outlet, ...]:
    """Return the integrations of a receiver. Two are of one kind, as the log counts positions within a kind."""
    twice, other = random.choices(_KINDS, k=2)
    return tuple(
        _outlet(random, f"{team}{number}", kind) for number, kind in enumerate((twice, twice, other))
    )


def _outlet(random: Random, name: str, kind: str = "") -> Outlet:
    """Return a new destination. Those of Slack and PagerDuty share a server, and differ in their channel or key."""
    kind = kind or random.choice(_KINDS)
    send_resolved = random.random() < (0.5 if kind in ("email", "slack") else 0.9)
    if kind in ("pagerduty", "slack"):
        return Outlet(Server(kind, kind), send_resolved, name)
    return Outlet(Server(name, kind), send_resolved)


def _receiver(setup: Setup) -> Receiver:
    """Return the receiver of the team that has most alerts. All edits are about that team."""
    return next(one for one in setup.routed if one.name == _route(setup).receiver)


def _route(setup: Setup) -> Route:
    return setup.routes[-2]


def _with_receiver(setup: Setup, **changes: object) -> Setup:
    old = _receiver(setup)
    new = replace(old, **changes)
    return replace(
        setup,
        routed=tuple(new if one is old else one for one in setup.routed),
        routes=tuple(
            replace(one, receiver=new.name) if one.receiver == old.name else one for one in setup.routes
        ),
    )


def _with_route(setup: Setup, **changes: object) -> Setup:
    return replace(setup, routes=(*setup.routes[:-2], replace(_route(setup), **changes), setup.routes[-1]))


def _insert(setup: Setup, random: Random, name: str) -> Setup:
    """An integration is inserted above."""
    outlets = _receiver(setup).outlets
    return _with_receiver(
        setup, outlets=(_outlet(random, name, random.choice(outlets).server.kind), *outlets)
    )


def _reorder(setup: Setup, _random: Random, _name: str) -> Setup:
    """The integrations are reversed."""
    return _with_receiver(setup, outlets=_receiver(setup).outlets[::-1])


def _remove(setup: Setup, _random: Random, _name: str) -> Setup:
    """The first integration is removed."""
    outlets = _receiver(setup).outlets
    return _with_receiver(setup, outlets=outlets[1:] or outlets)


def _move(setup: Setup, random: Random, name: str) -> Setup:
    """An integration gets another address."""
    outlets = _receiver(setup).outlets
    old = random.choice(outlets)
    new = _outlet(random, name, old.server.kind)
    return _with_receiver(setup, outlets=tuple(new if one is old else one for one in outlets))


def _rename(setup: Setup, _random: Random, name: str) -> Setup:
    """The receiver is renamed."""
    return _with_receiver(setup, name=_receiver(setup).name + RENAMED + name)


def _hand_over(setup: Setup, random: Random, name: str) -> Setup:
    """The route gets another receiver, which shares a destination."""
    old = _receiver(setup)
    receiver = replace(old, name=name, outlets=(_outlet(random, name), random.choice(old.outlets)))
    return _with_route(replace(setup, routed=(*setup.routed, receiver)), receiver=name)


def _tune(setup: Setup, random: Random, name: str) -> Setup:
    """Timeouts, templates and passwords change."""
    return _with_receiver(setup, timeout_s=random.randint(5, 20), wording=f"{_NAMING} {name}", password=name)


def _rematch(setup: Setup, random: Random, name: str) -> Setup:
    """The matchers change."""
    return _with_route(setup, excluded=random.choice((name, "g0n0")))


def _regroup(setup: Setup, random: Random, _name: str) -> Setup:
    """The route groups by other labels."""
    return _with_route(
        setup, group_by=random.choice([one for one in _GROUP_BY if one != _route(setup).group_by])
    )


def _divert(setup: Setup, random: Random, _name: str) -> Setup:
    """A new route takes the alerts of one severity."""
    severity = "warning" if setup.routes[0].severity == "critical" else "critical"
    route = Route(random.choice(setup.routed).name, "ops", _route(setup).group_by, severity)
    return replace(setup, routes=(route, *setup.routes))


_CHANGES: Final[tuple[Callable[[Setup, Random, str], Setup], ...]] = (
    _insert,
    _reorder,
    _remove,
    _move,
    _rename,
    _hand_over,
    _tune,
    _rematch,
    _regroup,
    _divert,
)
ALL: Final = (edits,)
