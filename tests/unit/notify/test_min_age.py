"""A receiver with ``min_age`` is notified of what has fired that long unmuted, on time, and of nothing else."""

from random import Random

import pytest

from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.programs.replay.node import replay
from amfast.programs.replay.past import AlertChange, Past
from amfast.programs.replay.sources import of_node
from amfast.programs.virtual.loop import START_NS
from tests.support.escalation import BEGIN_S, CONFIG, EXTRA, OUTAGE, A, B, firing, flap, forecast_s, got
from tests.support.nodes import Nodes
from tests.support.services.hook import Hook

HOURLY = CONFIG.replace("7m", "1h")
EDITED = CONFIG.replace("{receiver: lead}", "{receiver: lead, matchers: [host!=z]}")


@pytest.mark.parametrize("count", [1, 3])
def test_the_escalation_receiver_is_notified_once_and_on_time_and_then_of_the_resolution(count):
    with firing(count=count) as nodes:
        nodes.until(1200)
        nodes.post(A, ends_in_s=0)
        nodes.until(1600)
        assert got(nodes, "pager") == [(230, 1, 0), (1490, 0, 1)]
        assert got(nodes) == [(1100, 1, 0), (1490, 0, 1)]


@pytest.mark.parametrize("config", [CONFIG, HOURLY], ids=["7m", "1h"])
def test_an_alert_that_joins_an_escalated_group_escalates_at_its_own_time(config):
    with firing(config) as nodes:
        nodes.until(1200)
        nodes.post(B)
        assert forecast_s(nodes, "b") == pytest.approx(2100, abs=0.1)
        nodes.until(4000)
        assert got(nodes) == [(1100, 1, 0), (2100, 2, 0)]


def test_an_old_start_does_not_wake_the_escalation_receiver_with_the_pager():
    with Nodes(HOURLY, 1, "pager lead sms", EXTRA) as nodes:
        nodes.until(BEGIN_S)
        nodes.post(A, began_s=5000)
        nodes.until(3000)
        assert got(nodes) == [(1100, 1, 0)]


@pytest.mark.parametrize(("count", "gap_s", "first"), [(3, 60, [(1100, 1, 0)]), (1, 310, [])])
def test_the_age_goes_on_through_gaps_of_less_than_five_minutes(count, gap_s, first):
    with firing(CONFIG.replace("7m", "20s"), count) as nodes:
        for _ in range(3):
            nodes.pass_s(540)
            nodes.post(A, ends_in_s=0)
            nodes.pass_s(gap_s / 2)
            nodes.restart(0)
            nodes.pass_s(gap_s / 2)
            nodes.post(A)
        assert got(nodes)[:1] == first


def test_the_age_survives_the_replacement_of_all_nodes_one_by_one():
    with firing(HOURLY, 3) as nodes:
        for index in range(3):
            nodes.pass_s(100)
            nodes.replace(index)
        nodes.until(2000)
        assert got(nodes) == [(1100, 1, 0)]


def test_a_restart_begins_no_episode_for_an_alert_of_which_only_the_resolution_is_known():
    with Nodes(CONFIG, 1, "pager lead sms", EXTRA) as nodes:
        nodes.post(B, ends_in_s=0)
        nodes.restart(0)
        nodes.until(BEGIN_S)
        nodes.post(B)
        nodes.until(1200)
        assert got(nodes) == [(BEGIN_S + 900, 1, 0)]


@pytest.mark.parametrize("send_resolved", ["true", "false"])
def test_a_flapping_alert_beside_an_acknowledged_one_escalates_once_although_no_flush_sees_it(send_resolved):
    config = CONFIG.replace("7m", "5m").replace('lead/"', f'lead/", send_resolved: {send_resolved}')
    with firing(config) as nodes:
        nodes.until(250)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        flap(nodes, B, 120, 300, 6)
        assert [second for second, count, _ in got(nodes) if count] == [1180]


def test_the_relapses_of_an_escalated_and_acknowledged_alert_follow_the_interval():
    with firing(CONFIG.replace("7m", "5m")) as nodes:
        nodes.post(B)
        nodes.until(1200)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        flap(nodes, B, 200, 420, 8)
        later_s = [second for second, _, _ in got(nodes) if second > 1200]
        assert {second % 300 for second in later_s} == {230}


