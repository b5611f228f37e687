"""An alert was notified as firing and resolves while it is muted: its resolution is notified after the mute."""

from pathlib import Path

import pytest

from amfast.events import AlertResolved, Event, Recording
from amfast.notify.log.nflog import ABANDONED_US, NotificationLog
from tests.support.alert_restarts import CONFIG as CONFIG_OF_LIVES
from tests.support.alert_restarts import Life, People
from tests.support.alert_side import AlertSide, post, route_to
from tests.support.alerts import alert
from tests.support.cases import set_notes
from tests.support.notification_log import LogKey
from tests.support.pipelines import FakeIntegration, PipelineNode
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: d, group_by: [team], group_wait: 30s, group_interval: 5m, repeat_interval: 1h}
receivers: [{name: d}]
"""


class Whole:
    """Groups with a real pipeline behind them, whose mutes a test sets."""

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.webhook = FakeIntegration(clock)
        self.node = PipelineNode(clock, self.webhook)
        self.side = AlertSide(clock, CONFIG, {"d": self.node.pipeline})

    async def start(self) -> None:
        await self.side.dispatcher.run()

    def say(self, name: str, *, starts: float = 0, ends: float | None = None, team: str = "a") -> None:
        post(self.side.store, alert(i=name, team=team, starts=starts, ends=ends))

    @property
    def notified(self) -> list[tuple[float, list[str]]]:
        """The time and the alerts of each notification."""
        return [(at, names) for at, _, names in self.webhook.sent]


def test_a_resolution_is_notified_after_the_silence_even_if_the_log_has_forgotten_the_firing() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        await clock.sleep(600)
        whole.say("1", ends=640)
        for _ in range(30):
            await clock.sleep(3600)
            whole.node.nflog.collect_garbage()
            await whole.side.store.collect_garbage()
        assert whole.notified == [(30, ["1"])]
        assert marshalled(whole.node.nflog) == b""
        whole.node.muted = set()
        await clock.sleep(3600)
        assert [names for _, names in whole.notified] == [["1"], ["1"]]
        assert whole.webhook.sent[1][1] == "all alerts resolved"
        assert not whole.side.dispatcher._groups, "and then the group goes"
        assert not any(record.pending for _, record in whole.node.nflog.records_with_notes())

    run_virtual(main)


def test_an_alert_that_was_muted_before_its_first_notification_resolves_without_one() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.node.muted = {"2"}
        whole.say("1")
        whole.say("2")
        await clock.sleep(40)
        whole.say("2", ends=40)
        await clock.sleep(600)
        whole.node.muted = set()
        await clock.sleep(600)
        assert whole.notified == [(30, ["1"])]

    run_virtual(main)


def test_an_alert_that_fires_again_before_the_silence_is_over_has_no_resolution_to_notify() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        whole.say("1", ends=40)
        await clock.sleep(295)  # A flush has seen it resolved, and its episode has not ended.
        whole.say("1", starts=335)
        whole.node.muted = set()
        await clock.sleep(600)
        assert whole.notified == [(30, ["1"])]

    run_virtual(main)


def test_alerts_that_come_while_a_resolution_is_pending_wait_once_however_many_follow() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        whole.say("1", ends=40)
        await clock.sleep(600)
        for name in "234":
            whole.say(name, starts=clock.elapsed_s)
            await clock.sleep(14)
        assert whole.notified == [(30, ["1"]), (670, ["2", "3", "4"])]

    run_virtual(main)


def test_a_resolution_that_was_notified_while_the_node_was_away_is_no_longer_pending() -> None:
    async def main(clock: VirtualClock) -> None:
        log, key = NotificationLog(clock=clock, retention_ns=10**15), LogKey(b"{}:{}", "team", "webhook", 0)
        log.record(key, {1}, {2}, 10**15)
        log.restore_rows([["{}:{}", "team", "webhook", 0, [1, 2, 3]]], clock.now_ns() - 1)
        assert log.record_of(key).pending == {3}

    run_virtual(main)


def test_a_node_does_not_notify_a_resolution_again_that_a_peer_has_notified() -> None:
    async def main(clock: VirtualClock) -> None:
        here, there = Whole(clock), Whole(clock)
        for one, other in ((here, there), (there, here)):
            one.node.nflog.on_change = other.node.nflog.merge
            await one.start()
            one.say("1")
            one.say("2")
            await clock.sleep(1)
        await clock.sleep(40)
        here.node.muted = there.node.muted = {"1"}
        for one in (here, there):
            one.say("1", ends=40)
            one.say("2", ends=40)
        await clock.sleep(600)
        here.node.muted = there.node.muted = set()
        await clock.sleep(600)
        assert [names for _, names in sorted(here.notified + there.notified)] == [["1", "2"], ["2"], ["1"]]

    run_virtual(main)


def test_an_alert_that_joins_a_group_of_pending_resolutions_waits_as_the_first_of_its_group() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        whole.say("1", ends=40)
        await clock.sleep(400)
        whole.say("2", starts=440)
        await clock.sleep(600)
        assert whole.notified == [(30, ["1"]), (470, ["2"])]

    run_virtual(main)


def test_a_reload_forgets_no_pending_resolution() -> None:
    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        await whole.start()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        whole.say("1", ends=40)
        await clock.sleep(400)
        old, store = whole.side.dispatcher, whole.side.store
        await old.halt()
        new = route_to(store, old.root, {"d": whole.node.pipeline}, clock)
        await store.place_all()
        await new.succeed(old)
        await old.let_go()
        await new.run()
        whole.say("2", starts=440)
        await clock.sleep(60)
        assert whole.notified == [(30, ["1"]), (470, ["2"])]
        whole.node.muted = set()
        await clock.sleep(600)
        assert whole.notified[2:] == [(770, ["1", "2"])]

    run_virtual(main)


def test_a_resolution_is_recorded_once_and_with_its_time() -> None:
    events: list[Event] = []

    async def main(clock: VirtualClock) -> None:
        whole = Whole(clock)
        recording = Recording()
        recording.to_recorder = events.append
        store = whole.side.store
        dispatcher = route_to(
            store, whole.side.dispatcher.root, {"d": whole.node.pipeline}, clock, recording=recording
        )
        await dispatcher.run()
        whole.say("1")
        await clock.sleep(40)
        whole.node.muted = {"1"}
        whole.say("1", ends=40)
        await clock.sleep(1000)
        assert [type(one) for one in events].count(AlertResolved) == 1
        whole.node.muted = set()
        await clock.sleep(1000)
        assert [type(one) for one in events].count(AlertResolved) == 1

    run_virtual(main)


def test_a_restart_forgets_no_pending_resolution(tmp_path: Path) -> None:
    """The log names only the alert that was notified since."""

    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        config = CONFIG_OF_LIVES.replace("equal: [group]", "equal: [team]")
        life = await Life(tmp_path, people, clock, config).start()
        life.post(alert(i="1", s="warning", group="a", team="x"))
        await clock.sleep(40)
        life.post(
            alert(i="2", s="critical", group="b", team="x"), alert(i="3", s="info", group="a", team="x")
        )
        await clock.sleep(400)
        life.post(alert(i="1", s="warning", group="a", team="x", ends=440))
        await clock.sleep(400)
        assert people.news() == [(30, "1", ""), (40, "2", ""), (330, "3", "")]
        life = await Life(tmp_path, people, clock, config).start(before=await life.stop())
        await clock.sleep(400)
        assert people.news() == []
        life.post(alert(i="2", s="critical", group="b", team="x", ends=1240))
        await clock.sleep(400)
        assert {one[1:] for one in people.news()} == {("", "2"), ("3", "1")}
        await life.stop()

    run_virtual(main)


def test_pending_resolutions_of_a_group_that_is_no_longer_flushed_are_forgotten_after_a_day() -> None:
    async def main(clock: VirtualClock) -> None:
        log = NotificationLog(clock=clock, retention_ns=10**15)
        key = LogKey(b"{}:{}", "d", "webhook", 0)
        set_notes(log, key, pending={1, 2}, next_us=clock.monotonic_us() + 5_000_000)
        await clock.sleep(ABANDONED_US / 1e6 + 4)
        log.collect_garbage()
        assert log.record_of(key).pending == {1, 2}
        await clock.sleep(2)
        log.collect_garbage()
        assert len(list(log.records_with_notes())) == len(log._next_flush_us) == 0

    run_virtual(main)


def test_pending_resolutions_are_read_as_they_were_written_and_one_bad_row_costs_that_row() -> None:
    async def main(clock: VirtualClock) -> None:
        before, after = (NotificationLog(clock=clock, retention_ns=10**15) for _ in range(2))
        keys = [LogKey('{}:{team="ü"}'.encode(), "d", "webhook", index) for index in range(2)]
        for key in keys:
            set_notes(before, key, pending={1, 2**64 - 1})
        with pytest.raises(ValueError, match="no list of pending resolutions"):
            after.restore_rows([["x"], *before.rows()], clock.now_ns())
        assert [after.record_of(key).pending for key in keys] == [{1, 2**64 - 1}] * 2

    run_virtual(main)
