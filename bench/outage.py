"""Runs ``amfast-load outage`` for both kinds of node, and keeps its charts. Flags are passed on to it."""

from __future__ import annotations

import shlex
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from about import go_version
from processes import GO_ALERTMANAGER, NAMES, PYTHON, kinds

from amfast.load.report import machine

ROOT = Path(__file__).parents[1]
CHARTS = {"cpu.svg": "The CPU time of a node", "delay-firing.svg": "The delay of notifications"}


def measure(*flags: str) -> dict[str, str]:
    """Print the report without its title, and return its files. That a program does not pass is a result too."""
    commands = {
        "amfast": [
            "env",
            f"PYTHONPATH={'' if PYTHON else ROOT}",
            PYTHON or sys.executable,
            "-P",
            "-m",
            "amfast",
        ],
        "go": [str(GO_ALERTMANAGER)],
    }
    command = [sys.executable, "-m", "amfast.load", "outage", *flags, *sys.argv[1:]]
    for kind in kinds():
        command += [f"--program={shlex.join(commands[kind])}", f"--name={NAMES[kind]}"]
    with tempfile.TemporaryDirectory() as folder:
        with subprocess.Popen(
            [*command, f"--report={folder}"], stdout=subprocess.PIPE, text=True, cwd=ROOT
        ) as tool:
            printed, _ = tool.communicate()
        files = {path.name: path.read_text() for path in Path(folder).iterdir()}
    if tool.returncode not in (0, 1) or not printed.startswith("# "):
        print(printed, end="")
        sys.exit(tool.returncode)
    print(printed.partition("\n\n")[2])
    print(f"Measured on {time.strftime('%Y-%m-%d')}, {machine()['cpu']}. Alertmanager: {go_version()}.")
    return files


def main() -> None:
    files = measure()
    for name, title in CHARTS.items():
        (ROOT / "docs" / "img" / f"outage-{name}").write_text(files[name])
        print(f"\n![{title}](img/outage-{name})")


if __name__ == "__main__":
    main()
