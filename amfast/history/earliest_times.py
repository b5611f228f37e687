"""Remembers for many alerts or groups when something last happened to them, while the history is read backwards."""

from array import array
from collections.abc import Iterable

from amfast._ext.containers.hash_table import HashTable


class EarliestTimes:
    """Is given times by hashes, the newest first, and keeps the earliest of each."""

    def __init__(self) -> None:
        self._indexes = HashTable()
        self._times_ns = array("q", [0])

    def note(self, hashes: Iterable[int], at_ns: int) -> None:
        for hashed in hashes:
            self._indexes.put(hashed, len(self._times_ns))
        self._times_ns.append(at_ns)

    def of(self, hashed: int) -> int:
        """Return 0 for a hash that has no time."""
        return self._times_ns[self._indexes.number_of(hashed)]
