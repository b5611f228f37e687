"""Keeps track of a mail that has reached some recipients, while the server rejects others.

The notification log gets its entry only when all recipients have the mail. Until then the record notes who has it
(:class:`amfast.notify.log.record.Partial`), so that no retry, later flush, peer or restart sends them a copy.

Say a group is mailed to Ann and Bob, and Bob's mailbox is full:

=====  ==============================================================================================================
  0 s  Ann gets the mail. Bob is rejected, and the retries go to Bob alone.
 40 s  A second alert joins the group, and the retries contain it. Ann is still *left out*: had Bob not been rejected,
       she would be notified of that alert only with the next flush, and his full mailbox must not flood her.
 90 s  Bob's mailbox accepts the mail with both alerts. The entry is about to say that all recipients have both, so one
       more attempt sends that mail to Ann.
=====  ==============================================================================================================

The mail integration skips the recipients in ``Notification.done``, and adds those whom it reaches. Jira notes other
progress there, namely the attempts that may have opened an issue. That is recorded and recalled in the same way.
"""

from copy import replace
from typing import Final

from amfast.config.receivers.common import block_of
from amfast.model.notification import Integration, Notification
from amfast.notify.decision.case import Due, View
from amfast.notify.decision.rules import Outcome
from amfast.notify.decision.terms import covers
from amfast.notify.log.record import Partial
from amfast.notify.sending.delivery_context import DeliveryContext

_SAME_FLUSH_US: Final = 1_000_000
"""A mail that was sent up to this long before a flush began still counts as a mail of that flush.

A peer may have flushed a moment earlier, or have another clock, and its recipients must not get two mails for one
flush. A longer time could include the previous flush, and delay them by a ``group_interval``.
"""
_NOBODY: Final[frozenset[str]] = frozenset()


class PartialMail:
    """Chooses the recipients for each attempt of one message. It is made only once some recipient has a mail."""

    __slots__ = ("_context", "_mailed", "_may_leave_out", "left_out")

    def __init__(self, integration: Integration, context: DeliveryContext) -> None:
        self._context = context
        self._may_leave_out = block_of(integration.kind).is_mail
        """Whether retries skip the recipients who have had a mail in this flush, even if alerts have joined since."""
        self._mailed = _NOBODY
        """The recipients who have had a mail in this flush, from any node."""
        self.left_out = _NOBODY
        """The recipients whom the present attempt skips, as they got an earlier version of the mail in this flush."""

    def recall(self, earlier: Partial, view: View, notification: Notification) -> None:
        """Before an attempt, skip the recipients of an ``earlier`` mail if nothing is new for them."""
        clock = self._context.clock
        if covers(earlier, view, notification.alerts):
            notification.done.update(earlier.recipients)
        elif self._may_leave_out:
            # The same alerts can become due again between two retries, as when their acknowledgement ends. The
            # recipients whom an earlier attempt has reached then no longer count as done.
            notification.done.difference_update(earlier.recipients)
        flushed_ago_us = clock.monotonic_us() - view.flush.began_us
        sent_ago_us = (clock.now_ns() - earlier.at_ns) // 1000
        if self._may_leave_out and sent_ago_us <= flushed_ago_us + _SAME_FLUSH_US:
            self._mailed |= earlier.recipients

    def leave_out(self, notification: Notification) -> None:
        """Before an attempt, also skip the recipients who have had a mail with other alerts in this flush."""
        self.left_out = self._mailed - notification.done
        notification.done |= self.left_out

    def note_reached(self, due: Due, notification: Notification) -> None:
        """After an attempt that has not reached all recipients, note in the record which of them have the mail."""
        notification.done -= self.left_out
        if notification.done:
            self._context.outbox.settle(
                replace(due, reached=frozenset(notification.done)), Outcome.REACHED_SOME
            )

    def stop_leaving_out(self, notification: Notification) -> bool:
        """After a successful attempt, return whether one more is needed for the recipients who were left out.

        The server rejects nobody any more, so from then on the attempts leave nobody out.
        """
        if self._mailed <= notification.done:
            return False
        self._may_leave_out, self._mailed = False, _NOBODY
        return True
