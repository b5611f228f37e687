"""A delivery as traces show it: a span for each of its steps."""

from __future__ import annotations

from collections.abc import Awaitable

from amfast._ext.delivery import PendingNotification, Telling
from amfast.model.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.notify.delivery import Delivery
from amfast.runtime.tracing import Attribute, Tracing


def traced(delivery: Delivery) -> Delivery:
    """One that does the same, and is seen."""
    integration = _Traced(delivery.integration, delivery.context.tracing)
    return TracedDelivery(integration, delivery.context, delivery.breaker, delivery.attempts)


def _said(flush: Flush, alerts: Alerts) -> dict[str, Attribute]:
    return {"alerting.group.key": flush.group_key, "alerting.alerts.count": len(alerts)}


class TracedDelivery(Delivery):
    """See :func:`traced`."""

    def _news(self, flush: Flush, alerts: Alerts) -> PendingNotification | None:
        with self.context.tracing.span("notify.DedupStage.Exec", _said(flush, alerts), stays=True) as span:
            news = super()._news(flush, alerts)
            if news is not None:
                span.event("notify.DedupStage.Exec nflog needs update")
        return news

    async def _retry(self, telling: Telling) -> bool:
        said: dict[str, Attribute] = {
            "alerting.group.name": telling.flush.receiver,
            "alerting.integration.name": self.integration.kind,
            "alerting.label.values": (self.integration.kind,),
            "alerting.alerts.count": 0 if telling.notification is None else len(telling.notification.alerts),
        }
        with self.context.tracing.span("notify.RetryStage.Exec", said, stays=True) as span:
            try:
                return await super()._retry(telling)
            except NotifyError as error:
                span.fail(str(error))
                raise

    def _succeed(self, telling: Telling) -> Awaitable[None] | None:
        alerts = telling.news.alerts
        with self.context.tracing.span("notify.SetNotifiesStage.Exec", _said(telling.flush, alerts)) as span:
            span.set("alerting.alerts.firing.count", len(alerts.firing))
            span.set("alerting.alerts.resolved.count", len(alerts.resolved))
            return super()._succeed(telling)


class _Traced:
    """An integration with a span for each attempt."""

    def __init__(self, integration: Integration, tracing: Tracing) -> None:
        self.kind, self.index = integration.kind, integration.index
        self.send_resolved = integration.send_resolved
        self._integration, self._tracing = integration, tracing

    async def notify(self, notification: Notification) -> None:
        said: dict[str, Attribute] = {
            "alerting.notify.integration.name": self.kind,
            "alerting.alerts.count": len(notification.alerts),
        }
        with self._tracing.span("notify.Integration.Notify", said, kind="client") as span:
            try:
                await self._integration.notify(notification)
            except NotifyError as error:
                span.set("alerting.notify.error.recoverable", error.retry)
                span.fail(str(error))
                raise
            span.set("alerting.notify.error.recoverable", value=False)
