"""The journal beside a snapshot: on disk before the answer, whole after any crash, gone with the next snapshot."""

import asyncio
import json
import logging
import os
import uuid
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from amfast.matching.matcher import MatcherMode
from amfast.model.timestamp import NS, Time, format_ms
from amfast.runtime.slices import completed
from amfast.storage.frames import frame
from amfast.storage.journal import HEADER, Journal
from amfast.storage.snapshot import POLL_S
from amfast.web.api.silences import SilencesApi
from amfast.web.message import WebRequest, parse_target
from tests.support.alert_restarts import at_once
from tests.support.silence_restarts import Life, contents_of
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual


def test_what_was_answered_is_there_after_a_crash_without_any_snapshot(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = Life(tmp_path, clock)
        await first.add("a")
        await first.add("b")
        first.silences.expire("a")
        assert first.silences.is_write_pending
        await first.silences.wait_written()
        assert not (tmp_path / "silences").exists()
        second = Life(tmp_path, clock)
        assert marshalled(second.silences) == marshalled(first.silences)
        await second.add("c")
        assert Life(tmp_path, clock).ids() == {"a", "b", "c"}

    run_virtual(main)


def test_what_peers_sent_is_in_the_journal_too(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        (tmp_path / "there").mkdir()
        there = Life(tmp_path / "there", clock)
        await there.add("a")
        here = Life(tmp_path, clock)
        assert here.silences.merge(marshalled(there.silences)) == 1
        assert here.silences.is_write_pending
        await here.silences.wait_written()
        assert Life(tmp_path, clock).ids() == {"a"}

    run_virtual(main)


def test_after_a_clean_end_everything_is_in_the_snapshot_and_there_is_no_journal(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        assert (tmp_path / "silences.journal").exists()
        await life.file.finish()
        assert sorted(path.name for path in tmp_path.iterdir()) == ["silences"]
        assert Life(tmp_path, clock).ids() == {"a"}

    run_virtual(main)


def test_a_clean_end_waits_for_what_is_being_written(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        adding = asyncio.ensure_future(life.add("a"))
        await clock.sleep(0)
        assert await life.file.finish()
        await adding
        assert sorted(path.name for path in tmp_path.iterdir()) == ["silences"]
        assert Life(tmp_path, clock).ids() == {"a"}

    run_virtual(main)


def test_a_snapshot_leaves_in_the_journal_what_came_while_it_was_written(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        prepared = completed(life.file._preparing())
        await life.add("b")
        life.file._write(*prepared)
        await life.add("c")
        (tmp_path / "silences").unlink()
        assert Life(tmp_path, clock).ids() == {"b", "c"}

    run_virtual(main)


def test_many_changes_at_one_time_are_written_in_portions(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.storage.journal.FRAME_BYTES_MAX", 10)

    async def main(_clock: VirtualClock) -> None:
        journal = Journal(tmp_path / "j", lambda _error: None, at_once)
        for size in (4, 4, 3, 7, 12, 1, 9, 1):
            journal.add(b"%x" % size * size)
        assert journal.is_write_pending
        await journal.wait_written()
        assert [len(content) for content in contents_of(tmp_path / "j")] == [8, 10, 12, 10, 1]
        assert (
            b"".join(contents_of(tmp_path / "j"))
            == b"4" * 8 + b"3" * 3 + b"7" * 7 + b"c" * 12 + b"19" + b"9" * 8 + b"1"
        )
        journal.close()

    run_virtual(main)


def test_of_two_snapshots_at_one_time_the_second_cuts_nothing_that_the_first_has_moved(
    tmp_path: Path,
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        first = completed(life.file._preparing())
        await life.add("b")
        second = completed(life.file._preparing())
        await life.add("c")
        life.file._write(*first)
        life.file._write(*second)
        assert Life(tmp_path, clock).ids() == {"a", "b", "c"}
        (tmp_path / "silences").unlink()
        assert "c" in Life(tmp_path, clock).ids()

    run_virtual(main)


def test_a_waiter_is_answered_once_its_change_is_on_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    done: list[str] = []
    write, sync = os.write, os.fdatasync

    def noted_write(file: int, data: bytes) -> int:
        done.append("write")
        return write(file, data)

    def noted_sync(file: int) -> None:
        sync(file)
        done.append("sync")

    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        monkeypatch.setattr(os, "write", noted_write)
        monkeypatch.setattr(os, "fdatasync", noted_sync)
        await life.add("b")
        assert done == ["write", "sync"]

    run_virtual(main)


def test_a_journal_that_has_grown_long_is_cut_before_the_interval_is_over(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.storage.snapshot.JOURNAL_BYTES_MAX", 100)

    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        chore = asyncio.ensure_future(life.file.maintain_every(900))
        await life.add("a")
        await life.add("b")
        await clock.sleep(15)
        assert life.file.journal.size == 0
        assert (tmp_path / "silences").exists()
        chore.cancel()

    run_virtual(main)


@pytest.mark.parametrize("damage", [Path.unlink, lambda path: os.truncate(path, 20)])
def test_a_journal_that_somebody_removed_or_cut_is_made_again(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, damage: Callable[[Path], None]
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        chore = asyncio.ensure_future(life.file.maintain_every(900))
        await life.add("a")
        damage(tmp_path / "silences.journal")
        await life.add("b")
        assert Life(tmp_path, clock).ids() == {"b"}, "what was answered for since is on disk"
        await clock.sleep(POLL_S + 0.1)
        assert Life(tmp_path, clock).ids() == {"a", "b"}, "and soon all is"
        assert [record.levelname for record in caplog.records if record.levelno > logging.INFO] == [
            "ERROR",
            "WARNING",
        ]
        await life.add("c")
        assert Life(tmp_path, clock).ids() == {"a", "b", "c"}
        chore.cancel()

    run_virtual(main)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("name", ["silences", "silences.journal"])
def test_what_somebody_removed_is_on_disk_again_soon_although_nothing_changes(
    tmp_path: Path, name: str, restarts: bool
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        life.file.maintain()
        await life.add("b")
        if restarts:
            life.file.journal.close()
            life = Life(tmp_path, clock)
        chore = asyncio.ensure_future(life.file.maintain_every(900))
        (tmp_path / name).unlink()
        await clock.sleep(POLL_S + 1)
        assert Life(tmp_path, clock).ids() == {"a", "b"}
        life.file.journal.close()
        chore.cancel()

    run_virtual(main)


def test_a_snapshot_that_was_begun_before_the_journal_was_lost_cuts_nothing_of_the_new_one(
    tmp_path: Path,
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        for name in "abc":
            await life.add(name)
        prepared = completed(life.file._preparing())
        (tmp_path / "silences.journal").unlink()
        await life.add("d")
        life.file._write(*prepared)
        assert Life(tmp_path, clock).ids() == {"a", "b", "c", "d"}

    run_virtual(main)


def test_changes_that_come_while_the_disk_is_busy_are_written_together(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        async def slowly[T](work: Callable[[], T]) -> T:
            await clock.sleep(1)
            return work()

        journal = Journal(tmp_path / "j", lambda _error: None, slowly)
        journal.add(b"first")
        await clock.sleep(0.5)
        for number in range(50):
            journal.add(b"%02d" % number)
        assert journal.is_write_pending
        await journal.wait_written()
        assert (clock.elapsed_s, journal.writes, journal.is_write_pending) == (2, 2, False)
        contents: list[bytes] = []
        again = Journal(tmp_path / "j", lambda _error: None, slowly)
        with (tmp_path / "j").open("rb") as file:
            again.replay(file, contents.append)
        assert contents == [b"first", b"".join(b"%02d" % number for number in range(50))]

    run_virtual(main)


def test_where_nobody_is_in_a_hurry_writes_keep_a_distance_and_the_first_does_not_wait(
    tmp_path: Path,
) -> None:
    async def main(clock: VirtualClock) -> None:
        async def at_once[T](work: Callable[[], T]) -> T:
            return work()

        journal = Journal(tmp_path / "j", lambda _error: None, at_once, spacing_s=0.05)
        ends_s = []
        for _ in range(3):
            journal.add(b"x")
            await clock.sleep(0.01)
            journal.add(b"y")
            assert journal.is_write_pending
            await journal.wait_written()
            ends_s.append(clock.elapsed_s)
        assert (ends_s, journal.writes) == ([0.05, 0.1, 0.15], 4)

    run_virtual(main)


def test_a_waiter_that_gives_up_does_not_end_the_wait_of_others(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        async def slowly[T](work: Callable[[], T]) -> T:
            await clock.sleep(1)
            return work()

        journal = Journal(tmp_path / "j", lambda _error: None, slowly)
        journal.add(b"x")

        async def wait() -> None:
            assert journal.is_write_pending
            await journal.wait_written()

        impatient, patient = asyncio.ensure_future(wait()), asyncio.ensure_future(wait())
        await clock.sleep(0.1)
        impatient.cancel()
        await patient
        assert clock.elapsed_s == 1

    run_virtual(main)


def test_a_torn_tail_is_dropped_and_written_over(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        path = tmp_path / "silences.journal"
        whole = path.read_bytes()
        await life.add("b")
        longer = path.read_bytes()
        for torn in (longer[:-1], longer[: len(whole) + 3], longer[: len(whole) + 17], whole + bytes(5000)):
            path.write_bytes(torn)
            again = Life(tmp_path, clock)
            assert (again.ids(), again.damages()) == ({"a"}, 0)
            await again.add("c")
            assert Life(tmp_path, clock).ids() == {"a", "c"}
        assert not [record for record in caplog.records if record.levelname == "ERROR"]

    run_virtual(main)


def test_damage_within_a_journal_costs_that_write_only_and_is_set_aside(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        sizes = []
        for name in "abc":
            await life.add(name)
            sizes.append(life.file.journal.size)
        path = tmp_path / "silences.journal"
        data = bytearray(path.read_bytes())
        data[sizes[0] + 20] ^= 1
        path.write_bytes(data)
        again = Life(tmp_path, clock)
        assert (again.ids(), again.damages()) == ({"a", "c"}, 1)
        assert (tmp_path / "silences.journal.damaged-2027-01-15T08:00:00Z").read_bytes() == data
        assert "The journal is damaged" in caplog.text
        assert Life(tmp_path, clock).damages() == 0, "what was kept has been written anew"

    run_virtual(main)


def test_a_record_that_makes_no_sense_costs_none_that_was_written_with_it(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        records: list[bytes] = []
        life.silences.on_change = records.append
        for name in "abc":
            await life.add(name)
        records[1] = records[1][:1] + b"\xff" + records[1][2:]
        (tmp_path / "silences.journal").write_bytes(HEADER + frame(b"".join(records)))
        again = Life(tmp_path, clock)
        assert (again.ids(), again.damages()) == ({"a", "c"}, 1)
        assert "The journal is damaged" in caplog.text

    run_virtual(main)


@pytest.mark.parametrize("flip", [0x01, 0x80])
def test_a_damaged_byte_anywhere_costs_one_write_at_most_and_is_logged(tmp_path: Path, flip: int) -> None:
    async def main(clock: VirtualClock) -> None:
        (tmp_path / "whole").mkdir()
        life = Life(tmp_path / "whole", clock)
        for name in "abc":
            await life.add(name)
        whole = (tmp_path / "whole" / "silences.journal").read_bytes()
        version = HEADER.index(b"2")
        for place in range(len(whole)):
            if (
                place in (version, version + 1) or whole[place] == flip
            ):  # see the next test; a zero may stand for an end
                continue
            damaged = bytearray(whole)
            damaged[place] ^= flip
            folder = tmp_path / str(place)
            folder.mkdir()
            (folder / "silences.journal").write_bytes(damaged)
            again = Life(folder, clock)
            assert len(again.ids()) >= (3 if place < version else 2), place
            assert again.damages() == 1, place

    run_virtual(main)


def test_a_journal_of_another_version_is_set_aside(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        (tmp_path / "silences.journal").write_bytes(HEADER.replace(b"2", b"3") + b"what comes then")
        life = Life(tmp_path, clock)
        assert life.damages() == 1
        assert "cannot be read" in caplog.text
        await life.add("a")
        assert Life(tmp_path, clock).ids() == {"a"}

    run_virtual(main)


def test_a_change_that_the_snapshot_has_in_a_later_form_is_not_brought_back(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        await life.add("a")
        old_journal = (tmp_path / "silences.journal").read_bytes()
        await clock.sleep(1)
        life.silences.expire("a")
        await life.file.finish()
        (tmp_path / "silences.journal").write_bytes(
            old_journal
        )  # as if another program had written the snapshot
        again = Life(tmp_path, clock)
        assert [silence.state(clock.now_ns()) for silence in again.silences.list()] == ["expired"]

    run_virtual(main)


def test_a_client_is_answered_when_its_silence_is_on_disk(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(tmp_path, clock)
        life.silences._new_id = lambda: str(uuid.UUID(int=1))  # type: ignore[method-assign]

        async def slowly[T](work: Callable[[], T]) -> T:
            await clock.sleep(1)
            return work()

        life.file.journal._run = slowly  # type: ignore[assignment]
        api = SilencesApi(life.silences, clock, MatcherMode.FALLBACK)
        start, end = (format_ms(Time(clock.now_ns() + seconds * NS)) for seconds in (1, 60))
        body = {
            "matchers": [{"name": "a", "value": "b", "isRegex": False}],
            "startsAt": start,
            "endsAt": end,
            "createdBy": "me",
            "comment": "why",
        }
        request = WebRequest("POST", parse_target(b"/api/v2/silences"), [], json.dumps(body).encode())
        answer = api.post(request)
        assert isinstance(answer, Awaitable)
        assert (await answer).status == 200
        assert clock.elapsed_s == 1
        answer = api.delete(
            WebRequest("DELETE", parse_target(f"/api/v2/silence/{uuid.UUID(int=1)}".encode()), [])
        )
        assert isinstance(answer, Awaitable)
        assert (await answer).status == 200
        assert clock.elapsed_s == 2
        assert [one.state(clock.now_ns()) for one in Life(tmp_path, clock).silences.list()] == ["expired"]

    run_virtual(main)
