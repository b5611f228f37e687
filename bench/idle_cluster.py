"""What a node costs that has nothing to do, in a cluster of ten: half of them ours, half Go where there is one.

All run at the same time on the same machine and receive the same gossip, so that their costs compare.
"""

import argparse
import statistics
import time
from collections.abc import Sequence

from processes import NAMES, Machine, MeasuredNode, cpu_ns, kinds, memory_kib, wait_for_members

NODES = 10
SETTLE_S = 15.0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=20)
    flags = parser.parse_args()
    with Machine() as machine:
        nodes = start_cluster(machine)
        wait_for_members(nodes, NODES)
        time.sleep(SETTLE_S)
        before_ns = {node.pid: cpu_ns(node.pid) for node in nodes}
        started_s = time.monotonic()
        time.sleep(flags.seconds)
        seconds = time.monotonic() - started_s
        busy = {node.pid: (cpu_ns(node.pid) - before_ns[node.pid]) / seconds for node in nodes}
        memory = {node.pid: memory_kib(node.pid) for node in nodes}
        wait_for_members(nodes, NODES)
    print("| | CPU time a second | memory |\n| --- | ---: | ---: |")
    for kind in kinds():
        pids = [node.pid for node in nodes if node.kind == kind]
        median_us = statistics.median(busy[pid] for pid in pids) / 1000
        mib = statistics.median(memory[pid][0] for pid in pids) / 1024
        print(f"| {NAMES[kind]} | {median_us:,.0f} µs | {mib:.0f} MiB |")


def start_cluster(machine: Machine) -> Sequence[MeasuredNode]:
    """Ours and Go's alternate; every one joins the first."""
    available = list(kinds())
    nodes: list[MeasuredNode] = []
    for number in range(NODES):
        peers = [nodes[0].gossip_address] if nodes else []
        nodes.append(machine.node(available[number % len(available)], peers))
        time.sleep(0.3)
    return nodes


if __name__ == "__main__":
    main()
