"""Has flushes wait for each other while memory is short. ``memory/shares.py`` explains lines and reserves.

A flush takes memory for as long as it lasts, and it lasts for as long as its receiver is down. With 50,000 groups, or
one group of 150,000 alerts, that can be more than the alerts themselves take. The gate stands open while all groups
could flush at once. Otherwise each flush asks first:

* A flush begins if its estimate fits above the line.
* Below the line, a small flush begins if one of its alerts may have more of the reserve. So the groups of a flood wait,
  and other groups of the same route pass them. The reserve is large, as a second outage needs it while the flushes of
  the first wait for a receiver that is down.
* Below the line, a large flush begins if it is the only large one of its route and can fit at all. Admission keeps the
  memory for that free (:attr:`Needs.reserved_bytes`). Further ones ask for the reserve, as small ones do.

A flush that waits is made as soon as others have ended, with the alerts as they are then.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from itertools import islice
from typing import Final, Protocol, TypeAlias

from amfast._ext.alerts.group_sizes import text_bytes
from amfast._ext.alerts.grouping import GroupRows
from amfast.dispatch.group_state import BEFORE_DELIVERING, GroupState
from amfast.dispatch.route import Route
from amfast.memory.budget import MemoryBudget
from amfast.memory.shares import Level, Reserves, Shares
from amfast.model.dataclass import dataclass
from amfast.model.named_tuple import NamedTuple
from amfast.model.severity import is_critical
from amfast.runtime.clock import Clock, Timer

RELOAD_BYTES: Final = 600
"""A reload takes this much for each group, because it makes the new ones before it frees the old ones."""
NAME_BYTES: Final = 520
NAME_COPIES: Final = 8
"""A group's names take the first number of bytes, and the second for each letter of its labels. So does a log entry."""
SHORT_TEXT_BYTES: Final = 16 << 10
"""A message for no more text is not estimated. It exists only during an attempt, and those are limited."""
TAKEOVER_BYTES: Final = 3000
"""A flush that still waits when the next one takes over grows by this much, once."""
LARGE_BYTES: Final = 256 << 10
"""A flush that takes more is large."""
SMALL_LINE: Final = 0.20
"""The small flushes of a flood leave this part of the capacity free, for those of other alerts."""
LARGE_LINE: Final = 0.14
"""Large flushes leave this part free, which is room for ``amfast-tool`` in a container of 256 MiB."""
LAST_LINE: Final = 0.05
FLOOD_GROUPS: Final = 2000
"""With less than ``LAST_LINE`` free, no more groups get a first flush if so many of their kind have had one."""
RESERVED_ROUTES: Final = 2
"""Admission keeps room for the large flushes of so many routes, so that one receiver that is down holds up no other."""
LARGE_MARGIN: Final = 0.06
"""Admission keeps up to this part more free for large flushes, so that they too end at about ``LARGE_LINE``."""
LARGE_MARGIN_BYTES: Final = 18 << 20
"""A small node keeps this much instead. The history and the gossip take as much for a large flush on any node."""
FLUSH_RESERVES: Final = Reserves(name=0.18, label_names=0.04, nothing=0.04)
"""Admission charges half a flush to a reserve a third as large, so every alert that it lets in is flushed at once."""
KEPT_FROM_FLOOD: Final = 0.15
"""A name with more than ``FLOOD_GROUPS`` groups does not get this part of the reserve, only what it needs to go on."""
KEPT_FROM_LARGE: Final = FLUSH_RESERVES.name - (LARGE_LINE - LAST_LINE)
"""Large flushes do not get this part, because their line lies lower."""
ROUND_S: Final = 0.05
"""While flushes wait, the gate looks at this interval whether they fit."""
ROUND_FLUSHES: Final = 200
"""It lets at most so many begin in one round, to leave time for requests."""
MEASURED_US: Final = 50_000
MEASURED_US_PER_FLUSH: Final = 10
"""A measurement looks at every flush under way. It holds for the longer of these times, so that it costs little."""
ALLOCATED_US: Final = 2_000_000
"""A flush has taken its memory when it has been delivering for this long. Until then its estimate is set aside."""

