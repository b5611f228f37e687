"""Plays an outage against a prepared cluster: all three phases, or its beginning alone as a trial."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from math import inf
from typing import Final

from amfast.programs.load.outage.alerts import NumberedAlerts
from amfast.programs.load.outage.cluster import Cluster, Usage
from amfast.programs.load.outage.generator import Generator
from amfast.programs.load.outage.ledger import Ledger, OutageVerdict
from amfast.programs.load.outage.preparation import after_the_run, past_end, stamp_in
from amfast.programs.load.outage.receiver import Inbox
from amfast.programs.load.outage.result import OutageResult
from amfast.programs.load.outage.scenario import REPEATS, OutageScenario
from amfast.programs.load.process import runnable_s
from amfast.programs.load.progress import ProgressDisplay

_TICK_S: Final = 0.02
_OWN_SHARE: Final = 0.1
"""The receiver says so if it has used up this share of the tolerance itself."""
_BUSY_SHARE: Final = 0.8
"""A second is busy if this program has worked or waited for a CPU for this share of it."""
_OTHER_FILES: Final = 64


class Play:
    """One run. The outage begins when this is made."""

    def __init__(
        self,
        scenario: OutageScenario,
        alerts: NumberedAlerts,
        cluster: Cluster,
        members: int,
        inbox: Inbox,
        progress: ProgressDisplay,
    ) -> None:
        self._scenario = scenario
        self._cluster = cluster
        self._members = members
        self._inbox = inbox
        self._progress = progress
        self._followers_s = scenario.followers_s(members)
        self._ledger = Ledger(scenario, alerts, members, time.monotonic())
        self._generator = Generator(alerts, cluster.targets, scenario.timeout_s)
        self._firing: list[tuple[range, str]] = []
        """The alerts that fire, with their ``startsAt``, the oldest first."""
        self._all_due_s = inf
        self._has_ended = False
        self._problems: list[str] = []
        self._phases: dict[str, Usage] = {}
        self._timeline: list[tuple[float, float]] = []
        self._longest_pause_s = 0.0
        self._longest_busy_s = 0.0

    async def whole(self) -> None:
        """The alerts begin, last and resolve. Then the last node gets its turn to send duplicates."""
        scenario = self._scenario
        async with self._watched():
            async with self._phase("begin"), self._slot(scenario.phase_s):
                await self._begin(range(scenario.alerts))
            async with self._phase("last"):
                for _ in range(REPEATS):
                    async with self._slot(scenario.phase_s / REPEATS):
                        await self._repeat()
            async with self._phase("resolve"), self._slot(scenario.phase_s):
                await self._resolve()
                due_s = time.monotonic() + scenario.change_within_s
            self._progress.step("waiting for late notifications and duplicates")
            verdict = await self._verdict()
            if verdict.awaited or verdict.faults.counts["missing"]:
                await _sleep_until(due_s + self._followers_s)
            else:
                await _sleep_until(self._duplicates_until_s())

    async def trial(self, *, awaits_duplicates: bool) -> None:
        """The alerts begin, and all are due with the first notifications. The first failure ends the trial."""
        within_s = self._scenario.first_within_s
        self._all_due_s = self._ledger.began_s + within_s
        self._progress.step("the alerts begin")
        async with self._watched():
            try:
                await asyncio.wait_for(self._begin(range(self._scenario.alerts)), within_s)
            except TimeoutError:
                self._problems.append(f"the alerts were not taken within {within_s:g} s")
                return
            await self._until_failure(self._all_due_s)
            if awaits_duplicates and not (await self._verdict()).faults.failures:
                await self._until_failure(self._duplicates_until_s())

    async def clear(self) -> None:
        """Resolve the alerts of a trial, and wait until nodes that go on running have notified that."""
        self._progress.step("resolving the alerts of the trial")
        async with self._watched():
            await self._resolve()
            await asyncio.sleep(self._scenario.change_within_s + self._followers_s)

    async def result(self) -> OutageResult:
        """What was seen until now."""
        failed = [f"{text} ({count:,} requests)" for text, count in self._generator.problems.most_common(5)]
        return OutageResult(
            alerts=self._scenario.alerts,
            members=self._members,
            verdict=await self._verdict(),
            stopped=not self._has_ended,
            problems=self._problems + failed,
            bottlenecks=self._bottlenecks(),
            phases=self._phases,
            longest_wait_s=self._generator.longest_wait_s,
            longest_pause_s=self._longest_pause_s,
            timeline=self._timeline.copy(),
            messages=dict(sorted(self._inbox.messages.items())),
        )

    async def _begin(self, numbers: range) -> None:
        starts_at = stamp_in(0)
        self._firing.append((numbers, starts_at))
        await self._generator.send(numbers, starts_at, after_the_run(self._scenario), self._ledger.begins)

    async def _repeat(self) -> None:
        """The oldest alerts end, the others are sent again, and new ones begin."""
        replaced = self._scenario.replaced
        oldest, starts_at = self._firing[0]
        self._firing[0] = oldest[replaced:], starts_at
        await self._generator.send(oldest[:replaced], starts_at, past_end(starts_at), self._ledger.ends)
        for numbers, starts_at in self._firing:
            await self._generator.send(numbers, starts_at, after_the_run(self._scenario))
        newest, _ = self._firing[-1]
        await self._begin(range(newest.stop, newest.stop + replaced))

    async def _resolve(self) -> None:
        for numbers, starts_at in self._firing:
            await self._generator.send(numbers, starts_at, past_end(starts_at), self._ledger.ends)

    def _duplicates_until_s(self) -> float:
        """The last node has had its turn by then, also if it is slower than the first."""
        return self._ledger.last_news_s + self._followers_s + self._scenario.tolerance_s / 2

    async def _until_failure(self, until_s: float) -> None:
        while time.monotonic() < until_s:
            if self._ledger.faults.failures or self._generator.problems:
                return
            await asyncio.sleep(_TICK_S)

    async def _verdict(self) -> OutageVerdict:
        now_s = time.monotonic()
        await self._inbox.read_all(self._ledger.read)
        # Many alerts take seconds to judge, in which the receiver must go on answering.
        return await asyncio.to_thread(self._ledger.verdict, now_s, self._all_due_s)

    @asynccontextmanager
    async def _phase(self, name: str) -> AsyncIterator[None]:
        self._progress.step(f"the alerts {name} ({self._scenario.phase_s:g} s)")
        before = self._cluster.usage()
        yield
        if before and (after := self._cluster.usage()):
            self._phases[name] = Usage(after.cpu_s - before.cpu_s, after.memory_mib)

    @asynccontextmanager
    async def _slot(self, seconds: float) -> AsyncIterator[None]:
        """Make the block last ``seconds``, and note a problem if it takes longer.

        Delays count from a request, so a target must not pass by holding up the requests.
        """
        began_s = time.monotonic()
        yield
        if (took_s := time.monotonic() - began_s) > seconds:
            self._problems.append(f"the alerts of {seconds:g} s were taken in {took_s:.1f} s")
        await _sleep_until(began_s + seconds)

    @asynccontextmanager
    async def _watched(self) -> AsyncIterator[None]:
        try:
            async with asyncio.TaskGroup() as group:
                tasks = [
                    group.create_task(self._inbox.read_when_quiet(self._ledger.read)),
                    group.create_task(self._generator.probe(self._scenario.probe_interval_s)),
                    group.create_task(self._watch_pauses()),
                    group.create_task(self._watch_busy_seconds()),
                    group.create_task(self._watch_seconds()),
                ]
                yield
                for task in tasks:
                    task.cancel()
            self._has_ended = True
        finally:
            self._generator.close()

    async def _watch_pauses(self) -> None:
        while True:
            due_s = time.monotonic() + _TICK_S
            await asyncio.sleep(_TICK_S)
            self._longest_pause_s = max(self._longest_pause_s, time.monotonic() - due_s)

    async def _watch_busy_seconds(self) -> None:
        """A receiver that is short of CPU slows the nodes down without ever making a long pause."""
        in_a_row_s = 0.0
        while True:
            began_s = time.monotonic()
            runnable_before_s = runnable_s()
            await asyncio.sleep(1)
            took_s = time.monotonic() - began_s
            is_busy = runnable_s() - runnable_before_s > _BUSY_SHARE * took_s
            in_a_row_s = in_a_row_s + took_s if is_busy else 0.0
            self._longest_busy_s = max(self._longest_busy_s, in_a_row_s)

    async def _watch_seconds(self) -> None:
        ledger = self._ledger
        initial_usage = self._cluster.usage()
        while True:
            at_s = time.monotonic() - ledger.began_s
            counts = ledger.faults.counts
            if initial_usage and (usage := self._cluster.usage()):
                self._timeline.append((at_s, usage.cpu_s - initial_usage.cpu_s))
            self._progress.show(
                f"{at_s:.0f} s  {ledger.notifications:,} notifications, {counts['duplicate']:,} duplicates, "
                f"{counts['wrong']:,} wrong; {self._generator.problems.total():,} requests failed"
            )
            await asyncio.sleep(1)

    def _bottlenecks(self) -> list[str]:
        generator = self._generator
        inbox = self._inbox
        notable_s = _OWN_SHARE * self._scenario.tolerance_s
        notes = []
        if generator.busy_s > max(self._scenario.tolerance_s, generator.sending_s) / 2:
            notes.append(
                f"The generator was a bottleneck: it worked or waited for a CPU during {generator.busy_s:.1f} s "
                f"of the {generator.sending_s:.1f} s in which it sent alerts."
            )
        if self._longest_pause_s > notable_s:
            notes.append(
                f"The receiver was a bottleneck: it did not listen for {self._longest_pause_s:.1f} s."
            )
        elif self._longest_busy_s > self._scenario.tolerance_s / 2:
            notes.append(
                f"The receiver was a bottleneck: it was short of CPU for {self._longest_busy_s:.0f} s."
            )
        if inbox.connections_max + _OTHER_FILES >= inbox.open_files_max:
            notes.append(
                f"The receiver was a bottleneck: it may open only {inbox.open_files_max} files (ulimit -n)."
            )
        return notes


async def _sleep_until(moment_s: float) -> None:
    await asyncio.sleep(max(0.0, moment_s - time.monotonic()) + _TICK_S)  # Timers may fire a little early.
