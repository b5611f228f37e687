"""Waits for the view that stays. What a test does to the one before it may be lost."""

from playwright.sync_api import Page

_CHANGE_HASH = """(hash) => new Promise((resolve) => {
  addEventListener("hashchange", () => resolve(), { once: true });
  location.hash = hash;
})"""


def wait_for_rules(page: Page) -> None:
    """A page whose rules come late shows its first view without them, and then opens it again."""
    page.locator('body:has(#user span) #view[aria-busy="false"]').wait_for(state="attached")


def go(page: Page, address: str) -> None:
    """Go to another address of the page that is open."""
    page.evaluate(_CHANGE_HASH, f"#/{address}")
    page.locator('#view[aria-busy="false"]').wait_for(state="attached")
