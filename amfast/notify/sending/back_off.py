"""Says how long a message waits after a failed attempt, before it is queued again."""

from random import Random
from typing import Final

from msgspec import Struct

from amfast.config.receivers.common import block_of
from amfast.model.notification import NotifyError
from amfast.notify.decision.case import Due
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.limits import PAUSE_MAX_S, THROTTLED_SPACING_MIN_S
from amfast.notify.queue.tickets import Ticket
from amfast.notify.queue.traffic import Traffic

FIRST_BACKOFF_S: Final = 0.5
"""The back-off after a message's first failed attempt, as in Alertmanager.

It keeps retries from hammering a failing service. A higher value delays each page that meets a brief error.
"""
BACKOFF_GROWTH: Final = 1.5
"""Each further failure multiplies the back-off by this, as in Alertmanager, so a long outage gets few requests.

With a higher value, a message is retried later after a short outage.
"""
BACKOFF_JITTER: Final = 0.5
"""A back-off is longer or shorter at random by up to this part, so messages that failed together do not retry together.

A higher value makes the longest back-off longer.
"""
BACKOFF_MAX_S: Final = 60.0
"""The back-off grows no further than this, as in Alertmanager. ``BACKOFF_JITTER`` is applied on top.

With a higher value, a page can be later after an outage.
"""
_GROWTHS_MAX: Final = 20
"""The back-off is multiplied at most this often, which keeps the power from overflowing in a very long outage.

``BACKOFF_MAX_S`` is reached well before, so a higher value would change no back-off.
"""
_URGENT_GROWTHS_MAX: Final = 3
"""The back-off of a throttled message with a new critical alert grows only this often, to 1.7 s.

The service may just be full, and less urgent messages must not take all capacity that comes free. A higher value delays
critical pages in a storm.
"""
_THROTTLED_GROWTHS_MAX: Final = 7
"""At a service such as PagerDuty, the back-off of a throttled critical alert grows only this often, to 8.5 s.

Alertmanager retries those services after a 429, so amfast lets all throttled messages retry independently there. A
critical alert then gets ahead only by trying more often than the others. A higher value takes that lead away.
"""
_AFTER_PAUSE_US: Final = 10_000
"""A message that lets another go first after a pause is queued this long after the pause's end.

It only has to exceed the resolution of timers. A higher value makes the retry later than Alertmanager's.
"""
_GATEWAY_PATIENCE_US: Final = 2_000_000
"""A gateway that answers 504 within this time has not waited for the service, so the message has not arrived.

After a slower 504 the message may have arrived. It is then not retried early to test whether the service is back,
because that could deliver a copy. A higher value risks more such copies.
"""


