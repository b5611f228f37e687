"""Has flushes wait for each other while memory is short. ``runtime/memory_shares.py`` explains lines and reserves.

A flush takes memory for as long as it lasts, and it lasts for as long as its receiver is down. With 50,000 groups, or
one group of 150,000 alerts, that can be more than the alerts themselves take. The gate stands open while all groups
could flush at once. Otherwise each flush asks first:

* A flush begins if its estimate fits above the line.
* Below the line, a small flush begins if one of its alerts may have more of the reserve. So the groups of a flood wait,
  and other groups of the same route pass them.
* Below the line, a large flush begins if it is the only large one of its route and can fit at all. Admission keeps the
  memory for that free (:attr:`Needs.reserved_bytes`).

A flush that waits is made as soon as others have ended, with the alerts as they are then.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from itertools import islice
from typing import Final, Protocol

from amfast._ext.alerts.group_sizes import text_bytes
from amfast._ext.alerts.grouping import GroupRows
from amfast.dispatch.group_state import BEFORE_DELIVERING, GroupState
from amfast.dispatch.route import Route
from amfast.model.dataclass import dataclass
from amfast.model.named_tuple import NamedTuple
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.memory_budget import MemoryBudget
from amfast.runtime.memory_shares import Reserves, Shares

RELOAD_BYTES: Final = 600
"""A reload takes this much for each group, because it makes the new ones before it frees the old ones."""
NOTIFIED_BYTES: Final = 1200
"""A group keeps this much of its first flush: its names, and its entry in the notification log."""
SHORT_TEXT_BYTES: Final = 16 << 10
"""A message for no more text is not estimated. It exists only during an attempt, and those are limited."""
TAKEOVER_BYTES: Final = 3000
"""A flush that still waits when the next one takes over grows by this much, once."""
LARGE_BYTES: Final = 256 << 10
"""A flush that takes more is large."""
FLUSH_LINE: Final = 0.14
"""Flushes leave this part of the capacity free, which is room for ``amfast-tool`` in a container of 256 MiB."""
RESERVED_ROUTES: Final = 2
"""Admission keeps room for the large flushes of so many routes, so that one receiver that is down holds up no other."""
LARGE_MARGIN: Final = 0.06
"""Admission keeps up to this part more free for large flushes, so that they too end at about ``FLUSH_LINE``."""
FLUSH_RESERVES: Final = Reserves(name=0.03, label_names=0.01, nothing=0.01)
ROUND_S: Final = 0.05
"""While flushes wait, the gate looks at this interval whether they fit."""
ROUND_FLUSHES: Final = 200
"""It lets at most so many begin in one round, to leave time for requests."""
MEASURED_US: Final = 50_000
MEASURED_US_PER_FLUSH: Final = 10
"""A measurement looks at every flush under way. It holds for the longer of these times, so that it costs little."""
ALLOCATED_US: Final = 2_000_000
"""A flush has taken its memory when it has been delivering for this long. Until then its estimate is set aside."""


class GatedGroup(Protocol):
    """See :class:`amfast.dispatch.group.Group`."""

    state: GroupState

    @property
    def rows(self) -> GroupRows: ...

    @property
    def route(self) -> Route: ...

    @property
    def is_flushing(self) -> bool: ...

    @property
    def is_halted(self) -> bool: ...

    def on_due(self, due_us: int, /) -> None: ...


class ReceiverCost(NamedTuple):
    """What a flush to a receiver and its fallback takes: in any case, for each alert, and for its messages."""

    flush_bytes: int = 0
    alert_bytes: int = 0
    messages: tuple[Callable[[int], int], ...] = ()
    """For each integration, this gives the bytes of a message from the bytes of the alerts' texts."""


class Needs(NamedTuple):
    """What the groups of a dispatcher will take besides the memory that they have."""

    reserved_bytes: int = 0
    """The largest flushes, what the first flushes leave behind, and a reload."""
    at_once_bytes: int = 0
    """All flushes at the same time."""
    groups: int = 0


@dataclass(slots=True)
class _Passed:
    """A flush that the gate has let begin."""

    size: int
    allocated_us: int
    """From this time on, a measurement includes the flush."""
    is_taken_over: bool = False


