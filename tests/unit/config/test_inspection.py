"""Settings that Alertmanager accepts although they can never work get a warning with their line."""

from pathlib import Path

import pytest

from amfast.config.load import loads
from amfast.config.receivers import BLOCKS, BUILT
from amfast.config.schema import rows_of
from amfast.receivers.template_warnings import typos
from amfast.template import gotime
from amfast.template.loading import load_templates
from tests.support.every_kind import entry
from tests.support.templates import renderer

MAIL = "to: a@x, from: b@x, smarthost: 'h:25'"
PROXY = "http_config: {proxy_url: 'http://proxy'}"


def warnings(kind: str, keys: str, common: str = "") -> list[str]:
    """Return the warnings for a file that has ``common`` in line 1 and ``keys`` in line 5."""
    text = (
        f"global: {{{common}}}\nroute: {{receiver: r}}\nreceivers:\n- name: r\n  {kind}_configs: [{{{keys}}}]"
    )
    config = loads(text, "am.yml")
    return [*config.warnings, *typos(config, renderer())]


@pytest.mark.parametrize(
    ("kind", "keys", "expected"),
    [
        ("email", "to: a@x, smarthost: 'h:25', from: Alerts PROD", "from: has to be one address"),
        ("email", "to: 'a@x b@x', smarthost: 'h:25', from: b@x", "to: a comma is missing"),
        ("email", f"{MAIL}, headers: {{CC: ops}}", "headers.CC: no address at 'ops'"),
        ("email", f"{MAIL}, headers: {{Content-Type: text/plain}}", "headers.Content-Type: has no effect"),
        ("email", f"{MAIL}, hello: my host", "hello: has to be a host name"),
        ("email", f"{MAIL}, auth_password: p", "auth_password: has no effect without auth_username"),
        ("email", f"{MAIL}, force_implicit_tls: true", "force_implicit_tls: port 25 does not begin with TLS"),
        ("email", "to: a@x, from: b@x, smarthost: 'h:993'", "smarthost: this is the port of IMAP"),
        ("email", MAIL + """, html: '<a href="{{ .ExternalURL }}>'""", "html: html/template"),
        ("pagerduty", "service_key: k, severity: info", "severity: has no effect beside service_key"),
        ("pagerduty", "service_key: k, routing_key: k", "routing_key: has no effect beside service_key"),
        ("pagerduty", "routing_key: k, severity: high", "severity: the service knows only critical,"),
        (
            "pagerduty",
            "routing_key: k, details: {a: {b: ['{{ .Status']}}",
            "details.a.b[0]: the template cannot be",
        ),
        ("pagerduty", "routing_key: '{{ .Labels.key }}'", "routing_key: .Labels.key fails"),
        ("opsgenie", "api_key: k, priority: high", "priority: the service knows only P1,"),
        (
            "opsgenie",
            "api_key: k, details: {a: '{{ $labels.a }}'}",
            "details.a: the template cannot be parsed",
        ),
        ("pushover", "token: t, user_key: u, retry: 10s", "retry: Pushover refuses less than 30s"),
        ("pushover", "token: t, user_key: u, expire: 4h", "expire: Pushover refuses more than 3h"),
        (
            "jira",
            entry("jira", 1, "") + ", fields: {f: '{{ end }}'}",
            "fields.f: the template cannot be parsed",
        ),
        ("jira", entry("jira", 1, "") + ", summary: '{{ .Labels }}'", "summary: .Labels fails"),
        (
            "jira",
            entry("jira", 1, "") + ", resolve_transition: Done, send_resolved: false",
            "resolve_transition: has no",
        ),
        (
            "slack",
            "api_url: 'http://h', fields: [{title: t, value: '{{ .Value }}'}]",
            "fields[0].value: .Value fails",
        ),
        (
            "webhook",
            "url: 'http://h', payload: {a: '{{ .Annotations.a }}'}",
            "payload.a: .Annotations.a fails",
        ),
        (
            "discord",
            "webhook_url: 'http://h', username: '{{ .Status }}'",
            "username: this key takes no template",
        ),
        (
            "webhook",
            "url: 'http://h', http_config: {proxy_url: 'http://p', oauth2: {client_id: c, token_url: 'http://t'}}",
            "http_config.oauth2: the token is fetched without the proxy",
        ),
    ],
)
def test_what_can_never_work_is_warned_of_with_its_line(kind: str, keys: str, expected: str) -> None:
    (warning,) = warnings(kind, keys)
    assert warning.startswith("am.yml:5:")
    assert f": receivers[0].{kind}_configs[0].{expected}" in warning


