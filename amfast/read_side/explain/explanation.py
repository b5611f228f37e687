"""The explanation of one alert as values, from which sentences and JSON are made.

Times are nanoseconds since 1970, or None.
"""

from typing import Final, Literal, NamedTuple

from msgspec import Struct, field

from amfast.matching.matcher import Matcher
from amfast.model.alert import NEVER_NS
from amfast.model.coverage import Coverage
from amfast.model.health_check import Flood
from amfast.model.labels import Labels
from amfast.model.members import shown_name
from amfast.model.span import Span
from amfast.model.unannounced import WhyUnannounced
from amfast.notify.reading.forecast import NextNotification
from amfast.notify.reading.health import SeenAttempt

State = Literal["firing", "resolved", "absent"]
"""``absent`` means that there is no such alert, or none any more."""
EndedBy = Literal["sender", "expiry"]


class ExplainedSilence(Struct, frozen=True):
    """A silence that matches the alert, and holds now or will hold later."""

    id: str
    starts_at_ns: int
    ends_at_ns: int
    created_by: str
    comment: str
    acknowledged_at_ns: int | None = None
    """When somebody acknowledged; None unless the silence is an acknowledgement."""


class ExplainedInhibition(Struct, frozen=True):
    """An alert that inhibits this one for as long as it fires."""

    fingerprint: str
    labels: Labels
    rule: str
    """The name of the rule; empty if it has none."""
    source: tuple[Matcher, ...]
    """The matchers for the alert that inhibits."""
    target: tuple[Matcher, ...]
    """The matchers for the alert that is inhibited."""
    equal: tuple[str, ...]
    """The labels that have to be the same."""


class Interval(Struct, frozen=True):
    """A time interval that mutes a group."""

    name: str
    is_active: bool
    """True if notifications are sent only within this interval, and it is not the time for them.

    Otherwise none are sent within it.
    """
    until_ns: int | None


class RefusingRoute(Struct, frozen=True):
    """A route that does not take the alert although its parent does."""

    receiver: str
    matchers: tuple[Matcher, ...]
    mismatch: Matcher
    """The first matcher that the labels do not fulfil."""


class LastNotification(Struct, frozen=True):
    """An integration's last notification of the alert."""

    fires: bool
    at_ns: int | None
    """None if the receiver has had a notification without this alert since, and only its resolution is pending."""
    node: str = ""
    """The node that notified; empty if that is not known, or if there is no other."""
    is_cut: bool = False
    """Whether the message has only counted some of its alerts. Which ones is not recorded."""
    warning: str = ""
    """What did not work of it, such as a recipient who was refused."""
    has_only_changes: bool = False
    """Whether the message has listed only what had changed, and it is not known whether this alert had."""
    is_of_other_settings: bool = False
    """Whether the integration was changed since. Only the history, which has the index of that time, leaves a doubt."""
    waited_ns: int = 0
    """How long it has stood in line, if the history says so."""

    @property
    def has_listed(self) -> bool:
        """Whether the message has listed the alert for certain."""
        return not (self.is_cut or self.has_only_changes)


class ExplainedIntegration(Struct, frozen=True):
    """One integration of the receiver."""

    kind: str
    index: int
    send_resolved: bool
    last: LastNotification | None
    next: NextNotification | None
    attempt: SeenAttempt | None
    is_refusing: bool
    """Whether it has failed for everybody lately, so that attempts wait in line."""
    is_waiting: bool = False
    """Whether the group's notification waits for the pace of its destination."""
    paused_until_ns: int | None = None
    """The end of the pause for which the notification waits, if its destination has asked for one."""
    has_waited: bool = False
    """Whether the first notification of the alert has had to wait for its destination, and is not sent yet."""
    has_missed: bool = False
    """Whether the alert is over, and it is certain that the integration was not notified while it fired."""
    named_ns: int = 0
    """When a notice has named the alert as over, in place of its own messages; 0 if none has."""
    doubt: str = ""
    """If no notification of the firing is recorded, why there may have been one; empty if there cannot."""
    only_changes: bool = False
    """Whether its messages about other alerts do not list this one."""
    resolves_while_muted: bool = False
    changed_ns: int = 0
    """When these settings took its kind and index from others; 0 if that is not known to have happened."""
    failure: tuple[int, str] | None = None
    """Since when it is failing for any group, and with which error; None if it is not."""

    @property
    def name(self) -> str:
        """Its name in the notification log."""
        return f"{self.kind}[{self.index}]"


