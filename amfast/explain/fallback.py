"""Says what the fallback of a receiver has got of an alert, and when it is notified if a failure goes on."""

from __future__ import annotations

from collections.abc import Callable

from amfast.explain import explanation as ex
from amfast.notify.health.attempts import Attempt
from amfast.notify.health.failing import failing
from amfast.notify.health.failure_log import clock_since_ns, failing_since_ns
from amfast.notify.log.log_keys import LogKey
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery


def fallback_of(
    pipeline: Pipeline,
    group_key: str,
    regular_flush_ns: int | None,
    last: Callable[[LogKey, bool], ex.LastNotification | None],
    attempt: Callable[[Attempt | None], ex.ExplainedAttempt | None],
) -> ex.ExplainedFallback | None:
    """The state of a group's fallback; None if its receiver has none. ``last`` looks the alert up in the log."""
    fallback = pipeline.fallback
    if fallback is None:
        return None
    settings = fallback.settings
    nflog = pipeline.context.nflog
    keys = [delivery.key_of(group_key, settings.owner) for delivery in pipeline.deliveries]
    clocks_ns = [
        (failing_ns, clock_since_ns(nflog, key, failing_ns))
        for key in keys
        if (failing_ns := failing_since_ns(nflog, key))
    ]
    since_ns = min((clock_ns for _, clock_ns in clocks_ns), default=None)
    integrations = tuple(
        ex.ExplainedIntegration(
            kind=(integration := delivery.integration).kind,
            index=integration.index,
            send_resolved=integration.send_resolved,
            last=last(
                LogKey(*delivery.key_of(group_key, settings.owner)),
                integration.send_resolved,
            ),
            next=None,
            attempt=attempt(delivery.attempts.of(group_key)),
            is_refusing=False,
            failure=failure_of(settings.receiver, delivery, pipeline),
        )
        for delivery in fallback.deliveries
    )
    due_ns = min((fallback.clock.due_ns(*times_ns) for times_ns in clocks_ns), default=None)
    is_lacking = not all(explained.last and explained.last.fires for explained in integrations)
    if is_lacking and regular_flush_ns and since_ns and due_ns and due_ns <= pipeline.context.clock.now_ns():
        # A fallback that has been due already gets further alerts at the group's interval.
        due_ns = fallback.clock.due_ns(regular_flush_ns, since_ns)
    return ex.ExplainedFallback(settings.receiver, settings.after_ns, since_ns, due_ns, integrations)


def failure_of(receiver: str, delivery: Delivery, pipeline: Pipeline) -> tuple[int, str] | None:
    """See :attr:`amfast.explain.explanation.ExplainedIntegration.failure`."""
    name = receiver, delivery.integration.kind, delivery.integration.index
    context = pipeline.context
    failure = failing(context.nflog, name, delivery.attempts, context.clock)
    return None if failure is None else (failure.since_ns, failure.error)
