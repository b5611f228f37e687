"""What the page says of three nodes while one thing after the other goes wrong. The tests follow each other."""

import re

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.e2e.api import alert, matcher, silence
from tests.support.sink import Answer
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .conftest import PHONE, Visitor
from .installation import Installation

FLAGS = ()
"""These nodes notice soon that one is lost."""


@pytest.fixture
def page(installation: Installation, visitor: Visitor) -> Page:
    """The page of the first node, whose clock can be put forward."""
    visitor.context.clock.install()
    return visitor.open(installation[0].api.base_url)


def expect_soon(page: Page, place: Locator, words: str, *, is_there: bool = True) -> None:
    """Let the page ask again and again, as it does every 15 seconds."""

    def shows() -> bool:
        page.clock.fast_forward(15_000)
        page.wait_for_timeout(300)
        return (words in place.inner_text()) == is_there

    eventually(shows, f"the page {'says' if is_there else 'no longer says'} {words!r}")


def test_the_page_names_the_installation_and_draws_who_shares_alerts_and_who_notifies_first(
    page: Page,
) -> None:
    expect(page.locator(".where")).to_have_text("Production 3 nodes")
    page.get_by_role("link", name="Status").click()
    expect(page.locator(".findings")).to_have_text("No node reports a problem.")
    expect(page.locator("#trouble")).to_be_empty()
    expect(page.locator(".picture line.shared")).to_have_count(3)
    expect(page.locator(".picture li")).to_contain_text(
        ["Notifies first. Gets alerts from am-1 and am-2.", "Notifies after 2 s", "Notifies after 4 s"]
    )
    expect(page.locator(".picture li")).to_have_count(3)
    expect(page.locator(".cluster")).not_to_contain_text("this node")


def test_a_silence_that_only_excludes_is_linked_and_its_matchers_stay_text(
    installation: Installation, page: Page
) -> None:
    api = installation[1].api
    silence_id = api.add_silence(silence(matcher("instance", "https://shop/", is_equal=False)))
    page.get_by_role("link", name="Status").click()
    findings = page.locator(".findings")
    expect_soon(page, findings, 'rule out: {instance!="https://shop/"}')
    expect(findings.get_by_role("link")).to_have_attribute("href", f"#/silences/{silence_id}")
    expect(page.locator("#trouble")).to_be_empty()
    api.expire_silence(silence_id)
    expect_soon(page, findings, "only excludes", is_there=False)


def test_a_failing_receiver_shows_on_every_view_until_it_works(
    installation: Installation, page: Page
) -> None:
    installation.sink.plan(*[Answer(503)] * 1000)
    installation.post_alert(alert("refused"))
    strip = page.locator("#trouble")
    expect_soon(page, strip, 'Notifications to "people" fail.')
    for view in ("Silences", "History", "Status"):
        page.get_by_role("link", name=view, exact=True).click()
        expect(page.get_by_role("heading", name=view)).to_be_visible()
        expect(strip).to_contain_text('Notifications to "people" fail.')
    expect(page.locator(".findings")).to_contain_text("unexpected status code 503")
    installation.sink.forget_plan()
    expect_soon(page, strip, "fail", is_there=False)


def test_a_failed_reload_and_another_configuration_show_at_another_node(
    installation: Installation, page: Page
) -> None:
    node = installation[1]
    config = node.config_file.read_text()
    node.config_file.write_text("route: {}")
    node.api.reload()
    expect_soon(page, page.locator("#trouble"), "A reload has failed on am-1.")
    node.config_file.write_text(config.replace("1h", "2h"))
    node.api.reload()
    expect_soon(page, page.locator("#trouble"), "problem. The nodes have different configurations. Details")
    node.config_file.write_text(config)
    node.api.reload()


def test_a_lost_node_shows_in_the_strip_and_in_the_drawing(installation: Installation, page: Page) -> None:
    installation[2].kill()
    expect_soon(page, page.locator("#trouble"), "The cluster has lost am-2.")
    page.get_by_role("link", name="Details").click()
    expect(page.get_by_role("heading", name="2 of 3 nodes")).to_be_visible()
    expect(page.locator(".picture g.lost")).to_contain_text("am-2")
    expect(page.locator(".picture li.lost")).to_contain_text("Lost since")
    expect(page.locator(".picture line.shared")).to_have_count(1)


def test_the_history_draws_and_lists_all_that_for_the_whole_cluster(
    installation: Installation, page: Page
) -> None:
    installation[0].api.post_alerts(*(alert("loud", alertname="Loud", instance=name) for name in "abc"))
    installation[0].api.add_silence(silence(matcher("case", "hushed")))
    installation[0].api.post_alerts(alert("hushed"))
    installation.sink.wait_for("loud")
    page.get_by_role("link", name="History").click()
    for words in ("Loud\t3\t3\t1", "1 alert silenced by night watch"):
        expect_soon(page, page.locator("#view"), words)
    expect(page.locator("#view")).to_contain_text("am-2 could not be asked")
    expect(page.locator("#view")).to_contain_text("The shaded time before")
    for drawn in (
        ".fired rect",
        ".notified rect",
        ".failed rect",
        ".muted rect",
        "circle.bad",
        "circle.usual",
    ):
        expect(page.locator(f".time-line {drawn}").first).to_be_visible()
    page.get_by_role("link", name="Nodes").click()
    expect(page.locator(".entries .reloaded").last).to_contain_text(
        re.compile("a reload failed.* · am-1", re.DOTALL)
    )
    expect(page.locator(".entries .started")).to_have_count(2)  # The lost node cannot be asked.
    expect(page.locator(".entries .lost")).to_contain_text("am-2")
    page.get_by_role("link", name="Week").click()
    expect(page.get_by_role("heading", name="Noisiest alerts of the last week")).to_be_visible()
    page.get_by_role("link", name="Fired").click()
    expect(page.locator(".entries .reloaded")).to_have_count(0)
    page.get_by_label("Search the history").fill("lou")
    page.keyboard.press("Enter")
    expect(page.locator(".noisiest tbody th")).to_have_text(["Loud"])
    expect(page.locator(".entries > li")).to_contain_text(["Loud 3 alerts fired"])
    page.locator(".step").first.click()
    expect(page.get_by_text("no such entry in this time")).to_be_visible()


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
def test_axe_finds_nothing_in_the_views_of_all_that(installation: Installation, browser: Browser) -> None:
    api = installation[0].api
    notes = {"amfast_repeat": "daily 02:00-04:00 UTC", "amfast_until": "2100-01-01"}
    recurring = api.add_silence(silence(matcher("a", "b"), starts_in_s=3000) | {"annotations": notes})
    views = {"history": ".step", "status": ".lost", "plan": ".again", f"silences/{recurring}/edit": ".days"}
    with browser.new_context(viewport=PHONE, bypass_csp=True) as context:
        page = context.new_page()
        for address, mark in views.items():
            page.goto(f"{api.base_url}/#/{address}")
            page.locator(mark).first.wait_for()
            page.locator("#trouble .strip").wait_for()
            for scheme in ("light", "dark"):
                page.emulate_media(color_scheme=scheme)
                assert faults(page) == [], (address, scheme)
