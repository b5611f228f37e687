"""The list and a large group on a laptop and on the wall."""

import re
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from tests.e2e.api import matcher, silence

from .accessibility import AXE, faults
from .browser_time import go_by_browser_time
from .installation import Installation
from .layout import BOX, measured

CONFIG = """
route:
  receiver: ops
  group_by: [alertname]
  routes:
  - {receiver: dba, matchers: [team=db]}
  - {matchers: [team=asleep], mute_time_intervals: [always], group_wait: 0s}
receivers: [{name: ops}, {name: dba}]
inhibit_rules: [{source_matchers: [alertname=HostDown], target_matchers: [alertname=Slow]}]
time_intervals: [{name: always, time_intervals: [{weekdays: ["sunday:saturday"]}]}]
"""
MEMBERS = 1
PODS = "/#/group?filter=alertname%3DCrashing"
LOUDNESS = """(badge) => {
  const { backgroundColor, color } = getComputedStyle(badge);
  const chroma = (text) => (([r, g, b]) => Math.max(r, g, b) - Math.min(r, g, b))(text.match(/\\d+/g));
  return [chroma(backgroundColor), chroma(color)];
}"""
"""This script gives how colourful the ground and the letters of a badge are."""


def alert(name: str, severity: str, minutes: int = 5, **labels: str) -> dict[str, Any]:
    return {
        "labels": {"alertname": name, "severity": severity, **labels},
        "annotations": {"summary": f"{name} is bad"},
        "startsAt": (datetime.now(UTC) - timedelta(minutes=minutes)).isoformat(),
    }


@pytest.fixture(scope="module")
def nodes(installation: Installation) -> Installation:
    installation.post_alerts(
        [
            *(alert("HostDown", "critical", 0, team="db", instance=f"db{number}") for number in (1, 2)),
            *(alert("Crashing", "warning", 200 - n, team="shop", pod=f"cart-{n}") for n in range(130)),
            *(alert(f"Many{n:02}", "info", n, team="many") for n in range(70)),
            alert("Trifle", "none"),
            alert("Backup", "critical", team="db"),
            alert("Slow", "info"),
            alert("Dozing", "info", team="asleep"),
        ]
    )
    installation.post_silence(silence(matcher("alertname", "Backup")))
    return installation


@pytest.fixture
def laptop(page: Page) -> Page:
    page.set_viewport_size({"width": 1440, "height": 860})
    return page


def test_a_low_row_names_its_hosts_and_draws_its_last_day_and_a_label_filters_or_excludes(
    nodes: Installation, laptop: Page
) -> None:
    laptop.goto(nodes.url)
    first = laptop.locator(".row").first
    expect(first.locator(".labels")).to_have_text("instance db1db2team db")
    expect(laptop.locator(".totals")).to_contain_text("1 of severity none")
    box = measured(first, BOX)
    assert box["width"] > 1380
    assert box["height"] < 45
    row = laptop.locator(".row", has_text="Crashing")
    expect(row.locator(".labels:has(.partial)")).to_contain_text(re.compile(r"pod (cart-\d+){3}"))
    # Its alerts had begun hours before the node's record.
    expect(row.locator(".hours svg > title")).to_contain_text(re.compile("^0 alerts began to fire since"))
    row = laptop.locator(".row", has_text="Many00")
    expect(row.locator(".hours svg > title")).to_contain_text(re.compile("^1 alert began to fire since"))
    expect(row.locator(".hours .fired")).to_have_attribute("x", "69")
    expect(row.locator(".hours .known")).to_have_attribute(
        "x", "69"
    )  # Earlier hours are not known to be quiet.
    expect(laptop.locator(".row", has_text="HostDown").locator(".hours svg > title")).to_contain_text(
        "2 alerts"
    )
    first.get_by_role("link", name="db2", exact=True).click()
    expect(laptop.locator(".row")).to_have_text([re.compile("HostDown.*instance db2.*1 alert")])
    laptop.go_back()
    expect(laptop.locator(".chip")).to_have_count(0)
    first.get_by_role("link", name="Hide instance=db2").click()
    expect(first).to_have_text(re.compile("HostDown.*instance db1.*1 alert"))
    first.get_by_role("link", name="instance db1").click(modifiers=["Alt"])
    expect(laptop.locator(".chip")).to_contain_text(['instance!="db2"', 'instance!="db1"'])
    expect(first).to_contain_text("Crashing")


def test_critical_is_the_loudest_colour_in_both_themes_and_the_zone_is_no_tab(
    nodes: Installation, laptop: Page
) -> None:
    laptop.goto(nodes.url)
    for scheme in ("light", "dark"):
        laptop.emulate_media(color_scheme=scheme)
        critical, *others = (
            measured(laptop.locator(f".badge.{name}").first, LOUDNESS)
            for name in ("critical", "warning", "info")
        )
        assert all(ground == 0 and letters < critical[0] for ground, letters in others), scheme
    expect(laptop.get_by_role("navigation")).not_to_contain_text("Local time")
    expect(laptop.get_by_role("button", name="Local time")).to_have_css("border-top-width", "1px")


def test_each_number_leads_to_its_alerts_and_a_search_explains_those_that_are_held_back(
    nodes: Installation, laptop: Page
) -> None:
    for number, name, meaning in (
        ("2 critical", "HostDown", "2 alerts"),
        ("1 silenced", "Backup", "silenced: somebody has turned notifications off"),
        ("1 inhibited", "Slow", "inhibited: nobody is notified while a more important alert fires"),
        ("1 muted", "Dozing", "muted: a time interval of the route holds notifications back"),
    ):
        laptop.goto(f"{nodes.url}/#/alerts")
        expect(laptop.locator(".row").nth(2)).to_be_visible()
        laptop.get_by_role("link", name=number, exact=True).click()
        also = ["Backup"] if "critical" in number else []  # It is silenced, and so is marked and comes last.
        expect(laptop.locator(".row strong")).to_have_text([name, *also])
        laptop.goto(f"{nodes.url}/#/alerts?search={name}")
        expect(laptop.locator(".chip")).to_contain_text([name])
        expect(laptop.locator(".row")).to_contain_text(meaning)


