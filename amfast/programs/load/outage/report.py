"""The report of outages: for people, for programs, and as charts."""

import json
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from typing import Any, Final, NamedTuple

from msgspec import structs

from amfast.programs.load.identity import ALERTMANAGER, caption, heading, titles_of
from amfast.programs.load.outage.flags import OutageSettings
from amfast.programs.load.outage.result import OutageResult
from amfast.programs.load.outage.scenario import PHASES, REPEATS, OutageScenario
from amfast.programs.load.outage.search import bounds
from amfast.programs.load.outage.workload import Workload
from amfast.programs.load.report import machine
from amfast.programs.load.tally import PERCENTILES, percentile
from amfast.programs.svg import Curve, chart, counts_chart

Results = dict[str, list[OutageResult]]
"""The runs of each program: one whole outage, or the trials of a search."""
_FAULT_ROWS: Final = {
    "duplicate": "duplicates",
    "missing": "alerts missing",
    "late": "alerts late",
    "wrong": "notifications wrong",
}
_CHARTS: Final = {
    "summary.svg": "What a node does, and what it costs",
    "cpu.svg": "The CPU time of a node",
    "faults.svg": "What the receiver saw",
    "delay-firing.svg": "From a firing alert to its notification",
    "delay-resolved.svg": "From a resolved alert to its notification",
}
_JUDGED: Final = (
    "Duplicates and missing, late and wrong notifications are judged at one webhook of each receiver."
)
_NOT_JUDGED: Final = (
    "Messages to your other integrations are counted and not judged, and amfast may send far fewer:",
    "it keeps to a service's rate limit, and in a chat names the waiting alerts of a storm in a notice.",
    "The real service would refuse messages above its limit. The tool's stand-in never refuses.",
)
"""The lines are short enough for a chart."""


class _Figure(NamedTuple):
    name: str
    value: float | None
    form: str = "{:,}"
    is_cost: bool = False
    is_rate: bool = False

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


