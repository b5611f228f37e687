"""What on-call features owe is sent also while a service fails or others wait for it, and nothing else is."""

from collections import defaultdict
from contextlib import contextmanager
from copy import replace
from functools import partial

import pytest

from amfast.client.errors import HttpError
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.mute.stored_silences import record_of
from amfast.programs.virtual.loop import START_NS
from amfast.receivers.webhook import Webhook
from tests.sim.contract.node import ContractNode
from tests.support.escalation import CONFIG, ONLY_PAGER, A, B, firing, flap, got
from tests.support.nodes import Nodes

FALLBACK = "receivers: {lead: {min_age: 15m}, pager: {fallback: sms, fallback_after: 2m}}"


@pytest.mark.parametrize("mode", ["fails", "hangs"])
def test_the_fallback_hears_of_an_alert_that_rests_at_every_flush_of_a_dead_pager(mode):
    with firing(CONFIG.replace("7m", "5m"), extra=FALLBACK) as nodes:
        nodes.receivers["pager"].mode = mode
        nodes.until(580)
        flap(nodes, B, 180, 300, 5)
        assert 2 in [fires for _, fires, _ in got(nodes, "sms")]


@pytest.mark.parametrize("ends_s", [1195, 1215, 1235])
def test_an_alert_that_ends_in_the_peer_wait_of_a_late_node_calls_no_fallback(ends_s):
    with firing(ONLY_PAGER, 3, "receivers: {pager: {fallback: sms, fallback_after: 2m}}") as nodes:
        nodes.until(590)
        nodes.replace(2)
        nodes.until(1160)
        nodes.post(B, ends_in_s=ends_s - 1160)
        nodes.until(2000)
        assert got(nodes, "sms") == []


def test_the_page_at_the_end_of_an_acknowledgement_passes_a_line_of_warnings():
    config = ONLY_PAGER.replace("5m", "1m")
    with Nodes(config, 1, "pager lead sms", "receivers: {pager: {pace: 25/5m}}") as nodes:
        nodes.post({**A, "severity": "critical"})
        nodes.until(200)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada", "atMost": "10m"})
        nodes.until(700)
        nodes.post(*[{"alertname": f"Warning{number}", "severity": "warning"} for number in range(60)])
        nodes.until(880)
        assert sum("Down" in sent.group for sent in nodes.notified) == 2


@pytest.mark.parametrize("is_reloaded", [False, True])
def test_an_alert_that_flaps_a_minute_after_another_pages_although_its_group_ends(is_reloaded):
    with Nodes(CONFIG.replace("7m", "5m"), 1, "pager lead sms", FALLBACK) as nodes:
        for _ in range(6):
            nodes.post(A, ends_in_s=240)
            nodes.pass_s(45)
            if is_reloaded:
                nodes.reload()
            nodes.pass_s(15)
            nodes.post(B, ends_in_s=240)
            nodes.pass_s(360)
        assert [fires for _, fires, _ in got(nodes, "pager")].count(2) == 4


def test_a_new_critical_alert_finds_room_when_many_acknowledgements_end_together():
    config = ONLY_PAGER.replace("5m", "1m")
    with Nodes(config, 1, "pager lead sms", "receivers: {pager: {pace: 25/5m}}") as nodes:
        nodes.post(*[{"alertname": f"Old{number}", "severity": "critical"} for number in range(40)])
        nodes.until(500)
        nodes.request(
            "POST", "/acknowledgements?filter=severity%3Dcritical", {"createdBy": "ada", "atMost": "10m"}
        )
        nodes.until(1200)
        nodes.post({**A, "severity": "critical"})
        nodes.pass_s(35)
        assert "Down" in nodes.notified[-1].group


@pytest.mark.parametrize(("send_resolved", "count"), [("false", 1), ("true", 3)])
def test_the_fallback_gets_the_relapse_of_an_acknowledged_alert_that_a_dead_pager_takes_for_resolved(
    send_resolved, count
):
    config = ONLY_PAGER.replace('sms/"', f'sms/", send_resolved: {send_resolved}')
    with firing(config, count, FALLBACK) as nodes:
        nodes.until(300)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.until(480)
        nodes.post(A, ends_in_s=0)
        nodes.until(600)
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.until(2000)
        assert [fires for _, fires, _ in got(nodes, "sms")] == [1]


