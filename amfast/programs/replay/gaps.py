"""Decides which gaps of a history leave the verdict of a replay in doubt.

Senders repeat what fires. So a restart hides only an alert that began and ended while the node was down, and a team
that deploys every week would otherwise never get an answer. Events that a running node has lost are different: they
are lost when there are most of them, and a repeat makes no new entry.
"""

from copy import replace
from typing import Final

from amfast.history.extent import NOT_WRITTEN
from amfast.model.coverage import NOT_RUNNING, Coverage, Gap
from amfast.model.duration import format_duration
from amfast.model.timestamp import NS
from amfast.programs.replay.past import Past

_GAP_MAX_NS: Final = 600 * NS
"""The gap of a killed node begins at its last write, which may be five minutes before the kill."""
_PART: Final = 100
_SUM_MIN_NS: Final = 60 * NS
"""All gaps together may take a hundredth of the time, or this long if that is more."""
_REQUESTS_NS: Final = 20 * NS
"""Reading all pages of a history may take this long."""
_NO_COVERAGE: Final = "The history does not say whether it is complete."


def with_gaps(past: Past, *gaps: str) -> Past:
    """Note why alerts may be missing."""
    return replace(past, gaps=tuple(dict.fromkeys((*past.gaps, *gaps))))


def with_short_gap(past: Past, sentence: str) -> Past:
    """Note a restart that leaves no doubt."""
    sentence += " An alert that began and ended within that time is not replayed."
    return replace(past, short_gaps=tuple(dict.fromkeys((*past.short_gaps, sentence))))


def with_coverage(past: Past, coverage: Coverage | None, since_ns: int, until_ns: int) -> Past:
    """Note what a history lacks of the time that was asked for."""
    if coverage is None:
        return with_gaps(past, _NO_COVERAGE)
    # The start of a full history moves on with the clock, and --since may equal its retention.
    has_begun = coverage.since_ns <= since_ns + min(_REQUESTS_NS, (until_ns - since_ns) // _PART)
    lacks_only_start = has_begun and coverage.since_ns > since_ns and not (coverage.gaps or coverage.unasked)
    if coverage.is_complete or lacks_only_start:
        return past
    missing_ns = sum(gap.until_ns - gap.since_ns for gap in coverage.gaps)
    lacks_only_gaps = coverage.gaps and has_begun and not coverage.unasked
    is_little = missing_ns <= max((until_ns - since_ns) // _PART, _SUM_MIN_NS)
    if lacks_only_gaps and is_little and all(map(_is_short_restart, coverage.gaps)):
        lacking = format_duration(-(-missing_ns // NS) * NS)
        return with_short_gap(past, f"{coverage.sentence()} It lacks {lacking} in all.")
    return with_gaps(past, coverage.sentence())


def _is_short_restart(gap: Gap) -> bool:
    """The gap of a cluster has the reasons of all its nodes."""
    is_restart = {NOT_RUNNING, NOT_WRITTEN}.issuperset(gap.reason.split("; "))
    return is_restart and gap.until_ns - gap.since_ns <= _GAP_MAX_NS
