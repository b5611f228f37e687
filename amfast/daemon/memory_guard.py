"""Keeps the node within its memory, by connecting the parts that take it.

Near the limit three things happen, in this order:

1. The node gives up what is cheap: freed memory, earlier forms of alerts, and what is left of notified resolutions.
2. Large work waits for other large work (``dispatch/flush_gate.py``), and large requests find no room.
3. New alerts of whatever fills the node are refused (``memory/admission.py``).

``memory/shares.py`` explains how the last of the memory is divided.
"""

from __future__ import annotations

import asyncio
import logging
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import Final

from amfast.alerts.store import AlertStore
from amfast.config.types import Config
from amfast.dispatch.flush_gate import (
    ALLOCATED_US,
    MEASURED_US,
    RELOAD_BYTES,
    SMALL_LINE,
    TAKEOVER_BYTES,
    FlushGate,
    Needs,
    ReceiverCost,
)
from amfast.dispatch.group import Group
from amfast.matching.budget import Budget, OverBudgetError
from amfast.memory.budget import MemoryBudget
from amfast.memory.log_room import ENTRY_BYTES
from amfast.model.cluster_health import Flood
from amfast.model.labels import Labels, label_key
from amfast.model.metric import Family, single
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.refusal_log import is_news, record_refusal
from amfast.queries.alert_queries import AlertQueries
from amfast.receivers.memory import message_bytes
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps
from amfast.runtime.tasks import Tasks

GROUP_BYTES: Final = 1000
"""A new group takes this much."""
TIMER_BYTES: Final = 300
"""A timer that was read from the disk takes this much until its group has it."""
WAITING_BYTES: Final = 5000
"""A flush takes this much for each integration that it waits for, whatever its alerts."""
TASKS_BYTES: Final = 12_000
"""With a fallback it takes this much more, as it then keeps its tasks while it waits."""
ALERT_BYTES: Final = 750
"""For each alert a flush takes up to this much: its snapshots, sets of hashes, and its entry in the log.

That is while it retries and its group changes, or on a peer when they resolve. One that succeeds at once takes a third.
"""
ATTEMPT_BYTES: Final = 40_000
"""An attempt takes this much for its connection, if that has TLS."""
ATTEMPTS_LINE: Final = 0.12
"""Attempts leave this part of the capacity free. It lies below the line of the flushes, so that those can end."""
SURVEYED_PART: Final = 1 / 64
"""The groups are surveyed again when alerts of this part of the capacity have come."""
GATE_MARGIN: Final = 0.10
"""The gate closes this part of the capacity earlier than it has to, for the groups that come until the next survey."""
RELIEF_S: Final = 10.0
"""While memory is short, resolved alerts are removed at this interval."""
FEW_BYTES: Final = 1 << 20
"""Until this much of alerts has come, nothing can be short that the node could do anything about."""
LONG_WAIT_US: Final = 30_000_000
"""The health warns of flushes that have waited this long for memory."""

_log = logging.getLogger("amfast")


def receiver_costs(config: Config) -> dict[str, ReceiverCost]:
    """Return what the messages of each receiver take."""
    by_name = {receiver.name: receiver for receiver in config.receivers}
    costs = {}
    for name, receiver in by_name.items():
        fallback = by_name.get(receiver.extra.fallback)
        integrations = receiver.integrations + (fallback.integrations if fallback else ())
        costs[name] = ReceiverCost(
            WAITING_BYTES * len(integrations) + (TASKS_BYTES if fallback else 0),
            ALERT_BYTES if integrations else 0,
            tuple(partial(message_bytes, integration) for integration in integrations),
        )
    return costs


