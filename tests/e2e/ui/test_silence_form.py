"""The silence that the form makes is the one that was typed and is shown, or none is made."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from amfast.matching.matcher import MatcherMode, parse_matchers
from tests.e2e.api import call
from tests.e2e.ui.browser_time import go_by_browser_time
from tests.e2e.ui.conftest import Visitor
from tests.support.reference import OurAlertmanager

CONFIG = "{route: {receiver: db, group_by: [alertname]}, receivers: [{name: db}]}"
FORM = "/#/silences/new?filter=alertname%3DDiskFull"
NOW = datetime(2040, 1, 1, 12, tzinfo=UTC)
"""Where the clock of the browser stands, for the tests that compare times."""


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OurAlertmanager]:
    node = OurAlertmanager(tmp_path_factory.mktemp("node"), CONFIG)
    ends = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    labels = [{"alertname": "DiskFull", "instance": f"db{number}"} for number in (1, 2, 3)]
    labels += [{"alertname": "HostDown", "instance": f"web{number}", "zone": "a"} for number in range(101)]
    node.post_alerts([{"labels": one, "endsAt": ends} for one in labels])
    yield node
    node.close()


@pytest.fixture
def node(running: OurAlertmanager, visitor: Visitor) -> OurAlertmanager:
    """A node without silences, and a browser that knows the name of its user."""
    for silence in silences(running):
        running.expire_silence(silence["id"])
    visitor.context.add_init_script("if (location.host) localStorage.setItem('defaultCreator', 'mara')")
    return running


def silences(node: OurAlertmanager) -> list[dict[str, Any]]:
    listed = json.loads(call("GET", f"{node.url}/api/v2/silences")[1])
    return [one for one in listed if one["status"]["state"] != "expired"]


def add_silence(node: OurAlertmanager, start: datetime, **more: object) -> str:
    """Add a silence for an hour."""
    times = {"startsAt": start.isoformat(), "endsAt": (start + timedelta(hours=1)).isoformat()}
    matchers = [{"name": "alertname", "value": "DiskFull", "isRegex": False}]
    return node.post_silence({"matchers": matchers, "createdBy": "mara", "comment": "c", **times, **more})


def send(page: Page) -> None:
    page.locator("form.silence [type=submit]").click()


def made(node: OurAlertmanager, page: Page) -> dict[str, Any]:
    """The only silence of the node, once the page has said that it is there."""
    expect(page.locator("#notices")).to_contain_text(re.compile("Silenced until|Planned from"))
    (silence,) = silences(node)
    return silence


def labels_of(silence: dict[str, Any]) -> dict[str, str]:
    return {one["name"]: one["value"] for one in silence["matchers"]}


def times_of(silence: dict[str, Any]) -> tuple[datetime, datetime]:
    return datetime.fromisoformat(silence["startsAt"]), datetime.fromisoformat(silence["endsAt"])


def expect_refusal(node: OurAlertmanager, page: Page, label: str, message: str) -> None:
    send(page)
    field = page.get_by_label(label, exact=True)
    expect(page.get_by_role("alert")).to_contain_text(message)
    expect(field).to_have_accessible_description(page.get_by_role("alert").inner_text())
    expect(field).to_be_focused()
    assert silences(node) == []


def test_the_only_matcher_needs_no_add_and_enter_in_another_field_sends_it(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(f"{node.url}/#/silences/new")
    expect_refusal(node, page, "Another matcher", "needs a matcher")
    page.keyboard.type("instance=“db1”")
    page.get_by_label("Your name").press("Enter")
    assert labels_of(made(node, page)) == {"instance": "db1"}


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_silence_that_is_edited_or_made_again_gets_the_typed_matcher_and_keeps_its_annotations(
    node: OurAlertmanager, page: Page, has_ended: bool
) -> None:
    known = add_silence(node, datetime.now(UTC), annotations={"ticket": "OPS-1"})
    if has_ended:
        node.expire_silence(known)
    page.goto(f"{node.url}/#/silences/{known}/edit")
    page.get_by_label("Another matcher").fill("instance=db1")
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    send(page)
    silence = made(node, page)
    assert labels_of(silence) == {"alertname": "DiskFull", "instance": "db1"}
    assert silence["annotations"] == {"ticket": "OPS-1"}


def test_text_that_is_no_matcher_holds_the_silence_back_until_it_is_corrected(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(node.url + FORM)
    field = page.get_by_label("Another matcher")
    for text, message in {"db1": 'as in instance="db-1"', 'instance="db1': "closing quote"}.items():
        field.fill(text)
        expect(page.locator(".covers")).to_contain_text("Not counted")
        expect_refusal(node, page, "Another matcher", message)
    field.fill("instance=db")
    expect(page.get_by_role("alert")).to_have_count(0)
    page.get_by_role("option", name="instance=db2").click()
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    send(page)
    assert labels_of(made(node, page)) == {"alertname": "DiskFull", "instance": "db2"}


AS_THE_NODE = [
    *('a="b"', "a=b", " a = b ", '{a="b", c!~"d|e",}', "a!=b,c=~d.*", 'a=""', '"a.b"="c"', "größe=1"),
    *(r'a="\"b\" \\ \n"', r'a=~"\d+\.x"', r"a=~db\d+", r"a=~db\\d+", 'a="b, c=d}"', 'a="“b”"', "a=db:9100"),
    *('a\xa0=\xa0"b\xa0c"', "a=/~b"),
]
AS_MEANT = {
    **dict.fromkeys(("a=“b”", "a=”b”", "a=„b“", "a=«b»", 'a=“b"', "a='b'", "a=\u2018b\u2019"), 'a="b"'),
    **dict.fromkeys(('a=="b"', "a == b", "a=\xa0b\xa0"), 'a="b"'),
    **dict.fromkeys(("a=b c=d", 'a="b" c="d"', "{a=“b”,\xa0c=“d”}"), 'a="b", c="d"'),
}
"""The node refuses these, or takes quotes and further matchers for a part of the value."""
NO_MATCHERS = [
    *("a", "a=", "a!=", "a=,b=c", "=b", 'a="b', 'a="b”', "a=“b", 'a=b"', "a=`b`", "a: b", "a=b,c", "a=b=c"),
    *('a="b" please', "a!=b please", "a=b or c=d", 'a="b";c="d"', "a=b;c=d", 'a="b"c', "a=b\u200b", "(a=b)"),
    *("a===b", "a==~b", "a= ~b", "a=!b", "a~=b", "a!==b", "a>=5", "a=~b{2}", "a=~b{1,2}", 'up{a="b"}'),
    *('{a="b"', '{a="b",', 'a="b"}', '{a="b"} c', '{a="b"} {c="d"}', "{"),
]


def by_the_node(text: str) -> list[dict[str, object]]:
    """The matchers that the node makes of a text, as a silence has them."""
    return [
        {
            "name": one.name,
            "value": one.value,
            "isRegex": one.pattern is not None,
            "isEqual": not one.negative,
        }
        for one in parse_matchers(text, MatcherMode.FALLBACK)
    ]


def test_matchers_are_read_as_the_node_reads_them_or_as_they_are_meant_or_not_at_all(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(node.url)
    wanted = {text: by_the_node(text) for text in AS_THE_NODE}
    wanted |= {text: by_the_node(meant) for text, meant in AS_MEANT.items()}
    read = """async (texts) => {
      const { readMatchers, toSilence } = await import("/page/common/matchers.js");
      return texts.map(readMatchers).map(({ matchers, unread }) => (unread ? null : matchers.map(toSilence)));
    }"""
    texts = [*wanted, *NO_MATCHERS]
    assert dict(zip(texts, page.evaluate(read, texts), strict=True)) == wanted | dict.fromkeys(NO_MATCHERS)


def test_a_duration_that_cannot_be_read_holds_the_silence_back_until_it_is_corrected(
    node: OurAlertmanager, page: Page
) -> None:
    go_by_browser_time(page)
    page.clock.set_fixed_time(NOW)
    page.goto(node.url + FORM)
    field = page.get_by_label("Duration")
    for text, message in {
        "1 month": "30d",
        "2 Stunden": "2h",
        "90": "unit",
        "9" * 90 + "w": "too far",
        "9" * 400 + "w": "too long",
    }.items():
        field.fill(text)
        page.locator("#zone").click()  # which writes the times anew
        expect_refusal(node, page, "Duration", message)
        expect(field).to_have_value(text)
    field.fill("1d 2h 30 min")
    field.press("Enter")
    assert times_of(made(node, page)) == (NOW, NOW + timedelta(days=1, hours=2, minutes=30))


def test_the_field_for_the_duration_takes_a_time_too(node: OurAlertmanager, page: Page) -> None:
    go_by_browser_time(page)
    page.clock.set_fixed_time(NOW)
    page.goto(node.url + FORM)
    field = page.get_by_label("Duration")
    for text, message in {"1:30": "until 1:30", "2h ago": "past", "0h": "Choose one after"}.items():
        field.fill(text)
        expect_refusal(node, page, "Duration", message)
    field.fill("tomorrow 09:00 UTC")
    field.press("Enter")
    assert times_of(made(node, page)) == (NOW, NOW + timedelta(hours=21))


def hold_readings(page: Page, text: str) -> list[Route]:
    """The requests to read this text wait in the list."""
    held: list[Route] = []
    page.route(re.compile(rf"/api/v2/time\?text={text}&"), lambda route: held.append(route))  # noqa: PLW0108 - which looks at its arguments
    return held


def test_a_late_reading_of_an_older_text_is_not_shown(node: OurAlertmanager, page: Page) -> None:
    go_by_browser_time(page)
    page.clock.set_fixed_time(NOW)
    held = hold_readings(page, "2h")
    page.goto(node.url + FORM)
    in_utc = page.locator(".end .facts:visible")
    expect(in_utc).to_have_text("2040-01-01 16:00 UTC")
    page.get_by_label("Duration").fill("2h")
    expect(page.get_by_label("End", exact=True)).to_have_value("")
    expect(in_utc).to_have_count(0)
    page.get_by_label("Duration").fill("3h")
    expect(in_utc).to_have_text("2040-01-01 15:00 UTC")
    with page.expect_event("requestfinished", lambda request: "text=2h" in request.url):
        held[0].continue_()
    page.evaluate("fetch('api/v2/user').then((answer) => answer.text())")  # It is answered later.
    expect(in_utc).to_have_text("2040-01-01 15:00 UTC")


def test_a_duration_that_is_changed_while_the_node_reads_it_is_not_saved(
    node: OurAlertmanager, page: Page
) -> None:
    held = hold_readings(page, "2h")
    page.goto(node.url + FORM)
    page.get_by_label("Duration").fill("2h")
    send(page)
    expect(page.locator("form.silence [type=submit]")).to_be_disabled()
    page.get_by_label("Duration").fill("3h")
    for route in held:
        route.continue_()
    expect(page.get_by_text("edited while it was being read")).to_be_visible()
    assert silences(node) == []
    send(page)
    starts, ends = times_of(made(node, page))
    assert round((ends - starts) / timedelta(hours=1)) == 3


@pytest.mark.parametrize(("label", "text"), [("Duration", "2h"), ("End", "2040-01-01T12:00")])
def test_without_a_node_the_form_shows_no_time_and_saves_once_one_is_back(
    node: OurAlertmanager, visitor: Visitor, label: str, text: str
) -> None:
    page = visitor.open(node.url + FORM)
    in_utc = page.locator(".end .facts:visible")
    expect(in_utc).to_contain_text("UTC")
    page.route("**/api/v2/time?*", lambda route: route.abort())
    page.get_by_label(label, exact=True).fill(text)
    failure = "The time cannot be read. The server cannot be reached."
    expect(in_utc).to_have_text(failure)
    expect(page.get_by_label("End" if label == "Duration" else "Duration", exact=True)).to_have_value("")
    send(page)
    expect(page.locator("form .problem:visible")).to_have_text(f"{failure} Nothing was changed.")
    assert silences(node) == []
    page.unroute_all()
    expect(in_utc).to_contain_text("UTC")
    send(page)
    made(node, page)


def test_a_duration_counts_from_when_the_silence_is_sent(node: OurAlertmanager, page: Page) -> None:
    go_by_browser_time(page)
    page.clock.set_fixed_time(NOW)
    page.goto(node.url + FORM)
    page.get_by_label("Duration").fill("10m")
    page.get_by_label("Why").fill("Written slowly")
    page.clock.set_fixed_time(NOW + timedelta(minutes=9))
    send(page)
    assert times_of(made(node, page)) == (NOW + timedelta(minutes=9), NOW + timedelta(minutes=19))


def test_a_silence_that_begins_later_keeps_its_start_and_a_duration_counts_from_there(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(f"{node.url}/#/silences/{add_silence(node, NOW)}/edit")
    expect(page.get_by_label("Duration")).to_have_value("1h")
    page.get_by_label("Duration").fill("2h")
    send(page)
    assert times_of(made(node, page)) == (NOW, NOW + timedelta(hours=2))


def test_a_silence_that_begins_later_does_so_too_when_its_expiry_is_undone(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(f"{node.url}/#/silences/{add_silence(node, NOW)}")
    page.get_by_role("button", name="Expire").click()
    with page.expect_response(lambda response: response.request.method == "POST"):
        page.get_by_role("button", name="Undo").click()
    assert [times_of(one) for one in silences(node)] == [(NOW, NOW + timedelta(hours=1))]


def test_an_end_is_taken_in_the_zone_that_is_shown_and_refused_if_it_never_comes(
    node: OurAlertmanager, browser: Browser
) -> None:
    with browser.new_context(timezone_id="America/New_York") as context:
        page = context.new_page()
        page.goto(node.url + FORM)
        page.get_by_label("Your name").fill("mara")
        end = page.get_by_label("End", exact=True)
        ends = {
            "2020-01-01T12:00": "past",
            "2040-03-11T02:30": "clocks",
            "2040-11-04T01:30": "put back",
            "20400-01-01T12:00": "too far",
        }
        for text, message in (ends | {"": "date and time"}).items():
            end.fill(text)
            expect_refusal(node, page, "End", message)
        end.fill("2040-07-01T12:00")
        other = context.new_page()
        other.goto(node.url)
        other.locator("#zone").click()
        expect(page.locator("#zone")).to_have_text("UTC")
        expect(end).to_have_value("2040-07-01T16:00")
        send(page)
        assert times_of(made(node, page))[1] == datetime(2040, 7, 1, 16, tzinfo=UTC)


LINKS = {
    "filter=a%3Db&filter=c%3Dd": 'a="b" c="d"',
    "filter=" + quote('path="/a%3Db%25"'): 'path="/a%3Db%25"',
    "filter=a%3D%2522b%2522": 'a="b"',
    "filter=a=%22100%%22": 'a="100%"',
    "filter=a%3D%22Disk+%28sda%29+is+full.+Look%22": 'a="Disk (sda) is full. Look"',
    r'filter=a!~"db\d+"': r'a!~"db\\d+"',
}


def test_the_matchers_of_a_link_arrive_all_and_unchanged(node: OurAlertmanager, page: Page) -> None:
    page.goto(node.url)
    read = """async (links) => {
      const { readAddress } = await import("/page/common/address.js");
      const { writeMatcher } = await import("/page/common/matchers.js");
      return links.map((link) => readAddress(`#/silences/new?${link}`).matchers.map(writeMatcher).join(" "));
    }"""
    assert dict(zip(LINKS, page.evaluate(read, list(LINKS)), strict=True)) == LINKS


def test_a_link_that_is_read_in_part_offers_no_silence_and_has_to_be_corrected_in_the_form(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(f"{node.url}/#/alerts?filter=alertname%3DDiskFull,db1")
    expect(page.locator(".row")).to_have_count(1)
    expect(page.get_by_role("link", name="Silence these")).to_have_count(0)
    cut_off = '{alertname="DiskFull",'
    for text, unread in {cut_off: cut_off, '{alertname="DiskFull", instance:db1}': "instance:db1"}.items():
        page.goto(f"{node.url}/#/silences/new?filter={quote(text)}")
        expect(page.get_by_role("alert")).to_contain_text(f"cannot be read: {unread}")
        expect(page.locator(".covers")).to_contain_text("Not counted")
        expect_refusal(node, page, "Another matcher", unread)
    page.get_by_label("Another matcher").fill("instance=db1")
    send(page)
    assert labels_of(made(node, page)) == {"alertname": "DiskFull", "instance": "db1"}


def test_a_part_of_a_link_that_a_silence_cannot_have_is_left_out_only_with_consent(
    node: OurAlertmanager, page: Page
) -> None:
    for part in ("matcher=instance=db1", "duration=2h"):
        for query in (f"{part}&filter=alertname=DiskFull", f"filter=alertname=DiskFull&comment=c&{part}"):
            page.goto("about:blank")
            page.goto(f"{node.url}/#/silences/new?{query}")
            expect(page.get_by_role("alert")).to_contain_text(part)
            send(page)
            expect(page.get_by_label("Go on without")).to_be_focused()
    assert silences(node) == []
    page.get_by_label("Go on without").check()
    send(page)
    assert made(node, page)["comment"] == "c"


@pytest.mark.parametrize("view", ["alerts", "group"])
def test_silence_these_takes_along_all_that_is_in_the_search_field(
    node: OurAlertmanager, page: Page, view: str
) -> None:
    page.goto(f"{node.url}/#/{view}?filter=alertname%3DHostDown")
    field = page.locator("input[role=combobox]")
    field.fill("zone=a")
    field.press("Enter")
    expect(page.locator(".chip").last).to_contain_text("zone")
    field.fill("web1 instance=“web10”")
    field.blur()
    page.get_by_role("link", name="Silence these").click()
    expect(page.locator("form.silence")).to_contain_text("matches your search for web1")
    send(page)
    assert labels_of(made(node, page)) == {"alertname": "HostDown", "zone": "a", "instance": "web10"}


def test_a_silence_after_a_search_by_a_word_needs_consent_only_where_it_covers_more(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(f"{node.url}{FORM}&search=db1")
    expect(page.get_by_role("alert")).to_contain_text("search=db1")
    page.get_by_label("Another matcher").fill("instance=db1")
    page.get_by_role("button", name="Add", exact=True).click()
    expect(page.get_by_label("Go on without")).to_have_count(0)
    page.get_by_role("button", name=re.compile("Without instance")).click()
    send(page)
    expect(page.get_by_label("Go on without")).to_be_visible()
    assert silences(node) == []
    page.goto(f"{node.url}/#/alerts?search=disk")
    page.locator(".row").hover()
    page.keyboard.press("s")
    expect(page.locator("form.silence")).to_contain_text("matches your search for disk")
    send(page)
    assert labels_of(made(node, page)) == {"alertname": "DiskFull"}


def test_a_late_reading_does_not_replace_an_end_that_is_being_typed(
    node: OurAlertmanager, page: Page
) -> None:
    held = hold_readings(page, "2h")
    page.goto(node.url + FORM)
    page.get_by_label("End", exact=True).fill("2040-01-01T12:00")
    expect(page.locator(".end .facts:visible")).to_contain_text("2040")  # Nor may this end come back.
    page.get_by_label("Duration").fill("2h")
    page.get_by_label("End", exact=True).press_sequentially("0109")
    with page.expect_event("requestfinished", lambda request: "text=2h" in request.url):
        held[0].continue_()
    page.evaluate("fetch('api/v2/user').then((answer) => answer.text())")  # It is answered later.
    assert page.get_by_label("End", exact=True).evaluate("(field) => field.validity.badInput")
    expect(page.get_by_label("Duration")).to_have_value("")


def test_a_browser_whose_zone_has_no_name_can_pick_an_end(node: OurAlertmanager, browser: Browser) -> None:
    with browser.new_context(timezone_id="Europe/Berlin") as context:
        context.add_init_script(
            "if (location.host) localStorage.setItem('defaultCreator', 'mara');"
            "Intl.DateTimeFormat.prototype.resolvedOptions = () => ({ timeZone: 'Etc/Unknown' });"
        )
        page = context.new_page()
        page.goto(node.url + FORM)
        page.get_by_label("End", exact=True).fill("2040-07-01T12:00")
        send(page)
        assert times_of(made(node, page))[1] == datetime(2040, 7, 1, 10, tzinfo=UTC)
