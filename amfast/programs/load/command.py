"""Runs ``amfast-load``: one load test, a comparison of two servers, or an outage."""

import json
import sys
from collections.abc import Sequence

from amfast.model.errors import AmfastError
from amfast.programs.load import pairs, report
from amfast.programs.load.console import in_loop, make_folder, on_signals, show
from amfast.programs.load.flags import LoadOptions, ServerComparison, parse
from amfast.programs.load.measure import MeasuredRun, measured
from amfast.programs.load.outage import command as outage
from amfast.programs.load.outage.flags import OutageSettings
from amfast.programs.load.plan import Plan
from amfast.programs.load.process import server_pid
from amfast.programs.load.progress import ProgressDisplay
from amfast.programs.load.run import LoadRun, check_targets


def run(args: Sequence[str]) -> int:
    """Run the load test. Gives 1 if requests failed. Raises AmfastError and OSError."""
    options = parse(args)
    if isinstance(options, OutageSettings):
        return outage.run(options)
    progress = ProgressDisplay(sys.stderr, quiet=options.quiet)
    if options.report is not None:
        make_folder(options.report)  # fails now, not after an hour
    if options.versus is not None:
        return _compare(options, options.versus, progress)
    measured_run = in_loop(_single_run(options.plan, progress))
    progress.end()
    show(report.markdown(measured_run))
    if options.report is not None:
        report.write(measured_run, options.report)
    return 1 if measured_run.outcome.tally.problems else 0


async def _single_run(plan: Plan, progress: ProgressDisplay) -> MeasuredRun:
    await check_targets(plan)
    run = LoadRun(plan, progress)
    on_signals(run.stop)
    pid = server_pid(plan.targets[0]) if len(plan.targets) == 1 else None
    return await measured(run.go, pid, 0.0)


def _compare(options: LoadOptions, versus: ServerComparison, progress: ProgressDisplay) -> int:
    pairs.use_core(versus)
    run_pairs = in_loop(_turns(options.plan, versus, progress))
    progress.end()
    if not run_pairs:
        raise AmfastError("stopped before the first pair was done: there is nothing to compare")
    text = pairs.markdown(run_pairs, versus)
    show(text)
    if options.report is not None:
        plot = pairs.plot(run_pairs)
        links = "".join(f"\n![{name}]({name})\n" for name in plot)
        report_json = json.dumps(pairs.comparison(run_pairs, versus), indent=2) + "\n"
        report.save({"report.md": text + links, "report.json": report_json, **plot}, options.report)
    has_problems = any(
        turn.outcome.tally.problems for pair in run_pairs for turn in (pair.first, pair.against)
    )
    return 1 if has_problems else 0


async def _turns(plan: Plan, versus: ServerComparison, progress: ProgressDisplay) -> list[pairs.RunPair]:
    def make(turn: Plan, label: str) -> LoadRun:
        progress.begin(label)
        return LoadRun(turn, progress)

    turns = pairs.PairRunner(plan, versus, make)
    on_signals(turns.stop)
    return await turns.go()
