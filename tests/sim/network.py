"""The simulated network: delays, losses, duplicates and cuts."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from math import log
from typing import Protocol

from tests.sim.clock import Scheduler
from tests.sim.seeds import stream


@dataclass(frozen=True, slots=True)
class LinkQuality:
    """The properties of every link.

    A delay is that of one way: a fixed part and an exponential one, in microseconds.
    """

    floor_us: int = 300
    jitter_us: int = 700
    """The mean of the exponential part. This alone changes the order of packets sometimes."""
    loss: float = 0.0
    duplicate: float = 0.0
    reorder: float = 0.0
    """The share of packets that are delayed by up to ``reorder_us`` more."""
    reorder_us: int = 50_000


class Endpoint(Protocol):
    """A process with an address."""

    index: int

    @property
    def listening(self) -> bool:
        """Return whether the process has its port open."""
        ...

    def packet(self, source: int, data: bytes) -> None:
        """Receive one datagram."""
        ...

    def stream(self, request: bytes, answer: Callable[[bytes], None]) -> None:
        """Receive the request of a stream.

        Call ``answer`` once, now or later. An empty answer closes the stream without one.
        """
        ...


Filter = Callable[[int, int, bytes], bool]
"""A filter gets source, target and data, and says whether a datagram or one half of a stream gets through."""


class SimNetwork:
    """Carries data between nodes, which are named by their index. Cuts and links may change at any time."""

    def __init__(self, timeline: Scheduler, seed: int, link: LinkQuality) -> None:
        self.timeline = timeline
        self.packets = self.packet_bytes = 0
        """The datagrams that were sent and their bytes, including lost ones."""
        self.streams = self.stream_bytes = 0
        """The streams that were opened, and the bytes that both sides wrote."""
        self.delivered = 0
        self.filter: Filter | None = None
        """An experiment can set this to treat some packets worse than others."""
        self.targets: dict[bytes, Endpoint] = {}
        self._cuts: list[tuple[frozenset[int], frozenset[int]]] = []
        self._delay_draw = stream(seed, "delay").random
        self._loss_draw = stream(seed, "loss").random
        self._duplicate_draw = stream(seed, "duplicate").random
        self._reorder_draw = stream(seed, "reorder").random
        self.link = link

    # Changes

    def cut(self, sources: Iterable[int], targets: Iterable[int]) -> Callable[[], None]:
        """Stop everything that goes from one node to another. Returns a function that ends this."""
        pair = (frozenset(sources), frozenset(targets))
        self._cuts.append(pair)
        return lambda: self._cuts.remove(pair)

    def barred(self, index: int) -> int:
        """Return the number of nodes with which a node cannot talk in at least one direction.

        Overlapping cuts count twice.
        """
        return sum(
            len(far)
            for sources, targets in self._cuts
            for near, far in ((sources, targets), (targets, sources))
            if index in near
        )

    # Delivery

    def delay_us(self) -> int:
        """Return the delay of the next packet."""
        link = self.link
        delay_us = link.floor_us + int(-log(1.0 - self._delay_draw()) * link.jitter_us)
        if link.reorder and self._reorder_draw() < link.reorder:
            delay_us += int(self._reorder_draw() * link.reorder_us)
        return delay_us

    def passes(self, source: int, target: int, data: bytes) -> bool:
        """Return whether a packet gets through."""
        for sources, targets in self._cuts:
            if source in sources and target in targets:
                return False
        loss = self.link.loss
        if loss and self._loss_draw() < loss:
            return False
        return self.filter is None or self.filter(source, target, data)

    def send(self, source: int, data: bytes, ip: bytes) -> None:
        """Send a datagram."""
        self.packets += 1
        self.packet_bytes += len(data)
        target = self.targets[ip]
        if not self.passes(source, target.index, data):
            return
        self.delivered += 1
        timeline = self.timeline
        timeline.at(timeline.now_us + self.delay_us(), target.packet, source, data)
        duplicate = self.link.duplicate
        if duplicate and self._duplicate_draw() < duplicate:
            timeline.at(timeline.now_us + self.delay_us(), target.packet, source, data)
