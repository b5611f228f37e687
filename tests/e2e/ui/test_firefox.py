"""The main views in Firefox: another engine, with other gaps."""

import asyncio

import pytest

from tests.e2e.api import alert
from tests.e2e.node import RestartableNode
from tests.support.firefox import firefox
from tests.support.programs import Programs
from tests.support.waiting import eventually

OVERHANG = "document.documentElement.scrollWidth - document.documentElement.clientWidth"
CONFIG = "route: {receiver: people, group_by: [case]}\nreceivers: [{name: people}]\n"


def test_alerts_are_found_and_silenced_in_firefox(programs: Programs) -> None:
    node = RestartableNode(programs, "node", "amfast", CONFIG)
    node.start()
    eventually(node.api.is_healthy, "the node answers")
    node.api.post_alerts(alert("one", team="web"), alert("two", team="db"))
    asyncio.run(look_around(node))


async def look_around(node: RestartableNode) -> None:
    async with firefox() as page:
        if page is None:
            pytest.skip("needs Firefox (Debian package firefox-esr)")
        await page.open(node.api.base_url)
        await page.wait("document.querySelectorAll('.row').length === 2")
        await page.wait("document.querySelector('#freshness.live')")
        assert await page.run(OVERHANG) == 0
        await page.run("document.querySelector('[type=search]').focus()")
        await page.type("web")
        await page.wait("document.querySelectorAll('.row').length === 1")
        await page.wait("document.querySelector('[role=option]')?.textContent === 'team=web 1 alert'")
        await page.type("\ue015\ue007")  # down, Enter
        await page.wait("document.querySelector('.chip')?.textContent.startsWith('team=\"web\"')")
        await page.run("document.querySelector('.row a').click()")
        await page.wait("document.querySelector('.explanation li')")
        await page.run("document.querySelector('.about [href*=silences]').click()")
        await page.wait("document.querySelector('.covers')?.textContent.startsWith('Covers 1 alert')")
        await page.run("document.querySelector('[autocomplete=name]').value = 'me'")
        await page.run("document.querySelector('[type=submit]').click()")
        await page.wait("document.querySelectorAll('.row').length === 1")
        for view in ("silences", "status"):
            await page.run(f"location.hash = '#/{view}'")
            await page.wait(f"document.querySelector('.view.{view} h1')")
            assert await page.run(OVERHANG) == 0