_Line: TypeAlias = tuple[Route, *tuple[object, ...]]
"""Groups wait in one line for each route and flood, so that none stands behind another flood."""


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
        self._kept_from_small_bytes = budget.part(SMALL_LINE)
        self._measured_us: int | None = None
        self._lines: dict[_Line, dict[GatedGroup, int]] = {}
        """The groups that wait, in their order, each with the time at which it was due."""
        self._line_of: dict[GatedGroup, _Line] = {}
        self._first_flushes: Counter[int] = Counter()
        """How many have passed, by their route together with the name, and with the label names, of their alerts."""
        self._round: Timer | None = None
        self._is_making_round = False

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
        at_once_bytes = first_flushes_bytes = count = 0
        for group in groups:
            size = self._estimate(group)
            at_once_bytes += size + TAKEOVER_BYTES
            count += 1
            if not group.rows.has_flushed:
                first_flushes_bytes += self.notified_bytes(group.rows.receiver, group.rows.values)
            if size > LARGE_BYTES:
                # A flush that is under way has about half of its estimate already.
                missing_bytes = size // 2 if group.is_flushing else size
                largest[group.route] = max(missing_bytes, largest.get(group.route, 0))
        sizes = sorted(largest.values(), reverse=True)
        # The other routes take turns, and keep only their entries in the log.
        large_bytes = sum(sizes[:RESERVED_ROUTES]) + sum(sizes[RESERVED_ROUTES:]) // 10
        large_bytes += min(large_bytes, max(self._budget.part(LARGE_MARGIN), LARGE_MARGIN_BYTES))
        # What the first flushes will leave behind does not fit well into the gaps that those before them have left.
        kept_bytes = self._budget.part(LARGE_LINE) + first_flushes_bytes // 2
        self._kept_from_small_bytes = max(self._budget.part(SMALL_LINE), kept_bytes)
        return Needs(large_bytes + first_flushes_bytes + count * RELOAD_BYTES, at_once_bytes)

    def notified_bytes(self, receiver: str, values: tuple[str, ...]) -> int:
        """What a group keeps of its first flush: its names, and an entry in the log for each integration."""
        entries = len((self.costs.get(receiver) or ReceiverCost()).messages)
        return (1 + entries) * (NAME_BYTES + NAME_COPIES * sum(map(len, values)))

    def is_waiting(self, group: GatedGroup) -> bool:
        return group in self._line_of

    def waiting(self) -> Iterable[tuple[Route, int, int]]:
        """For each line its route, how many groups wait in it, and the time at which the first was due."""
        return [(line[0], len(groups), next(iter(groups.values()))) for line, groups in self._lines.items()]

    def lets_begin(self, group: GatedGroup, due_us: int) -> bool:
        """Whether a flush may begin now. If not, the gate calls ``group.on_due`` again when it may."""
        if group.is_flushing:
            # A flush that takes over from an earlier one of its group frees nearly as much as it takes.
            if (earlier := self._passed.get(group)) is not None:
                earlier.is_taken_over = True
        elif (line := self._line_to_wait_in(group)) is not None:
            if group not in self._line_of:
                self._line_of[group] = line
                self._lines.setdefault(line, {})[group] = due_us
            self._round = self._round or self._clock.call_later(ROUND_S, self._make_round)
            return False
        self._stop_waiting(group)
        return True

    def _line_to_wait_in(self, group: GatedGroup) -> _Line | None:
        """Decide on a flush. If it may begin, set its estimate aside and return None."""
        now_us = self._clock.monotonic_us()
        holds_us = max(MEASURED_US, MEASURED_US_PER_FLUSH * len(self._passed))
        if self._measured_us is None or now_us - self._measured_us >= holds_us:
            self._measure(now_us)
        if group in self._passed:
            self._release(group)
        size = self._estimate(group)
        line = self._decide_large(group, size) if size > LARGE_BYTES else self._decide_small(group, size)
        if line is None:
            self._passed[group] = _Passed(size, now_us + ALLOCATED_US)
            self._unallocated_bytes += size + TAKEOVER_BYTES
        return line

    def _decide_large(self, group: GatedGroup, size: int) -> _Line | None:
        budget, shares = self._budget, self._shares
        free_bytes = budget.free_bytes - self._unallocated_bytes
        # A flush that succeeds takes less than half its estimate. Beside others it has to fit as a whole.
        needed_bytes = size if self._large_routes else size // 2
        is_first_of_route = group.route not in self._large_routes and needed_bytes <= free_bytes
        fits = is_first_of_route or size <= free_bytes - budget.part(LARGE_LINE)
        fits_reserve = size <= free_bytes - budget.part(LAST_LINE)
        asked_bytes = size + budget.part(KEPT_FROM_LARGE)
        # Rounds are too frequent to look at every alert. That is done each time that the group is due.
        asked = islice(group.rows.stored(), None if fits_reserve and not self._is_making_round else 1)
        line: _Line | None = None
        for labels in (stored.labels for stored in asked):
            if fits or (fits_reserve and shares.refusing_level(labels, asked_bytes) is None):
                shares.charge(group, labels, size, is_from_reserve=not fits)
                self._large_routes.add(group.route)
                return None
            # A huge flush does not hold up one that is merely large.
            line = group.route, size.bit_length(), shares.account_of(labels)
        return line

    def _decide_small(self, group: GatedGroup, size: int) -> _Line | None:
        """The flush may begin if any of its alerts may have the memory."""
        budget = self._budget
        fits = size <= budget.free_bytes - self._unallocated_bytes - self._kept_from_small_bytes
        line: _Line | None = None
        for labels in (stored.labels for stored in group.rows.stored() if size):
            critical = is_critical(labels)
            by_label_names = group.route, critical, tuple(labels)
            by_name = group.route, self._shares.account_of(labels)
            is_flood = self._first_flushes[hash(by_name)] >= FLOOD_GROUPS
            asked_bytes = size + TAKEOVER_BYTES + is_flood * budget.part(KEPT_FROM_FLOOD)
            level = None if fits else self._shares.refusing_level(labels, asked_bytes)
            if level is Level.NAME:
                line = by_name
            elif level is not None:
                line = by_label_names if level is Level.LABEL_NAMES else (group.route, critical)
            elif group.rows.has_flushed or self._may_flush_first(by_name, by_label_names):
                self._shares.charge(group, labels, size + TAKEOVER_BYTES, is_from_reserve=not fits)
                return None
            else:
                line = by_label_names
        return line

    def _may_flush_first(self, by_name: _Line, by_label_names: _Line) -> bool:
        """Count a first flush, unless those of its flood have left more behind than admission has kept free."""
        budget = self._budget
        is_full = budget.free_bytes < budget.part(LAST_LINE)
        if is_full and self._first_flushes[hash(by_label_names)] >= FLOOD_GROUPS:
            return False
        if len(self._first_flushes) > FLOOD_GROUPS:
            self._first_flushes = Counter(dict(self._first_flushes.most_common(FLOOD_GROUPS // 2)))
        self._first_flushes.update((hash(by_name), hash(by_label_names)))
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

    def _stop_waiting(self, group: GatedGroup) -> None:
        if (line := self._line_of.pop(group, None)) is not None:
            del self._lines[line][group]
            if not self._lines[line]:
                del self._lines[line]

    def _make_round(self) -> None:
        """Let the first groups of each line begin, until one has to go on waiting. The shortest lines come first."""
        self._is_making_round = True
        try:
            for groups in sorted(self._lines.values(), key=len):
                for group, due_us in list(islice(groups.items(), ROUND_FLUSHES)):
                    if self.is_open or group.is_halted:
                        self._stop_waiting(group)
                    if not group.is_halted:
                        group.on_due(due_us)
                    if self.is_waiting(group):
                        break
        finally:
            self._is_making_round = False
            self._round = self._clock.call_later(ROUND_S, self._make_round) if self._lines else None

    def forget_ended(self) -> None:
        """Let go of the groups whose flushes have ended, which the gate would else keep until the next one asks."""
        if self.is_open:
            self._first_flushes.clear()
        if self._passed:
            self._measure(self._clock.monotonic_us())
