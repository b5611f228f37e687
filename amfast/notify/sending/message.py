"""Builds the notification that an integration gets for what is due, and the texts that the log's entry keeps of it."""

from collections.abc import Mapping
from operator import attrgetter
from typing import Final

from amfast.dispatch.flush import Flush
from amfast.model.notification import Need, Notification
from amfast.notify.decision.case import Case
from amfast.notify.decision.due import FIRST, Due
from amfast.notify.decision.terms import new_episodes, old_resolutions, relapses, reminders
from amfast.notify.log.receiver_data import (
    ACKNOWLEDGED_AT,
    ALL_LISTED_AT,
    ENDED,
    KEY_SUFFIX,
    LEFT_OUT,
    NO_RESOLUTIONS,
    NOTES,
    UNHEARD,
    WARNING,
    WARNING_CHARS_MAX,
    WAS_CUT,
    all_listed_ns,
    listed_text,
    texts_in,
)
from amfast.notify.log.record import Record

MISSED_LABEL: Final = "amfast_ended_unnotified"
"""This route label counts the alerts of a message that have ended before the receiver was notified of them."""
_changeable_fields: Final = attrgetter(
    "receiver",
    "group_key",
    "route_labels",
    "reason",
    "known_firing",
    "known_resolved",
    "is_repeat_due",
    "must_be_noticed",
    "needs",
)
"""Returns the fields of a notification that a refresh may change, apart from the alerts and the time.

A retry may reuse the rendered body only if all of these are unchanged.
"""


def build_notification(due: Due, external_url: str) -> Notification:
    """Build the notification for what is due, as the integration and its templates get it."""
    case = due.case
    flush, record = case.flush, case.record
    kept = kept_texts(receiver_data) if (receiver_data := carried_receiver_data(due)) else {}
    known_resolved = record.resolved
    if due.resolved:
        known_resolved += tuple(old_resolutions(record, due.sent_alerts))
    route_labels = flush.route_labels
    if case.missed:
        route_labels = dict(sorted({**route_labels, MISSED_LABEL: str(len(case.missed))}.items()))
    known_firing = due.known_firing()
    if due.reminders:
        known_firing = tuple(frozenset(known_firing) - due.reminders)
    # The arguments are passed by position, because with keywords this frequent call takes twice as long.
    return Notification(
        flush.receiver,
        flush.group_key + _key_suffix_of(due),
        flush.group_labels,
        route_labels,
        due.sent_alerts,
        due.reason,
        external_url,
        flush.now_ns,
        kept,
        known_firing,
        known_resolved,
        due.is_repeat_due,
        _must_be_noticed(flush, due),
        _needs(case, due),
        flush.aggregation,
    )


def renewed_notification(sent: Notification, before: Due, due: Due) -> Notification:
    """Return the notification for what is ``due`` after a refresh, keeping what earlier attempts have achieved.

    ``before`` is what was due before the refresh, and ``sent`` is the notification that was built for that.
    """
    fresh = build_notification(due, sent.external_url)
    if due.entry is not before.entry:
        return fresh
    fresh.kept = sent.kept
    if (due.firing, due.resolved) != (before.firing, before.resolved):
        return fresh
    # The same alerts fire and are resolved, so this is still the same message. Recipients who have it get no copy, and
    # a mail keeps its time and so its Message-ID.
    fresh.done, fresh.now_ns, fresh.is_edited = sent.done, sent.now_ns, sent.is_edited
    if (
        sent.built is None
        or _changeable_fields(fresh) != _changeable_fields(sent)
        or not fresh.alerts.reads_as(sent.alerts)
    ):
        return fresh
    # Not even an annotation has changed, so the retry reuses the body that the last attempt has rendered.
    sent.alerts, sent.announced_rate = fresh.alerts, None
    return sent


def kept_texts(receiver_data: bytes) -> dict[str, str]:
    """The texts that an integration has stored in an entry of the log, without the notes that the node has added."""
    return {name: text for name, text in texts_in(receiver_data).items() if name not in NOTES}


