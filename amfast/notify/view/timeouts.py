"""Finds the alerts that ``resolve_timeout`` may have ended before any flush saw them firing.

A script posts a failed backup once, just after its group's flush. With a ``resolve_timeout`` below ``group_interval``,
the next flush finds it resolved, and Alertmanager never pages for it. The rules send it as firing all the same.
"""

from collections.abc import Sequence
from copy import replace

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.span import Span
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.view.stage import Stage


class MarkTimeouts(Stage):
    """Marks those alerts, unless they were muted when they ended. It drops none."""

    span_name = ""
    reason = "timeout"

    def in_pipeline(self, _context: DeliveryContext, min_age_ns: int) -> Stage | None:
        return None if min_age_ns else self

    def at_once(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts] | None:
        return None if alerts.has_texts and alerts.resolved and _timed_out(flush, alerts) else (flush, alerts)

    def is_idle(self, _flush: Flush, alerts: Alerts) -> bool:
        return not (alerts.has_texts and alerts.resolved)

    async def annotate(self, flush: Flush, alerts: Alerts) -> Flush:
        if self.is_idle(flush, alerts) or not (ended := alerts.at(_timed_out(flush, alerts))):
            return flush
        muters, now_ns = self._muters, flush.now_ns
        since_ns = min(ended.ends_ns(now_ns))
        inhibited = await muters.inhibitions.muted_spans(ended, since_ns, now_ns)
        silenced = await muters.silences.muted_spans(ended, since_ns, now_ns)
        quiet = muters.intervals.muted_spans(flush.shifts, since_ns, now_ns)
        unmuted = frozenset(
            ended.hashes[position]
            for position, ended_ns in enumerate(ended.ends_ns(now_ns))
            if not _covers([*inhibited.get(position, ()), *silenced.get(position, ()), *quiet], ended_ns)
        )
        return replace(flush, unusual=replace(flush.unusual, timed_out=unmuted))

    async def __call__(self, _flush: Flush, alerts: Alerts) -> Alerts:
        return alerts

    async def next_change_ns(self, _flush: Flush, _alerts: Alerts) -> None:
        return None


def _timed_out(flush: Flush, alerts: Alerts) -> list[int]:
    """The positions of the alerts that began after the last flush, fired for ``group_wait``, and have timed out.

    If that flush is not known, as after a restart, these are the alerts that fired for at most an interval and ended
    within the last one.
    """
    interval_ns, count = flush.interval_us * 1000, len(alerts)
    # A flush that came later than the last regular one may have been cut off by a reload before it decided anything.
    flushed_ns = (waits := flush.group.waits()) and waits.flushed_ns
    flushed_ns = flushed_ns and min(flushed_ns, flush.now_ns - interval_ns)
    times = zip(alerts.starts_ns(0, count), alerts.episodes_ns(0, count), alerts.ends_ns(0), strict=True)
    short = [
        position
        for position, (starts_ns, episode_ns, ends_ns) in enumerate(times)
        if ends_ns > (flushed_ns or flush.now_ns - interval_ns)
        and ends_ns - starts_ns >= flush.group_wait_ns
        and max(starts_ns, episode_ns) >= (flushed_ns or ends_ns - interval_ns)
    ]
    # Most resolutions arrive after their end, which is cheaper to see than the last field, the flag of a timeout.
    return [
        position
        for position, stored in zip(short, map(alerts.stored_at, short), strict=True)
        if stored.ends_at_ns >= stored.updated_at_ns and stored.fields()[-1]
    ]


def _covers(mutes: Sequence[Span], at_ns: int) -> bool:
    return any(mute.since_ns <= at_ns <= mute.until_ns for mute in mutes)
