"""The page of a group in a big outage, on a phone. Notifications link to it."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Page, Response, expect

from .installation import Installation

CONFIG = "{route: {receiver: ops, group_by: [cluster]}, receivers: [{name: ops}]}"
MEMBERS = 1
COUNT = 1500
LINK = "/#/group?receiver=ops&filter=cluster%3D%22{}%22%2C"


def alert(name: str, severity: str, cluster: str, number: int) -> dict[str, Any]:
    return {
        "labels": {
            "alertname": name,
            "severity": severity,
            "cluster": cluster,
            "instance": f"host-{number}",
            "zone": f"zone-{number % 3}",
        },
        "annotations": {
            "summary": f"host-{number} does not answer",
            "runbook_url": f"https://runbooks.example.org/{name}",
        },
        "startsAt": (datetime.now(UTC) - timedelta(minutes=5)).isoformat(),
        "generatorURL": "https://prometheus.example.org/graph?g0.expr=up",
    }


@pytest.fixture(scope="module")
def nodes(installation: Installation) -> Installation:
    """A node with a group of one name, and a group of two names whose worst has too many alerts to see the other."""
    installation.post_alerts([alert("HostDown", "critical", "eu", number) for number in range(COUNT)])
    installation.post_alerts([alert("HostDown", "critical", "us", number) for number in range(200)])
    installation.post_alerts([alert("DiskFull", "warning", "us", number) for number in range(300)])
    return installation


def test_a_notification_opens_a_large_group_with_few_alerts_and_more_are_listed_on_demand(
    nodes: Installation, page: Page
) -> None:
    answers: list[Response] = []
    page.on(
        "response", lambda response: answers.append(response) if "/api/v2/alerts" in response.url else None
    )
    page.goto(nodes.url + LINK.format("eu"))
    expect(page.get_by_role("heading", name="HostDown")).to_be_visible()
    expect(page.locator(".about .facts")).to_contain_text("1,500 alerts since")
    expect(page.get_by_role("link", name="Runbook")).to_be_visible()
    expect(page.get_by_role("link", name="Graph").first).to_be_visible()
    expect(page.locator(".alerts tbody")).to_have_count(100)
    assert max(answer.text().count('"fingerprint"') for answer in answers) == 100
    page.get_by_role("button", name="Show 1,000 of 1,500").click()
    expect(page.locator(".alerts tbody")).to_have_count(1000)
    expect(page.get_by_text("These are the worst 1,000.")).to_be_visible()
    page.get_by_role("link", name="Silence 1,500 alerts…").click()
    expect(page.locator(".covers")).to_have_text("Covers 1,500 alerts now: HostDown. See them")


def test_any_alert_of_a_large_group_is_found_by_its_labels_and_texts(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url + LINK.format("eu"))
    items, field = page.locator(".alerts tbody"), page.get_by_label("Find alerts of this group")
    field.press_sequentially("host-1499 does")
    expect(items).to_have_count(1)  # nothing was entered
    expect(items).to_contain_text("host-1499")
    field.fill("zone=")
    field.press_sequentially("z")
    expect(page.get_by_role("option")).to_contain_text(["zone=zone-0", "zone=zone-1", "zone=zone-2"])
    field.press_sequentially("one-1")
    field.press("Enter")
    expect(page.get_by_text("500 alerts of 1,500.")).to_be_visible()
    page.get_by_role("link", name="Silence these").click()
    expect(page.locator(".covers")).to_have_text("Covers 500 alerts now: HostDown. See them")
    page.go_back()
    expect(page.get_by_text("500 alerts of 1,500.")).to_be_visible()
    page.get_by_role("button", name='Without zone="zone-1"').click()
    expect(page.get_by_role("button", name="Show 1,000 of 1,500")).to_be_visible()


def test_a_large_group_is_followed_live(nodes: Installation, page: Page) -> None:
    page.goto(nodes.url + LINK.format("eu"))
    items = page.locator(".alerts tbody")
    expect(items).to_have_count(100)
    first = alert("HostDown", "critical", "eu", COUNT)
    first["startsAt"] = (datetime.now(UTC) - timedelta(hours=5)).isoformat()
    nodes.post_alerts([first])
    expect(items.first).to_contain_text(f"host-{COUNT}")
    expect(page.locator(".about .facts")).to_contain_text("1,501 alerts since")
    nodes.post_alerts([first | {"endsAt": datetime.now(UTC).isoformat()}])
    expect(page.locator(".about .facts")).to_contain_text("1,500 alerts since")


def test_every_alertname_of_a_large_group_has_its_number_and_its_alerts(
    nodes: Installation, page: Page
) -> None:
    page.goto(nodes.url + LINK.format("us"))
    names = page.locator(".above .chip")
    expect(names).to_have_text(["DiskFull · 300 alerts", "HostDown · 200 alerts"])
    expect(page.locator(".history .fired")).to_contain_text(
        "500 alerts fired"
    )  # They came in several batches.
    names.first.click()
    expect(page.locator(".above")).to_contain_text("severity warning")
    expect(page.locator(".above").get_by_role("link", name="Runbook")).to_have_attribute(
        "href", "https://runbooks.example.org/DiskFull"
    )
    expect(page.locator(".alerts tbody")).to_have_count(100)
