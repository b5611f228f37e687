"""Decides which new alerts the store takes: from senders, from members and from the disk alike.

There are two reasons to refuse one. ``--alerts.per-alertname-limit`` bounds the number of alerts of a name
(``alerts/alertname_limit.py``), and below ``FLOOD_LINE`` the node bounds their bytes.

Asking for each alert would cost more than storing it, and so would counting what the groups need. So far from the
limit the node assumes that all alerts cost the most (``COST_FACTOR``), and the table asks again only when so much has
come that ``WATCH_LINE`` could be reached.
"""

import logging
from collections import Counter
from collections.abc import Callable
from typing import NamedTuple, Protocol

from amfast._ext.alerts.table import StoredAlert, Table
from amfast._ext.runtime.allocator import give_back
from amfast.alerts.alertname_limit import AlertnameLimit
from amfast.memory import FLOOD_LINE, HELD_LINE, MARGIN, MEASURED_BYTES, WATCH_LINE
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ALERT_BYTES, COST_FACTOR
from amfast.memory.floods import Floods
from amfast.memory.flush_gate import FlushGate
from amfast.memory.shares import Shares
from amfast.model.labels import Labels
from amfast.model.own_alerts import is_own_alert
from amfast.model.severity import is_critical
from amfast.runtime.clock import Clock


class Needs(NamedTuple):
    """What the groups will take besides the memory that they have."""

    lasting_bytes: int = 0
    """What first flushes leave behind, and a reload. This is promised."""
    alerts_bytes: int = 0
    """The alerts' parts of the flushes. This is promised too."""
    large_bytes: int = 0
    """How much of that is for large groups, which do not ask the gate."""
    small_bytes: int = 0
    """The flushes of all small groups at once."""


class Groups(Protocol):
    """What admission has to know of the groups of alerts."""

    gate: FlushGate

    def survey(self, alerts: int, /) -> Needs | None:
        """Look at every group of so many stored alerts. Returns None while a start has not routed the alerts yet."""
        ...

    def cost_of(self, labels: Labels, /) -> int:
        """The bytes that a further alert adds to its groups and to their needs."""
        ...

    def agree_to_refusal(self, labels: Labels, ends_ns: int, /) -> bool:
        """Whether the groups of a firing alert can do without it. They note that it fires until ``ends_ns``."""
        ...


