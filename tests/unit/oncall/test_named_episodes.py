"""An acknowledgement covers the episodes that were named, and nothing else."""

from copy import replace
from typing import Any

import pytest

from amfast.model.silence import Silence
from amfast.oncall.episode_ends import EpisodeEnds
from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import (
    ADA,
    CONFIG,
    DB1,
    DB2,
    DB3,
    QUIET,
    SELDOM,
    WORSE,
    ack,
    active,
    after,
    path,
    post_silence,
    states,
)


def test_another_combination_of_the_values_and_a_further_label_are_not_covered() -> None:
    with Nodes(CONFIG, 2) as nodes:
        disk = {"alertname": "Disk", "instance": "a", "mount": "/x"}
        nodes.post(disk, disk | {"instance": "b", "mount": "/y"})
        ack(nodes, "alertname=Disk")
        nodes.post(disk | {"mount": "/y"}, disk | {"team": "other"})
        nodes.pass_s(2)
        assert active(nodes, 0) == active(nodes, 1) == ["a/x", "a/y"]


@pytest.mark.parametrize(("count", "config"), [(3, SELDOM), (1, QUIET)], ids=["with resolutions", "without"])
def test_the_next_episode_of_one_alert_pages_while_the_other_stays_acknowledged(
    config: str, count: int
) -> None:
    with Nodes(config, count) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(320)
        nodes.post(DB1)
        assert [active(nodes, node) for node in range(count)] == [["db1"]] * count
        assert after(nodes, 600) == [("12", "")]


def test_a_relapse_is_notified_although_another_message_has_come_between() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        for alert in (DB1, DB2):
            nodes.post(alert, ends_in_s=0)
            nodes.pass_s(70)
        nodes.restart(0)
        nodes.post(DB1)
        assert after(nodes, 600) == [("1", "")]


def test_muted_alerts_are_left_out_and_counted_unless_they_are_asked_for() -> None:
    inhibited = (
        CONFIG + "inhibit_rules: [{source_matchers: [alertname=Rack], target_matchers: [instance=db3]}]"
    )
    with Nodes(inhibited) as nodes:
        nodes.silence("instance=db2", for_s=100)
        nodes.post(DB1, DB2, DB3, {"alertname": "Rack"})
        (made,) = ack(nodes)
        assert (made["alerts"], made["leftOut"]) == (1, {"silenced": 1, "inhibited": 1, "muted": 0})
        status, reason = nodes.request("POST", path("instance=db2"), ADA)
        assert (status, "1 silenced" in reason) == (404, True)
        assert nodes.request("POST", path("instance=db2") + "&silenced=true", ADA)[0] == 200


def test_a_receiver_selects_and_a_time_interval_leaves_out() -> None:
    config = """
route: {receiver: page, routes: [{receiver: db, matchers: [instance=db1]},
        {receiver: db, matchers: [instance=db2], mute_time_intervals: [always]}]}
receivers: [{name: page}, {name: db}]
time_intervals: [{name: always, time_intervals: [{years: ['2000:2100']}]}]
"""
    with Nodes(config) as nodes:
        nodes.post(DB1, DB2, DB3)
        (made,) = nodes.request("POST", "/acknowledgements?receiver=db", ADA)[1]
        assert (active(nodes), made["leftOut"]["muted"]) == (["db2", "db3"], 1)


def test_an_alert_of_another_receiver_is_not_said_to_be_over() -> None:
    with Nodes("{route: {receiver: page}, receivers: [{name: page}, {name: sms}]}") as nodes:
        nodes.post(DB1)
        status, answer = nodes.request("POST", "/acknowledgements?receiver=sms", ADA)
        assert (status, answer.split(",")[0]) == (404, "no such alert fires in a route to that receiver")


def test_a_route_that_notifies_nobody_does_not_make_a_muted_alert_seen() -> None:
    config = """
route: {receiver: nobody, routes: [
        {receiver: page, matchers: [instance=db2], mute_time_intervals: [always], continue: true}, {receiver: nobody}]}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}, {name: nobody}]
time_intervals: [{name: always, time_intervals: [{years: ['2000:2100']}]}]
"""
    with Nodes(config) as nodes:
        nodes.post(DB1, DB2)
        (made,) = ack(nodes)
        assert (active(nodes), made["leftOut"]["muted"]) == (["db2"], 1)


