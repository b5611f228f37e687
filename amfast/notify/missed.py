"""Decides what becomes of alerts that have ended before their receiver was notified of them.

Such an alert is never announced as firing. If it was only waiting for its turn, the receiver gets it as resolved, also
without ``send_resolved``. If the service was down all the while, nobody wants a backlog of old alerts when it is back.
The alert is then *lost*: the log and the history say that it never arrived, and the fallback gets it. The fallback also
gets one that is still on its way when ``fallback_after`` is over. Nobody stands behind a fallback, so that is tried for
a day even if it is down too.

An attempt without an answer may have opened an incident all the same. So a service that keeps incidents, or the program
behind a webhook, is still owed the resolution of such a lost alert.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from amfast.dispatch.flush import Flush
from amfast.events import NotNotified
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.model.notification import NotifyError
from amfast.model.span import Span
from amfast.notify.dedup import Due
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.entries import firing_in
from amfast.notify.failure_log import logged_outage
from amfast.notify.log_keys import Key, key_of_lost
from amfast.notify.nflog import NotificationLog
from amfast.notify.outbox import DAY_US
from amfast.notify.receiver_data import with_texts

NEVER_ARRIVED: Final = "never arrived, and the alerts have resolved meanwhile"
NEVER_CONFIRMED: Final = "never arrived as far as the node knows, and the alerts have resolved meanwhile"
"""The same after an attempt without an answer."""
WAITED_FOR_TURN: Final = "it waited for its turn"
WAITED_FOR_PEERS: Final = "the node waited for its peers, and none of them notified"
WAITED_EARLIER: Final = "the node no longer knows why it waited"
"""One of these three stands in place of an error if an alert was lost, and no failure of its service is known."""
ENDED_IN_LINE: Final = ", with alerts that ended while it waited"
"""The history has this after the reason of a notification, and explain looks for it."""
AS_FALLBACK: Final = ", as the fallback of "
"""The same for a notification of a fallback. The name of the receiver that has failed follows."""
CUT: Final = ", cut to fit"
"""The same, at the very end, for a message that has only counted some of its alerts."""
MISSED_LABEL: Final = "amfast_ended_unnotified"
"""This route label counts the alerts of a message that have ended before the receiver was notified of them."""
_NOTHING: Final[frozenset[int]] = frozenset()
_KEPT_NS: Final = 3600 * 10**9
_REFUSED: Final = with_texts(b"", {"refused": "true"})


class Missed(NamedTuple):
    """The hashes of the alerts that have ended unannounced."""

    key: Key
    to_send: frozenset[int]
    lost: frozenset[int]
    since_ns: int
    """The wall time since which the lost ones have waited."""
    spans: Mapping[int, Span] = MappingProxyType({})
    """When the incident of each began, and when it last fired."""


def sort_out(
    context: DeliveryContext, key: Key, flush: Flush, alerts: Alerts, *, can_send: bool, has_fallback: bool
) -> Missed:
    """Find the missed ones among the alerts that have passed the stages, and report those that are lost."""
    nflog = context.nflog
    waiting = context.outbox.waiting.get(key)
    unannounced = still_owed(nflog, key, flush, has_fallback=has_fallback)
    ended = unannounced.intersection(alerts.resolved)
    lost = _NOTHING
    since_ns = 0
    if ended:
        waited_us = _waited_us(context, key)
        since_ns = context.clock.now_ns() - waited_us * 1000
        # A node that was still in its peer wait cannot know that the service was down, so it is told.
        lost_key = key_of_lost(key)
        if (lost_entry := nflog.peek(lost_key)) is not None and lost_entry.timestamp_ns >= since_ns:
            lost = ended.intersection(lost_entry.resolved)
        outage = None if waiting is None else waiting.outage
        cause = None if flush.fallback_for else outage
        if not can_send and outage is None and _is_left_to_first_member(context, key):
            unannounced = unannounced - (ended - lost)
            ended = lost
        elif waited_us > DAY_US or not can_send:
            cause = outage or NotifyError(reason_without_attempt(context, key), retry=False)
        if cause is not None and lost != ended:
            _report(context, key, flush, ended - lost, cause)
            if cause.retry:
                nflog.record(lost_key, (), ended, _KEPT_NS)
            else:
                nflog.record(lost_key, (), ended | refused_for_good(nflog, key, alerts), _KEPT_NS, _REFUSED)
            lost = ended
        if waiting is not None and (maybe_open := lost & waiting.unconfirmed):
            nflog.pending_resolved.keep(key, nflog.pending_resolved.of(key) | maybe_open, flush.next_us)
    nflog.unannounced.keep(key, unannounced - lost, flush.next_us)
    return Missed(key, ended - lost, lost, since_ns, _spans(alerts, lost))


def still_owed(nflog: NotificationLog, key: Key, flush: Flush, *, has_fallback: bool) -> frozenset[int]:
    """The unannounced alerts, without those that were silenced or inhibited meanwhile and are owed to nobody.

    A quiet time only puts them off. They were due before it began, and nobody has chosen not to hear of them. Where
    there is a fallback, the same holds for a mute that begins after their end, unless it is an acknowledgement.
    """
    unannounced = nflog.unannounced.of(key)
    if flush.is_quiet_time:
        return unannounced
    put_off = flush.muted_after_end if has_fallback else _NOTHING
    if flush.acknowledged is not None:
        put_off -= flush.acknowledged.hashes
    return unannounced - frozenset(flush.muted).difference(put_off)


def refused_for_good(nflog: NotificationLog, key: Key, alerts: Alerts) -> frozenset[int]:
    """The resolved alerts that were lost because the service refused their message, as for its size.

    Later messages leave them out, or they would be refused too. After any other failure a request may have arrived
    without an answer, so its alerts stay in them.
    """
    lost_entry = nflog.peek(key_of_lost(key))
    if lost_entry is None or lost_entry.receiver_data != _REFUSED:
        return _NOTHING
    return frozenset(alerts.resolved).intersection(lost_entry.resolved)


def note_too_large(nflog: NotificationLog, due: Due) -> None:
    """Have later messages leave out the resolved alerts of a refused one that the integration has never had as firing.

    A storm that begins and ends between two flushes would otherwise block its group for ever.
    """
    unknown = frozenset(due.resolved).difference(firing_in(due.entry), due.missed)
    if unknown:
        refused = unknown | refused_for_good(nflog, due.key, due.alerts)
        nflog.record(key_of_lost(due.key), (), refused, _KEPT_NS, _REFUSED)


def still_waiting(context: DeliveryContext, key: Key, alerts: Alerts) -> Missed:
    """The missed alerts that an integration has yet to get. Once the fallback is due, they count as lost for it."""
    ended = context.nflog.unannounced.of(key).intersection(alerts.resolved)
    since_ns = context.clock.now_ns() - _waited_us(context, key) * 1000
    return Missed(key, _NOTHING, ended, since_ns, _spans(alerts, ended))


def reason_without_attempt(context: DeliveryContext, key: Key) -> str:
    """After a restart, or at a node whose turn has not come, only the log knows that the service has failed."""
    outage = logged_outage(context.nflog, key)
    if outage is not None and outage.error and not outage.set_aside:
        return outage.error
    waiting = context.outbox.waiting.get(key)
    if waiting is None:
        # The alerts are owed from before a restart, and an outage may have ended since.
        return WAITED_EARLIER
    was_never_queued = not (waiting.queued_us or waiting.was_owed_before)
    if context.cluster_wait_s() and was_never_queued:
        return WAITED_FOR_PEERS
    return WAITED_FOR_TURN


def _is_left_to_first_member(context: DeliveryContext, key: Key) -> bool:
    """Whether alerts have ended within a mere peer wait, behind a member that had them too.

    Flapping puts the flushes of the nodes out of step. Say that the first node flushes at 0 s and 300 s, and this one
    at 100 s. An alert that fires from 90 s to 110 s is then a blip that a single node would not notify either. If the
    first node did owe it, that node reports the loss.
    """
    if reason_without_attempt(context, key) != WAITED_FOR_PEERS:
        return False
    return context.has_first_member_flushed(context.outbox.waiting[key].since_us)


def _waited_us(context: DeliveryContext, key: Key) -> int:
    waiting = context.outbox.waiting.get(key)
    if waiting is None:
        return 0
    return context.clock.monotonic_us() - waiting.since_us


def _spans(alerts: Alerts, hashes: frozenset[int]) -> dict[int, Span]:
    if not hashes:
        return {}
    ended = only(alerts, hashes)
    incidents = zip(ended.hashes, ended.incidents_ns(0, len(ended)), ended, strict=True)
    return {alert_hash: Span(began_ns, alert.ends_at_ns) for alert_hash, began_ns, alert in incidents}


def _report(
    context: DeliveryContext, key: Key, flush: Flush, lost: frozenset[int], cause: NotifyError
) -> None:
    why = str(cause)
    context.counts.of(key[2], flush.receiver).failures[cause.reason] += 1
    attrs = {"receiver": flush.receiver, "integration": f"{key[2]}[{key[3]}]", "aggrGroup": flush.group_key}
    doubt = " as far as the node knows" if cause.may_have_arrived else ""
    text = f"A notification never arrived{doubt}, and its alerts have resolved"
    context.log.error(text, extra={"attrs": {**attrs, "alerts": len(lost), "err": why}})
    if (to_history := context.recording.to_history) is not None and flush.group_info is not None:
        outcome = NEVER_CONFIRMED if cause.may_have_arrived else NEVER_ARRIVED
        error = f"{outcome}: {why}"
        attempt = flush.group_info, key[2], key[3], tuple(sorted(lost)), (), error, 0
        to_history(NotNotified(*attempt, goes_on=False, may_have_arrived=cause.may_have_arrived))