@pytest.mark.parametrize(("count", "is_acknowledged_first"), [(1, False), (3, True)])
def test_an_acknowledged_relapse_that_the_pager_gets_does_not_call_the_fallback(is_acknowledged_first, count):
    with Nodes(ONLY_PAGER.replace("5m", "1m"), count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(60)
        if is_acknowledged_first:
            nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(120)
        nodes.post(A)
        nodes.pass_s(120)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.pass_s(600)
        assert [fires for _, fires, _ in got(nodes, "pager")][-2:] == [0, 1]
        assert [fires for _, fires, _ in got(nodes, "sms")] == [1, 0]


@pytest.mark.parametrize(("count", "well_s"), [(1, 0), (3, 100)])
def test_a_fallback_that_has_got_the_resolution_gets_the_relapse_that_fails_at_the_pager(well_s, count):
    with Nodes(ONLY_PAGER.replace("5m", "1m"), count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(60)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(well_s)
        nodes.receivers["pager"].mode = "fails"
        nodes.pass_s(120 - well_s)
        nodes.post(A)
        nodes.pass_s(400)
        assert [fires for _, fires, _ in got(nodes, "sms")] == [1, 0, 1]


@contextmanager
def resolved_only_at_the_fallback(count, steady, *, is_acknowledged):
    """B has gone to the fallback and then to a pager without resolutions, and has recovered."""
    config = ONLY_PAGER.replace("5m", "1m").replace('pager/"', 'pager/", send_resolved: false')
    with Nodes(config, count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(*steady, B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(60)
        if is_acknowledged:
            nodes.request("POST", "/acknowledgements?filter=host%3Db", {"createdBy": "ada"})
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(120)
        assert got(nodes, "sms")[-1][1:] == (len(steady), 1)
        nodes.notified.clear()
        yield nodes


@pytest.mark.parametrize(
    ("count", "steady", "is_acknowledged"), [(1, [A], False), (1, [], True), (3, [A], True)]
)
def test_a_pager_without_resolutions_gets_one_relapse_of_what_its_fallback_got_as_resolved(
    count, steady, is_acknowledged
):
    with resolved_only_at_the_fallback(count, steady, is_acknowledged=is_acknowledged) as nodes:
        flap(nodes, B, 120, 240, 2)
        nodes.restart(0)
        # Without a repeat, a restarted Alertmanager would lack them and page each relapse.
        nodes.post(*steady)
        flap(nodes, B, 120, 240, 4)
        assert [counts[1:] for counts in got(nodes, "pager")] == [(len(steady) + 1, 0)]
        assert got(nodes, "sms") == []


@pytest.mark.parametrize(
    ("mode", "steady", "is_acknowledged"), [("fails", [A], False), ("hangs", [A], True), ("denies", [], True)]
)
def test_the_fallback_gets_that_relapse_if_the_pager_is_down_again(mode, steady, is_acknowledged):
    with resolved_only_at_the_fallback(1, steady, is_acknowledged=is_acknowledged) as nodes:
        nodes.receivers["pager"].mode = mode
        nodes.post(B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(200)
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(200)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(len(steady) + 1, 0), (len(steady), 1)]
        assert not any(resolved for _, _, resolved in got(nodes, "pager"))


def test_explain_expects_that_relapse_at_the_pager():
    with resolved_only_at_the_fallback(1, [A], is_acknowledged=False) as nodes:
        nodes.post(B)
        _, (explained,) = nodes.explain("alertname=Down", "host=b")
        nodes.pass_s(60)
        expected_ns = parse_rfc3339(explained["groups"][0]["integrations"][0]["nextTold"]["at"]).ns
        assert [(expected_ns - START_NS) // NS] == [second for second, _, _ in got(nodes, "pager")]


@pytest.mark.parametrize("change", [Nodes.restart, Nodes.replace])
def test_after_a_rollout_one_node_sends_the_fallback_what_never_arrived(change, monkeypatch):
    # Without --cluster.peer-name, a node that starts has the latest name, and so the longest peer wait.
    names = (f"node{number}" for number in range(100, 1000))
    monkeypatch.setattr("tests.sim.contract.node.name_of", lambda _index: next(names))
    extra = "receivers: {pager: {fallback: sms, fallback_after: 10m}}"
    with Nodes(ONLY_PAGER.replace("5m", "1m"), 3, "pager lead sms", extra) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.pass_s(70)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(130)
        for index in range(3):
            change(nodes, index)
            nodes.pass_s(100)
        nodes.pass_s(600)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0), (0, 1)]


@pytest.mark.parametrize("other", ["lead", "sms"])
def test_an_acknowledgement_names_a_new_outage_whose_last_one_went_to_the_escalation_receiver_or_the_fallback(
    other,
):
    config = (CONFIG if other == "lead" else ONLY_PAGER).replace('pager/"', 'pager/", send_resolved: false')
    with Nodes(config.replace("7m", "5m"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails" if other == "sms" else "well"
        nodes.post(A, B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(800)
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(600)
        nodes.post(B)
        (made,) = nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})[1]
        assert (got(nodes, other)[-1][1:], made["notNotified"]["alerts"]) == ((1, 1), 1)


def test_an_acknowledgement_keeps_its_alerts_if_a_go_member_drops_its_annotations():
    with firing(ONLY_PAGER, 2, "") as nodes:
        nodes.until(300)
        (made,) = nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})[1]
        nodes.pass_s(10)
        here, there = (node.app.silences for node in nodes.nodes)
        before = here.get(made["silenceID"])
        ends_ns = before.ends_at_ns + 10**12
        edited = replace(before, annotations={}, ends_at_ns=ends_ns, updated_at_ns=nodes.nodes[0].now_ns())
        nodes.loop.at(
            nodes.loop.now_us, nodes.nodes[0].process.run, here.merge, record_of(edited, ends_ns).data
        )
        nodes.pass_s(5)
        for silences in here, there:
            after = silences.get(before.id)
            assert (after.named_alerts, after.ends_at_ns) == (before.named_alerts, ends_ns)


def test_the_page_at_the_end_of_an_acknowledgement_waits_only_for_the_first_report_after_a_restart():
    with Nodes(ONLY_PAGER, 1, "pager lead sms") as nodes:
        for at_s in range(200, 1200, 60):
            nodes.until(at_s)
            nodes.post(A, ends_in_s=240, began_s=at_s - 200)
            if at_s == 260:
                nodes.request(
                    "POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada", "atMost": "9m"}
                )
            if at_s == 800:
                nodes.pass_s(25)
                nodes.restart(0)
        assert [second for second, _, _ in got(nodes, "pager")] == [230, pytest.approx(865, abs=6)]


def test_a_new_warning_passes_warnings_whose_acknowledgement_has_ended():
    config = ONLY_PAGER.replace("5m", "1m")
    with Nodes(config, 1, "pager lead sms", "receivers: {pager: {pace: 25/5m}}") as nodes:
        nodes.post(*[{"alertname": f"Old{number}", "severity": "warning"} for number in range(60)])
        nodes.until(1000)
        nodes.request(
            "POST", "/acknowledgements?filter=severity%3Dwarning", {"createdBy": "ada", "atMost": "10m"}
        )
        nodes.until(1700)
        nodes.post({**A, "severity": "warning"})
        nodes.pass_s(300)
        assert any("Down" in sent.group for sent in nodes.notified)


def test_an_alert_that_a_crash_has_taken_from_its_group_does_not_wait_for_another_interval():
    with firing(ONLY_PAGER, extra="") as nodes:
        nodes.until(810)
        nodes.post(B, ends_in_s=240)
        nodes.pass_s(5)
        nodes.crash(0)
        nodes.start(0)
        nodes.until(885)
        nodes.post(B, ends_in_s=240, began_s=75)
        nodes.until(1200)
        assert got(nodes, "pager")[:2] == [(230, 1, 0), (915, 2, 0)]


@pytest.mark.parametrize("fires_s", [200, 215, 230, 245])
def test_the_fallback_gets_a_short_alert_although_the_only_node_crashes_while_the_pager_is_dead(fires_s):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.until(fires_s)
        nodes.post(A, ends_in_s=240)
        nodes.pass_s(36)
        nodes.post(A, ends_in_s=0, began_s=36)
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(60)
        nodes.post(A, ends_in_s=-60, began_s=96)
        nodes.pass_s(900)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0), (0, 1)]


