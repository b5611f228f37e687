"""What several nodes have recorded, or one has recorded twice, is one line of the history, which a search finds."""

import json
import re
from typing import Any

import pytest
from playwright.sync_api import Page, Route, expect

from amfast.programs.tool.__main__ import main
from tests.e2e.api import alert, call, ended, in_seconds
from tests.support.sink import Answer
from tests.support.waiting import eventually

from .conftest import Visitor
from .installation import Installation

NODES = re.compile(" · am-0, am-1, am-2")


def recorded(installation: Installation, event: str) -> list[Any]:
    return json.loads(call("GET", f"{installation.url}/api/v2/history?event={event}")[1])["entries"]


@pytest.fixture(scope="module")
def troubled(installation: Installation) -> Installation:
    """All nodes have failed to notify an alert and were reloaded, and ada has acknowledged the alert."""
    installation.sink.plan(*[Answer(503)] * 1000)
    installation.post_alert(alert("refused"))
    eventually(lambda: len({entry["node"] for entry in recorded(installation, "failed")}) == 3, "all fail")
    for node in installation:
        node.api.reload()
    assert main([f"--alertmanager.url={installation.url}", "ack", "case=refused", "--author=ada"]) == 0
    eventually(lambda: recorded(installation, "silenced"), "a flush finds the acknowledgement")
    return installation


@pytest.mark.parametrize(
    ("view", "lines"),
    [("group?receiver=people&filter=case%3Drefused", ".history li"), ("history", ".entries li")],
)
def test_a_failure_and_an_acknowledgement_are_shown_once_with_their_nodes(
    troubled: Installation, page: Page, view: str, lines: str
) -> None:
    page.goto(f"{troubled.url}/#/{view}")
    expect(page.locator(lines, has_text="alert fired")).to_be_visible()
    (failure,) = page.locator(lines, has_text="status code 503").all()
    expect(failure).to_contain_text(NODES)
    (acknowledgement,) = page.locator(lines, has_text="ada").all()
    expect(acknowledgement).to_contain_text(re.compile("1 alert acknowledged by ada, until .* · am-1"))


def test_a_reload_of_all_nodes_is_shown_once(troubled: Installation, page: Page) -> None:
    page.goto(f"{troubled.url}/#/history")
    expect(page.locator(".entries li", has_text="configuration was loaded")).to_contain_text([NODES])


