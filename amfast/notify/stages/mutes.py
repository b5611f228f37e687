"""Alertmanager's stages that mute alerts: see docs/development/alertmanager/notify.md, Pipeline."""

from abc import abstractmethod
from collections.abc import Sequence

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts, only
from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.model.route_hours import RouteHours
from amfast.model.span import Span
from amfast.notify.decision.case import View
from amfast.notify.stages.stage import Muter, Stage


class _MuteStage(Stage):
    """Drops single alerts, by their labels."""

    span_name = "notify.MuteStage.Exec"
    is_mute = True

    async def _mute(self, view: View, muter: Muter, now_ns: int, before: MutesFound) -> MutesFound:
        """Drop the alerts that a muter mutes, and return what the group should cache."""
        flush, alerts = view.flush, view.alerts
        mutes = await muter.muted(alerts, now_ns, before, is_recorded=flush.group_info is not None)
        if mutes.positions:
            view.alerts = alerts.without(mutes.positions)
            # A new group learns only after the stages of its first flush which alerts are undelivered.
            if (
                (self._context.nflog.undelivered_keys or flush.number == 1)
                and alerts.has_texts
                and alerts.resolved
            ):
                view.muted_after_end |= await _muted_after_end(muter, alerts, flush.now_ns)
        return mutes if mutes.digest else NO_MUTES


class InhibitStage(_MuteStage):
    """Drops the alerts that another alert inhibits."""

    reason = "inhibition"

    async def run(self, view: View) -> None:
        # Explain assumes that alerts stay as they are, so the inhibiting ones are judged at the time of the snapshot.
        group = view.flush.group
        group.inhibited = await self._mute(
            view, self._muters.inhibitions, view.alerts.now_ns, group.inhibited
        )

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        return None


class SilenceStage(_MuteStage):
    """Drops the alerts that a silence mutes."""

    reason = "silence"

    async def run(self, view: View) -> None:
        group = view.flush.group
        group.silenced = await self._mute(view, self._muters.silences, view.flush.now_ns, group.silenced)

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        return await self._muters.silences.next_change_ns(alerts, flush.now_ns)


async def _muted_after_end(muter: Muter, alerts: Alerts, now_ns: int) -> frozenset[int]:
    ended = only(alerts, frozenset(alerts.resolved))
    spans = await muter.muted_spans(ended, 0, now_ns)
    return frozenset(
        ended.hashes[position]
        for position, ended_ns in enumerate(ended.ends_ns(now_ns))
        if _is_within(spans.get(position, ()), now_ns) and not _is_within(spans[position], ended_ns)
    )


def _is_within(mutes: Sequence[Span], at_ns: int) -> bool:
    return any(mute.since_ns <= at_ns < mute.until_ns for mute in mutes)


class _IntervalStage(Stage):
    """Drops the alerts of a flush in a *quiet time*, in which time intervals mute the route.

    A quiet time does not stop a flush that began before it. A page that is due at 17:59:50 is still retried at
    18:00:10, as with Alertmanager, and does not wait for the morning. Alerts that have begun since do wait. A later
    flush passes the page on only if ``View.overdue`` names it.
    """

    is_mute = True

    @abstractmethod
    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        """The intervals that mute the route at a time."""

    async def run(self, view: View) -> None:
        flush, alerts = view.flush, view.alerts
        if not flush.has_hours:
            return
        muting = self._muting(flush, flush.now_ns)
        may_stop_page = muting and alerts.has_texts
        if may_stop_page and flush.first_now_ns and not self._muting(flush, flush.first_now_ns):
            view.alerts = alerts.without(_begun_after(alerts, flush.first_now_ns))
        elif may_stop_page and (overdue := view.overdue) is not None and not view.has_active_sibling:
            quiet = self._muters.intervals.muted_spans(flush.all_hours, overdue.since_ns, flush.now_ns)
            later = _begun_after(alerts, quiet[0].since_ns if quiet else flush.now_ns)
            view.alerts = alerts.without(
                [each for each in later if alerts.hashes[each] not in overdue.hashes]
            )
        else:
            flush.group.mark_muted(muting, alerts)
            view.alerts = alerts.first(0) if muting else alerts
        view.is_quiet_time |= len(view.alerts) < len(alerts)

    async def next_change_ns(self, flush: Flush, _alerts: Alerts) -> int | None:
        names = flush.active_time_intervals + flush.mute_time_intervals
        if not names:
            return None
        return self._muters.intervals.next_change_ns(names, flush.now_ns)


def _begun_after(alerts: Alerts, at_ns: int) -> list[int]:
    episodes_ns = alerts.episodes_ns(0, len(alerts))
    return [position for position, began_ns in enumerate(episodes_ns) if began_ns > at_ns]


def _has_group(sibling: RouteHours, flush: Flush, alerts: Alerts) -> bool:
    """Whether a sibling route has a group with the same labels. The sibling may also group by absent labels."""
    if sibling.group_by == flush.all_hours[0].group_by:
        return True
    return sibling.group_labels(flush.group_labels) == flush.group_labels and any(
        sibling.group_labels(alerts.labels_at(position)) == flush.group_labels
        for position in range(len(alerts))
    )


class TimeActiveStage(_IntervalStage):
    """Drops all alerts outside the route's active time intervals, if it has any."""

    span_name = "notify.TimeActiveStage.Exec"
    reason = "active_time_interval"

    async def run(self, view: View) -> None:
        flush = view.flush
        if len(flush.all_hours) > 1:
            intervals, now_ns = self._muters.intervals, flush.now_ns
            active = (
                each for each in flush.all_hours[1:] if not intervals.muted_spans([each], now_ns, now_ns)
            )
            view.has_active_sibling = any(_has_group(sibling, flush, view.alerts) for sibling in active)
        await super().run(view)

    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        names = flush.active_time_intervals
        is_outside = names and not self._muters.intervals.holding(names, at_ns)
        return names if is_outside else ()


class TimeMuteStage(_IntervalStage):
    """Drops all alerts within the route's mute time intervals."""

    span_name = "notify.TimeMuteStage.Exec"
    reason = "mute_time_interval"

    def _muting(self, flush: Flush, at_ns: int) -> tuple[str, ...]:
        names = flush.mute_time_intervals
        return self._muters.intervals.holding(names, at_ns) if names else ()
