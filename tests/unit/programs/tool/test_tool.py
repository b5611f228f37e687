"""The program amfast-tool: its commands, what it renders, what it says of wrong input."""

import contextlib
import io
import json
import re
import shlex
import shutil
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.model.errors import AmfastError
from amfast.programs.tool import config_check
from amfast.programs.tool.__main__ import main
from amfast.programs.tool.commands import MODULES, SUMMARIES
from amfast.programs.tool.decode import decode

RENDER = ("template", "render")
NO_FILES = "--template.glob=nothing/*.tmpl"


def run(capsysbinary: pytest.CaptureFixture[bytes], *argv: str) -> tuple[int, str, str]:
    status = main(argv)
    out, error = capsysbinary.readouterr()
    return status, out.decode(), error.decode()


def render(capsysbinary: pytest.CaptureFixture[bytes], text: str, *more: str) -> tuple[int, str, str]:
    return run(capsysbinary, *RENDER, NO_FILES, f"--template.text={text}", *more)


def test_a_text_is_rendered_over_a_made_up_group(capsysbinary):
    text = "{{ .Receiver }} {{ .Status }} {{ .CommonLabels }} {{ .GroupLabels }} {{ len .Alerts.Firing }}"
    assert render(capsysbinary, text) == (
        0,
        "receiver alertstatus commonlabelkey1=commonlabelvalue1, commonlabelkey2=commonlabelvalue2 "
        "grouplabelkey1=grouplabelvalue1, grouplabelkey2=grouplabelvalue2 1",
        "",
    )


def test_alerts_of_the_made_up_group_began_some_minutes_ago(capsysbinary):
    text = (
        "{{ range .Alerts }}{{ .EndsAt.Sub .StartsAt }} {{ end }}"
        "{{ lt (since (index .Alerts 0).EndsAt).Hours 1.0 }}"
    )
    assert render(capsysbinary, text)[1] == "5m0s 10m0s true"


def test_a_good_configuration_is_reported_as_amtool_does(capsysbinary, tmp_path: Path):
    file = tmp_path / "alertmanager.yml"
    (tmp_path / "a.tmpl").write_text("{{ .Status }}")
    file.write_text(f"route: {{receiver: a}}\nreceivers: [{{name: a}}]\ntemplates: ['{tmp_path}/*.tmpl']\n")
    found = " - global config\n - route\n - 0 inhibit rules\n - 1 receivers\n - 1 templates\n  SUCCESS\n\n"
    assert run(capsysbinary, "check-config", str(file)) == (
        0,
        f"Checking '{file}'  SUCCESS\nFound:\n{found}",
        "",
    )


def test_wrong_configurations_are_counted(capsysbinary, tmp_path: Path):
    file, template = tmp_path / "alertmanager.yml", tmp_path / "a.tmpl"
    template.write_text("{{ if }}")
    file.write_text(f"route: {{receiver: a}}\nreceivers: [{{name: a}}]\ntemplates: ['{template}']\n")
    status, out, error = run(capsysbinary, "check-config", str(file), str(tmp_path / "missing.yml"))
    assert status == 1, out
    assert "missing.yml'  FAILED: " in out
    assert "1 templates\n  FAILED: " in out
    assert "failed to validate 2 file(s)" in error


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("webhook_configs: [{url: 'http://x/', http_config: {authorization: {credentials_ref: a}}}]",
         "credentials_ref names something in a secret manager, and there is none"),
        ("nothing: 1}, {name: [}", "2:"),
    ],
)  # fmt: skip
def test_what_a_node_would_refuse_is_refused(capsysbinary, tmp_path: Path, text, error):
    file = tmp_path / "alertmanager.yml"
    file.write_text(f"route: {{receiver: a}}\nreceivers: [{{name: a, {text}}}]\n")
    status, out, _ = run(capsysbinary, "check-config", str(file))
    assert status == 1, out
    assert f"'{file}'  FAILED: {file}:2:" in out
    assert error in out


def test_matchers_are_read_as_the_node_is_set_to(capsysbinary, tmp_path: Path):
    file = tmp_path / "alertmanager.yml"
    file.write_text("route: {receiver: a, routes: [{matchers: ['\"a b\"=c']}]}\nreceivers: [{name: a}]\n")
    assert run(capsysbinary, "check-config", str(file))[0] == 0
    assert run(capsysbinary, "check-config", str(file), "--enable-feature=classic-mode")[0] == 1
    status, _, error = run(capsysbinary, "check-config", str(file), "--enable-feature=classic")
    assert status == 1
    assert error.startswith("amfast-tool: error: unknown option 'classic' for --enable-feature, known are ")


