"""The events that the recorder and the history take, as values that the parts of a node create.

No event is created while nothing records. An event never changes, so a recorder may format it later.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.matching.matcher import Matcher
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName
from amfast.model.json_text import encode
from amfast.model.labels import Labels
from amfast.model.notice import Notice
from amfast.model.silence import Silence
from amfast.model.unannounced import WhyUnannounced


class Started(Struct, frozen=True):
    """The node starts."""

    version: str
    build_context: str


class Stopped(Struct, frozen=True):
    """The node stops."""


class GroupInfo(NamedTuple):
    """How events name a group. Only those of notifications have the matchers of the route and the group's UUID."""

    key: str
    labels: Labels
    receiver: str
    matchers: tuple[Matcher, ...] = ()
    uuid: str = ""
    name: GroupName = ("", ())


class AlertCreated(Struct, frozen=True):
    """An alert that was not stored was posted."""

    alert: Alert


class AlertGrouped(Struct, frozen=True):
    """An alert was put into a group, also if it was there already."""

    alert: Alert
    group: GroupInfo


class AlertResolved(Struct, frozen=True):
    """A group has notified that an alert is resolved, or had no integration to notify."""

    alert: Alert
    group: GroupInfo


class Notified(Struct, frozen=True):
    """An integration has been notified of ``alerts``. The hashes are of all alerts that passed, and of the muted."""

    alerts: Alerts
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    muted: tuple[int, ...]
    group: GroupInfo
    repeat_interval_ns: int
    reason: str
    flush_id: int
    integration: str
    index: int
    muted_among: Iterable[Alert] = ()
    """The alerts of the flush, if some of them are muted."""
    passed: Iterable[Alert] = ()
    """The alerts that are not muted, including those that ``send_resolved`` or ``only_changes`` has left out."""


class Delivered(NamedTuple):
    """An integration has been notified of alerts with these hashes: what the history keeps of :class:`Notified`."""

    group: GroupInfo
    integration: str
    number: int
    """The index of the integration among those of its kind."""
    reason: str
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    attempts: int = 1
    peer: str | None = None
    """The node that has notified, if only the notification log shows it. An unknown node has an empty name."""
    at_ns: int = 0
    """The time in the notification log, by which the records of all nodes are matched; 0 stands for now."""
    details: bytes = b""
    """Further JSON fields of its entry, each preceded by a comma."""

    def with_only(self, listed: frozenset[int]) -> Delivered:
        """The same for a message that has listed only these alerts of its group."""
        firing, resolved = (
            tuple(filter(listed.__contains__, hashes)) for hashes in (self.firing, self.resolved)
        )
        return self._replace(firing=firing, resolved=resolved)


class NotNotified(Struct, frozen=True):
    """An attempt to notify an integration has failed with a new error. Only the history records this."""

    group: GroupInfo
    integration: str
    index: int
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    error: str
    attempts: int
    goes_on: bool
    """Whether the delivery is retried before the group's next flush."""
    may_have_arrived: bool = False
    """Whether the request has left the node and got no answer."""
    details: bytes = b""
    """See :attr:`Delivered.details`."""
    is_partial: bool = False
    """Whether some of its recipients have got the message."""


class NoticeAttempted(Struct, frozen=True):
    """A channel has got a notice, or an attempt at that has failed. Only the history records this."""

    receiver: str
    integration: str
    index: int
    notice: Notice
    lines_shown: int
    error: str = ""
    may_have_arrived: bool = False


class GroupMuted(Struct, frozen=True):
    """Time intervals mute a whole group. Only the history records this, at each flush."""

    group: GroupInfo
    intervals: tuple[str, ...]
    alerts: Sequence[int]
    """The hashes of its alerts. A group whose receiver has no integrations does not know them."""
    starts_ns: Sequence[int]
    resolved: Sequence[int] = ()
    """The hashes of those that are over."""


class SilenceCreated(Struct, frozen=True):
    """A silence was created on this node."""

    silence: Silence


class SilenceUpdated(Struct, frozen=True):
    """A silence was updated on this node."""

    silence: Silence


