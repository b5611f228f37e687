"""A page that comes after its alert's end is no sign that the alert has fired again since it was saved."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page}
receivers: [{name: page, webhook_configs: [{url: "http://page/", send_resolved: %s}]}]
"""


@pytest.mark.parametrize("count", [1, 70])
@pytest.mark.parametrize(("send_resolved", "pages"), [("true", [1, 0, 1]), ("false", [1, 1])])
def test_a_saved_resolution_ends_the_late_page_and_the_next_firing_pages_again(
    send_resolved: str, pages: list[int], count: int
) -> None:
    alerts = [{"alertname": "Blip", "instance": str(number)} for number in range(count)]
    with Nodes(CONFIG % send_resolved) as nodes:
        nodes.receivers["page"].mode, mode = "fails", nodes.receivers["page"].mode
        nodes.post(*alerts)
        nodes.pass_s(40)
        nodes.post(*alerts, ends_in_s=0, began_s=40)
        nodes.pass_s(5)
        nodes.restart(0)
        nodes.receivers["page"].mode = mode
        nodes.pass_s(60)
        nodes.post(*alerts)
        nodes.pass_s(400)
        assert [len(notification.firing) // count for notification in nodes.notified] == pages
