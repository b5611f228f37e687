"""Remembers for a while which alerts an integration has got as resolved, as each entry of the log replaces the last."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.log_keys import Key, with_receiver
from amfast.runtime.slices import batches

KEPT_NS: Final = 1500 * 10**9
"""This covers the 15 minutes in which Prometheus sends a resolution again, and the wait for the flush after them."""
_ENTRIES_MAX: Final = 30
_AT: Final = " (recovered at "
_DIGITS_MAX: Final = 20


class Recoveries(dict[Key, list[tuple[int, tuple[int, ...]]]]):
    """By key, the time and the resolved alerts of the latest entries that were replaced."""

    def note(self, key: Key, replaced: EntryFields, now_ns: int) -> None:
        """Take an entry with resolved alerts that another is replacing."""
        if replaced.timestamp_ns > now_ns - KEPT_NS:
            self[key] = [*self.get(key, ()), (replaced.timestamp_ns, replaced.resolved)][-_ENTRIES_MAX:]

    def forget(self, key: Key, firing: Collection[int]) -> None:
        """Note that these alerts were notified as firing since."""
        again = frozenset(firing)
        self[key] = [(at_ns, tuple(frozenset(resolved) - again)) for at_ns, resolved in self[key]]

    def rows(self) -> Iterator[list[object]]:
        """For the file of alerts, in the form of pending resolutions. The time stands behind the receiver's name."""
        for (group_key, receiver, *integration), replaced in list(self.items()):
            for at_ns, resolved in replaced:
                yield [group_key.decode(), f"{receiver}{_AT}{at_ns})", *integration, sorted(set(resolved))]

    def restore(self, saved_key: Key, hashes: frozenset[int]) -> bool:
        """Take back one of :meth:`rows`. Returns False for a row that is something else."""
        receiver, is_recovery, at_ns = saved_key[1].removesuffix(")").rpartition(_AT)
        if not (is_recovery and at_ns.isdecimal() and len(at_ns) <= _DIGITS_MAX):
            return False
        key = with_receiver(saved_key, receiver)
        self[key] = sorted([*self.get(key, ()), (int(at_ns), tuple(hashes))])[-_ENTRIES_MAX:]
        return True

    def collecting(self, now_ns: int) -> Iterator[None]:
        """Forget the keys whose entries are all old, in steps."""
        for keys in batches(list(self)):
            for key in keys:
                if key in self and not now_ns - KEPT_NS < self[key][-1][0] < now_ns + KEPT_NS:
                    del self[key]
            yield
