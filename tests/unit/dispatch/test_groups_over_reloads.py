"""Groups over reloads, on virtual time: which go on, which are made again, and that each change is notified once."""

import asyncio
from collections.abc import Coroutine
from typing import Any

from amfast.config.types import RouteConfig
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.route import build_routes
from amfast.model.notification import NotifyError
from amfast.notify.escalation.group import GroupMaker
from amfast.runtime.slices import STEP_ITEMS
from tests.models.flush_alerts import PlainAlerts
from tests.support.alert_side import make_store, post, route_to
from tests.support.alerts import alert
from tests.support.group_rows import sorted_rows
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.dispatch.dispatchers import SECOND_NS, Recorder, Sender, build, route


async def rounds(work: Coroutine[Any, Any, None]) -> int:
    """How often the event loop comes to other things until something is done."""
    task, count = asyncio.ensure_future(work), 0
    while not task.done():
        await asyncio.sleep(0)
        count += 1
    task.result()
    return count


class Reloaded:
    """A dispatcher whose configuration is replaced, as ``Coordinator`` does it."""

    def __init__(self, clock: VirtualClock, pipeline: type[Recorder] = Recorder) -> None:
        self.clock = clock
        self.store = make_store(clock)
        self.recorder = pipeline(clock)
        self.dispatcher: Dispatcher | None = None
        self.min_age_ns = 0

    async def load(self, *children: RouteConfig, slices_s: float = 0.0, **fields: object) -> None:
        """Put a configuration in force. ``slices_s`` is how long it takes to group the stored alerts."""
        before = {"group_by": ("team",), "group_wait_ns": 5 * SECOND_NS, "group_interval_ns": 20 * SECOND_NS}
        root = build_routes(route("r", "", *children, **{**before, **fields}))
        old = self.dispatcher
        if old is not None:
            await old.halt(is_reload=True, drain=self.recorder.drain)
        maker = GroupMaker(None, {"r": self.min_age_ns}, lambda _active, _mute: ())
        self.dispatcher = route_to(self.store, root, {"r": self.recorder}, self.clock, make_group=maker)
        await self.clock.sleep(slices_s)
        await self.store.place_all()
        if old is not None:
            await self.dispatcher.succeed(old, is_changed=root.ways() != old.root.ways())
            await old.let_go()
        await self.dispatcher.run()


def test_waits_go_on_through_a_reload() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load()
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(3)
        await node.load()
        await clock.sleep(10)
        await node.load(repeat_interval_ns=7 * SECOND_NS)
        await clock.sleep(30)
        assert node.recorder.times == [5, 13, 33], (
            "5 as if nothing had been, then anew since the route is another"
        )
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_first_wait_goes_on_also_where_a_reload_sends_other_alerts_elsewhere() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load()
        post(node.store, alert(team="t", i="1"))
        for number in range(3):
            await clock.sleep(1)
            await node.load(*(route("r", f'i="x{n}"') for n in range(number + 1)))
        post(node.store, alert(team="t", i="2"))
        await clock.sleep(9)
        assert node.recorder.flushes == [(5, ["1", "2"], [False, False])]
        assert node.dispatcher is not None
        await node.dispatcher.stop()

    run_virtual(main)


def test_thousands_of_groups_start_change_hands_and_go_while_other_things_go_on() -> None:
    async def main(clock: VirtualClock) -> None:
        store, recorder = make_store(clock), Recorder(clock)
        root = build_routes(route("r", group_by=("team",)))
        old = route_to(store, root, {"r": recorder}, clock)
        slices = 4
        post(store, *(alert(team=str(n), i="1") for n in range(slices * STEP_ITEMS)))
        assert await rounds(old.run()) >= slices
        await old.halt()
        new = route_to(store, root, {"r": recorder}, clock)
        await store.place_all()
        assert await rounds(new.succeed(old)) >= 2 * slices
        assert await rounds(old.let_go()) >= slices
        await new.run()
        await clock.sleep(31)
        assert len(recorder.flushes) == slices * STEP_ITEMS
        await new.stop()

    run_virtual(main)


