"""The interfaces that the web server needs of the other parts. ``daemon/app.py`` provides them."""

from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Final, Literal, NamedTuple, Protocol

from msgspec import Struct, field

from amfast._ext.alerts.alert_parser import PostedAlerts
from amfast._ext.codec.silence_records import SilenceRecord
from amfast._ext.listing.silence_list import SilenceList
from amfast.history.query import Counting, HistoryQuery
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher
from amfast.model.health_check import HealthCheckResult
from amfast.model.labels import Labels
from amfast.model.members import Unasked
from amfast.model.permission import Grants
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import Time
from amfast.oncall.acknowledgements import NewAcknowledgement, TakenBack
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.oncall.recurring_silences import Planned
from amfast.web.message import Part


class AlertSink(Protocol):
    """Takes the bodies of posted alerts."""

    def __len__(self) -> int:
        """The number of stored alerts."""
        ...

    def try_post(self, body: bytes | memoryview, resolve_timeout_ns: int) -> PostedAlerts | None:
        """Store the valid alerts of a body. Raises BodyEmpty, BodyError and BodyInvalid, with nothing stored.

        Routing them may be left to :meth:`catch_up`. Returns None, with nothing stored, if the body needs
        :meth:`post_in_parts`.
        """
        ...

    @property
    def is_behind(self) -> bool:
        """Whether posted alerts are still waiting to be routed."""
        ...

    async def catch_up(self) -> None:
        """Route the alerts that are waiting, with pauses."""
        ...

    async def saved(self) -> None:
        """Return when the alerts that no sender would repeat are on disk, or the disk has failed."""
        ...

    def note_invalid(self, address: str, reason: str) -> None:
        """Have the log and the health check say that alerts from an IP address were refused."""
        ...

    async def post_in_parts(
        self,
        body: bytes,
        resolve_timeout_ns: int,
        on_part: Callable[[PostedAlerts], None],
        read_on: Callable[[int], Awaitable[bytes]] | None,
    ) -> None:
        """Store and route the alerts of a large body, with pauses. ``read_on`` gives the rest of one that arrives."""
        ...


type ReceiverFilter = Callable[[Collection[str]], bool]
"""The filter returns whether any of the named receivers is selected."""


class AlertFilter(Struct, frozen=True):
    """Selects among the unresolved alerts. ``takes_receivers`` is None if receivers do not matter."""

    matchers: Sequence[Matcher] = ()
    active: bool = True
    silenced: bool = True
    inhibited: bool = True
    muted: bool = True
    takes_receivers: ReceiverFilter | None = None
    words: Sequence[str] = ()
    """Each word has to occur in a value of the alert's labels or annotations."""
    group_id: str = ""
    """If this is not empty, only the group with this id is listed."""
    acknowledged: bool | None = None
    """Whether alerts are selected that only acknowledgements silence. With None they go with the silenced ones."""
    without: frozenset[str] = frozenset()
    """Acknowledging leaves out the alerts that take a route with one of these ids. Lists do not have this filter."""


STATES: Final = ("active", "silenced", "inhibited", "muted", "acknowledged")
"""The summary counts each alert under one of these states, in this order."""


class GroupSortKey(NamedTuple):
    """The place of a row in the summary, as a cursor has it."""

    quiet: int
    """This is 1 if the group has no active or acknowledged alert. For a problem it is the number of its stage."""
    mildness: int
    age_ns: int
    id: str

    def order(self, last_stage: int) -> tuple[bool, int, int, int, str]:
        """Rows in ``last_stage`` have only muted alerts and go last. Others go by severity, trouble and then age."""
        return self.quiet >= last_stage, self.mildness, self.quiet, self.age_ns, self.id

    def __str__(self) -> str:
        """Return the opaque cursor that clients send back."""
        return f"{self.quiet}.{-self.mildness}.{-self.age_ns}.{self.id}"


