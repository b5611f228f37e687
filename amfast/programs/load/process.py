"""Finds, starts and measures the process of a server. On other systems than Linux it cannot measure."""

import asyncio
import contextlib
import itertools
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final, Self

from amfast.model.errors import AmfastError
from amfast.programs.load.target import Target

_START_S: Final = 30.0
_STOP_S: Final = 15.0
_PORTS: Final = range(20_000, 32_000)
_LISTENING: Final = "0A"
_SERVER_COMMAND: Final = re.compile(
    rb"^([^\0]*python[\d.]*\0(-\w\0)*)?[^:\0]*(alertmanager|amfast)[^/\0]*\0|\0--?config\.file"
)
"""A server is known by the name of its program, or by its flag. Words end with a null byte; titles have a colon."""
_TAIL_BYTES: Final = 1 << 16
_LINE_CHARS: Final = 500
_port_indexes: Final = itertools.count(os.getpid() * 101)
"""Programs that were started one after the other begin their search for ports far apart."""


def cpu_ns(pid: int) -> int:
    """The processor time of all threads, user and system. Threads that have ended are left out."""
    total = 0
    with contextlib.suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(OSError, IndexError):
                total += int((task / "schedstat").read_text().split()[0])
    return total


def runnable_s() -> float:
    """The time in which this thread has run. On Linux it includes the time in which it has waited for a CPU."""
    waited_ns = 0
    with contextlib.suppress(OSError, IndexError):
        waited_ns = int(Path("/proc/thread-self/schedstat").read_bytes().split()[1])
    return time.thread_time() + waited_ns / 1e9


def rss_bytes(pid: int) -> int:
    """Resident memory; 0 if unknown."""
    with contextlib.suppress(OSError):
        for line in Path(f"/proc/{pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
    return 0


def server_pid(target: Target) -> int | None:
    """The process of a server on this machine. None if another one listens for it, such as a port forwarder."""
    if (pid := pid_of(target)) is None:
        return None
    with contextlib.suppress(OSError):
        if _SERVER_COMMAND.search(Path(f"/proc/{pid}/cmdline").read_bytes()):
            return pid
    return None


def pid_of(target: Target) -> int | None:
    """The process on this machine that listens at an address, if this user may look at it."""
    if not target.host.startswith("127.") and target.host not in ("localhost", "::1"):
        return None
    inodes = {f"socket:[{inode}]" for inode in _listeners(target)}
    if not inodes:
        return None
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            for handle in (folder / "fd").iterdir():
                with contextlib.suppress(OSError):
                    if str(handle.readlink()) in inodes:
                        return int(folder.name)
    return None


def _listeners(target: Target) -> list[str]:
    """The inodes of the sockets that listen at the address of a target, or at all addresses."""
    hosts = ("127.0.0.1", "::1") if target.host == "localhost" else (target.host, f"::ffff:{target.host}")
    inodes = []
    for table, family in (("tcp", socket.AF_INET), ("tcp6", socket.AF_INET6)):
        with contextlib.suppress(OSError):
            for line in Path(f"/proc/net/{table}").read_text().splitlines()[1:]:
                fields = line.split()
                digits, _, port = fields[1].partition(":")
                if fields[3] != _LISTENING or int(port, 16) != target.port:
                    continue
                # The kernel prints an address as numbers of 32 bits.
                packed = b"".join(
                    int(word, 16).to_bytes(4, sys.byteorder) for word in re.findall(".{8}", digits)
                )
                if not any(packed) or socket.inet_ntop(family, packed) in hosts:
                    inodes.append(fields[9])
    return inodes


@contextmanager
def on_core(core: int | None) -> Iterator[None]:
    """Move this thread to one processor for a moment. A process that is started then stays there."""
    if core is None:
        yield
        return
    previous_cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {core})
    try:
        yield
    finally:
        os.sched_setaffinity(0, previous_cores)


class ServerProcess:
    """A command that runs until the end of the ``async with`` block, in a folder that goes with it."""

    def __init__(self, command: str, core: int | None = None) -> None:
        self.target = Target("127.0.0.1", free_port())
        self.pid = 0
        self._command = command
        self._core = core
        self._folder = Path(tempfile.mkdtemp(prefix="amfast-load-"))
        self._child: subprocess.Popen[bytes] | None = None

    async def __aenter__(self) -> Self:
        self._spawn()
        try:
            await self._wait()
        except BaseException:
            self.kill()
            self._stop()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        self._stop()

    def kill(self) -> None:
        """End the command at once, with all that it has started."""
        if self._child is None:
            return
        if sys.platform == "win32":
            self._child.kill()
        else:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self._child.pid, signal.SIGKILL)

    def _spawn(self) -> None:
        words = self._command.replace("{port}", str(self.target.port)).replace("{folder}", str(self._folder))
        try:
            with on_core(self._core), (self._folder / "log").open("wb") as log:
                # In a session of its own, so that Ctrl-C reaches only this program. The server runs on until the end.
                self._child = subprocess.Popen(  # noqa: S603 - the user's
                    shlex.split(words), stdout=log, stderr=log, start_new_session=True
                )
        except (OSError, ValueError) as error:
            shutil.rmtree(self._folder, ignore_errors=True)
            raise AmfastError(f"cannot start {self._command.split()[0]!r}: {error}") from None
        self.pid = self._child.pid

    def _stop(self) -> None:
        child = self._child
        if child is not None and child.poll() is None:
            child.send_signal(signal.SIGTERM)
            try:
                child.wait(_STOP_S)
            except subprocess.TimeoutExpired:
                child.kill()
                child.wait()
        shutil.rmtree(self._folder, ignore_errors=True)

    async def _wait(self) -> None:
        deadline_s = time.monotonic() + _START_S
        child = self._child
        while child is not None and not _is_ready(self.target):
            ended = child.poll() is not None
            if ended or time.monotonic() > deadline_s:
                log = (self._folder / "log").read_bytes()[-_TAIL_BYTES:].decode(errors="replace").strip()
                last_line = log.splitlines()[-1][:_LINE_CHARS] if log else "no output"
                problem = "ended" if ended else f"is not ready on {self.target} after {_START_S:g} s"
                raise AmfastError(f"{self._command.split()[0]} {problem}: {last_line}")
            await asyncio.sleep(0.05)


def _is_ready(target: Target) -> bool:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{target}/-/ready", timeout=1):
            return True
    except OSError, urllib.error.URLError:
        return False


def free_port() -> int:
    """A port that is free for TCP and UDP, below those that the system gives to clients. Each call gives another."""
    for _ in _PORTS:
        port = _PORTS[next(_port_indexes) % len(_PORTS)]
        with (
            contextlib.suppress(OSError),
            socket.create_server(("127.0.0.1", port)),
            socket.socket(type=socket.SOCK_DGRAM) as udp,
        ):
            udp.bind(("127.0.0.1", port))
            return port
    raise AmfastError("no free port from 20000 to 32000")
