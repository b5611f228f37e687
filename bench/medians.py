"""Makes one text of several runs of a benchmark: each figure of its tables becomes the median, with its range."""

from collections.abc import Sequence

from cells import ratio, rows, value


def of_runs(texts: Sequence[str]) -> str:
    """The text of the last run, with the medians in its tables, and with the verdicts of all runs."""
    tables = [rows(text) for text in texts]
    verdicts = dict.fromkeys(line for text in texts for line in text.splitlines() if line.startswith("- "))
    lines = []
    for line in texts[-1].splitlines():
        if line.startswith("|"):
            ((name, _),) = rows(line).items()
            lines.append(_row(name, [table[name] for table in tables if name in table]))
        elif line.startswith("- "):
            lines += sorted(verdicts, key=str.lower, reverse=True)
            verdicts.clear()
        else:
            lines.append(line)
    runs = f"the median of {len(texts)} runs, with their range" if texts[1:] else "from one run"
    return "\n".join(lines).rstrip() + f"\n\nEach figure is {runs}.\n"


def _row(name: str, runs: Sequence[Sequence[str]]) -> str:
    cells = [_median(column) for column in zip(*runs, strict=True)]
    if len(cells) == 3 and all(run[2] and run[2] == ratio(*run[:2]) for run in runs):
        cells[2] = ratio(*cells[:2])
    return f"| {' | '.join([name, *cells])} |"


def _median(cells: Sequence[str]) -> str:
    ordered = sorted(cells, key=value)
    middle, least, most = ordered[len(ordered) // 2], ordered[0], ordered[-1]
    return middle if least == most else f"{middle} ({least.partition(' ')[0]} to {most.partition(' ')[0]})"
