"""Continues the recurring silences (docs/reference/commands.md, Maintenance windows).

Only the next window of each exists, as a pending silence. When it begins, every node makes its successor. All make
the same bytes, so their copies merge, and with an old time of update, so that any edit by a person wins.

Members that do not guard a recurring silence may strip a window of its annotations, or copy it. Both are mended here,
in the same way on every node. :mod:`amfast.oncall.windows` explains the words.
"""

import logging
from collections import defaultdict
from collections.abc import Generator, Sequence
from contextlib import suppress
from copy import replace
from datetime import timedelta
from itertools import islice
from typing import NamedTuple

from amfast.model.alert import NEVER_NS
from amfast.model.labels import Labels, make_labels
from amfast.model.schedule import ScheduleError, Window, schedule_of
from amfast.model.schedule_exceptions import exceptions_of
from amfast.model.silence import CHAIN, DAY, OF_RECURRING, ORIGIN, REPEAT, UNTIL, WINDOW, Silence
from amfast.mute.silences import Silences
from amfast.oncall.window_plan import as_window, skipped_windows
from amfast.oncall.windows import (
    StoredRecurring,
    WindowChain,
    chain_and_day,
    following,
    is_scheduled,
    recurring_silences_of,
    was_expired,
    window_id,
)
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


class Planned(NamedTuple):
    """A recurring silence that still mutes. ``silence`` is its running window, or else its next one."""

    id: str
    silence: Silence
    windows: Sequence[Window]
    """That window, and some that follow."""
    latest: Silence
    """The last stored window, whose schedule, matchers and comment the later ones have."""
    skipped: Sequence[Window] = ()
    moved: Sequence[Window] = ()
    """Those of ``windows`` that have not begun, and have other times than the schedule gives them."""
    has_ended: bool = False
    """Whether somebody has ended the recurring silence, and only its running window is left."""


