"""Starts an installed Alertmanager of any version for a while."""

from __future__ import annotations

import os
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
    is_old: bool
    """Whether the program is Debian's 0.25."""


def program() -> str:
    """The path of Debian's Alertmanager, or of AMFAST_ALERTMANAGER. The test is skipped if there is none."""
    found = os.environ.get("AMFAST_ALERTMANAGER") or shutil.which("prometheus-alertmanager")
    if found is None:
        pytest.skip("needs prometheus-alertmanager (Debian package of the same name) or AMFAST_ALERTMANAGER")
    return found


@contextmanager
def started(program: str, folder: Path, config: str) -> Iterator[Started]:
    """Run an Alertmanager without a cluster until the ``with`` ends."""
    (folder / "am.yml").write_text(config)
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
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
        yield Started(port, "version 0.25" in version.stdout + version.stderr)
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
