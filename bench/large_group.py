"""What one flush of very many alerts costs beyond holding them: memory at its peak, and CPU time."""

import argparse
import asyncio
import json
import signal
import time
from dataclasses import dataclass, field
from typing import NamedTuple

import uvloop
from about import conditions
from alert_feed import TIMEOUT_S, RefusedError, quiet
from cells import ratio
from processes import (
    READY_TIMEOUT_S,
    Machine,
    Program,
    cpu_ns,
    free_port,
    get,
    programs,
    say,
    status_mib,
    wait_for,
)
from runaway_rule import Flood
from sink import receiver

FIRST_WAIT_S = 5
"""The ``group_wait`` that is tried first. It is doubled for a program that has not come to rest by then."""
MARGIN_S = 0.5
"""Memory and CPU time are read this long before the flush is due, so that none of the flush is left out."""
LIST = "{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.description }}\n{{ end }}"


@dataclass(frozen=True, slots=True)
class Case:
    title: str
    configs_key: str = "webhook_configs"
    url_key: str = "url"
    settings: dict[str, str] = field(default_factory=dict)
    group_by: str = "alertname"
    is_receiver_down: bool = False

    def config(self, url: str, wait_s: int) -> str:
        if self.is_receiver_down:
            url = f"http://127.0.0.1:{free_port()}/"
        route = {"receiver": "team", "group_by": [self.group_by], "group_wait": f"{wait_s}s"}
        team = {"name": "team", self.configs_key: [{self.url_key: url, **self.settings}]}
        return json.dumps({"route": route, "receivers": [team]})


CASES = {
    "pagerduty": Case("PagerDuty, default texts", "pagerduty_configs", settings={"routing_key": "bench"}),
    "slack": Case("Slack, a text that lists the alerts", "slack_configs", "api_url", {"text": LIST}),
    "webhook": Case("a webhook"),
    "down": Case("a webhook that is down", is_receiver_down=True),
    "many_groups": Case("a group for each, and their webhook is down", group_by="url", is_receiver_down=True),
}


class Cost(NamedTuple):
    held_mib: float
    peak_mib: float
    cpu_ms: float

    @property
    def cpu_cell(self) -> str:
        return f"{self.cpu_ms:,.0f} ms"


async def measure(program: Program, case: Case, alerts: int, wait_s: int, down_s: float) -> Cost | None:
    """The cost of the flush, or None if the node was still busy with taking the alerts when that was due."""
    has_come = asyncio.Event()
    async with receiver(lambda _: has_come.set()) as url:
        with Machine() as machine:
            node = machine.node(program.kind, config=case.config(url, wait_s), alone=True)
            try:
                wait_for(lambda: bool(get(node, "/-/ready")), READY_TIMEOUT_S)
                read_at_s = time.monotonic() + wait_s - MARGIN_S
                try:
                    async with asyncio.timeout(wait_s - MARGIN_S):
                        if await Flood(alerts).send(node):
                            raise RefusedError(f"{program.title} has not taken all alerts")
                        await quiet(node)
                except TimeoutError:
                    return None
                await asyncio.sleep(read_at_s - time.monotonic())
                held_mib, before_ns = status_mib(node.pid, "VmRSS"), cpu_ns(node.pid)
                if case.is_receiver_down:
                    await asyncio.sleep(MARGIN_S + down_s)
                else:
                    await asyncio.wait_for(has_come.wait(), TIMEOUT_S)
                    await quiet(node)
                return Cost(held_mib, status_mib(node.pid, "VmHWM"), (cpu_ns(node.pid) - before_ns) / 1e6)
            finally:
                # A node that stops in good order would first wait for its flushes.
                machine.end(node.pid, signal.SIGKILL)


def print_rows(case: Case, costs: dict[Program, Cost]) -> None:
    go_cell = next((cost.cpu_cell for program, cost in costs.items() if program.kind == "go"), "")
    for program, cost in costs.items():
        times = "" if program.kind == "go" else ratio(cost.cpu_cell, go_cell)
        memory = f"{cost.held_mib:,.0f} MiB | {cost.peak_mib - cost.held_mib:,.0f} MiB"
        print(f"| {case.title} | {program.title} | {memory} | {cost.cpu_cell} | {times} |", flush=True)


def main() -> None:
    known = programs()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    parser.add_argument("--programs", nargs="+", choices=known, default=list(known))
    parser.add_argument("--alerts", type=int, default=50_000)
    parser.add_argument("--down", type=float, default=20, metavar="SECONDS", help="how long retries count")
    flags = parser.parse_args()
    chosen = [known[name] for name in flags.programs]
    waits_s = dict.fromkeys(chosen, FIRST_WAIT_S)
    print(
        f"| one flush of {flags.alerts:,} alerts | | memory before | more at the peak | CPU time | times cheaper |"
    )
    print("| --- | --- | ---: | ---: | ---: | ---: |")
    for case in (CASES[name] for name in flags.cases):
        costs: dict[Program, Cost] = {}
        for program in chosen:
            say(f"{case.title}: {program.title}")
            while not (
                cost := uvloop.run(measure(program, case, flags.alerts, waits_s[program], flags.down))
            ):
                waits_s[program] *= 2
                say(f"again with a group_wait of {waits_s[program]} s")
            costs[program] = cost
        print_rows(case, costs)
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
