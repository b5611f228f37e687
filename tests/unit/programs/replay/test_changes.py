"""What ``amfast-tool replay`` says of a change, and the files that it reads."""

import json
from copy import replace
from dataclasses import dataclass
from pathlib import Path

import pytest

from amfast.config.extra import ReceiverExtra
from amfast.config.kinds import BOOL
from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.config.schema import key
from amfast.history.extent import NOT_WRITTEN
from amfast.model.coverage import NOT_RUNNING
from amfast.model.silence import ACKNOWLEDGED, REPEAT, UNTIL
from amfast.model.timestamp import NS
from amfast.programs.replay.compare import compare
from amfast.programs.replay.node import replay
from amfast.programs.replay.settings import compare_settings
from amfast.programs.replay.sources import of_file, of_node
from amfast.programs.virtual.loop import START_NS
from amfast.template import gotime
from amfast.template.loading import load_templates
from tests.support.every_kind import entry
from tests.support.nodes import Nodes
from tests.unit.programs.replay.pasts import (
    BEGIN_NS,
    CONFIG,
    OTHER_ROUTE,
    YOUNG,
    Replay,
    at,
    change,
    exported,
    silence,
    until,
    with_gaps,
)

IDLE_ROUTE = CONFIG.replace("routes: []", "routes: [{matchers: [team=db, team=web]}]")


def test_a_new_route_to_the_same_receiver_pages_at_the_reload(tool: Replay) -> None:
    new = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
    entries = change(0, "Disk", instance="a"), change(0, "Down"), until(600)
    status, out = tool(new, *entries)
    assert status == 2
    assert out.endswith("""
team/webhook[0]: 2 notifications, 2 with this file
  the reload itself would send 1 notification, at once
    1 alert notified again
      1 Disk, at 2026-12-18 09:00:00  instance=a
""")
    (sent,) = json.loads(tool(new, *entries, flags=("--json",))[1])["receivers"][0]["reload"]["sends"]
    assert (sent["at"], [one["labels"]["alertname"] for one in sent["firing"]]) == (at(600), ["Disk"])


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("group_by: [alertname]", "group_by: [alertname, instance]", "1 alert notified again"),
        ("routes: []", "repeat_interval: 9m", "the reload itself would send 1 notification, at once"),
        (
            "{name: team, ",
            "{name: team, slack_configs: [{api_url: 'http://s/'}], ",
            "1 alert notified for the first",
        ),
    ],
)
def test_other_changes_that_page_at_the_reload_are_named(tool: Replay, old: str, new: str, said: str) -> None:
    status, out = tool(CONFIG.replace(old, new), change(0, "Disk", instance="a"), until(600))
    assert status == 2, out
    assert said in out, out


def test_what_a_reload_sends_is_qualified_if_the_configuration_has_changed_in_the_period(
    tool: Replay,
) -> None:
    reloaded = {"at": at(300), "event": "reloaded", "changed": True}
    new = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
    for entries in [], [reloaded]:
        out = tool(new, change(0, "Disk"), *entries, until(600))[1]
        assert ("The configuration last changed at 2026-12-18 09:05:00." in out) == bool(entries), out


def pending_until(end_s: int) -> list[object]:
    """An alert joins a group whose next flush is at 630 s, after another alert's resolution was sent."""
    entries = [change(0, "Disk", instance=name) for name in "ab"]
    return [
        *entries,
        change(100, "Disk", "ended", instance="a"),
        change(400, "Disk", instance="c"),
        until(end_s),
    ]


def test_a_notification_that_is_due_anyway_is_no_change_because_it_lists_an_old_resolution_again(
    tool: Replay,
) -> None:
    for new, expected in (
        (f"# A comment\n{CONFIG}", 0),
        (f"{CONFIG}inhibit_rules: [{{source_matchers: [a=b]}}]", 3),
    ):
        status, out = tool(new, *pending_until(629))
        assert status == expected, out
        assert "the reload itself" not in out, out


def test_a_pending_notification_that_the_reload_brings_forward_is_named(tool: Replay) -> None:
    status, out = tool(f"{CONFIG}inhibit_rules: [{{source_matchers: [a=b]}}]", *pending_until(410))
    assert status == 2, out
    assert "the reload itself would send 1 notification, at once" in out, out


def test_a_resolution_that_the_reload_drops_is_named(tool: Replay) -> None:
    new = CONFIG.replace("hunter2'", "hunter2', send_resolved: false")
    status, out = tool(new, change(0, "Disk"), change(400, "Disk", "ended"), until(410))
    assert status == 2, out
    assert "the reload would drop the resolution of 1 alert\n    1 Disk" in out


