"""A replay knows what an edit does to pagers and channels, as it runs the node's own rules."""

import json

import pytest

from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.programs.replay.node import DryNode
from amfast.programs.replay.past import AlertChange, Past

BEGIN_NS = 1_800_000_000 * NS
DB1 = {"alertname": "Down", "team": "db"}
PAGER = {"pagerduty_configs": [{"routing_key": "db"}]}
CHAT = {"slack_configs": [{"api_url": "http://slack/", "channel": "#db", "send_resolved": True}]}
RECEIVERS = {"nobody": {}, "pager": PAGER, "chat": CHAT, "both": PAGER | CHAT}


def config(to: str, matcher: str = "team=db"):
    route = {
        "receiver": "nobody",
        "group_by": ["alertname"],
        "routes": [{"receiver": to, "matchers": [matcher]}],
    }
    receivers = [{"name": name, **kinds} for name, kinds in RECEIVERS.items()]
    return loads(json.dumps({"route": route, "receivers": receivers}), "alertmanager.yml")


def heard_with_edit(before, after, end_s: int) -> dict[str, list[str]]:
    """What each kind gets of an alert that fires from 0 s, if the edit comes at 600 s."""
    end_ns = BEGIN_NS + end_s * NS
    changes = [
        AlertChange(BEGIN_NS, DB1, BEGIN_NS),
        AlertChange(end_ns, DB1, BEGIN_NS, end_ns, is_resolution=True),
    ]
    with DryNode(before, BEGIN_NS) as node:
        node.play(Past(BEGIN_NS, BEGIN_NS + 3600 * NS, changes))
        node.run_until(BEGIN_NS + 600 * NS)
        node.reload(after)
        node.run_until(BEGIN_NS + 3600 * NS)
    heard = {"pagerduty": [], "slack": []}
    for sent in node.record.notifications:
        heard[sent.whom.partition("/")[2].partition("[")[0]].append("firing" if sent.firing else "resolved")
    return heard


def test_a_channel_is_notified_again_when_its_route_gets_a_receiver_that_has_it_too():
    assert heard_with_edit(config("chat"), config("both"), 1800) == {
        "pagerduty": ["firing", "resolved"],
        "slack": ["firing", "firing", "resolved"],
    }


def test_with_new_matchers_both_incidents_are_closed_and_the_channel_hears_one_resolution():
    assert heard_with_edit(config("both"), config("both", "team=~db"), 1800) == {
        "pagerduty": ["firing", "firing", "resolved", "resolved"],
        "slack": ["firing", "firing", "resolved"],
    }


@pytest.mark.parametrize(("after", "end_s"), [(("both", "team=~db"), 590), (("nobody",), 1800)])
def test_a_channel_that_no_new_group_tells_gets_the_resolution_of_the_old_one(after, end_s):
    once = ["firing", "resolved"]
    assert heard_with_edit(config("both"), config(*after), end_s) == {"pagerduty": once, "slack": once}
