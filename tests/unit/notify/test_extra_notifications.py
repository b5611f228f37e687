"""The limits of what is notified beyond Alertmanager: new episodes, expired alerts, repeats, and mutes."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import REJECTED
from tests.unit.notify.nflog_files import go_entry, gossip, stop
from tests.unit.notify.one_group import (
    ESCALATION,
    FALLBACK,
    NO_RESOLUTIONS,
    WEBHOOK,
    config_of,
    got,
    got_at,
    nodes_of,
    play,
    post,
    silence,
)

EXPIRING = config_of(NO_RESOLUTIONS, group_interval="1m", more="global: {resolve_timeout: 20s}")
FEATURE = "muted-alerts-in-nflog"
MUTED_FIELD = b"\x4a\x01\x07"
"""Field 9 of an entry, ``muted_alerts``, with one hash."""


@pytest.mark.parametrize(("gap_s", "messages"), [(290, ["a b"]), (310, ["a b", "a b"])])
def test_an_alert_is_in_a_new_episode_after_a_gap_of_five_minutes(gap_s, messages):
    with nodes_of(config_of(NO_RESOLUTIONS, group_interval="1m")) as nodes:
        play(nodes, "a b")
        play(nodes, "-a", each_s=gap_s)
        play(nodes, "a", each_s=61)
    assert got(nodes) == messages


# Alerts that expire between two flushes


def let_b_expire_beside_a(nodes: Nodes) -> None:
    """The alert ``b`` fires from second 10 to 30. It is now second 40, and the next flush is at 61."""
    play(nodes, "a")
    assert nodes.request("POST", "/alerts", [{"labels": {"i": "b"}}])[0] == 200
    nodes.pass_s(30)


def test_an_expired_alert_is_sent_as_firing_at_the_next_flush_and_then_as_resolved():
    with nodes_of(EXPIRING.replace(NO_RESOLUTIONS, WEBHOOK)) as nodes:
        let_b_expire_beside_a(nodes)
        nodes.pass_s(90)
    assert got_at(nodes) == [(1, "a"), (61, "a b"), (61, "a -b")]


@pytest.mark.parametrize(("silenced_s", "messages"), [(10, ["a", "a b"]), (30, ["a"])])
def test_an_expired_alert_is_not_sent_if_it_is_muted_at_the_next_flush(silenced_s, messages):
    with nodes_of(EXPIRING) as nodes:
        let_b_expire_beside_a(nodes)
        nodes.silence("i=b", for_s=silenced_s)
        nodes.pass_s(90)
    assert got(nodes) == messages


def test_an_expired_alert_is_dropped_by_an_edit_that_gives_it_another_group():
    with nodes_of(EXPIRING) as nodes:
        let_b_expire_beside_a(nodes)
        nodes.config = EXPIRING.replace("route: {", "route: {group_by: [i], ")
        nodes.reload()
        nodes.pass_s(90)
    assert got(nodes) == ["a", "a"]


# Repeats


@pytest.mark.parametrize(("latency_s", "attempts_s"), [(9, [1, 21, 41]), (11, [1, 41])])
def test_a_flush_does_not_repeat_a_message_that_came_after_half_of_the_interval(latency_s, attempts_s):
    with nodes_of(config_of(group_interval="20s", repeat_interval="20s")) as nodes:
        nodes.hosts["pager"].latency_s = latency_s
        play(nodes, "a", each_s=45)
    assert [round(attempt.at_s) for attempt in nodes.hosts["pager"].attempts] == attempts_s


@pytest.mark.parametrize(("later_s", "seconds"), [(52, [1]), (56, [1, 57])])
def test_a_member_repeats_the_message_of_another_after_nine_tenths_of_the_interval(later_s, seconds):
    with nodes_of(config_of(group_interval="1m", repeat_interval="1m"), count=2, peer_timeout_s=0.5) as nodes:
        play(nodes, "a", only=0, each_s=later_s)
        play(nodes, "a", only=1, each_s=3)
    assert [at_s for at_s, _ in got_at(nodes)] == seconds


# After a mute


def mute_for_a_flush(nodes: Nodes, letters: str, meanwhile: str = "") -> None:
    silence_id = silence(nodes, letters)
    play(nodes, meanwhile)
    nodes.expire(silence_id)
    nodes.pass_s(20)


def test_an_alert_that_a_message_has_left_out_is_notified_after_its_mute():
    with nodes_of() as nodes:
        play(nodes, "a")
        mute_for_a_flush(nodes, "a", meanwhile="b")
    assert got(nodes) == ["a", "b", "a b"]


@pytest.mark.parametrize(("features", "messages"), [(FEATURE, ["a b c", "a b"]), ("", ["a b c"])])
def test_with_the_feature_an_alert_that_flaps_beside_a_muted_one_is_notified_when_it_returns(
    features, messages
):
    with nodes_of(config_of(NO_RESOLUTIONS), features=features) as nodes:
        play(nodes, "a b c")
        silence(nodes, "c")
        play(nodes, "-a", "a")
    assert got(nodes) == messages


@pytest.mark.parametrize(("extra", "host"), [(ESCALATION, "pager"), (FALLBACK, "sms")])
def test_the_feature_does_not_notify_an_escalation_receiver_or_a_fallback_again(extra, host):
    with nodes_of(extra=extra, features=FEATURE) as nodes:
        if host == "sms":
            nodes.hosts["pager"].respond(REJECTED)
        play(nodes, "a b", each_s=25)
        mute_for_a_flush(nodes, "a")
    assert got(nodes, host) == ["a b"]


def test_one_member_with_the_feature_has_another_notify_after_the_mute():
    with nodes_of(count=2, peer_timeout_s=2) as nodes:
        nodes.flags["enable_feature"] = FEATURE
        nodes.restart(1)
        nodes.pass_s(15)
        post(nodes, "a")
        nodes.pass_s(10)
        mute_for_a_flush(nodes, "a")
    assert [attempt.node for attempt in nodes.hosts["pager"].attempts] == [0, 0]


def test_an_alertmanager_member_with_the_feature_has_a_node_without_it_notify_after_the_mute():
    with nodes_of(count=2) as nodes:
        stop(nodes, 1)
        play(nodes, "a")
        silence_id = silence(nodes, "a")
        nodes.pass_s(10)
        gossip(nodes, go_entry(nodes, unknown=MUTED_FIELD))
        nodes.expire(silence_id)
        nodes.pass_s(20)
    assert got(nodes) == ["a", "a"]


def test_while_an_alertmanager_member_renews_the_entry_no_node_repeats_and_explain_has_the_last_renewal():
    with nodes_of(config_of(repeat_interval="25s"), count=2) as nodes:
        stop(nodes, 1)
        play(nodes, "a b", each_s=5)
        silence(nodes, "b")
        for renewal_s in (15, 30, 45):
            nodes.until_elapsed(renewal_s)
            gossip(nodes, go_entry(nodes, firing="a", unknown=MUTED_FIELD))
        nodes.until_elapsed(65)
        assert got(nodes) == ["a b"]
        _total, (alert,) = nodes.explain("i=a")
        assert "was notified at 2027-01-15T08:01:15Z" in " ".join(alert["sentences"])
        nodes.until_elapsed(80)
        assert got(nodes) == ["a b", "a"]