def test_what_is_answered_soon_is_sent_to_its_end_before_a_reload_and_not_made_again() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.takes_s = 1.9
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load()
        await clock.sleep(30)
        assert node.recorder.times == [5, 25]
        assert (node.recorder.attempt_times, node.recorder.ended) == ([5], [6.9])
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_flush_in_its_peer_wait_is_left_to_the_new_configuration_at_once() -> None:
    """The flush could begin an attempt at the last moment, and would be cut off before the answer arrives."""

    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.peer_wait_s = 1.5
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load()
        await clock.sleep(1)
        assert (node.recorder.times, node.recorder.attempt_times) == ([5, 6], [6.65])
        await node.dispatcher.stop()

    run_virtual(main)


def test_what_is_not_answered_is_cut_off_by_a_reload_and_made_again_by_the_new_configuration() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.takes_s = 19
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load()
        node.recorder.takes_s = 0
        await clock.sleep(30)
        assert node.recorder.times == [5, 7, 25], "a second was left to the first; the phase stays"
        assert (node.recorder.attempt_times, node.recorder.ended) == ([5, 7], [7])
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_group_that_a_time_interval_mutes_is_shown_so_after_a_reload_that_keeps_it() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load(mute_time_intervals=("night",))
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        node.recorder.whole[0].group.mark_muted(("night",), PlainAlerts((), 0))
        await node.load(mute_time_intervals=("night",))
        assert node.dispatcher is not None
        assert [members.muted_by for members in sorted_rows(node.dispatcher)] == [("night",)]
        await node.load()
        assert [members.muted_by for members in sorted_rows(node.dispatcher)] == [()]
        await node.dispatcher.stop()

    run_virtual(main)


def test_an_alert_that_begins_while_a_configuration_is_replaced_is_notified_once_by_the_next() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.takes_s = 19
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        reloading = asyncio.ensure_future(node.load())
        await clock.sleep(0.5)
        post(node.store, alert(team="u", i="2", starts=-100))
        await reloading
        await clock.sleep(1)
        assert [at for at, names, _ in node.recorder.flushes if names == ["2"]] == [7]
        assert node.dispatcher is not None
        await node.dispatcher.stop()

    run_virtual(main)


def test_what_failed_is_tried_at_once_after_a_reload_which_may_have_mended_it() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.error = NotifyError("no such receiver", retry=False)
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        node.recorder.error = None
        await node.load()
        await clock.sleep(30)
        assert (node.recorder.times, node.recorder.attempt_times) == ([5, 6, 25], [5, 6])
        await node.dispatcher.stop()

    run_virtual(main)


def test_reloads_one_after_the_other_do_not_begin_the_peer_wait_anew() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.peer_wait_s = 15
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        for _ in range(3):
            await node.load()
            await clock.sleep(0.5)
        assert {flush.began_us for flush in node.recorder.whole} == {clock.us_at(5)}
        assert len(node.recorder.whole) == 4
        await clock.sleep(15)
        assert node.recorder.attempt_times == [21.5]
        await node.dispatcher.stop()

    run_virtual(main)


def test_routes_with_the_same_matchers_are_not_taken_for_one_another_in_a_reload() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        twins = [route("r", group_interval_ns=n * SECOND_NS, goes_on=True) for n in (20, 300)]
        await node.load(*twins)
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load(*twins)
        await clock.sleep(40)
        assert node.recorder.times == [5, 5, 25, 45]
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_resolution_that_is_not_notified_yet_is_not_lost_in_a_reload() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load()
        post(node.store, alert(team="t", i="1", ends=8), alert(team="t", i="2", ends=900))
        await clock.sleep(9)
        assert await node.store.collect_garbage() == 0
        await node.load()
        await clock.sleep(40)
        assert node.recorder.flushes[:3] == [
            (5, ["1", "2"], [False, False]),
            (25, ["1", "2"], [True, False]),
            (45, ["2"], [False]),
        ]
        await node.dispatcher.stop()
        assert list(node.dispatcher._groups) == []
        assert await node.store.collect_garbage() == 1

    run_virtual(main)


