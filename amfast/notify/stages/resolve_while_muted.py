"""The key ``resolve_while_muted``: an incident closes when its cause is fixed, and not when the mute ends."""

from copy import replace

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts, only
from amfast.notify.decision.case import Case, Extension, View
from amfast.notify.log.record import NO_HASHES, Hashes
from amfast.notify.stages.stage import Stage, StageSetup


class ResolveWhileMutedStage(Stage):
    """Finds the flushes whose alerts have all surely ended, some of them under a mute."""

    runs_without_alerts = True

    @classmethod
    def is_needed(cls, setup: StageSetup) -> bool:
        return bool(setup.deliveries) and any(
            delivery.role.resolves_while_muted for delivery in setup.all_deliveries
        )

    async def run(self, view: View) -> None:
        flush = view.flush
        if flush.alerts.firing or len(view.alerts) == len(flush.alerts):
            return
        # The stages of time intervals have not run if inhibition has dropped all alerts.
        holding, now_ns = self._muters.intervals.holding, flush.now_ns
        is_outside = flush.active_time_intervals and not holding(flush.active_time_intervals, now_ns)
        is_quiet = bool(is_outside or holding(flush.mute_time_intervals, now_ns))
        if is_quiet and not view.is_quiet_time and len(flush.all_hours) > 1:
            return  # No stage has checked for an active sibling route, whose group may have other alerts.
        view.extend(_ResolvedUnderMute(is_quiet_time=is_quiet))

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        return None


class _ResolvedUnderMute(Extension):
    def __init__(self, *, is_quiet_time: bool) -> None:
        self._is_quiet_time = is_quiet_time

    def _resolved(self, case: Case) -> Hashes:
        """The muted alerts that the integration may know."""
        # In a quiet time a message would disturb people, but closing an incident wakes nobody.
        is_disturbing = self._is_quiet_time and not block_of(case.role.kind).kept_for_a_group
        if is_disturbing or case.view.unconfirmed or not case.role.resolves_while_muted:
            return NO_HASHES
        return (case.record.notified | case.record.maybe_fired).intersection(case.view.muted_resolved)

    def has_muted_changes(self, case: Case) -> bool:
        return bool(self._resolved(case))

    def select(self, case: Case) -> Case:
        if not (resolved := self._resolved(case)):
            return case
        return replace(case, alerts=only(case.flush.alerts, resolved.union(case.alerts.hashes)))
