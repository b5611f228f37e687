"""A notification has all alerts of its group, so the end of another alert's mute may bring it forward."""

import pytest

from tests.support.escalation import ONLY_PAGER, A, B, got
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import second_of


def next_notification_s(nodes):
    _, (explained,) = nodes.explain("host=a")
    return second_of(explained["groups"][0]["integrations"][0]["nextTold"]["at"])


@pytest.mark.parametrize("mute", ["acknowledgement", "silence"])
def test_an_alert_is_expected_with_another_whose_mute_ends(mute):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", "") as nodes:
        if mute == "silence":
            nodes.silence("host=b", for_s=1800)
        nodes.post(A, B)
        nodes.pass_s(100)
        if mute == "acknowledgement":
            nodes.request("POST", "/acknowledgements?filter=host%3Db", {"createdBy": "ada", "atMost": "30m"})
        expected_s = next_notification_s(nodes)
        nodes.pass_s(3600)
        assert expected_s == got(nodes, "pager")[1][0]


def test_the_end_of_a_long_silence_is_found_behind_many_changes_of_other_alerts():
    with Nodes(ONLY_PAGER, 1, "pager lead sms", "") as nodes:
        nodes.silence("host=a", for_s=30_000)
        for number in range(40):
            nodes.silence(f"host=h{number}", for_s=600 * (number + 1))
        nodes.post(A, *({**A, "host": f"h{number}"} for number in range(40)))
        nodes.pass_s(100)
        assert 30_030 <= next_notification_s(nodes) < 30_630
