"""An incident is closed although an edit has taken its group away."""

import json

import pytest

from tests.support.edits import DB1, DB2, config, edit, end, fire_for, heard, hook
from tests.support.nodes import Nodes
from tests.support.services.on_call import OpsgenieService

PAGER = {"team": ["pager"]}
BEFORE, WIDER = config(PAGER), config(PAGER, matcher="team=~db|cache")
OLD_KEY = '{}/{team="db"}:{alertname="Down"}'
ONCE = ["firing", "resolved"]
EDITS = {
    "matchers": WIDER,
    "group_by": config(PAGER, group_by=["instance"]),
    "taken away": config(PAGER, above=[{"matchers": ["alertname=Down"]}]),
    "receiver unused": config({**PAGER, "ops": ["chat"]}, to="ops"),
    "renamed too": config({"ops": ["chat", "pager"]}, to="ops", matcher="team=~db|cache"),
}


@pytest.mark.parametrize("how", ["reload", "restart", "kill"])
@pytest.mark.parametrize("edited", EDITS.values(), ids=EDITS)
def test_the_old_group_is_resolved_when_its_last_alert_has_ended(edited, how):
    with Nodes(BEFORE, receivers="pager chat") as nodes:
        fire_for(nodes, 3, DB1, DB2)
        edit(nodes, edited, how)
        fire_for(nodes, 3, DB1, DB2)
        end(nodes, DB1, then_s=0)
        fire_for(nodes, 5, DB2)
        assert heard(nodes, "pager", OLD_KEY) == ["firing"]
        end(nodes, DB2, then_s=6)
        assert heard(nodes, "pager", OLD_KEY) == ONCE
        nodes.pass_s(900)
        firing, resolved = (
            each for each in nodes.notified if (each.group, each.receiver) == (OLD_KEY, "pager")
        )
        assert resolved.resolved == firing.firing


def test_an_alert_that_has_ended_just_before_the_edit_is_resolved():
    with Nodes(BEFORE, receivers="pager") as nodes:
        fire_for(nodes, 3, DB1)
        end(nodes, DB1, then_s=1)
        edit(nodes, WIDER)
        nodes.pass_s(300)
        assert heard(nodes, "pager") == ONCE


def test_an_old_group_outlasts_its_entry_the_collection_of_its_alerts_and_restarts():
    with Nodes(config(PAGER, repeat_interval="10m"), receivers="pager") as nodes:
        fire_for(nodes, 3, DB1, DB2)
        edit(nodes, WIDER)
        end(nodes, DB1, then_s=0)
        for how in "restart", "kill":
            fire_for(nodes, 70, DB2)
            edit(nodes, WIDER, how)
        fire_for(nodes, 1, DB2)
        end(nodes, DB2, then_s=6)
        assert [
            (len(each.firing), len(each.resolved)) for each in nodes.notified if each.group == OLD_KEY
        ] == [
            (2, 0),
            (0, 2),
        ]


@pytest.mark.parametrize("how", ["reload", "restart", "replace"])
def test_a_cluster_sends_the_resolution_once_also_without_the_node_that_paged(how):
    with Nodes(BEFORE, 3, "pager") as nodes:
        fire_for(nodes, 3, DB1)
        for index in range(3):
            edit(nodes, WIDER, how, only=index)
            fire_for(nodes, 3, DB1)
        nodes.crash(nodes.notified[0].node)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "pager", OLD_KEY) == heard(nodes, "pager", "cache") == ONCE


def test_what_a_member_opens_with_the_old_file_is_closed_after_its_death():
    with Nodes(BEFORE, 2, "pager") as nodes:
        edit(nodes, WIDER, only=0)
        fire_for(nodes, 3, DB1)
        nodes.crash(1)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "pager", OLD_KEY) == ONCE


def test_an_edit_that_is_taken_back_leaves_each_incident_to_be_closed_once():
    with Nodes(BEFORE, receivers="pager") as nodes:
        for text in WIDER, BEFORE:
            fire_for(nodes, 3, DB1)
            edit(nodes, text)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "pager", OLD_KEY) == heard(nodes, "pager", "cache") == ONCE


def test_a_group_that_keeps_only_a_silenced_alert_does_not_hold_the_incident_open():
    with Nodes(BEFORE, receivers="pager") as nodes:
        nodes.silence("instance=db2", for_s=86_400)
        fire_for(nodes, 3, DB1, DB2)
        edit(nodes, config(PAGER, above=[{"matchers": ["instance=db1"]}]))
        end(nodes, DB1, then_s=0)
        fire_for(nodes, 2, DB2)
        assert heard(nodes, "pager") == ONCE


