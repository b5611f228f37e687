"""Writes the summaries of the README and the guide. It measures nothing, and reads docs/reference/measurements.md."""

import re
import sys
from pathlib import Path

from blocks import ROOT, blocks, fill
from cells import ratio, rows, value

_CPU, _MEMORY = "CPU of a node in all", "memory of a node"


def row(block: str, name: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a column."""
    return [*rows(blocks()[block]).get(name, []), "", ""][:2]


def column(block: str, head: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a row."""
    table = rows(blocks()[block])
    return [
        table[name][table[""].index(head)] if name in table else "" for name in ("amfast", "Alertmanager")
    ]


def figures(*, with_details: bool) -> dict[str, tuple[str, list[str]]]:
    """By the title of each row, its block and its cells. The README has only those without details."""

    def of_row(block: str, name: str) -> tuple[str, list[str]]:
        return block, row(block, name)

    def of_column(block: str, head: str) -> tuple[str, list[str]]:
        return block, column(block, head)

    headlines = {
        "CPU time of a node in an outage of 30,000 alerts over 15 minutes": of_row("default_timers", _CPU),
        "memory of a node in that outage": of_row("default_timers", _MEMORY),
        "small alerts in one group that a node can hold and notify within 256 MiB": of_column(
            "capacity", "alerts held"
        ),
        "time from a start until the node is ready": of_column("start", "ready after"),
        "memory of an idle node": of_column("start", "memory"),
    }
    if not with_details:
        return headlines
    of_kinds = {title: cells for title, cells in rows(blocks()["wide"]).items() if not title.startswith("`")}
    leads = {kind: value(ratio(*cells[:2])) for kind, cells in of_kinds.items()}
    weakest = min(filter(leads.get, leads), key=leads.get, default="none")
    return headlines | {
        "CPU time a minute of a busy node with 20,000 alerts": of_row("busy", "CPU time a minute"),
        "CPU time of a node in a 3-minute outage of 30,000 alerts, with short timers": of_row("outage", _CPU),
        "alerts never notified in the 3-minute outage": of_row("outage", "alerts missing"),
        "alerts notified late in the 3-minute outage": of_row("outage", "alerts late"),
        "duplicate notifications in the 3-minute outage": of_row("outage", "duplicates"),
        "CPU time of a node in an outage of 1,000 alerts, with short timers": of_row("small_outage", _CPU),
        "CPU time of one notification to a webhook": of_column("notify_path", "CPU time each"),
        "CPU time of one notification to a webhook, when many are due at once": of_row("wide", "webhook"),
        f"the same to `{weakest}`, which is amfast's worst case": of_row("wide", weakest),
    }


def _in_words(block: str, cells: list[str]) -> str:
    """How amfast's figure compares. A count of faults has no unit, and no ratio."""
    ours, theirs = cells
    if block == "capacity":
        return f"{ratio(theirs, ours)} times as many" if ratio(*cells) else ""
    if not (ratio(*cells) and re.match(r"\S+ [^(]", ours)):
        return ""
    return (
        f"{ratio(*cells)} times less" if value(ours) <= value(theirs) else f"{ratio(theirs, ours)} times more"
    )


def summary(*, with_details: bool) -> str:
    lines = ["| | amfast | Alertmanager | amfast has |", "| --- | ---: | ---: | --- |"]
    for name, (block, cells) in figures(with_details=with_details).items():
        shown = " | ".join(cell or "not measured" for cell in cells)
        lines.append(f"| {name} | {shown} | {_in_words(block, cells)} |")
    remarks = [_conditions("default_timers")]
    remarks.append(
        "A figure with a range in brackets is the median of three runs, and others may be from one."
    )
    if len({_conditions(block) for block, _ in figures(with_details=with_details).values()}) > 1:
        remarks.append("Some rows were measured on another day, or against another Alertmanager version.")
    return "\n".join([*lines, "", *remarks]) + "\n"


def _conditions(block: str) -> str:
    return next((line for line in blocks()[block].splitlines() if line.startswith("Measured on")), "")


def write_summaries(root: Path = ROOT) -> None:
    fill(root / "README.md", "summary", summary(with_details=False))
    fill(root / "docs" / "performance.md", "summary", summary(with_details=True))


if __name__ == "__main__":
    write_summaries(*map(Path, sys.argv[1:]))
