"""What a node reports to systemd: that it is up, that it lives, and that it is about to end."""

import asyncio
import os
import signal
import socket
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from amfast.daemon.systemd import Systemd
from tests.support.node_process import NodeProcess


@contextmanager
def listening(address: str) -> Iterator[socket.socket]:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(address)
        listener.settimeout(60)
        yield listener


def test_a_node_notifies_systemd_that_it_is_up_that_it_lives_and_that_it_ends(tmp_path: Path) -> None:
    environment = os.environ | {"NOTIFY_SOCKET": str(tmp_path / "notify"), "WATCHDOG_USEC": "200000"}
    with (
        listening(str(tmp_path / "notify")) as listener,
        closing(NodeProcess(tmp_path, env=environment)) as node,
    ):
        while listener.recv(100) != b"READY=1":
            pass
        assert listener.recv(100) == b"WATCHDOG=1"
        node.signal(signal.SIGTERM)
        while (message := listener.recv(100)) != b"STOPPING=1":
            assert message == b"WATCHDOG=1"
        assert node.wait() == 0


def test_an_abstract_address_is_one(tmp_path: Path) -> None:
    name = f"amfast-{tmp_path.name}-{os.getpid()}"
    with listening("\0" + name) as listener:
        Systemd({"NOTIFY_SOCKET": "@" + name}).notify("READY=1")
        assert listener.recv(100) == b"READY=1"


@pytest.mark.parametrize(
    "environment", [{}, {"WATCHDOG_USEC": "1000", "WATCHDOG_PID": "1"}, {"WATCHDOG_USEC": "soon"}]
)
def test_a_node_without_a_watchdog_sends_no_signs_of_life(environment: dict[str, str]) -> None:
    asyncio.run(Systemd(environment).feed_watchdog())


def test_nobody_there_is_a_warning_and_no_end(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    Systemd({"NOTIFY_SOCKET": str(tmp_path / "gone")}).notify("READY=1")
    assert "Cannot tell systemd" in caplog.text
