"""Wraps the steps of a pipeline in tracing spans, which have the names of Alertmanager's stages.

Each wrapper calls the step that it wraps and decides nothing, so the same code runs with and without tracing.
"""

from functools import partial

from amfast.dispatch.flush import Flush, Outcome
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.notify.decision.due import Due
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import shown_reason
from amfast.notify.log.log_keys import Key
from amfast.notify.pipeline import Pipeline, Step
from amfast.notify.sending.delivery import Delivery, DeliveryTarget, FinishDelivery, Renew, Watch
from amfast.notify.sending.outgoing import Outgoing, Refresh
from amfast.notify.sending.progress import RunEnd
from amfast.notify.view.stages import Stage
from amfast.runtime.tracing import Attribute, CurrentTracer


class _TracedDelivery(Delivery):
    """A delivery with a span for deduplication, for the attempts, and for writing the notification log."""

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        traced = _TracedIntegration(target.integration, context.tracing)
        super().__init__(target._replace(integration=traced), context)

    def begin(self, flush: Flush, alerts: Alerts) -> FinishDelivery:
        """Leave all to the integration's own task, because a span stays the parent of what its task does next."""
        return partial(self._deliver_whole, flush, alerts)

    async def _deliver_whole(
        self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float, watch: Watch | None
    ) -> Outcome:
        finish = super().begin(flush, alerts)
        return finish if isinstance(finish, frozenset) else await finish(renew, stagger_s, watch)

    def _deduplicate(self, key: Key, flush: Flush, alerts: Alerts, *, are_stale: bool = False) -> Due | None:
        with self.context.tracing.span(
            "notify.DedupStage.Exec", _attributes(flush, alerts), stays=True
        ) as span:
            due = super()._deduplicate(key, flush, alerts, are_stale=are_stale)
            if due is not None:
                span.event("notify.DedupStage.Exec nflog needs update")
            return due

    async def _attempt(self, outgoing: Outgoing, refresh: Refresh) -> RunEnd:
        attributes: dict[str, Attribute] = {
            "alerting.group.name": outgoing.flush.receiver,
            "alerting.integration.name": self.integration.kind,
            "alerting.label.values": (self.integration.kind,),
            "alerting.alerts.count": len(outgoing.notification.alerts),
        }
        with self.context.tracing.span("notify.RetryStage.Exec", attributes, stays=True) as span:
            try:
                while (end := await super()._attempt(outgoing, refresh)) is RunEnd.IN_LINE:
                    pass  # The spans end with their task, so the message waits in this one.
            except NotifyError as error:
                span.set("alerting.notify.error.reason", shown_reason(self.integration.kind, error))
                span.set("alerting.notify.receiver.name", outgoing.flush.receiver)
                span.set("alerting.notify.integration.name", self.integration.kind)
                span.set("alerting.notify.integration.index", self.integration.index)
                span.fail(str(error))
                raise
            return end

    def _write_log(self, due: Due, notification: Notification, due_us: int, sent_us: int) -> int:
        with self.context.tracing.span(
            "notify.SetNotifiesStage.Exec", _attributes(due.case.flush, due.alerts)
        ) as span:
            span.set("alerting.alerts.firing.count", len(due.firing))
            span.set("alerting.alerts.resolved.count", len(due.resolved))
            return super()._write_log(due, notification, due_us, sent_us)


class TracedPipeline(Pipeline):
    """A pipeline with a span for each flush and each stage."""

    _delivery_class = _TracedDelivery
    _skips_idle_stages = False
    """Alertmanager's traces have a span for every stage, so there is no short way either."""

    async def __call__(self, flush: Flush, alerts: Alerts) -> Outcome:
        tracing = self.context.tracing
        count = {"alerting.alerts.count": len(alerts)}
        group: dict[str, Attribute] = {"alerting.aggregation_group.key": flush.group_key, **count}
        routing: dict[str, Attribute] = {"alerting.notify.receiver.name": flush.receiver, **count}
        # A flush begins its own trace, whichever request has made the group.
        with (
            tracing.span("dispatch.AggregationGroup.flush", group, caller={}) as span,
            tracing.span("notify.RoutingStage.Exec", routing),
        ):
            try:
                return await super().__call__(flush, alerts)
            except NotifyError:
                span.fail("notification failed")
                raise

    def _step(self, stage: Stage) -> Step:
        return partial(_run_stage, self.context.tracing, stage) if stage.span_name else stage.__call__


async def _run_stage(tracing: CurrentTracer, stage: Stage, flush: Flush, alerts: Alerts) -> Alerts:
    with tracing.span(stage.span_name, _attributes(flush, alerts), stays=True) as span:
        passed = await stage(flush, alerts)
        if len(passed) < len(alerts):
            span.set("alerting.alerts.muted.count", len(alerts) - len(passed))
            span.set("alerting.alerts.filtered.count", len(passed))
            span.set("alerting.suppressed.reason", stage.reason)
        return passed


class _TracedIntegration:
    """An integration with a span for each attempt."""

    def __init__(self, integration: Integration, tracing: CurrentTracer) -> None:
        self.kind, self.index = integration.kind, integration.index
        self.send_resolved = integration.send_resolved
        self._integration = integration
        self._tracing = tracing

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(notification)

    async def notify(self, notification: Notification) -> None:
        attributes: dict[str, Attribute] = {
            "alerting.notify.integration.name": self.kind,
            "alerting.alerts.count": len(notification.alerts),
        }
        with self._tracing.span("notify.Integration.Notify", attributes, kind="client") as span:
            try:
                await self._integration.notify(notification)
            except NotifyError as error:
                span.set("alerting.notify.error.recoverable", error.retry)
                span.fail(str(error))
                raise
            span.set("alerting.notify.error.recoverable", value=False)


def _attributes(flush: Flush, alerts: Alerts) -> dict[str, Attribute]:
    return {"alerting.group.key": flush.group_key, "alerting.alerts.count": len(alerts)}
