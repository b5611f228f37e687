"""The figures that the READMEs quote. This measures nothing, and reads docs/reference/measurements.md."""

import math
import re
from typing import NamedTuple

from blocks import blocks
from cells import rows, value


class Figure(NamedTuple):
    """Two cells of the measurements without their ranges, and what they mean in each language of the README."""

    english: str
    chinese: str
    amfast: str
    alertmanager: str
    more_is_better: bool = False

    @property
    def ratio(self) -> float:
        """The figure of amfast, divided by that of Alertmanager."""
        return value(self.amfast) / (value(self.alertmanager) or math.inf)


def _without_range(cell: str) -> str:
    return cell.partition(" (")[0]


def _row(block: str, name: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a column."""
    return [_without_range(cell) for cell in rows(blocks()[block])[name][:2]]


def _column(block: str, head: str) -> list[str]:
    """The cells of amfast and Alertmanager, where each has a row."""
    table = rows(blocks()[block])
    return [_without_range(table[name][table[""].index(head)]) for name in ("amfast", "Alertmanager")]


def _alerts_a_second(name: str) -> list[str]:
    """Three digits are all that a time in microseconds has."""
    return [f"{float(f'{1e6 / value(cell):.3g}'):,.0f}" for cell in _row("alert_path", name)]


def _pages_missed_in_floods() -> list[str]:
    """The sums over all floods."""
    table = [line.split("|")[2:5] for line in blocks()["floods"].splitlines() if line.startswith("|")]
    sums = []
    for program in ("amfast", "Alertmanager"):
        counts = [missed.split(" of ") for name, _, missed in table if name.strip() == program]
        sums.append(" / ".join(str(sum(map(int, column))) for column in zip(*counts, strict=True)))
    return sums


def _weakest(name: str, unit: str) -> str:
    """Of the rows of ``wide.py`` that match an expression and have a unit, the one with the lowest ratio."""
    leads = {
        title: value(cells[1]) / value(cells[0])
        for title, cells in rows(blocks()["wide"]).items()
        if re.fullmatch(name, title) and cells[1].endswith(unit)
    }
    return min(leads, key=leads.get)


def figures() -> dict[str, Figure]:
    """In the order of the README's table, from the gains to the losses."""
    return _gains() | _losses()


def _gains() -> dict[str, Figure]:
    return {
        "new": Figure(
            "new alerts taken in a second of CPU",
            "每秒 CPU 时间可接收的新告警",
            *_alerts_a_second("a new alert, routed and grouped, of 10,000"),
            more_is_better=True,
        ),
        "repeated": Figure(
            "resent alerts taken in a second of CPU",
            "每秒 CPU 时间可接收的重发告警",
            *_alerts_a_second("an alert that is sent again, in batches of 64"),
            more_is_better=True,
        ),
        "busy": Figure(
            "CPU a minute of a busy node: 20,000 alerts, 10 notifications a second",
            "繁忙节点（20,000 条告警，每秒 10 条通知）每分钟的 CPU 时间",
            *_row("busy", "CPU time a minute"),
        ),
        "busy_memory": Figure("memory of that node", "该节点的内存", *_row("busy", "memory at the end")),
        "outage": Figure(
            "CPU of a node in an outage: 30,000 alerts fire and resolve",
            "故障期间（30,000 条告警触发后恢复）单个节点的 CPU 时间",
            *_row("default_timers", "CPU of a node in all"),
        ),
        "duplicates": Figure(
            "duplicate notifications of three nodes in that outage",
            "该故障中三个节点发出的重复通知",
            *_row("default_timers", "duplicates"),
        ),
        "small_outage": Figure(
            "CPU for 1,000 such alerts, with short timers",
            "1,000 条告警的同类故障（缩短了定时器）中，单个节点的 CPU 时间",
            *_row("small_outage", "CPU of a node in all"),
        ),
        "list": Figure(
            "CPU to list 10,000 alerts",
            "列出 10,000 条告警的 CPU 时间",
            *_row("alert_path", "a list of 10,000 alerts"),
        ),
        "spread": Figure(
            "time until all nodes have a silence",
            "静默同步到全部三个节点的时间",
            *_column("silence_spread", "median"),
        ),
        "probe": Figure(
            "CPU to answer a gossip probe",
            "应答一次 gossip 探测的 CPU 时间",
            *_column("gossip_udp", "CPU time a ping"),
        ),
        "flood": Figure(
            "pages lost to OOM kills, with a runaway rule and a 256 MiB limit",
            "内存上限 256 MiB、规则失控时，因 OOM 而漏发的其他告警",
            *_pages_missed_in_floods(),
        ),
    }


def _losses() -> dict[str, Figure]:
    service, command = _weakest(r"\w+", " µs"), _weakest("`.*", " ms")
    return {
        "notification": Figure(
            f"CPU to notify one alert, weakest service (`{service}`)",
            f"通知单条告警的 CPU 时间，表现最差的渠道（`{service}`）",
            *_row("wide", service),
        ),
        "silence": Figure(
            "CPU to make a silence, which amfast syncs to disk",
            "创建一条静默的 CPU 时间（amfast 先写入磁盘）",
            *_row("wide", "`POST /api/v2/silences`, a new one"),
        ),
        "idle": Figure("memory of an idle node", "空闲节点的内存", *_column("start", "memory")),
        "start": Figure("time to start", "启动时间", *_column("start", "ready after")),
        "tool": Figure(
            f"CPU of the command-line tool, weakest command ({command})",
            f"命令行工具的 CPU 时间，表现最差的命令（{command}）",
            *_row("wide", command),
        ),
    }


def times(figure: Figure) -> str:
    """How many times the larger figure is the smaller one."""
    factor = max(figure.ratio, 1 / figure.ratio)
    return f"{factor:.0f}" if factor >= 10 else f"{factor:.1f}"
