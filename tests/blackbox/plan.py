"""What a scenario draws: the configuration, the alerts, and what people and services are going to do."""

from dataclasses import dataclass, field
from math import inf
from typing import Final, Literal

from tests.blackbox.spans import Span

Trouble = Literal["refuses", "fails", "maintenance", "hangs"]
"""A service refuses connections, answers 502, answers 503 with ``Retry-After``, or never answers."""
Detail = Literal["name", "severity", "address", "receiver"]
"""A message can show the ``alertname`` and ``severity`` of its alerts, the node's address and the receiver's name."""
LABELS: Final = {
    "instance": "instance",
    "disk": "disk",
    "group": "alertname",
    "rule": "alertname",
    "part": "part",
    "severity": "severity",
    "team": "team",
}
"""These are the labels that carry the attributes of an alert."""


@dataclass(frozen=True)
class Server:
    """A mock of one kind of service. Unless it ``is_strict``, it accepts everything."""

    host: str
    kind: str
    is_strict: bool = False
    answer_s: float = 0.05


@dataclass(frozen=True)
class Outlet:
    """An integration of a receiver. Each is a destination of its own."""

    server: Server
    send_resolved: bool = True
    channel: str = ""
    """At PagerDuty this is the routing key."""
    withheld: tuple[Detail, ...] = ()
    """The templates of the integration show all details but these."""

    def __str__(self) -> str:
        return f"{self.server.host}{self.channel} ({self.server.kind})"


@dataclass(frozen=True)
class Receiver:
    """A receiver that gets the alerts of ``team``. One without a team is only a fallback."""

    name: str
    team: str
    outlets: tuple[Outlet, ...]
    fallback: Receiver | None = None
    fallback_after_s: int = 60
    min_age_s: int = 0
    pace: tuple[int, int] | Literal["off"] | None = None
    """A pair is a number of messages and the seconds in which they may be sent."""
    timeout_s: int = 0
    wording: str = ""
    password: str = ""
    """This and the two before it are set for each integration that has such a key. They change no destination."""


@dataclass(frozen=True)
class Route:
    """A route for the alerts of a team. An alert takes the first route that it matches."""

    receiver: str
    team: str
    group_by: tuple[str, ...] = ("alertname",)
    severity: str = ""
    excluded: str = ""
    """The route leaves out the alerts with this ``instance``."""

    @property
    def matchers(self) -> tuple[str, ...]:
        values = {"team=": self.team, "severity=": self.severity, "instance!=": self.excluded}
        return tuple(start + value for start, value in values.items() if value)

    def matches(self, alert: Alert) -> bool:
        return (
            self.team == alert.team
            and self.severity in ("", alert.severity)
            and self.excluded != alert.instance
        )


@dataclass(frozen=True)
class Setup:
    """The flags and the configuration files. Alerts are grouped by their ``alertname`` and ``part``."""

    nodes: int
    routed: tuple[Receiver, ...]
    group_wait_s: int = 10
    group_interval_s: int = 60
    repeat_interval_s: int = 14_400
    peer_timeout_s: int = 15
    settle_timeout_s: int = 60
    alerts_of_a_name_max: int = 0
    probe_interval_s: int = 1
    has_go_member: bool = False
    day: Span | None = None
    """Each receiver then has two routes: one for this span of whole minutes, and one for all other times."""
    quiet_time: Span | None = None
    """A time interval mutes all routes for these whole minutes."""
    routes: tuple[Route, ...] = ()
    """A setup that gets edited has these in the place of a route for each receiver."""
    resolve_timeout_s: int = 300
    shares_alerts: bool = True

    @property
    def turn_s(self) -> float:
        """The last node has had its turn this long after a flush."""
        return 1.1 * (self.nodes - 1) * self.peer_timeout_s

    @property
    def receivers(self) -> list[Receiver]:
        return [*self.routed, *{receiver.fallback: None for receiver in self.routed if receiver.fallback}]


