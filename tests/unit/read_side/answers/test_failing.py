"""The health check, the list of receivers and the metric agree on when an integration is failing."""

import re

import pytest

from amfast.client.answers import Answer
from amfast.config.integration_digests import service_digest, settings_digest
from amfast.config.load import loads
from amfast.model.pace import Destination
from amfast.notify.health.health import Health
from amfast.programs.tool.history import describe
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.api_calls import get
from tests.support.histories import run_node
from tests.support.nodes import Nodes
from tests.unit.read_side.answers.failing_pager import (
    ALERT,
    CONFIG,
    PAGE,
    beside_losses,
    failing,
    lose_a_page,
    retest,
)

OTHER = "{url: 'http://other/'}"
FOUR_KINDS = """
route: {receiver: all}
receivers:
- name: all
  email_configs: [{to: a@example.org, from: b@example.org, smarthost: 'mail:25', headers: {X-A: b}}]
  pagerduty_configs: [{routing_key: k, details: {a: {b: [c]}}}]
  slack_configs: [{api_url: 'http://page/', actions: [{type: button, text: t, url: u}]}]
  webhook_configs: [{url: 'http://page/', http_config: {basic_auth: {username: u, password: p}}}]
"""


@pytest.mark.parametrize(
    ("mode", "count", "event"),
    [("fails", 1, "reload"), ("hangs", 1, "restart"), ("fails", 1, "kill"), ("hangs", 2, "replace")],
)
def test_an_integration_is_failing_until_it_takes_a_message_although_the_alert_has_ended(count, event, mode):
    with Nodes(CONFIG, count) as nodes:
        assert failing(nodes) == []
        lose_a_page(nodes, mode)
        for index in range(count):
            if event == "kill":
                nodes.crash(index)
                nodes.start(index)
            elif event == "reload":
                nodes.reload()
            else:
                getattr(nodes, event)(index)
            nodes.pass_s(30)
        assert [failing(nodes, index) for index in range(count)] == [[0]] * count
        nodes.receivers["page"].mode = "well"
        nodes.post({"i": "b"})
        nodes.pass_s(150)
        assert [failing(nodes, index) for index in range(count)] == [[]] * count


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize(
    ("before", "after", "indexes"),
    [
        (PAGE, "{url: 'http://page/new'}", []),
        (PAGE, f"{OTHER}, {PAGE}", [1]),
        (f"{OTHER}, {PAGE}", PAGE, [0]),
    ],
    ids=["changed", "moved down", "moved up"],
)
def test_only_a_change_of_its_own_settings_ends_the_failure(before, after, indexes, is_restarted):
    with Nodes(CONFIG.replace(PAGE, before), receivers="page other") as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace(PAGE, after)
        nodes.restart(0) if is_restarted else nodes.reload()
        nodes.pass_s(30)
        assert failing(nodes) == indexes


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_receiver_that_loses_its_last_route_is_failing_again_only_when_it_gets_one_back(is_restarted):
    config = CONFIG.replace("]}]", f"]}}, {{name: other, webhook_configs: [{OTHER}]}}]")
    with Nodes(config, receivers="page other") as nodes:
        lose_a_page(nodes)
        assert failing(nodes) == [0]
        nodes.config = config.replace("receiver: page", "receiver: other")
        nodes.restart(0) if is_restarted else nodes.reload()
        nodes.pass_s(30)
        assert failing(nodes) == []
        nodes.config = config
        nodes.reload()
        nodes.pass_s(1)
        assert failing(nodes) == [0]


