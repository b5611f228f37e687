"""A browser, and a phone in it that complains when something goes wrong on the page."""

from collections.abc import Iterator
from contextlib import closing
from typing import NamedTuple

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect, sync_playwright

from tests.support.browser import launch
from tests.support.waiting import PATIENCE_S

from .installation import Installation

expect.set_options(timeout=PATIENCE_S * 1000)
PHONE = {"width": 390, "height": 844}
SETTINGS = ("CONFIG", "EXTRA", "FLAGS")


class Visitor(NamedTuple):
    """A browser's window, with what it complained of and which hosts it asked."""

    context: BrowserContext
    errors: list[str]
    hosts: set[str]

    def open(self, address: str = "") -> Page:
        """Another tab."""
        page = self.context.new_page()
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on(
            "console", lambda message: self.errors.append(message.text) if message.type == "error" else None
        )
        page.on("request", lambda request: self.hosts.add(request.url.split("/")[2]))
        if address:
            page.goto(address)
        return page


@pytest.fixture(scope="module")
def installation(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Installation]:
    """Three nodes for a file of tests, with its ``CONFIG``, ``EXTRA`` and ``FLAGS`` if it has them."""
    given = {name.lower(): value for name, value in vars(request.module).items() if name in SETTINGS}
    with closing(Installation(tmp_path_factory.mktemp("installation"), **given)) as installation:
        installation.start()
        yield installation


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """A browser for one file of tests only, because its event loop lets no other run while it is there."""
    with sync_playwright() as playwright:
        browser = launch(playwright)
        if browser is None:
            pytest.skip("needs chromium (Debian package of the same name)")
        yield browser
        browser.close()


@pytest.fixture
def visitor(browser: Browser) -> Iterator[Visitor]:
    """A visitor on a phone, who remembers nothing of other tests. Errors of the page are kept in ``errors``."""
    context = browser.new_context(viewport=PHONE, locale="en-GB")
    context.set_default_timeout(PATIENCE_S * 1000)
    yield Visitor(context, [], set())
    context.close()


@pytest.fixture
def page(visitor: Visitor) -> Iterator[Page]:
    """A phone, whose errors fail the test and which asks no other host for anything."""
    yield visitor.open()
    assert visitor.errors == []
    assert len(visitor.hosts) == 1
