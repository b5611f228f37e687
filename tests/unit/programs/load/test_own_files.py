"""What ``amfast-load outage`` makes of the user's configuration and of saved alerts."""

import json
import re
from pathlib import Path

import pytest
import yaml

from amfast.config.load import loads
from amfast.config.receivers import BLOCKS
from amfast.config.schema import rows_of
from amfast.model.errors import AmfastError
from amfast.programs.load.__main__ import main
from amfast.programs.load.outage.flags import parse_outage
from amfast.programs.load.outage.installed import installed
from amfast.programs.load.outage.ledger import Ledger
from amfast.programs.load.outage.saved_alerts import AlertPattern, saved_alerts
from amfast.programs.load.outage.scenario import OutageScenario
from amfast.programs.load.outage.stand_ins import AS_SLACK, STAND_INS
from amfast.programs.load.outage.workload import Workload

SCENARIO = OutageScenario(alerts=400, silences=0)
OUTSIDE = "https://outside.invalid/hunter2"
CLIENT = {
    "proxy_url": OUTSIDE,
    "proxy_from_environment": True,
    "oauth2": {"token_url": OUTSIDE, "client_secret_file": "/outside"},
    "tls_config": {"ca_file": "/outside"},
}
RECEIVERS = """
receivers:
- {name: nobody}
- {name: a.b, webhook_configs: [{url: x}]}
- {name: chat, slack_configs: [{}]}
"""


def workload(folder: Path, config: object, *flags: str) -> Workload:
    (folder / "am.yml").write_text(config if isinstance(config, str) else json.dumps(config))
    return Workload(parse_outage([f"--config.file={folder}/am.yml", *flags]))


def test_every_kind_has_a_stand_in_that_keeps_no_address_secret_or_file():
    assert STAND_INS.keys() | AS_SLACK.keys() == BLOCKS.keys()
    for kind, stand_in in STAND_INS.items():
        rows = rows_of(BLOCKS[kind]).by_name
        assert [
            name
            for name in stand_in.kept.split()
            if re.search("secret|URL|file|host|Config", rows[name].kind.named())
        ] == []


@pytest.mark.parametrize("kind", BLOCKS)
def test_nothing_that_leads_outside_reaches_a_node_or_the_report(kind, tmp_path):
    kept = STAND_INS[kind].kept.split() if kind in STAND_INS else AS_SLACK[kind]
    integration = {row.name: OUTSIDE for row in rows_of(BLOCKS[kind]) if row.name not in kept}
    integration |= {"http_config": CLIENT, "send_resolved": True, "key_of_the_future": OUTSIDE, OUTSIDE: 1}
    integration |= {
        "jira": {"project": "P", "issue_type": "Bug"},
        "email": {"headers": {"bcc": OUTSIDE}},
    }.get(kind, {})
    made = workload(
        tmp_path,
        {
            "global": {
                "http_config": CLIENT,
                "smtp_smarthost": "outside.invalid:25",
                "slack_api_url": OUTSIDE,
            },
            "route": {"receiver": "r", "key_of_the_future": OUTSIDE},
            "receivers": [
                {"name": "r", f"{kind}_configs": [integration], "pigeon_configs": [{"url": OUTSIDE}]}
            ],
            "tracing": {"endpoint": "outside.invalid:4317"},
            "event_recorder": {"webhook_outputs": [{"url": OUTSIDE}]},
            "section_of_the_future": OUTSIDE,
        },
    )
    text = made.config(SCENARIO)
    notes = "\n".join(made.notes(SCENARIO))
    assert not re.search("outside|hunter2", text + notes)
    assert all(f"`{name}`" in notes for name in ("global", "tracing", "pigeon_configs", "key_of_the_future"))
    # With the defaults filled in, no address of a service is left either.
    [receiver] = yaml.safe_load(loads(text, "am.yml").printed.text)["receivers"]
    for name, integrations in receiver.items():
        for shown in integrations if name.endswith("_configs") else ():
            assert re.fullmatch(
                r"(http://)?127\.0\.0\.1:\d+", shown.get("smarthost") or shown["http_config"]["proxy_url"]
            )


