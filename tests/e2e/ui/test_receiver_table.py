"""A group says in a row for each receiver what it has got, what it will get, and what goes wrong."""

import re
from collections.abc import Iterator
from contextlib import closing

import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.e2e.api import alert, ended
from tests.e2e.node import RestartableNode
from tests.support.programs import Programs
from tests.support.sink import Answer, Sink
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .conftest import Visitor
from .layout import BOX, measured
from .single_nodes import await_answer

CONFIG = """
route:
  receiver: chat
  group_by: [case]
  group_wait: 0s
  routes:
  - {matchers: [case=all], receiver: pager, continue: true}
  - {matchers: [case=all], receiver: lead, continue: true}
  - {matchers: [case=all], receiver: chat, group_by: [alertname], continue: true}
  - {matchers: [case=waiting], receiver: pager, group_wait: 1h}
  - {matchers: [case=duty], receiver: duty}
  - {matchers: [case=moved], receiver: moved}
  - {matchers: [case=over], receiver: over}
  - {receiver: chat}
receivers:
- {name: chat, webhook_configs: [{url: SINK/chat}]}
- {name: pager, webhook_configs: [{url: SINK/down}]}
- {name: lead, webhook_configs: [{url: SINK/lead}]}
- {name: sms, webhook_configs: [{url: SINK/sms}]}
- {name: moved, webhook_configs: [{url: SINK/before}]}
- {name: over, webhook_configs: [{url: SINK/earlier}]}
- {name: duty, pagerduty_configs: [{url: SINK/duty, routing_key: secret}]}
"""
EXTRA = "receivers: {lead: {min_age: 15m}, pager: {fallback: sms, fallback_after: 30m}}"
TIME = r"[\w ,]*\d\d:\d\d"


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RestartableNode]:
    folder = tmp_path_factory.mktemp("receivers")
    (folder / "amfast.yml").write_text(EXTRA)
    programs = Programs(folder)
    with closing(Sink(answer=lambda path, _: Answer(503 if path == "/down" else 200))) as sink:
        flags = ["--cluster.listen-address=", f"--config.extra={folder}/amfast.yml"]
        node = RestartableNode(programs, "node", "amfast", CONFIG.replace("SINK", sink.url("")), flags=flags)
        try:
            node.start()
            await_answer(node.api.base_url)
            node.api.post_alerts(*map(alert, ("all", "waiting", "duty", "moved", "plain")))
            sink.posts(at_least=6)
            yield node
        finally:
            programs.stop()


def open_group(page: Page, node: RestartableNode, case: str, receiver: str) -> None:
    page.goto(f"{node.api.base_url}/#/group?receiver={receiver}&filter=case%3D{case}")


def cells_of(page: Page, receiver: str) -> Locator:
    header = page.locator("th", has_text=re.compile(f"^{receiver} "))
    return page.locator(".deliveries tbody tr", has=header).locator("td")


def expect_row(page: Page, receiver: str, *patterns: str) -> None:
    expect(cells_of(page, receiver)).to_have_text([re.compile(f"^{pattern}$") for pattern in patterns])


def load_between_attempts(page: Page, receiver: str) -> None:
    """While a retry is in flight, the node rightly says that it may have arrived."""

    def is_between_attempts() -> bool:
        page.reload()
        cells = cells_of(page, receiver)
        return "Not known" not in cells.first.inner_text() and "Failing" in cells.last.inner_text()

    eventually(is_between_attempts, "the page is loaded between two attempts")


def test_each_receiver_has_one_row_with_its_last_message_its_next_one_and_its_trouble(
    node: RestartableNode, page: Page
) -> None:
    page.set_viewport_size({"width": 1366, "height": 768})
    open_group(page, node, "all", "pager")
    load_between_attempts(page, "pager")
    expect_row(page, "pager", "None yet", "Overdue.*", f"Failing since {TIME} .*503.*")
    expect_row(page, "sms", "None recorded", f"By {TIME}", "Not tried yet")
    expect_row(page, "lead", "None yet", f"{TIME} unless acknowledged then", "Not tried yet")
    expect_row(page, "chat", TIME, f"{TIME}( or {TIME})?", "None seen")
    expect(page.locator(".deliveries tbody tr")).to_have_count(4)
    table = measured(page.locator(".deliveries"), BOX)
    assert table["width"] > 800
    assert table["bottom"] <= 768
    page.get_by_text("Why", exact=True).click()
    expect(page.get_by_text("unless somebody acknowledges.")).to_be_visible()
    for width in (1366, 390):
        page.set_viewport_size({"width": width, "height": 768})
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        assert not AXE.exists() or faults(page) == []


