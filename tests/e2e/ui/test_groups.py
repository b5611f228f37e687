"""Groups whose alerts have several names, as Kubernetes' own rules make them, on a phone."""

import json
import re
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from .browser_time import go_by_browser_time
from .installation import Installation
from .layout import BOX, measured
from .slow_answers import hold

CONFIG = """
route:
  receiver: ops
  group_by: [namespace]
  routes:
    - {matchers: [namespace = web], receiver: web-team, group_by: [alertname], continue: true}
    - {matchers: [namespace = web]}
receivers: [{name: ops}, {name: web-team}]
"""
MEMBERS = 1
RUNBOOKS = "https://runbooks.example.org"
ARABIC = "ذاكرة الخادم db-1 ممتلئة"


def alert(name: str, severity: str, minutes: int, summary: str, **labels: str) -> dict[str, Any]:
    starts = datetime.now(UTC) - timedelta(minutes=minutes)
    return {
        "labels": {"alertname": name, "severity": severity, **labels},
        "annotations": {"summary": summary, "runbook_url": f"{RUNBOOKS}/{name}"},
        "startsAt": starts.isoformat(),
    }


@pytest.fixture(scope="module")
def nodes(installation: Installation) -> Installation:
    crashes = [
        alert(
            "KubePodCrashLooping",
            "warning",
            90,
            "Pod is crash looping.",
            namespace="shop",
            pod=pod,
            job="ksm",
        )
        for pod in ("cart-1", "cart-2", "cart-3")
    ]
    installation.post_alerts(
        [
            *crashes,
            alert("KubeJobFailed", "critical", 5, "The job failed.", namespace="shop", job_name="backup"),
            alert("KubeDeploymentReplicasMismatch", "warning", 5, ARABIC, namespace="db"),
            alert("KubePodCrashLooping", "warning", 5, "Pod is crash looping.", namespace="web", pod="web-1"),
        ]
    )
    return installation


def test_the_worst_alert_speaks_for_its_group_and_what_alerts_have_in_common_is_shown_once(
    nodes: Installation, page: Page
) -> None:
    page.goto(nodes.url)
    expect(page.locator(".row", has_text="web-1")).to_have_count(1)  # It is in two groups.
    row = page.locator(".row").first
    expect(row).to_contain_text("KubeJobFailed and others")
    expect(row).to_contain_text("The job failed.")
    row.click()
    expect(page.get_by_role("heading", name="KubeJobFailed and others")).to_be_visible()
    expect(page.locator(".about .badge")).to_have_text("critical")
    expect(page.locator(".summary")).to_have_text("The job failed.")
    expect(page.get_by_role("link", name="Runbook").first).to_have_attribute(
        "href", f"{RUNBOOKS}/KubeJobFailed"
    )

    expect(page.get_by_role("heading", level=3)).to_have_text(
        ["critical KubeJobFailed 1 alert", "warning KubePodCrashLooping 3 alerts"]
    )
    expect(page.locator(".alerts").get_by_text("Pod is crash looping.")).to_have_count(1)
    expect(page.locator(".alerts").get_by_text("job ksm")).to_have_count(1)
    page.get_by_role("link", name="Silence these").click()
    expect(page.locator(".covers")).to_have_text("Covers 3 alerts now: KubePodCrashLooping. See them")


def test_a_label_shows_at_each_alert_as_soon_as_another_alert_has_a_different_one(
    nodes: Installation, page: Page
) -> None:
    one, other, third = (
        alert("Full", "warning", 5, "Disk is full.", namespace="disks", host=host, disk=disk)
        for host, disk in (("a", "1"), ("a", "2"), ("b", "3"))
    )
    nodes.post_alerts([one, other])
    page.goto(f"{nodes.url}/#/group?filter=namespace%3D%22disks%22")
    expect(page.locator(".alerts li")).to_have_count(2)
    nodes.post_alerts([third])
    expect(page.locator(".alerts .labels")).to_contain_text(["host a", "host a", "host b"])


