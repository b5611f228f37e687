"""A webhook whose server redirects: the message arrives once, or the attempt says where it has ended."""

import ssl
from pathlib import Path

import pytest

from amfast.client import redirects
from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.discord import DiscordConfig
from amfast.config.receivers.webhook import WebhookConfig
from amfast.model.notification import NotifyError
from amfast.receivers.discord import Discord
from amfast.receivers.webhook import Webhook
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.recording_server import Neighbourhood, RecordingServer
from tests.support.templates import renderer
from tests.unit.client.posting import Server, config, post
from tests.unit.client.raw_server import reply, talk

HTML = "Content-Type: text/html"
PAGE = reply(200, b"<!DOCTYPE html><p>Welcome", HTML)
FORM = reply(200, b'<form><input type="password">', HTML)


def attempt(status: int, location: str, then: bytes) -> tuple[str, list[str]]:
    """Return the result of one attempt, and the methods of its requests. ``then`` is the answer at the location."""
    results = []

    async def use(client: NetworkClient, url: str) -> Answer:
        keys = WebhookConfig(url=Secret(f"{url}/hook/T0KEN"))
        made = notification(alert(alertname="X"))
        try:
            await Webhook(keys, 0, client, renderer(), at_once).notify(made)
            results.append(f"warning: {made.trouble}".replace(url, "URL") if made.trouble else "delivered")
        except NotifyError as error:
            results.append(f"{'retry' if error.retry else 'failed'}: {error}".replace(url, "URL"))
        return Answer(200, b"", {})

    def answer(request: bytes) -> bytes:
        return reply(status, b"", f"Location: {location}") if b"POST /hook/T0KEN " in request else then

    _, requests = talk(answer, use, closing=not then)
    assert all(b'"alerts"' in one for one in requests if one.startswith(b"POST"))
    return results[0], [one.partition(b" ")[0].decode() for one in requests]


@pytest.mark.parametrize(("status", "location"), [(301, "/new"), (308, "/auth/new"), (302, "/hook/T0KEN/")])
def test_a_message_is_posted_again_where_the_receiver_has_moved(status: int, location: str) -> None:
    assert attempt(status, location, reply(200)) == ("delivered", ["POST", "POST"])


@pytest.mark.parametrize(
    ("target", "has_moved"),
    [
        ("https://h.example/hook?a=b", True),
        ("http://other.example/hook?a=b", True),
        ("http://h.example/hook?a=b", False),
        ("http://h.example/hook?done=1", False),
        ("http://sso.example/hook?a=b", False),
    ],
)
def test_a_302_is_a_move_if_it_names_the_same_resource_elsewhere(target: str, *, has_moved: bool) -> None:
    assert redirects.has_moved(302, "http://h.example/hook?a=b", target) is has_moved


@pytest.mark.parametrize("status", [301, 302, 303, 307])
@pytest.mark.parametrize(
    ("location", "page"),
    [
        ("/users/sign_in?to=T0KEN", PAGE),
        ("/ServiceLogin", PAGE),
        ("/oauth2/start", PAGE),
        ("/?rd=%2Fhook%2FT0KEN", PAGE),
        ("/gate", FORM),
    ],
)
def test_a_sign_in_page_is_a_failure_that_names_it(status: int, location: str, page: bytes) -> None:
    result, _ = attempt(status, location, page)
    assert result.startswith("failed: ")
    assert f"redirected to the sign-in page URL{location.partition('?')[0]}: give credentials" in result
    assert "T0KEN" not in result


@pytest.mark.parametrize(
    ("status", "location", "then"),
    [
        (302, "/macros/echo?user_content_key=K", reply(200, b'{"result": "ok"}')),
        (302, "/macros/echo?user_content_key=K", reply(503)),
        (302, "/macros/echo?user_content_key=K", b""),
        (303, "/messages/7", reply(200, b"{}")),
    ],
)
def test_a_service_that_takes_the_message_and_then_redirects_gets_it_once(
    status: int, location: str, then: bytes
) -> None:
    result, methods = attempt(status, location, then)
    assert (result, methods.count("POST")) == ("delivered", 1)


@pytest.mark.parametrize(("status", "then"), [(302, reply(200, b"ok", HTML)), (303, PAGE), (303, reply(503))])
def test_a_redirect_that_leaves_doubt_is_a_warning(status: int, then: bytes) -> None:
    result, methods = attempt(status, "/done/T0KEN", then)
    assert result.startswith(f"warning: redirected with {status} to URL/done/<secret>, so it is not certain")
    assert methods == ["POST", "GET"]


@pytest.mark.parametrize(
    ("status", "then", "what"),
    [(302, PAGE, "is a web page"), (302, reply(405), "answers 405"), (303, reply(401), "answers 401")],
)
def test_a_redirect_to_a_page_that_confirms_nothing_is_a_failure(status: int, then: bytes, what: str) -> None:
    result, methods = attempt(status, "/home", then)
    assert f"redirected with {status} to URL/home, which {what}" in result
    assert result.startswith("failed: ")
    assert methods == ["POST", "GET"]


