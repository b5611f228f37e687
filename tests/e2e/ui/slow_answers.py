"""Holds requests of the page back. One that is never answered would leave a task that fails a later test."""

from collections.abc import Callable

from playwright.sync_api import Page, Route


def hold(page: Page, pattern: str) -> Callable[[], None]:
    """Return a function that lets the held requests go on, and all later ones."""
    held: list[Route] = []
    is_holding = True

    def release() -> None:
        nonlocal is_holding
        is_holding = False
        for route in held:
            route.continue_()

    page.route(pattern, lambda route: held.append(route) if is_holding else route.continue_())
    return release
