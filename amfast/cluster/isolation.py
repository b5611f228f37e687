"""Finds out afterwards that this node was cut off from all other members, and that those had not ended.

While a node is alone it cannot tell the two apart. But a member that comes back with the start time that it had before
has been running all the while.
"""

from collections.abc import Callable

from amfast.cluster.roster import STARTED, Roster
from amfast.model.unconfirmed import ALONE_NOTICED_NS
from amfast.runtime.clock import Clock


class Isolation:
    """Calls ``on_over`` with the earliest time at which an isolation may have begun, when it is over."""

    def __init__(self, roster: Roster, clock: Clock, on_over: Callable[[int], None]) -> None:
        self._roster = roster
        self._clock = clock
        self._on_over = on_over
        self._starts = {member.name: member.fields.get(STARTED) for member in roster.others()}
        self._lost: dict[str, tuple[str | None, int]] = {}
        """The start of each member that was lost shortly before or while the node was alone, and when it was lost."""
        self._alone_ns = 0
        roster.watch(self._on_change)

    def _on_change(self, name: str) -> None:
        now_ns = self._clock.now_ns()
        member = self._roster.get(name)
        if member is None:
            self._lost = {
                lost_name: lost
                for lost_name, lost in self._lost.items()
                if lost[1] > now_ns - ALONE_NOTICED_NS
            }
            self._lost[name] = self._starts.pop(name, None), now_ns
            self._alone_ns = 0 if self._starts else now_ns
            return
        start = self._starts[name] = member.fields.get(STARTED)
        if (lost := self._lost.pop(name, None)) is not None and lost[0] == start and self._alone_ns:
            since_ns, self._alone_ns = self._alone_ns - ALONE_NOTICED_NS, 0
            self._on_over(since_ns)
