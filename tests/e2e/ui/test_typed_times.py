"""The page has a node read typed times in the zone of the browser, however late that answers."""

from collections.abc import Iterator
from contextlib import closing
from datetime import datetime
from typing import Any

import pytest
from playwright.sync_api import Browser

from tests.e2e.ui.browser_time import go_by_browser_time
from tests.support.reference import OurAlertmanager
from tests.support.typed_times import TABLE

READ = """async ([now, cases]) => {
  const { readTime } = await import("/page/common/api.js");
  Date.now = () => Date.parse(now);
  const found = await Promise.all(cases.map(([text, side]) => readTime(text, side)));
  return found.map((one) => (one instanceof Date ? one.getTime() : one));
}"""
ONE_OF_EACH_ZONE = list({block["zone"]: block for block in reversed(TABLE["times"])}.values())
"""The page only passes the zone on. ``tests/unit/web/test_typed_time.py`` has a node read the whole table."""


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OurAlertmanager]:
    config = "{route: {receiver: db}, receivers: [{name: db}]}"
    with closing(OurAlertmanager(tmp_path_factory.mktemp("node"), config)) as node:
        yield node


def read(browser: Browser, node: OurAlertmanager, zone: str, now: str, cases: list[Any]) -> list[Any]:
    with closing(browser.new_context(timezone_id=zone)) as context:
        page = context.new_page()
        go_by_browser_time(page)
        page.goto(node.url)
        return list(page.evaluate(READ, [now, cases]))


@pytest.mark.parametrize("block", ONE_OF_EACH_ZONE, ids=lambda block: block["now"])
def test_a_time_has_one_meaning_or_is_refused(browser: Browser, node: OurAlertmanager, block: Any) -> None:
    found = read(browser, node, block["zone"], block["now"], block["cases"])
    for (text, side, expected), one in zip(block["cases"], found, strict=True):
        if expected.endswith("Z"):
            assert one == round(datetime.fromisoformat(expected).timestamp() * 1000), (text, side)
        else:
            assert expected in str(one), (text, side)


def test_a_duration_has_one_meaning_or_is_refused(browser: Browser, node: OurAlertmanager) -> None:
    cases = [[f"in {text}", "length"] for text, _ in TABLE["durations"]]
    found = read(browser, node, "UTC", "1970-01-01T00:00:00Z", cases)
    for (text, expected), one in zip(TABLE["durations"], found, strict=True):
        assert one == expected if isinstance(expected, int) else expected in str(one), text
