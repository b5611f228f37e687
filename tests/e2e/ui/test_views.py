"""The page in a browser, before a node with alerts."""

import re
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote_plus

import pytest
from playwright.sync_api import Page, expect

from .browser_time import pause
from .installation import Installation

CONFIG = """
route: {receiver: db, group_by: [alertname], routes: [{receiver: web, matchers: [team="web"]}]}
receivers: [{name: db}, {name: web}]
inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=info], equal: [cluster]}]
"""
MEMBERS = 1
MARKUP = "<img src=x onerror=\"document.title='run'\"> & <b>bold</b>"


def alert(name: str, severity: str, minutes: int = 5, **labels: str) -> dict[str, Any]:
    starts = datetime.now(UTC) - timedelta(minutes=minutes)
    return {
        "labels": {"alertname": name, "severity": severity, "cluster": "eu", **labels},
        "annotations": {"summary": f"{name} is bad", "runbook_url": f"https://runbooks.example.org/{name}"},
        "startsAt": starts.isoformat(),
        "generatorURL": "javascript:alert(1)",
    }


@pytest.fixture(scope="module")
def nodes(installation: Installation) -> Installation:
    installation.post_alerts(
        [
            alert("DiskWillFill", "warning", 90, instance="a"),
            alert("DiskWillFill", "warning", 30, instance="b"),
            alert("NodeDown", "critical", 12, team="web"),
            alert("BackupMissing", "info"),
            {"labels": {"alertname": "Odd", "path": MARKUP}, "annotations": {"summary": MARKUP}},
        ]
    )
    return installation


def test_the_worst_comes_first_with_its_summary_and_text_stays_text(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url)
    rows = page.locator(".row")
    expect(rows).to_have_count(3)
    expect(rows.first).to_contain_text("NodeDown")
    expect(rows.first).to_contain_text("NodeDown is bad")
    expect(rows.first).to_contain_text(re.compile(r"1[2-4]m"))
    expect(rows.nth(1)).to_contain_text("2 alerts")
    expect(rows.nth(2)).to_contain_text(MARKUP)
    expect(page).to_have_title(re.compile(r"^\(1\) Alerts"))
    expect(page.locator(".totals")).to_contain_text("1 inhibited")
    assert page.evaluate("document.documentElement.scrollWidth") == 390


def test_an_alert_without_a_summary_shows_its_labels(nodes: Installation, page: Page) -> None:
    bare = {"labels": {"alertname": "Bare", "instance": "db-7", "severity": "page"}}
    nodes.post_alerts([bare])
    page.goto(f"{nodes.url}/#/alerts?search=Bare")
    expect(page.locator(".row")).to_contain_text("instance db-7")
    expect(page.locator(".row time")).to_have_text(re.compile("just now|1m"))
    nodes.post_alerts([bare | {"endsAt": datetime.now(UTC).isoformat()}])


def test_an_alert_is_silenced_in_three_taps_and_that_can_be_undone(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url)
    page.evaluate("localStorage.setItem('defaultCreator', 'ops')")
    page.get_by_text("DiskWillFill", exact=True).click()
    expect(page.get_by_role("link", name="Runbook")).to_have_attribute(
        "href", "https://runbooks.example.org/DiskWillFill"
    )
    expect(page.get_by_text("Graph")).to_have_count(0)  # its address was none of a web page
    page.get_by_role("link", name="Silence 2 alerts…").click()
    expect(page.locator(".covers")).to_contain_text("Covers 2 alerts now: DiskWillFill")
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator(".row")).to_have_count(2)
    expect(page.locator(".totals")).to_contain_text("2 silenced")
    page.get_by_role("button", name="Undo").click()
    expect(page.locator(".row")).to_have_count(3)


def test_an_alert_is_silenced_with_the_keyboard_alone(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url)
    expect(page.locator(".row")).to_have_count(3)
    press = page.keyboard.press
    press("j")
    press("Enter")
    expect(page.get_by_role("heading", name="NodeDown")).to_be_visible()
    press("s")
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    press("Tab")
    press("Tab")
    press("Tab")
    page.keyboard.type("cluster=eu")
    expect(page.locator(".suggestion:visible")).to_have_count(1)
    press("Escape")  # closes the suggestions
    press("Escape")  # leaves the field
    press("Escape")
    expect(page.get_by_role("heading", name="NodeDown")).to_be_visible()
    press("s")
    page.get_by_label("Your name").focus()
    page.keyboard.type("ops")
    press("Enter")
    expect(page.locator(".row")).to_have_count(2)
    page.get_by_role("button", name="Undo").press("Enter")
    expect(page.locator(".row")).to_have_count(3)


