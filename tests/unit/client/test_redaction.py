"""Secrets are masked however a server repeats them, and are read as editors save them."""

import asyncio
import base64
import html
import json
from collections.abc import Callable
from pathlib import Path
from urllib.parse import quote, quote_plus

import bcrypt
import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.client.answers import Answer
from amfast.client.credentials import own_headers
from amfast.client.http import NetworkClient
from amfast.client.redaction import without, without_url
from amfast.client.tls import make_context
from amfast.config.load import loads
from amfast.config.tls import TlsConfig
from amfast.config.web_config import parse_web_config
from amfast.model.notification import NotifyError
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from amfast.receivers.notifier import text_in_file
from amfast.web.access.passwords import _is_right
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import GivenHttp, at_once, notification
from tests.support.templates import renderer
from tests.unit.client.raw_server import reply, serving, talk


def in_json(text: str) -> str:
    return json.dumps(text)[1:-1]


def in_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


ESCAPES: dict[str, Callable[[str], str]] = {
    "none": str,
    "JSON": in_json,
    "JSON of PHP": lambda text: in_json(text).replace("/", "\\/"),
    "JSON of .NET": lambda text: in_json(text).replace("+", "\\u002B").replace("&", "\\u0026"),
    "HTML": html.escape,
    "HTML by numbers": lambda text: "".join(one if one.isalnum() else f"&#x{ord(one):X};" for one in text),
    "percents": lambda text: quote(text, safe=""),
    "a form": quote_plus,
    "Python": lambda text: repr(text.encode())[2:-1],
}
SECRETS = ["xoxb-12/ab+cd==", "p&ss \"w'rd\\<ä>😀", "100%41 &amp; more", "word"]


@pytest.mark.parametrize("secret", SECRETS)
def test_a_secret_is_masked_under_any_two_escapes(secret: str) -> None:
    for first, inner in ESCAPES.items():
        for second, outer in ESCAPES.items():
            if "form" not in first or second == "none":
                text = f"a&amp;%20 [{outer(inner(secret))}] \\n"
                assert without(text, [secret]) == "a&amp;%20 [<secret>] \\n", (first, second)


@pytest.mark.parametrize("secret", SECRETS)
@pytest.mark.parametrize("before", ["", "a:", "me:", "ops:", "\0ops@example.org\0"])
def test_a_secret_is_masked_in_base64_with_whatever_stands_before_it(secret: str, before: str) -> None:
    for escape in (str, quote_plus, ESCAPES["JSON of PHP"]):
        assert without(f"got {escape(in_base64(before + secret))}.", [secret]) == "got <secret>."


def test_a_secret_is_masked_in_a_wrong_character_set_and_when_it_is_cut() -> None:
    assert without("pässwort".encode().decode("latin-1"), ["pässwort"]) == "<secret>"
    assert without("key 0123456789abcdef... is bad", ["0123456789abcdef0123"]) == "key <secret>... is bad"


@pytest.mark.parametrize(
    ("text", "secret", "shown"),
    [
        ("set auth_password, not word", "word", "set auth_password, not <secret>"),
        ("set auth_password", "password", "set auth_password"),
        ("error 512345 of 1234", "1234", "error 512345 of <secret>"),
        ("密码word错误", "word", "密码<secret>错误"),
        ("/botTOKEN/send", "TOKEN", "/bot<secret>/send"),
        ("/bot12:ab-cd/send", "12:ab-cd", "/bot<secret>/send"),
        ("no <secret>, no secret", "secret", "no <secret>, no <secret>"),
    ],
)
def test_a_word_is_not_masked_inside_another(text: str, secret: str, shown: str) -> None:
    assert without(text, [secret]) == shown


@pytest.mark.parametrize(
    ("url", "text"),
    [
        ("https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=TOKEN", "invalid webhook url"),
        ("https://oapi.dingtalk.com/robot/send?access_token=TOKEN", "send too fast, the robot is paused"),
        ("https://discord.com/api/webhooks/1/TOKEN?wait=true", '{"webhooks": 1, "global": true}'),
        ("https://hooks.slack.com/services/TOKEN", "no such services"),
        ("https://a.example/workflows/1/triggers/manual/paths/invoke?sig=TOKEN", "invoke manual triggers"),
    ],
)
@pytest.mark.parametrize("token", ["f00d-cafe", "swordfish"])
def test_the_words_that_all_urls_of_a_service_have_are_not_masked(url: str, text: str, token: str) -> None:
    url = url.replace("TOKEN", token)
    assert without_url(f"{text}: {token} in {url}", url) == f"{text}: <secret> in <secret>"


@given(st.text("a%2F\\u0d8&#x;é\ud800 +=", max_size=40), st.text("aF%\\&;é\ud800 ", max_size=8))
def test_masking_takes_any_text_and_leaves_what_is_no_secret(text: str, secret: str) -> None:
    assert without(text, ["Q-Q-Q"]) == text
    assert without(f"{text} Q-Q-Q", ["Q-Q-Q", secret]).endswith("<secret>")


def config_of(entry: str) -> str:
    return f"route: {{receiver: r}}\nreceivers:\n- name: r\n  {entry}\n"


JIRA = "project: A, issue_type: B"


