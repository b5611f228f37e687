"""``amfast-tool receivers test``: receivers of a configuration tried by hand."""

import io
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.recording_server import DONE, Neighbourhood, RecordingServer

Capture = pytest.CaptureFixture[bytes]
HOW_TO_RESOLVE = "To resolve any incident that this has opened, repeat the command with --resolved.\n"


@pytest.fixture
def outside() -> Iterator[RecordingServer]:
    place = RecordingServer(replies=[DONE, (404, {}, "no TOKEN here"), DONE])
    neighbourhood = Neighbourhood([place])
    yield place
    neighbourhood.close()


@pytest.fixture
def config(tmp_path: Path, outside: RecordingServer) -> str:
    file = tmp_path / "am.yml"
    file.write_text(
        "route: {receiver: chat, group_by: [team]}\nreceivers:\n"
        f"- name: chat\n  discord_configs: [{{webhook_url: 'http://127.0.0.1:{outside.port}/hook/TOKEN'}}]\n"
        f"- name: both\n  webhook_configs: [{{url: 'http://127.0.0.1:{outside.port}/TOKEN'}}]\n"
        f"  discord_configs: [{{webhook_url: 'http://127.0.0.1:{outside.port}/hook/TOKEN'}}]\n"
        "- name: nobody\n"
    )
    return f"--config.file={file}"


def run(capsysbinary: Capture, *argv: str) -> tuple[int, str, str]:
    status = main(("receivers", "test", *argv))
    out, error = capsysbinary.readouterr()
    return status, out.decode(), error.decode()


def test_a_receiver_is_sent_a_made_up_alert(
    capsysbinary: Capture, config: str, outside: RecordingServer
) -> None:
    status, out, error = run(capsysbinary, config, "chat")
    assert (status, error) == (0, HOW_TO_RESOLVE)
    assert out.startswith("chat/discord[0]: delivered in 0.")
    assert out.endswith(" s: 200\n")
    assert [event["request"] for event in outside.seen] == ["POST /hook/TOKEN?wait=true"]


def test_what_failed_is_reported_without_secrets_and_ends_with_an_error(
    capsysbinary: Capture, config: str
) -> None:
    run(capsysbinary, config, "chat")
    status, out, error = run(capsysbinary, config, "chat")
    assert "unexpected status code 404: no <secret> here" in out
    assert (status, error) == (1, HOW_TO_RESOLVE + "amfast-tool: error: 1 of 1 integrations failed\n\n")


def test_the_help_names_what_is_taken_without_a_flag(capsysbinary: Capture) -> None:
    _, out, _ = run(capsysbinary, "--help")
    assert out.startswith("Usage: amfast-tool receivers test [OPTIONS] [RECEIVER]...\n")
    assert "\n  [RECEIVER]...  Receivers to try; all by default.\n" in out


def test_all_receivers_are_tried_without_a_name(
    capsysbinary: Capture, config: str, outside: RecordingServer
) -> None:
    _, out, _ = run(capsysbinary, config)
    assert [line.partition(":")[0] for line in out.splitlines()] == [
        "chat/discord[0]", "both/webhook[0]", "both/discord[0]",
    ]  # fmt: skip
    assert len(outside.seen) == 3


def test_what_would_be_sent_is_shown_without_secrets_and_nothing_is_sent(
    capsysbinary: Capture, config: str, outside: RecordingServer
) -> None:
    argv = ("--dry-run", "--label=team=a&b", "--annotation=summary=Grüße", "--resolved", "both")
    status, out, _ = run(capsysbinary, config, *argv)
    assert (status, outside.seen) == (0, [])
    first, second = out.strip().split("\n\n")
    name, request, *body = first.split("\n")
    assert (name, request) == ("# both/webhook[0]", f"POST http://127.0.0.1:{outside.port}/<secret>")
    message = json.loads("\n".join(body))
    assert (message["status"], message["groupLabels"]) == ("resolved", {"team": "a&b"})
    assert "Grüße" in first
    assert "[RESOLVED] a&b" in second
    assert "TOKEN" not in out


def test_a_template_that_fails_is_reported_and_a_key_out_of_a_template_is_not(
    capsysbinary: Capture, tmp_path: Path, outside: RecordingServer
) -> None:
    file = tmp_path / "am.yml"
    pager = f"routing_key: 'KEY-{{{{ .Status }}}}', url: 'http://127.0.0.1:{outside.port}', class: '{{{{ .No }}}}'"
    file.write_text(f"route: {{receiver: r}}\nreceivers: [{{name: r, pagerduty_configs: [{{{pager}}}]}}]\n")
    outside.replies = [(202, {}, "KEY-firing")]
    for argv, words in (((), "delivered"), (("--dry-run",), "POST http://")):
        status, out, _ = run(capsysbinary, f"--config.file={file}", *argv)
        assert status == 0
        assert words in out
        assert "can't evaluate field No" in out
        assert "<secret>" in out
        assert "KEY" not in out


