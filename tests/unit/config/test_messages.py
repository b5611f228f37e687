"""Messages about a configuration that the corpus cannot hold: bytes, places, and warnings about what is right."""

import codecs

import pytest

from amfast.config.load import loads
from amfast.model.errors import ConfigError

TEXT = "# größe\nroute: {receiver: r}\nreceivers:\n- name: r\n"


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (TEXT.encode("latin-1"), "1:5: not valid YAML: the byte 0xF6 is not UTF-8, save the file as UTF-8"),
        (TEXT.encode()[:5], "1:5: not valid YAML: the byte 0xC3 is not UTF-8, save the file as UTF-8"),
        (TEXT.encode("utf-16-le"), "1:1: not valid YAML: the file is in UTF-16 or UTF-32, save it as UTF-8"),
        (TEXT.encode("utf-16-be"), "1:1: not valid YAML: the file is in UTF-16 or UTF-32, save it as UTF-8"),
        (TEXT.encode("utf-32"), "1:1: not valid YAML: the file is in UTF-16 or UTF-32, save it as UTF-8"),
        (codecs.BOM_UTF8 + b"\ta: b", "1:1: not valid YAML: a tab in the indentation, write spaces"),
        (f"{TEXT}\ta: b".encode("utf-16"), "5:1: not valid YAML: a tab in the indentation, write spaces"),
        (f"{TEXT}é: \x00".encode(), "5:4: not valid YAML: U+0000 is a control character, remove it"),
        (
            f"{TEXT}  labels:\u00a0{{a: b}}".encode(),
            "5:10: U+00A0 (no-break space) is no space for YAML, replace or remove it",
        ),
        (
            f"{TEXT}templates\u00a0: []".encode(),
            "5:10: U+00A0 (no-break space) is no space for YAML, replace or remove it",
        ),
    ],
)
def test_what_is_wrong_with_a_character_is_reported_with_its_place(data: bytes, message: str) -> None:
    with pytest.raises(ConfigError) as caught:
        loads(data, "am.yml")
    assert str(caught.value) == f"am.yml:{message}"


@pytest.mark.parametrize("codec", ["utf-8-sig", "utf-16"])
def test_a_file_that_says_its_encoding_is_read(codec: str) -> None:
    assert loads(TEXT.encode(codec), "am.yml").route.receiver == "r"


def test_no_error_advises_to_leave_out_quotes_where_there_is_no_number_in_them() -> None:
    for text, ending in (("'@ops'", "expected a whole number"), ("'-1'", "a whole number, without quotes")):
        with pytest.raises(ConfigError) as caught:
            loads(
                "route: {receiver: a}\nreceivers: "
                f"[{{name: a, telegram_configs: [{{bot_token: t, chat_id: {text}}}]}}]",
                "am.yml",
            )
        assert str(caught.value).endswith(ending)


def test_a_value_that_is_a_comment_is_warned_of() -> None:
    text = """
route: #all
  receiver: a
receivers: # those on call
- name: a
  slack_configs:
  - api_url: http://h
    channel: #alerts
    color: # as usual
    username: '#me'
    title: a #b
"""
    assert loads(text, "am.yml").warnings == (
        "am.yml:8:13: receivers[0].slack_configs[0].channel: nothing is set, as # begins a comment: "
        "a text that begins with # needs quotes around it",
    )


def test_a_variable_where_any_text_will_do_is_taken_with_a_warning() -> None:
    text = """global:
  smtp_auth_password: ${PASSWORD}
  slack_api_url: https://hooks.slack.com/services/$SLACK_TOKEN
  smtp_smarthost: ${HOST}:587
route: {receiver: r}
receivers:
- name: r
  webhook_configs: [{url: 'https://h/${TOKEN}/x'}]
"""
    message = "variables are not replaced: write the value itself"
    warnings = loads(text, "am.yml").warnings
    assert all("; --config.expand-env replaces ${NAME} in the secrets" in line for line in warnings)
    assert tuple(line.partition(";")[0] for line in warnings) == (
        f"am.yml:2:23: global.smtp_auth_password: {message}, or use smtp_auth_password_file",
        f"am.yml:3:18: global.slack_api_url: {message}, or use slack_api_url_file",
        f"am.yml:4:19: global.smtp_smarthost: {message}",
        f"am.yml:8:27: receivers[0].webhook_configs[0].url: {message}, or use url_file",
    )


@pytest.mark.parametrize(
    "secret", ["pa$$word", "$ecret", "a${b}c", "my${b}", "$1$salt$hash", "$PASSWORD", "${", "100%", "%a%"]
)
def test_a_secret_with_a_dollar_sign_is_a_secret(secret: str) -> None:
    text = f"global: {{smtp_auth_password: '{secret}'}}\nroute: {{receiver: r}}\nreceivers: [{{name: r}}]"
    config = loads(text, "am.yml")
    assert config.warnings == ()
    assert config.global_.smtp_auth_password is not None
    assert config.global_.smtp_auth_password.reveal() == secret
