"""Writes the summaries of the README and the guide. It measures nothing, and reads docs/reference/measurements.md."""

from __future__ import annotations

import sys
from pathlib import Path

from blocks import ROOT, blocks, fill
from cells import ratio, rows, value

DETAIL = "…"
"""A row that begins so belongs to the one above it, and the README leaves it out."""


def row(block: str, name: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a column."""
    return [*rows(blocks()[block]).get(name, []), "", ""][:2]


def column(block: str, head: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a row."""
    table = rows(blocks()[block])
    return [
        table[name][table[""].index(head)] if name in table else "" for name in ("amfast", "Alertmanager")
    ]


def summary(*, with_details: bool) -> str:
    leads = {kind: value(ratio(*cells[:2])) for kind, cells in rows(blocks()["receivers"]).items()}
    weakest = min(filter(leads.get, leads), key=leads.get, default="none")
    figures = {
        "an outage of 1,000 alerts, CPU of a node": row("small_outage", "CPU of a node in all"),
        "… memory of a node in it": row("small_outage", "memory of a node"),
        "an outage of 30,000 alerts, CPU of a node": row("outage", "CPU of a node in all"),
        "… memory of a node": row("outage", "memory of a node"),
        "… alerts missing": row("outage", "alerts missing"),
        "… alerts late": row("outage", "alerts late"),
        "… duplicate notifications": row("outage", "notifications copied"),
        "a notification to a webhook, CPU": column("notify_path", "CPU time each"),
        "… when many are due at once": row("receivers", "webhook"),
        f"a notification in a burst to {weakest}, the worst kind": row("receivers", weakest),
        "a start, until the node is ready": column("start", "ready after"),
        "memory at rest": column("start", "memory"),
    }
    lines = ["| work | amfast | Alertmanager | times cheaper |", "| --- | ---: | ---: | ---: |"]
    for name, cells in figures.items():
        if name.startswith(DETAIL) and not with_details:
            continue
        times = ratio(*cells) if " " in cells[0] else ""  # A count has no unit, and is no cost.
        lines.append(f"| {name} | {' | '.join(cell or 'not measured' for cell in cells)} | {times} |")
    lines += [f"\n{line}" for line in blocks()["outage"].splitlines() if line.startswith("Measured on")]
    return "\n".join(lines) + "\n"


def write_summaries(root: Path = ROOT) -> None:
    fill(root / "README.md", "summary", summary(with_details=False))
    fill(root / "docs" / "performance.md", "summary", summary(with_details=True))


if __name__ == "__main__":
    write_summaries(*map(Path, sys.argv[1:]))
