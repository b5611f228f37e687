"""Drives the membership core from the event loop's reader and timer.

With a compiled clock and socket, an uneventful probe and its ack call no Python. Two kinds of events are routine, and
only counted: the ack of a steady member, and a copy of an update that this node has gossiped lately.
"""

from collections.abc import Callable
from typing import Protocol, final

from amfast._ext.containers.histogram import Histogram
from amfast._ext.gossip.swim import Core, Dial, Event

class _Timer(Protocol):
    def cancel(self) -> None: ...

class _Clock(Protocol):
    def monotonic_us(self) -> int: ...
    def call_later(self, seconds: float, callback: Callable[[], object], /) -> _Timer: ...

class _Network(Protocol):
    def receive(self, core: Core, now_us: int, /) -> None: ...
    def send(self, core: Core, /) -> None: ...

class _MessageCounts(Protocol):
    received: int
    received_bytes: int

@final
class Driver:
    """Keeps one timer for the next deadline of the core, and carries out what the core decides.

    ``on_events`` gets the events that are not routine. ``on_left`` is called when the node's leave has been sent.
    """

    def __init__(
        self,
        clock: _Clock,
        network: _Network,
        *,
        on_events: Callable[[list[Event]], object],
        on_dial: Callable[[Dial], object],
        on_left: Callable[[], object],
    ) -> None: ...
    def attach(self, core: Core, steady_members: dict[str, Histogram], updates: _MessageCounts) -> None:
        """Drive this core from now on.

        ``steady_members`` has the histograms of round trips by name, and the caller keeps it up to date.
        ``updates`` counts the copies of known updates.
        """
    def close(self) -> None:
        """Cancel the timer. From now on :meth:`pump` and :meth:`arm` do nothing."""
    def broadcast(self, part: bytes) -> None:
        """Queue an update that this node has merged or written. Raises ValueError if it fits in no packet."""
    def on_readable(self) -> None:
        """Give the core the datagrams that are waiting, and :meth:`pump`."""
    def pump(self) -> None:
        """Do what the core has decided since the last call, and :meth:`arm`."""
    def arm(self) -> None:
        """Set the timer to the next deadline of the core."""
