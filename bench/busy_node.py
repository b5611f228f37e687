"""What one node of a busy cluster pays: three of a kind hold many alerts, and everything goes on at once.

Alerts are sent again and flushed, some come and go and are notified; silences with expressions, inhibition and gossip
are there all the time. What is measured is the processor time of the three processes, as seconds a minute for one.

A machine of two cores does not bear 100,000 alerts in three Alertmanagers with 25 people who load the page. So
Alertmanager gets a minute's work in several minutes, and one page is loaded at a time. The output says which share of a
figure was multiplied and not measured.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import http.client
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import cast

import processes
from alert_comparison import GO_ENVIRONMENT
from processes import Machine, Node, cpu_ns, kinds, memory_kib, wait_for_members

NODES = 3
INTERVAL_S = 60
"""Alerts are sent again, and groups are flushed, at this interval."""
SLOWER = 3
"""Alertmanager gets the work of one minute in this many."""
IDLE_S = 15
"""Nodes without alerts are measured for this long. What they do then goes on at the same pace under any load."""
SETTLE_S = 45
"""The wait after the first round of alerts, whose notifications come within a group wait and the peer waits."""
OPEN_S = 15
"""After this time, pages that were opened have all they want."""
FILL_S = 600
"""The time limit for the first round of alerts, on a machine that has other work."""
LOADS = 2
"""The page is loaded this often from each node in turn, unless that takes longer than ``LOADING_S``."""
LOADING_S = 20
LOAD_S = 120
"""The time limit for loading the page once."""
CHURN = 0.01
"""The share of alerts that ends in a minute, while as many begin."""
SEEN = "/api/v2/alerts/groups?silenced=false&inhibited=false&muted=false&active=true"
"""What Alertmanager's page asks for when it is opened, or loaded again."""
WORK = "alerts sent again, 1 % new, 1 % ended, notified"
CONFIG = """\
route:
  receiver: sink
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: INTERVALs
  repeat_interval: 4h
  routes:
  - matchers: ['team="team-1"', 'severity=~"critical|warning"']
    receiver: sink
  - matchers: ['team="team-2"', 'cluster=~"eu-.*"']
    receiver: sink
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity="info", cluster="ap-1"]
  equal: [alertname, namespace]
- source_matchers: [severity="critical", cluster="eu-1"]
  target_matchers: [severity="warning", cluster=~"us-(1|2)"]
  equal: [alertname, namespace]
receivers:
- name: sink
  webhook_configs:
  - url: URL
"""
"""A quarter of the infos and half of the warnings are inhibited."""


@dataclass(slots=True)
class Part:
    """Seconds a minute of one node, and how many of them were measured."""

    seconds: float
    measured: float


@dataclass(slots=True)
class Run:
    """One turn of a cluster: what each part of the work costs, and what there was at the end."""

    kind: str
    parts: dict[str, Part] = field(default_factory=dict)
    memory_mib: float = 0.0
    problems: int = 0

    def note(self, name: str, seconds: float, measured: float) -> None:
        """Note the cost of one part of the work."""
        self.parts[name] = Part(seconds, measured)
        say(f"{self.kind}: {name}: {seconds:.3f} s a minute")


def say(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


class Sink(asyncio.Protocol):
    """A receiver that accepts every notification."""

    def __init__(self) -> None:
        self._left = 0
        self._head = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        """A request comes after the answer to the one before."""
        if self._left == 0:
            head, end, body = (self._head + data).partition(b"\r\n\r\n")
            if not end:
                self._head = head
                return
            self._head, data = b"", body
            length = re.search(rb"(?i)content-length: *(\d+)", head)
            self._left = int(length[1]) if length else 0
        self._left -= len(data)
        if self._left == 0:
            self._transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")


class Cluster:
    """Three nodes and their clients. They get a minute's work in ``slower`` minutes."""

    def __init__(self, kind: str, machine: Machine, url: str, slower: int) -> None:
        self.run = Run(kind)
        self.nodes: list[Node] = []
        self.interval_s = INTERVAL_S * slower
        self._slower = slower
        self._folder = machine.folder
        environment = GO_ENVIRONMENT if kind == "go" else {}
        config = CONFIG.replace("URL", url).replace("INTERVAL", str(self.interval_s))
        for _ in range(NODES):
            peers = [node.gossip_address for node in self.nodes]
            self.nodes.append(machine.node(kind, peers, config=config, environment=environment))
        wait_for_members(self.nodes, NODES)

    async def rate(self, seconds: float) -> float:
        """What a node costs from now on, in seconds a minute."""
        before_ns, began_s = self._cpu_ns(), time.monotonic()
        await asyncio.sleep(seconds)
        return (self._cpu_ns() - before_ns) / 1e9 / NODES * 60 / (time.monotonic() - began_s)

    async def measure_work(self, name: str, idle: float) -> None:
        """Measure for as long as it takes until each alert was sent again, and each group flushed, once."""
        found = await self.rate(self.interval_s)
        self.run.note(name, idle + (found - idle) * self._slower, found)
        self.run.memory_mib = sum(memory_kib(node.pid)[0] for node in self.nodes) / 1024 / NODES

    async def measure_pages(self, name: str, count: int) -> None:
        """Load a page from one node after the other. ``count`` people do so in a minute, each from one of them."""
        took: list[float] = []
        until_s = time.monotonic() + LOADING_S
        for node in self.nodes * LOADS:
            if not took or time.monotonic() < until_s:
                took.append(await asyncio.to_thread(self._load_page, node))
        one_s = statistics.median(took)
        self.run.note(name, one_s * count / NODES, one_s)

    def _load_page(self, node: Node) -> float:
        """The processor time that one load of the page takes the node."""
        before_ns = cpu_ns(node.pid)
        connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=LOAD_S)
        with contextlib.closing(connection):
            connection.request("GET", SEEN)
            answer = connection.getresponse()
            while answer.read(1 << 20):
                pass
        self.run.problems += answer.status != http.HTTPStatus.OK
        return (cpu_ns(node.pid) - before_ns) / 1e9

    def has_received(self, alerts: int) -> bool:
        """Whether all nodes have received this many alerts, checked after a second."""
        time.sleep(1)
        wanted = re.compile(
            rb'^alertmanager_alerts_received_total{status="firing",version="v2"} (\S+)$', re.MULTILINE
        )
        with contextlib.suppress(OSError):
            found = [wanted.search(processes.get(node, "/metrics")) for node in self.nodes]
            return all(one is not None and float(one[1]) >= alerts for one in found)
        return False

    def _cpu_ns(self) -> int:
        return sum(cpu_ns(node.pid) for node in self.nodes)

    @contextmanager
    def load(self, *flags: str) -> Iterator[None]:
        """Have ``amfast-load`` speak to all three for as long as the block takes."""
        folder = self._folder / f"load-{time.monotonic_ns()}"
        targets = [f"--target=127.0.0.1:{node.http_port}" for node in self.nodes]
        command = [sys.executable, "-m", "amfast.load", *targets, "--duration=1h", "--quiet", "--timeout=60s"]
        process = subprocess.Popen(
            [*command, f"--report={folder}", *flags],
            stdout=subprocess.DEVNULL,
            env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[1])},
        )
        try:
            yield
        finally:
            process.send_signal(signal.SIGINT)
            try:
                process.wait(90)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        with contextlib.suppress(OSError):
            report = json.loads((folder / "report.json").read_text())
            self.run.problems += report["problems"]
            for name, kind in report["kinds"].items():
                say(f"  {name}: {kind['requests']} requests, {kind['statuses']}, {kind['latency_ms']}")