def test_a_test_alert_from_a_node_ends_the_failure_in_the_whole_cluster_only_if_it_arrives(tmp_path):
    with Nodes(CONFIG.replace(PAGE, f"{PAGE}, {OTHER}"), 2, "page other").with_histories(tmp_path) as nodes:
        lose_a_page(nodes)
        refused = {"name": "webhook", "index": 0, "error": "unexpected status code 503", "warning": ""}
        assert retest(nodes, "page") == (200, {"integrations": [refused]})
        assert failing(nodes, 1) == [0]
        nodes.receivers["page"].mode = "well"
        nodes.notified.clear()
        assert retest(nodes, "page") == (200, {"integrations": [refused | {"error": ""}]})
        sent = [(message.receiver, len(message.firing), len(message.resolved)) for message in nodes.notified]
        assert sent == [("page", 1, 0), ("page", 0, 1)]
        nodes.pass_s(5)
        assert failing(nodes, 1) == []
        assert nodes.get("receivers", 1)[0]["integrations"][0]["lastNotifyAttemptError"] == ""
        assert [entry["reason"] for entry in nodes.get("history?event=notified&limit=2")["entries"]] == [
            "test"
        ] * 2
        assert len(nodes.get("history?event=notified&filter=alertname=TestAlert")["entries"]) == 2
        assert nodes.get("history?event=notified&filter=alertname=Other")["entries"] == []
        assert nodes.get("explain?filter=alertname=TestAlert")["alerts"][0]["state"] == "absent"
        assert retest(nodes, "page") == (200, {"integrations": []})
        assert retest(nodes, "pgae")[0] == 404


@pytest.mark.parametrize(("is_retested", "status"), [(False, 401), (True, 404)])
def test_a_refusal_from_before_a_delivery_begins_no_new_failure_when_its_alert_ends(
    status, is_retested, monkeypatch
):
    async def refuse(*_):
        return status

    with Nodes(CONFIG.replace("30s", "5m")) as nodes:
        with monkeypatch.context() as patch:
            patch.setattr(nodes.receivers["page"], "take", refuse)
            nodes.post(ALERT, ends_in_s=100)
            nodes.pass_s(150)
        if is_retested:
            assert "has arrived, but a real" in retest(nodes, "page")[1]["integrations"][0]["error"]
            assert retest(nodes, "page")[1]["integrations"][0]["error"].startswith("nothing was sent")
        else:
            nodes.post({"i": "b"})
        nodes.pass_s(900)
        assert failing(nodes) == []


@pytest.mark.parametrize("host", [".GroupLabels.i", ".RouteLabels.host"])
def test_a_test_alert_takes_the_labels_by_which_a_template_chooses_the_address(host):
    config = CONFIG.replace("30s}", "30s, labels: {host: '{{ .GroupLabels.i }}'}}")
    with Nodes(config.replace("http://page/", f"http://{{{{ {host} }}}}/")) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post({"i": "page"}, ends_in_s=100)
        nodes.pass_s(900)
        nodes.receivers["page"].mode = "well"
        assert retest(nodes, "page&label=i=")[1]["integrations"][0]["error"]
        assert retest(nodes, "page&label==x")[0] == 400
        (tried,) = retest(nodes, "page")[1]["integrations"]
        assert tried["error"] == ""
        assert (
            tried["warning"]
            == 'templates choose its address, and only that of a TestAlert with {i="page"} was tried'
        )


def test_a_test_alert_that_arrives_ends_the_failure_although_its_resolution_is_refused(monkeypatch):
    statuses = [429, 200]

    async def answer(*_):
        return statuses.pop()

    with Nodes(CONFIG) as nodes:
        lose_a_page(nodes)
        monkeypatch.setattr(nodes.receivers["page"], "take", answer)
        (tried,) = retest(nodes, "page")[1]["integrations"]
        assert tried["error"] == ""
        assert "close its incident by hand" in tried["warning"]
        assert failing(nodes) == []


def test_a_service_that_only_ever_asks_for_short_pauses_is_failing_however_often_the_group_flushes(
    monkeypatch,
):
    async def too_many(*_, **__):
        return Answer(429, b"", {"retry-after": "10"})

    with Nodes(CONFIG.replace("30s", "10s")) as nodes:
        monkeypatch.setattr(nodes.nodes[0].app._http, "request", too_many)
        nodes.post(ALERT)
        nodes.pass_s(115)
        assert failing(nodes) == []
        nodes.pass_s(10)
        assert failing(nodes) == [0]


@pytest.mark.parametrize("status", [400, 404])
def test_a_refusal_that_a_peer_has_made_good_is_no_failure_when_its_alert_ends_unsent(status, monkeypatch):
    async def refuse(*_):
        return status

    with Nodes(CONFIG.replace("30s", "5m").replace("/'}", "/', send_resolved: false}"), 2) as nodes:
        with monkeypatch.context() as patch:
            patch.setattr(nodes.receivers["page"], "take", refuse)
            nodes.post(ALERT, ends_in_s=100)
            nodes.pass_s(15)
        nodes.pass_s(900)
        assert [len(message.firing) for message in nodes.notified] == [1]
        assert failing(nodes) == []


