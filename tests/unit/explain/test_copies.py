"""Explain names every node that has sent a notification."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.health import CONFIG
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
