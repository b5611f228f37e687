"""Has the flushes of a flood of small groups take turns while memory is short.

A flush lasts for as long as its receiver is down, and 50,000 of them take several times what their alerts do. The gate
stands open while all groups could flush at once. Otherwise a small group waits only if all of this is true:

* its flush does not fit above ``FLOOD_LINE``, beside those that are under way;
* all its alerts are part of a flood: their accounts have had their share of the reserve, or have groups that wait;
* its route has ``FEW_FLUSHES`` under way, or as many alerts in groups of its size.

It is flushed as soon as others have ended, with the alerts as they are then.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from itertools import islice
from typing import Protocol

from amfast._ext.alerts.grouping import GroupRows
from amfast.memory import FEW_FLUSHES, SMALL_GROUP_ALERTS, TURN_S
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ALERT_BYTES, WAITING_BYTES
from amfast.memory.shares import Shares
from amfast.runtime.clock import Clock, Timer


class GatedGroup(Protocol):
    """See :class:`amfast.dispatch.group.Group`."""

    @property
    def rows(self) -> GroupRows: ...

    @property
    def route(self) -> Hashable: ...

    @property
    def is_flushing(self) -> bool: ...

    @property
    def is_delivering(self) -> bool: ...

    @property
    def is_halted(self) -> bool: ...

    def on_due(self, due_us: int, /) -> None: ...


class FlushGate:
    """One gate serves all dispatchers of a node. While ``is_open``, groups do not ask."""

    def __init__(self, budget: MemoryBudget, clock: Clock) -> None:
        self._clock = clock
        self.is_open = True
        self.room_bytes = 0
        """What the flushes of small groups may take above ``FLOOD_LINE``."""
        self.integrations: Mapping[str, int] = {}
        """By receiver, the number of integrations that a flush may wait for."""
        self.passed: dict[GatedGroup, int] = {}
        """What is set aside for each flush that has asked and not ended."""
        self._young: dict[GatedGroup, bool] = {}
        """Those that a measurement may not show yet, each with whether it has been seen delivering."""
        self._passed_bytes = 0
        self._passed_on_route: Counter[Hashable] = Counter()
        self._shares = Shares(budget)
        self._queues: dict[Hashable, dict[GatedGroup, int]] = {}
        """By route and account, the groups that wait, each with the time at which it was due."""
        self._queue_of: dict[GatedGroup, Hashable] = {}
        self._turn: Timer | None = None

    def flush_bytes(self, receiver: str, alerts: int) -> int:
        """What a flush takes at most, without its messages."""
        if not (integrations := self.integrations.get(receiver)):
            return 0
        return integrations * WAITING_BYTES + alerts * ALERT_BYTES * (1 + integrations) // 2

    def is_waiting(self, group: GatedGroup) -> bool:
        return group in self._queue_of

    def waiting(self) -> Iterator[tuple[str, int, int]]:
        """For each flood its receiver, how many groups wait, and the time at which the first was due."""
        for groups in self._queues.values():
            first, due_us = next(iter(groups.items()))
            yield first.rows.receiver, len(groups), due_us

    def lets_begin(self, group: GatedGroup, due_us: int) -> bool:
        """Whether a flush may begin now. If not, the gate calls ``group.on_due`` again when it may."""
        # A flush that takes over from an earlier one of its group frees nearly as much as it takes.
        is_paid_for = group.is_flushing or len(group.rows) > SMALL_GROUP_ALERTS
        if is_paid_for or (queue := self._pass_or_queue(group)) is None:
            self._stop_waiting(group)
            return True
        if group not in self._queue_of:
            self._queue_of[group] = queue
            self._queues.setdefault(queue, {})[group] = due_us
        self._turn = self._turn or self._clock.call_later(TURN_S, self._take_turns)
        return False

    def _fits(self, group: GatedGroup) -> bool:
        return self._passed_bytes + self.flush_bytes(group.rows.receiver, len(group.rows)) <= self.room_bytes

    def _has_turn(self, group: GatedGroup) -> bool:
        return self._fits(group) or self._passed_on_route[group.route] * len(group.rows) < FEW_FLUSHES

    def _pass_or_queue(self, group: GatedGroup) -> Hashable | None:
        """Charge a flush to the first of its alerts that may have it, or else return the queue in which it waits."""
        shares, has_turn, queue = self._shares, self._has_turn(group), None
        size = self.flush_bytes(group.rows.receiver, len(group.rows))
        # Admission charges as much for a new group, so what it has let in from the reserve is flushed at once.
        share_bytes = self.flush_bytes(group.rows.receiver, 1) // 2
        for labels in (stored.labels for stored in group.rows.stored() if size):
            level = shares.refusing_level(labels, share_bytes)
            queue = group.route, shares.account_of(labels, level)
            if has_turn or (level is None and queue not in self._queues):
                shares.charge(group, labels, share_bytes, is_from_reserve=not has_turn)
                self.passed[group], self._young[group] = size, False
                self._passed_bytes += size
                self._passed_on_route[group.route] += 1
                return None
        return queue

    def settle(self) -> None:
        """Leave it to the measurement to count the flushes that have been delivering since the last call.

        Only what they grow by when the next flush takes over stays set aside.
        """
        for group, was_delivering in list(self._young.items()):
            if was_delivering:
                del self._young[group]
                of_alerts = self.passed[group] - self.flush_bytes(group.rows.receiver, 0)
                growth_bytes = (WAITING_BYTES + max(of_alerts, 0)) // 2
                self._passed_bytes += growth_bytes - self.passed[group]
                self.passed[group] = growth_bytes
            else:
                self._young[group] = group.is_delivering

    def release(self, group: GatedGroup) -> None:
        """Note that the last flush of a group in ``passed`` has ended."""
        self._passed_bytes -= self.passed.pop(group)
        self._young.pop(group, None)
        self._shares.release(group)
        self._passed_on_route[group.route] -= 1
        if not self.passed:
            self._passed_on_route.clear()

    def _stop_waiting(self, group: GatedGroup) -> None:
        if (queue := self._queue_of.pop(group, None)) is not None:
            del self._queues[queue][group]
            if not self._queues[queue]:
                del self._queues[queue]

    def _take_turns(self) -> None:
        """Let the first groups of each queue begin, but so few that requests get time. Short queues come first."""
        self._turn = None
        for groups in sorted(self._queues.values(), key=len):
            for group, due_us in list(islice(groups.items(), FEW_FLUSHES)):
                if not (self.is_open or group.is_halted or self._has_turn(group)):
                    break
                self._stop_waiting(group)
                if not group.is_halted:
                    group.on_due(due_us)
        if self._queues and self._turn is None:
            self._turn = self._clock.call_later(TURN_S, self._take_turns)
