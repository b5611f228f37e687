"""What pages of other origins may read and change, with and without ``--web.cors.origin``."""

import json
from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest

from amfast.model.errors import AmfastError
from amfast.web.access.origins import AllowedOrigins
from amfast.web.site_options import SiteOptions
from tests.e2e.api import matcher, silence
from tests.support.web import BUILD, Answer, ServerThread, StandIns, SteeredClock, ask, make_site

OTHER = "https://other.example"
SILENCE = json.dumps(silence(matcher("a", "b"), ends_in_s=86_400))
WRITES = [
    ("POST", "/api/v2/silences", SILENCE),
    ("POST", "/api/v2/alerts", '[{"labels":{"a":"b"}}]'),
    ("DELETE", "/api/v2/silence/6d1d0ad5-9d45-4b8b-8ff5-9d2a2b8b8b8b", None),
    ("POST", "/-/reload", None),
]


class SiteOnSocket:
    """A site on a socket. Requests name the host ``x``."""

    def __init__(self, stack: ExitStack, *origins: str) -> None:
        self.clock = SteeredClock()
        options = SiteOptions(
            BUILD, origins=AllowedOrigins(origins), external_url="https://am.example:443/on/call"
        )
        site = make_site(StandIns(self.clock), options)
        self._port = stack.enter_context(ServerThread(site.handle, self.clock)).port

    def ask(self, method: str, target: str, body: str | None = None, *headers: str, **more: str) -> Answer:
        return ask(self._port, method, target, body, headers, **more)

    def preflight(self, origin: str, method: str, *headers: str) -> Answer:
        return self.ask(
            "OPTIONS",
            "/api/v2/silences",
            None,
            f"Origin: {origin}",
            f"Access-Control-Request-Method: {method}",
            *headers,
        )


@pytest.fixture
def start() -> Iterator[Callable[..., SiteOnSocket]]:
    with ExitStack() as stack:
        yield lambda *origins: SiteOnSocket(stack, *origins)


def cors_of(answer: Answer) -> dict[str, str]:
    found = {
        name: answer.header(f"Access-Control-Allow-{name}") for name in ("Origin", "Methods", "Credentials")
    }
    return {name: value for name, value in found.items() if value is not None}


@pytest.mark.parametrize(("method", "target", "body"), WRITES)
@pytest.mark.parametrize(
    "origin", [OTHER, "null", "http://x:8080", "http://x.other.example", "http://am.example"]
)
def test_a_write_from_a_foreign_origin_is_refused_each_time_and_the_flag_is_named(
    start, origin: str, method: str, target: str, body: str | None
) -> None:
    node = start()
    for _ in range(3):
        answer = node.ask(method, target, body, f"Origin: {origin}")
        assert (answer.status, cors_of(answer)) == (403, {})
        assert "--web.cors.origin" in json.loads(answer.body)["message"]
    assert node.ask("GET", "/api/v2/silences").text == node.ask("GET", "/api/v2/alerts").text == "[]\n"


def test_without_the_flag_no_answer_has_cors_headers(start) -> None:
    node = start()
    for target in ("/api/v2/alerts", "/api/v2/status", "/api/v2/nope", "/metrics"):
        answer = node.ask("GET", target, None, f"Origin: {OTHER}")
        assert (cors_of(answer), answer.header("Vary")) == ({}, node.ask("GET", target).header("Vary"))
        assert "Origin" not in (answer.header("Vary") or "")
    answer = node.preflight(OTHER, "POST")
    assert (answer.status, cors_of(answer)) == (403, {})


@pytest.mark.parametrize(
    "headers",
    [
        pytest.param([], id="no browser"),
        pytest.param(["Origin: http://x"], id="the host that is asked"),
        pytest.param(["Origin: https://am.example"], id="the external URL"),
        pytest.param([f"Origin: {OTHER}", "Sec-Fetch-Site: same-origin"], id="the browser says so"),
        pytest.param([f"Origin: {OTHER}", "X-Forwarded-Host: other.example, inner"], id="a proxy says so"),
        pytest.param([f"Origin: {OTHER}", "X-Forwarded-For: 10.0.0.1"], id="karma in proxy mode"),
        pytest.param([f"Origin: {OTHER}", "X-Requested-With: amfast"], id="the page behind any proxy"),
    ],
)
def test_programs_and_pages_of_the_same_origin_write_without_the_flag(
    start, headers: list[str], caplog: pytest.LogCaptureFixture
) -> None:
    node = start()
    made = json.loads(node.ask("POST", "/api/v2/silences", SILENCE, *headers).body)["silenceID"]
    assert node.ask("DELETE", f"/api/v2/silence/{made}", None, *headers).status == 200
    assert caplog.messages == []


