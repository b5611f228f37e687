"""What the members of a cluster report about themselves, and what is wrong with the cluster."""

from dataclasses import dataclass
from typing import Annotated, Final, Literal, NamedTuple

from msgspec import Meta, Struct

from amfast.model.duplication import Duplication
from amfast.model.labels import Labels
from amfast.model.stranded import Stranded
from amfast.model.timestamp import Time, format_ms
from amfast.model.wire import Natural

SHARING_IS_OFF: Final = "sharing is off on this node"
"""A member that shares no alerts gives this reason in :attr:`Report.not_sharing_with`."""
NO_SHARING_FLAG: Final = "--no-cluster.share-alerts"
CLOCKS_APART_MAX_S: Final = 119
"""The guarantees hold while the clocks of senders and nodes are within this time of each other."""
FLOOD_LASTS_MS: Final = 300_000
"""A sender repeats an alert within this time. So a flood is over when nothing of it was refused for this long."""
FLOOD_CHARS_MAX: Final = 120
"""The name or the label names of a flood are cut to this length."""
LISTED_MAX: Final = 50
"""A report lists at most this many failing integrations, and as many absent peers and warnings."""
LINE_CHARS_MAX: Final = 400
CONFIG_FILES: Final = "alertmanager.yml", "amfast.yml"

type _Listed[T] = Annotated[tuple[T, ...], Meta(max_length=LISTED_MAX)]
type _Lines = _Listed[Annotated[str, Meta(max_length=LINE_CHARS_MAX)]]


class Flood(Struct, frozen=True):
    """Alerts of which a node has refused some, because they would have filled its memory."""

    alertname: str
    """This is empty if the alerts have many names."""
    description: str
    """What the alerts have in common, such as ``alertname="SlowRequests"``."""
    remedy: str
    ago_ms: Natural
    """The last of them was refused so long ago."""

    @property
    def goes_on(self) -> bool:
        return self.ago_ms < FLOOD_LASTS_MS

    def may_include(self, labels: Labels) -> bool:
        """Whether an alert of which these labels are known may be one of the flood."""
        name = labels.get("alertname", "")[:FLOOD_CHARS_MAX]
        return not (name and self.alertname) or name == self.alertname

    @property
    def sentence(self) -> str:
        return (
            f"memory is short, so new alerts with {self.description} are refused, "
            f"and nobody is notified of those; {self.remedy}"
        )


class FailingIntegration(Struct, frozen=True):
    """An integration that is failing (``notify/health``)."""

    receiver: str
    integration: str
    """This is the kind and the index, such as ``webhook[0]``."""
    error: str
    for_ms: Natural
    """It has been failing for this long."""
    service: str
    """This is the same for integrations that reach the same service."""


class AbsentPeer(Struct, frozen=True, order=True):
    """A peer that is not a member now. Its name is empty if it has never joined."""

    name: str
    address: str
    for_ms: Natural
    """The peer has been absent for this long. A duration stays true when the clocks of two nodes differ."""
    has_left: bool
    is_missing: bool
    """This is false for a member that was taken out in order, and for an address that may be one of a member."""

    def since(self, now_ns: int) -> str:
        """Return the time since which the peer has been absent."""
        return format_ms(Time(max(now_ns - self.for_ms * 1_000_000, 0)))


class FailedReload(Struct, frozen=True):
    """The last reload of a node, as its history has it."""

    at_ns: Natural
    error: Annotated[str, Meta(max_length=LINE_CHARS_MAX)]


class Report(Struct, frozen=True):
    """The state of one node, as the node itself knows it."""

    version: str
    config_hash: Natural
    reload_failed: bool
    is_settled: bool
    peer_wait_ms: Natural
    members: tuple[str, ...]
    absent: _Listed[AbsentPeer]
    failing_integrations: _Listed[FailingIntegration]
    failing_files: tuple[str, ...]
    not_sharing_with: dict[str, str]
    """These are the members from which the node gets no alerts, each with the reason."""
    holes: _Lines
    """These are the safety nets of its configuration that are certain to catch nothing."""
    warnings: _Lines
    backlogs: _Lines
    """At these integrations, such as ``chat/slack[0]``, firing alerts have waited long for their turn."""
    queued: _Lines
    """At these they have waited a minute, which is only worth a warning."""
    differs_from: _Lines
    """The firing alerts of these members stay different from the node's, although it gets alerts from them."""
    flaws: _Lines
    """A sentence for each integration whose last notification from this node has worked only in part."""
    templates_digest: str
    missing_files: _Lines
    """A sentence for each file that an integration needs and that gives it nothing."""
    locked_out: _Lines
    """A sentence for each program whose alerts or reloads the access rules refuse."""
    token_checksums: _Lines
    """For each token its user, a blank, and a checksum that is too short to find the token by."""
    has_no_sharing_flag: bool
    """Whether it keeps its alerts to itself on purpose."""
    contents: tuple[str, str]
    """The digests of its two files of configuration, without comments. That of a missing file is empty."""
    contents_since_ns: tuple[Natural, Natural]
    """Since when this process has had each of them in force."""
    floods: _Listed[Flood]
    """The floods of the last day."""
    stranded: _Listed[Stranded]
    duplications: _Listed[Duplication]
    wrong_addresses: _Lines
    """A sentence for each member that runs, but not at the address that it advertises."""
    reached: _Lines
    """The names and addresses of its ``--cluster.peer`` that lead to a member."""


@dataclass(frozen=True, slots=True)
class MemberHealth:
    """A live member. Without a report, ``reason`` says why there is none."""

    name: str
    address: str
    position: int
    answer: Literal["answered", "cannotSay", "noAnswer"]
    report: Report | None = None
    reason: str = ""
    failed_reload: FailedReload | None = None
    """This is None also if the member has one, and keeps its records from this node."""


class Finding(NamedTuple):
    """Something that is wrong or not known, the members that it concerns, and a sentence about it."""

    kind: str
    members: tuple[str, ...]
    text: str


@dataclass(frozen=True, slots=True)
class HealthCheckResult:
    """The state of the whole cluster at ``now_ns``, as the node ``name`` has found it."""

    name: str
    now_ns: int
    members: tuple[MemberHealth, ...]
    absent: tuple[AbsentPeer, ...]
    problems: tuple[Finding, ...]
    unknown: tuple[Finding, ...]
    warnings: tuple[Finding, ...] = ()
    """The warnings about the configuration do not change the verdict."""

    @property
    def verdict(self) -> Literal["ok", "unknown", "failing"]:
        """Return ``ok`` only if every member has reported, and nothing is wrong."""
        if self.problems:
            return "failing"
        return "unknown" if self.unknown else "ok"
