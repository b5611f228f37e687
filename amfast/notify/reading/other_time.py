"""Finds when an alert would be notified that begins to fire at a later time, in a group of its own.

The alert gets a store, a group and a pipeline that the node does not know of. They are made of the node's own classes
and stages, so the usual forecast answers. Only the mutes differ: nothing inhibits, and recurring silences have all
their windows.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from copy import replace
from itertools import islice
from typing import Final

from amfast.dispatch.flush import FlushPipeline
from amfast.dispatch.route import Route
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.model.schedule import ScheduleError, schedule_of
from amfast.model.schedule_exceptions import exceptions_of, planned_windows
from amfast.model.silence import DAY, REPEAT, WINDOW, Silence
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.mute.intervals import IntervalsByName
from amfast.notify.escalation.group import GroupMaker
from amfast.notify.pipeline import Pipeline, min_ages_ns
from amfast.notify.reading.dry_run import stop_watching_peers
from amfast.notify.reading.forecast import Forecast
from amfast.notify.reading.readers import ReceiverReader
from amfast.notify.reading.supposed_group import StandingClock, supposed_group
from amfast.notify.stages.stage import Muters
from amfast.notify.trust.restored_alerts import NOTHING_RESTORED

_SUCCESSOR_DUE_NS: Final = 16 * NS
"""For this long after a window has begun, the node may not have created the next one yet."""
_FLUSHES_MAX: Final = 800
"""This is enough for a silence of a year on a route whose time interval begins and ends each day."""


def as_of(silences: Sequence[Silence], at_ns: int, now_ns: int) -> Iterator[Silence]:
    """The silences that have not ended at a later time. A recurring one has the window that runs or is next by then."""
    continued = {window.origin for window in silences if window.starts_at_ns > now_ns}
    for silence in silences:
        has_just_begun = (
            silence.state(now_ns) == "active" and now_ns - silence.starts_at_ns < _SUCCESSOR_DUE_NS
        )
        is_latest = silence.state(now_ns) == "pending" or (has_just_begun and silence.origin not in continued)
        if silence.ends_at_ns > at_ns:
            yield silence
        elif REPEAT in silence.annotations and is_latest:
            with suppress(ScheduleError):
                notes = silence.annotations
                own_day = max(notes.get(DAY, ""), notes.get(WINDOW, ""))
                planned = planned_windows(schedule_of(notes), exceptions_of(notes), at_ns)
                later = (window for window in planned if window.day.isoformat() > own_day)
                for _, starts_ns, ends_ns in islice(later, 1):
                    yield replace(silence, starts_at_ns=starts_ns, ends_at_ns=ends_ns)


class _NoInhibitions:
    """See :class:`amfast.notify.stages.stage.Muter`. Nobody knows which other alerts will fire."""

    def may_mute(self, _alerts: Alerts) -> bool:
        return False

    async def muted(self, *_arguments: object, **_options: object) -> MutesFound:
        return NO_MUTES

    async def muted_spans(self, _alerts: Alerts, _since_ns: int, _now_ns: int) -> dict[int, Sequence[Span]]:
        return {}


class _PlannedSilences:
    """See :class:`amfast.notify.stages.stage.Silencer`. It has the silences that match the one alert of a group."""

    has_acknowledgements = False
    """Before the first notification, an acknowledgement does the same as any other silence."""

    def __init__(self, silences: Sequence[Silence], today_ns: int) -> None:
        self._silences = silences
        self._today_ns = today_ns

    def may_mute(self, _alerts: Alerts) -> bool:
        return bool(self._silences)

    async def muted(self, alerts: Alerts, now_ns: int, _before: MutesFound, **_options: object) -> MutesFound:
        coming = as_of(self._silences, now_ns, self._today_ns)
        is_muted = any(silence.starts_at_ns <= now_ns for silence in coming)
        return MutesFound(list(range(len(alerts)))) if is_muted else NO_MUTES

    async def next_change_ns(self, _alerts: Alerts, since_ns: int) -> int | None:
        coming = list(as_of(self._silences, since_ns, self._today_ns))
        ends_ns = [silence.ends_at_ns for silence in coming if silence.starts_at_ns <= since_ns]
        if ends_ns:
            return max(ends_ns)
        return min((silence.starts_at_ns for silence in coming), default=None)

    async def muted_spans(self, alerts: Alerts, since_ns: int, now_ns: int) -> dict[int, Sequence[Span]]:
        planned = [
            silence
            for at_ns in (since_ns, now_ns)
            for silence in as_of(self._silences, at_ns, self._today_ns)
        ]
        return dict.fromkeys(
            range(len(alerts)), tuple(Span(silence.starts_at_ns, silence.ends_at_ns) for silence in planned)
        )

    async def acknowledged(
        self, _alerts: Alerts, _now_ns: int
    ) -> tuple[dict[int, tuple[str, ...]], dict[int, int]]:
        return {}, {}


async def first_notification_ns(
    labels: Labels,
    route: Route,
    receiver: ReceiverReader,
    *,
    routes: Sequence[Route],
    pipelines: Mapping[str, FlushPipeline],
    silences: Sequence[Silence],
    intervals: IntervalsByName,
    at_ns: int,
) -> int | None:
    """The second of the first notification of an alert that begins at ``at_ns``; None if none is found.

    ``routes`` are all that take the alert, and ``pipelines`` those of the active configuration.
    """
    pipeline = receiver.pipeline
    clock = pipeline.context.clock
    later_clock = StandingClock(clock, at_ns)
    muters = Muters(_NoInhibitions(), _PlannedSilences(silences, clock.now_ns()), intervals)
    context = replace(
        pipeline.context,
        clock=later_clock,
        nflog=pipeline.context.nflog.part((), later_clock),
        restored=NOTHING_RESTORED,
        cold_start=None,
        report_gaps=None,
        release_ended=None,
    )
    stop_watching_peers(context)
    integrations = [delivery.integration for delivery in pipeline.deliveries]
    later_pipeline = Pipeline(muters, integrations, context, pipeline.min_age_ns)
    maker = GroupMaker(
        None, min_ages_ns(pipelines), lambda active, mute: intervals.muting(active, mute, at_ns)
    )
    with supposed_group(labels, route, later_pipeline, later_clock, maker, tuple(routes)) as group:
        later_receiver = ReceiverReader(later_pipeline, receiver.name)
        forecast = Forecast(group, later_receiver, later_clock, at_ns, flushes_max=_FLUSHES_MAX)
        first_ns = await forecast.first_firing_ns()
    return None if first_ns is None else first_ns // NS * NS
