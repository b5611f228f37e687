"""One receiver, node or integration that waits or fails does not spoil a destination or a group for the others."""

import pytest

from amfast.config.load import loads
from amfast.model.pace import Destination
from amfast.receivers.destinations import destination_of
from tests.support.nodes import Nodes
from tests.support.services.hook import Hook
from tests.support.services.hosts import DROPPED, Late
from tests.support.services.teams import WorkflowService
from tests.support.services.wechat import WechatService
from tests.support.templates import renderer
from tests.unit.notify.destinations import (
    DINGTALK,
    DOWN,
    NO_NOTICES,
    NOTHING_ELSE,
    SLACK,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    LimitedChat,
    StrictSlack,
    alerts,
    answer_late,
    config,
    groups,
)

CHAT_AND_PAGER = config("webhook_configs: [{url: 'http://chat/hook'}, {url: 'http://pager/hook'}]").replace(
    "[i], group_wait: 0s", "[], group_wait: 30s"
)


def test_retries_whose_connections_are_dropped_after_seconds_do_not_spend_the_period() -> None:
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(3, DROPPED))
        nodes.post(*alerts(6, severity="critical"))
        nodes.pass_s(75)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(10)
        nodes.post(*alerts(1, 6, severity="critical"))
        nodes.pass_s(30)
        assert sorted(groups(teams)) == list(range(7))


def test_a_first_node_whose_requests_hang_holds_back_no_other() -> None:
    with Nodes(config(TEAMS), 3) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(150, DROPPED), node=0)
        nodes.post(*alerts(12))
        nodes.pass_s(5)
        nodes.post(*alerts(8, 12, severity="critical"))
        nodes.pass_s(20)
        assert sorted(groups(teams)) == list(range(20))
        nodes.pass_s(20)
        nodes.post(*alerts(1, 20, severity="critical"))
        nodes.pass_s(20)
        assert sorted(groups(teams)) == list(range(21))


@pytest.mark.parametrize("latency_s", [20, 40])
def test_a_service_that_answers_all_nodes_very_late_bans_none(latency_s: int) -> None:
    with Nodes(config(NOTHING_ELSE), 3, extra=DINGTALK) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        answer_late(nodes.hosts["chat"], latency_s)
        nodes.post(*alerts(40, severity="critical"))
        nodes.pass_s(900)
        assert (set(groups(robot)), robot.causes["rate"]) == (set(range(40)), 0)


def test_a_node_that_moves_up_while_it_waits_for_the_rate_goes_by_its_new_position() -> None:
    with Nodes(config(NOTHING_ELSE), 2, extra=DINGTALK) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(45))
        nodes.pass_s(20)
        nodes.flags["cluster_peer_name"] = "the last in order"
        nodes.restart(0)
        nodes.pass_s(300)
        assert (sorted(groups(robot)), robot.causes["rate"]) == (list(range(45)), 0)


def test_a_pace_of_a_few_messages_has_a_reserve_too() -> None:
    with Nodes(config(WEBHOOK), extra="receivers: {one: {pace: 4/1m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(6))
        nodes.pass_s(4)
        nodes.post(*alerts(1, 6, severity="critical"))
        nodes.pass_s(1)
        assert groups(hook)[3:] == [6]


def destinations(integrations: str, pace: str) -> list[Destination]:
    """The destination of the last integration of two receivers that are alike."""
    extra = f"receivers: {{one: {{pace: {pace}}}, two: {{pace: {pace}}}}}"
    receivers = loads(config(integrations), "am.yml", extra=extra).receivers
    return [destination_of(receiver.integrations[-1], renderer(), receiver) for receiver in receivers]


def test_the_pace_of_one_receiver_holds_up_no_other_with_the_same_server() -> None:
    first, second = destinations(
        "email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'mail:25'}]", "5/1m"
    )
    assert first.digest != second.digest


def test_receivers_share_a_pace_that_says_how_much_more_their_service_takes() -> None:
    first, second = destinations(TEAMS, "300/5m")
    assert (first.digest, first.pace.of_service) == (second.digest, ())


def test_a_pace_for_several_kinds_raises_the_rate_of_none() -> None:
    assert destinations(f"{TEAMS}, {WEBHOOK}", "300/5m")[0].pace.of_service == ((25, 300),)


@pytest.mark.parametrize(("pace", "concurrency"), [("100/1h", 2), ("off", 0)])
def test_a_rate_leaves_the_number_of_requests_at_once_as_it_is(pace: str, concurrency: int) -> None:
    assert (
        destinations("pushover_configs: [{token: t, user_key: u}]", pace)[0].pace.concurrency == concurrency
    )


@pytest.mark.parametrize("size", [1, 3])
def test_a_gentler_pace_of_one_receiver_neither_overruns_the_service_nor_holds_up_the_other(
    size: int,
) -> None:
    extra = "receivers: {one: {pace: 10/5m}}"
    with Nodes(config(TEAMS), size, extra=extra) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(12, severity="critical"))
        nodes.pass_s(2)
        nodes.post(*alerts(20, 12, to="two"))
        nodes.pass_s(2)
        nodes.post(*alerts(1, 32, to="two", severity="critical"))
        nodes.pass_s(2)
        assert (len(teams.arrived), groups(teams)[-1]) == (21, 32)
        nodes.pass_s(1000)
        assert (sorted(groups(teams)), teams.refused) == (list(range(33)), [])


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("others", [0, 1])
def test_an_alert_that_fires_again_after_a_retry_has_dropped_it_waits_only_group_wait(
    size: int, others: int
) -> None:
    text = config(WEBHOOK).replace("[i], group_wait: 0s", "[], group_wait: 30s")
    with Nodes(text, size) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(1 + others))
        nodes.pass_s(75)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(15)
        hook.outage = None
        nodes.pass_s(90)
        nodes.post(*alerts(1))
        nodes.pass_s(31)
        statuses = {alert["labels"]["i"]: alert["status"] for alert in hook.arrived[-1].message["alerts"]}
        assert statuses["g0g"] == "firing"


