"""Replicates and persists when a channel's last storm notice was sent, and which alerts it named."""

from collections.abc import Iterable
from itertools import islice
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import Destination
from amfast.model.timestamp import NS
from amfast.notify.log.facts import ALERTS_MAX, Fact, Facts, Unsigned, standalone_key
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog

_KEPT_NS: Final = 86_400 * NS
"""The entry of a notice is kept for a day, which is as long as a message waits."""
_DIGEST_RANGE: Final = (1 << 35) - 31
"""A digest lies below this number. Stored facts rely on it."""
_RESOLVED: Final = 3
"""This is added to the digest of a resolved alert, to distinguish it from the firing one. Stored facts rely on it."""


class LoggedNotice(Struct, frozen=True):
    """The last notice of one channel of a destination."""

    digests: frozenset[Unsigned]
    """A :func:`change_digest` for each queued alert that this notice or an earlier one has named.

    Alerts beyond ``ALERTS_MAX`` are not remembered as named, so each later notice names them again.
    """


NOTICES: Final = Facts("notice", LoggedNotice)


def change_digest(alert_hash: int, entry: EntryFields | None, is_resolved: bool) -> int:
    """A number that stands, on all nodes, for a queued alert's change to firing or resolved.

    ``entry`` is the last message of the alert's group, so the same change counts anew after each of its messages.
    """
    return (
        alert_hash + _RESOLVED * is_resolved + (0 if entry is None else entry.timestamp_ns)
    ) % _DIGEST_RANGE


def last_notice(
    nflog: NotificationLog, destination: Destination, channel: bytes
) -> Fact[LoggedNotice] | None:
    """The last notice of a channel, from any node."""
    return NOTICES.get(nflog, _key(destination, channel))


def record_notice(
    nflog: NotificationLog, destination: Destination, channel: bytes, digests: Iterable[int]
) -> None:
    """Log that a notice has arrived."""
    notice = LoggedNotice(frozenset(islice(digests, ALERTS_MAX)))
    NOTICES.put(nflog, _key(destination, channel), notice, _KEPT_NS)
    nflog.hurry()


def _key(destination: Destination, channel: bytes) -> Key:
    return standalone_key(NOTICES.name, (destination.digest + channel).hex(), destination.kind)
