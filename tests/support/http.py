"""An HTTP client with prepared answers, to test an integration without a server."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.model.alert import Alert
from amfast.model.notification import Integration, Notification
from tests.support.flush_alerts import flushed_alerts
from tests.support.virtual import START_NS


@dataclass
class GivenHttp:
    """Gives one answer after the other, the last one again and again, and keeps what was asked."""

    answers: Sequence[Answer | HttpError] = (Answer(200, b"", {}),)
    asked: list[dict[str, Any]] = field(default_factory=list)

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, method: str, url: str, **more: Any) -> Answer:
        self.asked.append({"method": method, "url": url, **more})
        answer = self.answers[min(len(self.asked), len(self.answers)) - 1]
        if isinstance(answer, HttpError):
            raise answer
        return answer


async def at_once() -> None:
    """Return without a pause."""


def notification(*alerts: Alert, **changed: Any) -> Notification:
    """One notification of these alerts."""
    values: dict[str, Any] = {
        "receiver": "team.a (x)",
        "group_key": '{}:{alertname="X"}',
        "group_labels": {"alertname": "X"},
        "route_labels": {},
        "alerts": flushed_alerts(*alerts),
        "reason": "first notification",
        "external_url": "http://am.example/base",
        "now_ns": START_NS,
    }
    return Notification(**(values | changed))


def notify(integration: Integration, *alerts: Alert, **changed: Any) -> Notification:
    """Make one attempt, and return the notification."""
    made = notification(*alerts, **changed)
    asyncio.run(integration.notify(made))
    return made
