"""Thousands of groups come, hang and go, and no turn of the event loop has to do with all of them."""

import asyncio
import weakref

import pytest

from amfast._ext.messages.changes import ChangeFinder
from amfast.model.notification import Notification
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.group_rows import sorted_rows
from tests.support.virtual import VirtualClock, most_in_a_turn, run_virtual
from tests.unit.dispatch.dispatchers import Sender

CONFIG = """
route: {receiver: d, group_by: [team], group_wait: 1s, group_interval: 1m}
receivers: [{name: d}]
"""
GROUPS = 2000
FEW = 10


class Hanging(Sender):
    """A receiver that never answers."""

    def __init__(self, clock: VirtualClock) -> None:
        super().__init__(clock)
        self.begun: list[str] = []
        self.cut_off: list[str] = []

    async def notify(self, notification: Notification) -> None:
        self.begun.append(notification.group_key)
        try:
            await asyncio.get_running_loop().create_future()
        finally:
            self.cut_off.append(notification.group_key)


async def hanging(clock: VirtualClock) -> tuple[AlertSide, Hanging]:
    receiver = Hanging(clock)
    side = AlertSide(clock, CONFIG, {"d": receiver})
    await side.dispatcher.run()
    post(side.store, *[alert(team=str(number)) for number in range(GROUPS)])
    await clock.sleep(2)
    assert len(receiver.begun) == GROUPS
    return side, receiver


def test_groups_that_have_ended_are_let_go_though_nobody_lists_groups() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *[alert(team=f"stays-{number}") for number in range(50)])
        seen: weakref.WeakSet[object] = weakref.WeakSet()
        for wave in range(20):
            post(side.store, *[alert(team=f"{wave}-{n}", ends=clock.elapsed_s + 5) for n in range(100)])
            seen.update(side.dispatcher.groups())
            await clock.sleep(200)
        assert 50 <= len(seen) < 100
        assert len(sorted_rows(side.dispatcher)) == 50
        await side.dispatcher.stop()

    run_virtual(main)


def test_an_iteration_over_the_groups_sees_each_that_stays_once_while_others_come_and_go() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *[alert(team=str(n), ends=10 * n if n % 2 else 1e5) for n in range(100)])
        seen = []
        for group in side.dispatcher.groups():
            assert not group.rows.is_closed
            seen.append(group.labels["team"])
            post(side.store, *[alert(team=f"new-{len(seen)}-{n}") for n in range(3)])
            await clock.sleep(30)
        assert [team for team in seen if team.isdigit() and int(team) % 2 == 0] == [
            str(n) for n in range(0, 100, 2)
        ]
        await side.dispatcher.stop()

    run_virtual(main)


@pytest.mark.parametrize("is_reload", [False, True])
def test_attempts_that_hang_are_cut_off_a_few_at_a_time_the_latest_first(is_reload: bool) -> None:
    async def main(clock: VirtualClock) -> None:
        side, receiver = await hanging(clock)
        halting = side.dispatcher.halt(is_reload=is_reload, drain=receiver.drain)
        assert await most_in_a_turn(receiver.cut_off, halting) <= FEW
        assert receiver.cut_off == receiver.begun[::-1]
        assert all(group.next_due_us() < clock.monotonic_us() for group in side.dispatcher.groups())
        await side.dispatcher.stop()

    run_virtual(main)


def test_attempts_that_hang_are_given_up_a_few_at_a_time() -> None:
    async def main(clock: VirtualClock) -> None:
        side, receiver = await hanging(clock)
        assert await most_in_a_turn(receiver.cut_off, clock.sleep(70)) <= FEW
        assert receiver.cut_off == receiver.begun[:GROUPS]
        await side.dispatcher.stop()

    run_virtual(main)


def test_new_alerts_that_a_rule_concerns_are_counted_many_in_a_slice(monkeypatch: pytest.MonkeyPatch) -> None:
    """With a turn of the event loop for each, a scrape would take minutes while their groups are flushed."""

    async def main(clock: VirtualClock) -> None:
        rule = "inhibit_rules: [{source_matchers: [s=critical], target_matchers: [s=warning], equal: [team]}]"
        side = AlertSide(clock, CONFIG + rule)
        post(side.store, *[alert(team=str(number), s="warning") for number in range(GROUPS)])
        pauses: list[float] = []
        monkeypatch.setattr(clock, "sleep", lambda seconds: asyncio.sleep(pauses.append(seconds) or 0))
        await side.queries.count()
        assert 0 < len(pauses) < GROUPS / 2
        (family,) = side.queries.metrics()
        assert dict(family.samples)["active",] == GROUPS

    run_virtual(main)


def test_the_history_records_thousands_of_resolutions_in_slices() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        post(side.store, *[alert(team=str(number), ends=1.0) for number in range(10_000)])
        changes = ChangeFinder(side.store.places)
        while not changes.take(clock.now_ns(), id, 1 << 20)[0]:
            pass
        await clock.sleep(2)
        ends, is_all = [], False
        while not is_all:
            is_all, *_, ended, _ = changes.take(clock.now_ns(), id, 1 << 20)
            ends.append(len(ended) // 8)
        assert sum(ends) == 10_000
        assert max(ends) <= 2_000

    run_virtual(main)
