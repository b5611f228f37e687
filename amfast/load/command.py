"""Runs ``amfast-load``: one load test, a comparison of two servers, or an outage."""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence

from amfast.load import pairs, report
from amfast.load.console import in_loop, make_folder, on_signals, show
from amfast.load.flags import LoadOptions, ServerComparison, parse
from amfast.load.measure import MeasuredRun, measured
from amfast.load.outage import command as outage
from amfast.load.outage.flags import OutageSettings
from amfast.load.plan import Plan
from amfast.load.process import server_pid
from amfast.load.progress import ProgressDisplay
from amfast.load.run import LoadRun
from amfast.model.errors import AmfastError


def run(args: Sequence[str]) -> int:
    """Run the load test. Gives 1 if requests failed. Raises AmfastError and OSError."""
    asked = parse(args)
    if isinstance(asked, OutageSettings):
        return outage.run(asked)
    progress = ProgressDisplay(sys.stderr, quiet=asked.quiet)
    if asked.report is not None:
        make_folder(asked.report)  # fails now, not after an hour
    if asked.versus is not None:
        return _compare(asked, asked.versus, progress)
    found = in_loop(_single_run(asked.plan, progress))
    progress.end()
    show(report.markdown(found))
    if asked.report is not None:
        report.write(found, asked.report)
    return 1 if found.outcome.tally.problems else 0


async def _single_run(plan: Plan, progress: ProgressDisplay) -> MeasuredRun:
    run = LoadRun(plan, progress)
    on_signals(run.stop)
    pid = server_pid(plan.targets[0]) if len(plan.targets) == 1 else None
    return await measured(run.go, pid, 0.0)


def _compare(asked: LoadOptions, versus: ServerComparison, progress: ProgressDisplay) -> int:
    pairs.use_core(versus)
    found = in_loop(_turns(asked.plan, versus, progress))
    progress.end()
    if not found:
        raise AmfastError("stopped before the first pair was done: there is nothing to compare")
    text = pairs.markdown(found, versus)
    show(text)
    if asked.report is not None:
        plot = pairs.plot(found)
        links = "".join(f"\n![{name}]({name})\n" for name in plot)
        data = json.dumps(pairs.comparison(found, versus), indent=2) + "\n"
        report.save({"report.md": text + links, "report.json": data, **plot}, asked.report)
    return 1 if any(one.outcome.tally.problems for pair in found for one in (pair.first, pair.against)) else 0


async def _turns(plan: Plan, versus: ServerComparison, progress: ProgressDisplay) -> list[pairs.RunPair]:
    def make(turn: Plan, label: str) -> LoadRun:
        progress.begin(label)
        return LoadRun(turn, progress)

    turns = pairs.PairRunner(plan, versus, make)
    on_signals(turns.stop)
    return await turns.go()
