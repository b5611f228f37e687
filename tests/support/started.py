"""Starts an installed Alertmanager of any version for a while."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.e2e.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until
from tests.support.web import ask


class Started(NamedTuple):
    port: int
    version: tuple[int, ...]
    go_version: tuple[int, ...] = ()
    """Empty if the program is amfast."""

    @property
    def is_old(self) -> bool:
        """Whether the program is Debian 12's."""
        return self.version == (0, 25)


def versions_of(program: str) -> list[tuple[int, ...]]:
    """The first two numbers of the version of an Alertmanager, and of the Go that has built it."""
    shown = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
    numbers = re.findall(r"(?:, version | go)(\d+)\.(\d+)", shown.stdout + shown.stderr)
    return [tuple(map(int, pair)) for pair in numbers]


PARTNERS = ("installed", "named") if "AMFAST_ALERTMANAGER" in os.environ else ("installed",)
"""The arguments of :func:`program`, for a quick test that runs beside each Alertmanager."""


def program(partner: str = "named") -> str:
    """The path of Debian's Alertmanager, or of AMFAST_ALERTMANAGER. The test is skipped if there is none."""
    named = os.environ.get("AMFAST_ALERTMANAGER") if partner == "named" else None
    found = named or shutil.which("prometheus-alertmanager")
    if found is None:
        pytest.skip("needs prometheus-alertmanager (Debian package of the same name) or AMFAST_ALERTMANAGER")
    return found


@contextmanager
def started(program: str, folder: Path, config: str) -> Iterator[Started]:
    """Run an Alertmanager without a cluster until the ``with`` ends."""
    (folder / "am.yml").write_text(config)
    port = free_port()
    command = [
        program,
        f"--config.file={folder / 'am.yml'}",
        f"--storage.path={folder / 'data'}",
        f"--web.listen-address=127.0.0.1:{port}",
        "--cluster.listen-address=",
    ]
    with (folder / "log").open("wb") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        _wait_until_healthy(port, process, folder)
        yield Started(port, *versions_of(program))
    finally:
        process.terminate()
        process.wait(PATIENCE_S)


def _wait_until_healthy(port: int, process: subprocess.Popen[bytes], folder: Path) -> None:
    def is_healthy() -> bool:
        try:
            return ask(port, "GET", "/-/healthy").status == 200
        except OSError:
            assert process.poll() is None, (folder / "log").read_text()
            return False

    wait_until(is_healthy, "Alertmanager did not become healthy")
