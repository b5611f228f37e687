"""Ranks the notifications that wait for one destination. A lower rank goes first."""

from collections.abc import Collection, Generator
from enum import IntEnum
from itertools import compress, islice
from typing import Final

from amfast.model.severity import URGENCIES, urgency_of
from amfast.notify.decision.case import REPEAT, Due
from amfast.runtime.slices import STEP_ITEMS

NEW_AND_CRITICAL: Final = 0
"""The best rank: a critical alert has begun to fire. A part of each rate is reserved for such messages."""
RESERVES_OF_REPEATS: Final = 1.5
"""The fifths of a rate that repeats and non-critical resolutions leave free.

One fifth is for critical alerts, and the further half keeps a backlog of repeats from delaying other new alerts.
"""
RESERVES_OF_LAST: Final = 2
"""The fifths of a rate that non-critical alerts which ended unnotified leave free, so as to delay no new alert."""
AGEING_US: Final = 60_000_000
"""Waiting this much longer makes up for being one rank worse, so that better-ranked messages cannot starve others."""
_LAST_US: Final = 2 * 86_400 * 1_000_000
"""This shift of ``order_us`` moves a message behind all others, or before them if it is subtracted.

Two days are enough, because an alert that has ended is reported as lost after one day of waiting.
"""


class RankClass(IntEnum):
    """What a notification reports. Each class has five ranks, one for each severity."""

    FIRING = 0
    RESOLVED = 1
    REPEATED = 2
    MISSED = 3
    """Alerts have ended before the receiver was notified of them."""


def queue_order(rank: int, since_us: int, *, is_reminder: bool = False) -> tuple[int, float]:
    """Return the time by which a message is sorted in the queue, and how many fifths of a rate it has to leave free.

    The message has waited since ``since_us``. ``is_reminder`` says that it is only sent because an acknowledgement has
    ended. A critical reminder is sorted before all messages except new critical alerts. One acknowledgement may end for
    many groups at once, so such reminders may use only half of the permits reserved for new critical alerts.
    """
    order_us = since_us + rank * AGEING_US
    if is_reminder and rank == NEW_AND_CRITICAL:
        return order_us - _LAST_US, 0.5
    if rank >= RankClass.MISSED * URGENCIES:
        return order_us + _LAST_US, 1 if rank == RankClass.MISSED * URGENCIES else RESERVES_OF_LAST
    if rank > RankClass.RESOLVED * URGENCIES:
        return order_us, RESERVES_OF_REPEATS
    if rank == NEW_AND_CRITICAL:
        return order_us, 0
    return order_us, 1


def has_new_firing(rank: int) -> bool:
    """Whether a notification of this rank has an alert that has begun to fire."""
    return rank < RankClass.RESOLVED * URGENCIES


def ranking(due: Due) -> Generator[None, None, int]:
    """Work out the rank of a notification, from its most urgent class and the worst severity in that class.

    The generator yields between steps, so that a large group does not block the event loop.
    """
    rank_class, hashes = rank_class_of(due)
    alerts = due.alerts
    urgency = URGENCIES - 1
    severities = compress(alerts.values_of("severity"), map(hashes.__contains__, alerts.hashes))
    while urgency and (distinct := set(islice(severities, STEP_ITEMS))):
        urgency = min(urgency, *map(urgency_of, distinct))
        if len(alerts) > STEP_ITEMS:
            yield
    if urgency and due.is_only_reminder:
        urgency += 1  # The end of an acknowledgement goes behind a new alert of the same severity.
    return rank_class * URGENCIES + urgency


def rank_class_of(due: Due) -> tuple[RankClass, Collection[int]]:
    """The most urgent class of a notification, and the hashes of the alerts that it is about."""
    firing = due.newly_firing()
    if due.missed or due.reminders:
        firing = (firing - due.missed) | due.reminders
    if firing:
        return RankClass.FIRING, firing
    if due.reason == REPEAT:
        return RankClass.REPEATED, frozenset(due.firing)
    resolved = frozenset(due.sent_alerts.resolved)
    if due.missed and resolved.isdisjoint(due.case.record.firing):
        still_firing = frozenset(due.firing) - due.missed
        if due.is_repeat_due and still_firing:
            return RankClass.REPEATED, still_firing
        return RankClass.MISSED, due.missed
    return RankClass.RESOLVED, resolved.difference(due.case.record.resolved)