@pytest.mark.parametrize(("new", "more_s"), [("repeat_interval: 5h", 60), ("group_interval: 7m", -60)])
def test_a_repeat_that_is_due_and_that_the_reload_moves_is_named(tool: Replay, new: str, more_s: int) -> None:
    status, out = tool(CONFIG.replace("routes: []", new), change(0, "Disk"), until(4 * 3600 + more_s))
    assert status == 2, out
    assert "the reload would move the next repeat of 1 alert\n    1 Disk" in out, out


def test_another_pace_is_a_change_although_nothing_waits_in_a_replay(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {team: {pace: 3/1m}}")
    status, out = tool(CONFIG, change(0, "Disk"), until(9), flags=("--config.extra=amfast.yml",))
    assert status == 2, out
    assert "  pace changes from nothing to 3/1m\n" in out


def test_only_changes_shows_as_a_key_and_loses_no_alert(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {team: {only_changes: true}}")
    status, out = tool(CONFIG, change(0, "Disk"), until(9), flags=("--config.extra=amfast.yml",))
    assert status == 2, out
    assert "  only_changes changes from nothing to true\n" in out


def test_the_keys_for_what_a_channel_is_told_are_changes(tool: Replay) -> None:
    keys = "storm_notices: false, announce_acknowledgements: true, resolve_while_muted: true"
    Path("amfast.yml").write_text(f"receivers: {{team: {{{keys}}}}}")
    status, out = tool(CONFIG, change(0, "Disk"), until(9), flags=("--config.extra=amfast.yml",))
    assert status == 2, out
    assert "  storm_notices changes from nothing to false\n" in out
    assert "  announce_acknowledgements changes from nothing to true\n" in out
    assert "  resolve_while_muted changes from nothing to true\n" in out


def test_another_fallback_is_a_change_although_no_receiver_fails_in_a_replay(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {team: {fallback: mail, fallback_after: 1m}}")
    status, out = tool(CONFIG, change(0, "Disk"), until(9), flags=("--config.extra=amfast.yml",))
    assert status == 2, out
    assert "  fallback changes from nothing to mail after 1m\n" in out, out


def test_a_route_that_takes_no_alert_changes_nothing(tool: Replay) -> None:
    status, out = tool(
        IDLE_ROUTE, change(0, "Disk"), change(10, "Down"), change(200, "Down", "ended"), until(410)
    )
    assert status == 0
    assert out.endswith("\n\nNothing changes for team/webhook[0].\n")


@pytest.mark.parametrize(
    ("new", "by"),
    [
        (CONFIG.replace("group_wait: 1s", "group_wait: 30s"), "29s"),
        (CONFIG.replace("routes: []", "routes: [{mute_time_intervals: [morning]}]"), "3h"),
    ],
)
def test_an_alert_that_still_waits_is_only_later(tool: Replay, new: str, by: str) -> None:
    status, out = tool(new, change(0, "Disk"), until(3))
    assert status == 2, out
    assert "no longer" not in out
    assert "1 notification, 1 with this file" in out
    assert f"1 alert would be notified later, by {by} (taking 1 to go on firing)" in out


def test_a_changed_address_is_a_change_and_a_secret_one_is_not_shown(tool: Replay) -> None:
    status, out = tool(
        CONFIG.replace("hunter2", "hunter3").replace("to: a@", "to: c@"), change(0, "A"), until(9)
    )
    assert status == 2, out
    assert "hunter" not in out
    assert "Nothing changes" not in out
    assert "team/webhook[0]: 1 notification, 1 with this file\n  url changes\n" in out
    assert (
        "mail/email[0]: 0 notifications, 0 with this file\n  to changes from a@x.example to c@x.example\n"
        in out
    )


@pytest.mark.parametrize("kind", BUILT)
def test_the_keys_that_a_node_prints_equal_those_of_its_file(kind: str) -> None:
    text = (
        f"route: {{receiver: a}}\nreceivers: [{{name: a, {kind}_configs: [{{{entry(kind, 1, 'ca.pem')}}}]}}]"
    )
    printed = loads(loads(text, "/etc/am/am.yml").original, "")
    (found,) = compare_settings(printed, loads(text, ""), is_masked=True).values()
    assert found.changed == []
    assert bool(found.hidden) == ("<secret>" in printed.original)


def test_the_second_file_that_a_node_prints_can_be_read_again() -> None:
    extra = """
    receivers: {team: {min_age: 5m}, mail: {fallback: team, fallback_after: 1m}}
    expect: [{name: prod, matchers: [alertname=Watchdog], within: 5m, labels: {severity: page}}]
    silences: {remind_before: 1h, max_duration: 30d, must_name_one_of: [alertname]}
    """
    config = loads(CONFIG, "", extra=extra)
    assert config.printed_extra is not None
    again = loads(config.original, "", extra=config.printed_extra.text).extra
    assert (dict(again.receivers), again.expect, again.silences) == (
        dict(config.extra.receivers),
        config.extra.expect,
        config.extra.silences,
    )


def test_receivers_that_match_nothing_are_refused(tool: Replay) -> None:
    status, out = tool(CONFIG, change(0, "A"), flags=("--receivers=tea",))
    assert status == 1, out
    assert "matches the whole name of no receiver; there are, for example, 'team'" in out


def test_a_replay_says_that_it_has_not_tried_another_second_file(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {team: {fallback: mail}}")
    for flags, is_said in ((), True), (("--config.extra=amfast.yml",), False):
        status, out = tool(CONFIG, change(0, "A"), until(9), flags=("--present.extra=amfast.yml", *flags))
        assert status == 0, out
        assert ("The present amfast.yml is taken to stay as it is" in out) == is_said, out


def test_an_alert_that_fires_again_is_notified_again_also_without_resolutions(tool: Replay) -> None:
    new = CONFIG.replace("hunter2'", "hunter2', send_resolved: false")
    status, out = tool(new, change(0, "A"), change(100, "A", "ended"), change(2000, "A"), until(2100))
    assert status == 2, out
    assert "no longer be notified" not in out, out


def test_a_chosen_receiver_includes_its_fallback(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {team: {fallback: mail}}")
    flags = "--receivers=team", "--present.extra=amfast.yml"
    assert tool(CONFIG.replace("a@x", "c@x"), change(0, "A"), until(9), flags=flags[:1])[0] == 0
    assert tool(CONFIG.replace("a@x", "c@x"), change(0, "A"), until(9), flags=flags)[0] == 2


@pytest.mark.parametrize(
    "extra", ["receivers: {team: {fallback: mail, fallback_after: 2h}}", "silences: {max_duration: 9m}"]
)
def test_what_decides_when_a_fallback_or_an_escalation_receiver_is_called_is_a_change_for_it(
    tool: Replay, extra: str
) -> None:
    Path("present.yml").write_text("receivers: {team: {fallback: mail}}" if "fallback" in extra else "{}")
    Path("amfast.yml").write_text(extra)
    flags = "--receivers=mail", "--present.extra=present.yml", "--config.extra=amfast.yml"
    assert tool(CONFIG, change(0, "A"), until(9), flags=flags)[0] == 2


def test_a_flaw_of_a_template_counts_only_if_it_is_new(tool: Replay) -> None:
    flawed = CONFIG.replace("to: a@x.example,", "to: a@x.example, text: '{{ template \"gone\" . }}',")
    assert tool(f"# A comment\n{flawed}", change(0, "A"), until(9), old=flawed)[0] == 0
    assert tool(flawed, change(0, "A"), until(9), flags=("--receivers=team",))[0] == 3


def test_every_alertname_is_counted(tool: Replay) -> None:
    entries = [change(n, "Disk", instance=str(n)) for n in range(5)] + [change(9, "Rare\nline"), until(999)]
    _, out = tool(CONFIG.replace("receiver: team", "receiver: mail"), *entries, flags=("--receivers=team",))
    assert out.endswith("""  6 alerts would no longer be notified
    5 Disk, first at 2026-12-18 09:00:00  instance=0
    1 Rare line, at 2026-12-18 09:00:09
""")


# The three outcomes

PAGER = CONFIG.replace("routes: []", "routes: [{matchers: [severity=page], receiver: mail}]")
STORY = change(0, "Disk"), until(600)


def snapshot(*alerts: object, since_s: float = 0) -> dict[str, object]:
    return {"since": at(since_s), "at": at(600), "alerts": alerts, "silences": []}


@pytest.mark.parametrize(
    ("members", "said"),
    [
        ({"coverage": YOUNG}, "The history begins at 2026-12-18T09:00:00Z."),
        ({"coverage": YOUNG | {"gaps": [{"from": at(1), "to": at(9), "reason": "a crash"}]}}, "a crash"),
        ({"coverage": YOUNG | {"unasked": ["am-2"]}}, "am-2 could not be asked"),
        ({"coverage": None}, "The history does not say whether it is complete."),
        ({"snapshot": None}, "The file may lack alerts that fired all the time."),
    ],
)
def test_beyond_what_the_history_covers_it_is_not_known_whether_a_route_changes_anything(
    tool: Replay, members: dict[str, object], said: str
) -> None:
    status, out = tool(OTHER_ROUTE, *STORY, **members)
    assert status == 3, out
    assert said in out
    assert "Nothing changes" not in out
    report = json.loads(tool(OTHER_ROUTE, *STORY, flags=("--json",), **members)[1])
    assert report["outcome"] == report["receivers"][0]["outcome"] == "unknown"
    assert said in report["missing"][0]
    assert tool(CONFIG.replace("group_wait: 1s", "group_wait: 9s"), *STORY, **members)[0] == 2
    assert tool(f"# A comment\n{CONFIG}", *STORY, **members)[0] == 0


DAY = change(0, "Disk"), until(86_400)


@pytest.mark.parametrize(
    ("story", "coverage"),
    [
        (STORY, with_gaps((100, 130))),
        (DAY, with_gaps((100, 130), (900, 1500))),
        (DAY, with_gaps((100, 430), reason=f"{NOT_RUNNING}; {NOT_WRITTEN}")),
    ],
)
def test_short_restarts_leave_a_verdict_and_are_named_whatever_it_is(
    tool: Replay, story: tuple[object, ...], coverage: object
) -> None:
    slower = CONFIG.replace("group_wait: 1s", "group_wait: 9s")
    for new, expected in (IDLE_ROUTE, 0), (CONFIG, 0), (slower, 2):
        status, out = tool(new, *story, coverage=coverage)
        assert status == expected, out
        assert NOT_RUNNING in out
        assert "An alert that began and ended within" in out
    report = json.loads(tool(OTHER_ROUTE, *story, coverage=coverage, flags=("--json",))[1])
    assert NOT_RUNNING in report["missing"][0]


@pytest.mark.parametrize(
    "coverage",
    [
        with_gaps((100, 701)),
        with_gaps((100, 600), (900, 1400)),
        with_gaps((100, 101), reason="events came faster than they could be written"),
        with_gaps((100, 101), unasked=["am-2"]),
        with_gaps((100, 101), since=at(50)),
    ],
)
def test_long_or_many_gaps_and_lost_events_leave_no_verdict(tool: Replay, coverage: object) -> None:
    status, out = tool(OTHER_ROUTE, *DAY, coverage=coverage)
    assert status == 3, out


@pytest.mark.parametrize(
    ("url", "flags", "expected"),
    [
        ("${HOOK}/a", (), 0),
        ("${HOOK}/a", ("--config.expand-env",), 0),
        ("${HOOK}/b", (), 2),
        ("${OTHER}/a", (), 3),
        ("http://team/a", (), 3),
        ("http://team/a", ("--config.expand-env",), 3),
    ],
)
def test_no_variable_and_no_file_of_a_secret_has_to_exist(
    tool: Replay, url: str, flags: tuple[str, ...], expected: int
) -> None:
    old = CONFIG.replace("'http://team/hunter2'}", "'${HOOK}/a'}, {url_file: /nowhere/url}")
    status, out = tool(old.replace("${HOOK}/a", url), until(0), until(600), old=old, flags=flags)
    assert status == expected, out
    assert "The node hides" not in out


@pytest.mark.parametrize(("value", "expected"), [("http://team/hunter2", 0), ("http://other/", 2)])
def test_a_variable_that_is_set_is_compared_by_its_value_only_with_the_flag(
    tool: Replay, monkeypatch: pytest.MonkeyPatch, value: str, expected: int
) -> None:
    monkeypatch.setenv("HOOK", value)
    new = CONFIG.replace("http://team/hunter2", "${HOOK}")
    assert tool(new, until(0), until(600), flags=("--config.expand-env",))[0] == expected
    assert tool(new, until(0), until(600))[0] == 3
    # A node knows a destination as the file has it, and so tells this one again.
    assert "the reload itself would send 1 notification" in tool(new, *STORY)[1]


def test_a_replay_claims_no_time_before_the_history_begins(tool: Replay) -> None:
    _, out = tool(OTHER_ROUTE, until(600), coverage=YOUNG, snapshot=snapshot(since_s=-30 * 86400))
    assert out.startswith("0 alerts fired between 2026-12-18 09:00:00 and 2026-12-18 09:10:00.\n")


def test_a_time_without_alerts_proves_nothing_and_is_no_error(tool: Replay) -> None:
    assert tool(OTHER_ROUTE, until(0), until(600))[0] == 3
    status, out = tool(CONFIG, until(0), until(600))
    assert status == 0, out
    assert out.endswith("\nNothing changes.\n")


def test_changes_that_the_entries_do_not_name_are_missing(tool: Replay) -> None:
    status, out = tool(OTHER_ROUTE, change(0, "Disk") | {"total": 4}, until(600))
    assert status == 3, out
    assert "3 changes of alerts are left out" in out


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        (
            ", email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'x.example:25'}]",
            "",
            "the integration is removed",
        ),
        ("{name: mail, ", "{name: mail, webhook_configs: [{url: 'http://x/'}], ", "the integration is added"),
        ("x.example:25", "x.example:26", "smarthost changes"),
        ("receiver: mail}", "}", "no route leads to it any more"),
        ("routes: [", "routes: [{matchers: [severity=page]}, ", "no route leads to it any more"),
        ("routes: [", "routes: [{}, ", "no route leads to it any more"),
        ("receiver: mail}", "receiver: mail, labels: {a: b}}", "route.labels changes from nothing to a=b"),
        ("time_intervals: [{name", "templates: [a.tmpl]\ntime_intervals: [{name", "templates changes"),
    ],
)
def test_what_happens_to_a_quiet_pager_is_a_change(tool: Replay, old: str, new: str, said: str) -> None:
    status, out = tool(PAGER.replace(old, new), *STORY, old=PAGER)
    assert status == 2, out
    assert f"\n  {said}" in out


@pytest.mark.parametrize(
    ("extra", "said"),
    [
        ("expect: [{name: prod, matchers: [alertname=Disk], within: 20m}]", "expect.prod changes"),
        ("silences: {remind_before: 1h}", "silences.remind_before changes from 1h to nothing"),
        (
            "receivers: {mail: {smtp_oauth2: {client_id: a, client_secret: b, token_url: 'http://t/'}}}",
            "smtp_oauth2.client_secret changes",
        ),
    ],
)
def test_losing_a_key_of_the_second_file_that_no_alert_has_needed_is_a_change(
    tool: Replay, extra: str, said: str
) -> None:
    Path("amfast.yml").write_text(extra)
    Path("empty.yml").touch()
    status, out = tool(CONFIG, *STORY, flags=("--present.extra=amfast.yml", "--config.extra=empty.yml"))
    assert status == 2, out
    assert f"\n  {said}" in out


@pytest.mark.parametrize("new", ["[severity=paeg]", "[severity=page], mute_time_intervals: [morning]"])
def test_another_route_to_a_pager_that_got_no_alert_cannot_be_judged(tool: Replay, new: str) -> None:
    changed = PAGER.replace("[severity=page]", new)
    status, out = tool(changed, *STORY, old=PAGER)
    assert status == 3, out
    assert "Not known: whether anything changes for mail/email[0], as an alert such as {" in out
    # What the pager no longer takes goes to the team.
    is_lost = "paeg" in new
    assert ("Nothing changes for team/webhook[0]." in out) != is_lost
    assert tool(changed, *STORY, old=PAGER, flags=("--receivers=team",))[0] == (3 if is_lost else 0)


def test_the_alerts_of_one_route_do_not_vouch_for_another_route_to_the_same_pager(tool: Replay) -> None:
    routes = "[{matchers: [alertname=Disk], receiver: mail}, {matchers: [alertname=Quiet], receiver: mail}]"
    old = CONFIG.replace("routes: []", f"routes: {routes}")
    status, out = tool(old.replace("Quiet", "Quite"), change(0, "Disk"), until(410), old=old)
    assert status == 3, out
    assert 'for mail/email[0], as an alert such as {alertname="Quiet"} would no longer go there.' in out


def test_a_template_that_the_new_file_calls_and_that_is_gone_leaves_no_verdict(tool: Replay) -> None:
    config = CONFIG.replace("to: a@x.example", "text: '{{ template \"ours\" . }}', to: a@x.example")
    config += "templates: [a.tmpl]\n"
    for name, expected in ("ours", 0), ("ourz", 3):
        Path("a.tmpl").write_text(f'{{{{ define "{name}" }}}}text{{{{ end }}}}')
        status, out = tool(config, *STORY, old=config)
        assert status == expected, out
        assert ('no template is named "ours"' in out) == bool(expected), out
    elsewhere = config.replace("[a.tmpl]", "[/of/the/node/a.tmpl]")
    status, out = tool(elsewhere, *STORY, old=elsewhere)
    assert status == 0, out
    assert "templates are not checked" in out


def test_an_edit_of_a_template_file_alone_is_a_change(tool: Replay) -> None:
    config = f"{CONFIG}templates: [a.tmpl]\n"
    Path("before").mkdir()
    Path("before/am.yml").write_text(config)
    Path("before/a.tmpl").write_text('{{ define "to" }}a@x.example{{ end }}')
    for address, expected in ("a@x.example", 0), ("b@x.example", 2):
        Path("a.tmpl").write_text(f'{{{{ define "to" }}}}{address}{{{{ end }}}}')
        status, out = tool(config, *STORY, flags=("--present=before/am.yml",), old=None)
        assert status == expected, out
        assert ("the content of the template files changes" in out) == bool(expected), out


def test_templates_that_both_sides_name_are_compared_with_those_of_the_export(tool: Replay) -> None:
    config = f"{CONFIG}templates: [a.tmpl]\n"
    Path("a.tmpl").write_text('{{ define "to" }}a@x.example{{ end }}')
    digest = load_templates([str(Path("a.tmpl").resolve())], lambda: gotime.GoTime(0)).digest
    snapshot = json.loads(exported(*STORY))["snapshot"] | {"templates": digest}
    status, out = tool(config, *STORY, old=config, snapshot=snapshot)
    assert status == 0, out
    assert "are those that the node had at the export" in out, out
    Path("lone").mkdir()
    Path("lone/am.yml").write_text(config)
    assert tool(config, *STORY, flags=("--present=lone/am.yml",), old=None, snapshot=snapshot)[0] == 0
    Path("a.tmpl").write_text('{{ define "to" }}b@x.example{{ end }}')
    status, out = tool(config, *STORY, old=config, snapshot=snapshot)
    assert status == 3, out
    assert "not those that the node had at the export" in out, out
    Path("a.tmpl").unlink()
    status, out = tool(config, *STORY, old=config, snapshot=snapshot)
    assert status == 3, out
    assert "not those that the node had at the export" in out, out


def test_template_files_that_only_one_side_has_are_not_taken_for_other_ones(tool: Replay) -> None:
    config = f"{CONFIG}templates: [a.tmpl]\n"
    Path("before").mkdir()
    Path("before/am.yml").write_text(config)
    Path("a.tmpl").write_text('{{ define "to" }}a@x.example{{ end }}')
    status, out = tool(config, *STORY, flags=("--present=new.yml",), old=None)
    assert status == 0, out
    assert "\nThe template files are not compared" in out, out
    status, out = tool(config, *STORY, flags=("--present=before/am.yml",), old=None)
    assert status == 3, out
    assert "no template file of before/am.yml is found" in out, out
    Path("a.tmpl").rename("before/a.tmpl")
    status, out = tool(config, *STORY, flags=("--present=before/am.yml",), old=None)
    assert status == 3, out
    assert "no template file is found" in out, out


def test_a_misspelt_receiver_in_the_second_file_leaves_no_verdict(tool: Replay) -> None:
    Path("amfast.yml").write_text("receivers: {taem: {min_age: 15m}}")
    status, out = tool(CONFIG, *STORY, flags=("--config.extra=amfast.yml",))
    assert status == 3, out
    assert "amfast.yml names the receiver 'taem', which does not exist" in out, out
    assert tool(CONFIG, *STORY, flags=("--present.extra=amfast.yml",))[0] == 0


def test_another_resolve_timeout_cannot_be_judged(tool: Replay) -> None:
    assert tool(f"global: {{resolve_timeout: 1h}}{CONFIG}", *STORY)[0] == 3


def test_a_resolution_that_would_have_come_later_is_a_change(tool: Replay) -> None:
    new = CONFIG.replace("routes: []", "group_interval: 9m")
    status, out = tool(new, change(0, "Disk"), change(60, "Disk", "ended"), until(3000))
    assert status == 2, out
    assert out.endswith("  1 notification would have come at another time, or with other alerts\n")


def test_the_order_of_a_map_and_a_default_that_is_written_out_change_nothing(tool: Replay) -> None:
    old = CONFIG.replace("to: a@", "headers: {A: b, C: d}, to: a@")
    new = old.replace("A: b, C: d", "C: d, A: b").replace("routes: []", "group_interval: 300s")
    assert tool(new, *STORY, old=old, coverage=None)[0] == 0


OLD_ALERT = {"labels": {"alertname": "Old", "severity": "page"}, "startsAt": at(-9000)}


@pytest.mark.parametrize(
    ("mention", "members"),
    [
        (until(90), {"snapshot": snapshot(OLD_ALERT)}),
        (until(90) | {"alerts": [OLD_ALERT | {"state": "firing"}]}, {"snapshot": None}),
        (until(90) | {"event": "silenced", "alerts": [OLD_ALERT]}, {"snapshot": None}),
        (until(90) | {"event": "inhibited", "alerts": [], "by": OLD_ALERT}, {"snapshot": None}),
    ],
)
def test_an_alert_that_began_before_the_export_pages_at_the_reload(
    tool: Replay, mention: object, members: dict[str, object]
) -> None:
    status, out = tool(PAGER, until(0), mention, until(600), flags=("--receivers=mail",), **members)
    assert status == 2, out
    assert "1 alert notified for the first time\n      1 Old" in out


def test_an_alert_that_is_named_only_as_resolved_is_over() -> None:
    mention = until(90) | {"alerts": [OLD_ALERT | {"state": "resolved"}]}
    assert of_file(exported(until(0), mention, snapshot=None)).changes == []


def test_the_time_between_two_exports_is_missing() -> None:
    first = exported(change(0, "A"), until(60))
    assert of_file(first + exported(until(60), until(99))).gaps == ()
    assert of_file(first + exported(until(70), until(99))).gaps == (
        f"The file has nothing from {at(60)} to {at(70)}.",
    )


# What the daemon does


def resolved_s(*entries: object) -> list[int]:
    config = loads(CONFIG, "", extra="receivers: {team: {resolve_while_muted: false}}")
    found = replay(config, of_file(exported(*entries)))
    return [(one.at_ns - BEGIN_NS) // NS for one in found if one.resolved]


def test_an_acknowledgement_does_not_hold_back_the_resolution_as_a_silence_does() -> None:
    story = change(0, "A"), change(100, "A", "ended"), until(9000)
    assert resolved_s(silence('{alertname="A"}', 10, 3600), *story) == [3601]
    assert resolved_s(silence('{alertname="A"}', 10, 3600, **{ACKNOWLEDGED: at(10)}), *story) == [301]


def test_a_recurring_silence_goes_on_in_a_replay() -> None:
    recurring = silence('{alertname="A"}', 0, 3600, **{REPEAT: "daily 09:00-10:00 UTC", UNTIL: "2027-01-01"})
    found = replay(loads(CONFIG, ""), of_file(exported(recurring, change(86_460, "A"), until(91_000))))
    assert [(one.at_ns - BEGIN_NS) // NS for one in found] == [90_061]


@pytest.mark.parametrize("begin_s", [0, 7200], ids=["during the replay", "before it"])
def test_a_recurring_silence_that_somebody_has_expired_does_not_go_on_in_a_replay(begin_s: int) -> None:
    recurring = silence('{alertname="A"}', 0, 1800, **{REPEAT: "daily 09:00-10:00 UTC", UNTIL: "2027-01-01"})
    entries = recurring | {"at": at(1800)}, change(86_460, "A"), until(87_000)
    past = replace(of_file(exported(*entries)), begin_ns=BEGIN_NS + begin_s * NS)
    sent = replay(loads(CONFIG, ""), past)
    assert [(notification.at_ns - BEGIN_NS) // NS for notification in sent] == [86_461]


@pytest.mark.parametrize("is_still_listed", [False, True])
@pytest.mark.parametrize(("at_most", "unack_s", "pages"), [("1h", 2, 1), ("1h", 60, 2), ("10s", 20, 2)])
def test_a_replay_pages_at_the_end_of_an_acknowledgement_unless_it_was_undone(
    tmp_path: Path, at_most: str, unack_s: int, pages: int, is_still_listed: bool
) -> None:
    path = "/acknowledgements?filter=alertname=A"
    with Nodes(CONFIG, receivers="team").with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "A"})
        nodes.pass_s(10)
        assert nodes.request("POST", path, {"createdBy": "ann", "atMost": at_most})[0] == 200
        nodes.pass_s(unack_s)
        nodes.request("DELETE", path)
        nodes.pass_s(400)
        assert len(nodes.notified) == pages
        silences = nodes.get("silences") if is_still_listed else ()
        past = of_node(nodes.get("history")["entries"], None, silences, START_NS, nodes.nodes[0].now_ns())
    assert len(replay(loads(CONFIG, ""), past)) == pages


def test_the_history_of_a_node_has_the_annotations_of_silences(tmp_path: Path) -> None:
    with Nodes(CONFIG, receivers="team").with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "A", "service name": "b"})
        assert nodes.request("POST", "/acknowledgements?filter=alertname=A", {"createdBy": "ann"})[0] == 200
        nodes.pass_s(10)
        entries = nodes.get("history")["entries"]
    (made,) = of_node(entries, None, (), START_NS, START_NS + 60 * NS).silences
    assert made.is_acknowledgement is True
    assert (0, "service name", "b") in made.matcher_sets[0]


def test_a_replay_raises_the_alerts_of_the_node_by_its_own_configuration() -> None:
    recorded = change(400, "HeartbeatMissing", expect="prod")
    past = of_file(exported(change(0, "Watchdog"), change(100, "Watchdog", "ended"), recorded, until(3000)))
    old, new = (
        loads(CONFIG, "", extra=f"expect: [{{name: prod, matchers: [alertname=Watchdog], within: {within}}}]")
        for within in ("5m", "15m")
    )
    (difference,) = compare(old, new, past)
    ((kind, (case,)),) = (difference.cases or {}).items()
    assert (kind, case.labels["alertname"]) == ("later", "HeartbeatMissing")
    assert (case.after_ns or 0) - (case.before_ns or 0) == pytest.approx(600 * NS, abs=NS)


def test_a_new_min_age_makes_long_alerts_later_and_leaves_short_ones_out() -> None:
    past = of_file(exported(change(0, "Long"), change(5, "Short"), change(60, "Short", "ended"), until(100)))
    (difference,) = compare(
        loads(CONFIG, ""), loads(CONFIG, "", extra="receivers: {team: {min_age: 7m}}"), past
    )
    found = {
        kind: (one.labels["alertname"], one.after_ns) for kind, (one,) in (difference.cases or {}).items()
    }
    assert found == {"less": ("Short", None), "later": ("Long", pytest.approx(BEGIN_NS + 420 * NS, abs=NS))}


def test_the_repeats_of_alerts_that_are_older_than_the_replay_are_called_an_estimate(tool: Replay) -> None:
    old = {"labels": {"alertname": "Old"}, "startsAt": at(-9000)}
    snapshot = {"since": at(0), "at": at(600), "alerts": [old], "silences": []}
    new = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=Old]}]")
    assert "1 alert fired all this time and before." in tool(new, until(0), until(600), snapshot=snapshot)[1]
    assert "all this time" not in tool(new, change(0, "Old"), until(600))[1]


