"""The values that a decision works on, and the hooks by which a feature takes part in it.

A :class:`View` is a flush after the stages. A :class:`Case` adds one integration's record, a :class:`Draft` is the
notification that the case would make, and a :class:`Due` is a draft that has to be sent.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from copy import replace
from enum import StrEnum
from itertools import filterfalse
from operator import attrgetter
from types import MappingProxyType
from typing import Final, NamedTuple

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts, without
from amfast.model.notification import Notification, NotifyError
from amfast.notify.log.log_keys import Key
from amfast.notify.log.record import NO_HASHES, Hashes, Record
from amfast.notify.trust.restored_alerts import RestoredAlerts

FIRST: Final = "first notification"
MORE_FIRING: Final = "new alerts added"
ALL_RESOLVED: Final = "all alerts resolved"
SOME_RESOLVED: Final = "some alerts resolved"
REPEAT: Final = "repeat interval elapsed"
_REMINDER: Final = "an acknowledgement has ended"
_changes: Final = attrgetter(
    "reason", "firing", "resolved", "sent_alerts.resolved", "is_repeat_due", "returned", "reminders", "missed"
)


class Why(StrEnum):
    """The reason of a decision."""

    NEW = "an alert fires that the receiver does not know"
    OVER = "what the receiver knows is over"
    PARTLY_OVER = "an alert has ended while others fire"
    REMINDER = "an acknowledgement has ended"
    REPEAT = "the repeat interval is over"
    # Nothing is sent for these.
    MUTED = "all alerts are muted"
    FALLBACK_IDLE = "the fallback is not due"
    NOTHING_OPEN = "nothing fires, and nothing has ended that the receiver knows"
    NOT_OVER = "what the receiver knows has ended, but the group is not over"
    UNCHANGED = "nothing has changed"
    AWAITS_SENDER = "no alert of the repeat has been received since the start"


class Overdue(NamedTuple):
    """A notification that has been due since a time. A time interval that begins later does not mute its alerts."""

    since_ns: int
    hashes: Hashes
    """These alerts pass even if their episodes began later."""


class View(Struct, eq=False):
    """One flush on its way through the pipeline. The stages fill it in, and all integrations then share it."""

    flush: Flush
    alerts: Alerts
    """The alerts that have passed the stages so far. ``flush.alerts`` has all."""
    extensions: tuple[Extension, ...] = ()
    """The features that take part in the decisions on this flush. A stage adds its own with :meth:`extend`."""
    muted: tuple[int, ...] = ()
    """The hashes of the alerts that the stages have dropped. The pipeline sets them after the last stage."""
    muted_resolved: tuple[int, ...] = ()
    muted_after_end: Hashes = NO_HASHES
    """The resolved alerts whose silence or inhibition began after their end, if any may be undelivered."""
    is_quiet_time: bool = False
    """Whether a time interval has dropped the muted alerts."""
    has_active_sibling: bool = False
    """Whether a sibling route with the same key is within its active hours, and has this group too."""
    overdue: Overdue | None = None
    unconfirmed: Hashes = NO_HASHES
    """The alerts that have expired although they may still be firing: NOT_REPEATED or UNREACHED in ``trust/``."""
    timed_out: Hashes = NO_HASHES
    """The unmuted alerts that ``resolve_timeout`` has ended, perhaps before any flush saw them firing."""
    acknowledged: Hashes = NO_HASHES
    """The alerts that only acknowledgements silence."""
    is_escalation: bool = False
    keeps_ended: bool = True
    """Whether a new alert that ends while its notification waits is still sent."""
    retained: Hashes = NO_HASHES
    """Resolved alerts that the group must keep after this flush, besides those that a record needs."""
    after_peer_wait: Callable[[], None] | None = None
    """Is called once, by :meth:`end_peer_wait`."""
    trace: Mapping[str, str] = MappingProxyType({})
    """Names the parent of the next span, if tracing is on."""

    @property
    def is_left_to_sibling(self) -> bool:
        """Whether the route is quiet while a sibling notifies the same group, under the same keys of the log."""
        return self.is_quiet_time and self.has_active_sibling

    def extend(self, extension: Extension) -> None:
        self.extensions += (extension,)

    def reminders(self, notified_ns: int) -> Hashes:
        """See :meth:`Extension.reminders`."""
        return NO_HASHES.union(*[each.reminders(notified_ns) for each in self.extensions]).difference(
            self.muted
        )

    def end_peer_wait(self) -> None:
        if (after := self.after_peer_wait) is not None:
            self.after_peer_wait = None
            after()


class IntegrationRole(Struct, frozen=True):
    """What the configuration says of an integration."""

    kind: str
    send_resolved: bool
    only_changes: bool = False
    fallback_for: str = ""
    """The receiver that this integration is the fallback of, if any."""
    key_suffix: str = ""
    """The notifications append this to the group key."""
    has_storm_notices: bool = False
    """Whether the integration is a chat, in which storm notices may name its alerts."""
    resolves_while_muted: bool = False


class NodeFacts(Struct, frozen=True):
    """What a decision may read of the node. The functions have no side effects."""

    restored: RestoredAlerts
    started_ns: int
    are_copies: Callable[[Alerts], bool]
    is_of_go_member: Callable[[EntryFields], bool]
    is_of_peer: Callable[[EntryFields], bool]
    is_of_other_routes: Callable[[EntryFields], bool]
    record_of: Callable[[Key], Record]


class Case(Struct, frozen=True):
    """All that a decision for one integration may look at. Each rule that selects alerts returns a changed copy."""

    key: Key
    view: View
    alerts: Alerts
    """At first, the alerts that have passed the stages. In the end, those of the notification."""
    role: IntegrationRole
    record: Record
    node: NodeFacts
    now_ns: int
    """The wall time of the decision. The flush's ``now_ns`` lies before the peer wait."""
    age_ns: int = 0
    """The age of the log entry at the time of the flush."""
    waiting_since_ns: int = 0
    """Since when the undelivered alerts have waited in this process; 0 if they have not."""
    down_error: NotifyError | None = None
    """Is set while the undelivered alerts have had no chance to arrive, because their destination is down."""
    expired_ns: int = 0
    """Alertmanager would have stopped retrying the alerts that ended before this time."""
    is_outdated: bool = False
    """Whether the snapshot of the alerts is older than the entry, so that their ends do not contradict the entry."""
    # The rules set these.
    held: Hashes = NO_HASHES
    """The unconfirmed alerts that are left out, and that keep the group's incident open meanwhile."""
    missed: Hashes = NO_HASHES
    """The undelivered alerts that have ended, and are sent as firing all the same."""
    given_up: Hashes = NO_HASHES
    """The undelivered alerts that have ended, and that this decision gives up."""
    named: Hashes = NO_HASHES
    """The alerts that were undelivered until this decision, and that a storm notice has named as resolved."""
    other_records: tuple[tuple[Key, Record], ...] = ()
    """The records of other integrations that this decision changes."""
    flush_again_us: int | None = None
    """After how long the group has to flush again."""

    @property
    def flush(self) -> Flush:
        return self.view.flush

    @property
    def is_primary(self) -> bool:
        """Whether the integration gets all alerts of its route, unlike an escalation receiver or a fallback."""
        return not (self.role.fallback_for or self.view.is_escalation)

    @property
    def refiring(self) -> Hashes:
        """See :meth:`Extension.refiring`."""
        hashes = NO_HASHES
        for extension in self.view.extensions:
            hashes = extension.refiring(self, hashes)
        return hashes

    def without(self, hashes: Collection[int]) -> Case:
        return replace(self, alerts=without(self.alerts, hashes)) if hashes else self

    def with_record(self, record: Record) -> Case:
        return self if record is self.record else replace(self, record=record)


