"""The first minutes of a process without saved alerts: the inhibitor of an old alert may be received after it."""

from pathlib import Path

from amfast.model.alert import Alert
from tests.support.alert_restarts import Life, People
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual


def old(i: str, severity: str, group: str = "a") -> Alert:
    """An alert that began ten minutes before the process."""
    return alert(i=i, s=severity, group=group, starts=-600)


def test_an_old_alert_is_not_notified_before_its_source_had_time_to_arrive(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        life.post(old("1", "warning"))
        await clock.sleep(100)
        life.post(old("2", "critical"))
        await clock.sleep(1000)
        assert people.news() == [(120, "2", "")]
        await life.stop()

    run_virtual(main)


def test_an_old_alert_is_notified_as_soon_as_its_source_would_have_arrived(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        await clock.sleep(10)
        life.post(old("1", "warning"))
        await clock.sleep(700)
        assert people.news() == [(120, "1", "")]
        await life.stop()

    run_virtual(main)


def test_an_old_alert_that_ends_while_it_is_held_back_is_still_notified(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        life.post(alert(i="1", s="warning", group="a", starts=-600, ends=30))
        await clock.sleep(700)
        assert people.news() == [(120, "1", ""), (120, "", "1")]
        await life.stop()

    run_virtual(main)


def test_new_alerts_and_those_that_no_rule_could_inhibit_are_notified_at_once(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        await clock.sleep(5)
        life.post(old("1", "warning"), old("2", "info"), old("3", "critical", "b"))
        life.post(alert(i="4", s="warning", group="c", starts=5))
        await clock.sleep(100)
        assert sorted(people.news()) == [(5, "2", ""), (5, "3", ""), (35, "4", "")]
        await clock.sleep(100)
        assert people.news() == [(120, "1 2", "")]
        await life.stop()

    run_virtual(main)


def test_a_node_with_saved_alerts_waits_for_nothing(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        life = await Life(tmp_path, people, clock).start(before=await life.stop())
        life.post(old("1", "warning"))
        await clock.sleep(60)
        assert people.news() == [(0, "1", "")]
        await life.stop()

    run_virtual(main)


def test_an_alert_that_the_log_has_as_notified_is_not_held_back(tmp_path: Path) -> None:
    """Otherwise the resolution of another alert of its group would be notified as that of all."""

    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        before = await Life(tmp_path / "x", people, clock).start()
        before.post(alert(i="1", s="warning", group="a"), alert(i="2", s="info", group="a"))
        await clock.sleep(60)
        people.news()
        await before.crash()
        life = await Life(tmp_path, people, clock).start(before=before)
        life.post(alert(i="1", s="warning", group="a"), alert(i="2", s="info", group="a", ends=60))
        await clock.sleep(200)
        assert people.news() == [(60, "1", "2")]
        await life.stop()

    run_virtual(main)
