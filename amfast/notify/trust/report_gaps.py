"""Finds the alerts that may have expired only because the node has missed reports (``alerts/unconfirmed.py``)."""

from collections.abc import Callable
from typing import Protocol

from msgspec import Struct

from amfast._ext.alerts.table import StoredAlert
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.unconfirmed import ReportGap
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS


class _Copies(Protocol):
    """See :class:`amfast.alerts.unconfirmed.UnconfirmedAlerts`."""

    def given_end_ns(self, stored: StoredAlert, /) -> int: ...

    def is_shared_copy(self, stored: StoredAlert, /) -> bool: ...

    def gap_of(self, stored: StoredAlert, /) -> ReportGap | None: ...

    def unreached_gap_of(self, stored: StoredAlert, /) -> ReportGap | None: ...


class _InhibitionRules(Protocol):
    """See :class:`amfast.mute.inhibition.Inhibitor`."""

    @property
    def has_unconfirmed_sources(self) -> bool: ...

    def may_still_inhibit(self, labels: Labels, /) -> bool: ...


class ReportGaps(Struct, frozen=True):
    """Combines what the store and the active inhibition rules know of missed reports."""

    copies: _Copies
    rules: Callable[[], _InhibitionRules]

    def may_concern(self, alerts: Alerts) -> bool:
        return alerts.has_texts and (bool(alerts.resolved) or self.rules().has_unconfirmed_sources)

    def are_copies(self, alerts: Alerts) -> bool:
        """Whether all these alerts come from members, and no sender posts one of them to this node."""
        return all(self.copies.is_shared_copy(alerts.stored_at(position)) for position in range(len(alerts)))

    async def find(self, alerts: Alerts, clock: Clock) -> dict[int, ReportGap]:
        """By hash, the gaps of the alerts that have expired unconfirmed, or whose inhibiting alert has.

        The copies of a cause and of its symptoms expire in any order, and the symptoms must not page in between.
        """
        rules = self.rules()
        has_unconfirmed_sources = rules.has_unconfirmed_sources
        resolved = frozenset(alerts.resolved)
        restored = {alert_hash for _, alert_hash, _, _ in alerts.restored(alerts.now_ns, ())}
        gaps = {}
        for position, alert_hash in enumerate(alerts.hashes):
            if position and position % STEP_ITEMS == 0:
                await clock.pause()
            if not (has_unconfirmed_sources or alert_hash in resolved or alert_hash in restored):
                continue
            stored = alerts.stored_at(position)
            gap = self.copies.gap_of(stored)
            # Explain asks with a clock that is ahead of the node's.
            if alert_hash in resolved and (gap is None or gap.is_over(clock.monotonic_us())):
                gap = self.copies.unreached_gap_of(stored)
            if gap is None or gap.is_over(clock.monotonic_us()):
                continue
            has_expired = self.copies.given_end_ns(stored) <= alerts.now_ns
            if has_expired or (has_unconfirmed_sources and rules.may_still_inhibit(stored.labels)):
                gaps[alert_hash] = gap
        return gaps