def test_a_flapping_alert_escalates_beside_one_that_was_acknowledged_after_its_escalation():
    with firing(CONFIG.replace("7m", "5m"), extra=EXTRA.replace("15m", "13m")) as nodes:
        nodes.until(1150)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        flap(nodes, B, 120, 300, 5)
        assert got(nodes)[1] == (2080, 2, 0)


def test_a_flapping_alert_that_comes_of_age_in_a_gap_escalates_when_it_fires_again():
    with firing(CONFIG.replace("7m", "5m"), extra=EXTRA.replace("15m", "13m")) as nodes:
        nodes.until(250)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        flap(nodes, B, 120, 300, 4)
        assert got(nodes)[0] == (1180, 1, 0)


def test_a_long_stop_does_not_wake_the_escalation_receiver_with_the_pager():
    with firing() as nodes:
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.until(2000)
        nodes.start(0)
        nodes.post(A, began_s=1800)
        nodes.until(4000)
        assert got(nodes)[0][0] == pytest.approx(2900, abs=2)


@pytest.mark.parametrize("before_start_s", [60, 240, 360])
def test_no_part_of_a_long_stop_counts_after_a_mute_that_has_ended_in_it(before_start_s):
    with firing() as nodes:
        nodes.until(900)
        nodes.silence("host=a", for_s=1600 - before_start_s)
        nodes.until(1200)
        nodes.crash(0)
        nodes.until(2500)
        nodes.start(0)
        nodes.post(A, began_s=2300)
        nodes.until(4000)
        assert got(nodes)[0][0] == pytest.approx(2700, abs=2)


@pytest.mark.parametrize("count", [1, 3])
def test_the_time_before_and_after_a_silence_adds_up_also_over_restarts(count):
    with firing(count=count) as nodes:
        nodes.until(500)
        nodes.silence("host=a", for_s=1000)
        for at_s in (800, 2000):
            nodes.until(at_s)
            for index in range(count):
                nodes.replace(index) if count > 1 else nodes.restart(index)
                nodes.pass_s(20)
        nodes.until(4000)
        # Five minutes were before the silence. The other ten count from its end.
        assert got(nodes)[0][0] == pytest.approx(2100, abs=35 if count > 1 else 0)


@pytest.mark.parametrize(
    ("config", "count", "muted_by"),
    [(CONFIG, 1, "silence"), (HOURLY, 1, "inhibition"), (HOURLY, 3, "acknowledgement")],
    ids=["7m", "1h", "1h, cluster"],
)
def test_a_mute_over_the_time_of_the_escalation_puts_it_off_by_its_own_length(muted_by, config, count):
    with firing(config, count) as nodes:
        nodes.until(1000)
        if muted_by == "silence":
            nodes.silence("host=a", for_s=600)
        elif muted_by == "acknowledgement":
            acknowledge(nodes, "a", "10m")
        else:
            nodes.post(OUTAGE, ends_in_s=600)
        if muted_by != "inhibition":
            assert forecast_s(nodes, "a") == pytest.approx(1700, abs=0.1)
        nodes.until(2200)
        assert got(nodes) == [(1700, 1, 0)]


@pytest.mark.parametrize("muted_by", ["acknowledgement", "inhibition"])
def test_a_mute_that_ends_unannounced_puts_the_escalation_off_by_its_own_length(muted_by):
    with firing(HOURLY) as nodes:
        nodes.until(1060)
        acknowledge(nodes, "a", "4h") if muted_by == "acknowledgement" else nodes.post(OUTAGE)
        nodes.until(1110)
        if muted_by == "acknowledgement":
            nodes.request("DELETE", "/acknowledgements?filter=host%3Da")
        else:
            nodes.post(OUTAGE, ends_in_s=0)
        assert forecast_s(nodes, "a") == pytest.approx(1150, abs=0.1)
        nodes.until(4000)
        assert got(nodes) == [(1150, 1, 0)]


