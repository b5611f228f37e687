"""Alerts and the timers of their groups over restarts: nothing is forgotten, and nothing is notified wrongly."""

import asyncio
import itertools
import json
import logging
import os
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import pytest

from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.storage.alerts import HEADER, AlertsFile
from amfast.storage.disk import WAIT_MAX_S
from amfast.storage.frames import frame
from tests.support.alert_restarts import CONFIG, Life, People
from tests.support.alert_side import stored
from tests.support.alerts import alert
from tests.support.crashes import CrashAt
from tests.support.notification_log import LogKey
from tests.support.virtual import START_NS, VirtualClock, run_virtual

HOUR_NS = 3600 * NS
Main = Callable[[VirtualClock, Path, People], Coroutine[Any, Any, None]]


def run(main: Main, folder: Path) -> None:
    run_virtual(lambda clock: main(clock, folder, People(clock)))


# What is kept


def test_everything_that_is_known_of_an_alert_comes_back(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(
            alert(i="1", ends=600, annotations={"summary": 'so "it" is\n', "ü": "漢"}, job="a", instance="b"),
            alert(i="2", starts=-100.25, group="g\u2028", ends=1000),
        )
        await clock.sleep(1)
        await life.stop()
        again = await Life(folder, people, clock).start(life)
        assert stored(again.store) == stored(life.store)
        assert again.listed() == {"1": "active", "2": "active"}

    run(main, tmp_path)


def test_it_is_written_and_read_in_slices(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.alerts.store.ALERTS_PER_FRAME", 7)
    monkeypatch.setattr("amfast.runtime.slices.STEP_ITEMS", 3)

    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(*(alert(i=str(number), group=str(number % 10), ends=600) for number in range(50)))
        await clock.sleep(1)
        await life.stop()
        frames = (folder / "alerts").read_bytes()
        assert frames.count(b"R") >= 8
        again = await Life(folder, people, clock).start(life)
        assert stored(again.store) == stored(life.store)
        await clock.sleep(31)
        assert len(people.news()) == 10

    run(main, tmp_path)


def test_an_odd_time_costs_no_other_alert_and_no_timer(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        odd = {
            "labels": {"i": "odd"},
            "startsAt": "0001-01-01T00:00:00+01:00",
            "endsAt": "2099-01-01T00:00:00Z",
        }
        life.post(*(alert(i=str(number), ends=600) for number in range(3)))
        life.store.post(json.dumps([odd]).encode(), HOUR_NS)
        life.post(*(alert(i=str(number), ends=600) for number in range(3, 100)))
        await clock.sleep(20)
        await life.stop()
        again = await Life(folder, people, clock).start(life)
        assert len(again.store) == 101
        assert [path.name for path in folder.iterdir()] == ["alerts"]
        await clock.sleep(11)
        assert len(people.news()) == 1, "the group has not begun to wait anew"

    run(main, tmp_path)


# Groups


def test_a_group_that_waited_goes_on_waiting_and_begins_no_new_wait(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=600))
        await clock.sleep(20)
        await life.stop()
        await clock.sleep(5)
        await Life(folder, people, clock).start(life)
        await clock.sleep(100)
        assert people.news() == [(30, "1", "")]

    run(main, tmp_path)


def test_a_flush_that_came_due_meanwhile_comes_soon(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=600))
        await clock.sleep(20)
        await life.stop()
        await clock.sleep(60)
        await Life(folder, people, clock).start(life)
        await clock.sleep(5)
        assert people.news() == [(80, "1", "")]

    run(main, tmp_path)


def test_a_group_that_had_flushed_keeps_its_interval(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(100)
        assert people.news() == [(30, "1", "")]
        life.post(alert(i="2", ends=3000))
        await life.stop()
        again = await Life(folder, people, clock).start(life)
        again.post(alert(i="1", ends=3000), alert(i="2", ends=3000))
        await clock.sleep(300)
        assert people.news() == [(330, "1 2", "")], "neither at once nor after group_wait"

    run(main, tmp_path)


def test_a_wait_that_a_file_makes_too_long_is_no_longer_than_any_wait(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        clock.skew_ns = -10 * HOUR_NS  # the clock was set back before the next start
        await life.stop()
        clock.skew_ns = -20 * HOUR_NS
        await Life(folder, people, clock).start(life)
        await clock.sleep(302)
        assert [names for _, *names in people.news()] == [["1", ""]]

    run(main, tmp_path)


def test_what_was_being_sent_when_the_node_stopped_is_sent_by_the_next(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        people.after_s = 5
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(32)
        await life.stop()
        await clock.sleep(10)
        assert people.news() == []
        await Life(folder, people, clock).start(life)
        await clock.sleep(8)
        assert people.news() == [(48, "1", "")]

    run(main, tmp_path)


# Resolutions


def test_a_resolution_that_was_not_notified_before_the_stop_is_notified_after_it(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(100)
        life.post(alert(i="1", ends=100))
        await clock.sleep(1)
        people.news()
        await life.stop()
        await clock.sleep(30)
        await Life(folder, people, clock).start(life)
        await clock.sleep(300)
        assert people.news() == [(330, "", "1")]

    run(main, tmp_path)


def test_a_resolution_that_the_table_has_forgotten_but_nobody_was_notified_of_survives(
    tmp_path: Path,
) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(100)
        people.status = 500
        life.post(alert(i="1", ends=100))
        await clock.sleep(1)
        await life.store.collect_garbage()
        people.news()
        await life.stop()
        people.status = 200
        await Life(folder, people, clock).start(life)
        await clock.sleep(300)
        assert people.news() == [(330, "", "1")]

    run(main, tmp_path)


def test_a_resolution_that_was_notified_is_not_notified_again(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000), alert(i="2", ends=9000))
        await clock.sleep(100)
        life.post(alert(i="1", ends=100))
        await clock.sleep(300)
        life.post(alert(i="2", ends=9000), alert(i="3", ends=9000))
        await clock.sleep(300)
        assert people.news() == [(30, "1 2", ""), (330, "2", "1"), (630, "2 3", "")]
        await life.stop()
        again = await Life(folder, people, clock).start(life)
        assert again.listed().keys() == {"2", "3"}
        await clock.sleep(700)
        assert people.news() == []

    run(main, tmp_path)


def test_an_alert_that_is_posted_once_ends_when_its_time_is_over(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=240))
        await clock.sleep(100)
        await life.stop()
        await clock.sleep(1000)
        people.news()
        again = await Life(folder, people, clock).start(life)
        await clock.sleep(1)
        assert again.listed() == {"1": "active"}, "its sender has not had a chance to repeat it"
        assert people.news() == [], "and nothing is notified of it before"
        await clock.sleep(141)
        assert again.listed() == {}
        await clock.sleep(300)
        assert [names for _, *names in people.news()] == [["", "1"]]

    run(main, tmp_path)


def test_an_alert_that_is_repeated_after_the_start_goes_on_as_if_nothing_had_been(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=240))
        await clock.sleep(100)
        people.news()
        await life.stop()
        await clock.sleep(1000)
        again = await Life(folder, people, clock).start(life)
        for _ in range(20):
            await clock.sleep(60)
            again.post(alert(i="1", ends=clock.elapsed_s + 240))
        assert people.news() == []
        assert again.listed() == {"1": "active"}

    run(main, tmp_path)


def test_what_was_left_of_a_long_time_is_not_given_again(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="long", ends=7200), alert(i="far", ends=10**6))
        await clock.sleep(100)
        await life.stop()
        await clock.sleep(7300)
        again = await Life(folder, people, clock).start(life)
        ends = {seen.labels["i"]: seen.ends_at_ns - START_NS for seen in stored(again.store)}
        assert ends == {"long": (7400 + 300) * NS, "far": 10**6 * NS}

    run(main, tmp_path)


# Inhibition


def test_a_source_inhibits_from_the_start_before_it_is_received_again(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="source", s="critical", ends=240), alert(i="target", s="warning", ends=240))
        await clock.sleep(100)
        assert people.news() == [(30, "source", "")]
        await life.stop()
        await clock.sleep(50)
        again = await Life(folder, people, clock).start(life)
        again.post(alert(i="target", s="warning", ends=9000))
        await clock.sleep(50)
        assert again.listed() == {"source": "active", "target": "suppressed"}
        assert people.news() == []

    run(main, tmp_path)


