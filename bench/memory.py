"""Whether memory follows what fires: prints the resident memory of three nodes, while alerts come and go.

20,000 alerts fire at any time, and 50 a second are replaced by others. Five clients list all groups each second, a rule
inhibits some alerts, short silences mute others, and the configuration is reloaded. Six teams have receivers with texts
of their own, so that each reload compiles templates. All flags have their defaults.
"""

import argparse
import asyncio
import json
import os
import signal
import sys
import time
import urllib.request
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from about import conditions
from processes import Machine, MeasuredNode, cpu_ns, get, memory_kib, wait_for_members
from sink import Sink

NODES = 3
LOAD = (
    "--alerts=20000",
    "--interval=1m",
    "--churn=50",
    "--pollers=5",
    "--may-page",
)  # Its receivers are mocks.
SILENCES_A_MINUTE = 6
RELOAD_MINUTES = 5
ROW_MINUTES = 10
TEAMS = 6
LIST = "{{ range .Alerts.Firing }}{{ .Labels.instance }}: {{ .Annotations.summary | title }}\n{{ end }}"


def config_text(port: int) -> str:
    """The teams have few groups, as a storm of messages would only wait for the rates of their services."""
    url = f"http://127.0.0.1:{port}/"
    routes, receivers = [], [{"name": "sink", "webhook_configs": [{"url": url}]}]
    for number in range(TEAMS):
        team = f"team-{number}"
        title = f"{team}: {{{{ len .Alerts.Firing }}}} alerts in {{{{ .GroupLabels.cluster | toUpper }}}}"
        text = f"For {team}:\n{LIST}"
        integrations = [
            {"slack_configs": [{"api_url": url + team, "title": title, "text": text}]},
            {
                "pagerduty_configs": [
                    {"url": url, "routing_key": team, "description": title, "details": {"list": text}}
                ]
            },
            {"opsgenie_configs": [{"api_url": url, "api_key": team, "message": title, "description": text}]},
        ]
        receivers.append({"name": team} | integrations[number % len(integrations)])
        routes.append(
            {"matchers": [f"team={team}"], "receiver": team, "group_by": ["cluster"], "continue": True}
        )
    timers = {"group_wait": "30s", "group_interval": "1m"}
    rule = {
        "source_matchers": ["severity=critical"],
        "target_matchers": ["severity=warning", "team=team-1"],
        "equal": ["alertname", "namespace"],
    }
    route = {
        "receiver": "sink",
        "group_by": ["alertname", "cluster"],
        **timers,
        "routes": [*routes, {"receiver": "sink"}],
    }
    return json.dumps({"route": route, "inhibit_rules": [rule], "receivers": receivers})


def post(node: MeasuredNode, path: str, value: object = None) -> None:
    """Raises OSError unless the node accepts the request."""
    body = json.dumps(value).encode()
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{node.http_port}{path}", body, headers)
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()


def silence(node: MeasuredNode, number: int) -> None:
    """Mute the alerts of one name in some clusters, for a minute."""
    now = datetime.now(UTC)
    matchers = [
        {"name": "alertname", "value": f"ServiceObjectiveMissed{number % 50:02d}", "isRegex": False},
        {"name": "cluster", "value": f"eu-.*|other-{number}", "isRegex": True},
    ]
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(minutes=1)).isoformat()}
    post(node, "/api/v2/silences", {"matchers": matchers, "createdBy": "bench", "comment": "short", **times})


def total(node: MeasuredNode, series: str) -> int:
    """The sum of all series that begin so."""
    lines = get(node, "/metrics").decode().splitlines()
    return int(sum(float(line.split()[-1]) for line in lines if line.startswith(series)))


def row(minute: int, nodes: Sequence[MeasuredNode]) -> str:
    """A row of the table. The counts show that the load arrives."""
    memory = " | ".join(f"{memory_kib(node.pid)[0] / 1024:.1f}" for node in nodes)
    received = total(nodes[0], "alertmanager_alerts_received_total{")
    notified = sum(total(node, "alertmanager_notifications_total{") for node in nodes)
    failed = sum(total(node, "alertmanager_notifications_failed_total{") for node in nodes)
    short, flushes = (total(nodes[0], f"amfast_flushes_total{{{way}") for way in ('way="short"', ""))
    counts = f"{received:,} | {notified - failed:,} | {short / max(flushes, 1):.0%}"
    return f"| {minute} | {memory} | {counts} | {cpu_ns(nodes[0].pid) / 1e9:.0f} |"


def take_step(step: int, nodes: Sequence[MeasuredNode]) -> None:
    """Create a silence. Print a row and reload the nodes if that is due."""
    minute, rest = divmod(step, SILENCES_A_MINUTE)
    if rest == 0 and minute % ROW_MINUTES == 0:
        print(row(minute, nodes), flush=True)
    silence(nodes[step % NODES], step)
    if rest == 1 and minute % RELOAD_MINUTES == RELOAD_MINUTES - 1:
        for node in nodes:
            post(node, "/-/reload")


def start(machine: Machine, port: int, minutes: int) -> list[MeasuredNode]:
    """Start the nodes and their load. ``port`` is that of the receiver."""
    nodes: list[MeasuredNode] = []
    for _ in range(NODES):
        peers = [node.gossip_address for node in nodes]
        nodes.append(machine.node("amfast", peers, config=config_text(port)))
    wait_for_members(nodes, NODES)
    targets = [f"--target=127.0.0.1:{node.http_port}" for node in nodes]
    load = [
        sys.executable,
        "-m",
        "amfast.programs.load",
        *LOAD,
        *targets,
        f"--duration={minutes + 1}m",
        "--quiet",
    ]
    machine.start(load, environment={"PYTHONPATH": str(Path(__file__).parents[1])})
    return nodes


async def measure(minutes: int) -> None:
    """Print a table."""
    sink = await asyncio.get_running_loop().create_server(Sink, "127.0.0.1", 0)
    with Machine() as machine:
        nodes = start(machine, sink.sockets[0].getsockname()[1], minutes)
        print(f"Process {os.getpid()}, nodes {[node.pid for node in nodes]}", file=sys.stderr)
        print("| minute | MiB | MiB | MiB | alerts received | notifications | short flushes | CPU time, s |")
        print("| ---: " * 8 + "|", flush=True)
        began_s = time.monotonic()
        for step in range(1, minutes * SILENCES_A_MINUTE + 1):
            await asyncio.sleep(began_s + step * 60 / SILENCES_A_MINUTE - time.monotonic())
            try:
                await asyncio.to_thread(take_step, step, nodes)
            except TimeoutError:  # Hours of measurement should outlast a moment in which the machine is busy.
                print(f"A node did not answer in minute {step // SILENCES_A_MINUTE}", file=sys.stderr)


def main() -> None:
    """Read the flags and measure."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=120, help="how long to run (default 120)")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that nodes are stopped then, too
    asyncio.run(measure(parser.parse_args().minutes))
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
