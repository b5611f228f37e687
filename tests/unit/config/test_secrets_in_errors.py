"""However a secret is mistyped, the error has its line and its cause, and not the secret."""

import re
import string
from collections.abc import Callable
from pathlib import Path

import pytest

from amfast.config.cluster_tls import load_cluster_tls
from amfast.config.load import load, loads
from amfast.config.web_config import parse_web_config
from amfast.model.errors import ConfigError
from amfast.template.rendering import problem

WORD = "hunter2"
FIRST = "route: {receiver: r}\nreceivers:\n- name: r\n"
SPELLINGS = [
    *(f"{sign}{WORD}" for sign in string.punctuation),
    *(f"{WORD}{sign}{gap}{WORD}" for sign in string.punctuation for gap in ("", " ")),
    *(f"a,{sign}{WORD}" for sign in string.punctuation),
    *(form.replace("W", WORD) for form in ("!!W", "!<W>", "!W!W", "!!int W", "!W [a]", "&W *W", "&W [*W]")),
    *(
        form.replace("W", WORD)
        for form in ("{W}", "{W,W}", "{{W}}", "[W]", "a,W,W", '"\\W"', '"\\xW"', "'a'W'")
    ),
]
READERS: dict[str, Callable[[Path], object]] = {
    "first": lambda path: load(path, template_problem=problem),
    "extra": lambda path: loads(FIRST, "first", extra=path.read_bytes(), extra_name=path.name),
    "web": lambda path: parse_web_config(path.read_bytes(), path),
    "cluster": load_cluster_tls,
}


def errors_of(path: Path, text: str) -> str:
    path.write_text(text)
    try:
        READERS[path.name](path)
    except ConfigError as error:
        return str(error).replace(f"{path.parent}/", "")
    return ""


@pytest.mark.parametrize(
    ("file", "frame"),
    [
        ("first", FIRST + "global:\n  smtp_auth_password: %s\n"),
        ("first", FIRST + "global: {smtp_auth_password: %s}"),
        ("first", FIRST + "global: {smtp_auth_password:%s}"),
        ("first", FIRST + "global:\n  smtp_auth_password:%s\n"),
        ("first", FIRST + "global:\n  resolve_timeout: 5m\n    smtp_auth_password:%s\n"),
        ("first", FIRST + "global:\n  smtp_auth_password: &a %s\n  resolve_timeout: *a\n"),
        ("first", FIRST + "global:\n  http_config:\n    authorization: %s\n"),
        ("first", FIRST + "global: {http_config: {http_headers: {X-Key: {secrets: [%s]}}}}"),
        ("first", FIRST + "  webhook_configs: [{url: %s}]"),
        ("extra", "receivers: {r: {dingtalk_configs: [{url: 'http://h', secret: %s}]}}"),
        ("extra", "receivers: {r: {smtp_oauth2: {endpoint_params: {refresh_token: %s}}}}"),
        ("web", "basic_auth_users:\n  ops: %s\n"),
        ("web", "basic_auth_users: {ops: %s}"),
        ("web", "tls_server_config: {key: %s}"),
        ("cluster", "tls_client_config:\n  key: %s\n"),
        ("cluster", "tls_client_config: {key: %s}"),
    ],
)
def test_no_error_quotes_a_mistyped_secret(file: str, frame: str, tmp_path: Path) -> None:
    lines = [line for secret in SPELLINGS for line in errors_of(tmp_path / file, frame % secret).splitlines()]
    assert lines
    assert [line for line in lines if WORD in line or not re.match(rf"{file}:\d+:\d+: .", line)] == []


@pytest.mark.parametrize(
    ("value", "message"),
    [
        ("!!abc ", "4:30: this tag is not supported; a text that begins with ! needs quotes around it"),
        (
            "*abc",
            "4:30: this alias refers to no anchor that is complete before it; a text that begins with *",
        ),
        ("a,bc", "4:32: global.?: unknown key without a value; a colon needs a space after it, and a text"),
        ("&a bc, resolve_timeout: *a", "4:30: global.resolve_timeout: not a duration: … (write it like"),
    ],
)
def test_an_error_without_the_value_still_has_place_and_cause(
    value: str, message: str, tmp_path: Path
) -> None:
    text = f"{FIRST}global: {{smtp_auth_password: {value}}}"
    assert errors_of(tmp_path / "first", text).startswith(f"first:{message}")


@pytest.mark.parametrize("start", ["-----BEGIN PRIVATE KEY----- ", "LS0tLS1CRUdJTiB", "a\\n"])
def test_a_key_in_place_of_its_file_name_is_not_quoted(start: str, tmp_path: Path) -> None:
    text = f'tls_server_config: {{cert: a, key_file: "{start}{WORD}"}}'
    config, _ = parse_web_config(text.encode(), tmp_path / "web.yml")
    assert config.tls.key_file is not None
    with pytest.raises(
        ConfigError, match=r"web.yml:1:40: .*cannot read a file whose name looks like"
    ) as caught:
        config.tls.key_file.read()
    assert WORD not in str(caught.value)