def test_a_time_interval_puts_the_escalation_off_by_its_own_length():
    config = HOURLY.replace("{receiver: lead}", "{receiver: lead, mute_time_intervals: [break]}")
    config += "time_intervals: [{name: break, time_intervals: [{times: [{start_time: '08:15', end_time: '08:25'}]}]}]"
    with firing(config) as nodes:
        assert forecast_s(nodes, "a") == pytest.approx(1700, abs=0.1)
        nodes.until(4000)
        assert got(nodes) == [(1700, 1, 0)]


def test_a_silence_between_two_flushes_does_not_count():
    with firing(HOURLY) as nodes:
        nodes.until(300)
        nodes.silence("host=a", for_s=100)
        nodes.until(4000)
        assert got(nodes) == [(1200, 1, 0)]


def test_an_inhibitor_that_fires_at_every_flush_does_not_stop_the_escalation():
    with firing(CONFIG.replace("7m", "5m")) as nodes:
        flap(nodes, OUTAGE, 100, 300, 8)
        # The alert ages by 200 seconds in every 300.
        assert got(nodes)[0] == (BEGIN_S + 4 * 300 + 100 + 100, 1, 0)


def test_the_end_of_an_inhibition_is_known_after_the_periodic_clean_up():
    with firing() as nodes:
        clean_up_s = 3600
        nodes.until(500)
        nodes.post(OUTAGE, ends_in_s=clean_up_s - 505)
        nodes.until(clean_up_s + 1200)
        assert got(nodes) == [(clean_up_s - 5 + 600, 1, 0)]


def test_an_alert_that_rests_at_every_flush_escalates_beside_one_that_has_escalated():
    with firing(CONFIG.replace("7m", "5m"), 1) as nodes:
        nodes.until(1480)
        flap(nodes, B, 120, 300, 6)
        assert 2 in [fires for at_s, fires, _ in got(nodes) if at_s < 1480 + 900 + 600]


@pytest.mark.parametrize(
    ("count", "extra", "is_paged"), [(3, EXTRA, True), (1, "", False)], ids=["on call", "as Alertmanager"]
)
def test_the_pager_hears_of_an_alert_that_rests_at_every_flush_if_somebody_is_on_call(extra, is_paged, count):
    with firing(CONFIG.replace("7m", "5m"), count, extra) as nodes:
        nodes.until(280)
        flap(nodes, B, 180, 300, 3)
        assert (2 in [fires for _, fires, _ in got(nodes, "pager")]) == is_paged


@pytest.mark.parametrize(("count", "period_s"), [(3, 120), (1, 180), (1, 300)])
def test_pager_and_escalation_receiver_hear_of_an_alert_that_only_some_flushes_find_resolved(period_s, count):
    with firing(CONFIG.replace("7m", "1m"), count, EXTRA.replace("15m", "2m")) as nodes:
        nodes.until(473)
        for _ in range(8):
            nodes.post(B, ends_in_s=45)
            nodes.pass_s(period_s)
        paged, escalated = (
            [fires for _, fires, _ in got(nodes, name)].count(2) for name in ("pager", "lead")
        )
        assert paged == 6 >= escalated > 0


@pytest.mark.parametrize("event", ["route edit", "reload", "restart"])
def test_an_inhibition_that_goes_on_is_not_counted_after_an_event(event):
    with firing() as nodes:
        nodes.until(500)
        nodes.post(OUTAGE, ends_in_s=2000)
        nodes.until(2000)
        if event == "route edit":
            nodes.config = EDITED
        nodes.restart(0) if event == "restart" else nodes.reload()
        nodes.until(4000)
        assert got(nodes) == [(3100, 1, 0)]


def test_an_edit_of_the_route_does_not_count_an_acknowledgement_that_is_over():
    with firing() as nodes:
        nodes.until(260)
        acknowledge(nodes, "a", "30m")
        nodes.until(2500)
        nodes.config = EDITED
        nodes.reload()
        nodes.until(4000)
        assert got(nodes) == [(2900, 1, 0)]


