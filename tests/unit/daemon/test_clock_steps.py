"""A wall clock that was wrong for a while and is put right leaves nothing behind."""

import random
from copy import replace
from pathlib import Path

import pytest

from amfast.daemon.clock_watch import ClockWatch
from amfast.model.timestamp import NS
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.slices import exhaust
from tests.support.alert_restarts import Life, People
from tests.support.alert_side import AlertSide, body_of, make_store, post
from tests.support.alerts import alert
from tests.support.notification_log import KEY, LogKey
from tests.support.seed import SEED
from tests.support.silences import build, wish
from tests.support.states import silencing
from tests.support.virtual import START_NS, VirtualClock, run_virtual

HOUR_S = 3600
HOUR_NS = HOUR_S * NS
STEPS = pytest.mark.parametrize("wrong_ns", [-2 * HOUR_NS, -HOUR_NS // 6, HOUR_NS // 6, 2 * HOUR_NS])


@STEPS
def test_what_fires_all_the_time_inhibits_again_when_the_clock_is_right(
    tmp_path: Path, wrong_ns: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = await Life(tmp_path, People(clock), clock).start()
        for skew_ns in (0, wrong_ns, 0):
            clock.skew_ns = skew_ns
            for _ in range(10):
                life.post(
                    alert(i="source", s="critical", ends=clock.elapsed_s + 240),
                    alert(i="target", s="warning", ends=clock.elapsed_s + 240),
                )
                life.listed()
                await clock.sleep(60)
        assert life.listed() == {"source": "active", "target": "suppressed"}
        await life.crash()

    run_virtual(main)


@STEPS
def test_a_reload_while_the_clock_is_wrong_takes_no_source_away_for_good(
    tmp_path: Path, wrong_ns: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = await Life(tmp_path, People(clock), clock).start()

        def post_both() -> None:
            ends_s = clock.elapsed_s + 240
            life.post(
                alert(i="source", s="critical", ends=ends_s), alert(i="target", s="warning", ends=ends_s)
            )

        post_both()
        await clock.sleep(30)
        clock.skew_ns = wrong_ns
        await life.reload(life.config)
        clock.skew_ns = 0
        await clock.sleep(30)
        post_both()
        assert life.listed() == {"source": "active", "target": "suppressed"}
        await life.crash()

    run_virtual(main)


RULES = """
route: {receiver: d}
receivers: [{name: d}]
inhibit_rules: [{source_matchers: [s=source], target_matchers: [s=target], equal: [i]}]
"""


def test_however_the_clock_steps_the_rules_know_what_fires_once_it_is_right_and_all_alerts_were_posted_again() -> (
    None
):
    """Repeat a failure by setting SEED to the number in its message."""
    rng = random.Random(SEED)

    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, RULES)
        fires = dict.fromkeys("abc", False)

        def say(name: str) -> None:
            ends_s = clock.elapsed_s + (240 if fires[name] else 0)
            post(side.store, alert(s="source", i=name, starts=-9000, ends=ends_s))

        def inhibited() -> dict[str, bool]:
            return {name: side.inhibitor.inhibiting({"i": name, "s": "target"}) != () for name in fires}

        for _ in range(rng.randrange(1, 30)):
            clock.skew_ns = rng.choice((0, 0, rng.randrange(-2 * HOUR_NS, 2 * HOUR_NS)))
            for _ in range(rng.randrange(5)):
                match rng.randrange(4):
                    case 0:
                        inhibited()
                    case 1:
                        await side.store.collect_garbage()
                        exhaust(side.inhibitor.collect_garbage())
                    case _:
                        name = rng.choice("abc")
                        fires[name] = rng.random() < 0.7
                        say(name)
                await clock.sleep(rng.randrange(100))
        clock.skew_ns = 0
        for name in fires:
            say(name)
        assert inhibited() == fires, SEED

    for _ in range(200):
        run_virtual(main)


def test_a_silence_that_was_begun_or_ended_by_a_clock_ahead_has_begun_or_ended_on_all_nodes() -> None:
    async def main(clock: VirtualClock) -> None:
        changes: list[bytes] = []
        here, peer = build(clock, changes), build(clock)

        def counts() -> tuple[int, ...]:
            while changes:
                peer.merge(changes.pop(0))
            return tuple(len(silencing(node, {"job": "a"})) for node in (here, peer))

        ended = here.set(wish(clock, ends_s=20 * HOUR_S))
        clock.skew_ns = 2 * HOUR_NS
        here.expire(ended)
        assert counts() == (0, 0)
        clock.skew_ns = 0
        assert counts() == (0, 0), "it stays ended"
        clock.skew_ns = 2 * HOUR_NS
        begun = here.set(wish(clock, ends_s=20 * HOUR_S))
        clock.skew_ns = 0
        assert counts() == (1, 1)
        await clock.sleep(60)
        seen = here.get(begun)
        assert seen is not None
        assert (
            here.set(replace(seen, comment="changed", starts_at_ns=seen.starts_at_ns // 10**6 * 10**6))
            == begun
        )
        assert counts() == (1, 1), "it is still the one that has begun"
        peer_changes: list[bytes] = []
        peer.on_change = peer_changes.append
        peer.expire(begun)
        here.merge(peer_changes[0])
        assert counts() == (0, 0)

    run_virtual(main)


async def fire(life: Life, clock: VirtualClock, for_s: int, *names: str) -> None:
    """Post these alerts once a minute, as Prometheus does: each ends four minutes later unless it is repeated."""
    for _ in range(for_s // 60):
        life.post(*(alert(i=name, ends=clock.elapsed_s + 240) for name in names))
        await clock.sleep(60)


@STEPS
def test_a_new_alert_is_notified_in_time_by_a_node_that_began_with_a_wrong_clock(
    tmp_path: Path, wrong_ns: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        await fire(life, clock, 600, "1")
        await life.stop()
        clock.skew_ns = wrong_ns
        again = await Life(tmp_path, people, clock).start(life)
        await fire(again, clock, 600, "1")
        clock.skew_ns = 0
        await fire(again, clock, 600, "1")
        people.news()
        await fire(again, clock, 360, "1", "2")
        assert [names for _, *names in people.news()] == [["1 2", ""]]
        await again.crash()

    run_virtual(main)


@STEPS
def test_a_peers_log_entry_is_trusted_over_alerts_that_were_saved_by_a_wrong_clock(
    tmp_path: Path, wrong_ns: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        life.post(alert(i="1", ends=9000))
        await clock.sleep(100)
        people.news()
        clock.skew_ns = wrong_ns
        await life.stop()
        clock.skew_ns = 0
        again = await Life(tmp_path, people, clock).start(life)
        await clock.sleep(1)
        key = LogKey(b"{}:{}", "r", "webhook", 0)
        firing = again.nflog.query(key)
        assert firing is not None
        again.nflog.record(key, (), firing.firing, 4 * HOUR_NS)
        await clock.sleep(1000)
        assert people.news() == []
        await again.crash()

    run_virtual(main)


@STEPS
def test_what_has_no_end_goes_on_for_the_resolve_timeout_and_no_longer(wrong_ns: int) -> None:
    async def main(clock: VirtualClock) -> None:
        store, watch = make_store(clock, limit=1), ClockWatch(clock)
        clock.skew_ns = wrong_ns
        assert watch.step_ns() == wrong_ns
        store.post(body_of(alert(i="1", starts=-9 * HOUR_S)), 300 * NS)
        await clock.sleep(200)
        clock.skew_ns = 0
        assert watch.step_ns() == -wrong_ns
        await store.clock_set(-wrong_ns)
        assert [one.ends_at_ns for one in store] == [START_NS + 300 * NS]
        await clock.sleep(99)
        assert post(store, alert(i="2")).dropped, "it fires still"
        await clock.sleep(1)
        assert not post(store, alert(i="2")).dropped

    run_virtual(main)


def test_a_clock_that_goes_a_little_wrong_was_not_set() -> None:
    async def main(clock: VirtualClock) -> None:
        watch = ClockWatch(clock)
        for _ in range(10):
            clock.skew_ns += NS // 2
            await clock.sleep(2)
            assert watch.step_ns() == 0

    run_virtual(main)


def test_nothing_is_forgotten_for_good_while_the_clock_is_years_ahead_for_a_while() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        log = NotificationLog(clock=clock, retention_ns=120 * HOUR_NS)
        silences.set(wish(clock, ends_s=9 * HOUR_S))
        log.record(KEY, {1}, (), 9 * HOUR_NS)
        for _ in range(5):
            for skew_ns, polls in ((10**5 * HOUR_NS, 3), (0, 1)):
                clock.skew_ns = skew_ns
                for _ in range(polls):
                    await clock.sleep(900)
                    assert (silences.collect_garbage(), log.collect_garbage()) == (0, 0)
        assert silencing(silences, {"job": "a"}) != ()

    run_virtual(main)
