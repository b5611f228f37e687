"""The episodes of a node's alerts. The table follows them with each report, and they outlive its rows."""

from typing import Final

from amfast._ext.alerts import episodes
from amfast._ext.alerts.table import StoredAlert, Table
from amfast._ext.containers.large import fit
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ENTRY_BYTES
from amfast.model.episode import QUIET_S, Episode
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches

ROWS_PER_FRAME: Final = 5000


class Episodes:
    """Looks episodes up, and exchanges them with the file of alerts and with peers."""

    def __init__(self, table: Table, clock: Clock, budget: MemoryBudget) -> None:
        self._budget = budget
        self._table = table
        self._clock = clock
        self._resolved_elsewhere: set[int] = set()
        """The fingerprints of restored alerts whose leases prolong no episode, as a member has their resolutions."""
        table.quiet_us = QUIET_S * 1_000_000

    def of(self, fingerprint: int) -> Episode | None:
        """The last episode of an alert, which may have ended; None if the node knows of none."""
        fields = episodes.find(
            self._table, fingerprint, with_lease=fingerprint not in self._resolved_elsewhere
        )
        if fields is None:
            return None
        began_us, fired_until_us, was_resolved = fields
        return Episode(began_us * 1000, fired_until_us * 1000, was_resolved)

    def alert(self, fingerprint: int) -> StoredAlert | None:
        """The alert of an episode, unless it was removed after its resolution."""
        return episodes.stored_alert(self._table, fingerprint)

    async def in_gaps(self) -> list[StoredAlert]:
        """The stored alerts that do not fire at the moment, and whose episodes go on."""
        in_gaps = []
        for alerts in batches(self._table):
            now_ns = self._clock.now_ns()
            in_gaps += [
                alert
                for alert in alerts
                if now_ns - QUIET_S * NS < alert.ends_at_ns <= now_ns and alert.episode_began_ns
            ]
            await self._clock.pause()
        return in_gaps

    def dump(self, start: int) -> tuple[int, bytes]:
        """Write one slice. Returns the next ``start``, which is 0 at the end, and the bytes."""
        return episodes.dump(self._table, self._clock.now_ns() // 1000, start, ROWS_PER_FRAME)

    def merge(self, records: bytes, shift_ns: int = 0) -> int:
        """Take over a slice whose writer's clock is ``shift_ns`` behind. Raises ValueError.

        Returns the number of alerts whose episodes began earlier than was known. The episodes of alerts that the
        node lacks are taken only as far as they are affordable. Each takes less than an entry of the log.
        """
        set_aside_max = max(self._budget.affordable_bytes() // ENTRY_BYTES, ROWS_PER_FRAME)
        now_us = self._clock.now_ns() // 1000
        return episodes.merge(self._table, records, now_us, shift_ns // 1000, set_aside_max)

    def dump_resolved(self, start: int) -> tuple[int, bytes]:
        """Write one slice of the episodes whose alerts a sender has resolved, as :meth:`dump` does."""
        return episodes.dump_resolved(self._table, start, ROWS_PER_FRAME)

    def merge_resolved(self, records: bytes, shift_ns: int) -> None:
        """Have a member's resolutions outrank the ends that earlier reports have promised. Raises ValueError.

        The alerts stay as they are, because another sender may still report them to this node.
        """
        self._resolved_elsewhere.update(episodes.merge_resolved(self._table, records, shift_ns // 1000))

    def assume_starts(self) -> None:
        """Go by the senders' start times for the present alerts, as nothing says when they arrived."""
        episodes.assume_starts(self._table)

    async def forget_ended(self) -> None:
        """Forget the episodes that have ended, of alerts that are no longer stored."""
        set_aside = self._table.set_aside
        for fingerprints in batches(list(set_aside)):
            ended_us = self._clock.now_ns() // 1000 - self._table.quiet_us
            for fingerprint in fingerprints:
                if fingerprint in set_aside and set_aside[fingerprint][1] <= ended_us:
                    del set_aside[fingerprint]
            await self._clock.pause()
        fit(set_aside)