class BackOff(Struct, eq=False):
    """The delay before a notification's next attempt. As in Alertmanager, each flush starts with a new one."""

    not_before_us: int = 0
    """The end of the back-off or of a new peer wait. The message's next ticket is not eligible before then."""
    throttled_after_pause: int = 0
    """How many 429s the message has got since it was first throttled right after a pause, including that one.

    The service should have had capacity after the pause, so it may be throttling this message alone.
    """
    attempts_in_outage: int = 0
    """How many attempts the message had made when an outage ended. They no longer lengthen its back-off."""
    is_throttled_retry: bool = False
    """Whether the next attempt is a retry after a 429, where Alertmanager would wait for the next flush instead."""
    may_probe: bool = False
    """Whether the queue may cut the message's back-off short, to learn whether the destination works again."""

    def after(
        self,
        error: NotifyError,
        attempts: int,
        due: Due,
        ticket: Ticket,
        queue: DestinationQueue,
        traffic: Traffic,
        random: Random,
    ) -> None:
        """Set the delay after a failed attempt. The notification has had ``attempts`` so far.

        An ordinary error gives an exponential back-off. So does a 429 that pauses only this message. If a 429 pauses
        the whole destination, the queue keeps that pause, and the message usually needs no back-off of its own.

        A back-off counts from the start of the attempt, as in Alertmanager before 0.35, which retries sooner than
        later versions. A time that the service names counts from now.
        """
        now_us = traffic.clock.monotonic_us()
        jitter = 1 - BACKOFF_JITTER + 2 * BACKOFF_JITTER * random.random()
        took_us = now_us - ticket.began_us
        growths = attempts - self.attempts_in_outage - 1
        self.is_throttled_retry = False
        if not error.is_too_many:
            wait_s = max(_back_off_s(growths) * jitter - took_us / 1e6, _asked_s(error))
            self.may_probe = _shows_outage(error, took_us)
        elif _is_throttled_without_pause(error, ticket):
            self.is_throttled_retry = not block_of(due.case.role.kind).is_retried_on_429
            if ticket.is_urgent:
                growths = min(
                    growths, _URGENT_GROWTHS_MAX if self.is_throttled_retry else _THROTTLED_GROWTHS_MAX
                )
            wait_s = max(_back_off_s(growths) * jitter - took_us / 1e6, 0)
            if error.after_s and (self.is_throttled_retry or not due.newly_firing()):
                # The service names the same time to all nodes. Each adds its peer wait, or they would send together.
                wait_s = max(wait_s, _asked_s(error) + traffic.peer_wait_s())
        elif self.throttled_after_pause or ticket.was_first_after_pause:
            # This message was throttled even right after a pause, so the service may object to it alone. It backs off
            # at least until just after the next pause, so that another message gets the first permit then.
            self.throttled_after_pause += 1
            growths_max = _URGENT_GROWTHS_MAX if ticket.is_urgent else _GROWTHS_MAX
            wait_s = _back_off_s(min(self.throttled_after_pause, growths_max)) * jitter
            wait_s = max(wait_s, (queue.paused_until_us + _AFTER_PAUSE_US - now_us) / 1e6)
        else:
            wait_s = THROTTLED_SPACING_MIN_S if attempts > 1 and queue.paused_until_us <= now_us else 0
        self.not_before_us = now_us + int(wait_s * 1e6)


def follows_pause(error: NotifyError, ticket: Ticket, queue: DestinationQueue) -> bool:
    """Whether the service has throttled this message again, or right after a pause, with no success in between."""
    if _is_throttled_without_pause(error, ticket):
        return ticket.claim.throttled_attempts > 0 and queue.outage.taken_us < ticket.claim.queued_us
    return ticket.was_first_after_pause


def never_left(error: NotifyError | None) -> bool:
    """Whether an attempt has failed before the service could get the message, as when the connection was refused."""
    return error is not None and error.reason == "other" and not error.may_have_arrived


def _is_throttled_without_pause(error: NotifyError, ticket: Ticket) -> bool:
    """Whether an attempt was throttled by a service whose limit is unknown, so that the other messages do not pause.

    Only this message then backs off, and the group's next flush ends that back-off.
    """
    return error.is_too_many and not (ticket.pace.has_pauses or error.is_crowded)


def _asked_s(error: NotifyError) -> float:
    """The wait that an error asks for with ``Retry-After``, in seconds, up to ``PAUSE_MAX_S``.

    The header is ignored in a 5xx answer. A maintenance page may ask for an hour, although the service is back in
    minutes.
    """
    return 0 if error.reason == "serverError" else min(error.after_s, PAUSE_MAX_S)


def _shows_outage(error: NotifyError, took_us: int) -> bool:
    """Whether an error clearly shows that the service is down, so that the message may be retried early as a probe.

    Other errors allow no early retry. The message may have arrived and would be sent twice, or repeated wrong
    credentials could lock the account.
    """
    may_have_arrived = error.is_unanswered or (error.may_have_arrived and took_us >= _GATEWAY_PATIENCE_US)
    is_unclear = _asked_s(error) or may_have_arrived or error.is_partial
    return error.reason in ("serverError", "other") and not is_unclear


def _back_off_s(growths: int) -> float:
    return min(FIRST_BACKOFF_S * BACKOFF_GROWTH ** min(growths, _GROWTHS_MAX), BACKOFF_MAX_S)
