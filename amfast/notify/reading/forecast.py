"""Forecasts what the coming flushes of a group will notify. Explain and the summary take all such times from here."""

from typing import Final, Literal, NamedTuple

from amfast.dispatch.group import Group
from amfast.model.flush_alerts import Alerts
from amfast.notify.decision.case import MORE_FIRING, REPEAT, SOME_RESOLVED
from amfast.notify.escalation.group import EscalationGroup
from amfast.notify.reading.dry_run import FLUSHES_FOR_ALL, WHOLE, Choose, DryNotification, DryRun, Scope
from amfast.notify.reading.readers import ReceiverReader, outgoing_of
from amfast.runtime.clock import Clock, wall_ns

FLUSHES_MAX: Final = 16 + FLUSHES_FOR_ALL
"""At most this many flushes of a group are run to find the next that notifies an alert.

For two minutes after a start a dozen may notify nothing, because inhibiting alerts may not have been received yet.
"""

_HORIZON_NS: Final = 9 * 10**18
"""No flush is run after this time, in 2255. A silence may last until 9999, but the node's clock has only 64 bits."""
_YOUNG_MAX: Final = 500
_CONVERSION_ERROR_NS: Final = 1_000_000
"""The two clocks are read one after the other, so a time converted from one to the other may be off by this much."""
_DRIFT_NS: Final = 10_000_000
"""The wall clock may drift this far from the monotonic one until a notification repeats. A flush may then find that it
is already due, or not yet."""
Cause = Literal["repeat", "firing", "resolved"]
_CAUSES: Final[dict[str, Cause]] = {REPEAT: "repeat", MORE_FIRING: "firing", SOME_RESOLVED: "resolved"}


class NextNotification(NamedTuple):
    """An integration's next notification of the alert, if nothing changes until then."""

    fires: bool
    at_ns: int
    """When this flush begins."""
    reason: str
    earliest_ns: int | None = None
    """The time of the previous flush, which sends this notification already if it begins some milliseconds late."""
    is_for_alert: bool = False
    """Whether the alert itself is a reason for the notification."""

    @property
    def cause(self) -> Cause | None:
        """Why a group that still fires is notified again: for a repeat, or for newly firing or resolved alerts."""
        return _CAUSES.get(self.reason)


class _Flushed(NamedTuple):
    at_ns: int
    notifications: list[DryNotification | None]
    earliest_ns: int | None
    """See :attr:`NextNotification.earliest_ns`."""


