"""Posts a million alerts to one of the three nodes of ``make cluster``, each of which has a limit of memory.

A real Prometheus sends other alerts to all three. The status is 1 unless all nodes have survived, and each of those
alerts was paged once and on time.
"""

import argparse
import asyncio
import json
import random
import shutil
import sys
import time
from collections.abc import Sequence
from contextlib import ExitStack

import uvloop
from blocks import ROOT
from container import LIMIT_MIB, Container
from pager import GRACE_S, Pager
from processes import (
    READY_TIMEOUT_S,
    Machine,
    Program,
    free_port,
    programs,
    say,
    status,
    wait_for,
    wait_for_members,
)
from runaway_rule import Flood
from sink import receiver

CONFIG_FILE = ROOT / "examples" / "cluster" / "alertmanager.yml"
CONFIG_URL = "http://127.0.0.1:5001/"
GROUP_WAIT_S = 5
"""This and the URL stand in that file."""
EVALUATION_S = 1
PROMETHEUS_START_S = 10
"""The first rule fires after this time, because Prometheus needs five seconds to discover the nodes."""
AFTERMATH_S = 15
"""Rules go on firing for this long after the flood is due to be over."""
LAST_TURN_S = 30
"""The third node waits this long for the others, so a copy of a page may come that much later."""
BYSTANDERS = 40


def start_prometheus(
    machine: Machine, containers: Sequence[Container], pager: Pager, fire_s: list[float]
) -> None:
    """Start it with a rule for each of these times of the wall clock, which fires from then on."""
    rules = [
        {
            "alert": pager.expect(at_s + EVALUATION_S + GROUP_WAIT_S),
            "expr": f"vector(time()) >= {at_s}",
            "labels": {"severity": "warning" if index % 2 else "critical"},
        }
        for index, at_s in enumerate(fire_s)
    ]
    targets = [f"127.0.0.1:{container.node.http_port}" for container in containers]
    config = {
        "global": {"evaluation_interval": f"{EVALUATION_S}s"},
        "rule_files": ["rules.yml"],
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": targets}]}]},
    }
    (machine.folder / "rules.yml").write_text(
        json.dumps({"groups": [{"name": "bystanders", "rules": rules}]})
    )
    (machine.folder / "prometheus.yml").write_text(json.dumps(config))
    machine.start(
        ["prometheus", "--config.file=prometheus.yml", f"--web.listen-address=127.0.0.1:{free_port()}"]
    )


def start_cluster(
    stack: ExitStack, machine: Machine, program: Program, url: str, limit_mib: int
) -> list[Container]:
    """Three nodes, in the order in which they notify."""
    config = CONFIG_FILE.read_text().replace(CONFIG_URL, url)
    containers: list[Container] = []
    for _ in range(3):
        peers = [container.node.gossip_address for container in containers]
        containers.append(
            stack.enter_context(Container(machine, program, config, limit_mib=limit_mib, peers=peers))
        )
    nodes = [container.node for container in containers]
    wait_for_members(nodes, len(nodes))
    wait_for(lambda: all(status(node)["status"] == "ready" for node in nodes), READY_TIMEOUT_S)
    return sorted(containers, key=lambda container: status(container.node)["name"])


async def play(program: Program, flags: argparse.Namespace) -> bool:
    """Print the report, and say whether the cluster has passed."""
    pager = Pager()
    draw = random.Random(flags.seed)
    async with receiver(pager.take) as url:
        with Machine() as machine, ExitStack() as stack:
            containers = start_cluster(stack, machine, program, url, flags.limit)
            begin_s = time.time() + PROMETHEUS_START_S
            fire_s = sorted(begin_s + draw.uniform(0, flags.seconds + AFTERMATH_S) for _ in range(BYSTANDERS))
            start_prometheus(machine, containers, pager, fire_s)
            await asyncio.sleep(PROMETHEUS_START_S)
            say("the flood begins")
            flooding = asyncio.create_task(
                Flood(flags.alerts).send(containers[flags.node - 1].node, flags.seconds)
            )
            await asyncio.sleep(
                fire_s[-1] + EVALUATION_S + GROUP_WAIT_S + LAST_TURN_S + GRACE_S - time.time()
            )
            is_flood_cut = flooding.cancel()
            held = [await asyncio.to_thread(container.alerts_held) for container in containers]
    print("| node | kills | peak | alerts held |\n| --- | ---: | ---: | ---: |")
    for position, (container, alerts) in enumerate(zip(containers, held, strict=True), 1):
        name = f"{position}, flooded" if position == flags.node else position
        print(f"| {name} | {container.kills} | {container.peak_mib:.0f} MiB | {alerts} |")
    posted = (
        "were not all posted in time"
        if is_flood_cut
        else f"were posted, and {flooding.result()} requests failed"
    )
    print(f"\n{flags.alerts:,} alerts {posted}. The receiver got {pager.flood_messages} messages about them.")
    print(
        f"Of {pager.expected} other alerts, {pager.missed} were missed, {pager.late} were late, and {pager.repeated} "
        f"were paged more than once. The longest delay was {pager.longest_delay_s:.1f} s."
    )
    kills = sum(container.kills for container in containers)
    return not (kills or is_flood_cut or pager.missed or pager.late or pager.repeated)


def main() -> int:
    known = programs()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", choices=known, default="amfast")
    parser.add_argument("--limit", type=int, default=LIMIT_MIB, metavar="MIB")
    parser.add_argument("--alerts", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=int, default=50, help="how long the flood takes")
    parser.add_argument(
        "--node", type=int, choices=(1, 2, 3), default=1, help="gets the flood; 1 notifies first"
    )
    parser.add_argument("--seed", type=int, default=1, help="draws the times of the other alerts")
    flags = parser.parse_args()
    if not shutil.which("prometheus"):
        parser.error("prometheus is not on the PATH; Debian has it in the package of that name")
    return 0 if uvloop.run(play(known[flags.program], flags)) else 1


if __name__ == "__main__":
    sys.exit(main())
