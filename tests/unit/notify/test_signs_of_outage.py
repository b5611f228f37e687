"""When a service counts as down for a notification. An alert that ends meanwhile is then not sent there."""

import pytest

from amfast.model.notification import NotifyError
from amfast.model.pace import UNPACED
from amfast.notify.queue.outage import Outage
from amfast.notify.queue.tickets import QueueClaim, Ticket
from tests.support.virtual import VirtualClock
from tests.unit.notify.permits import DOWN, too_many

us_at = VirtualClock.us_at


def outage_of(*attempts_s: float, error: NotifyError = DOWN, is_one_message: bool = False) -> Outage:
    """The attempts that began at these times have each failed after a second."""
    outage = Outage()
    for number, began_s in enumerate(attempts_s):
        ticket = Ticket(
            UNPACED, claim=QueueClaim(failures=number if is_one_message else 0), began_us=us_at(began_s)
        )
        outage.on_failed(error, ticket, us_at(began_s + 1))
    return outage


def is_down(outage: Outage, *, own_failures: int = 0, now_s: float = 30, has_rate: bool = False) -> bool:
    """Whether the service is down for a notification that came at second 0."""
    ticket = Ticket(UNPACED, claim=QueueClaim(queued_us=us_at(0), failures=own_failures))
    return outage.has_held_up(ticket, us_at(now_s), has_rate=has_rate)


def test_a_service_is_down_for_a_notification_whose_own_attempt_has_failed() -> None:
    assert is_down(outage_of(0), own_failures=1)


def test_a_service_is_down_if_two_other_notifications_have_failed() -> None:
    assert is_down(outage_of(0, 10))


def test_the_failures_of_one_other_message_show_no_outage() -> None:
    assert not is_down(outage_of(0, 10, 20, is_one_message=True))


def test_refusals_for_good_of_other_messages_show_no_outage() -> None:
    assert not is_down(outage_of(0, 10, error=NotifyError("400", retry=False)))


def test_failures_from_before_a_notification_came_show_no_outage() -> None:
    assert not is_down(outage_of(-20, -10))


def test_a_notification_that_has_stood_in_line_before_the_first_failure_has_waited_for_its_turn() -> None:
    assert not is_down(outage_of(10, 20), own_failures=1)


def test_a_service_that_has_taken_a_message_since_was_not_down_all_the_while() -> None:
    outage = outage_of(1, 10)
    outage.taken_us = us_at(0.5)
    assert not is_down(outage, own_failures=1)


@pytest.mark.parametrize(("refusals_s", "is_back"), [((20, 30), True), ((30,), False)])
def test_a_service_that_keeps_answering_too_many_is_back(refusals_s, is_back) -> None:
    outage = outage_of(0, 10)
    for refused_s in refusals_s:
        outage.on_failed(too_many(), Ticket(UNPACED), us_at(refused_s))
    assert is_down(outage) != is_back


@pytest.mark.parametrize(
    ("attempts_s", "now_s", "is_known"), [((0, 10), 30, True), ((0, 0.5), 30, False), ((0, 10), 120, False)]
)
def test_under_a_rate_an_outage_needs_a_recent_attempt_that_began_after_the_first_failure(
    attempts_s, now_s, is_known
) -> None:
    assert is_down(outage_of(*attempts_s), now_s=now_s, has_rate=True) == is_known
    assert is_down(outage_of(*attempts_s), now_s=now_s)