def test_a_relapse_whose_flush_falls_on_a_regular_one_keeps_no_news_from_the_pager() -> None:
    with Nodes(CHAT_AND_PAGER) as nodes:
        chat = nodes.serve("chat", Hook)
        pager = nodes.serve("pager", Hook)
        chat.outage = DOWN
        nodes.post(*alerts(2))
        nodes.pass_s(75)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(225)
        nodes.post(*alerts(1), *alerts(1, 2))
        nodes.pass_s(31)
        assert "g2g" in pager.texts[-1]


def test_alerts_that_follow_each_other_beside_a_broken_chat_page_a_working_pager_once_an_interval() -> None:
    with Nodes(CHAT_AND_PAGER) as nodes:
        chat = nodes.serve("chat", Hook)
        pager = nodes.serve("pager", Hook)
        chat.outage = DOWN
        for number in range(3):
            nodes.post(*alerts(1, number))
            nodes.pass_s(60)
            nodes.post(*alerts(1, number), ends_in_s=0)
            nodes.pass_s(25)
        chat.outage = None
        nodes.post(*alerts(1, 3))
        nodes.pass_s(31)
        assert ("g3g" in chat.texts[-1], len(pager.texts)) == (True, 1)
        nodes.pass_s(50)
        assert pager.texts[1:] == ["firing g0g g1g g2g g3g"]


def test_a_blip_beside_a_broken_chat_does_not_put_off_the_regular_flush_of_a_working_pager() -> None:
    with Nodes(CHAT_AND_PAGER) as nodes:
        chat = nodes.serve("chat", Hook)
        pager = nodes.serve("pager", Hook)
        chat.outage = DOWN
        for number, fires_s, rests_s in ((0, 60, 60), (1, 10, 190)):
            nodes.post(*alerts(1, number))
            nodes.pass_s(fires_s)
            nodes.post(*alerts(1, number), ends_in_s=0)
            nodes.pass_s(rests_s)
        nodes.post(*alerts(1, 2))
        nodes.pass_s(11)
        assert pager.texts[1:] == ["firing g0g g1g g2g"]


def test_a_relapse_after_a_late_message_to_a_chat_pages_nobody_out_of_turn() -> None:
    with Nodes(CHAT_AND_PAGER) as nodes:
        chat = nodes.serve("chat", Hook)
        pager = nodes.serve("pager", Hook)
        chat.outage = DOWN
        nodes.post(*alerts(3))
        nodes.pass_s(75)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(15)
        chat.outage = None
        nodes.pass_s(90)
        nodes.post(*alerts(1))
        nodes.pass_s(31)
        assert ("g0g" in chat.texts[-1], len(chat.texts), len(pager.texts)) == (True, 1, 1)
        nodes.pass_s(120)
        statuses = [alert["status"] for alert in pager.arrived[-1].message["alerts"]]
        assert (len(pager.texts), statuses) == (2, ["firing", "resolved", "firing"])


