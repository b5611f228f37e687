"""A night of problems on the page: acknowledgements, failures, and alerts that are gone without being resolved."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import expect

from amfast.programs.tool.__main__ import main
from tests.e2e.api import alert, call, ended, matcher, silence
from tests.support.sink import Answer
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .conftest import Visitor
from .installation import SINK, Installation

CONFIG = f"""
route:
  receiver: people
  group_by: [case]
  group_wait: 1s
  group_interval: 1s
  routes:
  - {{matchers: [case=~"escalating|refused"], receiver: pager, continue: true}}
  - {{matchers: [case=escalating], receiver: lead}}
  - {{matchers: [case=unused], receiver: pager, continue: true}}
  - {{matchers: [case=unused], receiver: night}}
receivers:
- name: people
- name: others
- {{name: pager, webhook_configs: [{{url: "{SINK}"}}]}}
- {{name: lead, webhook_configs: [{{url: "{SINK}"}}]}}
- {{name: night, webhook_configs: [{{url: "{SINK}"}}]}}
"""
EXTRA = "receivers: {lead: {min_age: 15m}, night: {min_age: 15m}}"
BY_HOST = CONFIG.replace("receiver: people\n  group_by: [case]", "receiver: others\n  group_by: [host]")
LINK = "/#/group?receiver=people&filter=case%3D%22{}%22%2C"


@pytest.fixture
def nodes(installation: Installation) -> Iterator[Installation]:
    """Nodes without alerts. Each test has a case of its own, as the history remembers the others."""
    if left := installation.api.alerts():
        installation.post_alerts(
            [ended({name: one[name] for name in ("labels", "startsAt")}) for one in left]
        )
    yield installation
    installation.sink.forget_plan()


def test_one_tap_acknowledges_for_all_three_nodes_and_another_takes_it_back(
    nodes: Installation, visitor: Visitor
) -> None:
    nodes.post_alerts([alert("taken", severity="critical")])
    one, other = (visitor.open(node.api.base_url) for node in nodes.nodes[:2])
    expect(other).to_have_title(re.compile(r"^\(1\) "))
    expect(other.locator("link[rel=icon]")).to_have_attribute("href", "page/icons/1.svg")
    assert call("GET", f"{nodes[1].api.base_url}/page/icons/1.svg")[0] == 200
    one.get_by_role("button", name="Acknowledge").click()
    one.get_by_label("Your name").fill("ada")  # only the first time
    one.keyboard.press("Enter")
    expect(other.locator(".row")).to_contain_text(re.compile(r"Acknowledged by ada since \d\d:\d\d"))
    expect(other).to_have_title(re.compile("^Alerts"))
    history_url = f"{nodes[0].api.base_url}/api/v2/history?filter=case%3Dtaken&event=silenced"
    eventually(lambda: '"ada"' in call("GET", history_url)[1], "a flush finds the alert acknowledged")
    other.evaluate("localStorage.setItem('defaultCreator', 'cy')")
    other.get_by_role("button", name="Take back").click()
    expect(one.get_by_role("button", name="Acknowledge")).to_be_visible()

    third = visitor.open(f"{nodes[2].api.base_url}{LINK.format('taken')}&acknowledge=true")
    third.evaluate("localStorage.setItem('defaultCreator', 'bo')")
    button = third.get_by_role("button", name="Acknowledge")
    expect(button).to_be_focused()
    expect(third).to_have_title(re.compile(r"^\(1\) DemoDown"))
    assert all(one["status"]["state"] == "expired" for one in nodes[2].api.silences().values())
    button.click()
    for page in (third, one):
        expect(page.locator(".notes")).to_contain_text("Acknowledged by bo")
    third.get_by_role("button", name="Undo").click()
    expect(one.locator(".notes .acknowledged")).to_have_count(0)
    one.get_by_role("link", name="History").click()
    for words in ("the acknowledgement of ada was taken back by cy", "1 alert acknowledged by ada"):
        expect(one.locator(".entries")).to_contain_text(words)
    assert visitor.errors == []


def test_a_row_names_all_who_are_on_it_and_taking_back_says_whose_it_ends(
    nodes: Installation, visitor: Visitor
) -> None:
    nodes.post_alerts([alert("shared", host=host) for host in ("db1", "db2")])
    page = visitor.open(nodes.url)
    expect(page.locator(".row")).to_contain_text("2 alerts")
    for name, host in (("ada", "db1"), ("bob", "db2")):
        assert (
            main([f"--alertmanager.url={nodes.url}", "ack", "case=shared", f"host={host}", "-a", name]) == 0
        )
    expect(page.locator(".row")).to_contain_text(re.compile("Acknowledged by ada, bob. The first ends at "))
    page.get_by_role("button", name="Take back all").click()
    expect(page.get_by_text("The acknowledgements of ada, bob are taken back.")).to_be_visible()
    assert visitor.errors == []


def test_a_row_and_its_group_say_when_they_escalate(nodes: Installation, visitor: Visitor) -> None:
    nodes.post_alerts([alert("escalating", severity="critical")])
    page = visitor.open(nodes.url)
    page.evaluate("localStorage.setItem('defaultCreator', 'ada')")
    row = page.locator(".row")
    expect(row).to_contain_text(re.compile(r"Escalates to lead at .*\d\d:\d\d unless somebody acknowledges"))
    row.get_by_role("link", name="DemoDown").click()
    expect(page.locator(".explanation")).to_contain_text(re.compile("lead is notified at .* unless somebody"))
    page.keyboard.press("a")
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    page.keyboard.press("Escape")
    expect(row).to_contain_text(re.compile("Ends at .*, and escalates to lead within 15m of that"))
    for scheme in ("light", "dark") if AXE.exists() else ():
        page.emulate_media(color_scheme=scheme)
        assert faults(page) == []


def test_a_row_names_the_escalation_receiver_whose_shift_is_about_to_begin(
    nodes: Installation, visitor: Visitor
) -> None:
    now = datetime.now(UTC)
    minutes = [now + timedelta(minutes=number) for number in range(-1, 10)]
    # One range for each minute, so that the shift may last past midnight.
    times = [
        {
            "start_time": f"{at:%H:%M}",
            "end_time": f"{at + timedelta(minutes=1):%H:%M}".replace("00:00", "24:00"),
        }
        for at in minutes
    ]
    escalations = """\
  - {matchers: [case=relieved], receiver: pager, continue: true}
  - {matchers: [case=relieved], receiver: lead, continue: true, active_time_intervals: [now]}
  - {matchers: [case=relieved], receiver: night, mute_time_intervals: [now]}
