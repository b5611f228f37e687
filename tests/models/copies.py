"""What a node does with a peer's copy of an alert that it knows: ``Copies._compare`` in plain Python."""

from typing import Literal, NamedTuple

from amfast._ext.sharing.copies import LONG_AGO

SAME_TIMEOUT_US = 100_000

Decision = Literal["take", "continue", "agree", "keep", "announce", "judge"]
"""``continue`` takes the copy but keeps an earlier start. ``announce`` keeps the local report and tells the peers."""


class KnownAlert(NamedTuple):
    """An alert as one node has it. All times count from now, so an alert fires if its end is positive."""

    starts_us: int
    ends_us: int
    reported_us: int
    shortened_us: int
    content: int
    is_timeout: bool
    is_pending: bool
    is_collected: bool


def decide(local: KnownAlert, copy: KnownAlert, doubt_us: int) -> Decision:
    """The copy may have been reported and shortened up to ``doubt_us`` later than it says."""
    is_younger = copy.reported_us > local.reported_us
    are_comparable = local.reported_us != LONG_AGO and local.is_timeout == copy.is_timeout
    lead_us = copy.ends_us - local.ends_us
    match local.ends_us > 0, copy.ends_us > 0:
        case False, False:
            is_other_resolution = local.is_collected or lead_us > SAME_TIMEOUT_US
            has_to_be_notified = copy.is_pending and is_younger and is_other_resolution
            return "take" if has_to_be_notified else "agree"
        case False, True if copy.reported_us - copy.shortened_us <= 1:
            return "judge"  # This may be a resolution by a clock that is ahead.
        case True, True if _have_same_end(local, copy):
            is_news = is_younger and (not are_comparable or copy.content != local.content)
            return "take" if is_news else "agree"
    return _by_later_end(local, copy, doubt_us) if are_comparable else "judge"


def _have_same_end(local: KnownAlert, copy: KnownAlert) -> bool:
    if local.is_timeout or copy.is_timeout:
        return abs(copy.ends_us - local.ends_us) <= SAME_TIMEOUT_US
    return copy.ends_us == local.ends_us


def _by_later_end(local: KnownAlert, copy: KnownAlert, doubt_us: int) -> Decision:
    """The later end wins if it was surely reported after the other side last shortened the alert."""
    if copy.ends_us > local.ends_us and copy.reported_us > local.shortened_us:
        is_uninterrupted = local.ends_us > 0 and copy.shortened_us < local.reported_us
        return "continue" if is_uninterrupted else "take"
    if local.ends_us > copy.ends_us and local.reported_us > copy.shortened_us + doubt_us:
        return "keep" if copy.ends_us > 0 else "announce"
    return "judge"
