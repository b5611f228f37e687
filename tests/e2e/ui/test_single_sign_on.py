"""The single sign-on of the manual, with a real nginx, oauth2-proxy, Prometheus and browser."""

import json
import re
import signal
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.e2e.api import alert, call, matcher, silence
from tests.support.waiting import PATIENCE_S, eventually

from .company import Company
from .opening import wait_for_rules

CLAIMS_TO_BE_CY = {
    "X-Forwarded-User": "cy@example.org",
    "X-Forwarded-Groups": "sre",
    "X_Forwarded_Groups": "sre",
    "X-Auth-Request-Email": "cy@example.org",
    "X-Auth-Request-Groups": "sre",
}


@pytest.fixture(scope="module")
def company(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Company]:
    with closing(Company(tmp_path_factory.mktemp("company"))) as company:
        company.follow_the_manual()
        yield company


@pytest.fixture
def page(browser: Browser, company: Company) -> Iterator[Page]:
    """A window in which nobody is signed in. Its addresses are relative to the proxy."""
    with browser.new_context(base_url=company.url, ignore_https_errors=True, locale="en-GB") as context:
        context.set_default_timeout(PATIENCE_S * 1000)
        yield context.new_page()


def sign_in(page: Page, name: str, address: str = "/oauth2/sign_in?rd=/-/ready") -> None:
    """Without an address it does not load the web UI, which saves time."""
    page.context.clear_cookies()
    page.goto(address)
    pass_the_provider(page, name)


def pass_the_provider(page: Page, name: str) -> None:
    page.get_by_role("button", name="Sign in with").click()
    page.get_by_role("button", name=f"Authorize as {name}", exact=True).first.click()
    page.wait_for_url(lambda url: "/oauth2/" not in url)


def fetch(page: Page, method: str, path: str, body: object = None) -> tuple[int, str]:
    """Status and text of a request that the browser makes, with its own cookies and origin."""
    options = {
        "method": method,
        "headers": {"Content-Type": "application/json"},
        "body": body and json.dumps(body),
    }
    script = "([path, options]) => fetch(path, options).then(async (answer) => [answer.status, await answer.text()])"
    status, text = page.evaluate(script, [path, options])
    return status, text


def silence_for(team: str) -> dict[str, Any]:
    return silence(matcher("team", team), matcher("case", "maintenance"))


