"""Explain names every node that has sent a notification."""

from pathlib import Path

import pytest

from tests.support.edits import DB1, config, edit, heard, hook
from tests.support.health_check import CONFIG
from tests.support.nodes import Nodes


def on_copies(nodes: Nodes, node: int = 0) -> list[str]:
    (alert,) = nodes.get("explain?filter=i=a", node)["alerts"]
    return [sentence for sentence in alert["sentences"] if "got the same" in sentence]


@pytest.mark.parametrize("asked", [0, 2])
def test_all_nodes_are_named_that_have_sent_a_page_and_its_resolution(tmp_path: Path, asked: int) -> None:
    with Nodes(CONFIG, 3, peer_timeout_s=2.0).with_histories(tmp_path) as nodes:
        nodes.receivers["page"].mode, nodes.receivers["page"].late_s = "late", 7
        nodes.post({"i": "a"})
        nodes.pass_s(18)
        (page,) = on_copies(nodes, asked)
        assert page.startswith("page/webhook[0] got the same notification 3 times: from ")
        assert all(f"from {node.app.answers.members.name} at" in page for node in nodes.nodes)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(600)
        same_page, resolution = on_copies(nodes, asked)
        assert same_page == page
        assert "got the same resolution" in resolution


def test_repeats_and_changes_that_nodes_send_in_turn_are_no_copies(tmp_path: Path) -> None:
    with Nodes(CONFIG.replace("30s", "30s, repeat_interval: 1m"), 2).with_histories(tmp_path) as nodes:
        nodes.post({"i": "a"})
        for turn in range(8):
            nodes.receivers["page"].cut_off = {turn % 2}
            nodes.pass_s(100)
            if turn > 3:
                nodes.post({"i": str(turn)})
        assert {notification.node for notification in nodes.notified} == {0, 1}
        assert on_copies(nodes) == []


def on_db1(nodes: Nodes, words: str) -> list[str]:
    (alert,) = nodes.explain("instance=db1", step_s=0.05)[1]
    return [sentence for sentence in alert["sentences"] if words in sentence]


@pytest.mark.parametrize(("odd_node", "hooks"), [(0, ["page"]), (2, ["page", "chat"])])
def test_two_destinations_at_one_position_get_no_copies(
    tmp_path: Path, odd_node: int, hooks: list[str]
) -> None:
    with Nodes(config({"team": ["chat"]}), 3, "page chat").with_histories(tmp_path) as nodes:
        edit(nodes, config({"team": hooks}), only=odd_node)
        nodes.post(DB1)
        nodes.pass_s(200)
        assert heard(nodes, "page") == heard(nodes, "chat") == ["firing"]
        assert on_db1(nodes, "got the same") == []


def test_one_destination_at_two_positions_gets_copies(tmp_path: Path) -> None:
    with Nodes(config({"team": ["chat"]}), 3, "page chat").with_histories(tmp_path) as nodes:
        edit(nodes, config({"team": ["page", "chat"]}), only=2)
        nodes.receivers["chat"].mode, nodes.receivers["chat"].late_s = "late", 40
        nodes.post(DB1)
        nodes.pass_s(200)
        assert heard(nodes, "chat") == ["firing"] * 3
        (sentence,) = on_db1(nodes, "got the same")
        assert "got the same notification 3 times" in sentence


@pytest.mark.parametrize("count", [1, 3])
def test_attempts_without_an_answer_may_have_been_copies(tmp_path: Path, count: int) -> None:
    with Nodes(config({"team": [hook("page", timeout="10s")]}), count).with_histories(tmp_path) as nodes:
        nodes.receivers["page"].mode, nodes.receivers["page"].late_s = "late", 12
        nodes.post(DB1)
        nodes.pass_s(130)
        (while_failing,) = on_db1(nodes, "more than once")
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(200)
        (sentence,) = on_db1(nodes, "more than once")
        assert sentence == while_failing
        assert sentence.startswith("team/webhook[0] may have got a notification more than once")
        assert sentence.endswith("without an answer may have arrived.")
        assert count == 1 or all(node.app.answers.members.name in sentence for node in nodes.nodes)
