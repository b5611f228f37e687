"""A resolution does not show that a service which keeps incidents takes pages again."""

import json
from pathlib import Path
from typing import Any

import pytest

from amfast.client.answers import Answer
from tests.support.nodes import Nodes
from tests.unit.read_side.answers.empty_jira import Jira

CONFIG = """
route: {receiver: page}
receivers: [{name: page, jira_configs: [{api_url: "http://page/rest/api/2", project: OPS, issue_type: Bug}]}]
"""


@pytest.mark.parametrize(("count", "status"), [(1, 429), (2, 500)])
def test_jira_stays_failing_until_it_takes_an_issue(count: int, status: int) -> None:
    cluster, jira = Nodes(CONFIG, count), Jira(status)
    for node in cluster.nodes:
        node.clients = lambda _process: (jira, None)
    with cluster as nodes:
        nodes.post({"alertname": "Disk"})
        nodes.pass_s(100)
        nodes.post({"alertname": "Disk"}, began_s=100, ends_in_s=0)
        nodes.pass_s(1200)
        assert [nodes.get("cluster", node)["health"] for node in range(count)] == ["failing"] * count
        assert f"status code {status}" in nodes.get("cluster")["problems"][0]["text"]
        jira.status = 201
        nodes.post({"alertname": "Disk"})
        nodes.pass_s(600)
        assert [nodes.get("cluster", node)["health"] for node in range(count)] == ["ok"] * count


class Pagerduty(Jira):
    """Answers pages with one status, and takes every resolution."""

    async def request(self, _method: str, _url: str, **more: Any) -> Answer:
        is_page = json.loads(more["body"])["event_action"] == "trigger"
        return Answer(self.status if is_page else 202, b"{}", {})


@pytest.mark.parametrize(("group_by", "refused_s"), [("alertname", 100), ("team", 940)])
def test_the_resolution_of_an_older_page_leaves_a_warning_until_a_page_is_taken(
    group_by: str, refused_s: int
) -> None:
    pager = "pagerduty_configs: [{url: 'http://page/', routing_key: k}]"
    config = f"route: {{receiver: page, group_by: [{group_by}]}}\nreceivers: [{{name: page, {pager}}}]"
    cluster, pagerduty = Nodes(config), Pagerduty(202)
    cluster.nodes[0].clients = lambda _process: (pagerduty, None)
    with cluster as nodes:
        nodes.post({"alertname": "Old"}, ends_in_s=1000)
        nodes.pass_s(60)
        pagerduty.status = 400
        nodes.post({"alertname": "Refused"}, ends_in_s=refused_s)
        nodes.pass_s(1800)
        loss, warning = nodes.get("cluster")["warnings"]
        assert "may have lost a notification in the last day" in loss["text"]
        assert "has taken only resolutions since it refused a message" in warning["text"]
        pagerduty.status = 202
        nodes.post({"alertname": "New"})
        nodes.pass_s(60)
        assert nodes.get("cluster")["warnings"] == [loss]


def test_a_page_that_ends_in_line_leaves_no_warning() -> None:
    pager = "pagerduty_configs: [{url: 'http://page/', routing_key: k}]"
    config = f"route: {{receiver: page, group_by: [alertname]}}\nreceivers: [{{name: page, {pager}}}]"
    cluster = Nodes(config, 1, extra="receivers: {page: {pace: 1/50s}}")
    for node in cluster.nodes:
        node.clients = lambda _process: (Pagerduty(202), None)
    with cluster as nodes:
        nodes.post({"alertname": "First"}, {"alertname": "Second"}, ends_in_s=70)
        nodes.pass_s(900)
        assert nodes.get("cluster")["warnings"] == []


@pytest.mark.parametrize("loses_first_node", [False, True])
def test_a_blip_that_only_a_later_node_has_flushed_is_no_failure(
    loses_first_node: bool, tmp_path: Path
) -> None:
    pager = "pagerduty_configs: [{url: 'http://page/', routing_key: k}]"
    cluster = Nodes(f"route: {{receiver: page}}\nreceivers: [{{name: page, {pager}}}]", 3)
    for node in cluster.nodes:
        node.clients = lambda _process: (Pagerduty(202), None)
    with cluster.with_histories(tmp_path) as nodes:
        first, _, last = sorted(nodes.nodes, key=lambda node: node.app.peer.position())
        nodes.post({"alertname": "Blip"}, ends_in_s=100)
        # The last node still has the group when the next blip comes, so it flushes that at another time.
        nodes.pass_s(350)
        nodes.post({"alertname": "Blip"}, ends_in_s=5)
        nodes.pass_s(270)
        nodes.post({"alertname": "Blip"}, ends_in_s=20)
        nodes.pass_s(10)
        if loses_first_node:
            nodes.crash(first.index)
        nodes.pass_s(900)
        assert nodes.get("history?event=failed", last.index)["entries"] == []
