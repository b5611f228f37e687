"""Runs ``amfast-load outage``: a whole outage or a search, for one program after the other."""

import asyncio
import secrets
import sys
from collections.abc import Sequence
from copy import replace
from typing import Final

from amfast.programs.load.console import in_loop, make_folder, on_signals, show
from amfast.programs.load.outage import report
from amfast.programs.load.outage.alerts import OutageAlerts
from amfast.programs.load.outage.cluster import cluster_of
from amfast.programs.load.outage.flags import OutageSettings, check_programs
from amfast.programs.load.outage.play import Play
from amfast.programs.load.outage.preparation import Preparation
from amfast.programs.load.outage.receiver import receiver
from amfast.programs.load.outage.scenario import OutageScenario
from amfast.programs.load.outage.search import bounds, next_size
from amfast.programs.load.paging import check_nobody_is_paged
from amfast.programs.load.progress import ProgressDisplay
from amfast.programs.load.report import save
from amfast.programs.load.target import Target

_INTERRUPTED: Final = 130


def run(settings: OutageSettings) -> int:
    """Gives the exit status. Raises AmfastError and OSError, after the report of what was done until then."""
    if settings.print_config:
        show(settings.config)
        return 0
    check_programs(settings)
    if settings.report is not None:
        make_folder(settings.report)
    progress = ProgressDisplay(sys.stderr, quiet=settings.quiet)
    runs = _OutageRuns(settings, progress)
    try:
        in_loop(runs.until_signal())
    except asyncio.CancelledError:
        return _INTERRUPTED
    finally:
        progress.end()
        # The files are written without any result too, so that the pass of an earlier run does not stay there.
        if settings.report is not None:
            save(report.files(settings, runs.results), settings.report)
        if any(runs.results.values()):
            show(report.markdown(settings, runs.results))
    return 0 if report.all_passed(runs.results) else 1


class _OutageRuns:
    def __init__(self, settings: OutageSettings, progress: ProgressDisplay) -> None:
        self.results: report.Results = {name: [] for name in settings.programs}
        self._settings = settings
        self._progress = progress

    async def until_signal(self) -> None:
        work = asyncio.create_task(self._all())

        def stop() -> None:
            if not work.cancelling():
                work.cancel()

        on_signals(stop, second_kills=False)  # To end at once would leave the nodes running.
        await work

    async def _all(self) -> None:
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
            await check_nobody_is_paged(targets, settings.scenario.timeout_s, settings.receiver_url)

    async def _run(self, name: str, scenario: OutageScenario) -> None:
        settings = self._settings
        progress = self._progress
        program = settings.programs[name]
        alerts = OutageAlerts(secrets.token_hex(3))
        progress.begin(f"{name}, {scenario.alerts:,} alerts")
        progress.step("preparing the nodes")
        preparation = Preparation(scenario, alerts)

        async def fill(target: Target) -> None:
            await self._check_nobody_is_paged([target])  # A program may bring a file or peers of its own.
            await preparation.set_silences(target)

        async with (
            receiver(settings.receiver) as inbox,
            cluster_of(program, settings, fill) as cluster,
        ):
            await preparation.check_nodes(cluster.targets, settings.config)
            await self._check_nobody_is_paged(cluster.targets)
            await preparation.check_receiver(cluster.targets, inbox, settings.receiver_url)
            if program is None:
                progress.step("setting the silences, which can take a minute to reach all nodes")
                await preparation.set_silences(cluster.targets[0])
            await preparation.wait_for_silences(cluster.targets)
            if not await preparation.wait_for_gossip(cluster.targets):
                progress.step(
                    "/metrics does not show that the gossip is quiet: the silences may cause copies"
                )
            play = Play(scenario, alerts, cluster, preparation.members, inbox, progress)
            try:
                if settings.search:
                    await play.trial(awaits_copies=settings.count_copies or not scenario.allow_copies)
                else:
                    await play.whole()
            finally:
                result = await play.result()
                self.results[name].append(result)
            progress.step(report.outcome(result))
            if not settings.search:
                short_flushes = await preparation.short_flushes(cluster.targets)
                self.results[name][-1] = replace(result, short_flushes=short_flushes)
            if settings.search and program is None:
                await play.clear()
