"""The list, explain and acknowledging agree on who has been told of an alert, in whole nodes on virtual time."""

from collections.abc import Callable
from functools import partial
from typing import Any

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


REPEATING = (
    CONFIG.replace("1m}", "1m, repeat_interval: 3m}")
    + "inhibit_rules: [{source_matchers: [host=site], target_matchers: [host=db1]}]"
)


def at_page(nodes: Nodes, node: int = 0) -> dict[str, Any]:
    (row,) = nodes.get("alerts/groups/summary?incidents=true&filter=host=db1", node)["groups"]
    return {name: value for name, value in row["receivers"][0].items() if name not in ("name", "groups")}


def mute(nodes: Nodes, by: str) -> Callable[[], object]:
    """Mute db1, and return what ends that."""
    if by == "silence":
        return partial(nodes.expire, nodes.silence("host=db1", for_s=9000))
    if by == "inhibition":
        nodes.post(site := {"alertname": "Site", "host": "site"})
        return partial(nodes.post, site, ends_in_s=0, began_s=1)
    nodes.request("POST", "/acknowledgements?filter=host=db1", {"createdBy": "ada"})
    return partial(nodes.request, "DELETE", "/acknowledgements?filter=host=db1")


@pytest.mark.parametrize("send_resolved", ["true", "false"])
@pytest.mark.parametrize(
    ("by", "count", "for_s"), [("acknowledgement", 2, 500), ("silence", 2, 900), ("inhibition", 1, 6000)]
)
def test_a_page_stays_known_after_its_entry_has_expired_under_a_mute(
    by: str, count: int, for_s: int, send_resolved: str
) -> None:
    with Nodes(REPEATING.replace("true", send_resolved), count, "page sms") as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        told = at_page(nodes)
        unmute = mute(nodes, by)
        nodes.pass_s(for_s)
        nodes.replace(0) if count > 1 else nodes.restart(0)
        nodes.pass_s(15)
        sent = len(nodes.notified)
        unmute()
        nodes.pass_s(0.5)
        assert (list(told), at_page(nodes), verdicts(nodes)) == (["notifiedAt"], told, [True] * 3)
        nodes.request("DELETE", "/acknowledgements?filter=host=db1")
        nodes.post(DB1, began_s=for_s + 37)
        nodes.pass_s(80)
        assert len(nodes.notified) > sent


def test_a_new_outage_under_the_same_silence_does_not_count_as_told() -> None:
    with Nodes(REPEATING.replace("true", "false"), 2, "page sms") as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        unmute = mute(nodes, "silence")
        nodes.pass_s(500)
        nodes.post(DB1, ends_in_s=0, began_s=520)
        nodes.pass_s(1000)
        nodes.post(DB1)
        nodes.pass_s(1)
        unmute()
        assert at_page(nodes) == {"lacks": 1}


def test_a_node_without_any_record_does_not_say_that_an_older_alert_was_not_sent() -> None:
    with Nodes(REPEATING, 1, "page sms") as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        nodes.replace(0)
        nodes.post(DB1, began_s=21)
        assert at_page(nodes) == {"unknown": 1}
        mute(nodes, "acknowledgement")
        assert at_page(nodes) == {}


def test_an_alert_that_a_later_message_has_left_out_without_a_note_is_not_called_unsent() -> None:
    with Nodes(CONFIG.replace("true", "false"), 1, "page sms") as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        unmute = mute(nodes, "silence")
        nodes.post(DB2)
        nodes.pass_s(130)
        unmute()
        assert at_page(nodes) == {"unknown": 1}


@pytest.mark.parametrize(("largest", "answer"), [(2, {"lacks": 1}), (1, {"unknown": 1})])
def test_a_new_node_does_not_copy_a_large_group_to_learn_whether_its_alerts_are_new(
    monkeypatch: pytest.MonkeyPatch, largest: int, answer: dict[str, int]
) -> None:
    monkeypatch.setattr("amfast.read_side.queries.problem_stories._STARTS_READ_MAX", largest)
    with Nodes(CONFIG, 1, "page sms") as nodes:
        nodes.post(DB1, DB2)
        assert at_page(nodes) == answer
