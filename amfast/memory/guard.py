"""Connects the parts of the guard with the node, and reports on them."""

import asyncio
import logging
from bisect import bisect_left
from collections.abc import Iterator, Sequence

from amfast._ext.runtime.allocator import give_back
from amfast.alerts.store import AlertStore
from amfast.memory import CLAIM_S, HELD_LINE, LONG_WAIT_S, RELIEF_S
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ATTEMPT_BYTES
from amfast.memory.flush_gate import FlushGate
from amfast.memory.groups import GroupCosts
from amfast.memory.messages import MessageTurns
from amfast.memory.own_groups import OwnGroups
from amfast.model.health_check import Flood
from amfast.model.metric import Family, single
from amfast.notify.log.nflog import NotificationLog
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps
from amfast.runtime.tasks import Tasks

_log = logging.getLogger("amfast")


class MemoryGuard:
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
        self._clock = clock
        self.gate = FlushGate(budget, clock)
        self.groups = store.admission.groups = GroupCosts(self.gate, queries, nflog, clock)
        self.message_turns = MessageTurns(budget)
        self._is_short = asyncio.Event()
        store.admission.on_short = self._is_short.set
        nflog.capacity.keep_within(budget, OwnGroups(queries).count_alerts)

    def begin(self, tasks: Tasks) -> None:
        """Say what the limit is, and begin to remove resolved alerts when memory is short."""
        if self._budget.has_limit:
            limit = self._budget.limit
            attrs = {"limit": f"{limit.limit_bytes >> 20}MiB", "of": limit.source}
            _log.info("Keeping within a limit of memory", extra={"attrs": attrs})
            tasks.keep(self._relieve)
        elif self._budget.memory is not None:
            _log.warning("The memory guard is off, because /proc does not show the node's memory or a limit")

    async def _relieve(self) -> None:
        while True:
            await self._is_short.wait()
            self._is_short.clear()
            await self._store.collect_garbage()
            await in_steps(self._nflog.forgetting_finished(), self._clock.pause)
            give_back()
            await self._clock.sleep(RELIEF_S)

    def poll(self) -> None:
        """Measure, because the limit, other processes and the flushes change without a word."""
        if self._store.table.held:
            self.gate.settle()
            self._store.admission.look_again()

    def lacks_room_for_attempts(self, began_us: Sequence[int]) -> bool:
        """Whether no further attempt fits beside those that are under way. ``began_us`` has their times, in order."""
        # A connection takes most of its memory with the TLS handshake, which the last poll may not have seen.
        young = len(began_us) - bisect_left(began_us, self._clock.monotonic_us() - CLAIM_S * 1_000_000)
        return self._budget.free_bytes - young * ATTEMPT_BYTES < self._budget.part(HELD_LINE)

    def floods(self) -> tuple[Flood, ...]:
        return self._store.admission.floods.reported()

    def warnings(self) -> Iterator[str]:
        """Yield a sentence for each flood that goes on, and for each whose flushes have waited long."""
        yield from (flood.sentence for flood in self.floods() if flood.goes_on)
        limit = self._budget.limit
        for receiver, count, due_us in self.gate.waiting():
            if self._clock.monotonic_us() - due_us >= LONG_WAIT_S * 1_000_000:
                yield (
                    f"memory is short, so groups of the receiver {receiver} wait for their flush, "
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
            self._nflog.capacity.rejected,
        )
        yield from self._store.admission.floods.metrics()
