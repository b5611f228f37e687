"""A node that has the log but not yet all alerts calls no group resolved while one of them may fire."""

from __future__ import annotations

import pytest

from tests.support.edits import DB1, DB2, config, end, fire_for, heard
from tests.support.nodes import Nodes


def start_with_only_the_log(nodes: Nodes) -> None:
    """Begin as on the data folder of an Alertmanager, which saves no alerts."""
    fire_for(nodes, 3, DB1, DB2)
    log = nodes.nodes[0].app.nflog.marshal()
    nodes.replace(0)

    async def merge() -> None:
        nodes.nodes[0].app.nflog.merge(log)

    nodes._within(0, merge())


def test_a_resolution_that_is_reported_first_does_not_close_the_incident_of_an_alert_that_fires_on():
    with Nodes(config({"team": ["pager"]}), receivers="pager") as nodes:
        start_with_only_the_log(nodes)
        end(nodes, DB1, then_s=100)
        fire_for(nodes, 5, DB2)
        assert [(len(each.firing), len(each.resolved)) for each in nodes.notified] == [(2, 0), (1, 1)]


@pytest.mark.parametrize(("ended", "within_s"), [((DB1, DB2), 15), ((DB1,), 152)])
def test_the_resolution_waits_only_while_an_alert_may_yet_be_reported(ended, within_s):
    with Nodes(config({"team": ["pager"]}, group_interval="5m"), receivers="pager") as nodes:
        start_with_only_the_log(nodes)
        end(nodes, *ended, then_s=within_s)
        assert heard(nodes, "pager") == ["firing", "resolved"]
