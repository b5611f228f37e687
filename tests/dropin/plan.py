"""Draws from a seed what senders, people, services, machines and links do.

All groups of a team flush at the same known times, because its alerts begin ``GROUP_WAIT_S`` before one of them. Other
changes keep three seconds away from these times, so that no race decides what a flush sees.

The plans in ``SHORT_PLANS`` are written by hand, and have a name instead of a seed.

The judge excuses only the wait of a ``held`` alert, so plans stay clear of what may be later than in Alertmanager:

* No destination gets as many messages as its service's documented limit.
* No other alert that can be inhibited is older than a node, so no cold start holds it.
* No alert joins a group whose timer has survived a restart.
* A team has one inhibitor, so Alertmanager forgets none. No mute begins while a notification is retried.
"""

from dataclasses import dataclass, field
from math import inf
from random import Random
from typing import NamedTuple

GROUP_WAIT_S, GROUP_INTERVAL_S, PEER_TIMEOUT_S = 3, 12, 2
REPEAT_S = 3
"""A sender repeats its alerts so often, each time with an end four repeats ahead, as Prometheus does."""
FLUSHES_S = (3, 15, 27, 39, 51)
UPSET_S, START_S, MEND_S, END_S = 23, 35, 59, 72
SETTINGS = (
    (1, "calm"),
    (1, "reboot"),
    (3, "cut"),
    (3, "calm"),
    (1, "restart"),
    (3, "restart"),
    (3, "tcp only"),
    (1, "sender restart"),
    (3, "reboot"),
    (3, "sender restart"),
)
"""The number of nodes and what upsets them, by the last digit of the seed. A reboot restarts a node and the sender."""
KINDS = ("webhook", "slack", "pagerduty", "discord")


class Span(NamedTuple):
    from_s: float
    until_s: float

    def has(self, at_s: float) -> bool:
        return self.from_s <= at_s < self.until_s

    def overlap_s(self, other: Span) -> float:
        return max(min(self.until_s, other.until_s) - max(self.from_s, other.from_s), 0)


NEVER = Span(inf, inf)


class Firing(NamedTuple):
    """A time in which an alert is true. Its name is ``team.group.alert``."""

    name: str
    span: Span
    role: str = "plain"
    """An ``inhibitor`` mutes each ``target`` of its team, and so does the team's silence.

    A ``held`` alert is a target whose news a cold start may hold. The ``busy`` ones come so often that races decide
    which flush has them, so only the number of their messages is judged.
    """
    unreported: Span = NEVER
    """The time in which its sender is down, or counts ``for`` anew."""


class Trouble(NamedTuple):
    """A service answers ``500``, ``503`` or ``429``, or it does a ``stall`` or ``drop``: to all or to one group."""

    how: str
    span: Span
    group: str = ""


@dataclass
class Team:
    """A receiver with a destination and a sender of its own."""

    name: str
    kind: str
    send_resolved: bool
    severity: str
    posts_to: tuple[int, ...]
    posts_once: bool
    firings: list[Firing] = field(default_factory=list)
    trouble: Trouble = field(default=Trouble("", NEVER))
    silence: Span = NEVER

    def fires(
        self, name: str, from_s: float, until_s: float, role: str = "plain", unreported: Span = NEVER
    ) -> None:
        self.firings.append(Firing(f"{self.name}.{name}", Span(from_s, until_s), role, unreported))

    def __str__(self) -> str:
        return (
            f"{self.kind} {'with' if self.send_resolved else 'without'} send_resolved, {self.severity}, "
            f"posted {'once' if self.posts_once else 'again and again'} to nodes {list(self.posts_to)}"
        )


@dataclass
class Plan:
    seed: int | str
    nodes: int
    upset: str
    """Before a ``swap`` both sides run the reference. In a ``rollout`` each node loses its data."""
    downtimes: dict[int, Span]
    """By the nodes that are stopped."""
    is_killed: bool = False
    teams: list[Team] = field(default_factory=list)
    end_s: float = END_S
    counted: Span = NEVER
    """A time, shorter than an interval, in which the messages of busy alerts are counted."""

    def open_protocols(self, at_s: float) -> tuple[str, ...]:
        if self.upset == "cut" and UPSET_S <= at_s < MEND_S:
            return ()
        return ("TCP",) if self.upset == "tcp only" else ("TCP", "UDP")

    def __str__(self) -> str:
        return f"plan {self.seed} ({('one node', 'two nodes', 'three nodes')[self.nodes - 1]}, {self.upset})"


