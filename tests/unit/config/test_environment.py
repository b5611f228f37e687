"""``--config.expand-env``: where variables are replaced, and that their values show nowhere."""

import json
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.config.load import loads
from amfast.config.types import Config
from amfast.model.errors import ConfigError
from amfast.programs.tool.__main__ import main
from amfast.template.rendering import problem
from tests.support.corpus import cases, framed
from tests.support.recording_server import Neighbourhood, RecordingServer

VALUE = "s3cr3t-7Gq"
HOOK = "webhook_configs: [{url: '%s'}]"


@pytest.fixture(autouse=True)
def _variables(monkeypatch: pytest.MonkeyPatch) -> None:
    variables = {
        "PW": VALUE,
        "EMPTY": "",
        "BRACES": "{{ s3cr3t }}",
        "YAML": "a: 'b' #c\n${PW}\n",
        "BYTES": "\udcff",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("UNSET", raising=False)


def load(frame: str, body: str, extra: str | None = None) -> Config:
    return loads(framed(frame, body + "\n"), "am.yml", template_problem=problem, extra=extra, expand_env=True)


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ("${PW}", VALUE),
        ("a${PW}b${PW}", f"a{VALUE}b{VALUE}"),
        ("$${PW}", "${PW}"),
        ("pa$$word $PW", "pa$$word $PW"),
        ("${YAML}", "a: 'b' #c\n${PW}"),
        ("${BRACES}", "{{ s3cr3t }}"),
    ],
)
def test_a_value_is_put_in_once_and_as_it_is(written: str, meant: str) -> None:
    config = load("global", f"smtp_auth_password: {written}")
    assert config.global_.smtp_auth_password.reveal() == meant
    assert config.warnings == ()


def test_every_secret_of_the_corpus_can_come_from_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("IT", "SECRET")
    tried = 0
    for case in cases():
        if case.good and "SECRET" in case.text and "{{" not in case.text and "@" not in case.text:
            written = loads(case.text, "am.yml")
            text = case.text.replace("SECRET", "${IT}")
            try:
                found = loads(text, "am.yml", expand_env=True)
            except ConfigError as error:
                assert "in quotes" in str(error), case.title  # noqa: PT017 - only within braces
                continue
            assert (found.global_, found.receivers) == (written.global_, written.receivers), case.title
            assert found.original == written.original
            tried += 1
    assert tried >= 15


def test_other_keys_and_templates_stay_as_they_are_written() -> None:
    body = "slack_configs: [{api_url: 'http://h/${PW}', text: 'a ${PW} {{ \"${PW}\" }}', channel: '${PW}'}]"
    config = load("receiver", body)
    (slack,) = config.receivers[0].integrations
    assert (slack.api_url.reveal(), slack.channel) == (f"http://h/{VALUE}", "${PW}")
    assert slack.text == 'a ${PW} {{ "${PW}" }}'
    (warning,) = config.warnings
    assert "channel: variables are not replaced" in warning
    url = 'http://h/{{ reReplaceAll "(?P<PW>x)" "${PW}" .Status }}'
    assert load("receiver", HOOK % url).receivers[0].integrations[0].url.reveal() == url


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("${UNSET}", "the environment variable UNSET is not set"),
        ("http://h/${EMPTY}", "the environment variable EMPTY is empty"),
        ("http://h/${BYTES}", "the environment variable BYTES is not UTF-8"),
        ("${PW}", "the URL must start with http:// or https://, with the values from the environment"),
        ("http://h/${PW:-s3cr3t}", "${ begins a variable"),
        ("http://h/${BRACES}", "the value from the environment has {{"),
        ("http://h/${PW}/{{ .Status }}", "${NAME} is not replaced in a template"),
    ],
)
def test_an_error_has_the_line_and_not_the_value(url: str, message: str) -> None:
    with pytest.raises(ConfigError) as caught:
        load("receiver", HOOK % url)
    (line,) = str(caught.value).splitlines()
    assert line.startswith(f"am.yml:4:27: receivers[0].webhook_configs[0].url: {message}")
    assert "s3cr3t" not in line


def test_a_global_key_that_receivers_render_takes_no_template_from_the_environment() -> None:
    for key in ("opsgenie_api_key", "wechat_api_secret"):
        with pytest.raises(ConfigError, match="would run it as a template"):
            load("global", f"{key}: ${{BRACES}}")


def test_a_list_of_secrets_is_expanded_and_warned_of_without_the_flag() -> None:
    body = "http_headers: {X-Key: {secrets: ['${PW}']}}"
    ((_, header),) = load("http", body).receivers[0].integrations[0].http_config.http_headers
    assert header.secrets[0].reveal() == VALUE
    (warning,) = loads(framed("http", body), "am.yml").warnings
    assert "--config.expand-env" in warning


def test_both_files_are_expanded_and_nothing_that_is_shown_depends_on_a_value(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def shown() -> tuple[object, ...]:
        extra = "receivers: {r: {dingtalk_configs: [{url: 'http://h/${PW}', secret: '${PW}'}]}}"
        config = load("receiver", HOOK % "http://h/${PW}", extra)
        assert config.receivers[0].integrations[1].secret.reveal() == os.environ["PW"]
        return config.original, config.printed_extra.text, config.hash, config.hash_of_both, repr(config)

    first = shown()
    monkeypatch.setenv("PW", "another")
    assert shown() == first


@pytest.fixture
def server() -> Iterator[RecordingServer]:
    place = RecordingServer(replies=[(403, {}, f"nobody has the token {VALUE}")])
    neighbourhood = Neighbourhood([place])
    yield place
    neighbourhood.close()


def test_every_command_that_reads_a_file_takes_the_flag_and_shows_no_value(
    tmp_path: Path,
    server: RecordingServer,
    capsysbinary: pytest.CaptureFixture[bytes],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("SERVER", f"http://127.0.0.1:{server.port}")
    file, events = tmp_path / "am.yml", tmp_path / "events"
    file.write_text(framed("receiver", HOOK % "${SERVER}/a-prefix-of-some-length-${PW}"))
    alert = {"labels": {"a": "b"}, "startsAt": "2026-12-18T09:00:00Z", "endsAt": "2026-12-18T09:05:00Z"}
    events.write_text(
        json.dumps({"@timestamp": alert["startsAt"], "data": {"alertCreated": {"alert": alert}}})
    )
    given = f"--config.file={file}"
    assert main(("replay", given, f"--present={file}", f"--events={events}")) == 0, "it needs no variable"
    for words, status in (
        (("check-config", str(file)), 0),
        (("config", "routes", "show", given), 0),
        (("config", "routes", "test", given, "a=b"), 0),
        (("receivers", "test", given, "--dry-run"), 0),
        (("receivers", "test", given), 1),
    ):
        assert main(words) == 1
        assert b"--config.expand-env" in b"".join(capsysbinary.readouterr())
        assert main((*words, "--config.expand-env")) == status, words
        printed = b"".join(capsysbinary.readouterr()).decode()
        assert VALUE not in printed
    assert "nobody has the token <secret>" in printed
    assert [event["request"] for event in server.seen] == [f"POST /a-prefix-of-some-length-{VALUE}"]
