"""``check-config`` points out a fallback whose messages look like any other, and gives the line that mends it."""

import json
import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from amfast.config.receivers import BUILT
from amfast.programs.tool.__main__ import main

ROOT = Path(__file__).parents[4]
REAL_WORLD = ROOT / "tests/conformance/templates/realworld"
URL = "http://127.0.0.1:9/hook"
OWN = "{{ .CommonLabels.alertname }} is {{ .Status }}"
KINDS: dict[str, tuple[dict[str, Any], tuple[str, ...]]] = {
    "slack": ({"api_url": URL}, ("title", "text")),
    "mattermost": ({"webhook_url": URL}, ("title", "text")),
    "rocketchat": ({"api_url": URL, "token": "t", "token_id": "i"}, ("title", "text")),
    "discord": ({"webhook_url": URL}, ("title", "message")),
    "msteams": ({"webhook_url": URL}, ("title", "text")),
    "msteamsv2": ({"webhook_url": URL}, ("title", "text")),
    "telegram": ({"api_url": URL, "bot_token": "t", "chat_id": 1}, ("message",)),
    "webex": (
        {"api_url": URL, "room_id": "r", "http_config": {"authorization": {"credentials": "c"}}},
        ("message",),
    ),
    "wechat": ({"api_url": URL, "api_secret": "s", "corp_id": "c", "to_user": "u"}, ("message",)),
    "email": ({"to": "a@example.org", "from": "b@example.org", "smarthost": "localhost:25"}, ("html",)),
    "pagerduty": ({"url": URL, "routing_key": "k"}, ("description",)),
    "opsgenie": ({"api_url": URL, "api_key": "k"}, ("message", "description")),
    "victorops": (
        {"api_url": URL, "api_key": "k", "routing_key": "r"},
        ("entity_display_name", "state_message"),
    ),
    "pushover": ({"user_key": "u", "token": "t"}, ("title", "message")),
    "sns": ({"api_url": URL, "topic_arn": "arn", "sigv4": {"region": "eu-west-1"}}, ("subject", "message")),
    "jira": ({"api_url": URL, "project": "P", "issue_type": "Bug"}, ("summary", "description")),
}
"""For each kind with texts, the keys that it needs, and those whose defaults mark a fallback."""


@pytest.fixture
def notes(tmp_path, capsys):
    def check(kind: str, keys: dict[str, Any], *files: Path, is_routed: bool = True) -> list[str]:
        pager_route = {"receiver": "pager", "matchers": ["team=db"]}
        config = {
            "route": {"receiver": "spare" if is_routed else "pager", "group_by": [], "routes": [pager_route]},
            "receivers": [
                {"name": "pager", "pagerduty_configs": [{"url": URL, "routing_key": "k"}]},
                {"name": "spare", f"{kind}_configs": [keys]},
            ],
            "templates": list(map(str, files)),
        }
        (tmp_path / "alertmanager.yml").write_text(json.dumps(config))
        (tmp_path / "amfast.yml").write_text("receivers: {pager: {fallback: spare}}")
        extra = f"--config.extra={tmp_path}/amfast.yml"
        status = main(["check-config", "--strict", extra, f"{tmp_path}/alertmanager.yml"])
        lines = capsys.readouterr().err.splitlines()
        assert status == 0, lines
        return [line for line in lines if "retired connectors" not in line]

    return check


def with_own_texts(kind: str) -> dict[str, Any]:
    needed, texts = KINDS[kind]
    subject = {"headers": {"subject": OWN}} if kind == "email" else {}
    return needed | dict.fromkeys(texts, OWN) | subject


def advice_of(note: str) -> tuple[str, str]:
    """The key that a note names, and the line to add there."""
    found = re.search(r" its (\w+): (\{\{.*\}\})$", note)
    assert found, note
    return found[1], found[2]


def test_every_kind_with_texts_is_tried() -> None:
    assert set(BUILT) - set(KINDS) == {"webhook", "incidentio"}


@pytest.mark.parametrize("kind", KINDS)
def test_default_texts_get_no_note(notes, kind: str) -> None:
    assert notes(kind, KINDS[kind][0]) == []


@pytest.mark.parametrize("kind", KINDS)
def test_own_texts_get_a_note_whose_line_ends_it_and_names_a_real_failure(
    notes, tmp_path, capsys, kind: str
) -> None:
    keys = with_own_texts(kind)
    (note,) = notes(kind, keys)
    assert note.startswith(f"Note: spare/{kind}[0] is the fallback of 'pager'")
    key, line = advice_of(note)
    assert notes(kind, keys | {key: line + keys[key]}) == []
    outage = {
        "name": "the pager is down",
        "alerts": [{"labels": {"alertname": "Down", "team": "db"}, "from": "0m", "to": "10m"}],
        "failing": [{"receiver": "pager", "from": "0m"}],
        "notified": [{"receiver": "spare", "contains": "Notifying pager/pagerduty[0]"}],
    }
    file = tmp_path / "outage.test.yml"
    file.write_text(json.dumps({"config": "alertmanager.yml", "extra": "amfast.yml", "tests": [outage]}))
    assert main(["test", str(file)]) == 0, capsys.readouterr()


