"""What a fallback gets and when, while its receiver fails, recovers and fails again."""

import pytest

from tests.support.fallbacks import (
    CONFIG,
    DOWN,
    EXTRA,
    OTHER,
    REFUSED,
    A,
    B,
    fail_once,
    fail_only_a,
    pager_down,
    reason,
    regroup,
    with_pager_down,
)
from tests.support.nodes import Nodes
from tests.support.services.base import as_text

C = {"i": "c"}
QUIET_FROM_SECOND_90 = CONFIG.replace("1h}", "1h, routes: [{mute_time_intervals: [night]}]}") + (
    "time_intervals: [{name: night, time_intervals: [{times: [{start_time: '08:02', end_time: '24:00'}]}]}]"
)


def timeline(hook):
    return [(int(arrival.at_s), arrival.text) for arrival in hook.arrived]


def first_outage(nodes, pager, sms, *others):
    """Have A and other alerts reach the fallback, and by second 250 also the pager, which works again."""
    nodes.post(A, *others)
    nodes.until_elapsed(130)
    pager.outage = None
    nodes.until_elapsed(250)
    assert len(pager.arrived) == len(sms.arrived) == 1


@pytest.mark.parametrize(("sms_outage", "lines"), [(None, 1), (REFUSED, 0), (DOWN, 0)])
def test_the_log_says_that_the_fallback_was_notified_only_when_it_was(sms_outage, lines, caplog):
    with pager_down() as (nodes, pager, sms):
        sms.outage = sms_outage
        nodes.post(A)
        nodes.until_elapsed(130)
        pager.outage = None
        nodes.until_elapsed(300)

    assert caplog.messages.count("Notified the fallback") == lines


def test_a_long_error_is_cut_in_the_reason():
    with pager_down() as (nodes, pager, sms):
        pager.outage = as_text(403, "word " * 180)
        nodes.post(A)
        nodes.until_elapsed(5)
        assert reason(sms).endswith("...")
        assert len(reason(sms)) < 700


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_quiet_time_holds_for_the_pager_as_soon_as_the_fallback_has_got_the_alert(has_ended):
    with pager_down(interval="25s", config=QUIET_FROM_SECOND_90) as (nodes, pager, sms):
        nodes.post(A)
        nodes.until_elapsed(20)
        nodes.post(A, ends_in_s=0 if has_ended else 100_000)
        nodes.until_elapsed(160)
        pager.outage = None
        nodes.until_elapsed(300)
        assert timeline(sms) == [(120, "firing a")]
        assert pager.texts == []


def test_the_fallback_gets_a_resolution_that_follows_the_renaming_of_its_group_at_once():
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms)
        regroup(nodes)
        nodes.pass_s(1)
        nodes.post(A, ends_in_s=0)
        nodes.until_elapsed(900)
        assert sms.texts == ["firing a", "resolved a"]


@pytest.mark.parametrize(("outage", "text"), [(None, "resolved a"), (DOWN, "firing a b")])
def test_a_resolution_brings_the_new_alerts_along_only_while_the_pager_fails(outage, text):
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms)
        pager.outage = outage
        nodes.post(OTHER, B)
        nodes.post(A, ends_in_s=0)
        nodes.until_elapsed(310)
        assert sms.texts == ["firing a", text]


def test_the_end_of_an_alert_that_the_fallback_never_got_brings_no_new_alert_forward():
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms)
        nodes.post(C)
        nodes.until_elapsed(590)
        pager.outage = DOWN
        nodes.post(OTHER, B)
        nodes.post(C, ends_in_s=0)
        nodes.until_elapsed(700)
        assert sms.texts == ["firing a"]


def test_blips_between_flushes_page_nobody_once_the_pager_has_caught_up():
    with pager_down(interval="1m") as (nodes, pager, sms):
        first_outage(nodes, pager, sms)
        for _ in range(6):
            nodes.post(B, ends_in_s=30)
            nodes.pass_s(60)
        paged = [sent for arrival in pager.arrived for sent in arrival.message["alerts"]]
        assert {sent["labels"]["i"] for sent in paged if sent["status"] == "firing"} == {"a"}


