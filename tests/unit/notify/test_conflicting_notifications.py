"""Two members that cannot reach each other send contradicting notifications at the same moment.

The log keeps the one that was confirmed last; the receiver may have taken the other one last.
"""

from collections.abc import Callable

import pytest

from tests.support.nodes import Nodes
from tests.unit.notify.one_group import config_of, got, nodes_of, play, post


def members(count: int) -> Nodes:
    """The second notifies a second after the first, and all exchange their logs soon after a cut."""
    nodes = nodes_of(config_of(group_interval="30s"), count=count, peer_timeout_s=1).without_probes()
    nodes.flags["cluster_pushpull_interval_s"] = 5.0
    return nodes


def cross(nodes: Nodes, first: str, second: str) -> Callable[[], None]:
    """After ``a`` was notified, cut the second member off, and have it and the first send different texts."""
    play(nodes, "a", each_s=30)
    heal = nodes.cut_off(1)
    post(nodes, first, only=0)
    play(nodes, second, only=1, each_s=5)
    assert got(nodes) == ["a", first, second]
    return heal


@pytest.mark.parametrize("now", ["a b", "-a b"])
@pytest.mark.parametrize("crossing", [("a b", "-a b"), ("-a b", "a b")])
def test_an_alert_on_which_they_contradicted_each_other_is_notified_again_once(crossing, now):
    with members(2) as nodes:
        heal = cross(nodes, *crossing)
        heal()
        nodes.pass_s(20)
        play(nodes, now, now, each_s=35)
    assert got(nodes)[3:] == [now]


def test_an_alert_on_which_they_agreed_is_not_notified_again():
    with members(2) as nodes:
        heal = cross(nodes, "a b", "a b")
        heal()
        nodes.pass_s(90)
    assert got(nodes)[3:] == []


def test_an_alert_that_was_notified_since_is_not_notified_again():
    with members(3) as nodes:
        heal = cross(nodes, "a b", "-a b")
        play(nodes, "b c", only=2, each_s=30)
        assert got(nodes)[3:] == ["a b c"]
        nodes.crash(2)
        heal()
        nodes.pass_s(70)
    assert got(nodes)[4:] == []