@pytest.mark.parametrize("knows_annotations", [True, False])
@pytest.mark.parametrize("after_s", [60, 400], ids=["running", "ended"])
def test_a_prolonged_acknowledgement_covers_no_further_alert(after_s: int, knows_annotations: bool) -> None:
    with Nodes(CONFIG) as nodes:
        disk = {"alertname": "Disk", "instance": "a", "mount": "/x"}
        nodes.post(disk, disk | {"instance": "b", "mount": "/y"})
        (made,) = ack(nodes, "alertname=Disk", atMost="5m")
        nodes.pass_s(after_s)
        silence = nodes.get(f"silence/{made['silenceID']}") | {"endsAt": "2027-01-15T20:00:00Z"}
        if not knows_annotations:
            del silence["annotations"]
        assert nodes.request("POST", "/silences", silence)[0] == 200
        nodes.post(disk | {"mount": "/y"})
        nodes.pass_s(30)
        assert active(nodes) == ["a/y"]


def test_the_undo_of_a_second_acknowledgement_notifies_nobody() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(120)
        ack(nodes, createdBy="bob")
        nodes.pass_s(2)
        assert nodes.request("DELETE", path())[0] == 200
        assert (after(nodes, 600), active(nodes)) == ([], [])


def test_a_later_acknowledgement_replaces_the_earlier_one_for_its_alerts_only() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes, atMost="4d")
        ack(nodes, "instance=db1", atMost="5m")
        assert after(nodes, 290) == []
        assert (after(nodes, 100), active(nodes)) == ([("12", "")], ["db1"])


def test_taking_back_one_alert_keeps_another_that_is_in_a_gap() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        ack(nodes)
        nodes.post(DB2, ends_in_s=0)
        assert nodes.request("DELETE", path("instance=db1"))[0] == 200
        nodes.post(DB2)
        assert active(nodes) == ["db1"]


def test_taking_back_one_alert_of_karma_keeps_the_other() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        post_silence(nodes, comment="ACK! me")
        assert nodes.request("DELETE", path("instance=db1"))[0] == 200
        assert active(nodes) == ["db1"]


@pytest.mark.parametrize(("after_s", "pages"), [(5, []), (40, [("1", "")])])
def test_an_undo_within_seconds_notifies_nobody(after_s: int, pages: list[object]) -> None:
    with Nodes(SELDOM, 2) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        (made,) = ack(nodes)
        nodes.pass_s(after_s)
        nodes.expire(made["silenceID"])
        assert after(nodes, 300) == pages


def test_the_rules_for_silences_shorten_the_default_deadline_and_refuse_no_plain_one() -> None:
    with Nodes(CONFIG, extra="silences: {max_duration: 1h, must_name_one_of: [team]}") as nodes:
        nodes.post(DB1)
        assert ack(nodes)[0]["endsAt"].startswith("2027-01-15T09:00:")
        assert nodes.request("POST", path(), ADA | {"atMost": "2h"})[0] == 400


@pytest.mark.parametrize("name", ["Watchdog", "Alive"])
def test_a_heartbeat_needs_a_confirmation(name: str) -> None:
    with Nodes(CONFIG, extra="expect: [{name: prod, matchers: [alertname=Alive], within: 5m}]") as nodes:
        nodes.post({"alertname": name})
        assert (nodes.request("POST", path(f"alertname={name}"), ADA)[0], states(nodes)) == (409, [])
        assert nodes.request("POST", path(f"alertname={name}") + "&confirm=true", ADA)[0] == 200


def test_a_heartbeat_beside_other_alerts_is_left_out_and_named() -> None:
    with Nodes(CONFIG) as nodes:
        for name in ("Watchdog", "Down"):
            nodes.post({"alertname": name, "instance": name, "cluster": "prod"})
        status, (made,) = nodes.request("POST", path("cluster=prod"), ADA)
        assert (status, made["alerts"], made["heartbeats"]) == (200, 1, ["Watchdog"])
        assert "notAllowed" not in made
        assert active(nodes) == ["Watchdog"]


