"""Whole nodes on the simulated network share alerts with the right members, and through faults."""

import logging

import pytest

from amfast._ext.sharing.records import pack, unpack
from amfast.model.alert import LEASE_NS
from amfast.model.timestamp import NS
from amfast.sharing import link, messages
from amfast.sharing.sharing import CHECK_S, HAND_OVER_S
from tests.support.nodes import Nodes
from tests.unit.sharing.worlds import PROMISES, firing, post, start, wait

PASSWORDS = "basic_auth_users: {night: '$2b$04$" + "a" * 53 + "'}\n"


def metric(node, suffix):
    name = f"amfast_shared_alerts_{suffix}"
    return next(family for family in node.app.sharing.metrics() if family.name == name).samples


def spreads(world, source, name):
    """Post an alert to one node, and return which nodes have it within the promised time."""
    post(world.nodes[source], name)
    wait(world, PROMISES.shared_s)
    return [name in firing(node) for node in world.nodes]


def test_an_installation_with_another_configuration_neither_gets_nor_gives_alerts(world, caplog):
    start(world, 0, 1)
    world.reload(())
    start(world, 2)
    assert spreads(world, 0, "ours") == [True, True, False]
    assert spreads(world, 2, "theirs") == [False, False, True]
    assert world.nodes[0].app.sharing.peers() == {"node1": "", "node2": "its configuration differs"}
    assert metric(world.nodes[0], "peer") == [(("node1",), 1), (("node2",), 0)]
    assert caplog.text.count("Alerts are not shared with a peer") == 4


def test_the_flag_makes_nodes_share_whatever_their_configurations_are(world, flags):
    flags["all"] = {"cluster_share_alerts": True}
    start(world, 0, 1)
    world.reload(())
    start(world, 2)
    assert spreads(world, 2, "a") == [True] * 3


def test_the_flag_switches_sharing_off(world, flags):
    flags[1] = {"cluster_share_alerts": False}
    start(world)
    assert spreads(world, 0, "a") == [True, False, True]
    assert spreads(world, 1, "b") == [False, True, False]


@pytest.mark.parametrize("is_restart", [False, True])
def test_a_rolling_change_of_the_configuration_does_not_interrupt_sharing(world, is_restart):
    start(world)
    world.reload(())
    for node in world.nodes:
        world.restart(node.index, 1) if is_restart else node.reload()
        wait(world, 5)
        assert spreads(world, node.index, f"from {node.index}") == [True] * 3


@pytest.mark.parametrize("joins_later", [False, True])
def test_a_node_that_has_only_just_met_its_peers_shares_after_a_restart_with_a_new_configuration(
    world, joins_later
):
    start(world, *((1, 2) if joins_later else (0,)))
    for index in (0,) if joins_later else (1, 2):
        world.start(index)
    wait(world, 0.5)
    world.reload(())
    world.restart(0, 1)
    wait(world, 15)
    assert spreads(world, 0, "a") == [True] * 3


@pytest.mark.parametrize("flag", [None, True])
def test_passwords_without_tls_for_gossip_switch_sharing_off_unless_the_flag_is_given(
    world, flags, tmp_path, caplog, flag
):
    (tmp_path / "web.yml").write_text(PASSWORDS)
    flags["all"] = {"web_config_file": str(tmp_path / "web.yml"), "cluster_share_alerts": flag}
    start(world)
    assert spreads(world, 0, "a") == [True, bool(flag), bool(flag)]
    assert caplog.text.count("set --cluster.tls-config, or --cluster.trust-network") == (0 if flag else 3)


def test_passwords_that_are_added_while_a_node_runs_end_its_sharing(world, flags, tmp_path):
    (tmp_path / "web.yml").write_text("{}")
    flags[0] = {"web_config_file": str(tmp_path / "web.yml")}
    start(world)
    assert spreads(world, 0, "before") == [True] * 3
    (tmp_path / "web.yml").write_text(PASSWORDS)
    wait(world, 5)
    assert spreads(world, 0, "after") == [True, False, False]


def test_a_node_that_is_stopped_hands_over_what_it_has_just_received(world):
    start(world)
    post(world.nodes[0], "last")
    world.restart(0, 100)
    wait(world, 5)
    assert firing(world.nodes[1]) == {"last"}


