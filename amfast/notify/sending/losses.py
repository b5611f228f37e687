"""Reports alerts that were resolved undelivered and given up to the log, the history and the health check."""

from amfast.events import NotNotified, fallback_details
from amfast.model.labels import format_labels
from amfast.model.notification import NotifyError
from amfast.model.outcome_words import NEVER_ARRIVED, NEVER_CONFIRMED, WAITED_FOR_PERMIT
from amfast.notify.decision.case import Case
from amfast.notify.health.metrics import shown_reason
from amfast.notify.log.loss_log import record_loss
from amfast.notify.sending.delivery_context import DeliveryContext


def report_loss(context: DeliveryContext, case: Case) -> None:
    """Report the alerts that a decision has given up."""
    key, flush, lost = case.key, case.flush, case.given_up
    cause = case.down_error or NotifyError(WAITED_FOR_PERMIT, retry=False)
    why = str(cause)
    counts = context.counts.of(key[2], flush.receiver)
    counts.failures[shown_reason(key[2], cause)] += 1
    counts.losses += 1
    attrs = {"receiver": flush.receiver, "integration": f"{key[2]}[{key[3]}]", "aggrGroup": flush.group_key}
    doubt = " as far as the node knows" if cause.may_have_arrived else ""
    text = f"A notification never arrived{doubt}, and its alerts have resolved"
    context.log.error(text, extra={"attrs": {**attrs, "alerts": len(lost), "err": why}})
    record_loss(context.nflog, (flush.receiver, key[2], key[3]), format_labels(flush.group_labels), why)
    if (to_history := context.recording.to_history) is not None and flush.group_info is not None:
        outcome = NEVER_CONFIRMED if cause.may_have_arrived else NEVER_ARRIVED
        error = f"{outcome}: {why}"
        attempt = flush.group_info, key[2], key[3], tuple(sorted(lost)), (), error, 0
        role = fallback_details(case.role.fallback_for)
        to_history(
            NotNotified(*attempt, goes_on=False, may_have_arrived=cause.may_have_arrived, details=role)
        )