def test_a_restart_does_not_bring_forward_what_is_owed_to_the_fallback():
    with Nodes(ONLY_PAGER.replace("5m", "20s"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.until(200)
        nodes.post(A, ends_in_s=40)
        nodes.until(280)
        nodes.restart(0)
        nodes.until(900)
        assert got(nodes, "sms") == [(350, 1, 0), (350, 0, 1)]


def test_the_pager_hears_of_each_of_several_alerts_that_flap_one_after_another():
    with firing(CONFIG.replace("7m", "5m"), extra=FALLBACK) as nodes:
        nodes.until(240)
        for _ in range(4):
            for host in "bcd":
                nodes.post({**B, "host": host}, ends_in_s=60)
                nodes.pass_s(100)
        paged = {alert for sent in nodes.notified if sent.receiver == "pager" for alert in sent.firing}
        assert len(paged) == 4


@pytest.mark.parametrize(("period_s", "count"), [(600, 3), (900, 1)])
def test_a_job_that_always_fails_between_two_flushes_pages_from_its_third_failure(period_s, count):
    with firing(CONFIG.replace("7m", "5m"), count, FALLBACK) as nodes:
        nodes.until(400)
        flap(nodes, B, 60, period_s, 3)
        pages_s = [second for second, fires, _ in got(nodes, "pager") if fires == 2]
        assert pages_s == [400 + 2 * period_s + 30]


def test_a_new_alert_waits_only_for_group_wait_after_a_stop_that_has_missed_a_flush():
    with firing(ONLY_PAGER, extra="") as nodes:
        nodes.until(800)
        nodes.crash(0)
        nodes.until(890)
        nodes.start(0)
        nodes.until(920)
        nodes.post(B)
        nodes.until(1200)
        assert got(nodes, "pager") == [(230, 1, 0), (950, 2, 0)]


def test_a_new_alert_waits_only_for_group_wait_after_a_stop_in_which_the_saved_ones_have_run_out():
    with Nodes(ONLY_PAGER, 1, "pager lead sms") as nodes:
        for at_s in range(200, 800, 60):
            nodes.until(at_s)
            nodes.post(A, ends_in_s=240, began_s=at_s - 200)
        nodes.crash(0)
        nodes.until(1150)
        nodes.start(0)
        nodes.until(1200)
        nodes.post(A, ends_in_s=240, began_s=1000)
        nodes.until(1290)
        nodes.post(B)
        nodes.until(1330)
        assert got(nodes, "pager") == [(230, 1, 0), (1320, 2, 0)]


def test_a_missing_heartbeat_needs_no_confirmation_although_it_has_the_labels_that_are_expected():
    extra = "expect: [{name: prod, matchers: [cluster=prod], within: 1m, labels: {cluster: prod}}]"
    with Nodes(ONLY_PAGER, 1, "pager lead sms", extra) as nodes:
        nodes.until(400)
        path = "/acknowledgements?filter=alertname%3DHeartbeatMissing"
        assert nodes.request("POST", path, {"createdBy": "ada"})[0] == 200


def test_a_message_that_is_cut_keeps_the_alert_whose_acknowledgement_has_ended():
    with firing(ONLY_PAGER.replace('pager/"', 'pager/", max_alerts: 1'), extra="") as nodes:
        nodes.until(240)
        nodes.post(B)
        nodes.until(600)
        nodes.request("POST", "/acknowledgements?filter=host%3Db", {"createdBy": "ada", "atMost": "10m"})
        nodes.until(1500)
        first, second, third = (sent.firing for sent in nodes.notified)
        assert first != second == third


def test_an_acknowledgement_that_the_limit_of_silences_refuses_uses_none_of_it(monkeypatch):
    options = ContractNode.options
    monkeypatch.setattr(ContractNode, "options", lambda node: replace(options(node), silences_max_silences=3))
    with Nodes(ONLY_PAGER, 1, "pager lead sms") as nodes:
        nodes.post(*[{"alertname": f"A{number}", "team": "db"} for number in range(5)])
        assert nodes.request("POST", "/acknowledgements?filter=team%3Ddb", {"createdBy": "ada"})[0] == 400
        assert nodes.request("GET", "/silences")[1] == []


@pytest.mark.parametrize(
    ("mode", "count", "ends_first", "messages"),
    [("fails", 1, True, [(1, 0), (0, 1)]), ("hangs", 3, False, [])],
)
def test_a_silence_that_begins_after_the_end_only_puts_off_what_never_arrived(
    ends_first, messages, mode, count
):
    with Nodes(ONLY_PAGER, count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = mode
        nodes.post(A, ends_in_s=40 if ends_first else 200)
        nodes.pass_s(120)
        nodes.silence("host=a", for_s=600)
        nodes.pass_s(600)
        assert got(nodes, "sms") == []
        nodes.pass_s(600)
        assert [counts[1:] for counts in got(nodes, "sms")] == messages


def test_an_alert_that_ends_between_two_timeouts_reaches_the_fallback_on_time(monkeypatch):
    # The request may have arrived, so the pager is still tried with the resolution.
    monkeypatch.setattr("tests.sim.contract.receiver.HttpError", partial(HttpError, lost=True))
    config = ONLY_PAGER.replace('pager/"', 'pager/", timeout: 40s')
    with Nodes(config, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(A, ends_in_s=100)
        nodes.pass_s(900)
        assert got(nodes, "sms") == [(180, 1, 0), (180, 0, 1)]


@pytest.mark.parametrize(("mode", "ends_first", "is_owed"), [("fails", True, True), ("hangs", False, False)])
def test_an_inhibition_that_begins_after_the_end_only_puts_off_what_never_arrived(ends_first, is_owed, mode):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = mode
        nodes.post(A, ends_in_s=40 if ends_first else 200)
        nodes.pass_s(110)
        nodes.post({"alertname": "Outage"}, ends_in_s=600)
        nodes.pass_s(1500)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0), (0, 1)] * is_owed


@pytest.mark.parametrize(
    ("change", "change_s", "mute"), [("replace", 300, "silence"), ("regroup", 1200, "inhibition")]
)
def test_what_a_mute_has_put_off_reaches_the_fallback_after_a_rollout_or_a_reload(change, change_s, mute):
    with Nodes(ONLY_PAGER, 3, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, ends_in_s=75)
        nodes.pass_s(90)
        if mute == "silence":
            nodes.silence("host=a", for_s=1600)
        else:
            nodes.post({"alertname": "Outage"}, ends_in_s=1600)
        nodes.until(change_s)
        if change == "regroup":
            nodes.config = ONLY_PAGER.replace("group_by: [alertname]", "group_by: [alertname, host]")
            nodes.reload()
        for index in range(3) if change == "replace" else ():
            nodes.replace(index)
            nodes.pass_s(60)
        nodes.until(1600)
        assert got(nodes, "sms") == []
        nodes.until(2500)
        assert got(nodes, "sms")[0][1:] == (1, 0)
        if change == "replace":
            # A node without a disk cannot know that it was up when the alert ran out, so the resolution waits an hour.
            nodes.until(change_s + 4100)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0), (0, 1)]