def test_what_works_and_should_be_looked_at_is_warned_of(capsysbinary, tmp_path: Path):
    file = tmp_path / "alertmanager.yml"
    file.write_text("route: {receiver: a, routes: [{matchers: ['a=b c']}]}\nreceivers: [{name: a}]\n")
    status, out, error = run(capsysbinary, "check-config", str(file))
    assert status == 0, out
    assert "SUCCESS" in out
    assert error.startswith(f"Warning: {file}:1:")


def test_a_misspelt_template_is_warned_of(capsysbinary, tmp_path: Path):
    """Alertmanager takes it, and then sends nothing."""
    file = tmp_path / "alertmanager.yml"
    receiver = "{name: a, slack_configs: [{api_url: 'http://h', text: '{{ template \"slack.txt\" . }}'}]}"
    file.write_text(f"route: {{receiver: a}}\nreceivers: [{receiver}]\n")
    status, out, error = run(capsysbinary, "check-config", str(file))
    assert status == 0, out
    assert "SUCCESS" in out
    assert (
        error
        == f'Warning: {file}:2:67: receivers[0].slack_configs[0].text: no template is named "slack.txt"\n'
    )


def test_what_a_node_needs_and_is_not_installed_is_warned_of(capsysbinary, monkeypatch, tmp_path: Path):
    """Otherwise a file passes, and the node does not start with it."""
    file = tmp_path / "alertmanager.yml"
    file.write_text("""
route: {receiver: a}
receivers:
- name: a
  sns_configs: [{topic_arn: "arn:aws:sns:us-east-1:1:a", sigv4: {region: us-east-1}}]
  webhook_configs:
  - url: http://127.0.0.1/
    http_config:
      oauth2:
        {client_id: a, token_url: "http://127.0.0.1/", client_certificate_key: k,
         grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer"}
tracing: {endpoint: "127.0.0.1:4317"}
event_recorder: {kafka_outputs: [{brokers: ["127.0.0.1:9092"], topic: a, format: protobuf}]}
""")
    assert run(capsysbinary, "check-config", str(file))[2] == ""
    monkeypatch.setattr(config_check, "find_spec", lambda _: None)
    status, out, error = run(capsysbinary, "check-config", str(file))
    assert status == 0, out
    assert "SUCCESS" in out
    assert [line.partition(", which")[0] for line in error.splitlines()] == [
        "Warning: a node with this configuration needs botocore",
        "Warning: a node with this configuration needs cryptography",
        "Warning: a node with this configuration needs PyJWT",
        "Warning: a node with this configuration needs aiokafka",
        "Warning: a node with this configuration needs protobuf",
        "Warning: a node with this configuration needs opentelemetry",
    ]


def test_a_configuration_may_come_in(capsysbinary, monkeypatch):
    text = b"route: {receiver: a}\nreceivers: [{name: b}]\n"
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text)))
    assert run(capsysbinary, "check-config")[1].startswith("Checking '/dev/stdin'  FAILED: ")


def test_definitions_come_from_files(capsysbinary, tmp_path: Path):
    (tmp_path / "a.tmpl").write_text('{{ define "x" }}one{{ end }}')
    (tmp_path / "b.tmpl").write_text('{{ define "x" }}two {{ .Status }}{{ end }}the file')
    glob = f"--template.glob={tmp_path}/*.tmpl"
    text = '--template.text={{ template "x" . }}, {{ template "b.tmpl" . }}'
    assert run(capsysbinary, *RENDER, glob, text) == (0, "two alertstatus, the file", "")


def test_data_comes_from_json(capsysbinary, tmp_path: Path):
    file = tmp_path / "data.json"
    alert = {"status": "firing", "labels": {"b": "1", "a": "2"}, "startsAt": "2026-01-02T03:04:05.5+02:00"}
    file.write_text(
        json.dumps({"Status": "firing", "ALERTS": [alert, None], "unknown": [1], "receiver": None})
    )
    text = "{{ .Status }}[{{ .Receiver }}]{{ range .Alerts }}{{ .Labels }} {{ .StartsAt }} {{ .EndsAt }};{{ end }}"
    assert render(capsysbinary, text, f"--template.data={file}")[1] == (
        "firing[]a=2, b=1 2026-01-02 03:04:05.5 +0200 +0200 0001-01-01 00:00:00 +0000 UTC;"
        " 0001-01-01 00:00:00 +0000 UTC 0001-01-01 00:00:00 +0000 UTC;"
    )


