"""The case: all that a decision for one integration may look at."""

from collections.abc import Callable, Collection, Sequence
from copy import replace
from typing import NamedTuple

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.news import without
from amfast.model.notification import NotifyError
from amfast.notify.log.log_keys import Key
from amfast.notify.log.record import NO_HASHES, Hashes, Record
from amfast.notify.view.restored_alerts import RestoredAlerts


class IntegrationRole(Struct, frozen=True):
    """What the configuration says of an integration."""

    kind: str
    send_resolved: bool
    only_changes: bool = False
    is_fallback: bool = False
    key_suffix: str = ""
    """Its messages have this behind the key of their group."""
    has_storm_notices: bool = False
    """Whether it is a chat, and notices may name its alerts."""
    resolves_while_muted: bool = False


class NodeFacts(Struct, frozen=True):
    """What the node knows besides. The functions only look something up."""

    restored: RestoredAlerts
    started_ns: int
    are_copies: Callable[[Alerts], bool]
    is_of_go_member: Callable[[EntryFields], bool]
    is_of_peer: Callable[[EntryFields], bool]
    is_of_other_routes: Callable[[EntryFields], bool]


class Delay(NamedTuple):
    """How the message of the owed alerts has fared in this process."""

    since_ns: int
    down_error: NotifyError | None
    """This is set while it has had no chance to arrive, because its destination is down."""
    failed_ns: int
    """When an attempt of the integration has last failed."""
    peer_waits_s: float
    """The peer wait of this node, plus that of the last one."""


class Partner(NamedTuple):
    """Another integration of a receiver with a fallback, or of that fallback."""

    role: IntegrationRole
    record: Record
    delay: Delay | None = None
    is_failing: bool = False


class Case(Struct, frozen=True):
    """One flush, for one integration. Each rule that chooses alerts gives a changed copy."""

    key: Key
    flush: Flush
    alerts: Alerts
    """At first, the alerts that have passed the stages. In the end, those of the message."""
    role: IntegrationRole
    record: Record
    node: NodeFacts
    now_ns: int
    """The wall time of the decision. That of the flush lies before the peer wait."""
    age_ns: int = 0
    """The age of the entry at the time of the flush."""
    delay: Delay | None = None
    stand_ins: Sequence[Partner] = ()
    """The integrations of the fallback."""
    firsts: Sequence[Partner] = ()
    """For one of those, the integrations that it stands in for."""
    is_outdated: bool = False
    """Whether the alerts were taken before the entry was written, so that their ends say nothing against it."""

    # The rules note these.
    doubted: Hashes = NO_HASHES
    """The alerts from disk that were left out."""
    missed: Hashes = NO_HASHES
    """The owed alerts that have ended, and are sent as firing all the same."""
    given_up: Hashes = NO_HASHES
    """The owed alerts that have ended, and that this decision gives up."""
    named: Hashes = NO_HASHES
    """The alerts that were owed until this decision, and that a notice has named as over."""
    fallback_debts: Sequence[Hashes] = ()
    """What each of the ``stand_ins`` is owed from now on, because this node or a peer has given it up."""
    flush_again_us: int | None = None
    """After how long the group has to flush again."""

    @property
    def is_first_to_hear(self) -> bool:
        """Whether the integration gets all alerts of its route, unlike an escalation receiver or a fallback."""
        return not (self.role.is_fallback or self.flush.is_escalation)

    @property
    def waiting_since_ns(self) -> int:
        return self.now_ns if self.delay is None else self.delay.since_ns

    def of(self, partner: Partner) -> Case:
        """The same flush as another integration sees it."""
        return replace(self, role=partner.role, record=partner.record, delay=partner.delay)

    def without(self, hashes: Collection[int]) -> Case:
        return replace(self, alerts=without(self.alerts, hashes)) if hashes else self

    def noting(self, record: Record) -> Case:
        return self if record is self.record else replace(self, record=record)