def test_states_receivers_and_columns_are_in_the_address(nodes: Installation, laptop: Page) -> None:
    names = laptop.locator(".row strong")
    laptop.goto(nodes.url)
    laptop.get_by_role("link", name="1 silenced").click()
    expect(names).to_have_text(["Backup"])
    expect(laptop.locator(".remarks")).to_contain_text("somebody has turned notifications off")
    laptop.get_by_label("State", exact=True).select_option(label="All states")
    expect(names.first).to_have_text("HostDown")
    laptop.get_by_label("Receiver", exact=True).select_option("dba")
    expect(names).to_have_text(["HostDown", "Backup"])
    laptop.get_by_label("Columns").select_option("instance")
    expect(laptop.locator(".columns h2")).to_have_count(3)
    laptop.reload()
    expect(laptop.locator(".columns h2")).to_have_text(["db1", "db2", "Without instance"])
    expect(names).to_have_text(["HostDown", "HostDown", "Backup"])


def test_columns_hide_no_alert_however_many_values_their_label_has(nodes: Installation, laptop: Page) -> None:
    laptop.goto(f"{nodes.url}/#/alerts?group=pod&customGrouping=true")  # as Alertmanager's page writes it
    others = laptop.locator(".columns section").first  # It has the critical alerts.
    expect(others.get_by_role("heading")).to_have_text("All others")
    expect(others.locator(".total")).to_contain_text(["2 critical", "119 warning"])


def test_a_large_group_is_a_short_table_that_can_be_sorted(nodes: Installation, laptop: Page) -> None:
    laptop.goto(nodes.url + PODS)
    pods = laptop.locator(".alerts tbody td:first-child")
    expect(pods).to_have_count(130)
    assert laptop.evaluate("document.documentElement.scrollHeight") < 1400
    for first in (["cart-0", "cart-1", "cart-2"], ["cart-129", "cart-128"]):
        laptop.get_by_role("button", name="pod", exact=True).click()
        expect(pods.nth(len(first) - 1)).to_have_text(first[-1])
    laptop.reload()
    expect(pods.first).to_have_text("cart-129")
    laptop.get_by_role("button", name="Details").first.click()
    expect(laptop.get_by_role("link", name="Silence this one")).to_have_attribute(
        "href", re.compile("cart-129")
    )


def test_s_silences_the_row_and_escape_keeps_the_place(nodes: Installation, laptop: Page) -> None:
    laptop.goto(nodes.url)
    laptop.get_by_role("button", name="Show more").click()
    expect(laptop.locator(".row")).to_have_count(73)
    link = laptop.get_by_role("link", name="Many61")
    laptop.get_by_role("link", name="Many60").focus()
    laptop.keyboard.press("j")
    for key, opened in (("Enter", ".about h1"), ("s", ".covers")):
        laptop.keyboard.press(key)
        expect(laptop.locator(opened)).to_contain_text("Many61")
        laptop.keyboard.press("Escape")
        expect(link).to_be_focused()
        expect(link).to_be_in_viewport()


def test_a_long_list_stays_in_its_place_when_all_its_rows_change(nodes: Installation, laptop: Page) -> None:
    laptop.clock.install()
    go_by_browser_time(laptop)
    laptop.goto(nodes.url)
    laptop.get_by_role("button", name="Show more").click()
    expect(laptop.locator(".row")).to_have_count(73)
    row = laptop.locator(".row", has_text="Many55")
    row.locator(".open").focus()
    expect(row).to_be_in_viewport()
    laptop.clock.fast_forward("02:00:00")
    expect(row.locator("> time")).to_contain_text(re.compile("^[23]h"))
    expect(row).to_be_in_viewport()


def test_the_wall_fits_the_screen_and_counts_what_has_no_room(nodes: Installation, laptop: Page) -> None:
    laptop.goto(nodes.url)
    laptop.get_by_role("link", name="Wall").click()
    expect(laptop.locator(".wall .rest")).to_contain_text("more")
    shown = laptop.locator(".row:visible")
    expect(shown.nth(11)).to_be_visible()
    expect(shown.last).to_be_in_viewport(ratio=0.99)
    expect(laptop.locator(".rest")).to_have_text(f"and {73 - shown.count()} more")
    expect(laptop.get_by_role("button", name="Acknowledge")).to_have_count(0)
    assert laptop.evaluate("document.documentElement.scrollHeight") == 860


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
def test_axe_finds_nothing_in_columns_on_the_wall_or_in_a_table(nodes: Installation, laptop: Page) -> None:
    views = {
        "/#/alerts?search=db": ".row.quiet .hours svg",
        "/#/alerts?search=db&by=instance": ".columns .row",
        "/#/alerts?search=db&wall=true": ".wall .row",
        "/#/group?filter=alertname%3DCrashing": ".day svg",
    }
    for address, element in views.items():
        laptop.goto(nodes.url + address)
        laptop.locator(element).first.wait_for()
        if ".day" in element:
            laptop.get_by_label("Find alerts of this group").fill("cart-12")
            expect(laptop.locator(".alerts tbody")).to_have_count(11)
            laptop.get_by_role("button", name="Details").first.click()
        for scheme in ("light", "dark"):
            laptop.emulate_media(color_scheme=scheme)
            assert faults(laptop) == [], (address, scheme)
