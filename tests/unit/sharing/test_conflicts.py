"""Which of two nodes is right about the end of an alert."""

import pytest

from amfast._ext.sharing.copies import AGREE, INSIST, KEEP, TAKE
from tests.unit.sharing.claims import claim, verdict


@pytest.mark.parametrize(("is_timeout", "expected"), [(False, INSIST), (True, TAKE)])
def test_a_restored_alert_outlives_its_expiry_at_a_peer_only_if_its_sender_gave_the_end(is_timeout, expected):
    assert verdict(claim(ends=1200, is_timeout=is_timeout), claim(reported=600, ends=900)) == expected


@pytest.mark.parametrize(
    ("starts", "shortenings", "expected"),
    [(950, 1, INSIST), (0, 1, TAKE), (950, 0, TAKE), (1100, 1, TAKE)],
    ids=["began anew", "began before", "has missed the resolution", "begins in the future"],
)
def test_a_restored_alert_holds_against_a_resolution_only_if_it_began_anew(starts, shortenings, expected):
    resolved = claim(reported=900, shortened=900, shortenings=1, ends=900)
    assert verdict(claim(starts=starts, ends=1200, shortenings=shortenings), resolved) == expected


def test_of_two_restored_alerts_the_later_end_holds():
    short, long = claim(ends=1100), claim(ends=1200)
    assert (verdict(short, long), verdict(long, short)) == (TAKE, KEEP)


def test_a_later_report_with_an_end_replaces_the_resolve_timeout():
    without_end, with_end = claim(reported=990, ends=1290, is_timeout=True), claim(reported=995, ends=1100)
    assert (verdict(without_end, with_end), verdict(with_end, without_end)) == (TAKE, KEEP)


@pytest.mark.parametrize(
    ("at_s", "shortenings", "expected"), [(991, 1, AGREE), (991, 2, TAKE), (995, 1, TAKE)]
)
def test_a_known_resolution_from_a_peer_with_a_fast_clock_revives_no_alert(at_s, shortenings, expected):
    resolved = claim(reported=990, shortened=990, shortenings=1, ends=990)
    copy = claim(reported=at_s, shortened=at_s, shortenings=shortenings, ends=1050)
    assert verdict(resolved, copy) == expected