def test_a_test_alert_takes_the_route_that_its_labels_choose():
    routes = "[{matchers: [team=db], labels: {host: other}}, {matchers: [team=web, env=prod], labels: {host: page}}]"
    config = CONFIG.replace("30s}", f"30s, routes: {routes}}}").replace(
        "//page/", "//{{ .RouteLabels.host }}/"
    )
    config = config.replace("route: {receiver: page", "route: {receiver: nobody").replace(
        "labels: {host", "receiver: page, labels: {host"
    )
    with Nodes(config.replace("receivers: [", "receivers: [{name: nobody}, "), 1, "page other") as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post({"team": "web", "env": "prod"}, ends_in_s=100)
        nodes.pass_s(900)
        for query in ("page", "page&label=team=web", "page&label=team=web&label=env=test"):
            assert "503" in retest(nodes, query)[1]["integrations"][0]["error"]
        assert not nodes.notified


def test_a_fallback_that_no_route_leads_to_can_be_tested_again():
    config = CONFIG.replace("]}]", f"]}}, {{name: other, webhook_configs: [{OTHER}]}}]")
    with Nodes(config, 1, "page other", "receivers: {page: {fallback: other, fallback_after: 30s}}") as nodes:
        nodes.receivers["other"].mode = "fails"
        nodes.receivers["page"].mode = "fails"
        nodes.post(ALERT)
        nodes.pass_s(100)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(900)
        assert "other/webhook[0]" in str(nodes.get("cluster")["problems"])
        nodes.receivers["other"].mode = "well"
        assert retest(nodes, "other")[0] == 200
        assert nodes.get("cluster")["problems"] == []


def test_an_attempt_that_a_stop_cuts_off_after_a_moment_is_no_failure():
    with Nodes(CONFIG) as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(ALERT, ends_in_s=2)
        nodes.pass_s(1.5)
        nodes.restart(0)
        nodes.pass_s(5)
        assert failing(nodes) == []


def test_an_outage_of_one_service_is_one_finding_whatever_receivers_and_nodes_it_hits():
    config = """
        route: {receiver: a, routes: [{receiver: a, continue: true}, {receiver: b, continue: true}, {receiver: c}]}
        receivers:
        - {name: a, webhook_configs: [{url: 'http://page/a'}]}
        - {name: b, webhook_configs: [{url: 'http://page/b'}]}
        - {name: c, webhook_configs: [{url: 'http://other/'}]}"""
    with Nodes(config, 3, "page other") as nodes:
        nodes.receivers["other"].mode = "fails"
        lose_a_page(nodes)
        texts = [problem["text"].partition(" at ")[2] for problem in nodes.get("cluster")["problems"]]
    error = "unexpected status code 503"
    assert texts == [f"a/webhook[0], b/webhook[0]: {error}", f"c/webhook[0]: {error}"]


def test_a_finding_says_since_when_each_integration_of_a_service_fails():
    config = """
route: {receiver: a, group_wait: 1s, routes: [{matchers: [to=b], receiver: b}]}
receivers: [{name: a, webhook_configs: [{url: 'http://page/a'}]}, {name: b, webhook_configs: [{url: 'http://page/b'}]}]
"""
    with Nodes(config) as nodes:
        nodes.receivers["page"].mode = "fails"
        for receiver in "ab":
            nodes.post({"to": receiver}, ends_in_s=60)
            nodes.pass_s(3600)
        (problem,) = nodes.get("cluster")["problems"]
    assert re.findall(r"since \S+T(\d\d:\d\d)\S+ at (\w)/", problem["text"]) == [
        ("09:00", "b"),
        ("08:00", "a"),
    ]


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_receiver_that_is_renamed_keeps_its_failure_until_a_delivery(is_restarted):
    config = "route: {receiver: NAME}\nreceivers: [{name: NAME, webhook_configs: [{url: 'http://page/'}]}]"
    with Nodes(config.replace("NAME", "old")) as nodes:
        lose_a_page(nodes)
        nodes.config = config.replace("NAME", "new")
        nodes.restart(0) if is_restarted else nodes.reload()
        nodes.pass_s(30)
        (problem,) = nodes.get("cluster")["problems"]
        assert "at new/webhook[0]: unexpected status code 503" in problem["text"]
        nodes.receivers["page"].mode = "well"
        nodes.post(ALERT)
        nodes.pass_s(400)
        nodes.config = config.replace("NAME", "old")
        nodes.reload()
        assert nodes.get("cluster")["problems"] == []


