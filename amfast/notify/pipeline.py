"""The pipeline of one receiver: the stages one after the other, then all integrations side by side."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from amfast.dispatch.flush import STAGGER, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, NotifyError
from amfast.notify.attempts import Attempts
from amfast.notify.delivery import Delivery
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.stages import Stage
from amfast.runtime.tracing import Attribute


class Pipeline:
    """See :class:`amfast.dispatch.flush.FlushPipeline`.

    ``attempts`` has the state of each integration, which outlives a reload.
    """

    def __init__(
        self,
        stages: Sequence[Stage],
        integrations: Sequence[Integration],
        context: DeliveryContext,
        attempts: Sequence[Attempts] = (),
    ) -> None:
        self.stages = stages
        self.context = context
        self.deliveries = tuple(
            Delivery(integration, context, its_attempts)
            for integration, its_attempts in zip(
                integrations, attempts or [Attempts() for _ in integrations], strict=True
            )
        )
        self.has_receivers = bool(integrations)

    async def __call__(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Run one flush."""
        context = self.context
        if (wait := context.cluster_settled()) is not None:
            await wait()  # The position among the peers means nothing before the cluster has settled.
            flush, alerts = await flush.group.renew(flush, alerts)
        group: dict[str, Attribute] = {
            "alerting.aggregation_group.key": flush.group_key,
            "alerting.alerts.count": len(alerts),
        }
        routing: dict[str, Attribute] = {
            "alerting.notify.receiver.name": flush.receiver,
            "alerting.alerts.count": len(alerts),
        }
        # A flush begins its own trace, whichever request has made the group.
        with (
            context.tracing.span("dispatch.AggregationGroup.flush", group, caller={}) as span,
            context.tracing.span("notify.RoutingStage.Exec", routing),
        ):
            try:
                return await self._deliver(*await self._run_stages(flush, alerts, is_counted=True))
            except NotifyError:
                span.fail("notification failed")
                raise

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        """The first time after a flush at which another one may notify although no alert has changed; None for never.

        This is the one place that says which flushes explain and replay may skip. The daemon skips none.
        """
        times = [await stage.next_change_ns(flush, alerts) for stage in self.stages]
        times += [delivery.next_repeat_ns(flush) for delivery in self.deliveries]
        return min((time for time in times if time is not None), default=None)

    async def _run_stages(self, flush: Flush, alerts: Alerts, *, is_counted: bool) -> tuple[Flush, Alerts]:
        """Give the alerts that pass all stages, and the flush with the hashes of the others."""
        context, passed = self.context, alerts
        for stage in self.stages:
            count = len(passed)
            if not count:
                break
            attributes: dict[str, Attribute] = {
                "alerting.group.key": flush.group_key,
                "alerting.alerts.count": count,
            }
            with context.tracing.span(stage.span_name, attributes, stays=True) as span:
                passed = await stage(flush, passed)
                if dropped := count - len(passed):
                    span.set("alerting.alerts.muted.count", dropped)
                    span.set("alerting.alerts.filtered.count", len(passed))
                    span.set("alerting.suppressed.reason", stage.reason)
                    if is_counted:
                        context.counts.suppressed[stage.reason] += dropped
        if not self.deliveries:
            return flush, passed
        if len(passed) < len(alerts):
            kept = frozenset(passed.hashes)
            flush = flush._replace(
                muted=tuple([one for one in alerts.hashes if one not in kept]),
                muted_resolved=tuple([one for one in alerts.resolved if one not in kept]),
            )
        cold_start = context.cold_start
        if (
            cold_start is not None
            and not cold_start.is_over
            and (held := await cold_start.maybe_inhibited(passed))
        ):
            flush = flush._replace(maybe_inhibited=held)
            flush.group.flush_by(cold_start.until_us)
        return flush, passed

    async def _deliver(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Wait for the peers that come before this node, and then deliver to each integration."""
        deliveries, clock = self.deliveries, self.context.clock
        if not deliveries or not (
            alerts or any(delivery.has_muted_resolution(flush) for delivery in deliveries)
        ):
            return frozenset[int]().union(*[delivery.keep_pending(flush, alerts) for delivery in deliveries])
        if wait_s := self.context.cluster_wait_s():
            waited_s = (clock.monotonic_us() - flush.began_us) / 1e6 if flush.began_us else 0.0
            await clock.sleep(max(wait_s - waited_s, 0.0))
        delivering = [
            delivery.deliver(flush, alerts, self._renew, wait_s * STAGGER) for delivery in deliveries
        ]
        if len(delivering) == 1:
            return await delivering[0]
        # No integration waits for another, and a failure is raised only when all have ended.
        return _combined(await asyncio.gather(*delivering, return_exceptions=True))

    async def _renew(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        """The flush as it would reach the deliveries if it began now. Its muted alerts are not counted twice."""
        return await self._run_stages(*await flush.group.renew(flush, alerts), is_counted=False)


def _combined(outcomes: Sequence[frozenset[int] | BaseException]) -> frozenset[int]:
    """The pending resolutions of all integrations. Raises NotifyError with the errors of all that have failed."""
    pending: frozenset[int] = frozenset()
    failures = []
    for outcome in outcomes:
        if isinstance(outcome, NotifyError):
            failures.append(str(outcome.with_traceback(None)))
        elif isinstance(outcome, BaseException):
            raise outcome
        else:
            pending |= outcome
    if failures:
        raise NotifyError("; ".join(failures), retry=False)
    return pending
