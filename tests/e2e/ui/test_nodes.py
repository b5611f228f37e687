"""The page where nodes come and go, and where others stand between them and the browser."""

import re
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

import bcrypt
import pytest
from playwright.sync_api import Browser, Page, expect

from tests.e2e.api import alert, call, matcher
from tests.e2e.api import silence as silence_of
from tests.e2e.node import RestartableNode
from tests.e2e.settings import config_text
from tests.support.ports import free_port
from tests.support.programs import Programs, real_program
from tests.support.sink import Answer, Sink
from tests.support.waiting import eventually

from .conftest import PHONE, Visitor
from .single_nodes import PROXY, await_answer, silence, start

LOST_S = 10
"""Within this time the page must show that its content may be old."""
UPDATED_MS = 30_000
"""A page whose stream is open polls far more seldom, so an update within this time came through an event."""


def expect_to_miss_it(page: Page) -> None:
    """Only the page's own clock goes on, and stands when the time is over."""
    page.clock.pause_at(time.time() + LOST_S)
    expect(page.locator("#freshness")).to_have_text("Out of date")
    page.clock.resume()


def test_a_node_that_goes_away_is_missed_and_when_it_is_back_shows_its_news_and_the_gap(
    programs: Programs, visitor: Visitor
) -> None:
    node = start(programs)
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"))
    visitor.context.clock.install()
    page = visitor.open(node.api.base_url)
    expect(page.locator(".row")).to_have_count(1)
    expect(page.locator("#freshness")).to_have_text("Live")
    call("GET", f"{node.api.base_url}/api/v2/history")  # A query has the node write what it has.
    node.kill()
    expect_to_miss_it(page)
    expect(page.locator(".row")).to_have_count(1)  # the last that is known stays
    node.start()
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"), alert("two"))
    expect(page.locator(".row")).to_have_count(2)
    expect(page.locator("#freshness")).to_have_text("Live")
    page.get_by_role("link", name="History").click()
    expect(page.locator("#view")).to_contain_text(
        re.compile(r"The history has a gap .* \(the node was killed")
    )
    expect(page.locator(".time-line .unrecorded.gap")).to_have_count(1)


def test_what_is_done_in_one_tab_is_seen_in_the_other_and_disturbs_nobody_who_writes(
    programs: Programs, visitor: Visitor
) -> None:
    node = start(programs)
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"), alert("two"))
    one, other, third = (visitor.open(node.api.base_url) for _ in range(3))
    expect(other.locator(".row")).to_have_count(2)
    third.goto(f"{node.api.base_url}/#/silences/new?filter=case%3D%22one%22")
    third.get_by_label("Why").fill("half a sen")
    silence(one, "one", "mine")
    expect(other.locator(".row")).to_have_count(1)
    node.api.post_alerts(alert("one", instance="another"))
    expect(third.locator(".covers")).to_contain_text("Covers 2 alerts")
    expect(third.get_by_label("Why")).to_have_value("half a sen")
    assert visitor.errors == []


@pytest.mark.parametrize("status", [200, 404])  # the file has changed, or has another name
def test_a_page_that_was_open_during_an_upgrade_loads_the_files_of_the_new_version(
    programs: Programs, visitor: Visitor, status: int
) -> None:
    node = start(programs)
    await_answer(node.api.base_url)
    page = visitor.open(node.api.base_url)
    expect(page.locator(".none")).to_have_text("No alerts are firing.")
    other = 'import { ofAnotherVersion } from "../common/dom.js"; export const open = ofAnotherVersion;'
    page.route(
        "**/status/status.js",
        lambda route: route.fulfill(status=status, body=other, content_type="text/javascript"),
        times=1,
    )
    page.get_by_role("link", name="Status").click()
    expect(page.get_by_role("heading", name="Receivers")).to_be_visible()


def test_a_group_shows_who_was_notified_and_why_nobody_else_is(
    programs: Programs, visitor: Visitor, sink: Sink
) -> None:
    node = RestartableNode(programs, "node", "amfast", config_text(sink.url()))
    node.start()
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"))
    page = visitor.open(node.api.base_url)
    page.locator(".row").click()
    sink.wait_for("one")
    explanation = page.locator(".explanation")
    expect(explanation).to_contain_text(
        re.compile(r"webhook\[0\] was notified at \d\d:\d\d; this repeats at .*\d\d:\d\d")
    )
    history = page.locator(".history li")
    expect(history).to_contain_text(["webhook[0] was notified: 1 firing", "1 alert fired"])
    node.api.add_silence(silence_of(matcher("case", "one")))
    expect(explanation).to_contain_text("Silenced until")
    expect(history.first).to_contain_text("silenced by night watch: während der Wartung")
    assert visitor.errors == []


def test_a_group_shows_how_many_attempts_failed_and_a_silence_that_was_undone(
    programs: Programs, visitor: Visitor, sink: Sink
) -> None:
    sink.plan(Answer(503), Answer(503), Answer(400))
    node = RestartableNode(
        programs, "node", "amfast", config_text(sink.url()), flags=["--cluster.listen-address="]
    )
    node.start()
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"))
    page = visitor.open(node.api.base_url)
    page.locator(".row").click()
    history = page.locator(".history")
    expect(history).to_contain_text(re.compile(r"status code 400 [^:]*\(3 attempts\)"))
    node.api.expire_silence(node.api.add_silence(silence_of(matcher("case", "one"))))
    expect(history).to_contain_text("the silence of night watch was ended")
    assert visitor.errors == []