class Draft(Struct, frozen=True):
    """The notification as it would be sent, compared with the last one."""

    case: Case
    shown: Alerts
    """The alerts, with the missed ones as firing."""
    resolved: tuple[int, ...]
    unattended: Collection[int]
    """The firing alerts that are not acknowledged, or that are re-firing."""
    returned: Hashes
    """See :attr:`Due.returned`."""
    known: Hashes = NO_HASHES
    """The alerts that the last notification had as firing, and that have not resolved since."""
    is_repeat_due: bool = False
    reminders: Hashes = NO_HASHES


class Due(Struct, frozen=True):
    """What :func:`amfast.notify.decision.rules.decide` has found to be due."""

    case: Case
    firing: tuple[int, ...]
    """The hashes that the new entry will have as firing."""
    resolved: tuple[int, ...]
    reason: str
    sent_alerts: Alerts
    """The alerts of the message. Without ``send_resolved`` there may be none, and the entry is written all the same."""
    is_repeat_due: bool = False
    """Whether the repeat interval is over, whatever else the reason is."""
    returned: frozenset[int] = frozenset()
    """The hashes of alerts that the entry has as firing, but that have resolved since and so are new again."""
    reminders: frozenset[int] = frozenset()
    """The hashes of the firing alerts whose acknowledgement has ended since the entry."""
    reached: frozenset[str] = frozenset()
    """The recipients of a mail that the server has accepted, while it has rejected others."""

    @property
    def key(self) -> Key:
        return self.case.key

    @property
    def entry(self) -> EntryFields | None:
        """The entry of the notification log that the alerts were compared with."""
        return self.case.record.entry

    @property
    def alerts(self) -> Alerts:
        """The alerts as they are, also the missed ones that the message has as firing."""
        return self.case.alerts

    @property
    def missed(self) -> frozenset[int]:
        return self.case.missed

    @property
    def is_only_reminder(self) -> bool:
        """Whether an acknowledgement has ended, and no alert is new."""
        return bool(self.reminders) and not self.newly_firing()

    @property
    def reason_for_people(self) -> str:
        """The reason in the history. Templates and events know only those of Alertmanager, where this is a repeat."""
        if self.reason == REPEAT and self.reminders:
            return _REMINDER
        return self.reason

    @property
    def has_only_resolutions(self) -> bool:
        """Whether the only change is the resolution of alerts that the integration was notified of."""
        is_sent_for_firing = self.firing and (self.reason != SOME_RESOLVED or self.is_repeat_due)
        if is_sent_for_firing:
            return False
        return not self.unnotified_resolved()

    def has_same_changes_as(self, earlier: Due) -> bool:
        """Whether the notification is due for the same alerts and the same reason as before a wait."""
        return self.entry is earlier.entry and _changes(self) == _changes(earlier)

    def unnotified_resolved(self) -> tuple[int, ...]:
        """The hashes of the resolved alerts that the last notification did not have at all."""
        return tuple(frozenset(self.resolved).difference(self.case.record.firing, self.case.record.resolved))

    def known_firing(self) -> Sequence[int]:
        """The hashes of the alerts whose present firing was notified."""
        firing = self.case.record.firing
        return tuple(frozenset(firing) - self.returned) if self.returned else firing

    def newly_firing(self) -> frozenset[int]:
        """The hashes of the firing alerts that the notification is sent for."""
        if self.reason not in (FIRST, MORE_FIRING):
            return frozenset()
        # A difference would need a second set of all alerts.
        return frozenset(filterfalse(frozenset(self.known_firing()).__contains__, self.firing))