def test_the_working_integration_does_not_wait_a_long_interval_beside_a_failing_one():
    config = HOURLY.replace('{url: "http://lead/"}', '{url: "http://lead/"}, {url: "http://sms/"}')
    with firing(config) as nodes:
        nodes.receivers["sms"].mode = "fails"
        nodes.until(500)
        nodes.post(B)
        nodes.until(3000)
        assert got(nodes) == [(1100, 1, 0), (2000, 2, 0)]


def test_the_escalation_receiver_gets_no_resolution_of_an_alert_that_was_too_short():
    with firing() as nodes:
        nodes.until(1200)
        nodes.post(B)
        nodes.until(1600)
        nodes.post(B, ends_in_s=0)
        nodes.until(4000)
        assert got(nodes) == [(1100, 1, 0)]
        assert (
            nodes.explain("alertname=Down", "host=b")[1][0]["groups"][1]["integrations"][0]["nextTold"]
            is None
        )


def test_the_escalation_receiver_gets_no_resolution_of_an_old_alert_that_was_silenced_until_its_end():
    with firing() as nodes:
        nodes.silence("host=b", for_s=1500)
        nodes.post(B)
        nodes.until(1600)
        nodes.post(B, began_s=1400, ends_in_s=0)
        nodes.until(4000)
        assert got(nodes) == [(1100, 1, 0)]


def test_an_escalated_alert_that_flaps_between_two_flushes_is_not_left_out():
    with firing() as nodes:
        nodes.post(B)
        nodes.until(1200)
        nodes.post(A, B, ends_in_s=0)
        nodes.pass_s(10)
        nodes.post(A)
        nodes.until(4000)
        assert got(nodes)[-1] == (1490, 1, 1)


@pytest.mark.parametrize("muted_by", ["silence", "inhibition"])
def test_an_alert_that_is_muted_from_its_beginning_ages_from_the_end_of_the_mute(muted_by):
    with firing() as nodes:
        if muted_by == "silence":
            nodes.silence("host=a", for_s=2000)
            assert forecast_s(nodes, "a") == pytest.approx(3100, abs=0.1)
        else:
            nodes.post({"alertname": "Outage"}, ends_in_s=2000)
        nodes.until(2500)
        nodes.reload()
        assert forecast_s(nodes, "a") == pytest.approx(3100, abs=0.1)
        nodes.until(4000)
        assert got(nodes, "pager") == [(2330, 1, 0)]
        assert got(nodes) == [(3100, 1, 0)]


@pytest.mark.parametrize("muted_by", ["silence", "inhibition"])
def test_a_mute_that_ends_before_a_long_group_wait_does_not_count(muted_by):
    with firing(CONFIG.replace("{receiver: lead}", "{receiver: lead, group_wait: 15m}")) as nodes:
        if muted_by == "silence":
            nodes.silence("host=a", for_s=840)
        else:
            nodes.post({"alertname": "Outage"}, ends_in_s=840)
        nodes.until(3000)
        assert got(nodes, "pager") == [(1070, 1, 0)]
        assert got(nodes) == [(1040 + 900, 1, 0)]


def test_blips_within_a_silence_do_not_count_although_no_flush_sees_them_firing():
    with Nodes(CONFIG, 1, "pager lead sms", EXTRA) as nodes:
        nodes.silence("host=a", for_s=3600)
        flap(nodes, A, 20, 180, 20)
        nodes.post(A)
        nodes.pass_s(2000)
        assert got(nodes)[0][0] == 30 + 3600 + 900


def test_a_new_outage_right_after_a_long_stop_reaches_the_pager_without_send_resolved():
    config = CONFIG.replace('pager/"', 'pager/", send_resolved: false')
    with Nodes(config, 1, "pager lead sms", EXTRA) as nodes:
        nodes.until(BEGIN_S)
        nodes.post(A, ends_in_s=240)
        nodes.until(300)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.until(2000)
        nodes.start(0)
        nodes.until(2200)
        nodes.post(A, began_s=1)
        nodes.until(2900)
        assert len(got(nodes, "pager")) == 2


def test_an_alert_that_joins_its_group_in_the_last_minutes_of_a_silence_does_not_count_them():
    with firing() as nodes:
        nodes.silence("alertname=Down", for_s=1250)
        nodes.until(1100)
        nodes.post(B)
        nodes.post(A, ends_in_s=0)
        nodes.until(3000)
        assert got(nodes)[0][0] == BEGIN_S + 1250 + 900


