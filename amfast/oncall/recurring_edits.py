"""Does what people ask of a recurring silence, and keeps it in one piece whatever client they use.

Every change is written in a form that Alertmanager understands: a finished window has an earlier end, a skipped one
has the times of the window after it, and an ended recurring silence has no pending window. What is done to windows that
are not stored yet is noted on the next one (:mod:`amfast.oncall.window_plan`).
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
from amfast.model.schedule import ScheduleError, Window, schedule_of
from amfast.model.schedule_exceptions import Exceptions, exceptions_of
from amfast.model.silence import (
    CHAIN,
    DAY,
    MOVED_FROM,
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
from amfast.oncall.window_plan import (
    as_window,
    carried_over,
    coming_exceptions,
    first_planned,
    listing,
    out_of_turn,
    with_times,
)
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
    """What became of a recurring silence when one of its windows was finished, skipped or moved."""

    recurring_id: str
    window: Window
    """The window as it was before."""
    silence_id: str
    """The silence that was this window, or that it would have been made from."""
    next_window: Silence | None
    single_id: str = ""
    """The ordinary silence that the window has become, if it was moved past another."""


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
        return WindowChange(recurring_id, as_window(running[0]), running[0].id, self._next(recurring_id))

    def _next(self, recurring_id: str) -> Silence | None:
        return next(iter(self._having(recurring_id, "pending")), None)

    def _finish(self, window: Silence, user: str) -> None:
        ends_at_ns = self._clock.now_ns() + _SOONEST_END_NS
        if window.ends_at_ns > ends_at_ns:
            self._silences.set(replace(window, ends_at_ns=ends_at_ns), user)

    def skip(self, recurring_id: str, user: str = "", day: dt.date | None = None) -> WindowChange:
        """Leave out the window of a day, or else the next one. Raises SilenceNotFound, SilenceRefused."""
        recurring = self._advanced(recurring_id)
        if day is None:
            now_ns = self._clock.now_ns()
            if (next_window := recurring.latest(now_ns)) is None or next_window.state(now_ns) != "pending":
                raise SilenceRefused("this series has no window left to skip")
            day = as_window(next_window).day
        latest, exceptions, window = self._planned_on(recurring, day)
        if exceptions.get(day, window) is None:
            raise SilenceRefused(f"the window of {day} is skipped already")
        self._replan(recurring, latest, latest, {**exceptions, day: None}, user)
        # After a partition, two silences may stand for one window.
        for double in recurring.windows():
            if double.starts_at_ns == window.starts_at_ns and double.id != latest.id:
                self._silences.expire(double.id, user)
        return WindowChange(recurring.id, window, latest.id, self._next(recurring_id))

    def unskip(self, recurring_id: str, user: str, day: dt.date) -> WindowChange:
        """Bring the skipped window of a day back. Raises SilenceNotFound, SilenceRefused."""
        recurring = self._advanced(recurring_id)
        _, exceptions, window = self._planned_on(recurring, day)
        if exceptions.get(day, window) is not None:
            raise SilenceRefused(f"the window of {day} is not skipped")
        self._refuse_second_single(recurring.id, day)
        return self._give_times(recurring, user, window)

    def move(self, recurring_id: str, user: str, moved: Window) -> WindowChange:
        """Give the window of a day other times, even if it is skipped. Raises SilenceNotFound, SilenceRefused."""
        recurring = self._advanced(recurring_id)
        _, exceptions, window = self._planned_on(recurring, moved.day)
        if exceptions.get(moved.day, window) is None:
            self._refuse_second_single(recurring.id, moved.day)
        return self._give_times(recurring, user, moved)

    def _refuse_second_single(self, recurring_id: str, day: dt.date) -> None:
        """Raises SilenceRefused if a window has become an ordinary silence, which would stay at the wrong time."""
        place, now_ns = _place(recurring_id, day), self._clock.now_ns()
        for single in self._silences.list():
            if single.annotations.get(MOVED_FROM) == place and single.state(now_ns) != "expired":
                raise SilenceRefused(
                    f"the window of {day} has become the silence {single.id}: change or expire that one"
                )

    def _give_times(self, recurring: StoredRecurring, user: str, moved: Window) -> WindowChange:
        now_ns = self._clock.now_ns()
        latest, exceptions, window = self._planned_on(recurring, moved.day)
        moved = moved._replace(starts_at_ns=max(moved.starts_at_ns, now_ns))
        if moved.ends_at_ns < moved.starts_at_ns + _SOONEST_END_NS:
            raise SilenceRefused("a window has to end after its start, and in the future")
        exceptions = with_times(exceptions, schedule_of(latest.annotations), moved)
        _, single_ids = self._replan(recurring, latest, latest, exceptions, user)
        single_id = single_ids.get(moved.day, "")
        return WindowChange(recurring.id, window, latest.id, self._next(recurring.id), single_id)

    def _planned_on(self, recurring: StoredRecurring, day: dt.date) -> tuple[Silence, Exceptions, Window]:
        """The latest stored window, all exceptions, and the window of a day even if skipped. Raises SilenceRefused."""
        now_ns = self._clock.now_ns()
        if (latest := recurring.latest(now_ns)) is None:
            raise SilenceRefused("this series has ended")
        try:
            schedule, exceptions = schedule_of(latest.annotations), coming_exceptions(latest, now_ns)
        except ScheduleError as error:
            raise SilenceRefused(f"this series does not repeat: {error}", error.code) from None
        window = exceptions.get(day) or schedule.on(day)
        if window is None:
            raise SilenceRefused(f"this series has no window on {day}")
        if window.starts_at_ns <= now_ns or (
            latest.state(now_ns) == "active" and day <= as_window(latest).day
        ):
            raise SilenceRefused(f"the time of the window of {day} has begun")
        return latest, exceptions, window

    def _replan(
        self, recurring: StoredRecurring, latest: Silence, wished: Silence, exceptions: Exceptions, user: str
    ) -> tuple[str, dict[dt.date, str]]:
        """Store the first window of the ``wished`` schedule with these exceptions. Raises SilenceRefused.

        Returns its id, and by their days those of the moved windows that have had to become ordinary silences.
        """
        now_ns = self._clock.now_ns()
        schedule = schedule_of(wished.annotations)
        is_rescheduled = wished.annotations[REPEAT] != latest.annotations[REPEAT]
        single_ids: dict[dt.date, str] = {}
        try:
            while (moved := out_of_turn(schedule, exceptions, now_ns)) is not None:
                single_ids[moved.day] = self._set_single(
                    _at(wished, moved), user, _place(recurring.id, moved.day)
                )
                exceptions = {**exceptions, moved.day: None}
            if latest.state(now_ns) == "active":
                return self._silences.set(listing(latest, exceptions), user), single_ids
            free_ns = recurring.free_ns(now_ns) if is_rescheduled else now_ns + 1
            if (first := first_planned(schedule, exceptions, free_ns, now_ns)) is not None:
                window = listing(_at(wished, first), exceptions)
                return self._set_next(recurring, latest, window, user), single_ids
            if is_rescheduled:
                message = f"invalid silence: no window is left until {wished.annotations[UNTIL]}"
                raise SilenceRefused(message, ErrorCode.BAD_LAST_DAY)  # noqa: TRY301 - it undoes the same
        except SilenceRefused:
            for single_id in single_ids.values():
                self._silences.expire(single_id, user)
            raise
        self._silences.expire(latest.id, user)
        return latest.id, single_ids

    def _set_next(self, recurring: StoredRecurring, old: Silence, window: Silence, user: str) -> str:
        """Store a window in the place of the pending one. Raises SilenceRefused."""
        is_in_chain = (
            window.annotations[REPEAT] == old.annotations[REPEAT]
            and day_of(window) >= chain_and_day(old)[1]
            and recurring.coming(self._clock.now_ns())[-1:] in ([], [old])
        )
        if is_in_chain:
            in_place = _in_chain(replace(window, id=old.id), _chain_annotations(old, recurring))
            return self._silences.set(in_place, user)
        # In its old chain the window would keep its day, and all days before that would be lost.
        silence_id = self._silences.set(_in_chain(replace(window, id=""), {ORIGIN: recurring.id}), user)
        self._silences.expire(old.id, user)
        return silence_id

    def _move_out(self, window: Silence, posted: Silence, user: str) -> str:
        """Give a window times that its recurring silence cannot hold, by making them an ordinary silence."""
        silence_id = self._set_single(posted, user, _place(window.origin, as_window(window).day))
        if window.state(self._clock.now_ns()) == "active":
            self._finish(window, user)
        else:
            self.skip(window.id, user, as_window(window).day)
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
            posted.annotations.get(REPEAT) not in (None, old.annotations.get(REPEAT))
            and (
                has_first_times(posted, now_ns)
                or (old.state(now_ns) == "pending" and _same_times(old, posted))
            )
            and bool(self._advanced(old.id).coming(now_ns))
        )

    def _reschedule(self, recurring: StoredRecurring, posted: Silence, user: str) -> str:
        """Give the schedule to the latest window, which passes it on. Raises SilenceRefused."""
        now_ns = self._clock.now_ns()
        latest = recurring.latest(now_ns) or posted
        if latest.state(now_ns) == "active" or posted.annotations[REPEAT] == latest.annotations[REPEAT]:
            timed = replace(posted, starts_at_ns=latest.starts_at_ns, ends_at_ns=latest.ends_at_ns)
            return self._edit(recurring, latest, _as_edit_of(latest, timed), user)
        exceptions = carried_over(_exceptions(latest, now_ns), latest, posted)
        return self._replan(recurring, latest, posted, exceptions, user)[0]

    def _edit(self, recurring: StoredRecurring, old: Silence, posted: Silence, user: str) -> str:
        """Change a window that has not ended. It stays in its recurring silence, whatever annotations were posted."""
        now_ns = self._clock.now_ns()
        schedule = {name: old.annotations[name] for name in (REPEAT, UNTIL) if name in old.annotations}
        edited = replace(
            posted,
            id=old.id,
            ends_at_ns=max(posted.ends_at_ns, now_ns + _SOONEST_END_NS),
            annotations={**schedule, **posted.annotations},
        )
        # The client may know no annotations, or have read them before somebody skipped or moved a window.
        known = exceptions_of(old.annotations)
        added = {day: moved for day, moved in exceptions_of(edited.annotations).items() if day not in known}
        edited = listing(edited, {**added, **carried_over(known, old, edited)})
        if old.state(now_ns) == "pending":
            return self._edit_next(recurring, old, edited, user)
        pending = [window for window in recurring.coming(now_ns) if window.state(now_ns) == "pending"]
        if edited.starts_at_ns <= max(now_ns, old.starts_at_ns):
            # The past cannot be changed, and another start would only begin a new chain.
            edited = replace(edited, starts_at_ns=old.starts_at_ns)
        elif pending and not any(is_plain_successor(pending[0], window) for window in (old, edited)):
            # A recurring silence has one pending window, which holds what people have planned for the later ones.
            silence_id = self._set_single(edited, user)
            self._finish(old, user)
            return silence_id
        if edited.annotations[REPEAT] != old.annotations[REPEAT]:
            # Otherwise the successor could be a window of the new schedule that runs beside this one.
            edited = _on_day(edited, last_day_covered(edited, now_ns))
        if pending and (edited.starts_at_ns, edited.matcher_sets) != (old.starts_at_ns, old.matcher_sets):
            # It begins a new chain, and knows only the exceptions that there were when it began.
            edited = listing(edited, carried_over(exceptions_of(pending[0].annotations), pending[0], edited))
        silence_id = self._silences.set(_in_chain(edited, _chain_annotations(old, recurring)), user)
        if silence_id != old.id and pending:
            self._replace_successor(silence_id, pending[0], user)
        return silence_id

    def _edit_next(self, recurring: StoredRecurring, old: Silence, edited: Silence, user: str) -> str:
        now_ns = self._clock.now_ns()
        if is_past_last_day(edited):
            self._silences.expire(old.id, user)
            return old.id
        try:
            schedule = schedule_of(edited.annotations)
        except ScheduleError:
            return self._set_next(recurring, old, edited, user)
        # The client may have put the window on another day, which changes nothing for the days between.
        coming = carried_over(_exceptions(old, now_ns), old, edited)
        exceptions: Exceptions = {**exceptions_of(edited.annotations), **coming}
        if day_of(edited):
            exceptions = with_times(exceptions, schedule, as_window(edited))
        edited = listing(edited, exceptions)
        exceptions = _exceptions(edited, now_ns) if edited.starts_at_ns > now_ns else {}
        if out_of_turn(schedule, exceptions, now_ns) is not None:
            return self._replan(recurring, old, edited, exceptions, user)[0]
        return self._set_next(recurring, old, edited, user)

    def _replace_successor(self, first_id: str, former: Silence, user: str) -> None:
        """Keep what people had done to the next window when the running one began a new chain."""
        self._silences.expire(former.id, is_automatic=True)
        for successor in self._having(first_id, "pending"):
            if successor.id != first_id:
                with suppress(SilenceRefused):
                    kept = replace(former, matcher_sets=successor.matcher_sets)
                    self._edit(self._advanced(first_id), successor, kept, user)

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
            posted = _at(posted, later)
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
                exceptions = {**exceptions_of(posted.annotations), **exceptions_of(latest.annotations)}
                self._silences.set(listing(_on_day(moved, day_of(posted)), exceptions), user)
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
            first = listing(replace(posted, id=""), exceptions_of(next_window.annotations))
            first_id = self._silences.set(_in_chain(first, {ORIGIN: recurring.id}), user)
            self._replace_successor(first_id, next_window, user)
            return first_id
        return self._set_single(posted, user)

    def _set_single(self, posted: Silence, user: str, moved_from: str = "") -> str:
        """Store the times of a window as an ordinary silence, which does not repeat."""
        annotations = {name: text for name, text in posted.annotations.items() if name not in OF_RECURRING}
        if moved_from:
            annotations[MOVED_FROM] = moved_from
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


def _place(recurring_id: str, day: dt.date) -> str:
    return f"{recurring_id} {day}"


def _at(silence: Silence, window: Window) -> Silence:
    timed = replace(silence, starts_at_ns=window.starts_at_ns, ends_at_ns=window.ends_at_ns)
    return _on_day(timed, window.day.isoformat())


def _same_times(window: Silence, other: Silence) -> bool:
    return (window.starts_at_ns, window.ends_at_ns) == (other.starts_at_ns, other.ends_at_ns)


def _exceptions(latest: Silence, now_ns: int) -> Exceptions:
    """A window whose schedule cannot be read has none, so that it can be given another."""
    try:
        return coming_exceptions(latest, now_ns)
    except ScheduleError:
        return {}


def _chain_annotations(window: Silence, recurring: StoredRecurring) -> Labels:
    own = {name: window.annotations[name] for name in (CHAIN, WINDOW) if name in window.annotations}
    return {**own, ORIGIN: recurring.id}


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
