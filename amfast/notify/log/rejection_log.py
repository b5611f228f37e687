"""Replicates the fact that a group has firing alerts which a node has rejected for lack of memory.

Such a group is not resolved when its stored alerts are. All members have to know that, because a sender
may post to one node only, and any of them may be the first to notify.
"""

from typing import Final

from msgspec import Struct

from amfast.model.timestamp import NS
from amfast.notify.log.facts import Facts, Unsigned, standalone_key
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog

BELIEVED_NS: Final = 10 * 60 * NS
"""A rejected alert counts as firing for at most this long, as the node does not know whose resolutions it rejects."""
RENEWED_NS: Final = 60 * NS
"""The fact is written again only if that prolongs it by more than this."""


class RejectedAlerts(Struct, frozen=True):
    """Until when the rejected alerts of a group fire."""

    until_ns: Unsigned


REJECTIONS: Final = Facts("refusal", RejectedAlerts, outlasts_retention=True)


def rejected_until_ns(nflog: NotificationLog, group_key: str) -> int:
    """The wall time until which rejected alerts of a group fire; 0 if none was rejected."""
    fact = REJECTIONS.get(nflog, _key(group_key))
    return 0 if fact is None else min(fact.value.until_ns, fact.entry.timestamp_ns + BELIEVED_NS)


def is_unlogged(nflog: NotificationLog, group_key: str, ends_ns: int, now_ns: int) -> bool:
    """Whether the log does not yet say that a rejected alert of a group fires until about a time."""
    known_ns = rejected_until_ns(nflog, group_key)
    return known_ns <= now_ns or min(ends_ns, now_ns + BELIEVED_NS) > known_ns + RENEWED_NS


def record_rejection(nflog: NotificationLog, group_key: str, ends_ns: int, now_ns: int) -> None:
    """Note that a rejected alert of a group fires until a time."""
    lasts_ns = min(ends_ns - now_ns, BELIEVED_NS)
    REJECTIONS.put(nflog, _key(group_key), RejectedAlerts(now_ns + lasts_ns), lasts_ns)


def _key(group_key: str) -> Key:
    return standalone_key(REJECTIONS.name, group_key, "memory")
