"""What the answers need to know of the configuration in force."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from amfast.config.types import Config
from amfast.dispatch.route import Route
from amfast.notify.health.attempts import TrackedIntegration
from amfast.notify.health.failing import Failing
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.sending.delivery import Delivery


class InForce(Protocol):
    """See :class:`amfast.daemon.coordinator.Coordinator`."""

    resolve_timeout_ns: int
    warnings: Sequence[str]
    holes: Sequence[str]
    templates_digest: str

    @property
    def config(self) -> Config: ...

    @property
    def routes(self) -> Route: ...

    @property
    def has_failed_reload(self) -> bool: ...

    @property
    def delay_left_us(self) -> int: ...

    def integrations(self, receiver: str, /) -> Sequence[TrackedIntegration]: ...

    @property
    def nflog(self) -> NotificationLog: ...

    def deliveries(self, receiver: str, /) -> Sequence[Delivery]: ...

    def is_used(self, receiver: str, /) -> bool: ...

    def service_of(self, name: IntegrationName, /) -> str: ...

    def failing(self) -> dict[IntegrationName, Failing]: ...

    async def backlogs(self) -> Sequence[tuple[str, str, int]]: ...
