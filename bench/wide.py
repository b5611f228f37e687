"""The CPU time of every route, command, template function and kind of receiver, small and large, beside Go's."""

import argparse
import os
import re
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

import wide_commands
import wide_functions
import wide_routes
from about import conditions
from cells import ratio
from pinned import SENDER_CORE
from processes import NAMES, Machine, kinds, say
from wide_shapes import SHAPES, Shape
from wide_site import PUT_OFF_S, Site, running_service

type Costs = Mapping[str, float]
"""Microseconds by kind of node."""

SUBJECTS = ("routes", "commands", "functions", "receivers")
SIZES = (30, 3000)


def cell(cost_us: float | None, unit: str) -> str:
    if cost_us is None:
        return ""
    cost = cost_us / 1000 if unit == "ms" else cost_us
    return f"{cost:,.{0 if cost >= 100 else 1 if cost >= 10 else 2}f} {unit}"


def print_table(
    subject: str, sizes: Sequence[str], rows: Mapping[str, Sequence[Costs]], unit: str, go: str = NAMES["go"]
) -> None:
    """Each row has the costs at each size."""
    print(f"| {subject} |", *(f"{size}: amfast | {go} | times cheaper |" for size in sizes))
    print("| --- |" + " ---: |" * 3 * len(sizes))
    for title, by_size in rows.items():
        pairs = [(cell(costs["amfast"], unit), cell(costs.get("go"), unit)) for costs in by_size]
        print(f"| {title} |", *(f"{ours} | {theirs} | {ratio(ours, theirs)} |" for ours, theirs in pairs))
    print(flush=True)


def on_sites(subject: str, shape: Shape, only: re.Pattern[str]) -> None:
    """Time the routes or the commands. Both change what a node holds, so each has nodes of its own."""
    is_routes = subject == "routes"
    cases = wide_routes.REQUESTS if is_routes else wide_commands.COMMANDS
    costs_us = wide_routes.costs_us if is_routes else wide_commands.costs_us
    rows: dict[str, list[Costs]] = {}
    for size in SIZES:
        say(f"{subject} with {size:,} alerts and silences")
        with running_service() as service, Machine() as machine:
            sites = [Site(machine, kind, shape, size, service.url) for kind in kinds()]
            time.sleep(1 + PUT_OFF_S)  # The groups are notified.
            for case in cases:
                if only.search(case.title):
                    rows.setdefault(case.title, []).append(costs_us(case, sites))
    sizes = [f"{size:,} alerts" for size in SIZES]
    if is_routes:
        print_table("request", sizes, rows, "µs")
    else:
        print_table("command", sizes, rows, "ms", "amtool")
        print(f"Python alone takes {cell(wide_commands.start_of_python_us(Path.cwd()), 'ms')} to start.\n")


def functions(shape: Shape, only: re.Pattern[str]) -> None:
    say("functions")
    calls = [call for call in wide_functions.CALLS if only.search(call.title)]
    with running_service() as service, Machine() as machine:
        nodes = [wide_functions.Renderer(machine, kind, calls, service) for kind in kinds()]
        rows = {
            call.title: [
                {node.node.kind: node.cost_us(call, shape, size) for node in nodes if call in node.calls}
                for size in wide_functions.SIZES
            ]
            for call in calls
        }
    print_table("function", [f"{size.chars:,} characters" for size in wide_functions.SIZES], rows, "µs")


def receivers() -> None:
    command = [sys.executable, Path(__file__).with_name("receivers.py")]
    printed = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    print(*(line for line in printed.splitlines() if line.startswith("|")), "", sep="\n", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("subjects", nargs="*", choices=SUBJECTS, help="all, unless you name some")
    parser.add_argument("--shape", choices=SHAPES, default="flat", help="of all but the receivers")
    parser.add_argument("--only", type=re.compile, default="", help="the rows that this expression finds")
    flags = parser.parse_args()
    subjects, shape = flags.subjects or SUBJECTS, SHAPES[flags.shape]
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {SENDER_CORE})
    for subject in ("routes", "commands"):
        if subject in subjects:
            on_sites(subject, shape, flags.only)
    if "functions" in subjects:
        functions(shape, flags.only)
    os.sched_setaffinity(0, cores)
    if "receivers" in subjects:
        receivers()
    print(conditions())


if __name__ == "__main__":
    main()
