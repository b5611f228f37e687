"""Flushes out of turn, repeats, and what the history says of a notification."""

from datetime import datetime

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, REJECTED
from tests.support.services.slack import SlackService
from tests.unit.notify.nflog_files import read_nflog, stop
from tests.unit.notify.one_group import (
    FALLBACK,
    NO_RESOLUTIONS,
    ONLY_CHANGES,
    WEBHOOK,
    WITH_CHAT,
    acknowledge,
    config_of,
    got,
    got_at,
    nodes_of,
    play,
    post,
)

# Flushes out of turn


def mute_a_briefly(nodes: Nodes) -> None:
    """The end of a mute that has stopped the retries for an alert causes a flush out of turn."""
    nodes.silence("i=a", for_s=12)
    nodes.pass_s(20)


def test_a_flush_out_of_turn_passes_over_an_integration_that_has_its_alert():
    with nodes_of(config_of(WITH_CHAT, group_interval="2m")) as nodes:
        nodes.hosts["chat"].respond(DOWN)
        play(nodes, "a")
        nodes.silence("i=a", for_s=22)
        nodes.pass_s(20)
        nodes.hosts["chat"].respond(None)
        play(nodes, "b", each_s=100)
    assert (got_at(nodes), got_at(nodes, "chat")) == ([(1, "a"), (121, "a b")], [(35, "a b")])


def test_a_flush_out_of_turn_passes_over_a_fallback_that_has_its_alert():
    with nodes_of(config_of(group_interval="2m"), FALLBACK) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=20)
        nodes.silence("i=a", for_s=22)
        nodes.pass_s(20)
        play(nodes, "b", each_s=90)
    assert got_at(nodes, "sms") == [(11, "a"), (121, "a b")]


def test_a_flush_out_of_turn_is_also_for_an_integration_that_has_failed_until_that_has_caught_up():
    with nodes_of(config_of(WITH_CHAT, group_interval="2m")) as nodes:
        nodes.hosts["pager"].respond(None, REJECTED, None)
        nodes.hosts["chat"].respond(DOWN)
        play(nodes, "a", "b", each_s=65)
        mute_a_briefly(nodes)
        post(nodes, "c")
        mute_a_briefly(nodes)
        nodes.until_elapsed(250)
    assert got_at(nodes) == [(1, "a"), (145, "a b"), (241, "a b c")]


# Alerts that end while they are retried


@pytest.mark.parametrize(("alerts", "messages"), [("-a", ["a", "-a"]), ("-a b", ["a b", "-a b"])])
def test_an_alert_that_has_ended_before_it_arrived_is_sent_as_firing_and_then_resolved(alerts, messages):
    with nodes_of(config_of(group_interval="1m")) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=55)
        play(nodes, alerts)
        nodes.hosts["pager"].respond(None)
        nodes.pass_s(15)
    assert got(nodes) == messages


# Repeats


def test_the_repeat_counts_from_the_last_message_that_has_listed_all_alerts_and_explain_knows_it():
    with nodes_of(config_of(repeat_interval="55s"), ONLY_CHANGES) as nodes:
        play(nodes, "a", "b", each_s=20)
        _, (explained,) = nodes.explain("i=a")
        forecast = datetime.fromisoformat(explained["groups"][0]["integrations"][0]["nextTold"]["at"])
        assert round(forecast.timestamp() - nodes.nodes[0].now_ns() / 1e9) == 61 - 40
        nodes.pass_s(30)
    assert got_at(nodes) == [(1, "a"), (21, "b"), (61, "a b")]


def test_the_entry_of_a_fallback_lasts_for_weeks_because_no_repeat_renews_it():
    with nodes_of(extra=FALLBACK) as nodes:
        nodes.hosts["pager"].respond(None, REJECTED)
        play(nodes, "a", "b")
        stop(nodes)
    hours = {
        name: (entry.expires_at_ns - entry.timestamp_ns) / 3600e9 for name, entry in read_nflog(nodes).items()
    }
    assert (hours["pager"], hours["sms (fallback of pager)"]) == (2, 30 * 24)


# The history


def notifications(nodes: Nodes) -> list[dict]:
    """The history's entries of delivered notifications, the oldest first."""
    nodes.pass_s(2)
    return [entry for entry in reversed(nodes.get("history")["entries"]) if entry["event"] == "notified"]


def test_the_history_says_why_each_message_was_sent(tmp_path):
    with nodes_of(config_of(repeat_interval="55s"), FALLBACK).with_histories(tmp_path) as nodes:
        play(nodes, "a")
        for then in ("", "b"):
            acknowledge(nodes, "a", atMost="35s")
            nodes.pass_s(40)
            play(nodes, then)
        nodes.pass_s(60)
        nodes.hosts["pager"].respond(REJECTED)
        play(nodes, "c")
        assert [entry["reason"] for entry in notifications(nodes)] == [
            "first notification",
            "an acknowledgement has ended",
            "new alerts added",
            "repeat interval elapsed",
            "first notification, as the fallback of pager",
        ]


@pytest.mark.parametrize(
    ("pager", "resolved"), [(WEBHOOK, [0, 1, 1]), (NO_RESOLUTIONS, [0, 0])], ids=["with", "without"]
)
def test_the_history_has_resolutions_only_with_send_resolved(tmp_path, pager, resolved):
    with nodes_of(config_of(pager)).with_histories(tmp_path) as nodes:
        play(nodes, "a", "-a b", "-b")
        assert [entry["resolved"] for entry in notifications(nodes)] == resolved


def test_the_history_has_the_attempts_of_a_message_and_only_the_alerts_that_it_has_listed(tmp_path):
    with nodes_of(extra=ONLY_CHANGES).with_histories(tmp_path) as nodes:
        nodes.hosts["pager"].respond(None, DOWN, None)
        play(nodes, "a", "b")
        _, entry = notifications(nodes)
    assert (entry["attempts"], [alert["labels"] for alert in entry["alerts"]]) == (2, [{"i": "b"}])


def test_the_history_says_that_a_message_was_cut_and_what_has_not_worked(tmp_path):
    slack = """slack_configs: [{api_url: 'http://slack/hook', title: '{{ index .Alerts 99 }}',
        text: '{{ range .Alerts }}{{ .Annotations.text }}{{ end }}'}]"""
    nodes = nodes_of(config_of(slack)).with_histories(tmp_path)
    nodes.serve("slack", SlackService)
    with nodes:
        nodes.post({"i": "a"}, {"i": "b"}, annotations={"text": "x" * 5000})
        (entry,) = notifications(nodes)
    assert entry["reason"] == "first notification, cut to fit"
    assert "out of range" in entry["warning"]
