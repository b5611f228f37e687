"""Measures elements of a page that renews its lists while the test looks."""

from __future__ import annotations

from typing import Any

from playwright.sync_api import Locator

from tests.support.waiting import eventually

BOX = "(element) => element.getBoundingClientRect().toJSON()"


def measured(element: Locator, script: str) -> Any:
    """What a script says of an element. One that was replaced since it was found has no size, and is found again."""
    if_shown = f"(element) => element.isConnected && [({script})(element)]"
    return eventually(lambda: element.evaluate(if_shown), "the element stays on the page")[0]
