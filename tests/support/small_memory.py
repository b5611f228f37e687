"""Gives nodes on virtual time a small memory, and plays the kernel that would kill them."""

from copy import replace
from itertools import islice

import pytest

from amfast.daemon.app import App
from amfast.memory.limit import MemoryLimit
from tests.sim.contract import node as contract_node

MIB = 1 << 20
AT_REST_BYTES = 12 * MIB


class SmallMachines:
    """Counts the memory of each process from what it holds, at about the real prices."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, limit_mib: int = 20) -> None:
        self.limit_bytes = limit_mib * MIB
        self.peak_bytes = 0
        """The most that any process has had at a measurement."""
        self.attempt_bytes = 0
        """What a connection to a receiver takes."""
        self.can_measure = True
        self.has_guard = True
        """Whether the next process knows its limit."""

        def with_memory(options, clock, rng, environment):
            memory = _Memory(self)
            memory.app = App(
                options, clock, rng, replace(environment, memory=memory if self.has_guard else None)
            )
            return memory.app

        monkeypatch.setattr(contract_node, "App", with_memory)

    @property
    def would_have_killed(self) -> bool:
        return self.peak_bytes > self.limit_bytes


def _text_bytes(rows) -> int:
    """The size of a group's texts as JSON, by a sample of its alerts."""
    sample = [stored.fields() for stored in islice(rows.stored(), 0, None, len(rows) // 50 + 1)]
    pairs = [pair for labels, annotations, *_ in sample for pair in (*labels.items(), *annotations.items())]
    return (
        sum(len(name) + len(value) + len('"":""') for name, value in pairs) * len(rows) // max(len(sample), 1)
    )


class _Memory:
    def __init__(self, machines: SmallMachines) -> None:
        self._machines = machines
        self.app: App | None = None

    def own_bytes(self) -> int:
        if self.app is None:
            return AT_REST_BYTES
        own = AT_REST_BYTES + 600 * (self.app.store.table.held + self.app.nflog.count_entries())
        for group in self.app.groups():
            own += 1000 + _text_bytes(group.rows) + 600 * group.rows.has_flushed
            own += group.is_flushing * (4500 + 100 * len(group.rows))
        if (coordinator := self.app._coordinator) is not None:
            own += self._machines.attempt_bytes * coordinator._parts.context.outbox.queues.traffic.in_flight
        self._machines.peak_bytes = max(self._machines.peak_bytes, own)
        return own

    def reusable_bytes(self, _own_bytes: int) -> int:
        return 0

    def limit(self) -> MemoryLimit | None:
        return (
            MemoryLimit(self._machines.limit_bytes, 0, "its cgroup") if self._machines.can_measure else None
        )