def test_the_group_key_and_the_aggregation_come_from_the_data_or_the_sample(capsysbinary, tmp_path: Path):
    text, file = "{{ .GroupKey }} {{ slice .Aggregation 0 4 }}", tmp_path / "data.json"
    file.write_text(json.dumps({"groupKey": "{}:{}", "aggregation": "9e31fa06d017b797"}))
    assert render(capsysbinary, text, f"--template.data={file}")[1] == "{}:{} 9e31"
    assert (
        render(capsysbinary, text)[1]
        == '{}:{grouplabelkey1="grouplabelvalue1", grouplabelkey2="grouplabelvalue2"} 0123'
    )


def test_html_is_escaped_and_text_is_not(capsysbinary):
    text = '<b>{{ "<&>" }}</b>'
    assert render(capsysbinary, text)[1] == "<b><&></b>"
    assert render(capsysbinary, text, "--template.type=text")[1] == "<b><&></b>"
    assert render(capsysbinary, text, "--template.type=html")[1] == "<b>&lt;&amp;&gt;</b>"


def test_route_labels_of_the_data_are_templates(capsysbinary, tmp_path: Path):
    file = tmp_path / "data.json"
    file.write_text(
        json.dumps({"receiver": "r", "routeLabels": {"a": "{{ .Receiver }}", "b": '{{ routeLabels "b" }}'}})
    )
    assert render(capsysbinary, '{{ routeLabels "a" }}', f"--template.data={file}")[1] == "r"
    status, _, error = render(capsysbinary, '{{ routeLabels "b" }}', f"--template.data={file}")
    assert status == 1, error
    assert "route label cycle detected: b -> b" in error


WRONG = [
    (["template"], "Missing command."),
    (["templates"], "No such command 'templates'. Did you mean 'template'?"),
    (["validate"], "No such command 'validate'. Did you mean 'check-config'?"),
    (["template", "help"], "No such command 'help'."),
    (["help", "templates"], "No such command 'templates'. Did you mean 'template'?"),
    (["template", "--", "list"], "No such command 'list'."),
    ([*RENDER], "Missing option '--template.glob'."),
    ([*RENDER, NO_FILES], "Missing option '--template.text'."),
    ([*RENDER, NO_FILES, "--template.text"], "Option '--template.text' requires an argument."),
    ([*RENDER, "--template.text", NO_FILES], "Option '--template.text' requires an argument."),
    ([*RENDER, NO_FILES, "--template.text=", "x"], "Got unexpected extra argument (x)"),
    ([*RENDER, NO_FILES, "--template.text=", "--template.text="], "Option '--template.text' cannot be repeated."),
    (["-ojson", *RENDER, "--output=json"], "Option '--output' cannot be repeated."),
    ([*RENDER, "--template.type=x"], "Invalid value for '--template.type': 'x' is not one of 'html', 'text'."),
    ([*RENDER, "--template.data=/missing/x"], "Invalid value for '--template.data': File '/missing/x' does not exist."),
    ([*RENDER, "-x"], "No such option '-x'."),
    ([*RENDER, "--url=x"], "No such option '--url'. Did you mean '--alertmanager.url'?"),
    (["--template.text=x", *RENDER], "No such option '--template.text'."),
    ([*RENDER, NO_FILES, "--template.text={{ .X }}"],
     "template: :1:3: executing \"\" at <.X>: can't evaluate field X in type template.Data"),
    ([*RENDER, NO_FILES, "--template.text={{"], "template: :1: unclosed action"),
    ([*RENDER, "--template.glob=[", "--template.text=x"], "syntax error in pattern"),
]  # fmt: skip


@pytest.mark.parametrize(("argv", "error"), WRONG)
def test_what_cannot_be_done_is_said_in_one_line(capsysbinary, argv, error):
    assert run(capsysbinary, *argv) == (1, "", f"amfast-tool: error: {error}\n\n")


def test_a_file_that_cannot_be_parsed_is_named_with_its_line(capsysbinary, tmp_path: Path):
    (tmp_path / "a.tmpl").write_text("fine")
    (tmp_path / "b.tmpl").write_text("\n\n{{ end }}")
    status, _, error = run(capsysbinary, *RENDER, f"--template.glob={tmp_path}/*", "--template.text=x")
    assert (status, error) == (
        1,
        "amfast-tool: error: template: b.tmpl:3: unexpected {{end}}\n\n",
    )


