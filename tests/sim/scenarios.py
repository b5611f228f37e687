"""Named scenarios: how many nodes, for how long, and what goes wrong meanwhile."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

from amfast.model.errors import AmfastError
from tests.sim.faults import Crash, Cut, Fault, LinkConditions, Pause, Slow
from tests.sim.network import LinkQuality
from tests.sim.seeds import stream
from tests.sim.timing import GossipTiming


@dataclass(frozen=True, slots=True)
class Scenario:
    """A run without its seed. After ``duration_s`` all faults are over, and the cluster has to settle."""

    name: str
    nodes: int
    duration_s: float
    faults: tuple[Fault, ...] = ()
    link: LinkQuality = LinkQuality()  # noqa: RUF009 - frozen
    drift_ppm: int = 0
    """How much faster or slower clocks may run."""
    join_s: float | None = None
    """The time within which all nodes start and join; None if they begin as a settled cluster."""
    update_every_s: float = 5.0
    """Seconds between two writes to the user state."""
    timing: GossipTiming = field(default_factory=GossipTiming)


Maker = Callable[[int, float, Random], Scenario]


def _draw_nodes(nodes: int, share: float, random: Random) -> tuple[int, ...]:
    """Draw a share of the nodes: at least one, and never all."""
    return tuple(sorted(random.sample(range(nodes), max(1, min(nodes - 1, round(nodes * share))))))


def _rest(nodes: int, excluded: tuple[int, ...]) -> tuple[int, ...]:
    return tuple(sorted(set(range(nodes)) - set(excluded)))


def _steady(nodes: int, duration_s: float, _: Random) -> Scenario:
    """Nothing goes wrong."""
    return Scenario("steady", nodes, duration_s)


def _join_storm(nodes: int, duration_s: float, _: Random) -> Scenario:
    """All nodes start within five seconds and join the first three."""
    return Scenario("join-storm", nodes, duration_s, join_s=min(5.0, duration_s / 2))


def _kill(nodes: int, duration_s: float, random: Random) -> Scenario:
    """One node crashes."""
    return Scenario("kill", nodes, duration_s, (Crash((random.randrange(nodes),), duration_s / 4),))


def _kill_many(nodes: int, duration_s: float, random: Random) -> Scenario:
    """A third of the nodes crash in the same moment."""
    return Scenario(
        "kill-many", nodes, duration_s, (Crash(_draw_nodes(nodes, 1 / 3, random), duration_s / 4),)
    )


def _loss(percent: int) -> Maker:
    def make(nodes: int, duration_s: float, _: Random) -> Scenario:
        weather = LinkConditions(0.0, duration_s, LinkQuality(loss=percent / 100))
        return Scenario(f"loss-{percent}", nodes, duration_s, (weather,))

    make.__doc__ = f"""{percent} % of all packets are lost."""
    return make


def _slow_nodes(nodes: int, duration_s: float, random: Random) -> Scenario:
    """A tenth of the nodes stall for up to two seconds again and again."""
    fault = Slow(_draw_nodes(nodes, 0.1, random), duration_s / 8, duration_s * 7 / 8)
    return Scenario("slow-nodes", nodes, duration_s, (fault,))


def _partition(nodes: int, duration_s: float, random: Random) -> Scenario:
    """A third of the nodes is cut off from the rest, for half the time."""
    minority = _draw_nodes(nodes, 1 / 3, random)
    fault = Cut(minority, _rest(nodes, minority), duration_s / 4, duration_s * 3 / 4)
    return Scenario("partition", nodes, duration_s, (fault,))


def _one_way_partition(nodes: int, duration_s: float, random: Random) -> Scenario:
    """One node hears everybody and is heard by nobody, for half the time."""
    mute = _draw_nodes(nodes, 0.0, random)
    fault = Cut(mute, _rest(nodes, mute), duration_s / 4, duration_s * 3 / 4, one_way=True)
    return Scenario("one-way-partition", nodes, duration_s, (fault,))


def _flapping_link(nodes: int, duration_s: float, random: Random) -> Scenario:
    """The link between two nodes fails every other three seconds."""
    left, right = random.sample(range(nodes), 2)
    period_s = 3.0
    times = range(1, int(duration_s / period_s) - 1, 2)
    faults = tuple(Cut((left,), (right,), period_s * turn, period_s * (turn + 1)) for turn in times)
    return Scenario("flapping-link", nodes, duration_s, faults)


def _pause(nodes: int, duration_s: float, random: Random) -> Scenario:
    """A tenth of the nodes stands still, half of them keeping their input: first briefly, then until declared dead."""
    keeps, loses = _draw_nodes(nodes, 0.05, random), _draw_nodes(nodes, 0.05, random)
    spans = ((duration_s / 8, duration_s / 8 + 3), (duration_s / 4, duration_s * 3 / 4))
    faults = [Pause(keeps, start, end) for start, end in spans]
    faults += [Pause(loses, start, end, keep=False) for start, end in spans]
    return Scenario("pause", nodes, duration_s, tuple(faults))


def _restart_wave(nodes: int, duration_s: float, random: Random) -> Scenario:
    """One node after the other is stopped and started again, every second one crashing."""
    gap_s = duration_s * 0.9 / nodes
    order = random.sample(range(nodes), nodes)
    faults = tuple(
        Crash((index,), gap_s * turn, gap_s * turn + min(5.0, duration_s * 0.05), orderly=turn % 2 == 0)
        for turn, index in enumerate(order)
    )
    return Scenario("restart-wave", nodes, duration_s, faults)


def _clock_skew(nodes: int, duration_s: float, _: Random) -> Scenario:
    """Clocks run fast or slow by up to 5 %."""
    return Scenario("clock-skew", nodes, duration_s, drift_ppm=50_000)


def _heal_and_check(nodes: int, duration_s: float, random: Random) -> Scenario:
    """Two halves, each losing a node and both written to, come together again."""
    left = _draw_nodes(nodes, 0.5, random)
    right = _rest(nodes, left)
    cut = Cut(left, right, duration_s / 8, duration_s)
    killed = Crash((left[0], right[0]), duration_s / 2)
    return Scenario("heal-and-check", nodes, duration_s, (cut, killed), update_every_s=2.0)


def _swarm(nodes: int, duration_s: float, random: Random) -> Scenario:
    """Every fault and its probability is drawn from the seed."""
    faults: list[Fault] = [LinkConditions(0.0, duration_s, _weather(random))]
    for _ in range(random.randrange(6)):
        start_s = random.uniform(0, duration_s * 0.8)
        end_s = random.uniform(start_s, duration_s)
        faults.append(_drawn_fault(nodes, start_s, end_s, random))
    return Scenario(
        "swarm",
        nodes,
        duration_s,
        tuple(faults),
        drift_ppm=random.choice((0, 0, 100, 20_000)),
        join_s=random.choice((None, duration_s / 8)),
        update_every_s=random.uniform(0.5, 10),
    )


def _weather(random: Random) -> LinkQuality:
    return LinkQuality(
        floor_us=random.randrange(50, 5_000),
        jitter_us=random.randrange(10, 20_000),
        loss=random.choice((0.0, random.uniform(0, 0.05), random.uniform(0, 0.3))),
        duplicate=random.choice((0.0, random.uniform(0, 0.2))),
        reorder=random.choice((0.0, random.uniform(0, 0.2))),
        reorder_us=random.randrange(1_000, 400_000),
    )


def _drawn_fault(nodes: int, start_s: float, end_s: float, random: Random) -> Fault:
    victims = _draw_nodes(nodes, random.choice((0.0, 0.1, 0.3)), random)
    match random.randrange(6):
        case 0:
            return Crash(victims, start_s, random.choice((None, end_s)), orderly=random.random() < 0.5)
        case 1:
            return Crash(victims, start_s, end_s)
        case 2:
            return Pause(victims, start_s, end_s, keep=random.random() < 0.5)
        case 3:
            return Slow(victims, start_s, end_s, random.uniform(0.1, 3), random.uniform(0.1, 5))
        case 4:
            return Cut(victims, _rest(nodes, victims), start_s, end_s, one_way=random.random() < 0.5)
        case _:
            far_side = _draw_nodes(nodes, random.uniform(0, 0.5), random)
            one_way = random.random() < 0.5
            return Cut(victims, tuple(set(far_side) - set(victims)), start_s, end_s, one_way=one_way)


SCENARIOS: dict[str, Maker] = {
    "steady": _steady,
    "join-storm": _join_storm,
    "kill": _kill,
    "kill-many": _kill_many,
    "loss-10": _loss(10),
    "loss-30": _loss(30),
    "slow-nodes": _slow_nodes,
    "partition": _partition,
    "one-way-partition": _one_way_partition,
    "flapping-link": _flapping_link,
    "pause": _pause,
    "restart-wave": _restart_wave,
    "clock-skew": _clock_skew,
    "swarm": _swarm,
    "heal-and-check": _heal_and_check,
}
"""A scenario draws from the seed whatever its maker does not fix. Any ``loss-N`` is possible, too."""


def scenario(name: str, nodes: int, duration_s: float, seed: int) -> Scenario:
    """Return the scenario of that name. Raises AmfastError when there is none."""
    maker = SCENARIOS.get(name)
    loss = re.fullmatch(r"loss-([0-9]{1,2})", name)
    if maker is None and loss is not None:
        maker = _loss(int(loss[1]))
    if maker is None:
        raise AmfastError(f"unknown scenario {name!r}; there are {', '.join(SCENARIOS)} and loss-N")
    return maker(nodes, duration_s, stream(seed, "scenario"))