def test_an_inherited_sender_is_warned_of_where_it_stands() -> None:
    (warning,) = warnings("email", "to: a@x", "smtp_from: Alerts PROD, smtp_smarthost: 'h:25'")
    assert warning.startswith("am.yml:1:21: global.smtp_from: has to be one address")


def test_an_own_http_config_that_drops_the_global_proxy_is_warned_of_unless_that_is_meant() -> None:
    (warning,) = warnings("webhook", "url: 'http://h', http_config: {bearer_token: t}", PROXY)
    assert "http_config: replaces the global http_config as a whole, so its proxy is not used" in warning
    for own in ("", f", {PROXY}", ", http_config: {proxy_from_environment: false}"):
        assert warnings("webhook", f"url: 'http://h'{own}", PROXY) == []


@pytest.mark.parametrize("kind", BUILT)
def test_a_working_receiver_and_its_default_templates_get_no_warning(kind: str) -> None:
    assert warnings(kind, entry(kind, 1, "")) == []
    defaults = [row.default for row in rows_of(BLOCKS[kind]) if isinstance(row.default, str)]
    assert not any(map(renderer().problem, defaults))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("{{ .Labels.instance }}", "put it inside {{ range .Alerts }}, or write .CommonLabels"),
        ('{{ if eq .Status "x" }}{{ else }}{{ .StartsAt | print }}{{ end }}', "only one alert has StartsAt"),
        ("{{ range .Alerts }}{{ .GroupKey }}{{ end }}", "write $.GroupKey"),
        ('{{ addDuration now "1h" }}', "addDuration fails: write the duration first, then the time"),
        ("{{ .Alerts.Labels }}", "only one alert has Labels"),
        ("{{ range .Alerts }}{{ else }}{{ .Labels }}{{ end }}", "only one alert has Labels"),
        ("{{ range .Alerts }}{{ $.Labels }}{{ end }}", "only one alert has Labels"),
        ("{{ range .Alerts.Firing }}{{ .ExternalURL }}{{ end }}", "write $.ExternalURL"),
        ("{{ range $i, $a := .Alerts }}{{ $a.labels.x }}{{ end }}", 'did you mean "Labels"?'),
        ("{{ with .CommonLabels.job }}{{ .Status }}{{ end }}", "string has no Status"),
        (
            "a\n{{ toUpper (.commonLabels).x }}",
            ".commonLabels (line 2 of the text) fails, because template.Data has no",
        ),
        ('{{ range .Alerts }}{{ template "slack.default.title" . }}{{ end }}', 'in the template "__subject"'),
    ],
)
def test_a_field_that_is_never_there_is_found_in_any_branch(text: str, expected: str) -> None:
    assert expected in renderer().problem(text)


@pytest.mark.parametrize(
    "text",
    [
        "{{ range .Alerts }}{{ .Labels.instance }}{{ $.Status }}{{ .StartsAt.Unix }}{{ end }}",
        "{{ (index .Alerts 0).Labels.x }}{{ with index .Alerts 0 }}{{ .Labels }}{{ end }}",
        "{{ $a := . }}{{ range .Alerts }}{{ $a = . }}{{ end }}{{ $a.Labels }}",
        "{{ range (.CommonLabels.Remove .GroupLabels.Names).SortedPairs }}{{ .Name }}{{ end }}",
        '{{ define "a" }}{{ .Labels }}{{ template "a" . }}{{ end }}{{ range .Alerts }}{{ template "a" . }}{{ end }}',
    ],
)
def test_a_field_that_may_be_there_is_not_warned_of(text: str) -> None:
    assert renderer().problem(text) is None


def test_a_mistake_in_a_template_file_has_its_line_there(tmp_path: Path) -> None:
    (file := tmp_path / "team.tmpl").write_text('{{ define "team" }}\n\n{{ .Labels.team }}{{ end }}')
    found = load_templates([str(file)], lambda: gotime.ZERO).problem('{{ template "team" . }}')
    assert 'in the template "team" (' in found
    assert "team.tmpl:3) fails" in found


def test_a_robot_in_amfast_yml_is_warned_of_with_that_file() -> None:
    extra = "receivers:\n  r: {wecom_configs: [{url: 'http://h', title: '{{ .Labels.x }}'}]}"
    (warning,) = typos(
        loads("route: {receiver: r}\nreceivers: [{name: r}]", "am.yml", extra=extra), renderer()
    )
    assert warning.startswith("amfast.yml:2:48: receivers.r.wecom_configs[0].title: .Labels.x fails")
