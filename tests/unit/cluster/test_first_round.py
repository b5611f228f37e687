"""A node whose peers are silent or slow takes alerts, and is ready and notifies only when it has tried them all."""

import asyncio
from copy import replace
from functools import partial

from amfast.cluster.address import parse_ip
from amfast.web.message import Response, WebRequest, parse_target
from tests.sim.contract.node import ContractNode
from tests.sim.contract.node_network import Port
from tests.support.health_check import BY_ALERT
from tests.support.nodes import Nodes
from tests.unit.cluster.virtual_cluster import PORT, VirtualPeer, record, virtual_cluster


def test_silent_peers_are_dialled_together_and_do_not_delay_one_that_answers():
    async def body(wire, start):
        (await start(1)).sil.seen.add(record("ours"))
        wire.silent |= {(parse_ip(f"10.0.0.{number}"), PORT) for number in (7, 8, 9)}
        node = VirtualPeer(wire, 2, [7, 8, 9, 1])
        starting = asyncio.create_task(node.start())
        await wire.clock.sleep(1)
        assert (node.sil.seen, starting.done()) == ({record("ours")}, False)
        await wire.clock.sleep(10)
        assert starting.result() == 1
        await node.peer.close()

    virtual_cluster(body)


def test_a_name_that_is_slow_to_look_up_delays_no_other_peer():
    async def body(wire, start):
        async def slow(_host):
            await wire.clock.sleep(12)
            return [parse_ip("10.0.0.3")]

        await start(1)
        await start(3)
        node = VirtualPeer(wire, 2, hosts=(f"slow:{PORT}", f"10.0.0.1:{PORT}"), lookup=slow)
        starting = asyncio.create_task(node.start())
        await wire.clock.sleep(1)
        assert node.names() == ["node1", "node2"]
        assert await starting == 2
        await node.peer.close()

    virtual_cluster(body)


def start_slowly(nodes, monkeypatch):
    """Start the first node, which hears nothing of the other for 8 s, and let 4 s pass."""
    exchange, until_s = Port.exchange, nodes.now_s + 8

    async def slow(port, *arguments):
        if nodes.now_s < until_s:
            await asyncio.sleep(until_s - nodes.now_s)
        return await exchange(port, *arguments)

    monkeypatch.setattr(Port, "exchange", slow)
    nodes.loop.after(7_900_000, nodes.cut_off(0))
    nodes.start(0)
    nodes.pass_s(3)


def status_of(nodes, path):
    async def status():
        answer = nodes.nodes[0].app._answer(WebRequest("GET", parse_target(path.encode()), []))
        return (answer if isinstance(answer, Response) else await answer).status

    return nodes._within(0, status(), 0.01)


def post(nodes, *values):
    assert nodes.request("POST", "/alerts", [{"labels": {"i": value}} for value in values])[0] == 200


def test_a_node_takes_alerts_but_is_not_ready_and_pages_nobody_until_it_has_the_silences(monkeypatch):
    with Nodes(BY_ALERT, 2, settle_timeout_s=0.0) as nodes:
        nodes.crash(0)
        nodes.pass_s(60)
        silence_id = nodes.silence("i=muted", for_s=600, node=1)
        paths = "/-/healthy", "/-/ready", "/api/v2/silences", f"/api/v2/silence/{silence_id}"
        start_slowly(nodes, monkeypatch)
        post(nodes, "muted", "loud")
        nodes.pass_s(3)
        assert list(map(partial(status_of, nodes), paths)) == [200, 503, 503, 503]
        assert nodes.notified == []
        nodes.pass_s(3)
        assert list(map(partial(status_of, nodes), paths)) == [200] * 4
        assert len(nodes.notified) == 1


def test_a_saved_alert_ends_if_a_slow_peer_has_notified_its_resolution(monkeypatch):
    options = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(options(node), cluster_share_alerts=False)
    )
    with Nodes(BY_ALERT, 2) as nodes:
        nodes.post({"i": "over"})
        nodes.pass_s(40)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.pass_s(5)
        nodes.post({"i": "over"}, ends_in_s=0)
        nodes.pass_s(100)
        start_slowly(nodes, monkeypatch)
        nodes.pass_s(5)
        assert nodes.get("alerts") == []
        nodes.pass_s(200)
        assert len(nodes.notified) == 2


def test_a_stop_in_the_first_round_keeps_the_alerts_that_were_taken(monkeypatch):
    with Nodes(BY_ALERT, 2) as nodes:
        nodes.crash(0)
        nodes.crash(1)
        start_slowly(nodes, monkeypatch)
        post(nodes, "early")
        nodes.restart(0)
        nodes.pass_s(40)
        assert [alert["labels"] for alert in nodes.get("alerts")] == [{"i": "early"}]
        assert len(nodes.notified) == 1
