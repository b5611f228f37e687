"""Runs the same load against two servers, pair by pair, and compares them by ratios.

What disturbs the machine disturbs both runs of a pair. So a ratio within a pair says more than two separate figures.
"""

import asyncio
import os
import statistics
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from copy import replace
from dataclasses import dataclass, field
from typing import Any, Final

from msgspec import structs

from amfast.model.errors import AmfastError
from amfast.programs.load.flags import ServerComparison
from amfast.programs.load.identity import Identity, caption, heading, identity_of, titles_of
from amfast.programs.load.measure import MeasuredRun, measured
from amfast.programs.load.plan import Plan
from amfast.programs.load.process import ServerProcess, server_pid
from amfast.programs.load.report import as_json, machine, plan_text
from amfast.programs.load.run import LoadRun, check_targets
from amfast.programs.load.target import Target, parse_target
from amfast.programs.svg import Bar, bars

Measure = Callable[[MeasuredRun], float | None]
_RATE: Final = "alerts a second"
MEASURES: Final[dict[str, Measure]] = {
    _RATE: lambda run: run.alerts_per_s,
    "CPU time of the server, µs an alert": lambda run: run.cpu_us_per_alert,
    "POST p50, ms": lambda run: run.post_ms(50.0),
    "POST p99, ms": lambda run: run.post_ms(99.0),
    "GET p50, ms": lambda run: run.get_ms(50.0),
    "GET p99, ms": lambda run: run.get_ms(99.0),
    "memory growth, bytes an alert": lambda run: run.bytes_per_alert,
    "memory of the server, MiB": lambda run: run.cost.rss_after / 2**20 if run.cost else None,
}
"""The figures that are compared. A lower one is better for all but the rate."""


@dataclass(frozen=True, slots=True)
class RunPair:
    """Two runs, one right after the other."""

    first: MeasuredRun
    against: MeasuredRun
    identities: tuple[Identity, ...] = field(default=(Identity(), Identity()))


@dataclass(frozen=True, slots=True)
class PairedFigure:
    """One figure over all pairs. A ratio says how many times better the first server is."""

    name: str
    first: float
    """The median of the first server."""
    against: float
    ratio: float
    ratio_min: float
    ratio_max: float


class PairRunner:
    """Runs the pairs. After ``stop``, the pair that is running is left out."""

    def __init__(self, plan: Plan, versus: ServerComparison, run: Callable[[Plan, str], LoadRun]) -> None:
        self._plan = plan
        self._versus = versus
        self._new_run = run
        self._running: LoadRun | None = None
        self._stopped = False
        self._identities: dict[str, Identity] = {}

    def stop(self) -> None:
        """Finish what is under way and end."""
        self._stopped = True
        if self._running is not None:
            self._running.stop()

    async def go(self) -> list[RunPair]:
        """Run all pairs.

        The order changes from pair to pair. Raises AmfastError if a server cannot be reached or started.
        """
        versus = self._versus
        pairs = list[RunPair]()
        for number in range(versus.pairs):
            order = [versus.server, versus.against]
            if number % 2:
                order.reverse()
            runs = []
            for command_or_address in order:
                label = f"pair {number + 1} of {versus.pairs}"
                runs.append(await self._run_turn(command_or_address, label))
                if self._stopped:
                    return pairs
            if number % 2:
                runs.reverse()
            pairs.append(
                RunPair(runs[0], runs[1], (self._identities[versus.server], self._identities[versus.against]))
            )
        return pairs

    def _plan_for(self, *targets: Target) -> Plan:
        token = self._plan.targets[0].token
        return replace(self._plan, targets=tuple(replace(target, token=token) for target in targets))

    async def _run_turn(self, command_or_address: str, label: str) -> MeasuredRun:
        async with _server(command_or_address, self._versus.cores) as (target, pid):
            # A running server is checked in the other's turn too: the two may be peers, and a refusal comes early.
            both = (self._versus.server, self._versus.against)
            running = [parse_target(text) for text in both if "{port}" not in text]
            await check_targets(self._plan_for(*dict.fromkeys([target, *running])))
            plan = self._plan_for(target)
            self._identities[command_or_address] = identity = await identity_of(
                plan.targets[0], plan.timeout_s
            )
            await asyncio.sleep(self._versus.pause_s)
            self._running = run = self._new_run(plan, f"{label}, {identity}")
            if self._stopped:
                run.stop()
            return await measured(run.go, pid, self._versus.pause_s)