def test_words_find_what_alerts_say_while_they_are_typed(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url)
    expect(page.locator(".row")).to_have_count(3)
    field = page.get_by_label("Filter")
    field.press_sequentially("IS bad")
    found = ["NodeDown", "DiskWillFill", "BackupMissing"]  # The last one is inhibited.
    expect(page.locator(".row strong")).to_have_text(found)  # nothing was entered
    field.press("Enter")
    expect(page.locator(".chip")).to_contain_text(["IS", "bad"])
    expect(page.locator(".row strong")).to_have_text(found)
    page.reload()
    expect(page.locator(".row strong")).to_have_text(found)
    page.locator(".chip").first.click()
    expect(page.locator(".chip")).to_contain_text(["bad"])


def test_labels_are_completed_with_the_keyboard(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url)
    field = page.get_by_role("combobox", name="Filter")
    options = page.locator(".suggestion:visible")
    field.press_sequentially("inst")
    expect(options).to_have_text(["instance 2 values"])
    field.press("ArrowDown")
    expect(page.get_by_role("listbox").get_by_role("option", selected=True)).to_have_count(1)
    field.press("Enter")
    expect(field).to_have_value("instance=")
    expect(options).to_have_text(["instance=a 1 alert", "instance=b 1 alert"])
    field.press("ArrowUp")
    field.press("Enter")
    expect(page.locator(".chip")).to_contain_text('instance="b"')
    expect(page.locator(".row")).to_have_text(re.compile("DiskWillFill.*1 alert"))
    field.press_sequentially("disk")
    expect(options).to_have_count(1)
    field.press("Escape")
    expect(options).to_have_count(0)
    expect(field).to_be_focused()


def test_a_late_answer_to_the_first_letter_leaves_room_for_the_one_to_the_whole_word(
    nodes: Installation, page: Page
) -> None:
    labels, held = "**/alerts/labels?*", []
    page.clock.install()
    page.goto(nodes.url)
    expect(page.locator(".row")).to_have_count(3)
    field = page.get_by_role("combobox", name="Filter")
    page.route(labels, lambda route: held.append(route), times=1)  # noqa: PLW0108 - which looks at its arguments
    pause(page)
    field.press_sequentially("i")
    with page.expect_request(labels):
        page.clock.run_for(100)
    field.press_sequentially("nst")
    with page.expect_response(labels) as late:
        held[0].continue_()
    late.value.finished()
    page.evaluate("fetch('api/v2/status').then((answer) => answer.text())")  # by then it has been taken in
    page.clock.run_for(100)
    expect(page.locator(".suggestion:visible")).to_have_text(["instance 2 values"])


def test_only_labels_of_alerts_that_are_shown_are_suggested_and_these_stay_while_a_matcher_is_typed(
    nodes: Installation, page: Page
) -> None:
    page.goto(f"{nodes.url}/#/alerts?filter=alertname%3D%22DiskWillFill%22")
    expect(page.locator(".row")).to_have_count(1)
    field = page.get_by_label("Filter")
    field.press_sequentially("instance!=")
    expect(page.locator(".suggestion:visible")).to_have_text(["instance!=a 1 alert", "instance!=b 1 alert"])
    expect(page.locator(".row")).to_have_count(1)
    field.fill("team")
    expect(page.locator(".suggestion:visible")).to_have_count(0)


def test_a_silence_says_how_many_alerts_it_covers_now(nodes: Installation, page: Page) -> None:
    times = {
        "startsAt": datetime.now(UTC).isoformat(),
        "endsAt": (datetime.now(UTC) + timedelta(hours=1)).isoformat(),
    }
    matchers = [{"name": "job", "value": "batch", "isRegex": False}]
    known = nodes.post_silence({"matchers": matchers, "createdBy": "me", "comment": "c", **times})
    page.goto(f"{nodes.url}/#/silences")
    expect(page.locator(".silences li")).to_contain_text("covers no alerts")
    nodes.post_alerts([alert("Batch", "warning", job="batch")])
    expect(page.locator(".silences li")).to_contain_text("covers 1 alert")
    nodes.expire_silence(known)
    nodes.post_alerts([alert("Batch", "warning", job="batch") | {"endsAt": datetime.now(UTC).isoformat()}])


def test_what_comes_and_what_others_silence_is_seen_without_a_reload(nodes: Installation, page: Page) -> None:
    page.goto(f"{nodes.url}/#/alerts?filter=team%3D%22late%22")
    expect(page.locator(".none")).to_have_text("No firing alert matches this.")
    nodes.post_alerts([alert("Late", "warning", team="late")])
    expect(page.locator(".row")).to_have_count(1)
    times = {
        "startsAt": datetime.now(UTC).isoformat(),
        "endsAt": (datetime.now(UTC) + timedelta(hours=1)).isoformat(),
    }
    matchers = [{"name": "team", "value": "late", "isRegex": False}]
    nodes.post_silence({"matchers": matchers, "createdBy": "me", "comment": "c", **times})
    expect(page.locator(".row.quiet")).to_contain_text("1 silenced")


