"""Whole nodes on virtual time answer only the members that may ask, and say who gets around the access rules."""

import json
from copy import replace

import pytest

from amfast.cluster.questions import Refusal
from amfast.cluster.requests import RefusedError
from amfast.model.wire import Nothing, pack
from tests.sim.contract.node import ContractNode
from tests.support import heartbeats
from tests.support.health_check import health_check, problems, reload
from tests.support.nodes import Nodes
from tests.support.protected_server import hashed

CONFIG = """
route: {receiver: page, group_wait: 1s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
CHANGE = "global: {resolve_timeout: 6m}\n"
RULES = "access: {rules: [{anybody: true, may: [send, read]}]}"
PRIVATE = {"alertname": "Down", "customer": "for-members-only"}


@pytest.fixture
def flags(monkeypatch):
    """More options for the nodes that start from now on. Sharing is off unless a test changes that."""
    more, usual = {"cluster_share_alerts": False}, ContractNode.options
    monkeypatch.setattr(ContractNode, "options", lambda node: replace(usual(node), **more))
    return more


def estrange(nodes):
    """Put a node of another installation in the place of the second."""
    nodes.config += CHANGE
    nodes.replace(1)
    nodes.pass_s(20)


def hide_fields(nodes, *names):
    """Have the second node announce none of these fields."""
    roster = nodes.nodes[1].app.peer.roster
    announce = roster.announce
    roster.announce = lambda **fields: announce(**fields | dict.fromkeys(names, ""))
    nodes.nodes[1].process.run(roster.announce)
    nodes.pass_s(5)


def seen_by_second(nodes):
    """Return whether the second node shows an alert of the first, and why its answers are not whole."""
    nodes.post(PRIVATE, only=0)
    nodes.pass_s(5)
    history, explained, receivers = (
        nodes.get(target, 1)
        for target in ("history", "explain?filter=alertname=Down", "receivers?integrations=true")
    )
    parts = history["cluster"], explained["cluster"], receivers[0]
    reasons = [member["reason"] for part in parts for member in part.get("unasked", ())]
    return PRIVATE["customer"] in json.dumps([history, explained]), reasons


def ask_for_heartbeats(nodes):
    return nodes._within(
        1, nodes.nodes[1].app.peer.requests.ask("node0", "ask.heartbeats", pack(Nothing()), 3), 0.01
    )


def warnings(nodes, node=0):
    return "\n".join(warning.text for warning in health_check(nodes, node).warnings)


@pytest.mark.parametrize("shares", [None, False])
def test_another_installation_is_refused_with_the_reason_and_the_health_check_reports_it(
    flags, tmp_path, shares
):
    flags["cluster_share_alerts"] = shares
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        estrange(nodes)
        assert seen_by_second(nodes) == (False, [Refusal.STRANGER] * 3)
        with pytest.raises(RefusedError, match="another installation"):
            ask_for_heartbeats(nodes)
        assert (problems(nodes), len(nodes.notified)) == (["configuration"], 1)


@pytest.mark.parametrize("shares", [None, False])
def test_members_whose_files_differ_by_a_comment_are_one_installation(flags, tmp_path, shares):
    flags["cluster_share_alerts"] = shares
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        nodes.config += "# am-2\n"
        nodes.replace(1)
        nodes.pass_s(20)
        assert seen_by_second(nodes) == (True, [])
        assert len(nodes.get("alerts", 1)) == (shares is None)


def test_a_member_that_is_told_not_to_share_beside_one_that_does_is_only_a_warning(flags):
    with Nodes(CONFIG, 2) as nodes:
        flags["cluster_share_alerts"] = None
        nodes.restart(0)
        nodes.pass_s(20)
        for node in (0, 1):
            assert health_check(nodes, node).verdict == "ok"
            assert "off at node1 by --no-cluster.share-alerts" in warnings(nodes, node)


def test_nodes_that_are_told_to_share_are_one_installation(flags, tmp_path):
    flags["cluster_share_alerts"] = True
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        estrange(nodes)
        assert seen_by_second(nodes) == (True, [])


@pytest.mark.usefixtures("flags")
@pytest.mark.parametrize("is_restart", [False, True])
def test_a_rolling_change_interrupts_no_answers_although_sharing_is_off(tmp_path, is_restart):
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        nodes.config += CHANGE
        nodes.restart(1) if is_restart else reload(nodes, 1, nodes.config)
        assert seen_by_second(nodes) == (True, [])


def test_the_flag_switches_the_answers_off_and_leaves_the_health_check(flags, tmp_path):
    flags["cluster_answer_peers"] = False
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        assert seen_by_second(nodes) == (False, [Refusal.SWITCHED_OFF] * 3)
        with pytest.raises(RefusedError, match="answer-peers"):
            ask_for_heartbeats(nodes)
        assert (health_check(nodes).verdict, len(nodes.notified)) == ("ok", 1)


def test_a_refusal_neither_raises_a_heartbeat_alarm_nor_prevents_one(flags):
    flags["cluster_answer_peers"] = False
    with Nodes(heartbeats.CONFIG, 2, extra=heartbeats.EXTRA) as nodes:
        heartbeats.beat(nodes, 500, only=0)
        assert heartbeats.states(nodes) == []
        nodes.pass_s(400)
        assert heartbeats.states(nodes) == ["firing"]
        assert (
            f"node0 ({Refusal.SWITCHED_OFF})" in heartbeats.missing(nodes, 1)[0]["annotations"]["description"]
        )


def test_the_very_same_heartbeat_of_another_installation_does_not_stand_in_for_ours():
    with Nodes(heartbeats.CONFIG, 2, extra=heartbeats.EXTRA) as nodes:
        estrange(nodes)
        heartbeats.beat(nodes, 500, only=0)
        assert heartbeats.states(nodes) == ["firing"]
        nodes.restart(1)
        heartbeats.beat(nodes, nodes.now_s + 120, only=0)
        assert heartbeats.states(nodes) == ["firing"]
        assert heartbeats.missing(nodes, 0) == []
        description = heartbeats.missing(nodes, 1)[0]["annotations"]["description"]
        assert description.endswith("another installation, so their heartbeats do not count: node0.")
        assert "could not be asked" not in description


@pytest.mark.parametrize(("within", "gaps_s"), [("10s", [60, 120, 120]), ("5m", [25, 295])])
def test_a_refusal_raises_no_alarm_where_the_log_alone_would(flags, within, gaps_s):
    flags["cluster_answer_peers"] = False
    with Nodes(heartbeats.CONFIG, 2, extra=heartbeats.EXTRA.replace("5m", within)) as nodes:
        for gap_s in gaps_s:
            nodes.post(heartbeats.WATCHDOG, ends_in_s=240, only=0)
            nodes.pass_s(gap_s)
            assert heartbeats.missing(nodes, 1) == []


def test_the_health_check_reports_another_configuration_of_a_member_that_may_not_report(flags, tmp_path):
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
    flags.update(web_config_file=str(tmp_path / "web.yml"), cluster_share_alerts=None)
    with Nodes(CONFIG, 2) as nodes:
        assert (health_check(nodes).verdict, ask_for_heartbeats(nodes)) == ("unknown", pack({"by_name": {}}))
        estrange(nodes)
        assert problems(nodes) == ["configuration"]


def test_the_health_check_names_a_member_without_rules_or_with_other_ones(flags):
    flags["cluster_trust_network"] = True
    with Nodes(CONFIG, 2) as nodes:
        assert warnings(nodes) == ""
        for index, rules, said in (
            (0, RULES, "node1 has no access rules"),
            (1, RULES.replace("read", "silence"), "the access rules differ"),
        ):
            nodes.extra = rules
            reload(nodes, index, CONFIG)
            nodes.pass_s(5)
            assert [said in warnings(nodes, node) for node in (0, 1)] == [True, True]
        nodes.extra = RULES
        reload(nodes, 1, CONFIG)
        nodes.pass_s(5)
        assert warnings(nodes) == ""


def test_the_health_check_says_that_alertmanager_gets_around_the_rules(flags):
    flags["cluster_trust_network"] = True
    with Nodes(CONFIG, 2, extra=RULES) as nodes:
        hide_fields(nodes, *nodes.nodes[1].app.peer.roster.fields)
        assert "node1 is Alertmanager, so its clients get around" in warnings(nodes)


def test_the_health_check_names_a_token_that_was_replaced_at_only_one_member(flags, tmp_path):
    flags["cluster_trust_network"] = True
    with Nodes(CONFIG, 2) as nodes:
        for index in (0, 1):
            (token_file := tmp_path / str(index)).write_text("a" * 16)
            access = {
                "tokens": {"bot": {"file": str(token_file)}},
                "rules": [{"users": ["bot"], "may": ["send"]}],
            }
            nodes.extra = json.dumps({"access": access})
            reload(nodes, index, CONFIG)
        nodes.pass_s(5)
        assert "token" not in warnings(nodes)
        token_file.write_text("b" * 16)
        nodes.pass_s(5)
        assert "the token of bot differs between node0 and node1" in warnings(nodes)


def test_behind_a_firewall_nodes_with_rules_share_alerts_and_answer_each_other(flags, tmp_path):
    flags.update(cluster_trust_network=True, cluster_share_alerts=None)
    with Nodes(CONFIG, 2, extra=RULES).with_histories(tmp_path) as nodes:
        nodes.pass_s(20)
        assert seen_by_second(nodes) == (True, [])
        assert (len(nodes.get("alerts", 1)), health_check(nodes).verdict) == (1, "ok")


@pytest.mark.parametrize("is_seed", [False, True])
def test_a_reload_that_brings_rules_to_open_gossip_fails_and_leaves_the_cluster_whole(flags, is_seed):
    flags.update(gossips_by_default=is_seed, cluster_share_alerts=None)
    with Nodes(CONFIG, 2) as nodes:
        nodes.pass_s(60)
        nodes.extra = RULES
        reload(nodes, 1, CONFIG)
        for _ in range(5):
            nodes.post(PRIVATE, ends_in_s=240, only=0)
            nodes.pass_s(60)
        assert (len(nodes.get("alerts", 1)), problems(nodes)) == (1, ["reload"])


@pytest.mark.parametrize("is_member_away", [False, True])
def test_passwords_at_a_node_that_others_have_joined_leave_the_cluster_whole(
    flags, tmp_path, caplog, is_member_away
):
    (web_file := tmp_path / "web.yml").write_text("")
    flags.update(gossips_by_default=True, web_config_file=str(web_file))
    with Nodes(CONFIG, 2) as nodes:
        flags.clear()
        if is_member_away:
            nodes.crash(1)
            nodes.pass_s(60)
        web_file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
        nodes.pass_s(10)
        if is_member_away:
            nodes.start(1)
        nodes.pass_s(60)
        assert "stays closed" not in caplog.text
        assert [len(node.app.peer.members()) for node in nodes.nodes] == [2, 2]
        assert "open to everybody" in caplog.text
        assert "the next start closes" in caplog.text


def test_a_node_without_rules_changes_no_silences_while_a_member_has_rules_but_notifies(flags, caplog):
    flags["cluster_trust_network"] = True
    silence = {
        "matchers": [{"name": "alertname", "value": "Down", "isRegex": False}],
        "startsAt": "2020-01-01T00:00:00Z",
        "endsAt": "2100-01-01T00:00:00Z",
        "createdBy": "stranger",
        "comment": "mutes all",
    }
    with Nodes(CONFIG, 2, extra=RULES) as nodes:
        known = nodes.silence("alertname=Other", for_s=3600)
        nodes.extra = ""
        nodes.replace(1)
        nodes.pass_s(20)
        for method, path, value in (
            ("POST", "/silences", silence),
            ("DELETE", f"/silence/{known}", None),
            ("POST", "/acknowledgements", {}),
            ("DELETE", "/acknowledgements", None),
            ("POST", "/series/skip", {}),
            ("POST", "/series/finish", {}),
        ):
            status, answer = nodes.request(method, path, value, node=1)
            assert (status, "member node0 has access rules" in str(answer)) == (403, True), path
        assert any("member node0 has" in str(getattr(record, "attrs", "")) for record in caplog.records)
        nodes.post(PRIVATE, only=1)
        nodes.pass_s(30)
        assert len(nodes.notified) == 1
        nodes.crash(0)
        nodes.pass_s(60)
        assert nodes.request("POST", "/silences", silence, node=1)[0] == 200


def test_the_health_check_names_the_only_member_that_refuses_a_sender():
    with Nodes(CONFIG, 2) as nodes:
        nodes.nodes[1].app._web.control.locked_out = lambda: ["alerts were refused"]
        assert [problem.text for problem in health_check(nodes).problems] == ["at node1: alerts were refused"]


def test_a_member_that_keeps_its_history_to_itself_does_the_same_with_the_error_of_a_reload(flags):
    flags["cluster_answer_peers"] = False
    with Nodes(CONFIG, 2) as nodes:
        reload(nodes, 1, CONFIG.replace("receiver: page", "receiver: private"))
        texts = [health_check(nodes, node).problems[0].text for node in (0, 1)]
        assert [("failed to reload" in text, "private" in text) for text in texts] == [
            (True, False),
            (True, True),
        ]
