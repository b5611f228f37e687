"""The figures that the READMEs quote. This measures nothing, and reads docs/reference/measurements.md."""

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
    def lead(self) -> float:
        """How many times better amfast is. It is below 1 where amfast is worse, and 0 for a count of faults."""
        ours, theirs = value(self.amfast), value(self.alertmanager)
        if not (ours and theirs):
            return 0
        return ours / theirs if self.more_is_better else theirs / ours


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
    """Two digits are all that a time in microseconds has."""
    return [f"{float(f'{1e6 / value(cell):.2g}'):,.0f}" for cell in _row("alert_path", name)]


def _pages_missed_in_floods() -> list[str]:
    """The sums over all floods."""
    table = [line.split("|")[2:5] for line in blocks()["floods"].splitlines() if line.startswith("|")]
    sums = []
    for program in ("amfast", "Alertmanager"):
        counts = [missed.split(" of ") for name, _, missed in table if name.strip() == program]
        sums.append(" / ".join(str(sum(map(int, column))) for column in zip(*counts, strict=True)))
    return sums


def _weakest(name: str, unit: str) -> list[str]:
    """Of the rows of ``wide.py`` that match an expression and have a unit, the cells with the lowest ratio."""
    compared = [
        cells[:2]
        for title, cells in rows(blocks()["wide"]).items()
        if re.fullmatch(name, title) and cells[1].endswith(unit)
    ]
    return min(compared, key=lambda cells: value(cells[1]) / value(cells[0]))


def figures() -> dict[str, Figure]:
    """In the order of the README's table, from the gains to the losses."""
    return {
        "new": Figure(
            "new alerts a second, on one core",
            "单核每秒接收的新告警",
            *_alerts_a_second("a new alert, routed and grouped, of 10,000"),
            more_is_better=True,
        ),
        "repeated": Figure(
            "alerts a second that Prometheus repeats, on one core",
            "单核每秒接收的 Prometheus 重发告警",
            *_alerts_a_second("an alert that is sent again, in batches of 64"),
            more_is_better=True,
        ),
        "busy": Figure(
            "CPU a minute with 20,000 alerts and 10 notifications a second",
            "20,000 条告警、每秒 10 条通知时，每分钟的 CPU 时间",
            *_row("busy", "CPU time a minute"),
        ),
        "outage": Figure(
            "CPU of a node in a 3-minute outage of 30,000 alerts",
            "30,000 条告警的三分钟故障中，单个节点的 CPU 时间",
            *_row("outage", "CPU of a node in all"),
        ),
        "duplicates": Figure(
            "duplicate notifications in that outage", "该故障中的重复通知", *_row("outage", "duplicates")
        ),
        "small_outage": Figure(
            "CPU of a node in such an outage of 1,000 alerts",
            "1,000 条告警的同类故障中，单个节点的 CPU 时间",
            *_row("small_outage", "CPU of a node in all"),
        ),
        "list": Figure(
            "CPU to list 10,000 alerts",
            "列出 10,000 条告警的 CPU 时间",
            *_row("alert_path", "a list of 10,000 alerts"),
        ),
        "spread": Figure(
            "time until a silence is on all three nodes",
            "静默同步到全部三个节点的时间",
            *_column("silence_spread", "median"),
        ),
        "probe": Figure(
            "CPU to answer a gossip probe",
            "应答一次 gossip 探测的 CPU 时间",
            *_column("gossip_udp", "CPU time a ping"),
        ),
        "flood": Figure(
            "other pages missed while a runaway rule floods a node with 256 MiB",
            "失控规则淹没 256 MiB 的节点时，漏发的其他告警",
            *_pages_missed_in_floods(),
        ),
        "notification": Figure(
            "CPU to notify one alert, at amfast's weakest service",
            "通知单条告警的 CPU 时间（amfast 最弱的服务）",
            *_weakest(r"\w+", " µs"),
        ),
        "silence": Figure(
            "CPU to make a silence, which amfast first writes to disk",
            "创建一条静默的 CPU 时间（amfast 先写入磁盘）",
            *_row("wide", "`POST /api/v2/silences`, a new one"),
        ),
        "idle": Figure("memory of an idle node", "空闲节点的内存", *_column("start", "memory")),
        "start": Figure("time to start", "启动时间", *_column("start", "ready after")),
        "tool": Figure(
            "CPU of the command-line tool, at its weakest command",
            "命令行工具的 CPU 时间（最弱的命令）",
            *_weakest("`.*", " ms"),
        ),
    }


def times(lead: float) -> str:
    return f"{lead:.0f}" if lead >= 10 else f"{lead:.1f}"
