"""Whether everybody can use the page: axe looks at each view, in light and dark."""

import pytest
from playwright.sync_api import Browser

from tests.e2e.api import alert, matcher
from tests.e2e.api import silence as silence_of

from .accessibility import AXE, faults
from .conftest import PHONE
from .installation import Installation

CONFIG = "route: {receiver: people, group_by: [severity]}\nreceivers: [{name: people}]\n"
MEMBERS = 1
SEVERITIES = ("critical", "error", "warning", "info", "odd")


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
def test_axe_finds_nothing_in_any_view(installation: Installation, browser: Browser) -> None:
    long = {"annotations": {"summary": "long " * 2000}}
    installation.post_alerts([*(alert("one", severity=one) for one in SEVERITIES), alert("long") | long])
    installation.post_alerts([alert(f"one-of-many-{number}", severity="many") for number in range(120)])
    installation.post_silence(silence_of(matcher("severity", "odd")))
    for scheme in ("light", "dark"):
        context = browser.new_context(viewport=PHONE, color_scheme=scheme, bypass_csp=True)
        page = context.new_page()
        page.goto(installation.url)
        page.locator(".row").first.wait_for()
        found = {"alerts": faults(page)}
        page.get_by_label("Filter").press_sequentially("on")
        page.get_by_role("listbox").get_by_role("option").first.wait_for()
        page.keyboard.press("ArrowDown")
        found["suggestions"] = faults(page)
        page.goto(f"{installation.url}/#/alerts?search=long")
        page.locator(".chip").wait_for()
        page.locator(".row").click()
        page.locator(".deliveries tbody tr").wait_for()
        found["group"] = faults(page)
        page.goto(f"{installation.url}/#/group?receiver=people&filter=severity%3D%22many%22")
        page.get_by_label("Find alerts of this group").fill("many-11")
        page.get_by_text("11 alerts of 120.").wait_for()
        found["large group"] = faults(page)
        for address in ("silences/new?filter=case%3D%22one%22", "silences", "status"):
            page.goto(f"{installation.url}/#/{address}")
            page.locator(f".view.{'new' if '?' in address else address} h1").wait_for()
            found[address] = faults(page)
        context.close()
        assert {view: its_faults for view, its_faults in found.items() if its_faults} == {}, scheme
