"""When an alert that an integration has got is notified again: new episodes, re-firing and corrections."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, DROPPED, REJECTED
from tests.unit.notify.nflog_files import go_entry, gossip, hashes_of, read_nflog, stop
from tests.unit.notify.one_group import (
    ESCALATION,
    FALLBACK,
    NO_RESOLUTIONS,
    ONLY_CHANGES,
    WEBHOOK,
    acknowledge,
    config_of,
    got,
    nodes_of,
    play,
    post,
    reasons,
    silence,
)

RENAMED = config_of(routes="[{matchers: ['i=~.+']}]")
"""The same alerts form a group with another key."""


def fire_acknowledged(nodes: Nodes, letter: str, then_s: float = 10) -> None:
    """Have an alert fire, and acknowledge it before its flush."""
    post(nodes, letter)
    acknowledge(nodes, letter)
    nodes.pass_s(then_s)


def reload(nodes: Nodes, config: str) -> None:
    nodes.config = config
    nodes.reload()
    nodes.pass_s(10)


# New episodes


@pytest.mark.parametrize("send_resolved", [True, False])
def test_a_new_episode_whose_last_was_never_resolved_pages_again_and_spares_the_fallback(send_resolved):
    pager = WEBHOOK if send_resolved else NO_RESOLUTIONS
    with nodes_of(config_of(pager, sms_resolves=send_resolved, group_interval="6m"), FALLBACK) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=15)
        nodes.hosts["pager"].respond(None)
        nodes.pass_s(15)
        play(nodes, "-a", each_s=320)
        play(nodes, "a", each_s=20)
    assert (got(nodes), got(nodes, "sms")) == (["a", "a"], ["a"])
    assert reasons(nodes) == ["first notification"] * 2


@pytest.mark.parametrize(("alerts", "reason"), [("a", "first notification"), ("a b", "new alerts added")])
def test_a_fallback_without_resolutions_gets_again_what_has_fired_again_at_the_pager(alerts, reason):
    """Beside an alert that the fallback knows, the notification continues the incident of their group."""
    with nodes_of(config_of(sms_resolves=False), FALLBACK) as nodes:
        nodes.hosts["pager"].respond(REJECTED, None, None, REJECTED)
        play(nodes, alerts, "", "-a", "a")
    assert (got(nodes), got(nodes, "sms")) == ([alerts, f"-{alerts}"], [alerts, alerts])
    assert reasons(nodes, "sms")[1] == reason


# Acknowledgements


def test_an_acknowledged_alert_is_no_reason_for_a_message():
    with nodes_of() as nodes:
        play(nodes, "a")
        fire_acknowledged(nodes, "b", 20)
    assert got(nodes) == ["a"]


@pytest.mark.parametrize(
    ("extra", "gap_s", "messages"), [("", 330, ["a"]), (ESCALATION, 30, ["a"]), (ESCALATION, 330, [])]
)
def test_an_acknowledged_alert_that_fires_again_always_pages_but_escalates_only_within_its_episode(
    extra, gap_s, messages
):
    with nodes_of(extra=extra) as nodes:
        play(nodes, "a", each_s=20)
        play(nodes, "-a", each_s=gap_s)
        fire_acknowledged(nodes, "a", 30)
    assert got(nodes) == ["a", "-a", *messages]


def test_an_acknowledged_alert_that_fires_again_pages_although_other_resolutions_and_an_hour_lie_between():
    with nodes_of(config_of(repeat_interval="4h")) as nodes:
        play(nodes, "a b")
        acknowledge(nodes, "ab", atMost="3h")
        play(nodes, "-a")
        nodes.freeze_s(3600)
        play(nodes, "-b", "")
        fire_acknowledged(nodes, "a")
    assert got(nodes) == ["a b", "-a b", "-b", "a"]


def test_without_resolutions_the_next_outage_pages_beside_an_acknowledged_alert():
    with nodes_of(config_of(NO_RESOLUTIONS)) as nodes:
        fire_acknowledged(nodes, "a")
        play(nodes, "-b", "b", "-b", "b")
    assert got(nodes) == ["a b", "a b"]


def test_a_short_silence_beside_an_acknowledged_alert_makes_no_duplicate():
    with nodes_of() as nodes:
        play(nodes, "a b -c")
        acknowledge(nodes, "a")
        nodes.silence("i=b", for_s=10)
        play(nodes, "-c", "", "")
    assert got(nodes) == ["a b -c"]


# Groups that a reload has given another key


def test_the_resolution_of_an_acknowledged_alert_goes_only_to_the_key_that_was_notified():
    with nodes_of() as nodes:
        play(nodes, "a")
        acknowledge(nodes, "a")
        post(nodes, "-a")
        reload(nodes, RENAMED)
        nodes.pass_s(10)
    assert got(nodes) == ["a", "-a"]
    assert {arrival.message["groupKey"] for arrival in nodes.hosts["pager"].service.arrived} == {"{}:{}"}


def test_the_new_group_pages_for_an_acknowledged_alert_that_fires_again_and_has_left_the_log():
    with nodes_of() as nodes:
        play(nodes, "a")
        acknowledge(nodes, "a")
        play(nodes, "-a", "b", "-b")
        reload(nodes, RENAMED)
        play(nodes, "a")
    assert got(nodes) == ["a", "-a", "b", "-b", "a"]


def test_a_group_that_has_its_own_entry_inherits_nothing():
    with nodes_of(RENAMED) as nodes:
        play(nodes, "b")
        reload(nodes, config_of())
        play(nodes, "a")
        acknowledge(nodes, "a")
        play(nodes, "-a")
        post(nodes, "a")
        reload(nodes, RENAMED)
        nodes.pass_s(10)
    assert got(nodes) == ["b", "b", "a b", "-a b"]


def test_the_new_group_keeps_the_resolutions_that_it_has_inherited_when_it_begins_anew():
    with nodes_of() as nodes:
        play(nodes, "a b")
        acknowledge(nodes, "ab")
        silence(nodes, "c")
        play(nodes, "-a -b")
        reload(nodes, RENAMED)
        play(nodes, "-a -b", "-a c", "b")
    assert got(nodes) == ["a b", "-a -b", "b"]


# Resolutions that the entry does not show


def test_an_alert_pages_again_after_a_resolution_that_may_have_arrived():
    with nodes_of() as nodes:
        nodes.hosts["pager"].respond(DROPPED, containing='"status":"resolved"')
        play(nodes, "a", "-a", "a", "")
    assert got(nodes) == ["a", "a"]


def test_unconfirmed_resolutions_are_all_remembered_beside_an_entry_of_yesterday():
    with nodes_of(config_of(repeat_interval="168h"), ONLY_CHANGES) as nodes:
        play(nodes, "a b c")
        nodes.freeze_s(25 * 3600)
        nodes.hosts["pager"].respond(DROPPED)
        play(nodes, "-a", "-b")
        post(nodes, "a b")
        nodes.hosts["pager"].respond(None)
        nodes.pass_s(20)
    assert got(nodes) == ["a b c", "a b"]


@pytest.mark.parametrize(("has_alertmanager_sent", "messages"), [(False, ["a"]), (True, [])])
def test_what_only_the_fallback_got_as_resolved_pages_when_it_fires_again_unless_alertmanager_has_sent_it(
    has_alertmanager_sent, messages
):
    with nodes_of(config_of(NO_RESOLUTIONS), FALLBACK, 2, peer_timeout_s=2) as nodes:
        stop(nodes, 1)
        nodes.hosts["pager"].respond(None, REJECTED)
        play(nodes, "a", "b", "", "-a -b", "")
        assert got(nodes, "sms") == ["a b", "-a -b"]
        nodes.hosts["pager"].respond(None)
        if has_alertmanager_sent:
            gossip(nodes, go_entry(nodes, "a"))
        post(nodes, "a", began_s=10)
        nodes.pass_s(20)
    assert got(nodes)[1:] == messages


@pytest.mark.parametrize(("firing", "corrections"), [("", ["a -b"]), ("c", [])])
def test_alertmanager_is_corrected_only_if_it_calls_a_group_with_an_acknowledged_alert_resolved(
    firing, corrections
):
    with nodes_of(config_of(group_interval="30s"), count=2) as nodes:
        stop(nodes, 1)
        play(nodes, "a b")
        acknowledge(nodes, "a")
        post(nodes, "-b")
        nodes.pass_s(1)
        gossip(nodes, go_entry(nodes, firing, "b"))
        nodes.pass_s(60)
        stop(nodes)
    assert got(nodes) == ["a b", *corrections]
    assert read_nflog(nodes)["pager"].firing == hashes_of(firing), (
        "Alertmanager must find nothing to resolve again"
    )


def test_an_amfast_member_that_lacks_the_acknowledged_alert_is_not_corrected():
    with nodes_of(config_of(group_interval="30s"), count=2, peer_timeout_s=2) as nodes:
        nodes.until(150)  # After a start, a resolution waits for the alerts that the member lacks.
        play(nodes, "a b", only=0)
        acknowledge(nodes, "a")
        play(nodes, "-b", each_s=60)
    assert got(nodes) == ["a b", "-b"]