def test_doubt_is_a_failure_for_a_service_that_is_known_not_to_redirect() -> None:
    http = GivenHttp([Answer(200, b"", {}, doubt="redirected")])
    discord = Discord(DiscordConfig(webhook_url=Secret("http://h/")), 0, http, renderer(), at_once)
    with pytest.raises(NotifyError, match="POST failed: redirected"):
        notify(discord, alert(alertname="X"))


def test_the_login_of_a_url_follows_a_redirect_on_its_host_only() -> None:
    first = "https://me:pw@h.example/a"
    assert redirects.joined(first, "https://h.example/b") == "https://me:pw@h.example/b"
    for elsewhere in ("https://other.example/b", "http://h.example/b"):
        assert redirects.joined(first, elsewhere) == elsewhere


def test_the_key_that_an_integration_sends_does_not_follow_to_another_host() -> None:
    port = []

    async def use(client: NetworkClient, url: str) -> Answer:
        port.append(url.rpartition(":")[2])
        headers = {"Authorization": "GenieKey K3Y", "X-Auth-Token": "K3Y", "Content-Type": "a/b"}
        return await client.request(
            "POST", url, headers=headers, body=b"{}", timeout_s=None, config=HttpConfig()
        )

    def answer(request: bytes) -> bytes:
        return (
            reply(200) if b"/new" in request else reply(301, b"", f"Location: http://localhost:{port[0]}/new")
        )

    _, (first, second) = talk(answer, use)
    assert b"K3Y" in first
    assert b"K3Y" not in second
    assert b"a/b" in second


@pytest.fixture
def tls(tmp_path: Path) -> tuple[ssl.SSLContext, str]:
    """The context of a server, and the ``tls_config`` that trusts it."""
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("server"))
    return context, f"tls_config: {{ca_file: '{authority.file}'}}"


def redirecting(status: int, location: str, context: ssl.SSLContext) -> list[Server]:
    """A server with TLS that redirects ``/p``, and one without, whose port stands for ``{plain}``."""
    plain = Server()

    def answer(request: bytes) -> bytes:
        if request.split()[1] == b"/p":
            return reply(status, b"", f"Location: {location.format(plain=plain.port)}")
        return reply(200, b'{"access_token": "T"}', "Content-Type: application/json")

    return [Server(answer, context), plain]


@pytest.mark.parametrize("status", redirects.REDIRECTS)
@pytest.mark.parametrize(
    "server",
    ["http://127.0.0.1:{plain}", "HTTP://127.0.0.1", "http://127.0.0.1:443", "http://a:b@127.0.0.1:80"],
)
def test_a_redirect_to_http_on_the_same_host_stays_on_https_and_its_port(status, server, tls) -> None:
    safe, plain = servers = redirecting(status, f"{server}/p/", tls[0])
    how = config(f"authorization: {{credentials: T0KEN}}, {tls[1]}")
    assert post(servers, how, "https://127.0.0.1:{0}/p").status == 200
    assert safe.requests[1].startswith(b"POST /p/ ")
    assert (safe.header("Authorization"), plain.requests) == (["Bearer T0KEN"], [])


@pytest.mark.parametrize("status", redirects.REDIRECTS)
@pytest.mark.parametrize("location", ["http://localhost:{plain}/new?key=K3Y", "http://127.0.0.1:{plain}/p"])
def test_any_other_redirect_from_https_to_http_is_a_failure(status, location, tls) -> None:
    safe, plain = servers = redirecting(status, location, tls[0])
    with pytest.raises(HttpError, match=r"redirected from https to http://[\w.]+:\d+, which") as failure:
        post(servers, config(tls[1]), "https://127.0.0.1:{0}/p")
    assert (failure.value.retry, len(safe.requests), plain.requests) == (False, 1, [])


def test_the_page_behind_a_redirect_is_fetched_with_tls(tls) -> None:
    safe, plain = servers = redirecting(303, "http://127.0.0.1:{plain}/done", tls[0])
    assert post(servers, config(tls[1]), "https://127.0.0.1:{0}/p").status == 200
    assert (safe.requests[1].split()[:2], plain.requests) == ([b"GET", b"/done"], [])


def test_a_request_for_a_token_does_not_leave_tls(tls) -> None:
    plain = RecordingServer()
    tokens = RecordingServer(tls=tls[0])
    servers = Neighbourhood([plain, tokens])
    tokens.token_replies = [(307, {"Location": f"http://localhost:{plain.port}/token"}, "")]
    url = f"https://127.0.0.1:{tokens.tls_port}/token"
    how = config(f"oauth2: {{client_id: me, client_secret: S3CRET, token_url: '{url}', {tls[1]}}}")
    try:
        with pytest.raises(HttpError, match="no token: redirected from https to http"):
            post([Server()], how)
    finally:
        servers.close()
    assert plain.seen == []
