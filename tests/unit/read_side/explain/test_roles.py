"""A receiver that has a route and is a fallback too has two roles, and an explanation keeps them apart."""

import re

import pytest

from amfast.programs.tool.history import describe
from tests.support.escalation import CONFIG, ONLY_PAGER, A
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import fire, said

EXTRA = "receivers: {pager: {fallback: lead, fallback_after: 2m}}"
WITH_MIN_AGE = "receivers: {pager: {fallback: lead, fallback_after: 2m}, lead: {min_age: 30m}}"


def cluster(folder, count=1, config=CONFIG, extra=EXTRA):
    return Nodes(config, count, "pager lead sms", extra).with_histories(folder)


def about(nodes, word):
    return [sentence for sentence in said(nodes, "filter=host=a") if word in sentence]


@pytest.mark.parametrize("mode", ["fails", None])
def test_no_fallback_is_named_while_the_pager_works(tmp_path, mode):
    with cluster(tmp_path) as nodes:
        if mode:
            nodes.receivers["lead"].mode = mode
        nodes.post(A)
        for seconds in (200, 15_000):  # The second question comes after a repeat.
            nodes.pass_s(seconds)
            assert about(nodes, "fallback") == []
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(9000)
        assert about(nodes, "fallback") == []


def test_a_message_to_a_fallback_is_no_escalation(tmp_path):
    with cluster(tmp_path, extra=WITH_MIN_AGE) as nodes:
        nodes.receivers["pager"].mode = "refuses"
        nodes.post(A)
        nodes.pass_s(400)
        assert about(nodes, "was notified") == ["The fallback lead/webhook[0] was notified at 08:03:00Z."]


def test_both_roles_are_told_apart_the_next_morning(tmp_path):
    with cluster(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "refuses"
        fire(nodes, A, 400)
        nodes.pass_s(9000)
        assert sorted(about(nodes, "Z that it fired")) == [
            "The fallback lead/webhook[0] was notified at 08:03:00Z that it fired.",
            "lead/webhook[0] was notified at 08:01:00Z that it fired.",
        ]


def test_a_fallback_that_has_failed_too_is_named_although_it_has_a_route(tmp_path):
    with cluster(tmp_path, extra=WITH_MIN_AGE) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["lead"].mode = "fails"
        fire(nodes, A, 900)
        nodes.pass_s(9000)
        failed = "The fallback lead/webhook[0] failed as well (unexpected status code 503)."
        assert about(nodes, "failed as well") == [failed]


def test_what_a_dead_node_has_sent_to_a_fallback_is_reported_as_that(tmp_path):
    with cluster(tmp_path, 2, extra=WITH_MIN_AGE) as nodes:
        nodes.receivers["pager"].mode = "refuses"
        fire(nodes, A, 400)
        nodes.pass_s(9000)
        nodes.crash(0)
        nodes.pass_s(60)
        (alert,) = nodes.get("explain?filter=host=a", 1)["alerts"]
        (page,) = (sentence for sentence in alert["sentences"] if "Z that it fired" in sentence)
        assert page.startswith("The fallback lead/webhook[0] was notified at")


def test_a_node_that_made_up_its_name_is_called_by_its_address_throughout(monkeypatch):
    monkeypatch.setattr("amfast.model.members._RANDOM_NAME", re.compile(r"node\d"))
    with Nodes(CONFIG, 2, "pager lead sms") as nodes:
        nodes.post(A)
        answer = nodes.get("explain?filter=host=a", 1)
        (turn,) = (sentence for sentence in answer["alerts"][0]["sentences"] if "notifies first" in sentence)
        assert f"; {answer['cluster']['node']} does so" in turn
        assert answer["alerts"][0]["turn"]["node"] == "node1"


def test_the_history_says_which_failures_and_logged_messages_were_a_fallbacks(tmp_path):
    with cluster(tmp_path, 2) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["lead"].mode = "refuses"
        nodes.post(A)
        nodes.pass_s(200)
        nodes.receivers["lead"].mode = nodes.receivers["sms"].mode
        nodes.pass_s(900)
        nodes.crash(0)
        entries = nodes.get("history?event=failed&event=notified&receiver=lead", 1)["entries"]
        roles = {(entry["event"], "as the fallback of pager" in describe(entry)) for entry in entries}
        assert roles == {(event, role) for event in ("failed", "notified") for role in (False, True)}


def test_a_receiver_that_became_the_fallback_of_its_route_has_not_failed_as_one(tmp_path):
    with cluster(tmp_path, config=ONLY_PAGER.replace("receiver: pager", "receiver: lead"), extra="") as nodes:
        nodes.receivers["lead"].mode = "refuses"
        fire(nodes, A, 400)
        nodes.pass_s(9000)
        nodes.config, nodes.extra = ONLY_PAGER, EXTRA
        nodes.reload()
        assert about(nodes, "fallback") == []
