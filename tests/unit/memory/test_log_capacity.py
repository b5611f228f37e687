"""A small node takes the log entries of its own groups, and those of others only while its alerts lose no room."""

import pytest

from amfast._ext.codec.pb import EntryFields, encode_entry
from amfast.model.labels import format_labels
from tests.support.nodes import Nodes
from tests.support.small_memory import MIB, SmallMachines

FAR_NS = 4 * 10**18
CONFIG = """
route: {receiver: chat, group_by: [path], group_wait: 5s, group_interval: 1m}
receivers: [{name: chat, webhook_configs: [{url: 'http://chat/'}]}]
"""


@pytest.fixture(autouse=True)
def machines(monkeypatch):
    machines = SmallMachines(monkeypatch, 32)
    yield machines
    assert not machines.would_have_killed


def flood(nodes, count=6000):
    for first in range(0, count, 200):
        nodes.post(*({"alertname": "Slow", "path": f"/{number}"} for number in range(first, first + 200)))


def held(nodes):
    return {stored.labels["path"] for stored in nodes.nodes[0].app.store}


def key(path):
    return f"{{}}:{format_labels({'path': path} if path else {})}".encode(), "chat", "webhook", 0


def entry(path, alerts=1):
    return encode_entry(EntryFields(*key(path), 1, tuple(range(alerts)), (), b"", b"", 0), FAR_NS)


def gossip(nodes, records):
    nodes.loop.after(0, lambda: nodes.nodes[0].app.nflog.merge(records))
    nodes.pass_s(0.001)


def log_after_a_peers_flood(nodes):
    log = nodes.nodes[0].app.nflog
    for first in range(0, 30_000, 500):
        gossip(nodes, b"".join(entry(f"/past/{number}") for number in range(first, first + 500)))
    assert log.capacity.rejected
    return log


def test_a_peers_past_flood_leaves_room_for_an_outage():
    with Nodes(CONFIG, 1, "chat") as nodes:
        log_after_a_peers_flood(nodes)
        flood(nodes, 1200)
        assert len(held(nodes)) == 1200


@pytest.mark.parametrize("path", ["", 'a", b="\\}:{\n\x01é\u200b😀'])
def test_a_full_node_takes_the_entry_of_a_group_that_it_has(path):
    with Nodes(CONFIG, 1, "chat") as nodes:
        log = log_after_a_peers_flood(nodes)
        flood(nodes)
        nodes.post({"alertname": "Down", "severity": "critical"} | ({"path": path} if path else {}))
        gossip(nodes, entry("/other") + entry(path))
        assert log.peek(key(path))
        assert not log.peek(key("/other"))


def test_a_full_node_does_without_an_entry_that_lists_far_more_than_its_group_has():
    with Nodes(CONFIG, 1, "chat") as nodes:
        log = log_after_a_peers_flood(nodes)
        flood(nodes)
        gossip(nodes, entry("/1", 200_000))
        assert not log.peek(key("/1"))


def test_a_full_node_with_a_peers_flood_in_its_log_repeats_nothing_after_a_restart(machines):
    machines.limit_bytes = 40 * MIB
    with Nodes(CONFIG, 1, "chat") as nodes:
        log_after_a_peers_flood(nodes)
        flood(nodes)
        nodes.pass_s(30)
        before = held(nodes)
        assert len(before) < 6000
        nodes.restart(0)
        nodes.pass_s(70)
        assert held(nodes) == before
        assert len(nodes.notified) == len(before)
