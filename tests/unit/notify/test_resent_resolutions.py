"""Prometheus sends a resolution again for 15 minutes. Behind a load balancer, each time it reaches another node."""

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 1s, group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
DB1, DB2, DB3 = ({"alertname": "HostDown", "instance": f"db{number}"} for number in (1, 2, 3))


def recover_two_of_three(nodes: Nodes) -> None:
    nodes.post(DB1, DB2, DB3)
    for recovery_s, host in ((60, DB1), (120, DB2)):
        nodes.until(recovery_s)
        nodes.post(host, ends_in_s=0)
    nodes.until(200)
    assert len(nodes.notified) == 3


def test_a_resolution_that_is_sent_again_after_another_message_is_no_news():
    with Nodes(CONFIG, 3) as nodes:
        recover_two_of_three(nodes)
        for turn in range(12):
            nodes.post(DB1, ends_in_s=60 - nodes.now_s, only=turn % 3)
            nodes.pass_s(60)
        assert len(nodes.notified) == 3


def test_an_alert_that_has_fired_and_ended_again_between_two_flushes_is_news():
    with Nodes(CONFIG, 3) as nodes:
        recover_two_of_three(nodes)
        nodes.post(DB1)
        nodes.pass_s(5)
        nodes.post(DB1, ends_in_s=0, began_s=5)
        nodes.pass_s(120)
        assert len(nodes.notified) == 4