def test_settings_that_have_ended_a_failure_get_a_warning_until_a_delivery():
    with Nodes(CONFIG) as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace("page/'", "page/', max_alerts: 50")
        nodes.reload()
        (warning,) = beside_losses(nodes)
        assert warning["text"].startswith(
            "page/webhook[0] has delivered nothing since it failed with other settings"
        )
        nodes.receivers["page"].mode = "well"
        assert nodes.request("POST", "/receivers/retest?receiver=page")[0] == 200
        assert beside_losses(nodes) == []


@pytest.mark.parametrize("kept", ["", "{url: 'http://log/'}, "])
def test_an_integration_that_moves_to_another_receiver_takes_its_failure_along(kept):
    config = """
route: {receiver: a, routes: [{matchers: [to=b], receiver: b}]}
receivers: [{name: a, webhook_configs: [%s]}, {name: b, webhook_configs: [%s]}]
"""
    with Nodes(config % ("{url: 'http://page/'}", "{url: 'http://log/'}"), 1, "page log") as nodes:
        nodes.post({"to": "b"})
        lose_a_page(nodes)
        nodes.config = config % ("", kept + "{url: 'http://page/'}")
        nodes.reload()
        (problem,) = nodes.get("cluster")["problems"]
        assert f"at b/webhook[{int(bool(kept))}]: unexpected status code 503" in problem["text"]


def test_a_failure_follows_its_integration_through_restarts():
    config = (
        "route: {receiver: NAME}\nreceivers: [{name: NAME, webhook_configs: [OTHERS{url: 'http://page/'}]}]"
    )
    others = "{url: 'http://log/1'}, {url: 'http://log/2'}, "
    with Nodes(config.replace("NAME", "old").replace("OTHERS", others), 1, "page log") as nodes:
        lose_a_page(nodes)
        for name in "old", "new", "old":
            nodes.config = config.replace("NAME", name).replace("OTHERS", "")
            nodes.restart(0)
            nodes.pass_s(30)
            (problem,) = nodes.get("cluster")["problems"]
            assert f"at {name}/webhook[0]: unexpected status code 503" in problem["text"]


def test_many_failing_integrations_of_one_service_do_not_hide_one_of_another():
    chats = ", ".join(f"{{url: 'http://log/{number}'}}" for number in range(60))
    config = f"route: {{receiver: a}}\nreceivers: [{{name: a, webhook_configs: [{chats}, {{url: 'http://page/'}}]}}]"
    with Nodes(config, 1, "page log") as nodes:
        nodes.receivers["page"].mode = nodes.receivers["log"].mode = "fails"
        nodes.post(ALERT)
        nodes.pass_s(60)
        assert "at a/webhook[60]: " in nodes.get("cluster")["problems"][1]["text"]


def test_a_failure_keeps_its_beginning_when_its_alert_ends_after_another_group_has_succeeded(monkeypatch):
    async def refuse(*_):
        return 400

    with Nodes(CONFIG) as nodes:
        with monkeypatch.context() as patch:
            patch.setattr(nodes.receivers["page"], "take", refuse)
            nodes.post(ALERT, ends_in_s=20)
            nodes.pass_s(5)
        nodes.post({"i": "other"})
        nodes.pass_s(5)
        since = nodes.get("receivers")[0]["integrations"][0]["failingSince"]
        nodes.pass_s(900)
        assert nodes.get("receivers")[0]["integrations"][0]["failingSince"][:19] == since[:19]


@pytest.mark.parametrize("is_restarted", [False, True])
def test_an_integration_that_moves_up_for_a_dead_one_gets_no_warning(is_restarted):
    with Nodes(CONFIG.replace(PAGE, f"{PAGE}, {OTHER}"), 1, "page other") as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace(PAGE, OTHER)
        nodes.restart(0) if is_restarted else nodes.reload()
        nodes.pass_s(30)
        assert (nodes.get("cluster")["problems"], beside_losses(nodes)) == ([], [])


