"""Measures what many silences, inhibition rules or routes add to a new alert and its flush, if none of them matches.

Each has a regular expression of its own. The nodes keep no history, whose writes would fall into some rounds only.
"""

import argparse
import asyncio
import json
import os
import statistics
from datetime import UTC, datetime, timedelta

import uvloop
from alert_feed import Client, Feed, close, cost_us
from pinned import SENDER_CORE, start
from processes import Machine, say
from sink import receiver

from amfast.programs.load.shape import ALERTNAMES, CLUSTERS, TEAMS

CONFIG = """\
receivers: [{name: hook, webhook_configs: [{url: "URL", max_alerts: 1}]}]
route:
  receiver: hook
  group_by: [alertname, cluster]
  group_wait: 1s
"""
"""A notification has one alert and a round a dozen groups, which is so little that what is added can be seen."""
_CONNECTIONS = 8


def expression(number: int) -> tuple[str, str]:
    """Return a label and an expression, of five kinds in turn."""
    return (
        ("instance", f"xnode{number:05}.*"),
        ("instance", f".*-x{number:05}[.]example[.]org"),
        ("pod", f"(api|web)-x{number:05}-.+"),
        ("pod", f".*worker-x{number:05}.*"),
        ("instance", f"(?i)HOST-?x{number:05}:[0-9]+"),
    )[number % 5]


async def measure(count: int, alerts: int, rounds: int) -> None:
    """Print a table."""
    matchers = [[f"{name}=~{json.dumps(pattern)}"] for name, pattern in map(expression, range(count))]
    rules = [{"source_matchers": matcher_list, "target_matchers": matcher_list} for matcher_list in matchers]
    additions = {
        "none": "",
        f"{count:,} silences": "",
        f"{count:,} inhibition rules": f"inhibit_rules: {json.dumps(rules)}\n",
        f"{count:,} routes": f"  routes: {json.dumps([{'matchers': matcher_list} for matcher_list in matchers])}\n",
    }
    async with receiver() as url:
        with Machine() as machine:
            configs = [CONFIG.replace("URL", url) + addition for addition in additions.values()]
            clients = [Client.to(start(machine, "amfast", config, "--history.size=0")) for config in configs]
            await asyncio.gather(
                *(
                    _silence(Client.to(clients[1].node), range(i, count, _CONNECTIONS))
                    for i in range(_CONNECTIONS)
                )
            )
            costs = []
            for number in range(rounds):
                say(f"round {number + 1} of {rounds}")
                feed = Feed(_of_one_name(number, alerts), 64)
                costs.append([await _new(client, feed) for client in clients])
            close(clients)
    print("| with regular expressions | a new alert and its flush | range |\n| --- | ---: | ---: |")
    for name, costs_us in zip(additions, zip(*costs, strict=True), strict=True):
        print(
            f"| {name} | {statistics.median(costs_us):.1f} µs | {min(costs_us):.1f} to {max(costs_us):.1f} |"
        )


def _of_one_name(name: int, count: int) -> list[int]:
    """The numbers of so many alerts with the same alertname, which no other name has."""
    block = CLUSTERS * TEAMS
    return [
        index // block * block * ALERTNAMES + name % ALERTNAMES * block + index % block
        for index in range(count)
    ]


async def _new(client: Client, feed: Feed) -> float:
    """The cost of new alerts until their groups were notified, group_wait of 1 s included."""

    async def work() -> int:
        sent = await client.send(feed)
        await asyncio.sleep(1.5)
        return sent

    return await cost_us(client.node, work)


async def _silence(client: Client, numbers: range) -> None:
    now = datetime.now(UTC)
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
    for name, pattern in map(expression, numbers):
        silence = {
            "matchers": [{"name": name, "value": pattern, "isRegex": True}],
            "createdBy": "b",
            "comment": "x",
        }
        await client.post("/api/v2/silences", json.dumps(silence | times).encode())
    close([client])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=10_000)
    parser.add_argument("--alerts", type=int, default=10_000, help="in each round")
    parser.add_argument("--rounds", type=int, default=3)
    flags = parser.parse_args()
    os.sched_setaffinity(0, {SENDER_CORE})
    uvloop.run(measure(flags.count, flags.alerts, flags.rounds))


if __name__ == "__main__":
    main()
