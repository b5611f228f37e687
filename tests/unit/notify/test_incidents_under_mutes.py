"""Which mutes hold back the resolution of a group, by the kind of its integration and ``resolve_while_muted``."""

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import AcceptsAll
from tests.support.recording_server import Reply
from tests.support.services.base import Call, as_json
from tests.unit.notify.one_group import INHIBITION, config_of, nodes_of, play, post

KEYS = {
    "pagerduty": "url: 'http://service/', routing_key: key",
    "opsgenie": "api_url: 'http://service/', api_key: key",
    "victorops": "api_url: 'http://service/', api_key: key, routing_key: key",
    "incidentio": "url: 'http://service/', alert_source_token: key",
    "jira": "api_url: 'http://service/', project: OPS, issue_type: Bug, resolve_transition: Done",
    "webhook": "url: 'http://service/'",
    "slack": "api_url: 'http://service/'",
}
MUTES = "silence", "inhibition", "time interval"
QUIET = (
    "time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: '08:01', end_time: '08:02'}]}]}]"
)


class AcceptsEachKind(AcceptsAll):
    """As Jira, it creates an issue and finds none afterwards."""

    def answer(self, call: Call) -> Reply:
        self.arrive(call.path, [], call)
        return as_json(404 if "OPS-1" in call.path else 200, {"ok": True, "issues": [], "key": "OPS-1"})


def count_notifications(nodes: Nodes) -> float:
    assert nodes.metric("alertmanager_notifications_failed_total") == 0
    return nodes.metric("alertmanager_notifications_total")


def is_resolved_under(mute: str, kind: str, key: str = "") -> bool:
    """Whether an alert that ends under a mute is resolved before the mute ends. Afterwards it is in any case."""
    hours = ", mute_time_intervals: [quiet]" * (mute == "time interval")
    config = config_of(
        f"{kind}_configs: [{{{KEYS[kind]}, send_resolved: true}}]",
        routes=f"[{{matchers: [i=s], receiver: nobody}}, {{matchers: [i=a]{hours}}}]",
        more=f"- {{name: nobody}}\n{INHIBITION}\n{QUIET}",
    )
    nodes = nodes_of(config, key and f"receivers: {{pager: {{resolve_while_muted: {key}}}}}")
    nodes.serve("service", AcceptsEachKind)
    with nodes:
        play(nodes, "a", each_s=35)
        if mute == "silence":
            nodes.silence("i=a", for_s=55)
        elif mute == "inhibition":
            nodes.post({"i": "s"}, ends_in_s=55)
        nodes.pass_s(10)
        post(nodes, "-a")
        nodes.pass_s(40)
        under_mute = count_notifications(nodes)
        nodes.pass_s(20)
        assert count_notifications(nodes) == 2
        return under_mute == 2


@pytest.mark.parametrize(
    ("kind", "mute"),
    [("pagerduty", mute) for mute in MUTES]
    + [(kind, "time interval") for kind in ("opsgenie", "victorops", "incidentio", "jira")],
)
def test_no_mute_keeps_an_incident_open(kind, mute):
    assert is_resolved_under(mute, kind)


@pytest.mark.parametrize("mute", MUTES)
def test_only_a_time_interval_holds_back_the_resolution_of_a_webhook(mute):
    assert is_resolved_under(mute, "webhook") == (mute != "time interval")


@pytest.mark.parametrize("kind", ["pagerduty", "webhook"])
def test_with_the_key_off_the_resolution_waits_for_the_end_of_a_silence(kind):
    assert not is_resolved_under("silence", kind, "false")


@pytest.mark.parametrize(
    ("key", "mute", "is_resolved"),
    [("", "silence", False), ("true", "silence", True), ("true", "time interval", False)],
)
def test_with_the_key_on_a_chat_acts_as_a_webhook(key, mute, is_resolved):
    assert is_resolved_under(mute, "slack", key) == is_resolved
