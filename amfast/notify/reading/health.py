"""What the read side sees of a health record. Attempts are shown with wall times."""

from collections.abc import Iterator
from typing import NamedTuple, Protocol

from amfast.config.types import IntegrationConfig
from amfast.notify.health.attempt import Attempt
from amfast.notify.health.health import Failing
from amfast.runtime.clock import Clock


class HealthReader(Protocol):
    """The part of :class:`amfast.notify.health.health.Health` that readers may use."""

    receiver: str
    index: int
    config: IntegrationConfig
    flaw: str
    last: Attempt | None
    clock: Clock

    def failing(self) -> Failing | None: ...

    def unproven(self) -> Iterator[tuple[str, str]]: ...

    def loss(self) -> tuple[str, str] | None: ...


class SeenAttempt(NamedTuple):
    """An attempt as the API shows it, which may also be a peer's."""

    began_at_ns: int
    is_in_flight: bool
    error: str
    """The error of the last attempt that has ended; empty if there was none."""
    next_at_ns: int | None
    may_have_arrived: bool = False
    """Whether this attempt or an earlier one has no answer, so that the service may have the message."""
    took_ns: int | None = None
    is_throttled: bool = False
    """Whether the error has only queued the notification."""


def seen_attempt(attempt: Attempt, clock: Clock) -> SeenAttempt | None:
    """An attempt as it is now; None if it has not begun."""
    if attempt.began_us is None:
        return None
    now_us = clock.monotonic_us()
    zero_ns = clock.now_ns() - now_us * 1000  # Monotonic time was 0 at this wall time.
    is_in_flight = attempt.next_us is None and attempt.took_us is None
    return SeenAttempt(
        zero_ns + attempt.began_us * 1000,
        is_in_flight,
        attempt.error,
        None if attempt.next_us is None or attempt.is_abandoned(now_us) else zero_ns + attempt.next_us * 1000,
        is_in_flight or attempt.may_have_arrived,
        None if attempt.took_us is None else attempt.took_us * 1000,
        attempt.is_queued(now_us),
    )


def shown_attempt(health: HealthReader, failing: Failing | None) -> SeenAttempt | None:
    """This node's attempt that is overdue, or else its last."""
    attempt = (failing and failing.attempt) or health.last
    if attempt is None or (seen := seen_attempt(attempt, health.clock)) is None:
        return None
    error = attempt.why_overdue(health.clock.monotonic_us()) or attempt.error
    return seen._replace(error=error, is_throttled=seen.is_throttled and not failing)