@pytest.mark.parametrize(
    ("kind", "keys"),
    [
        ("slack", {"title": '{{ template "slack.default.title" . }}'}),
        ("slack", {"footer": "{{ if .RouteLabels.amfast_fallback_for }}The pager is down{{ end }}"}),
        ("slack", {"text": '{{ if eq .RouteLabels.amfast_fallback_for "pager" }}No pager{{ end }}'}),
        (
            "slack",
            {"text": '{{ if eq .CommonLabels.team "db" }}{{ .RouteLabels.amfast_fallback_for }}{{ end }}'},
        ),
        ("email", {"headers": {}}),
        ("pagerduty", {"details": {"why": "{{ .RouteLabels.amfast_fallback_reason }}"}}),
    ],
)
def test_any_text_that_readers_see_may_mark_the_fallback(notes, kind: str, keys: dict[str, Any]) -> None:
    assert notes(kind, with_own_texts(kind) | keys) == []


@pytest.mark.parametrize(
    ("kind", "keys"),
    [
        ("slack", {"text": "{{/* .RouteLabels.amfast_fallback_reason */}}"}),
        ("slack", {"text": '<{{ template "__alertmanagerURL" . }}|Open>'}),
        ("slack", {"color": "{{ if .RouteLabels.amfast_fallback_for }}danger{{ end }}"}),
        ("email", {"text": "{{ .RouteLabels.amfast_fallback_reason }}"}),
    ],
)
def test_a_comment_a_link_a_colour_or_a_hidden_part_marks_nothing(
    notes, kind: str, keys: dict[str, Any]
) -> None:
    assert len(notes(kind, with_own_texts(kind) | keys)) == 1


def test_templates_in_files_count_also_where_they_replace_the_default_ones(notes, tmp_path) -> None:
    file = tmp_path / "own.tmpl"
    title = '{{ define "slack.default.title" }}Alert{{ end }}'
    file.write_text(title + '{{ define "slack.default.text" }}Look{{ end }}')
    (note,) = notes("slack", KINDS["slack"][0], file)
    file.write_text(title + '{{ define "slack.default.text" }}' + advice_of(note)[1] + "Look{{ end }}")
    assert notes("slack", KINDS["slack"][0], file) == []


@pytest.mark.parametrize(
    ("kind", "file"),
    [("slack", "slack_text"), ("discord", "discord"), ("mattermost", "mattermost"), ("webex", "webex")],
)
def test_the_templates_of_real_teams_get_the_note(notes, kind: str, file: str) -> None:
    path = REAL_WORLD / f"{file}.tmpl"
    name = re.findall(r'define "([^"]+)"', path.read_text())[-1]
    text = f'{{{{ template "{name}" . }}}}'
    keys = with_own_texts(kind) | {KINDS[kind][1][-1]: text}
    (note,) = notes(kind, keys, path, REAL_WORLD / "links.tmpl")
    key, line = advice_of(note)
    assert notes(kind, keys | {key: line + text}, path, REAL_WORLD / "links.tmpl") == []


def test_a_webhook_gets_a_note_only_for_a_payload_and_json_gets_a_line_that_keeps_it_whole(notes) -> None:
    assert notes("webhook", {"url": URL}) == []
    (note,) = notes("webhook", {"url": URL, "payload": {"sms": [OWN]}})
    assert notes("webhook", {"url": URL, "payload": {"sms": [advice_of(note)[1] + OWN]}}) == []
    (note,) = notes("webhook", {"url": URL, "payload": '{"sms": {{ toJson .Status }} }'})
    assert "toJson" in (value := advice_of(note)[1])
    assert notes("webhook", {"url": URL, "payload": f'{{"why": {value} }}'}) == []


def test_fixed_words_mark_a_fallback_only_if_no_route_sends_them_too(notes) -> None:
    keys = with_own_texts("slack")
    assert len(notes("slack", keys, is_routed=False)) == 1
    for title in ("PagerDuty is down", "[FALLBACK]"):
        assert notes("slack", keys | {"title": title}, is_routed=False) == []
        assert len(notes("slack", keys | {"title": title})) == 1


@pytest.mark.parametrize(
    "recipe", sorted((ROOT / "examples/recipes").glob("*.yml")), ids=lambda path: path.stem
)
def test_the_recipes_get_no_note(notes, recipe: Path) -> None:
    (webhook,) = yaml.safe_load(recipe.read_text())["receivers"][0]["webhook_configs"]
    assert notes("webhook", {"url": URL, "payload": webhook["payload"]}) == []
