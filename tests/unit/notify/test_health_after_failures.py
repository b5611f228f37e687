"""What the health check, a retest, explain and the metrics say after a failure."""

import json

import pytest

from tests.support.edits import edit
from tests.support.one_receiver import (
    findings,
    fire,
    integration,
    one_receiver,
    resolve,
    respond,
)
from tests.support.services.hosts import DOWN, DROPPED, REJECTED, UNREACHABLE

TEMPLATED = integration("slack", channel="#{{ .GroupLabels.g }}")


@pytest.mark.parametrize(("outcome", "is_open"), [(UNREACHABLE, False), (DOWN, False), (DROPPED, True)])
def test_explain_leaves_open_whether_a_page_has_arrived_only_if_its_request_got_no_response(outcome, is_open):
    with one_receiver() as nodes:
        respond(nodes, outcome)
        fire(nodes, "a")
        nodes.pass_s(5)
        assert ("It is not known whether" in json.dumps(nodes.explain("i=a"))) == is_open


def test_an_accepted_resolution_leaves_a_warning_of_a_rejected_page_until_a_page_arrives():
    with one_receiver("pagerduty") as nodes:
        fire(nodes, "a")
        nodes.pass_s(1)
        respond(nodes, REJECTED, group="other")
        fire(nodes, "b", "other", ends_in_s=5)
        nodes.pass_s(15)
        resolve(nodes, "a")
        nodes.pass_s(25)
        assert "has taken only resolutions" in findings(nodes)
        fire(nodes, "c")
        nodes.pass_s(1)
        assert "has taken only resolutions" not in findings(nodes)


@pytest.mark.parametrize(("team", "is_templated"), [("slack", False), (TEMPLATED, True)])
def test_a_retest_warns_that_it_has_tried_one_address_only_if_a_template_chooses_that(team, is_templated):
    with one_receiver(team) as nodes:
        respond(nodes, REJECTED, None)
        fire(nodes, "a", ends_in_s=5)
        nodes.pass_s(25)
        status, answer = nodes.request("POST", "/receivers/retest?receiver=team")
        assert (status, "templates choose its address" in json.dumps(answer)) == (200, is_templated)


def test_an_edited_integration_keeps_its_warning_although_another_receiver_gets_its_old_settings():
    with one_receiver(routes=[{"receiver": "backup", "matchers": ["g=other"]}]) as nodes:
        respond(nodes, REJECTED, None)
        fire(nodes, "a", ends_in_s=5)
        nodes.pass_s(25)
        config = json.loads(nodes.config)
        config["receivers"] = [
            {"name": "team", **integration("slack", title="edited")},
            {"name": "backup", **integration("slack")},
        ]
        edit(nodes, json.dumps(config))
        assert "team/slack[0] has delivered nothing since it failed with other settings" in findings(nodes)


def test_a_duplicate_from_a_partition_is_blamed_on_the_lost_members():
    with one_receiver("webhook", 2) as nodes:
        nodes.pass_s(200)
        heal = nodes.cut_off(0)
        fire(nodes, "a")
        nodes.pass_s(60)
        heal()
        nodes.pass_s(100)
        counts = [
            nodes.metric("amfast_notifications_duplicated_total", node, cause="members") for node in (0, 1)
        ]
        assert sum(counts) == 1