def test_values_of_100_kb_leave_every_view_in_shape(nodes: Installation, page: Page) -> None:
    long = alert("Long", "warning", text="x" * 100_000)
    long["annotations"] = {"summary": "word " * 20_000, "description": "y" * 100_000}
    nodes.post_alerts([long])

    def size() -> list[int]:
        return page.evaluate("[document.documentElement.scrollWidth, document.documentElement.scrollHeight]")

    page.goto(f"{nodes.url}/#/alerts?search=Long")
    expect(page.locator(".row")).to_have_count(1)
    assert size() == [390, 844]
    page.locator(".row").click()
    expect(page.get_by_role("heading", name="Long")).to_be_visible()
    expect(page.get_by_role("link", name="Silence…")).to_be_in_viewport(ratio=1)
    page.locator(".deliveries tbody tr").first.wait_for()
    assert size()[0] == 390
    assert size()[1] < 3000
    page.get_by_role("link", name="Silence…").click()
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    assert size()[0] == 390
    nodes.post_alerts([long | {"endsAt": datetime.now(UTC).isoformat()}])


def test_a_group_says_how_many_alerts_are_silenced_and_its_history_tells_them_apart(
    nodes: Installation, page: Page
) -> None:
    times = {
        "startsAt": datetime.now(UTC).isoformat(),
        "endsAt": (datetime.now(UTC) + timedelta(hours=1)).isoformat(),
    }
    matchers = [{"name": "instance", "value": "a", "isRegex": False}]
    known = nodes.post_silence({"matchers": matchers, "createdBy": "mara", "comment": "c", **times})
    page.goto(nodes.url)
    page.get_by_text("DiskWillFill", exact=True).click()
    expect(page.locator(".by")).to_contain_text("1 of 2 silenced by mara until")
    fired = page.locator(".history li.fired")
    expect(fired).to_contain_text("2 alerts fired")
    expect(fired).to_contain_text("instance a")
    expect(fired).to_contain_text("instance b")
    nodes.expire_silence(known)


def test_a_notification_links_to_its_group(nodes: Installation, page: Page) -> None:
    name = "Disk is, full + 5%"
    nodes.post_alerts([alert(name, "warning")])

    def link(name: str) -> str:  # as the template in examples/templates/links.tmpl writes it
        return f"{nodes.url}/#/group?receiver=db&filter=alertname%3D%22{quote_plus(name)}%22%2C"

    page.goto(link(name))
    expect(page.get_by_role("heading", name=name)).to_be_visible()
    expect(page.get_by_role("link", name="Runbook")).to_be_visible()
    nodes.post_alerts([alert(name, "warning") | {"endsAt": datetime.now(UTC).isoformat()}])
    page.goto(link("Disk"))
    expect(page.get_by_role("heading", name="Not known to be resolved")).to_be_visible()


def test_what_holds_an_alert_back_has_its_name(nodes: Installation, page: Page) -> None:
    page.goto(f"{nodes.url}/#/alerts?inhibited=true&active=false")
    page.get_by_text("BackupMissing", exact=True).click()
    expect(page.locator(".by")).to_contain_text("It is inhibited by NodeDown: nobody is notified while")


def test_a_row_that_changes_under_a_finger_is_opened(nodes: Installation, page: Page) -> None:
    page.goto(f"{nodes.url}/#/alerts?filter=team%3D%22tap%22")
    nodes.post_alerts([alert("Tapped", "warning", team="tap")])
    row = page.locator(".row")
    row.hover()
    page.mouse.down()
    more = alert("Tapped", "warning", team="tap", instance="b")
    nodes.post_alerts([more])
    expect(row).to_contain_text("2 alerts")
    page.mouse.up()
    expect(page.get_by_role("heading", name="Tapped")).to_be_visible()
    ended = {"endsAt": datetime.now(UTC).isoformat()}
    nodes.post_alerts([more | ended, alert("Tapped", "warning", team="tap") | ended])