def test_a_flag_that_is_switched_off_changes_to_false() -> None:
    text = "route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/', send_resolved: %s}]}]"
    old, new = (loads(text % value, "") for value in ("true", "false"))
    assert compare_settings(old, new, is_masked=False)["a/webhook[0]"].changed == [
        ("send_resolved", "true", "false")
    ]


@pytest.mark.parametrize(
    ("send_resolved", "has_ended", "is_change"),
    [("true", False, True), ("true", True, False), ("false", False, True), ("false", True, False)],
)
def test_a_new_group_key_for_a_paged_alert_that_is_silenced_is_a_change_while_it_fires(
    tool: Replay, send_resolved: str, has_ended: bool, is_change: bool
) -> None:
    config = CONFIG.replace("hunter2'", f"hunter2', send_resolved: {send_resolved}")
    old, new = (
        config.replace("routes: []", f"routes: [{{matchers: ['{matcher}']}}]")
        for matcher in ("alertname=Disk", "alertname=~Disk")
    )
    entries = [change(0, "Disk", instance="a"), silence('{alertname="Disk"}', 200, 90_000)]
    entries += [change(400, "Disk", "ended", instance="a")] if has_ended else []
    status, out = tool(new, *entries, until(900), old=old)
    assert status == (2 if is_change else 3), out
    assert ("would give 1 muted alert another group key" in out) == is_change, out