@pytest.mark.parametrize(("pace", "size"), [("off", 1), ("60/1h", 3), ("20/1m", 1)])
def test_a_pace_of_one_receiver_gets_no_robot_banned_that_it_shares(pace: str, size: int) -> None:
    same = "dingtalk_configs: [{url: 'http://chat/'}]"
    extra = f"receivers: {{one: {{{same}, pace: {pace}}}, two: {{{same}}}}}"
    with Nodes(config(NOTHING_ELSE), size, extra=extra) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(8 if pace == "off" else 30, severity="critical"))
        nodes.pass_s(2)
        nodes.post(*alerts(30, 30, to="two"))
        nodes.pass_s(400)
        assert (len(groups(robot)), robot.causes["rate"]) == (38 if pace == "off" else 60, 0)


def test_the_messages_of_other_receivers_do_not_count_against_a_pace() -> None:
    with Nodes(config(TELEGRAM), extra="receivers: {one: {pace: 5/1h}}") as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(10, to="two"))
        nodes.pass_s(5)
        nodes.post(*alerts(1, 10))
        nodes.pass_s(1)
        assert groups(chat)[-1] == 10


@pytest.mark.parametrize("then", ["a reload", "another instance"])
def test_a_failure_that_follows_one_that_a_retry_has_dropped_waits_only_group_wait(then: str) -> None:
    text = config(WEBHOOK).replace("[i], group_wait: 0s", "[], group_wait: 1s")
    with Nodes(text) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(1))
        nodes.pass_s(5)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(20)
        hook.outage = None
        if then == "a reload":
            nodes.reload()
        nodes.pass_s(10)
        nodes.post(*alerts(1, then != "a reload"))
        nodes.pass_s(2)
        assert hook.texts[-1].startswith("firing")


def test_a_recovery_that_waits_in_line_pages_no_fallback_for_what_has_arrived() -> None:
    text = config(WEBHOOK, "1m", "webhook_configs: [{url: 'http://sms/'}]").replace("[i]", "[g]")
    extra = "receivers: {one: {pace: 25/5m, fallback: two, fallback_after: 1m}}"
    with Nodes(text, extra=extra) as nodes:
        chat = nodes.serve("chat", Hook)
        sms = nodes.serve("sms", Hook)
        ending = [{"g": str(number), "i": "ends"} for number in range(17)]
        nodes.post(*ending, *[{**labels, "i": "stays"} for labels in ending])
        nodes.pass_s(10)
        nodes.post(*ending, ends_in_s=0)
        nodes.pass_s(400)
        assert (len(chat.arrived), sms.texts) == (34, [])


def test_a_resolution_that_waits_for_the_chat_is_not_in_the_pagers_later_messages() -> None:
    both = "webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]"
    text = config(both, "1m").replace("[i]", "[]")
    with Nodes(text) as nodes:
        pager = nodes.serve("pager", Hook)
        chat = nodes.serve("chat", Hook)
        nodes.post({"i": "old"})
        nodes.pass_s(10)
        chat.outage = DOWN
        nodes.post({"i": "old"}, ends_in_s=0)
        nodes.pass_s(120)
        nodes.post({"i": "new"})
        nodes.pass_s(5)
        chat.outage = None
        nodes.pass_s(120)
        nodes.post({"i": "old"}, ends_in_s=0)
        nodes.pass_s(300)
        assert pager.texts == ["firing old", "resolved old", "firing new"]
        assert chat.texts == ["firing old", "firing new old"]


def test_three_nodes_keep_up_with_one_where_answers_take_longer_than_the_peer_wait() -> None:
    with Nodes(config(NOTHING_ELSE), 3, extra=DINGTALK) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        answer_late(nodes.hosts["chat"], 18)
        nodes.post(*alerts(48))
        nodes.pass_s(300)
        assert (set(groups(robot)), robot.causes["rate"]) == (set(range(48)), 0)


def test_an_alert_that_ended_in_line_gets_the_text_of_a_firing_one() -> None:
    own = SLACK.replace("}]", ", title: '{{ .CommonLabels.i }} is firing'}]")
    with Nodes(config(own)) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(2))
        nodes.pass_s(0.5)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(10)
        assert [arrived.text.partition(" ")[0] for arrived in slack.arrived] == ["g0g", "g1g"]


@pytest.mark.parametrize(
    ("edit", "size"), [((": one", ": first"), 3), (("group_by: [i]", "group_by: [i, j]"), 1)]
)
def test_after_groups_get_new_keys_those_that_nobody_has_heard_of_go_before_the_copies(edit, size) -> None:
    with Nodes(config(TEAMS), size) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(30, j="j"))
        nodes.pass_s(60)
        nodes.config = config(TEAMS).replace(*edit)
        nodes.reload()
        nodes.pass_s(250)
        assert set(groups(teams)) == set(range(30))


