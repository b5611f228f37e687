"""Starts nodes as processes on the loopback, and measures what they cost."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import replace
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

GO_ALERTMANAGER = os.environ.get("GO_ALERTMANAGER") or shutil.which("prometheus-alertmanager")
PYTHON = os.environ.get("AMFAST_PYTHON")
"""Another Python with amfast installed, to measure in place of this one and this tree."""
NAMES = {"amfast": "amfast", "go": "Alertmanager"}
CONFIG = "route:\n  receiver: nobody\nreceivers:\n- name: nobody\n"
READY_TIMEOUT_S = 60.0


@dataclass(frozen=True, slots=True)
class MeasuredNode:
    """A running node; ``kind`` is ``amfast`` or ``go``."""

    kind: str
    pid: int
    http_port: int
    gossip_port: int

    @property
    def gossip_address(self) -> str:
        return f"127.0.0.1:{self.gossip_port}"


@dataclass(frozen=True, slots=True)
class Program:
    """A kind of node, and the title under which it is measured."""

    title: str
    kind: str


class Machine:
    """Starts processes and, however the measurement ends, stops each by its pid."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="bench-"))
        self._children: list[subprocess.Popen[bytes]] = []
        self._started_with: dict[int, tuple[Sequence[str], dict[str, str] | None]] = {}

    def __enter__(self) -> Self:
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # The processes are stopped then, too.
        return self

    def __exit__(self, *_: object) -> None:
        for child in self._children:
            if child.poll() is None:
                child.send_signal(signal.SIGTERM)
        for child in self._children:
            try:
                child.wait(15)
            except subprocess.TimeoutExpired:
                child.kill()
                child.wait()
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(
        self, command: Sequence[str], core: int | None = None, environment: dict[str, str] | None = None
    ) -> int:
        """Start a program, on one core if asked, its output in a file; returns its pid."""
        if core is not None:
            # taskset replaces itself with the program, so the pid stays.
            command = ["taskset", "-c", str(core), *command]
        with (self.folder / f"{len(self._children)}.log").open("wb") as log:
            child = subprocess.Popen(
                command, stdout=log, stderr=log, env=os.environ | (environment or {}), cwd=self.folder
            )
        self._children.append(child)
        self._started_with[child.pid] = command, environment
        return child.pid

    def end(self, pid: int, number: signal.Signals) -> None:
        """Send a signal, and wait until the process has ended."""
        for child in self._children:
            if child.pid == pid:
                child.send_signal(number)
                child.wait(READY_TIMEOUT_S)

    def start_again(self, node: MeasuredNode) -> MeasuredNode:
        """Start a node that has ended, with its ports and its data folder."""
        command, environment = self._started_with[node.pid]
        return replace(node, pid=self.start(command, environment=environment))

    def data_of(self, node: MeasuredNode) -> dict[str, bytes]:
        """The files in a node's data folder."""
        return {
            path.name: path.read_bytes() for path in (self.folder / str(node.http_port) / "data").iterdir()
        }

    def runs(self, pid: int) -> bool:
        """Whether the process has not ended yet."""
        return any(child.pid == pid and child.poll() is None for child in self._children)

    def node(
        self,
        kind: str,
        peers: Sequence[str] = (),
        *flags: str,
        core: int | None = None,
        environment: dict[str, str] | None = None,
        config: str = CONFIG,
        alone: bool = False,
        data: Mapping[str, bytes] | None = None,
    ) -> MeasuredNode:
        """Start a node; ``peers`` are gossip addresses. One that is ``alone`` does not gossip.

        ``data`` are files that are in its data folder already.
        """
        program, module_path = _command_of(kind)
        http_port, gossip_port = free_port(), free_port()
        folder = self.folder / str(http_port)
        (folder / "data").mkdir(parents=True)
        for name, content in (data or {}).items():
            (folder / "data" / name).write_bytes(content)
        (folder / "alertmanager.yml").write_text(config)
        gossip = [
            f"--cluster.listen-address=127.0.0.1:{gossip_port}",
            f"--cluster.advertise-address=127.0.0.1:{gossip_port}",
        ]
        if alone:
            gossip = ["--cluster.listen-address="]
        command = [
            *program,
            f"--config.file={folder}/alertmanager.yml",
            f"--storage.path={folder}/data",
            f"--web.listen-address=127.0.0.1:{http_port}",
            *gossip,
            "--log.level=error",
            *(f"--cluster.peer={peer}" for peer in peers),
            *flags,
        ]
        pid = self.start(command, core, module_path | (environment or {}))
        return MeasuredNode(kind, pid, http_port, gossip_port)

    def has_flag(self, program: Program, flag: str) -> bool:
        command, module_path = _command_of(program.kind)
        shown = subprocess.run(
            [*command, "--help"],
            capture_output=True,
            check=True,
            env=os.environ | module_path,
            cwd=self.folder,
        )
        return flag.encode() in shown.stdout + shown.stderr


