"""The pipeline of one receiver: the shared stages one after the other, then all integrations side by side."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from amfast._ext.pipeline import PlainPipeline
from amfast.model.flush import Flush, outcome_of
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, NotifyError
from amfast.notify.attempts import Attempts
from amfast.notify.cached_flush import CachedFlush, cache_of
from amfast.notify.cold_start import ColdStart
from amfast.notify.delivery import Delivery, Renew
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.stages import Inhibit, Settle, Silence, Stage
from amfast.notify.traced import traced
from amfast.runtime.tracing import Attribute, Tracing

_NOTHING: frozenset[int] = frozenset()


class Pipeline(PlainPipeline):
    """Calling it runs one flush, and gives the hashes of alerts whose end is owed until they are not muted any more.

    It raises NotifyError when at least one integration failed.
    """

    __slots__ = ("_attempts", "_muting", "cold_start", "stages")

    deliveries: tuple[Delivery, ...]
    tracing: Tracing

    def __init__(
        self,
        stages: Sequence[Stage],
        deliveries: Sequence[Delivery],
        tracing: Tracing,
        cold_start: ColdStart | None = None,
    ) -> None:
        self._muting = [stage for stage in stages if isinstance(stage, Inhibit | Silence)]
        settled = [stage.settled for stage in stages if isinstance(stage, Settle | Silence)]
        super().__init__(deliveries, tracing, settled, [stage.marks for stage in self._muting])
        self.stages = stages
        self.cold_start = cold_start
        self._attempts = tuple([delivery.attempts for delivery in deliveries])

    @property
    def has_receivers(self) -> bool:
        """False for a receiver without integrations: whatever it is sent ends in silence."""
        return bool(self.deliveries)

    def _cache_passed(self, flush: Flush) -> CachedFlush | None:
        """Note what a flush went by whose alerts were let through."""
        cache = self._new_cache(flush)
        if cache is not None:
            for stage in self._muting:
                cache.depend_on(stage.verdicts(()))
        return cache

    def _cache_now(self, flush: Flush) -> None:
        cache_of(flush)

    def _new_cache(self, flush: Flush) -> CachedFlush | None:
        if not self._can_cache(flush):
            return None
        context = self.deliveries[0].context
        return CachedFlush(
            flush, context.nflog, context.counts, context.recording, self._attempts, self._tell
        )

    def _can_cache(self, flush: Flush) -> bool:
        """Whether it is worth while to note what the flush goes by: it is made again and again, and tells who asked."""
        return (
            bool(self.deliveries)
            and flush.renew is not None
            and (self.cold_start is None or self.cold_start.is_over)
        )

    async def _trace(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        said: dict[str, Attribute] = {
            "alerting.aggregation_group.key": flush.group_key,
            "alerting.alerts.count": len(alerts),
        }
        # Whatever made the group, nobody asked for this flush of it.
        with self.tracing.span("dispatch.AggregationGroup.flush", said, caller={}) as span:
            try:
                return await self._run_traced(flush, alerts)
            except NotifyError:
                span.fail("notification failed")
                raise

    async def _run_traced(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        said: dict[str, Attribute] = {
            "alerting.notify.receiver.name": flush.receiver,
            "alerting.alerts.count": len(alerts),
        }
        with self.tracing.span("notify.RoutingStage.Exec", said):
            return await self._run(flush, alerts)

    async def _run(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        flush, passed = await self._pass_all(flush, alerts)
        if (cache := cache_of(flush)) is not None:
            cache.muted, cache.awaits_turn = flush.muted, bool(passed)
        if passed:
            return await outcome_of(self._tell(flush, passed))
        for delivery in self.deliveries:
            delivery.withhold(flush, passed)
            if cache is not None:
                delivery.note(flush, cache)
        return _NOTHING.union(*[delivery.owed(flush) for delivery in self.deliveries])

    async def _pass_all(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        """What all stages let through, and the flush, which names what they kept back."""
        passed = alerts
        is_traced = self.tracing.tracer is not None
        for stage in self.stages:
            if not passed:
                break
            passed = await (
                self._traced(stage, flush, passed) if is_traced and stage.name else stage(flush, passed)
            )
        if passed is not alerts and self.deliveries and len(passed) < len(alerts):
            told = frozenset(passed.hashes)
            flush = flush.replace(muted=tuple(one for one in alerts.hashes if one not in told))
        if self.deliveries and self.cold_start is not None and not self.cold_start.is_over:
            unsure = await self.cold_start.among(passed)
            if unsure:
                flush = flush.replace(unsure=unsure)
                flush.look_again(self.cold_start.until_us)
        return flush, passed

    async def _renew(self, flush: Flush) -> tuple[Flush, Alerts]:
        """The flush as it would reach its deliveries if it began now."""
        if flush.renew is None:
            raise ValueError("a flush that cannot be renewed")
        flush, alerts = await flush.renew(flush)
        return await self._pass_all(flush.replace(is_renewed=True), alerts)

    async def _traced(self, stage: Stage, flush: Flush, alerts: Alerts) -> Alerts:
        said: dict[str, Attribute] = {
            "alerting.group.key": flush.group_key,
            "alerting.alerts.count": len(alerts),
        }
        with self.tracing.span(f"notify.{stage.name}.Exec", said, stays=True) as span:
            passed = await stage(flush, alerts)
            if len(passed) < len(alerts):
                span.set("alerting.alerts.muted.count", len(alerts) - len(passed))
                span.set("alerting.alerts.filtered.count", len(passed))
                span.set("alerting.suppressed.reason", stage.reason)
            return passed

    async def _fan_out(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """No integration waits for another; a failure is told once all have ended."""
        deliveries = self.deliveries
        if self.tracing.tracer is not None:
            deliveries = tuple(map(traced, deliveries))
        sending = (_deliver(delivery, flush, alerts, self._renew) for delivery in deliveries)
        owed, failures = _NOTHING, []
        for outcome in await asyncio.gather(*sending, return_exceptions=True):
            if isinstance(outcome, NotifyError):
                failures.append(str(outcome.with_traceback(None)))
            elif isinstance(outcome, BaseException):
                raise outcome
            else:
                owed |= outcome
        if failures:
            raise NotifyError("; ".join(failures), retry=False)
        return owed


async def _deliver(delivery: Delivery, flush: Flush, alerts: Alerts, renew: Renew) -> frozenset[int]:
    await delivery.context.clock.sleep(0)  # a task of its own would pass those that wait in line
    return await outcome_of(delivery.deliver(flush, alerts, renew))


def build_pipeline(
    stages: Sequence[Stage],
    integrations: Sequence[Integration],
    context: DeliveryContext,
    attempts: Sequence[Attempts] = (),
) -> Pipeline:
    """The pipeline of a receiver with these integrations; without any, alerts end in silence.

    ``attempts`` is where each of them tells of its attempts, if anybody wants to know.
    """
    told = attempts or [Attempts() for _ in integrations]
    deliveries = tuple(
        Delivery(integration, context, context.breakers.breaker(), its_attempts)
        for integration, its_attempts in zip(integrations, told, strict=True)
    )
    return Pipeline(stages, deliveries, context.tracing, context.cold_start)
