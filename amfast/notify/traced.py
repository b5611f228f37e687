"""Wraps the steps of a pipeline in tracing spans, which have the names of Alertmanager's stages.

Each wrapper calls the step that it wraps and decides nothing, so the same code runs with and without tracing. As in
Alertmanager, each span is the parent of the next. ``View.trace`` carries it from the flush to the reconciler's tasks.
"""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from copy import replace

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification, NotifyError
from amfast.notify.decision.case import Due, View
from amfast.notify.health.metrics import shown_reason
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery
from amfast.notify.stages.stage import Stage
from amfast.runtime.tracing import Attribute, CurrentTracer, TraceSpan


@contextmanager
def _span(
    tracing: CurrentTracer, name: str, view: View, attributes: Mapping[str, Attribute] | None = None
) -> Iterator[TraceSpan]:
    """Open a span below that of a view, and make it the view's."""
    attributes = attributes or {
        "alerting.group.key": view.flush.group_key,
        "alerting.alerts.count": len(view.alerts),
    }
    with tracing.span(name, attributes, caller=view.trace or None) as span:
        view.trace = tracing.headers()
        yield span


class _TracedDelivery(Delivery):
    """A delivery with a span for deduplication, for each attempt, and for writing the notification log."""

    def deduplicate(self, view: View, stale_alerts: Alerts | None = None) -> Due | None:
        view = replace(view)  # The other integrations' spans have the same parent as this one.
        with _span(self.context.tracing, "notify.DedupStage.Exec", view) as span:
            due = super().deduplicate(view, stale_alerts)
            if due is not None:
                span.event("notify.DedupStage.Exec nflog needs update")
            return due

    async def notify(self, due: Due, notification: Notification) -> None:
        tracing, kind, receiver = self.context.tracing, self.role.kind, due.case.flush.receiver
        count = {"alerting.alerts.count": len(notification.alerts)}
        stage = {
            "alerting.group.name": receiver,
            "alerting.integration.name": kind,
            "alerting.label.values": (kind,),
        }
        with (
            _span(tracing, "notify.RetryStage.Exec", due.case.view, {**stage, **count}) as retry,
            tracing.span(
                "notify.Integration.Notify",
                {"alerting.notify.integration.name": kind, **count},
                kind="client",
            ) as span,
        ):
            try:
                await super().notify(due, notification)
            except NotifyError as error:
                span.set("alerting.notify.error.recoverable", error.retry)
                retry.set("alerting.notify.error.reason", shown_reason(kind, error))
                retry.set("alerting.notify.receiver.name", receiver)
                retry.set("alerting.notify.integration.name", kind)
                retry.set("alerting.notify.integration.index", self.integration.index)
                span.fail(str(error))
                retry.fail(str(error))
                raise
            span.set("alerting.notify.error.recoverable", value=False)

    def _write_log(self, due: Due, notification: Notification, due_us: int, sent_us: int) -> int:
        with _span(self.context.tracing, "notify.SetNotifiesStage.Exec", due.case.view) as span:
            span.set("alerting.alerts.firing.count", len(due.firing))
            span.set("alerting.alerts.resolved.count", len(due.resolved))
            return super()._write_log(due, notification, due_us, sent_us)


class TracedPipeline(Pipeline):
    """A pipeline with a span for each flush and each stage."""

    _delivery_class = _TracedDelivery

    async def __call__(self, flush: Flush) -> None:
        tracing = self.context.tracing
        count = {"alerting.alerts.count": len(flush.alerts)}
        group: dict[str, Attribute] = {"alerting.aggregation_group.key": flush.group_key, **count}
        routing: dict[str, Attribute] = {"alerting.notify.receiver.name": flush.receiver, **count}
        # A flush begins its own trace, whichever request has made the group.
        with (
            tracing.span("dispatch.AggregationGroup.flush", group, caller={}),
            tracing.span("notify.RoutingStage.Exec", routing),
        ):
            await super().__call__(flush)

    async def renew(self, before: View) -> View:
        """The spans of the stages that run again belong to the trace of the flush."""
        with _span(self.context.tracing, "notify.RoutingStage.Exec", replace(before)):
            return await super().renew(before)

    async def _run_stage(self, stage: Stage, view: View) -> None:
        if not stage.span_name:
            await stage.run(view)
            return
        count = len(view.alerts)
        with _span(self.context.tracing, stage.span_name, view) as span:
            await stage.run(view)
            if (passed := len(view.alerts)) < count:
                span.set("alerting.alerts.muted.count", count - passed)
                span.set("alerting.alerts.filtered.count", passed)
                span.set("alerting.suppressed.reason", stage.reason)
