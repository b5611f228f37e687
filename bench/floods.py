"""Floods of several shapes against one node with a limit of memory, while other alerts have to be paged.

Meanwhile a person looks at the web UI, and at the end a second outage begins.
"""

import argparse
import asyncio
import contextlib
import http.client
import json
import signal
import time
from copy import replace
from dataclasses import dataclass

import uvloop
from about import conditions
from container import LIMIT_MIB, Container
from pager import GRACE_S, Pager
from processes import READY_TIMEOUT_S, Machine, MeasuredNode, Program, free_port, get, programs, say, wait_for
from runaway_rule import Flood, firing_now, post
from sink import receiver

PAGE_WAIT_S = 1
FLOOD_SHARE = 0.75
"""The flood takes this part of the time. The rest shows whether the node recovers."""
OUTAGE_ALERTS = 2_500
LOOK_S = 3
"""The person loads the first view of the web UI at this interval."""


@dataclass(frozen=True, slots=True)
class Shape:
    title: str
    flood: Flood
    group_by: str = "alertname"
    is_receiver_down: bool = False
    has_pagers: bool = False
    """The flood goes to PagerDuty and Opsgenie too, whose messages are made from templates."""
    is_before_start: bool = False
    """The flood goes to an earlier process without a limit, and the measured one starts on its data folder."""


SHAPES = {
    "one_group": Shape("one name in one group", Flood(400_000)),
    "many_groups": Shape(
        "a group for each, receiver down", Flood(400_000), group_by="url", is_receiver_down=True
    ),
    "small_groups": Shape(
        "2,000 groups, receiver down", Flood(400_000), group_by="instance", is_receiver_down=True
    ),
    "large_groups": Shape(
        "200 groups, three services down",
        Flood(400_000, instances=200),
        group_by="instance",
        is_receiver_down=True,
        has_pagers=True,
    ),
    "many_names": Shape("a name for each", Flood(400_000, alerts_per_name=1)),
    "many_rules": Shape("a hundred names", Flood(400_000, alerts_per_name=4_000)),
    "huge": Shape("256 KiB of annotations each", Flood(2_000, dump_bytes=256 * 1024, batch=16)),
    "critical": Shape("all critical", Flood(400_000, severity="critical")),
    "restart": Shape(
        "before a restart, receiver down", Flood(120_000), is_receiver_down=True, is_before_start=True
    ),
}


def config_for(shape: Shape, url: str, flood_wait: str = "5s", flood_interval: str = "10s") -> str:
    flood_url = f"http://127.0.0.1:{free_port()}/" if shape.is_receiver_down else url
    route = {
        "receiver": "flood",
        "group_by": [shape.group_by],
        "group_wait": flood_wait,
        "group_interval": flood_interval,
    }
    bystanders = {"receiver": "pager", "group_by": ["alertname"], "group_wait": f"{PAGE_WAIT_S}s"}
    pagers = {
        "pagerduty_configs": [{"url": flood_url, "routing_key": "key"}],
        "opsgenie_configs": [{"api_url": flood_url, "api_key": "key"}],
    }
    outage = bystanders | {"receiver": "pagerduty", "matchers": ['job="pods"']}
    return json.dumps(
        {
            "route": route | {"routes": [bystanders | {"matchers": ['job="database"']}, outage]},
            "receivers": [
                {"name": "flood", "webhook_configs": [{"url": flood_url}]}
                | (pagers if shape.has_pagers else {}),
                {"name": "pager", "webhook_configs": [{"url": url}]},
                {"name": "pagerduty", "pagerduty_configs": [{"url": url, "routing_key": "key"}]},
            ],
        }
    )


async def data_after_flood(machine: Machine, program: Program, shape: Shape, url: str) -> dict[str, bytes]:
    """The files that a node leaves which has taken the whole flood, and is stopped before it notifies."""
    config = config_for(shape, url, flood_wait="1h")
    node = machine.node(program.kind, config=config, alone=True)
    wait_for(lambda: bool(get(node, "/-/ready")), READY_TIMEOUT_S)
    if await shape.flood.send(node):
        raise RuntimeError(f"{program.title} has not taken the flood, although it had no limit")
    machine.end(node.pid, signal.SIGTERM)
    return machine.data_of(node)