class SummaryPage(Struct, frozen=True):
    """Selects ``limit`` groups of the summary after a cursor, each with its worst ``alerts``."""

    limit: int
    after: GroupSortKey | None = None
    alerts: int = 0
    states: frozenset[str] = frozenset()
    """If this is not empty, only groups with an alert in one of these states are listed."""
    as_problems: bool = False
    """Whether alerts that several receivers get are one row."""
    with_heartbeats: bool = True
    is_folded: bool = False
    """Whether many problems of one name and severity are one row."""
    by: str = ""
    """The label whose values with the worst alerts are asked for, if any."""


class LabelsAsked(Struct, frozen=True):
    """Selects up to ``limit`` labels whose value contains ``part``, of one name or of all."""

    part: str
    name: str
    limit: int


class AlertReader(Protocol):
    """Writes listings as JSON. Each portion is computed on demand, within milliseconds."""

    @property
    def is_loaded(self) -> bool:
        """Whether one whole configuration is in force; it is not for a moment during a reload."""
        ...

    @property
    def reloads(self) -> int:
        """This grows when a reload begins to replace something."""
        ...

    async def wait_loaded(self) -> None: ...

    def alerts(self, selection: AlertFilter, /) -> Iterator[Part]:
        """The list of alerts, by fingerprint."""
        ...

    def groups(self, selection: AlertFilter, /) -> Iterator[Part]:
        """The list of groups with their alerts."""
        ...

    async def tag(self, selection: AlertFilter, /, *, in_groups: bool) -> str:
        """Return a text that changes whenever the list of alerts, or of groups, changes."""
        ...

    def alerts_state(self) -> object:
        """Return a value that changes when alerts begin to fire, resolve, or are inhibited differently."""
        ...

    async def summary(
        self, selection: AlertFilter, page: SummaryPage, /, query: str | None = None, *, is_live: bool = False
    ) -> bytes:
        """Return the summary of groups as JSON. An answer to the same ``query`` may be reused while it is valid."""
        ...

    async def labels(self, selection: AlertFilter, label_query: LabelsAsked, /) -> bytes:
        """The labels of alerts, and how many have each, as JSON."""
        ...

    async def silenced(self, selection: AlertFilter, /) -> bytes:
        """How many of these alerts each silence matches, as JSON."""
        ...

    async def counts_by_silence(self, selection: AlertFilter, /) -> dict[str, int]:
        """The same by the id of the silence."""
        ...

    async def count(self) -> None:
        """Count the alerts for the next scrape of the metrics."""
        ...


class SilenceStore(Protocol):
    """Holds the silences."""

    @property
    def version(self) -> int:
        """This number grows with every change."""
        ...

    def steady_until_ns(self) -> int:
        """Return the time at which the next silence becomes active or expires."""
        ...

    def list(self) -> Iterator[Silence]:
        """Every silence until its retention is over."""
        ...

    def listing(self, states: Collection[str], matchers: Iterable[MatcherSpec]) -> SilenceList:
        """Begin a list of the silences that have one of the states and all of the matchers."""
        ...

    def shown_record(self, silence_id: str) -> SilenceRecord | None:
        """Return what :meth:`get` would decode."""
        ...

    def get(self, silence_id: str) -> Silence | None: ...

    def twins(self, silence: Silence) -> Iterable[Silence]:
        """Return the silences that have not ended, and have its matchers during all of its time."""
        ...

    def set(self, silence: Silence, user: str = "") -> str:
        """Create or update; returns the id it now has. Raises SilenceNotFound, SilenceRefused."""
        ...

    def expire(self, silence_id: str, user: str = "") -> bool:
        """End a silence now; False when the id is unknown."""
        ...

    @property
    def is_write_pending(self) -> bool:
        """Whether a change still waits for the disk."""
        ...

    async def wait_written(self) -> None:
        """Return when all changes so far are on disk."""
        ...

    @property
    def are_indexed(self) -> bool:
        """Whether the matchers of every stored silence are in the index. Until then a silence mutes nothing."""
        ...

    async def wait_indexed(self) -> None: ...