def test_without_resolve_while_muted_a_silence_puts_the_resolution_off_as_in_any_group():
    with Nodes(BEFORE, receivers="pager", extra="receivers: {team: {resolve_while_muted: false}}") as nodes:
        fire_for(nodes, 3, DB1)
        nodes.silence("instance=db1", for_s=3600)
        edit(nodes, WIDER)
        end(nodes, DB1, then_s=3000)
        assert heard(nodes, "pager") == ["firing"]
        nodes.pass_s(700)
        assert heard(nodes, "pager") == ONCE


@pytest.mark.parametrize("mode", ["fails", "hangs"])
def test_the_resolution_is_retried_but_not_while_the_alert_is_back(mode):
    with Nodes(BEFORE, receivers="pager") as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, EDITS["taken away"])
        nodes.receivers["pager"].mode = mode
        end(nodes, DB1, then_s=700)
        fire_for(nodes, 6, DB1)
        nodes.receivers["pager"].mode = "well"
        fire_for(nodes, 10, DB1)
        assert heard(nodes, "pager") == ["firing"]
        end(nodes, DB1)
        assert heard(nodes, "pager") == ONCE


def test_a_webhook_without_send_resolved_gets_nothing():
    receivers = {"team": [hook("pager", send_resolved=False)]}
    with Nodes(config(receivers), receivers="pager") as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config(receivers, matcher="team=~db|cache"))
        end(nodes, DB1)
        assert heard(nodes, "pager", OLD_KEY) == ["firing"]
        assert nodes.get("cluster")["warnings"] == []


@pytest.mark.parametrize("how", ["reload", "restart"])
def test_an_incident_whose_destination_has_left_is_named_until_that_is_back(how, caplog):
    with Nodes(BEFORE, receivers="pager chat") as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"team": ["chat"]}), how)
        fire_for(nodes, 2, DB1)
        assert "Incidents may stay open" in caplog.text
        (warning,) = nodes.get("cluster")["warnings"]
        assert OLD_KEY in warning["text"]
        edit(nodes, config({"team": ["chat"], "unused": ["pager"]}), how)
        fire_for(nodes, 2, DB1)
        assert nodes.get("cluster")["warnings"] == []
        end(nodes, DB1)
        assert heard(nodes, "pager") == ONCE


@pytest.mark.parametrize("how", ["reload", "restart"])
def test_a_new_address_gets_the_resolution_that_was_due_as_it_may_be_the_same_service(how):
    with Nodes(BEFORE, receivers="pager chat") as nodes:
        fire_for(nodes, 3, DB1)
        end(nodes, DB1, then_s=1)
        for _ in range(2):
            edit(nodes, config({"team": ["chat"]}), how)
            nodes.pass_s(200)
        assert heard(nodes, "chat") == heard(nodes, "chat", OLD_KEY) == ["resolved"]


@pytest.mark.parametrize("how", ["reload", "restart"])
def test_an_address_that_comes_with_a_later_edit_or_another_route_inherits_nothing(how):
    with Nodes(BEFORE, receivers="pager chat vendor") as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"team": ["chat"]}, matcher="team=web"), how)
        end(nodes, DB1)
        edit(nodes, config({"team": ["vendor"]}), how)
        nodes.pass_s(600)
        assert heard(nodes, "chat") == heard(nodes, "vendor") == []


def test_a_destination_that_is_put_back_long_after_the_end_gets_its_resolution():
    with Nodes(BEFORE, receivers="pager chat") as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"team": ["chat"]}))
        end(nodes, DB1, then_s=7200)
        edit(nodes, BEFORE)
        nodes.pass_s(200)
        assert heard(nodes, "pager") == ONCE


def test_an_incident_is_not_closed_while_another_receiver_has_it_open_in_the_same_account():
    def handed_to(receiver: str) -> str:
        opsgenie = {"api_url": "http://genie/", "api_key": "key"}
        receivers = [
            {"name": name, "opsgenie_configs": [opsgenie | {"responders": [{"name": name, "type": "team"}]}]}
            for name in ("team", "ops")
        ]
        return json.dumps(
            {"route": {"receiver": receiver, "group_by": ["alertname"]}, "receivers": receivers}
        )

    with Nodes(handed_to("team")) as nodes:
        genie = nodes.serve("genie", OpsgenieService)
        nodes.post(DB1)
        nodes.pass_s(60)
        nodes.config = handed_to("ops")
        nodes.reload()
        nodes.post(DB2)
        nodes.pass_s(400)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(900)
        assert not any(call.path.endswith("/close") for call in genie.calls)
        nodes.post(DB2, ends_in_s=0)
        nodes.pass_s(400)
        assert genie.calls[-1].path.endswith("/close")
