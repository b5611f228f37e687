"""The node says what has become of the alerts of a group that is gone."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, OTHER, PAGE, fire

FATE = "alerts/groups/fate"


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def states(fate: Any) -> list[str]:
    return sorted(alert["state"] for alert in fate["alerts"])


def test_a_resolved_group_is_in_a_gap_for_five_minutes(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    for wait_s, state in ((10, "gap"), (300, "gone")):
        nodes.pass_s(wait_s)
        fate = nodes.get(f"{FATE}?receiver=pager")
        assert (states(fate), fate["isInGap"], fate["end"]["by"]) == ([state], state == "gap", "sender")


def test_one_expiry_makes_the_whole_group_count_as_expired(nodes: Nodes) -> None:
    nodes.post(OTHER, ends_in_s=40)
    fire(nodes, PAGE, 60)
    nodes.pass_s(10)
    assert nodes.get(FATE)["end"]["by"] == "expiry"


def test_an_alert_that_a_reload_has_moved_to_another_group_has_no_end(nodes: Nodes) -> None:
    nodes.post(OTHER)
    fire(nodes, PAGE, 60)
    (group,) = nodes.get("alerts/groups/summary")["groups"]
    nodes.config = CONFIG.replace("group_by: [alertname]", "group_by: [instance]")
    nodes.reload()
    fate = nodes.get(f"{FATE}?id={group['id']}")
    assert (states(fate), fate["end"]) == (["firing", "gap"], None)


def test_a_forgotten_alert_is_not_confused_with_one_that_has_its_labels_and_more(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=60)
    (alert,) = nodes.get("alerts")
    nodes.post(PAGE | {"team": "b"})
    nodes.pass_s(4000)
    fate = nodes.get(f"{FATE}?only={alert['fingerprint']}")
    assert (states(fate), fate["end"]["by"]) == (["gone"], "expiry")


def test_without_a_history_a_named_alert_is_followed_but_not_called_resolved() -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        nodes.post(PAGE, ends_in_s=60)
        (alert,) = nodes.get("alerts")
        nodes.pass_s(70)
        fate = nodes.get(f"{FATE}?also={alert['fingerprint']}")
        assert (states(fate), fate["end"], fate["unread"]) == (["gap"], None, "the history is switched off")
        assert nodes.request("GET", f"/{FATE}?only=db1")[0] == 400


def flap(nodes: Nodes) -> None:
    for _ in range(11):
        fire(nodes, PAGE, 20)
        nodes.pass_s(20)


def test_a_flapping_alert_does_not_hide_that_another_has_expired(nodes: Nodes) -> None:
    nodes.post(OTHER, ends_in_s=60)
    nodes.pass_s(70)
    flap(nodes)
    assert nodes.get(FATE)["end"]["by"] == "expiry"


def test_a_flapping_alert_does_not_resolve_one_that_the_node_has_lost(nodes: Nodes) -> None:
    nodes.post(OTHER)
    nodes.pass_s(60)
    nodes.crash(0)
    files = nodes.nodes[0].machine.names
    for name in [name for name in files if name.startswith("alerts")]:
        del files[name]
    nodes.start(0)
    flap(nodes)
    assert nodes.get(FATE)["end"] is None


@pytest.mark.parametrize(("ends_in_s", "ended_by"), [(0, "sender"), (2, "expiry"), (9000, None)])
def test_an_unlisted_alert_counts_when_a_large_group_recovers_host_by_host(
    nodes: Nodes, ends_in_s: int, ended_by: str | None
) -> None:
    nodes.post(OTHER, ends_in_s=1)  # This expiry belongs to an earlier outage.
    nodes.pass_s(4000)
    hosts = [PAGE | {"instance": f"h{number}"} for number in range(101)]
    nodes.post(*hosts, ends_in_s=41)
    nodes.pass_s(40)
    listed = [alert["labels"] for alert in nodes.get(FATE)["alerts"]]
    nodes.post(*listed, began_s=40)
    nodes.post(*[host for host in hosts if host not in listed], ends_in_s=ends_in_s, began_s=40)
    nodes.pass_s(20)
    for first in range(0, 100, 5):
        nodes.post(*listed[first : first + 5], ends_in_s=0)
        nodes.pass_s(3)
    end = nodes.get(FATE)["end"]
    assert (end and end["by"]) == ended_by


@pytest.mark.usefixtures("without_sharing")
def test_a_member_that_could_not_be_asked_is_named(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(OTHER, only=1)
        fire(nodes, PAGE, 60)
        nodes.pass_s(10)
        assert nodes.get(FATE)["unasked"] == []
        nodes.crash(1)
        assert nodes.get(FATE)["unasked"] == ["node1"]
