"""Builds a notification log on a virtual clock."""

from typing import NamedTuple

from amfast.notify.log.nflog import NotificationLog
from tests.support.virtual import VirtualClock

HOUR_NS = 3600 * 10**9


class LogKey(NamedTuple):
    """A key with names for its fields, for code that reads them."""

    group_key: bytes
    receiver: str
    integration: str
    idx: int


KEY = LogKey(b"{}:{}", "team", "webhook", 0)


def build(clock: VirtualClock, changes: list[bytes] | None = None) -> NotificationLog:
    log = NotificationLog(clock=clock, retention_ns=120 * HOUR_NS)
    if changes is not None:
        log.on_change = changes.append
    return log