class ExplainedFallback(Struct, frozen=True):
    """The receiver that is notified when an integration of the group's own keeps failing."""

    receiver: str
    after_ns: int
    failing_since_ns: int | None
    """Since when a notification of the group has failed at all nodes; None if none does."""
    due_at_ns: int | None
    """When this node notifies the fallback at the latest, if the failure goes on."""
    integrations: tuple[ExplainedIntegration, ...]


class ExplainedGroup(Struct, frozen=True):
    """The alert's group on one of the routes that take it."""

    id: str
    labels: Labels
    receiver: str
    matchers: tuple[Matcher, ...]
    """The matchers of the route."""
    refusals: tuple[RefusingRoute, ...]
    """The routes that were asked before this one, in their order."""
    group_wait_ns: int
    group_interval_ns: int
    repeat_interval_ns: int
    is_there: bool
    """Whether the group has alerts."""
    has_alert: bool
    """Whether this alert is in the group. It leaves when its resolution was notified."""
    is_restored: bool
    """Whether the alert was read from disk at the start and has not been repeated since."""
    held_until_ns: int | None
    """The alert that inhibits this one may not have been received since the start.

    From this time on, it is notified in any case.
    """
    flushed_at_ns: int | None
    """When the last flush of the group began."""
    is_flushing: bool
    due_at_ns: int | None
    intervals: tuple[Interval, ...]
    """The time intervals that mute the group now."""
    integrations: tuple[ExplainedIntegration, ...]
    fallback: ExplainedFallback | None = None
    min_age_ns: int = 0
    """The ``min_age`` of the receiver; 0 if it has none."""
    would_notify_ns: int | None = None
    """The first notification of an alert that begins at another time; None if none was found."""
    foreseen_until_ns: int | None = None
    """An integration without a next notification may have one after this time; None if none can."""
    lacks_memory: bool = False
    """Whether no flush was forecast, because memory is too short for a group of this size."""
    unconfirmed: tuple[str, int | None, bool] | None = None
    """The :class:`amfast.model.unconfirmed.ReportGap` for which the alert is no news, with a wall time."""
    is_kept_open: bool = False
    """Whether the alert's resolution waits for another alert of the group."""
    key: str = ""
    """Its key in the notification log, which the groups of twin routes share."""


_NO_DELAY: Final = Span(0, 0)


class PastRoute(NamedTuple):
    """A route as it was when it took an alert."""

    group_id: str
    receiver: str
    group_wait_ns: int
    min_age_ns: int = 0
    has_integrations: bool = True


class PastMute(NamedTuple):
    """When a flush has first found a mute, and when that began, if the record says so."""

    found_ns: int
    began_ns: int | None
    ends_ns: int | None = None
    is_end_known: bool = False
    """If False, ``ends_ns`` is None or the end that a silence had at the flush, which may have changed since."""
    has_pauses: bool = False

    @property
    def known_end_ns(self) -> int:
        """Its end, or never if that is not known."""
        if self.is_end_known and self.ends_ns:
            return self.ends_ns
        return NEVER_NS


class PastMessage(NamedTuple):
    """A notification in the history that has had the alert."""

    integration: tuple[str, str]
    group_id: str
    fires: bool
    checksum: str
    """This is equal for notifications with the same alerts."""
    node: str
    at_ns: int
    destination: str
    """This is equal for a destination at all nodes. If the record lacks it, the integration's name stands in."""


class UnansweredAttempt(NamedTuple):
    """An attempt in the history that has had the alert, and may have arrived."""

    integration: tuple[str, str]
    fires: bool
    node: str
    """This is empty without clustering."""
    is_retried: bool


