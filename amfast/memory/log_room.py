"""Keeps the notification log within the node's memory.

An entry outlives its group by two repeat intervals. A flood with a group for each alert can so leave more entries than
fit, and so can a member or an earlier process that had more memory. Only the receivers with many entries are concerned.
Doing without an entry can cost a duplicate of the flood's message, but never the notification of a firing alert.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Final

from amfast._ext.codec.pb import EntryFields

ENTRY_BYTES: Final = 650
"""An entry with a few alerts takes this much."""
FEW_ENTRIES: Final = 2000
"""Each receiver may have so many entries, however short the memory is."""


def is_finished(entry: EntryFields) -> bool:
    """Whether an entry only says that a group's resolution was notified. Without it, none is notified either."""
    is_note = entry.receiver.endswith(")")
    return bool(entry.resolved) and not entry.firing and not is_note


class LogRoom:
    """Counts the entries of each receiver, and says whether one with a new key is taken from a peer or the disk."""

    def __init__(self) -> None:
        self.spare_bytes: Callable[[], int] | None = None
        """Measures how much more the log may take. It is None if the node has no limit."""
        self.counts: Counter[str] = Counter()
        """The entries by receiver."""
        self.refused = 0
        self._credit = 0
        self._until_measured = 0
        """The memory is measured again when so many more entries have asked."""

    def note_forgotten(self, receiver: str) -> None:
        self.counts[receiver] -= 1
        if self.counts[receiver] <= 0:
            del self.counts[receiver]

    def is_crowded(self, receiver: str) -> bool:
        return self.counts[receiver] > FEW_ENTRIES

    def admits(self, entry: EntryFields, taken_before: int) -> bool:
        """``taken_before`` entries of the same receiver have been admitted, and are not stored yet."""
        if self.spare_bytes is None or self.counts[entry.receiver] + taken_before <= FEW_ENTRIES:
            return True
        if not self._until_measured:
            self._until_measured = FEW_ENTRIES
            self._credit = self.spare_bytes() // ENTRY_BYTES - taken_before // 2
        self._until_measured -= 1
        self._credit -= 1
        self.refused += self._credit < 0
        return self._credit >= 0
