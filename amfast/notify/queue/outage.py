"""Judges from failed attempts whether a destination is down, and which messages the outage has held up.

This matters for an alert that is resolved before it was sent. If the service was down for its whole wait,
``decision/rules.py`` may drop the alert. So in doubt the service counts as up, and people are notified.

Several integrations can share a destination, so this state is apart from their health records (``notify/health``).
A record refers to the ``Outage`` in which an attempt failed, to learn whether the error is still current.
"""

from typing import Final

from msgspec import Struct

from amfast.model.notification import NotifyError
from amfast.notify.queue.tickets import Ticket

OUTAGE_DETECTION_US: Final = 2_000_000
"""An outage is expected to show, by a failed attempt, within this time after a message was queued.

If the first failed attempt began later than that, the message was waiting for the queue's limits, and the outage is not
blamed for its delay. Raising the time blames outages for more delays, so more resolved alerts are given up.
"""
_FAILURE_VALID_US: Final = 100_000_000
"""At a destination with a rate, a failed attempt is evidence of an outage for this long. No back-off is that long.

Raising the time blames an outage for the delay of messages that have since waited only for the rate.
"""
THROTTLED_MAX_US: Final = 120_000_000
"""A service that has throttled every attempt for this long is failing, as with a ban or a quota that is used up."""
_UNKNOWN_ERROR: Final = NotifyError("the service was down", retry=True)


class Outage(Struct):
    """The attempts that have failed since a destination last accepted a message. Times are monotonic."""

    taken_us: int = 0
    """When the destination last accepted a message, from any node."""
    failures: int = 0
    throttled_attempts: int = 0
    """How many attempts the service has throttled. These are not counted in ``failures``."""
    error: str = ""
    shared_error: NotifyError = _UNKNOWN_ERROR
    """One error object with the text of ``error``, shared by all messages that made no attempt of their own."""
    first_began_us: int = 0
    first_ended_us: int = 0
    last_began_us: int = 0
    last_ended_us: int = 0
    is_of_several: bool = False
    """Whether more than one message has failed, with an error that a retry may fix."""
    throttled_since_us: int = 0
    """Since when the service has throttled every attempt; 0 if the last attempt failed in another way."""
    is_over: bool = False
    """Whether the destination has accepted a message again. The queue then has a new ``Outage``."""

    def on_failed(self, error: NotifyError, ticket: Ticket, now_us: int) -> None:
        """Record the error of an attempt that has failed or was throttled."""
        if error.is_too_many:
            self.throttled_attempts += 1
            self.throttled_since_us = self.throttled_since_us or now_us
            return
        began_us = ticket.began_us
        self.first_began_us = min(self.first_began_us, began_us) if self.failures else began_us
        self.first_ended_us = self.first_ended_us or now_us
        self.last_began_us = max(self.last_began_us, began_us)
        self.last_ended_us = now_us
        self.is_of_several |= error.retry and self.failures > ticket.claim.failures
        self.failures += 1
        if str(error) != self.error:
            self.error = str(error)
            self.shared_error = NotifyError(self.error, retry=True) if self.error else _UNKNOWN_ERROR
        self.throttled_since_us = 0

    def is_failure(self, now_us: int) -> bool:
        """Whether the destination is down. Throttling alone counts only after ``THROTTLED_MAX_US``."""
        has_accepted_nothing = 0 < self.throttled_since_us < now_us - THROTTLED_MAX_US
        return not self.is_over and (self.failures > 0 or has_accepted_nothing)

    def spans(self, ticket: Ticket) -> bool:
        """Whether this outage covers the whole wait of a ticket's message.

        That is so if attempts were failing by about the time the message was queued, and none has succeeded since.
        """
        is_in_time = self.first_began_us <= ticket.claim.queued_us + OUTAGE_DETECTION_US
        return self.failures > 0 and is_in_time and self.taken_us < ticket.claim.queued_us

    def has_held_up(self, ticket: Ticket, now_us: int, *, has_rate: bool) -> bool:
        """Whether a ticket's message has had no chance to arrive since it was queued, because the service is down."""
        # A service that has answered nothing but 429 for a while is up. The next error of another kind resets
        # ``throttled_since_us``, as the 429s may have come from a proxy in front of a service that is down.
        if 0 < self.throttled_since_us < now_us - OUTAGE_DETECTION_US:
            return False
        # While a rate is used up no attempt is made, so nobody sees whether the service is still down. With a rate, the
        # outage therefore needs more evidence: a recent failure, and a failed attempt that began after the first one
        # had ended.
        is_confirmed = self.last_began_us >= self.first_ended_us
        if has_rate and (not is_confirmed or now_us - self.last_ended_us > _FAILURE_VALID_US):
            return False
        # A message that has not failed itself is held up only if several others have. One is not enough, as the service
        # may reject only that one.
        have_others_failed = (
            self.is_of_several and self.last_began_us >= ticket.claim.queued_us - OUTAGE_DETECTION_US
        )
        return (ticket.claim.failures > 0 or have_others_failed) and self.spans(ticket)