class LastFiring(Struct):
    """What the history has of the last firing of an alert. Integrations are given by receiver and name.

    The receiver has its role, as ``roles.py`` explains.
    """

    starts_at_ns: int | None = None
    ends_at_ns: int | None = None
    ended_by: EndedBy | None = None
    arrived_ns: int = 0
    """When the start was recorded."""
    since_ns: int | None = None
    """From when its episode may have been notified."""
    expired_ns: int = 0
    """When an earlier firing of its episode has last expired; 0 if none has."""
    first_resolutions: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """The first resolution that each integration has got since the last firing began."""
    has_unread_episodes: bool = False
    """Whether the search for an earlier episode that was more than a blip has stopped before the oldest."""
    first_starts_ns: int = 0
    """The start that the sender gave to the earliest firing of its episode."""
    lacks_start: bool = False
    """Whether the entries that were read begin in the middle of a firing of its episode."""
    episode_began_ns: int | None = None
    """When it was first recorded as firing after its last long gap."""
    notified: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """The first notification of each integration that had the alert as firing."""
    notified_last: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    resolved: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """The first notification of its resolution after these. The log keeps an alert that later messages leave out."""
    errors: dict[tuple[str, str], str] = field(default_factory=dict)
    partly_notified: dict[tuple[str, str], str] = field(default_factory=dict)
    """Those of the errors with which some recipients have got the message."""
    errors_earlier: dict[tuple[str, str], str] = field(default_factory=dict)
    """The last error of each integration in the earlier firings of the same episode."""
    errors_before_page: dict[tuple[str, str], str] = field(default_factory=dict)
    """The last error of each integration before its first notification of the episode."""
    resolution_errors: dict[tuple[str, str], str] = field(default_factory=dict)
    """The last error of each integration in notifying its resolution."""
    unanswered: set[tuple[str, str]] = field(default_factory=set)
    """The integrations that an attempt may have reached, although it got no answer."""
    routes: tuple[PastRoute, ...] = ()
    """The routes that took it when it began, as far as they are recorded."""
    unannounced: dict[str, WhyUnannounced] = field(default_factory=dict)
    """By receiver, the cause that its group has recorded."""
    messages: list[PastMessage] = field(default_factory=list)
    """The notifications of its episode whose nodes are known, the earliest first."""
    unanswered_attempts: list[UnansweredAttempt] = field(default_factory=list)
    """Those of its episode. Of a node's attempts that fail alike, the history has only the first."""
    named_ns: dict[tuple[str, str], int] = field(default_factory=dict)
    """When a notice has named it as over to an integration."""
    no_news: set[str] = field(default_factory=set)
    """The receivers whose integrations without ``send_resolved`` took it for notified."""
    muted_groups: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """By the id of a group, the time intervals that a flush has found to mute it while the alert fired."""
    first_muted: dict[str, tuple[int, tuple[str, ...]]] = field(default_factory=dict)
    """The same for the whole episode, with the time of the first such flush."""
    given_up: set[tuple[str, str]] = field(default_factory=set)
    """The integrations for which its page is recorded as lost."""
    told_of_end: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """The last notification of its resolution that each integration has got as a fallback."""
    mutes: dict[str, PastMute] = field(default_factory=dict)
    """What a flush has found to mute it while it fired, in words such as ``silenced by ada``."""
    mutes_earlier: dict[str, PastMute] = field(default_factory=dict)
    """The same for the earlier firings of its episode."""
    every_mute: dict[tuple[str, int | None], PastMute] = field(default_factory=dict)
    """All mutes of its episode by their words and their start, as one cause may mute it twice."""
    words_by_silence: dict[str, str] = field(default_factory=dict)
    """By the id of a silence, the words under which a flush first found it. It may have been edited since."""
    notified_earlier: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """As ``notified``, for the latest earlier firing of the same episode that each has got."""
    notified_first: dict[tuple[str, str], LastNotification] = field(default_factory=dict)
    """As ``notified``, for the whole episode."""
    still_open: set[tuple[str, str]] = field(default_factory=set)
    """Those of these integrations that got no resolution before the last firing began."""
    previous: LastFiring | None = None
    """If nobody was notified of this episode, the latest earlier one that was notified, has failed or was muted."""

    @property
    def was_notified(self) -> bool:
        """Whether anybody was notified of its episode."""
        return bool(self.notified or self.notified_earlier)

    def before_blip(self) -> LastFiring:
        """The past of a further firing of the episode, which was too short for the history."""
        return LastFiring(
            since_ns=self.since_ns,
            episode_began_ns=self.episode_began_ns,
            previous=self.previous,
            errors_earlier=self.errors_earlier | self.errors,
            unanswered=self.unanswered,
            notified_earlier=self.notified_earlier | self.notified,
            notified_first=self.notified_first,
            every_mute=self.every_mute,
            mutes_earlier=self.mutes_earlier | self.mutes,
        )