def test_a_node_that_is_stopped_hands_over_the_repeats_that_only_it_has(world):
    start(world)
    post(world.nodes[0], "a", ends_in_s=100)
    wait(world, 50)
    post(world.nodes[0], "a", ends_in_s=100)
    world.restart(0, 5)
    wait(world, 90)
    assert [firing(node) for node in world.nodes] == [{"a"}] * 3


def test_nodes_that_are_stopped_together_do_not_wait_for_each_other(world):
    start(world)
    spreads(world, 0, "a")
    for index in range(3):
        world.restart(index, 100)
    wait(world, 0.9 * HAND_OVER_S)
    assert not any(node.running for node in world.nodes)


@pytest.mark.parametrize(("restarts", "resolved_for_s"), [(1, 2000), (2, 1)])
def test_a_resolution_that_no_peer_has_outlives_a_restart(world, resolved_for_s, restarts):
    start(world)
    spreads(world, 0, "a")
    mends = [world.cut([0, 1], [2]), world.cut([2], [0, 1])]
    post(world.nodes[2], "a", ends_in_s=0)
    wait(world, resolved_for_s)
    for _ in range(restarts):
        world.restart(2, 5)
        wait(world, 60)
    for mend in mends:
        mend()
    wait(world, PROMISES.reshared_s)
    assert [firing(node) for node in world.nodes] == [set()] * 3


def test_a_change_reaches_a_node_through_a_third_if_the_direct_way_is_cut(world):
    start(world)
    world.cut([0], [2])
    world.cut([2], [0])
    post(world.nodes[0], "a")
    wait(world, 31)
    assert firing(world.nodes[2]) == {"a"}


def test_an_alert_that_expired_during_a_short_partition_comes_back_with_the_link(world):
    start(world)
    post(world.nodes[0], "a", ends_in_s=4)
    wait(world, 1)
    mends = [world.cut([0, 1], [2]), world.cut([2], [0, 1])]
    post(world.nodes[0], "a")
    wait(world, 4)
    assert firing(world.nodes[2]) == set()
    for mend in mends:
        mend()
    wait(world, 15)
    assert firing(world.nodes[2]) == {"a"}


def test_thousands_of_alerts_reach_a_new_node_and_stay_alive_by_repeats_to_another(world, monkeypatch):
    monkeypatch.setattr(link, "RENEWALS_BYTES_MAX", 150_000)
    names = [str(number) for number in range(5000)]
    start(world, 0)
    post(world.nodes[0], *names, ends_in_s=40, severity="info")
    start(world, 1)
    assert len(firing(world.nodes[1])) == len(names)
    post(world.nodes[0], *names, ends_in_s=40, severity="info")
    wait(world, 24)
    assert {one.ends_at_ns for one in world.nodes[1].app.store} == {
        one.ends_at_ns for one in world.nodes[0].app.store
    }


@pytest.mark.parametrize(("slow_s", "is_inhibited"), [(9, True), (1000, False)])
def test_a_new_node_waits_for_the_alerts_of_its_peers_but_not_beyond_the_settle_timeout(
    world, slow_s, is_inhibited
):
    start(world, 1)
    peer = world.nodes[1]
    post(peer, "source", severity="critical")

    async def answer_slowly(member, request):
        await peer.app._clock.sleep(slow_s)
        return await peer.app.sharing._answer(member, request)

    peer.app.peer.requests.handle(messages.KIND, answer_slowly)
    world.start(0)
    wait(world, 2)
    post(world.nodes[0], "target", severity="warning")
    wait(world, PROMISES.settle_timeout_s - 3)
    assert [one for one in world.notifications if one.node == 0] == []
    wait(world, 10)
    assert any(one.node == 0 for one in world.notifications) != is_inhibited


@pytest.mark.parametrize("answer", [b"", pack([1]), pack([1, 0, -1, 0, 0, 0], b"\xc1")])
def test_a_member_that_answers_nonsense_is_named_once_and_keeps_no_other_from_sharing(world, caplog, answer):
    async def nonsense(_member, _request):
        return answer

    start(world)
    world.nodes[2].app.peer.requests.handle(messages.KIND, nonsense)
    with caplog.at_level(logging.WARNING):
        wait(world, 60)
    assert world.nodes[0].app.sharing.peers()["node2"].startswith("its answer is invalid: ")
    assert caplog.text.count("Cannot get alerts from a peer") == 2
    assert spreads(world, 0, "a")[:2] == [True, True]