def test_the_help_shows_what_is_there_and_nothing_else(capsysbinary):
    status, out, _ = run(capsysbinary)
    assert status == 0
    assert out == run(capsysbinary, "--help")[1] == run(capsysbinary, "help")[1]
    assert out.startswith("Usage: amfast-tool [OPTIONS] COMMAND [ARGS]...\n\n")
    listed = out.partition("Commands:\n")[2]
    assert [line.split()[0] for line in listed.splitlines() if line[2:3] not in ("", " ")] == [*MODULES]
    listed = run(capsysbinary, "--help-long")[1]
    assert "\namfast-tool template render:\n" in listed
    assert "\namfast-tool check-config:\n" in listed


@pytest.mark.parametrize("name", ["amfast-tool", "amtool"])
def test_the_help_describes_each_command_in_one_line_of_a_small_terminal(name, capsysbinary, monkeypatch):
    monkeypatch.setattr(sys, "argv", [name])
    monkeypatch.setenv("COLUMNS", "80")
    helps = (
        run(capsysbinary, "help", *path)[1] for path in [[], *map(str.split, MODULES), ["config", "routes"]]
    )
    lines = [line for text in helps for line in text.partition("Commands:\n")[2].splitlines()]
    assert "  render  Render a text with the templates of files, and print it." in lines
    assert [
        line for line in lines if not re.fullmatch(r" +[a-z-]+  +[A-Z].+\.", line) or len(line) > 80
    ] == []


def test_the_list_of_commands_says_of_each_what_its_own_help_begins_with():
    commands = {name: import_module(f"amfast.programs.tool.{MODULES[name]}").COMMAND for name in MODULES}
    assert {name: command.short_help for name, command in commands.items()} == SUMMARIES


def test_each_command_has_a_help_of_its_own(capsysbinary):
    status, out, _ = run(capsysbinary, *RENDER, "--help")
    assert status == 0
    assert out == run(capsysbinary, "help", *RENDER)[1]
    assert out.startswith("Usage: amfast-tool template render [OPTIONS]\n")
    assert "--template.data FILE" in out
    assert run(capsysbinary, "template", "-h")[1].startswith(
        "Usage: amfast-tool template [OPTIONS] COMMAND [ARGS]...\n"
    )


def test_everything_is_in_the_long_help_and_the_manual_page(capsysbinary):
    for flag in ("--help-long", "--help-man"):
        out = run(capsysbinary, flag)[1].replace("\\-", "-")
        assert "template render" in out
        assert "--template.data" in out


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ([""], [*MODULES]),
        (["te"], ["test", "template"]),
        (["template", ""], ["render"]),
        (["template", "render", "--template.type", ""], ["html", "text"]),
        (["template", "render", "--template.type", "=", "h"], ["html"]),
        (["template", "render", "--template.type", "="], ["html", "text"]),
        (["template", "render", "--template.type=h"], ["--template.type=html"]),
        (["alert", "-o", ""], ["simple", "extended", "json"]),
        (["check-config", ""], []),
        (["config", "routes", ""], ["show", "test"]),
        (["silence", "add", "--wrong", ""], []),
    ],
)
def test_what_is_typed_is_completed(capsysbinary, typed, offered):
    assert run(capsysbinary, "--completion-bash", *typed)[1].splitlines() == offered


def test_flags_are_completed_also_those_of_the_command_that_is_meant(capsysbinary):
    offered = run(capsysbinary, "--completion-bash", "silence", "--")[1].splitlines()
    assert {"--output", "--within"} <= set(offered)
    offered = run(capsysbinary, "--completion-bash", "silence", "add", "--")[1].splitlines()
    assert "--duration" in offered
    assert "--require-comment" not in offered


@pytest.mark.skipif(shutil.which("bash") is None, reason="needs bash")
def test_bash_completes_with_the_script_for_it(capsysbinary, tmp_path: Path):
    program = tmp_path / "amfast-tool"
    program.write_text(f'#!/bin/sh\nexec {sys.executable} -m amfast.programs.tool "$@"\n')
    program.chmod(0o755)
    script = run(capsysbinary, "--completion-script-bash")[1]
    typed = [
        ["sil"],
        ["silence", "add", "--dur"],
        ["alert", "--output", "=", "e"],
        ["alert", "--output", "="],
        ["check-config", "am"],
    ]
    calls = "".join(f"complete_words amfast-tool {shlex.join(words)}\n" for words in typed)
    ask = 'COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _amfast-tool_bash_autocomplete; echo "${COMPREPLY[*]}"'
    done = subprocess.run(
        ["bash", "-c", f"{script}\ncomplete_words() {{ {ask}; }}\n{calls}"],
        capture_output=True,
        text=True,
        check=True,
        cwd=Path(__file__).parents[4],
        env={"PATH": f"{tmp_path}:/usr/bin:/bin"},
    )
    assert done.stdout.splitlines() == ["silence", "--duration", "extended", "simple extended json", ""]


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_each_shell_has_a_script_that_completes(capsysbinary, shell):
    script = run(capsysbinary, f"--completion-script-{shell}")[1]
    assert "complete " in script
    assert "amfast-tool" in script