def test_the_digests_are_the_same_at_each_reading_and_differ_between_kinds():
    def digests():
        receivers = loads(FOUR_KINDS, "alertmanager.yml").receivers
        return [(settings_digest(config), service_digest(config)) for config in receivers[0].integrations]

    assert digests() == digests()
    assert len({service for _, service in digests()}) == len(digests())


def test_a_configuration_that_moves_to_another_folder_keeps_its_digests():
    def digest(folder, name):
        text = CONFIG.replace("page/'", f"page/', http_config: {{bearer_token_file: {name}}}")
        return settings_digest(loads(text, f"{folder}/alertmanager.yml").receivers[0].integrations[0])

    assert digest("/srv/1", "token") == digest("/srv/2", "token") != digest("/srv/1", "other")


def test_a_refusal_for_good_outlasts_the_alert_and_a_restart(monkeypatch):
    async def refuse(*_):
        return 401

    with Nodes(CONFIG) as nodes:
        monkeypatch.setattr(nodes.receivers["page"], "take", refuse)
        lose_a_page(nodes)
        nodes.restart(0)
        nodes.pass_s(30)
        assert failing(nodes) == [0]


@pytest.mark.parametrize("mode", ["fails", "hangs"])
def test_the_end_of_a_group_that_a_peer_only_logs_is_no_delivery(mode):
    with Nodes(CONFIG.replace("[i]", "[]").replace("page/'", "page/', send_resolved: false"), 3) as nodes:
        nodes.post(ALERT)
        nodes.pass_s(50)
        nodes.receivers["page"].mode = mode
        nodes.post(ALERT, ends_in_s=0)
        nodes.post({"i": "b"})
        nodes.pass_s(24)
        assert failing(nodes) == [0]
        nodes.silence("i=b", for_s=9000)
        nodes.pass_s(600)
        assert failing(nodes) == [0]


def test_every_answer_warns_of_a_notification_that_has_worked_only_in_part(tmp_path):
    async def take(*_):
        return 200

    payload = "{url: 'http://page/', payload: {a: '{{ index .Alerts 1 }}'}}"
    nodes = Nodes(CONFIG.replace(PAGE, payload), 2).with_histories(tmp_path)
    with nodes, pytest.MonkeyPatch.context() as patch:
        patch.setattr(nodes.receivers["page"], "take", take)
        nodes.post(ALERT)
        nodes.pass_s(20)
        (warning,) = nodes.get("cluster", 1)["warnings"]
        assert warning["kind"] == "partly"
        assert "page/webhook[0]" in warning["text"]
        flaw = nodes.get("receivers", 1)[0]["integrations"][0]["lastNotifyAttemptWarning"]
        assert warning["text"].endswith(flaw)
        nodes.crash(0)  # The notification log has it too, so it outlasts the node that has notified.
        nodes.pass_s(60)
        (entry,) = nodes.get("history?event=notified", 1)["entries"]
        assert entry["fromLog"]
        assert f"not all of it worked: {flaw}" in describe(entry)
        assert (
            f"(not all of it worked: {flaw})"
            in nodes.get("explain?filter=i=a", 1)["alerts"][0]["sentences"][0]
        )


def test_the_health_check_warns_of_members_that_have_loaded_different_templates(tmp_path):
    file = tmp_path / "a.tmpl"
    file.write_text('{{ define "to" }}a{{ end }}')
    with Nodes(f"{CONFIG}templates: ['{file}']", 2) as nodes:
        assert nodes.get("cluster")["warnings"] == []
        file.write_text('{{ define "to" }}b{{ end }}')
        nodes.restart(1)
        nodes.pass_s(30)
        (warning,) = nodes.get("cluster")["warnings"]
        assert warning["text"].startswith("the templates differ: ")


def test_the_health_check_and_explain_warn_while_the_limit_per_alertname_drops_alerts(tmp_path):
    async def main(node):
        post(node.app.store, *(alert(ends=1000, alertname="Down", instance=name) for name in "ab"))
        (warning,) = (await get(node.app, "cluster"))["warnings"]
        assert warning["text"].startswith("--alerts.per-alertname-limit drops alerts")
        (explained,) = (await get(node.app, "explain?filter=alertname=Down&filter=instance=b"))["alerts"]
        assert any(sentence.startswith("It may have been dropped") for sentence in explained["sentences"])
        assert "a node drops such an alert while 1 of its name fire." in " ".join(explained["sentences"])
        await node.clock.sleep(400)
        assert (await get(node.app, "cluster"))["warnings"] == []

    run_node(main, tmp_path, "--alerts.per-alertname-limit=1")