class RecurringSilences:
    """Makes the successors of windows, and expires those whose recurring silence somebody has ended."""

    def __init__(self, silences: Silences, clock: Clock, log: logging.Logger) -> None:
        self._silences = silences
        self._clock = clock
        self._log = log
        self._checked_changes = 0
        self.next_start_ns = NEVER_NS
        self._seen: dict[str, Labels] = {}
        """By id, the annotations that each window had when it was last seen."""
        self._unreadable: set[str] = set()

    def check(self) -> Generator[None]:
        """Bring all recurring silences up to date, in steps. That is no work unless a window has changed or begun."""
        changes = self._silences.kinds.window_changes
        now_ns = self._clock.now_ns()
        if changes == self._checked_changes and now_ns < self.next_start_ns:
            return
        for batch in batches(list(self._seen.items())):
            for silence_id, last_seen in batch:
                self._restore_annotations(silence_id, last_seen)
            yield
        next_start_ns = NEVER_NS
        for recurring_batch in batches((yield from self.stored())):
            for recurring in recurring_batch:
                self.advance(recurring)
                starts = (
                    window.starts_at_ns for window in recurring.windows() if window.starts_at_ns > now_ns
                )
                next_start_ns = min(next_start_ns, min(starts, default=NEVER_NS))
            yield
        self._unreadable.intersection_update(self._seen)
        self._checked_changes = changes
        self.next_start_ns = next_start_ns

    def planned(self, count: int) -> Generator[None, None, list[Planned]]:
        """List each recurring silence that still mutes, with up to ``count`` of its next times, in steps."""
        planned: list[Planned] = []
        now_ns = self._clock.now_ns()
        for batch in batches((yield from self.stored())):
            planned += filter(None, (_planned(recurring, count, now_ns) for recurring in batch))
            yield
        return planned

    def stored(self) -> Generator[None, None, list[StoredRecurring]]:
        """Find all recurring silences of which a window is stored, in steps."""
        by_chain: dict[str, dict[str, Silence]] = defaultdict(dict)
        for window_ids in batches(list(self._silences.kinds.windows)):
            for window in filter(None, map(self._silences.find, window_ids)):
                if REPEAT in window.annotations:
                    chain_id, day = chain_and_day(window)
                    by_chain[chain_id][day] = window
                    self._seen[window.id] = window.annotations
            yield
        by_origin: dict[str, list[WindowChain]] = defaultdict(list)
        for chain_ids in batches(list(by_chain)):
            for chain_id in chain_ids:
                windows = [window for _, window in sorted(by_chain[chain_id].items())]
                chain = WindowChain(chain_id, windows, self._has_run_out(windows[-1]))
                by_origin[chain.origin].append(chain)
            yield
        stored = []
        for origins in batches(list(by_origin)):
            stored += [
                recurring
                for origin in origins
                for recurring in recurring_silences_of(origin, by_origin[origin])
            ]
            yield
        return stored

    def _has_run_out(self, latest: Silence) -> bool:
        if latest.state(self._clock.now_ns()) == "pending":
            return False
        # A window that is past its retention may come from an old data folder, and have been called off long ago.
        return self._silences.get(latest.id) is None or next(following(latest), None) is None

    def advance(self, recurring: StoredRecurring) -> None:
        """Bring one recurring silence up to date, both in the store and in ``recurring``."""
        if any(self._silences.find(window.id) != window for window in recurring.windows()):
            return  # It has changed since it was read, so the next check looks at it again.
        for chain in recurring.chains:
            self._pass_on_missed_edits(chain)
            self._continue(chain)
            latest = chain.windows[-1]
            if chain is recurring.current:
                if {chain.origin, latest.annotations.get(ORIGIN, chain.id)} != {recurring.id}:
                    chain.windows[-1] = self._annotate(latest, {ORIGIN: recurring.id})
            elif (
                not chain.is_over and latest.state(self._clock.now_ns()) == "pending" and is_scheduled(latest)
            ):
                # A double keeps the times that a person chose. Its expired successor ends its chain.
                self._silences.expire(latest.id, is_automatic=True)
        if recurring.current is None:
            self._close(recurring)

    def _close(self, recurring: StoredRecurring) -> None:
        """Make a window that outlives its recurring silence the last one, or its export would bring that back."""
        for window in filter(None, (self._silences.get(window.id) for window in recurring.windows())):
            if window.state(self._clock.now_ns()) == "active" and (later := next(following(window), None)):
                self._annotate(window, {UNTIL: (later.day - timedelta(days=1)).isoformat()})

    def _continue(self, chain: WindowChain) -> None:
        silences = self._silences
        now_ns = self._clock.now_ns()
        for position, window in enumerate(chain.windows):
            if was_expired(window):
                for descendant in chain.windows[position + 1 :]:
                    silences.expire(descendant.id, is_automatic=True)
                return
        latest = chain.windows[-1]
        if latest.state(now_ns) == "pending":
            return
        if self._has_run_out(latest):
            self._warn_if_unreadable(latest)
            return
        for later in following(latest):
            successor = _successor(chain.id, latest, later)
            if silences.find(successor.id) is not None:
                self._restore_annotations(successor.id, successor.annotations)
                return
            if later.ends_at_ns > now_ns:
                silences.add(successor, max(latest.starts_at_ns, successor.updated_at_ns))
                chain.windows.append(successor)
                self._seen[successor.id] = successor.annotations
                if later.starts_at_ns > now_ns:
                    return

    def _pass_on_missed_edits(self, chain: WindowChain) -> None:
        windows = chain.windows
        position = 1
        while position < len(windows):
            edited, outdated = windows[position - 1 : position + 1]
            if _has_missed_edit(outdated, edited):
                if (left_out := self._left_out(outdated, edited)) is not None:
                    self._silences.add(left_out, left_out.updated_at_ns)
                    windows.insert(position, left_out)
                else:
                    windows[position] = self._make_again(outdated, edited)
            position += 1

    def _left_out(self, outdated: Silence, edited: Silence) -> Silence | None:
        """The window before the outdated one, if its maker has not heard that it is skipped no longer."""
        chain_id, own_day = chain_and_day(outdated)
        now_ns = self._clock.now_ns()
        later = next((window for window in following(edited) if window.ends_at_ns > now_ns), None)
        if later is None or later.day.isoformat() >= own_day:
            return None
        successor = _successor(chain_id, edited, later)
        return None if self._silences.find(successor.id) else successor

    def _make_again(self, outdated: Silence, edited: Silence) -> Silence:
        """Turn a window into the successor of the edited one before it. It keeps its id, so the copies merge."""
        chain_id, own_day = chain_and_day(outdated)
        later = next((window for window in following(edited) if window.day.isoformat() >= own_day), None)
        if later is None:
            self._silences.expire(outdated.id, is_automatic=True)
            return self._silences.find(outdated.id) or outdated
        chain_annotations = {CHAIN: chain_id, WINDOW: own_day, DAY: later.day.isoformat()}
        successor = replace(
            edited,
            id=outdated.id,
            starts_at_ns=later.starts_at_ns,
            ends_at_ns=later.ends_at_ns,
            updated_at_ns=edited.updated_at_ns + 1,
            annotations=make_labels({**edited.annotations, **chain_annotations}),
        )
        self._silences.add(successor, successor.updated_at_ns)
        return successor

    def _restore_annotations(self, silence_id: str, annotations: Labels) -> None:
        """Give a window back its recurring silence if it was edited by a client that knows no annotations."""
        silence = self._silences.find(silence_id)
        if silence is None or silence.is_acknowledgement:
            self._seen.pop(silence_id, None)
        elif REPEAT not in silence.annotations:
            self._annotate(silence, {name: annotations[name] for name in OF_RECURRING if name in annotations})

    def _annotate(self, window: Silence, annotations: Labels) -> Silence:
        annotated = replace(
            window,
            annotations=make_labels({**window.annotations, **annotations}),
            updated_at_ns=window.updated_at_ns + 1,
        )
        self._silences.add(annotated, annotated.updated_at_ns)
        return annotated

    def _warn_if_unreadable(self, window: Silence) -> None:
        try:
            schedule_of(window.annotations)
        except ScheduleError as error:
            if window.id not in self._unreadable:
                self._unreadable.add(window.id)
                attrs = {"silence_id": window.id, "err": str(error)}
                self._log.warning("A maintenance window does not repeat", extra={"attrs": attrs})