@pytest.mark.usefixtures("without_sharing")
@pytest.mark.parametrize("has_had_it", [False, True])
def test_a_node_that_lacks_the_alert_ends_none(has_had_it: bool) -> None:
    with Nodes(SELDOM, 2) as nodes:
        nodes.post(DB1, only=0)
        if has_had_it:
            nodes.post(DB1, ends_in_s=100, only=1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(1200)
        nodes.crash(0)
        nodes.pass_s(1200)
        assert states(nodes, 1) == ["active"]


def test_one_that_names_no_alerts_covers_what_it_matches_until_the_last_episode_has_ended() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        post_silence(nodes, annotations={"amfast_acknowledged": "2027-01-15T08:00:30.000Z"})
        nodes.post(DB2)
        assert after(nodes, 60) == []
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        nodes.post(DB2, ends_in_s=0)
        nodes.pass_s(290)
        assert states(nodes) == ["active"]
        nodes.pass_s(30)
        assert states(nodes) == ["expired"]


@pytest.mark.parametrize(("fires_again", "state"), [(False, "expired"), (True, "active")])
def test_one_that_names_no_alerts_ends_also_if_they_resolved_before_a_restart(
    fires_again: bool, state: str
) -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        post_silence(nodes, annotations={"amfast_acknowledged": "2027-01-15T08:00:30.000Z"})
        nodes.pass_s(60)
        nodes.post(DB1, ends_in_s=0)
        nodes.restart(0)
        nodes.pass_s(280)
        assert states(nodes) == ["active"]
        if fires_again:
            nodes.post(DB1)
        nodes.pass_s(40)
        assert states(nodes) == [state]


def test_a_group_is_not_called_resolved_while_an_alert_fires_that_was_acknowledged_unseen() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        nodes.post(DB2)
        ack(nodes)
        assert after(nodes, 200) == []
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 600) == [("2", "1")]


@pytest.mark.parametrize("by_group", [False, True])
def test_an_alert_can_be_taken_back_in_a_gap(by_group: bool) -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        ack(nodes)
        (group,) = nodes.request("GET", "/alerts/groups/summary")[1]["groups"]
        nodes.post(DB1, ends_in_s=0)
        target = f"/acknowledgements?id={group['id']}" if by_group else path("instance=db1")
        assert nodes.request("DELETE", target)[0] == 200
        nodes.post(DB1)
        assert active(nodes) == ["db1", "db2"][: 1 + by_group]


def test_an_alert_can_be_taken_back_in_a_gap_after_the_node_has_removed_it() -> None:
    with Nodes(SELDOM, gc_s=30.0) as nodes:
        nodes.post(DB1, DB2)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(200)
        assert len(nodes.nodes[0].app.store) == 1
        assert nodes.request("DELETE", path("instance=db1"))[0] == 200
        nodes.post(DB1)
        assert active(nodes) == ["db1"]


@pytest.mark.parametrize("named", ["alertname=HostDown", "instance=db1"])
def test_an_alert_in_a_gap_is_acknowledged_while_the_last_page_says_that_it_fires(named: str) -> None:
    with Nodes(CONFIG.replace("group_interval: 1m", "group_interval: 5m")) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(40)
        nodes.post(DB1, ends_in_s=0)
        ack(nodes, named)
        nodes.post(DB1)
        assert "db1" not in active(nodes)


def test_an_alert_in_a_gap_is_not_acknowledged_if_nobody_has_heard_of_it() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1, DB2)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(40)
        ack(nodes)
        nodes.post(DB1)
        assert active(nodes) == ["db1"]


WITH_CHAT = CONFIG.replace('/"}', '/"}, {url: "http://page/", send_resolved: false}')


@pytest.mark.parametrize(
    "config", [WITH_CHAT, QUIET, QUIET.replace("[alertname]", "[instance]")], ids=range(3)
)
def test_a_host_that_has_recovered_is_not_acknowledged_with_the_others(config: str) -> None:
    with Nodes(config) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(40)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(70)
        ack(nodes)
        nodes.post(DB1)
        assert active(nodes) == ["db1"]


@pytest.mark.parametrize("config", [CONFIG, QUIET], ids=["with resolutions", "without"])
def test_a_lone_alert_can_be_acknowledged_in_a_gap_that_a_flush_has_seen(config: str) -> None:
    with Nodes(config) as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(70)
        ack(nodes)
        nodes.post(DB1)
        assert active(nodes) == []


def test_a_later_acknowledgement_replaces_the_earlier_one_of_an_alert_in_a_gap() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(40)
        ack(nodes, atMost="3m")
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(70)
        ack(nodes)
        nodes.post(DB1)
        nodes.pass_s(300)
        assert active(nodes) == []


