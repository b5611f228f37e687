"""A node on a real file system of a few mebibytes. Silences come first there, then alerts, then the history."""

import contextlib
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from tests.e2e.api import in_seconds, matcher, silence
from tests.support.histories import AS_VERSION, make_old
from tests.support.reference import OurAlertmanager
from tests.support.seclusion import seclude
from tests.support.sink import Sink
from tests.support.waiting import wait_until

MIB = 1 << 20
SIZE = 16 * MIB
CONFIG = "route: {receiver: nobody, group_by: [alertname]}\nreceivers: [{name: nobody}]\n"


class SmallDisk:
    """A file system that is mounted on the data folder, for the nodes that :meth:`node` starts."""

    def __init__(self, folder: Path, holder: int) -> None:
        self._folder = folder
        self._holder = holder
        self.files = Path(f"/proc/{holder}/root{folder}/data")

    @contextlib.contextmanager
    def node(self, *flags: str, end: signal.Signals = signal.SIGTERM) -> Iterator[OurAlertmanager]:
        enter = ["nsenter", f"--target={self._holder}", "--mount", f"--wd={Path.cwd()}"]

        class NodeOnSmallDisk(OurAlertmanager):
            def command(self) -> list[str]:
                return [*enter, *super().command()]

        node = NodeOnSmallDisk(self._folder, CONFIG, more=flags)
        try:
            yield node
            node.signal(end)
            node.wait()
        finally:
            node.close()

    def take(self, data: Path) -> None:
        """Get the files of an earlier run."""
        shutil.copytree(data, self.files, dirs_exist_ok=True)

    def used_by_history(self) -> int:
        return sum(file.stat().st_size for file in self.files.glob("history.db*"))

    def fill(self, leaving: int = 0) -> None:
        """Take what is free, as another program on the same volume would."""
        status = os.statvfs(self.files)
        with (self.files / "other").open("ab", buffering=0) as file:
            file.write(bytes(status.f_bavail * status.f_frsize - leaving))


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[SmallDisk]:
    if why := seclude():  # whoever has a network of their own may mount, too
        pytest.skip(why)
    (tmp_path / "data").mkdir()
    mount = f'mount -t tmpfs -o size={SIZE} small "$0" && echo mounted && exec cat'
    command = ["unshare", "--mount", "sh", "-c", mount, str(tmp_path / "data")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == b"mounted\n"
        yield SmallDisk(tmp_path, holder.pid)


def fire(node: OurAlertmanager, name: str, mebibytes: int) -> None:
    """Post alerts with so much text, which the history can pack to a half, and wait until it has them."""
    dice = random.Random(name)
    for part in range(mebibytes):
        alerts = [
            {
                "labels": {"alertname": name, "instance": f"{part}-{number}"},
                "annotations": {"text": dice.randbytes(2048).hex()},
                "endsAt": in_seconds(3600),
            }
            for number in range(256)
        ]
        node.post_alerts(alerts)
        newest_entry(node)


@pytest.fixture(scope="module")
def stopped_run(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("earlier")
    with contextlib.closing(OurAlertmanager(folder, CONFIG, more=["--no-storage.alerts"])) as node:
        fire(node, "Old", 4)
        fire(node, "New", 1)
    return folder / "data"


@pytest.fixture
def earlier(stopped_run: Path, tmp_path: Path) -> Path:
    """The data of a node whose history has old alerts and new ones, in a copy that the test may change."""
    return shutil.copytree(stopped_run, tmp_path / "earlier")


def newest_entry(node: OurAlertmanager, query: str = "") -> dict[str, Any]:
    return json.loads(node._request(f"/api/v2/history?event=fired&limit=1{query}"))["entries"][0]


def make_silences(node: OurAlertmanager) -> set[str]:
    return {node.post_silence(silence(matcher("instance", f"{number}" * 1000))) for number in range(20)}


def silence_ids(node: OurAlertmanager) -> set[str]:
    return {one["id"] for one in json.loads(node._request("/api/v2/silences"))}


def test_a_storm_of_alerts_costs_no_silence_and_leaves_the_history_half_of_the_disk(disk: SmallDisk) -> None:
    with disk.node() as node:
        for number in range(40):
            fire(node, f"Storm{number}", 1)
            assert disk.used_by_history() <= SIZE // 2
        made = make_silences(node)
    # The next process finds the first alerts of the storm among the recent ones, and records them anew.
    before_restart = f"&until={quote(in_seconds(0))}"
    with disk.node() as node:
        assert silence_ids(node) == made
        # The alerts would not have fitted even without the history, so it was not given up for them.
        assert disk.used_by_history() > SIZE // 4
        assert newest_entry(node, before_restart)["alerts"][0]["labels"]["alertname"] == "Storm39"


def test_on_a_disk_that_others_have_filled_silences_get_room_from_the_history(disk: SmallDisk) -> None:
    with disk.node("--no-storage.alerts", end=signal.SIGKILL) as node:
        fire(node, "Old", 4)
        fire(node, "New", 1)
        disk.fill()
        made = make_silences(node)
        assert node.metric("amfast_silences_disk_failing") == 0
        assert newest_entry(node)["alerts"][0]["labels"]["alertname"] == "New"
    with disk.node() as node:
        assert silence_ids(node) == made


def test_the_history_of_an_earlier_run_gives_room_although_it_is_switched_off(
    disk: SmallDisk, earlier: Path
) -> None:
    disk.take(earlier)
    disk.fill()
    with disk.node("--history.size=0", end=signal.SIGKILL) as node:
        made = make_silences(node)
    with disk.node() as node:
        assert silence_ids(node) == made


@pytest.mark.parametrize("version", AS_VERSION)
def test_a_history_that_is_converted_on_a_full_disk_gives_room_and_keeps_its_newest_entries(
    disk: SmallDisk, earlier: Path, version: int
) -> None:
    make_old(earlier / "history.db", version)
    disk.take(earlier)
    disk.fill()
    with disk.node("--no-storage.alerts", end=signal.SIGKILL) as node:
        made = make_silences(node)
        assert newest_entry(node)["alerts"][0]["labels"]["alertname"] == "New"
    with disk.node() as node:
        assert silence_ids(node) == made


def test_a_history_whose_write_ahead_log_has_filled_the_disk_keeps_its_newest_entries(
    disk: SmallDisk, earlier: Path
) -> None:
    """Earlier versions leave such a log. SQLite can change nothing before it has copied that into the database."""
    with contextlib.closing(sqlite3.connect(earlier / "history.db")) as connection:
        connection.executescript("PRAGMA journal_mode = WAL; CREATE TABLE grown AS SELECT zeroblob(100000)")
        disk.take(earlier)
        (disk.files / "history.db-shm").unlink()
    disk.fill()
    with disk.node("--no-storage.alerts", end=signal.SIGKILL) as node:
        made = make_silences(node)
        assert newest_entry(node)["alerts"][0]["labels"]["alertname"] == "New"
    with disk.node() as node:
        assert silence_ids(node) == made


def test_the_notification_log_gets_room_from_the_history(disk: SmallDisk) -> None:
    with contextlib.closing(Sink()) as sink, disk.node("--no-storage.alerts") as node:
        fire(node, "Old", 2)
        route = "route: {receiver: nobody, routes: [{receiver: hook, matchers: [alertname=Page], group_wait: 0s}]}"
        node.reload(
            f"{route}\nreceivers: [{{name: nobody}}, {{name: hook, webhook_configs: [{{url: '{sink.url('/hook')}'}}]}}]"
        )
        disk.fill()
        node.post_alerts([{"labels": {"alertname": "Page"}}])
        wait_until(
            lambda: (
                node.metric("amfast_nflog_journal_writes_total") + node.metric("amfast_nflog_disk_failing")
            )
        )
        assert node.metric("amfast_nflog_disk_failing") == 0
        assert b"hook" in (disk.files / "nflog.journal").read_bytes()


def test_the_file_of_alerts_gets_room_from_the_history(disk: SmallDisk) -> None:
    with disk.node() as node:
        fire(node, "Many", 11)
        assert disk.used_by_history() > 5 * MIB
    assert disk.used_by_history() > MIB
    with disk.node() as node:
        assert len(node.alerts()) == 11 * 256


def test_the_file_of_alerts_does_not_take_the_last_room_from_silences(disk: SmallDisk) -> None:
    with disk.node("--history.size=0") as node:
        node.post_alerts([{"labels": {"alertname": "A"}, "annotations": {"text": "x" * 100_000}}])
        disk.fill(leaving=110_000)
    with disk.node("--history.size=0", end=signal.SIGKILL) as node:
        made = make_silences(node)
    with disk.node() as node:
        assert silence_ids(node) == made
