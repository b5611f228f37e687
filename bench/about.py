"""Says where, when and beside what the figures are measured."""

import subprocess
import sys
import time

from processes import GO_ALERTMANAGER, PYTHON

from amfast.programs.load.report import machine


def first_line(*command: str) -> str:
    process = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    return (process.stdout + process.stderr).partition("\n")[0]


def go_version() -> str:
    return first_line(GO_ALERTMANAGER, "--version").split()[2] if GO_ALERTMANAGER else "none was found"


def python() -> str:
    """The version and the build of the Python that runs the nodes."""
    return first_line(PYTHON or sys.executable, "-VV")


def conditions() -> str:
    return (
        f"Measured on {time.strftime('%Y-%m-%d')}, {machine()['cpu']}, "
        f"with Python {python().split()[1]}, beside Alertmanager {go_version()}."
    )


def main() -> None:
    host = machine()
    print(f"- Machine: {host['cpu']}, {host['cores']} cores")
    print(f"- Interpreter: {python()}")
    commit = first_line("git", "log", "-1", "--format=%h", "--", "amfast")
    changes = " with changes" if first_line("git", "status", "--short", "amfast") else ""
    print(f"- amfast: the package as of commit {commit}{changes}, on {time.strftime('%Y-%m-%d')}")
    print(f"- Alertmanager: {go_version()}")


if __name__ == "__main__":
    main()
