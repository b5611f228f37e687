"""What a cluster of both kinds promises when the network between its hosts is bad."""

import itertools
import time
from copy import replace
from typing import TYPE_CHECKING, Any

import pytest

from tests.e2e.api import alert, in_seconds, matcher, silence
from tests.e2e.settings import config_text, quiet_s
from tests.support.waiting import eventually, stays_quiet

from .switch import Link

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from tests.e2e.node import RestartableNode

    from .conftest import Network

    StartNodes = Callable[[Network, Sequence[str], str], list[RestartableNode]]

KINDS = ("amfast", "go", "amfast", "go", "amfast")
DEATH_S = 56.0
"""At most: a round of probes of the four others at the longest interval that bad health allows (8 s each), and the
longest suspicion of five nodes (24 s), which two nodes alone can confirm to each other only in part."""
GOSSIP_TO_DEAD_S = 30.0
"""For this long memberlist sends news to dead nodes, too. Alertmanager sends each log entry three times only, so until
then the one living node among four may miss it, and notifies again when its turn comes (3 of 100 times).
"""
FLAP_S = 1.5
LIFE_S = 20.0
"""The alert of a node that is cut off outlasts the time in which that gives up its two peers."""
HEAL_S = 20.0
"""After healing: one reconnect interval (1 s) to meet, one push/pull interval (5 s) and retransmissions."""


def post(nodes: Sequence[RestartableNode], body: dict[str, Any]) -> None:
    for node in nodes:
        node.api.post_alerts(body)


def all_see(nodes: Sequence[RestartableNode], members: int, within_s: float) -> None:
    deadline = time.monotonic() + within_s
    for node in nodes:
        eventually(
            lambda node=node: len(node.api.members()) == members,
            f"{node.name} ({node.kind}) sees {members} members",
            within_s=max(deadline - time.monotonic(), 0.1),
        )


def agree(nodes: Sequence[RestartableNode], silence_ids: set[str]) -> None:
    """Within the bound every node lists the same members and the same silences."""
    all_see(nodes, len(nodes), HEAL_S)
    for node in nodes:
        eventually(
            lambda node=node: silence_ids <= set(node.api.silences()),
            f"{node.name} has every silence",
            within_s=HEAL_S,
        )
    assert len({str(sorted(node.api.members().items())) for node in nodes}) == 1


def test_both_halves_of_a_cut_cluster_notify_and_agree_again_after_healing(
    network: Network, start_nodes: StartNodes
) -> None:
    nodes = start_nodes(network, KINDS, config_text(network.sink.url()))
    small, large = nodes[:2], nodes[2:]
    network.switch.cut(network.hosts[:2], network.hosts[2:])
    all_see(small, 2, DEATH_S)
    all_see(large, 3, DEATH_S)
    stays_quiet(GOSSIP_TO_DEAD_S)

    post(nodes, alert("cut"))
    network.sink.wait_for("cut", 2)
    silences = {half[0].api.add_silence(silence(matcher("half", str(len(half))))) for half in (small, large)}
    stays_quiet(quiet_s(len(nodes)))
    senders = {one.body["externalURL"] for one in network.sink.of("cut")}
    assert len(network.sink.of("cut")) == 2
    assert len(senders & {f"http://{node.address}" for node in small}) == 1

    network.switch.heal()
    agree(nodes, silences)
    post(nodes, alert("healed"))
    network.sink.wait_for("healed")
    stays_quiet(quiet_s(len(nodes)))
    assert network.sink.statuses("healed") == ["firing"]
    assert network.sink.statuses("cut") == ["firing", "firing"], (
        "the news of the other half was no reason to repeat"
    )


def test_with_a_fifth_of_the_packets_lost_and_all_late_nobody_is_given_up(
    network: Network, start_nodes: StartNodes
) -> None:
    nodes = start_nodes(network, KINDS, config_text(network.sink.url()))
    network.switch.set_links(network.hosts, Link(loss=0.2, delay_s=0.1))
    until_s = time.monotonic() + 20
    silences = set()
    for round_number in itertools.count():
        node = nodes[round_number % len(nodes)]
        silences.add(node.api.add_silence(silence(matcher("round", str(round_number)))))
        post(nodes, alert(f"lossy {round_number}"))
        network.sink.wait_for(f"lossy {round_number}")
        assert [len(other.api.members()) for other in nodes] == [len(nodes)] * len(nodes)
        if time.monotonic() > until_s:
            break
    assert network.switch.lost > 100, "the network was as bad as it should be"  # some 1,800 frames in 20 s
    network.switch.heal()
    agree(nodes, silences)


def test_a_node_on_a_flapping_link_is_found_again_and_misses_nothing(
    network: Network, start_nodes: StartNodes
) -> None:
    nodes = start_nodes(network, KINDS, config_text(network.sink.url()))
    flapping = network.hosts[2]
    steady = [node for node in nodes if node is not nodes[2]]
    silences = set()
    for round_number in range(5):
        flapping.unplug()
        silences.add(steady[round_number % 4].api.add_silence(silence(matcher("round", str(round_number)))))
        post(steady, alert(f"flap {round_number}"))
        stays_quiet(FLAP_S)
        flapping.plug()
        network.sink.wait_for(f"flap {round_number}")
        stays_quiet(FLAP_S)
    agree(nodes, silences)
    post(nodes, alert("steady again"))
    network.sink.wait_for("steady again")
    stays_quiet(quiet_s(len(nodes)))
    assert network.sink.statuses("steady again") == ["firing"]


@pytest.mark.parametrize(("kind", "statuses"), [("amfast", ["firing"]), ("go", ["firing", "resolved"])])
def test_a_node_without_peers_and_prometheus_closes_no_incident_where_alertmanager_does(
    network: Network, start_nodes: StartNodes, kind: str, statuses: list[str]
) -> None:
    three = replace(network, hosts=network.hosts[:3])
    nodes = start_nodes(three, [kind] * 3, config_text(network.sink.url()))
    alone, *others = nodes
    firing = alert("cut off")

    def report(to: Sequence[RestartableNode]) -> None:
        post(to, firing | {"endsAt": in_seconds(LIFE_S)})

    report(nodes)
    network.sink.wait_for("cut off")
    stays_quiet(quiet_s(len(nodes)))
    report(nodes)
    network.switch.cut(three.hosts[:1], three.hosts[1:])

    def has_expired() -> bool:
        report(others)
        return not alone.api.alerts()

    eventually(has_expired, "the alert runs out on the node that is cut off", within_s=2 * LIFE_S)
    network.sink.wait_for("cut off", len(statuses))
    stays_quiet(quiet_s(len(nodes)))
    assert network.sink.statuses("cut off") == statuses