@pytest.mark.parametrize("is_same_service", [True, False])
def test_an_alert_that_ended_in_line_goes_to_a_renamed_receiver_or_is_named_in_the_log(
    is_same_service: bool, caplog: pytest.LogCaptureFixture
) -> None:
    with Nodes(config(TEAMS, other=WEBHOOK)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(22))
        nodes.pass_s(1)
        nodes.post(*alerts(22), ends_in_s=0)
        renamed = TEAMS if is_same_service else WEBHOOK.replace("chat", "other")
        nodes.serve("other", Hook)
        nodes.config = config(renamed, other=WEBHOOK).replace(": one", ": first")
        nodes.reload()
        nodes.pass_s(1000)
        assert len(set(groups(teams))) == (22 if is_same_service else 20)

    warned = [vars(one)["attrs"] for one in caplog.records if "no longer has" in one.msg]
    assert warned == (
        [] if is_same_service else [{"receiver": "one", "integration": "msteamsv2[0]", "alerts": 2}]
    )


def test_an_alert_that_ended_in_line_is_still_sent_after_a_reload_that_renames_its_group() -> None:
    quiet = config(WEBHOOK.replace("}]", ", send_resolved: false}]"))
    with Nodes(quiet, extra="receivers: {two: {pace: 1/10s}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(3, to="two"))
        nodes.pass_s(1)
        nodes.post(*alerts(3, to="two"), ends_in_s=0)
        nodes.config = quiet.replace("to=two", "'to=~two|three'")
        nodes.reload()
        nodes.pass_s(60)
        assert sorted(hook.texts) == ["firing g0g", "firing g1g", "firing g2g"]


@pytest.mark.parametrize(("size", "outage_s"), [(1, 50), (1, 1200), (3, 50)])
def test_timeouts_under_an_hourly_pace_put_off_the_retry_by_a_minute_at_most(
    size: int, outage_s: int
) -> None:
    extra = "receivers: {one: {pace: 10/1h}}"
    with Nodes(config(WEBHOOK), size, extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(10, DROPPED))
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(outage_s)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(61)
        assert groups(hook) == [0]


@pytest.mark.parametrize("size", [1, 3])
def test_a_burst_that_hangs_does_not_spend_an_hourly_pace(size: int) -> None:
    extra = "receivers: {one: {pace: 10/1h}}"
    with Nodes(config(WEBHOOK), size, extra=extra) as nodes:
        service = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(15, DROPPED))
        nodes.post(*alerts(30, severity="critical"))
        nodes.pass_s(14)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(30)
        assert len(groups(service)) >= 9


@pytest.mark.parametrize("size", [1, 2])
def test_alerts_that_ended_in_line_never_delay_a_new_one(size: int) -> None:
    with Nodes(config(TEAMS), size, extra=NO_NOTICES) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(60))
        nodes.pass_s(120)
        nodes.post(*alerts(60), ends_in_s=0)
        nodes.pass_s(550)
        for number in range(60, 62):
            nodes.post(*alerts(1, number))
            nodes.pass_s(2)
            assert groups(teams)[-1] == number
            nodes.pass_s(400)
        nodes.pass_s(1500)
        assert (set(groups(teams)), teams.refused) == (set(range(62)), [])


def test_a_relapse_that_only_a_retry_has_seen_keeps_the_phase_of_the_other_integration() -> None:
    both = "webhook_configs: [{url: 'http://chat/'}, {url: 'http://pager/'}]"
    with Nodes(config(both).replace("[i]", "[]")) as nodes:
        chat = nodes.serve("chat", Hook)
        pager = nodes.serve("pager", Hook)
        chat.outage = DOWN
        nodes.post(*alerts(1))
        nodes.pass_s(10)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(190)
        nodes.post(*alerts(1))
        nodes.pass_s(50)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(51)
        assert pager.texts == ["firing g0g", "firing g0g g1g"]


