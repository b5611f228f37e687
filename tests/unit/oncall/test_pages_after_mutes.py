"""The end of an acknowledgement pages, although something else has come in between."""

import pytest

from tests.support.escalation import A, B, got
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: pager, group_by: [alertname], repeat_interval: 4d}
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
"""
ACKNOWLEDGEMENTS = "/acknowledgements?filter=host%3Da"
HOUR_S = 3600


def test_a_deadline_that_falls_into_a_mute_of_more_than_a_day_pages_after_it():
    with Nodes(CONFIG.replace("4d", "4d, group_interval: 30m"), 1, "pager sms", "") as nodes:
        nodes.post(A, ends_in_s=40 * HOUR_S)
        nodes.until(200)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada", "atMost": "20m"})
        nodes.silence("host=a", for_s=26 * HOUR_S)
        nodes.until(27 * HOUR_S)
        assert [second // HOUR_S for second, _, _ in got(nodes, "pager")] == [0, 26]


@pytest.mark.parametrize(
    ("is_by_id", "mode"), [(False, "fails"), (True, "hangs")], ids=["unack", "the page's undo"]
)
def test_an_acknowledgement_that_is_undone_does_not_put_off_the_fallback(mode, is_by_id):
    with Nodes(CONFIG, 1, "pager sms", "receivers: {pager: {fallback: sms, fallback_after: 2m}}") as nodes:
        nodes.receivers["pager"].mode = mode
        nodes.until(100)
        nodes.post(A)
        nodes.until(135)
        _, (made,) = nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
        nodes.until(160)
        nodes.request("DELETE", f"/silence/{made['silenceID']}" if is_by_id else ACKNOWLEDGEMENTS)
        nodes.until(600)
        assert got(nodes, "sms") == [(130 + 120, 1, 0)]


def test_a_deadline_pages_although_a_message_that_took_the_alert_for_acknowledged_is_answered_after_it():
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        nodes.until(100)
        nodes.post(A)
        nodes.until(135)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada", "atMost": "297s"})
        nodes.post(B)
        nodes.receivers["pager"].mode, nodes.receivers["pager"].late_s = "late", 5
        nodes.until(1500)
        assert [second // 100 for second, _, _ in got(nodes, "pager")] == [1, 4, 7]
