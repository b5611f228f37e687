"""Does what people ask of a recurring silence, and keeps it in one piece whatever client they use.

Every change is written in a form that Alertmanager understands: a finished window has an earlier end, a skipped one
has the times of the window after it, and an ended recurring silence has no pending window.
"""

import datetime as dt
import re
from collections.abc import Generator
from contextlib import suppress
from copy import replace
from typing import Final, NamedTuple

from amfast.model.error_code import ErrorCode
from amfast.model.labels import Labels, make_labels
from amfast.model.permission import Grants, OutOfScopeError
from amfast.model.schedule import schedule_of
from amfast.model.silence import (
    CHAIN,
    DAY,
    OF_RECURRING,
    ORIGIN,
    REPEAT,
    UNTIL,
    WINDOW,
    Silence,
    SilenceNotFound,
    SilenceRefused,
)
from amfast.model.timestamp import NS
from amfast.mute.silences import Silences
from amfast.oncall.recurring_silences import RecurringSilences
from amfast.oncall.windows import (
    StoredRecurring,
    chain_and_day,
    day_of,
    following,
    has_first_times,
    is_moved_past_next,
    is_past_last_day,
    is_plain_successor,
    is_scheduled,
    last_day_covered,
    mute_alike,
    window_id,
)
from amfast.runtime.clock import Clock
from amfast.runtime.slices import completed

_SOONEST_END_NS: Final = 2 * NS
"""A window that ends within a second of its last change counts as expired, which would end its recurring silence."""
_DAYS_SEARCHED: Final = 400
"""The id of a window that is no longer stored names its recurring silence for so many days."""
_UUID: Final = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_DERIVED_UUID: Final = re.compile(r".{14}5.{21}")


class WindowChange(NamedTuple):
    """What became of a recurring silence when one of its windows was finished or skipped."""

    recurring_id: str
    window: Silence
    """The window as it was before."""
    next_window: Silence | None


