"""The report of outages: for people, for programs, and as charts."""

import json
from collections.abc import Iterator
from dataclasses import asdict
from typing import Any, Final, NamedTuple

from amfast.programs.load.outage.alerts import group_of
from amfast.programs.load.outage.flags import OutageSettings
from amfast.programs.load.outage.ledger import FAULTS
from amfast.programs.load.outage.result import OutageResult
from amfast.programs.load.outage.scenario import PHASES
from amfast.programs.load.outage.search import bounds
from amfast.programs.load.report import machine
from amfast.programs.load.tally import PERCENTILES, percentile
from amfast.programs.svg import Curve, chart, counts_chart

Results = dict[str, list[OutageResult]]
"""The runs of each program: one whole outage, or the trials of a search."""
_FAULT_ROWS: Final = {
    "missing": "alerts missing",
    "late": "alerts late",
    "copied": "notifications copied",
    "wrong": "notifications wrong",
}


class _Figure(NamedTuple):
    name: str
    value: float | None
    form: str = "{:,}"
    is_cost: bool = False

    def __str__(self) -> str:
        return "unknown" if self.value is None else self.form.format(self.value)

    @property
    def rounded(self) -> float:
        """The value as it is shown, so that a reader can check a ratio; 0 if it is unknown."""
        return float(str(self).partition(" ")[0].replace(",", "")) if self.value else 0.0


def all_passed(results: Results) -> bool:
    """Whether each program has passed a run, and none was stopped."""
    return all(bounds(runs)[0] and not runs[-1].stopped for runs in results.values())


def outcome(result: OutageResult) -> str:
    if result.failures:
        return f"not passed: {'; '.join(result.failures)}"
    return "passed"


def markdown(settings: OutageSettings, results: Results) -> str:
    """The report for people."""
    lines = _search(settings, results) if settings.search else _outage(settings, results)
    return "\n".join(lines).rstrip() + "\n"


def files(settings: OutageSettings, results: Results) -> dict[str, str]:
    """The texts of the report's folder, by name."""
    charts = {} if settings.search else _charts(_whole_runs(results))
    programs = {
        name: {
            "command": settings.programs[name],
            "largest_passed": bounds(runs)[0],
            "smallest_failed": bounds(runs)[1],
            "runs": [_as_json(run) for run in runs],
        }
        for name, runs in results.items()
    }
    document = {
        "passed": all_passed(results),
        "scenario": asdict(settings.scenario),
        "machine": machine(),
        "programs": programs,
    }
    links = "".join(f"\n![{name}]({name})\n" for name in charts)
    return {
        "report.md": markdown(settings, results) + links,
        "report.json": json.dumps(document, indent=2) + "\n",
        **charts,
    }


def _whole_runs(results: Results) -> dict[str, OutageResult]:
    return {name: runs[0] for name, runs in results.items() if runs}


def _row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def _outage(settings: OutageSettings, results: Results) -> Iterator[str]:
    scenario = settings.scenario
    runs = _whole_runs(results)
    groups = len(set(map(group_of, range(scenario.alerts))))
    yield "# An outage\n"
    yield f"{scenario.alerts:,} alerts in {groups:,} groups, {scenario.silences:,} silences."
    yield f"They begin, last and resolve for {scenario.phase_s:g} s each."
    yield f"A notification may take {scenario.first_within_s:g} s, a change {scenario.change_within_s:g} s.\n"
    if runs:
        yield from _table(runs)
        yield ""
    for name, whole in runs.items():
        if whole.short_flushes is not None:
            yield f"- **{name}**: {whole.short_flushes:.0%} of the flushes took the short way"
    for name in results:
        run = runs.get(name)
        verdict = outcome(run) if run else "not run"
        yield f"- **{name}**: {verdict}"
        if run:
            yield from (f"  - {note}" for note in (*run.bottlenecks, *sorted(run.verdict.faults.examples)))


def _table(runs: dict[str, OutageResult]) -> Iterator[str]:
    compares = len(runs) > 1
    heads = [*runs, "ratio"] if compares else [*runs]
    yield _row("measure", *heads)
    yield _row("---", *["---:"] * len(heads))
    for figures in zip(*map(_figures, runs.values()), strict=True):
        first = figures[0]
        last = figures[-1]
        cells = list(map(str, figures))
        if compares:
            ratio = ""
            if first.is_cost and first.rounded and last.rounded:
                ratio = f"{last.rounded / first.rounded:.1f}"
            cells.append(ratio)
        yield _row(first.name, *cells)