class Unknown(Struct, frozen=True):
    """What is known of labels that no alert has."""

    near: tuple[tuple[str, str], ...] = ()
    """Labels of alerts that are spelt like the given ones."""
    limited_ns: int = 0
    """When the limit per alertname has last dropped an alert, of which no record is kept; 0 if it never has."""
    retests: tuple[tuple[int, str], ...] = ()
    """See :attr:`amfast.read_side.explain.evidence.Evidence.retests`."""
    limit: int = 0
    """The limit per alertname; 0 if there is none."""
    flood: Flood | None = None
    """The latest flood of which such an alert may have been refused, at any member."""


class ExplainedMember(NamedTuple):
    """A node of the cluster."""

    name: str
    address: str

    def __str__(self) -> str:
        """The name of the node, or its address if it made its name itself."""
        return shown_name(self.name, self.address)


class Turn(Struct, frozen=True):
    """This node's turn to notify in its cluster."""

    node: ExplainedMember
    before: tuple[ExplainedMember, ...]
    """The nodes that notify before this one."""
    wait_ns: int
    """How long after the beginning of a flush this node notifies, if the others have not."""
    is_settled: bool


class Explanation(Struct, frozen=True):
    """The explanation of one alert, as this node sees it."""

    now_ns: int
    labels: Labels
    fingerprint: str
    state: State
    starts_at_ns: int | None
    ends_at_ns: int | None
    silences: tuple[ExplainedSilence, ...]
    inhibited: ExplainedInhibition | None
    groups: tuple[ExplainedGroup, ...]
    turn: Turn | None
    """This node's turn; None for a node on its own."""
    episode_began_ns: int | None = None
    """When the alert's last episode began; None if the node knows of none."""
    past: LastFiring | None = None
    unknown: Unknown | None = None
    """This is set if the labels are those of the question, and not of an alert."""
    ended_by: EndedBy | None = None
    """What has ended an alert that is over; None if that is not known."""
    wrong_clock: str = ""
    """What is wrong with the sender's clock, if that puts the state in doubt."""
    is_resolved_late: bool = False
    """Whether the sender's resolution has come after the recorded end, as after an expiry."""
    coverage: Coverage | None = None
    """Of which times the history has a record; None if it was not read."""
    no_history: str = ""
    """Why the history could not be read, if it was needed."""
    doubt: str = ""
    """Why the history may lack a notification of an alert that is over; empty if it cannot."""
    delay: Span = _NO_DELAY
    """The time of ``--dispatch.start-delay``."""
    is_other_time: bool = False
    """Whether this is about an alert that would begin to fire at ``now_ns``, which lies ahead."""
    fired_again_ns: int | None = None
    """If this is about an earlier firing than the last, when the next one began. ``past`` ends there."""

    def is_muted(self, group: ExplainedGroup) -> bool:
        """Whether anything mutes the alert now on the route of a group."""
        is_silenced = any(silence.starts_at_ns <= self.now_ns for silence in self.silences)
        return is_silenced or self.inhibited is not None or bool(group.intervals)

    @property
    def firing_ns(self) -> tuple[int, int] | None:
        """The start and the end of an alert that is over, if both are known."""
        if self.state == "firing":
            return None
        return firing_of(self.starts_at_ns, self.ends_at_ns, self.past)


def firing_of(starts_ns: int | None, ends_ns: int | None, past: LastFiring | None) -> tuple[int, int] | None:
    """The start and the end of an alert. One that was posted with only an end has that as its start too."""
    if past is not None and (starts_ns is None or starts_ns == ends_ns):
        starts_ns = past.starts_at_ns
        ends_ns = ends_ns or past.ends_at_ns
    if starts_ns is None or ends_ns is None or starts_ns >= ends_ns:
        return None
    return starts_ns, ends_ns