class Forecast:
    """Forecasts the notifications of one group, for an alert and all others that the same silences match.

    Without an ``alert_hash`` it is for the whole group. See :class:`DryRun` for ``choose``.
    """

    def __init__(
        self,
        group: Group,
        receiver: ReceiverReader,
        clock: Clock,
        now_ns: int,
        alert_hash: int | None = None,
        *,
        choose: Choose | None = None,
        flushes_max: int = FLUSHES_MAX,
    ) -> None:
        pipeline = receiver.pipeline
        self.dry_run = DryRun(group, pipeline, clock, alert_hash, choose)
        self._group = group
        self._due_us = receiver.due_us(group)
        self._offset_ns = wall_ns(clock, 0)
        self._deliveries = pipeline.deliveries
        self._is_flushing = group.is_flushing
        self._scopes = [self._present_scope()] if group.is_flushing else []
        """These are for the flush in progress and the next one. All later flushes are regular."""
        self._scopes.append(Scope(group.next_only_for))
        # Once a group has escalated, no flush is skipped while an alert is too young. Half may be extra flushes.
        interval_ns = group.route.options.group_interval_ns
        if isinstance(group, EscalationGroup):
            interval_ns = min(interval_ns, group.primaries.group_interval_ns)
        self._flushes_max = flushes_max + min(2 * pipeline.min_age_ns // interval_ns, _YOUNG_MAX)
        self._flushes: list[_Flushed] = []
        self._earliest_ns: int | None = None
        self._next_ns = now_ns if group.is_flushing else self._due_ns()

    async def next_notifications(self, alert_hash: int) -> list[NextNotification | None]:
        """Each integration's next notification of an alert; None if none is due, or by :attr:`given_up_ns`."""
        coming: list[NextNotification | None] = [None] * len(self._deliveries)
        for number in range(self._flushes_max):
            if number == len(self._flushes) and not await self._flush():
                break
            at_ns, notifications, earliest_ns = self._flushes[number]
            for index, notification in enumerate(notifications):
                if coming[index] is None and notification is not None and notification.has(alert_hash):
                    coming[index] = NextNotification(
                        alert_hash in notification.firing,
                        at_ns,
                        notification.reason,
                        earliest_ns,
                        alert_hash not in notification.known_firing,
                    )
            if None not in coming:
                break
        return coming

    @property
    def given_up_ns(self) -> int | None:
        """The time of the last flush that was run, if later ones may notify but are too many; else None."""
        is_given_up = len(self._flushes) >= self._flushes_max and self._next_ns is not None
        return self._flushes[-1].at_ns if is_given_up else None

    async def first_firing_ns(self, alert_hash: int | None = None) -> int | None:
        """The time of the first notification that has this alert as firing, or else any; None if none is due."""
        for number in range(self._flushes_max):
            if number == len(self._flushes) and not await self._flush():
                break
            at_ns, notifications, _ = self._flushes[number]
            for notification in filter(None, notifications):
                if notification.firing and (alert_hash is None or alert_hash in notification.firing):
                    return at_ns
        return None

    async def _flush(self) -> bool:
        """Run the next flush that may notify. False if there is none."""
        at_ns = self._next_ns
        if at_ns is None or at_ns > _HORIZON_NS:
            return False
        is_in_flight = not self._flushes and self._is_flushing
        scope = self._scopes.pop(0) if self._scopes else WHOLE
        flushed = await self.dry_run.flush(at_ns, scope)
        self._flushes.append(_Flushed(at_ns, flushed.notifications, self._earliest_ns))
        self._earliest_ns = None
        change_ns = flushed.next_change_ns
        if is_in_flight:
            self._next_ns = self._due_ns()  # Alerts may have joined since the present flush began.
        elif change_ns is None:
            self._next_ns = None
        elif change_ns <= at_ns:
            self._next_ns = self._flush_after(at_ns + 1)
        else:
            self._next_ns = self._flush_after(change_ns)
            earliest_ns = self._flush_after(change_ns - _DRIFT_NS)
            self._earliest_ns = None if earliest_ns == self._next_ns else earliest_ns
        if flushed.flush_by_us is not None:
            self._flush_by(self._offset_ns + flushed.flush_by_us * 1000 + _CONVERSION_ERROR_NS)
        return True

    def _flush_by(self, asked_ns: int) -> None:
        """Take into account that a flush has asked for another. A regular one may come first."""
        if self._next_ns is None or asked_ns <= self._next_ns:
            self._next_ns = asked_ns
            self._earliest_ns = None

    def _present_scope(self) -> Scope:
        group = self._group
        scope = Scope(group.only_for, self._in_flight)
        if not group.is_delivering:
            return scope
        outgoing = [
            outgoing_of(delivery, delivery.key_of(group.key, group.rows.receiver))
            for delivery in self._deliveries
        ]
        return scope._replace(
            positions=[position for position, notification in enumerate(outgoing) if notification is not None]
        )

    def _in_flight(self) -> Alerts | None:
        """The alerts of the present flush, if an integration is attempting to deliver them or will retry."""
        in_flight = (delivery.health.alerts_in_flight(self._group.key) for delivery in self._deliveries)
        return next((alerts for alerts in in_flight if alerts is not None), None)

    def _due_ns(self) -> int | None:
        return None if self._due_us is None else self._offset_ns + self._due_us * 1000

    def _flush_after(self, time_ns: int) -> int | None:
        """The time of the first flush at or after a time."""
        if (at_us := self._due_us) is None:
            return None
        target_us = -((self._offset_ns - time_ns) // 1000)
        watch_us = self._group.next_check_us(max(target_us, at_us) - 1, self.dry_run.stage_state)
        if at_us < target_us:
            period_us = self._group.route.options.group_interval_ns // 1000
            # A group that has put its flush off after a collision keeps the new phase.
            if at_us == self._group.due_us:
                at_us = self._group.timer.due_after(at_us)
            else:
                at_us += period_us
            at_us += max(-((at_us - target_us) // period_us), 0) * period_us
        return self._offset_ns + min(at_us, watch_us or at_us) * 1000
