"""Measures how long deaths took to be noticed, and updates to spread."""

from collections.abc import Iterable
from dataclasses import dataclass
from math import ceil
from statistics import median

from amfast._ext.gossip.swim import Event
from tests.sim.clock import MILLION
from tests.sim.node import SimNode, index_of
from tests.sim.world import GossipWorld


@dataclass(frozen=True, slots=True)
class Detection:
    """Seconds from a crash until the first node, half of them, and all of them had declared the node dead."""

    node: int
    first_s: float
    half_s: float
    all_s: float


@dataclass(frozen=True, slots=True)
class Spread:
    """Seconds from a write until half of the nodes, 99 % of them, and all of them had the update."""

    key: str
    half_s: float
    most_s: float
    all_s: float


class Deaths:
    """Counts declarations of death, right and wrong ones."""

    def __init__(self, world: GossipWorld) -> None:
        self._world = world
        self._crashes: dict[int, tuple[int, int]] = {}
        self._declared: dict[int, dict[int, int]] = {}
        self.false_deaths = 0
        """This counts declarations of death of nodes whose process ran."""
        self.false_deaths_of_well = 0
        """This counts the false deaths in which neither of the two nodes was slow, paused or cut off."""
        self.false_names: set[str] = set()
        self.suspicions = 0
        """This counts suspicions of nodes whose process ran."""
        world.watchers.setdefault("dead", []).append(self._on_dead)
        world.watchers.setdefault("suspect", []).append(self._on_suspect)
        world.end_watchers.append(self._on_crash)

    def _on_crash(self, node: SimNode) -> None:
        self._crashes[node.index] = (self._world.now_us, node.life)
        self._declared[node.index] = {}

    def _on_suspect(self, _: SimNode, event: Event) -> None:
        self.suspicions += self._world.nodes[index_of(event.name)].listening

    def _on_dead(self, observer: SimNode, event: Event) -> None:
        target = index_of(event.name)
        now_us = self._world.now_us
        if not self._world.nodes[target].listening:
            self._declared.get(target, {}).setdefault(observer.index, now_us)
            return
        self.false_deaths += 1
        self.false_names.add(event.name)
        well_since_us = self._world.well_since_us
        self.false_deaths_of_well += (
            well_since_us(target) is not None and well_since_us(observer.index) is not None
        )

    def detections(self) -> list[Detection]:
        """Return the crashes that every node that ran throughout has detected. Restarted nodes are left out."""
        detections = []
        for target, (crashed_us, life) in self._crashes.items():
            declared = self._declared[target]
            nodes = [node for node in self._world.running() if node.up_since_us <= crashed_us]
            if (
                not nodes
                or self._world.nodes[target].life != life
                or any(node.index not in declared for node in nodes)
            ):
                continue
            first, half, everybody = _marks(
                [declared[node.index] for node in nodes], crashed_us, (0.0, 0.5, 1.0)
            )
            detections.append(Detection(target, first, half, everybody))
        return detections


class Updates:
    """Records which node got which update when."""

    def __init__(self, world: GossipWorld) -> None:
        self._world = world
        self._issued_us: dict[str, int] = {}
        self._arrivals_us: dict[str, dict[int, int]] = {}
        world.update_watchers.append(self._on_update)
        world.news_watchers.append(self._on_news)

    def _on_update(self, node: SimNode, key: str) -> None:
        self._issued_us[key] = self._world.now_us
        self._arrivals_us[key] = {node.index: self._world.now_us}

    def _on_news(self, node: SimNode, key: str) -> None:
        self._arrivals_us[key].setdefault(node.index, self._world.now_us)

    def spreads(self) -> list[Spread]:
        """Return the spread of each update that has reached all nodes that have run since it was written."""
        spreads = []
        for key, issued_us in self._issued_us.items():
            arrivals_us = self._arrivals_us[key]
            nodes = [node for node in self._world.running() if node.up_since_us <= issued_us]
            if nodes and all(node.index in arrivals_us for node in nodes):
                marks = _marks([arrivals_us[node.index] for node in nodes], issued_us, (0.5, 0.99, 1.0))
                spreads.append(Spread(key, *marks))
        return spreads


def _marks(times_us: list[int], since_us: int, shares: Iterable[float]) -> list[float]:
    """Return the seconds until each share of the nodes was reached."""
    times_us.sort()
    last = len(times_us) - 1
    ranks = (min(last, max(0, ceil(share * len(times_us)) - 1)) for share in shares)
    return [(times_us[rank] - since_us) / MILLION for rank in ranks]


def middle(values: Iterable[float]) -> float | None:
    """Return the median; None if there are no values."""
    values = list(values)
    return median(values) if values else None
