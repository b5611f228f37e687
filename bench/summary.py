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
    if not figure.lead:
        return ""
    if figure.lead >= 1:
        return f"优 {times(figure.lead)} 倍" if is_chinese else f"{times(figure.lead)}× better"
    return f"**差 {times(1 / figure.lead)} 倍**" if is_chinese else f"**{times(1 / figure.lead)}× worse**"


def write_summaries(root: Path = ROOT) -> None:
    fill(root / "README.md", "summary", table(is_chinese=False))
    fill(root / "README.zh-CN.md", "summary", table(is_chinese=True))
    write_headlines(root)


if __name__ == "__main__":
    write_summaries(*map(Path, sys.argv[1:]))
