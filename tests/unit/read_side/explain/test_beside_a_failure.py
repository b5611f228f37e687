"""The retries and extra flushes for an integration that fails pass over the others, and explain knows that."""

import pytest

from tests.support.escalation import FALLBACK, ONLY_PAGER, A, B, got, without_resolutions
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import second_of

WITH_CHAT = ONLY_PAGER.replace('{url: "http://pager/"}', '{url: "http://pager/"}, {url: "http://lead/"}')


def explain_successor(nodes, after_s, ends_in_s):
    nodes.post(A)
    nodes.pass_s(160)
    nodes.post(A, ends_in_s=ends_in_s)
    nodes.pass_s(70)
    nodes.post(B)
    nodes.pass_s(after_s)
    _, (explained,) = nodes.explain("alertname=Down", "host=b")
    nodes.pass_s(300)
    return explained["groups"][0]


@pytest.mark.parametrize("ends_in_s", [0, 1000])
@pytest.mark.parametrize("after_s", [5, 50, 90])
def test_a_pager_beside_a_broken_chat_is_expected_at_its_regular_flush(after_s, ends_in_s):
    with Nodes(WITH_CHAT, 1, "pager lead sms", "") as nodes:
        nodes.receivers["lead"].mode = "fails"
        pager = explain_successor(nodes, after_s, ends_in_s)["integrations"][0]
        assert second_of(pager["nextTold"]["at"]) == got(nodes, "pager")[1][0]


@pytest.mark.parametrize("ends_in_s", [0, 1000])
@pytest.mark.parametrize("after_s", [5, 50, 90])
def test_a_fallback_that_has_got_a_message_is_expected_at_the_regular_flush(after_s, ends_in_s):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "refuses"  # An error that takes a random time would move the second.
        fallback = explain_successor(nodes, after_s, ends_in_s)["fallback"]
        assert second_of(fallback["dueAt"]) == got(nodes, "sms")[1][0]


@pytest.mark.parametrize("config", [ONLY_PAGER, without_resolutions("sms")], ids=["send_resolved", "without"])
def test_the_message_that_told_a_fallback_of_an_alert_that_never_arrived_is_named(config, tmp_path):
    with Nodes(config, 1, "pager lead sms", FALLBACK).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, ends_in_s=60)
        nodes.pass_s(400)
        _, (explained,) = nodes.explain("host=a", step_s=0.01)
        told = "was notified at 2027-01-15T08:03:00Z that it fired. It had ended by then."
        assert f"The fallback sms/webhook[0] {told}" in explained["sentences"]
