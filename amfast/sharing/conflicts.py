"""Decides which of two nodes is right about the end of an alert, as one node would that had received both reports."""

from typing import Final, NamedTuple

from amfast._ext.sharing.copies import AGREE, INSIST, KEEP, LONG_AGO, TAKE

SLOW_US: Final = 1_000_000
"""An answer that took longer never wins a case that its ages leave open."""
SAME_REPORT_US: Final = 2_000_000
"""Copies of one report that came by different ways differ by less than this in age."""

Fields = tuple[int, int, int, int, int, bool, bool]


class Claim(NamedTuple):
    """What one node knows of an alert. The times in microseconds are monotonic, so wrong clocks do not matter."""

    reported_us: int
    """When the report with this end was received. It is ``LONG_AGO`` if the alert was read from disk."""
    shortened_us: int
    """When the alert was last resolved or its end moved back. It is ``LONG_AGO`` if that never happened.

    For an alert from disk it is an estimate by the wall clock.
    """
    shortenings: int
    starts_ns: int
    ends_ns: int
    is_timeout: bool
    """Whether the end comes from ``resolve_timeout``. Any later report replaces such an end."""
    is_pending: bool
    """Whether the alert has ended by the peer's clock, and a group there still holds it."""


def judge(local_fields: Fields, remote_fields: Fields, doubt_us: int, now_ns: int) -> int:
    """Return ``TAKE`` if the peer is right, ``AGREE`` if both are, and else ``KEEP`` or ``INSIST``.

    The later end holds, unless the other side has shortened the alert after that end was reported. The peer's times may
    be up to ``doubt_us`` later than they seem, because it is not known when it wrote its answer.
    """
    local, remote = Claim(*local_fields), Claim(*remote_fields)
    if local.reported_us == LONG_AGO:
        return _judge_saved(local, remote, doubt_us, now_ns)
    if local.ends_ns <= now_ns < remote.ends_ns and _is_known_resolution(remote, local):
        return AGREE  # Only a clock that is behind the peer's makes the copy seem to fire.
    is_local_shorter = local.ends_ns < remote.ends_ns
    short, long = (local, remote) if is_local_shorter else (remote, local)
    # Any report that gives an end replaces one from ``resolve_timeout``, so it counts as a shortening.
    replaces_timeout = long.is_timeout and not short.is_timeout
    shortened_us = short.reported_us if replaces_timeout else short.shortened_us
    # The shortening came at least this long after the report of the later end, and at most ``doubt_us`` longer.
    least_lead_us = shortened_us - long.reported_us
    if is_local_shorter:
        least_lead_us -= doubt_us
    if least_lead_us > 0:
        return KEEP if is_local_shorter else TAKE
    if least_lead_us + doubt_us < 0:
        return TAKE if is_local_shorter else KEEP
    # The ages leave open which came first.
    if doubt_us > SLOW_US:
        return KEEP
    is_local_right = _fired_again(short, long) != is_local_shorter
    return INSIST if is_local_right else TAKE


def _is_known_resolution(remote: Claim, local: Claim) -> bool:
    """Return whether the peer's last report has shortened an alert that is over there, or is one that this node has."""
    if local.shortened_us == LONG_AGO or remote.shortened_us + 1 < remote.reported_us:
        return False
    return remote.is_pending or (
        remote.shortenings <= local.shortenings and remote.shortened_us <= local.shortened_us + SAME_REPORT_US
    )


def _judge_saved(saved: Claim, remote: Claim, doubt_us: int, now_ns: int) -> int:
    """Decide for an alert that this node has only read from disk. That loses against nearly any report.

    It holds against one that has merely expired, or that ended before the saved alert began. If both nodes have the
    alert from disk, the later end holds.
    """
    if _is_older_than_saved(remote, saved, doubt_us):
        return INSIST
    if remote.reported_us == LONG_AGO:
        return TAKE if remote.ends_ns > saved.ends_ns else KEEP
    if remote.ends_ns <= now_ns < saved.ends_ns:
        has_only_expired = remote.shortened_us == LONG_AGO and not saved.is_timeout
        has_begun_anew = (
            remote.ends_ns < saved.starts_ns <= now_ns and saved.shortenings >= remote.shortenings
        )
        if has_only_expired or has_begun_anew:
            return INSIST
    return TAKE


def _is_older_than_saved(remote: Claim, saved: Claim, doubt_us: int) -> bool:
    """Return whether a later end was reported before a resolution that this node has read from disk.

    The clock may have been set while the node was down. So its estimate counts only if the sender's times, or else the
    numbers of resolutions, say the same. In doubt the alert fires.
    """
    if remote.ends_ns <= saved.ends_ns or remote.reported_us + doubt_us >= saved.shortened_us:
        return False
    # An alert that is posted with an end and no start gets its end as its start, which says nothing.
    if saved.starts_ns < remote.starts_ns < remote.ends_ns:
        return remote.starts_ns < saved.ends_ns
    return remote.shortenings < saved.shortenings


def _fired_again(short: Claim, long: Claim) -> bool:
    """Guess the order of two reports that came at nearly the same time. Both nodes make the same guess.

    The later end is the younger if its alert began after the other had ended, or if its node knew of the shortening.
    """
    return long.starts_ns >= short.ends_ns or long.shortenings >= max(short.shortenings, 1)
