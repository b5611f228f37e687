"""A complete cluster lacks nobody however its peers are named, and a wrong advertised address is found."""

import logging
from copy import replace

import pytest

from amfast.cluster.address import parse_ip
from amfast.model.health_check import AbsentPeer
from amfast.read_side.answers.health_check_findings import conclude
from tests.support.health_check import CONFIG, health_check
from tests.support.nodes import Nodes
from tests.unit.cluster.virtual_cluster import PORT, virtual_cluster

FLAG = "--cluster.advertise-address"


def missing(node):
    addresses = [absent.address for absent in node.peer.absent() if absent.is_missing]
    assert node.metric("alertmanager_cluster_failed_peers") == {(): len(addresses)}
    return addresses


def doubted(node):
    return [absent.address for absent in node.peer.absent() if not (absent.is_missing or absent.name)]


def named(**addresses):
    """The options of a node whose peers are host names with these addresses."""

    async def lookup(host):
        return [parse_ip(ip) for ip in addresses[host].split()]

    return {"hosts": tuple(f"{host}:{PORT}" for host in addresses), "lookup": lookup}


def forward(wire, number, node):
    wire.handlers[parse_ip(f"10.0.0.{number}"), PORT] = node.peer


def named_flag(caplog):
    return {one.name[-1] for one in caplog.records if FLAG in getattr(one, "attrs", {}).get("hint", "")}


@pytest.mark.parametrize(
    "addresses",
    [
        {"one": "fd00::1 10.0.0.1"},
        {"one": "10.0.0.1 10.0.0.7"},
        {"one": "10.0.0.1", "again": "10.0.0.1"},
        {"one": "10.0.0.1", "own": "127.0.1.1"},
        {"all": "10.0.0.1 10.0.0.2 fd00::1 fd00::2"},
    ],
    ids=str,
)
def test_an_address_that_a_present_peer_does_not_need_is_not_missed(addresses, caplog):
    async def body(wire, start):
        forward(wire, 7, await start(1))
        node = await start(2, **named(**addresses))
        for _ in range(3):
            assert missing(node) == doubted(node) == []
            await wire.clock.sleep(20)
        assert [one for one in caplog.records if one.levelno >= logging.WARNING] == []

    virtual_cluster(body)


@pytest.mark.parametrize(
    "addresses",
    [
        {"one": "10.0.0.1 10.0.0.4"},
        {"one": "10.0.0.1", "own": "10.0.0.2 10.0.0.4"},
        {"east": "10.0.0.1 10.0.0.2", "west": "10.0.0.3 10.0.0.4 fd00::4"},
    ],
    ids=str,
)
def test_a_silent_address_that_may_be_a_node_of_its_own_is_in_doubt_until_it_answers(addresses):
    async def body(wire, start):
        await start(1)
        await start(3, [1])
        node = await start(2, **named(**addresses), reconnect_timeout_s=100.0)
        for _ in range(3):
            assert (missing(node), doubted(node)) == ([], [f"10.0.0.4:{PORT}"])
            await wire.clock.sleep(200)
        await start(4)
        await wire.clock.sleep(20)
        assert node.peer.absent() == []

    virtual_cluster(body)


def test_the_health_check_is_not_known_while_an_address_is_in_doubt():
    with Nodes(CONFIG, 2) as nodes:
        first, second = health_check(nodes).members
    absent = AbsentPeer("", "192.0.2.1:9094", 1000, has_left=False, is_missing=False)
    first = replace(first, report=replace(first.report, absent=(absent,)))
    found = conclude(first.name, 0, [first, second])
    assert (found.verdict, [absent.address in one.text for one in found.unknown]) == ("unknown", [True])
    second = replace(second, report=replace(second.report, reached=(absent.address,)))
    assert conclude(first.name, 0, [first, second]).verdict == "ok"


class Pods:
    """Nodes whose only peer is a host name for all, as with a headless Service."""

    def __init__(self, start):
        self._start = start
        self.listed = (1, 2, 3)

    async def lookup(self, _host):
        return [parse_ip(f"10.0.0.{number}") for number in self.listed]

    async def start(self, *numbers):
        return [await self._start(number, hosts=(f"am:{PORT}",), lookup=self.lookup) for number in numbers]


@pytest.mark.parametrize(
    ("at_first", "away_s"), [((1, 3, 5), 0), ((1, 3), 3), ((1, 2, 3), 30), ((1, 2, 3, 5), 0)]
)
def test_nobody_misses_a_killed_pod_that_is_replaced_at_a_new_address(away_s, at_first):
    async def body(wire, start):
        pods = Pods(start)
        first, killed, third = await pods.start(1, 2, 3)
        await wire.clock.sleep(20)
        await killed.peer.close()
        await wire.clock.sleep(away_s)
        pods.listed = at_first
        nodes = first, third, *await pods.start(5)
        await wire.clock.sleep(20)
        pods.listed = 1, 3, 5
        await wire.clock.sleep(40)
        assert list(map(missing, nodes)) == [[]] * 3

    virtual_cluster(body)


