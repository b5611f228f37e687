"""Notifications that wait for their permit at one destination."""

import asyncio
from copy import replace

from amfast.model.notification import NotifyError
from amfast.model.pace import Pace, Rate
from amfast.notify.decision.case import FIRST, Due
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.tickets import QueueClaim, Ticket
from amfast.notify.queue.traffic import Traffic
from tests.support.alerts import alert
from tests.support.cases import case_of
from tests.support.flush_alerts import flushed_alerts
from tests.support.notification_log import LogKey
from tests.support.virtual import VirtualClock

DOWN = NotifyError("503", retry=True, reason="serverError")
CRITICAL, WARNING, REPEAT = 0, 1, 1.5
"""The reserves that such notifications leave."""
CHAT = Pace(has_pauses=True)


def too_many(after_s: float = 0) -> NotifyError:
    return NotifyError("429", retry=True, reason="rateLimited", after_s=after_s)


def paced(messages: int, per_s: float) -> Pace:
    return Pace((Rate(messages, per_s),), has_pauses=True)


class Sender:
    """Asks a queue for permits, and tells it how the attempts have ended."""

    def __init__(self, clock: VirtualClock, pace: Pace = CHAT, peer_wait_s: float = 0) -> None:
        self.clock = clock
        self.pace = pace
        self.peer_wait_s = peer_wait_s
        self.queue = DestinationQueue(Traffic(clock, lambda: self.peer_wait_s))
        self.permits: dict[Ticket, asyncio.Task[bool]] = {}

    def ticket(self, reserves: float = WARNING, **fields) -> Ticket:
        """A ticket for an alert that has just begun to fire, unless the fields of its claim say otherwise."""
        times = dict.fromkeys(("order_us", "queued_us", "new_alert_us"), self.clock.monotonic_us())
        return Ticket(self.pace, reserves, QueueClaim(**times | fields))

    def begin(self, **fields) -> Ticket:
        ticket = self.ticket(**fields)
        assert self.queue.try_begin(ticket)
        return ticket

    def wait(self, until_s: float = 0, **fields) -> Ticket:
        """Ask for a permit after a back-off that lasts ``until_s``."""
        ticket = self.ticket(**fields)
        self.permits[ticket] = asyncio.create_task(
            self.queue.wait_for_permit(ticket, self.clock.us_at(until_s))
        )
        return ticket

    async def permit_s(self, ticket: Ticket) -> float:
        """Wait for the permit of a ticket, and give its time."""
        assert await asyncio.wait_for(self.permits[ticket], 1000)
        return round((ticket.began_us - self.clock.us_at(0)) / 1e6, 2)

    def deliver(self, ticket: Ticket) -> None:
        self.queue.on_delivered(ticket)

    def fail(self, ticket: Ticket, error: NotifyError) -> bool:
        is_counted = error.is_unanswered and self.queue.counts_unanswered(ticket)
        self.queue.end(ticket, is_counted=is_counted, is_unanswered=error.is_unanswered)
        return self.queue.on_failed(error, ticket)

    def fill(self) -> int:
        """Begin up to ten attempts, and give the number of those that need not wait."""
        return sum(self.queue.try_begin(self.ticket()) for _ in range(10))


KEY = LogKey(b"{}:{}", "team", "webhook", 0)


def due_with(*severities: str) -> Due:
    """The first notification of a group with an alert for each severity."""
    alerts = flushed_alerts(*(alert(job=str(job), severity=name) for job, name in enumerate(severities)))
    return Due(replace(case_of(), alerts=alerts), tuple(alerts.hashes), (), FIRST, alerts)
