"""A link leads to the values that its template has put into it, whether it has escaped them or not."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from urllib.parse import quote, quote_plus

import pytest
from playwright.sync_api import Page, expect

from tests.support.reference import OurAlertmanager

CONFIG = "{route: {receiver: db, group_by: ['...']}, receivers: [{name: db}]}"
PLAIN = (
    "v1.31.4+k3s1",
    "application/ld+json",
    "1 + 1",
    "https://shop.example.org/#/login",
    "https://shop.example.org/#/alerts?a=1&from=now&search=b+c",
    "R&D, 100% = all?",
    "Größe 磁盘",
    'say "hi" twice',
    "C:\\temp\\",
    'x{job="a"}',
    'up{job="a",q="b=c"} == 0',
)
"""A link alone shows what these values are, with or without escapes."""
AMBIGUOUS = (
    "g++",
    "a+b",
    "1.2.3 beta",
    "/a%2Fb?q=c%20d",
    "/a%2Fb ü",
    r"C:\new",
    r"\\host\share",
    "tab\there",
    r"CORP\nancy",
    'rate(x{a="b", c=~"d.+"}[5m]) > 1',
)
"""It takes a firing alert to tell these values from others with the same link."""


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OurAlertmanager]:
    node = OurAlertmanager(tmp_path_factory.mktemp("node"), CONFIG)
    ends = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    labels = [{"alertname": "Down", "target": value} for value in (*PLAIN, *AMBIGUOUS, "Disk full")]
    labels += [{"alertname": "Other", "target": "a b"}]
    node.post_alerts([{"labels": one, "endsAt": ends} for one in labels])
    yield node
    node.close()


def filters(value: str) -> list[str]:
    """The filter for a value in the much-copied button, with ``urlquery``, and in Alertmanager's own links."""
    inner = json.dumps(value, ensure_ascii=False)[1:-1]
    spellings = [quote_plus(inner), quote(inner, safe=""), quote_plus(value)]
    spellings += [value] if value.isprintable() else []
    return [f'%7Btarget%3D"{spelling}"%2C%20alertname%3D"Down"%7D' for spelling in dict.fromkeys(spellings)]


def read(page: Page, link: str) -> dict:
    """What the web UI makes of a link alone, after the browser has put its own escapes into it."""
    script = """async (link) => {
      const { readAddress } = await import("/page/common/address.js");
      return readAddress(new URL(link, location.href).hash);
    }"""
    return page.evaluate(script, link)


def test_values_comments_and_receivers_arrive_unchanged_without_an_alert_to_compare_with(
    node: OurAlertmanager, page: Page
) -> None:
    page.goto(node.url)
    for value in PLAIN:
        for text in filters(value):
            address = read(page, f"#/silences/new?filter={text}&comment=c")
            values = [matcher["value"] for matcher in address["matchers"]]
            assert (values, address["unread"], address["comment"]) == ([value, "Down"], "", "c"), text

    for comment in ("C++ & more, see https://wiki.example.org/#/alerts", "Disk (sda) is full. Look"):
        for text in (comment, quote(comment), quote_plus(comment)):
            assert read(page, f"#/silences/new?filter=a%3Db&comment={text}")["comment"] == comment
    assert read(page, f"#/silences/new?comment={quote('?q=%7Ba%7D')}")["comment"] == "?q=%7Ba%7D"
    for text, receiver in {r"c\+\+": r"c\+\+", quote_plus(r"db \(EU\) night"): r"db \(EU\) night"}.items():
        assert read(page, f"#/alerts?receiver={text}")["receiver"] == receiver

    # Of two links in a row, the second counts.
    address = read(page, '#/alerts?filter={a="b"}/#/silences/new?filter={url="https://x/#/y"}')
    assert (address["view"], address["matchers"][0]["value"]) == ("new", "https://x/#/y")


def test_a_firing_alert_decides_between_the_readings_of_a_value(node: OurAlertmanager, page: Page) -> None:
    page.goto(node.url)
    for value in (*AMBIGUOUS, "Disk full"):
        for text in filters(value):
            page.goto(f"{node.url}/#/nowhere")
            expect(page.locator(".covers")).to_have_count(0)
            page.goto(f"{node.url}/#/silences/new?filter={text}")
            expect(page.locator(".covers"), text).to_contain_text("Covers 1 alert now")


@pytest.mark.parametrize("view", ["alerts", "group"])
def test_the_list_and_a_group_read_a_value_as_the_form_does(
    node: OurAlertmanager, page: Page, view: str
) -> None:
    page.goto(f"{node.url}/#/{view}?filter={filters('a+b')[-1]}")
    expect(page.locator(".row" if view == "alerts" else "main h1")).to_contain_text("Down")
    expect(page.locator("main")).to_contain_text("a+b")
