"""Finds the alerts that ``resolve_timeout`` may have ended before any flush saw them firing.

A script posts a failed backup once, just after its group's flush. With a ``resolve_timeout`` below ``group_interval``,
the next flush finds the alert resolved, and Alertmanager never pages for it. The rules still send it as firing.
"""

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.decision import terms
from amfast.notify.decision.case import Case, Extension, View
from amfast.notify.stages.stage import Stage, StageSetup


class TimeoutStage(Stage):
    """Marks the alerts that have timed out between flushes, unless they were muted when they ended."""

    @classmethod
    def is_needed(cls, setup: StageSetup) -> bool:
        return bool(setup.deliveries) and not setup.min_age_ns

    async def run(self, view: View) -> None:
        flush, alerts = view.flush, view.alerts
        if not alerts.resolved or not (ended := alerts.at(_timed_out(flush, alerts))):
            return
        muters, now_ns = self._muters, flush.now_ns
        since_ns = min(ended.ends_ns(now_ns))
        inhibited = await muters.inhibitions.muted_spans(ended, since_ns, now_ns)
        silenced = await muters.silences.muted_spans(ended, since_ns, now_ns)
        quiet = muters.intervals.muted_spans(flush.all_hours, since_ns, now_ns)
        view.timed_out = frozenset(
            ended.hashes[position]
            for position, ended_ns in enumerate(ended.ends_ns(now_ns))
            if not any(
                mute.since_ns <= ended_ns <= mute.until_ns
                for mute in (*inhibited.get(position, ()), *silenced.get(position, ()), *quiet)
            )
        )
        view.extend(_TimedOut())

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        return None


class _TimedOut(Extension):
    def select(self, case: Case) -> Case:
        """An alert that has timed out is undelivered, unless its episode was notified."""
        record, timed_out = case.record, case.view.timed_out.intersection(case.alerts.resolved)
        # At a first flush without an entry, a reload has added the group or the destination after the alert's end.
        if not case.is_primary or (record.entry is None and case.flush.is_first):
            return case
        notified = timed_out & record.notified
        notified -= terms.later_than(terms.episodes_ns(case.alerts, notified), record.at_ns)
        resolved = terms.ended_before(case.alerts, record.recovered_ns(timed_out))
        return case.with_record(record.with_undelivered(timed_out - notified - resolved - record.undelivered))


def _timed_out(flush: Flush, alerts: Alerts) -> list[int]:
    """The positions of the alerts that began after the last flush, fired for ``group_wait``, and have timed out.

    If the last flush is not known, as after a restart, these are the alerts that fired for at most an interval and
    ended within the last one.
    """
    interval_ns, count = flush.interval_us * 1000, len(alerts)
    # A reload may have interrupted a flush after the last regular one before that flush decided anything.
    flushed_ns = (waits := flush.group.waits(flush)) and waits.flushed_ns
    flushed_ns = flushed_ns and min(flushed_ns, flush.now_ns - interval_ns)
    starts, episodes = alerts.starts_ns(0, count), alerts.episodes_ns(0, count)
    if flushed_ns and max(*starts, *episodes) < flushed_ns:
        return []  # Most alerts that resolve have fired at an earlier flush.
    times = zip(starts, episodes, alerts.ends_ns(0), strict=True)
    short = [
        position
        for position, (starts_ns, episode_ns, ends_ns) in enumerate(times)
        if ends_ns > (flushed_ns or flush.now_ns - interval_ns)
        and ends_ns - starts_ns >= flush.group_wait_ns
        and max(starts_ns, episode_ns) >= (flushed_ns or ends_ns - interval_ns)
    ]
    # Most resolutions arrive after their end. That check is cheaper than reading the last field, the timeout flag.
    return [
        position
        for position, stored in zip(short, map(alerts.stored_at, short), strict=True)
        if stored.ends_at_ns >= stored.updated_at_ns and stored.fields()[-1]
    ]