# Crashes: the file is older than the log


def test_after_a_crash_a_notified_resolution_does_not_make_the_alert_fire_again(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000), alert(i="2", ends=3000))
        await clock.sleep(100)
        await life.file.write()
        life.post(alert(i="1", ends=100))
        await clock.sleep(300)
        assert people.news() == [(30, "1 2", ""), (330, "2", "1")]
        await life.crash()
        again = await Life(folder, people, clock).start(life)
        for _ in range(20):
            again.post(alert(i="2", ends=9000))
            await clock.sleep(60)
        assert people.news() == []
        life.post(alert(i="1", ends=clock.elapsed_s + 240))
        again.post(alert(i="1", ends=9000))
        await clock.sleep(301)
        assert [names for _, *names in people.news()] == [["1 2", ""]], "once it is received it counts again"

    run(main, tmp_path)


def test_after_a_crash_a_saved_alert_that_was_not_notified_is_notified(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(10)
        await life.file.write()
        await life.crash()
        await clock.sleep(10)
        await Life(folder, people, clock).start(life)
        await clock.sleep(100)
        assert people.news() == [(30, "1", "")]

    run(main, tmp_path)


def test_what_a_peer_notified_meanwhile_is_trusted(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=3000))
        await clock.sleep(100)
        people.news()
        await life.stop()
        await clock.sleep(400)
        key = LogKey(b"{}:{}", "r", "webhook", 0)
        resolved = life.nflog.query(key)
        assert resolved is not None
        life.nflog.record(
            key, (), resolved.firing, 4 * HOUR_NS
        )  # the peer received its resolution, and notified it
        again = await Life(folder, people, clock).start(life)
        await clock.sleep(7000)
        assert people.news() == []
        assert again.listed() == {}

    run(main, tmp_path)


