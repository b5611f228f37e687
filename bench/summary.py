"""Writes the table of the READMEs, and has their headlines written."""

import sys
from pathlib import Path

from blocks import ROOT, fill
from figures import Figure, figures, times
from headline import write_headlines


def table(*, is_chinese: bool) -> str:
    lines = ["| | amfast | Alertmanager | |", "| --- | ---: | ---: | --- |"]
    for figure in figures().values():
        title = figure.chinese if is_chinese else figure.english
        verdict = _verdict(figure, is_chinese=is_chinese)
        lines.append(f"| {title} | {figure.amfast} | {figure.alertmanager} | {verdict} |")
    return "\n".join(lines) + "\n"


def _verdict(figure: Figure, *, is_chinese: bool) -> str:
    if not figure.ratio:
        return ""
    factor, is_more = times(figure), figure.ratio > 1
    is_better = is_more == figure.more_is_better
    if is_chinese:
        words = f"为其 {factor} 倍" if is_more else f"约为其 {100 * figure.ratio:.2g}%"
    else:
        words = f"{factor}× better" if is_better else f"{factor}× worse"
    return words if is_better else f"**{words}**"


def write_summaries(root: Path = ROOT) -> None:
    fill(root / "README.md", "summary", table(is_chinese=False))
    fill(root / "README.zh-CN.md", "summary", table(is_chinese=True))
    write_headlines(root)


if __name__ == "__main__":
    write_summaries(*map(Path, sys.argv[1:]))
