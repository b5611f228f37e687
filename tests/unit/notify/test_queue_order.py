"""Which waiting notification gets the next permit, and under which rates."""

from amfast.config.load import loads
from amfast.model.pace import UNPACED, Rate
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.tickets import URGENT_RUN_MAX, QueueClaim, Ticket, TicketQueue
from amfast.notify.queue.traffic import Traffic
from amfast.receivers.destinations import destination_of
from tests.support.templates import renderer
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import config
from tests.unit.notify.permits import CRITICAL, WARNING, Sender, paced


def test_the_retries_of_a_critical_alert_do_not_open_the_reserve_to_warnings() -> None:
    queue, critical, warning = TicketQueue(waiting := set()), Ticket(UNPACED, reserves=0), Ticket(UNPACED)
    for ticket in (critical, warning):
        waiting.add(ticket)
        queue.add(ticket, 2)
    for _ in range(2 * URGENT_RUN_MAX):
        queue.on_attempt(critical)
        queue.on_failed(critical)
    assert queue.first(now_us=1) == (critical, 0)


def test_a_critical_alert_that_has_failed_keeps_every_second_permit_among_fresh_warnings() -> None:
    queue, critical, warning = (
        TicketQueue(waiting := set()),
        Ticket(UNPACED, 0, QueueClaim(failures=9)),
        Ticket(UNPACED),
    )
    for ticket in (critical, warning):
        waiting.add(ticket)
        queue.add(ticket, 2)
    assert [queue.in_place_of(critical) for _ in range(4)] == [warning, critical, warning, critical]


def test_a_pace_keeps_the_limit_that_a_server_announces() -> None:
    rocket = config("rocketchat_configs: [{api_url: 'http://chat/', token: t, token_id: i}]")
    receiver = loads(rocket, "am.yml", extra="receivers: {one: {pace: 60/1h}}").receivers[0]
    pace = destination_of(receiver.integrations[0], renderer(), receiver).pace

    async def main(clock: VirtualClock) -> None:
        queue = DestinationQueue(Traffic(clock, lambda: 0.0))
        queue.announced = Rate(10, 60)
        assert queue.rates(pace) == ((60, 3600), Rate(10, 60))

    run_virtual(main)


def test_readers_take_turns_only_within_a_rank_and_each_keeps_its_order():
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(1, 10))
        sender.deliver(sender.begin())
        tickets = {}
        for name in ("a1", "a2", "a3", "b1", "b2", "c1", "A1", "A2"):
            await clock.sleep(0.1)
            rank, reserves = (0, CRITICAL) if name.isupper() else (2, WARNING)
            tickets[name] = sender.wait(reserves=reserves, rank=rank, reader=name[0].lower().encode())
        await clock.sleep(200)
        order = sorted(tickets, key=lambda name: tickets[name].began_us)
        assert order == ["A1", "A2", "a1", "b1", "c1", "a2", "b2", "a3"]

    run_virtual(main)
