"""The interface through which a part waits until the cluster is ready after a start."""

from typing import Protocol


class SettlingCluster(Protocol):
    """A cluster settles once: when its members are known and, if alerts are shared, their alerts are stored."""

    @property
    def is_settled(self) -> bool:
        """Whether the cluster has settled, or the settle timeout has passed."""
        ...

    async def wait_settled(self) -> None:
        """Return when :attr:`is_settled` is true."""
        ...
