"""Says for the summary which notifications of a group have not arrived, and when it escalates."""

from collections.abc import Generator
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms
from amfast.notify.reading.forecast import Forecast
from amfast.notify.reading.oldest_alerts import OldestAlerts
from amfast.notify.reading.readers import IntegrationReader, ReceiverReader
from amfast.read_side.queries.mutes import Mutes
from amfast.runtime.clock import Clock

_ERROR_CHARS_MAX: Final = 300
_FORECASTS_KEPT: Final = 1000


class ActiveAlerts(NamedTuple):
    """What the summary knows of the active alerts of a group. A change of it calls for a new forecast."""

    number: int
    oldest_starts_ns: int


class GroupDeliveries:
    """Gives the fields of a group's summary that concern its notifications.

    The time of an escalation is kept until the group flushes, or its active alerts or any silences change.
    """

    def __init__(self, mutes: Mutes, clock: Clock) -> None:
        self._mutes = mutes
        self.clock = clock
        self._escalations: WeakKeyDictionary[Group, tuple[object, dict[object, int | None]]] = (
            WeakKeyDictionary()
        )

    def of(
        self, dispatcher: Dispatcher | None, group: Group, active: ActiveAlerts
    ) -> Generator[object, None, dict[str, object]]:
        """Find the fields in steps. A step that is a function has to be called and awaited."""
        if dispatcher is None:
            return {}
        receiver = ReceiverReader(dispatcher.pipeline_of(group.route), group.rows.receiver)
        fields: dict[str, object] = {}
        reasons = [(integration, integration.why_late(group)) for integration in receiver.integrations]
        if undelivered := [as_undelivered(integration, reason) for integration, reason in reasons if reason]:
            fields["undelivered"] = undelivered
        if queued := [
            integration.name for integration in receiver.integrations if integration.is_queued(group)
        ]:
            fields["queued"] = queued
        if _has_yet_to_escalate(receiver, group):
            times_ns = []
            # A quiet route counts no alert as active, but they age while a relief is on duty.
            is_ageing = active.number or (group.rows.muted_by and receiver.has_alternates(group))
            twins = _with_twins(dispatcher, group) if is_ageing else []
            for twin in twins:
                times_ns.append((yield from self.escalation_ns(receiver, twin, active)))  # noqa: PERF401 - it yields
            at_ns = min(filter(None, times_ns), default=None)
            at = None if at_ns is None else format_ms(Time(at_ns))
            fields["escalation"] = {"minAge": format_duration(receiver.min_age_ns), "at": at}
        return fields

    def escalation_ns(
        self, receiver: ReceiverReader, group: Group, active: ActiveAlerts, alert_hash: int | None = None
    ) -> Generator[object, None, int | None]:
        """Forecast when one alert of a group escalates, or else the first of them."""
        state = group.flushed_us, group.due_us, group.is_flushing, self._mutes.refresh_silences()
        known_state, times_ns = self._escalations.get(group, (None, {}))
        if known_state != state or len(times_ns) > _FORECASTS_KEPT:
            times_ns = {}
            self._escalations[group] = state, times_ns

        async def forecast() -> None:
            oldest = self._oldest_alerts(receiver, group, alert_hash)
            coming = Forecast(group, receiver, self.clock, self.clock.now_ns(), choose=oldest)
            times_ns[active, alert_hash] = await coming.first_firing_ns(alert_hash)

        if (active, alert_hash) not in times_ns:
            yield forecast
        return times_ns[active, alert_hash]

    def _oldest_alerts(self, receiver: ReceiverReader, group: Group, alert_hash: int | None) -> OldestAlerts:
        mutes = self._mutes
        return OldestAlerts(
            silences=mutes.silences,
            silence_marks=mutes.silence_marks(),
            inhibitor=mutes.inhibitor,
            inhibition_marks=mutes.inhibition_marks(mutes.inhibitor),
            min_age_ns=receiver.min_age_ns,
            group=group,
            clock=self.clock,
            kept_hash=alert_hash,
        )


def _with_twins(dispatcher: Dispatcher, group: Group) -> list[Group]:
    """The group and those of its twin routes, one of which escalates if the shift changes first."""
    if len(group.route.all_hours) == 1:
        return [group]
    name = group.route.key, group.rows.receiver
    routes = [route for route in dispatcher.root.walk() if (route.key, route.options.receiver) == name]
    groups = (dispatcher.group_of(route, group.labels) for route in routes)
    return [twin for twin in groups if twin is not None]


def _has_yet_to_escalate(receiver: ReceiverReader, group: Group) -> bool:
    if not receiver.min_age_ns or not receiver.integrations:
        return False
    # What has escalated before may be acknowledged, and a further alert then escalates at its own time.
    is_waiting = receiver.escalation(group).has_young and not receiver.escalation(group).has_begun
    return is_waiting or not any(integration.has_any(group.key) for integration in receiver.integrations)


def as_undelivered(integration: IntegrationReader, reason: str) -> dict[str, str]:
    return {"integration": integration.name, "reason": reason[:_ERROR_CHARS_MAX]}
