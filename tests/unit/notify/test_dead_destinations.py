"""A destination that refuses, fails or hangs costs the node little, and delays no other."""

import asyncio

import pytest

from amfast.model.notification import NotifyError
from amfast.model.pace import UNPACED
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.tickets import Ticket
from amfast.notify.queue.traffic import DEAD_AFTER, DEAD_SPACING_US, IN_FLIGHT_MAX, IN_FLIGHT_MIN, Traffic
from amfast.runtime.gate import MANY
from tests.support.virtual import VirtualClock, run_virtual

DOWN = NotifyError("down", retry=True)


def node(clock: VirtualClock) -> Traffic:
    return Traffic(clock, lambda: 0.0)


class Receiver:
    """A receiver that many groups try to notify until it works."""

    def __init__(
        self, clock: VirtualClock, traffic: Traffic, *, takes_s: float = 0.0, works: bool = False
    ) -> None:
        self.clock = clock
        self.queue = DestinationQueue(traffic)
        self.takes_s = takes_s
        self.works = works
        self.began_s: list[float] = []
        self.done_s: list[float] = []

    async def notify(self) -> None:
        """Make an attempt every second until one succeeds."""
        while not await self._try():
            await self.clock.sleep(1)
        self.done_s.append(self._now_s())

    async def _try(self) -> bool:
        ticket = Ticket(UNPACED)
        if not self.queue.try_begin(ticket):
            await self.queue.wait_for_permit(ticket, 0)
        self.began_s.append(self._now_s())
        try:
            await self.clock.sleep(self.takes_s)
        except asyncio.CancelledError:
            self.queue.end(ticket, is_counted=False)
            raise
        if self.works:
            self.queue.on_delivered(ticket)
        else:
            self.queue.end(ticket, is_counted=False)
            self.queue.on_failed(DOWN, ticket)
        return self.works

    def die(self) -> None:
        for _ in range(DEAD_AFTER):
            self.queue.on_failed(DOWN, Ticket(UNPACED))

    def _now_s(self) -> float:
        return self.clock.elapsed_s

    def begun(self, from_s: float, to_s: float) -> int:
        return sum(from_s <= at_s < to_s for at_s in self.began_s)


async def ended(*tasks: asyncio.Task[None]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


def notifying(receiver: Receiver, count: int) -> list[asyncio.Task[None]]:
    return [asyncio.ensure_future(receiver.notify()) for _ in range(count)]


def test_nobody_waits_where_attempts_work() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock), works=True)
        for _ in range(DEAD_AFTER * 5):
            await receiver.notify()
        assert receiver.began_s == [0.0] * DEAD_AFTER * 5

    run_virtual(main)


def test_a_crowd_at_a_slow_receiver_that_works_waits_for_nothing() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock), takes_s=5, works=True)
        await asyncio.gather(*notifying(receiver, IN_FLIGHT_MAX))
        assert max(receiver.began_s) == 0

    run_virtual(main)


def test_few_groups_try_a_dead_receiver_as_often_as_they_like() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock))
        tasks = notifying(receiver, 20)
        await clock.sleep(30.5)
        assert receiver.begun(0, 30.5) >= 20 * 27
        await ended(*tasks)

    run_virtual(main)


def test_thousands_of_groups_try_a_dead_receiver_so_many_times_a_second_and_delay_no_other() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        dead, healthy = Receiver(clock, traffic), Receiver(clock, traffic, works=True)
        tasks = notifying(dead, 3000)
        await clock.sleep(0.5)
        for second in range(1, 11):
            await clock.sleep(1)
            assert dead.begun(second, second + 1) <= 1e6 / DEAD_SPACING_US + 1
            await asyncio.gather(*notifying(healthy, 10))
            assert healthy.done_s[-1] == clock.elapsed_s
        assert dead.begun(1, 11) >= 0.9 * 9.5e6 / DEAD_SPACING_US
        await ended(*tasks)

    run_virtual(main)


