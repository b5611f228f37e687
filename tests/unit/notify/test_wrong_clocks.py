"""A cluster keeps a rate although the clocks of its machines differ."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 1s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""


@pytest.mark.parametrize("ahead_s", [(0, 45, 45), (0, 0, 60), (45, 0, 0)])
def test_no_minute_has_more_messages_than_the_rate(ahead_s):
    nodes = Nodes(CONFIG, 3, extra="receivers: {page: {pace: 20/1m}}")
    for node, seconds in zip(nodes.nodes, ahead_s, strict=True):
        node.wall.wrong_ns = seconds * 10**9
    with nodes:
        nodes.post(*[{"alertname": f"A{number}"} for number in range(80)], began_s=100)
        nodes.pass_s(420)
        times_s = [sent.time_us / 1e6 for sent in nodes.notified]
        assert len({sent.group for sent in nodes.notified}) == 80
        assert max(sum(start_s <= at_s < start_s + 59 for at_s in times_s) for start_s in times_s) <= 20
