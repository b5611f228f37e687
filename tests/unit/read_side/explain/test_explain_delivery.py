"""What a node says of a notification that waits for its destination or goes to a fallback."""

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import HOST_A, explained

CONFIG = """
route: {receiver: pager, group_by: [instance], group_wait: 30s}
receivers:
- {name: pager, webhook_configs: [{url: http://page/}]}
- {name: sms, webhook_configs: [{url: http://log/}]}
"""


def test_a_fallback_is_announced_and_then_reported_by_every_node():
    with Nodes(CONFIG, 2, "page log", "receivers: {pager: {fallback: sms, fallback_after: 2m}}") as nodes:
        nodes.receivers["page"].mode = "refuses"
        nodes.post(HOST_A)
        nodes.pass_s(60)
        assert "If pager keeps failing, the fallback sms/webhook[0] is notified by 08:03:00Z." in explained(
            nodes
        )
        nodes.pass_s(120)
        assert [one.receiver for one in nodes.notified] == ["log"]
        for node in (0, 1):
            assert "The fallback sms/webhook[0] was notified at 08:03:00Z by node0." in explained(
                nodes, node=node
            )
        _total, (alert,) = nodes.explain('instance="a"')
        assert alert["groups"][0]["fallback"]["failingSince"].startswith("2027-01-15T08:01:00")


def test_the_fallback_is_announced_for_the_time_that_the_integration_has_failed_for_other_groups():
    with Nodes(CONFIG, 1, "page log", "receivers: {pager: {fallback: sms, fallback_after: 5m}}") as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post({**HOST_A, "instance": "earlier"})
        nodes.pass_s(60)
        nodes.post(HOST_A)
        nodes.pass_s(60)
        assert "If pager keeps failing, the fallback sms/webhook[0] is notified by 08:06:00Z." in explained(
            nodes
        )


def test_a_notification_that_waits_for_the_rate_of_its_destination_is_explained():
    with Nodes(CONFIG, 1, "page log", "receivers: {pager: {pace: 1/1m}}") as nodes:
        nodes.post(*[{**HOST_A, "instance": str(number), "severity": "critical"} for number in range(5)])
        nodes.pass_s(1)
        nodes.post(HOST_A)
        nodes.pass_s(31)
        (sentence,) = explained(nodes)
        assert sentence.startswith(
            "pager/webhook[0] has not been notified yet: it waits in line, as its destination"
        )


@pytest.mark.parametrize("send_resolved", ["true", "false"])
def test_an_alert_that_has_ended_while_it_waited_in_line_is_explained_by_that(send_resolved, tmp_path):
    config = CONFIG.replace("http://page/", f"http://page/, send_resolved: {send_resolved}")
    with Nodes(config, 1, "page log", "receivers: {pager: {pace: 1/1m}}").with_histories(tmp_path) as nodes:
        nodes.post(*[{**HOST_A, "instance": str(number), "severity": "critical"} for number in range(3)])
        nodes.pass_s(1)
        nodes.post(HOST_A)
        nodes.pass_s(40)
        nodes.post(HOST_A, ends_in_s=0, began_s=40)
        nodes.pass_s(1)
        (end,) = _sentences(nodes)
        assert (
            "pager/webhook[0] is notified that the alert fired when its turn comes: it waits in line" in end
        )
        nodes.pass_s(200)
        assert len(nodes.notified) == 4
        page = "pager/webhook[0] was notified at 2027-01-15T08:04:01Z that it fired. It had ended by then."
        assert page in _sentences(nodes)


def test_a_page_that_was_late_for_the_pace_says_so(tmp_path):
    with Nodes(CONFIG, 1, "page log", "receivers: {pager: {pace: 1/1m}}").with_histories(tmp_path) as nodes:
        nodes.post(*[{**HOST_A, "instance": str(number), "severity": "critical"} for number in range(3)])
        nodes.pass_s(1)
        nodes.post(HOST_A)
        nodes.pass_s(240)
        assert _sentences(nodes)[-1].endswith("its group waited in line for 2m59s.")
        nodes.post(HOST_A, ends_in_s=0, began_s=240)
        nodes.pass_s(3600)
        assert any("its group waited in line for 2m59s" in sentence for sentence in _sentences(nodes))


def _sentences(nodes):
    _total, (alert,) = nodes.explain('instance="a"', step_s=0.01)
    return alert["sentences"]


def test_a_failure_that_other_nodes_have_in_common_is_one_sentence():
    with Nodes(CONFIG, 3, "page log") as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(HOST_A)
        nodes.pass_s(200)
        (alert,) = nodes.get("explain?filter=instance=a", 1)["alerts"]
        (elsewhere,) = (sentence for sentence in alert["sentences"] if sentence.startswith("At "))
        assert elsewhere.startswith("At node0 and node2, pager/webhook[0] fails (unexpected status code 503)")