def test_route_labels_are_rendered_as_in_a_node(capsysbinary: Capture, tmp_path: Path) -> None:
    file = tmp_path / "am.yml"
    file.write_text(
        "route: {receiver: r, group_by: [a, b], labels: {id: '{{ .Aggregation }}'}}\n"
        "receivers: [{name: r, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}]\n"
    )
    assert '"id": "9e31fa06d017b797"' in run(capsysbinary, f"--config.file={file}", "--dry-run")[1]


def test_alerts_are_taken_as_prometheus_posts_them(
    capsysbinary: Capture, config: str, tmp_path: Path
) -> None:
    file = tmp_path / "alerts.json"
    file.write_text(json.dumps([{"labels": {"alertname": name}} for name in ("X", "Y")]))
    _, out, _ = run(capsysbinary, config, "--dry-run", f"--alert.file={file}", "both")
    message = json.loads(out.split("\n\n")[0].split("\n", 2)[2])
    assert [alert["labels"] for alert in message["alerts"]] == [{"alertname": "X"}, {"alertname": "Y"}]


ALERT = {"labels": {"alertname": "X"}, "annotations": {"summary": "ü"}}


@pytest.mark.parametrize(
    "content",
    [
        ALERT,
        {"version": "4", "status": "firing", "alerts": [{**ALERT, "endsAt": "0001-01-01T00:00:00Z"}]},
        {
            "data": {
                "alerts": [{**ALERT, "activeAt": "2026-01-02T03:04:05.6Z", "state": "firing", "value": "1"}]
            }
        },
        [{**ALERT, "fingerprint": "a", "receivers": [{"name": "b"}], "status": {"state": "active"}}],
    ],
    ids=["one", "what a webhook got", "what Prometheus lists", "what a node lists"],
)
def test_alerts_are_taken_as_people_have_them(
    capsysbinary: Capture, config: str, tmp_path: Path, content: object
) -> None:
    file = tmp_path / "alerts.json"
    file.write_text(json.dumps(content), "utf-8-sig")
    status, out, error = run(capsysbinary, config, "--dry-run", f"--alert.file={file}", "both")
    assert (status, error) == (0, "")
    (alert,) = json.loads(out.split("\n\n")[0].split("\n", 2)[2])["alerts"]
    assert {"labels": alert["labels"], "annotations": alert["annotations"]} == ALERT
    assert alert["status"] == "firing"
    assert ("activeAt" in json.dumps(content)) == (alert["startsAt"] == "2026-01-02T03:04:05.6Z")


@pytest.mark.parametrize(
    ("argv", "why"),
    [
        (["me"], "there is no receiver 'me'; there are 'chat', 'both', 'nobody'"),
        (["--label=x"], "--label x: expected name=value"),
        (["--alert.file={tmp}/none"], "'--alert.file': File '{tmp}/none' does not exist"),
        (["--alert.file={tmp}/empty"], "there is no alert"),
        (["--alert.file={tmp}/one", "--label=a=b"], "--label and --annotation are for the made-up alert"),
        (["--alert.file={tmp}/text"], "the alerts cannot be read"),
        (["--alert.file={tmp}/text", "--resolved"], "the alerts cannot be read"),
        (["--alert.file={tmp}/one", "--resolved"], "the alerts cannot be read"),
        (["--alert.file={tmp}/bare"], "alert 0 has no labels"),
        (["--alert.file={tmp}/void"], "an alert is invalid"),
    ],
)
def test_what_cannot_be_tried_is_said(
    argv: list[str], why: str, capsysbinary: Capture, config: str, tmp_path: Path
) -> None:
    texts = {"empty": "[]", "one": "1", "text": "alert", "bare": "[{}]", "void": '[{"labels": {"a": ""}}]'}
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    status, out, error = run(capsysbinary, config, *(one.format(tmp=tmp_path) for one in argv))
    assert (status, out) == (1, "")
    assert why.format(tmp=tmp_path) in error


def test_a_receiver_that_notifies_nobody_says_so(capsysbinary: Capture, config: str) -> None:
    assert run(capsysbinary, config, "nobody")[:2] == (
        0,
        "These receivers have no integrations: they notify nobody.\n",
    )


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize(
    ("words", "typed", "asks", "sent"),
    [
        ([], "y\n", True, 3),
        ([], "\n", True, 0),
        ([], "", True, 0),
        ([], None, False, 3),
        (["chat"], "", False, 1),
        (["--dry-run"], "", False, 0),
    ],
)
def test_a_person_is_asked_before_all_are_paged(
    capsysbinary, monkeypatch, config, outside, *, words, typed, asks, sent
):
    keyboard = io.StringIO(typed)
    keyboard.isatty = lambda: typed is not None
    monkeypatch.setattr("sys.stdin", keyboard)
    error = run(capsysbinary, config, *words)[2]
    assert ("every receiver: chat, both." in error, len(outside.seen)) == (asks, sent)
    assert (HOW_TO_RESOLVE in error) == bool(sent)
