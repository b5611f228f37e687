"""What two nodes claim about the end of an alert, and the verdict on it."""

from amfast._ext.sharing.copies import LONG_AGO
from amfast.model.timestamp import NS
from amfast.sharing.conflicts import Claim, judge

NOW_S = 1000


def claim(*, ends, starts=0, reported=None, shortened=None, shortenings=0, is_timeout=False):
    """All times are in seconds. An alert that was never ``reported`` comes from disk."""
    times_us = (LONG_AGO if at_s is None else round(at_s * 1e6) for at_s in (reported, shortened))
    return Claim(*times_us, shortenings, starts * NS, ends * NS, is_timeout, is_pending=False)


def verdict(local, remote, doubt_s=0.1):
    return judge(local, remote, round(doubt_s * 1e6), NOW_S * NS)