def test_a_resolution_is_not_lost_if_its_notification_fails_in_the_middle_of_a_reload() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        post(node.store, alert(team="t", i="1", ends=8), alert(team="t", i="2", ends=900))
        await clock.sleep(9)
        assert await node.store.collect_garbage() == 0
        node.recorder.takes_s, node.recorder.error = 2, NotifyError("refused", retry=False)
        await clock.sleep(17)
        await node.load(slices_s=1.5)
        node.recorder.takes_s, node.recorder.error = 0, None
        await clock.sleep(60)
        assert node.recorder.flushes[2:4] == [(28.5, ["1", "2"], [True, False]), (45, ["2"], [False])]
        assert node.dispatcher is not None
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_group_that_lived_between_two_reloads_of_one_flush_holds_nothing_for_ever() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.takes_s = 19
        post(node.store, alert(team="t", i="1", ends=10))
        await clock.sleep(6)
        for _ in range(3):
            await node.load()
        node.recorder.takes_s = 0
        for _ in range(2):
            await clock.sleep(100)
            node.recorder.whole.clear()  # A flush holds its alerts.
            await node.store.collect_garbage()
        assert len(node.store.table.pool) == 0
        assert node.dispatcher is not None
        await node.dispatcher.stop()

    run_virtual(main)


def test_a_stop_ends_what_a_configuration_before_still_sends() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock, Sender)
        await node.load()
        node.recorder.takes_s = 19
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load(group_by=())
        await clock.sleep(1)
        await node.dispatcher.halt(drain=node.recorder.drain)
        await node.dispatcher.stop()
        assert len(asyncio.all_tasks()) == 1

    run_virtual(main)


def test_an_alert_that_a_reload_sends_elsewhere_need_not_wait_for_the_interval_of_the_group_there() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load(route("r", 'i="2"', group_by=("i",)))
        post(node.store, alert(team="t", i="1"), alert(team="t", i="2"))
        await clock.sleep(12)
        await node.load()
        await clock.sleep(30)
        assert node.recorder.flushes == [
            (5, ["1"], [False]),
            (5, ["2"], [False]),
            (12, ["1", "2"], [False, False]),
            (32, ["1", "2"], [False, False]),
        ]
        await node.dispatcher.stop()

    run_virtual(main)


def test_an_extra_flush_is_made_after_a_reload_and_does_not_move_the_later_ones() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load()
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        node.recorder.whole[0].group.flush_by(clock.us_at(12))
        await node.load()
        await clock.sleep(40)
        assert node.recorder.times == [5, 12, 25, 45]
        await node.dispatcher.stop()

    run_virtual(main)


def test_an_extra_flush_is_made_at_once_after_a_restart_and_does_not_move_the_later_ones() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        await node.load()
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        node.recorder.whole[0].group.flush_by(clock.us_at(12))
        timers = dict(node.dispatcher.timers())
        await node.dispatcher.stop()
        dispatcher, recorder, put = await build(clock)
        put(alert(team="t", i="1"))
        dispatcher.resume(timers)
        await dispatcher.run()
        await clock.sleep(40)
        assert recorder.times == [6, 25, 45]
        await dispatcher.stop()

    run_virtual(main)


def test_a_reload_and_a_restart_during_the_delay_of_the_start_keep_the_phase() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        node.dispatcher, _, put = await build(clock, not_before_us=clock.us_at(12))
        put(alert(team="t", i="1"))
        assert [due_ns for _, due_ns in node.dispatcher.timers()] == [clock.now_ns() + 5 * SECOND_NS]
        post(node.store, alert(team="t", i="1"))
        await node.load()
        await clock.sleep(46)
        assert node.recorder.times == [12, 25, 45]
        await node.dispatcher.stop()

    run_virtual(main)


def test_only_alerts_that_are_new_to_a_group_ask_for_a_flush_at_their_min_age_after_a_reload() -> None:
    async def main(clock: VirtualClock) -> None:
        node = Reloaded(clock)
        node.min_age_ns = 3 * SECOND_NS
        await node.load()
        post(node.store, alert(team="t", i="1"))
        await clock.sleep(6)
        await node.load()
        await clock.sleep(4)
        reloading = asyncio.ensure_future(node.load(slices_s=1))
        await clock.sleep(0.5)
        post(node.store, alert(team="t", i="2", starts=10))
        await reloading
        await clock.sleep(20)
        assert [(round(at), names) for at, names, _ in node.recorder.flushes] == [
            (3, ["1"]),
            (5, ["1"]),
            (14, ["1", "2"]),
            (25, ["1", "2"]),
        ]
        await node.dispatcher.stop()

    run_virtual(main)
