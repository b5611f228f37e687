"""Gossip under mutual TLS, with nodes of both kinds."""

import shutil
from typing import TYPE_CHECKING

import pytest
import yaml

from tests.support.certificates import Authority, tls_file
from tests.support.gossip_key import block_with, make_shared_files, type_in
from tests.support.manual import ROOT
from tests.support.programs import alertmanager_command
from tests.support.waiting import eventually, stays_quiet

from .api import alert, matcher, silence
from .node import RestartableNode
from .settings import config_text, quiet_s

if TYPE_CHECKING:
    from pathlib import Path

    from tests.support.programs import Programs
    from tests.support.sink import Sink

KINDS = ("amfast", "go", "amfast")
BIG = silence(
    matcher("case", "big"), *(matcher("case", f"{i}-{'x' * 60}", is_equal=False) for i in range(600))
)
"""Some 60 kB on the wire: far beyond a packet."""


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    folder = tmp_path / "certificates"
    folder.mkdir()
    return Authority(folder)


def tls_flag(authority: Authority, name: str) -> str:
    """The flag of a node whose certificate the authority signed."""
    pair = authority.sign(name)
    return f"--cluster.tls-config={tls_file(authority.folder, name, trusted=authority.file, pair=pair)}"


def nodes_of(programs: Programs, authority: Authority, sink: Sink) -> list[RestartableNode]:
    for kind in KINDS:
        alertmanager_command(kind)  # skips here, before anything runs
    return [
        RestartableNode(
            programs,
            f"node-{i}",
            kind,
            config_text(sink.url()),
            flags=[tls_flag(authority, f"node-{i}"), "--cluster.tcp-timeout=2s"],
        )
        for i, kind in enumerate(KINDS)
    ]


def start(nodes: list[RestartableNode]) -> None:
    for node in nodes:
        node.start([other.gossip_address for other in nodes if other is not node])
    for node in nodes:
        node.wait_ready(len(nodes))


def test_nodes_of_both_kinds_are_one_cluster_under_mutual_tls_and_find_a_dead_one_again(
    programs: Programs, authority: Authority, sink: Sink
) -> None:
    nodes = nodes_of(programs, authority, sink)
    start(nodes)
    for node in nodes:
        silence_id = node.api.add_silence(silence(matcher("case", f"from {node.name}")))
        big_id = node.api.add_silence(BIG)
        for other in nodes:
            other.wait_silence(silence_id, "active")
            other.wait_silence(big_id, "active")
    for node in nodes:
        node.api.post_alerts(alert("encrypted"))
    sink.wait_for("encrypted")
    stays_quiet(quiet_s(len(nodes)))
    assert sink.statuses("encrypted") == ["firing"]
    assert nodes[0].api.metric("alertmanager_tls_transport_packet_bytes_received_total") > 0
    assert nodes[0].api.metric("alertmanager_tls_transport_stream_connections_sent_total") > 0

    # Go nodes alone would not miss it: their TLS transport never comes to suspect a peer that refuses connections.
    nodes[0].kill()
    eventually(lambda: len(nodes[2].api.members()) == 2, "the node of our kind misses the dead one")
    eventually(lambda: len(nodes[1].api.members()) == 2, "and gossips that to the Go node")
    nodes[0].start()
    for node in nodes:
        node.wait_members(len(nodes))
    silence_id = nodes[1].api.add_silence(silence(matcher("case", "back")))
    nodes[0].wait_silence(silence_id, "active")


def test_a_node_without_tls_stays_out_and_gets_in_when_it_has_a_certificate(
    programs: Programs, authority: Authority, sink: Sink
) -> None:
    inside, stranger = (
        RestartableNode(
            programs,
            name,
            "amfast",
            config_text(sink.url()),
            flags=[tls_flag(authority, name), "--cluster.tcp-timeout=2s"],
        )
        for name in ("inside", "stranger")
    )
    good = stranger.flags
    stranger.flags = []
    inside.start([stranger.gossip_address])
    stranger.start([inside.gossip_address])
    for node in (inside, stranger):
        node.wait_ready(1)
    eventually(
        lambda: any("WARN" in line and "not TLS" in line for line in inside.program.log_tail.splitlines()),
        "the log says why the stranger stays out",
    )
    assert len(inside.api.members()) == len(stranger.api.members()) == 1

    stranger.terminate()
    stranger.flags = good
    stranger.start()
    for node in (inside, stranger):
        node.wait_members(2)


def test_the_shared_key_of_a_running_cluster_is_changed_as_the_manual_tells(
    programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    desk = make_shared_files(tmp_path / "desk")

    def node_with_files(name: str, kind: str) -> RestartableNode:
        alertmanager_command(kind)
        folder = shutil.copytree(desk, tmp_path / f"keys-{name}")
        flags = [f"--cluster.tls-config={folder}/tls.yml", "--cluster.tcp-timeout=2s"]
        return RestartableNode(programs, name, kind, config_text(sink.url()), flags=flags)

    nodes = [node_with_files(f"node-{number}", kind) for number, kind in enumerate(KINDS)]
    left_behind = node_with_files("left-behind", "amfast")
    start(nodes)
    type_in(desk, block_with("-keyout new.pem"))
    steps = block_with("cat old.pem new.pem").splitlines()
    for step in steps:
        type_in(desk, step)
        for node in nodes:
            shutil.copy(desk / "gossip.pem", tmp_path / f"keys-{node.name}")
            if node.kind == "go" or step == steps[-1]:
                node.terminate()
                node.start()
                node.wait_members(len(nodes))
            # A large silence travels on new connections, which have to pass with the present files.
            silence_id = node.api.add_silence(BIG)
            for other in nodes:
                other.wait_silence(silence_id, "active")
    for node in nodes:
        assert "TLS connection refused" not in node.program.log_tail
    left_behind.start([node.gossip_address for node in nodes])
    eventually(lambda: "TLS connection refused" in left_behind.program.log_tail, "the old key stays out")
    left_behind.wait_members(1)


def test_the_compose_example_has_the_files_of_the_manual(tmp_path: Path) -> None:
    folder = shutil.copytree(ROOT / "examples/compose", tmp_path / "compose", ignore=lambda *_: ["private"])
    text = (folder / "compose.yml").read_text()
    type_in(folder, "\n".join(line[1:] for line in text.splitlines() if line.startswith("#   ")))
    secrets = {name: folder / secret["file"] for name, secret in yaml.safe_load(text)["secrets"].items()}
    assert secrets["tls.yml"].read_text() == block_with("# tls.yml")
    assert secrets["gossip.pem"].read_text().count("-----BEGIN") == 2