@dataclass(frozen=True, slots=True)
class OutageReport:
    """Of the ``results`` as they are when it is asked."""

    settings: OutageSettings
    workload: Workload
    results: Results
    began_s: float

    def markdown(self) -> str:
        """The report for people."""
        lines = self._search() if self.settings.search else self._outage()
        return "\n".join(lines).rstrip() + "\n"

    def files(self) -> dict[str, str]:
        """The texts of the report's folder, by name."""
        charts = {} if self.settings.search else self._charts()
        programs = {
            name: {
                "command": self.settings.programs[name],
                "product": runs[0].identity.product if runs else None,
                "version": runs[0].identity.version if runs else None,
                "largest_passed": bounds(runs)[0],
                "smallest_failed": bounds(runs)[1],
                "runs": [_as_json(run) for run in runs],
            }
            for name, runs in self.results.items()
        }
        document = {
            "passed": all_passed(self.results),
            "began": datetime.fromtimestamp(self.began_s, UTC).isoformat(timespec="seconds"),
            "scenario": asdict(self.settings.scenario),
            "machine": machine(),
            "programs": programs,
        }
        links = "".join(f"\n![{_CHARTS[name]}]({name})\n" for name in charts)
        return {
            "report.md": self.markdown() + (f"\n## Charts\n{links}" if links else ""),
            "report.json": json.dumps(document, indent=2) + "\n",
            **charts,
        }

    @property
    def _titled(self) -> Results:
        """The programs that have run, by the heads of their columns."""
        results = {name: runs for name, runs in self.results.items() if runs}
        if self.settings.names_are_given:
            return results
        titles = titles_of([runs[0].identity for runs in results.values()])
        return dict(zip(titles, results.values(), strict=True))

    @property
    def _firsts(self) -> dict[str, OutageResult]:
        return {title: runs[0] for title, runs in self._titled.items()}

    @property
    def _kinds(self) -> list[str]:
        """The kinds of the user's integrations that have got a message."""
        return sorted({kind for run in self._firsts.values() for kind in run.messages})

    def _heading(self) -> Iterator[str]:
        return heading({title: run.identity for title, run in self._firsts.items()}, self.began_s)

    def _not_run(self) -> Iterator[str]:
        return (f"- **{name}**: not run" for name, runs in self.results.items() if not runs)

    def _notes(self) -> Iterator[str]:
        if notes := [f"- {note}" for note in self.workload.notes(self.settings.scenario)]:
            yield from ("\n## What was made of your files\n", *notes)

    def _outage(self) -> Iterator[str]:
        scenario = self.settings.scenario
        runs = self._firsts
        kinds = self._kinds
        yield f"# An outage of {scenario.alerts:,} alerts\n"
        yield from self._heading()
        yield from _table(runs, lambda run: [*_costs(run), *_faults(run), *_messages(run, kinds)])
        if len(runs) > 1:
            yield f"A ratio says how many times better {next(iter(runs))} is. Below 1, it is worse.\n"
        yield f"{self.workload.fates(scenario)} {_JUDGED}\n"
        for title, run in runs.items():
            yield from _verdict(title, run, kinds)
        yield from self._not_run()
        if kinds:
            yield f"\n{' '.join(_NOT_JUDGED)}"
        if any(run.bottlenecks for run in runs.values()):
            yield "\nWhere the tool was a bottleneck, delays and rates say little: repeat this on a quiet machine."
        yield from self._method(runs)
        yield from _table(runs, lambda run: _details(run, scenario))
        for title, run in runs.items():
            if run.short_flushes is not None:
                yield f"- **{title}**: {run.short_flushes:.0%} of the flushes ended without waiting"
        yield from self._notes()

    def _method(self, runs: dict[str, OutageResult]) -> Iterator[str]:
        scenario = self.settings.scenario
        alerts = self.workload.alerts(scenario)
        groups = len({group for number in range(scenario.alerts) for group in alerts.groups(number)})
        yield "\n## What was measured\n"
        yield f"{scenario.alerts:,} alerts in {groups:,} groups, {scenario.silences:,} silence(s)."
        yield f"They begin, last and resolve for {scenario.phase_s:g} s each."
        yield f"While they last, {REPEATS * scenario.replaced:,} end and as many begin.\n"
        yield (
            "Each node gets all alerts. CPU time and memory are the mean of the nodes, and memory is read before "
            "the alerts resolve. An alert counts once for each group that notifies it, and not while it is "
            "silenced or inhibited. A duplicate is a notification that repeats an earlier one. The number of the "
            "others can differ too, since each has whatever has changed when its group is flushed.\n"
        )
        yield (
            f"The first alerts wait for `group_wait` ({scenario.group_wait_s:g} s). Later alerts, which miss the "
            "first flush or lose their inhibition, and resolutions, can wait for `group_interval` "
            f"({scenario.group_interval_s:g} s). Each is late if it takes {scenario.tolerance_s:g} s more.\n"
        )
        if any(run.intake for run in runs.values()):
            yield (
                "The rates and the list are those of a single node before the outage, which gets one request "
                "at a time, as from one Prometheus.\n"
            )

    def _search(self) -> Iterator[str]:
        settings = self.settings
        results = self._titled
        rule = (
            "are allowed"
            if settings.scenario.allow_copies
            else "fail a trial of amfast, and none of Alertmanager"
        )
        yield "# The largest outage\n"
        yield from self._heading()
        yield f"All must come within {settings.scenario.first_within_s:g} s of the beginning. Duplicates {rule}.\n"
        yield _row("measure", *results)
        yield _row("---", *["---:"] * len(results))
        for index, name in enumerate(("largest outage that passed", "smallest that failed")):
            sizes = [bounds(trials)[index] for trials in results.values()]
            yield _row(name, *(f"{size:,} alerts" if size else "none" for size in sizes))
        heads = ["alerts", "notifications", "duplicates"] if settings.count_duplicates else ["alerts"]
        yield ""
        yield _row("trial of", *heads, "result")
        yield _row("---", *["---:"] * len(heads), "---")
        for name, trials in results.items():
            for trial in trials:
                counts = [f"{trial.alerts:,}"]
                if settings.count_duplicates:
                    # A trial that fails ends before the other nodes have had their turn.
                    duplicates = (
                        "unknown" if trial.failures else f"{trial.verdict.faults.counts['duplicate']:,}"
                    )
                    counts += [f"{trial.verdict.notifications:,}", duplicates]
                yield _row(name, *counts, " ".join([f"{outcome(trial)}.", *trial.bottlenecks]))
        yield from self._not_run()
        yield from self._notes()

    def _charts(self) -> dict[str, str]:
        runs = self._firsts
        scenario = self.settings.scenario
        kinds = self._kinds
        nodes = " and ".join(dict.fromkeys(str(run.members) for run in runs.values()))
        below = [
            f"An outage of {scenario.alerts:,} alerts, {nodes} node(s)",
            *caption([run.identity for run in runs.values()], self.began_s),
        ]

        def rows(figures: Callable[[OutageResult], list[_Figure]]) -> dict[str, list[tuple[float, str]]]:
            return {
                row[0].name: [(figure.value or 0, str(figure)) for figure in row]
                for row in zip(*map(figures, runs.values()), strict=True)
            }

        title = f"{_CHARTS['summary.svg']} (↑ more is better, ↓ less is better)"
        charts = {"summary.svg": counts_chart(title, list(runs), rows(_summary), below, one_scale=False)}
        lines = [Curve(title, run.timeline) for title, run in runs.items()]
        if any(line.points for line in lines):
            title = f"A node while {scenario.alerts:,} alerts begin, last and resolve"
            charts["cpu.svg"] = chart(
                title, "seconds of the outage", "seconds of CPU time so far", lines, below
            )
        seen = rows(lambda run: [_notifications(run), *_faults(run), *_messages(run, kinds)])
        remarks = [_JUDGED, *(_NOT_JUDGED if kinds else ()), *below]
        charts["faults.svg"] = counts_chart(_CHARTS["faults.svg"], list(runs), seen, remarks, one_scale=True)
        limits = {
            "firing": f"The first alerts are late after {scenario.first_within_s:g} s, "
            f"and later ones after {scenario.change_within_s:g} s.",
            "resolved": f"A resolution is late after {scenario.change_within_s:g} s.",
        }
        for status, limit in limits.items():
            lines = [Curve(title, _shares(run.verdict.delays_s[status])) for title, run in runs.items()]
            if any(line.points for line in lines):
                name = f"delay-{status}.svg"
                charts[name] = chart(
                    _CHARTS[name], "seconds", "% of the notified alerts", lines, [limit, *below]
                )
        return charts