def test_routes_and_texts_stay_and_timers_and_time_intervals_go(tmp_path):
    (tmp_path / "own.tmpl").write_text('{{ define "own" }}x{{ end }}')
    made = workload(
        tmp_path,
        """
templates: [/of/another/machine/*.tmpl, /none/*.x]
route:
  receiver: chat
  group_wait: 1h
  routes:
  - &route {match: {version: 1.10, paged: yes}, group_interval: 1d, mute_time_intervals: [night], continue: true}
  - {<<: *route, group_by: ['...']}
receivers: [{name: chat, slack_configs: [{api_url: <secret>, title: 'é {{ template "own" . }}'}]}]
""",
    )
    config = loads(made.config(SCENARIO), "am.yml")
    assert (config.route.group_wait_ns, config.templates) == (10e9, (str(tmp_path / "own.tmpl"),))
    for route, added in zip(config.route.routes, ([], ['load_test_twin!="1"']), strict=True):
        assert list(map(str, route.matchers)) == [*added, 'paged="yes"', 'version="1.10"']
        assert (route.group_interval_ns, route.mute_time_intervals, route.continue_) == (None, (), True)
    assert config.receivers[0].integrations[1].title == 'é {{ template "own" . }}'


@pytest.mark.parametrize(
    ("config", "text"),
    [
        ("", "a configuration needs a route"),
        ("route: [", "am.yml:2:1: not valid YAML"),
        ("kind: Secret\ndata: {}", "may have one inside"),
        (f"\n\nroute: {{receiver: typo}}{RECEIVERS}", "am.yml:3:19: route.receiver: there is no receiver"),
        ("route: {receiver: a}\nreceivers: {name: a}", "expected a list"),
        (f"route: {{receiver: nobody}}{RECEIVERS}", "nobody would be notified"),
        (
            """{route: {receiver: a}, receivers: [{name: a, slack_configs: [{text: '{{ template "own" . }}'}]}]}""",
            "uses the template 'own', which no file on this machine defines",
        ),
    ],
)
def test_a_file_that_cannot_be_played_is_refused_with_its_cause(config, text, tmp_path, capsys):
    (tmp_path / "am.yml").write_text(config)
    assert main(["outage", f"--config.file={tmp_path}/am.yml", "--program=false", "--alerts=10"]) == 2
    assert text in capsys.readouterr().err


def test_made_up_alerts_reach_every_route_that_can_be_reached(tmp_path):
    routes = r"""
route:
  receiver: chat
  routes:
  - {matchers: [alertname=Watchdog]}
  - {matchers: [stage!=prod]}
  - {match_re: {service: '^(mysql|pg)-\d{2}[a-c]+$'}, routes: [{matchers: ['env!="dev"', 'zone=~".+"']}]}
  - {matchers: ['severity!~"info|warning"', 'namespace=~"team-.*"']}
  - {matchers: [alertname=Watchdog]}
"""
    alerts = workload(tmp_path, routes + RECEIVERS).alerts(SCENARIO)
    assert (alerts.reached_routes, alerts.routes) == (6, 7)


def own_ledger(folder: Path, routes: str, *labels: dict[str, str]):
    (folder / "alerts.json").write_text(json.dumps([{"labels": one} for one in labels]))
    scenario = OutageScenario(alerts=len(labels), silences=0)
    alerts = workload(folder, routes + RECEIVERS, f"--alerts-file={folder}/alerts.json").alerts(scenario)
    ledger = Ledger(scenario, alerts, 1, 0)
    ledger.begins.sent(range(len(labels)), 0)
    ledger.begins.answered(range(len(labels)), 0)

    def faults_after(receiver: str, *numbers: int, key: str = "") -> dict[str, int]:
        listed = [{"status": "firing", "labels": alerts.labels(n), "annotations": {}} for n in numbers]
        message = {"receiver": receiver, "status": "firing", "groupLabels": {}, "alerts": listed}
        ledger.read(json.dumps(message | {"groupKey": key}).encode(), 10)
        return ledger.verdict(100).faults.counts

    return faults_after