def test_an_alert_in_step_reaches_the_fallback_of_a_refusing_pager_beside_an_acknowledged_one(monkeypatch):
    monkeypatch.setattr("tests.sim.contract.receiver._UNAVAILABLE", 403)
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.until(200)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.until(400)
        flap(nodes, B, 180, 300, 4)
        assert 2 in [fires for _, fires, _ in got(nodes, "sms")]


@pytest.fixture
def noticed(monkeypatch):
    """By receiver, whether each message that arrives is one that must be noticed."""
    notify, by_receiver = Webhook.notify, defaultdict(list)

    async def note(webhook, notification):
        await notify(webhook, notification)
        by_receiver[notification.receiver].append(notification.must_be_noticed)

    monkeypatch.setattr(Webhook, "notify", note)
    return by_receiver


def test_the_page_at_a_deadline_must_be_noticed_and_its_repeat_need_not(noticed):
    with Nodes(ONLY_PAGER.replace("4h", "20m"), 1, "pager lead sms", "") as nodes:
        nodes.post(A)
        nodes.pass_s(60)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada", "atMost": "2m"})
        nodes.pass_s(2000)
        assert noticed == {"pager": [False, True, False]}


@pytest.mark.parametrize("is_acknowledged", [False, True])
def test_a_new_alert_must_be_noticed_if_it_escalates_or_joins_an_acknowledged_one(is_acknowledged, noticed):
    with firing() as nodes:
        nodes.until(1200)
        if is_acknowledged:
            nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.post(B, ends_in_s=1800)
        nodes.until(3600)
        assert noticed == {"pager": [False, is_acknowledged, False], "lead": [True, True, False]}


