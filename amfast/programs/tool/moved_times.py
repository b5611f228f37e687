"""Reads the new start and end of a silence or a maintenance window.

A time such as ``20:00`` or ``tue 01:00`` leaves its date open. For a silence it is the next such time. But whoever
gives Saturday's window of 21:00-23:00 the start ``20:00`` on Wednesday means Saturday, and not a mute of three days. So
a window's open start is the one nearest to the old start, and its open end is the first after the start.
"""

from typing import Final, NamedTuple

from amfast.model.errors import AmfastError
from amfast.model.timestamp import DAY_S, NS, Time
from amfast.model.typed_times import Tense, days_between_occurrences
from amfast.programs.tool import times

_DAY_NS: Final = DAY_S * NS
_WEEK_NS: Final = 7 * _DAY_NS
_HALF_DAY_NS: Final = _DAY_NS // 2
_HOUR_NS: Final = 3600 * NS
_ONE_DAY_MAX_NS: Final = _DAY_NS + _HOUR_NS
"""A day has 25 hours when the clocks are put back."""
_JUST_NOW_NS: Final = _HOUR_NS
"""A time that has passed so recently means now, and not its next occurrence."""
_SAME_NIGHT_NS: Final = 4 * _HOUR_NS
_GIVE_THE_DAY: Final = "give the day or the date, as in 'monday 08:00' or '2027-01-18 08:00'"


class TypedTimes(NamedTuple):
    """The flags as they were typed; each may be empty."""

    start: str
    end: str
    duration: str


def moved(start: Time, end: Time, typed: TypedTimes, *, is_window: bool) -> tuple[Time, Time]:
    """The new start and end of a silence. Raises AmfastError."""
    if is_window:
        new_start = _nearest_start(typed.start, start) if typed.start else start
        new_end = _window_end(typed, new_start, end, length_ns=end.ns - start.ns)
        if new_end.ns > times.now().ns or not (typed.start and (typed.end or typed.duration)):
            return new_start, new_end
    # This is also for a window whose new start and end would both have passed. They then mean their next occurrence, as
    # when work is put off until the morning.
    new_start = times.given(typed.start, Tense.FUTURE) if typed.start else start
    if typed.end:
        return new_start, times.end_after(typed.end, new_start)
    if typed.duration:
        return new_start, times.later(new_start, typed.duration)
    return new_start, end


def is_stretched(typed: TypedTimes, old_length_ns: int, new_length_ns: int) -> bool:
    """Whether a window has become far longer by an open date, or by an earlier start that has left the end behind."""
    if new_length_ns <= old_length_ns + _HALF_DAY_NS:
        return False
    if not typed.end:
        return not typed.duration
    return bool(days_between_occurrences(typed.start) or days_between_occurrences(typed.end))


def _nearest_start(text: str, old: Time) -> Time:
    period_ns = days_between_occurrences(text) * _DAY_NS
    now_ns = times.now().ns
    if not period_ns:
        return times.given(text, Tense.FUTURE)
    if period_ns > _DAY_NS:
        return times.given(text, Tense.FUTURE, Time(_weekdays_from_ns(old.ns, now_ns)))
    start = times.given(text, Tense.FUTURE, Time(old.ns - _HALF_DAY_NS))
    offset_ns = start.offset_s * NS
    days_apart = (old.ns + offset_ns) // _DAY_NS - (start.ns + offset_ns) // _DAY_NS
    if days_apart > 0 and old.ns <= now_ns:
        return times.given(text, Tense.FUTURE)  # Nobody moves what has begun to the evening before.
    if not days_apart or abs(start.ns - old.ns) <= _SAME_NIGHT_NS:
        return start
    # For Tuesday 02:00, 23:00 is Monday night, but 18:00 may be on either day. From Monday on it is the next one.
    next_start = times.given(text, Tense.FUTURE, Time(now_ns - _JUST_NOW_NS))
    if next_start.ns > min(start.ns, start.ns + days_apart * _DAY_NS) - _HALF_DAY_NS:
        return next_start
    raise AmfastError(
        f"--start={text} is ambiguous for a window that begins on {times.in_local_zone(old)}: {_GIVE_THE_DAY}"
    )


def _weekdays_from_ns(old_ns: int, now_ns: int) -> int:
    """The time from which the weekday of a new start is the next one."""
    if old_ns - now_ns >= _WEEK_NS:
        return old_ns - _WEEK_NS // 2
    # On Friday at 20:05, "fri 20:00" begins the work now. On the day of the window that holds for some hours.
    if old_ns - now_ns < _HALF_DAY_NS:
        return min(now_ns, old_ns) - _HALF_DAY_NS
    # The window's own weekday is never the one a week before it.
    return max(now_ns - _JUST_NOW_NS, old_ns - _WEEK_NS + _DAY_NS)


def _window_end(typed: TypedTimes, start: Time, old: Time, *, length_ns: int) -> Time:
    if not typed.end:
        return times.later(start, typed.duration) if typed.duration else old
    days = days_between_occurrences(typed.end)
    now_ns = times.now().ns
    if not days or start.ns > now_ns:
        end = times.end_after(typed.end, start)
    else:
        # An end that has just passed means now. In a long window, a time of its first hours means tomorrow's.
        from_ns = now_ns - _JUST_NOW_NS
        if length_ns <= _HALF_DAY_NS or days > 1:
            from_ns = min(from_ns, start.ns)
        end = max(times.given(typed.end, Tense.FUTURE, Time(from_ns)), start)
    # "fri 04:00" for the night from Friday to Saturday would come round to the next Friday.
    has_come_round = days > 1 and end.ns - start.ns > max(length_ns + _HALF_DAY_NS, _WEEK_NS - _DAY_NS)
    if has_come_round or (days == 1 and length_ns > _ONE_DAY_MAX_NS):
        raise AmfastError(
            f"--end={typed.end} is ambiguous for a window from {times.in_local_zone(start)} to "
            f"{times.in_local_zone(old)}: {_GIVE_THE_DAY}"
        )
    return end
