"""``check-config``, the log and the cluster's health check warn of a safety net that catches nothing."""

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.nodes import Nodes

RECEIVERS = """receivers: [{name: nobody}, {name: page, webhook_configs: [{url: 'http://page/'}]},
  {name: lead, webhook_configs: [{url: 'http://page/lead'}]}, {name: team, webhook_configs: [{url: 'http://page/team'}]}]
time_intervals: [{name: night, time_intervals: [{times: [{start_time: '00:00', end_time: '07:00'}]}]}]"""
AT_NIGHT = "mute_time_intervals: [night]"
ONLY_AT_NIGHT = "active_time_intervals: [night]"
SHIFTS = f"{{continue: true, {AT_NIGHT}}}, {{continue: true, {ONLY_AT_NIGHT}, group_interval: 30m}}"
LEAD = "receivers: {lead: {min_age: 15m}}"
EXPECT = "expect: [{name: prod, matchers: [job=pulse], within: 5m, labels: {severity: page}}]"
EQUAL = "group_interval: 1m, repeat_interval: 1m"
TO_PAGE = "receiver: page"

# Each case has the root route, amfast.yml, a part of the warning, and whether the cluster's health check fails.
FAULTY = [
    ("receiver: nobody", EXPECT, 'expect="prod", severity="page"} notifies nobody', True),
    (TO_PAGE, "receivers: {pgae: {min_age: 5m}}", "no receiver named 'pgae'", True),
    (TO_PAGE, "receivers: {page: {fallback: smss}}", "no receiver named 'smss'", True),
    (TO_PAGE, "receivers: {page: {fallback: nobody}}", "'nobody' has no integrations", True),
    ("receiver: nobody", "receivers: {page: {min_age: 5m}}", "no route names that receiver", False),
    ("receiver: nobody", "receivers: {nobody: {min_age: 5m}}", "that receiver has no integrations", False),
    ("receiver: nobody", "silences: {remind_before: 1h}", 'SilenceEndsSoon"} notifies nobody', False),
    (
        "receiver: nobody, routes: [{matchers: [a=b]}, {matchers: [c=d, a=b], receiver: page}]",
        "receivers: {page: {min_age: 5m}}",
        "add continue: true",
        False,
    ),
    (
        "receiver: nobody, routes: [{matchers: [a=b], receiver: page}, {matchers: [a=b]}]",
        "receivers: {page: {min_age: 5m}}",
        "add continue: true",
        False,
    ),
    (
        "receiver: team, routes: [{receiver: page, continue: true}, {receiver: lead}]",
        LEAD,
        "a route to 'team' with continue: true before it, or give the route above the receiver 'page'",
        False,
    ),
    ("receiver: lead, routes: [{receiver: page, continue: true}]", LEAD, "that escalates after it", False),
    ("receiver: lead, routes: [{receiver: page, matchers: [a=b]}]", LEAD, "that escalates after it", False),
    *[
        (f"{TO_PAGE}, routes: [{routes}]", LEAD, "with continue: true before it", False)
        for routes in (
            "{matchers: [a=b], receiver: lead}",
            "{matchers: [a=b], routes: [{matchers: [c=d], receiver: lead}]}",
            "{matchers: [a=b, c=d], receiver: lead}, {matchers: [a=b]}",
            "{matchers: [team=db]}, {matchers: [team=web]}, {matchers: [a=b], receiver: lead}",
            "{matchers: [a=b], receiver: lead, continue: true}",
            "{matchers: [a=b], receiver: lead, continue: true}, {matchers: [a=c]}, {receiver: nobody}",
            "{matchers: [a=b], routes: [{receiver: lead}]}",
            "{receiver: team, continue: true}, {matchers: [a=b], receiver: page, routes: [{receiver: lead}]}",
            "{matchers: [a=b], receiver: team, routes: [{receiver: page, continue: true}, {receiver: lead}]}",
            "{matchers: [a=b], receiver: lead, continue: true}, {matchers: [c=d]}",
            "{matchers: [c=d], continue: true}, {matchers: [a=b], routes: [{receiver: lead}]}",
            "{matchers: [a=b], routes: [{matchers: [a=b], receiver: lead}]}",
            "{matchers: [a=b], continue: true}, {matchers: ['a=~\"b|c\"'], receiver: lead}",
            "{matchers: [team=db], continue: true}, {matchers: ['team!=\"\"'], receiver: lead}",
            "{matchers: [a=b], continue: true}, {matchers: ['a=~\"b|crit.*\"'], receiver: lead}",
            "{matchers: ['env!~\"dev-.+\"'], continue: true}, {matchers: ['a=~\"prod-.*\"'], receiver: lead}",
            "{receiver: lead, continue: true}, {matchers: [env=dev], receiver: nobody}, {}",
            "{continue: true, routes: [{matchers: [env=dev], receiver: nobody}, {}]}, {receiver: lead}",
            "{matchers: [a=b, env!=dev], continue: true}, {matchers: [a=b], receiver: lead}",
            "{matchers: ['env!~\"dev|test\"'], continue: true}, {matchers: [env!=dev], receiver: lead}",
            "{continue: true, routes: [{matchers: [env=dev, a=b], receiver: nobody}]}, {receiver: lead}",
        )
    ],
    (
        "receiver: nobody, routes: [{matchers: ['a=~\"b|c\"']}, {matchers: [a=b], receiver: page}]",
        "receivers: {page: {min_age: 5m}}",
        "add continue: true",
        False,
    ),
    (
        f"{TO_PAGE}, routes: [{{continue: true}}, {{receiver: lead}}]",
        "receivers: {lead: {min_age: 5m}}",
        "may be notified before anybody can acknowledge",
        False,
    ),
    (
        f"{TO_PAGE}, routes: [{{continue: true, group_wait: 20m}}, {{receiver: lead}}]",
        "receivers: {lead: {min_age: 15m}}",
        "the pager's group_wait of 20m",
        False,
    ),
    (
        f"{TO_PAGE}, routes: [{{continue: true, {AT_NIGHT}}}, {{receiver: lead}}]",
        LEAD,
        "time intervals too",
        False,
    ),
    (
        f"{TO_PAGE}, routes: [{SHIFTS}, {{receiver: lead}}]",
        LEAD,
        "the pager's group_interval of 30m",
        False,
    ),
]
SOUND = [
    *[
        (f"{TO_PAGE}, routes: [{routes}]", LEAD)
        for routes in (
            "{matchers: [a=b], receiver: lead, continue: true}, {matchers: ['a=~\"b|c\"']}",
            "{matchers: [c=d], continue: true}, {matchers: [a=b, c=d], routes: [{receiver: lead}]}",
            "{matchers: [a=b], routes: [{continue: true}, {receiver: lead}]}",
            "{matchers: [a=b], routes: [{receiver: team, continue: true}, {receiver: lead}]}",
            "{matchers: [a=b], routes: [{receiver: lead, continue: true}, {receiver: team}]}",
            "{matchers: [env=prod], continue: true}, {matchers: [env!=prod], continue: true}, {receiver: lead}",
            "{matchers: [env!=dev], continue: true}, {matchers: ['env!~\"dev|test\"'], receiver: lead}",
            "{matchers: [alertname!=Watchdog], continue: true}, {matchers: [severity=page], receiver: lead}",
            "{matchers: [env=dev], receiver: nobody}, {continue: true}, {receiver: lead}",
            "{matchers: ['a=~\"db.*\"'], continue: true}, {matchers: ['a=~\"db1|db2\"'], receiver: lead}",
            "{matchers: ['alertname=~\".+\"'], continue: true}, {matchers: [a=b], receiver: lead}",
            f"{{continue: true, {AT_NIGHT}}}, {{receiver: lead, {AT_NIGHT}}}",
            f"{{continue: true, {AT_NIGHT}}}, {{continue: true}}, {{receiver: lead}}",
            f"{{continue: true, {AT_NIGHT}}}, {{continue: true, {ONLY_AT_NIGHT}}}, {{receiver: lead}}",
            f"{SHIFTS}, {{receiver: lead, {AT_NIGHT}}}",
            f"{SHIFTS.replace('30m', '5m')}, {{continue: true, group_interval: 1h}}, {{receiver: lead}}",
        )
    ],
    ("receiver: nobody, routes: [{matchers: [severity=page], receiver: page}]", EXPECT),
    ("receiver: nobody, routes: [{continue: true}, {receiver: page}]", EXPECT),
    ("receiver: nobody, routes: [{continue: true}, {receiver: page}]", "receivers: {page: {min_age: 5m}}"),
    ("receiver: nobody, routes: [{matchers: [a=b]}, {receiver: page}]", "receivers: {page: {min_age: 5m}}"),
    (
        "receiver: nobody, routes: [{matchers: [created_by=ada], receiver: page}]",
        "silences: {remind_before: 1h}",
    ),
    (f"{TO_PAGE}, {EQUAL}", ""),
    (f"{TO_PAGE}, routes: [{{matchers: [job=pulse], {EQUAL}}}]", EXPECT),
    (
        f"{TO_PAGE}, routes: [{{matchers: [alertname=Watchdog], group_interval: 1m, repeat_interval: 50s}}]",
        "",
    ),
]


