"""What a flush went by that had nothing to say, so that the next one need not be made.

Nearly every flush finds what the last one did. A flush notes what it asked and what it was told: whether an alert is
muted, and what the log has of the group. To ask that again takes some microseconds, whatever the group holds.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from amfast._ext.codec.pb import EntryFields
from amfast.events import Recording
from amfast.model.flush import CachedVerdicts, Flush, Outcome
from amfast.model.flush_alerts import Alerts
from amfast.notify.attempts import Attempts
from amfast.notify.metrics import Counts
from amfast.notify.nflog import NotificationLog
from amfast.notify.pending_resolved import Key


class CachedFlush:
    """See :class:`amfast.model.flush.FlushCache`."""

    __slots__ = (
        "_attempts",
        "_counts",
        "_group_key",
        "_nflog",
        "_recording",
        "_repeat_ns",
        "_seen",
        "_suppressed",
        "_tell",
        "_verdicts",
        "awaits_turn",
        "is_known",
        "muted",
    )

    def __init__(
        self,
        flush: Flush,
        nflog: NotificationLog,
        counts: Counts,
        recording: Recording,
        attempts: Sequence[Attempts],
        tell: Callable[[Flush, Alerts], Outcome],
    ) -> None:
        """``attempts`` are those of each integration."""
        self._group_key = flush.group_key
        self._repeat_ns = flush.repeat_interval_ns
        self._nflog = nflog
        self._counts = counts
        self._recording = recording
        self._attempts = attempts
        self._tell = tell
        self._verdicts: list[CachedVerdicts] = []
        self._suppressed: list[tuple[str, int]] = []
        self._seen: list[tuple[Key, EntryFields | None]] = []
        self.muted: tuple[int, ...] = ()
        """The hashes of what was kept back."""
        self.awaits_turn = True
        self.is_known = True
        """Whether all that the flush went by could be noted."""

    # Noted by a flush

    def depend_on(self, verdicts: CachedVerdicts | None) -> None:
        """It went by what this depends on; None for what nobody can say."""
        if verdicts is None:
            self.is_known = False
        else:
            self._verdicts.append(verdicts)

    def suppress(self, reason: str, alerts: int) -> None:
        """So many alerts were kept back."""
        if alerts:
            self._suppressed.append((reason, alerts))

    def see(self, key: Key, entry: EntryFields | None) -> None:
        """One integration had nothing to say, as the log has this entry."""
        self._seen.append((key, entry))

    # Asked by the next

    @property
    def had_nothing_to_say(self) -> bool:
        return self.is_known and len(self._seen) == len(self._attempts)

    def mute_alike(self, now_ns: int) -> bool:
        for verdicts in self._verdicts:
            if not verdicts.holds(now_ns):
                return False
        return self._recording.record is None

    def are_logged(self, now_ns: int) -> bool:
        nflog, awaits_turn = self._nflog, self.awaits_turn
        for key, entry in self._seen:
            if nflog.is_newer(key, entry):
                return False
            if awaits_turn and entry is not None and nflog.age_ns(key, entry, now_ns) > self._repeat_ns:
                return False
        return True

    def count_muted(self) -> None:
        for verdicts in self._verdicts:
            verdicts.count()
        for reason, alerts in self._suppressed:
            self._counts.suppressed_again(alerts, reason)

    def count_looks(self, next_us: int | None) -> None:
        nflog = self._nflog
        if self.awaits_turn:
            for key, _ in self._seen:
                nflog.find(key)
            for attempts in self._attempts:
                attempts.settle(self._group_key)
        if nflog.pending_resolved:
            for key, _ in self._seen:
                if owed := nflog.pending_resolved.of(key):
                    nflog.pending_resolved.keep(key, owed, next_us)

    def tell(self, flush: Flush, alerts: Alerts) -> Outcome:
        if self.muted:
            muted = frozenset(self.muted)
            flush = flush.replace(muted=self.muted)
            alerts = alerts.without([place for place, one in enumerate(alerts.hashes) if one in muted])
        return self._tell(flush, alerts)


def cache_of(flush: Flush) -> CachedFlush | None:
    """Where to note what a flush goes by, if anybody wants to know."""
    if flush.cache is None and flush.make_cache is not None:
        flush.cache, flush.make_cache = flush.make_cache(flush), None
    return flush.cache if isinstance(flush.cache, CachedFlush) else None
