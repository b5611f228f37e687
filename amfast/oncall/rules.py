"""Refuses silences that are longer or broader than ``amfast.yml`` allows. Those of peers are never refused."""

from contextlib import suppress
from itertools import chain, takewhile
from typing import Final

from amfast.config.extra import SilenceRules
from amfast.matching.matcher import MatchType
from amfast.matching.regex import Pattern
from amfast.model.duration import format_duration
from amfast.model.schedule import ScheduleError, schedule_of
from amfast.model.schedule_exceptions import exceptions_of
from amfast.model.silence import ANY_VALUES, REPEAT, MatcherSpec, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.oncall.windows import day_of, following

_GRACE_NS: Final = 60 * NS
"""A client computes the end by its own clock, which may be a little ahead."""
_NO_GAP_NS: Final = 60 * NS
"""People write ``00:00-23:59`` for a whole day."""
_LOOKED_AHEAD_NS: Final = 2 * 366 * 86_400 * NS
"""Two years have months of each length and both changes of summer time."""


def check(rules: SilenceRules, silence: Silence, old: Silence | None, now_ns: int) -> None:
    """Raises SilenceRefused. ``old`` is the silence that is changed in place, which may always be shortened."""
    if old is not None and mutes_no_more(silence, old):
        return
    left_ns = silence.ends_at_ns - max(silence.starts_at_ns, now_ns)
    if rules.max_duration and left_ns > rules.max_duration + _GRACE_NS:
        raise SilenceRefused(
            f"a silence may last at most {format_duration(rules.max_duration)} here, and this one would last "
            f"{format_duration(round(left_ns / _GRACE_NS) * _GRACE_NS)} (silences.max_duration in amfast.yml)"
        )
    if rules.max_duration and REPEAT in silence.annotations:
        _check_windows(rules.max_duration, silence, now_ns)
    if old is not None and old.named_alerts is not None:
        return  # An acknowledgement mutes only the alerts that it names, whatever its matchers are.
    names = rules.must_name_one_of
    if names and not all(
        any(spec.name in names and _names_a_value(spec) for spec in specs) for specs in silence.matcher_sets
    ):
        raise SilenceRefused(
            f"a silence must name a value of {' or '.join(names)} here, with = or with an expression that does not "
            "match everything (silences.must_name_one_of in amfast.yml)"
        )


def mutes_no_more(silence: Silence, old: Silence) -> bool:
    """Whether a change only shortens a silence or its recurring silence, or skips a window."""
    if REPEAT in silence.annotations:
        if silence.annotations[REPEAT] != old.annotations.get(REPEAT) or _plans_more(silence, old):
            return False
        with suppress(ScheduleError):
            if schedule_of(silence.annotations).until > schedule_of(old.annotations).until:
                return False
        later = next(following(old), None)
        if later is not None and (silence.starts_at_ns, silence.ends_at_ns) == later[1:]:
            return True
    return silence.ends_at_ns <= old.ends_at_ns and silence.starts_at_ns >= old.starts_at_ns - NS


def _plans_more(window: Silence, old: Silence) -> bool:
    """Whether a later window is moved, or is skipped or moved no longer."""
    before, after = exceptions_of(old.annotations), exceptions_of(window.annotations)
    own_day = day_of(window)
    changed = {day for day, _ in before.items() ^ after.items() if day.isoformat() > own_day}
    return any(day not in after or after[day] for day in changed)


def _check_windows(max_duration_ns: int, silence: Silence, now_ns: int) -> None:
    """Count maintenance windows that follow each other without a gap as one silence. Raises SilenceRefused."""
    starts_ns = max(silence.starts_at_ns, now_ns)
    ends_ns = silence.ends_at_ns
    horizon_ns = ends_ns + max_duration_ns + _LOOKED_AHEAD_NS
    moved = filter(None, exceptions_of(silence.annotations).values())
    for window in chain(
        takewhile(lambda window: window.starts_at_ns < horizon_ns, following(silence)),
        sorted(window for window in moved if window.starts_at_ns >= horizon_ns),
    ):
        if window.starts_at_ns > ends_ns + _NO_GAP_NS:
            starts_ns = window.starts_at_ns
        ends_ns = max(ends_ns, window.ends_at_ns)
        if ends_ns - starts_ns > max_duration_ns + _GRACE_NS:
            raise SilenceRefused(
                f"a silence may last at most {format_duration(max_duration_ns)} here, and this recurring one would "
                f"mute for longer without a gap, from {format_ms(Time(starts_ns))[:10]} on "
                "(silences.max_duration in amfast.yml)"
            )


def _names_a_value(spec: MatcherSpec) -> bool:
    if spec.type == MatchType.REGEXP:
        return not any(map(Pattern(spec.pattern).matches, ANY_VALUES))
    return spec.type == MatchType.EQUAL and bool(spec.pattern)
