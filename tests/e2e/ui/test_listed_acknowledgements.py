"""Acknowledgements stand apart from other silences, and long matchers are folded."""

import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.e2e.api import in_seconds, matcher, silence
from tests.support.reference import OurAlertmanager

PODS = [f"checkout-service-7d9f8c6b5d-{number:03}.shop.example" for number in range(230)]
"""These are more than one silence can name, and longer than a proxy lets an address be."""
LISTED_PODS = {"name": "pod", "value": "|".join(PODS), "isRegex": True}


@pytest.fixture
def node(tmp_path: Path) -> Iterator[OurAlertmanager]:
    with closing(OurAlertmanager(tmp_path, "{route: {receiver: db}, receivers: [{name: db}]}")) as node:
        node.post_alerts([{"labels": {"alertname": "Crash", "team": "shop", "pod": pod}} for pod in PODS])
        yield node


def acknowledge(node: OurAlertmanager, page: Page) -> None:
    assert page.request.post(
        f"{node.url}/api/v2/acknowledgements?filter=team=shop", data={"createdBy": "ada"}
    ).ok


def test_one_tap_is_one_row_whose_buttons_hold_for_all_its_alerts(node: OurAlertmanager, page: Page) -> None:
    acknowledge(node, page)
    page.goto(f"{node.url}/#/silences")
    rows = page.locator(".acknowledgements > li")
    page.get_by_role("button", name="+1 h").click()
    expect(rows).to_have_text([re.compile(r"230 alerts of Crash.*(4h 59m|5h) left.*230 firing")])
    page.get_by_role("button", name="Take back").click()
    page.mouse.move(0, 0)  # Under the mouse, the row keeps its place.
    expect(rows).to_have_count(0)
    page.get_by_role("button", name="Undo").click()
    expect(rows).to_have_text([re.compile("230 alerts of Crash")])
    page.get_by_role("link", name="Edit").click()
    page.get_by_label("Why").fill("Rolling back")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("heading", name="Covers 230 alerts now")).to_be_visible()
    expect(page.locator(".groups > li")).to_have_count(1)
    page.goto(f"{node.url}/#/silences")
    expect(rows).to_have_text([re.compile("230 alerts of Crash.*Rolling back")])


def test_those_of_karma_and_ended_ones_are_apart_too_and_are_found(node: OurAlertmanager, page: Page) -> None:
    acknowledge(node, page)
    page.request.delete(f"{node.url}/api/v2/acknowledgements?filter=pod={PODS[0]}")
    node.post_silence(silence(matcher("alertname", "Load")) | {"comment": "ACK! by karma"})
    page.goto(f"{node.url}/#/silences")
    titles = page.locator(".acknowledgements .title > a")
    expect(titles).to_have_text(["Alerts of Load", "229 alerts of Crash"])
    expect(page.locator("ul.silences > li")).to_have_count(0)
    page.get_by_label("Search silences").fill(f"pod={PODS[0]}")
    expect(titles).to_have_count(0)
    page.get_by_role("button", name="expired 1").click()
    page.get_by_role("link", name="Goes on for 229 alerts").click()
    expect(page.get_by_role("heading", name="229 alerts of Crash")).to_be_visible()


def test_a_long_matcher_is_folded_and_goes_into_no_address(node: OurAlertmanager, page: Page) -> None:
    addresses: list[str] = []
    page.on("request", lambda request: addresses.append(request.url))
    node.post_silence(silence(LISTED_PODS))
    page.goto(f"{node.url}/#/silences")
    page.get_by_role("link", name="(230 values)").click()
    expect(page.get_by_role("heading", name="Covers 230 alerts now")).to_be_visible()
    page.get_by_role("link", name="Edit").click()
    expect(page.locator(".covers")).to_have_text("Covers 230 alerts now.")
    expect(page.get_by_text(PODS[-1])).to_be_hidden()
    page.get_by_text("(230 values)").click()
    expect(page.get_by_text(PODS[-1])).to_be_visible()
    assert max(map(len, addresses)) < 8000


def test_the_form_counts_a_heartbeat_that_it_would_silence(node: OurAlertmanager, page: Page) -> None:
    node.post_alerts([{"labels": {"alertname": "Watchdog", "team": "shop"}}])
    page.goto(f"{node.url}/#/silences/new?filter=team%3Dshop")
    expect(page.locator(".covers")).to_contain_text("Covers 231 alerts now: Crash, Watchdog")


def test_the_plan_folds_matchers_and_ends_a_running_window(node: OurAlertmanager, page: Page) -> None:
    schedule = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": in_seconds(10 * 86400)[:10]}
    node.post_silence(silence(LISTED_PODS) | {"annotations": schedule})
    page.goto(f"{node.url}/#/plan")
    expect(page.locator(".week .label").first).to_contain_text("(230 values)")
    expect(page.locator(".week button")).to_have_text(["End this window", *["Change"] * 6])
    page.get_by_role("button", name="End this window").click()
    expect(page.locator("#notices")).to_contain_text("The window ends in two seconds: pod=~")
