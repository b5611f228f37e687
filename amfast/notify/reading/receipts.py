"""Says which state of an alert an integration was notified of, when, and how certain that is.

* An alert that the log's entry has as firing was sent then. That counts unless its episode has surely begun later.
* An alert that this entry or an earlier one has as resolved had ended by then. That counts if its episode had begun.
* An alert that was sent as firing and is left out since, as under a silence, counts although the time is not known.
* An alert that is undelivered, or was only in an attempt without a response, does not count, even if it is muted.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import ALL_LISTED_AT, NO_RESOLUTIONS, WARNING, WAS_CUT, listed_in
from amfast.notify.log.writer import writer_of
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.last_notified_log import notified_before_mute


class SentMessage(NamedTuple):
    """The last message of a group to an integration."""

    node: str
    at_ns: int
    is_cut: bool
    warning: str
    changes: frozenset[int] | None
    """If the message has listed only the changes, the alerts that are known to be among them."""


class Receipt(NamedTuple):
    """The last state of some alerts that an integration was notified of. Alerts are given by their hashes."""

    alerts: frozenset[int]
    fires: bool
    at_ns: int | None = None
    """The time of the notification; None if the log has lost it."""
    message: SentMessage | None = None
    """None if a later message has replaced this one, or if the resolution was logged without being sent."""
    is_sure: bool = True
    """If False, the receipt may rest only on an attempt without a response."""
    muted: frozenset[int] = frozenset()
    """The alerts that have been muted since."""

    def is_before(self, began_ns: Mapping[int, int]) -> bool:
        """Whether one of the alerts has, as far as this node has seen, begun a new episode since."""
        return self.at_ns is not None and max(map(began_ns.__getitem__, self.alerts)) > self.at_ns


def receipts_of(delivery: Delivery, key: Key, hashes: Iterable[int]) -> list[Receipt]:
    """Group alerts by their receipts. An alert that the integration was never notified of is in none."""
    nflog = delivery.context.nflog
    record = nflog.record_of(key)
    others = frozenset(hashes)
    receipts = []
    if (entry := record.entry) is not None:
        message = _message(nflog, entry)
        firing = others.intersection(entry.firing)
        receipts.append(Receipt(firing, True, entry.timestamp_ns, message))
        if len(firing) == len(others) > 0 and not record.pending:
            return receipts
        others -= firing
        if resolved := others.intersection(entry.resolved):
            is_sent = delivery.integration.send_resolved and NO_RESOLUTIONS not in nflog.notes_of(entry)
            receipts.append(Receipt(resolved, False, entry.timestamp_ns, message if is_sent else None))
            others -= resolved
        if others and (record.resolved_ns or record.ended_ns):
            by_time = defaultdict(list)
            for alert_hash, at_ns in record.recovered_ns(others).items():
                by_time[at_ns].append(alert_hash)
            receipts += [Receipt(frozenset(ended), False, at_ns) for at_ns, ended in by_time.items()]
            others = others.difference(*by_time.values())
    if others:
        left_out = (others & record.left_out) | (others & record.pending)
        sure = left_out - record.undelivered - record.maybe_fired
        perhaps = (left_out | (others & record.maybe_fired)) - sure
        receipts += Receipt(sure, True), Receipt(perhaps, True, is_sure=False)
    if record.pending:
        receipts = [receipt._replace(muted=receipt.alerts & record.pending) for receipt in receipts]
    return [receipt for receipt in receipts if receipt.alerts]


def with_expired(delivery: Delivery, key: Key, hashes: Iterable[int]) -> list[Receipt]:
    """Like :func:`receipts_of`, with the messages whose entries have expired under a mute. No decision uses these."""
    hashes = frozenset(hashes)
    receipts = receipts_of(delivery, key, hashes)
    context = delivery.context
    for writer, notified in notified_before_mute(context.nflog, key, context.clock.now_ns()).items():
        if alerts := (notified & hashes).difference(*(each.alerts for each in receipts if each.at_ns)):
            receipts = [each._replace(alerts=each.alerts - alerts) for each in receipts]
            receipts.append(Receipt(alerts, True, writer.at_ns, SentMessage(*writer, False, "", None)))
    return [receipt for receipt in receipts if receipt.alerts]


def of_present_episodes(
    delivery: Delivery, receipt: Receipt, began_ns: Mapping[int, int], starts_ns: Mapping[int, int]
) -> frozenset[int]:
    """The alerts for whose present episodes a receipt counts. ``starts_ns`` are the starts that their senders name.

    An episode begins when amfast first has the alert, which after a move from Alertmanager is later than its page.
    So the sender's start has to be later too, as it has for a new page. Only a fallback goes by the episode alone.
    """
    if (at_ns := receipt.at_ns) is None or not receipt.is_before(began_ns):
        return receipt.alerts if receipt.is_sure else frozenset()
    if not receipt.fires:
        return frozenset(alert for alert in receipt.alerts if began_ns[alert] <= at_ns)
    context = delivery.context
    later = [alert for alert in receipt.alerts if starts_ns.get(alert, 0) > at_ns] if starts_ns else []
    return receipt.alerts.difference(
        alert
        for alert in (receipt.alerts if delivery.logged_as else later)
        if context.restored.is_new_episode(
            began_ns[alert], starts_ns.get(alert, 0), at_ns, context.started_ns
        )
    )


def _message(nflog: NotificationLog, entry: EntryFields) -> SentMessage:
    notes = nflog.notes_of(entry)
    changes = (listed_in(notes) or frozenset()) if ALL_LISTED_AT in notes else None
    return SentMessage(*writer_of(entry), WAS_CUT in notes, notes.get(WARNING, ""), changes)