def test_each_new_alert_must_be_noticed_at_a_fallback(noticed):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        nodes.pass_s(400)
        nodes.post(B, ends_in_s=600)
        nodes.pass_s(1200)
        assert noticed == {"sms": [True, True, False]}


@pytest.mark.parametrize(
    ("mode", "event"), [("swallows", "none"), ("denies", "acknowledged"), ("swallows", "replaced")]
)
def test_a_relapse_is_notified_after_a_resolution_that_has_arrived_unconfirmed(mode, event, monkeypatch):
    monkeypatch.setattr("tests.sim.contract.receiver._UNAVAILABLE", 502)
    with firing(ONLY_PAGER, 2, "") as nodes:
        nodes.until(250)
        if event == "acknowledged":
            assert nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})[0] == 200
        nodes.until(300)
        nodes.receivers["pager"].mode = mode
        nodes.post(A, ends_in_s=0)
        nodes.until(580)
        nodes.post(A)
        if event == "replaced":
            nodes.replace(0)
            nodes.pass_s(20)
            nodes.replace(1)
        nodes.until(700)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1000)
        messages = [(fires, resolved) for _, fires, resolved in got(nodes, "pager")]
        assert (0, 1) in messages
        assert messages[-1] == (1, 0)
        nodes.until(3000)
        assert len(got(nodes, "pager")) == len(messages)