def test_each_receiver_of_an_alert_must_be_notified_and_no_other(tmp_path):
    routes = "route: {receiver: nobody, routes: [{receiver: a.b, continue: true}, {receiver: chat, match: {a: '1'}}]}"
    faults_after = own_ledger(tmp_path, routes, {"a": "1"}, {"a": "2"})
    assert faults_after(r"a\.b", 0, 1) == {"missing": 1}
    assert faults_after("chat", 0) == {}
    assert faults_after("chat", 0) == {"duplicate": 1}
    assert faults_after("chat", 1) == {"duplicate": 1, "wrong": 1}


def test_the_rules_of_the_file_inhibit_and_an_alert_on_both_sides_does_not_inhibit_its_like(tmp_path):
    routes = "route: {receiver: chat}\ninhibit_rules: [{source_matchers: [a=1], target_matchers: [a=~.+], equal: [e]}]"
    faults_after = own_ledger(
        tmp_path, routes, {"a": "1"}, {"a": "1", "b": "1"}, {"a": "2"}, {"a": "2", "e": "x"}
    )
    assert faults_after("chat", 0) == {"missing": 2}
    assert faults_after("chat", 0, 1, 3) == {}
    assert faults_after("chat", 2) == {"wrong": 1}


ALERT = {"labels": {"a": "é", "empty": ""}, "annotations": {"b": "c"}, "endsAt": "2001-01-01T00:00:00Z"}


@pytest.mark.parametrize(
    "data",
    [
        json.dumps([ALERT]).encode(),
        json.dumps([ALERT], indent=2, ensure_ascii=False).replace("\n", "\r\n").encode("utf-8-sig"),
        json.dumps([ALERT], ensure_ascii=False).encode("utf-16"),
        json.dumps([{"labels": {"a": "group"}, "alerts": [ALERT]}] * 2).encode(),
        json.dumps({"status": "success", "data": {"alerts": [ALERT]}}).encode(),
    ],
    ids=["as served", "from Notepad", "from PowerShell", "groups", "of Prometheus"],
)
def test_saved_alerts_are_read_however_they_were_saved(data, tmp_path):
    (tmp_path / "alerts.json").write_bytes(data)
    assert saved_alerts(tmp_path / "alerts.json") == [AlertPattern({"a": "é"}, {"b": "c"})]


@pytest.mark.parametrize(
    ("data", "text"),
    [
        (b"[]", "has no alerts"),
        (b"", ":1:1: this is no JSON"),
        (b"<html>", "this is no JSON"),
        (b'["\xe9"]', "is no text in UTF-8"),
        (rb'["\ud83d"]', "is no text in UTF-8"),
        (b'[{"matchers": []}]', "is no list of alerts"),
    ],
)
def test_what_is_no_list_of_alerts_is_named(data, text, tmp_path):
    (tmp_path / "alerts.json").write_bytes(data)
    with pytest.raises(AmfastError, match=text):
        saved_alerts(tmp_path / "alerts.json")


def test_the_newest_alertmanager_is_found_and_a_link_to_amfast_is_not_taken_for_it(tmp_path, monkeypatch):
    def install(name: str, says: str) -> None:
        (tmp_path / name).write_text(f"#!/bin/sh\necho '{says}'\n")
        (tmp_path / name).chmod(0o755)

    monkeypatch.setenv("PATH", str(tmp_path))
    install("amfast", "amfast, version 0.8.0")
    install("alertmanager", "amfast, version 0.8.0")
    with pytest.raises(AmfastError, match="no Alertmanager is on the PATH"):
        installed("")
    install("alertmanager", "alertmanager, version 0.9.1")
    install("prometheus-alertmanager", "alertmanager, version 0.25.0")
    assert installed("")["Alertmanager"] == str(tmp_path / "prometheus-alertmanager")


