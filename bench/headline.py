"""Writes the claim and the chart with which the READMEs begin."""

from pathlib import Path

from blocks import ROOT, fill
from cells import value
from figures import figures, times

from amfast.programs.svg import counts_chart

CHART = "docs/img/headline.svg"
CHARTED = {
    "busy": "a busy minute, 20,000 alerts",
    "outage": "30,000 alerts fire and resolve",
    "list": "a list of 10,000 alerts",
}


def write_headlines(root: Path = ROOT) -> None:
    quoted = figures()
    busy, repeated, listing = (times(quoted[key]) for key in ("busy", "repeated", "list"))
    english = (
        f"A busy node with 20,000 alerts takes **{busy} times less CPU** than Alertmanager. The alerts that\n"
        f"Prometheus resends take {repeated} times less CPU, and lists for dashboards {listing} times less.\n\n"
        f"![CPU time of amfast and Alertmanager]({CHART})\n"
    )
    chinese = (
        f"有 20,000 条告警的繁忙节点，**Alertmanager 所需的 CPU 时间是 amfast 的 {busy} 倍**；"
        f"接收 Prometheus 重发的告警时是 {repeated} 倍，为仪表盘列出告警时是 {listing} 倍。\n\n"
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