def test_each_alert_stops_ageing_when_its_own_silence_begins():
    with firing(HOURLY) as nodes:
        nodes.post(B)
        nodes.until(300)
        nodes.silence("host=a", for_s=50_000)
        nodes.until(1000)
        nodes.silence("host=b", for_s=2000)
        nodes.until(6000)
        assert got(nodes) == [(3000 + 100, 1, 0)]


def test_blips_that_are_too_short_for_the_pager_call_the_escalation_receiver_once_at_most():
    with Nodes(CONFIG.replace("30s", "2m"), 1, "pager lead sms", EXTRA) as nodes:
        flap(nodes, A, 60, 240, 15)
        assert got(nodes, "pager") == []
        assert len([second for second, count, _ in got(nodes) if count]) <= 1


@pytest.mark.parametrize("muted_by", ["silence", "inhibition"])
def test_the_long_interval_of_the_escalation_receiver_does_not_prolong_a_mute(muted_by):
    with firing(CONFIG.replace("{receiver: lead}", "{receiver: lead, group_interval: 1h}")) as nodes:
        if muted_by == "silence":
            nodes.silence("host=a", for_s=120)
            assert forecast_s(nodes, "a") == pytest.approx(1220, abs=0.1)
        else:
            nodes.post({"alertname": "Outage"}, ends_in_s=120)
        nodes.until(5000)
        assert (got(nodes, "pager"), got(nodes)) == ([(650, 1, 0)], [(1220, 1, 0)])


def test_an_alert_that_returns_to_its_group_under_a_silence_does_not_count_it():
    with firing(CONFIG.replace("{receiver: lead}", "{receiver: lead, group_wait: 15m}")) as nodes:
        nodes.until(380)
        nodes.post(A, ends_in_s=0)
        nodes.until(700)
        nodes.post(A, ends_in_s=-320)
        nodes.silence("host=a", for_s=720)
        nodes.until(710)
        nodes.post(A)
        nodes.until(4000)
        assert got(nodes)[0][0] - got(nodes, "pager")[-1][0] > 600


def test_the_resolution_of_a_long_acknowledged_alert_is_notified_although_all_disks_are_lost():
    with firing(CONFIG.replace("4h", "10m").replace("7m", "2m"), 3) as nodes:
        nodes.until(300)
        acknowledge(nodes, "a", "4h")
        nodes.until(3000)
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(20)
        nodes.post(A, ends_in_s=0, began_s=nodes.now_s - BEGIN_S)
        nodes.pass_s(300)
        assert [counts[1:] for counts in got(nodes, "pager")] == [(1, 0), (0, 1)]


@pytest.mark.parametrize("pager_wait", ["10s", "2m"])
def test_blips_escalate_hardly_more_often_than_they_call_the_pager_whose_route_has_another_wait(pager_wait):
    config = CONFIG.replace("continue: true", f"continue: true, group_wait: {pager_wait}")
    with Nodes(config, 1, "pager lead sms", EXTRA) as nodes:
        flap(nodes, A, 40, 130, 28)
        pages, calls = (sum(count for _, count, _ in got(nodes, name)) for name in ("pager", "lead"))
        assert calls <= pages + 1


def test_a_nested_route_keeps_up_with_the_pager_too():
    nested = "{group_interval: 1h, group_wait: 15m, routes: [{receiver: lead}]}"
    with firing(CONFIG.replace("{receiver: lead}", nested)) as nodes:
        nodes.silence("host=a", for_s=120)
        nodes.until(5000)
        assert (got(nodes, "pager"), got(nodes)) == ([(650, 1, 0)], [(1220, 1, 0)])


def test_an_alert_that_returns_inhibited_keeps_the_age_that_it_had():
    with firing(CONFIG.replace("7m", "1m")) as nodes:
        nodes.until(800)
        nodes.post(A, ends_in_s=0)
        nodes.until(980)
        nodes.post({"alertname": "Outage"}, ends_in_s=120)
        nodes.post(A)
        nodes.until(3000)
        assert got(nodes)[0] == (1100 + 900 - 780, 1, 0)


