"""Sends a test alert through the integrations of a receiver that are failing, since only a delivery ends that.

A quiet receiver, or a fallback, may not get a real alert for months after its service was mended.
"""

from __future__ import annotations

import asyncio
from typing import Final

from amfast.daemon import sample_alerts
from amfast.daemon.coordinator import Coordinator
from amfast.events import Delivered, GroupInfo, Recording
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.notify.attempts import UNANSWERED_US
from amfast.notify.dedup import FIRST
from amfast.notify.failure_log import end_outage
from amfast.runtime.clock import Clock
from amfast.web.ports import Retested

_LABELS: Final = {"alertname": "TestAlert"}
_GROUP_KEY: Final = 'test:{alertname="TestAlert"}'
"""No route makes such a key, so the test neither joins nor closes a real incident."""


class Retests:
    """Tests receivers again when somebody asks for it."""

    def __init__(
        self, coordinator: Coordinator, recording: Recording, clock: Clock, external_url: str
    ) -> None:
        self._coordinator = coordinator
        self._recording = recording
        self._clock = clock
        self._external_url = external_url
        self._turn = asyncio.Lock()
        """Requests go one after the other, so that a second one finds the failure ended and sends nothing."""

    async def retest(self, receiver: str) -> list[Retested]:
        """Try each failing integration of a receiver once."""
        async with self._turn:
            failing = self._coordinator.failing()
            integrations = [delivery.integration for delivery in self._coordinator.deliveries(receiver)]
            return await asyncio.gather(
                *(
                    self._retest(receiver, integration)
                    for integration in integrations
                    if (receiver, integration.kind, integration.index) in failing
                )
            )

    async def _retest(self, receiver: str, integration: Integration) -> Retested:
        body = sample_alerts.body_of({}, {})
        error = await self._send(receiver, integration, body)
        if not error and integration.send_resolved:  # This closes the incident that the test has opened.
            error = await self._send(
                receiver, integration, sample_alerts.resolved(body, self._clock.now_ns())
            )
        if not error:
            end_outage(self._coordinator.nflog, (b"", receiver, integration.kind, integration.index))
        return Retested(integration.kind, integration.index, error)

    async def _send(self, receiver: str, integration: Integration, body: bytes) -> str:
        """Make one attempt, and return its error."""
        now_ns = self._clock.now_ns()
        alerts = sample_alerts.alerts_of(body, now_ns)
        notification = Notification(
            receiver=receiver,
            group_key=_GROUP_KEY,
            group_labels=_LABELS,
            route_labels={},
            alerts=alerts,
            reason=FIRST,
            external_url=self._external_url,
            now_ns=now_ns,
        )
        try:
            async with asyncio.timeout(UNANSWERED_US / 1e6):
                await integration.notify(notification)
        except NotifyError as error:
            return str(error)
        except TimeoutError:
            return "no answer"
        if (keep := self._recording.keep) is not None:
            group = GroupInfo(_GROUP_KEY, _LABELS, receiver, name=(_GROUP_KEY, ()))
            keep(
                Delivered(group, integration.kind, integration.index, "test", alerts.firing, alerts.resolved)
            )
        return ""