def _lone_team(name: str, kind: str = "webhook", nodes: int = 1) -> Team:
    return Team(
        name, kind, send_resolved=True, severity="warning", posts_to=tuple(range(nodes)), posts_once=False
    )


def _swap() -> Plan:
    """One alert of a group ends, while the cold start holds another that nobody has been told of."""
    team = _lone_team("swap", "pagerduty")
    team.fires("a.ending", 0, 9, "held")
    team.fires("a.waiting", 4.5, inf, "held")
    return Plan("swap", 1, "swap", {0: Span(5, 5.5)}, teams=[team], end_s=21)


def _quick_reboot() -> Plan:
    """An inhibitor ends during a reboot that is shorter than its last report lives, and then a target begins."""
    team = _lone_team("forgotten")
    team.fires("cause.0", 0, 7, "inhibitor", Span(6.5, inf))
    team.fires("a.0", 8, inf, "target")
    return Plan("quick-reboot", 1, "reboot", {0: Span(6.5, 7)}, teams=[team], end_s=14)


def _rollout() -> Plan:
    """Three nodes without volumes are replaced, and then alerts join the groups that have fired all the time."""
    busy, calm = _lone_team("busy", nodes=3), _lone_team("calm", nodes=3)
    for team in (busy, calm):
        team.fires("a.steady", 0, inf)
    # The first node comes last, and gets its first post at 12 s. So it flushes at 24 s, with no peer wait.
    downtimes = {2: Span(4, 4.5), 1: Span(7, 7.5), 0: Span(10, 10.5)}
    calm.fires("a.joining", 21, inf)
    for tick in range(25, 55):
        busy.fires(f"a.{tick}", tick / 2, inf, "busy")
    return Plan("rollout", 3, "rollout", downtimes, teams=[busy, calm], end_s=28, counted=Span(16.5, 27.5))


def _dead_peer() -> Plan:
    """One of two nodes dies for good. The sender goes on reporting an alert, lets it run out, and reports it anew."""
    team = _lone_team("survivor", "pagerduty")
    team.fires("a.again", 0, 24, unreported=Span(13, inf))
    team.fires("a.again", 30, inf)
    return Plan("dead-peer", 2, "death", {1: Span(0.5, inf)}, is_killed=True, teams=[team], end_s=36)


SHORT_PLANS = {"swap": _swap, "quick-reboot": _quick_reboot, "rollout": _rollout, "dead-peer": _dead_peer}


def draw(seed: int | str) -> Plan:
    if isinstance(seed, str):
        return SHORT_PLANS[seed]()
    chance = Random(seed)
    nodes, upset = SETTINGS[seed % len(SETTINGS)]
    victim = chance.randrange(nodes)
    downtimes = {victim: Span(UPSET_S, START_S)} if upset in ("restart", "reboot") else {}
    plan = Plan(seed, nodes, upset, downtimes, is_killed=chance.random() < 0.4)
    stories = _Stories(plan, chance)
    # Chance decides when a member is found dead, and with it the peer waits. So nothing is due soon after an upset.
    is_divided = upset in ("restart", "reboot", "cut")
    for flushes_s in (FLUSHES_S[:2], FLUSHES_S[3:]) if is_divided else (FLUSHES_S, FLUSHES_S):
        for story in (*[stories.outage] * 5, *[stories.mute] * 3, stories.gateway, stories.flapping):
            delay_s = chance.choice((0, 0.5, 1))
            story([at_s + delay_s for at_s in flushes_s])
    stories.storm()
    for _ in range(6):
        stories.lasting()
    if upset == "reboot":
        stories.forgotten_inhibitor()
    if nodes > 1 and is_divided:
        stories.failover()
    return plan


