"""A fallback wakes somebody, so it is notified only of news that its receiver lacks."""

import pytest

from tests.support.escalation import FALLBACK, ONLY_PAGER, A, B, counts, got
from tests.support.nodes import Nodes


@pytest.mark.parametrize(("count", "mode"), [(1, "fails"), (3, "hangs")])
def test_a_resolution_that_a_dead_pager_does_not_take_calls_nobody_before_the_repeat(mode, count):
    with Nodes(ONLY_PAGER.replace("4h", "14m"), count, "pager lead sms", FALLBACK) as nodes:
        nodes.post(A, B)
        nodes.pass_s(100)
        nodes.receivers["pager"].mode = mode
        nodes.post(B, ends_in_s=0)
        nodes.until(900)
        assert got(nodes, "sms") == []
        nodes.pass_s(200)
        assert counts(nodes, "sms") == [(1, 1)]


@pytest.mark.parametrize(("count", "mode"), [(1, "fails"), (3, "hangs")])
def test_a_new_alert_behind_that_resolution_goes_to_the_fallback_at_its_flush(mode, count):
    with Nodes(ONLY_PAGER, count, "pager lead sms", FALLBACK) as nodes:
        nodes.post(A, B)
        nodes.pass_s(100)
        nodes.receivers["pager"].mode = mode
        nodes.post(B, ends_in_s=0)
        nodes.until(900)
        nodes.post({**A, "host": "c"})
        nodes.pass_s(90)
        assert counts(nodes, "sms") == [(2, 1)]


def test_the_release_of_an_acknowledgement_does_not_send_a_resolution_that_the_pager_has_got():
    with Nodes(ONLY_PAGER.replace("5m", "1m"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.post(A)
        nodes.pass_s(40)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(60)
        nodes.receivers["pager"].mode = "fails"
        nodes.post(B)
        for minutes in range(1, 15):
            nodes.post(A, ends_in_s=-60 * minutes)
            nodes.pass_s(60)
        assert counts(nodes, "sms") == [(1, 0)]


@pytest.mark.parametrize(
    ("count", "steady"), [(1, []), (3, [{**A, "host": "c"}])], ids=["alone", "beside a steady alert"]
)
def test_a_resolution_and_a_new_alert_that_hangs_at_the_pager_reach_the_fallback_together(steady, count):
    with Nodes(ONLY_PAGER, count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(A, *steady)
        nodes.pass_s(200)
        nodes.post(B)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(300)
        assert counts(nodes, "sms") == [(1 + len(steady), 0), (1 + len(steady), 1)]