@pytest.mark.parametrize(
    ("headers", "content_type"),
    [
        (["X-Forwarded-For: 10.0.0.1"], "text/plain"),
        (["X-Forwarded-For: 10.0.0.1"], "text/plain; charset=application/json"),
        (["X-Forwarded-For: 10.0.0.1", "X-Forwarded-Host: am.example"], "application/json"),
        (["X-Forwarded-For: 10.0.0.1", "Sec-Fetch-Site: cross-site"], "application/json"),
        (["X-Requested-With: amfast", "Sec-Fetch-Site: same-site"], "application/json"),
        (["X-Requested-With: org.example.android.app"], "text/plain"),
    ],
)
def test_a_proxy_in_front_lets_no_foreign_page_in(start, headers: list[str], content_type: str) -> None:
    answer = start().ask("POST", "/-/reload", "{}", f"Origin: {OTHER}", *headers, content_type=content_type)
    assert answer.status == 403


def test_the_log_names_the_origin_and_the_flag_once_in_five_minutes(
    start, caplog: pytest.LogCaptureFixture
) -> None:
    node = start()
    for _ in range(2):
        node.preflight(OTHER, "POST")
        node.ask("POST", "/-/reload", None, f"Origin: {OTHER}")
        node.ask("GET", "/api/v2/alerts", None, "Origin: https://reader.example")
    assert [record.attrs["origin"] for record in caplog.records] == [OTHER, "https://reader.example"]
    assert all("--web.cors.origin" in message for message in caplog.messages)
    for number in range(100):
        node.preflight(f"https://{number}.example", "POST")
    assert len(caplog.records) == 20
    later_us = node.clock.monotonic_us() + 301_000_000
    node.clock.monotonic_us = lambda: later_us
    node.preflight(OTHER, "POST")
    assert len(caplog.records) == 21


@pytest.mark.parametrize("given", [OTHER, "HTTPS://Other.Example/", "https://other.example:443/karma/"])
def test_an_origin_that_is_named_may_do_all_that_karma_does(start, given: str) -> None:
    node = start("https://first.example", given)
    allowed = {"Origin": OTHER, "Credentials": "true"}
    for method in ("POST", "DELETE"):
        assert cors_of(node.preflight(OTHER, method)) == allowed | {"Methods": method}
    for method, target, body in WRITES:
        assert node.ask(method, target, body, f"Origin: {OTHER}", "Sec-Fetch-Site: cross-site").status != 403
    answer = node.ask("GET", "/api/v2/alerts", None, f"Origin: {OTHER}")
    assert (cors_of(answer), answer.header("Vary")) == (allowed, "Origin")
    for similar in ("https://otherxexample", "https://other.example.org", "http://other.example"):
        assert node.preflight(similar, "POST").status == 403
        assert cors_of(node.ask("GET", "/api/v2/alerts", None, f"Origin: {similar}")) == {}


@pytest.mark.parametrize("given", [r"https://(a|b)\.example", "https://*.example"])
def test_an_expression_matches_the_whole_origin_and_shares_no_credentials(start, given: str) -> None:
    node = start(given)
    assert cors_of(node.preflight("https://a.example", "DELETE")) == {
        "Origin": "https://a.example",
        "Methods": "DELETE",
    }
    for origin in ("https://a.example.org", "http://a.example", "https://example"):
        assert node.preflight(origin, "POST").status == 403


@pytest.mark.parametrize(("given", "answered"), [("*", "*"), (".*", OTHER)])
def test_all_origins_may_be_allowed_but_never_with_credentials(start, given: str, answered: str) -> None:
    node = start(given)
    answer = node.ask("POST", "/api/v2/silences", SILENCE, f"Origin: {OTHER}")
    assert (answer.status, cors_of(answer)) == (200, {"Origin": answered})
    assert cors_of(node.preflight(OTHER, "DELETE")) == {"Origin": answered, "Methods": "DELETE"}


@pytest.mark.parametrize(
    ("given", "origin"), [(".*", OTHER), (r"https://other\.example", OTHER), (OTHER, OTHER), ("null", "null")]
)
def test_an_allowed_origin_may_get_post_and_delete_with_any_header_as_in_alertmanager_0_35_1(
    start, given: str, origin: str
) -> None:
    node, names = start(given), "authorization,cache-control,traceparent"
    for method in ("GET", "POST", "DELETE", "PUT"):
        answer = node.preflight(origin, method, f"Access-Control-Request-Headers: {names}")
        found = [
            answer.header(f"Access-Control-{name}")
            for name in ("Allow-Origin", "Allow-Methods", "Allow-Headers", "Max-Age")
        ]
        assert (answer.status, found) == (
            204,
            [None] * 4 if method == "PUT" else [origin, method, names, "600"],
        )


def test_allowing_one_origin_lets_no_other_send_the_header_of_the_web_ui(start) -> None:
    node = start(r"https://karma\.example")
    answer = node.preflight(OTHER, "POST", "Access-Control-Request-Headers: x-requested-with")
    assert (answer.status, cors_of(answer)) == (403, {})


@pytest.mark.parametrize(
    ("given", "why"),
    [
        ("karma.example", "begins with http:// or https://"),
        ("karma.example:8080", "begins with http:// or https://"),
        ("https://a.example,https://b.example", "once for each"),
        ("https://(a", "missing closing"),
    ],
)
def test_a_value_that_can_allow_nobody_is_refused_by_name(given: str, why: str) -> None:
    with pytest.raises(AmfastError, match=f"--web.cors.origin.*{why}"):
        AllowedOrigins([given])
