"""``check-config`` points out pages that a service would merge, and passes the file all the same."""

import pytest

from amfast.programs.tool.__main__ import main

PAGER = "{name: a, pagerduty_configs: [{routing_key: key}]}, {name: b}"
BOTH = "{receiver: a, matchers: [x=y], continue: true}, {receiver: b, matchers: [x=y]}"
BY_TEAM = {
    "opsgenie": "api_key: hidden, responders: [{type: team, name: TEAM}]",
    "victorops": "api_key: hidden, routing_key: TEAM",
    "incidentio": "url: 'http://a/', alert_source_token: hidden, metadata: {team: TEAM}",
    "jira": "api_url: 'http://a/', project: OPS, issue_type: Bug, labels: [TEAM]",
}


@pytest.fixture
def notes(tmp_path, capsys):
    def check(route: str, receivers: str, extra: str = "") -> list[str]:
        (file := tmp_path / "alertmanager.yml").write_text(f"route: {{{route}}}\nreceivers: [{receivers}]")
        (second := tmp_path / "amfast.yml").write_text(extra)
        assert main(["check-config", "--strict", str(file), f"--config.extra={second}"]) == 0
        printed = capsys.readouterr()
        assert "hidden" not in printed.out + printed.err
        return printed.err.splitlines()

    return check


def teams(kind: str, keys: str) -> str:
    return ", ".join(f"{{name: {team}, {kind}_configs: [{{{keys.replace('TEAM', team)}}}]}}" for team in "ab")


def grouped(routes: str) -> str:
    return f"receiver: a, group_by: [alertname], routes: [{routes}]"


@pytest.mark.parametrize(
    ("route", "named"),
    [
        ("receiver: a", "the root route"),
        ("receiver: a, routes: [{matchers: [x=y]}]", "the root route"),
        ("receiver: b, routes: [{receiver: a, matchers: [x=y]}]", 'the route {}/{x="y"}'),
    ],
)
def test_a_pager_without_group_by_gets_one_note(notes, route: str, named: str) -> None:
    (note,) = notes(route, PAGER)
    assert note.startswith(f"Note: {named} has no group_by, so 'a' gets all its alerts as one incident")


@pytest.mark.parametrize(
    "route",
    [
        "receiver: b",
        "receiver: a, group_by: []",
        "receiver: a, group_by: ['...']",
        "receiver: b, group_by: [job], routes: [{receiver: a}]",
        "receiver: b, routes: [{receiver: a, matchers: [alertname=Down]}]",
    ],
)
def test_groups_that_somebody_has_chosen_get_no_note(notes, route: str) -> None:
    assert notes(route, PAGER) == []


@pytest.mark.parametrize(("kind", "keys"), [*BY_TEAM.items(), ("opsgenie", "api_key: hiddenTEAM")])
def test_two_teams_with_one_key_get_a_note_whose_advice_ends_it(notes, kind: str, keys: str) -> None:
    (note,) = notes(grouped(BOTH), teams(kind, keys))
    assert note.startswith(f"Note: a/{kind}[0] and b/{kind}[0] send an alert with the same")
    advised = BOTH.replace("[x=y]}", f"[x=y, '{note.rpartition('such as ')[2]}']}}")
    assert notes(grouped(advised), teams(kind, keys)) == []


@pytest.mark.parametrize(
    "earlier",
    [
        ["env!=prod"],
        ["env!=prod", "team!~db|web", "site!~eu"],
        ["x=y"],
    ],
)
def test_an_earlier_route_that_takes_some_of_the_alerts_does_not_hide_the_note(notes, earlier) -> None:
    routes = "".join(f"{{receiver: c, matchers: [{matcher}]}}, " for matcher in earlier)
    both = BOTH.replace("x=y", "x=~y|z")
    (note,) = notes(grouped(routes + both), teams("opsgenie", BY_TEAM["opsgenie"]) + ", {name: c}")
    assert "the same alias" in note


def test_routes_that_no_alert_reaches_get_no_note(notes) -> None:
    assert notes(grouped("{matchers: [x=y]}, " + BOTH), teams("opsgenie", BY_TEAM["opsgenie"])) == []


def test_two_teams_in_one_receiver_get_a_note(notes) -> None:
    configs = ", ".join(f"{{{BY_TEAM['opsgenie'].replace('TEAM', team)}}}" for team in "ab")
    (note,) = notes(grouped(""), f"{{name: a, opsgenie_configs: [{configs}]}}")
    assert "a/opsgenie[0] and a/opsgenie[1] send an alert with the same alias" in note


@pytest.mark.parametrize(
    ("routes", "kind", "keys", "extra"),
    [
        (BOTH, "pagerduty", "routing_key: TEAM", ""),
        (BOTH, "opsgenie", "api_key: hidden", ""),
        (BOTH, "victorops", "api_key: hiddenTEAM, routing_key: TEAM", ""),
        (BOTH, "jira", "api_url: 'http://a/', project: TEAM, issue_type: Bug, labels: [TEAM]", ""),
        (BOTH.replace("continue: true", "continue: false"), "opsgenie", BY_TEAM["opsgenie"], ""),
        (BOTH.replace("receiver: b", "receiver: b, group_by: [job]"), "opsgenie", BY_TEAM["opsgenie"], ""),
        (BOTH, "opsgenie", BY_TEAM["opsgenie"], "receivers: {b: {min_age: 15m}}"),
    ],
)
def test_incidents_that_stay_apart_or_have_one_team_get_no_note(notes, routes, kind, keys, extra) -> None:
    assert notes(grouped(routes), teams(kind, keys), extra) == []
