"""What a node costs in a busy installation that never rests, beside Alertmanager.

It has the configuration, the alerts and the silences of ``memory.py``, without pollers and reloads. One node of each
program gets them, side by side.
"""

import argparse
import asyncio
import sys
import time
from collections import Counter
from collections.abc import Mapping
from pathlib import Path

from about import conditions
from cells import ratio
from memory import LOAD, SILENCES_A_MINUTE, config_text, silence, total
from processes import Machine, MeasuredNode, cpu_ns, get, kinds, memory_kib, wait_for
from sink import Sink

_CPU = "CPU time a minute"
_COUNTERS = {
    "alerts received a minute": "alertmanager_alerts_received_total{",
    "notifications a minute": "alertmanager_notifications_total{",
    "failed notifications a minute": "alertmanager_notifications_failed_total{",
}


def start(machine: Machine, kind: str, port: int, minutes: int) -> MeasuredNode:
    """Start a node and its load. ``port`` is that of the receiver."""
    node = machine.node(kind, config=config_text(port), alone=True)
    wait_for(lambda: bool(get(node, "/-/ready")), 60)
    flags = [
        *LOAD,
        "--pollers=0",
        f"--target=127.0.0.1:{node.http_port}",
        f"--duration={minutes + 1}m",
        "--quiet",
    ]
    command = [sys.executable, "-m", "amfast.programs.load", *flags]
    machine.start(command, environment={"PYTHONPATH": str(Path(__file__).parents[1])})
    return node


def totals(node: MeasuredNode) -> Counter[str]:
    return Counter(
        {_CPU: cpu_ns(node.pid)} | {name: total(node, series) for name, series in _COUNTERS.items()}
    )


def cells(node: MeasuredNode, before: Counter[str], minutes: float) -> dict[str, str]:
    spent = totals(node) - before
    return {
        **{name: f"{spent[name] / minutes:,.0f}" for name in _COUNTERS},
        _CPU: f"{spent[_CPU] / minutes / 1e9:.2f} s",
        "memory at the end": f"{memory_kib(node.pid)[0] / 1024:.0f} MiB",
    }


def print_table(by_kind: Mapping[str, Mapping[str, str]]) -> None:
    print("| measure | amfast | Alertmanager | ratio |\n| --- | ---: | ---: | ---: |")
    for name, ours in by_kind["amfast"].items():
        theirs = by_kind.get("go", {}).get(name, "")
        print(f"| {name} | {ours} | {theirs} | {'' if name in _COUNTERS else ratio(ours, theirs)} |")


async def measure(minutes: int) -> None:
    """Only the second half counts, when the groups hold resolved alerts too."""
    sink = await asyncio.get_running_loop().create_server(Sink, "127.0.0.1", 0)
    steps = minutes * SILENCES_A_MINUTE
    with Machine() as machine:
        nodes = [start(machine, kind, sink.sockets[0].getsockname()[1], minutes) for kind in kinds()]
        before: dict[MeasuredNode, Counter[str]] = {}
        began_s = time.monotonic()
        for step in range(1, steps + 1):
            await asyncio.sleep(began_s + step * 60 / SILENCES_A_MINUTE - time.monotonic())
            for node in nodes:
                await asyncio.to_thread(silence, node, step)
                if step == steps // 2:
                    before[node] = await asyncio.to_thread(totals, node)
        print_table({node.kind: cells(node, before[node], minutes / 2) for node in nodes})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=12, help="how long to run (default 12)")
    asyncio.run(measure(parser.parse_args().minutes))
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