def bearer(company: Company, name: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {company.token(name)}"}


def expect_author_on_every_node(company: Company, page: Page, silence_id: str, author: str) -> None:
    for node in company.nodes:
        url = f"{node.api.base_url}/api/v2/silence/{silence_id}"
        eventually(lambda url=url: page.request.get(url, headers=bearer(company, "grafana")).ok, "it spreads")
        assert page.request.get(url, headers=bearer(company, "grafana")).json()["createdBy"] == author


def test_prometheus_is_never_refused_but_a_sender_without_its_token_is(company: Company) -> None:
    company.target.break_down("after the rules")
    company.nodes.sink.wait_for("after the rules")
    for node in company.nodes:
        _, metrics = call("GET", f"{node.api.base_url}/metrics")
        assert re.findall(r'_refused_total{.*permission="send"} (\d+)', metrics) == ["0", "0"]
        assert call("POST", f"{node.api.base_url}/api/v2/alerts", [alert("no token")])[0] == 401


def test_the_link_of_a_notification_survives_the_sign_in_and_acknowledges_as_the_person(
    company: Company, page: Page
) -> None:
    case = "https://db.invalid/?größe=100% & more"
    company.target.break_down(case)
    sign_in(page, "ada", company.nodes.sink.wait_for(case).body["link"])
    wait_for_rules(page)
    button = page.get_by_role("button", name="Acknowledge")
    expect(button).to_be_focused()
    expect(page.locator("main")).to_contain_text(case)
    button.click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada@example.org")
    expect(page.locator("body")).to_contain_text("Signed in as ada@example.org")


def test_a_team_silences_only_its_own_alerts_and_the_author_is_the_person(
    company: Company, page: Page
) -> None:
    sign_in(page, "ada")
    status, answer = fetch(page, "POST", "/api/v2/silences", silence_for("db") | {"createdBy": "cy"})
    assert status == 200, answer
    silence_id = json.loads(answer)["silenceID"]
    expect_author_on_every_node(company, page, silence_id, "ada@example.org")

    sign_in(page, "bo")
    assert fetch(page, "GET", f"/api/v2/silence/{silence_id}")[0] == 200
    assert fetch(page, "DELETE", f"/api/v2/silence/{silence_id}")[0] == 403
    assert fetch(page, "POST", "/api/v2/silences", silence_for("db"))[0] == 403
    assert fetch(page, "POST", "/api/v2/silences", silence_for("web"))[0] == 200


@pytest.mark.parametrize(
    ("name", "status_of_reading"), [("bo", 200), ("dee", 403)], ids=["team", "no groups"]
)
def test_headers_of_the_browser_change_neither_the_person_nor_their_groups(
    page: Page, name: str, status_of_reading: int
) -> None:
    sign_in(page, name)
    page.set_extra_http_headers(CLAIMS_TO_BE_CY)
    assert fetch(page, "GET", "/api/v2/alerts")[0] == status_of_reading
    status, reason = fetch(page, "POST", "/-/reload")
    assert status == 403
    assert f"{name}@example.org lacks the permission reload" in reason


def test_headers_name_nobody_without_a_sign_in_or_past_the_proxy(company: Company, page: Page) -> None:
    for url in (company.url, company.nodes.url):
        assert page.request.get(f"{url}/api/v2/alerts", headers=CLAIMS_TO_BE_CY).status == 401
    headers = CLAIMS_TO_BE_CY | bearer(company, "grafana")
    assert page.request.get(f"{company.nodes.url}/api/v2/user", headers=headers).json()["name"] == "grafana"


def test_the_silence_of_a_bot_comes_as_an_event_through_the_proxy(company: Company, page: Page) -> None:
    sign_in(page, "bo")
    page.evaluate(
        "window.events = []; new EventSource('/api/v2/events').onmessage = ({data}) => events.push(data); 0"
    )
    eventually(lambda: "silences" in page.evaluate("events.splice(0)"), "the stream opens")
    answer = page.request.post(
        f"{company.nodes.url}/api/v2/silences",
        data=silence_for("web") | {"createdBy": "release 7"},
        headers=bearer(company, "deploy"),
    )
    eventually(lambda: "silences" in page.evaluate("events"), "the stream reports the silence")
    expect_author_on_every_node(company, page, answer.json()["silenceID"], "release 7")


def test_probes_and_a_sidecar_need_no_credentials(company: Company) -> None:
    for node in company.nodes:
        assert node.api.is_healthy()
        assert node.api.is_ready()
        assert node.api.reload() == (200, "")


def test_only_sre_reloads_through_the_proxy_though_it_is_on_the_loopback(
    company: Company, page: Page
) -> None:
    assert call("POST", f"{company.url}/-/reload")[0] == 401
    sign_in(page, "ada")
    assert fetch(page, "POST", "/-/reload")[0] == 403
    sign_in(page, "cy")
    assert "sre" in json.loads(fetch(page, "GET", "/oauth2/userinfo")[1])["groups"]
    assert fetch(page, "POST", "/-/reload") == (200, "")


def test_a_person_whose_session_has_ended_signs_in_again_and_is_at_the_same_place(page: Page) -> None:
    sign_in(page, "ada", "/#/status")
    expect(page.locator(".view.status h1")).to_be_visible()
    page.context.clear_cookies()
    page.get_by_role("link", name="Silences").first.click()
    page.get_by_role("button", name="Sign in again").click()
    pass_the_provider(page, "ada")
    expect(page.locator(".view.silences h1")).to_be_visible()


def test_a_form_outlasts_a_new_sign_in(page: Page) -> None:
    sign_in(page, "ada", "/#/silences/new?filter=case%3Dtyped")
    page.get_by_label("Why").fill("a long reason")
    page.context.clear_cookies()
    page.get_by_role("button", name="Silence", exact=True).click()
    with page.expect_popup() as other_tab:
        page.get_by_role("button", name="Sign in again").click()
    pass_the_provider(other_tab.value, "ada")
    with page.expect_response(lambda answer: answer.request.method == "POST") as sent:
        page.get_by_role("button", name="Silence", exact=True).click()
    assert (sent.value.status, sent.value.request.post_data_json["comment"]) == (200, "a long reason")


def test_a_person_signs_out_and_a_refusal_says_where(page: Page) -> None:
    sign_in(page, "ada", "/")
    assert "signed out at /oauth2/sign_out" in fetch(page, "POST", "/-/reload")[1]
    page.get_by_role("link", name="Sign out").click()
    pass_the_provider(page, "cy")
    expect(page.locator("#user")).to_contain_text("Signed in as cy")


def test_people_get_to_another_node_when_one_hangs(company: Company, page: Page) -> None:
    sign_in(page, "ada")
    before = page.request.get("/api/v2/status").json()["cluster"]["name"]
    for node in company.nodes:
        status = page.request.get(f"{node.api.base_url}/api/v2/status", headers=bearer(company, "grafana"))
        if status.json()["cluster"]["name"] == before:
            hanging = node.program
    hanging.signal(signal.SIGSTOP)
    try:
        for _ in company.nodes:  # The proxy takes them in turn.
            assert page.request.get("/api/v2/status", timeout=45_000).json()["cluster"]["name"] != before
    finally:
        hanging.signal(signal.SIGCONT)
