"""The stages that every flush passes before its alerts are delivered.

The daemon, explain, replay and the simulator all run :data:`STAGES`. A new stage is a class here and an entry there.
Alertmanager's stages are in docs/development/alertmanager/notify.md, Pipeline.

For a receiver without integrations, such as ``null``, the alerts have labels but no hashes or other texts. Only
``annotate`` is left out then, so the other methods of a stage have to mind ``Alerts.has_texts``.
"""

from abc import abstractmethod
from collections.abc import Sequence
from copy import replace
from typing import Final

from amfast.dispatch.flush import MARGIN_US, Acknowledged, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.mutes_found import NO_MUTES
from amfast.model.news import only
from amfast.model.shift import Shift
from amfast.model.span import Span
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.log.refusal_log import refused_until_ns
from amfast.notify.view.cold_start import ColdStart
from amfast.notify.view.min_age import MinAge
from amfast.notify.view.stage import Muter, Muters, Stage
from amfast.notify.view.timeouts import MarkTimeouts
from amfast.runtime.slices import completed

__all__ = ["STAGES", "Muters", "Stage", "build_stages"]


class _MuteStage(Stage):
    """Drops single alerts, by their labels."""

    span_name = "notify.MuteStage.Exec"

    def __init__(self, muters: Muters, context: DeliveryContext | None = None) -> None:
        super().__init__(muters)
        self._context = context

    def in_pipeline(self, context: DeliveryContext, _min_age_ns: int) -> Stage:
        return type(self)(self._muters, context)

    def _may_put_off(self, flush: Flush, alerts: Alerts) -> bool:
        """Whether one of the alerts may have ended before it arrived.

        A new group learns that only after the stages of its first flush, from another node or from its predecessor.
        """
        if self._context is None or not (self._context.nflog.owing or flush.number == 1):
            return False
        return alerts.has_texts and bool(alerts.resolved)


class Inhibit(_MuteStage):
    """Drops the alerts that another alert inhibits."""

    reason = "inhibition"

    def is_idle(self, _flush: Flush, alerts: Alerts) -> bool:
        return not self._muters.inhibitions.may_mute(alerts)

    def at_once(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts] | None:
        group = flush.group
        mutes = self._muters.inhibitions.muted_at_once(
            alerts, alerts.now_ns, group.inhibited, is_recorded=flush.group_info is not None
        )
        if mutes is NO_MUTES:
            return flush, alerts
        if mutes is None or self._may_put_off(flush, alerts):
            return None
        group.inhibited = mutes if mutes.digest else NO_MUTES
        return flush, alerts.without(mutes.positions)

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        if not self._may_put_off(flush, alerts):
            return flush
        return await _with_muted_after_end(self._muters.inhibitions, flush, alerts)

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        # Explain assumes that alerts stay as they are, so the inhibiting ones are judged at the time of the snapshot.
        is_recorded = flush.group_info is not None
        return alerts.without(
            await self._muters.inhibitions.muted(alerts, alerts.now_ns, is_recorded=is_recorded)
        )

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        return None


