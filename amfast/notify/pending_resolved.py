"""Pending resolutions: alerts that were notified as firing and have been muted since."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast._ext.containers.large import LargeDict
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.log.entries import firing_in
from amfast.notify.log.log_keys import Key, log_key
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import batches

KEPT_US: Final = 86_400 * 1_000_000
"""If a group's flush is overdue by this much, the group is gone, and its pending resolutions are forgotten."""
_NOTHING: frozenset[int] = frozenset()


def to_be_reminded_of(flush: Flush, unmuted: Alerts, entry: EntryFields | None) -> Collection[int]:
    """The alerts of a new group that it may inherit as unannounced. ``entry`` is its last notification.

    One that is muted is owed to nobody, unless the mute only puts it off (``missed.still_owed``).
    """
    if flush.is_quiet_time:
        return flush.muted
    unheard = frozenset(unmuted.firing).difference(firing_in(entry))
    return unheard.union(unmuted.resolved, flush.muted_after_end)


class PendingResolved(dict[Key, frozenset[int]]):
    """Per integration and group, the hashes of alerts that are muted now and were notified as firing before.

    The log is not enough: its entry expires, and the next notification of the group replaces it. Alerts of which
    only some recipients were notified are here too, because the log has no entry for that.
    """

    def __init__(self, clock: Clock) -> None:
        super().__init__()
        self._clock = clock
        self._until_us: LargeDict[Key, int] = LargeDict()
        self.added = Signal()
        self.additions = 0
        """How often a key has got further hashes."""

    def of(self, key: Key) -> frozenset[int]:
        return self.get(key, _NOTHING)

    def keep(self, key: Key, hashes: frozenset[int], next_us: int | None) -> None:
        """Keep these resolutions pending and no others; ``next_us`` is when the group is flushed next."""
        if not hashes:
            self.pop(key, None)
            self._until_us.pop(key)
            return
        if len(hashes) > len(self.of(key)):
            self.additions += 1
            self.added.send()
        self[key] = hashes
        self._until_us[key] = max(next_us or 0, self._clock.monotonic_us()) + KEPT_US

    def add(self, key: Key, hashes: Collection[int], next_us: int | None) -> None:
        """Keep these as well as those that the key has."""
        self.keep(key, self.of(key).union(hashes), next_us)

    def mark_notified(self, key: Key, notified: Collection[int]) -> None:
        """Note that this node or a peer has notified the state of these alerts."""
        self.keep(key, self.of(key).difference(notified), (self._until_us.get(key) or KEPT_US) - KEPT_US)

    def collecting(self) -> Iterator[None]:
        """Forget the pending resolutions of groups that are no longer flushed, in steps."""
        now_us = self._clock.monotonic_us()
        for keys in batches(self._until_us):
            for key in keys:
                if (self._until_us.get(key) or 0) <= now_us:
                    self.keep(key, _NOTHING, None)
            yield

    # For the file of alerts

    def rows(self) -> Iterator[list[object]]:
        for key in self._until_us:
            if hashes := self.of(key):  # The key may have gone since the last row.
                yield [key[0].decode(), *key[1:], sorted(hashes)]

    def restore(self, rows: Collection[object]) -> None:
        """Take back what :meth:`rows` gave. Raises ValueError, once all others are taken, for what it never gave."""
        wrong = [row for row in rows if not self._take(row)]
        if wrong:
            raise ValueError(f"{wrong[0]!r:.40} is no list of pending resolutions")

    def _take(self, row: object) -> bool:
        match row:
            case [str(group_key), str(receiver), str(integration), int(idx), [*hashes]]:
                valid_hashes = frozenset(alert_hash for alert_hash in hashes if isinstance(alert_hash, int))
                self.keep(log_key(group_key, receiver, integration, idx), valid_hashes, None)
                return len(valid_hashes) == len(hashes)
        return False
