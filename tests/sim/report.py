"""Makes tables and plots of the simulated gossip, for sizes of clusters, lost packets and slow nodes."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from amfast.programs.svg import Curve, chart
from tests.sim.faults import Crash, Fault, LinkConditions, Slow
from tests.sim.measure import middle
from tests.sim.network import LinkQuality
from tests.sim.run import GossipResult, run
from tests.sim.scenarios import Scenario
from tests.sim.seeds import stream
from tests.sim.table import aligned, number
from tests.sim.timing import GossipTiming

LOSSES = (0.0, 0.05, 0.1, 0.15, 0.2, 0.25, 0.3)
SLOW_SHARES = (0.0, 0.02, 0.05, 0.1, 0.2, 0.3)

_SIZE_RUN_S = 90.0
_KILLS_S = (20.0, 50.0)
_FALSE_RUN_S = 300.0
_HOUR_S = 3600.0
_NO_UPDATES = float("inf")
_TIMING = GossipTiming()

Progress = Callable[[str], None]


@dataclass(frozen=True, slots=True)
class SizeRow:
    """The results for one size of cluster: medians of all seeds, in seconds.

    Traffic is that at rest, per node and second.
    """

    nodes: int
    update_half_s: float | None
    update_most_s: float | None
    update_all_s: float | None
    updates: int
    updates_by_gossip: int
    """Updates that all nodes had within the time for gossip. The others waited for a push/pull."""
    ticking_half_s: float | None
    ticking_all_s: float | None
    """These are the times until half and all of the nodes had an update, with ``GossipTiming.idle_ticks``."""
    death_first_s: float | None
    death_all_s: float | None
    deaths: int
    packets: float
    packet_bytes: float
    stream_bytes: float


@dataclass(frozen=True, slots=True)
class FalseRow:
    """Wrong beliefs about running nodes, per node and hour."""

    share: float
    """The share of lost packets, or of nodes that stall."""
    suspicions: float
    deaths: float
    deaths_of_well: float
    """Deaths of nodes that did not stall, declared by nodes that did not."""


@dataclass(frozen=True, slots=True)
class CurveData:
    """The data of all curves."""

    seeds: int
    nodes_for_faults: int
    sizes: tuple[SizeRow, ...]
    loss: tuple[FalseRow, ...]
    slow: tuple[FalseRow, ...]
    violations: int


def report(sizes: Sequence[int], seeds: int, nodes_for_faults: int, progress: Progress) -> CurveData:
    """Run all scenarios of the report. ``progress`` gets a line for each run."""
    runs = _SeededRuns(seeds, progress)
    size_rows = tuple(_size_row(nodes, runs) for nodes in sizes)
    loss = tuple(_false_row(share, _lossy(nodes_for_faults, share), runs) for share in LOSSES)
    slow = tuple(_false_row(share, _slow(nodes_for_faults, share), runs) for share in SLOW_SHARES)
    return CurveData(seeds, nodes_for_faults, size_rows, loss, slow, runs.violations)


class _SeededRuns:
    """Runs a scenario once for each seed."""

    def __init__(self, seeds: int, progress: Progress) -> None:
        self.violations = 0
        self._seeds = seeds
        self._progress = progress

    def of(self, make: Callable[[int], Scenario]) -> Iterator[GossipResult]:
        for seed in range(1, self._seeds + 1):
            scenario = make(seed)
            self._progress(f"{scenario.name}, {scenario.nodes} nodes, seed {seed}")
            result = run(scenario, seed)
            self.violations += result.violations
            yield result


def _size_row(nodes: int, runs: _SeededRuns) -> SizeRow:
    def busy(seed: int, timing: GossipTiming = _TIMING) -> Scenario:
        victims = stream(seed, "victims").sample(range(nodes), len(_KILLS_S))
        kills = tuple(Crash((victim,), at_s) for victim, at_s in zip(victims, _KILLS_S, strict=True))
        return Scenario("updates and deaths", nodes, _SIZE_RUN_S, kills, update_every_s=1.7, timing=timing)

    results = list(runs.of(busy))
    ticking = runs.of(lambda seed: busy(seed, GossipTiming(idle_ticks=True)))
    ticking_spreads = [spread for result in ticking for spread in result.spreads]
    at_rest = list(runs.of(lambda _: Scenario("at rest", nodes, _SIZE_RUN_S, update_every_s=_NO_UPDATES)))
    node_seconds = sum(result.virtual_s for result in at_rest) * nodes
    spreads = [spread for result in results for spread in result.spreads]
    deaths = [death for result in results for death in result.detections]
    bound_s = _TIMING.spread_us(nodes) / 1e6
    return SizeRow(
        nodes=nodes,
        update_half_s=middle(spread.half_s for spread in spreads),
        update_most_s=middle(spread.most_s for spread in spreads),
        update_all_s=middle(spread.all_s for spread in spreads),
        updates=len(spreads),
        updates_by_gossip=sum(spread.all_s <= bound_s for spread in spreads),
        ticking_half_s=middle(spread.half_s for spread in ticking_spreads),
        ticking_all_s=middle(spread.all_s for spread in ticking_spreads),
        death_first_s=middle(death.first_s for death in deaths),
        death_all_s=middle(death.all_s for death in deaths),
        deaths=len(deaths),
        packets=sum(result.packets for result in at_rest) / node_seconds,
        packet_bytes=sum(result.packet_bytes for result in at_rest) / node_seconds,
        stream_bytes=sum(result.stream_bytes for result in at_rest) / node_seconds,
    )


def _lossy(nodes: int, share: float) -> Callable[[int], Scenario]:
    faults: tuple[Fault, ...] = (LinkConditions(0.0, _FALSE_RUN_S, LinkQuality(loss=share)),)
    name = f"{share:.0%} loss"
    return lambda _: Scenario(name, nodes, _FALSE_RUN_S, faults, update_every_s=_NO_UPDATES)


def _slow(nodes: int, share: float) -> Callable[[int], Scenario]:
    def make(seed: int) -> Scenario:
        slow_nodes = tuple(sorted(stream(seed, "slow").sample(range(nodes), round(share * nodes))))
        faults: tuple[Fault, ...] = (Slow(slow_nodes, 0.0, _FALSE_RUN_S, run_s_max=0.5, stall_s_max=5.0),)
        return Scenario(f"{share:.0%} slow", nodes, _FALSE_RUN_S, faults, update_every_s=_NO_UPDATES)

    return make


def _false_row(share: float, make: Callable[[int], Scenario], runs: _SeededRuns) -> FalseRow:
    results = list(runs.of(make))
    node_hours = sum(result.virtual_s * result.nodes for result in results) / _HOUR_S
    return FalseRow(
        share,
        sum(result.suspicions for result in results) / node_hours,
        sum(result.false_deaths for result in results) / node_hours,
        sum(result.false_deaths_of_well for result in results) / node_hours,
    )


def tables(curves: CurveData) -> str:
    """Return the tables of the report."""
    sizes = [
        ("nodes", "half", "99%", "all", "by gossip", "half*", "all*", "death", "all", "packets", "UDP", "TCP")
    ]
    sizes += [
        (
            str(row.nodes),
            number(row.update_half_s, 3),
            number(row.update_most_s, 3),
            number(row.update_all_s, 3),
            f"{row.updates_by_gossip}/{row.updates}",
            number(row.ticking_half_s, 3),
            number(row.ticking_all_s, 3),
            number(row.death_first_s),
            number(row.death_all_s),
            number(row.packets),
            number(row.packet_bytes, 0),
            number(row.stream_bytes, 0),
        )
        for row in curves.sizes
    ]
    parts = [
        f"By size ({curves.seeds} seeds; seconds to half, 99 %, all; at rest packets and bytes per node and second)",
        aligned(sizes),
        "* woken at every gossip tick, as memberlist is",
    ]
    for fault_name, rows in (("loss", curves.loss), ("slow nodes", curves.slow)):
        parts += [
            f"\nBy {fault_name} ({curves.nodes_for_faults} nodes, {curves.seeds} seeds; per node and hour)",
            aligned(_false_table(fault_name, rows)),
        ]
    return "\n".join([*parts, f"\nviolations  {curves.violations}"])


def _false_table(fault_name: str, rows: Sequence[FalseRow]) -> list[tuple[str, ...]]:
    head = (fault_name, "suspicions", "false deaths", "of untroubled")
    body = [
        (f"{row.share:.0%}", number(row.suspicions), number(row.deaths, 3), number(row.deaths_of_well, 3))
        for row in rows
    ]
    return [head, *body]


def plots(curves: CurveData) -> dict[str, str]:
    """Return the text of each SVG file by its name."""
    return {
        "gossip-updates.svg": chart(
            "Time until an update has reached the nodes",
            "nodes",
            "seconds (median)",
            [
                _curve("half", curves.sizes, lambda row: row.update_half_s),
                _curve("99 %", curves.sizes, lambda row: row.update_most_s),
                _curve("all", curves.sizes, lambda row: row.update_all_s),
                _curve("half, ticking", curves.sizes, lambda row: row.ticking_half_s),
                _curve("all, ticking", curves.sizes, lambda row: row.ticking_all_s),
            ],
            log_x=True,
        ),
        "gossip-deaths.svg": chart(
            "Time until a crash is declared a death",
            "nodes",
            "seconds (median)",
            [
                _curve("first node", curves.sizes, lambda row: row.death_first_s),
                _curve("all nodes", curves.sizes, lambda row: row.death_all_s),
                Curve(
                    "expected",
                    [(row.nodes, expected_death_s(row.nodes)) for row in curves.sizes],
                    dashed=True,
                ),
            ],
            log_x=True,
        ),
        "gossip-wire.svg": chart(
            "Traffic of a cluster at rest",
            "nodes",
            "payload bytes per node and second",
            [
                _curve("UDP", curves.sizes, lambda row: row.packet_bytes),
                _curve("TCP (push/pull)", curves.sizes, lambda row: row.stream_bytes),
            ],
            log_x=True,
        ),
        "gossip-loss.svg": _false_chart(
            "False deaths when packets are lost", "packets lost, %", curves.loss, split=False
        ),
        "gossip-slow.svg": _false_chart(
            "False deaths when nodes stall", "stalling nodes, %", curves.slow, split=True
        ),
    }


def expected_death_s(nodes: int) -> float:
    """Return the average time from a crash to the first declaration, if others confirm the suspicion in time.

    All nodes probe one node at random times, once an interval together. So the first probe comes after one interval,
    and fails after another. The suspicion then lasts four times max(1, log10 n) intervals.
    """
    interval_s = _TIMING.probe_interval_us / 1e6
    return 2 * interval_s + _TIMING.suspicion_us(nodes)[0] / 1e6


def _curve(name: str, rows: Sequence[SizeRow], value: Callable[[SizeRow], float | None]) -> Curve:
    return Curve(name, [(row.nodes, y) for row in rows if (y := value(row)) is not None])


def _false_chart(title: str, x_label: str, rows: Sequence[FalseRow], *, split: bool) -> str:
    lines = [Curve("all" if split else "false deaths", [(100 * row.share, row.deaths) for row in rows])]
    if split:
        lines.append(Curve("of untroubled", [(100 * row.share, row.deaths_of_well) for row in rows]))
    return chart(title, x_label, "false deaths per node and hour", lines)


def write(curves: CurveData, folder: Path) -> list[Path]:
    """Write the plots. Raises OSError."""
    folder.mkdir(parents=True, exist_ok=True)
    paths = []
    for name, text in plots(curves).items():
        paths.append(folder / name)
        paths[-1].write_text(text)
    return paths


def as_json(curves: CurveData) -> dict[str, object]:
    """Return the report as values for JSON."""
    return asdict(curves)