class Decisions(Protocol):
    """Acknowledges alerts, and knows the recurring silences. ``user`` is whom the history names.

    Only the alerts within the scopes of ``grants`` are taken. If there are only others, OutOfScopeError is raised.
    """

    async def acknowledge(
        self,
        selection: AlertFilter,
        author: str,
        comment: str,
        at_most_ns: int,
        user: str,
        /,
        *,
        also: Collection[str],
        is_confirmed: bool,
        grants: Grants,
    ) -> Sequence[NewAcknowledgement]:
        """Acknowledge the selected alerts that fire now. Raises SilenceRefused.

        Alerts that are ``silenced``, ``inhibited`` or ``muted`` are left out, unless ``also`` has that word.
        With ``recovered``, alerts in a gap are taken beside the same alert of another pod or host.
        """
        ...

    async def unacknowledge(
        self, selection: AlertFilter, user: str, grants: Grants, /
    ) -> Sequence[TakenBack]:
        """End the acknowledgements of the selected alerts, and return them. Raises SilenceRefused."""
        ...

    def on_posted(self, before: Silence | None, silence: Silence, /) -> None:
        """Take in that a client has stored a silence, which may be an acknowledgement. ``before`` is what it edits."""
        ...

    def is_acknowledgement(self, silence_id: str, /) -> bool:
        """Whether an id is that of a stored acknowledgement, which may have ended."""
        ...

    async def end_acknowledgement(self, silence_id: str, user: str, grants: Grants, /) -> None:
        """End an acknowledgement, and the silences in which it goes on after some alerts were taken out of it."""
        ...

    @property
    def recurring_edits(self) -> RecurringEdits:
        """This changes the recurring silences."""
        ...

    async def planned(self, count: int, /) -> Sequence[Planned]:
        """List each recurring silence that goes on, with the times of up to so many windows."""
        ...


class ClusterStatus(Struct, frozen=True):
    """The state of the cluster. ``name`` is None without one; ``peers`` are (name, address), with this node."""

    name: str | None
    status: Literal["ready", "settling", "disabled"]
    peers: Sequence[tuple[str, str]]
    sharing: Mapping[str, str] = field(default_factory=dict)
    """For each other member, why this node gets no alerts from it. The text is empty if it does."""


class IntegrationStatus(Struct, frozen=True):
    """One integration of a receiver, and the state of its deliveries. Times are nanoseconds since 1970."""

    name: str
    """The name is the kind of integration, such as ``webhook`` or ``email``."""
    index: int
    """The index counts the receiver's integrations of the same kind."""
    send_resolved: bool
    attempted_at_ns: int | None = None
    """The last attempt began at this time. It is None if there was no attempt."""
    took_ns: int | None = None
    """The last attempt took this long. It is None until the attempt has ended."""
    error: str = ""
    """The last attempt failed with this error. It is empty if the attempt succeeded."""
    next_at_ns: int | None = None
    """The next retry is due at this time, if that is known."""
    node: str | None = None
    """This node made the attempt. It is None if that is not known, or if clustering is off."""
    is_failing: bool = False
    """See :mod:`amfast.notify.health`."""
    is_from_log: bool = False
    """Whether only the notification log shows the attempt: a success, or the first failure of an outage."""
    failing_since_ns: int | None = None
    warning: str = ""
    """What did not work of the last attempt, although it succeeded."""
    is_throttled: bool = False
    """Whether the error has only made the message wait, because the service takes no more for now."""


class Retested(Struct, frozen=True):
    """An integration that was sent a test alert. The error is empty if it is failing no more."""

    name: str
    index: int
    error: str
    warning: str = ""


Retest = Callable[[str, Labels], Awaitable[list[Retested]]]
"""Tries the failing integrations of the receiver with a name, given further labels. Raises AmfastError."""


