"""The members of the cluster and their states (docs/development/alertmanager/gossip.md, Members)."""

from typing import Final, NamedTuple, final

ALIVE: Final = 0
SUSPECT: Final = 1
DEAD: Final = 2
LEFT: Final = 3

class Event(NamedTuple):
    """An event for the layer above. Its ``kind`` determines which fields are set.

    ``join``, ``update``: name, ip, port. ``leave``: the same, and value (1 if the member announced it).
    ``user``: data. ``alive``: name (an alive message was processed, before the incarnation test).
    ``conflict``: name, ip, port (the refused address), data (meta data), value (incarnation).
    ``ping``: name, value (round trip in microseconds). ``refuted``: value (the new incarnation).
    ``suspect``: name. ``dead``: name. ``tcp_only``: name (UDP does not reach it, TCP does).
    """

    kind: str
    name: str = ""
    ip: bytes = b""
    port: int = 0
    data: bytes = b""
    value: int = 0

def suspicion_span_us(members: int, probe_interval_us: int) -> tuple[int, int]:
    """Return the shortest and the longest duration of a suspicion in a table of this many entries."""

def suspicion_total_us(shortest_us: int, longest_us: int, confirmations: int, confirmations_max: int) -> int:
    """Return the duration of a suspicion after so many confirmations."""

@final
class State:
    """The state of the membership. Only compiled modules use this class, through state.pxd."""

    def __init__(self, seed: int, bind_port: int, probe_interval_us: int) -> None: ...
