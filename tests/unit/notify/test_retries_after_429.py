"""After a 429 of a chat, a retry comes no later than that of Alertmanager.

At Slack and Webex, Alertmanager waits for ``Retry-After`` or for its back-off, whichever is longer.
"""

from itertools import pairwise

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import fire, one_receiver, respond
from tests.support.services.base import as_text
from tests.support.services.hosts import UNREACHABLE, too_many
from tests.support.services.slack import SlackService
from tests.unit.notify.destinations import KEYS, NO_NOTICES, SLACK, alerts, config

UNTIL_A_DATE = as_text(
    429, "", {"Retry-After": "Wed, 21 Oct 2026 07:28:05 GMT", "Date": "Wed, 21 Oct 2026 07:28:00 GMT"}
)


def longest_back_off_s(failures: int) -> float:
    """What Alertmanager draws with the worst of luck."""
    return 1.5 * 0.5 * 1.5 ** (failures - 1)


@pytest.mark.parametrize("kind", ["slack", "telegram"])
@pytest.mark.parametrize("answer", [too_many(5), UNTIL_A_DATE], ids=["seconds", "date"])
def test_all_throttled_groups_are_retried_at_the_end_of_the_pause(kind, answer):
    with one_receiver(kind, group_interval="5m") as nodes:
        host = nodes.hosts["service"]
        host.latency_s = 0.01
        host.respond(answer)
        nodes.post(*({"g": group, "i": "a"} for group in ("one", "two", "three")))
        nodes.pass_s(1)
        host.respond(None)
        nodes.pass_s(10)
        assert [round(one.at_s, 1) for one in host.attempts] == [0, 0, 0, 5, 5, 5]


def test_a_backlog_keeps_the_rate_of_slack_once_it_was_throttled_again():
    with Nodes(config(SLACK), extra=NO_NOTICES) as nodes:
        slack = nodes.serve("chat", SlackService)
        nodes.post(*alerts(20))
        nodes.pass_s(5)
        refused = len(slack.refused)
        nodes.pass_s(20)
        assert (len(slack.arrived), len(slack.refused)) == (20, refused)


@pytest.mark.parametrize("severity", ["critical", "warning"])
@pytest.mark.parametrize("after_s", [0, 1, 5, 100])
def test_a_message_that_is_throttled_again_waits_for_the_pause_or_its_back_off_and_not_for_both(
    after_s, severity
):
    with one_receiver(group_interval="1h") as nodes:
        respond(nodes, *[too_many(after_s) if after_s else as_text(429)] * 5, None)
        fire(nodes, "a", severity=severity)
        nodes.pass_s(5 * after_s + 20)
        waits_s = [later.at_s - one.at_s for one, later in pairwise(nodes.hosts["service"].attempts)]
        assert len(waits_s) == 5
        for failures, wait_s in enumerate(waits_s, 1):
            assert after_s <= round(wait_s, 1) <= max(after_s, longest_back_off_s(failures))


@pytest.mark.parametrize(
    ("kind", "retry_s"), [("slack", 20), ("webex", 20), ("discord", 20), ("telegram", 20), ("msteamsv2", 35)]
)
def test_the_second_node_adds_no_peer_wait_to_the_pause_where_alertmanager_retries(kind, retry_s):
    with Nodes(config(f"{kind}_configs: [{{{KEYS[kind]}}}]"), 3) as nodes:
        nodes.serve("chat", SlackService)
        host = nodes.hosts["chat"]
        host.latency_s = 0
        host.respond(UNREACHABLE)
        host.respond(too_many(20), UNREACHABLE, node=1)
        nodes.post(*alerts(1))
        nodes.pass_s(60)
        first, retry, *_ = (one.at_s for one in host.attempts if one.node == 1)
        assert retry - first == pytest.approx(retry_s, abs=0.1)
