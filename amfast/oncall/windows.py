"""Sorts the stored maintenance windows into their recurring silences (docs/reference/commands.md, Maintenance windows).

A *window* is a silence with a schedule in its annotations. A *chain* is a first window and the successors that nodes
have made of it, whose ids are derived from its id and their day. A chain is over once one of its windows was expired.
Stored windows have these ids, so the derivation may not change.

A *recurring silence* is what people plan, and it may outlive a chain. Alertmanager cannot give a silence other
matchers: it expires the silence and stores a copy with a new id, which begins a new chain. The annotation
``amfast_origin``, which copies and successors inherit, says that both chains are one recurring silence.

For example, A is planned for Tuesdays and has the successor B. Somebody gives B other matchers, which expires B and
makes C. A week later C has the successor D. The chains are A, B and C, D. The recurring silence is A, and each of the
four ids names it.
"""

import uuid
from collections.abc import Iterable, Iterator
from copy import replace
from datetime import date
from functools import lru_cache
from itertools import takewhile
from typing import Final

from msgspec import Struct, field

from amfast.model.schedule import Schedule, ScheduleError, Window, schedule_of
from amfast.model.schedule_exceptions import exceptions_of, planned_windows
from amfast.model.silence import CHAIN, DAY, OF_RECURRING, ORIGIN, REPEAT, UNTIL, WINDOW, Silence
from amfast.model.timestamp import NS

_NAMESPACE: Final = uuid.UUID("7d0c5a4e-52b1-4c0e-9d7b-6f0a3c1e8b42")


def window_id(chain_id: str, day: str) -> str:
    """The id of the silence for the window that begins on a day."""
    return str(uuid.uuid5(_NAMESPACE, f"{chain_id} {day}"))


_cached_window_id: Final = lru_cache(16_384)(window_id)


def chain_and_day(silence: Silence) -> tuple[str, str]:
    """The chain of a window, and its day, which is empty for the first. A copy begins a chain of its own."""
    chain_id, day = silence.annotations.get(CHAIN, ""), silence.annotations.get(WINDOW, "")
    could_be_ours = 0 < len(chain_id) <= len(silence.id) and len(day) <= len(silence.id)
    if could_be_ours and _cached_window_id(chain_id, day) == silence.id:
        return chain_id, day
    return silence.id, ""


def was_expired(silence: Silence) -> bool:
    """Whether somebody has ended the silence. Alertmanager may read its clock twice for that."""
    return silence.ends_at_ns <= silence.updated_at_ns + NS


def mute_alike(window: Silence, other: Silence) -> bool:
    """Whether two windows have the same matchers and the same repetition."""
    same_times = _repetition(window) == _repetition(other)
    return same_times and set(map(frozenset, window.matcher_sets)) == set(map(frozenset, other.matcher_sets))


def _repetition(window: Silence) -> Schedule | str:
    """The schedule without its last day, however it is spelled. One that cannot be read is its text."""
    try:
        return replace(schedule_of(window.annotations), until=date.max)
    except ScheduleError:
        return window.annotations.get(REPEAT, "")


def is_scheduled(silence: Silence) -> bool:
    """Whether the silence ends when a window of its schedule does, so that nobody has chosen its end."""
    return _ending_with(silence) is not None


def _ending_with(silence: Silence) -> Window | None:
    try:
        window = next(schedule_of(silence.annotations).windows(silence.ends_at_ns - 1), None)
    except ScheduleError:
        return None
    if window is None or window.ends_at_ns != silence.ends_at_ns:
        return None
    return window


def _noted_day(silence: Silence) -> str:
    return max(chain_and_day(silence)[1], silence.annotations.get(DAY, ""))


def day_of(silence: Silence) -> str:
    """The day of the schedule that a window stands for. It is empty if nothing tells.

    A window with the very times of its schedule is the window of that day, so a skip can be undone. But
    another may have been moved to those times.
    """
    for moved in filter(None, exceptions_of(silence.annotations).values()):
        if moved[1:] == (silence.starts_at_ns, silence.ends_at_ns):
            return moved.day.isoformat()
    window = _ending_with(silence)
    noted_day = _noted_day(silence)
    if window is not None and (window.starts_at_ns == silence.starts_at_ns or not noted_day):
        return window.day.isoformat()
    return noted_day


def is_past_last_day(silence: Silence) -> bool:
    """Whether a window stands for a day after the last of its recurring silence."""
    try:
        return day_of(silence) > schedule_of(silence.annotations).until.isoformat()
    except ScheduleError:
        return False


def following(silence: Silence) -> Iterator[Window]:
    """The windows that are planned after that of a silence, even if it was moved. An unreadable schedule has none."""
    try:
        schedule = schedule_of(silence.annotations)
    except ScheduleError:
        return
    day = _noted_day(silence)
    for window in planned_windows(schedule, exceptions_of(silence.annotations), silence.starts_at_ns):
        if window.starts_at_ns > silence.starts_at_ns and window.day.isoformat() > day:
            yield window


def is_moved_past_next(window: Silence, edited: Silence) -> bool:
    """Whether an edit puts a window after the next one of its schedule, which the nodes would then never make.

    With the very times of a later window it becomes that window, as after a skip.
    """
    if edited.annotations[REPEAT] != window.annotations[REPEAT]:
        return False
    scheduled = _ending_with(edited)
    next_window = next(following(window), None)
    if scheduled is not None and scheduled.starts_at_ns == edited.starts_at_ns:
        return False
    return next_window is not None and next_window.starts_at_ns < edited.starts_at_ns