class _IntervalStage(Stage):
    """Drops the alerts of a flush in a quiet time of its route.

    A quiet time does not stop a flush that began before it. A page that is due at 17:59:50 is still retried at
    18:00:10, as with Alertmanager, and does not wait for the morning. Alerts that have come since do wait. If the page
    keeps failing, later flushes carry it on until the fallback has got it.
    """

    is_by_time = is_by_route_hours = True

    def is_idle(self, flush: Flush, _alerts: Alerts) -> bool:
        return not flush.has_hours

    @abstractmethod
    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        """The intervals that mute the route at a time."""

    def is_quiet(self, flush: Flush) -> bool:
        return bool(self._muting(flush, flush.now_ns))

    def _annotated(self, flush: Flush, _alerts: Alerts) -> Flush:
        return flush

    def at_once(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        flush = self._annotated(flush, alerts)
        return flush, self._passing(flush, alerts)

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        return self._annotated(flush, alerts)

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        return self._passing(flush, alerts)

    def _passing(self, flush: Flush, alerts: Alerts) -> Alerts:
        muting = self._muting(flush, flush.now_ns)
        may_stop_page = muting and alerts.has_texts
        if (
            may_stop_page
            and flush.unusual.first_now_ns
            and not self._muting(flush, flush.unusual.first_now_ns)
        ):
            return alerts.without(_begun_after(alerts, flush.unusual.first_now_ns))
        if (
            may_stop_page
            and (awaited := flush.unusual.awaited) is not None
            and not flush.unusual.has_twin_on_duty
        ):
            quiet = self._muters.intervals.muted_spans(flush.shifts, awaited.since_ns, flush.now_ns)
            quiet_since_ns = quiet[0].since_ns if quiet else flush.now_ns
            later = _begun_after(alerts, quiet_since_ns)
            return alerts.without(
                [position for position in later if alerts.hashes[position] not in awaited.debts]
            )
        flush.group.mark_muted(muting, alerts)
        return alerts.first(0) if muting else alerts

    async def next_change_ns(self, flush: Flush, _alerts: Alerts) -> int | None:
        names = flush.active_time_intervals + flush.mute_time_intervals
        if not names:
            return None
        return self._muters.intervals.next_change_ns(names, flush.now_ns)


def _begun_after(alerts: Alerts, at_ns: int) -> list[int]:
    episodes_ns = alerts.episodes_ns(0, len(alerts))
    return [position for position, began_ns in enumerate(episodes_ns) if began_ns > at_ns]


def _has_group(twin: Shift, flush: Flush, alerts: Alerts) -> bool:
    """Whether a twin has a group with the same labels. It may also group by some that the alerts lack."""
    if twin.group_by == flush.shifts[0].group_by:
        return True
    return twin.group_labels(flush.group_labels) == flush.group_labels and any(
        twin.group_labels(alerts.labels_at(position)) == flush.group_labels for position in range(len(alerts))
    )


class ActiveIntervals(_IntervalStage):
    """Drops all alerts outside the route's active time intervals, if it has any."""

    span_name = "notify.TimeActiveStage.Exec"
    reason = "active_time_interval"

    def _annotated(self, flush: Flush, alerts: Alerts) -> Flush:
        if len(flush.shifts) <= 1:
            return flush
        intervals = self._muters.intervals
        now_ns = flush.now_ns
        on_duty = (twin for twin in flush.shifts[1:] if not intervals.muted_spans([twin], now_ns, now_ns))
        return replace(
            flush,
            unusual=replace(
                flush.unusual, has_twin_on_duty=any(_has_group(twin, flush, alerts) for twin in on_duty)
            ),
        )

    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        names = flush.active_time_intervals
        is_outside = names and not self._muters.intervals.holding(names, at_ns)
        return names if is_outside else ()


class MuteIntervals(_IntervalStage):
    """Drops all alerts within the route's mute time intervals."""

    span_name = "notify.TimeMuteStage.Exec"
    reason = "mute_time_interval"

    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        names = flush.mute_time_intervals
        return self._muters.intervals.holding(names, at_ns) if names else ()


class SilenceStage(_MuteStage):
    """Drops the alerts that a silence mutes, and notes which of them are only acknowledged."""

    reason = "silence"

    def is_idle(self, _flush: Flush, alerts: Alerts) -> bool:
        return not self._muters.silences.may_mute(alerts)

    def at_once(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts] | None:
        group = flush.group
        mutes = self._muters.silences.muted_at_once(
            alerts, flush.now_ns, group.silenced, is_recorded=flush.group_info is not None
        )
        if mutes is NO_MUTES:
            return flush, alerts
        if mutes is None or self._may_put_off(flush, alerts):
            return None
        group.silenced = mutes if mutes.digest else NO_MUTES
        return flush, alerts.without(mutes.positions)

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        is_recorded = flush.group_info is not None
        return alerts.without(
            await self._muters.silences.muted(alerts, flush.now_ns, is_recorded=is_recorded)
        )

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        silences = self._muters.silences
        if self._may_put_off(flush, alerts):
            flush = await _with_muted_after_end(silences, flush, alerts)
        if silences.has_acknowledgements:
            return await self._with_acknowledged(flush, alerts)
        return flush

    async def _with_acknowledged(self, flush: Flush, alerts: Alerts) -> Flush:
        silences = self._muters.silences
        release_ended = None if self._context is None else self._context.release_ended
        acknowledged_by, ends_ns = await silences.acknowledged(alerts, flush.now_ns)
        # The first flush of a new episode may come before the periodic check has released its alert.
        if release_ended is not None and await release_ended(
            (alerts.labels_at(position), silence_ids) for position, silence_ids in acknowledged_by.items()
        ):
            acknowledged_by, ends_ns = await silences.acknowledged(alerts, flush.now_ns)
        if not acknowledged_by and not ends_ns:
            return flush
        hashes = alerts.hashes
        resolved = frozenset(alerts.resolved)
        acknowledged = frozenset([hashes[position] for position in acknowledged_by])
        ended = {
            hashes[position]: end_ns
            for position, end_ns in ends_ns.items()
            if hashes[position] not in resolved
        }
        return replace(
            flush,
            unusual=replace(
                flush.unusual, acknowledged=Acknowledged(alerts, acknowledged, acknowledged - resolved, ended)
            ),
        )

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        return await self._muters.silences.next_change_ns(alerts, flush.now_ns)


async def _with_muted_after_end(muter: Muter, flush: Flush, alerts: Alerts) -> Flush:
    ended = only(alerts, frozenset(alerts.resolved))
    if not (spans := await muter.muted_spans(ended, 0, flush.now_ns)):
        return flush
    hashes = (
        ended.hashes[position]
        for position, ended_ns in enumerate(ended.ends_ns(flush.now_ns))
        if position in spans and _begins_between(spans[position], ended_ns, flush.now_ns)
    )
    return replace(
        flush, unusual=replace(flush.unusual, muted_after_end=flush.unusual.muted_after_end.union(hashes))
    )


def _begins_between(mutes: Sequence[Span], ended_ns: int, now_ns: int) -> bool:
    """Whether an alert is muted now, and was not when it ended."""
    was_muted, is_muted = (
        any(mute.since_ns <= at_ns < mute.until_ns for mute in mutes) for at_ns in (ended_ns, now_ns)
    )
    return is_muted and not was_muted


class AwaitSenders(Stage):
    """Marks the alerts that have run out unconfirmed, and a group of which firing alerts were refused.

    It drops none, because an integration may be owed their page.
    """

    span_name = ""
    reason = "unconfirmed"

    def __init__(self, muters: Muters, context: DeliveryContext | None = None) -> None:
        super().__init__(muters)
        self._context = context

    def in_pipeline(self, context: DeliveryContext, _min_age_ns: int) -> Stage:
        return AwaitSenders(self._muters, context)

    def is_idle(self, _flush: Flush, alerts: Alerts) -> bool:
        context = self._context
        return context is None or context.run_out is None or not context.run_out.may_concern(alerts)

    def at_once(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts] | None:
        context = self._context
        if context is None or context.run_out is None or not context.run_out.may_concern(alerts):
            return flush, alerts
        if refused_until_ns(context.nflog, flush.group_key) > flush.now_ns:
            return None
        return None if completed(context.run_out.finding(alerts, context.clock)) else (flush, alerts)

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        context = self._context
        if context is None or context.run_out is None or self.is_idle(flush, alerts):
            return flush
        gaps = await context.run_out.among(alerts, context.clock)
        cut_off_us = {hashed: gap.until_us for hashed, gap in gaps.items() if gap.is_cut_off and gap.until_us}
        if cut_off_us:
            flush.group.flush_by(min(cut_off_us.values()) + MARGIN_US)
        unconfirmed, cut_off = frozenset(gaps.keys() - cut_off_us), frozenset(cut_off_us)
        refused_for_ns = refused_until_ns(context.nflog, flush.group_key) - flush.now_ns
        has_refused = refused_for_ns > 0
        if has_refused and not alerts.firing:
            flush.group.flush_by(context.clock.monotonic_us() + refused_for_ns // 1000 + MARGIN_US)
        return replace(
            flush,
            unusual=replace(flush.unusual, unconfirmed=unconfirmed, cut_off=cut_off, has_refused=has_refused),
        )

    async def __call__(self, _flush: Flush, alerts: Alerts) -> Alerts:
        return alerts

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        context = self._context
        if context is None or context.run_out is None or self.is_idle(flush, alerts):
            return None
        gaps = (await context.run_out.among(alerts, context.clock)).values()
        ends_us = [gap.until_us for gap in gaps if gap.until_us is not None]
        return flush.now_ns + (min(ends_us) - context.clock.monotonic_us()) * 1000 if ends_us else None


class AwaitInhibitors(Stage):
    """After a start, marks the alerts that may yet turn out to be inhibited.

    It drops none, because an integration that has got such an alert before has to keep it.
    """

    span_name = ""
    reason = "cold_start"

    def __init__(self, muters: Muters, cold_start: ColdStart | None = None) -> None:
        super().__init__(muters)
        self._cold_start = cold_start

    def in_pipeline(self, context: DeliveryContext, _min_age_ns: int) -> Stage | None:
        if context.cold_start is None:
            return None
        return AwaitInhibitors(self._muters, context.cold_start)

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        cold_start = self._cold_start
        if cold_start is None or cold_start.is_over:
            return flush
        if not (held := await cold_start.maybe_inhibited(alerts)):
            return flush
        flush.group.flush_by(cold_start.until_us)
        return replace(
            flush, unusual=replace(flush.unusual, maybe_inhibited=held - flush.unusual.unconfirmed)
        )

    def is_idle(self, _flush: Flush, alerts: Alerts) -> bool:
        if self._cold_start is None or not alerts.has_texts or not self._cold_start.may_concern(alerts):
            return True
        return not self._muters.inhibitions.may_mute(alerts)

    async def __call__(self, _flush: Flush, alerts: Alerts) -> Alerts:
        return alerts

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        """The stage asks for its own flushes, and those are never skipped."""


STAGES: Final[list[type[Stage]]] = [
    Inhibit,
    AwaitSenders,
    ActiveIntervals,
    MuteIntervals,
    SilenceStage,
    MarkTimeouts,
    MinAge,
    AwaitInhibitors,
]


def build_stages(muters: Muters) -> list[Stage]:
    """The stages for one configuration, in their order."""
    return [stage(muters) for stage in STAGES]
