"""The state of one notification's attempts, and the definition of hanging."""

from collections.abc import Callable
from typing import Final

from msgspec import Struct

from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.notify.queue.limits import HANG_US
from amfast.notify.queue.outage import Outage

NO_ANSWER: Final = "no answer"
_ABANDONED_US: Final = 120_000_000
"""If the next attempt of a group is late by this much, the group is gone or muted, and its failure is not shown."""


class Attempt(Struct, eq=False):
    """The latest attempt to deliver one notification. Times are monotonic."""

    number: int = 0
    """Attempts are numbered from 1; before the first this is 0."""
    began_us: int | None = None
    first_began_us: int = 0
    """When the first of the consecutive failed attempts began."""
    took_us: int | None = None
    """None while the attempt is in flight."""
    is_cut_off: bool = False
    """Whether the node has cancelled the attempt before an answer came."""
    error: str = ""
    """The error of the last attempt that has ended; empty if that attempt succeeded."""
    next_us: int | None = None
    """When the next attempt is due, if that is known; None while an attempt is in flight."""
    outage: Outage | None = None
    """The destination's outage that may have caused the error; None if the error is the notification's own."""
    is_misdirected: bool = False
    """See :attr:`amfast.model.notification.NotifyError.is_misdirected`."""
    entry_ns: int = 0
    """The time of the group's entry in the notification log when the attempt began; 0 if there was none."""
    on_abandoned: Callable[[], None] | None = None
    """Is called if the notification ends undelivered."""
    throttled_in: Outage | None = None
    """If the last attempt that has ended was throttled, the destination's outage at that time.

    None once the service has throttled the notification for so long that the 429 is an error like any other.
    """
    is_unrecorded: bool = False
    """Whether the history lacks the error, because the error has only queued the notification."""
    is_unreached: bool = True
    """Whether the service has given no answer at all."""
    may_have_arrived: bool = False
    """Whether one of the consecutive failed attempts has left the node and got no answer."""
    unanswered_count: int = 0
    """How many of the consecutive failed attempts have waited for an answer and got none."""

    @property
    def is_unanswered(self) -> bool:
        """Whether the attempt is in flight, or was cut off."""
        return self.is_cut_off or (self.began_us is not None and self.took_us is None)

    @property
    def is_outdated(self) -> bool:
        """Whether the outage that may have caused the error is over."""
        return self.outage is not None and self.outage.is_over

    def hangs(self, now_us: int) -> bool:
        """Whether the attempt has had no answer for ``HANG_US``. An attempt that was cut off sooner never hangs."""
        waited_us = now_us - (self.began_us or 0) if self.took_us is None else self.took_us
        return self.is_unanswered and waited_us + TIMER_RESOLUTION_US >= HANG_US

    def is_abandoned(self, now_us: int) -> bool:
        """Whether the next attempt is so late that none will come."""
        return self.next_us is not None and self.next_us <= now_us - _ABANDONED_US

    def is_queued(self, now_us: int) -> bool:
        """Whether the notification was only throttled, by a service that is not down."""
        outage = self.throttled_in
        return bool(self.error and outage and not outage.is_failure(now_us) and not self.hangs(now_us))

    def why_overdue(self, now_us: int) -> str:
        """Why the notification is overdue; empty if it is not."""
        if self.hangs(now_us) and not self.is_cut_off and (not self.error or self.throttled_in):
            return NO_ANSWER
        return "" if self.is_queued(now_us) else self.error
