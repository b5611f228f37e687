"""What a group promises to its pipeline, whose part the tests play. It is flushed at 30 s, 330 s and so on."""

import asyncio
import logging

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.route import build_routes
from amfast.events import Recording
from amfast.model.timestamp import NS
from amfast.notify.escalation.group import Escalation, GroupMaker
from tests.support.alert_side import LOG, Nobody, make_store, post
from tests.support.alerts import alert, at
from tests.support.virtual import START_NS, VirtualClock, VirtualLoop
from tests.unit.dispatch.dispatchers import route

PEER_WAIT_S = 15


def hashes(names):
    return frozenset(alert_hash({"i": name}) for name in names)


class Held:
    """A consumer that works on a flush until the test releases it."""

    has_failed = is_in_peer_wait = False

    def __init__(self, flush, retained):
        self._flush, self._retained = flush, retained
        self.flush_number = flush.number
        flush.group.consumers += (self,)

    def suspend(self):
        """Go on."""

    def release(self):
        group = self._flush.group
        group.consumers = tuple(each for each in group.consumers if each is not self)
        group.conclude(self._flush, self._retained)
        group.on_consumer_change()


class Scene(Nobody):
    """A dispatcher with one group, and its pipeline. Alerts are named by a letter."""

    has_receivers = True
    min_age_ns = 0
    pending = failed = frozenset()

    def __init__(self, runner):
        self.run = runner.run
        self.clock = VirtualClock(runner.get_loop())
        self.store = make_store(self.clock)
        self.recording = Recording()
        self.flushes = []
        self._next_end = None
        self.has_consumer = False
        """Whether the next flush is left to a consumer, which is then ``held``."""

    def start(self, first_alert=None, *, saved_due_s=None, delay_s=0):
        self.dispatcher = Dispatcher(
            build_routes(route("r")),
            {"r": self},
            self.store.places,
            clock=self.clock,
            log=LOG,
            cluster_wait_s=lambda: PEER_WAIT_S,
            not_before_us=self.clock.us_at(delay_s),
            render_labels=None,
            recording=self.recording,
            make_group=GroupMaker(None, {"r": self.min_age_ns}, lambda _active, _mute: ()),
        )
        self.store.place = self.dispatcher.place
        self.dispatcher.begin()
        post(self.store, first_alert or alert(i="a"))
        (self.group,) = self.dispatcher.groups()
        if saved_due_s is not None:
            self.dispatcher.resume({self.group.identity: at(saved_due_s).ns})
        self.run(self.dispatcher.run())

    async def __call__(self, flush):
        self.flushes.append(flush)
        self.alerts, self.task = flush.alerts, asyncio.current_task()
        end, self._next_end = self._next_end, None
        if end is not None:
            await end.wait()
        if self.has_consumer:
            self.has_consumer, self.held = False, Held(flush, self.pending)
        else:
            flush.group.conclude(flush, self.pending)

    def wants_flush_at_start(self, _group_key):
        return bool(self.failed)

    def until(self, time_s):
        self.run(self.clock.sleep(time_s - self.clock.elapsed_s))

    def fire(self, names, time_s, began_s=None):
        self.until(time_s)
        post(self.store, *(alert(i=name, starts=began_s or time_s) for name in names))

    def resolve(self, names, time_s):
        self.until(time_s)
        post(self.store, *(alert(i=name, ends=time_s) for name in names))

    def hold_next_flush(self):
        """Return the function that lets it end."""
        self._next_end = asyncio.Event()
        return self._next_end.set

    def end_while_first_flush_waits(self, names):
        release = self.hold_next_flush()
        self.resolve(names, 40)
        self.until(45)
        self.run(self.group.renew(self.flushes[0]))
        release()

    def flushed_until(self, time_s):
        self.until(time_s)
        return [round((flush.now_ns - START_NS) / NS) for flush in self.flushes]


@pytest.fixture
def runner():
    loop = VirtualLoop()
    with asyncio.Runner(loop_factory=lambda: loop) as running:
        yield running
    assert loop.unhandled_errors() == []


@pytest.fixture
def scene(runner):
    return Scene(runner)


@pytest.mark.parametrize(
    ("requests", "only_for"), [("a", "a"), ("a b", "ab"), ("a all", ""), ("all a", ""), ("all", "")]
)
def test_a_flush_is_only_for_certain_alerts_unless_one_for_all_is_asked_for_too(scene, requests, only_for):
    scene.start()
    scene.fire("b", 100)
    for request in requests.split():
        if request == "all":
            scene.group.flush_by(scene.clock.monotonic_us())
        else:
            scene.group.flush_for(hashes(request))
    assert scene.group.next_only_for == hashes(only_for)
    release = scene.hold_next_flush()
    scene.until(101)
    assert scene.group.only_for == hashes(only_for)
    release()
    assert scene.flushed_until(400) == [30, 100, 330]
    assert [flush.only_for for flush in scene.flushes] == [set(), hashes(only_for), set()]
    assert scene.flushes[1].regular_ns == at(30).ns


