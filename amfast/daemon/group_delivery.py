"""Says for the summary which notifications of a group have not arrived, and when it escalates."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms
from amfast.notify.delivery import Delivery
from amfast.notify.pending_resolved import Key
from amfast.notify.pipeline import Pipeline

UNANSWERED_US: Final = 10_000_000
"""An attempt without an answer, or a wait for the destination, is reported once it has taken this long."""
_ERROR_CHARS_MAX: Final = 300


def delivery_of(dispatcher: Dispatcher, group: Group, starts_ns: int | None) -> dict[str, object]:
    """Return the members of a group's summary that concern its notifications.

    ``starts_ns`` is the start of its oldest active alert, if it has one.
    """
    pipeline = dispatcher.pipeline_of(group.route)
    if not isinstance(pipeline, Pipeline):
        return {}
    found: dict[str, object] = {}
    if undelivered := list(_undelivered(pipeline, group)):
        found["undelivered"] = undelivered
    entries = (pipeline.context.nflog.peek(_key(group, one)) for one in pipeline.deliveries)
    if pipeline.min_age_ns and pipeline.deliveries and not any(one and one.firing for one in entries):
        at = None if starts_ns is None else format_ms(Time(starts_ns + pipeline.min_age_ns))
        found["escalation"] = {"minAge": format_duration(pipeline.min_age_ns), "at": at}
    return found


def _key(group: Group, delivery: Delivery) -> Key:
    return group.key.encode(), group.members.receiver, delivery.integration.kind, delivery.integration.index


def failing_count(dispatcher: Dispatcher) -> int:
    """Return a number that changes when notifications begin or cease to fail."""
    pipelines = (one for one in dispatcher.pipelines() if isinstance(one, Pipeline))
    return sum(delivery.attempts.failing_count for pipeline in pipelines for delivery in pipeline.deliveries)


def _undelivered(pipeline: Pipeline, group: Group) -> Iterator[dict[str, str]]:
    if group.flushed_us is None or not (group.is_flushing or group.has_failed):
        return
    clock, nflog = pipeline.context.clock, pipeline.context.nflog
    now_us = clock.monotonic_us()
    flushed_for_us = now_us - group.flushed_us
    for delivery in pipeline.deliveries:
        key = _key(group, delivery)
        entry = nflog.peek(key)
        if entry is not None and nflog.age_ns(key, entry, clock.now_ns()) <= flushed_for_us * 1000:
            continue  # This node or a peer has delivered it since the flush began.
        outgoing, waiting = delivery.outgoing(key), pipeline.context.outbox.waiting.get(key)
        is_in_line = outgoing is not None and outgoing.is_in_line
        is_held = is_in_line and waiting is not None and now_us - waiting.since_us >= UNANSWERED_US
        if reason := _reason(delivery, group, now_us, is_held=is_held):
            yield {"integration": f"{key[2]}[{key[3]}]", "reason": reason[:_ERROR_CHARS_MAX]}


def _reason(delivery: Delivery, group: Group, now_us: int, *, is_held: bool) -> str:
    """Say why a notification is late. One that ``is_held`` waits in line for its destination."""
    attempt = delivery.attempts.of(group.key)
    if attempt is not None and attempt.began_us is not None:
        is_overdue = attempt.took_us is None and now_us - attempt.began_us >= UNANSWERED_US
        return attempt.error or ("no answer" if is_overdue or group.has_failed else "")
    # An integration remembers only a few failing groups, so the error of another one has to do.
    latest = delivery.attempts.failing(now_us)
    if latest is not None and (group.has_failed or is_held):
        return latest.error
    return "it waits in line" if is_held else ""
