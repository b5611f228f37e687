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
SETTINGS = ("CONFIG", "EXTRA", "FLAGS", "MEMBERS")


class Visitor(NamedTuple):
    """A browser's window, with what it complained of."""

    context: BrowserContext
    errors: list[str]

    def open(self, address: str = "") -> Page:
        """Another tab."""
        page = self.context.new_page()
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on(
            "console", lambda message: self.errors.append(message.text) if message.type == "error" else None
        )
        if address:
            page.goto(address)
        return page


@pytest.fixture(scope="module")
def installation(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Installation]:
    """A cluster for a file of tests, with those of the ``SETTINGS`` that the file has."""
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
    # The progress bar would have the browser paint all the time while it waits, the more the busier the machine is.
    context = browser.new_context(viewport=PHONE, locale="en-GB", reduced_motion="reduce")
    context.set_default_timeout(PATIENCE_S * 1000)
    yield Visitor(context, [])
    context.close()


@pytest.fixture
def page(visitor: Visitor) -> Iterator[Page]:
    """A phone, whose errors fail the test. The page's security policy makes one of each request to another host."""
    yield visitor.open()
    assert visitor.errors == []