class RouteStatus(Struct, frozen=True):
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
    """Provides what the status page and the list of receivers show."""

    @property
    def uptime(self) -> Time:
        """When this process began to serve."""
        ...

    def config_hash(self) -> int:
        """This changes when a reload changes one of the two files of the configuration."""
        ...

    def config_text(self) -> str:
        """The configuration in force, marshalled again with its secrets hidden."""
        ...

    def extra_config_text(self) -> str:
        """The same for the file of ``--config.extra``; empty if that sets nothing."""
        ...

    async def secret_digests(self) -> dict[str, str]:
        """See :func:`amfast.config.secret_digests.digests`."""
        ...

    def cluster(self) -> ClusterStatus: ...

    def receivers(self) -> Sequence[tuple[str, Labels]]:
        """Return the name and labels of every receiver, in the order of the configuration. Nobody changes them."""
        ...

    def integrations(self) -> Mapping[str, Sequence[IntegrationStatus]]:
        """Return the integrations of each receiver, both in their order. What it has returned never changes."""
        ...

    def routes(self, labels: Labels, budget: Budget | None, /) -> RouteStatus:
        """The root of the routes in force; without labels none of them takes an alert."""
        ...

    def resolve_timeout_ns(self) -> int:
        """How long an alert without an end lasts after it was last sent."""
        ...


class Explain(Protocol):
    """Explains alerts with what this node knows."""

    async def __call__(
        self,
        matchers: Sequence[Matcher],
        limit: int,
        *,
        at_ns: int | None = None,
        firing_ns: int | None = None,
        with_history: bool = True,
    ) -> tuple[int, Sequence[Mapping[str, object]]]:
        """Return how many alerts match, and the JSON explanations of up to ``limit``.

        They are as of the later time ``at_ns``, or about the firing that had begun last at ``firing_ns``.
        """
        ...


class HistoryReader(Protocol):
    """Answers queries to the history."""

    async def answer(self, question: HistoryQuery, /) -> bytes:
        """A page of entries as JSON. Raises NoHistory and TooMuch."""
        ...

    async def count(self, question: Counting, /) -> dict[str, object]:
        """The numbers of entries in steps of time, and the noisiest alerts. Raises NoHistory and TooMuch."""
        ...


class GroupFates(Protocol):
    """Says what has become of the alerts of a group."""

    async def __call__(
        self, group: HistoryQuery, named: Collection[str], *, only_named: bool
    ) -> dict[str, object]:
        """Return the JSON for the alerts of its last outage, and for those whose fingerprints are named."""
        ...


class ClusterReader(Protocol):
    """Answers with what all members know."""

    async def explain(self, matchers: Sequence[Matcher], limit: int) -> Mapping[str, object]:
        """Return the JSON fields ``alerts``, ``total`` and ``cluster`` of an explanation."""
        ...

    async def integrations(self) -> tuple[Mapping[str, Sequence[IntegrationStatus]], Sequence[Unasked]]:
        """Return the integrations of each receiver, and the members that could not be asked."""
        ...


class Ports(Struct, frozen=True):
    """Everything behind the API. ``reload`` raises AmfastError; ``history`` is None when it is switched off."""

    alerts: AlertSink
    reader: AlertReader
    silences: SilenceStore
    status: StatusReader
    reload: Callable[[str], Awaitable[None]]
    """It takes the user whom the history names."""
    explain: Explain
    health_check: Callable[[], Awaitable[HealthCheckResult]]
    history: HistoryReader | None = None
    decisions: Decisions | None = None
    members: ClusterReader | None = None
    """This is None if clustering is off."""
    retest: Retest | None = None
    fate: GroupFates | None = None
    is_ready: Callable[[], bool] = lambda: True
    """It is false while the node first asks its peers, whose silences it may lack until then."""
    catch_up: Callable[[Collection[str]], Awaitable[None]] | None = None
    """It fetches from the peers what they have of the silences with these ids. None if clustering is off."""


class BuildInfo(Struct, frozen=True):
    """The facts about the program that the status API and ``build_info`` show."""

    version: str
    revision: str = ""
    branch: str = ""
    build_user: str = ""
    build_date: str = ""
    runtime: str = ""
    """The runtime and its version stand where Alertmanager shows its Go version."""
    tags: str = "unknown"
    os: str = "linux"
    arch: str = "amd64"