@pytest.mark.parametrize(("to", "has_one"), [("ops", True), ("{{ .GroupLabels.team }}", False)])
def test_a_retest_knows_that_a_template_chooses_the_recipient_of_a_mail(to, has_one):
    mail = f"{{to: '{to}@x.example', from: a@x.example, smarthost: 'x.example:25'}}"
    config = loads(f"route: {{receiver: a}}\nreceivers: [{{name: a, email_configs: [{mail}]}}]", "")
    health = Health(None, None, ("a", "email", 0), config.receivers[0].integrations[0])
    assert health.has_one_address(Destination("email", b"")) == has_one


@pytest.mark.parametrize("mode", ["fails", "refuses"])
def test_a_delivery_to_another_address_does_not_hide_a_page_that_is_lost_later(mode):
    with Nodes(CONFIG.replace("http://page/", "http://{{ .GroupLabels.i }}/"), 1, "page other") as nodes:
        nodes.receivers["page"].mode = mode
        nodes.post({"i": "page"}, ends_in_s=100)
        nodes.pass_s(95)
        nodes.post({"i": "other"})
        nodes.pass_s(900)
        assert failing(nodes) == [0]


def test_settings_that_are_tried_and_taken_back_do_not_end_a_failure():
    with Nodes(CONFIG, 2, "page other") as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace(PAGE, OTHER)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[1].reload)
        nodes.pass_s(10)
        assert "receiver" in [problem["kind"] for problem in nodes.get("cluster")["problems"]]
        nodes.config = CONFIG
        nodes.reload()
        nodes.pass_s(10)
        assert failing(nodes, 0) == failing(nodes, 1) == [0]


def test_urls_in_several_files_are_one_service_if_they_have_one_host(tmp_path):
    for name, host in (("db", "chat"), ("web", "chat"), ("ops", "other")):
        (tmp_path / name).write_text(f"https://{host}.example/{name}\n")
    hooks = ", ".join(f"{{api_url_file: '{tmp_path / name}'}}" for name in ("db", "web", "ops", "missing"))
    config = loads(f"route: {{receiver: a}}\nreceivers: [{{name: a, slack_configs: [{hooks}]}}]", "")
    db, web, ops, missing = map(service_digest, config.receivers[0].integrations)
    assert db == web
    assert len({db, ops, missing}) == 3


def test_a_pager_that_hangs_is_still_failing_after_a_kill():
    with Nodes(CONFIG.replace("30s", "5m")) as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(ALERT, ends_in_s=25)
        nodes.pass_s(14)
        nodes.crash(0)
        nodes.pass_s(600)
        nodes.start(0)
        nodes.pass_s(30)
        assert failing(nodes) == [0]


def test_a_failure_follows_its_integration_when_two_before_it_are_removed():
    others = "{url: 'http://other/1'}, {url: 'http://other/2'}, "
    with Nodes(CONFIG.replace(PAGE, others + PAGE), 1, "page other") as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG
        nodes.reload()
        assert failing(nodes) == [0]


def test_the_history_has_an_attempt_that_hangs_after_a_minute_and_none_that_is_only_slow(tmp_path):
    with Nodes(CONFIG.replace("30s", "5m")).with_histories(tmp_path) as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(ALERT)
        nodes.pass_s(30)
        assert nodes.get("history?event=failed")["entries"] == []
        nodes.pass_s(40)
        (entry,) = nodes.get("history?event=failed")["entries"]
        assert (failing(nodes), entry["error"], entry["mayHaveArrived"]) == ([0], "no answer", True)


def test_a_warning_that_only_one_member_has_names_it(monkeypatch):
    with Nodes(CONFIG, 2, "page") as nodes:
        monkeypatch.setattr(nodes.nodes[1].app._coordinator, "warnings", ["a file is missing"])
        assert [warning["text"] for warning in nodes.get("cluster")["warnings"]] == [
            "at node1: a file is missing"
        ]
