"""Decides what becomes of alerts that have ended before their receiver was notified of them.

Such a *missed* alert was due, so it is announced as firing all the same, behind the alerts that still fire. From then
on it is like any notified alert that has ended, and the first flush that finds it over sends its resolution.

Nobody wants a backlog of old alerts after a long outage. So if the service stays down for longer than Alertmanager
would retry, or refuses the message for good, the alert is *lost*: the log, the history and the health say that it never
arrived, and the fallback gets it. The fallback also gets one that is still on its way when ``fallback_after`` is over.
Nobody stands behind a fallback, so that is tried for a day even if it is down too.

For example, ``group_interval`` is 5 minutes, and Slack is down from 10:00. An alert fires from 10:01 to 10:03. If Slack
is back by 10:08, it gets the alert as firing, and then as resolved. If an attempt fails after 10:08, the alert is lost.

An attempt without an answer may have opened an incident all the same. So a service that keeps incidents, or the program
behind a webhook, is still owed the resolution of such a lost alert.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from amfast.dispatch.flush import FLUSH_TIME_MIN_S, Flush
from amfast.events import NotNotified
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import format_labels
from amfast.model.news import only
from amfast.model.notification import NotifyError
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.notify.dedup import Due
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.log.entries import firing_in
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName, Key, key_of_lost
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog
from amfast.notify.log.receiver_data import WARNING_CHARS_MAX, texts_in, with_texts
from amfast.notify.relapses import ends_among_sent, recovered_ns
from amfast.notify.sending.outbox import DAY_US

NEVER_ARRIVED: Final = "never arrived, and the alerts have resolved meanwhile"
NEVER_CONFIRMED: Final = "never arrived as far as the node knows, and the alerts have resolved meanwhile"
"""The same after an attempt without an answer."""
WAITED_FOR_TURN: Final = "it waited for its turn"
"""This stands in place of an error if an alert was lost after a day in line."""
ENDED_IN_LINE: Final = ", late for alerts that have ended meanwhile"
"""The history has this after the reason of a notification, and explain looks for it."""
AS_FALLBACK: Final = ", as the fallback of "
"""The same for a notification of a fallback. The name of the receiver that has failed follows."""
CUT: Final = ", cut to fit"
"""The same, at the very end, for a message that has only counted some of its alerts."""
MISSED_LABEL: Final = "amfast_ended_unnotified"
"""This route label counts the alerts of a message that have ended before the receiver was notified of them."""
_NOTHING: Final[frozenset[int]] = frozenset()
_KEPT_NS: Final = 3600 * 10**9
_WARNED_NS: Final = DAY_US * 1000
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


class Loss(NamedTuple):
    """The labels of a group whose alerts never arrived, and why they did not."""

    group: str
    error: str


def sort_out(
    context: DeliveryContext, key: Key, flush: Flush, alerts: Alerts, *, failed_ns: int, has_fallback: bool
) -> Missed:
    """Find the missed ones among the alerts that have passed the stages, and report those that are lost.

    ``failed_ns`` is when an attempt of the integration has last failed.
    """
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
        elif lost_entry is not None and waiting is None:
            # The last process may have given them up after it had saved them as owed.
            given_up_ns = dict.fromkeys(ended.intersection(lost_entry.resolved), lost_entry.timestamp_ns)
            lost = ends_among_sent(alerts, given_up_ns)
        outage = None if waiting is None else waiting.outage
        if waited_us > DAY_US:
            given_up = ended - lost
        elif outage is None or flush.fallback_for:
            given_up = _NOTHING
        elif outage.retry:
            surely_over = only(alerts, ended - lost - flush.unconfirmed)
            given_up = _retried_enough(context, flush, surely_over, since_ns, failed_ns)
        else:
            given_up = ended - lost
        if given_up:
            cause = outage or NotifyError(WAITED_FOR_TURN, retry=False)
            _report(context, key, flush, given_up, cause)
            lost |= given_up
            if cause.retry:
                nflog.record(lost_key, (), lost, _KEPT_NS)
            else:
                nflog.record(lost_key, (), lost | refused_for_good(nflog, key, alerts), _KEPT_NS, _REFUSED)
        if waiting is not None and (maybe_open := lost & waiting.unconfirmed):
            nflog.pending_resolved.keep(key, nflog.pending_resolved.of(key) | maybe_open, flush.next_us)
    nflog.unannounced.keep(key, unannounced - lost, flush.next_us)
    return Missed(key, ended - lost, lost, since_ns, _spans(alerts, lost))


def _retried_enough(
    context: DeliveryContext, flush: Flush, ended: Alerts, since_ns: int, failed_ns: int
) -> frozenset[int]:
    """The ended alerts that no Alertmanager would still have tried to send at ``failed_ns``.

    It may have flushed an alert just before its end, and retries for as long as a flush of its last node may take.
    A sender may date the end back, so the time does not count from before the wait, which began at ``since_ns``.
    Each node adds its own peer wait, so that only the first reports the loss.
    """
    peer_waits_s = context.last_peer_wait_s() + context.cluster_wait_s()
    retried_ns = int((max(flush.interval_us / 1e6, FLUSH_TIME_MIN_S) + peer_waits_s) * NS)
    return frozenset(
        alert_hash
        for alert_hash, alert in zip(ended.hashes, ended, strict=True)
        if max(alert.ends_at_ns, since_ns) + retried_ns < failed_ns
    )


def note_ended(nflog: NotificationLog, key: Key, flush: Flush, before: Alerts, after: Alerts) -> None:
    """Owe the alerts that have ended while a flush waited outside the queue, unless somebody has notified them.

    An escalation that ends before its first attempt is owed to nobody.
    """
    ended = frozenset(after.resolved).intersection(before.firing)
    if not ended or flush.is_escalation:
        return
    # A peer may have sent the resolution too by now. An alert from disk may have been over long before the flush.
    sent_ns = recovered_ns(nflog, key, ended)
    unheard = only(after, ended.difference(firing_in(nflog.peek(key)), nflog.omitted(key)))
    owed = [
        alert_hash
        for alert_hash, alert in zip(unheard.hashes, unheard, strict=True)
        if sent_ns.get(alert_hash, 0) < before.now_ns <= alert.ends_at_ns
    ]
    nflog.unannounced.add(key, owed, flush.next_us)


def recent_loss(nflog: NotificationLog, name: IntegrationName, now_ns: int) -> Loss | None:
    """The latest loss of an integration at any node, if that is less than a day ago."""
    entry = nflog.peek(key_of_lost((ALL_GROUPS, *name)))
    if entry is None or now_ns - entry.timestamp_ns >= _WARNED_NS:
        return None
    texts = texts_in(entry.receiver_data)
    return Loss(texts.get("group", ""), texts.get("error", ""))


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
    unknown = frozenset(due.resolved).difference(firing_in(due.entry))
    if unknown:
        refused = unknown | refused_for_good(nflog, due.key, due.alerts)
        nflog.record(key_of_lost(due.key), (), refused, _KEPT_NS, _REFUSED)


def still_waiting(context: DeliveryContext, key: Key, alerts: Alerts) -> Missed:
    """The missed alerts that an integration has yet to get. Once the fallback is due, they count as lost for it."""
    ended = context.nflog.unannounced.of(key).intersection(alerts.resolved)
    since_ns = context.clock.now_ns() - _waited_us(context, key) * 1000
    return Missed(key, _NOTHING, ended, since_ns, _spans(alerts, ended))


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
    texts = {"group": format_labels(flush.group_labels)[:WARNING_CHARS_MAX], "error": why[:WARNING_CHARS_MAX]}
    loss_key = key_of_lost((ALL_GROUPS, flush.receiver, key[2], key[3]))
    context.nflog.record(loss_key, (), (), _WARNED_NS // LOGGED_INTERVALS, with_texts(b"", texts))
    if (to_history := context.recording.to_history) is not None and flush.group_info is not None:
        outcome = NEVER_CONFIRMED if cause.may_have_arrived else NEVER_ARRIVED
        error = f"{outcome}: {why}"
        attempt = flush.group_info, key[2], key[3], tuple(sorted(lost)), (), error, 0
        to_history(NotNotified(*attempt, goes_on=False, may_have_arrived=cause.may_have_arrived))
