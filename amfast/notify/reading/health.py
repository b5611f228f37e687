"""Says how an integration is doing, whichever group it notifies."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from amfast.config.types import IntegrationConfig
from amfast.model.labels import format_labels
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempts import Attempt, Attempts
from amfast.notify.health.failing import untried_outage
from amfast.notify.health.failure_log import SetAside
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.loss_log import recent_loss
from amfast.notify.sending.delivery import Delivery

_LABELS_CHARS_MAX: Final = 150


class SeenAttempt(NamedTuple):
    """An attempt to notify, with wall times."""

    began_at_ns: int
    is_in_flight: bool
    error: str
    """The error of the last attempt that has ended; empty if there was none."""
    next_at_ns: int | None
    may_have_arrived: bool = False
    """Whether this attempt or one before it has no answer, so that the service may have the message."""
    took_ns: int | None = None


class IntegrationHealth(NamedTuple):
    """One integration at one moment."""

    receiver: str
    position: int
    """Its index among the receiver's integrations of its kind."""
    config: IntegrationConfig
    failure: tuple[int, str, str] | None
    """Since when it is failing, with which error, and at which other node if only the log says so."""
    attempt: SeenAttempt | None
    """This node's attempt that is overdue, or else its last."""
    is_throttled: bool
    """Whether the error of that attempt has only made its message wait."""
    flaw: str
    """What did not work of the last notification that was delivered."""
    loss: tuple[str, str] | None
    """The group whose alerts never arrived in the last day, and the error."""
    unproven: tuple[tuple[str, str], ...]
    """The failures that have ended without proof: the words for each, and its error."""

    def __str__(self) -> str:
        return f"{self.receiver}/{self.config.kind}[{self.position}]"


def health_of(
    context: DeliveryContext,
    name: IntegrationName,
    config: IntegrationConfig,
    attempts: Attempts,
    delivery: Delivery | None,
) -> IntegrationHealth:
    """An integration without a delivery is not used, so it loses no page and is not failing."""
    now_ns, now_us = context.clock.now_ns(), context.clock.monotonic_us()
    failure = delivery.failing(name[0]) if delivery else None
    shown = (failure and failure.attempt) or attempts.last or Attempt()
    attempt = seen_attempt(shown, now_ns, now_us)
    loss = recent_loss(context.nflog, name, now_ns)
    return IntegrationHealth(
        name[0],
        name[2],
        config,
        failure=failure and (failure.since_ns, failure.error, failure.node),
        attempt=attempt and attempt._replace(error=shown.trouble(now_us) or shown.error),
        is_throttled=not failure and shown.is_queued(now_us),
        flaw=attempts.flaw,
        loss=(loss.group[:_LABELS_CHARS_MAX], loss.error) if loss else None,
        unproven=tuple(_unproven(name, delivery)) if delivery and not failure else (),
    )


def seen_attempt(attempt: Attempt, now_ns: int, now_us: int) -> SeenAttempt | None:
    """An attempt as it is now; None if it has not begun."""
    if attempt.began_us is None:
        return None
    zero_ns = now_ns - now_us * 1000  # Monotonic time was 0 at this wall time.
    is_in_flight = attempt.next_us is None and attempt.took_us is None
    return SeenAttempt(
        zero_ns + attempt.began_us * 1000,
        is_in_flight,
        attempt.error,
        None if attempt.next_us is None or attempt.is_abandoned(now_us) else zero_ns + attempt.next_us * 1000,
        is_in_flight or attempt.may_have_arrived,
        None if attempt.took_us is None else attempt.took_us * 1000,
    )


def _unproven(name: IntegrationName, delivery: Delivery) -> Iterator[tuple[str, str]]:
    if outage := untried_outage(delivery.context.nflog, name, delivery.attempts):
        if outage.set_aside is SetAside.CUT_OFF:
            why = "a node could reach neither it nor its peers"
        else:
            why = "it failed with other settings"
        yield f"has delivered nothing since {why}", outage.error
    if doubt := delivery.attempts.doubt:
        yield doubt.words, doubt.outage.error
    if delivery.failed_addresses and (addresses := delivery.failed_addresses.listed()):
        labels = format_labels(addresses[0].labels)[:_LABELS_CHARS_MAX]
        more = f", nor at {len(addresses) - 1} more" if addresses[1:] else ""
        yield f"has had no success at the address for {labels} since that failed{more}", addresses[0].error