def test_an_acknowledgement_does_not_cover_an_outage_that_began_late_in_a_long_stop():
    with Nodes(CONFIG, 1, "pager lead sms", EXTRA) as nodes:
        nodes.post(A, ends_in_s=240)
        nodes.pass_s(60)
        acknowledge(nodes, "a", "4h")
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.pass_s(420)
        nodes.start(0)
        nodes.post(A, began_s=10)
        nodes.pass_s(500)
        assert [count for _, count, _ in got(nodes, "pager")] == [1, 1]


@pytest.mark.parametrize("node", [0, 2])
def test_open_pages_learn_of_an_escalation_whichever_node_has_sent_it(node):
    with firing(count=3) as nodes:
        nodes.until(BEGIN_S + 895)
        before = nodes.nodes[node].app._queries.alerts_state()
        nodes.pass_s(7)
        assert got(nodes)
        assert nodes.nodes[node].app._queries.alerts_state() != before


@pytest.mark.parametrize("count", [1, 3])
def test_a_restart_between_a_deadline_and_the_next_flush_does_not_put_the_escalation_off(count):
    with firing(count=count) as nodes:
        nodes.until(300)
        acknowledge(nodes, "a", "6m")
        nodes.until(950)
        for index in range(count):
            nodes.restart(index)
        nodes.until(2500)
        assert got(nodes)[0][0] == pytest.approx(BEGIN_S + 900 + 360, abs=1)


def test_blips_that_only_a_quick_channel_gets_do_not_call_the_escalation_receiver():
    routes = (
        "{receiver: sms, continue: true}, {receiver: pager, group_wait: 2m, continue: true},"
        " {receiver: lead, group_wait: 2m}"
    )
    config = CONFIG.replace("{receiver: pager, continue: true}, {receiver: lead}", routes)
    with Nodes(config.replace("7m", "3m"), 1, "pager lead sms", EXTRA) as nodes:
        flap(nodes, A, 60, 180, 20)
        assert got(nodes, "sms")
        assert got(nodes, "pager") == got(nodes) == []


def test_a_quick_channel_with_a_long_interval_does_not_delay_the_escalation_receiver_after_a_mute():
    chat = "{receiver: sms, group_wait: 1s, group_interval: 1h, continue: true}"
    config = CONFIG.replace("{receiver: lead}", chat + ", {receiver: lead, group_interval: 25m}")
    with firing(config.replace("7m", "1m")) as nodes:
        nodes.pass_s(100)
        nodes.silence("host=a", for_s=600)
        nodes.pass_s(3000)
        assert BEGIN_S + 1500 <= got(nodes)[0][0] <= BEGIN_S + 1560


def test_a_slow_route_between_pager_and_escalation_receiver_does_not_keep_a_flapping_alert_from_escalating():
    chat = "{receiver: sms, group_wait: 5m, group_interval: 30m, continue: true}, {receiver: lead}"
    with Nodes(CONFIG.replace("{receiver: lead}", chat), 1, "pager lead sms", EXTRA) as nodes:
        flap(nodes, A, 240, 480, 4)
        assert got(nodes)[0] == (1020, 1, 0)


@pytest.mark.parametrize("count", [1, 3])
def test_a_new_episode_that_began_under_a_silence_pages_and_escalates_after_a_restart(count):
    with firing(count=count) as nodes:
        nodes.until(1200)
        nodes.silence("host=a", for_s=1800)
        nodes.post(A, ends_in_s=0)
        nodes.until(2000)
        nodes.post(A)
        for index in range(count):
            nodes.pass_s(100)
            nodes.restart(index)
        nodes.until(5000)
        for name in ("pager", "lead"):
            assert [message[1:] for message in got(nodes, name)] == [(1, 0), (0, 1), (1, 0)]


def test_acknowledging_does_not_call_a_fallback_that_had_an_earlier_episode():
    with firing(extra="receivers: {pager: {fallback: sms, fallback_after: 1m}}") as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.until(400)
        nodes.post(A, ends_in_s=0)
        nodes.until(2000)
        nodes.receivers["pager"].mode = "well"
        nodes.post(A)
        nodes.until(2100)
        acknowledge(nodes, "a", "4h")
        nodes.until(4000)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0), (0, 1)]


