"""Finds the programs that tests start, keeps their logs, and ends them."""

import importlib.util
import os
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from tests.support.partners import go_program
from tests.support.waiting import PATIENCE_S, wait_until

if TYPE_CHECKING:
    from collections.abc import Sequence

AMFAST = (sys.executable, "-m", "amfast")
TOOL = (sys.executable, "-m", "amfast.programs.tool")
_LOG_TAIL_BYTES = 6000


def real_program(name: str, debian_package: str) -> str:
    """The path of a program we did not write; skips the test where it is not installed.

    AMFAST_PROMETHEUS may name another Prometheus, whose promtool lies beside it.
    """
    if name in {"prometheus", "promtool"} and (named := os.environ.get("AMFAST_PROMETHEUS")):
        return named if name == "prometheus" else str(Path(named).with_name(name))
    path = shutil.which(name)
    if path is None:
        pytest.skip(f"needs {name} (Debian package {debian_package})")
    return path


def alertmanager_command(kind: str) -> list[str]:
    """How to start a node of a kind: `amfast` or `go`. AMFAST_E2E and AMFAST_ALERTMANAGER may name other programs."""
    if kind == "amfast":
        packed = os.environ.get("AMFAST_E2E")
        return [packed] if packed else list(AMFAST)
    return [go_program()]


def environment(home: Path) -> dict[str, str]:
    """A small environment: no proxies, nobody's amtool defaults, and the amfast these tests import."""
    spec = importlib.util.find_spec("amfast")
    assert spec is not None
    assert spec.origin is not None
    root = Path(spec.origin).parent.parent
    return {"PATH": os.environ.get("PATH", "/usr/bin:/bin"), "HOME": str(home), "PYTHONPATH": str(root)}


class Program:
    """One running process with its output in a file. `options` are those of `Popen`."""

    def __init__(self, name: str, command: Sequence[str], folder: Path, **options: Any) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.name = name
        self.log_file = folder / "log"
        # The kernel ends it when the test process dies without its cleanup, but would also at the end of a thread.
        setpriv = threading.current_thread() is threading.main_thread() and shutil.which("setpriv")
        guard = [setpriv, "--pdeathsig", "KILL", "--"] if setpriv else []
        with self.log_file.open("ab") as log:
            self._log_start = log.tell()
            usual = {"cwd": folder, "env": environment(folder), "stdout": log, "stderr": log}
            self._process = subprocess.Popen([*guard, *command], stdin=subprocess.DEVNULL, **usual | options)

    @property
    def pid(self) -> int:
        return self._process.pid

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    @property
    def log_tail(self) -> str:
        return self.log_file.read_bytes()[-_LOG_TAIL_BYTES:].decode(errors="replace")

    @property
    def log(self) -> str:
        """What this process has written, without what earlier ones in its folder have."""
        return self.log_file.read_bytes()[self._log_start :].decode(errors="replace")

    def wait_logged(self, text: str, times: int = 1) -> str:
        """Wait until so many lines of the log have a text, and return the last of these."""

        def lines() -> list[str]:
            return [line for line in self.log.split("\n")[:-1] if text in line][times - 1 :]

        wait_until(lambda: lines() or not self.is_running, f"{self.name} does not log {text!r}")
        assert lines(), f"{self.name} ended without {text!r}:\n{self.log_tail}"
        return lines()[0]

    def read_line(self) -> bytes:
        """The next line of a program that was started with `stdout=PIPE`."""
        return self._process.stdout.readline()

    def wait(self) -> int:
        """Its exit code, once it has ended."""
        return self._process.wait(PATIENCE_S)

    def signal(self, number: signal.Signals) -> None:
        self._process.send_signal(number)

    def terminate(self) -> int:
        """SIGTERM, and its exit code; AssertionError when it does not end in time."""
        self.signal(signal.SIGTERM)
        try:
            return self.wait()
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} did not end within {PATIENCE_S} s of SIGTERM") from None

    def kill(self) -> None:
        """Send SIGKILL, even if the process has already ended."""
        self._process.kill()
        self.wait()
        if self._process.stdout:
            self._process.stdout.close()

    def close(self) -> None:
        """Stop it, by force if need be."""
        try:
            self.terminate()
        finally:
            self.kill()


class Programs:
    """Every process of one test, so that none outlives it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._all: list[Program] = []

    def start(self, name: str, command: Sequence[str], folder: Path | None = None) -> Program:
        return self.keep(Program(name, command, folder or self.folder / name))

    def keep[P: Program](self, program: P) -> P:
        self._all.append(program)
        return program

    def logs(self) -> dict[str, str]:
        return {f"log of {program.name}": program.log_tail for program in self._all}

    def stop(self) -> None:
        for program in self._all:
            program.kill()
