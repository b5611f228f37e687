"""Tells the log, the history and the health check of alerts that were given up, as they ended without arriving."""

from typing import Final, NamedTuple

from amfast.events import NotNotified, fallback_details
from amfast.model.labels import format_labels
from amfast.model.notification import NotifyError
from amfast.model.outcome_words import NEVER_ARRIVED, NEVER_CONFIRMED, WAITED_FOR_PERMIT
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import shown_reason
from amfast.notify.log.formats import key_of_lost
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog
from amfast.notify.log.receiver_data import WARNING_CHARS_MAX, texts_in, with_texts

_WARNED_NS: Final = 86_400 * NS


class Loss(NamedTuple):
    """The labels of a group whose alerts never arrived, and why they did not."""

    group: str
    error: str


def recent_loss(nflog: NotificationLog, name: IntegrationName, now_ns: int) -> Loss | None:
    """The latest loss of an integration at any node, if that is less than a day ago."""
    entry = nflog.peek(key_of_lost((ALL_GROUPS, *name)))
    if entry is None or now_ns - entry.timestamp_ns >= _WARNED_NS:
        return None
    texts = texts_in(entry.receiver_data)
    return Loss(texts.get("group", ""), texts.get("error", ""))


def report_loss(context: DeliveryContext, case: Case) -> None:
    """Report the alerts that a decision has given up."""
    key, flush, lost = case.key, case.flush, case.given_up
    down_error = None if case.delay is None else case.delay.down_error
    cause = down_error or NotifyError(WAITED_FOR_PERMIT, retry=False)
    why = str(cause)
    counts = context.counts.of(key[2], flush.receiver)
    counts.failures[shown_reason(key[2], cause)] += 1
    counts.losses += 1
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
        role = fallback_details(flush.unusual.fallback_for)
        to_history(
            NotNotified(*attempt, goes_on=False, may_have_arrived=cause.may_have_arrived, details=role)
        )
