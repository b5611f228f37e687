"""What the answers need to know of the configuration in force."""

from collections.abc import Mapping, Sequence
from typing import Protocol

from amfast.config.types import Config
from amfast.dispatch.route import Route
from amfast.model.health_check import FailedReload
from amfast.model.stranded import Stranded
from amfast.notify.reading.health import HealthReader
from amfast.notify.reading.health_watch import HealthWatch


class InForce(Protocol):
    """See :class:`amfast.daemon.coordinator.Coordinator`."""

    resolve_timeout_ns: int
    warnings: Sequence[str]
    holes: Sequence[str]
    templates_digest: str
    failed_reload: FailedReload | None
    contents_since_ns: tuple[int, int]
    health_watch: HealthWatch

    @property
    def config(self) -> Config: ...

    @property
    def routes(self) -> Route: ...

    @property
    def has_failed_reload(self) -> bool: ...

    @property
    def delay_left_us(self) -> int: ...

    def health(self, receiver: str, /) -> Sequence[HealthReader]: ...

    def is_used(self, receiver: str, /) -> bool: ...

    def stranded(self) -> Sequence[Stranded]: ...

    async def backlogs(self) -> Mapping[tuple[str, str, int], bool]: ...
