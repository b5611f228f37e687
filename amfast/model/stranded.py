"""Incidents that no node can close."""

from msgspec import Struct

from amfast.model.wire import Natural


class Stranded(Struct, frozen=True):
    """The incidents at one kind of service of a receiver whose destination has left the configuration."""

    receiver: str
    kind: str
    group_keys: tuple[str, ...]
    """These are the groups of the first few."""
    count: Natural