@pytest.mark.parametrize(
    "entry",
    [
        "webhook_configs: [{url: 'http://me:hunter%2F2@HOST/'}]",
        "webhook_configs: [{url: 'http://h.invalid/', http_config: {proxy_url: 'http://me:hunter%2F2@HOST'}}]",
        "webhook_configs: [{url: 'http://HOST/', http_config: {basic_auth: {username: me, password_file: FILE}}}]",
        "webhook_configs: [{url: 'http://HOST/', http_config: {authorization: {credentials_file: FILE}}}]",
        f"jira_configs: [{{api_url: 'http://me:hunter%2F2@HOST/', {JIRA}}}]",
        "telegram_configs: [{api_url: 'http://me:hunter%2F2@HOST/', chat_id: 1, bot_token_file: FILE}]",
        "pagerduty_configs: [{url: 'http://HOST/', routing_key: hunter/2}]",
    ],
)
@pytest.mark.parametrize("escape", ["JSON of PHP", "HTML by numbers", "percents"])
def test_a_server_that_repeats_the_request_puts_no_secret_into_the_error(
    entry: str, escape: str, tmp_path: Path
) -> None:
    (tmp_path / "secret").write_text("hunter/2\n")
    login = in_base64("me:hunter/2")

    def echo(request: bytes) -> bytes:
        words = [one for one in request.decode().replace('"', " ").split() if "hunter" in one or login in one]
        text = ESCAPES[escape](" ".join([*words, "hunter/2"]))
        return reply(400, b'{"description": "you sent %b"}' % text.encode())

    async def use(client: NetworkClient, url: str) -> Answer:
        text = entry.replace("HOST", url.removeprefix("http://")).replace("FILE", str(tmp_path / "secret"))
        (integration,) = build(
            loads(config_of(text), "a.yml").receivers[0], client, None, renderer(), at_once
        )  # type: ignore[arg-type]
        with pytest.raises(NotifyError, match=r"you sent .*<secret>") as caught:
            await integration.notify(notification(alert(alertname="X")))
        assert "hunter" not in str(caught.value)
        assert login[4:12] not in str(caught.value)
        return Answer(200, b"", {})

    talk(echo, use)


@pytest.mark.parametrize("mechanism", ["PLAIN", "LOGIN"])
def test_a_mail_server_that_repeats_the_login_puts_no_password_into_the_error(mechanism: str) -> None:
    async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"220 hello\r\n")
        while line := (await reader.readline()).strip():
            if line.startswith(b"EHLO"):
                writer.write(b"250-hello\r\n250 AUTH %b\r\n" % mechanism.encode())
            elif line.startswith(b"AUTH LOGIN") or base64.b64encode(b"me") == line:
                writer.write(b"334 UGFzc3dvcmQ6\r\n")
            else:
                writer.write(b"535 you sent %b here\r\n" % line.split()[-1])
                return

    async def main() -> str:
        async with serving(echo) as url:
            entry = (
                f"email_configs: [{{to: a@b.example, from: c@d.example, smarthost: '{url.removeprefix('http://')}',"
                " require_tls: false, auth_username: me, auth_password: word}]"
            )
            receiver = loads(config_of(entry), "a.yml").receivers[0]
            (integration,) = build(receiver, GivenHttp(), SmtpPool(), renderer(), at_once)
            with pytest.raises(NotifyError) as caught:
                await integration.notify(notification(alert(alertname="X")))
            return str(caught.value)

    error = asyncio.run(main())
    assert "you sent <secret> here" in error
    assert "auth_password" in error


def test_certificates_and_keys_may_begin_with_a_byte_order_mark(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    certificate, key = authority.sign("own")
    for file in (authority.file, certificate, key):
        file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    context = make_context(
        TlsConfig(ca_file=str(authority.file), cert_file=str(certificate), key_file=str(key))
    )
    assert context.cert_store_stats()["x509"] == 1


def header_of(http_config: str) -> str:
    entry = f"webhook_configs:\n  - url: http://h/\n    http_config:\n      {http_config}"
    config = loads(config_of(entry), "a.yml").receivers[0].integrations[0].http_config  # type: ignore[attr-defined]
    return dict(own_headers(config, is_foreign=False))["Authorization"]


def test_a_file_with_a_byte_order_mark_holds_the_same_secret(tmp_path: Path) -> None:
    file = tmp_path / "secret"
    file.write_bytes("\ufeffT0KEN\r\n".encode())
    assert text_in_file(str(file), "key_file") == "T0KEN"
    assert header_of(f"bearer_token_file: {file}") == "Bearer T0KEN"


@pytest.mark.parametrize("written", ["|\n        T0KEN", ">+\n        T0KEN\n", '"\\ufeffT0KEN\\r\\n"'])
def test_a_secret_in_yaml_has_no_line_end_and_no_byte_order_mark(written: str) -> None:
    assert header_of(f"bearer_token: {written}") == "Bearer T0KEN"


@pytest.mark.parametrize(("start", "end"), [("", "\n"), ("\ufeff", "\r\n")])
def test_a_hash_in_a_block_of_yaml_lets_its_user_in(start: str, end: str) -> None:
    hashed = bcrypt.hashpw(b"pw", bcrypt.gensalt(4)).decode()
    text = start + end.join(["basic_auth_users:", "  ops: |", f"    {hashed}", ""])
    config, warnings = parse_web_config(text.encode(), Path("web.yml"))
    assert warnings == []
    assert _is_right(b"pw", dict(config.users)["ops"].reveal())
