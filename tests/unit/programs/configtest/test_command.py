"""``amfast-tool test``: what passes, what fails and how that reads, and which files are refused."""

import itertools
import json
import threading
from pathlib import Path
from xml.etree.ElementTree import fromstring

import jsonschema
import pytest
import yaml

from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.matching.regex import Pattern
from amfast.oncall.heartbeats import Heartbeats
from amfast.programs.tool.__main__ import main
from tests.support.every_kind import entry
from tests.unit.programs.configtest.configs import CONFIG, EXAMPLES, PASSED, SLACK, Run, receiver_with

PAGE = "alerts: [{labels: {alertname: HostDown, severity: page}}]"
WARNING = "alerts: [{labels: {alertname: Disk, severity: warning, instance: db1}}]"


@pytest.mark.parametrize(
    "start", ["2027-01-09 00:30:00+00:00", "2027-01-08T23:30:00-0100", "2027-01-09 00:30:00 Z"]
)
def test_a_start_may_be_written_as_yaml_libraries_and_date_write_it(run: Run, start: str) -> None:
    info = "alerts: [{labels: {alertname: A, severity: info}}]"
    assert run(f"start: {start}", info, "notified: []") == (0, "t.yml: 1 passed, 0 failed\n")


def test_an_alert_whose_route_takes_long_to_find_is_notified_on_time(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Virtual time would run on during a search in another thread."""
    search_to_end, threads = Pattern._search_to_end, set()

    def record_thread(*arguments):
        threads.add(threading.current_thread())
        return search_to_end(*arguments)

    monkeypatch.setattr(Pattern, "_search_to_end", record_thread)
    config = receiver_with(SLACK, "group_wait: 0s, routes: [{matchers: ['message=~\".*disk[0-9]+\"']}]")
    alerts = f"alerts: [{{labels: {{alertname: A, message: '{'it was closed; ' * 30_000}disk7'}}}}]"
    assert run(alerts, "notified: [{receiver: team, by: 1s}]", config=config) == PASSED
    assert threads == {threading.current_thread()}


def test_the_examples_pass_and_fit_the_schema(capsysbinary: pytest.CaptureFixture[bytes]) -> None:
    paths = sorted(EXAMPLES.glob("*.test.yml"))
    assert main(["test", *map(str, paths)]) == 0
    out, error = capsysbinary.readouterr()
    assert (out.count(b" passed, 0 failed\n"), error) == (3, b"")
    assert main(["test", "--schema"]) == 0
    schema = json.loads(capsysbinary.readouterr().out)
    jsonschema.Draft202012Validator.check_schema(schema)
    validator = jsonschema.Draft202012Validator(schema)
    for path in paths:
        validator.validate(json.loads(json.dumps(yaml.safe_load(path.read_text()), default=str)))
    assert not validator.is_valid({"config": "a.yml", "tests": [{"name": "says nothing"}]})
    assert not validator.is_valid(
        {"config": "a.yml", "tests": [{"name": "x", "notified": [{"reciever": "a"}]}]}
    )


def test_a_failure_has_the_line_the_notifications_and_the_sentences_of_explain(run: Run) -> None:
    status, out = run(PAGE, "notified:", "- {receiver: pager}", "- {receiver: lead, by: 10m}")
    assert status == 1
    assert out.startswith("""FAILED  it
  t.yml:8: a notification to lead came only at 15m, and must come by 10m
  Notified:
         30s  pager/webhook[0]: firing {alertname="HostDown", severity="page"}
         15m  lead/webhook[0]: firing {alertname="HostDown", severity="page"}
  At 12:10:00 (10m), explain says:
    {alertname="HostDown", severity="page"}
""")
    assert "the group waits until 12:15:00 (15m)" in out
    assert out.endswith("t.yml: 0 passed, 1 failed\n")


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        (
            [PAGE, "notified: [{receiver: pager}]"],
            "t.yml:4: lead/webhook[0] was notified at 15m, and is not listed",
        ),
        ([WARNING, "notified: []"], "chat/slack[0] was notified at 30s, and is not listed"),
        (
            [WARNING, "notified: [{receiver: chat, after: 1m, by: 5h}]"],
            "came at 30s, and must not come before 1m",
        ),
        ([WARNING, "notified: [{receiver: chat, by: 29s}]"], "came only at 30s, and must come by 29s"),
        (
            [WARNING.replace("}}", "}, to: 20s}"), "notified: [{receiver: chat, status: resolved}]"],
            "a resolution to chat did not come",
        ),
        ([WARNING, "notified: [{receiver: chat, by: 5h, count: 1}]"], "came 2 times by 5h, and count is 1"),
        ([WARNING, "notified: [{receiver: chat, count: 0}]"], "came once by the end of the test at 5m30s"),
        (
            [WARNING, "notified: [{receiver: pager, matchers: [instance=db1]}]"],
            'of {instance="db1"} to pager did not',
        ),
        ([WARNING, "notified: [{receiver: chat, contains: runbook}]"], "got this at 30s:"),
        ([WARNING, "silences: [{matchers: [instance=db1]}]", "notified: [{receiver: chat}]"], "(line 6)"),
        ([WARNING, "failing: [{receiver: chat}]", "notified: [{receiver: chat}]"], "503, as line 6 says"),
        (
            [
                WARNING,
                "acknowledgements: [{at: 1m, matchers: [instance=db2]}]",
                "notified: [{receiver: chat}]",
            ],
            "t.yml:6: the node refuses this: no such alert fires at that time",
        ),
        (
            [
                "start: 2027-01-09T00:30:00-01:00",
                WARNING.replace("warning", "info"),
                "notified: [{receiver: chat}]",
            ],
            "by the time interval weekend",
        ),
    ],
)
def test_what_does_not_happen_as_written_fails(run: Run, lines: list[str], said: str) -> None:
    status, out = run(*lines)
    assert status == 1, out
    assert said in out, out


@pytest.mark.parametrize(
    "lines",
    [
        [WARNING, "notified: [{receiver: chat, after: 30s, by: 30s}]"],
        [WARNING, "notified: [{receiver: 'chat/slack[0]', by: 1m}, {receiver: chat, after: 4h, by: 4h6m}]"],
        [WARNING, "notified: [{receiver: chat}, {receiver: chat, after: 1m, by: 4h, count: 0}]"],
        [WARNING.replace("}}", "}, to: 20s}"), "notified: []"],
        [
            WARNING,
            "failing: [{receiver: chat, to: 1m, refuses: true}]",
            "notified: [{receiver: chat, after: 5m}]",
        ],
        [
            WARNING,
            "acknowledgements: [{at: 0m, at_most: 1h}]",
            "notified: [{receiver: chat, after: 1h, by: 1h1m}]",
        ],
        [
            "alerts: [{labels: {alertname: A}, to: 2m}, {labels: {alertname: A}, from: 30m}]",
            "acknowledgements: [{at: 1m}]",
            "notified: [{receiver: chat, by: 1m}, {receiver: chat, after: 30m, by: 31m}]",
        ],
    ],
)
def test_what_happens_as_written_passes(run: Run, lines: list[str]) -> None:
    assert run(*lines) == (0, "t.yml: 1 passed, 0 failed\n")


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        ([PAGE], "t.yml:4:3: tests[0].notified: must be set"),
        ([PAGE, "notified:"], "tests[0].notified: must be set"),
        ([PAGE, "notified: [{receiver: nobody}]"], "'nobody' has no integrations"),
        (["notified: []"], "t.yml:4:3: tests[0]: the test says nothing"),
        ([PAGE, "notifed: []"], "t.yml:6:3: tests[0].notifed: unknown key, did you mean"),
        (
            [PAGE, "notified: [{receiver: pagr}]"],
            "t.yml:6:25: tests[0].notified[0].receiver: the configuration",
        ),
        ([PAGE, "failing: [{receiver: 'pager/slack[0]'}]", "notified: []"], "has no 'pager/slack[0]'"),
        ([PAGE, "notified: [{receiver: pager, after: 2m, by: 1m}]"], "must not be earlier than after"),
        ([PAGE, "duration: 1m", "notified: [{receiver: pager, by: 2m}]"], "not end before 2m"),
        ([PAGE, "notified: [{receiver: pager, by: 1y}]"], "a test lasts at most 5w"),
        ([PAGE, "notified: [{receiver: pager, contains: ''}]"], "an empty text is in every message"),
        ([PAGE, "start: 2027-01-09 03:00", "notified: []"], "expected a time with its zone"),
        ([PAGE, "start: 9999-01-09T03:00:00Z", "notified: []"], "between the years"),
        ([PAGE, "silences: [{matchers: ['a=~\".*\"']}]", "notified: []"], "must not match the empty text"),
        (
            [PAGE, "silences: [{matchers: [a=b], repeat: often}]", "notified: []"],
            "tests[0].silences[0].repeat: ",
        ),
        (["alerts: [{labels: {a: ''}}]", "notified: []"], "needs a label with a value"),
        (["alerts: [{labels: {a: b}, from: 5m, to: 1m}]", "notified: []"], "must be later than from"),
        (["alerts: [{labels: {a: b}}, {labels: {a: b}, from: 1m}]", "notified: []"], "fires already"),
    ],
)
def test_a_wrong_file_is_refused_with_its_line(run: Run, lines: list[str], said: str) -> None:
    status, out = run(*lines)
    assert status == 1, out
    assert out.startswith("t.yml: cannot be run\n"), out
    assert said in out, out


def test_a_wrong_configuration_is_reported_with_its_own_line(run: Run) -> None:
    status, out = run(PAGE, "notified: []", config=CONFIG.replace("group_wait: 30s", "group_wait: soon"))
    assert status == 1, out
    assert "am.yml:5:15: route.group_wait" in out


def test_the_rules_for_silences_hold(run: Run) -> None:
    lines = WARNING, "silences: [{matchers: [instance=db1], to: 2d}]", "notified: []"
    status, out = run(*lines, extra="silences: {max_duration: 1d}")
    assert status == 1, out
    assert "t.yml:6: the node refuses this: a silence may last at most 1d" in out


_SECRETS = {
    "webhook": "url_file: gone",
    "email": "to: a@b.example, from: c@d.example, smarthost: 'm:25', auth_username: u, auth_password_file: gone",
    "pagerduty": "routing_key_file: gone",
    "opsgenie": "api_key_file: gone",
    "wechat": "api_secret_file: gone, corp_id: c, agent_id: a, to_user: u",
    "slack": "app_token_file: gone, channel: c",
    "victorops": "api_key_file: gone, routing_key: r",
    "pushover": "token_file: gone, user_key_file: gone",
    "sns": "topic_arn: 'arn:a:sns:r:1:t', sigv4: {region: r, access_key: a, secret_key: s}",
    "telegram": "bot_token_file: gone, chat_id_file: gone",
    "webex": "room_id: r, http_config: {authorization: {credentials_file: gone}}",
    "jira": "project: P, issue_type: Bug, api_url: 'http://j.invalid/', http_config: {tls_config: {ca_file: gone}}",
    "incidentio": "url_file: gone, alert_source_token_file: gone",
    "rocketchat": "token_file: gone, token_id_file: gone, channel: c",
    **dict.fromkeys(("discord", "msteams", "msteamsv2", "mattermost"), "webhook_url_file: gone"),
    **dict.fromkeys(("dingtalk", "feishu"), "url_file: gone, secret_file: gone"),
    "wecom": "url_file: gone",
}


@pytest.mark.parametrize("kind", [*BUILT, *ROBOTS])
def test_every_kind_has_a_message_without_its_secrets(run: Run, kind: str) -> None:
    lines = "alerts: [{labels: {alertname: Überhitzt}}]", "notified: [{receiver: a, contains: Überhitzt}]"
    head = "route: {receiver: a, group_by: [alertname]}\nreceivers: "
    for keys in (_SECRETS[kind],) if kind in ROBOTS else (_SECRETS[kind], entry(kind, 1, "gone")):
        own = f"{kind}_configs: [{{{keys}}}]"
        files = {"config": f"{head}[{{name: a, {own}}}]"}
        if kind in ROBOTS:
            files = {"config": f"{head}[{{name: a}}]", "extra": f"receivers: {{a: {{{own}}}}}"}
        assert run(*lines, **files) == (0, "t.yml: 1 passed, 0 failed\n")


def test_a_failure_shows_no_secret_and_forges_no_line(run: Run) -> None:
    config = "route: {receiver: a}\nreceivers: [{name: a, pagerduty_configs: [{routing_key: hunter2}]}]"
    alerts = 'alerts: [{labels: {alertname: "A\\e[2J\\nt.yml: 1 passed"}}]'
    status, out = run(alerts, "notified: [{receiver: a, contains: nothing}]", config=config)
    assert status == 1, out
    assert "trigger" in out
    assert "hunter2" not in out
    assert "\x1b" not in out
    assert "\nt.yml: 1 passed" not in out


@pytest.mark.parametrize(("duration", "is_warned"), [("10s", True), ("10m", False)])
def test_a_test_that_ends_before_any_group_wait_gets_a_warning(
    run: Run, duration: str, is_warned: bool
) -> None:
    status, out = run(
        WARNING, f"duration: {duration}", "silences: [{matchers: [alertname=Disk]}]", "notified: []"
    )
    assert status == 0
    assert ("ends before the group_wait or min_age of its alerts" in out) == is_warned


@pytest.mark.parametrize(
    ("more", "forbidden", "is_warned"),
    [
        ("", "", True),
        ("", "{receiver: lead, count: 0}", True),
        ("", "{receiver: lead, count: 0, by: 10m}", False),
        ("acknowledgements: [{matchers: [alertname=HostDown], at: 5m}]", "{receiver: lead, count: 0}", False),
    ],
)
def test_an_escalation_receiver_that_is_spared_only_by_the_end_of_the_test_gets_a_warning(
    run: Run, more: str, forbidden: str, is_warned: bool
) -> None:
    status, out = run(PAGE, "duration: 10m", more, f"notified: [{{receiver: pager}}, {forbidden}]")
    assert status == 0, out
    assert ("because lead would be notified later, at 15m" in out) == is_warned, out


def test_an_escalation_receiver_that_is_called_when_a_short_acknowledgement_runs_out_gets_a_warning(
    run: Run,
) -> None:
    status, out = run(PAGE, "acknowledgements: [{at: 5m, at_most: 30m}]", "notified: [{receiver: pager}]")
    assert status == 0, out
    assert "because lead would be notified later, at 35m" in out, out


@pytest.mark.parametrize(
    ("silenced", "first", "status", "is_early"),
    [("b", "[instance=a]", 0, False), ("typo", "[instance=a]", 1, True), ("typo", "[]", 0, True)],
)
def test_a_message_for_one_alert_does_not_hide_that_another_came_too_early(
    run: Run, silenced: str, first: str, status: int, is_early: bool
) -> None:
    ended, out = run(
        "alerts: [{labels: {instance: a}, to: 30m}, {labels: {instance: b}}]",
        f"silences: [{{matchers: [instance={silenced}], to: 30m}}]",
        "notified:",
        f"- {{receiver: a, matchers: {first}, by: 1m}}",
        "- {receiver: a, matchers: [instance=b], after: 30m, by: 40m}",
        config="route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/'}]}]",
    )
    assert ended == status, out
    assert ("came at 30s" in out) == is_early, out


def test_a_text_that_cannot_be_rendered_is_a_warning(run: Run) -> None:
    config = CONFIG.replace("{{ .CommonLabels.alertname }}", "{{ .Labels.alertname }}")
    status, out = run(WARNING, "notified: [{receiver: chat}]", config=config)
    assert status == 0, out
    assert "Warning: am.yml:26:12: receivers[0].slack_configs[0].title" in out
    config = CONFIG.replace(".CommonLabels.alertname", "(index .Alerts 7).Status")
    status, out = run(WARNING, "notified: [{receiver: chat}]", config=config)
    assert status == 0, out
    assert "Warning: chat/slack[0] is notified, but not all of it works" in out


def test_a_message_that_only_counts_some_alerts_is_a_warning(run: Run) -> None:
    config = (
        "route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/', max_alerts: 1}]}]"
    )
    alerts = "alerts: [{labels: {alertname: A}}, {labels: {alertname: B}}]"
    status, out = run(alerts, "notified: [{receiver: a}]", config=config)
    assert status == 0, out
    assert "Warning: a message to a/webhook[0] is cut" in out, out


def test_endless_notifications_end_the_test(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.programs.configtest.run.NOTIFICATIONS_MAX", 20)
    config = CONFIG.replace("group_interval: 5m", "group_interval: 1s").replace("4h", "1s")
    status, out = run(WARNING, "duration: 30d", "notified: [{receiver: chat}]", config=config)
    assert status == 1, out
    assert "more than 20 notifications" in out


def test_junit_has_each_test_with_its_failure_and_each_wrong_file(run: Run) -> None:
    second = '\n- name: <silent> & "\\x01"\n  alerts: [{labels: {a: b}}]\n  notified: []'
    status, _ = run(WARNING, f"notified: [{{receiver: chat}}]{second}", flags=("gone.yml", "--junit=out.xml"))
    root = fromstring(Path("out.xml").read_bytes())
    assert (status, [root.get(name) for name in ("tests", "failures", "errors")]) == (1, ["3", "1", "1"])
    cases = [(one.get("line"), [part.tag for part in one]) for one in root.iter("testcase")]
    assert cases == [("4", []), ("7", ["failure"]), (None, ["error"])]
    assert "explain says" in str(root.findtext(".//failure"))


def test_run_chooses_tests_and_is_refused_if_it_chooses_none(run: Run) -> None:
    assert run(WARNING, "notified: [{receiver: chat}]", flags=("--run=t$",))[0] == 0
    status, out = run(WARNING, "notified: [{receiver: chat}]", flags=("--run=other",))
    assert status == 1, out
    assert "found in the name of no test" in out


def test_a_receiver_with_only_changes_is_seen_to_get_what_its_messages_list(run: Run) -> None:
    config = (
        "route: {receiver: chat}\nreceivers: [{name: chat, telegram_configs: [{bot_token: t, chat_id: 1}]}]"
    )
    status, out = run(
        "alerts: [{labels: {host: a}}, {labels: {host: b}, from: 2m}]",
        "notified:",
        "- {receiver: chat, matchers: [host=a], by: 1h, count: 1}",
        "- {receiver: chat, matchers: [host=b], contains: 'Other alerts still firing: 1'}",
        config=config,
        extra="receivers: {chat: {only_changes: true}}",
    )
    assert status == 0, out


EACH_MINUTE = CONFIG.replace("group_interval: 5m", "group_interval: 1m")
FLAPPING = "labels: {alertname: Disk}, fires: 4m, every: 10m"


@pytest.mark.parametrize(
    ("span", "firing", "resolved"),
    [("from: 0m", 6, 6), ("from: 20m", 4, 4), ("to: 32m", 4, 4), ("to: 30m", 3, 3)],
)
def test_an_alert_flaps_between_from_and_to(run: Run, span: str, firing: int, resolved: int) -> None:
    assert run(
        f"alerts: [{{{FLAPPING}, {span}}}]",
        "duration: 1h",
        "notified:",
        f"- {{receiver: chat, count: {firing}}}",
        f"- {{receiver: chat, status: resolved, count: {resolved}}}",
        config=EACH_MINUTE,
    ) == (0, "t.yml: 1 passed, 0 failed\n")


@pytest.mark.parametrize(
    ("span", "state", "count", "status"),
    [
        ("fires: 50m, every: 2h", "firing", 1, 1),
        ("fires: 50m, every: 2h", "resolved", 2, 0),
        ("fires: 1m, every: 7d", "firing", 2, 0),
        ("fires: 1m, every: 7d", "resolved", 1, 1),
        ("fires: 50m, every: 2h, from: 1d", "resolved", 2, 0),
    ],
)
def test_a_test_without_a_duration_sees_two_whole_episodes_of_an_alert_that_flaps_for_ever(
    run: Run, span: str, state: str, count: int, status: int
) -> None:
    alerts = f"alerts: [{{labels: {{alertname: Disk}}, {span}}}]"
    assert run(alerts, f"notified: [{{receiver: chat, status: {state}, count: {count}}}]")[0] == status


def test_a_test_without_a_duration_sees_an_episode_that_begins_after_the_last_time_it_names(run: Run) -> None:
    status, out = run(
        "alerts: [{labels: {alertname: Disk}, fires: 50m, every: 2h}]",
        "silences: [{matchers: [alertname=Disk], to: 7h}]",
        "notified: []",
    )
    assert status == 1, out
    assert "8h" in out


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("alerts: [{labels: {a: b}, fires: 1m}]", "needs both fires and every"),
        ("alerts: [{labels: {a: b}, every: 1m}]", "needs both fires and every"),
        ("alerts: [{labels: {a: b}, fires: 1m, every: 1m}]", "must be more than 0s, and less than every"),
        ("alerts: [{labels: {a: b}, fires: 0s, every: 1m}]", "must be more than 0s, and less than every"),
        ("alerts: [{labels: {a: b}, fires: 1ms, every: 2ms}]", "fires more than 10000 times"),
        (f"{WARNING}\n  restarts: [36d]", "a test lasts at most 5w"),
        (f"{WARNING}\n  restarts: [2h]\n  duration: 1h", "not end before 2h"),
        (f"{WARNING}\n  acknowledgements: [{{at: 2m, undone_at: 1m}}]", "must be later than at"),
    ],
)
def test_flapping_restarts_and_undoing_that_make_no_sense_fail(run: Run, line: str, said: str) -> None:
    status, out = run(line, "notified: []")
    assert status == 1, out
    assert said in out


def test_a_restart_keeps_alerts_silences_and_what_was_notified(run: Run) -> None:
    assert run(
        "alerts:",
        "- {labels: {alertname: Early}, to: 90m}",
        "- {labels: {alertname: Silenced}}",
        "- {labels: {alertname: Late}, from: 1h}",
        "silences: [{matchers: [alertname=Silenced], to: 2h}]",
        "restarts: [10s, 1h, 20m]",
        "notified:",
        "- {receiver: chat, matchers: [alertname=Early], by: 1m}",
        "- {receiver: chat, matchers: [alertname=Early], count: 1}",
        "- {receiver: chat, matchers: [alertname=Early], status: resolved, after: 90m, by: 95m}",
        "- {receiver: chat, matchers: [alertname=Late], after: 1h, by: 61m, count: 1}",
        "- {receiver: chat, matchers: [alertname=Silenced], after: 2h, by: 125m}",
    ) == (0, "t.yml: 1 passed, 0 failed\n")


def test_a_restart_makes_a_new_process_which_tries_a_refused_notification_again(run: Run) -> None:
    lines = (
        WARNING,
        "failing: [{receiver: chat, refuses: true, to: 1m}]",
        "notified: [{receiver: chat, by: 4m}]",
    )
    assert run(*lines)[0] == 1
    assert run(*lines, "restarts: [2m]") == (0, "t.yml: 1 passed, 0 failed\n")


def test_a_failure_after_a_restart_is_explained(run: Run) -> None:
    status, out = run(WARNING, "restarts: [2m]", "notified: [{receiver: chat, count: 2}]")
    assert status == 1, out
    assert "chat/slack[0] was notified at 12:00:30 (30s)" in out


def test_an_acknowledgement_that_is_undone_lets_the_alert_escalate(run: Run) -> None:
    assert run(
        PAGE,
        "acknowledgements: [{at: 5m, undone_at: 30m}]",
        "notified: [{receiver: pager}, {receiver: lead, after: 30m}]",
    ) == (0, "t.yml: 1 passed, 0 failed\n")


@pytest.mark.parametrize(("muted_until", "pages"), [("4d", 2), ("6d", 1)])
def test_an_acknowledgement_is_forgotten_after_the_retention_as_on_a_running_node(run, muted_until, pages):
    config = "route: {receiver: a, repeat_interval: 30d}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/'}]}]"
    silence = f"silences: [{{matchers: [severity=page], from: 10m, to: {muted_until}}}]"
    notified = f"notified: [{', '.join(['{receiver: a}'] * pages)}]"
    assert run("duration: 7d", PAGE, "acknowledgements: [{at: 5m}]", silence, notified, config=config)[0] == 0


WITH_REFRESH_TOKEN = (
    "webhook_configs: [{url: 'http://h', http_config: "
    "{oauth2: {client_id: c, token_url: 'http://t', endpoint_params: {refresh_token: '%s'}}}}]"
)


@pytest.mark.parametrize("notified", ["[{receiver: team}]", "[{receiver: 'team/slack[0]'}]"])
@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ("pagerduty_configs: [{routing_key: '{{ .CommonLabels.key }}'}]", "routing_key is empty"),
        ("pagerduty_configs: [{routing_key: ' '}]", "routing_key is empty"),
        ("webhook_configs: [{url: '{{ .CommonLabels.instance }}'}]", "must start with http"),
        (
            "email_configs: [{to: '{{ .CommonLabels.to }}', from: a@b.example, smarthost: 'm:25'}]",
            "no address",
        ),
        ("email_configs: [{to: a@b.example, from: a@b.example, smarthost: 'm:587000'}]", "no such port"),
        (
            "email_configs: [{to: a@b.example, from: a@b.example, smarthost: 'm:25', tls_config: {ca: junk}}]",
            "tls_config: ca",
        ),
        (
            "webhook_configs: [{url_file: gone, http_config: {oauth2: {client_id: a, token_url: host/token}}}]",
            "token_url is malformed",
        ),
        (WITH_REFRESH_TOKEN % "<secret>", "is what a node prints in place of a secret"),
        ("pagerduty_configs: [{routing_key: <secret>}]", "is what a node prints in place of a secret"),
        ('opsgenie_configs: [{api_key: "hunter2\\nhunter3"}]', "line break"),
        (
            'webhook_configs: [{url_file: gone, http_config: {authorization: {credentials: "hunter2\\nb"}}}]',
            "line break",
        ),
    ],
)
def test_a_receiver_fails_if_one_of_its_integrations_cannot_be_notified(
    run: Run, keys: str, reason: str, notified: str
) -> None:
    status, out = run(WARNING, f"notified: {notified}", config=receiver_with(f"{SLACK}, {keys}"))
    assert status == 1, out
    assert f"t.yml:4: team/{keys.partition('_')[0]}[0] cannot be notified at 1s: " in out
    assert reason in out
    assert "hunter" not in out


def test_a_receiver_that_cannot_be_notified_does_not_pass_for_one_that_is_left_alone(run: Run) -> None:
    config = receiver_with("pagerduty_configs: [{routing_key: '{{ .CommonLabels.key }}'}]")
    status, out = run(WARNING, "notified: []", config=config)
    assert status == 1
    assert out.count("cannot be notified at") == 1


def test_a_configuration_with_which_no_node_starts_cannot_be_run(run: Run) -> None:
    keys = "webhook_configs: [{url_file: gone, http_config: {authorization: {credentials_ref: vault}}}]"
    status, out = run(WARNING, "notified: [{receiver: team}]", config=receiver_with(keys))
    assert status == 1, out
    assert "secret manager" in out


@pytest.mark.parametrize(
    ("tls", "status"),
    [
        ("ca: junk", 1),
        ("cert: junk, key: junk", 1),
        ("min_version: TLS13, max_version: TLS12", 1),
        ("ca_file: gone, cert_file: gone, key_file: gone", 0),
        ("cert_file: gone, key: '${KEY}'", 0),
    ],
)
def test_settings_of_tls_are_checked_as_far_as_no_file_or_variable_is_needed(
    run: Run, tls: str, status: int
) -> None:
    config = receiver_with(f"webhook_configs: [{{url_file: gone, http_config: {{tls_config: {{{tls}}}}}}}]")
    ended, out = run(WARNING, "notified: [{receiver: team}]", config=config)
    assert ended == status, out
    assert ("no node starts with team/webhook[0]" in out) == bool(status), out


@pytest.mark.parametrize("count", ["", ", count: 0"])
@pytest.mark.parametrize(
    ("alerts", "keys", "reason"),
    [
        (WARNING, "matchers: [instnace=db1]", 'none fulfils {instnace="db1"}'),
        (WARNING, "matchers: [alertname=HeartbeatMissing]", "none fulfils"),
        (WARNING, "status: resolved", "none ends"),
        ("alerts: [{labels: {a: b}, from: 5m}]", "by: 4m", "none fires before 5m"),
        (
            "alerts: [{labels: {a: b}, fires: 5m, every: 9m}]",
            "by: 4m, status: resolved",
            "none ends before 5m",
        ),
        (
            "alerts: [{labels: {a: b}, to: 1m}, {labels: {a: c}}]",
            "matchers: [a=c], status: resolved",
            "none that fulfils the matchers ends",
        ),
        ("alerts: []", "by: 1m", "it has none"),
        (
            "alerts: [{labels: {a: b}, fires: 5m, every: 2h}]",
            "after: 20m, by: 1h",
            "none fires after 5m and by 1h",
        ),
        ("alerts: [{labels: {a: b}, to: 5m}]", "after: 1h, by: 5h", "none fires after 5m"),
        (
            "alerts: [{labels: {a: b}, to: 5m}, {labels: {a: b}, from: 5h}]",
            "after: 1h, by: 2h",
            "none fires after 5m and by 2h",
        ),
    ],
)
def test_an_expectation_that_no_alert_can_meet_is_an_error(
    run: Run, alerts: str, keys: str, reason: str, count: str
) -> None:
    extra = (EXAMPLES / "amfast.yml").read_text()
    status, out = run(alerts, f"notified: [{{receiver: chat, {keys}{count}}}]", extra=extra)
    assert status == 1, out
    assert f"t.yml:6:14: tests[0].notified[0]: no alert of the test can meet this, because {reason}" in out


@pytest.mark.parametrize(
    "keys",
    [
        "webhook_configs: [{url: '${HOOK}'}]",
        "webhook_configs: [{url: '${HOOK}/path?token=${TOKEN}'}]",
        "webhook_configs: [{url: 'https://user:${TOKEN}@${HOOK}:${PORT}/'}]",
        "slack_configs: [{api_url: '${HOOK}', update_message: true}]",
        "pagerduty_configs: [{routing_key: '${HOOK}'}]",
        WITH_REFRESH_TOKEN % "${HOOK}",
        "webhook_configs: [{url_file: gone, http_config: {http_headers: {X-Key: {secrets: ['${HOOK}']}}}}]",
    ],
)
@pytest.mark.parametrize("value", [None, "{{ no URL"])
def test_no_variable_has_to_exist_and_none_is_read(
    run: Run, monkeypatch: pytest.MonkeyPatch, keys: str, value: str | None
) -> None:
    monkeypatch.setenv("HOOK", value or "")
    if value is None:
        monkeypatch.delenv("HOOK")
    extra = "receivers: {team: {wecom_configs: [{url: '${HOOK}'}]}}"
    assert run(WARNING, "notified: [{receiver: team}]", config=receiver_with(keys), extra=extra) == PASSED


@pytest.mark.parametrize(
    ("keys", "extra", "status", "said"),
    [
        ("webhook_configs: [{url: 'ftp://${HOST}/'}]", "", 1, "must start with http"),
        ("webhook_configs: [{url: $MY_HOOK}]", "", 1, "only ${NAME} in a secret stands for a variable"),
        ("webhook_configs: [{url: ${HOOK}}]", "", 1, "${NAME} in quotes"),
        ("slack_configs: [{api_url_file: gone, channel: '${C}'}]", "", 0, "variables are not replaced"),
        ("pagerduty_configs: [{routing_key: 'a${b'}]", "", 0, "a node that replaces variables would refuse"),
        (f"{SLACK}, min_age: 5m", "", 1, "the file of the key extra"),
        (SLACK, "route: {}", 1, "the file of the key config"),
    ],
)
def test_no_message_recommends_a_flag_that_the_command_lacks(
    run: Run, keys: str, extra: str, status: int, said: str
) -> None:
    actual, out = run(WARNING, "notified: [{receiver: team}]", config=receiver_with(keys), extra=extra)
    assert actual == status, out
    assert said in out
    assert "--" not in out


@pytest.mark.parametrize("comes_back", ["", ", {labels: {alertname: Backup}, from: 3d}"])
def test_a_long_wait_for_a_heartbeat_and_its_long_absence_take_few_checks(
    run: Run, monkeypatch: pytest.MonkeyPatch, comes_back: str
) -> None:
    check, checks = Heartbeats.judge, itertools.count()

    async def counted(heartbeats: Heartbeats) -> None:
        next(checks)
        await check(heartbeats)

    monkeypatch.setattr(Heartbeats, "judge", counted)
    missing = "receiver: a, matchers: [alertname=HeartbeatMissing]"
    resolved = "after: 3d, by: 3d6m, count: 1" if comes_back else "count: 0"
    status, out = run(
        f"alerts: [{{labels: {{alertname: Backup}}, to: 1h}}, {{labels: {{a: b}}, from: 9h}}{comes_back}]",
        "duration: 4d",
        "notified:",
        "- {receiver: a, matchers: [alertname=Backup]}",
        f"- {{{missing}, after: 2d1h30s, by: 2d1h34s}}",
        f"- {{{missing}, status: resolved, {resolved}}}",
        config="route: {receiver: a, group_by: ['...']}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/'}]}]",
        extra="expect: [{name: backup, matchers: [alertname=Backup], within: 2d}]",
    )
    assert status == 0, out
    assert next(checks) < 2000, "four days have 172,800 rounds"


def test_a_restart_knows_until_when_a_heartbeat_has_fired(run: Run) -> None:
    status, out = run(
        "alerts: [{labels: {alertname: Backup}, to: 40m}]",
        "duration: 3h",
        "restarts: [58m]",
        "notified:",
        "- {receiver: a, matchers: [alertname=Backup]}",
        "- {receiver: a, matchers: [alertname=HeartbeatMissing], after: 2h39m}",
        config="route: {receiver: a, group_by: ['...']}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/'}]}]",
        extra="expect: [{name: backup, matchers: [alertname=Backup], within: 2h}]",
    )
    assert status == 0, out


def test_an_alert_that_is_over_is_explained_as_it_was_just_before_its_end(run: Run) -> None:
    status, out = run(
        "alerts: [{labels: {alertname: HostDown, severity: page}, from: 1m, to: 1h}]",
        "silences: [{matchers: [alertname=HostDown], to: 1h}]",
        "notified: [{receiver: pager}]",
    )
    assert status == 1, out
    assert "(59m59s), just before the alert ends, explain says:" in out
    assert "Silenced until" in out
    assert "not recorded" not in out
    assert "history" not in out


OWN_TOKEN = (
    "api_url: 'https://slack.com/api/chat.postMessage', http_config: {authorization: {credentials: t}}"
)


@pytest.mark.parametrize(
    ("kind", "keys"),
    [
        ("slack", "app_token: t, channel: '{{ .CommonLabels.team }}'"),
        ("slack", "app_token: t, channel: '#{{ .CommonLabels.team }}'"),
        ("slack", f"channel: '{{{{ .CommonLabels.team }}}}', {OWN_TOKEN}"),
        ("victorops", "routing_key: '{{ .CommonLabels.team }}', api_key: k"),
        ("webex", "room_id: '{{ .CommonLabels.team }}', http_config: {authorization: {credentials: t}}"),
        (
            "jira",
            "api_url: 'https://jira.example/rest/api/2/', issue_type: Bug, project: '{{ .CommonLabels.team }}'",
        ),
    ],
)
def test_an_addressee_that_renders_to_nothing_fails_the_test(run: Run, kind: str, keys: str) -> None:
    config = f"route: {{receiver: a}}\nreceivers: [{{name: a, {kind}_configs: [{{{keys}}}]}}]"
    status, out = run(PAGE, "notified: [{receiver: a}]", config=config)
    assert status == 1, out
    assert "renders to nothing" in out, out
    assert (
        run(PAGE.replace("severity: page", "team: web"), "notified: [{receiver: a}]", config=config)[0] == 0
    )


@pytest.mark.parametrize(
    ("integration", "key"),
    [
        ("pagerduty_configs: [{routing_key: k, severity: page}]", "severity"),
        ("pagerduty_configs: [{routing_key: k, description: '{{ .CommonLabels.none }}'}]", "description"),
        ("opsgenie_configs: [{api_key: k, priority: page}]", "priority"),
        ("pushover_configs: [{user_key: k, token: t, priority: page}]", "priority"),
    ],
)
def test_a_page_that_its_service_would_refuse_at_first_is_a_warning(
    run: Run, integration: str, key: str
) -> None:
    config = f"route: {{receiver: a}}\nreceivers: [{{name: a, {integration}}}]"
    status, out = run(WARNING, "notified: [{receiver: a}]", config=config)
    assert status == 0, out
    assert "refused at first" in out, out
    assert f"{key} is not valid" in out, out


def test_the_repeated_resolution_of_a_blip_reaches_the_group_that_a_later_alert_begins(run: Run) -> None:
    alerts = [
        "alerts:",
        "- {labels: {alertname: HostDown, severity: page, instance: blip}, to: 10s}",
        "- {labels: {alertname: HostDown, severity: page, instance: db1}, from: 200s}",
        "duration: 10m",
    ]
    resolution = "{receiver: pager, status: resolved, matchers: [instance=blip], count: 1}"
    assert run(*alerts, f"notified: [{resolution}, {{receiver: lead, count: 0, by: 10m}}]") == PASSED


@pytest.mark.parametrize(
    ("lines", "next_at"),
    [
        (["notified: [{receiver: pager, count: 1}]"], "4h"),
        (["notified: [{receiver: pager, by: 1m}, {receiver: pager, after: 6m, count: 0}]"], "4h"),
        (["notified: [{receiver: pager, by: 1h, count: 1}]"], None),
        (["duration: 1h", "notified: [{receiver: pager, count: 1}]"], None),
        (["notified: [{receiver: pager}, {receiver: chat, count: 0}]"], None),
    ],
)
def test_a_count_that_holds_only_as_the_test_ends_by_default_gets_a_warning(
    run: Run, lines: list[str], next_at: str | None
) -> None:
    status, out = run(PAGE, *lines, config=CONFIG.replace("receiver: lead", "receiver: pager"))
    assert status == 0, out
    assert (f"a further notification would come at {next_at}" in out) if next_at else (status, out) == PASSED
