"""The link of a notification leads to its own incident, where the person on call can act."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from typing import Any

from playwright.sync_api import Page, expect

from tests.e2e.api import alert
from tests.e2e.polling import eventually

from .installation import SINK, Installation
from .test_access import AXE, faults
from .test_night import ended

CONFIG = f"""
route:
  receiver: chat
  group_by: [case]
  group_wait: 0s
  group_interval: 1s
  routes:
  - {{matchers: [host=~"db.*"], receiver: pager, continue: true}}
  - {{matchers: [host=~"db.*"], receiver: chat}}
receivers:
- {{name: pager, webhook_configs: [{{url: "{SINK}"}}]}}
- {{name: chat, webhook_configs: [{{url: "{SINK}"}}]}}
inhibit_rules:
- {{source_matchers: [case=cause], target_matchers: [case=effect], equal: [host]}}
"""


def notified(nodes: Installation, case: str, *hosts: str) -> list[dict[str, Any]]:
    alerts = [alert(case, host=host) for host in hosts]
    nodes.post_alerts(alerts)
    eventually(
        lambda: {message.body["receiver"] for message in nodes.sink.of(case)} == {"pager", "chat"},
        "both receivers are notified",
    )
    return alerts


def follow_link(page: Page, nodes: Installation, case: str, query: str = "receiver=pager") -> None:
    page.goto("about:blank")
    page.goto(f"{nodes.url}/#/group?{query}&filter=case%3D%22{case}%22%2C&acknowledge=true")
    page.evaluate("localStorage.setItem('defaultCreator', 'ada')")


def silences_of(nodes: Installation, case: str) -> list[Any]:
    return [silence for silence in nodes[1].api.silences().values() if case in str(silence["matchers"])]


def assert_accessible(page: Page) -> None:
    for scheme in ("light", "dark") if AXE.exists() else ():
        page.emulate_media(color_scheme=scheme)
        assert faults(page) == []


def test_the_link_of_a_resolved_group_neither_shows_nor_silences_the_alerts_of_another_team(
    installation: Installation, page: Page
) -> None:
    *of_db, _ = notified(installation, "teams", "db1", "db2", "web1")
    fingerprints = {listed["labels"]["host"]: listed["fingerprint"] for listed in installation.api.alerts()}
    installation.post_alerts(list(map(ended, of_db)))
    for query in ("receiver=pager", f"receiver=chat&search={fingerprints['db1']}"):
        follow_link(page, installation, "teams", query)
        expect(page.get_by_role("heading", name="Resolved at")).to_be_visible()
        for receiver in ("pager", "chat"):
            expect(page.locator(".history")).to_contain_text(f"{receiver}/webhook[0] was notified")
        expect(page.locator(".view")).not_to_contain_text("web1")
    page.get_by_role("link", name="Silence…").click()
    expect(page.get_by_role("button", name='Without host=~"db1|db2"')).to_be_visible()


def test_an_incident_is_acknowledged_in_a_gap_of_its_alert(installation: Installation, page: Page) -> None:
    installation.post_alerts(list(map(ended, notified(installation, "flapping", "db1"))))
    follow_link(page, installation, "flapping")
    page.get_by_role("button", name="Acknowledge the incident").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    assert_accessible(page)
    page.get_by_role("button", name="Take back").click()
    page.get_by_role("button", name="Acknowledge the incident").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    installation.post_alerts([alert("flapping", host="db1")])
    expect(page.get_by_role("heading", name="DemoDown")).to_be_visible()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")


def test_a_comment_and_a_deadline_added_afterwards_acknowledge_no_further_alert(
    installation: Installation, page: Page
) -> None:
    notified(installation, "amended", "db1")
    follow_link(page, installation, "amended")
    page.get_by_role("button", name="Acknowledge").click()
    page.locator("#notices").get_by_role("button", name="Comment or deadline").click()
    (before,) = silences_of(installation, "amended")
    installation.post_alerts([alert("amended", host="db2")])
    page.get_by_label("Comment", exact=True).fill("Failing over")
    page.get_by_label("Another deadline").fill("soon")
    page.keyboard.press("Enter")
    expect(page.locator("dialog .problem")).to_contain_text('"soon"')
    assert_accessible(page)
    page.get_by_role("button", name="8h").click()
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#notices")).to_contain_text("Saved")
    (after,) = silences_of(installation, "amended")
    assert (after["comment"], after["annotations"]) == ("Failing over", before["annotations"])
    assert datetime.fromisoformat(after["endsAt"]) > datetime.now(UTC) + timedelta(hours=7)
    expect(page.get_by_role("button", name="Acknowledge 1 alert")).to_be_visible()


def test_a_comment_does_not_bring_back_what_a_colleague_has_taken_back(
    installation: Installation, page: Page
) -> None:
    notified(installation, "withdrawn", "db1")
    follow_link(page, installation, "withdrawn")
    page.get_by_role("button", name="Acknowledge").click()
    page.locator(".notes").get_by_role("button", name="Comment").click()
    page.get_by_label("Comment", exact=True).fill("Too late")
    installation[1].api.expire_silence(silences_of(installation, "withdrawn")[0]["id"])
    page.keyboard.press("Enter")
    expect(page.locator("dialog .problem")).to_contain_text("Nothing is saved")


def test_a_group_tells_of_all_receivers_and_not_of_reloads(installation: Installation, page: Page) -> None:
    notified(installation, "story", "db1")
    installation.reload(CONFIG)
    follow_link(page, installation, "story", "receiver=chat")
    for part in (".notes", ".explanation", ".history"):
        expect(page.locator(part)).to_contain_text(re.compile("pager.*chat|chat.*pager"))
    expect(page.locator(".history")).not_to_contain_text("configuration")
    assert_accessible(page)


def test_inhibiting_alerts_of_one_name_are_told_apart(installation: Installation, page: Page) -> None:
    installation.post_alerts([alert(case, host=host) for case in ("cause", "effect") for host in "abc"])
    follow_link(page, installation, "effect", "receiver=chat")
    expect(page.locator(".by")).to_contain_text("inhibited by DemoDown (a, b, c)")
    page.locator(".by").get_by_role("link", name="b").click()
    expect(page.locator(".row")).to_contain_text("cause")