def config_with(route: str) -> str:
    return f"route: {{{route}}}\n{RECEIVERS}\n"


@pytest.fixture
def check_config(tmp_path, capsysbinary):
    def run(route: str, extra: str, *flags: str) -> tuple[int, str]:
        (tmp_path / "alertmanager.yml").write_text(config_with(route))
        (tmp_path / "amfast.yml").write_text(extra)
        files = str(tmp_path / "alertmanager.yml"), f"--config.extra={tmp_path}/amfast.yml"
        return main(["check-config", *files, *flags]), capsysbinary.readouterr().err.decode()

    return run


@pytest.mark.parametrize(("route", "extra", "warning", "is_hole"), FAULTY, ids=range(len(FAULTY)))
def test_check_config_the_log_and_the_health_check_all_warn(
    check_config, caplog, route, extra, warning, is_hole
):
    status, errors = check_config(route, extra)
    assert status == 0
    assert errors.count(warning) == 1
    assert check_config(route, extra, "--strict")[0] == 1
    with Nodes(config_with(route), extra=extra) as nodes:
        health = nodes.get("cluster")
    assert caplog.text.count(warning) == 1
    assert warning in "".join(finding["text"] for finding in health["problems"] + health["warnings"])
    assert health["health"] == ("failing" if is_hole else "ok")


@pytest.mark.parametrize(("route", "extra"), SOUND, ids=range(len(SOUND)))
def test_a_sound_configuration_passes_the_strict_check_and_starts_quietly(check_config, caplog, route, extra):
    assert check_config(route, extra, "--strict") == (0, "")
    with Nodes(config_with(route), extra=extra) as nodes:
        assert nodes.get("cluster")["warnings"] == []
    assert [record.message for record in caplog.records if record.levelname == "WARNING"] == []


def test_members_with_the_same_warning_share_one_finding_which_a_reload_ends():
    with Nodes(
        config_with(f"receiver: nobody, routes: [{{matchers: [job=pulse], {TO_PAGE}}}]"),
        2,
        extra=f"{EXPECT}\nreceivers: {{lead: {{min_age: 5m}}}}",
    ) as nodes:
        health = nodes.get("cluster")
        findings = [
            (finding["kind"], finding["members"]) for finding in health["problems"] + health["warnings"]
        ]
        assert findings == [("safetyNet", ["node0", "node1"]), ("setting", ["node0", "node1"])]
        nodes.config, nodes.extra = config_with(TO_PAGE), EXPECT
        nodes.reload()
        health = nodes.get("cluster")
        assert (health["health"], health["warnings"]) == ("ok", [])