@pytest.mark.parametrize("step_s", [-90, 90])
def test_a_step_of_a_clock_does_not_prolong_an_alert_without_an_end(step_s):
    with Nodes("{route: {receiver: a}, receivers: [{name: a}]}", 2) as nodes:
        nodes.request("POST", "/alerts", [{"labels": {"alertname": "Script"}}])
        nodes.until(40.2)  # The node looks at its clock again more than a second later.
        nodes.nodes[0].wall.wrong_ns += step_s * NS
        for node in nodes.nodes:
            for one in node.app.sharing._links():
                one._must_scan = True
                one.check()
        nodes.until(345)
        assert [nodes.request("GET", "/alerts", node=node)[1] for node in (0, 1)] == [[], []]


def withhold_records(peer):
    async def answer_without_records(member, request):
        head, _records = unpack(await peer.app.sharing._answer(member, request))
        return pack(head)

    peer.app.peer.requests.handle(messages.KIND, answer_without_records)


def test_an_alert_that_a_node_has_missed_comes_when_the_digests_keep_differing(world):
    start(world, 0, 1)
    node, peer = world.nodes[:2]
    withhold_records(peer)
    post(peer, "missed")
    wait(world, 2)
    assert firing(node) == set()
    peer.app.peer.requests.handle(messages.KIND, peer.app.sharing._answer)
    wait(world, 3 * CHECK_S)
    assert firing(node) == {"missed"}
    scans = metric(node, "scans_total")
    wait(world, 5 * CHECK_S)
    assert (metric(node, "scans_total"), node.app.sharing.differing()) == (scans, [])


def test_a_peer_that_answers_again_is_no_longer_reported_as_failing(world):
    async def nonsense(_member, _request):
        return b""

    start(world, 0, 1)
    node, peer = world.nodes[:2]
    peer.app.peer.requests.handle(messages.KIND, nonsense)
    wait(world, CHECK_S + 5)
    assert node.app.sharing.peers()["node1"]
    peer.app.peer.requests.handle(messages.KIND, peer.app.sharing._answer)
    wait(world, 2)
    assert node.app.sharing.peers() == {"node1": ""}


def test_a_difference_that_no_scan_mends_is_reported(world):
    start(world, 0, 1)
    node, peer = world.nodes[:2]
    withhold_records(peer)
    post(peer, "missed")
    wait(world, 2 * CHECK_S)
    assert node.app.sharing.differing() == []
    wait(world, 2 * CHECK_S)
    assert node.app.sharing.differing() == ["node1"]


def test_a_new_node_that_has_the_alerts_of_its_peer_does_not_wait_for_the_settle_timeout(world):
    start(world, 0, 1)
    assert world.nodes[0].app.sharing.is_settled


def test_a_resolution_just_before_a_crash_is_not_undone_by_the_older_file_of_a_peer():
    with Nodes("{route: {receiver: a}, receivers: [{name: a}]}", 2) as nodes:
        nodes.post({"alertname": "a"})
        nodes.pass_s(10)
        nodes.crash(1)
        nodes.post({"alertname": "a"}, ends_in_s=0, began_s=10, only=0)
        nodes.pass_s(3)
        nodes.crash(0)
        for index in (0, 1):
            nodes.start(index)
        nodes.pass_s(20)
        assert [firing(node) for node in nodes.nodes] == [set(), set()]


def test_a_restored_alert_ends_if_a_peer_has_run_for_a_whole_lease_without_a_repeat(world):
    lease_s = LEASE_NS // NS
    start(world, 0)
    post(world.nodes[0], "a", ends_in_s=200)
    world.restart(0, lease_s + 30)
    wait(world, 10)
    world.start(1)
    wait(world, lease_s + 35)
    assert firing(world.nodes[0]) == set()


@pytest.mark.parametrize("stepped_s", [60, 67, 74, 81, 88])
def test_a_forward_step_of_the_clock_neither_resolves_a_copy_nor_ends_its_inhibition(stepped_s):
    config = """
    route: {receiver: page, group_by: [a], group_wait: 1s, group_interval: 1s}
    inhibit_rules: [{source_matchers: [a=source], target_matchers: [a=target]}]
    receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
    """
    with Nodes(config, 3, peer_timeout_s=2.0) as nodes:
        for second in range(stepped_s + 20):
            nodes.post({"a": "source"}, ends_in_s=40, began_s=second, only=2)
            nodes.post({"a": "target"}, ends_in_s=60, began_s=second)
            if second == stepped_s:
                nodes.nodes[0].wall.wrong_ns = 30 * NS
            nodes.pass_s(1)
        assert len(nodes.notified) == 1