"""
    intervals = json.dumps([{"name": "now", "time_intervals": [{"times": times}]}])
    nodes.reload(f"{CONFIG.replace('receivers:', f'{escalations}receivers:')}time_intervals: {intervals}\n")
    try:
        nodes.post_alerts([alert("relieved", severity="critical")])
        expect(visitor.open(nodes.url).locator(".row")).to_contain_text("Escalates to night at")
    finally:
        nodes.reload(CONFIG)


def test_a_group_is_marked_while_its_notification_has_not_arrived(
    nodes: Installation, visitor: Visitor
) -> None:
    nodes.sink.plan(*[Answer(503)] * 1000)
    page = visitor.open(nodes.url)
    nodes.post_alerts([alert("refused")])
    mark = page.locator(".undelivered")
    expect(mark).to_contain_text(re.compile(r"Not delivered to pager by webhook\[0\]: .*503"), timeout=30_000)
    page.get_by_role("link", name="DemoDown").click()
    expect(page.locator(".about .undelivered")).to_be_visible()
    nodes.sink.forget_plan()
    expect(mark).to_have_count(0)


def test_a_link_follows_its_alerts_to_other_routes(nodes: Installation, visitor: Visitor) -> None:
    nodes.post_alerts([alert("moved", host="a")])
    page = visitor.open(nodes.url)
    page.get_by_role("link", name="DemoDown").click()
    expect(page.locator(".history")).to_contain_text("1 alert fired")
    by_id = page.url
    nodes.reload(BY_HOST)
    expect(page.locator(".about .facts")).to_contain_text("receiver others", timeout=30_000)
    for link in (by_id, nodes.url + LINK.format("moved")):
        page.goto("about:blank")
        page.goto(link)
        expect(page.locator(".moved")).to_contain_text("still fire")
        expect(page.locator(".about .facts")).to_contain_text("receiver others")
    nodes.reload(CONFIG)
    nodes.post_alerts([alert("moved", host="b")])
    page.goto(by_id)
    expect(page.locator(".history")).to_contain_text("host b")
    nodes.reload(BY_HOST)
    page.goto("about:blank")
    page.goto(nodes.url + LINK.format("moved"))
    expect(page.get_by_role("heading", name="Still firing")).to_be_visible()
    expect(page.locator(".row")).to_have_count(2)
    nodes.reload(CONFIG)
    assert visitor.errors == []


def test_a_group_whose_source_has_stopped_sending_is_not_called_resolved(
    nodes: Installation, visitor: Visitor
) -> None:
    ends_at = (datetime.now(UTC) + timedelta(seconds=4)).isoformat()
    nodes.post_alerts([alert("silent") | {"endsAt": ends_at}])
    page = visitor.open(nodes.url + LINK.format("silent"))
    expect(page.get_by_role("heading", name="Expired at")).to_be_visible(timeout=30_000)
    expect(page.get_by_text("It stopped sending, so the problem may go on")).to_be_visible()


def test_hours_without_a_record_are_not_drawn_as_quiet_ones(nodes: Installation, visitor: Visitor) -> None:
    def with_gap(route: Any) -> None:
        answer, now = route.fetch().json(), datetime.now(UTC)
        since, until = ((now - timedelta(hours=hours)).isoformat() for hours in (9.5, 4.25))
        answer["coverage"]["gaps"] = [{"from": since, "to": until, "reason": "the node was not running"}]
        route.fulfill(json=answer | ({"knownSince": answer["since"]} if "knownSince" in answer else {}))

    nodes.post_alerts([alert("gappy")])
    page = visitor.open(nodes.url + LINK.format("gappy"))
    page.route(re.compile(r"/v2/history[/?]"), with_gap)
    page.reload()
    expect(page.locator(".day")).to_contain_text("The history has no record of 5h")
    page.set_viewport_size({"width": 1440, "height": 860})
    page.goto(nodes.url)
    expect(page.locator(".row", has_text="gappy").locator(".hours .known")).to_have_count(2)
    page.unroute_all(behavior="ignoreErrors")


def test_only_an_end_that_was_seen_is_a_resolution_and_a_group_counts_its_day(
    nodes: Installation, visitor: Visitor
) -> None:
    nodes.post_alerts([one := alert("seen")])
    page = visitor.open(nodes.url + LINK.format("seen"))
    expect(page.locator(".day")).to_contain_text("Fired once in the last day")
    expect(page.locator(".day")).to_contain_text("The history is incomplete before")
    nodes.post_alerts([ended(one)])
    expect(page.get_by_role("heading", level=1)).to_have_text(re.compile(r"Resolved at \d\d:\d\d"))
    nodes.post_alerts([alert("seen")])
    expect(page.locator(".day")).to_contain_text("Fired 2 times in the last day")
    for node in nodes:
        node.terminate()
        for lost in node.data_folder.glob("alerts*"):
            lost.unlink()
    nodes.start()
    expect(page.get_by_role("heading", level=1)).to_have_text("Not known to be resolved")
    page.get_by_role("link", name="What is firing now").click()
    expect(page.locator(".doubt")).to_contain_text("Prometheus may not have sent it all alerts yet")


def test_an_empty_list_says_what_it_leaves_out(nodes: Installation, visitor: Visitor) -> None:
    nodes.post_alerts([alert("hushed")])
    nodes.post_silence(silence(matcher("case", "hushed")))
    page = visitor.open(nodes.url)
    expect(page.locator(".none")).to_contain_text("Alerts are firing, but are not listed: 1 silenced.")
    page.get_by_label("Filter").fill("demo")
    expect(page.locator(".row")).to_contain_text(re.compile("1 silenced.*turned notifications off"))
    page.get_by_label("Filter").fill("a b c d e f g h i")
    expect(page.locator(".view .problem")).to_contain_text("search takes up to 8 texts")
    page.goto(f"{nodes.url}/#/alerts?receiver=nobody")
    expect(page.locator(".doubt")).to_contain_text("The filter hides 1 alert.")


def test_a_hidden_tab_goes_on_counting_and_admits_when_it_cannot(
    nodes: Installation, visitor: Visitor
) -> None:
    """This test comes last, as it leaves a node dead."""
    nodes.post_alerts([alert("hidden", severity="critical")])
    visitor.context.clock.install()
    page = visitor.open(nodes.url)
    expect(page).to_have_title(re.compile(r"^\(1\) "))
    page.evaluate("""() => {
      Object.defineProperty(document, "hidden", { value: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }""")
    nodes.post_alerts([alert("two", severity="page")])
    page.clock.fast_forward(65_000)
    expect(page).to_have_title(re.compile(r"^\(2\) Alerts"))
    nodes[1].kill()
    page.clock.fast_forward(65_000)
    expect(page).to_have_title(re.compile("^Out of date"))
    expect(page.locator("link[rel=icon]")).to_have_attribute("href", "page/icons/unknown.svg")