def test_a_pager_that_has_taken_nothing_still_fails_after_an_acknowledgement() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(900)
        assert nodes.get("cluster")["health"] == "failing"
        nodes.receivers["page"].mode = "well"
        nodes.post({"alertname": "Other"})
        nodes.pass_s(60)
        assert nodes.get("cluster")["health"] == "ok"


def test_the_next_episode_pages_although_the_node_was_restarted_just_before() -> None:
    with Nodes(QUIET) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        nodes.restart(0)
        nodes.pass_s(60)
        nodes.post(DB1)
        nodes.pass_s(120)
        assert [len(message.firing) for message in nodes.notified] == [2, 2]


@pytest.mark.parametrize("stopped_after_s", range(295, 320, 3))
def test_the_next_episode_pages_although_the_node_stopped_just_as_the_last_one_ended(
    stopped_after_s: int,
) -> None:
    with Nodes(QUIET) as nodes:
        nodes.post(DB1)
        nodes.pass_s(61)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(stopped_after_s)
        nodes.restart(0)
        nodes.pass_s(600)
        nodes.post(DB1)
        assert after(nodes, 120) == [("1", "")]


def test_a_new_outage_of_an_expired_alert_pages_although_a_member_is_dead() -> None:
    with Nodes(QUIET, 2) as nodes:
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(60)
        ack(nodes)
        nodes.crash(1)
        nodes.pass_s(1200)
        nodes.post(DB1, only=0)
        assert after(nodes, 100) == [("1", "")]


def test_a_next_outage_is_news_to_a_pager_that_has_failed_to_take_the_resolution() -> None:
    with Nodes(SELDOM, 1) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        mode, nodes.receivers["page"].mode = nodes.receivers["page"].mode, "fails"
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(900)
        nodes.post(DB1)
        nodes.pass_s(100)
        nodes.receivers["page"].mode = mode
        assert after(nodes, 300) == [("1", "")]


@pytest.mark.parametrize("hidden_by", ["a silence", "a long interval"])
def test_a_next_outage_pages_although_no_flush_could_send_the_resolution(hidden_by: str) -> None:
    with Nodes(SELDOM if hidden_by == "a silence" else SELDOM.replace("1m", "15m")) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        if hidden_by == "a silence":
            nodes.silence("instance=db1", for_s=900)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        nodes.post(DB1)
        assert after(nodes, 1800) == [("1", "")]


def test_the_resolution_is_sent_after_a_reload_has_renamed_the_group() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.config = SELDOM.replace("[alertname]", "[instance]")
        nodes.reload()
        assert after(nodes, 200) == []
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 200) == [("", "1")]


@pytest.mark.parametrize("why", ["acknowledged", "escalates", ""])
def test_without_resolutions_a_next_outage_pages_whether_or_not_somebody_is_on_call_for_it(why: str) -> None:
    config, extra = QUIET, ""
    if why == "escalates":
        config = config.replace("12h}", "12h, routes: [{receiver: page, continue: true}, {receiver: lead}]}")
        config, extra = (
            config.replace("receivers: [", "receivers: [{name: lead}, "),
            "receivers: {lead: {min_age: 1h}}",
        )
    with Nodes(config, extra=extra) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        if why == "acknowledged":
            ack(nodes, "instance=db1")
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(1800)
        nodes.post(DB1)
        assert after(nodes, 600) == [("12", "")]


def test_a_fallback_that_got_a_resolution_is_notified_of_the_relapse() -> None:
    config = SELDOM.replace(
        "receivers: [", "receivers: [{name: sms, webhook_configs: [{url: 'http://sms/'}]}, "
    )
    with Nodes(config, 1, "page sms", "receivers: {page: {fallback: sms, fallback_after: 30s}}") as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        nodes.receivers["page"].mode = "fails"
        nodes.post(DB2, ends_in_s=0)
        nodes.post(DB3)
        assert after(nodes, 200) == [("13", "2")]
        nodes.post(DB2)
        assert after(nodes, 600) == [("123", "")]


def test_the_answer_names_the_alerts_that_nobody_was_notified_of() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        nodes.post(DB2)
        for _ in range(2):
            (made,) = ack(nodes)
            assert made["notNotified"] == {"alerts": 1, "examples": [DB2], "receivers": []}
            nodes.pass_s(200)