def _command_of(kind: str) -> tuple[list[str], dict[str, str]]:
    """The command of a node, and the environment in which it finds the right amfast."""
    command = [PYTHON or sys.executable, "-m", "amfast"] if kind == "amfast" else [str(GO_ALERTMANAGER)]
    return command, {"PYTHONPATH": "" if PYTHON else str(Path(__file__).parents[1])}


def free_port() -> int:
    """A port free for TCP and UDP, below those that the system gives to clients.

    Scripts that start together begin far apart, because a node binds its ports only when it has loaded.
    """
    for port in range(20_000 + os.getpid() * 101 % 10_000, 32_000):
        if port in _used_ports:
            continue
        with (
            contextlib.suppress(OSError),
            socket.socket(socket.AF_INET, socket.SOCK_STREAM) as tcp,
            socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp,
        ):
            tcp.bind(("127.0.0.1", port))
            udp.bind(("127.0.0.1", port))
            _used_ports.add(port)
            return port
    raise RuntimeError("no free port")


_used_ports: set[int] = set()


def status(node: MeasuredNode) -> dict[str, Any]:
    """What the node says about its cluster. Raises OSError while it does not answer."""
    cluster: dict[str, Any] = json.loads(get(node, "/api/v2/status"))["cluster"]
    return cluster


def get(node: MeasuredNode, path: str) -> bytes:
    """The body of an answer; empty unless its status is 200. Raises OSError."""
    connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        body = answer.read()
        return body if answer.status == http.HTTPStatus.OK else b""
    finally:
        connection.close()


def wait_for_members(nodes: Sequence[MeasuredNode], members: int, timeout_s: float = READY_TIMEOUT_S) -> None:
    """Return when every node sees so many members. Raises TimeoutError."""
    for node in nodes:
        wait_for(lambda node=node: len(status(node)["peers"]) == members, timeout_s)


def wait_for(condition: Callable[[], bool], timeout_s: float, pause_s: float = 0.1) -> None:
    """Return when the condition holds. Raises TimeoutError."""
    deadline_s = time.monotonic() + timeout_s
    while time.monotonic() < deadline_s:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(pause_s)
    raise TimeoutError(f"nothing came of it within {timeout_s} seconds")


def cpu_ns(pid: int) -> int:
    """Time on the processor of all threads, user and system; threads that ended are left out."""
    total = 0
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            total += int((task / "schedstat").read_text().split()[0])
    return total


def memory_kib(pid: int) -> tuple[int, int]:
    """Resident memory, and proportional memory, in which shared pages are divided among their processes."""
    rss = pss = 0
    for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
        name, _, rest = line.partition(":")
        if name == "Rss":
            rss = int(rest.split()[0])
        elif name == "Pss":
            pss = int(rest.split()[0])
    return rss, pss


def status_mib(pid: int, *fields: str) -> float:
    """The sum of some fields of the kernel's status of a process, such as ``VmRSS``. Raises OSError."""
    lines = (line.partition(":") for line in Path(f"/proc/{pid}/status").read_text().splitlines())
    return sum(int(size.split()[0]) for name, _, size in lines if name in fields) / 1024


def say(text: str) -> None:
    """Show progress, apart from the results."""
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def kinds() -> Iterator[str]:
    """The kinds of node that can be measured on this machine."""
    yield "amfast"
    if GO_ALERTMANAGER:
        yield "go"


def programs() -> dict[str, Program]:
    """A program of each kind."""
    return {kind: Program(NAMES[kind], kind) for kind in kinds()}
