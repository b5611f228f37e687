"""What can be recorded: events as values, made by the parts where things happen.

Without a recorder nothing is made. Nothing in a value changes once it is handed over, so a recorder may put it into
words later.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import NamedTuple

from amfast.matching.matcher import Matcher
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName
from amfast.model.labels import Labels
from amfast.model.silence import Silence


@dataclass(frozen=True, slots=True)
class Started:
    """The node starts."""

    version: str
    build_context: str


@dataclass(frozen=True, slots=True)
class Stopped:
    """The node stops."""


@dataclass(frozen=True, slots=True)
class GroupInfo:
    """Which group something happened in. Only notifications tell the matchers of the route and the group's UUID."""

    key: str
    labels: Labels
    receiver: str
    matchers: tuple[Matcher, ...] = ()
    uuid: str = ""
    name: GroupName = ("", ())


@dataclass(frozen=True, slots=True)
class AlertCreated:
    """An alert that was not stored was posted."""

    alert: Alert


@dataclass(frozen=True, slots=True)
class AlertGrouped:
    """An alert was put into a group, also if it was there already."""

    alert: Alert
    group: GroupInfo


@dataclass(frozen=True, slots=True)
class AlertResolved:
    """A group has told, or had nobody to tell, that an alert is resolved."""

    alert: Alert
    group: GroupInfo


@dataclass(frozen=True, slots=True)
class Notified:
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


class Delivered(NamedTuple):
    """An integration has been notified of alerts with these hashes: what the history keeps of :class:`Notified`."""

    group: GroupInfo
    integration: str
    number: int
    """Of the integration, among those of its kind."""
    reason: str
    firing: tuple[int, ...]
    resolved: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class NotNotified:
    """An attempt to notify an integration has failed, otherwise than the one before. Only the history hears of it."""

    group: GroupInfo
    integration: str
    index: int
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    error: str
    attempts: int
    goes_on: bool
    """Whether it is tried again before the group's next flush."""


@dataclass(frozen=True, slots=True)
class GroupMuted:
    """Time intervals keep back all that a group has to tell. Only the history hears of it, with each flush."""

    group: GroupInfo
    intervals: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class SilenceCreated:
    """A silence was made here."""

    silence: Silence


@dataclass(frozen=True, slots=True)
class SilenceUpdated:
    """A silence was changed here."""

    silence: Silence


@dataclass(frozen=True, slots=True)
class SilenceChanged:
    """A silence was made, changed or ended, here or by a peer. Only the history hears of it."""

    silence: Silence


@dataclass(frozen=True, slots=True)
class SilenceMuted:
    """A silence kept an alert from a notification."""

    silence: Silence
    labels: Labels
    fingerprint: int


@dataclass(frozen=True, slots=True)
class Silenced:
    """The same, of all silences that kept an alert from it: there may be thousands. Only the history hears of it."""

    silences: Iterable[Silence]
    """Mostly the same object for all alerts that the same ones mute."""
    labels: Labels


@dataclass(frozen=True, slots=True)
class InhibitionMuted:
    """An inhibition rule kept an alert from a notification; ``source`` is the fingerprint of the inhibiting one."""

    rule: str
    source_matchers: tuple[Matcher, ...]
    target_matchers: tuple[Matcher, ...]
    equal: tuple[str, ...]
    labels: Labels
    fingerprint: int
    source: int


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

RareEvent = NotNotified | GroupMuted | SilenceChanged | Silenced | InhibitionMuted
"""What the history hears of, but seldom."""

Kept = Delivered | RareEvent
"""What the history takes, besides the changes of alerts, which it finds by itself."""


class Recording:
    """Where the parts find the recorder of the configuration in force: ``record`` is None for none.

    ``keep`` belongs to the history, and is None without one. ``new_id`` makes the UUIDs of groups.
    """

    def __init__(self, new_id: Callable[[], str] = lambda: "") -> None:
        self.record: Callable[[Event], None] | None = None
        self.keep: Callable[[Kept], None] | None = None
        self.new_id = new_id

    def tell(self, event: InhibitionMuted, *, is_kept: bool) -> None:
        """Have both hear of what both take, the history only if that is news to it."""
        if self.record is not None:
            self.record(event)
        if is_kept and self.keep is not None:
            self.keep(event)
