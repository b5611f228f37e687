"""Which edits make a destination new, and who gets the resolution of a group that an edit has left behind."""

import json
from functools import partial

import pytest

from amfast.config.load import loads
from tests.support.edits import edit
from tests.support.nodes import Nodes
from tests.support.one_receiver import LISTING, fire, integration, one_receiver, received, resolve
from tests.unit.notify.nflog_files import go_entry, gossip, stop
from tests.unit.notify.one_group import WEBHOOK, config_of, got, got_at, nodes_of, play

TO_CHAT = WEBHOOK.replace("pager", "chat")
SLACK = integration("slack")
WITH_MENTION = integration("slack", text=f"@oncall {LISTING}")
WITH_TOKEN = integration("slack", http_config={"authorization": {"credentials": "new"}})


def edit_receivers(nodes: Nodes, **receivers: dict) -> None:
    """Replace the receivers by these, of which the first gets the route."""
    config = json.loads(nodes.config)
    config["receivers"] = [{"name": name, **keys} for name, keys in receivers.items()]
    config["route"]["receiver"] = next(iter(receivers))
    nodes.extra = ""
    edit(nodes, json.dumps(config))


def edit_route(nodes: Nodes, **keys: object) -> None:
    config = json.loads(nodes.config)
    config["route"] |= keys
    edit(nodes, json.dumps(config))


@pytest.mark.parametrize(
    ("receivers", "messages"),
    [
        pytest.param({"team": WITH_MENTION, "backup": SLACK}, ["a"], id="template"),
        pytest.param({"ops": SLACK, "backup": SLACK}, ["a"], id="name"),
        pytest.param({"ops": WITH_MENTION, "backup": SLACK}, ["a", "a"], id="name and template"),
        pytest.param({"ops": SLACK, "spare": SLACK}, ["a", "a"], id="two names"),
        pytest.param({"ops": SLACK}, ["a", "a"], id="name and a removal"),
    ],
)
def test_a_receiver_counts_as_renamed_only_if_nothing_else_changes_at_its_destination(receivers, messages):
    with one_receiver(SLACK, backup=SLACK) as nodes:
        fire(nodes, "a")
        nodes.pass_s(5)
        edit_receivers(nodes, **receivers)
        nodes.pass_s(25)
        assert received(nodes) == messages


def test_a_receiver_with_a_new_name_and_other_credentials_is_notified_again():
    with one_receiver(SLACK) as nodes:
        fire(nodes, "a")
        nodes.pass_s(5)
        edit_receivers(nodes, ops=WITH_TOKEN)
        nodes.pass_s(25)
        assert received(nodes) == ["a", "a"]


# Where the value stands


@pytest.mark.parametrize(("url", "messages"), [("http://chat/", ["a"]), ("", [])], ids=["new", "empty"])
def test_a_new_address_in_a_file_is_notified_within_five_seconds_and_an_empty_file_changes_nothing(
    tmp_path, url, messages
):
    (path := tmp_path / "url").write_text("http://pager/")
    with nodes_of(config_of(f"webhook_configs: [{{url_file: {path}}}]", group_interval="5m")) as nodes:
        play(nodes, "a")
        path.write_text(url)
        nodes.pass_s(5.2)
        assert got(nodes, "chat") == messages
        assert bool(nodes.get("cluster")["warnings"]) == bool(url), (
            "an incident may stay open at the old address"
        )


def test_a_new_address_in_a_variable_is_notified_at_the_restart(monkeypatch):
    monkeypatch.setattr("tests.sim.contract.node.loads", partial(loads, expand_env=True))
    monkeypatch.setenv("HOOK", "http://pager/")
    with nodes_of(config_of("webhook_configs: [{url: '${HOOK}'}]", group_interval="5m")) as nodes:
        play(nodes, "a")
        monkeypatch.setenv("HOOK", "http://chat/")
        nodes.restart(0)
        play(nodes, "a")
    assert got(nodes) == got(nodes, "chat") == ["a"]


# Members


@pytest.mark.parametrize(("is_per_node", "messages"), [(False, ["a"]), (True, [])])
def test_a_member_with_another_destination_sends_too_unless_destinations_are_per_node(is_per_node, messages):
    with nodes_of(count=2, peer_timeout_s=2, has_per_node_destinations=is_per_node) as nodes:
        edit(nodes, config_of(TO_CHAT), only=1)
        play(nodes, "a", "")
    assert (got(nodes), got(nodes, "chat")) == (["a"], messages)


def test_with_per_node_destinations_a_new_one_at_an_old_position_waits_for_the_next_change():
    with nodes_of(has_per_node_destinations=True) as nodes:
        play(nodes, "a")
        edit(nodes, config_of(TO_CHAT))
        play(nodes, "", "b", "")
    assert got(nodes, "chat") == ["a b"]