@pytest.mark.parametrize(("hosts", "until_s"), [(1000, 900), (1, 1000 * 365 * 86400)])
def test_a_silence_that_is_very_large_or_lasts_for_ever_mutes_in_a_replay(
    tool: Replay, hosts: int, until_s: int
) -> None:
    names = "|".join(f"web-{number:04}.example.org:9100" for number in range(hosts))
    entries = silence(f'{{instance=~"{names}"}}', 0, until_s), change(10, "Disk", instance=names[:25])
    status, out = tool(
        CONFIG + "# A comment\n", *entries, change(300, "Disk", "ended", instance=names[:25]), until(600)
    )
    assert status == 0, out
    assert "team/webhook[0]" not in out, out


def test_an_alert_that_only_another_node_has_is_paged_again_by_a_new_route(tool: Replay) -> None:
    config = CONFIG.replace("hunter2'", "hunter2', send_resolved: false")
    new = config.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
    of_asked_node = {"since": at(0), "at": at(600), "alerts": [], "silences": []}
    status, out = tool(new, change(0, "Disk"), until(600), old=config, snapshot=of_asked_node)
    assert status == 2, out
    assert "notified again" in out, out


def test_a_nightly_job_that_has_reported_is_not_missed_tomorrow() -> None:
    extra = "expect: [{name: backup, matchers: [alertname=BackupDone], within: 25h}]"
    config = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=HeartbeatMissing]}]")
    slower = config.replace("HeartbeatMissing]", "HeartbeatMissing], group_wait: 2m")
    past = of_file(exported(change(0, "BackupDone"), change(300, "BackupDone", "ended"), until(3600)))
    differences = compare(*(loads(text, "", extra=extra) for text in (config, slower)), past)
    assert not any(difference.has_changes for difference in differences)


