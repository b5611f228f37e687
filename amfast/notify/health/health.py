"""The health record of an integration. The package's docstring has the definitions.

Many groups notify through one integration. One group may fail for ever while the others succeed, for example when a
template does not fit its alerts. So the record keeps a failed attempt until its own group has delivered, or has nothing
to send.

But after an outage a notification may be queued for minutes, and "connection refused" would no longer be true. So a
retryable error ends when the destination accepts any message. If the group fails again, the error is the group's own.
"""

from collections.abc import Callable, Iterator
from copy import replace
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.config.integration_digests import address_digest, address_templates, settings_digest
from amfast.config.receivers.common import block_of
from amfast.config.types import IntegrationConfig
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import format_labels
from amfast.model.notification import Notification
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.health.attempt import Attempt
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.outage_log import (
    KEY_CHARS_MAX,
    NOTHING_WRITTEN,
    LoggedOutage,
    SetAside,
    end_outage,
    logged_outage,
    outage_fact,
    write_outage,
)
from amfast.notify.log.log_keys import IntegrationName, Key, log_key
from amfast.notify.log.loss_log import recent_loss
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue.outage import THROTTLED_MAX_US
from amfast.runtime.clock import Clock, wall_ns

FAILED_GROUPS_MAX: Final = 16
"""The record keeps the attempts of this many groups, those that have failed last."""
_LABELS_CHARS_MAX: Final = 150
_ONLY_PEERS: Final = "has failed repeatedly at this node, and only peers have delivered"
_ONLY_RESOLUTIONS: Final = "has taken only resolutions since it refused a message"


class Failing(NamedTuple):
    """The answer of :meth:`Health.failing`: since when an integration is failing, and why."""

    since_ns: int
    error: str
    attempt: Attempt | None = None
    """This node's latest attempt of an overdue notification; None if only the log shows the failure."""
    node: str = ""
    """Without an attempt, the node that has logged the outage."""
    is_throttled: bool = False
    """Whether the log shows that the service has throttled every attempt for two minutes."""


