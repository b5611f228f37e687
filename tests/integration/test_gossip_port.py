"""The gossip port is no way around the rules, and a protected node does not open it unasked."""

import json
import socket
from functools import partial

import pytest

from amfast.cli.flags import parse
from amfast.cluster.transport import Sockets
from amfast.model.errors import ConfigError
from tests.support.certificates import Authority
from tests.support.guarded_node import TEAMS, GuardedNode
from tests.support.ports import free_port
from tests.support.protected_server import hashed
from tests.support.running_node import NOBODY
from tests.support.waiting import until

USERS = {"basic_auth_users": {"ops": hashed("secret")}}
CLOSED = "The gossip port stays closed"
OPEN = "The gossip port is open to everybody"


@pytest.fixture
def node(tmp_path, monkeypatch, caplog):
    return GuardedNode(tmp_path, monkeypatch, caplog)


@pytest.fixture
def port():
    return free_port()


def gossip(port, **flags):
    return {"cluster_listen_address": f"127.0.0.1:{port}", **flags}


def is_open(port):
    """Return whether the port is taken, for TCP and for UDP."""
    taken = set()
    for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
        with socket.socket(type=kind) as sock:
            if kind == socket.SOCK_STREAM:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                sock.bind(("127.0.0.1", port))
            except OSError:
                taken.add(kind)
    return bool(taken)


def tls_flag(folder, client_auth):
    authority = Authority(folder)
    certificate, key = map(str, authority.sign("member"))
    server = {"cert_file": certificate, "key_file": key}
    if client_auth:
        server |= {"client_auth_type": client_auth, "client_ca_file": str(authority.file)}
    (folder / "tls.yml").write_text(json.dumps({"tls_server_config": server}))
    return {"cluster_tls_config": str(folder / "tls.yml")}


@pytest.mark.parametrize("client_auth", [None, "", "VerifyClientCertIfGiven"])
def test_rules_beside_gossip_that_lets_strangers_in_stop_the_start_before_the_port_opens(node, client_auth):
    flags = {"cluster_share_alerts": True} if client_auth is None else tls_flag(node.folder, client_auth)
    # A node that tried to open this port would fail with another error.
    with socket.create_server(("127.0.0.1", 0)) as taken:
        start = node.with_rules(TEAMS, **gossip(taken.getsockname()[1], **flags))
        with pytest.raises(ConfigError, match=r"cluster\.tls-config.*cluster\.trust-network"):
            start(lambda: node.pass_s(0))


@pytest.mark.parametrize("has_firewall", [False, True])
def test_tls_that_verifies_clients_or_a_firewall_allows_rules_and_sharing(node, port, has_firewall):
    flags = (
        {"cluster_trust_network": True}
        if has_firewall
        else tls_flag(node.folder, "RequireAndVerifyClientCert")
    )

    @node.with_rules(TEAMS, **gossip(port, **flags))
    async def _():
        assert is_open(port)
        assert "Alerts are not shared" not in node.warnings()


def test_a_reload_brings_no_rules_to_a_node_whose_gossip_lets_strangers_in(node, port):
    @node.with_rules({}, **gossip(port))
    async def _():
        node.write(TEAMS)
        assert "--cluster.trust-network" in (await node.reload(NOBODY)).text


@pytest.mark.parametrize("has_firewall", [False, True])
def test_passwords_beside_cluster_flags_leave_the_port_open_and_the_log_says_so(node, port, has_firewall):
    @node.with_rules({}, USERS, **gossip(port, cluster_trust_network=has_firewall))
    async def _():
        assert (is_open(port), CLOSED in node.warnings()) == (True, False)
        assert node.warnings().count(OPEN) == (0 if has_firewall else 1)


@pytest.fixture
def run(tmp_path, monkeypatch, caplog, port):
    """Start and stop a member on the same folder each time."""

    def run_with(web, **flags):
        node = GuardedNode(tmp_path, monkeypatch, caplog)
        node.with_rules({}, web, **gossip(port) | flags)(lambda: node.pass_s(0))

    return run_with


@pytest.mark.parametrize("client_auth", [None, "VerifyClientCertIfGiven"])
def test_a_node_with_passwords_gives_up_verifying_members_only_on_purpose(run, tmp_path, client_auth):
    run(USERS, **tls_flag(tmp_path, "RequireAndVerifyClientCert"))
    run(USERS, cluster_listen_address="")
    flags = tls_flag(tmp_path, client_auth) if client_auth else {}
    with pytest.raises(ConfigError, match=r"last ran with gossip TLS.* delete \S+/needs-gossip-tls to run"):
        run(USERS, **flags)
    (tmp_path / "data" / "needs-gossip-tls").unlink()
    run(USERS, **flags)


@pytest.mark.parametrize(("web", "has_firewall"), [(USERS, True), (None, False)])
def test_gossip_tls_may_go_for_a_firewall_or_at_a_node_that_is_open_to_all(run, tmp_path, web, has_firewall):
    run(web, **tls_flag(tmp_path, "RequireAndVerifyClientCert"))
    run(web, cluster_trust_network=has_firewall)
    assert not (tmp_path / "data" / "needs-gossip-tls").exists()


@pytest.mark.parametrize(("access", "web"), [(TEAMS, None), ({}, USERS), ({}, None)])
def test_without_cluster_flags_only_a_node_that_is_open_to_all_opens_the_port(node, port, access, web):
    @node.with_rules(access, web, **gossip(port, gossips_by_default=True))
    async def _():
        is_protected = bool(access or web)
        assert (is_open(port), CLOSED in node.warnings()) == (not is_protected, is_protected)


@pytest.mark.parametrize("added", ["rules", "passwords"])
def test_a_port_that_nobody_has_asked_for_closes_when_the_node_gets_protection(node, port, added):
    @node.with_rules({}, {}, **gossip(port, gossips_by_default=True))
    async def _():
        assert is_open(port)
        if added == "rules":
            node.write(TEAMS)
            assert (await node.reload(NOBODY)).status == 200
        else:
            (node.folder / "web.yml").write_text(json.dumps(USERS))
        await node.pass_s(90)
        await until(lambda: not is_open(port))
        assert CLOSED in node.warnings()
        assert node._app.peer.is_settled
        assert await node.status("GET /api/v2/alerts") == 401


@pytest.mark.parametrize(
    "way",
    [partial(Sockets.exchange, long=None), partial(Sockets.ask, long=None), Sockets.deliver],
    ids=["exchange", "ask", "deliver"],
)
def test_a_node_whose_port_has_closed_calls_no_former_member(node, port, way):
    @node.with_rules({}, **gossip(port))
    async def _():
        await node._app.peer.close_port()
        with socket.create_server(("127.0.0.1", 0)) as member, pytest.raises(OSError, match="port is closed"):
            await way(node._app.peer._network, bytes([127, 0, 0, 1]), member.getsockname()[1], b"", 1)


@pytest.mark.parametrize(
    "flag", ["--cluster.listen-address=0.0.0.0:9094", "--cluster.peer=am1:9094", "--no-cluster.share-alerts"]
)
def test_any_cluster_flag_asks_for_the_port_also_from_a_file(tmp_path, flag):
    (tmp_path / "flags").write_text(f"{flag}\n")
    lines = ["--log.level=warn"], [flag], [f"@{tmp_path}/flags"]
    assert [parse(line).gossips_by_default for line in lines] == [True, False, False]