class SilenceChanged(Struct, frozen=True):
    """A silence was created, updated or expired, on this node or a peer. Only the history records this."""

    silence: Silence
    user: str = ""
    """The user whom the password or client certificate of the request names; empty if none does."""
    is_own: bool = False
    """Whether the change was made on this node."""
    automatic_ns: int = 0
    """If this node made the change by itself, the time at which that was due; otherwise 0."""


class NodeChanged(Struct, frozen=True):
    """Something has happened to this node or its view of the cluster. Only the history records this."""

    kind: str
    """A kind with ``Subject.NODE`` in ``model/entry_kinds.py``."""
    fields: Mapping[str, object]
    """The JSON fields that the API shows."""


class SilenceMuted(Struct, frozen=True):
    """A silence muted an alert in a flush."""

    silence: Silence
    labels: Labels
    fingerprint: int


class Silenced(Struct, frozen=True):
    """Silences muted some alerts. One event names all, as there may be thousands. Only the history records this."""

    silences: Iterable[Silence]
    """The silences, usually as one object for all alerts that they mute together."""
    hashes: Sequence[int]
    """The alerts. An event for each would take twenty times the memory while it waits, and a flood's would be lost."""
    is_over: bool = False


class InhibitionMuted(Struct, frozen=True):
    """An inhibition rule muted an alert in a flush. ``source`` is the fingerprint of the inhibiting alert."""

    rule: str
    source_matchers: tuple[Matcher, ...]
    target_matchers: tuple[Matcher, ...]
    equal: tuple[str, ...]
    labels: Labels
    fingerprint: int
    source: int


class Inhibited(NamedTuple):
    """One alert has begun to inhibit others: what the history keeps of :class:`InhibitionMuted`."""

    rule: str
    source: int
    hashes: Sequence[int]
    since_ns: int
    """When the inhibition began, which may be before the flush."""
    is_over: bool
    """Whether the inhibited alerts are resolved."""


class Unannounced(NamedTuple):
    """Alerts have ended before their group told anybody that they fired. Only the history records this."""

    group: GroupInfo
    why: WhyUnannounced
    hashes: Sequence[int]
    integration: tuple[str, int] | None = None
    """The kind and index of the integration, if the cause holds for only one."""


Event = (
    Started
    | Stopped
    | AlertCreated
    | AlertGrouped
    | AlertResolved
    | Notified
    | SilenceCreated
    | SilenceUpdated
    | SilenceMuted
    | InhibitionMuted
)

RareEvent = (
    NotNotified
    | NoticeAttempted
    | GroupMuted
    | SilenceChanged
    | Silenced
    | Inhibited
    | Unannounced
    | NodeChanged
)
"""The events of the history that seldom happen."""

Kept = Delivered | RareEvent
"""The events that the history takes. It finds the changes of alerts by itself."""


class Recording:
    """The two callbacks to which the parts of a node hand their events.

    The event recorder sends events to the outputs of the configuration, and the history stores them on this node.
    Each callback is None while it is off. ``new_id`` makes the UUIDs of groups.
    ``annotations_sent`` gives the details by which the history knows the annotations that a message has.
    """

    def __init__(self, new_id: Callable[[], str] = lambda: "") -> None:
        self.to_recorder: Callable[[Event], None] | None = None
        self.to_history: Callable[[Kept], None] | None = None
        self.annotations_sent: Callable[[Alerts], bytes] = lambda _alerts: b""
        self.new_id = new_id


def warning_details(warning: str) -> bytes:
    """The details of a notification that has worked only in part."""
    return f',"warning":{encode(warning)}'.encode("utf-8", "replace")


def fallback_details(owner: str) -> bytes:
    """The details of an entry without a reason, whose receiver stood in for ``owner``; empty without an owner."""
    return f',"fallbackFor":{encode(owner)}'.encode("utf-8", "replace") if owner else b""


def wait_details(waited_us: int) -> bytes:
    """The details of a notification that has waited in line for long enough to be noticed."""
    if waited_us >= _NOTICED_WAIT_US:
        return b',"waitedSeconds":%d' % (waited_us // 1_000_000)
    return b""


_NOTICED_WAIT_US: Final = 10_000_000
ONLY_CHANGES_DETAILS: Final = b',"onlyChanges":true'
"""The details of a peer's notification that has listed only the alerts that had changed, if it is not known which."""
