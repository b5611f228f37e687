"""Keeps the notification log within the node's memory.

An entry outlives its group by two repeat intervals. A flood with a group for each alert can so leave more entries than
fit, and so can a member or an earlier process that had more memory. Only receivers with a large log are concerned.
Doing without an entry can cost a duplicate of the flood's message, but never the notification of a firing alert.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Final, TypeAlias

from amfast._ext.codec.log_records import LogRecord
from amfast._ext.codec.pb import EntryFields
from amfast.memory import FEW_ENTRIES, FLOOD_LINE
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ENTRY_BYTES, HASH_BYTES

_FEW_BYTES: Final = FEW_ENTRIES * (ENTRY_BYTES + HASH_BYTES)
_ENCODED_HASH_BYTES: Final = 9
_Key: TypeAlias = tuple[bytes, str, str, int]


def is_finished(entry: EntryFields) -> bool:
    """Whether an entry only says that a group's resolution was notified. Without it, none is notified either."""
    is_note = entry.receiver.endswith(")")
    return bool(entry.resolved) and not entry.firing and not is_note


class LogRoom:
    """Counts the bytes of each receiver's entries, and says which are taken from a peer or the disk."""

    def __init__(self) -> None:
        self._budget: MemoryBudget | None = None
        self.left_for_alerts_bytes = 0
        """At a start the log comes first, and leaves this much free. Set it to 0 when the alerts are read."""
        self.sizes: Counter[str] = Counter()
        """The bytes by receiver."""
        self._refused = 0
        self.full: dict[str, int] = {}
        """The receivers for which not even a small entry has found room, with the entries passed over since."""

    @property
    def refused(self) -> int:
        return self._refused + sum(self.full.values())

    def still_full(self) -> dict[str, int]:
        """Renew ``full``. Their new entries are not decoded, as a peer with a million would not wait for that."""
        if self._budget is not None and self._spare_bytes(self._budget) >= ENTRY_BYTES:
            self._refused = self.refused
            self.full.clear()
        return self.full

    def keep_within(self, budget: MemoryBudget) -> None:
        if budget.has_limit:
            self._budget = budget
            # An entry is at most a third of what its alert and its group take.
            spare_bytes = 2 * budget.affordable_bytes()
            self.left_for_alerts_bytes = budget.free_bytes - spare_bytes // 3

    def note_forgotten(self, receiver: str, hashes: int) -> None:
        self.sizes[receiver] -= ENTRY_BYTES + hashes * HASH_BYTES
        self._refused += self.full.pop(receiver, 0)
        if self.sizes[receiver] <= 0:
            del self.sizes[receiver]

    def crowded(self) -> set[str]:
        """The receivers that have more than a few entries."""
        return {receiver for receiver, size in self.sizes.items() if size > _FEW_BYTES}

    def admitted(
        self, entries: list[EntryFields], stored: Callable[[_Key], LogRecord | None]
    ) -> list[EntryFields]:
        """Leave out the entries that find no room. The others have to be stored at once."""
        if self._budget is None:
            return entries
        admitted = []
        added: dict[str, int] = {}
        spare_bytes = None
        for entry in entries:
            size = (len(entry.firing) + len(entry.resolved)) * HASH_BYTES
            old = stored(entry[:4])
            size += ENTRY_BYTES if old is None else -old.hashes * HASH_BYTES
            if (
                size >= ENTRY_BYTES
                and self.sizes[entry.receiver] + added.get(entry.receiver, 0) + size > _FEW_BYTES
            ):
                if spare_bytes is None:
                    spare_bytes = self._spare_bytes(self._budget)
                if size > spare_bytes:
                    self._refused += 1
                    if spare_bytes < ENTRY_BYTES and self.sizes[entry.receiver] + ENTRY_BYTES > _FEW_BYTES:
                        self.full.setdefault(entry.receiver, 0)
                    continue
                spare_bytes -= size
            added[entry.receiver] = added.get(entry.receiver, 0) + size
            admitted.append(entry)
        return admitted

    def takes_records(self, size: int) -> bool:
        """Whether long records of this size may even be decoded."""
        if self._budget is None:
            return True
        needed_bytes = 3 * HASH_BYTES * size // _ENCODED_HASH_BYTES
        is_taken = needed_bytes <= max(self._spare_bytes(self._budget), self._budget.affordable_bytes())
        self._refused += not is_taken
        return is_taken

    def _spare_bytes(self, budget: MemoryBudget) -> int:
        """Half of what is promised counts as spare, because the entries of the node's own groups are part of it."""
        budget.measure()
        left_bytes = budget.part(FLOOD_LINE) + budget.promised_bytes // 2
        return budget.free_bytes - max(left_bytes, self.left_for_alerts_bytes)
