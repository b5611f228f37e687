"""When one node misses a heartbeat, given its reports, its log and the answers of the members."""

import asyncio
from copy import replace
from functools import partial

import pytest

from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.notify.log.heartbeat_log import HeartbeatEntry
from amfast.notify.log.nflog import NotificationLog
from amfast.oncall.heartbeats import HeartbeatAnswers, Heartbeats, HeartbeatSighting
from tests.support.alert_side import make_store
from tests.support.virtual import run_virtual
from tests.unit.oncall.stored_alerts import post

CONFIG = "{route: {receiver: page}, receivers: [{name: page}]}"
WATCHDOG = {"alertname": "Watchdog"}
MISSING = {"alertname": "HeartbeatMissing", "expect": "prod"}
STEP_S = 10
US = 1_000_000


class Watcher:
    """One process of a node. With the log of another, it is its peer or its successor."""

    def __init__(self, clock, nflog=None, *, within="5m", alertname="Watchdog", is_replay=False):
        self.clock = clock
        self.store = make_store(clock)
        self.nflog = NotificationLog(clock=clock, retention_ns=10**15) if nflog is None else nflog
        self.answers = HeartbeatAnswers()
        self.questions = 0
        self.heartbeats = Heartbeats(
            self.store,
            ask=self.ask,
            open_time=partial(HeartbeatEntry, self.nflog, clock),
            clock=clock,
            url="http://node/",
            repeated_us=120 * US,
            assumes_repeats=is_replay,
        )
        self.expect(alertname, within)

    def of_member(self, age_us, *, is_missing, listened_us=0):
        """What a member with the same heartbeat answers."""
        own = self.heartbeats.sightings()["prod"]
        return HeartbeatSighting(age_us, is_missing, listened_us, own.matchers_digest, 0)

    def expect(self, alertname, within="5m"):
        extra = f"expect: [{{name: prod, matchers: [alertname={alertname}], within: {within}}}]"
        self.heartbeats.expect(loads(CONFIG, "am.yml", extra=extra).extra.expect)

    async def ask(self):
        self.questions += 1
        return self.answers

    async def report(self, **times):
        post(self.store, self.clock, WATCHDOG, **times)
        await self.heartbeats.listener.catch_up()

    def is_alarmed(self):
        return any(alert.labels == MISSING and alert.ends_at_ns > self.clock.now_ns() for alert in self.store)

    async def alarm_s(self, lifetime_s=1000):
        """Run until the alert fires, and return the time since the test began; None if it does not fire."""
        for _ in range(lifetime_s // STEP_S):
            await self.heartbeats.listener.catch_up()
            await self.heartbeats.judge()
            if self.is_alarmed():
                return self.clock.elapsed_s
            await self.clock.sleep(STEP_S)
        return None

    def sighting(self):
        return self.heartbeats.sightings()["prod"]

    def description(self):
        return self.heartbeats.alerts.firing["prod"].annotations["description"]


@pytest.mark.parametrize(
    ("answers", "alarm_s"),
    [
        (HeartbeatAnswers(), 300),
        (HeartbeatAnswers(unasked=["peer"]), 300),
        (HeartbeatAnswers(unasked=["peer"], may_answer_later=True), 330),
        (HeartbeatAnswers(unasked=["peer"], is_any_withheld=True), 420),
    ],
)
def test_a_silent_member_delays_the_alert_by_30_seconds_and_a_refusing_one_by_two_minutes(answers, alarm_s):
    async def main(clock):
        watcher = Watcher(clock)
        watcher.answers = answers
        await watcher.report()
        assert await watcher.alarm_s() == alarm_s
        assert ("peer" in watcher.description()) == bool(answers.unasked)
        assert "clock" not in watcher.description()

    run_virtual(main)


@pytest.mark.parametrize(
    ("ends_in_s", "is_replay", "alarm_s"),
    [(None, False, 60), (100, False, 100), (400, False, 150), (400, True, 460)],
)
def test_a_given_end_is_awaited_for_150_seconds_and_a_replay_counts_from_it(ends_in_s, is_replay, alarm_s):
    async def main(clock):
        watcher = Watcher(clock, within="1m", is_replay=is_replay)
        await watcher.report(ends_in_s=ends_in_s)
        assert await watcher.alarm_s() == alarm_s

    run_virtual(main)


def test_a_report_counts_from_its_arrival_and_not_from_the_next_check():
    async def main(clock):
        watcher = Watcher(clock)
        listening = asyncio.create_task(watcher.heartbeats.listener.run())
        assert watcher.sighting().age_us is None
        post(watcher.store, clock, WATCHDOG)
        await clock.sleep(7)
        assert watcher.sighting().age_us == 7 * US
        listening.cancel()

    run_virtual(main)


@pytest.mark.parametrize("is_posted_after_reload", [False, True])
def test_a_changed_entry_counts_a_fresh_report_but_no_alert_that_is_merely_stored(is_posted_after_reload):
    async def main(clock):
        watcher = Watcher(clock, alertname="Other")
        await watcher.report()
        watcher.expect("Watchdog")
        if is_posted_after_reload:
            post(watcher.store, clock, WATCHDOG | {"replica": "b"})
        await watcher.heartbeats.listener.catch_up()
        assert watcher.sighting().age_us == (0 if is_posted_after_reload else None)

    run_virtual(main)


@pytest.mark.parametrize("is_one_firing", [True, False])
def test_reports_that_arrive_as_ended_count_only_if_each_is_a_new_run(is_one_firing):
    async def main(clock):
        watcher = Watcher(clock)
        for minute in range(10):
            await watcher.report(starts_in_s=-40 - (60 * minute if is_one_firing else 0), ends_in_s=-30)
            await watcher.heartbeats.judge()
            await clock.sleep(60)
        assert watcher.is_alarmed() == is_one_firing
        assert not is_one_firing or "clock" in watcher.description()

    run_virtual(main)


def test_members_are_asked_at_the_start_and_then_only_when_the_heartbeat_is_overdue():
    async def main(clock):
        watcher = Watcher(clock)
        await watcher.report()
        assert (await watcher.alarm_s(300), watcher.questions) == (None, 1)
        watcher.answers = HeartbeatAnswers([{"prod": watcher.of_member(0, is_missing=False)}])
        assert (await watcher.alarm_s(100), watcher.questions) == (None, 2)

    run_virtual(main)


def test_a_node_says_that_it_misses_a_heartbeat_only_from_its_alert_until_the_next_report():
    async def main(clock):
        watcher = Watcher(clock)
        assert not watcher.sighting().is_missing
        await watcher.alarm_s()
        assert watcher.sighting().is_missing
        await watcher.report()
        assert not watcher.sighting().is_missing

    run_virtual(main)


def test_a_new_node_joins_the_alert_of_a_member_at_once_and_keeps_it_firing_alone():
    async def main(clock):
        watcher = Watcher(clock)
        watcher.answers = HeartbeatAnswers([{"prod": watcher.of_member(None, is_missing=True)}])
        assert await watcher.alarm_s() == 0
        watcher.answers = HeartbeatAnswers()
        for _ in range(90):
            await clock.sleep(STEP_S)
            assert watcher.is_alarmed()
            await watcher.heartbeats.judge()

    run_virtual(main)


@pytest.mark.parametrize("interval_s", [60, 200])
def test_an_own_alert_that_does_not_change_outlasts_its_lease_also_if_checks_are_late(interval_s):
    async def main(clock):
        watcher = Watcher(clock)
        await watcher.alarm_s()
        alerts = watcher.heartbeats.alerts
        for _ in range(20):
            await clock.sleep(interval_s)
            assert watcher.is_alarmed()
            await alerts.set(alerts.firing)

    run_virtual(main)


def test_an_alert_with_other_labels_than_the_entry_gives_is_not_the_nodes_own():
    async def main(clock):
        heartbeats = Watcher(clock).heartbeats
        assert heartbeats.would_raise(MISSING)
        assert not heartbeats.would_raise(MISSING | {"team": "db"})

    run_virtual(main)


@pytest.mark.parametrize(("listened_s", "alarm_s"), [(0, 410), (290, 300)])
def test_a_restarted_node_waits_for_a_repeat_unless_a_member_has_listened_meanwhile(listened_s, alarm_s):
    async def main(clock):
        first = Watcher(clock)
        await first.report()
        await clock.sleep(290)
        second = Watcher(clock, first.nflog)
        sighting = second.of_member(None, is_missing=False, listened_us=listened_s * US)
        second.answers = HeartbeatAnswers([{"prod": sighting}])
        await second.heartbeats.judge()
        second.answers = HeartbeatAnswers()
        assert await second.alarm_s() == alarm_s

    run_virtual(main)


@pytest.mark.parametrize(("reports", "alarm_s"), [(0, 600), (1, 700), (3, 900)])
def test_a_restart_keeps_the_last_report_or_else_the_start_of_the_wait_for_the_first(reports, alarm_s):
    async def main(clock):
        first = Watcher(clock, within="10m")
        for _ in range(reports):
            await first.alarm_s(100)
            await first.report()
        await first.alarm_s(100)
        assert await Watcher(clock, first.nflog, within="10m").alarm_s() == alarm_s

    run_virtual(main)


def test_the_two_minutes_add_up_over_crashes_and_begin_anew_after_a_report():
    async def main(clock):
        watcher = Watcher(clock)
        for _ in range(2):
            await watcher.report()
            await clock.sleep(1000)
            assert await Watcher(clock, watcher.nflog).alarm_s(80) is None
            watcher = Watcher(clock, watcher.nflog)
            assert await watcher.alarm_s(80) is not None

    run_virtual(main)


def test_a_node_names_the_report_that_was_logged_at_its_start_and_none_that_it_reads_later():
    async def main(clock):
        peer = Watcher(clock)
        await peer.report()
        watcher = Watcher(clock, peer.nflog)
        await watcher.alarm_s(100)
        await peer.report()
        assert watcher.sighting().age_us == 100 * US
        assert await watcher.alarm_s() == 400

    run_virtual(main)


def test_a_logged_report_from_the_future_counts_from_when_it_is_first_read():
    async def main(clock):
        watcher = Watcher(clock)
        await watcher.report()
        await watcher.alarm_s(100)
        clock.skew_ns = 3600 * NS
        await Watcher(clock, watcher.nflog).report()
        clock.skew_ns = 0
        assert await watcher.alarm_s() == 400

    run_virtual(main)


def test_a_busy_sender_does_not_flood_the_log():
    async def main(clock):
        watcher, changes = Watcher(clock), []
        watcher.nflog.on_change = changes.append
        for _ in range(20):
            await watcher.report()
            await clock.sleep(1)
        assert len(changes) == 1

    run_virtual(main)


@pytest.mark.parametrize(("ends_in_s", "is_said"), [(None, False), (240, False), (3600, True)])
def test_every_member_says_whether_a_missing_heartbeat_still_fires_by_its_end(ends_in_s, is_said):
    async def main(clock):
        watcher, peer = Watcher(clock), Watcher(clock)
        await watcher.report(ends_in_s=ends_in_s)
        assert await watcher.alarm_s() == 300
        peer.answers = HeartbeatAnswers([watcher.heartbeats.sightings()])
        assert await peer.alarm_s() == 300
        assert peer.description() == watcher.description()
        assert ("still fires by its endsAt" in peer.description()) == is_said
        assert ("make within longer" in peer.description()) == is_said

    run_virtual(main)


@pytest.mark.parametrize("is_other_missing", [False, True])
def test_a_heartbeat_of_the_same_name_with_other_matchers_neither_hides_nor_raises_ours(is_other_missing):
    async def main(clock):
        watcher, other = Watcher(clock, alertname="Ours"), Watcher(clock)
        await other.report()
        watcher.answers = HeartbeatAnswers([{"prod": replace(other.sighting(), is_missing=is_other_missing)}])
        assert await watcher.alarm_s() == 300

    run_virtual(main)