def test_what_a_peer_notified_is_trusted_after_another_restart_too(tmp_path: Path) -> None:
    """The alert lives longer on this node, which was down for a while, than on a peer that also received it once."""

    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=300))
        await clock.sleep(200)
        await life.file.write()
        await clock.sleep(60)
        await life.crash()
        second = await Life(folder, people, clock).start(life)
        await clock.sleep(45)
        key = LogKey(b"{}:{}", "r", "webhook", 0)
        firing = second.nflog.query(key)
        assert firing is not None
        second.nflog.record(key, (), firing.firing, 4 * HOUR_NS)
        await clock.sleep(5)
        assert second.listed() == {"1": "active"}
        await second.file.write()
        people.news()
        await second.crash()
        third = await Life(folder, people, clock).start(second)
        await clock.sleep(700)
        assert people.news() == []
        third.post(alert(i="1", ends=2000))
        await clock.sleep(301)
        assert [names for _, *names in people.news()] == [["1", ""]], "once it is received it counts again"

    run(main, tmp_path)


def test_an_alert_that_was_never_notified_is_notified_after_any_number_of_restarts(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=9000))
        await clock.sleep(100)
        life.post(alert(i="2", ends=9000))
        for _ in range(4):
            await clock.sleep(10)
            await life.stop()
            life = await Life(folder, people, clock).start(life)
        await clock.sleep(300)
        assert people.news() == [(30, "1", ""), (330, "1 2", "")]

    run(main, tmp_path)


def test_no_notification_is_repeated_for_alerts_that_fire_only_on_lent_time(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=400))
        await clock.sleep(100)
        await life.stop()
        await clock.sleep(5 * 3600)
        people.news()
        again = await Life(folder, people, clock).start(life)
        await clock.sleep(290)
        assert people.news() == []
        again.post(alert(i="1", ends=10**6))
        await clock.sleep(301)
        assert [names for _, *names in people.news()] == [["1", ""]]

    run(main, tmp_path)


# Damage


def test_a_damaged_file_is_set_aside_and_what_can_be_read_is_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("amfast.alerts.store.ALERTS_PER_FRAME", 10)

    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(*(alert(i=str(number), ends=600) for number in range(100)))
        await life.stop()
        data = bytearray((folder / "alerts").read_bytes())
        data[len(data) // 2] ^= 4
        (folder / "alerts").write_bytes(data)
        again = await Life(folder, people, clock).start(life)
        assert len(again.store) == 90
        assert (folder / "alerts.damaged-2027-01-15T08:00:00Z").read_bytes() == data
        assert "The file of alerts is damaged" in caplog.text
        values = {family.name: list(family.samples) for family in again.file.metrics()}
        assert values["amfast_alerts_damaged_files_total"] == [((), 1.0)]

    run(main, tmp_path)


def test_damage_in_the_first_line_costs_no_alert(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=600))
        await life.stop()
        data = bytearray((folder / "alerts").read_bytes())
        data[3] ^= 4
        (folder / "alerts").write_bytes(data)
        again = await Life(folder, people, clock).start(life)
        assert len(again.store) == 1
        assert "The file of alerts is damaged" in caplog.text

    run(main, tmp_path)


