"""An integration that refuses some groups and takes others has been failing since the first refusal."""

from typing import Any

from amfast.client.answers import Answer
from tests.support.nodes import Nodes
from tests.unit.read_side.answers.empty_jira import Jira

CONFIG = """
route: {receiver: page, group_by: [alertname]}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""


class Choosy(Jira):
    async def request(self, _method: str, _url: str, **more: Any) -> Answer:
        return Answer(self.status if b"Refused" in bytes(more["body"]) else 200, b"", {})


def test_the_time_of_a_failure_stays_that_of_the_oldest_overdue_notification() -> None:
    cluster = Nodes(CONFIG)
    cluster.nodes[0].clients = lambda _process: (Choosy(400), None)
    with cluster as nodes:
        for name in ("RefusedFirst", "Fine", "RefusedLater", "AlsoFine"):
            nodes.post({"alertname": name})
            nodes.pass_s(60)
            (status,) = nodes.get("receivers")[0]["integrations"]
            assert status["failingSince"].startswith("2027-01-15T08:01:00"), name