@pytest.mark.parametrize(
    ("config", "gap_s", "named", "pages"),
    [(QUIET, 200, [], []), (QUIET, 400, [DB1], []), (SELDOM, 400, [], [("12", "")])],
    ids=["relapse", "next outage", "next outage after a resolution"],
)
def test_the_answer_names_an_alert_of_which_only_an_earlier_episode_was_notified(
    config: str, gap_s: int, named: list[object], pages: list[object]
) -> None:
    with Nodes(config) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(gap_s)
        nodes.post(DB1)
        assert ack(nodes)[0]["notNotified"] == {"alerts": len(named), "examples": named, "receivers": []}
        assert after(nodes, 200) == pages


@pytest.mark.parametrize("between_s", [0, 130], ids=["at once", "after a flush"])
def test_a_relapse_is_notified_after_a_reload_has_renamed_the_group(between_s: int) -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 70) == [("2", "1")]
        nodes.config = SELDOM.replace("[alertname]", "[instance]")
        nodes.reload()
        assert after(nodes, between_s) == []
        nodes.post(DB1)
        assert after(nodes, 20) + after(nodes, 600) == [("1", "")]


def test_a_client_that_reorders_the_matchers_keeps_the_named_episodes() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        (made,) = ack(nodes)
        silence = nodes.get(f"silence/{made['silenceID']}")
        del silence["annotations"]
        silence["matchers"].reverse()
        assert nodes.request("POST", "/silences", silence)[0] == 200
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(330)
        nodes.post(DB1)
        assert active(nodes) == ["db1"]


def test_an_ended_acknowledgement_that_is_posted_again_covers_the_present_episodes() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        (made,) = ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        nodes.post(DB1)
        nodes.pass_s(60)
        silence = nodes.get(f"silence/{made['silenceID']}") | {"endsAt": "2027-01-15T20:00:00Z"}
        assert nodes.request("POST", "/silences", silence)[0] == 200
        nodes.pass_s(60)
        assert active(nodes) == []


def test_the_first_id_of_an_acknowledgement_ends_what_others_have_left_of_it() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2, DB3, DB1 | {"alertname": "Disk", "instance": "disk"})
        (made,) = (made for made in ack(nodes, "severity=warning") if made["alerts"] == 3)
        nodes.pass_s(5)
        ack(nodes, "instance=db2")
        nodes.request("DELETE", path("instance=db3"))
        assert nodes.request("DELETE", f"/silence/{made['silenceID']}")[0] == 200
        assert active(nodes) == ["db1", "db3"]


def test_the_answer_names_a_slower_receiver_that_will_miss_the_alert_and_no_escalation_receiver() -> None:
    config = """
route: {receiver: page, group_wait: 10s, routes: [{receiver: page, continue: true}, {receiver: nobody, continue: true},
        {receiver: chat, group_wait: 5m, continue: true}, {receiver: lead}]}
receivers: [{name: nobody}, {name: page, webhook_configs: &to [{url: "http://page/"}]},
            {name: chat, webhook_configs: *to}, {name: lead, webhook_configs: *to}]
"""
    with Nodes(config, extra="receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        assert ack(nodes)[0]["notNotified"] == {"alerts": 0, "examples": [], "receivers": ["chat"]}


def test_the_answer_warns_of_no_cancelled_page_for_an_alert_that_is_routed_to_nobody() -> None:
    with Nodes("route: {receiver: nobody}\nreceivers: [{name: nobody}]") as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        assert ack(nodes)[0]["notNotified"] == {"alerts": 0, "examples": [], "receivers": []}


def test_the_answer_says_whose_acknowledgement_it_replaces() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        assert [ack(nodes, createdBy=name)[0]["replaces"] for name in ("ada", "ada", "bo")] == [
            [],
            [],
            ["ada"],
        ]


@pytest.mark.parametrize(("count", "gap_s"), [(3, 301), (1, 305), (1, 310)])
def test_a_next_episode_that_begins_just_after_the_last_pages_at_once(gap_s: int, count: int) -> None:
    with Nodes(QUIET.replace("group_wait: 10s", "group_wait: 0s"), count) as nodes:
        nodes.post(DB1)
        nodes.pass_s(67)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(gap_s)
        nodes.notified.clear()
        nodes.post(DB1)
        nodes.pass_s(2)
        assert len(nodes.notified) == 1


def test_the_labels_that_silences_must_name_do_not_keep_anybody_from_prolonging_one() -> None:
    with Nodes(CONFIG, extra="silences: {must_name_one_of: [team]}") as nodes:
        nodes.post(DB1)
        silence = nodes.get(f"silence/{ack(nodes)[0]['silenceID']}") | {"endsAt": "2027-01-15T20:00:00Z"}
        assert nodes.request("POST", "/silences", silence)[0] == 200


@pytest.mark.parametrize(("count", "down_s"), [(2, 1200), (3, 1205)])
def test_the_first_flush_of_a_new_outage_pages_although_a_member_is_dead(down_s: int, count: int) -> None:
    with Nodes(QUIET.replace("group_wait: 10s", "group_wait: 0s"), count) as nodes:
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(2)
        nodes.crash(1)
        nodes.pass_s(down_s)
        nodes.notified.clear()
        nodes.post(DB1, only=0)
        nodes.pass_s(17 if count == 3 else 2)
        assert len(nodes.notified) == 1


@pytest.mark.parametrize(("gap_s", "left"), [(30, []), (200, ["db1"])], ids=["still called", "called off"])
def test_an_alert_in_a_gap_is_acknowledged_while_the_escalation_receiver_takes_it_for_firing(
    gap_s: int, left: list[str]
) -> None:
    config = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m,
        routes: [{receiver: page, continue: true}, {receiver: lead, group_interval: 3m}]}