async def post_bystanders(node: MeasuredNode, pager: Pager, seconds: int) -> None:
    """Post one alert a second, critical and warning in turns, and wait until the last one would be late."""
    async with asyncio.TaskGroup() as posts:
        for second in range(seconds):
            name = pager.expect(time.time() + PAGE_WAIT_S)
            labels = {
                "alertname": name,
                "job": "database",
                "severity": "warning" if second % 2 else "critical",
            }
            posts.create_task(post(node, f'[{{{firing_now()},"labels":{json.dumps(labels)}}}]'.encode()))
            await asyncio.sleep(1)
    await asyncio.sleep(PAGE_WAIT_S + GRACE_S)


async def post_outage(container: Container, pager: Pager, after_s: float) -> None:
    """Post the critical alerts of one rule, which make one page."""
    await asyncio.sleep(after_s)
    outage = Flood(OUTAGE_ALERTS, "critical", name=pager.expect(time.time() + PAGE_WAIT_S), job="pods")
    await outage.send(container.node)


def outage_held(node: MeasuredNode) -> str:
    with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
        return f"{len(json.loads(get(node, '/api/v2/alerts?filter=job%3Dpods'))):,}"
    return "no answer"


def look(node: MeasuredNode, program: Program) -> None:
    """Make the requests of the first view of a program's web UI."""
    with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
        if program.kind != "amfast":
            get(node, "/api/v2/alerts/groups?silenced=false&inhibited=false")
            return
        summary = json.loads(get(node, "/api/v2/alerts/groups/summary?incidents=true&limit=50&fold=true"))
        ids = "".join(f"&group={row['id']}" for row in summary["groups"])
        get(node, f"/api/v2/history/counts?since=24h&steps=24{ids}")


async def keep_looking(container: Container, program: Program) -> None:
    while True:
        await asyncio.sleep(LOOK_S)
        await asyncio.to_thread(look, container.node, program)


async def measure(program: Program, shape: Shape, limit_mib: int, seconds: int) -> str:
    """The cells of a row."""
    pager = Pager()
    async with receiver(pager.take) as url:
        with Machine() as machine:
            data = await data_after_flood(machine, program, shape, url) if shape.is_before_start else None
            flood = Flood(0) if shape.is_before_start else shape.flood
            with Container(
                machine, program, config_for(shape, url), limit_mib=limit_mib, data=data
            ) as container:
                await asyncio.to_thread(container.wait_for_start)
                flooding = asyncio.create_task(flood.send(container.node, seconds * FLOOD_SHARE))
                looking = asyncio.create_task(keep_looking(container, program))
                await asyncio.gather(
                    post_bystanders(container.node, pager, seconds),
                    post_outage(container, pager, seconds * FLOOD_SHARE),
                )
                flooding.cancel()
                looking.cancel()
                of_outage = await asyncio.to_thread(outage_held, container.node)
                held = await asyncio.to_thread(container.alerts_held)
    return (
        f"{container.kills} | {pager.missed} of {pager.expected} | {pager.late} | {held} | {of_outage} | "
        f"{pager.flood_messages:,} | {container.peak_mib:.0f} MiB"
    )


def main() -> None:
    known = programs()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--shapes", nargs="+", choices=SHAPES, default=list(SHAPES))
    parser.add_argument("--programs", nargs="+", choices=known, default=list(known))
    parser.add_argument("--limit", type=int, default=LIMIT_MIB, metavar="MIB")
    parser.add_argument("--scale", type=float, default=1.0, help="multiplies the number of alerts")
    parser.add_argument("--seconds", type=int, default=28, help="how long other alerts are posted")
    flags = parser.parse_args()
    print(
        f"| under {flags.limit} MiB | | kills | pages missed | late | alerts held | of the outage | "
        "messages of the flood | peak |"
    )
    print("| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
    for shape in (SHAPES[name] for name in flags.shapes):
        flood = replace(shape.flood, alerts=round(shape.flood.alerts * flags.scale))
        for program in (known[name] for name in flags.programs):
            say(f"{shape.title}: {program.title}")
            cells = uvloop.run(measure(program, replace(shape, flood=flood), flags.limit, flags.seconds))
            print(f"| {flood.alerts:,} alerts, {shape.title} | {program.title} | {cells} |", flush=True)
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