class Settled(NamedTuple):
    """The new record. For a notification that was delivered, also how its entry is to be written."""

    record: Record
    interval_ns: int = 0
    hides_firing: bool = False
    """See :func:`amfast.notify.log.formats.hidden`."""


class Extension:
    """The named points at which a feature joins a decision, in the order in which they are called.

    Each hook is pure, and by default changes nothing. Where several extensions change a value, each gets the result of
    the one before. A view without extensions takes the fast path (``fast_path.py``).
    """

    __slots__ = ()

    def is_idle(self, _case: Case, /) -> bool:
        """True promises that no hook changes anything, so that the case may take the fast path all the same."""
        return False

    def prepare(self, case: Case, /) -> Case:
        """Change the case before any rule sees it."""
        return case

    def has_muted_changes(self, _case: Case, /) -> bool:
        """Whether a muted alert needs a decision, although no alert may have passed the stages."""
        return False

    def select(self, case: Case, /) -> Case:
        """Add alerts to the notification, or leave some out."""
        return case

    def put_off(self, _case: Case, /) -> Hashes:
        """The undelivered alerts that stay due although they are muted."""
        return NO_HASHES

    def on_lost(self, case: Case, _lost: Hashes, /) -> Case:
        """Some undelivered alerts have resolved, and are given up."""
        return case

    def new_again(self, _case: Case, hashes: Hashes, /) -> Hashes:
        """The alerts that are new, although the last notification had them as firing."""
        return hashes

    def refiring(self, _case: Case, hashes: Hashes, /) -> Hashes:
        """The muted alerts that are notified all the same, because they fire again after their resolution."""
        return hashes

    def reminders(self, _notified_ns: int, /) -> Hashes:
        """The firing alerts that have to be notified again if their last notification is from this time."""
        return NO_HASHES

    def amend(self, draft: Draft, /) -> Draft:
        """Change the draft before the rules say whether it is sent."""
        return draft

    def holds_resolution(self, _draft: Draft, /) -> bool:
        """Whether a notification that would resolve the whole group has to wait."""
        return False

    def holds_repeat(self, _draft: Draft, /) -> bool:
        """Whether a repeat has to wait."""
        return False

    def on_skipped(self, case: Case, _draft: Draft, _why: Why, /) -> Case:
        """Nothing is sent."""
        return case

    def annotate(self, _notification: Notification, _due: Due, /) -> None:
        """Set fields of the notification that has just been built for the integration."""

    def entry_texts(self, _due: Due, /) -> Mapping[str, str]:
        """Further texts for the log's entry of a notification that was delivered."""
        return {}

    def on_delivered(self, settled: Settled, _due: Due, /) -> Settled:
        """The notification was delivered, and its entry is about to be written."""
        return settled