def test_a_repeat_does_not_go_last_because_another_alert_of_its_group_ended_in_line() -> None:
    text = config(WEBHOOK, "30s").replace("group_wait", "repeat_interval: 2m, group_wait")
    with Nodes(text, extra="receivers: {one: {pace: 10/1m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(1)
        nodes.post(*alerts(100, 1), *alerts(1, short="yes"))
        nodes.pass_s(40)
        nodes.post(*alerts(100, 1), *alerts(1, short="yes"), ends_in_s=0)
        nodes.pass_s(160)
        assert groups(hook).count(0) == 3, "the page, the repeat, and the resolution of the short alert"


@pytest.mark.parametrize(
    ("channel", "outlasts_outage"),
    [("#ops", False), ("#{{ .CommonLabels.team }}", True), ("#{{ .CommonLabels.team }}", False)],
)
def test_an_outage_that_is_over_makes_no_node_drop_what_ends_in_line(
    channel: str, outlasts_outage: bool, caplog
) -> None:
    text = config(f"slack_configs: [{{api_url: 'http://chat/hook', channel: '{channel}'}}]", "15s")
    with Nodes(text, 3, extra=NO_NOTICES) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        slack.outage = DOWN
        nodes.post(*alerts(1, 40, team="ops"))
        nodes.pass_s(40)
        nodes.post(*alerts(1, 40, team="ops"), ends_in_s=100_000 if outlasts_outage else 0)
        nodes.pass_s(0 if outlasts_outage else 120)
        slack.outage = None
        nodes.pass_s(120)
        caplog.clear()
        nodes.post(*alerts(40, team="ops"))
        nodes.pass_s(6)
        nodes.post(*alerts(40, team="ops"), ends_in_s=0)
        nodes.pass_s(180)
        assert set(groups(slack)) >= set(range(40))
        assert "never arrived" not in caplog.text


def test_a_first_message_does_not_read_as_a_recovery_because_one_of_its_alerts_ended_in_line() -> None:
    own = SLACK.replace("}]", ", title: '{{ .CommonLabels.i }} is firing'}]")
    with Nodes(config(own)) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(2), *alerts(1, 1, host="other"))
        nodes.pass_s(0.5)
        nodes.post(*alerts(1, 1), ends_in_s=0)
        nodes.pass_s(10)
        assert slack.arrived[1].text.startswith("g1g is firing")


@pytest.mark.parametrize(
    ("recipients", "size"), [("to_user: 'ann|bob'", 1), ("to_user: bob, to_party: '7'", 3)]
)
def test_a_reload_that_changes_the_recipients_of_wechat_does_not_begin_its_rate_anew(
    recipients, size
) -> None:
    through = "wechat_configs: [{api_url: 'http://chat/', api_secret: s, corp_id: c, agent_id: '1', WHO}]"
    with Nodes(config(through.replace("WHO", "to_user: bob")), size) as nodes:
        wechat = nodes.serve("chat", WechatService)
        nodes.post(*alerts(60))
        nodes.pass_s(10)
        nodes.config = config(through.replace("WHO", recipients))
        nodes.reload()
        nodes.pass_s(200)
        assert (len(set(groups(wechat))), wechat.refused) == (60, [])


def test_the_accounts_at_one_mail_server_are_throttled_apart() -> None:
    """Exchange counts its MessageRateLimit for each user."""
    mail = (
        "email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'relay:587', auth_username: USER}]"
    )
    receivers = loads(
        config(mail.replace("USER", "web"), other=mail.replace("USER", "db")), "am.yml"
    ).receivers
    web, db = (destination_of(receiver.integrations[0], renderer()) for receiver in receivers)
    assert web != db


def test_a_pace_holds_for_a_gateway_that_takes_the_text_in_its_url() -> None:
    in_url = "webhook_configs: [{url: 'http://chat/send?text={{ .GroupLabels.i }}'}]"
    with Nodes(config(in_url), extra="receivers: {one: {pace: 5/1m}}") as nodes:
        sms = nodes.serve("chat", Hook)
        nodes.post(*alerts(20))
        nodes.pass_s(50)
        assert len(sms.arrived) == 4


def test_a_pace_counts_apart_for_the_urls_that_a_template_picks() -> None:
    by_team = "webhook_configs: [{url: 'http://chat/{{ .CommonLabels.team }}'}]"
    with Nodes(config(by_team), extra="receivers: {one: {pace: 5/1m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(20, team="web"), *alerts(20, 20, team="db"))
        nodes.pass_s(50)
        assert len(hook.arrived) == 2 * 4


def test_members_notify_once_of_an_alert_that_is_posted_with_an_end_and_no_start() -> None:
    """Its start is then its end, so it lies after every entry of the notification log."""
    with Nodes(config(SLACK), 3) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        alert = {"labels": {"i": "g0g"}, "endsAt": "2100-01-01T00:00:00Z"}
        for node in range(3):
            assert nodes.request("POST", "/alerts", [alert], node)[0] == 200
        nodes.pass_s(40)
        assert groups(slack) == [0]