class Health:
    """This node's attempts at one integration, and the outage that the cluster shares.

    The record outlives reloads for as long as the integration's settings stay the same.
    """

    def __init__(
        self, nflog: NotificationLog, clock: Clock, name: IntegrationName, config: IntegrationConfig
    ) -> None:
        self._nflog = nflog
        self.clock = clock
        self.config = config
        self.receiver, self.kind, self.index = name
        """A reload may change the index (``outage_changes.py``)."""
        self.is_used = True
        """An integration that no route or fallback uses loses no page, so it is never failing."""
        self.accepted_us: Callable[[], int] = int
        """Returns when the destination last accepted a message of any node; 0 if that is not known."""
        self.failed_addresses: FailedAddresses | None = None
        self.changed_ns = 0
        """When a reload put this integration at its index, instead of one with other settings; 0 if none has."""
        self.has_moved = False
        """Whether the integration had another index of its receiver before that reload."""
        self.failed_ns = 0
        """The wall time at which a notification of this node was last found overdue."""
        self.unanswered_ns = 0
        """The wall time at which an attempt of this node has last ended without an answer, and may have arrived."""
        self.flaw = ""
        """What did not work of the last delivered notification, such as a rejected recipient."""
        self.unproven_outage: LoggedOutage | None = None
        """An outage that has ended without proof that this node can page again."""
        self.last: Attempt | None = None
        """The latest attempt of all groups."""
        self.on_change: Callable[[], object] = bool
        """Is called when an attempt begins or fails."""
        self._why_unproven = ""
        self._outages_begun = 0
        """How many outages this node has begun, at the first position in the cluster, since it last delivered."""
        self._failed: dict[str, Attempt] = {}
        """By group key. The group that has failed last comes last."""
        self._in_flight: dict[str, tuple[Attempt, Alerts | None]] = {}

    def __str__(self) -> str:
        return f"{self.receiver}/{self.kind}[{self.index}]"

    @property
    def name(self) -> IntegrationName:
        return self.receiver, self.kind, self.index

    # What attempts report

    def begin(self, group_key: str, attempt: Attempt, now_us: int, alerts: Alerts | None = None) -> None:
        """Note that an attempt begins. If the group's last notification has failed, its error is still shown."""
        self.on_change()
        attempt.began_us = now_us
        attempt.took_us = attempt.next_us = None
        attempt.is_cut_off = False
        attempt.number += 1
        attempt.first_began_us = attempt.first_began_us or now_us
        self.last = attempt
        self._in_flight[group_key] = attempt, alerts
        if (failed := self._failed.get(group_key)) is not None:
            attempt.error = failed.error
            attempt.outage = failed.outage
            attempt.throttled_in = failed.throttled_in
            attempt.first_began_us = failed.first_began_us
            attempt.may_have_arrived = failed.may_have_arrived
            attempt.unanswered_count = failed.unanswered_count
            self._failed[group_key] = attempt

    def fail(
        self, group_key: str, attempt: Attempt, error: str, next_us: int | None, *, is_given_up: bool = False
    ) -> None:
        """Note that an attempt has failed, and when the next is due."""
        self.on_change()
        attempt.error = error
        attempt.next_us = next_us
        if is_given_up:
            self._in_flight.pop(group_key, None)
        self._failed.pop(group_key, None)
        self._failed[group_key] = attempt
        if len(self._failed) > FAILED_GROUPS_MAX:
            del self._failed[next(iter(self._failed))]

    def forget(self, group_key: str) -> Attempt | None:
        """Forget a group's attempt, and return it if it had failed."""
        self._in_flight.pop(group_key, None)
        if (attempt := self._failed.pop(group_key, None)) is not None:
            attempt.next_us = None
        return attempt

    def on_delivered(self, notification: Notification) -> None:
        """End the outage, and note whether the delivery proves that the integration can page again.

        A resolution may not prove that, because the request that closes an incident lacks the fields that open one.
        """
        self._outages_begun = 0
        outage = self.outage
        if outage is not None or self.unproven_outage is not None:
            if notification.alerts.firing or not block_of(self.kind).kept_for_a_group:
                self.unproven_outage = None
            elif outage is not None and not outage.down_ns:
                self.unproven_outage, self._why_unproven = outage, _ONLY_RESOLUTIONS
            elif self._why_unproven == _ONLY_PEERS:
                self.unproven_outage = None
        if outage is not None and notification.wrote_nothing:
            notification.trouble = NOTHING_WRITTEN
        elif outage is not None:
            end_outage(self._nflog, self.name)
        self.flaw = notification.trouble
        if self.failed_addresses is not None and not notification.wrote_nothing:
            self.failed_addresses.note_delivery(notification)

    def on_overdue(self, key: Key, attempt: Attempt, why: str, *, is_down: bool, is_first_node: bool) -> None:
        """Begin an outage with an overdue notification. If the service ``is_down``, the fallback's clock starts too.

        A throttled notification also begins an outage at once, because a fallback counts from there.
        """
        began_ns = wall_ns(self.clock, attempt.began_us or self.clock.monotonic_us())
        outage = self._outage_of(key, attempt, began_ns)
        is_throttled = outage.is_throttled and not attempt.is_unanswered
        outage = replace(outage, down_ns=began_ns if is_down else 0, error=why, is_throttled=is_throttled)
        is_new = not is_throttled and self.outage is None
        self.begin_outage(outage)
        # A later node seldom sends, so it would have no chance to prove that it works again.
        if is_new and is_first_node and self.outage is not None:
            self._outages_begun += 1
            if self._outages_begun > 1:
                self.unproven_outage, self._why_unproven = outage, _ONLY_PEERS

    def on_abandoned(self, key: Key, attempt: Attempt, destination: DestinationOf) -> None:
        """Note that a notification was overdue until its alerts were resolved or muted.

        A rejected notification is a lost page, whatever has arrived for other groups. If the service, its address or
        the credentials were at fault, a later delivery shows that they are fixed, unless templates may have chosen
        another address for that delivery.
        """
        if not attempt.error or self._is_superseded(key, attempt):
            return
        if attempt.on_abandoned is not None:
            attempt.on_abandoned()
        if attempt.is_outdated:
            return
        began_ns = wall_ns(self.clock, attempt.began_us or 0)
        # A peer may have delivered the notification, and then have logged the end of its group over that entry.
        entry, logged = self._nflog.peek(key), self.outage
        is_left_to_peer = (
            entry is not None and entry.timestamp_ns > began_ns and self._nflog.is_of_peer(entry)
        )
        is_of_network = attempt.is_unreached and logged is not None and logged.set_aside is SetAside.CUT_OFF
        is_of_service = attempt.outage is not None or attempt.is_misdirected
        if not (is_left_to_peer or is_of_network or (is_of_service and self.has_one_address(destination))):
            began_ns = self.clock.now_ns()
        outage = self._outage_of(key, attempt, began_ns)
        self.begin_outage(replace(outage, overdue_ns=wall_ns(self.clock, attempt.first_began_us)))

    def on_retest_failed(self, group_key: str, error: str) -> None:
        outage = LoggedOutage(self.clock.now_ns(), 0, self.config.send_resolved, error, group_key=group_key)
        self.begin_outage(outage)

    def on_retest_delivered(self) -> None:
        """A retest proves that the integration can page."""
        end_outage(self._nflog, self.name)
        self.unproven_outage, self._outages_begun = None, 0

    # The replicated outage

    def begin_outage(self, outage: LoggedOutage) -> None:
        """Log an outage, unless it is known or a success has followed the failure."""
        self.failed_ns = now_ns = self.clock.now_ns()
        logged = self.outage
        # A time in the future comes from a wrong clock, and must not put off the fallback.
        if logged is not None and self._applies(logged) and max(logged.since_ns, logged.down_ns) <= now_ns:
            is_worse = logged.is_throttled and not outage.is_throttled
            if not is_worse and (logged.down_ns or not outage.down_ns):
                return
            outage = replace(
                outage,
                since_ns=logged.since_ns,
                down_ns=logged.down_ns or outage.down_ns,
                overdue_ns=logged.overdue_ns,
                is_throttled=logged.is_throttled and outage.is_throttled,
            )
        elif self._has_ended_since(outage.since_ns, now_ns):
            return
        elif logged is not None and 0 < logged.down_ns <= now_ns and logged.set_aside is SetAside.CUT_OFF:
            outage = replace(outage, down_ns=logged.down_ns)
        outage = replace(outage, settings=settings_digest(self.config), address=address_digest(self.config))
        write_outage(self._nflog, self.name, outage)

    def _has_ended_since(self, began_ns: int, now_ns: int) -> bool:
        """Whether an outage has ended after an attempt began, whose failure is then outdated."""
        fact = outage_fact(self._nflog, self.name)
        if fact is None or not (fact.value.is_over or fact.value.set_aside is SetAside.CUT_OFF):
            return False
        return began_ns < fact.entry.timestamp_ns <= now_ns

    def renew_outage(self) -> None:
        """Write the outage again before its entry expires. A pager that nobody tries for a week is still failing."""
        fact = outage_fact(self._nflog, self.name)
        if fact and fact.needs_renewal(self.clock.now_ns()) and (outage := self.outage):
            write_outage(self._nflog, self.name, outage)

    @property
    def outage(self) -> LoggedOutage | None:
        """The outage in the log, even if it is set aside."""
        return logged_outage(self._nflog, self.name)

    @property
    def untried_outage(self) -> LoggedOutage | None:
        """The outage that is set aside, while nothing shows yet that its cause is gone."""
        outage = self.outage
        return None if not outage or outage.set_aside is SetAside.REMOVED or self._applies(outage) else outage

    def _applies(self, outage: LoggedOutage) -> bool:
        """Whether an outage counts at this node. :class:`SetAside` has the reasons."""
        if outage.set_aside is SetAside.CUT_OFF:
            return outage.is_of_peer and self.failed_ns >= outage.since_ns
        return outage.set_aside is None or outage.settings == settings_digest(self.config)

    def _outage_of(self, key: Key, attempt: Attempt, since_ns: int) -> LoggedOutage:
        return LoggedOutage(
            since_ns,
            down_ns=0,
            send_resolved=self.config.send_resolved,
            error=attempt.error,
            group_key=key[0].decode(errors="replace"),
            is_unreached=attempt.is_unreached,
            is_throttled=attempt.throttled_in is not None,
        )

    # What readers ask

    def failing(self) -> Failing | None:
        """Since when the integration is failing, and why; None if it is not."""
        if not self.is_used:
            return None
        now_us, outage = self.clock.monotonic_us(), self.outage
        logged = None
        if outage is not None and self._applies(outage) and not self._is_only_throttled(outage):
            since_ns = outage.overdue_ns or outage.since_ns
            error = outage.error or "a notification has failed"
            logged = Failing(since_ns, error, None, outage.node, outage.is_throttled)
        overdue = [
            attempt
            for group_key, attempt in self.overdue(now_us)
            if not self._is_superseded(log_key(group_key, *self.name), attempt)
        ]
        if not overdue:
            return logged
        since_ns = wall_ns(self.clock, min(attempt.first_began_us for attempt in overdue))
        own = Failing(since_ns, overdue[0].why_overdue(now_us), overdue[0])
        if logged is None:
            return own
        return own._replace(since_ns=min(since_ns, logged.since_ns), is_throttled=logged.is_throttled)

    def _is_only_throttled(self, outage: LoggedOutage) -> bool:
        if not outage.is_throttled:
            return False
        since_us = (outage.since_ns - wall_ns(self.clock, 0)) // 1000
        is_brief = abs(self.clock.monotonic_us() - since_us) < THROTTLED_MAX_US
        return is_brief or self.accepted_us() > max(since_us, 0)

    @property
    def down_ns(self) -> int:
        """See :attr:`LoggedOutage.down_ns`; 0 if there is no outage."""
        fact = outage_fact(self._nflog, self.name)
        return fact.value.down_ns if fact else 0

    def error_before_end(self, group_key: str, after_ns: int) -> str:
        """The error with which a group began an outage after ``after_ns``, if that outage is over.

        The success of any other group ends an outage, and says nothing about this one.
        """
        fact = outage_fact(self._nflog, self.name)
        if fact is None or not fact.value.is_over or fact.value.since_ns <= after_ns:
            return ""
        return fact.value.error if fact.value.group_key == group_key[:KEY_CHARS_MAX] else ""

    def overdue(self, now_us: int) -> list[tuple[str, Attempt]]:
        """The group keys and the attempts of this node's overdue notifications, the latest first."""
        in_flight = [
            (key, attempt) for key, (attempt, _) in self._in_flight.items() if attempt.took_us is None
        ]
        overdue = [
            (group_key, attempt)
            for group_key, attempt in (*self._failed.items(), *in_flight)
            if attempt.why_overdue(now_us) and not attempt.is_abandoned(now_us) and not attempt.is_outdated
        ]
        return sorted(overdue, key=lambda pair: pair[1].began_us or 0, reverse=True)

    def unproven(self) -> Iterator[tuple[str, str]]:
        """Yield the failures that have ended without proof of a fix, each as a description and an error."""
        if not self.is_used:
            return
        if outage := self.untried_outage:
            if outage.set_aside is SetAside.CUT_OFF:
                why = "a node could reach neither it nor its peers"
            else:
                why = "it failed with other settings"
            yield f"has delivered nothing since {why}", outage.error
        if self.unproven_outage is not None:
            yield self._why_unproven, self.unproven_outage.error
        if self.failed_addresses and (addresses := self.failed_addresses.listed()):
            labels = format_labels(addresses[0].labels)[:_LABELS_CHARS_MAX]
            more = f", nor at {len(addresses) - 1} more" if addresses[1:] else ""
            yield (
                f"has had no success at the address for {labels} since that failed{more}",
                addresses[0].error,
            )

    def loss(self) -> tuple[str, str] | None:
        """The group whose alerts never arrived in the last day, and the error."""
        loss = recent_loss(self._nflog, self.name, self.clock.now_ns())
        return (loss.group[:_LABELS_CHARS_MAX], loss.error) if loss else None

    def attempt_of(self, group_key: str) -> Attempt | None:
        """The attempt of a group that is in flight or has failed; None if there is none, or it is forgotten."""
        in_flight = self._in_flight.get(group_key)
        return self._failed.get(group_key) if in_flight is None else in_flight[0]

    def alerts_in_flight(self, group_key: str) -> Alerts | None:
        """The alerts of a group's notification that is being sent or will be retried."""
        in_flight = self._in_flight.get(group_key)
        return None if in_flight is None else in_flight[1]

    @property
    def failed_groups(self) -> int:
        return len(self._failed)

    @property
    def is_throttled(self) -> bool:
        """Whether the service is throttling a notification of any node, which need not be a failure."""
        is_at_any_node = (outage := self.outage) is not None and outage.is_throttled
        return is_at_any_node or any(each.throttled_in for each in self._failed.values())

    @property
    def is_idle(self) -> bool:
        """Whether there is no outage, all attempts have ended, and none is to be retried."""
        last = self.last
        has_last_ended = last is None or (last.took_us is not None and last.next_us is None)
        return has_last_ended and not self._failed and not self._in_flight and self.outage is None

    def has_one_address(self, destination: DestinationOf) -> bool:
        """Whether no template chooses where the integration's messages go, or to whom."""
        return isinstance(destination, Destination) and not address_templates(self.config)

    def was_sent(self, entry: EntryFields) -> bool:
        """Whether an entry stands for a message. Without ``send_resolved`` the end of a group is only logged."""
        return bool(entry.firing) or self.config.send_resolved

    def _is_superseded(self, key: Key, attempt: Attempt) -> bool:
        """Whether a group has had a notification of which this node did not know when it began an attempt."""
        entry = self._nflog.peek(key)
        return entry is not None and self.was_sent(entry) and entry.timestamp_ns != attempt.entry_ns
