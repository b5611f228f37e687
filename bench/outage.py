"""Runs ``amfast-load outage`` for both kinds of node, and keeps its charts. Flags are passed on to it."""

import shlex
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from about import conditions
from cells import ratio, rows
from processes import GO_ALERTMANAGER, NAMES, PYTHON, kinds

ROOT = Path(__file__).parents[1]
CHARTS = {"cpu.svg": "The CPU time of a node", "delay-firing.svg": "The delay of notifications"}
COMMANDS = {
    "amfast": ["env", f"PYTHONPATH={'' if PYTHON else ROOT}", PYTHON or sys.executable, "-P", "-m", "amfast"],
    "go": [str(GO_ALERTMANAGER)],
}


def play(programs: Iterable[str], *flags: str, on_begin: Callable[[], None] = lambda: None) -> str:
    """The report without its title, and with one table. That a program does not pass is a result too."""
    command = [sys.executable, "-m", "amfast.programs.load", "outage", *flags, *sys.argv[1:]]
    for kind in programs:
        command += [f"--program={shlex.join(COMMANDS[kind])}", f"--name={NAMES[kind]}"]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, cwd=ROOT
    ) as tool:
        for line in tool.stderr:
            sys.stderr.write(line)
            if "the alerts begin" in line:
                on_begin()
        printed, _ = tool.communicate()
    if tool.returncode not in (0, 1) or not printed.startswith("# "):
        print(printed, end="")
        sys.exit(tool.returncode)
    if "--search" in flags:
        return printed.split("\n\n", 2)[2]
    # Its explanations are in the manual, and its examples of faults say nothing to a reader of the figures.
    scenario = printed.partition("## What was measured\n\n")[2].partition("\n\n")[0]
    table = [f"| {name} | {' | '.join(cells)} |" for name, cells in rows(printed).items()]
    verdicts = [line for line in printed.splitlines() if line.startswith("- ")]
    return "\n".join([scenario, "", *table, "", *verdicts, ""])


def print_as_one(reports: list[str]) -> None:
    """Print the reports of single programs with one table."""
    scenarios, tables, verdicts = zip(*(report.split("\n\n", 2) for report in reports), strict=True)
    print(scenarios[0], end="\n\n")
    for name in rows(tables[0]):
        cells = [rows(table)[name][0] for table in tables]
        if len(cells) > 1:
            if name.startswith(("CPU", "memory", "time to")):
                cells.append(ratio(*cells))
            elif name.endswith("a second"):
                cells.append(ratio(*reversed(cells)))
            else:
                cells.append({"measure": "ratio", "---": "---:"}.get(name, ""))
        print(f"| {name} | {' | '.join(cells)} |")
    print(f"\n{''.join(verdicts)}\n{conditions()}")


def side_by_side(*flags: str, apart_s: float) -> None:
    """Play an outage in which the nodes mostly wait.

    The second kind is started ``apart_s`` after the alerts of the first begin, so that its bursts come at other times.
    Alertmanager then takes about 20 s to be prepared.
    """
    with ThreadPoolExecutor() as threads:
        plays = []
        for kind in kinds():
            time.sleep(apart_s if plays else 0)
            begun = threading.Event()
            plays.append(threads.submit(play, [kind], *flags, on_begin=begun.set))
            plays[-1].add_done_callback(lambda _, begun=begun: begun.set())
            begun.wait()
        print_as_one([report.result() for report in plays])


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        print(play(kinds(), f"--report={folder}"))
        print(conditions())
        for name, title in CHARTS.items():
            (ROOT / "docs" / "img" / f"outage-{name}").write_text(Path(folder, name).read_text())
            print(f"\n![{title}](../img/outage-{name})")


if __name__ == "__main__":
    main()