def test_taking_back_all_does_not_restore_a_part_of_what_it_ends():
    with firing(ONLY_PAGER, 1, "") as nodes:
        nodes.post(B)
        nodes.until(300)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "mara"})
        nodes.until(400)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "bob"})
        nodes.pass_s(10)
        assert len(nodes.request("DELETE", "/acknowledgements?filter=alertname%3DDown")[1]) == 2
        nodes.pass_s(1)
        assert [alert["status"]["state"] for alert in nodes.request("GET", "/alerts")[1]] == ["active"] * 2


def test_a_page_that_is_acknowledged_before_its_service_has_confirmed_it_is_resolved():
    with firing(ONLY_PAGER, 1, "") as nodes:
        nodes.receivers["pager"].mode = "swallows"
        nodes.until(280)
        assert nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})[0] == 200
        nodes.receivers["pager"].mode = "well"
        nodes.until(1000)
        nodes.post(A, ends_in_s=0)
        nodes.until(1500)
        assert [message[1:] for message in got(nodes, "pager") if message[0] > 280] == [(0, 1)]


def test_an_acknowledged_relapse_that_ends_before_its_service_has_confirmed_it_is_resolved():
    with firing(ONLY_PAGER, 1, "") as nodes:
        nodes.until(280)
        assert nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})[0] == 200
        nodes.until(500)
        nodes.post(A, ends_in_s=0)
        nodes.until(600)
        nodes.receivers["pager"].mode = "swallows"
        nodes.post(A)
        nodes.until(900)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(30)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1500)
        assert [message[1:] for message in got(nodes, "pager")][-2:] == [(1, 0), (0, 1)]
