"""When a channel does not get the announcement of an acknowledgement, or gets it late."""

import json

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import acknowledge, fire, integration, one_receiver, received, received_groups
from tests.support.services.hosts import DOWN

ANNOUNCING = {"announce_acknowledgements": True}


def announced_s(nodes: Nodes) -> list[float]:
    arrived = nodes.hosts["service"].service.arrived
    return [arrival.at_s for arrival in arrived if b"has acknowledged" in arrival.message.body]


def test_a_line_about_a_critical_alert_goes_before_warnings_and_does_not_use_the_reserve():
    with one_receiver(extra={**ANNOUNCING, "pace": "5/1m"}) as nodes:
        fire(nodes, "a")
        for number in range(10):
            nodes.pass_s(1)
            fire(nodes, "w", f"warning{number}", "warning")
        acknowledge(nodes, "a")
        nodes.pass_s(20)
        assert announced_s(nodes) == []
        before = len(received_groups(nodes))
        nodes.pass_s(60)
        assert len(announced_s(nodes)) == 1
        assert received_groups(nodes)[before] == ""


@pytest.mark.parametrize(
    ("severity", "down_s", "lines"),
    [("critical", 880, 1), ("critical", 905, 0), ("warning", 45, 1), ("warning", 65, 0)],
)
def test_a_line_is_given_up_after_fifteen_minutes_or_one_by_its_severity(severity, down_s, lines):
    with one_receiver(extra=ANNOUNCING, group_interval="1h") as nodes:
        fire(nodes, "a", severity=severity)
        nodes.pass_s(5)
        nodes.hosts["service"].respond(DOWN)
        acknowledge(nodes, "a")
        nodes.pass_s(down_s)
        nodes.hosts["service"].respond(None)
        nodes.pass_s(60)
        assert len(announced_s(nodes)) == lines


def test_an_escalation_receiver_needs_the_key_itself():
    routes = [{"receiver": "team", "continue": True}, {"receiver": "backup"}]
    nodes = one_receiver(backup=integration("slack", api_url="http://backup/"), routes=routes)
    nodes.extra = json.dumps({"receivers": {"team": ANNOUNCING, "backup": {"min_age": "10s"}}})
    with nodes:
        fire(nodes, "a")
        nodes.pass_s(15)
        acknowledge(nodes, "a")
        nodes.pass_s(5)
        assert (len(announced_s(nodes)), received(nodes, "backup")) == (1, ["a"])
        assert len(nodes.hosts["backup"].attempts) == 1
