"""All that the checker knows of a run. Nothing in it was read from a node."""

from dataclasses import dataclass, field
from math import inf
from typing import Literal, NamedTuple

from tests.blackbox.plan import (
    Acknowledgement,
    Alert,
    Downtime,
    Edit,
    Outage,
    Outlet,
    Partition,
    Setup,
    Silence,
    Undo,
)

Outcome = Literal["accepted", "too often", "invalid", "down", "unanswered"]


@dataclass(frozen=True)
class Post:
    """A report of an alert that these nodes have taken. It is a resolution if its end is not ahead."""

    at_s: float
    alert: Alert
    starts_s: float
    ends_s: float
    nodes: tuple[int, ...]
    is_of_script: bool = False
    is_timeout: bool = False
    """Whether the report has no end, so that ``resolve_timeout`` gives it one."""

    @property
    def is_firing(self) -> bool:
        return self.ends_s > self.at_s


@dataclass
class Request:
    """An attempt to notify, as a service saw it: it came at ``at_s``, and was answered or given up at ``ended_s``."""

    at_s: float
    node: int
    outlet: Outlet
    firing: tuple[Alert, ...]
    resolved: tuple[Alert, ...]
    outcome: Outcome = "unanswered"
    ended_s: float = inf
    is_escalation: bool | None = None
    """This is known only of a webhook."""
    got_bad_gateway: bool = False
    incident: str = ""
    """The service merges the messages that have this key. A chat has none."""
    receiver: str = ""
    """This is known of a webhook, and of a message whose text has ``for.{{ .Receiver }}.``."""

    @property
    def is_in_doubt(self) -> bool:
        """Whether the sender cannot know what the service has done with the message."""
        return self.outcome == "unanswered" or self.got_bad_gateway

    @property
    def group(self) -> str:
        return (self.firing or self.resolved)[0].group


class Counts(NamedTuple):
    """What a notice says of one name and severity."""

    firing: int = 0
    resolved: int = 0


@dataclass
class Notice(Request):
    """A request that names the alerts of a storm. It has none as firing or resolved."""

    counts: dict[tuple[str, str], Counts] = field(default_factory=dict)
    """The keys are an ``alertname`` and a severity, which is empty in a line that shows none."""
    replaced: int = 0
    """The notice says that so many of the resolved alerts get no messages of their own."""
    is_cut: bool = False
    """Whether some lines had no room. The line with the number of replaced alerts is the first to go."""
    words: frozenset[str] = frozenset()
    """These are all words of the request, including those of its link."""

    @property
    def group(self) -> str:
        return ""

    def counts_for(self, alert: Alert) -> Counts | None:
        """Return the counts that have to include an alert, or None if the notice does not list its name."""
        return self.counts.get((alert.alertname, alert.severity)) or self.counts.get((alert.alertname, ""))


@dataclass
class Record:
    """The lists are in the order of time."""

    setup: Setup
    end_s: float
    outages: list[Outage] = field(default_factory=list)
    posts: list[Post] = field(default_factory=list)
    silences: list[Silence] = field(default_factory=list)
    answers: list[Acknowledgement | Undo] = field(default_factory=list)
    """These are the answers of people to pages."""
    partitions: list[Partition] = field(default_factory=list)
    reloads_s: list[float] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)
    """Each has the time at which its node read the files."""
    downtimes: list[Downtime] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    notices: list[Notice] = field(default_factory=list)
    defects: list[str] = field(default_factory=list)
    """These are the failed starts and unexpected exceptions, which an operator would see in the log."""
