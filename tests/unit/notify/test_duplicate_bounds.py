"""How many duplicates a fault causes. The webhook ``page`` takes each message before it responds."""

import pytest

from tests.support.edits import edit
from tests.support.nodes import Nodes
from tests.unit.notify.one_group import config_of, play

CONFIG = config_of("webhook_configs: [{url: 'http://page/'}]", group_interval="30s")


def senders(nodes: Nodes) -> list[int]:
    return [sent.node for sent in nodes.notified]


def respond_after(nodes: Nodes, seconds: float) -> None:
    nodes.receivers["page"].mode, nodes.receivers["page"].late_s = "late", seconds


def test_three_nodes_send_once_to_a_receiver_that_responds_within_a_second_and_a_half():
    with Nodes(CONFIG, 3) as nodes:
        respond_after(nodes, 1.4)
        play(nodes, "a", each_s=40)
        assert senders(nodes) == [0]


def test_the_next_node_sends_one_duplicate_if_the_sender_dies_before_the_response():
    with Nodes(CONFIG, 3, peer_timeout_s=5) as nodes:
        respond_after(nodes, 1)
        play(nodes, "a", each_s=1.5)
        nodes.crash(0)
        nodes.pass_s(45)
        assert senders(nodes) == [0, 1]


@pytest.mark.parametrize("how", ["restart", "kill"])
def test_a_start_does_not_repeat_what_the_receiver_has_confirmed(how):
    with Nodes(CONFIG) as nodes:
        play(nodes, "a")
        edit(nodes, CONFIG, how)
        play(nodes, "a", each_s=70)
        assert senders(nodes) == [0]


def test_each_side_of_a_partition_sends_once_and_afterwards_only_one_node_sends():
    with Nodes(CONFIG, 2) as nodes:
        heal = nodes.cut_off(1)
        play(nodes, "a", each_s=70)
        assert senders(nodes) == [0, 1]
        heal()
        play(nodes, "", "b", each_s=40)
        assert senders(nodes) == [0, 1, 0]


def test_each_node_sends_once_to_a_receiver_that_is_slower_than_the_peer_wait():
    with Nodes(CONFIG, 2, peer_timeout_s=5) as nodes:
        respond_after(nodes, 8)
        play(nodes, "a", each_s=80)
        assert senders(nodes) == [0, 1]


def test_a_reload_that_interrupts_an_attempt_causes_one_duplicate():
    with Nodes(CONFIG) as nodes:
        respond_after(nodes, 5)
        play(nodes, "a", each_s=2)
        nodes.reload()
        nodes.pass_s(70)
        assert senders(nodes) == [0, 0]
