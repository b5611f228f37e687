"""Tells all members that a node has lost a post of alerts, whose repeats they may therefore all lack.

``alerts/unconfirmed.py`` says what follows from that. The entry's time is that of the last loss, and in place of a
firing alert it has the time of the first.
"""

from amfast.model.timestamp import NS
from amfast.model.unconfirmed import SENDER_AWAITED_US, LostPosts
from amfast.notify.log.log_keys import key_of_lost_posts
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog
from amfast.notify.log.writer import writer_of


def lost_posts(nflog: NotificationLog) -> LostPosts | None:
    """The latest run of losses in the cluster; None if there has been none for a long time."""
    entry = nflog.peek(key_of_lost_posts())
    if entry is None or not entry.firing:
        return None
    writer = writer_of(entry)
    return LostPosts(min(entry.firing[0], writer.at_ns), writer.at_ns, writer.name)


def record_lost_post(nflog: NotificationLog, now_ns: int) -> None:
    """Note a loss. The log gets at most one entry a second."""
    kept_ns = SENDER_AWAITED_US * 1000
    first_ns = now_ns
    if (known := lost_posts(nflog)) is not None and now_ns - known.last_ns < kept_ns:
        if 0 <= now_ns - known.last_ns < NS:
            return
        first_ns = min(known.first_ns, now_ns)
    nflog.record(key_of_lost_posts(), (first_ns,), (), kept_ns // LOGGED_INTERVALS)