@pytest.mark.parametrize(("successors", "is_complete"), [((5, 6), True), ((5,), False)])
def test_two_killed_pods_need_two_successors(successors, is_complete):
    async def body(wire, start):
        pods = Pods(start)
        first, *killed = await pods.start(1, 2, 3)
        await wire.clock.sleep(20)
        for node in killed:
            await node.peer.close()
        pods.listed = 1, *successors
        nodes = first, *await pods.start(*successors)
        await wire.clock.sleep(60)
        assert any(map(missing, nodes)) != is_complete

    virtual_cluster(body)


def test_a_new_node_misses_a_member_that_has_answered_it():
    async def body(wire, start):
        await start(1)
        killed, node = await start(2, [1]), await start(3, [1])
        await wire.clock.sleep(10)
        await killed.peer.close()
        await wire.clock.sleep(60)
        assert missing(node) == [killed.address]

    virtual_cluster(body)


@pytest.mark.parametrize(("running", "lacking"), [((1,), (2, 3)), ((1, 2), (3,))])
def test_a_node_behind_a_name_for_all_is_missed(running, lacking):
    async def body(wire, start):
        nodes = [await start(n, **named(all="10.0.0.1 10.0.0.2 10.0.0.3 fd00::3")) for n in running]
        await wire.clock.sleep(40)
        assert missing(nodes[0]) == [f"10.0.0.{number}:{PORT}" for number in lacking]

    virtual_cluster(body)


@pytest.mark.parametrize("away_s", [0, 60])
def test_a_killed_node_is_not_missed_once_another_runs_behind_the_address_of_its_host(away_s):
    async def body(wire, start):
        killed = await start(1)
        forward(wire, 7, killed)
        node = await start(2, [7])
        await wire.clock.sleep(30)
        await killed.peer.close()
        await wire.clock.sleep(away_s)
        forward(wire, 7, await start(3, [2]))
        await wire.clock.sleep(60)
        assert missing(node) == []

    virtual_cluster(body)


def test_a_killed_node_is_missed_although_the_balancer_still_answers():
    async def body(wire, start):
        forward(wire, 7, await start(1))
        node, killed = await start(2, [7]), await start(3, [7])
        await start(4, [7])
        await wire.clock.sleep(10)
        await killed.peer.close()
        await wire.clock.sleep(60)
        assert missing(node) == [killed.address]

    virtual_cluster(body)


def test_a_peer_that_another_member_reaches_is_not_lost():
    with Nodes(CONFIG, 2) as nodes:
        first, second = health_check(nodes).members
        assert second.report.reached == (first.address,)
    absent = AbsentPeer("", "192.0.2.1:9094", 1000, has_left=False, is_missing=True)
    first = replace(first, report=replace(first.report, absent=(absent,)))
    assert conclude(first.name, 0, [first, second]).verdict == "failing"
    second = replace(second, report=replace(second.report, reached=(absent.address,)))
    assert conclude(first.name, 0, [first, second]).verdict == "ok"


@pytest.mark.parametrize("peers_of_first", [(), (2,)])
@pytest.mark.parametrize("ip", ["172.17.0.2", "127.0.0.1"])
def test_two_nodes_that_advertise_one_address_both_name_the_flag(ip, peers_of_first, caplog):
    async def body(wire, start):
        address = f"{ip}:{PORT}"
        nodes = [
            await start(n, peers, advertise_address=address) for n, peers in ((1, peers_of_first), (2, [1]))
        ]
        await wire.clock.sleep(60)
        for _ in range(60):
            assert [FLAG in "".join(node.peer.wrong_addresses()) for node in nodes] == [True, True]
            await wire.clock.sleep(5)
        assert named_flag(caplog) == {"1", "2"}

    virtual_cluster(body)


def test_an_advertised_address_that_nobody_reaches_is_named_until_it_is_mended():
    async def body(wire, start):
        wrong = await start(1, advertise_address=f"172.17.0.2:{PORT}")
        node = await start(2, [1])
        await wire.clock.sleep(20)
        (sentence,) = node.peer.wrong_addresses()
        assert sentence.startswith("node1 ")
        await wrong.peer.close()
        await start(1, peer_name="mended")
        await wire.clock.sleep(90)
        assert (node.peer.wrong_addresses(), missing(node)) == ([], [])

    virtual_cluster(body)


@pytest.mark.parametrize("away_s", [0, 3, 30])
def test_a_restart_at_the_same_address_under_a_new_name_is_no_fault(away_s, caplog):
    async def body(wire, start):
        first = await start(1)
        forward(wire, 7, first)
        second, killed = await start(2, [7]), await start(3, [7])
        await wire.clock.sleep(20)
        await killed.peer.close()
        await wire.clock.sleep(away_s)
        nodes = first, second, await start(3, [7], peer_name="new"), await start(4, [7])
        await wire.clock.sleep(120)
        assert named_flag(caplog) == set()
        assert list(map(missing, nodes)) == [[]] * 4

    virtual_cluster(body)


def test_a_wrong_address_that_one_member_has_found_fails_the_health_check_at_another(monkeypatch):
    with Nodes(CONFIG, 2) as nodes:
        monkeypatch.setattr(nodes.nodes[1].app.peer, "wrong_addresses", lambda: [f"set {FLAG}"])
        assert [(one.kind, one.text) for one in health_check(nodes).problems] == [("address", f"set {FLAG}")]