class RecurringEdits:
    """Stands between the API and the store for every silence that is a window."""

    def __init__(self, silences: Silences, recurring_silences: RecurringSilences, clock: Clock) -> None:
        self._silences = silences
        self._recurring_silences = recurring_silences
        self._clock = clock

    def may_name_recurring(self, silence_id: str) -> bool:
        """Whether the id is anything but that of a stored ordinary silence."""
        return silence_id in self._silences.kinds.windows or self._silences.find(silence_id) is None

    def search(self, any_id: str) -> Generator[None, None, str | None]:
        """Find, in steps, the id of the recurring silence that has or had a window with this id."""
        stored = yield from self._recurring_silences.stored()
        for recurring in stored:
            if _has_id(recurring, any_id):
                return recurring.id
        if _DERIVED_UUID.fullmatch(any_id):
            today = dt.datetime.fromtimestamp(self._clock.now_ns() // NS, dt.UTC).date()
            days = [(today - dt.timedelta(days=back)).isoformat() for back in range(_DAYS_SEARCHED)]
            for recurring in stored:
                for chain_id in {recurring.id, *(chain.id for chain in recurring.chains)}:
                    if any(window_id(chain_id, day) == any_id for day in days):
                        return recurring.id
                    yield
        return None

    def check_scope(self, recurring_id: str, grants: Grants) -> None:
        """Raise OutOfScopeError unless a client may change a recurring silence. Raises SilenceNotFound."""
        if grants.is_scoped:
            self._check_windows(self._advanced(recurring_id), grants)

    def detached(self, posted: Silence, grants: Grants) -> Silence:
        """Return a new silence without its ties to a recurring silence, unless that is one which the client may change.

        People copy the window of another team as a pattern. The copy must neither join the original nor take its id.
        """
        if posted.id or not posted.origin:
            return posted
        try:
            self.check_scope(posted.origin, grants)
        except OutOfScopeError, SilenceNotFound:
            annotations = {
                name: text for name, text in posted.annotations.items() if name not in (ORIGIN, CHAIN, WINDOW)
            }
            return replace(posted, annotations=make_labels(annotations))
        return posted

    def check_reach(self, posted: Silence, grants: Grants) -> None:
        """Raise OutOfScopeError unless a client may change each recurring silence that this could join or edit."""
        if REPEAT not in posted.annotations and posted.id not in self._silences.kinds.windows:
            return
        old = self._silences.find(posted.id) or posted
        named_ids = {posted.id, posted.origin, old.origin, posted.annotations.get(CHAIN, "")} - {""}
        for recurring in completed(self._recurring_silences.stored()):
            is_named = any(_has_id(recurring, named_id) for named_id in named_ids)
            if is_named or any(mute_alike(window, posted) for window in self._unexpired(recurring)):
                self._check_windows(recurring, grants)

    def _check_windows(self, recurring: StoredRecurring, grants: Grants) -> None:
        for window in self._unexpired(recurring) or recurring.windows():
            grants.check(window)

    def _unexpired(self, recurring: StoredRecurring) -> list[Silence]:
        return [window for window in recurring.windows() if window.state(self._clock.now_ns()) != "expired"]

    def end(self, recurring_id: str, user: str = "") -> None:
        """Expire the running and the pending windows of a recurring silence. Raises SilenceNotFound."""
        for window in self._advanced(recurring_id).windows():
            self._silences.expire(window.id, user)

    def expire(self, recurring_id: str, named_id: str, user: str = "") -> str:
        """End a recurring silence by any of its ids. Returns that of a window that runs on. Raises SilenceNotFound.

        Whoever names a window that has not begun does not mean the work that is going on. Once expired, such a window
        has no length, so a repeated request does no more than the first.
        """
        pending = self._having(recurring_id, "pending")
        named = None if named_id == recurring_id else self._silences.find(named_id)
        is_repeated = named is not None and not pending and named.starts_at_ns >= named.ends_at_ns
        if named not in pending and not is_repeated:
            self.end(recurring_id, user)
            return ""
        running = self._having(recurring_id, "active")
        for window in pending:
            self._silences.expire(window.id, user)
        self._advanced(named_id)
        return running[0].id if running else ""

    def finish(self, recurring_id: str, user: str = "") -> WindowChange:
        """End the running window and keep the recurring silence. Raises SilenceNotFound, SilenceRefused."""
        running = self._having(recurring_id, "active")
        if not running:
            raise SilenceRefused("no window of this series is running")
        for window in running:
            self._finish(window, user)
        return WindowChange(recurring_id, running[0], next(iter(self._having(recurring_id, "pending")), None))

    def _finish(self, window: Silence, user: str) -> None:
        ends_at_ns = self._clock.now_ns() + _SOONEST_END_NS
        if window.ends_at_ns > ends_at_ns:
            self._silences.set(replace(window, ends_at_ns=ends_at_ns), user)

    def skip(self, recurring_id: str, user: str = "") -> WindowChange:
        """Leave out the next window that has not begun. Raises SilenceNotFound, SilenceRefused."""
        pending = self._having(recurring_id, "pending")
        if not pending:
            raise SilenceRefused("this series has no window left to skip")
        # After a partition, two silences may stand for one window.
        for window in (window for window in pending if window.starts_at_ns == pending[0].starts_at_ns):
            self._skip(window, user)
        return WindowChange(recurring_id, pending[0], next(iter(self._having(recurring_id, "pending")), None))

    def _skip(self, window: Silence, user: str) -> None:
        if (later := next(following(window), None)) is None:
            self._silences.expire(window.id, user)
        else:
            moved = replace(window, starts_at_ns=later.starts_at_ns, ends_at_ns=later.ends_at_ns)
            self._silences.set(_on_day(moved, later.day.isoformat()), user)

    def _move_out(self, window: Silence, posted: Silence, user: str) -> str:
        """Give a window times that its recurring silence cannot hold, by making them an ordinary silence."""
        silence_id = self._set_single(posted, user)
        if window.state(self._clock.now_ns()) == "active":
            self._finish(window, user)
        else:
            self._skip(window, user)
        return silence_id

    def set(self, posted: Silence, user: str = "") -> str:
        """Do as :meth:`Silences.set` does, for any silence. Raises SilenceNotFound, SilenceRefused."""
        old = self._silences.get(posted.id)
        is_window = old is not None and old.id in self._silences.kinds.windows
        if not is_window and (REPEAT not in posted.annotations or posted.is_acknowledgement):
            return self._silences.set(posted, user)
        if old is not None and is_window and self._asks_for_schedule(old, posted):
            silence_id = self._reschedule(self._advanced(old.id), posted, user)
        elif old is None or (is_window and old.state(self._clock.now_ns()) == "expired"):
            silence_id = self._bring(_dated(posted), user)
        elif is_window and is_moved_past_next(old, _as_edit_of(old, posted)):
            silence_id = self._move_out(old, posted, user)
        elif is_window:
            silence_id = self._edit(self._advanced(old.id), old, _as_edit_of(old, posted), user)
        else:
            silence_id = self._silences.set(_in_chain(_dated(posted), {ORIGIN: old.id}), user)
        if silence_id in self._silences.kinds.windows:
            self._advanced(silence_id)
        return silence_id

    def _asks_for_schedule(self, old: Silence, posted: Silence) -> bool:
        """Whether a recurring silence that goes on is given another schedule, with no times that a person chose."""
        now_ns = self._clock.now_ns()
        return (
            posted.annotations.get(REPEAT) != old.annotations.get(REPEAT)
            and has_first_times(posted, now_ns)
            and bool(self._advanced(old.id).coming(now_ns))
        )

    def _reschedule(self, recurring: StoredRecurring, posted: Silence, user: str) -> str:
        """Give the schedule to the latest window, which passes it on. Raises SilenceRefused."""
        now_ns = self._clock.now_ns()
        latest = recurring.coming(now_ns)[-1]
        starts_at_ns, ends_at_ns = latest.starts_at_ns, latest.ends_at_ns
        if latest.state(now_ns) == "pending" and posted.annotations[REPEAT] != latest.annotations[REPEAT]:
            if (first := recurring.first_free(latest, posted, now_ns)) is None:
                raise SilenceRefused(
                    f"invalid silence: no window is left until {posted.annotations[UNTIL]}",
                    ErrorCode.BAD_LAST_DAY,
                )
            _, starts_at_ns, ends_at_ns = first
        timed = replace(posted, starts_at_ns=starts_at_ns, ends_at_ns=ends_at_ns)
        return self._edit(recurring, latest, _as_edit_of(latest, timed), user)

    def _edit(self, recurring: StoredRecurring, old: Silence, posted: Silence, user: str) -> str:
        """Change a window that has not ended. It stays in its recurring silence, whatever annotations were posted."""
        now_ns = self._clock.now_ns()
        chain_annotations = {
            name: old.annotations[name] for name in (CHAIN, WINDOW) if name in old.annotations
        }
        schedule = {name: old.annotations[name] for name in (REPEAT, UNTIL) if name in old.annotations}
        edited = replace(
            posted,
            id=old.id,
            ends_at_ns=max(posted.ends_at_ns, now_ns + _SOONEST_END_NS),
            annotations={**schedule, **posted.annotations},
        )
        pending = [window for window in recurring.coming(now_ns) if window.state(now_ns) == "pending"]
        if old.state(now_ns) == "active":
            if edited.starts_at_ns <= max(now_ns, old.starts_at_ns):
                # The past cannot be changed, and another start would only begin a new chain.
                edited = replace(edited, starts_at_ns=old.starts_at_ns)
            elif pending and not any(is_plain_successor(pending[0], window) for window in (old, edited)):
                # A recurring silence has one pending window, which holds what people have planned for the later ones.
                silence_id = self._set_single(edited, user)
                self._finish(old, user)
                return silence_id
        if old.state(now_ns) == "pending" and is_past_last_day(edited):
            self._silences.expire(old.id, user)
            return old.id
        if old.state(now_ns) == "pending" and edited.annotations[REPEAT] != old.annotations[REPEAT]:
            # In its old chain the window would keep its day, and the new schedule would lose all days before that.
            silence_id = self._silences.set(_in_chain(replace(edited, id=""), {ORIGIN: recurring.id}), user)
            self._silences.expire(old.id, user)
            return silence_id
        if edited.annotations[REPEAT] != old.annotations[REPEAT]:
            # Otherwise the successor could be a window of the new schedule that runs beside this one.
            edited = _on_day(edited, last_day_covered(edited, now_ns))
        silence_id = self._silences.set(_in_chain(edited, {**chain_annotations, ORIGIN: recurring.id}), user)
        if silence_id != old.id and old.state(now_ns) == "active" and pending:
            self._replace_successor(silence_id, pending[0], user)
        return silence_id

    def _replace_successor(self, first_id: str, former: Silence, user: str) -> None:
        """Keep what people had done to the next window when the running one began a new chain."""
        self._silences.expire(former.id, is_automatic=True)
        for successor in self._having(first_id, "pending"):
            if successor.id != first_id:
                with suppress(SilenceRefused):
                    carried_over = replace(former, matcher_sets=successor.matcher_sets)
                    self._edit(self._advanced(first_id), successor, carried_over, user)

    def _bring(self, posted: Silence, user: str) -> str:
        """Store a silence that is new, imported, or the copy of a window that has ended."""
        now_ns = self._clock.now_ns()
        existing = self._silences.find(posted.id)
        if existing is None and posted.id and not _UUID.fullmatch(posted.id):
            raise SilenceNotFound(posted.id)
        stored = completed(self._recurring_silences.stored())
        origin = (existing or posted).origin
        going_on = [recurring for recurring in stored if recurring.coming(now_ns)]
        recurring = next((each for each in going_on if _is_of(each, posted, origin, now_ns)), None)
        if recurring is not None and _supersedes_next(recurring, posted, now_ns):
            return self._edit(recurring, recurring.coming(now_ns)[-1], posted, user)
        # A second import finds the window that the first has restored under another id.
        is_there = recurring is not None and posted.ends_at_ns in [
            window.ends_at_ns for window in recurring.coming(now_ns)
        ]
        if existing is not None and not (is_scheduled(posted) or is_there):
            return self._run_again(recurring, origin, posted, user)
        twin = max(
            (other for other in going_on if _is_twin(other, other.coming(now_ns)[-1], posted)),
            key=lambda other: other.coming(now_ns)[-1].created_by == posted.created_by,
            default=None,
        )
        if recurring is None and twin is not None:
            return self._add_again(twin, posted, user)
        # An imported window keeps its id, and so its position in its chain, unless that chain has ended here.
        chain_id = chain_and_day(posted)[0]
        has_ended = any(chain.id == chain_id and chain.is_over for other in stored for chain in other.chains)
        keeps_id = bool(posted.id) and existing is None and not has_ended
        if recurring is not None:
            has_chain = any(chain.id == chain_id for chain in recurring.chains)
            return self._join(recurring, posted, user, keeps_id=keeps_id and has_chain)
        if keeps_id:
            return self._silences.set(replace(posted, id=""), user, new_id=posted.id)
        return self._begin(stored, origin, posted, user)

    def _begin(self, stored: list[StoredRecurring], origin: str, posted: Silence, user: str) -> str:
        """Store the first window of a chain. Its recurring silence gets the id ``origin``, unless that is in use."""
        now_ns = self._clock.now_ns()
        new_id = self._silences.new_id()
        is_taken = any(
            recurring.coming(now_ns)
            or any(window.created_by != posted.created_by for window in self._unexpired(recurring))
            for recurring in stored
            if recurring.id == origin
        )
        if is_taken or not _UUID.fullmatch(origin):
            if ended_id := _ending_twin_id(stored, posted, now_ns):
                return self._go_on_after(ended_id, posted, user)
            origin = new_id
        return self._silences.set(_in_chain(replace(posted, id=""), {ORIGIN: origin}), user, new_id=new_id)

    def _run_again(self, recurring: StoredRecurring | None, origin: str, posted: Silence, user: str) -> str:
        """Store other times for a window that has ended. ``recurring`` is its recurring silence if that goes on.

        A window that runs again belongs to its recurring silence, so that a second edit or a finish reaches it.
        """
        now_ns = self._clock.now_ns()
        if posted.starts_at_ns > now_ns:
            return self._set_single(posted, user)
        if recurring is not None:
            return self._put_in_front(
                recurring, _with_last_day_of(recurring.coming(now_ns)[-1], posted), user
            )
        if next(following(posted), None) is not None:
            # As a window it would bring back a recurring silence that was ended.
            return self._set_single(posted, user)
        return self._silences.set(_in_chain(replace(posted, id=""), {ORIGIN: origin}), user)

    def _add_again(self, recurring: StoredRecurring, posted: Silence, user: str) -> str:
        """Prolong the author's recurring silence that mutes the same. What was finished, skipped or moved stays so.

        It is never shortened, and a window that somebody else has taken over keeps its comment.
        """
        for window in recurring.coming(self._clock.now_ns()):
            wished = window
            if window.created_by == posted.created_by:
                custom = {name: text for name, text in posted.annotations.items() if name not in OF_RECURRING}
                wished = replace(window, comment=posted.comment, annotations={**window.annotations, **custom})
            if not mute_alike(window, posted):
                continue
            if schedule_of(posted.annotations).until > schedule_of(window.annotations).until:
                wished = replace(wished, annotations={**wished.annotations, UNTIL: posted.annotations[UNTIL]})
            if wished != window:
                self._edit(recurring, window, wished, user)
        self._advanced(recurring.id)
        return recurring.id if is_scheduled(posted) else self._set_single(posted, user)

    def _go_on_after(self, recurring_id: str, posted: Silence, user: str) -> str:
        """Continue an ended recurring silence after its running window, which stays as it is."""
        if is_scheduled(posted) and posted.starts_at_ns <= self._clock.now_ns():
            if (later := next(following(posted), None)) is None:
                return recurring_id
            timed = replace(posted, starts_at_ns=later.starts_at_ns, ends_at_ns=later.ends_at_ns)
            posted = _on_day(timed, later.day.isoformat())
        self._silences.set(_in_chain(replace(posted, id=""), {ORIGIN: recurring_id}), user)
        return recurring_id

    def _join(self, recurring: StoredRecurring, posted: Silence, user: str, *, keeps_id: bool) -> str:
        """Take a window for a recurring silence that is here already."""
        now_ns = self._clock.now_ns()
        coming = recurring.coming(now_ns)
        for window in coming:
            # An ended window that is prolonged up to the end of the next one has to mute from now on.
            is_prolonged = posted.starts_at_ns <= now_ns < window.starts_at_ns and posted.id != window.id
            if window.ends_at_ns == posted.ends_at_ns and not (
                is_prolonged and self._silences.find(posted.id)
            ):
                return self._edit(recurring, window, replace(posted, starts_at_ns=window.starts_at_ns), user)
        if posted.starts_at_ns > now_ns and is_scheduled(posted):
            if recurring.current is not None and recurring.current.has_run_out:
                return self._silences.set(_in_chain(replace(posted, id=""), {ORIGIN: recurring.id}), user)
            latest = coming[-1]
            if (
                posted.id
                and now_ns < latest.starts_at_ns < posted.starts_at_ns
                and mute_alike(latest, posted)
            ):
                # An export has only the next window, so the ones before this were skipped.
                moved = replace(latest, starts_at_ns=posted.starts_at_ns, ends_at_ns=posted.ends_at_ns)
                self._silences.set(_on_day(moved, day_of(posted)), user)
            return latest.id  # Otherwise the nodes make this window at its time, unless it was skipped.
        if keeps_id:
            return self._silences.set(replace(posted, id=""), user, new_id=posted.id)
        if is_scheduled(posted):
            return self._put_in_front(recurring, posted, user)
        return self._set_single(posted, user)

    def _put_in_front(self, recurring: StoredRecurring, posted: Silence, user: str) -> str:
        """Store a running window in front of the later ones, or as an ordinary silence if it does not fit."""
        next_window = recurring.coming(self._clock.now_ns())[0]
        is_alike = (
            mute_alike(next_window, posted)
            and next_window.annotations.get(UNTIL) == posted.annotations[UNTIL]
        )
        if is_alike and next_window.starts_at_ns >= posted.ends_at_ns:
            # The running window comes after its successor, and nothing can be put in front of a chain.
            first_id = self._silences.set(_in_chain(replace(posted, id=""), {ORIGIN: recurring.id}), user)
            self._replace_successor(first_id, next_window, user)
            return first_id
        return self._set_single(posted, user)

    def _set_single(self, posted: Silence, user: str) -> str:
        """Store the times of a window as an ordinary silence, which does not repeat."""
        annotations = {name: text for name, text in posted.annotations.items() if name not in OF_RECURRING}
        return self._silences.set(replace(posted, id="", annotations=make_labels(annotations)), user)

    def _advanced(self, any_id: str) -> StoredRecurring:
        """The recurring silence with this id or this stored window, brought up to date. Raises SilenceNotFound."""
        for recurring in completed(self._recurring_silences.stored()):
            if _has_id(recurring, any_id):
                self._recurring_silences.advance(recurring)
                return recurring
        raise SilenceNotFound(any_id)

    def _having(self, any_id: str, state: str) -> list[Silence]:
        now_ns = self._clock.now_ns()
        windows = [window for window in self._advanced(any_id).windows() if window.state(now_ns) == state]
        unchanged = [window for window in windows if self._silences.get(window.id) == window]
        return sorted(unchanged, key=lambda window: window.starts_at_ns)


def _has_id(recurring: StoredRecurring, any_id: str) -> bool:
    return (
        any_id == recurring.id
        or any(chain.id == any_id for chain in recurring.chains)
        or any(window.id == any_id for window in recurring.windows())
    )


def _is_twin(recurring: StoredRecurring, window: Silence, posted: Silence) -> bool:
    """Whether somebody posts their own recurring silence again. With a colleague's id, they might later end that one.

    Clients post whoever edits a window as its author, so the author of any stored window counts.
    """
    is_own = any(stored.created_by == posted.created_by for stored in recurring.windows())
    return is_own and mute_alike(window, posted)


def _is_of(recurring: StoredRecurring, posted: Silence, origin: str, now_ns: int) -> bool:
    """Whether a posted window belongs to a recurring silence. Without an id it may be copied as a pattern."""
    if posted.id:
        return _has_id(recurring, origin)
    if not origin:
        return False
    return any(
        _is_twin(recurring, window, posted)
        and (recurring.id == origin or _described(window) == _described(posted))
        for window in recurring.coming(now_ns)
    )


def _ending_twin_id(stored: list[StoredRecurring], posted: Silence, now_ns: int) -> str:
    """The id of the author's ended recurring silence that still mutes the same; empty if there is none.

    As a second recurring silence the posted one could be finished or ended, and that window would mute on unseen.
    """
    for recurring in stored:
        if recurring.current is not None:
            continue
        for window in recurring.windows():
            if window.state(now_ns) == "active" and _is_twin(recurring, window, posted):
                return recurring.id
    return ""


def _supersedes_next(recurring: StoredRecurring, posted: Silence, now_ns: int) -> bool:
    """Whether an imported window is the pending one of a recurring silence, or knows better than that what comes next.

    An export may be older than the recurring silence here. It must not undo what people have done since.
    """
    *earlier, latest = recurring.coming(now_ns)
    if not posted.id or posted.state(now_ns) != "pending" or latest.state(now_ns) != "pending":
        return False
    if (posted.starts_at_ns, posted.ends_at_ns) == (latest.starts_at_ns, latest.ends_at_ns):
        return mute_alike(latest, posted)
    # Another schedule and other matchers begin a chain, which is always younger than the first one.
    if chain_and_day(latest)[0] == recurring.id != chain_and_day(posted)[0] and not mute_alike(
        latest, posted
    ):
        return True
    # The import of a running window makes the node guess the next one, which nobody has touched since.
    return any(window.starts_at_ns == window.updated_at_ns == latest.updated_at_ns - 1 for window in earlier)


def _described(window: Silence) -> tuple[str, str, str | None]:
    return window.created_by, window.comment, window.annotations.get(UNTIL)


def _on_day(window: Silence, day: str) -> Silence:
    annotations = {name: text for name, text in window.annotations.items() if name != DAY}
    if day:
        annotations[DAY] = day
    return replace(window, annotations=make_labels(annotations))


def _with_last_day_of(latest: Silence, ended: Silence) -> Silence:
    """Give an ended window the last day of its recurring silence, which may have changed since."""
    last_day = {name: text for name, text in latest.annotations.items() if name == UNTIL}
    return replace(ended, annotations=make_labels({**ended.annotations, **last_day}))


def _dated(window: Silence) -> Silence:
    """Note the day of a window, so that the schedule does not make it a second time after a move."""
    return _on_day(window, day_of(window))


def _as_edit_of(old: Silence, posted: Silence) -> Silence:
    """The posted window with the schedule and the day of the old one, unless it has other ones."""
    schedule = {name: old.annotations[name] for name in (REPEAT, UNTIL) if name in old.annotations}
    edited = replace(posted, annotations={**schedule, **posted.annotations})
    if edited.annotations[REPEAT] != old.annotations[REPEAT]:
        return _dated(_on_day(replace(edited, id=""), ""))
    # The undo of a skip posts the window as it was. If that was moved, only its annotation tells its day.
    day = posted.annotations.get(DAY, "")
    is_taken_back = posted.starts_at_ns < old.starts_at_ns and "" < day < day_of(old)
    if not is_taken_back:
        day = day_of(old)
    return _dated(_on_day(edited, day))


def _in_chain(posted: Silence, chain_annotations: Labels) -> Silence:
    """The silence with the node's own annotations instead of those that the client has sent."""
    annotations = {name: text for name, text in posted.annotations.items() if name not in (CHAIN, WINDOW)}
    return replace(posted, annotations=make_labels({**annotations, **chain_annotations}))