@dataclass(frozen=True)
class Alert:
    """An alert. ``name`` is its label ``instance`` followed by its label ``disk``.

    Its ``alertname`` is its ``group``, unless it has a ``rule``. Several groups can share that, and differ in ``part``.
    """

    name: str
    group: str
    severity: str
    team: str = "ops"
    disk: str = ""
    rule: str = ""

    @property
    def alertname(self) -> str:
        return self.rule or self.group

    @property
    def part(self) -> str:
        return self.group if self.rule else ""

    @property
    def instance(self) -> str:
        return self.name.removesuffix(self.disk)

    @property
    def labels(self) -> dict[str, str]:
        return {label: value for attribute, label in LABELS.items() if (value := getattr(self, attribute))}


@dataclass(frozen=True)
class Source:
    """An alert with the times in which it fires, and its sender.

    A *prometheus* posts it to all nodes, at each change and every minute. So does a *balancer*, but to one node each
    time. A *script* posts each change once, to the first node that takes it, beginning with ``node``. A *cron*
    job does so too, but gives no end and posts no resolution.
    """

    alert: Alert
    fires: tuple[Span, ...]
    sender: Literal["prometheus", "balancer", "script", "cron"] = "prometheus"
    node: int = 0
    backdated_s: float = 0.0
    """When it first fires, its ``startsAt`` is so old already."""


@dataclass(frozen=True)
class Choice:
    """A person chooses all alerts whose ``instance``, ``disk``, ``group``, ``rule`` or ``severity`` has a value."""

    attribute: str
    value: str

    def matches(self, alert: Alert) -> bool:
        return getattr(alert, self.attribute) == self.value


@dataclass(frozen=True)
class Silence(Choice):
    span: Span
    node: int = 0
    planned_s: float | None = None
    """A window of maintenance is planned at this time. Any other silence is made when it begins."""


@dataclass(frozen=True)
class Maintenance(Choice):
    """A daily recurring silence, whose first window is ``span``. That begins and ends on whole minutes."""

    span: Span
    node: int
    planned_s: float
    called_off_s: float = inf


@dataclass(frozen=True)
class Acknowledgement(Choice):
    """A person acknowledges at ``at_s``. With a ``team``, the request names the receiver of that name too."""

    at_s: float
    at_most_s: int = 14_400
    node: int = 0
    team: str = ""

    def matches(self, alert: Alert) -> bool:
        return super().matches(alert) and self.team in ("", alert.team)


@dataclass(frozen=True)
class Undo(Choice):
    at_s: float
    node: int = 0


@dataclass(frozen=True)
class Partition:
    """A node does not reach its peers. Senders, people and services still reach it."""

    node: int
    span: Span


@dataclass(frozen=True)
class Downtime:
    """A node is stopped or killed. In a plan the span ends with its next start, and in a record when it serves."""

    node: int
    span: Span
    is_killed: bool = False
    is_replaced: bool = False
    """It comes back with an empty disk."""
    loses_alerts: bool = False
    """It comes back with only the files that Alertmanager writes."""


@dataclass(frozen=True)
class Outage:
    server: Server
    span: Span
    trouble: Trouble
    retry_after_s: int = 0


@dataclass(frozen=True)
class Edit:
    """A node gets the files of another setup. Unless it ``is_reloaded``, it reads them at its next start."""

    at_s: float
    node: int
    setup: Setup
    is_reloaded: bool = True
    what: str = ""


@dataclass
class Plan:
    setup: Setup
    end_s: float
    sources: list[Source] = field(default_factory=list)
    silences: list[Silence] = field(default_factory=list)
    reloads_s: list[float] = field(default_factory=list)
    downtimes: list[Downtime] = field(default_factory=list)
    outages: list[Outage] = field(default_factory=list)
    answers: list[Acknowledgement | Undo] = field(default_factory=list)
    maintenances: list[Maintenance] = field(default_factory=list)
    partitions: list[Partition] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)
