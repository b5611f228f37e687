"""A failure on the loopback passes through the real client and a built receiver, and gets exactly its hint."""

import asyncio
import contextlib
import random
import ssl
from pathlib import Path

import pytest

from amfast.client.http import NetworkClient
from amfast.config.load import loads
from amfast.model.notification import NotifyError
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import at_once, notification
from tests.support.templates import renderer
from tests.support.web import RealClock

ADDRESS_KEYS = {"webhook": "url", "slack": "api_url"}
"""The webhook passes on the client's errors itself, and Slack stands for the kinds that leave it to ``Sender``."""

pytestmark = [pytest.mark.timeout(60), pytest.mark.parametrize("kind", ADDRESS_KEYS)]


def answer(status: int, location: str = "/") -> bytes:
    return f"HTTP/1.1 {status} X\r\nLocation: {location}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n".encode()


def hint_of(
    kind: str, keys: str = "", *, reply: bytes = b"", scheme: str = "http", tls: ssl.SSLContext | None = None
) -> str:
    """Notify a server that replies the same to everything. ``SERVER`` in ``keys`` stands for its host and port."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
            await reader.read(1)
            writer.write(reply)
            await reader.read()

    async def attempt() -> None:
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=tls) as server:
            entry = f"{ADDRESS_KEYS[kind]}: '{scheme}://SERVER/hook', {keys}"
            entry = entry.replace("SERVER", f"127.0.0.1:{server.sockets[0].getsockname()[1]}")
            text = f"route: {{receiver: r}}\nreceivers: [{{name: r, {kind}_configs: [{{{entry}}}]}}]"
            client = NetworkClient(RealClock(), random.Random(1), {})
            (integration,) = build(
                loads(text, "am.yml").receivers[0], client, SmtpPool(), renderer(), at_once
            )
            try:
                await integration.notify(notification(alert(alertname="X")))
            finally:
                await client.close()

    with pytest.raises(NotifyError, match=r"\)$") as caught:
        asyncio.run(attempt())
    return str(caught.value).rpartition(" (")[2].removesuffix(")")


def server_tls(authority: Authority) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("server"))
    return context


def test_an_untrusted_certificate_points_to_ca_file(kind: str, tmp_path: Path) -> None:
    hint = hint_of(kind, scheme="https", tls=server_tls(Authority(tmp_path)))
    assert hint == "set tls_config.ca_file in http_config to the authority that signed it"


@pytest.mark.parametrize("name", ["other.invalid", "127.0.0.2"])
def test_a_certificate_of_another_server_points_to_server_name(kind: str, name: str, tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    keys = f"http_config: {{tls_config: {{ca_file: {authority.file}, server_name: {name}}}}}"
    hint = hint_of(kind, keys, scheme="https", tls=server_tls(authority))
    assert hint == f"see {ADDRESS_KEYS[kind]}, or set tls_config.server_name in http_config"


def test_a_refused_handshake_points_to_tls_config(kind: str) -> None:
    handshake_failure = bytes.fromhex("15 0303 0002 02 28")
    hint = hint_of(kind, scheme="https", reply=handshake_failure)
    assert hint == "see cert_file, key_file and min_version in http_config.tls_config"


@pytest.mark.parametrize(("scheme", "reply"), [("https", answer(400)), ("http", b"220 mail\r\n\r\n")])
def test_a_port_of_another_protocol_points_to_the_scheme(kind: str, scheme: str, reply: bytes) -> None:
    assert hint_of(kind, scheme=scheme, reply=reply) == f"see the scheme and the port of {ADDRESS_KEYS[kind]}"


@pytest.mark.parametrize(
    ("proxy_scheme", "scheme", "reply"),
    [
        ("http", "https", answer(403)),
        ("http", "http", answer(407)),
        ("https", "https", answer(400)),
        ("socks5", "http", b"\x05\xff"),
    ],
)
def test_a_refusing_proxy_points_to_proxy_url(
    kind: str, proxy_scheme: str, scheme: str, reply: bytes
) -> None:
    keys = f"http_config: {{proxy_url: '{proxy_scheme}://SERVER'}}"
    hint = hint_of(kind, keys, scheme=scheme, reply=reply)
    assert hint == "see proxy_url, proxy_connect_header and no_proxy in http_config"


@pytest.mark.parametrize("reply", [answer(200), answer(401), answer(500), b"220 mail\r\n\r\n"])
def test_a_failing_token_server_points_to_oauth2(kind: str, reply: bytes) -> None:
    keys = "http_config: {oauth2: {client_id: me, client_secret: s3cret, token_url: 'http://SERVER/token'}}"
    assert hint_of(kind, keys, reply=reply) == "see oauth2 in http_config"


@pytest.mark.parametrize(("follows", "location"), [("false", "/"), ("true", "/"), ("true", "http://[")])
def test_a_redirect_that_leads_nowhere_points_to_follow_redirects(
    kind: str, follows: str, location: str
) -> None:
    hint = hint_of(kind, f"http_config: {{follow_redirects: {follows}}}", reply=answer(307, location))
    assert hint == f"see {ADDRESS_KEYS[kind]}, and follow_redirects in http_config"


def test_a_silent_server_points_to_timeout(kind: str) -> None:
    assert hint_of(kind, "timeout: 100ms") == f"see {ADDRESS_KEYS[kind]} and timeout"


@pytest.mark.parametrize("name", ["missing", "binary"])
def test_an_unreadable_file_points_to_the_keys_with_file(kind: str, name: str, tmp_path: Path) -> None:
    (tmp_path / "binary").write_bytes(b"\xff")
    keys = f"http_config: {{authorization: {{credentials_file: {tmp_path / name}}}}}"
    assert hint_of(kind, keys) == "see the keys with _file in http_config"


def test_a_line_break_in_a_header_points_to_http_headers(kind: str, tmp_path: Path) -> None:
    (file := tmp_path / "team").write_text("first\nsecond")
    credentials = {"webhook": "basic_auth, authorization or oauth2 in http_config", "slack": "api_url"}[kind]
    hint = hint_of(kind, f"http_config: {{http_headers: {{X-Team: {{files: [{file}]}}}}}}")
    assert hint == f"see http_headers in http_config, and {credentials}"