def test_a_flush_that_the_start_delay_has_put_off_is_not_an_extra_one(scene):
    scene.start(delay_s=100)
    assert not scene.group.timer.is_next_extra
    assert scene.flushed_until(400) == [100, 330]


@pytest.mark.parametrize(
    ("ended", "fires", "expected"),
    [("a", "a", [30, 130, 330]), ("ab", "c", [30, 130, 330]), ("a", "c", [30, 330])],
    ids=["re-firing", "successor", "newcomer"],
)
def test_what_replaces_an_alert_that_ended_before_its_page_waits_only_for_group_wait(
    scene, ended, fires, expected
):
    scene.start()
    scene.fire("b", 0)
    scene.end_while_first_flush_waits(ended)
    scene.fire(fires, 100)
    assert scene.flushed_until(400) == expected


def test_a_refiring_alert_that_no_flush_has_had_waits_for_the_regular_flush(scene):
    scene.start()
    scene.fire("b", 0)
    scene.end_while_first_flush_waits("a")
    scene.fire("c", 60)
    scene.resolve("c", 70)
    scene.fire("c", 100)
    assert scene.flushed_until(400) == [30, 330]


def test_a_refiring_alert_is_left_to_the_regular_flush_if_its_peer_wait_would_delay_that(scene):
    scene.start()
    scene.end_while_first_flush_waits("a")
    scene.fire("a", 290)
    assert not scene.group.next_only_for
    assert scene.flushed_until(400) == [30, 330]
    assert not scene.flushes[1].only_for


def test_a_refiring_alert_in_a_group_that_has_escalated_waits_for_the_regular_flush(scene):
    scene.min_age_ns = 600 * NS
    scene.start()
    scene.until(1)
    scene.group.stage_state = {Escalation: Escalation(START_NS, has_begun=True, passed_ns=START_NS)}
    scene.end_while_first_flush_waits("a")
    scene.fire("a", 100)
    assert scene.flushed_until(400)[-2:] == [30, 330]


def test_a_flush_remembers_when_it_began_however_often_it_takes_its_alerts_anew(scene):
    scene.start()
    scene.hold_next_flush()
    scene.until(31)
    flush = scene.flushes[0]
    for time_s in (40, 50):
        scene.until(time_s)
        flush = scene.run(scene.group.renew(flush))
        assert (flush.first_now_ns, flush.now_ns) == (at(30).ns, at(time_s).ns)


@pytest.mark.parametrize(
    ("ends_s", "expected"), [(None, [80, 200, 500]), (-50, [80, 200, 500]), (-150, [80, 380])]
)
def test_a_restored_group_begins_anew_only_if_nothing_fired_at_its_last_flush(scene, ends_s, expected):
    scene.start(alert(i="a", starts=-1000, ends=ends_s), saved_due_s=200)
    scene.fire("b", 50)
    assert scene.flushed_until(600) == expected


def test_a_restored_group_whose_page_has_reached_nobody_flushes_at_once_and_keeps_its_phase(scene):
    scene.failed = hashes("a")
    scene.start(saved_due_s=200)
    assert scene.flushed_until(300) == [0, 200]


@pytest.mark.parametrize("fires_s", [50, 160])
def test_a_new_alert_waits_only_for_group_wait_after_a_restart(scene, fires_s):
    scene.start(saved_due_s=200)
    scene.fire("b", fires_s)
    assert scene.flushed_until(300) == [fires_s + 30, 200]


@pytest.mark.parametrize(
    ("began_s", "posted_s", "expected"),
    [(5, 50, [10, 20, 80, 310]), (50, 50, [10, 20, 80, 310]), (5, 350, [10, 20, 310])],
    ids=["missed", "new", "after a whole interval"],
)
def test_an_alert_that_the_first_flushes_after_a_restart_have_missed_waits_only_for_group_wait(
    scene, began_s, posted_s, expected
):
    scene.start(saved_due_s=10)
    scene.until(11)
    scene.group.flush_by(scene.clock.us_at(20))
    scene.fire("b", posted_s, began_s)
    assert scene.flushed_until(600) == expected


@pytest.mark.parametrize(("began_s", "expected"), [(5, [10, 50, 100, 310]), (70, [10, 50, 310])])
def test_after_a_restart_a_new_alert_does_not_use_up_the_flush_of_a_missed_one(scene, began_s, expected):
    scene.start(saved_due_s=10)
    scene.fire("b", 20)
    scene.fire("c", 70, began_s)
    assert scene.flushed_until(600) == expected


def test_a_regular_flush_before_the_senders_have_reported_does_not_delay_a_new_alert(scene):
    scene.start(saved_due_s=10)
    scene.group.flush_by(scene.clock.us_at(0))
    scene.fire("b", 20)
    assert scene.flushed_until(400) == [0, 10, 50, 310]