def test_the_version_names_the_program(capsysbinary):
    assert run(capsysbinary, "template", "--version")[1].startswith("amfast-tool, version 0.")


@pytest.mark.parametrize(
    ("content", "error"),
    [
        ("{", "the data is not JSON: line 1, column 2: "),
        ("[" * 100_000, "the data is not JSON: "),
        ('{"receiver": NaN}', "the data is not JSON: NaN is no value"),
        ("[]", "the data does not fit: expected an object, found a list"),
        ('{"receiver": 1}', "the data does not fit: receiver: expected text, found a number"),
        ('{"alerts": {}}', "the data does not fit: alerts: expected a list, found an object"),
        ('{"alerts": [{"labels": {"a": true}}]}',
         "the data does not fit: alerts[0].labels.a: expected text, found true or false"),
        ('{"alerts": [{"startsAt": "now"}]}', "the data does not fit: alerts[0].startsAt: "),
        ('{"groupLabels": "x"}', "the data does not fit: groupLabels: expected an object, found text"),
    ],
)  # fmt: skip
def test_data_that_does_not_fit_is_refused_with_its_place(content, error):
    with pytest.raises(AmfastError) as caught:
        decode(content.encode())
    assert str(caught.value).startswith(error)


@given(st.binary(max_size=60) | st.text('{}[]":,alertsnu1 ', max_size=40).map(str.encode))
def test_any_bytes_are_data_or_one_clear_error(content):
    with contextlib.suppress(AmfastError):
        decode(content)


WORDS = (
    "template",
    "render",
    "help",
    "--help",
    "--",
    "-h",
    "--template.text",
    "--template.glob=x",
    "--template.type=html",
)


@given(st.lists(st.sampled_from(WORDS) | st.text("{}.-=| x@", max_size=8), max_size=6))
def test_whatever_the_arguments_the_program_ends_with_a_status(argv):
    with contextlib.redirect_stderr(io.StringIO()) as error, contextlib.redirect_stdout(Bytes()):
        assert main(argv) in (0, 1)
    assert error.getvalue().startswith("amfast-tool: error: ") or not error.getvalue()


class Bytes(io.TextIOWrapper):
    """A standard output that takes text and bytes."""

    def __init__(self) -> None:
        super().__init__(io.BytesIO())


def test_only_the_command_that_is_called_is_loaded():
    program = "import sys; from amfast.programs.tool.__main__ import main; main(['cluster', '-h']); print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True, timeout=60).split()
    assert [name for name in MODULES.values() if f"amfast.programs.tool.{name}" in loaded] == ["cluster"]


def test_the_program_runs_without_the_node_being_loaded():
    program = (
        "import sys; from amfast.programs.tool.__main__ import main; main(['template', 'render', '--template.glob=x', "
        "'--template.text={{ .Status }}']); "
        "print(sorted({'uvloop', 'amfast.web', 'amfast.cluster', 'amfast.daemon.app'} & set(sys.modules)))"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, timeout=60, check=True
    )
    assert done.stdout == "alertstatus[]\n"


@pytest.mark.parametrize(("title", "template"), [("{{ .a", ""), ("a", "{{ define }}")])
def test_a_file_that_fails_the_strict_check_is_not_called_a_success(title, template, tmp_path, capsys):
    (tmp_path / "own.tmpl").write_text(template)
    (tmp_path / "am.yml").write_text(
        "templates: [own.tmpl]\nroute: {receiver: team}\n"
        f"receivers: [{{name: team, slack_configs: [{{api_url: 'http://chat/', title: '{title}'}}]}}]"
    )
    assert main(["check-config", "--strict", f"{tmp_path}/am.yml"]) == 1
    printed = capsys.readouterr().out
    assert ("FAILED" in printed, "SUCCESS" in printed) == (True, False)
