"""Continues the series of maintenance windows (docs/maintenance.md).

Only the next window of a series exists, as a pending silence. When it begins, every node makes its successor. All make
the same bytes, so their copies merge, and with an old time of update, so that any edit by a person wins.
"""

from __future__ import annotations

import logging
import uuid
from collections import defaultdict
from collections.abc import Generator, Iterator, Sequence
from dataclasses import replace
from itertools import islice
from typing import Final, NamedTuple

from amfast.model.alert import NEVER_NS
from amfast.model.labels import make_labels
from amfast.model.schedule import Schedule, ScheduleError, Window, schedule_of
from amfast.model.silence import SERIES, WINDOW, Silence
from amfast.model.timestamp import NS
from amfast.mute.silences import Silences
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches

_NAMESPACE: Final = uuid.UUID("7d0c5a4e-52b1-4c0e-9d7b-6f0a3c1e8b42")


class Planned(NamedTuple):
    """A series that goes on. ``silence`` is its running window, or else its next one."""

    id: str
    silence: Silence
    times_ns: Sequence[tuple[int, int]]
    """The start and the end of that window, and of some that follow."""


def window_id(series_id: str, day: str) -> str:
    """The id of the silence for the window that begins on a day."""
    return str(uuid.uuid5(_NAMESPACE, f"{series_id} {day}"))


def place_of(silence: Silence) -> tuple[str, str]:
    """The series of a window, and its day, which is empty for the first.

    A copy of a window, as a change of its matchers makes, has another id and begins a series of its own.
    """
    series_id, day = silence.annotations.get(SERIES, ""), silence.annotations.get(WINDOW, "")
    return (series_id, day) if series_id and window_id(series_id, day) == silence.id else (silence.id, "")


def _was_expired(silence: Silence) -> bool:
    """Whether somebody has ended the silence. Alertmanager may read its clock twice for that."""
    return silence.ends_at_ns <= silence.updated_at_ns + NS


class Series:
    """Makes the successors of windows, and expires those whose series somebody has ended."""

    def __init__(self, silences: Silences, clock: Clock, log: logging.Logger) -> None:
        self._silences = silences
        self._clock = clock
        self._log = log
        self._checked_changes = 0
        self._next_start_ns = NEVER_NS
        self._places: dict[str, tuple[str, str]] = {}
        """The result of :func:`place_of` by id. Only an edit of the node's own annotations could outdate it."""
        self._unreadable: set[str] = set()

    def check(self) -> Generator[None, None, None]:
        """Bring all series up to date, in steps. That is no work unless a window has changed or begun."""
        changes, now_ns = self._silences.kinds.window_changes, self._clock.now_ns()
        if changes == self._checked_changes and now_ns < self._next_start_ns:
            return
        next_start_ns = NEVER_NS
        for some in batches(list((yield from self._members()).items())):
            for series_id, members in some:
                self._continue(series_id, members)
                if members[-1].starts_at_ns > now_ns:
                    next_start_ns = min(next_start_ns, members[-1].starts_at_ns)
            yield
        self._checked_changes, self._next_start_ns = changes, next_start_ns

    def planned(self, count: int) -> Generator[None, None, list[Planned]]:
        """List each series that goes on, with up to ``count`` of its next times, in steps."""
        found, now_ns = [], self._clock.now_ns()
        for some in batches(list((yield from self._members()).items())):
            for series_id, members in some:
                coming = [one for one in members if one.state(now_ns) != "expired"]
                if coming and not any(map(_was_expired, members)):
                    times = [(one.starts_at_ns, one.ends_at_ns) for one in coming]
                    times += [one[1:] for one in islice(self._following(coming[-1]), count)]
                    found.append(Planned(series_id, coming[0], times[:count]))
            yield
        return found

    def _members(self) -> Generator[None, None, dict[str, list[Silence]]]:
        """The stored windows of each series, the earliest first."""
        by_series: dict[str, list[tuple[str, Silence]]] = defaultdict(list)
        places = {}
        for some in batches(list(self._silences.kinds.windows)):
            for silence in filter(None, map(self._silences.find, some)):
                series_id, day = places[silence.id] = self._places.get(silence.id) or place_of(silence)
                by_series[series_id].append((day, silence))
            yield
        self._places = places
        self._unreadable.intersection_update(places)
        return {
            key: [one for _, one in sorted(found, key=lambda it: it[0])] for key, found in by_series.items()
        }

    def _continue(self, series_id: str, members: Sequence[Silence]) -> None:
        silences, now_ns = self._silences, self._clock.now_ns()
        for position, member in enumerate(members):
            if _was_expired(member):
                for later in members[position + 1 :]:
                    silences.expire(later.id, is_automatic=True)
                return
        latest = members[-1]
        # A window that is past its retention may come from an old data folder, while its series was ended long ago.
        if latest.state(now_ns) == "pending" or silences.get(latest.id) is not latest:
            return
        for window in self._following(latest):
            day = window.day.isoformat()
            successor = replace(
                latest,
                id=window_id(series_id, day),
                starts_at_ns=window.starts_at_ns,
                ends_at_ns=window.ends_at_ns,
                updated_at_ns=latest.updated_at_ns + 1,
                annotations=make_labels({**latest.annotations, SERIES: series_id, WINDOW: day}),
            )
            if silences.find(successor.id) is not None:
                return  # Somebody's edit has removed its annotations, which ends the series.
            if window.ends_at_ns > now_ns:
                silences.add(successor, max(latest.starts_at_ns, successor.updated_at_ns))
                if window.starts_at_ns > now_ns:
                    return

    def _following(self, silence: Silence) -> Iterator[Window]:
        """The windows after that of a silence, even if somebody has moved it."""
        schedule = self._schedule(silence)
        day = (self._places.get(silence.id) or place_of(silence))[1]
        for window in () if schedule is None else schedule.windows(silence.starts_at_ns):
            if window.starts_at_ns > silence.starts_at_ns and window.day.isoformat() > day:
                yield window

    def _schedule(self, silence: Silence) -> Schedule | None:
        try:
            return schedule_of(silence.annotations)
        except ScheduleError as error:
            if silence.id not in self._unreadable:
                self._unreadable.add(silence.id)
                attrs = {"silence_id": silence.id, "err": str(error)}
                self._log.warning("A maintenance window does not repeat", extra={"attrs": attrs})
            return None
