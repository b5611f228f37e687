"""What a flush costs that has nothing to send, by both servers side by side.

Each has 200 groups of 80 alerts, flushed once a second. A rule inhibits a quarter of the alerts, and a silence mutes
another quarter. The receiver has been notified of the rest.
"""

from __future__ import annotations

import argparse
import asyncio
from datetime import UTC, datetime, timedelta

import processes
from alert_comparison import answers_empty
from busy_node import Sink
from memory import post
from processes import Machine, Node, cpu_ns, kinds, wait_for

GROUPS, ALERTS = 200, 80
SETTLE_S, MEASURED_S = 5, 10
CONFIG = """\
route: {{receiver: sink, group_by: [group], group_wait: 1s, group_interval: 1s}}
inhibit_rules:
- {{source_matchers: [kind="0"], target_matchers: [kind="1"], equal: [group]}}
receivers:
- {{name: sink, webhook_configs: [url: "http://127.0.0.1:{port}/"]}}
"""


def fill(node: Node) -> None:
    """Create the silence and post the alerts."""
    now = datetime.now(UTC)
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
    matchers = [{"name": "kind", "value": "2", "isRegex": False}]
    post(node, "/api/v2/silences", {"matchers": matchers, "createdBy": "bench", "comment": "idle", **times})
    for group in range(GROUPS):
        labels = [{"group": str(group), "instance": str(one), "kind": str(one % 4)} for one in range(ALERTS)]
        post(node, "/api/v2/alerts", [{"labels": one, **times} for one in labels])


async def measure() -> None:
    """Print the processor time of a flush for each server."""
    sink = await asyncio.get_running_loop().create_server(Sink, "127.0.0.1", 0)
    with Machine() as machine:
        config = CONFIG.format(port=sink.sockets[0].getsockname()[1])
        nodes = [machine.node(kind, config=config, alone=True) for kind in kinds()]
        for node in nodes:
            wait_for(lambda node=node: answers_empty(machine, node), 60.0)
            await asyncio.to_thread(fill, node)
        await asyncio.sleep(SETTLE_S)
        before_ns = [cpu_ns(node.pid) for node in nodes]
        await asyncio.sleep(MEASURED_S)
        for node, began_ns in zip(nodes, before_ns, strict=True):
            print(
                f"{node.kind:7} {(cpu_ns(node.pid) - began_ns) / 1e3 / GROUPS / MEASURED_S:6.0f} µs a flush"
            )


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--go", default=processes.GO_ALERTMANAGER, help="the Alertmanager to compare with")
    processes.GO_ALERTMANAGER = parser.parse_args().go
    asyncio.run(measure())
