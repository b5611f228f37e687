"""Decides what becomes of alerts that have ended before their receiver was notified of them.

Such an alert is never announced as firing. If it was only waiting for its turn, the receiver gets it as resolved, also
without ``send_resolved``. If the service was down all the while, nobody wants a backlog of old alerts when it is back.
The alert is then *lost*: the log and the history say that it never arrived, and the fallback gets it.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from amfast.dispatch.flush import Flush
from amfast.events import NotNotified
from amfast.model.flush_alerts import Alerts
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.outbox import DAY_US
from amfast.notify.pending_resolved import Key

NEVER_ARRIVED: Final = "never arrived, and the alerts have resolved meanwhile"
_NOTHING: Final[frozenset[int]] = frozenset()
_KEPT_NS: Final = 3600 * 10**9


class Missed(NamedTuple):
    """The hashes of the alerts that have ended unannounced."""

    to_send: frozenset[int] = _NOTHING
    lost: frozenset[int] = _NOTHING
    since_ns: int = 0
    """The wall time since which the lost ones have waited."""


def sort_out(context: DeliveryContext, key: Key, flush: Flush, alerts: Alerts) -> Missed:
    """Find the missed ones among the alerts that have passed the stages, and report those that are lost."""
    nflog, waiting = context.nflog, context.outbox.waiting.get(key)
    # An alert that somebody has muted meanwhile is owed to nobody.
    unannounced = nflog.unannounced.of(key).intersection(alerts.hashes)
    ended = unannounced.intersection(alerts.resolved)
    missed = Missed(ended)
    if ended and waiting is not None:
        waited_us = context.clock.monotonic_us() - waiting.since_us
        since_ns = context.clock.now_ns() - waited_us * 1000
        # A node that was still in its peer wait cannot know that the service was down, so it is told.
        told_key = key[0], f"{key[1]} (never arrived)", key[2], key[3]
        told = nflog.peek(told_key)
        lost = _NOTHING if told is None or told.timestamp_ns < since_ns else ended.intersection(told.resolved)
        if lost != ended and (waiting.outage is not None or waited_us > DAY_US):
            _report(context, key, flush, ended - lost, str(waiting.outage or "it has waited for a day"))
            context.counts.of(key[2], flush.receiver).failures[
                waiting.outage.reason if waiting.outage else "other"
            ] += 1
            nflog.record(told_key, (), ended, _KEPT_NS)
            lost = ended
        missed = Missed(ended - lost, lost, since_ns)
    nflog.unannounced.keep(key, unannounced - missed.lost, flush.next_us)
    return missed


def _report(context: DeliveryContext, key: Key, flush: Flush, lost: frozenset[int], why: str) -> None:
    attrs = {"receiver": flush.receiver, "integration": f"{key[2]}[{key[3]}]", "aggrGroup": flush.group_key}
    text = "A notification never arrived, and its alerts have resolved"
    context.log.error(text, extra={"attrs": {**attrs, "alerts": len(lost), "err": why}})
    if (keep := context.recording.keep) is not None and flush.group_info is not None:
        error = f"{NEVER_ARRIVED}: {why}"
        keep(NotNotified(flush.group_info, key[2], key[3], tuple(sorted(lost)), (), error, 0, goes_on=False))