def _figures(run: OutageResult) -> Iterator[_Figure]:
    yield _Figure("nodes", run.members)
    yield _Figure("notifications", run.verdict.notifications)
    for fault, name in _FAULT_ROWS.items():
        yield _Figure(name, run.verdict.faults.counts[fault])
    for status, delays_s in run.verdict.delays_s.items():
        yield _Figure(f"alerts notified as {status}", len(delays_s))
        for name in ("p50", "p99", "max"):
            yield _Figure(f"delay of {status} alerts, {name}", _percentiles(delays_s).get(name), "{:.1f} s")
    cpu_s = {phase: usage.cpu_s for phase, usage in run.phases.items()}
    for phase in PHASES:
        yield _Figure(f"CPU of a node while the alerts {phase}", cpu_s.get(phase), "{:.2f} s", is_cost=True)
    total_s = sum(cpu_s.values()) if len(cpu_s) == len(PHASES) else None
    yield _Figure("CPU of a node in all", total_s, "{:.2f} s", is_cost=True)
    lasting = run.phases.get("last")
    yield _Figure("memory of a node", lasting.memory_mib if lasting else None, "{:,.0f} MiB", is_cost=True)
    yield _Figure("longest wait of a request", run.longest_wait_s * 1000, "{:,.0f} ms")
    yield _Figure("longest pause of amfast-load itself", run.longest_pause_s * 1000, "{:,.0f} ms")


def _search(settings: OutageSettings, results: Results) -> Iterator[str]:
    copies = "copies allowed" if settings.scenario.allow_copies else "without copies"
    yield "# The largest outage\n"
    yield f"All must come within {settings.scenario.first_within_s:g} s of the beginning, {copies}.\n"
    yield _row("measure", *results)
    yield _row("---", *["---:"] * len(results))
    sizes_by_bound = zip(*map(bounds, results.values()), strict=True)
    for name, sizes in zip(
        ("largest outage that passed", "smallest that failed"), sizes_by_bound, strict=True
    ):
        yield _row(name, *(f"{size:,} alerts" if size else "none" for size in sizes))
    heads = ["alerts", "notifications", "copies"] if settings.count_copies else ["alerts"]
    yield ""
    yield _row("trial of", *heads, "result")
    yield _row("---", *["---:"] * len(heads), "---")
    for name, trials in results.items():
        for trial in trials:
            counts = [f"{trial.alerts:,}"]
            if settings.count_copies:
                # A trial that fails ends before the other nodes have had their turn.
                copied = "unknown" if trial.failures else f"{trial.verdict.faults.counts['copied']:,}"
                counts += [f"{trial.verdict.notifications:,}", copied]
            yield _row(name, *counts, " ".join([f"{outcome(trial)}.", *trial.bottlenecks]))


def _percentiles(ordered: list[float]) -> dict[str, float]:
    if not ordered:
        return {}
    return {name: percentile(ordered, percent) for name, percent in PERCENTILES.items()}


def _as_json(run: OutageResult) -> dict[str, Any]:
    verdict = run.verdict
    return {
        "alerts": run.alerts,
        "nodes": run.members,
        "passed": not run.failures,
        "failures": run.failures,
        "notifications": verdict.notifications,
        **{fault: verdict.faults.counts[fault] for fault in FAULTS},
        "examples": verdict.faults.examples,
        "notified": {status: len(delays) for status, delays in verdict.delays_s.items()},
        "delay_s": {status: _percentiles(delays) for status, delays in verdict.delays_s.items()},
        "phases": {phase: asdict(usage) for phase, usage in run.phases.items()},
        "longest_wait_s": run.longest_wait_s,
        "longest_pause_s": run.longest_pause_s,
        "short_flushes": run.short_flushes,
        "bottlenecks": run.bottlenecks,
    }


def _charts(runs: dict[str, OutageResult]) -> dict[str, str]:
    if not runs:
        return {}
    counts = {
        name: [run.verdict.notifications, *(run.verdict.faults.counts[fault] for fault in _FAULT_ROWS)]
        for name, run in runs.items()
    }
    charts = {
        "faults.svg": counts_chart("What the receiver saw", ["notifications", *_FAULT_ROWS.values()], counts)
    }
    for status in ("firing", "resolved"):
        lines = [Curve(name, _shares(run.verdict.delays_s[status])) for name, run in runs.items()]
        if any(line.points for line in lines):
            title = f"From a {status} alert to its notification"
            charts[f"delay-{status}.svg"] = chart(title, "seconds", "% of the notified alerts", lines)
    lines = [Curve(name, run.timeline) for name, run in runs.items()]
    if any(line.points for line in lines):
        title = f"A node while {next(iter(runs.values())).alerts:,} alerts begin, last and resolve"
        charts["cpu.svg"] = chart(title, "seconds of the outage", "seconds of CPU time so far", lines)
    return charts


def _shares(delays_s: list[float]) -> list[tuple[float, float]]:
    """How many per cent have come within each delay."""
    if not delays_s:
        return []
    return [(0, 0), *((percentile(delays_s, half / 2), half / 2) for half in range(201))]