receivers: [{name: page, webhook_configs: &to [{url: "http://page/"}]}, {name: lead, webhook_configs: *to}]
"""
    with Nodes(config, extra="receivers: {lead: {min_age: 5m}}") as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(305)
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, gap_s) == [("2", "1")] * (1 + len(left))
        ack(nodes)
        nodes.post(DB1)
        assert active(nodes) == left


def test_explain_releases_no_alert(monkeypatch: pytest.MonkeyPatch) -> None:
    checks = []

    async def check_alerts(_self: EpisodeEnds, alerts: object) -> bool:
        checks.append(alerts)
        return False

    monkeypatch.setattr(EpisodeEnds, "check_alerts", check_alerts)
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        ack(nodes)
        nodes.pass_s(60)
        assert checks
        checks.clear()
        assert nodes.request("GET", "/explain?filter=instance%3Ddb1")[0] == 200
        assert not checks


@pytest.mark.parametrize("config", [CONFIG, WITH_CHAT, QUIET], ids=range(3))
def test_on_request_a_recovered_host_is_acknowledged_too_unless_it_is_another_teams_or_unheard_of(
    config: str,
) -> None:
    foreign, unheard = {**DB1, "instance": "web1", "team": "web"}, {**DB1, "instance": "db9"}
    with Nodes(config) as nodes:
        nodes.post(DB1, DB2, foreign)
        nodes.pass_s(40)
        nodes.post(DB1, foreign, ends_in_s=0)
        nodes.pass_s(70)
        nodes.post(unheard)
        nodes.post(unheard, ends_in_s=0)
        _, (answer,) = nodes.request(
            "POST", f"{path('alertname=HostDown')}&recovered=true", {"createdBy": "ada"}
        )
        nodes.post(DB1, foreign, unheard)
        assert (answer["recovered"], active(nodes)) == (1, ["db9", "web1"])


def test_explain_quotes_no_comment_where_nobody_has_written_one() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1)
        nodes.request("POST", path("instance=db1"), {"createdBy": "ada"})
        explained = str(nodes.get("explain?filter=instance%3Ddb1"))
        assert "Acknowledged by ada" in explained
        assert "(Acknowledged)" not in explained


def test_a_request_that_is_refused_halfway_leaves_no_alert_acknowledged(monkeypatch) -> None:
    nodes = Nodes(CONFIG)
    nodes.flags["silences_max_silences"] = 2
    with nodes:
        silences = nodes.nodes[0].app.silences
        store = silences.set

        def store_before_somebody_takes_the_last_room(silence: Silence, *arguments: Any, **more: Any) -> str:
            silence_id = store(silence, *arguments, **more)
            store(replace(silence, created_by="bob", annotations={}))
            return silence_id

        monkeypatch.setattr(silences, "set", store_before_somebody_takes_the_last_room)
        nodes.post(DB1, WORSE)
        assert nodes.request("POST", path(), {"createdBy": "ada"})[0] == 400
        listed = nodes.request("GET", "/silences")[1]
        by_author = {silence["createdBy"]: silence["status"]["state"] for silence in listed}
        assert by_author == {"ada": "expired", "bob": "active"}
