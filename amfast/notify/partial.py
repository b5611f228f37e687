"""Remembers who has a notification that other recipients of the same integration are still refused.

The integration's own entry is written only when all have the mail. Until then, an entry under another name has the
alerts of the last mail and those who got it, so neither a later flush, nor a peer, nor a restart sends them a copy.

Say Bob's mailbox is full. At 0 s Ann gets the mail, and Bob is tried again and again. At 40 s another alert joins the
group. The retries have it, but they go to Bob alone: Ann gets it with the flush at 300 s, as if nobody were refused.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.acknowledged import reminders
from amfast.notify.log.log_keys import Key, key_of_partial
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import texts_in, with_texts

_RECIPIENTS: Final = "recipients"
_FOLLOWS: Final = "follows"
"""The timestamp of the integration's own entry when the mail was sent. If it has changed, all were notified since."""


class Partial(NamedTuple):
    """The last mail that some recipients have got."""

    recipients: frozenset[str]
    sent: EntryFields

    def covers(self, flush: Flush, alerts: Alerts) -> bool:
        """Whether these alerts are neither a change nor a repeat to its recipients."""
        sent = self.sent
        acknowledged = frozenset[int]() if flush.acknowledged is None else flush.acknowledged.hashes
        may_repeat = not acknowledged.issuperset(alerts.firing)
        if may_repeat and abs(flush.now_ns - sent.timestamp_ns) > flush.repeat_interval_ns:
            return False
        if not reminders(flush, sent.timestamp_ns).isdisjoint(alerts.firing):
            return False
        firing = alerts.still_firing()
        if max(firing.incidents_ns(0, len(firing)), default=0) > sent.timestamp_ns:
            return False  # Without send_resolved, no mail has shown the end of the alert's last incident.
        return set(sent.firing).issuperset(alerts.firing) and set(sent.resolved).issuperset(alerts.resolved)


def last_partial(nflog: NotificationLog, key: Key) -> Partial | None:
    """What any node has sent to some recipients since all were last notified; None if nothing."""
    if (sent := nflog.peek(key_of_partial(key))) is None:
        return None
    texts = texts_in(sent.receiver_data)
    if texts.get(_FOLLOWS) != _own_timestamp(nflog, key):
        return None
    return Partial(frozenset(texts.get(_RECIPIENTS, "").splitlines()), sent)


def record_partial(
    nflog: NotificationLog, key: Key, flush: Flush, alerts: Alerts, recipients: Collection[str]
) -> None:
    """Write down that these recipients have got the alerts, unless that is known."""
    before = last_partial(nflog, key)
    if before is not None and before.recipients.issuperset(recipients) and before.covers(flush, alerts):
        return
    texts = {_RECIPIENTS: "\n".join(sorted(recipients)), _FOLLOWS: _own_timestamp(nflog, key)}
    data = with_texts(b"", texts)
    nflog.record(key_of_partial(key), alerts.firing, alerts.resolved, flush.repeat_interval_ns, data)


def forget_partial(nflog: NotificationLog, key: Key, flush: Flush) -> None:
    """Note that nothing is owed any more, so that the same alerts are news to everybody when they come again."""
    if last_partial(nflog, key) is not None:
        nflog.record(key_of_partial(key), (), (), flush.repeat_interval_ns)


def _own_timestamp(nflog: NotificationLog, key: Key) -> str:
    entry = nflog.peek(key)
    return "0" if entry is None else str(entry.timestamp_ns)