class Admission:
    """Answers the table when it asks for room."""

    def __init__(
        self,
        table: Table,
        budget: MemoryBudget,
        clock: Clock,
        log: logging.Logger,
        name_limit: AlertnameLimit | None,
    ) -> None:
        self._table = table
        self._budget = budget
        self._clock = clock
        self._name_limit = name_limit
        self._shares = Shares(budget)
        self.floods = Floods(budget, clock, log)
        self.groups: Groups | None = None
        self.on_short: Callable[[], None] = lambda: None
        """This is called whenever a measurement finds the node near ``FLOOD_LINE`` or below it."""
        self._is_watching = False
        self.shed_rows: dict[int, StoredAlert] = {}
        """The alerts that :meth:`shed` has removed, until the routing is over. That keeps their rows from reuse."""
        self.refused: Counter[str] = Counter()
        """The number of refused alerts by ``alertname``, or by an empty text for a flood of many names."""
        self.over_name_limit = 0
        """How many of them ``--alerts.per-alertname-limit`` has refused since the store has last logged that."""
        self._needs = Needs()
        self._spare_bytes = 0
        """By how much the last measurement was above ``FLOOD_LINE``."""
        self._taken_bytes = self._unsurveyed_bytes = 0
        """The cost of the alerts that were taken since the last measurement, and before it since the last survey."""
        self._measured_at_bytes = self._credit_ends_at_bytes = 0
        """Two values of ``Table.parsed_bytes``."""
        self._forms_max = table.forms_max
        budget.measure()
        # The callbacks make a cycle of references, which the many short-lived stores of explain must not have.
        if budget.has_limit or self._name_limit is not None:
            table.make_room = self._make_room
            table.may_grow = self._may_grow
            self._measure()

    def close(self) -> None:
        """End the cycles of references through the table."""
        table = self._table
        table.make_room = table.may_grow = table.on_forgotten = table.on_shortened = self.groups = None
        self.on_short = lambda: None

    # Measuring

    def _measure(self) -> None:
        """Find out how much memory is spare, and for how long the table need not ask."""
        budget, table = self._budget, self._table
        budget.measure()
        unasked_bytes = 0 if self._is_watching else table.parsed_bytes - self._measured_at_bytes
        self._unsurveyed_bytes += self._taken_bytes + COST_FACTOR * unasked_bytes
        self._taken_bytes, self._measured_at_bytes = 0, table.parsed_bytes
        if self._calm_bytes() < 0 and self._unsurveyed_bytes > budget.part(MARGIN) * self._is_watching:
            self._survey()
        had_room = self._spare_bytes > 0
        self._divide()
        if had_room and self._spare_bytes <= 0 and give_back():
            # What a large flush has freed is no reason to begin refusing.
            budget.measure()
            self._divide()
        if self._spare_bytes < budget.part(MARGIN):
            self.on_short()
        # The accounts are closed only above the line at which they were opened, or they would be lost in a dip.
        self._watch(self._spare_bytes < budget.part(WATCH_LINE - FLOOD_LINE + MARGIN * self._is_watching))

    def _divide(self) -> None:
        """Work out what of the free memory is spare for new alerts, for work, and for the flushes at the gate."""
        budget, needs, dip_bytes = self._budget, self._needs, self._budget.part(FLOOD_LINE - HELD_LINE)
        alerts_bytes = max(needs.alerts_bytes - dip_bytes, 0)
        promised_bytes = needs.lasting_bytes + alerts_bytes + self._unsurveyed_bytes
        # Only Python's objects can reuse what it has kept, so HELD_LINE has to be free without that.
        is_near = self._calm_bytes() < 0
        reusable_bytes = budget.memory.reusable_bytes(budget.own_bytes) if budget.memory and is_near else 0
        usable_bytes = budget.free_bytes + min(reusable_bytes, promised_bytes + dip_bytes)
        spare_bytes = self._spare_bytes = usable_bytes - promised_bytes - budget.part(FLOOD_LINE)
        budget.promised_bytes = max(alerts_bytes - reusable_bytes, 0)
        if self.groups is not None:
            # Small groups may use all that is promised, except to the flushes of large ones.
            gate = self.groups.gate
            gate.room_bytes = spare_bytes + needs.lasting_bytes + max(alerts_bytes - needs.large_bytes, 0)
            gate.is_open = needs.small_bytes + budget.part(WATCH_LINE - FLOOD_LINE) < spare_bytes

    def _calm_bytes(self) -> int:
        """By how much the memory is above ``WATCH_LINE``, even if all groups flush at once."""
        budget, needs = self._budget, self._needs
        needed_bytes = needs.lasting_bytes + needs.alerts_bytes + needs.small_bytes + self._unsurveyed_bytes
        return budget.free_bytes - needed_bytes - budget.part(WATCH_LINE)

    def _survey(self) -> None:
        needs = None if self.groups is None else self.groups.survey(len(self._table))
        # At a start, the alerts of the last process have a margin, so that those which it had room for fit again.
        self._needs = needs or Needs(alerts_bytes=len(self._table) * ALERT_BYTES - self._budget.part(MARGIN))
        self._unsurveyed_bytes = 0

    def _watch(self, is_watching: bool) -> None:
        table, self._is_watching = self._table, is_watching
        if not is_watching:
            self._shares.clear()
        credit_bytes = max(self._calm_bytes() // COST_FACTOR, MEASURED_BYTES)
        self._credit_ends_at_bytes = table.parsed_bytes + credit_bytes
        asks_always = is_watching or self._name_limit is not None
        table.ask_above_bytes = -1 if asks_always else self._credit_ends_at_bytes
        table.on_forgotten = self._forget if asks_always else None
        # The forms in which an alert was posted earlier only spare the parser, and may double the alert's size.
        table.forms_max = 0 if is_watching else self._forms_max

    def look_again(self) -> None:
        """Measure, and near the limit see what has become of the groups."""
        if self._budget.has_limit:
            if self._calm_bytes() < 0:
                self._survey()
            self._measure()

    def is_short(self) -> bool:
        """Whether the memory is below ``FLOOD_LINE`` now, so that caches should not grow."""
        if self._budget.has_limit:
            self._measure()
        return self._budget.has_limit and self._spare_bytes <= 0

    def deficit_bytes(self) -> int:
        """By how much the memory is below ``FLOOD_LINE``. A reload sheds alerts only for what it adds to this."""
        if not self._is_watching:
            return 0
        self.look_again()
        return max(-self._spare_bytes, 0)

    def _must_ask(self) -> bool:
        """Whether an alert has to be charged to an account. Memory is measured first if that is due."""
        if self._is_watching:
            is_due = self._taken_bytes > MEASURED_BYTES
        else:
            is_due = self._table.parsed_bytes > self._credit_ends_at_bytes
        if is_due:
            self._measure()
        return self._is_watching

    def _is_below(self, line: float, size: int) -> bool:
        """Whether so many more bytes would take the memory below a line."""
        return self._taken_bytes + size > self._spare_bytes + self._budget.part(FLOOD_LINE - line)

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
        is_short = must_ask and self._is_below(FLOOD_LINE - MARGIN * is_critical(labels), size)
        if is_short and self._refuses(labels, size, ends_ns):
            return False
        name = labels.get("alertname", "")
        if self._name_limit and not self._name_limit.make_room(new, name):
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
        is_short = self._is_below(HELD_LINE, added_bytes)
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
        self._table.parsed_bytes += count * ALERT_BYTES
        if not (self._budget.has_limit and self._must_ask()):
            return
        for stored in self._table.having([], start, count)[1]:
            labels = stored.labels
            is_short = self._is_below(HELD_LINE, -released_bytes)
            if (
                is_short
                and not is_own_alert(labels)
                and self._refuses(labels, ALERT_BYTES, stored.ends_at_ns)
            ):
                self._remove(stored)
            else:
                self._charge(stored, labels, ALERT_BYTES + self._cost_of(labels), is_from_reserve=is_short)

    def _remove(self, stored: StoredAlert) -> None:
        stored.forget()
        self._table.set_aside.pop(stored.fingerprint, None)  # Its episode would take further memory.
        self.shed_rows[stored.row] = stored
