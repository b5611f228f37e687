"""Writes the claim and the chart with which the READMEs begin."""

from pathlib import Path

from blocks import ROOT, fill
from cells import value
from figures import figures, times

from amfast.programs.svg import counts_chart

CHART = "docs/img/headline.svg"
CHARTED = {
    "busy": "a minute with 20,000 alerts",
    "outage": "an outage of 30,000 alerts",
    "list": "a list of 10,000 alerts",
}


def write_headlines(root: Path = ROOT) -> None:
    quoted = figures()
    busy, repeated, listing = (times(quoted[key]) for key in ("busy", "repeated", "list"))
    english = (
        f"A node with 20,000 alerts takes **{busy} times less CPU** than Alertmanager. It takes in the alerts that\n"
        f"Prometheus resends with {repeated} times less, and lists alerts for dashboards with {listing} times less.\n\n"
        f"![CPU time of amfast and Alertmanager]({CHART})\n"
    )
    chinese = (
        f"有 20,000 条告警的节点，**CPU 时间仅为 Alertmanager 的 1/{busy}**；"
        f"接收 Prometheus 重发的告警为 1/{repeated}，为仪表盘列出告警为 1/{listing}。\n\n"
        f"![amfast 与 Alertmanager 的 CPU 时间]({CHART})\n"
    )
    fill(root / "README.md", "headline", english)
    fill(root / "README.zh-CN.md", "headline", chinese)
    bars = {
        title: [(value(cell), cell) for cell in (quoted[key].amfast, quoted[key].alertmanager)]
        for key, title in CHARTED.items()
    }
    title = "CPU time of a node (less is better)"
    (root / CHART).write_text(counts_chart(title, ["amfast", "Alertmanager"], bars, [], one_scale=False))


if __name__ == "__main__":
    write_headlines()