def test_a_notification_still_leads_to_its_group_when_that_is_over(
    programs: Programs, visitor: Visitor, sink: Sink
) -> None:
    node = RestartableNode(programs, "node", "amfast", config_text(sink.url()))
    node.start()
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"))
    sink.wait_for("one")
    node.api.post_alerts(alert("one") | {"endsAt": datetime.now(UTC).isoformat()})
    groups = f"{node.api.base_url}/api/v2/alerts/groups"
    eventually(lambda: call("GET", groups)[1].strip() == "[]", "the group is gone")
    page = visitor.open(f"{node.api.base_url}/#/group?filter=case%3D%22one%22%2Calertname%3D%22DemoDown%22")
    expect(page.get_by_role("heading", name="Resolved at")).to_be_visible()
    expect(page.locator(".history")).to_contain_text("1 alert ended")
    expect(page.locator(".history")).to_contain_text("webhook[0] was notified: 1 firing")


@pytest.mark.parametrize("passed_on", ["/on/call/", "/"])
def test_behind_a_proxy_with_a_path_of_its_own_the_page_is_all_there(
    programs: Programs, visitor: Visitor, tmp_path: Path, passed_on: str
) -> None:
    """The node gets the proxy's path or not, as ``--web.route-prefix`` says."""
    nginx = real_program("nginx", "nginx-light")
    port = free_port()
    url = f"http://127.0.0.1:{port}/on/call/"
    flags = [f"--web.external-url={url}", *(["--web.route-prefix=/"] if passed_on == "/" else [])]
    node = start(programs, *flags)
    settings = tmp_path / "nginx.conf"
    settings.write_text(PROXY.format(folder=tmp_path, port=port, node=f"http://{node.address}{passed_on}"))
    programs.start("nginx", [nginx, "-c", str(settings)])
    await_answer(url)
    node.api.base_url = url.rstrip("/")
    node.api.post_alerts(alert("one"))
    visitor.context.clock.install()
    page, hosts = visitor.open(), set()
    page.on("request", lambda request: hosts.add(request.url.split("/")[2]))
    with page.expect_response("**/api/v2/events"):
        page.goto(url)
    expect(page.locator(".row")).to_have_count(1)
    expect(page.locator("#freshness")).to_have_text("Live")
    node.api.post_alerts(alert("two"))
    expect(page.locator(".row")).to_have_count(2, timeout=UPDATED_MS)
    silence(page, "one", "behind")
    for view in ("Silences", "Status"):
        page.get_by_role("link", name=view, exact=True).click()
        expect(page.get_by_role("heading", name=view)).to_be_visible()
    assert visitor.errors == []
    node.kill()
    expect_to_miss_it(page)
    with page.expect_response(lambda answer: answer.url.endswith("/events") and answer.ok):
        node.start()
    expect(page.locator("#freshness")).to_have_text("Live")
    page.get_by_role("link", name="Alerts").click()
    expect(page.locator(".totals")).to_be_attached()
    node.api.post_alerts(alert("three"))
    expect(page.locator(".row")).to_have_count(1, timeout=UPDATED_MS)
    assert hosts == {f"127.0.0.1:{port}"}


def test_with_a_password_the_page_works_as_without(
    programs: Programs, browser: Browser, tmp_path: Path
) -> None:
    hashed = bcrypt.hashpw(b"secret", bcrypt.gensalt(4)).decode()
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ops: {hashed}}}\n")
    url = start(programs, f"--web.config.file={tmp_path / 'web.yml'}").api.base_url
    await_answer(url, status=401)
    context = browser.new_context(
        viewport=PHONE, http_credentials={"username": "ops", "password": "secret", "origin": url}
    )
    visitor = Visitor(context, [])
    context.request.post(f"{url}/api/v2/alerts", data=[alert("one")])
    page = visitor.open(url)
    expect(page.locator(".row")).to_have_count(1)
    expect(page.locator("#freshness")).to_have_text("Live")
    page.goto(f"{url}/#/silences/new")
    expect(page.get_by_label("Your name")).to_have_value("ops")
    page.goto(f"{url}/#/alerts")
    silence(page, "one", "known")
    expect(page.locator(".totals")).to_contain_text("1 silenced")
    context.close()
    assert visitor.errors == []


def test_an_alert_that_expires_does_not_read_as_a_recovery(
    programs: Programs, visitor: Visitor, sink: Sink
) -> None:
    node = RestartableNode(programs, "node", "amfast", config_text(sink.url()))
    node.start()
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one") | {"endsAt": (datetime.now(UTC) + timedelta(seconds=3)).isoformat()})
    ends = f"{node.api.base_url}/api/v2/history?event=ended"
    eventually(lambda: "expiry" in call("GET", ends)[1], "the alert has expired")
    page = visitor.open(f"{node.api.base_url}/#/history")
    expect(page.locator(".entries")).to_contain_text("1 alert expired, without a resolution from the sender")