def test_the_first_attempt_that_works_lets_in_all_that_wait_some_at_a_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock))
        at_once: list[int] = []
        grant_permits = DestinationQueue._grant_permits

        def counted(queue: DestinationQueue) -> None:
            in_line = queue.queued
            grant_permits(queue)
            at_once.append(in_line - queue.queued)

        monkeypatch.setattr(DestinationQueue, "_grant_permits", counted)
        tasks = notifying(receiver, 2000)
        await clock.sleep(3)
        receiver.works = True
        await clock.sleep(1.6)
        assert all(task.done() for task in tasks)
        assert len(receiver.done_s) == 2000
        assert max(at_once) == MANY

    run_virtual(main)


def test_a_receiver_that_recovers_gets_all_that_is_queued_at_once_while_another_stays_dead() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        dead, back = Receiver(clock, traffic), Receiver(clock, traffic, takes_s=0.001)
        tasks = [*notifying(dead, 3000), *notifying(back, 2000)]
        await clock.sleep(3)
        back.works = True
        await clock.sleep(1.6)
        assert len(back.done_s) == 2000
        soon_s = back.done_s[0] + 0.03
        assert sum(at_s <= soon_s for at_s in back.done_s) > 1500, "the others had just tried"
        await clock.sleep(5)
        assert dead.begun(5, 9) >= 0.9 * 4e6 / DEAD_SPACING_US, "it has all turns from then on"
        await ended(*tasks)

    run_virtual(main)


def test_dead_receivers_take_turns() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        large, small = Receiver(clock, traffic), Receiver(clock, traffic)
        tasks = notifying(large, 5000)
        await clock.sleep(2)
        tasks += notifying(small, IN_FLIGHT_MIN * 2)
        await clock.sleep(10)
        assert abs(large.begun(4, 12) - small.begun(4, 12)) <= 8
        await ended(*tasks)

    run_virtual(main)


def test_an_attempt_that_gives_up_waiting_costs_no_permit() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock))
        receiver.die()
        waiting = notifying(receiver, 1000)
        await clock.sleep(DEAD_SPACING_US / 2e6)
        await ended(*waiting)
        assert all(task.cancelled() for task in waiting)
        last = notifying(receiver, 1)
        await clock.sleep(2 * DEAD_SPACING_US / 1e6)
        assert len(receiver.began_s) == 2
        await ended(*last)

    run_virtual(main)


def test_a_receiver_that_hangs_holds_so_many_connections_and_no_other_counts_them() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        hanging, healthy = Receiver(clock, traffic, takes_s=1e6), Receiver(clock, traffic, works=True)
        tasks = notifying(hanging, IN_FLIGHT_MAX * 2)
        await clock.sleep(0.5)
        assert traffic.in_flight == IN_FLIGHT_MAX
        await healthy.notify()
        assert healthy.done_s == [0.5]
        await ended(*tasks[:10])
        await clock.sleep(0.1)
        assert traffic.in_flight == IN_FLIGHT_MAX
        assert len(hanging.began_s) == IN_FLIGHT_MAX + 10
        await ended(*tasks)
        assert traffic.in_flight == 0

    run_virtual(main)


@pytest.mark.parametrize(("hanging_count", "after_s"), [(1, 0.5), (1, 60), (2, 0.5), (5, 11)])
def test_a_crowd_at_a_slow_receiver_waits_for_nothing_while_others_hang(
    hanging_count: int, after_s: float
) -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        hanging = [Receiver(clock, traffic, takes_s=1e6) for _ in range(hanging_count)]
        tasks = [task for each in hanging for task in notifying(each, IN_FLIGHT_MAX + IN_FLIGHT_MIN)]
        await clock.sleep(after_s)
        pager = Receiver(clock, traffic, takes_s=3, works=True)
        await asyncio.gather(*notifying(pager, 800))
        assert max(pager.began_s) == after_s
        await ended(*tasks)

    run_virtual(main)


