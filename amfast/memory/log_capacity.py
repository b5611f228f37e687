"""Keeps the notification log within the node's memory.

An entry outlives its group by two repeat intervals. A flood with a group for each alert can so leave more entries than
fit, and so can a member or an earlier process that had more memory. Only receivers with a large log are concerned.

The entries of the node's own groups are taken, as admission has promised their memory. Others get half of what is spare
above ``WATCH_LINE``. Doing without one can cost a duplicate, but never the notification of a firing alert.
"""

from collections import Counter
from collections.abc import Callable
from typing import Final

from amfast._ext.codec.log_records import LogRecord
from amfast._ext.codec.pb import EntryFields
from amfast.memory import FEW_ENTRIES, FLOOD_LINE, MARGIN, WATCH_LINE
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ENTRY_BYTES, HASH_BYTES

_FEW_BYTES: Final = FEW_ENTRIES * (ENTRY_BYTES + HASH_BYTES)
_ENCODED_HASH_BYTES: Final = 9
type _Key = tuple[bytes, str, str, int]


def is_finished(entry: EntryFields) -> bool:
    """Whether an entry only says that a group's resolution was notified. Without it, none is notified either."""
    return bool(entry.resolved) and not entry.firing


def value_bytes(entry: EntryFields) -> int:
    """The memory for the value of a replicated fact. A large value consists of alert hashes."""
    return len(entry.envelope) * HASH_BYTES // _ENCODED_HASH_BYTES


class LogCapacity:
    """Counts the bytes of each receiver's entries, and says which are taken from a peer or the disk."""

    def __init__(self) -> None:
        self._budget: MemoryBudget | None = None
        self._count_alerts: Callable[[bytes], int] = lambda _group_key: 0
        self._left_for_alerts_bytes = 0
        """At a start the saved log comes before the alerts, and leaves this much free."""
        self.sizes: Counter[str] = Counter()
        """The bytes by receiver."""
        self.rejected = 0

    def keep_within(self, budget: MemoryBudget, count_alerts: Callable[[bytes], int]) -> None:
        """``count_alerts`` says how many alerts the node has in the group of a key."""
        if budget.has_limit:
            self._budget, self._count_alerts = budget, count_alerts
            # The last process had the entries of others, and its own are at most a third of what else it had.
            others_bytes = max(self._others_bytes(budget), 0)
            own_bytes = (2 * budget.affordable_bytes() - others_bytes) // 3
            self._left_for_alerts_bytes = budget.free_bytes - others_bytes - own_bytes

    def note_forgotten(self, receiver: str, hashes: int) -> None:
        self.sizes[receiver] -= ENTRY_BYTES + hashes * HASH_BYTES
        if self.sizes[receiver] <= 0:
            del self.sizes[receiver]

    def crowded(self) -> set[str]:
        """The receivers that have no capacity for another among their few entries."""
        return {name for name, size in self.sizes.items() if size + ENTRY_BYTES + HASH_BYTES > _FEW_BYTES}

    def sieve(self) -> Callable[[bytes, str], bool] | None:
        """What says of a new entry that it need not be decoded, as a peer with a million would not wait for that."""
        if self._budget is None or self._others_bytes(self._budget) > 2 * ENTRY_BYTES:
            return None
        crowded = self.crowded()

        def is_rejected(group_key: bytes, receiver: str) -> bool:
            if receiver not in crowded or self._count_alerts(group_key):
                return False
            self.rejected += 1
            return True

        return is_rejected

    def admitted(
        self,
        entries: list[EntryFields],
        stored: Callable[[_Key], LogRecord | None],
        *,
        are_saved: bool = False,
    ) -> list[EntryFields]:
        """Leave out the entries that do not fit. The others have to be stored at once."""
        if (budget := self._budget) is None:
            return entries
        if len(entries) == 1 and self.sizes.total() < MARGIN * budget.free_bytes:
            return entries  # Far from the limit, gossip pays for no measurement.
        admitted = []
        added: dict[str, int] = {}
        spare_bytes = None
        for entry in entries:
            size = (len(entry.firing) + len(entry.resolved)) * HASH_BYTES
            old = stored(entry[:4])
            size += ENTRY_BYTES if old is None else -old.hashes * HASH_BYTES
            if entry.envelope:
                size += value_bytes(entry) - (0 if old is None else value_bytes(old.entry))
            if (
                size >= ENTRY_BYTES
                and self.sizes[entry.receiver] + added.get(entry.receiver, 0) + size > _FEW_BYTES
            ):
                if spare_bytes is None:
                    spare_bytes = self._saved_bytes(budget) if are_saved else self._others_bytes(budget)
                if size <= spare_bytes or self._is_needed(entry, size + sum(added.values()), size, budget):
                    spare_bytes -= size
                else:
                    self.rejected += 1
                    continue
            added[entry.receiver] = added.get(entry.receiver, 0) + size
            admitted.append(entry)
        return admitted

    def takes_records(self, size: int) -> bool:
        """Whether long records of this size may even be decoded."""
        if self._budget is None:
            return True
        needed_bytes = 3 * HASH_BYTES * size // _ENCODED_HASH_BYTES
        is_taken = needed_bytes <= max(self._budget.affordable_bytes(), self._own_bytes(self._budget))
        self.rejected += not is_taken
        return is_taken

    def _is_needed(self, entry: EntryFields, total_bytes: int, size: int, budget: MemoryBudget) -> bool:
        """Whether an entry is of an own group. If it lists far more alerts than that has, it must also fit."""
        alerts = self._count_alerts(entry.group_key)
        is_promised = size < 2 * ENTRY_BYTES + alerts * HASH_BYTES
        return alerts > 0 and (is_promised or total_bytes <= self._own_bytes(budget))

    def _own_bytes(self, budget: MemoryBudget) -> int:
        """The capacity for own groups. Half of what is promised counts, because their entries are part of it."""
        return budget.free_bytes - budget.part(FLOOD_LINE) - budget.promised_bytes // 2

    def _saved_bytes(self, budget: MemoryBudget) -> int:
        budget.measure()
        return min(self._own_bytes(budget), budget.free_bytes - self._left_for_alerts_bytes)

    def _others_bytes(self, budget: MemoryBudget) -> int:
        """The capacity for other groups: until the log is as large as what remains spare above ``WATCH_LINE``."""
        budget.measure()
        return (budget.free_bytes - budget.promised_bytes - budget.part(WATCH_LINE) - self.sizes.total()) // 2