def acknowledge(nodes: Nodes, host: str, at_most: str) -> None:
    wish = {"createdBy": "ada", "atMost": at_most}
    assert nodes.request("POST", f"/acknowledgements?filter=host%3D{host}", wish)[0] == 200


def test_an_acknowledgement_stops_the_escalation_and_its_end_repeats_nothing_else():
    with firing() as nodes:
        nodes.until(1200)
        nodes.post(B)
        nodes.until(1600)
        acknowledge(nodes, "b", "20m")
        nodes.until(5000)
        assert got(nodes, "pager")[-1] == (3170, 2, 0)
        assert got(nodes) == [(1100, 1, 0), (3300, 2, 0)]


def test_an_escalation_receiver_that_was_notified_is_paged_with_the_pager_at_the_deadline_of_an_acknowledgement():
    with firing() as nodes:
        nodes.until(1200)
        acknowledge(nodes, "a", "20m")
        nodes.until(5000)
        assert got(nodes)[1:] == got(nodes, "pager")[1:] == [(2750, 1, 0)]


def test_an_alert_whose_start_lies_in_the_future_counts_from_when_it_was_posted():
    with firing() as nodes:
        nodes.post({"alertname": "Ahead"}, began_s=-50_000)
        nodes.until(2000)
        assert got(nodes) == [(1100, 1, 0), (1100, 1, 0)]


@pytest.mark.parametrize(("at_s", "event"), [(210, "reload"), (1095, "restart"), (210, "new route")])
def test_reloads_and_restarts_do_not_move_the_time(event, at_s):
    with firing(HOURLY) as nodes:
        nodes.until(at_s)
        if event == "new route":
            nodes.config = HOURLY.replace("{receiver: lead}", "{receiver: lead, group_interval: 2h}")
        nodes.restart(0) if event == "restart" else nodes.reload()
        nodes.until(2000)
        assert got(nodes) == [(1100 if at_s < 1090 or event != "restart" else got(nodes)[0][0], 1, 0)]
        assert got(nodes)[0][0] < 1110, "a node that starts has to settle"


def test_a_reload_that_shortens_the_age_takes_effect_at_once():
    with firing(HOURLY) as nodes:
        nodes.until(300)
        nodes.extra = EXTRA.replace("15m", "5m")
        nodes.reload()
        nodes.until(2000)
        assert got(nodes) == [(500, 1, 0)]


def test_the_second_node_escalates_after_its_peer_wait_if_the_first_cannot():
    with firing(HOURLY, 2) as nodes:
        nodes.receivers["lead"].cut_off.add(0)
        nodes.until(1200)
        assert got(nodes) == [(1116, 1, 0)]


def test_a_storm_is_escalated_in_few_notifications_and_each_as_explain_says():
    with firing() as nodes:
        for host in range(60):
            nodes.until(BEGIN_S + 1 + 10 * host)
            nodes.post({"alertname": "Down", "host": str(host)})
        forecasts_s = [forecast_s(nodes, str(host)) for host in range(60)]
        nodes.until(3000)
        assert [time_s for time_s, _, _ in got(nodes)] == [1121, 1490, 1910]
        for host, at_s in enumerate(forecasts_s):
            assert int(at_s) == next(time_s for time_s, count, _ in got(nodes) if count > host + 1)


def test_the_fallback_of_the_escalation_receiver_gets_the_alert_and_its_resolution():
    with firing(extra="receivers: {lead: {min_age: 15m, fallback: sms, fallback_after: 1m}}") as nodes:
        nodes.receivers["lead"].mode = "fails"
        nodes.until(1300)
        nodes.post(A, ends_in_s=0)
        nodes.until(3000)
        assert [one[1:] for one in got(nodes, "sms")] == [(1, 0), (0, 1)]
        assert got(nodes, "sms")[0][0] == 1160