@pytest.mark.parametrize(
    ("others", "others_s", "next_s"),
    [("", 329, [430]), ("b", 329, [630]), ("b", 340, [370, 670])],
    ids=["alone", "beside a firing alert", "before another alert"],
)
def test_a_group_that_still_delivers_its_resolution_begins_anew_unless_an_alert_fired_at_its_flush(
    scene, others, others_s, next_s
):
    scene.start()
    scene.resolve("a", 100)
    scene.has_consumer = True
    scene.fire(others, others_s)
    scene.fire("c", 400)
    assert scene.flushed_until(700) == [30, 330, *next_s]
    assert scene.flushes[2].lingering == hashes("a")


def test_a_pending_resolution_beside_a_firing_alert_lets_no_new_one_put_off_the_next_flush(scene):
    scene.start()
    scene.fire("b", 0)
    scene.resolve("a", 100)
    scene.pending = hashes("a")
    scene.fire("c", 620)
    assert scene.flushed_until(700) == [30, 330, 630]


def test_a_group_is_delivering_unless_its_latest_flush_has_yet_to_hand_its_alerts_over(scene):
    scene.start()
    scene.has_consumer = True
    scene.until(31)
    assert (scene.group.is_flushing, scene.group.is_delivering) == (True, True)
    scene.hold_next_flush()
    scene.until(331)
    assert (scene.group.is_flushing, scene.group.is_delivering) == (True, False)


def test_the_next_flush_waits_for_the_end_of_a_peer_wait_and_not_for_that_of_a_delivery(scene):
    scene.start()
    scene.has_consumer = True
    scene.until(31)
    scene.held.is_in_peer_wait = True
    assert scene.flushed_until(340) == [30]
    scene.held.is_in_peer_wait = False
    scene.group.on_consumer_change()
    assert scene.flushed_until(700) == [30, 340, 630]


def test_a_group_without_alerts_ends_when_its_last_consumer_has_left(scene):
    scene.start()
    scene.has_consumer = True
    scene.resolve("a", 100)
    scene.until(331)
    assert (len(scene.group.rows), scene.group.is_halted) == (0, False)
    scene.held.release()
    assert list(scene.dispatcher.groups()) == []


def test_a_slow_delivery_keeps_the_alerts_in_the_table_that_a_later_flush_has_removed(scene):
    scene.start()
    scene.has_consumer = True
    scene.resolve("a", 100)
    slow_alerts = scene.alerts
    scene.fire("b", 200)
    scene.until(3600)
    scene.store.table.collect(scene.clock.now_ns(), 0, 1000)
    scene.store.table.sweep(0, 1000)
    assert (len(scene.store), scene.store.table.held) == (1, 2)
    assert [flushed.labels["i"] for flushed in slow_alerts] == ["a"]


def test_a_halted_group_begins_no_flush_although_its_timer_was_set(scene):
    scene.start()
    scene.group.halt()
    assert scene.group.is_halted
    assert scene.flushed_until(400) == []


def test_a_flush_that_is_cancelled_from_outside_ends_without_reporting_a_failure(scene, caplog):
    scene.start()
    scene.hold_next_flush()
    scene.until(31)
    scene.task.cancel()
    scene.until(32)
    assert scene.task.cancelled()
    assert "Flush failed" not in caplog.text


def test_each_flush_is_logged_at_the_debug_level(scene, caplog):
    caplog.set_level(logging.DEBUG, LOG.name)
    scene.start()
    scene.until(400)
    assert caplog.messages.count("Flushing") == 2


def test_a_replay_skips_to_a_regular_flush_but_not_over_one_that_was_asked_for(scene):
    scene.start()
    scene.group.flush_by(scene.clock.us_at(400))
    for time_s in (1, 401):
        scene.until(time_s)
        scene.group.timer.skip_until(scene.clock.us_at(1000))
    assert scene.flushed_until(1300) == [400, 1230]


def test_the_boot_of_the_machine_is_not_taken_for_a_collision_with_a_peer(scene):
    scene.clock.us_at = lambda elapsed_s: round(elapsed_s * 1e6)
    scene.clock.monotonic_us = lambda: scene.clock.us_at(scene.clock.elapsed_s)
    in_step_with_boot_s = 300 - PEER_WAIT_S
    scene.start(saved_due_s=in_step_with_boot_s)
    scene.group.flush_by(scene.clock.us_at(100))
    assert scene.flushed_until(400) == [100, in_step_with_boot_s]


def test_the_history_learns_which_alerts_a_time_interval_mutes(scene):
    events = []
    scene.recording.to_history = events.append
    scene.start()
    scene.hold_next_flush()
    scene.until(31)
    for intervals in ((), ("night",)):
        scene.group.mark_muted(intervals, scene.alerts)
    assert [(event.intervals, set(event.alerts)) for event in events] == [(("night",), hashes("a"))]


def test_a_recorder_that_is_switched_on_gets_nothing_of_a_flush_that_has_begun(scene):
    events = []
    scene.start()
    scene.resolve("a", 100)
    release = scene.hold_next_flush()
    scene.until(331)
    scene.recording.to_recorder = events.append
    release()
    scene.until(332)
    assert (events, list(scene.dispatcher.groups())) == ([], [])
