"""The values that the database gets at one time. They are plain, so that another thread may read them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from amfast.events import Delivered, GroupInfo


class Row(NamedTuple):
    """Something that happened."""

    at_ns: int
    kind: str
    group: GroupInfo | None
    said: str
    """JSON members, each with a comma before it."""
    alerts: Sequence[int] = ()
    """Hashes; of a notification, only of those that fire."""
    resolved: Sequence[int] = ()


class Changes(NamedTuple):
    """Alerts that came to fire or ended: numbers and lines as ``_ext.changes`` writes them."""

    at_ns: int
    said: bytes
    """What the alerts say that came to fire, and which groups they are in."""
    began: bytes
    since: bytes
    ended: bytes
    ended_at: bytes
    may_be_known: bool = False
    """Whether the history may know from before a restart that they fire."""


Notifications = list[tuple[int, Delivered]]
"""Each with its time, the earliest first. There are so many that they have no rows of their own."""

Batch = list[Row | Changes | Notifications]
"""Everything stands in the order in which it happened."""
