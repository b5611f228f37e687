"""Finds the alerts of a flush that are no news because nobody can confirm them (``alerts/unconfirmed.py``)."""

from collections.abc import Callable, Generator
from typing import Protocol

from msgspec import Struct

from amfast._ext.alerts.table import StoredAlert
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.unconfirmed import ReportGap
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, in_steps


class _Copies(Protocol):
    """See :class:`amfast.alerts.unconfirmed.UnconfirmedAlerts`."""

    def given_end_ns(self, stored: StoredAlert, /) -> int: ...

    def is_shared_copy(self, stored: StoredAlert, /) -> bool: ...

    def gap_of(self, stored: StoredAlert, /) -> ReportGap | None: ...

    def gap_of_cut_off(self, stored: StoredAlert, /) -> ReportGap | None: ...


class _Rules(Protocol):
    """See :class:`amfast.mute.inhibition.Inhibitor`."""

    @property
    def has_doubts(self) -> bool: ...

    def may_still_inhibit(self, labels: Labels, /) -> bool: ...


class RunOut(Struct, frozen=True):
    """Joins what the store and the inhibition rules in force know of unconfirmed alerts."""

    copies: _Copies
    rules: Callable[[], _Rules]

    def may_concern(self, alerts: Alerts) -> bool:
        return alerts.has_texts and (bool(alerts.resolved) or self.rules().has_doubts)

    def are_copies(self, alerts: Alerts) -> bool:
        """Whether all these alerts come from members, and no sender posts one of them to this node."""
        return all(self.copies.is_shared_copy(alerts.stored_at(position)) for position in range(len(alerts)))

    async def among(self, alerts: Alerts, clock: Clock) -> dict[int, ReportGap]:
        """By their hashes, the unconfirmed alerts that have run out, or whose inhibiting alert has.

        The copies of a cause and of its symptoms run out in any order, and the symptoms must not page in between.
        """
        return await in_steps(self.finding(alerts, clock), clock.pause)

    def finding(self, alerts: Alerts, clock: Clock) -> Generator[None, None, dict[int, ReportGap]]:
        """Find what :meth:`among` gives, in steps."""
        rules = self.rules()
        has_doubts = rules.has_doubts
        resolved = frozenset(alerts.resolved)
        restored = {alert_hash for _, alert_hash, _, _ in alerts.restored(alerts.now_ns, ())}
        gaps = {}
        for position, alert_hash in enumerate(alerts.hashes):
            if position and position % STEP_ITEMS == 0:
                yield
            if not (has_doubts or alert_hash in resolved or alert_hash in restored):
                continue
            stored = alerts.stored_at(position)
            gap = self.copies.gap_of(stored)
            # Explain asks with a clock that is ahead of the node's.
            if alert_hash in resolved and (gap is None or gap.is_over(clock.monotonic_us())):
                gap = self.copies.gap_of_cut_off(stored)
            if gap is None or gap.is_over(clock.monotonic_us()):
                continue
            has_expired = self.copies.given_end_ns(stored) <= alerts.now_ns
            if has_expired or (has_doubts and rules.may_still_inhibit(stored.labels)):
                gaps[alert_hash] = gap
        return gaps