def _needs(case: Case, due: Due) -> dict[int, Need]:
    """Say by hash how much attention each alert needs, so that a message that is too long keeps those that matter.

    A firing alert that nobody has answered yet, which is the usual case, is not listed.
    """
    needs = dict.fromkeys(case.missed, Need.MISSED) if case.missed else {}
    if due.reminders and (newly_firing := due.newly_firing()):
        needs |= dict.fromkeys(due.reminders.intersection(due.firing) - newly_firing, Need.REMINDED)
    if case.firsts:
        needs_by_first = [_still_known(case.of(first)) for first in case.firsts]
        for alert_hash in set(needs_by_first[0]).intersection(*needs_by_first[1:]):
            needs[alert_hash] = min(of_first[alert_hash] for of_first in needs_by_first)
    if case.flush.unusual.acknowledged is not None:
        needs |= dict.fromkeys(case.flush.unusual.acknowledged.firing, Need.ACKNOWLEDGED)
        needs |= dict.fromkeys(relapses(case), Need.RELAPSED)
    return needs


def _still_known(first: Case) -> dict[int, Need]:
    """For a message to a fallback, find the firing alerts that reached the original integration before it failed.

    ``first`` describes the original integration. Somebody already knows of these alerts, so they are less important if
    the message has to be shortened.
    """
    paged = frozenset(first.alerts.firing).intersection(first.record.firing)
    paged -= new_episodes(first, first.alerts)
    reminded = paged & reminders(first.flush, first.record.at_ns)
    return dict.fromkeys(paged, Need.PAGED) | dict.fromkeys(reminded, Need.REMINDED)


def _key_suffix_of(due: Due) -> str:
    """The text that a message appends to its group key.

    An open incident keeps the suffix with which it was opened, or after a reload its resolution would not close it.
    """
    if (entry := due.case.record.entry) is not None and entry.firing and due.reason != FIRST:
        if not entry.receiver_data:
            return ""
        return texts_in(entry.receiver_data).get(KEY_SUFFIX, "")
    return due.case.role.key_suffix


def texts_to_log(due: Due, record: Record, notification: Notification) -> Mapping[str, str]:
    """The texts for the log's entry of a delivered message: those of the integration, and the node's own notes.

    ``log/receiver_data.py`` says what each note means.
    """
    case = due.case
    flush, send_resolved = case.flush, case.role.send_resolved
    acknowledged = flush.unusual.acknowledged
    texts = notification.kept
    if notification.listed is not None and due.entry is not None:
        texts = {**texts, ALL_LISTED_AT: str(all_listed_ns(due.entry)), **listed_text(notification.listed)}
    if acknowledged is not None and not acknowledged.firing.isdisjoint(due.firing):
        texts = {**texts, ACKNOWLEDGED_AT: str(flush.now_ns)}
    if key_suffix := notification.group_key.removeprefix(flush.group_key):
        texts = {**texts, KEY_SUFFIX: key_suffix}
    if send_resolved and len(due.sent_alerts) < len(case.alerts):
        texts = {**texts, **listed_text(set(due.resolved).difference(due.sent_alerts.resolved), LEFT_OUT)}
    if due.resolved and not send_resolved:
        texts = {**texts, NO_RESOLUTIONS: "1"}
    if case.missed:
        texts = {**texts, ENDED: "", **listed_text(case.missed, ENDED)}
    if due.resolved and (unheard := frozenset(due.resolved) - record.told_or_owed):
        texts = {**texts, UNHEARD: "", **listed_text(unheard, UNHEARD)}
    if notification.is_cut:
        texts = {**texts, WAS_CUT: "true"}
    if notification.trouble:
        texts = {**texts, WARNING: notification.trouble[:WARNING_CHARS_MAX]}
    return texts


def _must_be_noticed(flush: Flush, due: Due) -> bool:
    """Whether a message pages somebody on call, so that a chat must post it, and not silently edit an earlier one.

    That is so if an acknowledgement has ended, or if a new alert escalates, goes to a fallback or joins acknowledged
    alerts.
    """
    if due.reminders:
        return True
    unusual = flush.unusual
    has_acknowledged = unusual.acknowledged is not None and unusual.acknowledged.hashes
    return bool((flush.is_escalation or unusual.fallback_for or has_acknowledged) and due.newly_firing())


def carried_receiver_data(due: Due) -> bytes:
    """What the integration has stored with the group's last message, such as a chat message's ID.

    The first message of a new incident starts without it.
    """
    entry = due.case.record.entry
    return b"" if entry is None or due.reason == FIRST else entry.receiver_data