class FlushGate:
    """One gate serves all dispatchers of a node. While ``is_open``, groups do not ask."""

    def __init__(self, budget: MemoryBudget, clock: Clock) -> None:
        self._budget = budget
        self._clock = clock
        self.is_open = True
        self.costs: Mapping[str, ReceiverCost] = {}
        """By the names of the receivers in force."""
        self._shares = Shares(budget, FLUSH_RESERVES)
        self._passed: dict[GatedGroup, _Passed] = {}
        self._large_routes: set[Route] = set()
        """The routes on which a large flush is under way."""
        self._unallocated_bytes = 0
        self._measured_us: int | None = None
        self._waiting: dict[Route, dict[GatedGroup, int]] = {}
        """The groups that wait, in their order, each with the time at which it was due."""
        self._round: Timer | None = None

    def _estimate(self, group: GatedGroup) -> int:
        """How many bytes a flush of a group takes at most."""
        rows = group.rows
        flush_bytes, alert_bytes, messages = self.costs.get(rows.receiver) or ReceiverCost()
        size = flush_bytes + alert_bytes * len(rows)
        if messages and (texts := text_bytes(rows)) > SHORT_TEXT_BYTES:
            size += sum(message_bytes(texts) for message_bytes in messages)
        return size

    def survey(self, groups: Iterable[GatedGroup]) -> Needs:
        """Add up the estimates of all groups."""
        largest: dict[Route, int] = {}
        at_once_bytes = count = unflushed = 0
        for group in groups:
            size = self._estimate(group)
            at_once_bytes += size + TAKEOVER_BYTES
            count += 1
            unflushed += not group.rows.has_flushed
            if size > LARGE_BYTES:
                # A flush that is under way has about half of its estimate already.
                missing_bytes = size // 2 if group.is_flushing else size
                largest[group.route] = max(missing_bytes, largest.get(group.route, 0))
        sizes = sorted(largest.values(), reverse=True)
        # The other routes take turns, and keep only their entries in the log.
        large_bytes = sum(sizes[:RESERVED_ROUTES]) + sum(sizes[RESERVED_ROUTES:]) // 10
        large_bytes += min(large_bytes, self._budget.part(LARGE_MARGIN))
        reserved_bytes = large_bytes + count * RELOAD_BYTES + unflushed * NOTIFIED_BYTES
        return Needs(reserved_bytes, at_once_bytes, count)

    def is_waiting(self, group: GatedGroup) -> bool:
        return group in self._waiting.get(group.route, ())

    def waiting(self) -> Iterable[tuple[Route, int, int]]:
        """Each route whose groups wait, with their number and the time at which the first was due."""
        return [(route, len(groups), next(iter(groups.values()))) for route, groups in self._waiting.items()]

    def lets_begin(self, group: GatedGroup, due_us: int) -> bool:
        """Whether a flush may begin now. If not, the gate calls ``group.on_due`` again when it may."""
        route = group.route
        # A flush that takes over from an earlier one of its group frees nearly as much as it takes.
        if group.is_flushing and (earlier := self._passed.get(group)) is not None:
            earlier.is_taken_over = True
        if group.is_flushing or self._finds_room(group):
            if self.is_waiting(group):
                self._stop_waiting(route, group)
            return True
        self._waiting.setdefault(route, {}).setdefault(group, due_us)
        self._round = self._round or self._clock.call_later(ROUND_S, self._make_round)
        return False

    def _finds_room(self, group: GatedGroup) -> bool:
        """Decide on a flush, and set its estimate aside if it may begin."""
        now_us = self._clock.monotonic_us()
        holds_us = max(MEASURED_US, MEASURED_US_PER_FLUSH * len(self._passed))
        if self._measured_us is None or now_us - self._measured_us >= holds_us:
            self._measure(now_us)
        if group in self._passed:
            self._release(group)
        size = self._estimate(group)
        free_bytes = self._budget.free_bytes - self._unallocated_bytes
        fits = size <= free_bytes - self._budget.part(FLUSH_LINE)
        if size > LARGE_BYTES:
            # A flush that succeeds takes less than half its estimate. Beside others it has to fit as a whole.
            needed_bytes = size if self._large_routes else size // 2
            if not (fits or (needed_bytes <= free_bytes and group.route not in self._large_routes)):
                return False
            self._large_routes.add(group.route)
        elif group.rows and size:
            all_labels = (stored.labels for stored in group.rows.stored())
            granted = (each for each in all_labels if fits or self._shares.refusing_level(each, size) is None)
            if (labels := next(granted, None)) is None:
                return False
            self._shares.charge(group, labels, size, is_from_reserve=not fits)
        self._passed[group] = _Passed(size, now_us + ALLOCATED_US)
        self._unallocated_bytes += size + TAKEOVER_BYTES
        return True

    def _measure(self, now_us: int) -> None:
        """Forget the flushes that have ended, and find out what the others have yet to take."""
        self._measured_us = now_us
        self._unallocated_bytes = 0
        self._large_routes.clear()
        for group, passed in list(self._passed.items()):
            if not group.is_flushing:
                self._release(group)
                continue
            if group.state in BEFORE_DELIVERING:
                passed.allocated_us = now_us + ALLOCATED_US
            if now_us < passed.allocated_us:
                self._unallocated_bytes += passed.size
            elif passed.size > LARGE_BYTES:
                self._unallocated_bytes += passed.size // 4  # A large flush grows while it retries.
            if not passed.is_taken_over:
                self._unallocated_bytes += TAKEOVER_BYTES
            if passed.size > LARGE_BYTES:
                self._large_routes.add(group.route)
        self._budget.measure()

    def _release(self, group: GatedGroup) -> None:
        del self._passed[group]
        self._shares.release(group)

    def _stop_waiting(self, route: Route, group: GatedGroup) -> None:
        del self._waiting[route][group]
        if not self._waiting[route]:
            del self._waiting[route]

    def _make_round(self) -> None:
        """Let the first groups of each route begin, until one has to go on waiting."""
        for route, groups in list(self._waiting.items()):
            for group, due_us in list(islice(groups.items(), ROUND_FLUSHES)):
                if self.is_open or group.is_halted:
                    self._stop_waiting(route, group)
                if not group.is_halted:
                    group.on_due(due_us)
                if self.is_waiting(group):
                    break
        self._round = self._clock.call_later(ROUND_S, self._make_round) if self._waiting else None

    def forget_ended(self) -> None:
        """Let go of the groups whose flushes have ended, which the gate would else keep until the next one asks."""
        if self._passed:
            self._measure(self._clock.monotonic_us())
