"""Says for the summary which notifications of a group have not arrived, and when it escalates."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.explain.forecast import Forecast
from amfast.explain.oldest_alerts import OldestAlerts
from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms
from amfast.notify.health.attempts import UNANSWERED_US
from amfast.notify.health.failure_log import outage_changes
from amfast.notify.log.log_keys import Key, key_of_readings
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery
from amfast.queries.mutes import Mutes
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
        self._clock = clock
        self._escalations: WeakKeyDictionary[Group, tuple[object, dict[object, int | None]]] = (
            WeakKeyDictionary()
        )

    def of(
        self, dispatcher: Dispatcher | None, group: Group, active: ActiveAlerts
    ) -> Generator[object, None, dict[str, object]]:
        """Find the fields in steps. A step that is a function has to be called and awaited."""
        pipeline = dispatcher.pipeline_of(group.route) if dispatcher else None
        if dispatcher is None or not isinstance(pipeline, Pipeline):
            return {}
        fields: dict[str, object] = {}
        if undelivered := list(_undelivered(pipeline, group)):
            fields["undelivered"] = undelivered
        if _has_yet_to_escalate(pipeline, group):
            times_ns = []
            # A quiet route counts no alert as active, but they age while a relief is on duty.
            is_ageing = active.number or (group.rows.muted_by and group.pager.rota.reliefs)
            twins = _with_twins(dispatcher, group) if is_ageing else []
            for twin in twins:
                times_ns.append((yield from self.escalation_ns(pipeline, twin, active)))  # noqa: PERF401 - it yields
            at_ns = min(filter(None, times_ns), default=None)
            at = None if at_ns is None else format_ms(Time(at_ns))
            fields["escalation"] = {"minAge": format_duration(pipeline.min_age_ns), "at": at}
        return fields

    def escalation_ns(
        self, pipeline: Pipeline, group: Group, active: ActiveAlerts, alert_hash: int | None = None
    ) -> Generator[object, None, int | None]:
        """Forecast when one alert of a group escalates, or else the first of them."""
        state = group.flushed_us, group.due_us, group.is_flushing, self._mutes.refresh_silences()
        known_state, times_ns = self._escalations.get(group, (None, {}))
        if known_state != state or len(times_ns) > _FORECASTS_KEPT:
            times_ns = {}
            self._escalations[group] = state, times_ns

        async def forecast() -> None:
            oldest = self._oldest_alerts(pipeline, group, alert_hash)
            coming = Forecast(group, pipeline, self._clock, self._clock.now_ns(), choose=oldest)
            times_ns[active, alert_hash] = await coming.first_firing_ns(alert_hash)

        if (active, alert_hash) not in times_ns:
            yield forecast
        return times_ns[active, alert_hash]

    def _oldest_alerts(self, pipeline: Pipeline, group: Group, alert_hash: int | None) -> OldestAlerts:
        mutes = self._mutes
        return OldestAlerts(
            silences=mutes.silences,
            silence_marks=mutes.silence_marks(),
            inhibitor=mutes.inhibitor,
            inhibition_marks=mutes.inhibition_marks(mutes.inhibitor),
            min_age_ns=pipeline.min_age_ns,
            readings_key=key_of_readings(group.key, group.rows.receiver),
            clock=self._clock,
            kept_hash=alert_hash,
        )


def _with_twins(dispatcher: Dispatcher, group: Group) -> list[Group]:
    """The group and those of its twin routes, one of which escalates if the shift changes first."""
    if len(group.route.shifts) == 1:
        return [group]
    name = group.route.key, group.rows.receiver
    routes = [route for route in dispatcher.root.walk() if (route.key, route.options.receiver) == name]
    groups = (dispatcher.group_of(route, group.labels) for route in routes)
    return [twin for twin in groups if twin is not None]


def _has_yet_to_escalate(pipeline: Pipeline, group: Group) -> bool:
    if not pipeline.min_age_ns or not pipeline.deliveries:
        return False
    entries = (pipeline.context.nflog.peek(_key(group, delivery)) for delivery in pipeline.deliveries)
    # What has escalated before may be acknowledged, and a further alert then escalates at its own time.
    is_waiting = group.escalation.has_young and not group.escalation.has_begun
    return is_waiting or not any(entry and entry.firing for entry in entries)


def _key(group: Group, delivery: Delivery) -> Key:
    return delivery.key_of(group.key, group.rows.receiver)


def deliveries_state(dispatcher: Dispatcher) -> tuple[int, int, int]:
    """Return a value that changes when notifications begin or cease to fail, and when any node notifies."""
    failing = logged = flushing = 0
    for receiver, pipeline in dispatcher.pipelines().items():
        if isinstance(pipeline, Pipeline):
            nflog = pipeline.context.nflog
            failing += sum(delivery.attempts.failing_count for delivery in pipeline.deliveries)
            logged += nflog.changes_of(receiver) + outage_changes(nflog, receiver)
            if pipeline.fallback:
                for delivery in pipeline.fallback.deliveries:
                    logged += nflog.changes_of(delivery.logged_as)
            if pipeline.is_failing(receiver):
                # In an outage that the log has already, a further group is undelivered as soon as it is flushed.
                flushing = dispatcher.flushes_under_way()
    return failing, logged, flushing


def _undelivered(pipeline: Pipeline, group: Group) -> Iterator[dict[str, str]]:
    for delivery in pipeline.deliveries:
        if reason := why_late(pipeline, group, delivery):
            yield as_undelivered(delivery, reason)


def as_undelivered(delivery: Delivery, reason: str) -> dict[str, str]:
    integration = delivery.integration
    return {"integration": f"{integration.kind}[{integration.index}]", "reason": reason[:_ERROR_CHARS_MAX]}


def why_late(pipeline: Pipeline, group: Group, delivery: Delivery) -> str:
    """Say why this node's notification of a group has not arrived; empty if none is late."""
    if group.flushed_us is None or not (group.is_flushing or group.has_failed):
        return ""
    clock, nflog = pipeline.context.clock, pipeline.context.nflog
    now_us = clock.monotonic_us()
    key = _key(group, delivery)
    entry = nflog.peek(key)
    if entry is not None and nflog.age_ns(key, entry, clock.now_ns()) <= (now_us - group.flushed_us) * 1000:
        return ""  # This node or a peer has delivered it since the flush began.
    outgoing = delivery.outgoing(key)
    waiting = pipeline.context.outbox.waiting.get(key)
    is_in_line = outgoing is not None and outgoing.is_in_line
    is_held = is_in_line and waiting is not None and now_us - waiting.since_us >= UNANSWERED_US
    return _reason(delivery, group, now_us, is_held=is_held)


def _reason(delivery: Delivery, group: Group, now_us: int, *, is_held: bool) -> str:
    """Say why a notification is late. One that ``is_held`` waits in line for its destination."""
    attempt = delivery.attempts.of(group.key)
    if attempt is not None and attempt.began_us is not None:
        if trouble := attempt.trouble(now_us):
            return trouble
        return "no answer" if group.has_failed else ""
    # An integration remembers only a few failing groups, so the error of another one has to do.
    latest = delivery.attempts.overdue(now_us)
    if latest is not None and (group.has_failed or is_held):
        return latest.trouble(now_us)
    return "it waits in line" if is_held else ""
