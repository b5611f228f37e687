"""Finds how many alerts of one group a node holds under a limit of memory, before it refuses more or is killed."""

import argparse
import asyncio

import uvloop
from about import conditions
from cells import value
from container import LIMIT_MIB, Container
from floods import SHAPES, config_for
from pager import Pager
from processes import Machine, Program, kinds, programs
from runaway_rule import Flood, post
from sink import receiver

STEP = 5_000
FLUSHED_S = 2.5
"""After each step the group is flushed within this time, so what a node holds it has also notified."""


async def capacity(program: Program, limit_mib: int) -> tuple[int, str]:
    """The most alerts that the node has held and notified, and what it did with more."""
    held = 0
    async with receiver(Pager().take) as url:
        config = config_for(SHAPES["one_group"], url, flood_wait="1s", flood_interval="2s")
        with Machine() as machine, Container(machine, program, config, limit_mib=limit_mib) as container:
            await asyncio.to_thread(container.wait_for_start)
            for body in Flood(1_000_000, batch=STEP).bodies():
                await post(container.node, body)
                await asyncio.sleep(FLUSHED_S)
                count = int(value(await asyncio.to_thread(container.alerts_held)))
                if container.kills:
                    return held, "is killed"
                if count == held:
                    return held, "refuses them"
                held = max(held, count)  # A node that is about to be killed may not answer.
    return held, "was not found out"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--limit", type=int, default=LIMIT_MIB, metavar="MIB")
    limit_mib = parser.parse_args().limit
    print(f"| | alerts held | with more than fit into {limit_mib} MiB, it |\n| --- | ---: | --- |")
    for program in (programs()[kind] for kind in kinds()):
        held, beyond = uvloop.run(capacity(program, limit_mib))
        print(f"| {program.title} | {held:,} | {beyond} |")
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