def test_a_silence_that_reaches_beyond_its_group_warns(nodes: Installation, page: Page) -> None:
    page.goto(f"{nodes.url}/#/group?filter=namespace%3D%22web%22")
    page.get_by_role("link", name="Silence…").click()
    covers = page.locator(".covers")
    expect(covers).to_have_text("Covers 1 alert now: KubePodCrashLooping. See them")
    page.get_by_role("button", name='Without namespace="web"').click()
    expect(covers).to_contain_text(
        "Covers 4 alerts now: KubePodCrashLooping. Not all of them are in the group"
    )


def test_a_silence_is_narrowed_by_labels_of_the_alerts_that_it_covers(
    nodes: Installation, page: Page
) -> None:
    page.goto(f"{nodes.url}/#/silences/new?filter=namespace%3Dweb")
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    page.get_by_label("Another matcher").press_sequentially("pod=")
    expect(page.get_by_role("option")).to_have_text(["pod=web-1 1 alert"])


def test_the_number_of_alerts_that_a_silence_covers_is_that_of_its_latest_matchers(
    nodes: Installation, page: Page
) -> None:
    release = hold(page, "**/summary?*filter=alertname*&filter=namespace*")
    with page.expect_request("**/summary?*filter=alertname*&filter=namespace*"):
        page.goto(f"{nodes.url}/#/silences/new?filter=alertname%3DKubePodCrashLooping%2Cnamespace%3Dweb")
    page.get_by_role("button", name='Without namespace="web"').click()
    expect(page.locator(".covers")).to_contain_text("Covers 4 alerts")
    with page.expect_response("**/summary?*filter=alertname*&filter=namespace*"):
        release()
    page.wait_for_function("new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(true))))")
    expect(page.locator(".covers")).to_contain_text("Covers 4 alerts")


def test_a_group_that_stays_open_says_how_long_it_has_been_firing(nodes: Installation, page: Page) -> None:
    page.clock.install()
    go_by_browser_time(page)
    page.goto(f"{nodes.url}/#/group?filter=namespace%3D%22web%22")
    facts = page.locator(".about .facts")
    expect(facts).to_contain_text(re.compile(r"\(\d+m\)"))
    minutes = int(facts.inner_text().partition("(")[2].partition("m")[0])
    page.clock.fast_forward(120_000)
    expect(facts).to_contain_text(re.compile(rf"\(({minutes + 2}|{minutes + 3})m\)"))


def test_a_repeat_that_may_come_with_the_next_flush_has_one_time_if_both_are_in_the_same_minute(
    nodes: Installation, page: Page
) -> None:
    times = "2026-12-24T03:00:05Z or 2026-12-24T03:00:15Z"
    answer = {"alerts": [{"sentences": [f"It repeats at {times}."], "groups": []}]}
    page.route("**/explain?*", lambda route: route.fulfill(body=json.dumps(answer)))
    page.goto(f"{nodes.url}/#/group?filter=namespace%3D%22web%22")
    expect(page.locator(".explanation time")).to_have_count(1)


def test_a_text_from_right_to_left_is_in_its_order_and_a_long_name_is_broken_between_its_words(
    nodes: Installation, page: Page
) -> None:
    page.goto(f"{nodes.url}/#/alerts?filter=namespace%3D%22db%22")
    first, last = measured(
        page.get_by_text(ARABIC),
        """(element) => [0, element.firstChild.length - 1].map((at) => {
          const range = document.createRange();
          range.setStart(element.firstChild, at);
          range.setEnd(element.firstChild, at + 1);
          return range.getBoundingClientRect().x;
        })""",
    )
    assert first > last

    page.set_viewport_size({"width": 320, "height": 600})
    name = page.get_by_text("KubeDeploymentReplicasMismatch", exact=True)
    lines = measured(
        name,
        """(element) => {
          const range = document.createRange();
          range.selectNodeContents(element);
          return new Set([...range.getClientRects()].map(({ y }) => y)).size;
        }""",
    )
    texts = name.evaluate(
        "(element) => [...element.childNodes].filter((one) => one.data).map((one) => one.data)"
    )
    assert texts == ["Kube", "Deployment", "Replicas", "Mismatch"]
    assert lines <= 2
    badge, strong = measured(page.locator(".badge"), BOX), measured(name, BOX)
    assert badge["y"] >= strong["y"] + strong["height"]