def gossip_as_alertmanager(nodes: Nodes, ago_s: int) -> None:
    """The second node gets a file without the receiver, or it would add a destination to the entry."""
    nodes.config = "{route: {receiver: other}, receivers: [{name: other}]}"
    gossip(nodes, go_entry(nodes, firing="a", ago_s=ago_s))


@pytest.mark.parametrize(("ago_s", "messages"), [(20, ["a"]), (5, [])], ids=["before", "after"])
def test_an_entry_of_alertmanager_counts_for_a_new_destination_only_if_it_is_later_than_the_edit(
    ago_s, messages
):
    with nodes_of(count=2) as nodes:
        stop(nodes, 1)
        play(nodes, "")
        edit(nodes, config_of(TO_CHAT), only=0)
        nodes.pass_s(10)
        gossip_as_alertmanager(nodes, ago_s)
        nodes.post({"i": "a"}, began_s=60, only=0)
        nodes.pass_s(10)
    assert got(nodes, "chat") == messages


def test_a_node_with_an_empty_data_directory_counts_an_entry_of_alertmanager_for_the_present_destination():
    with nodes_of(count=2) as nodes:
        stop(nodes, 1)
        edit(nodes, config_of(TO_CHAT), "replace", only=0)
        gossip_as_alertmanager(nodes, 20)
        nodes.post({"i": "a"}, began_s=60, only=0)
        play(nodes, "", "", "b", "", only=0)
    assert got(nodes, "chat") == ["a b"]


# Groups that an edit has left behind


@pytest.mark.parametrize(("kind", "resolutions"), [("webhook", 2), ("slack", 1)])
def test_a_group_with_another_key_is_notified_as_new_and_a_chat_gets_only_its_resolution(kind, resolutions):
    with one_receiver(kind) as nodes:
        fire(nodes, "a")
        nodes.pass_s(5)
        edit_route(nodes, group_by=["g", "severity"])
        nodes.pass_s(5)
        assert received(nodes) == ["a", "a"]
        resolve(nodes, "a")
        nodes.pass_s(25)
        assert received(nodes)[2:] == ["-a"] * resolutions


def test_one_node_resolves_a_group_that_was_left_behind():
    with one_receiver("webhook", 2) as nodes:
        fire(nodes, "a")
        nodes.pass_s(5)
        edit_route(nodes, receiver="backup")
        resolve(nodes, "a")
        nodes.pass_s(30)
        assert received(nodes) == ["a", "-a"]


def test_a_group_that_keeps_some_alerts_resolves_when_those_have_ended_and_its_next_alert_pages():
    with one_receiver("webhook") as nodes:
        nodes.until(150)  # After a start, a resolution waits for the alerts that the group lacks.
        fire(nodes, "a b")
        nodes.pass_s(5)
        edit_route(nodes, routes=[{"matchers": ["i=b"], "receiver": "backup"}])
        resolve(nodes, "a")
        nodes.pass_s(15)
        fire(nodes, "a")
        nodes.pass_s(5)
        assert received(nodes) == ["a b", "-a", "a"]


def test_the_health_check_names_an_incident_that_may_stay_open_for_twice_the_repeat_interval():
    with nodes_of(config_of(repeat_interval="1m"), maintenance_s=60) as nodes:
        play(nodes, "a")
        edit(nodes, config_of(TO_CHAT, repeat_interval="1m"))
        nodes.until_elapsed(115)
        assert "may stay open" in str(nodes.get("cluster")["warnings"])
        nodes.freeze_s(60)  # The maintenance finds the entry expired, and removes it an hour later.
        nodes.freeze_s(3600)
        assert "may stay open" not in str(nodes.get("cluster")["warnings"])


@pytest.mark.parametrize(
    ("old", "new", "period"),
    [("warning", "warning", 2), ("warning", "error", 1), ("critical", "critical", 2)],
)
def test_under_a_rate_limit_a_new_alert_queues_behind_the_duplicates_that_are_as_severe(old, new, period):
    """The duplicates fill two periods. The messages of one period leave together, and arrive in any order."""
    with nodes_of(config_of(group_by="[i]"), "receivers: {pager: {pace: 5/10s}}") as nodes:
        nodes.post(*({"i": letter, "severity": old} for letter in "abcdefghij"))
        nodes.until_elapsed(30)
        assert len(got(nodes)) == 10
        edit(nodes, config_of(TO_CHAT, group_by="[i]"))
        nodes.pass_s(2)
        nodes.post({"i": "x", "severity": new})
        nodes.pass_s(25)
    assert [(at_s - 30) // 10 for at_s, message in got_at(nodes, "chat") if message == "x"] == [period]