def test_explain_says_when_the_escalation_receiver_is_notified():
    with firing() as nodes:
        nodes.until(300)
        _, (explained,) = nodes.explain("alertname=Down")
        assert (
            "lead is notified at 2027-01-15T08:18:20Z unless somebody acknowledges." in explained["sentences"]
        )
        assert [group["minAge"] for group in explained["groups"]] == [None, "15m"]
        _, (absent,) = nodes.explain("alertname=Other")
        assert any("lead once its episode has lasted 15m, unless" in one for one in absent["sentences"])


@pytest.mark.parametrize("seed", [3, 4])
def test_replay_gives_what_a_node_sends(seed):
    random, config = Random(seed), (CONFIG, HOURLY)[seed % 2]
    changes, starts_ns = [], {}
    with Nodes(config, 1, "pager lead sms", EXTRA) as nodes:
        nodes.until(BEGIN_S)
        nodes.silence("host=0", from_s=1500, for_s=2000)
        for _ in range(25):
            nodes.pass_s(random.choice((3, 40, 700)) + random.random())
            host, now_ns = str(random.randrange(4)), START_NS + nodes.loop.now_us * 1000
            labels, began_ns = {"alertname": "Down", "host": host}, starts_ns.pop(host, None)
            if began_ns is None:
                starts_ns[host] = now_ns
            changes.append(AlertChange(now_ns, labels, began_ns or now_ns, began_ns and now_ns))
            nodes.post(labels, ends_in_s=0 if began_ns else 100_000)
            if began_ns is None and host != "0" and random.random() < 0.3:
                nodes.pass_s(random.choice((100, 1000)))
                acknowledge(nodes, host, "30m")
        nodes.until(20_000)
        present = [{"labels": A, "startsAt": "2000-01-01T00:00:00Z"}]
        silences = of_node((), present, nodes.request("GET", "/silences")[1], START_NS, START_NS).silences
        past = Past(START_NS, START_NS + 20_000 * NS, changes, silences)
        sent = got(nodes)
    replayed = [
        one for one in replay(loads(config, "test", extra=EXTRA), past) if one.whom.startswith("lead")
    ]
    assert [(len(one.firing), len(one.resolved)) for one in replayed] == [one[1:] for one in sent] != []
    assert [(one.at_ns - START_NS) // NS for one in replayed] == pytest.approx(
        [one[0] for one in sent], abs=1
    )


def test_only_the_messages_of_the_receiver_with_a_min_age_say_that_they_are_escalations():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        pager = nodes.serve("pager", Hook)
        lead = nodes.serve("lead", Hook)
        nodes.post(A | {"i": "a"})
        nodes.pass_s(1000)

    labels = [hook.arrived[0].message.get("routeLabels") or {} for hook in (pager, lead)]
    assert labels == [{}, {"amfast_escalated_after": "15m"}]


@pytest.mark.parametrize(("count", "alert"), [(1, A), (3, B)], ids=["the same host", "another host"])
def test_the_next_outage_escalates_in_time_although_the_escalation_receiver_has_a_long_group_interval(
    alert, count
):
    with firing(CONFIG.replace("{receiver: lead}", "{receiver: lead, group_interval: 1h}"), count) as nodes:
        nodes.until(1200)
        nodes.post(A, ends_in_s=0)
        nodes.until(1700)
        nodes.post(alert)
        nodes.until(3500)
        assert [(second, fires) for second, fires, _ in got(nodes)] == [(1100, 1), (2600, 1)]


@pytest.mark.parametrize(("count", "send_resolved"), [(1, True), (3, False)])
def test_the_next_outage_escalates_in_time_although_it_is_muted_at_the_regular_flush(count, send_resolved):
    config = CONFIG.replace("{receiver: lead}", "{receiver: lead, group_interval: 25m}")
    config = config.replace('lead/"', f'lead/", send_resolved: {send_resolved}')
    with firing(config, count) as nodes:
        nodes.until(1200)
        nodes.post(A, ends_in_s=0)
        nodes.until(1400)
        nodes.post(B)
        nodes.until(1700)
        nodes.silence("host=b", for_s=400)
        nodes.until(4200)
        assert [second for second, fires, _ in got(nodes) if fires] == [1100, 2700]
