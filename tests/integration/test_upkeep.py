"""What the flags of storage do, in a whole node on virtual time."""

import asyncio
import os
import random
from pathlib import Path

import pytest

from amfast.daemon.app import App
from amfast.daemon.environment import Environment
from amfast.model.silence import MatcherSpec, Silence, SilenceRefused
from amfast.model.timestamp import NS
from amfast.storage.atomic_files import lock_folder
from tests.integration.upkeep import CONFIG, Threads, run
from tests.support.alert_restarts import at_once
from tests.support.alert_side import body_of, post
from tests.support.alerts import alert
from tests.support.notification_log import LogKey
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock

HOUR_S = 3600


def wish(clock: VirtualClock, text: str = "why", ends_s: int = HOUR_S) -> Silence:
    now_ns = clock.now_ns()
    matchers = (MatcherSpec(0, "job", "a"),)
    return Silence("", (matchers,), now_ns, now_ns + ends_s * NS, 0, "me", text, {})


def test_silences_and_log_are_written_at_every_maintenance_interval(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, data: Path) -> None:
        app._silences.set(wish(clock))
        await clock.sleep(890)
        assert not (data / "silences").exists()
        await clock.sleep(300)
        assert {path.name for path in data.iterdir()} >= {"silences", "nflog", "alerts"}

    run(main, tmp_path)


