"""Decides which new alerts the store takes: from senders, from members and from the disk alike.

There are two reasons to refuse one. ``--alerts.per-alertname-limit`` bounds the number of alerts of a name
(``alertname_limit.py``). Near the limit of its memory, the node bounds their bytes (``memory/shares.py``).

Asking for each alert would cost more than storing it. So while memory is plentiful, the table gets a credit of bytes,
and asks again only when it has parsed that much. The node has three states:

=========  =============================================  =============================================================
state      free memory, after what flushes will need      a new alert
=========  =============================================  =============================================================
calm       more than ``WATCH_MARGIN`` above the line      is stored unasked
watching   above the line                                 is stored, and charged to its account
short      below the line                                 is stored if its account may have more of the reserve
=========  =============================================  =============================================================

The accounts begin before the line is reached, so that they show by then whose alerts fill the node.
"""

from __future__ import annotations

import logging
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final, Protocol

from amfast._ext.alerts.table import StoredAlert, Table
from amfast._ext.runtime.allocator import give_back
from amfast.alerts.alertname_limit import AlertnameLimit
from amfast.memory.budget import MemoryBudget
from amfast.memory.floods import Floods
from amfast.memory.shares import Reserves, Shares
from amfast.model.labels import Labels
from amfast.model.own_alerts import is_own_alert
from amfast.model.severity import is_critical
from amfast.runtime.clock import Clock

FREE_LINE: Final = 0.20
"""No alert is refused while this part of the capacity is free. Requests, lists and other processes need it."""
PEAK_LINE: Final = 0.08
"""The same holds for this part, which has to be left when the flushes have taken what the stored alerts need."""
WATCH_MARGIN: Final = 0.15
"""The accounts are opened this part of the capacity before the line is reached."""
NEAR_MARGIN: Final = 0.03
"""This part of the capacity before the line, the node gives up what is cheap."""
CRITICAL_MARGIN: Final = 0.01
"""For critical alerts the lines lie lower by this part of the capacity, so that they are refused last."""
ADMITTED_MARGIN: Final = 0.02
"""So they do for alerts that a member or an earlier process has taken. A member then mostly has room for them."""
HELD_MARGIN: Final = 0.06
"""The lines lie lowest for alerts that the node holds already, when they get longer annotations or new groups."""
REUSABLE_MAX: Final = 0.08
"""Memory that only Python's objects can reuse counts as free up to this part, besides what the flushes will take."""
ALERT_RESERVES: Final = Reserves(name=0.06, label_names=0.015, nothing=0.02)
MEASURED_BYTES: Final = 256 << 10
"""While it watches, the node measures its memory each time that it has taken this much."""
COST_FACTOR: Final = 16
"""With its groups and their flushes, an alert may cost this many times its bytes. The credit is smaller by as much."""
CREDIT_MAX: Final = 16 << 20
"""The credit ends after this much at the latest, because the limit may have been lowered."""
PLACED_BYTES: Final = 500
"""A stored alert that is routed anew counts as this many bytes that have come."""
GIVE_BACK_US: Final = 5_000_000
"""Before it refuses, the node returns freed memory to the system, but no more often than this."""


class Groups(Protocol):
    """What admission has to know of the groups of alerts. See :class:`amfast.daemon.memory_guard.MemoryGuard`."""

    def needs(self, taken_bytes: int, /, *, is_exact: bool) -> int:
        """The bytes that must be free for flushes and a reload.

        ``taken_bytes`` have been stored since the last call. Unless ``is_exact``, an earlier survey may answer.
        """
        ...

    def cost_of(self, labels: Labels, /) -> int:
        """The bytes that a further alert adds to its groups and to those needs."""
        ...

    def agree_to_refusal(self, labels: Labels, ends_ns: int, /) -> bool:
        """Whether the groups of a firing alert can do without it. They note that it fires until ``ends_ns``."""
        ...