def test_whatever_is_in_the_file_the_node_starts(tmp_path: Path) -> None:
    begun = HEADER + frame(b"M" + str(START_NS).encode())
    contents = [
        b"",
        HEADER[:5],
        b"amfast alerts 2\nwhat comes then",
        b"amfast alerts 3\nwhat comes then",
        HEADER,
        HEADER + frame(b"R\x00"),
        HEADER + frame(b"M"),
        HEADER + frame(b"Mnull"),
        HEADER + frame(b"M" + b"[" * 100_000),
        begun + frame(b"G[[1,2,3]]"),
        begun + frame(b"G{}"),
        begun + frame(b'G[["{}:{}",[1],"x"]]'),
        begun + frame(b'G[["{}",[],1e999]]'),
        begun + frame(b"R\xff\xff\xff\xff\xff\xff"),
        begun + frame(b"E") + b"more",
        begun + frame(b"E")[:-1],
    ]
    for number, content in enumerate(contents):
        folder = tmp_path / str(number)
        folder.mkdir()
        (folder / "alerts").write_bytes(content)

        async def main(clock: VirtualClock, folder: Path, people: People) -> None:
            life = await Life(folder, people, clock).start()
            assert len(list(folder.glob("alerts.damaged-*"))) == 1
            await life.stop()
            await Life(folder, people, clock).start(life)
            assert len(list(folder.glob("alerts.damaged-*"))) == 1

        run(main, folder)


def test_what_a_later_version_adds_to_the_file_is_no_damage(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=600))
        await life.stop()
        whole = (folder / "alerts").read_bytes()
        (folder / "alerts").write_bytes(whole.replace(frame(b"E"), frame(b"X what is new") + frame(b"E")))
        again = await Life(folder, people, clock).start(life)
        assert again.listed() == {"1": "active"}
        assert [path.name for path in folder.iterdir()] == ["alerts"]

    run(main, tmp_path)


@pytest.mark.parametrize(
    ("interval_s", "takes_s", "apart_s"),
    [(900, 0.001, 60), (10, 0.001, 10), (900, 2.0, 200), (90, 2.0, 90)],
)
def test_it_is_written_every_minute_less_often_where_that_takes_long(
    tmp_path: Path, interval_s: float, takes_s: float, apart_s: float
) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        began_s: list[float] = []
        write = life.file.write

        async def slow_write() -> None:
            began_s.append(clock.elapsed_s)
            await write()

        async def in_a_slow_thread(work: Callable[[], Any]) -> Any:
            await clock.sleep(takes_s / 4)  # there are four calls: begin, header, the frames, put in place
            return work()

        life.file.write = slow_write  # type: ignore[method-assign]
        life.file._run = in_a_slow_thread  # type: ignore[assignment]
        writing = asyncio.ensure_future(life.file.write_every(interval_s))
        await clock.sleep(1000)
        writing.cancel()
        gaps = {round(after - before - takes_s) for before, after in itertools.pairwise(began_s)}
        assert gaps == {apart_s}

    run(main, tmp_path)


def test_a_crash_at_any_call_leaves_the_old_or_the_new_file(tmp_path: Path) -> None:
    counts = set()
    for number in range(60):
        folder = tmp_path / str(number)
        folder.mkdir()

        async def main(clock: VirtualClock, folder: Path, people: People) -> bool:
            life = await Life(folder, people, clock).start()
            life.post(alert(i="1", ends=600))
            await life.file.write()
            life.post(alert(i="2", ends=600))
            with CrashAt(number) as crash:  # noqa: B023
                await life.file.write()
            await life.crash()
            again = await Life(folder, people, clock).start(life)
            assert not list(folder.glob("*damaged*"))
            assert not list(folder.glob("*.tmp"))
            counts.add(len(again.store))
            return crash.has_struck

        if not run_virtual(lambda clock: main(clock, folder, People(clock))):  # noqa: B023
            break
    assert counts == {1, 2}