@asynccontextmanager
async def _server(
    command_or_address: str, cores: tuple[int, int] | None
) -> AsyncIterator[tuple[Target, int | None]]:
    """A server that is started here, or a running one."""
    if "{port}" in command_or_address:
        core = cores[0] if cores else None
        async with ServerProcess(command_or_address, core) as server:
            yield server.target, server.pid
    else:
        target = parse_target(command_or_address)
        yield target, server_pid(target)


def use_core(versus: ServerComparison) -> None:
    """Send from the core that was chosen. Raises AmfastError if this machine does not have it."""
    if versus.cores is not None:
        if not hasattr(os, "sched_setaffinity"):
            raise AmfastError("--cores: this system cannot keep programs on a processor; leave the flag out")
        available = os.sched_getaffinity(0)
        if not set(versus.cores) <= available:
            raise AmfastError(f"--cores: this machine has the processors {sorted(available)}")
        os.sched_setaffinity(0, {versus.cores[1]})


def rows(pairs: Sequence[RunPair]) -> list[PairedFigure]:
    """One row for each figure that both servers have."""
    figures = []
    for name, measure in MEASURES.items():
        values = [(measure(pair.first), measure(pair.against)) for pair in pairs]
        comparable = [
            (first, against)
            for first, against in values
            if first is not None and against is not None and first > 0 and against > 0
        ]
        if comparable:
            ratios = [first / against if name == _RATE else against / first for first, against in comparable]
            first, against = (statistics.median(column) for column in zip(*comparable, strict=True))
            figures.append(
                PairedFigure(name, first, against, statistics.median(ratios), min(ratios), max(ratios))
            )
    return figures


def markdown(pairs: Sequence[RunPair], versus: ServerComparison) -> str:
    """The comparison as Markdown."""
    problems = sum(run.outcome.tally.problems for pair in pairs for run in (pair.first, pair.against))
    noun = "pair" if len(pairs) == 1 else "pairs"
    identities = pairs[0].identities
    first, against = titles = titles_of(identities)
    lines = [
        "# Two servers in turns",
        "",
        *heading(dict(zip(titles, identities, strict=True)), _began_s(pairs)),
        f"| measure | {first} | {against} | ratio | smallest | largest |",
        "| --- | ---: | ---: | ---: | ---: | ---: |",
    ]
    lines += [
        f"| {row.name} | {row.first:,.2f} | {row.against:,.2f} | {row.ratio:.2f} | {row.ratio_min:.2f} "
        f"| {row.ratio_max:.2f} |"
        for row in rows(pairs)
    ]
    lines += [
        "",
        f"{len(pairs)} {noun}, {problems} requests failed or were refused. The figures are medians.",
        f"A ratio says how many times better {first} is, and is taken within each pair. Below 1, it is worse.",
        "",
        f"- {first}: `{versus.server}`",
        f"- {against}: `{versus.against}`",
        "",
        plan_text(pairs[0].first.outcome.plan, "each server"),
    ]
    return "\n".join([*lines, ""])


def _began_s(pairs: Sequence[RunPair]) -> float:
    return pairs[0].first.outcome.began_ns / 1e9


def comparison(pairs: Sequence[RunPair], versus: ServerComparison) -> dict[str, Any]:
    """The comparison, ready for ``json.dumps``."""
    return {
        "first": versus.server,
        "against": versus.against,
        "programs": dict(zip(("first", "against"), map(structs.asdict, pairs[0].identities), strict=True)),
        "machine": machine(),
        "measures": {
            row.name: {
                "first": row.first,
                "against": row.against,
                "ratio": {"median": row.ratio, "min": row.ratio_min, "max": row.ratio_max},
            }
            for row in rows(pairs)
        },
        "pairs": [{"first": as_json(pair.first), "against": as_json(pair.against)} for pair in pairs],
    }


def plot(pairs: Sequence[RunPair]) -> dict[str, str]:
    """The ratios as an SVG file."""
    ratio_bars = [
        Bar(row.name.partition(",")[0], row.ratio, row.ratio_min, row.ratio_max) for row in rows(pairs)
    ]
    if not ratio_bars:
        return {}
    first, against = titles_of(pairs[0].identities)
    below = caption(pairs[0].identities, _began_s(pairs))
    return {
        "ratios.svg": bars(f"{first} beside {against}", f"times better that {first} is", ratio_bars, below)
    }