def _row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def _table(
    runs: dict[str, OutageResult], figures_of: Callable[[OutageResult], list[_Figure]]
) -> Iterator[str]:
    compares = len(runs) > 1
    heads = [*runs, "ratio"] if compares else [*runs]
    yield _row("measure", *heads)
    yield _row("---", *["---:"] * len(heads))
    for figures in zip(*map(figures_of, runs.values()), strict=True):
        first = figures[0]
        last = figures[-1]
        cells = list(map(str, figures))
        if compares:
            ratio = ""
            if (first.is_cost or first.is_rate) and first.rounded and last.rounded:
                ratio = (
                    f"{last.rounded / first.rounded if first.is_cost else first.rounded / last.rounded:.1f}"
                )
            cells.append(ratio)
        yield _row(first.name, *cells)
    yield ""


def _verdict(title: str, run: OutageResult, kinds: list[str]) -> Iterator[str]:
    faults = run.verdict.faults
    remark = ""
    if faults.counts["duplicate"] and faults.allowed:
        remark = ". Its duplicates are counted and not judged"
        if run.identity.product == ALERTMANAGER:
            remark += ": it does not promise to avoid them"
    yield f"- **{title}**: {outcome(run)}{remark}"
    if kinds:
        yield f"  - It sent {sum(run.messages.values()):,} message(s) to your other integrations."
    failed = [
        f"It gave up {count:,} notification(s) to {kind}, for example for an error in a template."
        for kind, count in sorted(run.failed_messages.items())
    ]
    examples = [example for example in sorted(faults.examples) if not example.startswith(faults.allowed)]
    yield from (f"  - {note}" for note in (*run.bottlenecks, *failed, *examples))


