"""The list, explain and acknowledging agree on who has been told of an alert, in whole nodes on virtual time."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m}
receivers:
- {name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}
- {name: sms, webhook_configs: [{url: 'http://sms/'}]}
"""
DB1, DB2 = ({"alertname": "Down", "host": host} for host in ("db1", "db2"))


def is_told_by_acknowledging(nodes: Nodes) -> bool:
    _, (answer,) = nodes.request("POST", "/acknowledgements?filter=host=db1", {"createdBy": "ada"})
    return not answer["notNotified"]["alerts"]


def is_told_by_the_list(nodes: Nodes) -> bool:
    (row,) = nodes.get("alerts/groups/summary?incidents=true")["groups"]
    return "lacks" not in row["receivers"][0]


def verdicts(nodes: Nodes) -> list[bool]:
    _, (explained,) = nodes.explain("host=db1")
    last = explained["groups"][0]["integrations"][0]["lastTold"]
    return [last is not None, is_told_by_the_list(nodes), is_told_by_acknowledging(nodes)]


def move_after_a_page(nodes: Nodes) -> None:
    """Leave the node what Alertmanager would: the entry of a page from ten minutes ago, and no alerts."""
    nodes.post(DB1)
    nodes.pass_s(600)
    nodes.crash(0)
    files = nodes.nodes[0].machine.names
    for name in [name for name in files if name.startswith("alerts")]:
        del files[name]
    nodes.start(0)


@pytest.mark.parametrize(("reached_after_s", "is_restarted"), [(20, True), (400, False)])
def test_an_alert_that_was_paged_before_a_move_counts_as_told(
    reached_after_s: int, is_restarted: bool
) -> None:
    with Nodes(CONFIG, 1, "page sms") as nodes:
        move_after_a_page(nodes)
        nodes.pass_s(reached_after_s)
        nodes.post(DB1, began_s=601 + reached_after_s)
        if is_restarted:
            nodes.restart(0)
        nodes.pass_s(30)
        assert (len(nodes.notified), verdicts(nodes)) == (1, [True] * 3)


def test_an_outage_that_has_begun_since_a_move_does_not_count_as_told() -> None:
    with Nodes(CONFIG, 1, "page sms") as nodes:
        move_after_a_page(nodes)
        nodes.pass_s(20)
        nodes.post(DB1, began_s=1)
        assert (is_told_by_the_list(nodes), is_told_by_acknowledging(nodes)) == (False, False)


def test_an_alert_that_a_message_has_left_out_under_a_silence_counts_as_told() -> None:
    with Nodes(CONFIG, 1, "page sms") as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        nodes.silence("host=db1", for_s=60)
        nodes.post(DB2)
        nodes.pass_s(70)
        assert (len(nodes.notified), verdicts(nodes)) == (2, [True] * 3)


def test_an_attempt_without_an_answer_does_not_count_as_told() -> None:
    with Nodes(CONFIG, 1, "page sms") as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(DB1)
        nodes.pass_s(200)
        assert verdicts(nodes) == [False] * 3


@pytest.mark.parametrize(
    ("send_resolved", "settings", "is_told"),
    [
        ("true", "", True),
        ("false", "", False),
        ("true", "min_age: 1m", False),
        ("true", "fallback: sms, fallback_after: 1m", False),
    ],
)
def test_a_resolution_vouches_for_the_next_episode_only_where_that_is_sent_in_any_case(
    send_resolved: str, settings: str, is_told: bool
) -> None:
    config = CONFIG.replace("true", send_resolved)
    with Nodes(config, 1, "page sms", f"receivers: {{page: {{{settings}}}}}") as nodes:
        if "fallback" in settings:
            nodes.receivers["page"].mode = "fails"
        nodes.post(DB1, ends_in_s=200)
        nodes.pass_s(700)
        nodes.post(DB1)
        assert nodes.notified
        assert is_told_by_acknowledging(nodes) == is_told