TWINS = {
    "day and night": "{match: {a: '1'}, active_time_intervals: [day], continue: true}, "
    "{match: {a: '1'}, mute_time_intervals: [day]}",
    "other timers": "{repeat_interval: 1h, continue: true}, {}",
    "other spelling": "{match: {a: '1', b: '2'}, continue: true}, {matchers: ['b=2', 'a = \"1\"']}",
    "other expression": "{match_re: {a: '1'}, continue: true}, {matchers: ['a=~\"^(?:1)$\"']}",
    "grouped by an absent label": "{group_by: [absent], continue: true}, {receiver: chat}",
    "cousins": "{receiver: nobody, continue: true, routes: [{receiver: chat}]}, {routes: [{}]}",
}


@pytest.mark.parametrize("routes", TWINS.values(), ids=TWINS)
def test_routes_with_one_group_key_and_receiver_get_their_own_keys_and_each_is_judged(routes, tmp_path):
    config = f"route: {{receiver: chat, routes: [{routes}]}}"
    faults_after = own_ledger(tmp_path, config, {"a": "1", "b": "2"})
    made = workload(tmp_path, config + RECEIVERS)

    def keys(route, above=""):
        key = f"{above}/{{{','.join(sorted(map(str, route.matchers)))}}}"
        return [below for child in route.routes for below in keys(child, key)] or [key]

    first, second = keys(loads(made.config(SCENARIO), "am.yml").route)
    assert faults_after("chat", 0, key=first) == {"missing": 1}
    assert faults_after("chat", 0, key=second) == {}
    assert faults_after("chat", 0, key=second) == {"duplicate": 1}
    assert "1 route(s) have the matchers and the receiver of another" in "".join(made.notes(SCENARIO))


@pytest.mark.parametrize("name", ["*", "*.*", "*/*", "[a-z]*", "*.yml"])
def test_a_pattern_of_another_machine_takes_no_other_files_for_templates_and_is_named(name, tmp_path, capsys):
    (tmp_path / "keys").mkdir()
    for file in ("secrets.env", "rules.yml", "keys/key"):
        (tmp_path / file).touch()
    pattern = f"/of/another/templates/{name}"
    made = workload(tmp_path, f"templates: ['{pattern}']\nroute: {{receiver: chat}}{RECEIVERS}")
    notes = "".join(made.notes(SCENARIO))
    assert (pattern in notes, "unchanged" in notes) == (True, False)
    assert main(["outage", f"--config.file={tmp_path}/am.yml", "--print-config", "--quiet"]) == 0
    printed = capsys.readouterr()
    assert (pattern in printed.err, "templates" in printed.out) == (True, False)


def test_a_missing_template_is_refused_with_a_folder_in_which_it_is_then_found(tmp_path):
    config = """
templates: [/of/another/texts/*]
route: {receiver: a}
receivers: [{name: a, slack_configs: [{text: '{{ template "own" . }}'}]}]
"""
    with pytest.raises(AmfastError, match=r"`/of/another/texts/\*`.* `texts/\*` beside"):
        workload(tmp_path, config)
    (tmp_path / "texts").mkdir()
    (tmp_path / "texts/own").write_text('{{ define "own" }}x{{ end }}')
    assert "unchanged" in "".join(workload(tmp_path, config).notes(SCENARIO))


def test_a_report_says_how_many_alerts_were_owed_a_notification(tmp_path):
    routes = (
        "route: {receiver: chat, routes: [{receiver: nobody, match: {a: '4'}}]}\n"
        "inhibit_rules: [{source_matchers: [a=1], target_matchers: [a=2]}]"
    )
    saved = [{"labels": {"a": a, "b": str(number)}} for number, a in enumerate("1223334444")]
    (tmp_path / "alerts.json").write_text(json.dumps(saved))
    made = workload(tmp_path, routes + RECEIVERS, f"--alerts-file={tmp_path}/alerts.json")
    assert made.fates(OutageScenario(alerts=10, silences=1)) == (
        "Of the 10 alerts at the beginning, 3 were owed a notification, 1 silenced, 2 inhibited, "
        "and 4 went only to receivers without integrations."
    )
