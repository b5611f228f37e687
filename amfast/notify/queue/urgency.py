"""Ranks the notifications that wait for one destination. A lower rank goes first."""

from __future__ import annotations

from collections.abc import Collection, Generator
from enum import IntEnum
from itertools import compress, islice
from typing import Final

from amfast.model.severity import URGENCIES, urgency_of
from amfast.notify.decision.due import REPEAT, Due
from amfast.runtime.slices import STEP_ITEMS

NEW_AND_CRITICAL: Final = 0
"""Part of every rate is reserved for notifications of this rank."""
RESERVES_OF_OLD_NEWS: Final = 1.5
"""Repeats and most resolutions leave so many reserves of a rate; see :func:`order_in_line`."""
RESERVES_OF_LAST: Final = 2
"""What goes behind everything else leaves so many."""
AGEING_US: Final = 60_000_000
"""A notification that has waited this long goes before a new one of the next better rank, so that none starves."""
_LAST_US: Final = 2 * 86_400 * 1_000_000
"""This puts alerts that are over behind everything else. After a day of waiting they are reported as lost."""


class News(IntEnum):
    """What a notification tells its receiver. Each kind has one rank for each severity."""

    FIRING = 0
    RESOLVED = 1
    REPEATED = 2
    MISSED = 3
    """Alerts have ended before the receiver was notified of them."""


def order_in_line(rank: int, since_us: int, *, is_reminder: bool = False) -> tuple[int, float]:
    """The order of a notification that has waited since a time, and how many reserves of a rate it has to leave.

    One reserve is for new critical alerts. Half of another is for the other new alerts and for the resolutions of
    critical ones. Lesser alerts that are over leave all of that, or their backlog would fill all windows.
    Critical alerts whose acknowledgement has ended go before all but new ones. They leave those half of the reserve,
    because one acknowledgement may end for many groups at once.
    """
    order_us = since_us + rank * AGEING_US
    if is_reminder and rank == NEW_AND_CRITICAL:
        return order_us - _LAST_US, 0.5
    if rank >= News.MISSED * URGENCIES:
        return order_us + _LAST_US, 1 if rank == News.MISSED * URGENCIES else RESERVES_OF_LAST
    if rank > News.RESOLVED * URGENCIES:
        return order_us, RESERVES_OF_OLD_NEWS
    if rank == NEW_AND_CRITICAL:
        return order_us, 0
    return order_us, 1


def is_firing_news(rank: int) -> bool:
    """Whether a notification of this rank has an alert that has begun to fire."""
    return rank < News.RESOLVED * URGENCIES


def ranking(due: Due) -> Generator[None, None, int]:
    """Work out the rank of a notification, in steps. Only the alerts for which it is sent count."""
    news, hashes = news_of(due)
    alerts = due.alerts
    urgency = URGENCIES - 1
    severities = compress(alerts.values_of("severity"), map(hashes.__contains__, alerts.hashes))
    while urgency and (distinct := set(islice(severities, STEP_ITEMS))):
        urgency = min(urgency, *map(urgency_of, distinct))
        if len(alerts) > STEP_ITEMS:
            yield
    if urgency and due.is_only_reminder:
        urgency += 1  # A new alert of the same severity goes first.
    return news * URGENCIES + urgency


def news_of(due: Due) -> tuple[News, Collection[int]]:
    """The most urgent news of a notification, and the hashes of the alerts that it is about."""
    firing = due.newly_firing()
    if due.missed or due.reminders:
        firing = (firing - due.missed) | due.reminders
    if firing:
        return News.FIRING, firing
    if due.reason == REPEAT:
        return News.REPEATED, frozenset(due.firing)
    resolved = frozenset(due.sent_alerts.resolved)
    if due.missed and resolved.isdisjoint(due.case.record.firing):
        still_firing = frozenset(due.firing) - due.missed
        if due.is_repeat_due and still_firing:
            return News.REPEATED, still_firing
        return News.MISSED, due.missed
    return News.RESOLVED, resolved.difference(due.case.record.resolved)