def counted_twice(gate: FlushGate, old_groups: Iterable[Group], timers: int, logged: int) -> int:
    """Return by how many bytes the node seems fuller than it is while a reload or a start routes all alerts anew.

    The old groups and the saved timers are about to be freed. And the new groups count as never flushed, although
    what a first flush leaves behind is there already: all of it after a reload, and the log's entry after a start.
    ``timers`` leaves out those of alerts that a start has refused, as the gaps that they leave are of little use.
    """
    at_start = timers * TIMER_BYTES + min(2 * timers, logged) * ENTRY_BYTES
    return (
        sum(RELOAD_BYTES + gate.notified_bytes(old.rows.receiver, old.values) for old in old_groups)
        + at_start
    )


class MemoryGuard:
    """See :class:`amfast.memory.admission.Groups`."""

    def __init__(
        self,
        budget: MemoryBudget,
        store: AlertStore,
        nflog: NotificationLog,
        queries: AlertQueries,
        clock: Clock,
    ) -> None:
        self._budget = budget
        self._store = store
        self._nflog = nflog
        self._queries = queries
        self._clock = clock
        self.gate = FlushGate(budget, clock)
        self._needs = Needs()
        self._coming_groups: set[int] = set()
        """The hashes of the groups that were paid for since the last poll. The alerts of a request are routed later."""
        self._unsurveyed_bytes = 0
        self._attempts_measured_until_us = 0
        self._is_short = asyncio.Event()
        nflog.room.keep_within(budget)
        store.admission.groups = self
        store.admission.on_short = self._is_short.set

    def begin(self, tasks: Tasks) -> None:
        """Say what the limit is, and begin to remove resolved alerts when memory is short."""
        if self._budget.has_limit:
            limit = self._budget.limit
            attrs = {"limit": f"{limit.limit_bytes >> 20}MiB", "of": limit.source}
            _log.info("Keeping within a limit of memory", extra={"attrs": attrs})
            tasks.keep(self._relieve)

    async def _relieve(self) -> None:
        while True:
            await self._is_short.wait()
            self._is_short.clear()
            await self._store.collect_garbage()
            await in_steps(self._nflog.forgetting_finished(), self._clock.pause)
            await self._clock.sleep(RELIEF_S)

    def poll(self) -> None:
        """Measure, because the limit, other processes and the flushes change without a word."""
        admission = self._store.admission
        if self._store.table.parsed_bytes > FEW_BYTES and self._budget.has_limit:
            admission.measure(is_exact=admission.is_watching or not self.gate.is_open)
            self.gate.forget_ended()
            self._coming_groups.clear()

    def free_bytes(self) -> int:
        """How much memory is free now."""
        self._budget.measure()
        return self._budget.free_bytes

    def spare_for_text(self) -> int:
        """How much memory one long text may take now."""
        return self.free_bytes() - self._budget.part(ATTEMPTS_LINE)

    def lacks_room_for_attempts(self, began_us: Sequence[int]) -> bool:
        """Whether no further attempt fits beside those that are under way. ``began_us`` has their times, in order."""
        now_us = self._clock.monotonic_us()
        if now_us >= self._attempts_measured_until_us:
            self._attempts_measured_until_us = now_us + MEASURED_US
            self._budget.measure()
        # A connection takes most of its memory with the TLS handshake, which a measurement may not show yet.
        young = len(began_us) - bisect_left(began_us, now_us - ALLOCATED_US)
        return self._budget.free_bytes - young * ATTEMPT_BYTES < self._budget.part(ATTEMPTS_LINE)

    def needs(self, taken_bytes: int, *, is_exact: bool) -> int:
        budget, dispatcher = self._budget, self._queries.dispatcher
        if dispatcher is None:
            # At the start the alerts are read before they are routed. Most floods then make one group.
            return len(self._store) * ALERT_BYTES
        self._unsurveyed_bytes += taken_bytes
        if is_exact or self._unsurveyed_bytes > budget.part(SURVEYED_PART):
            self._needs = self.gate.survey(dispatcher.groups())
            self._unsurveyed_bytes = 0
        needs = self._needs
        self.gate.is_open = needs.at_once_bytes + budget.part(SMALL_LINE + GATE_MARGIN) < budget.free_bytes
        return needs.reserved_bytes + self._unsurveyed_bytes

    def cost_of(self, labels: Labels) -> int:
        if (dispatcher := self._queries.dispatcher) is None:
            return ALERT_BYTES
        size = 0
        for route in dispatcher.routes_of(labels):
            receiver, values = route.options.receiver, route.group_values(labels)
            name = hash((route, values))
            costs = self.gate.costs.get(receiver, ReceiverCost())
            if name not in self._coming_groups and dispatcher.group_of(route, labels) is None:
                self._coming_groups.add(name)
                lasting_bytes = GROUP_BYTES + RELOAD_BYTES + self.gate.notified_bytes(receiver, values)
                size += max(lasting_bytes, (costs.flush_bytes + costs.alert_bytes + TAKEOVER_BYTES) // 2)
            else:
                size += costs.alert_bytes
        return size

    def agree_to_refusal(self, labels: Labels, ends_ns: int) -> bool:
        if (dispatcher := self._queries.dispatcher) is None:
            return True
        now_ns = self._clock.now_ns()
        existing = (dispatcher.group_of(route, labels) for route in dispatcher.routes_of(labels))
        groups = [group for group in existing if group and is_news(self._nflog, group.key, ends_ns, now_ns)]
        # A muted alert keeps no group open, or silencing a flood would hold back the resolutions of other alerts.
        if groups and self._is_muted(labels):
            return True
        for group in groups:
            record_refusal(self._nflog, group.key, ends_ns, now_ns)
        # A group whose alerts have all ended holds their resolution back, and with it their memory. One firing alert
        # lets that message go.
        return all(group.has_firing() for group in groups)

    def _is_muted(self, labels: Labels) -> bool:
        """Whether a silence or an inhibition rule mutes an alert that is not stored. In doubt none does."""
        silences, inhibitor = self._queries.mutes.silences, self._queries.mutes.inhibitor
        key = label_key(labels)
        try:
            is_silenced = silences.active(silences.matching(labels, key, Budget()))
            return bool(is_silenced or inhibitor.verdict(labels, key, budget=Budget()))
        except OverBudgetError:
            return False
        finally:
            silences.forget_alerts([key])
            inhibitor.forget_alerts([key])

    def floods(self) -> tuple[Flood, ...]:
        return self._store.admission.floods.reported()

    def warnings(self) -> Iterator[str]:
        """Yield a sentence for each flood that goes on, and for each route whose flushes have waited long.

        An older member knows nothing of :meth:`floods`, but shows these.
        """
        yield from (flood.sentence for flood in self.floods() if flood.goes_on)
        limit = self._budget.limit
        for route, count, due_us in self.gate.waiting():
            if self._clock.monotonic_us() - due_us >= LONG_WAIT_US:
                yield (
                    f"memory is short, so groups of the receiver {route.options.receiver} wait for their flush, "
                    f"now {count}; give the node more than the {limit.limit_bytes >> 20} MiB of {limit.source}"
                )

    def metrics(self) -> Iterator[Family]:
        budget = self._budget
        budget.measure()
        limit_bytes = budget.limit.limit_bytes if budget.has_limit else 0
        yield single(
            "amfast_memory_limit_bytes",
            "gauge",
            "The limit that the node keeps within; 0 for none.",
            limit_bytes,
        )
        yield single(
            "amfast_memory_used_bytes",
            "gauge",
            "What the kernel counts against that limit, also for other processes, without the cache of files.",
            budget.own_bytes + budget.limit.others_bytes,
        )
        yield single(
            "amfast_flushes_waiting_for_memory",
            "gauge",
            "Groups whose flush is due, and waits until others have ended.",
            sum(count for _, count, _ in self.gate.waiting()),
        )
        yield single(
            "amfast_memory_refused_log_entries_total",
            "counter",
            "Entries of the notification log from peers or the disk that found no room. Each may cost a duplicate.",
            self._nflog.room.refused,
        )
        yield from self._store.admission.floods.metrics()