def test_a_terminal_gets_each_line_once_and_a_pipe_gets_all_entries(
    troubled: Installation, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def lines(word: str, *, is_terminal: bool) -> list[str]:
        monkeypatch.setattr("sys.stdout.isatty", lambda: is_terminal)
        main([f"--alertmanager.url={troubled.url}", "history"])
        return [line for line in capsys.readouterr().out.splitlines() if word in line]

    for word in ("status code 503", "reloaded"):
        (joined,) = lines(word, is_terminal=True)
        assert joined.endswith("[am-0, am-1, am-2]")
        assert lines(word, is_terminal=False)[-1].endswith(("[am-0]", "[am-1]", "[am-2]"))
    assert len(lines("by ada", is_terminal=True)) == 1
    assert len(lines("by ada", is_terminal=False)) == 2


def test_the_failure_of_a_fallback_is_marked_as_that(troubled: Installation, page: Page) -> None:
    failed = recorded(troubled, "failed")[0] | {"fallbackFor": "pager"}
    page.route("**/history?*", lambda route: route.fulfill(json={"entries": [failed], "next": None}))
    page.goto(f"{troubled.url}/#/history")
    assert "could not be notified as the fallback of pager: " in page.locator(".entries li").inner_text()


def test_an_outage_reads_since_its_first_failure_and_counts_as_one_group(
    troubled: Installation, page: Page
) -> None:
    page.goto(f"{troubled.url}/#/history?filter=case%3Drefused")
    failure = page.locator(".entries li", has_text="status code 503")
    expect(failure).to_contain_text(re.compile(r"\(at least \d+ attempts since \d\d:\d\d\)"))
    expect(failure.locator("time").last).to_have_attribute("datetime", recorded(troubled, "failed")[-1]["at"])
    expect(page.locator(".time-line .failed text")).to_have_text("Groups with failed attempts1")


def test_a_group_names_both_alerts_of_an_entry_when_only_one_is_left(
    troubled: Installation, page: Page
) -> None:
    troubled.sink.forget_plan()
    pair = [alert("pair", instance=name) for name in ("db1", "db2")]
    troubled.post_alerts([*pair])
    eventually(lambda: "db2" in json.dumps(recorded(troubled, "fired")), "their start is recorded")
    troubled.post_alerts([ended(pair[0])])
    page.goto(f"{troubled.url}/#/group?receiver=people&filter=case%3Dpair")
    expect(page.locator(".about .facts")).to_contain_text("1 alert")
    expect(page.locator(".history .ended")).to_contain_text("instance db1")
    for name in ("db1", "db2"):
        expect(page.locator(".history .fired", has_text=f"instance {name}")).to_have_count(1)


def test_what_is_typed_is_what_the_entries_the_chart_and_the_address_mean(
    troubled: Installation, visitor: Visitor
) -> None:
    troubled.post_alerts([alert("found", alertname="Lagging", instance="db7")])
    eventually(lambda: "db7" in json.dumps(recorded(troubled, "fired")), "its start is recorded")
    page = visitor.open(f"{troubled.url}/#/history?show=fired")
    page.set_viewport_size({"width": 1280, "height": 900})
    field, lines = page.get_by_label("Search the history"), page.locator(".entries > .fired")
    expect(lines.filter(has_text="refused")).to_have_count(1)
    field.press_sequentially("DB7")
    expect(lines).to_contain_text(["Lagging"])
    expect(lines).to_have_count(1)
    expect(page.locator(".time-line .fired .sum")).to_have_text("1")
    page.get_by_role("link", name="Week").click()
    expect(page.get_by_role("heading", name="Noisiest alerts of the last week")).to_be_visible()
    page.go_back()
    expect(page.get_by_role("heading", name="Noisiest alerts of the last day")).to_be_visible()
    expect(field).to_have_value("DB7")
    colleague = visitor.open(page.url.replace(troubled.url, troubled.api.base_url))
    expect(colleague.locator(".entries > .fired")).to_contain_text(["Lagging"])
    expect(colleague.locator(".entries > .fired")).to_have_count(1)
    assert visitor.errors == []

    field.fill('case=~"("')
    expect(page.get_by_role("alert")).to_contain_text("The history cannot be shown")
    expect(lines).to_be_hidden()
    field.fill("@receiver=nobody")
    expect(page.get_by_role("alert")).to_contain_text("names no receiver. There are people.")
    expect(page.get_by_text("The history has no such entry")).to_be_visible()
    with page.expect_request(re.compile(r"history\?.*receiver=.*PEOPLE")):
        field.fill("db7 @receiver=PEOPLE")
    expect(lines).to_have_count(1)


def test_a_gap_is_shown_however_many_events_of_nodes_have_followed(
    troubled: Installation, page: Page
) -> None:
    gap = {"id": "1", "at": in_seconds(-60), "event": "damaged", "node": "am-1", "alerts": []}
    gap |= {"sentence": "The history of am-1 has a gap."}

    def answer(route: Route) -> None:
        """The gap lies beyond the page of a query that also asks for reloads."""
        is_of_gaps = "event=damaged" in route.request.url and "event=reloaded" not in route.request.url
        route.fulfill(json={"entries": [gap] if is_of_gaps else [], "next": None})

    page.route("**/history?*", answer)
    page.goto(f"{troubled.url}/#/history?show=failed")
    expect(page.locator(".entries > .gap")).to_contain_text(["am-1 has a gap"])
    expect(page.locator(".time-line .gap")).to_have_count(1)