def test_of_a_write_that_was_cut_off_the_next_one_leaves_nothing(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        async def in_a_slow_thread(work: Callable[[], Any]) -> Any:
            done = work()
            await clock.sleep(1)
            return done

        life = await Life(folder, people, clock).start()
        life.file._run = in_a_slow_thread  # type: ignore[assignment]
        writing = asyncio.ensure_future(life.file.write())
        await clock.sleep(2.5)
        writing.cancel()
        assert [path.suffix for path in folder.iterdir()] == [".tmp"]
        assert await life.file.finish()
        assert [path.name for path in folder.iterdir()] == ["alerts"]

    run(main, tmp_path)


def values(file: AlertsFile) -> tuple[float, ...]:
    """Writes that worked, the size of the last one, those that failed, and whether the disk is failing."""
    found = {family.name: next(iter(family.samples))[1] for family in file.metrics()}
    names = ("snapshot_size_bytes", "snapshot_errors_total", "disk_failing")
    duration = found["amfast_alerts_snapshot_duration_seconds"]
    return duration.count, *(found[f"amfast_alerts_{name}"] for name in names)


def test_a_full_disk_is_one_line_and_leaves_the_old_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", ends=600))
        assert values(life.file) == (0, 0, 0, 0)
        await life.file.write()
        before = (folder / "alerts").read_bytes()
        assert values(life.file) == (1, len(before), 0, 0)

        def refuse(_file: int, _data: object) -> int:
            raise OSError(28, "No space left on device")

        with monkeypatch.context() as patch:
            patch.setattr(os, "write", refuse)
            await life.file.write()
            await life.file.write()
        assert (folder / "alerts").read_bytes() == before
        assert [path.name for path in folder.iterdir()] == ["alerts"]
        assert len([record for record in caplog.records if record.levelno >= logging.ERROR]) == 1
        assert values(life.file) == (1, len(before), 2, 1)
        await life.file.write()
        assert "takes writes again" in caplog.text
        assert values(life.file) == (2, len(before), 2, 0)

    run(main, tmp_path)


def test_an_end_waits_for_no_disk_that_hangs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        async def never(_work: Callable[[], Any]) -> None:
            await clock.sleep(10**6)

        life = await Life(folder, people, clock).start()
        with monkeypatch.context() as patch:
            patch.setattr(life.file, "_run", never)
            assert not await life.file.finish()
        assert clock.elapsed_s == WAIT_MAX_S
        folder.rename(folder.parent / "elsewhere")
        assert await life.file.finish(), "a disk that refuses does not hang"

    (tmp_path / "data").mkdir()
    run(main, tmp_path / "data")


def test_a_large_file_is_read_while_everything_else_goes_on(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.alerts.store.ALERTS_PER_FRAME", 1)

    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(*(alert(i=str(number), ends=600) for number in range(100)))
        await life.stop()
        turns = 0

        async def turn() -> None:
            nonlocal turns
            while True:
                turns += 1
                await clock.sleep(0)

        others = asyncio.ensure_future(turn())
        assert (await Life(folder, people, clock).file.restore()).alerts == 100
        assert turns >= 100
        others.cancel()

    run(main, tmp_path)


def test_a_node_with_the_file_of_alerts_turned_off_has_none(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        await life.stop()
        for _ in range(2):
            life.file.forget()
            assert list(folder.iterdir()) == []
        (folder / "alerts").mkdir()
        with pytest.raises(AmfastError, match=r"cannot remove .*/alerts: Is a directory"):
            life.file.forget()

    run(main, tmp_path)


def test_a_group_of_another_configuration_does_not_matter(tmp_path: Path) -> None:
    async def main(clock: VirtualClock, folder: Path, people: People) -> None:
        life = await Life(folder, people, clock).start()
        life.post(alert(i="1", group="g", ends=600))
        await clock.sleep(10)
        await life.stop()
        other = CONFIG.replace("group_by: [group]", "group_by: [i, group]")
        await Life(folder, people, clock, other).start(life)
        await clock.sleep(25)
        assert people.news() == []
        await clock.sleep(10)
        assert people.news() == [(40, "1", "")]

    run(main, tmp_path)


def test_an_alert_that_was_posted_once_is_repeated_after_a_start(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        people = People(clock)
        life = await Life(tmp_path, people, clock).start()
        life.post(alert(i="1", ends=10**6))
        await clock.sleep(60)
        assert [names for _, *names in people.news()] == [["1", ""]]
        again = await Life(tmp_path, people, clock).start(await life.stop())
        await clock.sleep(5 * 3600)
        assert [names for _, *names in people.news()] == [["1", ""]]
        await again.crash()

    run_virtual(main)
