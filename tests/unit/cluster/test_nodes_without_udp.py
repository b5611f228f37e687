"""Whole nodes between which only TCP is open."""

import pytest

from tests.sim.contract.node_network import Port
from tests.support.health_check import BY_ALERT, health_check
from tests.support.nodes import Nodes


@pytest.mark.parametrize("node", range(3))
def test_alerts_that_go_to_one_node_are_notified_once_or_silenced_and_the_health_check_only_warns(
    node, monkeypatch
):
    monkeypatch.setattr(Port, "send", lambda _, core: core.packets())
    with Nodes(BY_ALERT, 3) as nodes:
        for number in range(6):
            nodes.silence(f"i=silenced{number}", for_s=3600, node=node)
            nodes.post({"i": f"down{number}"}, {"i": f"silenced{number}"}, only=node)
            nodes.pass_s(10)
        nodes.pass_s(40)
        assert len(nodes.notified) == 6
        answer = health_check(nodes)
        assert answer.verdict == "ok"
        assert ["UDP is blocked" in warning.text for warning in answer.warnings] == [True] * 3
