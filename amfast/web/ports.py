"""What the web station asks of the others; ``daemon/app.py`` hands the implementations in."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple, Protocol, TypeAlias

from amfast._ext.alerts.alert_parser import PostedAlerts
from amfast.history.query import HistoryQuery
from amfast.matching.matcher import Matcher
from amfast.model.labels import Labels
from amfast.model.silence import Silence
from amfast.model.timestamp import Time


class AlertSink(Protocol):
    """Where the bodies of posted alerts go."""

    def try_post(self, body: bytes | memoryview, resolve_timeout_ns: int) -> PostedAlerts | None:
        """Store the valid alerts of a body. Raises BodyEmpty, BodyError and BodyInvalid, with nothing stored.

        Some of what follows from them may be left to :meth:`catch_up`. None, with nothing stored, says that the
        body needs :meth:`post_in_parts`.
        """
        ...

    @property
    def is_behind(self) -> bool:
        """Whether something that follows from what was posted is still to be done."""
        ...

    async def catch_up(self) -> None:
        """Do it. The event loop may go on meanwhile."""
        ...

    async def post_in_parts(self, body: bytes, resolve_timeout_ns: int) -> Sequence[PostedAlerts]:
        """The same, for a large body: the event loop may go on meanwhile."""
        ...


ReceiverFilter: TypeAlias = Callable[[Collection[str]], bool]
"""Whether any of the receivers named is wanted."""


@dataclass(frozen=True, slots=True)
class AlertFilter:
    """Which of the alerts not yet over to list; ``takes_receivers`` is None when receivers do not matter."""

    matchers: Sequence[Matcher] = ()
    active: bool = True
    silenced: bool = True
    inhibited: bool = True
    muted: bool = True
    takes_receivers: ReceiverFilter | None = None
    words: Sequence[str] = ()
    """All of them are to be found in what an alert says: the values of its labels and annotations."""
    group_id: str = ""
    """Of the one group to list; empty for all."""


class GroupPlace(NamedTuple):
    """Where a group stands in the summary: the worst first, then the newest."""

    quiet: int
    """1 if no alert of it is active."""
    mildness: int
    age_ns: int
    id: str

    def __str__(self) -> str:
        """As clients see it, who give it back as it is."""
        return f"{self.quiet}.{-self.mildness}.{-self.age_ns}.{self.id}"


@dataclass(frozen=True, slots=True)
class Page:
    """Which groups of the summary to show: so many, behind a place, each with so many of its alerts."""

    limit: int
    after: GroupPlace | None = None
    alerts: int = 0


@dataclass(frozen=True, slots=True)
class LabelsAsked:
    """Which labels to count: so many whose value has a part, of all names or of one."""

    part: str
    name: str
    limit: int


class AlertReader(Protocol):
    """Listings as JSON in portions that are worked out as they are asked for, each within milliseconds."""

    @property
    def is_loaded(self) -> bool:
        """Whether all alerts have their groups; they do not for a moment after a reload."""
        ...

    async def wait_loaded(self) -> None: ...

    def alerts(self, wanted: AlertFilter) -> Iterator[bytes]:
        """The list of alerts, by fingerprint."""
        ...

    def groups(self, wanted: AlertFilter) -> Iterator[bytes]:
        """The list of groups with their alerts."""
        ...

    async def tag(self, wanted: AlertFilter, *, in_groups: bool) -> str:
        """Another text when the list of alerts, or of groups, says something else."""
        ...

    def alerts_state(self) -> object:
        """Return a value that changes when alerts begin to fire, resolve, or are inhibited differently."""
        ...

    def note_announced(self, since_us: int) -> None:
        """Hear that clients are told of what has changed up to this monotonic time."""
        ...

    async def summary(
        self, wanted: AlertFilter, page: Page, query: str | None = None, *, is_live: bool = False
    ) -> bytes:
        """The groups in short, as JSON. An answer to the same ``query`` may be given again while it is true."""
        ...

    async def labels(self, wanted: AlertFilter, asked: LabelsAsked) -> bytes:
        """The labels of alerts, and how many have each, as JSON."""
        ...

    async def silenced(self, wanted: AlertFilter) -> bytes:
        """How many of these alerts each silence matches, as JSON."""
        ...

    async def count(self) -> None:
        """Be ready to be asked for metrics."""
        ...


class SilenceStore(Protocol):
    """The silences."""

    @property
    def version(self) -> int:
        """Grows with every change."""
        ...

    def steady_until_ns(self) -> int:
        """When the next one begins or ends by itself."""
        ...

    def list(self) -> Iterable[Silence]:
        """All of them, in the order they came."""
        ...

    def get(self, silence_id: str) -> Silence | None: ...

    def set(self, silence: Silence) -> str:
        """Create or update; returns the id it now has. Raises SilenceNotFound, SilenceRefused."""
        ...

    def expire(self, silence_id: str) -> bool:
        """End a silence now; False when the id is unknown."""
        ...

    def settled(self) -> Awaitable[None] | None:
        """Something to wait for until all changes so far are on disk; None if they are."""
        ...


@dataclass(frozen=True, slots=True)
class ClusterStatus:
    """``name`` is None without clustering; ``peers`` are (name, address), this node included."""

    name: str | None
    status: Literal["ready", "settling", "disabled"]
    peers: Sequence[tuple[str, str]]


@dataclass(frozen=True, slots=True)
class IntegrationStatus:
    """One integration of a receiver, and how sending through it goes. Times are nanoseconds since 1970."""

    name: str
    """``webhook``, ``email`` …"""
    index: int
    """Among those of the receiver with this name."""
    send_resolved: bool
    attempted_at_ns: int | None = None
    """When the last attempt began; None if there was none."""
    took_ns: int | None = None
    """None while there is no answer."""
    error: str = ""
    """Why the last attempt failed; empty if it did not."""
    next_at_ns: int | None = None
    """When it is tried again after a failure, if that is known."""


@dataclass(frozen=True, slots=True)
class RouteStatus:
    """A route, and whether it takes the alert that was asked about."""

    receiver: str
    matchers: tuple[Matcher, ...]
    group_by: tuple[str, ...]
    goes_on: bool
    mute_time_intervals: tuple[str, ...]
    active_time_intervals: tuple[str, ...]
    takes: bool
    children: tuple[RouteStatus, ...]


class StatusReader(Protocol):
    """What the status page and the receiver list show."""

    @property
    def uptime(self) -> Time:
        """When this process began to serve."""
        ...

    def config_text(self) -> str:
        """The configuration in force, marshalled again with its secrets hidden."""
        ...

    def cluster(self) -> ClusterStatus: ...

    def receivers(self) -> Sequence[tuple[str, Labels]]:
        """(name, labels) of every configured receiver in the order of the configuration."""
        ...

    def integrations(self, receiver: str) -> Iterable[IntegrationStatus]:
        """Those of a configured receiver, in their order."""
        ...

    def routes(self, labels: Labels) -> RouteStatus:
        """The root of the routes in force; without labels none of them takes an alert."""
        ...

    def resolve_timeout_ns(self) -> int:
        """How long an alert without an end lasts after it was last sent."""
        ...


Explain: TypeAlias = Callable[[Sequence[Matcher], int], Awaitable[tuple[int, Sequence[object]]]]
"""How many alerts the matchers fit, and what is to be said of so many of them, each a JSON object."""


class HistoryReader(Protocol):
    """What happened, and was kept."""

    async def answer(self, question: HistoryQuery, /) -> bytes:
        """A page of entries as JSON. Raises NoHistory and TooMuch."""
        ...


@dataclass(frozen=True, slots=True)
class Ports:
    """Everything behind the API. ``reload`` raises AmfastError; ``history`` is None when it is switched off."""

    alerts: AlertSink
    reader: AlertReader
    silences: SilenceStore
    status: StatusReader
    reload: Callable[[], Awaitable[None]]
    explain: Explain
    history: HistoryReader | None = None


@dataclass(frozen=True, slots=True)
class BuildInfo:
    """What the status API and ``build_info`` say about the program."""

    version: str
    revision: str = ""
    branch: str = ""
    build_user: str = ""
    build_date: str = ""
    runtime: str = ""
    """The runtime and its version, where the reference shows its Go version."""
    tags: str = "unknown"
    os: str = "linux"
    arch: str = "amd64"