async def turn(kind: str, chosen: argparse.Namespace) -> Run:
    """Measure all parts with one kind of node."""
    alerts, changing = chosen.alerts, max(1, int(chosen.alerts * CHURN))
    sink = await asyncio.get_running_loop().create_server(Sink, "127.0.0.1", 0)
    url = f"http://127.0.0.1:{sink.sockets[0].getsockname()[1]}/"
    async with sink:
        with Machine() as machine:
            cluster = Cluster(kind, machine, url, chosen.slower if kind == "go" else 1)
            idle = await cluster.rate(IDLE_S)
            interval = f"--interval={cluster.interval_s}s"
            silences = f"--silences={min(chosen.silences, alerts)}"
            churn = f"--churn={changing / cluster.interval_s:.4f}"
            with (
                cluster.load(f"--alerts={alerts - changing}", interval, silences),
                cluster.load(f"--alerts={changing}", "--seed=2", interval, churn),
            ):
                say(f"{kind}: {alerts} alerts")
                async with asyncio.timeout(FILL_S):
                    while not await asyncio.to_thread(cluster.has_received, alerts):
                        pass
                await asyncio.sleep(SETTLE_S)
                await cluster.measure_work(WORK, idle)
                if kind == "amfast":
                    with cluster.load("--alerts=0", f"--pages={chosen.pages}"):
                        await asyncio.sleep(OPEN_S)
                        await cluster.measure_work(f"the same with {chosen.pages} open pages of amfast", idle)
            await cluster.measure_pages(f"{chosen.pages} loads of Alertmanager's page", chosen.pages)
            return cluster.run


def table(runs: list[Run]) -> str:
    """All parts, the turns of a kind side by side."""
    lines = [f"| seconds a minute | {' | '.join(run.kind for run in runs)} |"]
    lines.append("| --- |" + " ---: |" * len(runs))
    for name in dict.fromkeys(name for run in runs for name in run.parts):
        cells = [f"{run.parts[name].seconds:.3f}" if name in run.parts else "" for run in runs]
        lines.append(f"| {name} | {' | '.join(cells)} |")
    sums = [[part for name, part in run.parts.items() if "open pages" not in name] for run in runs]
    lines.append(
        f"| work and loads | {' | '.join(f'{sum(p.seconds for p in parts):.3f}' for parts in sums)} |"
    )
    shares = [1 - sum(p.measured for p in parts) / sum(p.seconds for p in parts) for parts in sums]
    lines.append(
        f"| of this, multiplied and not measured | {' | '.join(f'{share:.0%}' for share in shares)} |"
    )
    lines.append(f"| memory, MiB | {' | '.join(f'{run.memory_mib:.0f}' for run in runs)} |")
    lines.append(f"| requests that failed | {' | '.join(str(run.problems) for run in runs)} |")
    return "\n".join(lines)


def main() -> None:
    """Print a table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=100_000)
    parser.add_argument("--silences", type=int, default=1_000)
    parser.add_argument("--pages", type=int, default=25)
    parser.add_argument(
        "--slower",
        type=int,
        default=SLOWER,
        help="minutes in which Alertmanager gets a minute's work (default 3)",
    )
    parser.add_argument("--turns", type=int, default=1)
    parser.add_argument("--kind", choices=["amfast", "go"], help="only one of them")
    parser.add_argument("--go", default=processes.GO_ALERTMANAGER, help="the Alertmanager to compare with")
    chosen = parser.parse_args()
    processes.GO_ALERTMANAGER = chosen.go
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that nodes are stopped then, too
    runs = []
    for _ in range(chosen.turns):
        for kind in kinds():
            if chosen.kind in (None, kind):
                runs.append(asyncio.run(turn(kind, chosen)))
                print(table(runs), flush=True)


if __name__ == "__main__":
    main()
