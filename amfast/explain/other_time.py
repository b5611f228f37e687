"""Finds when an alert would be notified that begins to fire at a later time, in a group of its own."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from typing import Final

from amfast.dispatch.route import Route
from amfast.explain.intervals import muting_intervals
from amfast.model.schedule import ScheduleError, schedule_of
from amfast.model.silence import REPEAT, Silence
from amfast.model.timestamp import NS
from amfast.mute.intervals import NamedIntervals
from amfast.runtime.clock import Clock

_SUCCESSOR_DUE_NS: Final = 16 * NS
"""So long after a window has begun, the node may not have made the next one yet."""
_MUTES_MAX: Final = 50
"""After so many mutes in a row the search is given up."""


def as_of(silences: Sequence[Silence], at_ns: int, now_ns: int) -> Iterator[Silence]:
    """The silences that have not ended at a later time. A series has the window that runs or is next by then."""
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
                for _, starts_ns, ends_ns in islice(schedule_of(silence.annotations).windows(at_ns), 1):
                    yield replace(silence, starts_at_ns=starts_ns, ends_at_ns=ends_ns)


async def first_notification_ns(
    route: Route,
    min_age_ns: int,
    silences: Sequence[Silence],
    intervals: NamedIntervals,
    at_ns: int,
    clock: Clock,
) -> int | None:
    """The time of the first notification of an alert that begins at ``at_ns``; None if no end of its mutes is found."""
    first_ns, period_ns = at_ns + route.options.group_wait_ns, route.options.group_interval_ns

    def flush_from(time_ns: int) -> int:
        return first_ns + max(-((first_ns - time_ns) // period_ns), 0) * period_ns

    flush_ns, due_ns = first_ns, max(first_ns, at_ns + min_age_ns)
    was_muted = False
    for _ in range(_MUTES_MAX):
        await clock.pause()
        coming = list(as_of(silences, flush_ns, clock.now_ns()))
        ends: list[int | None] = [one.ends_at_ns for one in coming if one.starts_at_ns <= flush_ns]
        ends += [one.until_ns for one in muting_intervals(route, intervals, flush_ns)]
        if None in ends:
            return None
        if ends:
            flush_ns, was_muted = flush_from(max(filter(None, ends))), True
            continue
        if was_muted:  # The age begins again at the first flush after a mute.
            due_ns, was_muted = flush_ns + min_age_ns, False
        if flush_ns >= due_ns:
            return flush_ns
        names = route.active_time_intervals + route.mute_time_intervals
        changes = [*(one.starts_at_ns for one in coming), intervals.next_change_ns(names, flush_ns)]
        flush_ns = min([due_ns, *map(flush_from, filter(None, changes))])
    return None