def test_an_expired_silence_and_an_old_entry_go_an_hour_after_their_retention(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        app._silences.set(wish(clock, ends_s=60))
        app._nflog.record(LogKey(b"k", "r", "webhook", 0), (), {1}, 10**6 * NS)
        await clock.sleep(1.9 * HOUR_S)
        assert len(list(app._silences.list())) == 1
        await clock.sleep(HOUR_S)
        assert list(app._silences.list()) == []
        assert marshalled(app._silences)
        assert marshalled(app._nflog)
        await clock.sleep(0.3 * HOUR_S)
        assert marshalled(app._silences) == marshalled(app._nflog) == b""

    run(main, tmp_path, "--data.retention=2h", "--data.maintenance-interval=5m")


def test_a_resolved_alert_is_forgotten_at_the_interval_of_its_flag(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        post(app._store, alert(i="1", ends=10), alert(i="2", ends=9000))
        await clock.sleep(590)
        assert len(app._store) == 2
        await clock.sleep(30)
        assert len(app._store) == 1

    run(main, tmp_path, "--alerts.gc-interval=10m")


def test_there_can_be_only_so_many_silences_of_such_a_size(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        app._silences.expire(app._silences.set(wish(clock)))
        with pytest.raises(SilenceRefused, match="exceeded maximum size"):
            app._silences.set(wish(clock, "why " * 100))
        app._silences.set(wish(clock))
        with pytest.raises(SilenceRefused, match="exceeded maximum number of silences: 2"):
            app._silences.set(wish(clock))

    run(main, tmp_path, "--silences.max-silences=2", "--silences.max-silence-size-bytes=300")


def test_a_node_that_was_stopped_while_it_started_leaves_the_alerts_of_the_life_before(
    tmp_path: Path,
) -> None:
    async def first(app: App, _clock: VirtualClock, _data: Path) -> None:
        post(app._store, alert(i="1", ends=9000))

    async def again(app: App, _clock: VirtualClock, data: Path) -> None:
        before = (data / "alerts").read_bytes()
        app._is_up = False
        app._store.table.collect(3 * 10**18, 0, 1000)
        await app.stop()
        assert (data / "alerts").read_bytes() == before

    run(first, tmp_path)
    run(again, tmp_path)


def test_nothing_waits_for_the_disk_but_threads(tmp_path: Path) -> None:
    threads = Threads()

    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        threads.held_up.clear()
        post(app._store, alert(i="1", ends=9000))
        app._silences.set(wish(clock))
        await clock.sleep(1000)
        app._silences.set(wish(clock))

    run(main, tmp_path, threads=threads)
    assert threads.held_up == []
    assert {path.name for path in (tmp_path / "data").iterdir()} == {"silences", "nflog", "alerts"}


def test_a_stop_goes_on_while_the_disk_hangs_and_nobody_else_gets_the_folder(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    threads = Threads()

    async def main(app: App, clock: VirtualClock, data: Path) -> None:
        app._silences.set(wish(clock))
        await clock.sleep(59.9)
        threads.works.clear()
        await clock.sleep(0.2)
        app._silences.set(wish(clock))
        began_s = clock.elapsed_s
        await app.stop()
        assert round(clock.elapsed_s - began_s) == 10
        assert "The disk hangs" in caplog.text
        assert lock_folder(data) is None
        threads.works.set()

    run(main, tmp_path, threads=threads)
    assert {path.name for path in (tmp_path / "data").iterdir()} == {"silences", "nflog", "alerts"}


def test_without_the_flag_no_alert_is_on_disk(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, data: Path) -> None:
        assert not (data / "alerts").exists()
        post(app._store, alert(i="1", ends=9000))
        await clock.sleep(1000)
        assert not (data / "alerts").exists()

    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "alerts").write_bytes(b"of an earlier life")
    run(main, tmp_path, "--no-storage.alerts")


def test_a_second_node_on_a_folder_reads_it_and_writes_it_once_the_first_has_gone(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """This happens in a rolling update, which waits for the new node to be ready before it ends the other."""

    async def main(first: App, clock: VirtualClock, data: Path) -> None:
        before = first._silences.set(wish(clock))
        await clock.sleep(1)
        (data / "silences.00000000000000aa.tmp").touch()
        second = App(first._options, clock, random.Random(2), Environment(run=at_once))
        await second.start()
        assert f"process {os.getpid()}" in str([vars(record).get("attrs") for record in caplog.records])
        assert second._silences.get(before) is not None
        meanwhile, late = second._silences.set(wish(clock)), first._silences.set(wish(clock))
        await clock.sleep(3600)
        assert (data / "silences.00000000000000aa.tmp").exists(), "it may be the other's"
        await first.stop()
        await clock.sleep(2)
        assert {one.id for one in second._silences.list()} == {before, meanwhile, late}
        after = second._silences.set(wish(clock))
        await clock.sleep(1)
        await second.stop()
        third = App(first._options, clock, random.Random(3), Environment(run=at_once))
        await third.start()
        assert {one.id for one in third._silences.list()} == {before, meanwhile, late, after}
        await third.stop()

    run(main, tmp_path)


def test_a_second_node_that_goes_first_leaves_the_folder_as_it_is(tmp_path: Path) -> None:
    async def main(first: App, clock: VirtualClock, data: Path) -> None:
        first._silences.set(wish(clock))
        await clock.sleep(901)
        files = {path: path.read_bytes() for path in data.iterdir()}
        second = App(first._options, clock, random.Random(2), Environment(run=at_once))
        await second.start()
        second._silences.set(wish(clock))
        await clock.sleep(10)
        await second.stop()
        assert {path: path.read_bytes() for path in data.iterdir()} == files

    run(main, tmp_path)


def loads_in(caplog: pytest.LogCaptureFixture) -> int:
    """How often the configuration was read, the start included."""
    return [record.message for record in caplog.records].count("Loading configuration file")


@pytest.mark.parametrize("text", [CONFIG + "# edited\n", "nonsense"], ids=["good", "bad"])
def test_an_edit_of_the_configuration_is_read_once(
    text: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        (tmp_path / "am.yml").write_text(text)
        await clock.sleep(60)
        assert loads_in(caplog) == 2
        (tmp_path / "am.yml").write_text(CONFIG)
        app.reload_soon()
        await clock.sleep(60)
        assert loads_in(caplog) == 3, "who reads it anyway has read the change"

    caplog.set_level("INFO", "amfast")
    run(main, tmp_path, "--config.auto-reload")


def test_an_edit_of_the_second_file_is_read_and_a_name_that_the_first_lacks_blocks_no_reload(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        def measured() -> dict[str, float]:
            assert app._coordinator is not None
            return {one.name: one.samples[0][1] for one in app._coordinator.metrics() if "config" in one.name}

        before = measured()
        extra.write_text("receivers: {gone: {}}\n")
        await clock.sleep(60)
        after = measured()
        assert "no receiver named 'gone'" in caplog.text
        assert after["alertmanager_config_last_reload_successful"] == 1
        assert (before["amfast_config_unknown_receivers"], after["amfast_config_unknown_receivers"]) == (0, 1)
        assert after["alertmanager_config_hash"] == before["alertmanager_config_hash"]
        assert after["amfast_config_hash"] != before["amfast_config_hash"]
        extra.write_text("nonsense")
        await clock.sleep(60)
        assert measured() == after | {"alertmanager_config_last_reload_successful": 0}

    extra = tmp_path / "amfast.yml"
    extra.write_text("receivers: {d: {}}\n")
    run(main, tmp_path, "--config.auto-reload", f"--config.extra={extra}")


def test_a_wrong_edit_of_the_web_configuration_is_logged_once(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(_app: App, clock: VirtualClock, _data: Path) -> None:
        (tmp_path / "web.yml").write_text("basic_auth_users: {ops: secret}\n")
        await clock.sleep(60)

    (tmp_path / "web.yml").touch()
    run(main, tmp_path, f"--web.config.file={tmp_path / 'web.yml'}")
    assert [record.message for record in caplog.records].count(
        "The configuration of the web server is not in force"
    ) == 1


@pytest.mark.parametrize("error", [RuntimeError("no such luck"), asyncio.CancelledError()], ids=repr)
def test_a_reload_that_fails_unexpectedly_is_logged_and_the_next_is_made(
    error: BaseException, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def fail(*_: object) -> None:
        raise error

    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        errors: list[object] = []
        asyncio.get_running_loop().set_exception_handler(
            lambda _, context: errors.append(context["exception"])
        )
        assert app._coordinator is not None

        def succeeded() -> float:
            assert app._coordinator is not None
            return {
                family.name: family.samples[0][1] for family in app._coordinator.metrics() if family.samples
            }["alertmanager_config_last_reload_successful"]  # type: ignore[return-value]

        assert succeeded() == 1
        with monkeypatch.context() as patch:
            patch.setattr(app._coordinator, "apply", fail)
            app.reload_soon()
            await clock.sleep(1)
            assert succeeded() == 0
            assert "no such luck" in str([vars(record).get("attrs") for record in caplog.records]) or errors
        (tmp_path / "am.yml").write_text(CONFIG + "# edited\n")
        await clock.sleep(10)
        assert succeeded() == 1

    run(main, tmp_path, "--config.auto-reload")


def test_a_reload_that_has_read_its_files_comes_to_its_end_before_the_node_stops(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ended = []

    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        assert app._coordinator is not None

        async def observe_all(_inhibitor: object) -> None:
            await clock.sleep(3)
            ended.append(clock.now_ns())

        monkeypatch.setattr(app._coordinator, "_observe_all", observe_all)
        app.reload_soon()
        await clock.sleep(1)

    run(main, tmp_path)
    assert len(ended) == 1


def test_when_the_clock_was_set_the_log_says_so_and_what_went_by_it_is_corrected(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        source, target = alert(s="source", ends=9000), alert(s="target", ends=9000)
        post(app.store, source, target)

        def inhibits() -> bool:
            return app._queries.mutes.inhibitor.inhibiting(target.labels) != ()

        assert inhibits()
        clock.skew_ns = 3 * HOUR_S * NS
        assert not inhibits()
        await clock.sleep(3)
        app.store.post(body_of(alert(s="without end")), 300 * NS)
        clock.skew_ns = 0
        await clock.sleep(3)
        assert inhibits()
        (end_ns,) = (one.ends_at_ns for one in app.store if one.labels["s"] == "without end")
        assert end_ns == clock.now_ns() + 297 * NS
        logged = [vars(one)["attrs"]["by"] for one in caplog.records if "clock was set" in one.message]
        assert logged == ["+10800s", "-10800s"]

    rules = "inhibit_rules: [{source_matchers: [s=source], target_matchers: [s=target]}]"
    run(main, tmp_path, text=CONFIG + rules)
