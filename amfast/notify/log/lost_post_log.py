"""Replicates the fact that a node has lost a post of alerts, whose repeats all members may therefore lack.

``alerts/unconfirmed.py`` says what follows from that.
"""

from typing import Final

from msgspec import Struct

from amfast.model.timestamp import NS
from amfast.model.unconfirmed import SENDER_AWAITED_US, LostPosts
from amfast.notify.log.facts import Facts, Unsigned, standalone_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.writer import writer_of


class RunOfLosses(Struct, frozen=True):
    """When the first post of a run was lost. The time of the fact's entry is that of the last loss."""

    first_ns: Unsigned


LOST_POSTS: Final = Facts("lost posts", RunOfLosses, outlasts_retention=True)
_KEY: Final = standalone_key(LOST_POSTS.name, "(all groups)", "requests")


def lost_posts(nflog: NotificationLog) -> LostPosts | None:
    """The latest run of losses in the cluster; None if there has been none for a long time."""
    if (fact := LOST_POSTS.get(nflog, _KEY)) is None:
        return None
    writer = writer_of(fact.entry)
    return LostPosts(min(fact.value.first_ns, writer.at_ns), writer.at_ns, writer.name)


def record_lost_post(nflog: NotificationLog, now_ns: int) -> None:
    """Note a loss. The log gets at most one entry a second."""
    kept_ns = SENDER_AWAITED_US * 1000
    first_ns = now_ns
    if (known := lost_posts(nflog)) is not None and now_ns - known.last_ns < kept_ns:
        if 0 <= now_ns - known.last_ns < NS:
            return
        first_ns = min(known.first_ns, now_ns)
    LOST_POSTS.put(nflog, _KEY, RunOfLosses(first_ns), kept_ns)
