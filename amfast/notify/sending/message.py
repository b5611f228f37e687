"""Builds the notification that an integration gets for what is due, and the texts that the log's entry keeps of it."""

from collections.abc import Mapping
from operator import attrgetter
from typing import Final

from amfast.model.notification import Need, Notification
from amfast.notify.decision.case import FIRST, Due
from amfast.notify.decision.terms import old_resolutions
from amfast.notify.log.receiver_data import (
    ALL_LISTED_AT,
    ENDED,
    KEY_SUFFIX,
    LEFT_OUT,
    NO_RESOLUTIONS,
    NOTES,
    UNANNOUNCED,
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
"""The fields that a refresh may change, beside alerts and time. A retry reuses the rendered body only if none has."""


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
    notification = Notification(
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
        False,
        dict.fromkeys(case.missed, Need.MISSED) if case.missed else {},
        flush.aggregation,
    )
    for extension in case.view.extensions:
        extension.annotate(notification, due)
    return notification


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
    texts = notification.kept
    if notification.listed is not None and due.entry is not None:
        texts = {**texts, ALL_LISTED_AT: str(all_listed_ns(due.entry)), **listed_text(notification.listed)}
    for extension in case.view.extensions:
        texts = {**texts, **extension.entry_texts(due)}
    if key_suffix := notification.group_key.removeprefix(flush.group_key):
        texts = {**texts, KEY_SUFFIX: key_suffix}
    if send_resolved and len(due.sent_alerts) < len(case.alerts):
        texts = {**texts, **listed_text(set(due.resolved).difference(due.sent_alerts.resolved), LEFT_OUT)}
    if due.resolved and not send_resolved:
        texts = {**texts, NO_RESOLUTIONS: "1"}
    if case.missed:
        texts = {**texts, ENDED: "", **listed_text(case.missed, ENDED)}
    if due.resolved and (unannounced := frozenset(due.resolved) - record.notified_or_due):
        texts = {**texts, UNANNOUNCED: "", **listed_text(unannounced, UNANNOUNCED)}
    if notification.is_cut:
        texts = {**texts, WAS_CUT: "true"}
    if notification.trouble:
        texts = {**texts, WARNING: notification.trouble[:WARNING_CHARS_MAX]}
    return texts


def carried_receiver_data(due: Due) -> bytes:
    """What the integration has stored with the group's last message, such as a chat message's ID.

    The first message of a new incident starts without it.
    """
    entry = due.case.record.entry
    return b"" if entry is None or due.reason == FIRST else entry.receiver_data