def test_all_groups_get_a_row_and_who_comes_back_is_where_they_were(nodes: Installation, page: Page) -> None:
    many = [alert(f"Many{number:02}", "warning", number, team="many") for number in range(40)]
    nodes.post_alerts(many)
    page.goto(f"{nodes.url}/#/alerts?filter=team%3D%22many%22")
    rows = page.locator(".row strong")
    expect(rows).to_have_text([one["labels"]["alertname"] for one in many])
    page.get_by_text("Many35", exact=True).scroll_into_view_if_needed()
    before = page.evaluate("scrollY")
    page.get_by_text("Many35", exact=True).click()
    expect(page.get_by_role("heading", name="Many35")).to_be_visible()
    page.go_back()
    expect(rows).to_have_count(40)
    expect(page.get_by_text("Many35", exact=True)).to_be_in_viewport()
    assert before > 1000
    nodes.post_alerts([one | {"endsAt": datetime.now(UTC).isoformat()} for one in many])


LINKS = {
    "": ("alerts", ""),
    "#/alerts?silenced=false&inhibited=false&muted=false&active=true&filter=%7Bseverity%3D%22critical%22%7D": (
        *("alerts", 'severity="critical"'),
    ),
    "#/alerts?filter=%7Balertname%3D%22A%22%2C%20cluster%3D%22eu-00%22%7D": (
        "alerts",
        'alertname="A" cluster="eu-00"',
    ),
    '#/alerts?filter=%7Balertname%3D"X"%7D': ("alerts", 'alertname="X"'),
    '#/alerts?filter={alertname="X"}': ("alerts", 'alertname="X"'),
    '#/alerts?filter=alertname%3D"X"%2C': ("alerts", 'alertname="X"'),
    "#/alerts?filter=%7Balertname%3D&quot;X&quot;%7D": ("alerts", 'alertname="X"'),
    "#/alerts?receiver=hook/#/silences/new?filter=%7Ba%3D%22b%22%7D": ("new", 'a="b"'),
    "#/alerts?filter=%7Ba%3D%22b%22%2C+cluster%3D%22Y%22%7D": ("alerts", 'a="b" cluster="Y"'),
    "#/alerts?filter=%7Balertname%3D%22X%22%2C%7D": ("alerts", 'alertname="X"'),
    "#/alerts?filter=%7Balertname%3DX%7D": ("alerts", 'alertname="X"'),
    "#/alerts?filter=%7B%22a.b%22%3D%22X%22%7D": ("alerts", '"a.b"="X"'),
    "#/alerts?filter=%257Balertname%253D%2522X%2522%257D": ("alerts", 'alertname="X"'),
    '#/alerts?filter={a=~".+", b="x&y"}': ("alerts", 'a=~".+" b="x&y"'),
    "#/alerts/": ("alerts", ""),
    "#/silences/6b1f": ("silence", ""),
    "#/silences/6b1f/edit": ("edit", ""),
    "#/status": ("status", ""),
    "#/settings": ("settings", ""),
}
"""Every form of a link that is met in public, and what it means."""


def test_links_are_read_in_all_the_ways_in_which_they_are_written_and_open_their_views(
    nodes: Installation, page: Page
) -> None:
    page.goto(nodes.url)
    read = """async (links) => {
      const { readAddress } = await import("/page/common/address.js");
      const { writeMatcher } = await import("/page/common/matchers.js");
      return links.map(readAddress).map(({ view, matchers }) => [view, matchers.map(writeMatcher).join(" ")]);
    }"""
    found = dict(zip(LINKS, map(tuple, page.evaluate(read, list(LINKS))), strict=True))
    assert found == LINKS
    for link, (view, matchers) in LINKS.items():
        if view in ("alerts", "new"):
            page.goto(f"{nodes.url}/{link}")
            expect(page.locator(f".view.{view} .chip")).to_have_count(matchers.count("="))
            expect(page.get_by_role("alert")).to_have_count(0)


def test_a_link_that_cannot_be_read_says_so_and_never_shows_everything(
    nodes: Installation, page: Page
) -> None:
    page.goto(f"{nodes.url}/#/alerts?filter=%7Bcluster%7D")
    expect(page.get_by_role("alert")).to_contain_text("cannot be read: cluster")
    expect(page.locator(".row")).to_have_count(0)


def test_a_fingerprint_leads_to_its_alert(nodes: Installation, page: Page) -> None:
    (wanted,) = [one for one in nodes.api.alerts() if one["labels"]["alertname"] == "NodeDown"]
    page.goto(f"{nodes.url}/#/alerts?filter=%7Bfingerprint%3D%22{wanted['fingerprint']}%22%7D")
    expect(page.locator(".row")).to_have_count(1)


def test_the_status_says_who_gets_an_alert(nodes: Installation, page: Page) -> None:
    page.goto(f"{nodes.url}/#/settings")  # which Alertmanager's page has
    page.get_by_label("Labels of an alert").fill('{alertname="X", team="web"}')
    page.get_by_role("button", name="Find").click()
    expect(page.locator(".taken")).to_have_text('team="web" → web gets it')