@pytest.mark.parametrize("missed_s", [-7200, 200])
def test_a_heartbeat_whose_last_report_lies_before_the_replay_is_paged_again_by_a_new_route(
    missed_s: int,
) -> None:
    extra = "expect: [{name: backup, matchers: [alertname=BackupDone], within: 25h}]"
    new = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=HeartbeatMissing]}]")
    missing = {"labels": {"alertname": "HeartbeatMissing", "expect": "backup"}, "startsAt": at(missed_s)}
    past = of_node([], [missing], (), BEGIN_NS, BEGIN_NS + 600 * NS)
    (difference,) = compare(*(loads(text, "", extra=extra) for text in (CONFIG, new)), past)
    assert [caused.at_ns // NS for caused in difference.caused] == [past.end_ns // NS]


def test_a_key_that_is_added_to_amfast_yml_is_compared_without_being_listed() -> None:
    @dataclass(frozen=True, slots=True)
    class WithNewKey(ReceiverExtra):
        whisper: bool = key(BOOL, False)

    old = loads(
        "{route: {receiver: r}, receivers: [{name: r, webhook_configs: [{url: 'http://h/'}]}]}", "am.yml"
    )
    new = replace(old, receivers=(replace(old.receivers[0], extra=WithNewKey(whisper=True)),))
    assert compare_settings(old, new, is_masked=False)["r/webhook[0]"].changed == [("whisper", "", "true")]
