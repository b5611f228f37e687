"""Tells peers, and the next process, when a channel last got the notice of a storm, and what that notice has said.

The cluster keeps one entry for each channel of a destination. The entry is among those of ``queue/rate_log.py``, but
its key is not hexadecimal. So it counts against no rate, and Alertmanager carries it along without reading it.
"""

from collections.abc import Iterable
from itertools import islice
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import Destination
from amfast.model.timestamp import NS
from amfast.notify.log.log_keys import RATE, Key, log_key
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog

_KEPT_NS: Final = 86_400 * NS
"""The entry of a notice is kept for a day, which is as long as a message waits."""
_DIGESTS_MAX: Final = 20_000
"""An entry has at most this many values of :func:`news_digest`, which keeps it small enough for gossip. Alerts beyond
that are not remembered as named, so each later notice names them again.
"""
_DIGEST_RANGE: Final = (1 << 35) - 31
"""A digest lies below this number, so that it takes five bytes of an entry."""
_RESOLVED: Final = 3
"""This is added to the digest of a resolved alert, to tell it from the firing one. Stored entries rely on it."""


def news_digest(alert_hash: int, entry: EntryFields | None, is_resolved: bool) -> int:
    """A number that stands, on all nodes, for the news that an alert fires or is resolved.

    ``entry`` is the last message of the alert's group, so the same news counts anew after each of its messages.
    """
    return (
        alert_hash + _RESOLVED * is_resolved + (0 if entry is None else entry.timestamp_ns)
    ) % _DIGEST_RANGE


def last_notice(nflog: NotificationLog, destination: Destination, channel: bytes) -> EntryFields | None:
    """The log entry of a channel's last notice.

    In place of resolved alerts it lists a :func:`news_digest` for each waiting alert that the channel has been told of.
    """
    return nflog.peek(_key(destination, channel))


def record_notice(
    nflog: NotificationLog, destination: Destination, channel: bytes, digests: Iterable[int]
) -> None:
    """Log that a notice has arrived.

    ``digests`` has a :func:`news_digest` for each waiting alert that this notice or an earlier one has named.
    """
    digests = set(islice(digests, _DIGESTS_MAX))
    nflog.record(_key(destination, channel), (), digests, _KEPT_NS // LOGGED_INTERVALS)
    nflog.hurry()


def _key(destination: Destination, channel: bytes) -> Key:
    return log_key(f"storm {(destination.digest + channel).hex()}", RATE, destination.kind, 0)
