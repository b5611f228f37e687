"""The faults of a scenario as values: what happens to which nodes and links, and when.

Times are seconds after the start of a run.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Protocol

from tests.sim.network import LinkQuality
from tests.sim.seeds import stream
from tests.sim.world import GossipWorld, seconds

LOSS_TO_BLAME = 0.3
"""With more lost packets than this, nodes may take running nodes for dead."""


class Fault(Protocol):
    """A fault that a scenario injects."""

    def inject(self, world: GossipWorld) -> None:
        """Plan the fault. When it ends, all that it did to links and pauses is undone."""
        ...


@dataclass(frozen=True, slots=True)
class Crash:
    """Processes end at once, and perhaps start again under the same name and address."""

    nodes: tuple[int, ...]
    at_s: float
    back_s: float | None = None
    orderly: bool = False
    """If this is set, the nodes leave the cluster first, as they do on a signal to stop."""

    def inject(self, world: GossipWorld) -> None:
        """Schedule the end of each process, and its restart if there is one."""
        end_process = world.leave if self.orderly else world.crash
        for index in self.nodes:
            world.timeline.at(seconds(self.at_s), end_process, index)
            if self.back_s is not None:
                world.timeline.at(seconds(self.back_s), world.start, index)


@dataclass(frozen=True, slots=True)
class Pause:
    """Processes pause. What they are sent meanwhile is kept for them, or lost."""

    nodes: tuple[int, ...]
    start_s: float
    end_s: float
    keep: bool = True

    def inject(self, world: GossipWorld) -> None:
        """Schedule the pause of each process."""
        for index in self.nodes:
            _during(world, self.start_s, self.end_s, partial(self._begin, world, index))

    def _begin(self, world: GossipWorld, index: int) -> Callable[[], None]:
        world.trouble(index)
        resume = world.pause(index, keep=self.keep)

        def end() -> None:
            resume()
            world.relieve(index)

        return end


@dataclass(frozen=True, slots=True)
class Slow:
    """Processes stall again and again, as with too little processor time.

    The times of running and stalling are uniform, up to a maximum.
    """

    nodes: tuple[int, ...]
    start_s: float
    end_s: float
    run_s_max: float = 1.0
    stall_s_max: float = 2.0

    def inject(self, world: GossipWorld) -> None:
        """Draw and schedule the stalls of each process."""
        for index in self.nodes:
            draw = stream(world.random.getrandbits(64), f"slow {index}").random
            _during(world, self.start_s, self.end_s, partial(_trouble, world, index))
            at_s = self.start_s + draw() * self.run_s_max
            while at_s < self.end_s:
                until_s = min(at_s + draw() * self.stall_s_max, self.end_s)
                _during(world, at_s, until_s, partial(world.pause, index, keep=True))
                at_s = until_s + draw() * self.run_s_max


@dataclass(frozen=True, slots=True)
class Cut:
    """What ``left`` sends to ``right`` is lost, and also the other way round unless the cut is one-way."""

    left: tuple[int, ...]
    right: tuple[int, ...]
    start_s: float
    end_s: float
    one_way: bool = False

    def inject(self, world: GossipWorld) -> None:
        """Schedule the cut in one or both directions."""
        _during(world, self.start_s, self.end_s, partial(world.cut, self.left, self.right))
        if not self.one_way:
            _during(world, self.start_s, self.end_s, partial(world.cut, self.right, self.left))


@dataclass(frozen=True, slots=True)
class LinkConditions:
    """All links have these properties for a while."""

    start_s: float
    end_s: float
    link: LinkQuality

    def inject(self, world: GossipWorld) -> None:
        """Schedule the change of all links."""
        _during(world, self.start_s, self.end_s, partial(self._begin, world))

    def _begin(self, world: GossipWorld) -> Callable[[], None]:
        calm_down = world.change_links(self.link)
        blamed = range(len(world.nodes)) if self.link.loss > LOSS_TO_BLAME else ()
        for index in blamed:
            world.trouble(index)

        def end() -> None:
            calm_down()
            for index in blamed:
                world.relieve(index)

        return end


def _trouble(world: GossipWorld, index: int) -> Callable[[], None]:
    world.trouble(index)
    return lambda: world.relieve(index)


def _during(
    world: GossipWorld, start_s: float, end_s: float, begin: Callable[[], Callable[[], None]]
) -> None:
    """Call ``begin`` at the start. At the end, call what it has returned."""
    start_us, end_us = seconds(start_s), seconds(end_s)
    world.timeline.at(start_us, lambda: world.timeline.at(end_us, begin()))