def test_many_receivers_that_begin_to_hang_together_leave_open_files() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        traffic.files_max = 4000
        hanging = [Receiver(clock, traffic, takes_s=1e6) for _ in range(6)]
        tasks = [task for each in hanging for task in notifying(each, IN_FLIGHT_MAX)]
        await clock.sleep(30)
        assert traffic.in_flight <= traffic.files_max + len(hanging) * (IN_FLIGHT_MIN + 30)
        await ended(*tasks)

    run_virtual(main)


@pytest.mark.parametrize(
    ("lacks_memory", "of_others", "at_once"),
    [(False, 0, 2 * IN_FLIGHT_MIN), (True, 0, IN_FLIGHT_MIN), (False, IN_FLIGHT_MAX, IN_FLIGHT_MIN)],
)
def test_a_receiver_gets_only_its_minimum_of_connections_while_the_node_has_none_to_spare(
    lacks_memory: bool, of_others: int, at_once: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        other, hanging = DestinationQueue(traffic), DestinationQueue(traffic)
        assert all(other.try_begin(Ticket(UNPACED)) for _ in range(of_others))
        traffic.lacks_memory = lambda _in_flight_us: lacks_memory
        hanging.try_begin(Ticket(UNPACED))
        await clock.sleep(11)
        for _ in range(2 * IN_FLIGHT_MIN - 1):
            hanging.try_begin(Ticket(UNPACED))
        assert len(hanging.in_flight_us) == at_once

    run_virtual(main)


def test_a_receiver_that_works_again_gets_all_that_waits_although_its_old_attempts_hang() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock), takes_s=1e6)
        tasks = notifying(receiver, IN_FLIGHT_MAX + 500)
        await clock.sleep(25.5)
        receiver.takes_s, receiver.works = 0.1, True
        await clock.sleep(2)
        assert len(receiver.done_s) == 500 - 25, "all but those that were tried meanwhile"
        await ended(*tasks)

    run_virtual(main)


def test_a_queue_is_hardly_polled_while_only_probes_can_begin(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        turns: list[None] = []
        grant_permits = DestinationQueue._grant_permits
        monkeypatch.setattr(
            DestinationQueue, "_grant_permits", lambda queue: turns.append(grant_permits(queue))
        )
        hanging = Receiver(clock, node(clock), takes_s=1e6)
        tasks = notifying(hanging, IN_FLIGHT_MAX * 2)
        await clock.sleep(0.5)
        assert len(hanging.began_s) == IN_FLIGHT_MAX
        turns.clear()
        await clock.sleep(60)
        assert len(turns) <= 2 * 60
        assert len(hanging.began_s) == IN_FLIGHT_MAX + 60, "a probe every second"
        await ended(*tasks)

    run_virtual(main)


def test_a_receiver_that_holds_all_connections_does_not_keep_another_from_being_tried() -> None:
    async def main(clock: VirtualClock) -> None:
        traffic = node(clock)
        hanging, back = Receiver(clock, traffic, takes_s=10**6), Receiver(clock, traffic)
        tasks = notifying(hanging, IN_FLIGHT_MAX + IN_FLIGHT_MIN)
        await clock.sleep(0.5)
        assert traffic.in_flight == IN_FLIGHT_MAX
        back.die()
        back.works = True
        asked_s = clock.elapsed_s
        await asyncio.wait_for(back.notify(), 60)
        assert back.done_s[0] <= asked_s + 2 * DEAD_SPACING_US / 1e6
        await ended(*tasks)

    run_virtual(main)


def test_queued_attempts_are_admitted_however_many_come_after_them() -> None:
    async def main(clock: VirtualClock) -> None:
        receiver = Receiver(clock, node(clock), works=True)
        tasks = notifying(receiver, 2 * IN_FLIGHT_MIN)
        for _ in range(10 * IN_FLIGHT_MIN):
            await clock.sleep(0)  # one round of the event loop, as a backlog of flushes takes
            tasks += notifying(receiver, 1)
        assert len(receiver.done_s) > 11 * IN_FLIGHT_MIN
        await ended(*tasks)

    run_virtual(main)
