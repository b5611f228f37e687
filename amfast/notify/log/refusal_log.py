"""Tells all members that a group has firing alerts which a node has refused for lack of memory.

Such a group is not over when the alerts that it holds have ended. The members have to know that too, because a sender
may post to one node only, and any of them may be the first to notify. Alertmanager carries the entry along
without looking at it.
"""

from typing import Final

from amfast.model.timestamp import NS
from amfast.notify.log.log_keys import key_of_refusals
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog

BELIEVED_NS: Final = 10 * 60 * NS
"""A refused alert counts as firing for at most this long, as the node cannot tell whose resolutions it refuses."""
RENEWED_NS: Final = 60 * NS
"""An entry is written again only if that prolongs it by more than this."""
_NO_ALERT: Final = (0,)
"""An entry without a firing alert would be kept no longer than ``--data.retention``."""


def refused_until_ns(nflog: NotificationLog, group_key: str) -> int:
    """The wall time until which refused alerts of a group fire; 0 if none was refused."""
    entry = nflog.peek(key_of_refusals(group_key))
    return 0 if entry is None else min(entry.expires_at_ns, entry.timestamp_ns + BELIEVED_NS)


def is_news(nflog: NotificationLog, group_key: str, ends_ns: int, now_ns: int) -> bool:
    """Whether the log has yet to hear that a refused alert of a group fires until about a time."""
    known_ns = refused_until_ns(nflog, group_key)
    return known_ns <= now_ns or min(ends_ns, now_ns + BELIEVED_NS) > known_ns + RENEWED_NS


def record_refusal(nflog: NotificationLog, group_key: str, ends_ns: int, now_ns: int) -> None:
    """Note that a refused alert of a group fires until a time."""
    lasts_ns = min(ends_ns - now_ns, BELIEVED_NS)
    nflog.record(key_of_refusals(group_key), _NO_ALERT, (), lasts_ns // LOGGED_INTERVALS)