def is_plain_successor(later: Silence, window: Silence) -> bool:
    """Whether the nodes would make the later window from this one, so that nothing is lost if they make it again."""
    scheduled = next(following(window), None)
    has_scheduled_times = scheduled is not None and scheduled[1:] == (later.starts_at_ns, later.ends_at_ns)
    return has_scheduled_times and mute_alike(later, window) and _passed_on(later) == _passed_on(window)


def _passed_on(window: Silence) -> tuple[str, str, dict[str, str]]:
    """What a window gives its successor beside the matchers and the repetition."""
    annotations = {
        name: text for name, text in window.annotations.items() if name == UNTIL or name not in OF_RECURRING
    }
    return window.created_by, window.comment, annotations


def _windows_after(silence: Silence, after_ns: int) -> Iterator[Window]:
    """The windows of the schedule of a silence that end after a time. An unreadable schedule has none."""
    try:
        return schedule_of(silence.annotations).windows(after_ns)
    except ScheduleError:
        return iter(())


def has_first_times(silence: Silence, now_ns: int) -> bool:
    """Whether a silence has the times that it gets when nobody chooses any: the first of its schedule."""
    first = next(_windows_after(silence, now_ns), None)
    return first is not None and first[1:] == (silence.starts_at_ns, silence.ends_at_ns)


def last_day_covered(silence: Silence, now_ns: int) -> str:
    """The last day whose window begins before the silence ends. It is empty if all such windows are over."""
    covered = takewhile(
        lambda window: window.starts_at_ns < silence.ends_at_ns, _windows_after(silence, now_ns)
    )
    return max((window.day.isoformat() for window in covered), default="")


def _planned_end_ns(silence: Silence, now_ns: int) -> int:
    """When the usual time of a window ends, if it is that time now; otherwise 0."""
    begun = takewhile(lambda window: window.starts_at_ns <= now_ns, _windows_after(silence, now_ns))
    day = day_of(silence)
    return max((window.ends_at_ns for window in begun if window.day.isoformat() <= day), default=0)


class WindowChain(Struct):
    """The stored windows that descend from one first window, the earliest first."""

    id: str
    windows: list[Silence]
    has_run_out: bool
    """Whether it has neither a pending window nor one that could still be made."""

    @property
    def is_over(self) -> bool:
        return any(map(was_expired, self.windows))

    @property
    def origin(self) -> str:
        """The id of the recurring silence that the chain says it belongs to."""
        stamps = (window.annotations.get(ORIGIN) for window in reversed(self.windows))
        return next(filter(None, stamps), self.windows[0].origin)


class StoredRecurring(Struct):
    """All stored chains of a recurring silence."""

    id: str
    chains: list[WindowChain] = field(default_factory=list)
    current: WindowChain | None = None
    """The chain that goes on. Any other that is not over is a double, which the node ends."""

    def windows(self) -> Iterator[Silence]:
        for chain in self.chains:
            yield from chain.windows

    def coming(self, now_ns: int) -> list[Silence]:
        """The running and the pending windows, the earliest first. A recurring silence that has ended has none."""
        if self.current is None:
            return []
        of_other_chains = (
            window for chain in self.chains if chain is not self.current for window in chain.windows
        )
        windows = [window for window in self.current.windows if window.state(now_ns) != "expired"]
        windows += [window for window in of_other_chains if window.state(now_ns) == "active"]
        return sorted(windows, key=lambda window: window.starts_at_ns)

    def latest(self, now_ns: int) -> Silence | None:
        """The window that says what comes later: the next one, or else the running one."""
        coming = self.coming(now_ns)
        pending = (window for window in coming if window.state(now_ns) == "pending")
        return next(pending, coming[-1] if coming else None)

    def free_ns(self, now_ns: int) -> int:
        """From when another schedule holds. It must not repeat a window that is running or was finished early."""
        begun = (
            window for window in self.windows() if window.starts_at_ns <= now_ns and not was_expired(window)
        )
        return max([now_ns + 1, *(_planned_end_ns(window, now_ns) for window in begun)])


def recurring_silences_of(origin: str, chains: Iterable[WindowChain]) -> list[StoredRecurring]:
    """Make recurring silences of the chains that have one origin, in the same way on every node.

    The oldest chain that is not over goes on. A later one that mutes something else was copied as a pattern while
    its original went on, so it is a recurring silence of its own.
    """

    def rank(chain: WindowChain) -> tuple[bool, bool, int, str]:
        return chain.has_run_out, chain.id != origin, chain.windows[0].starts_at_ns, chain.id

    recurring = StoredRecurring(origin)
    copies = []
    for chain in sorted(chains, key=rank):
        if not chain.is_over:
            recurring.current = recurring.current or chain
            is_alike = any(mute_alike(chain.windows[-1], window) for window in recurring.current.windows)
            if not (is_alike or chain.has_run_out):
                copies.append(StoredRecurring(chain.id, [chain], chain))
                continue
        recurring.chains.append(chain)
    return [recurring, *copies]
