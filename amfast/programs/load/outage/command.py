"""Runs ``amfast-load outage``: a whole outage or a search, for one program after the other."""

import asyncio
import sys
import time
from collections.abc import Sequence
from copy import replace
from typing import Final

from amfast.model.errors import AmfastError
from amfast.programs.load.console import in_loop, make_folder, on_signals, show
from amfast.programs.load.identity import ALERTMANAGER, identity_of
from amfast.programs.load.outage import report
from amfast.programs.load.outage.cluster import cluster_of
from amfast.programs.load.outage.flags import OutageSettings, check_programs
from amfast.programs.load.outage.installed import advice_for, installed
from amfast.programs.load.outage.intake import Intake, intake_of
from amfast.programs.load.outage.play import Play
from amfast.programs.load.outage.preparation import Preparation
from amfast.programs.load.outage.receiver import receiver
from amfast.programs.load.outage.scenario import REPEAT_INTERVAL_S, OutageScenario
from amfast.programs.load.outage.search import bounds, next_size
from amfast.programs.load.outage.workload import Workload
from amfast.programs.load.paging import check_nobody_is_paged
from amfast.programs.load.progress import ProgressDisplay
from amfast.programs.load.report import save
from amfast.programs.load.target import Target

_INTERRUPTED: Final = 130


def run(settings: OutageSettings) -> int:
    """Gives the exit status. Raises AmfastError and OSError, after the report of what was done until then."""
    workload = Workload(settings)
    sys.stderr.writelines(f"{warning}\n" for warning in (workload.safe.warnings if workload.safe else ()))
    if len(workload.saved) > settings.scenario.alerts and not settings.size_is_given:
        settings = replace(settings, scenario=replace(settings.scenario, alerts=len(workload.saved)))
    if settings.print_config:
        show(workload.config(settings.scenario))
        return 0
    if settings.compare is not None:
        settings = replace(settings, programs=installed(settings.compare))
    check_programs(settings)
    workload.alerts(settings.scenario)  # It fails here if nobody would be notified.
    if settings.report is not None:
        make_folder(settings.report)
    progress = ProgressDisplay(sys.stderr, quiet=settings.quiet)
    runs = _OutageRuns(settings, workload, progress)
    written = report.OutageReport(settings, workload, runs.results, time.time())
    try:
        in_loop(runs.until_signal())
    except asyncio.CancelledError:
        return _INTERRUPTED
    finally:
        progress.end()
        if any(runs.results.values()):
            if settings.report is not None:  # First, since the terminal may be gone.
                save(written.files(), settings.report)
            show(written.markdown())
            if settings.report is not None:
                progress.begin("the report with its charts")
                progress.step(str(settings.report / "report.md"))
        elif settings.report is not None and (settings.report / "report.md").exists():
            sys.stderr.write(f"The report in {settings.report} is that of an earlier run.\n")
    return 0 if report.all_passed(runs.results) else 1


class _OutageRuns:
    def __init__(self, settings: OutageSettings, workload: Workload, progress: ProgressDisplay) -> None:
        self.results: report.Results = {name: [] for name in settings.programs}
        self._settings = settings
        self._workload = workload
        self._progress = progress
        self._intakes: dict[str, Intake] = {}

    async def until_signal(self) -> None:
        work = asyncio.create_task(self._all())

        def stop() -> None:
            if not work.cancelling():
                work.cancel()

        on_signals(stop, second_kills=False)  # To end at once would leave the nodes running.
        await work

    async def _all(self) -> None:
        # This comes first for all, so that a program that refuses the file does so before the minutes of another.
        for name, program in self._settings.programs.items():
            if program is not None and not self._settings.search:
                try:
                    await self._measure_intake(name, program)
                except AmfastError as error:
                    if self._settings.config_file is None:
                        raise
                    raise AmfastError(f"{error}\n{advice_for(program)}") from None
        for name in self._settings.programs:
            if self._settings.search:
                await self._search(name)
            else:
                await self._run(name, self._settings.scenario)

    async def _search(self, name: str) -> None:
        settings = self._settings
        for _ in range(settings.trials):
            size = next_size(*bounds(self.results[name]), settings.scenario.alerts, settings.max_alerts)
            if size is None:
                return
            await self._run(name, replace(settings.scenario, alerts=size))

    async def _check_nobody_is_paged(self, targets: Sequence[Target]) -> None:
        settings = self._settings
        if not settings.may_page:
            await check_nobody_is_paged(
                targets, settings.scenario.timeout_s, settings.receiver_url, self._workload.mail
            )

    async def _measure_intake(self, name: str, program: str) -> None:
        """One node, which notifies nothing meanwhile."""
        settings = replace(self._settings, nodes=1)
        scenario = settings.scenario
        config = self._workload.config(replace(scenario, group_wait_s=REPEAT_INTERVAL_S))
        self._progress.begin(name)
        async with cluster_of(
            program, settings, config, lambda node: self._check_nobody_is_paged([node])
        ) as cluster:
            [target] = cluster.targets
            identity = await identity_of(target, scenario.timeout_s)
            self._progress.step(identity.age_warning or f"this is {identity}")
            self._progress.step("measuring how fast a node takes and lists the alerts")
            try:
                self._intakes[name] = await intake_of(target, self._workload.alerts(scenario), scenario)
            except AmfastError as error:
                self._progress.step(str(error))  # The outage will show it too, and has a report.

    async def _run(self, name: str, scenario: OutageScenario) -> None:
        settings = self._settings
        progress = self._progress
        workload = self._workload
        program = settings.programs[name]
        alerts = workload.alerts(scenario)
        config = workload.config(scenario)
        progress.begin(f"{name}, {scenario.alerts:,} alerts")
        progress.step("preparing the nodes")
        preparation = Preparation(scenario, alerts)

        async def fill(target: Target) -> None:
            await self._check_nobody_is_paged([target])  # A program may bring a file or peers of its own.
            await preparation.set_silences(target)

        async with (
            receiver(settings.receiver, workload.mail) as inbox,
            cluster_of(program, settings, config, fill) as cluster,
        ):
            await preparation.check_nodes(cluster.targets, None if workload.safe else config)
            await self._check_nobody_is_paged(cluster.targets)
            if not workload.safe:  # The user's routes have no place for the alert that tries the way.
                await preparation.check_receiver(cluster.targets, inbox, settings.receiver_url)
            if program is None:
                progress.step("setting the silences, which can take a minute to reach all nodes")
                await preparation.set_silences(cluster.targets[0])
            await preparation.wait_for_silences(cluster.targets)
            if not await preparation.wait_for_gossip(cluster.targets):
                progress.step(
                    "/metrics does not show that the gossip is quiet: the silences may cause duplicates"
                )
            identity = await identity_of(cluster.targets[0], scenario.timeout_s)
            if identity.product == ALERTMANAGER:  # It does not promise to avoid duplicates.
                scenario = replace(scenario, allow_copies=True)
            play = Play(scenario, alerts, cluster, preparation.members, inbox, progress)
            try:
                if settings.search:
                    await play.trial(awaits_duplicates=settings.count_duplicates or not scenario.allow_copies)
                else:
                    await play.whole()
            finally:
                result = replace(await play.result(), identity=identity, intake=self._intakes.get(name))
                self.results[name].append(result)
            progress.step(report.outcome(result))
            if not settings.search:
                short, failed = await preparation.counters(cluster.targets)
                self.results[name][-1] = replace(result, short_flushes=short, failed_messages=failed)
            if settings.search and program is None:
                await play.clear()