def _successor(chain_id: str, window: Silence, later: Window) -> Silence:
    day = later.day.isoformat()
    return replace(
        window,
        id=window_id(chain_id, day),
        starts_at_ns=later.starts_at_ns,
        ends_at_ns=later.ends_at_ns,
        updated_at_ns=window.updated_at_ns + 1,
        annotations=make_labels({**window.annotations, CHAIN: chain_id, WINDOW: day}),
    )


def _planned(recurring: StoredRecurring, count: int, now_ns: int) -> Planned | None:
    if recurring.current is None:
        last = next((window for window in recurring.windows() if window.state(now_ns) == "active"), None)
        if last is None:
            return None
        return Planned(recurring.id, last, [as_window(last)], last, has_ended=True)
    if not (coming := recurring.coming(now_ns)):
        return None
    latest = recurring.current.windows[-1]
    by_times = {window[1:]: window for window in map(as_window, coming)}
    windows = [*by_times.values(), *islice(following(latest), count)]
    skipped, moved = [], []
    with suppress(ScheduleError):
        planner = recurring.latest(now_ns) or latest
        own_day = by_times[planner.starts_at_ns, planner.ends_at_ns].day
        skipped = skipped_windows(planner, own_day, count, now_ns)
        schedule, exceptions = schedule_of(latest.annotations), exceptions_of(latest.annotations)
        doubtful = (each for each in windows if each[1:] in by_times or each.day in exceptions)
        moved = [each for each in doubtful if each.starts_at_ns > now_ns and each != schedule.on(each.day)]
    return Planned(recurring.id, coming[0], windows[:count], latest, skipped, moved)


def _has_missed_edit(successor: Silence, window: Silence) -> bool:
    """Whether a node has made a successor without knowing what somebody did to the window before its start.

    A successor is made when its window begins, with a time of update just after the window's. So it can only be older
    than an edit of the pending window if its maker was cut off or down at that time.
    """
    return successor.updated_at_ns < window.updated_at_ns < window.starts_at_ns and not was_expired(successor)