@dataclass
class _Stories:
    """Each public method adds a team to the plan."""

    plan: Plan
    chance: Random

    def _team(self, story: str) -> Team:
        choice, nodes = self.chance.choice, tuple(range(self.plan.nodes))
        team = Team(
            f"{story}{len(self.plan.teams)}",
            choice(KINDS),
            send_resolved=choice((True, True, False)),
            severity=choice(("critical", "warning")),
            posts_to=choice((nodes, (choice(nodes),))),
            posts_once=choice((True, False, False)),
        )
        self.plan.teams.append(team)
        return team

    def _around(self, flushes_s: list[float]) -> Span:
        """A time that has some of these flushes."""
        first_s, last_s = sorted(self.chance.choices(flushes_s, k=2))
        return Span(first_s - GROUP_WAIT_S, last_s + self.chance.choice((3, 5, 6)))

    def _more_alerts(self, team: Team, flushes_s: list[float], role: str = "plain") -> None:
        for _ in range(self.chance.randint(1, 3)):
            team.fires(f"{self.chance.choice('ab')}.{len(team.firings)}", *self._around(flushes_s), role)

    def _trouble(self, first_s: float, last_s: float) -> Trouble:
        """It ends between the turns of nodes, and so soon that any back-off leaves an attempt before the next flush."""
        how = self.chance.choice(("500", "503", "429", "stall", "drop"))
        return Trouble(how, Span(first_s - 3, last_s + self.chance.choice((3, 5, 5))))

    def outage(self, flushes_s: list[float]) -> None:
        """A short alert begins and ends while its service is in trouble."""
        team = self._team("outage")
        first_s = last_s = self.chance.choice(flushes_s[:-1])
        # In a cluster, retries that outlast the interval would move the flushes of the later nodes.
        if self.plan.nodes == 1 and first_s != flushes_s[-2]:
            last_s += self.chance.choice((0, GROUP_INTERVAL_S))
        team.trouble = self._trouble(first_s, last_s)
        team.fires("a.short", last_s - GROUP_WAIT_S, last_s + 3)
        self._more_alerts(team, flushes_s)

    def gateway(self, flushes_s: list[float]) -> None:
        """One address refuses a group and takes the others."""
        team = self._team("gateway")
        team.kind = "webhook"
        span = Span(flushes_s[0] - GROUP_WAIT_S, flushes_s[-1] + 3)
        team.trouble = Trouble(self.chance.choice(("429", "503")), Span(span.from_s, inf), "refused")
        team.fires("refused.0", *span)
        self._more_alerts(team, flushes_s[1:])

    def mute(self, flushes_s: list[float]) -> None:
        team = self._team("mute")
        if self.chance.random() < 0.5:
            team.silence = self._around(flushes_s)
        else:
            team.fires("cause.0", *self._around(flushes_s), "inhibitor")
        self._more_alerts(team, flushes_s, "target")
        self._more_alerts(team, flushes_s)

    def flapping(self, flushes_s: list[float]) -> None:
        team = self._team("flapping")
        for at_s in sorted(self.chance.sample(flushes_s, len(flushes_s) // 2 + 1)):
            team.fires("a.again", at_s - GROUP_WAIT_S, at_s + self.chance.choice((3, 6)))
        self._more_alerts(team, flushes_s)

    def storm(self) -> None:
        """Many groups meet the trouble of a service that has a low limit, which their messages do not reach."""
        team = self._team("storm")
        team.kind, team.send_resolved, team.severity = "msteamsv2", False, "critical"
        team.posts_to = team.posts_to[:1]
        # It has a time of its own, so that a node on a busy machine need not send everything at once.
        flush_s = FLUSHES_S[0] + GROUP_INTERVAL_S / 2
        team.trouble = self._trouble(flush_s, flush_s)
        for group in range(15):
            team.fires(f"{group}.0", flush_s - GROUP_WAIT_S, self.chance.choice((flush_s + 3, inf)))

    def lasting(self) -> None:
        """Alerts are notified before the upset, and are true beyond it."""
        team = self._team("lasting")
        unreported = NEVER
        if self.plan.upset in ("reboot", "sender restart") and not team.posts_once:
            # The last report runs out between two flushes.
            unreported = Span(UPSET_S, self.chance.choice((36, 60, 60)))
        team.fires("a.0", 0, inf, unreported=unreported)
        team.fires(f"{self.chance.choice('ab')}.1", 12, self.chance.choice((44, inf)), unreported=unreported)

    def forgotten_inhibitor(self) -> None:
        """An inhibitor ends while its node and its sender are down."""
        team = self._team("forgotten")
        team.posts_to, team.posts_once = tuple(self.plan.downtimes), False
        team.fires("cause.0", 0, UPSET_S + 1, "inhibitor", Span(UPSET_S, inf))
        team.fires("a.0", START_S + 1, inf, "target")

    def failover(self) -> None:
        """An alert begins while a member is missing."""
        team = self._team("failover")
        team.posts_to = tuple(range(self.plan.nodes))
        team.fires("a.0", START_S - GROUP_WAIT_S, inf)
