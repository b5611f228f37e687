"""The buttons of the default mail lead to its group, whatever characters its labels and its receiver have."""

import json

from playwright.sync_api import Page, expect

from tests.e2e.api import alert
from tests.support.templates import Mail, data_of_case, renderer
from tests.support.waiting import eventually

from .installation import SINK, Installation

RECEIVER = "db (nights) + 运维"
LABELS = {"path": 'C:\\new "disk" (1). a+b & 100% ~/x#y,\nz', "odd name": "größe"}
ROUTE = {"receiver": RECEIVER, "group_by": ["case", *LABELS], "group_wait": "0s"}
CONFIG = json.dumps({"route": ROUTE, "receivers": [{"name": RECEIVER, "webhook_configs": [{"url": SINK}]}]})
RUNBOOK = "https://runbooks.example.org/demo"


def test_the_mail_begins_with_the_summary_and_its_buttons_open_acknowledge_and_silence_the_group(
    installation: Installation, page: Page
) -> None:
    first = alert("one", **LABELS)
    first["annotations"]["runbook_url"] = RUNBOOK
    installation.post_alerts([first, alert("one", path="other"), alert("two", **LABELS)])
    data, *_ = eventually(
        lambda: [one.body for one in installation.sink.of("one") if len(one.body["groupLabels"]) == 3],
        "the group is notified",
    )
    html = renderer().html('{{ template "email.default.html" . }}', data_of_case({"data": data}))
    opening, acknowledging, silencing = Mail.read(html).links[:3]
    page.set_content(html)
    text = page.locator("body").inner_text()
    assert text.startswith("demo one is down")
    expect(page.locator(f"a[href='{RUNBOOK}']").first).to_be_visible()

    page.goto(opening)
    expect(page.locator(".view.group")).to_contain_text("größe")
    page.evaluate("localStorage.setItem('defaultCreator', 'mara')")
    page.goto(acknowledging)
    expect(page.get_by_role("button", name="Acknowledge").first).to_be_focused()
    assert [node.api.silences() for node in installation] == [{}] * 3
    page.keyboard.press("Enter")
    expect(page.locator(".notes")).to_contain_text("Acknowledged by mara")
    page.goto(silencing)
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert now")
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    (made,) = eventually(
        lambda: [one for one in installation[2].api.silences().values() if not one.get("annotations")],
        "the last node has the silence",
    )
    labels = {one["name"]: one["value"] for one in made["matchers"]}
    assert labels == {"alertname": "DemoDown", "case": "one", **LABELS}
