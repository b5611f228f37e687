"""Disks that hang, fail, are full or lose power: what was answered is kept, and nobody waits for ever."""

import asyncio
import os
from collections.abc import Callable
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from amfast.runtime.slices import completed
from amfast.storage import disk as storage
from amfast.storage.disk import MACHINE
from amfast.storage.journal import WAIT_MAX_S, Journal
from amfast.storage.snapshot import POLL_S
from tests.sim.disk import LossyDisk, LossyFiles
from tests.support.alert_restarts import at_once
from tests.support.crashes import FULL, CrashAt, FailingDisk, open_files
from tests.support.silence_restarts import Life, contents_of
from tests.support.virtual import VirtualClock, run_virtual


def test_an_end_waits_for_no_disk_that_hangs(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        async def never[T](_work: Callable[[], T]) -> T:
            await clock.sleep(10**6)
            raise AssertionError

        life = Life(tmp_path, clock)
        life.file._run = never  # type: ignore[assignment]
        assert not await life.file.finish()
        assert clock.elapsed_s == WAIT_MAX_S
        assert caplog.messages == ["Writing the snapshot takes too long"]

    run_virtual(main)


def test_a_disk_that_hangs_holds_up_nobody_for_ever(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        async def never[T](work: Callable[[], T]) -> T:
            await clock.sleep(10**6)
            return work()

        failures: list[Exception] = []
        journal = Journal(tmp_path / "j", failures.append, never)
        journal.add(b"x")
        assert journal.is_write_pending
        await journal.wait_written()
        assert clock.elapsed_s == 10
        assert [str(error) for error in failures] == ["a write has taken more than 10 s"]
        assert not journal.is_write_pending, "nor does whoever comes later wait for what was given up"

    run_virtual(main)


def test_after_a_close_that_failed_nothing_is_written_to_whoever_got_the_descriptor(tmp_path: Path) -> None:
    async def main(_clock: VirtualClock) -> None:
        async def add(record: bytes) -> None:
            journal.add(record)
            await journal.wait_written()

        disk: Any = FailingDisk()
        failures: list[Exception] = []
        journal = Journal(tmp_path / "j", failures.append, at_once, disk=disk)
        await add(b"one")
        disk.is_broken = True
        await add(b"two")
        disk.is_broken = False
        with (tmp_path / "other").open("wb", buffering=0):
            await add(b"three")
        assert (tmp_path / "other").read_bytes() == b""
        assert len(failures) == 1
        journal.close()

    run_virtual(main)


def test_a_write_of_which_half_is_left_costs_no_later_one(tmp_path: Path) -> None:
    async def main(_clock: VirtualClock) -> None:
        disk: Any = FailingDisk()
        journal = Journal(tmp_path / "j", lambda _error: None, at_once, disk=disk)
        for record in (b"one", b"two", b"three"):
            disk.is_full = record == b"two"
            journal.add(record)
            assert journal.is_write_pending
            await journal.wait_written()
        assert contents_of(tmp_path / "j") == [b"one", b"three"]
        journal.close()

    run_virtual(main)


def test_a_broken_disk_keeps_no_node_from_ending(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        disk: Any = FailingDisk()
        life = Life(tmp_path, clock, disk)
        await life.add("a")
        disk.is_broken = True
        assert await life.file.finish()
        assert Life(tmp_path, clock).ids() == {"a"}

    run_virtual(main)


def test_what_waits_for_a_disk_that_hangs_is_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.storage.journal.PENDING_BYTES_MAX", 100)

    async def main(clock: VirtualClock) -> None:
        async def slowly[T](work: Callable[[], T]) -> T:
            await clock.sleep(5)
            return work()

        failures: list[Exception] = []
        journal = Journal(tmp_path / "j", failures.append, slowly)
        journal.add(b"first")
        await clock.sleep(1)
        for _ in range(11):
            journal.add(b"0123456789")
        assert [str(error) for error in failures] == ["changes come faster than the disk takes them"]
        journal.add(b"after it")
        assert journal.is_write_pending
        await journal.wait_written()
        journal.add(b"last")
        assert journal.is_write_pending
        await journal.wait_written()
        contents: list[bytes] = []
        with (tmp_path / "j").open("rb") as file:
            Journal(tmp_path / "j", failures.append, slowly).replay(file, contents.append)
        assert contents == [b"first", b"after it", b"last"]
        assert len(failures) == 1

    run_virtual(main)


async def _scenario(
    folder: Path, clock: VirtualClock, answered: set[str], disk: storage.Disk = MACHINE
) -> None:
    """A life with changes before, between and after snapshots."""
    life = Life(folder, clock, disk)
    for name in ("a", "b"):
        await life.add(name)
        answered.add(name)
    life.file.maintain()
    await life.add("c")
    answered.add("c")
    preparing = life.file._preparing()
    for name in ("d", "e"):
        next(preparing)
        await life.add(name)
        answered.add(name)
    prepared = completed(preparing)
    await life.add("f")
    answered.add("f")
    life.file._write(*prepared)
    await life.add("g")
    answered.add("g")
    await life.file.finish()


def test_a_crash_at_any_call_forgets_nothing_that_was_answered(tmp_path: Path) -> None:
    calls = 0
    for number in range(200):
        folder = tmp_path / str(number)
        folder.mkdir()
        answered: set[str] = set()

        async def main(clock: VirtualClock) -> None:
            life = asyncio.ensure_future(_scenario(folder, clock, answered))  # noqa: B023
            await asyncio.wait([life], timeout=WAIT_MAX_S / 2)
            life.cancel()

        with CrashAt(number) as crash:
            run_virtual(main)
        calls = crash.made

        async def poll(clock: VirtualClock) -> None:
            again = Life(folder, clock)  # noqa: B023
            assert again.ids() >= answered  # noqa: B023
            assert again.damages() == 0
            assert not [path for path in folder.iterdir() if path.suffix == ".tmp"]  # noqa: B023
            await again.add("h")
            assert Life(folder, clock).ids() >= {*answered, "h"}  # noqa: B023

        run_virtual(poll)
        if not crash.has_struck:
            break
    assert answered == set("abcdefg")
    assert calls > 40, "it was tried at all of them"


def test_power_that_goes_at_any_call_takes_nothing_that_was_answered() -> None:
    seen = set()
    for number in range(200):
        machine = LossyFiles(Random(number))
        power = SimpleNamespace(alive=True)
        disk = LossyDisk(machine, power, Random(number))  # type: ignore[arg-type]
        disk.calls_left, disk.cut = number // 2, lambda: setattr(power, "alive", False)  # noqa: B023
        answered: set[str] = set()

        async def main(clock: VirtualClock) -> None:
            life = asyncio.ensure_future(_scenario(Path(), clock, answered, disk))  # noqa: B023
            await asyncio.wait([life], timeout=WAIT_MAX_S / 2)
            life.cancel()

        run_virtual(main)
        seen.add(frozenset(answered))
        machine.lose("unsynced")

        async def poll(clock: VirtualClock) -> None:
            again = Life(Path(), clock, LossyDisk(machine, SimpleNamespace(alive=True), Random(1)))  # type: ignore[arg-type]  # noqa: B023
            assert again.ids() >= answered  # noqa: B023
            assert again.damages() == 0

        run_virtual(poll)
        if power.alive:
            break
    assert seen == {frozenset("abcdefg"[:count]) for count in range(8)}


def test_a_disk_that_fails_at_any_call_loses_nothing_once_a_snapshot_succeeds(tmp_path: Path) -> None:
    for number in range(200):
        folder = tmp_path / str(number)
        folder.mkdir()

        async def main(clock: VirtualClock) -> bool:
            before = open_files()
            answered: set[str] = set()
            with CrashAt(number, FULL) as failure:  # noqa: B023
                await _scenario(folder, clock, answered)  # noqa: B023
            assert open_files() == before
            again = Life(folder, clock)  # noqa: B023
            if number + 9 < failure.made:  # noqa: B023 - then the last snapshot has worked
                assert again.ids() == set("abcdefg")
            assert again.damages() == 0
            return failure.has_struck

        if not run_virtual(main):
            break


def test_a_snapshot_that_was_begun_before_a_write_failed_does_not_stand_for_it(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        disk: Any = FailingDisk()
        life = Life(tmp_path, clock, disk)
        chore = asyncio.ensure_future(life.file.maintain_every(900))
        await life.add("a")
        prepared = completed(life.file._preparing())
        disk.is_broken = True
        await life.add("b")
        disk.is_broken = False
        life.file._write(*prepared)
        assert Life(tmp_path, clock).ids() == {"a"}
        await clock.sleep(POLL_S + 1)
        assert Life(tmp_path, clock).ids() == {"a", "b"}
        chore.cancel()

    run_virtual(main)


def test_a_full_disk_is_logged_once_and_silences_are_taken_all_the_same(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(_file: int) -> None:
        raise FULL

    monkeypatch.setattr(os, "fdatasync", refuse)

    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        chore = asyncio.ensure_future(life.file.maintain_every(900))
        await life.add("a")
        await life.add("b")
        assert life.ids() == {"a", "b"}
        (line,) = caplog.messages
        assert line.startswith("Writing the journal failed")
        await clock.sleep(15)
        assert (tmp_path / "silences").exists(), "a snapshot is tried soon"
        assert "takes writes again" in caplog.messages[-1]
        assert Life(tmp_path, clock).ids() == {"a", "b"}
        chore.cancel()

    run_virtual(main)