class Admission:
    """Answers the table when it asks for room. ``per_alertname_max`` is 0 for no limit on the number."""

    def __init__(
        self, table: Table, budget: MemoryBudget, clock: Clock, log: logging.Logger, per_alertname_max: int
    ) -> None:
        self._table = table
        self._budget = budget
        self._clock = clock
        self._name_limit = AlertnameLimit(table, clock, per_alertname_max) if per_alertname_max > 0 else None
        self._shares = Shares(budget, ALERT_RESERVES)
        self.floods = Floods(budget, clock, log)
        self.groups: Groups | None = None
        self.on_short: Callable[[], None] = lambda: None
        """This is called whenever a measurement finds the node near its line or below it."""
        self.is_watching = False
        self.shed_rows: dict[int, StoredAlert] = {}
        """The alerts that :meth:`shed` has removed, until the routing is over. That keeps their rows from reuse."""
        self.refused: Counter[str] = Counter()
        """The number of refused alerts by ``alertname``, or by an empty text for a flood of many names."""
        self.over_name_limit = 0
        """How many of them ``--alerts.per-alertname-limit`` has refused since the store has last logged that."""
        self._is_admitted_before = self._is_under_same_limit = False
        self._spare_bytes = 0
        self._taken_bytes = self._measured_at_bytes = self._credit_ends_at_bytes = 0
        """The bytes taken since the last measurement, and two values of ``Table.parsed_bytes``."""
        self._given_back_us: int | None = None
        self._forms_max = table.forms_max
        budget.measure()
        # The callbacks make a cycle of references, which the many short-lived stores of explain must not have.
        if budget.has_limit or self._name_limit is not None:
            table.make_room = self._make_room
            table.may_grow = self._may_grow
            self.measure()

    def close(self) -> None:
        """End the cycles of references through the table."""
        table = self._table
        table.make_room = table.may_grow = table.on_forgotten = table.on_shortened = self.groups = None
        self.on_short = lambda: None

    @contextmanager
    def admitted_before(self, *, under_same_limit: bool) -> Iterator[None]:
        """Store alerts of a peer or an earlier process, whose limit per alertname may have been no higher."""
        self._is_admitted_before, self._is_under_same_limit = True, under_same_limit
        try:
            yield
        finally:
            self._is_admitted_before = self._is_under_same_limit = False

    # Measuring

    def measure(self, *, is_exact: bool = False) -> None:
        """Find out how much memory is spare, and for how long the table need not ask."""
        budget, table = self._budget, self._table
        taken_bytes = self._taken_bytes if self.is_watching else table.parsed_bytes - self._measured_at_bytes
        owed_bytes = 0
        budget.measure()
        if self.groups is not None and budget.has_limit:
            owed_bytes = self.groups.needs(taken_bytes, is_exact=is_exact)
        budget.promised_bytes = owed_bytes
        needed_bytes = max(budget.part(FREE_LINE), owed_bytes + budget.part(PEAK_LINE))
        if budget.free_bytes < needed_bytes + budget.part(NEAR_MARGIN):
            self._give_back()
            self.on_short()
        reusable_bytes = min(
            budget.reusable_bytes(), max(needed_bytes - budget.part(FREE_LINE - REUSABLE_MAX), 0)
        )
        self._spare_bytes = budget.free_bytes + reusable_bytes - needed_bytes
        calm_bytes = self._spare_bytes - budget.part(WATCH_MARGIN)
        # The accounts are closed only well above the point at which they were opened, or they would be lost in a dip.
        self.is_watching = calm_bytes < budget.part(NEAR_MARGIN if self.is_watching else 0)
        if not self.is_watching:
            self._shares.clear()
        self._taken_bytes, self._measured_at_bytes = 0, table.parsed_bytes
        credit_bytes = min(max(calm_bytes // COST_FACTOR, MEASURED_BYTES), CREDIT_MAX)
        self._credit_ends_at_bytes = table.parsed_bytes + credit_bytes
        asks_always = self.is_watching or self._name_limit is not None
        table.ask_above_bytes = -1 if asks_always else self._credit_ends_at_bytes
        table.on_forgotten = self._forget if asks_always else None
        # The forms in which an alert was posted earlier only spare the parser, and may double the alert's size.
        table.forms_max = 0 if self.is_watching else self._forms_max

    def is_short(self) -> bool:
        """Whether the memory is at its line now, so that caches should not grow."""
        if self._budget.has_limit:
            self.measure()
        return self._budget.has_limit and self._spare_bytes <= 0

    def deficit_bytes(self) -> int:
        """By how much the memory is beyond its line, with all groups surveyed anew.

        A reload sheds alerts only for what it adds to this. The node has lived with the rest.
        """
        if not self.is_watching:
            return 0
        self.measure(is_exact=True)
        return max(-self._spare_bytes, 0)

    def _give_back(self) -> None:
        now_us = self._clock.monotonic_us()
        if self._given_back_us is None or now_us - self._given_back_us >= GIVE_BACK_US:
            self._given_back_us = now_us
            give_back()
            self._budget.measure()

    def _must_ask(self) -> bool:
        """Whether an alert has to be charged to an account. Memory is measured first if that is due."""
        if self.is_watching:
            is_due = self._taken_bytes > MEASURED_BYTES
        else:
            is_due = self._table.parsed_bytes > self._credit_ends_at_bytes
        if is_due:
            self.measure()
        return self.is_watching

    def _is_short(self, size: int, margin: float) -> bool:
        """Whether so many more bytes would have to come from a reserve, if the lines lie lower by a margin."""
        return self._taken_bytes + size > self._spare_bytes + self._budget.part(margin)

    def _cost_of(self, labels: Labels) -> int:
        return 0 if self.groups is None else self.groups.cost_of(labels)

    def _charge(self, stored: StoredAlert, labels: Labels, size: int, *, is_from_reserve: bool) -> None:
        self._shares.charge(stored.key, labels, size, is_from_reserve=is_from_reserve)
        self._taken_bytes += size

    # What the table calls

    def _make_room(self, new: StoredAlert, size: int, ends_ns: int) -> bool:
        must_ask = self._must_ask()
        if not (must_ask or self._name_limit):
            return True
        labels = new.labels
        if is_own_alert(labels):  # There is at most one for each heartbeat or silence.
            return True
        margin = CRITICAL_MARGIN * is_critical(labels) + ADMITTED_MARGIN * self._is_admitted_before
        is_short = must_ask and self._is_short(size, margin)
        if is_short and self._refuses(labels, size, ends_ns):
            return False
        name = labels.get("alertname", "")
        if self._name_limit and not self._name_limit.make_room(
            new, name, may_exceed=self._is_under_same_limit
        ):
            self.refused[name] += 1
            self.over_name_limit += 1
            return False
        self.shed_rows.pop(new.row, None)
        if must_ask:
            self._charge(new, labels, size + self._cost_of(labels), is_from_reserve=is_short)
        return True

    def _refuses(self, labels: Labels, size: int, ends_ns: int) -> bool:
        """Decide on an alert while memory is short, and make a refusal known."""
        if (level := self._shares.refusing_level(labels, size)) is None:
            return False
        # Prometheus repeats a resolution for 15 minutes. Nobody misses that of an alert which the node does not have.
        if ends_ns <= self._clock.now_ns():
            return True
        if self.groups is not None and not self.groups.agree_to_refusal(labels, ends_ns):
            return False
        self.refused[self.floods.note(labels, level)] += 1
        return True

    def _may_grow(self, stored: StoredAlert, added_bytes: int) -> bool:
        """Decide on longer annotations for a stored alert, which could fill the node as well as new alerts."""
        if not self._must_ask() or added_bytes <= 0:
            return True
        labels = stored.labels
        is_short = self._is_short(added_bytes, HELD_MARGIN)
        if is_short and self._shares.refusing_level(labels, added_bytes) is not None:
            return False
        self._charge(stored, labels, added_bytes, is_from_reserve=is_short)
        return True

    def _forget(self, gone: StoredAlert) -> None:
        if self._name_limit is not None:
            self._name_limit.forget(gone)
        self._shares.release(gone.key)

    # Routing stored alerts anew

    def shed(self, start: int, count: int, released_bytes: int) -> None:
        """Before some rows are routed at a start or a reload, remove the alerts that do not fit.

        Only routing and the inhibition rules show what alerts cost. Under a new ``group_by``, each may get a group of
        its own. Until all are routed, the node seems fuller by ``released_bytes`` than it will be.
        """
        self._table.parsed_bytes += count * PLACED_BYTES
        if not (self._budget.has_limit and self._must_ask()):
            return
        for stored in self._table.having([], start, count)[1]:
            labels = stored.labels
            is_short = self._is_short(-released_bytes, HELD_MARGIN)
            if (
                is_short
                and not is_own_alert(labels)
                and self._refuses(labels, PLACED_BYTES, stored.ends_at_ns)
            ):
                self._remove(stored)
            else:
                self._charge(stored, labels, PLACED_BYTES + self._cost_of(labels), is_from_reserve=is_short)

    def _remove(self, stored: StoredAlert) -> None:
        stored.forget()
        self._table.set_aside.pop(stored.fingerprint, None)  # Its incident would take further memory.
        self.shed_rows[stored.row] = stored
