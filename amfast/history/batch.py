"""The values of one write to the database. They refer to no live state, so that another thread may read them."""

from collections.abc import Sequence
from typing import NamedTuple

from amfast.events import Delivered, GroupInfo


class EventRow(NamedTuple):
    """One event, formatted for the database."""

    at_ns: int
    kind: str
    group: GroupInfo | None
    details: str
    """This text has JSON fields, each preceded by a comma."""
    alerts: Sequence[int] = ()
    """These are the hashes of the alerts. A notification lists only its firing ones here."""
    resolved: Sequence[int] = ()
    started_ns: int = 0
    """A mute that an earlier process may have recorded too has the start of this one here."""


class Changes(NamedTuple):
    """Alerts that began to fire or were resolved, as ``_ext/messages/changes.pyx`` writes them."""

    at_ns: int
    details: bytes
    """Each alert that began to fire has a line with its JSON and its groups."""
    began: bytes
    since: bytes
    ended: bytes
    ended_at: bytes
    may_be_known: bool = False
    """The history may know from before a failure of the disk that these alerts fire."""
    reported_at: bytes = b""
    """This has when each resolved alert was last reported."""
    is_restored: bool = False
    """Whether these are the alerts that the process has read from disk."""
    is_inherited: bool = False
    """Whether this is one alert that gets its labels and its end, but no start (``inherited_ends.py``)."""


Notifications = list[tuple[int, Delivered]]
"""Notifications come with their times, the earliest first. They are too many to have rows of their own."""

Batch = list[EventRow | Changes | Notifications]
"""A batch is in chronological order."""
