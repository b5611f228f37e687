"""Other users of the machine cannot read what a node writes."""

import asyncio
import errno
import os
import stat
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from amfast.history.database import Database
from amfast.history.files import Files
from amfast.model.errors import AmfastError
from amfast.storage.atomic_files import open_if_there, take_folder, write_atomically
from amfast.storage.disk import MACHINE
from amfast.telemetry.recorder.outputs import file_output

OLDER = (
    *("silences", "silences.journal", "silences.5f3a9c0d12e4b678", "nflog.damaged-2026-01-02T03:04:05Z"),
    *(
        "alerts",
        "alerts.recent",
        "needs-rules",
        "needs-gossip-tls",
        "history.db",
        "history.db-wal",
        "history.db.aside-journal",
    ),
)


@pytest.fixture(autouse=True)
def _without_umask() -> Iterator[None]:
    before = os.umask(0)
    yield
    os.umask(before)


def mode(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


def modes(folder: Path) -> set[int]:
    return set(map(mode, folder.iterdir()))


def older(folder: Path, folder_mode: int = 0o755) -> Path:
    folder.chmod(folder_mode)
    for name in OLDER:
        (folder / name).touch(0o664)
    return folder


def start(folder: Path) -> None:
    os.close(take_folder(folder))


def test_a_new_folder_and_its_files_are_private_whatever_the_umask(tmp_path):
    start(folder := tmp_path / "data")
    write_atomically(folder / "silences", [b"x"])
    os.close(MACHINE.open(folder / "silences.journal", os.O_RDWR | os.O_CREAT))
    files = Files(folder / "history.db", 1 << 20)
    with closing(Database(files.path, files.size_max)) as database:
        database.connection.executescript("BEGIN; CREATE TABLE more (x)")
        assert (folder / "history.db-journal").exists()
        assert modes(folder) == {0o600}
    files.copy_to(folder / "copy")
    files.remove()
    assert (mode(folder), modes(folder)) == (0o700, {0o600})


def test_an_older_folder_is_tightened_also_behind_a_link(tmp_path):
    (folder := tmp_path / "data").mkdir()
    (tmp_path / "link").symlink_to(older(folder))
    start(tmp_path / "link")
    assert (mode(folder), modes(folder)) == (0o700, {0o600})


def test_the_files_of_others_and_a_folder_that_has_some_stay_as_they_are(tmp_path):
    (other := older(tmp_path) / "alerts.yml").touch(0o644)
    (tmp_path / "nflog").symlink_to(other)
    start(tmp_path)
    assert (mode(tmp_path), mode(other)) == (0o755, 0o644)
    assert {mode(tmp_path / name) for name in OLDER} == {0o600}


def test_a_volume_that_was_given_to_a_group_stays_open_to_it(tmp_path):
    start(older(tmp_path, 0o2775))
    write_atomically(tmp_path / "nflog", [b"x"])
    assert (mode(tmp_path), modes(tmp_path)) == (0o2770, {0o660})


def test_files_that_cannot_be_changed_are_named_and_do_not_stop_the_start(tmp_path, monkeypatch, caplog):
    def refuse(*_: object) -> None:
        raise OSError(errno.EPERM, "Operation not permitted")

    older(tmp_path)
    monkeypatch.setattr(os, "chmod", refuse)
    start(tmp_path)
    Database(tmp_path / "history.db", 1 << 20).close()
    (record,) = caplog.records
    assert str(tmp_path / "history.db") in record.attrs["files"].split()


@pytest.mark.parametrize(("before", "after"), [(None, 0o600), (0o644, 0o600), (0o640, 0o640)])
def test_the_file_of_events_is_closed_to_all_but_a_group_that_was_chosen(before, after, tmp_path):
    path = tmp_path / "events"
    if before:
        path.touch(before)

    async def record() -> None:
        await (await file_output(str(path))).close()

    asyncio.run(record())
    assert mode(path) == after


SERVICE = 54321
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


def owners(folder: Path) -> set[tuple[int, int]]:
    return {(path.stat().st_uid, path.stat().st_gid) for path in folder.iterdir()}


@as_root
def test_root_leaves_a_volume_of_its_own_to_the_user_who_has_written_there(tmp_path):
    (folder := tmp_path / "data").mkdir()
    for path in older(folder).iterdir():
        os.chown(path, SERVICE, SERVICE)
    folder.chmod(0o777)
    start(folder)
    write_atomically(folder / "nflog", [b"x"])
    assert (owners(folder), folder.stat().st_mode & 0o777) == ({(SERVICE, SERVICE)}, 0o777)


@as_root
def test_what_root_writes_or_has_left_in_the_folder_of_another_user_belongs_to_that_user(tmp_path):
    (folder := tmp_path / "data").mkdir()
    os.chown(older(folder), SERVICE, SERVICE)
    start(folder)
    write_atomically(folder / "nflog", [b"x"])
    os.close(MACHINE.open(folder / "nflog.journal", os.O_RDWR | os.O_CREAT))

    async def record() -> None:
        await (await file_output(str(folder / "events"))).close()

    asyncio.run(record())
    with closing(Database(folder / "new.db", 1 << 20)) as database:
        database.connection.executescript("BEGIN; CREATE TABLE more (x)")
        assert (folder / "new.db-journal").exists()
        assert (owners(folder), modes(folder)) == ({(SERVICE, SERVICE)}, {0o600})


@as_root
@pytest.mark.parametrize("link", [Path.symlink_to, Path.hardlink_to])
def test_root_gives_away_no_file_behind_a_link_and_none_that_is_not_the_nodes(link, tmp_path):
    (folder := tmp_path / "data").mkdir()
    os.chown(folder, SERVICE, SERVICE)
    (tmp_path / "elsewhere").touch()
    (folder / "alerts.yml").touch()
    link(folder / "nflog.journal", tmp_path / "elsewhere")
    start(folder)
    os.close(MACHINE.open(folder / "nflog.journal", os.O_RDWR | os.O_CREAT))
    assert {uid for uid, _ in owners(folder)} == {0}


@as_root
def test_a_root_without_its_privileges_keeps_the_files_that_it_could_not_read_again(tmp_path, monkeypatch):
    os.chown(tmp_path, SERVICE, SERVICE)
    monkeypatch.setattr(os, "access", lambda *_, **__: False)
    write_atomically(tmp_path / "nflog", [b"x"])
    assert (tmp_path / "nflog").stat().st_uid == 0


def test_the_error_of_an_unreadable_file_says_whose_it_is_and_names_chown(tmp_path, monkeypatch):
    def refuse(*_: object) -> None:
        raise OSError(errno.EACCES, "Permission denied")

    (path := tmp_path / "nflog").touch()
    advice = f"belongs to {path.owner()}, and the node runs as {SERVICE}.*chown {SERVICE} {path}"
    with monkeypatch.context() as patch:
        patch.setattr(os, "geteuid", lambda: SERVICE)
        patch.setattr(os, "access", lambda *_, **__: False)
        patch.setattr(os, "open", refuse)
        with pytest.raises(AmfastError, match=advice), open_if_there(path):
            pass
        with pytest.raises(OSError, match=advice):
            Database(path, 1 << 20)