def test_a_receiver_that_fails_for_another_group_promises_no_message(
    node: RestartableNode, page: Page
) -> None:
    open_group(page, node, "waiting", "pager")
    expect_row(page, "pager", "None yet", f"{TIME} if it works then", f"Failing since {TIME} .*503.*")


def test_what_the_node_does_not_know_does_not_read_as_good_news(
    node: RestartableNode, visitor: Visitor
) -> None:
    def with_doubts(route: Route) -> None:
        answer = route.fetch().json()
        (group,) = answer["alerts"][0]["groups"]
        group["foreseenUntil"] = answer["time"]
        group["integrations"][0] |= {"notKnown": "the history is switched off", "nextTold": None}
        route.fulfill(json=answer)

    def with_a_lost_member(route: Route) -> None:
        unasked = [{"node": "am-2", "reason": "it is lost"}]
        route.fulfill(json=[receiver | {"unasked": unasked} for receiver in route.fetch().json()])

    page = visitor.open()
    page.route("**/explain?*", with_doubts)
    page.route("**/api/v2/receivers", with_a_lost_member)
    open_group(page, node, "plain", "chat")
    doubts = "the history is switched off", f"none by {TIME}", "am-2 could not be asked"
    expect_row(page, "chat", *(f"Not known {doubt}" for doubt in doubts))
    page.route("**/api/v2/receivers", lambda route: route.fulfill(status=500))
    page.reload()
    expect(cells_of(page, "chat").last).to_contain_text("Not known the node has not said")
    page.route("**/explain?*", lambda route: route.fulfill(status=500))
    page.reload()
    expect(page.locator(".deliveries")).to_contain_text("It is not known who was notified.")
    expect(page.locator(".deliveries table")).to_be_hidden()
    page.unroute_all(behavior="ignoreErrors")


def test_acknowledging_what_went_to_pagerduty_says_that_it_goes_on_ringing(
    node: RestartableNode, page: Page
) -> None:
    page.add_init_script("localStorage.setItem('defaultCreator', 'ada')")
    open_group(page, node, "duty", "duty")
    expect(cells_of(page, "duty").first).to_have_text(re.compile(TIME))
    page.get_by_role("button", name="Acknowledge").click()
    expect(page.locator("#notices")).to_contain_text("PagerDuty goes on ringing until you acknowledge there")


def test_a_new_address_is_not_credited_with_the_message_to_the_one_before(
    node: RestartableNode, page: Page
) -> None:
    open_group(page, node, "moved", "moved")
    expect(cells_of(page, "moved").first).to_have_text(re.compile(TIME))
    node.config_file.write_text(node.config_file.read_text().replace("/before", "/down"))
    assert node.api.reload()[0] == 200
    load_between_attempts(page, "moved")
    expect_row(page, "moved", "None yet", ".*", f"Failing since {TIME} .*503.*")


def test_the_message_of_an_ended_alert_to_an_earlier_address_is_marked(
    node: RestartableNode, page: Page
) -> None:
    over = alert("over")
    node.api.post_alerts(over)

    def is_notified() -> bool:
        page.reload()
        return bool(re.search(TIME, cells_of(page, "over").first.inner_text()))

    open_group(page, node, "over", "over")
    eventually(is_notified, "the alert is notified")
    node.api.post_alerts(ended(over))
    node.config_file.write_text(node.config_file.read_text().replace("/earlier", "/later"))
    assert node.api.reload()[0] == 200
    page.reload()
    page.locator(".why summary").first.click()
    expect(page.locator(".why").first).to_contain_text("may have gone to another address")
