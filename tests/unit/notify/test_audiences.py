"""An entry of the notification log counts for the audience that it was written for, whatever is edited."""

import pytest

from tests.support.edits import DB1, DB2, config, edit, end, fire_for, heard, hook
from tests.support.nodes import Nodes

HOSTS = "chat pager gateway trial"
WAYS = pytest.mark.parametrize("how", ["reload", "restart", "kill"])
ONCE = ["firing", "resolved"]


def with_token(token: str, **keys) -> dict:
    return hook("gateway", http_config={"authorization": {"credentials": token}}, **keys)


def outage_with_edit(nodes: Nodes, text: str, how: str = "reload") -> None:
    fire_for(nodes, 3, DB1)
    edit(nodes, text, how)
    fire_for(nodes, 5, DB1)
    end(nodes, DB1)


@WAYS
@pytest.mark.parametrize(
    "edited",
    [
        config({"team": ["pager", "chat"]}),
        config({"ops": ["pager", "chat"]}, to="ops"),
        config({"team": ["pager", hook("chat", timeout="7s", max_alerts=9)]}),
        config({"team": ["pager", hook("chat", http_config={"authorization": {"credentials": "new"}})]}),
    ],
    ids=["inserted", "renamed", "timeout", "password"],
)
def test_a_new_destination_is_told_and_the_old_one_only_of_the_end(edited, how):
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        outage_with_edit(nodes, edited, how)
        assert heard(nodes, "chat") == heard(nodes, "pager") == ONCE


@WAYS
def test_another_address_at_the_same_position_is_told(how):
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        outage_with_edit(nodes, config({"team": ["pager"]}), how)
        assert (heard(nodes, "chat"), heard(nodes, "pager")) == (["firing"], ONCE)


@WAYS
def test_a_renamed_receiver_gets_the_resolution_that_was_due(how):
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        end(nodes, DB1, then_s=5)
        edit(nodes, config({"ops": ["chat"]}, to="ops"), how)
        if how == "kill":  # That may lose a resolution, which Prometheus repeats.
            end(nodes, DB1)
        nodes.pass_s(300)
        assert heard(nodes, "chat") == ONCE


@WAYS
def test_the_resolution_of_a_silenced_alert_follows_its_destination(how):
    with Nodes(config({"team": ["chat"]}, repeat_interval="5m"), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        nodes.silence("instance=db1", for_s=7200)
        fire_for(nodes, 70, DB1)
        edit(nodes, config({"team": ["pager", "chat"]}, repeat_interval="5m"), how)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1, then_s=3600)
        assert (heard(nodes, "chat"), heard(nodes, "pager")) == (ONCE, [])


def test_a_second_token_at_one_gateway_is_another_reader():
    with Nodes(config({"team": [with_token("red", send_resolved=False)]}), receivers=HOSTS) as nodes:
        outage_with_edit(
            nodes, config({"team": [with_token("blue"), with_token("red", send_resolved=False)]})
        )
        assert heard(nodes, "gateway") == ["firing", "firing", "resolved"]


def test_a_gateway_is_told_again_if_the_route_names_another_of_its_receivers():
    receivers = {"team": ["gateway"], "ops": ["gateway"]}
    with Nodes(config(receivers), receivers=HOSTS) as nodes:
        outage_with_edit(nodes, config(receivers, to="ops"))
        assert heard(nodes, "gateway") == ["firing", "firing", "resolved", "resolved"]


@WAYS
def test_a_receiver_that_shares_a_gateway_is_not_told_again_under_a_new_name(how):
    with Nodes(config({"team": ["gateway"], "ops": ["gateway"]}), receivers=HOSTS) as nodes:
        outage_with_edit(nodes, config({"a/team": ["gateway"], "ops": ["gateway"]}, to="a/team"), how)
        assert heard(nodes, "gateway") == ONCE


@pytest.mark.parametrize(
    ("how", "count", "names"),
    [("reload", 1, ["team ops", "ops"]), ("restart", 1, ["ops web"]), ("replace", 3, ["team ops", "ops"])],
)
def test_a_merger_at_a_gateway_pages_the_other_receiver_and_closes_both_incidents(names, how, count):
    first = "team" if len(names) > 1 else "team ops"
    texts = [
        config({name: ["gateway"] for name in each.split()}, to=each.split()[0]) for each in (first, *names)
    ]
    with Nodes(texts[0], count, HOSTS) as nodes:
        for text in texts[1:]:
            for index in range(count):
                fire_for(nodes, 3, DB1)
                edit(nodes, text, how, only=index)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "gateway") == ["firing", "firing", "resolved", "resolved"]


def test_a_destination_that_is_put_back_is_not_told_again():
    both = config({"team": ["chat", "pager"]})
    with Nodes(both, receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"team": ["pager"]}))
        outage_with_edit(nodes, both, "restart")
        assert heard(nodes, "chat") == heard(nodes, "pager") == ONCE


@pytest.mark.parametrize(
    ("name", "order", "how"),
    [("team", (0, 1, 2), "reload"), ("ops", (2, 1, 0), "restart"), ("ops", (0, 1, 2), "replace")],
)
def test_a_change_rolls_through_a_cluster_without_a_duplicate(name, order, how):
    with Nodes(config({"team": ["chat"]}), 3, HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        for index in order:
            edit(nodes, config({name: ["pager", "chat"]}, to=name), how, only=index)
            fire_for(nodes, 4, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == heard(nodes, "pager") == ONCE


@pytest.mark.parametrize("trial", [0, 1])
def test_a_trial_member_swallows_no_page_and_nobody_takes_turns(trial):
    with Nodes(config({"team": ["pager"]}), 2, HOSTS) as nodes:
        edit(nodes, config({"team": ["trial"]}), only=trial)
        fire_for(nodes, 10, DB1)
        fire_for(nodes, 10, DB1, DB2)
        end(nodes, DB1, DB2)
        assert heard(nodes, "pager") == heard(nodes, "trial") == ["firing", "firing", "resolved"]


def test_members_whose_routes_share_a_group_out_differently_do_not_take_turns():
    receivers = {"team": [hook("pager", send_resolved=False)]}
    with Nodes(config(receivers), 2, HOSTS) as nodes:
        fire_for(nodes, 3, DB1, DB2)
        edit(nodes, config(receivers, above=[{"matchers": ["instance=db2"]}]), only=0)
        for _ in range(10):
            end(nodes, DB1, then_s=0)
            fire_for(nodes, 1, DB2)
        assert heard(nodes, "pager") == ["firing", "firing"]


@WAYS
def test_an_entry_follows_a_new_name_and_then_a_new_password(how):
    with Nodes(config({"team": [with_token("old")]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"ops": [with_token("old")]}, to="ops"))
        outage_with_edit(nodes, config({"ops": [with_token("new")]}, to="ops"), how)
        assert heard(nodes, "gateway") == ONCE
