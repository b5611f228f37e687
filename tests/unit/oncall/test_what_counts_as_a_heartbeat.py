"""Which reports keep a heartbeat alive."""

from tests.support.heartbeats import CONFIG, EXTRA, WATCHDOG, got
from tests.support.nodes import Nodes


def test_within_counts_from_the_last_report_at_any_member():
    nodes = Nodes(CONFIG, 2, extra=EXTRA.replace("5m", "1m"))
    nodes.flags["cluster_share_alerts"] = False
    with nodes:
        for node in 0, 1, 1, 1:
            assert nodes.request("POST", "/alerts", [{"labels": WATCHDOG}], node)[0] == 200
            nodes.pass_s(40)
        nodes.pass_s(60)
        assert got(nodes) == [("firing", 150 + 60 + 10)]


def test_of_the_reports_that_arrive_as_ended_only_the_first_counts():
    with Nodes(CONFIG, extra=EXTRA.replace("5m", "1m")) as nodes:
        nodes.post(WATCHDOG, began_s=3600, ends_in_s=5)
        for _ in range(6):
            nodes.pass_s(30)
            nodes.post(WATCHDOG, began_s=3600 + nodes.elapsed_s, ends_in_s=-20)
        assert got(nodes) == [("firing", 60 - 20 + 60 + 10)]