def _costs(run: OutageResult) -> list[_Figure]:
    """What a buyer asks first."""
    intake = run.intake
    total_s = sum(usage.cpu_s for usage in run.phases.values()) if len(run.phases) == len(PHASES) else None
    lasting = run.phases.get("last")
    rate = "{:,.0f}"
    return [
        _Figure("new alerts a second", intake.new_per_s if intake else None, rate, is_rate=True),
        _Figure("repeated alerts a second", intake.repeated_per_s if intake else None, rate, is_rate=True),
        _Figure("CPU of a node in all", total_s, "{:.2f} s", is_cost=True),
        _Figure("memory of a node", lasting.memory_mib if lasting else None, "{:,.0f} MiB", is_cost=True),
        _Figure(
            "time to list all alerts", intake.list_s * 1000 if intake else None, "{:,.1f} ms", is_cost=True
        ),
    ]


def _faults(run: OutageResult) -> list[_Figure]:
    return [_Figure(name, run.verdict.faults.counts[fault]) for fault, name in _FAULT_ROWS.items()]


def _summary(run: OutageResult) -> list[_Figure]:
    duplicates, *_ = _faults(run)
    return [
        figure._replace(name=f"{figure.name} {'↑' if figure.is_rate else '↓'}")
        for figure in (*_costs(run), duplicates)
    ]


def _messages(run: OutageResult, kinds: list[str]) -> list[_Figure]:
    return [_Figure(f"messages to {kind}", run.messages.get(kind, 0)) for kind in kinds]


def _notifications(run: OutageResult) -> _Figure:
    return _Figure("notifications, with duplicates", run.verdict.notifications)


def _details(run: OutageResult, scenario: OutageScenario) -> list[_Figure]:
    verdict = run.verdict
    figures = [_Figure("nodes", run.members), _notifications(run)]
    for name, delays_s, within_s in (
        ("first alerts", verdict.first_delays_s, scenario.first_within_s),
        ("later alerts", verdict.later_delays_s, scenario.change_within_s),
        ("resolutions", verdict.delays_s["resolved"], scenario.change_within_s),
    ):
        percentiles = _percentiles(delays_s)
        form = "{:.1f} s" if delays_s else "none"
        figures += [
            _Figure(f"{name} notified", len(delays_s)),
            _Figure(f"median delay of {name}", percentiles.get("p50", 0), form),
            _Figure(f"longest delay of {name} (late after {within_s:g} s)", percentiles.get("max", 0), form),
        ]
    cpu_s = {phase: usage.cpu_s for phase, usage in run.phases.items()}
    return [
        *figures,
        *(
            _Figure(f"CPU of a node while the alerts {phase}", cpu_s.get(phase), "{:.2f} s", is_cost=True)
            for phase in PHASES
        ),
        _Figure("longest wait of a request", run.longest_wait_s * 1000, "{:,.0f} ms"),
        _Figure("longest pause of amfast-load itself", run.longest_pause_s * 1000, "{:,.0f} ms"),
    ]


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
        **{fault: verdict.faults.counts[fault] for fault in ("missing", "late", "wrong")},
        "duplicates": verdict.faults.counts["duplicate"],
        "copied": verdict.faults.counts["duplicate"],
        "examples": verdict.faults.examples,
        "notified": {status: len(delays) for status, delays in verdict.delays_s.items()},
        "delay_s": {status: _percentiles(delays) for status, delays in verdict.delays_s.items()},
        "phases": {phase: asdict(usage) for phase, usage in run.phases.items()},
        "longest_wait_s": run.longest_wait_s,
        "longest_pause_s": run.longest_pause_s,
        "short_flushes": run.short_flushes,
        "bottlenecks": run.bottlenecks,
        "intake": structs.asdict(run.intake) if run.intake else None,
        "messages": run.messages,
        "failed_messages": run.failed_messages,
    }


def _shares(delays_s: list[float]) -> list[tuple[float, float]]:
    """How many per cent have come within each delay."""
    if not delays_s:
        return []
    return [(0, 0), *((percentile(delays_s, half / 2), half / 2) for half in range(201))]