def test_a_repeat_that_fails_while_other_groups_arrive_keeps_its_time_over_a_restart():
    with pager_down(interval="1m", config=CONFIG.replace("1h", "50s")) as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A)
        nodes.until_elapsed(10)
        fail_only_a(nodes)
        nodes.until_elapsed(100)
        nodes.post(OTHER)
        nodes.until_elapsed(110)
        nodes.restart(0)
        nodes.until_elapsed(190)
        assert timeline(sms) == [(180, "firing a")]


def test_a_reload_does_not_move_the_time_of_an_alert_that_never_arrived():
    with pager_down(interval="25s") as (nodes, _, sms):
        fail_once(nodes, 60)
        nodes.config = nodes.config.replace("1h", "2h")
        nodes.reload()
        nodes.until_elapsed(200)
        assert timeline(sms) == [(120, "firing a"), (120, "resolved a")]


def test_an_alert_that_never_arrived_gets_its_own_time_when_the_older_outage_ends():
    with pager_down(interval="10s") as (nodes, pager, sms):
        nodes.post(OTHER)
        nodes.until_elapsed(50)
        fail_once(nodes, 35)
        pager.outage = None
        nodes.until_elapsed(200)
        assert timeline(sms) == [(170, "firing a"), (170, "resolved a")]


@pytest.mark.parametrize("size", [1, 2])
def test_an_alert_that_never_arrived_is_not_owed_once_any_node_has_paged_its_relapse(size):
    nodes = Nodes(CONFIG.replace("5m", "10s"), size, extra=EXTRA)
    nodes.flags["cluster_share_alerts"] = False
    with with_pager_down(nodes) as (_, pager, sms):
        fail_once(nodes, 45)
        pager.outage = None
        nodes.post(A, only=size - 1)
        nodes.until_elapsed(100)
        nodes.post(A, ends_in_s=0, only=size - 1)
        nodes.until_elapsed(250)
        assert (pager.texts[0], sms.texts) == ("firing a", [])


@pytest.mark.parametrize("outage", [DOWN, REFUSED], ids=["down", "refused"])
def test_the_fallback_gets_the_relapse_of_an_alert_whose_resolution_the_pager_has_missed(outage):
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms)
        pager.outage = outage
        nodes.post(A, ends_in_s=0)
        nodes.until_elapsed(320)
        nodes.post(A)
        nodes.until_elapsed(610)
        assert sms.texts == ["firing a", "resolved a", "firing a"]


def test_a_resolution_that_the_fallback_has_just_got_does_not_put_off_a_new_alert():
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms, C)
        pager.outage = DOWN
        nodes.post(B)
        nodes.post(C, ends_in_s=0)
        nodes.until_elapsed(421)
        assert "b" in sms.texts[-1].split()


@pytest.mark.parametrize("others", [(), (C,)], ids=["alone", "beside one that fires on"])
def test_a_resolution_that_the_fallback_has_just_got_does_not_put_off_what_never_arrived(others):
    with pager_down() as (nodes, pager, sms):
        first_outage(nodes, pager, sms, {"i": "steady"})
        pager.outage = DOWN
        nodes.post(A, ends_in_s=0)
        nodes.until_elapsed(301)
        nodes.post(B, *others)
        nodes.until_elapsed(330)
        nodes.post(B, ends_in_s=0)
        nodes.until_elapsed(430)
        assert "b" in sms.texts[-1].split()


def test_a_fallback_without_resolutions_gets_a_relapse_as_its_very_first_message():
    config = CONFIG.replace("sms/'", "sms/', send_resolved: false")
    with pager_down(interval="1m", config=config) as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A)
        nodes.until_elapsed(30)
        nodes.post(A, ends_in_s=0)
        nodes.until_elapsed(70)
        pager.outage = DOWN
        nodes.post(A)
        nodes.until_elapsed(200)
        assert timeline(sms) == [(190, "firing a")]
