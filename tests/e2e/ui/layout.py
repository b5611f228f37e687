"""Measures elements of a page that renews its lists while the test looks."""

from typing import Any

from playwright.sync_api import Locator

from tests.support.waiting import eventually

BOX = "(element) => element.getBoundingClientRect().toJSON()"
LAPTOP = {"width": 1366, "height": 768}
NAMES_IN_FULL_VIEW = """() => [...document.querySelectorAll(".row")]
  .filter((row) => {
    const { left, width, top, bottom } = row.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => row.contains(document.elementFromPoint(left + width / 2, y)));
  })
  .map((row) => row.querySelector(".open").textContent)"""
"""A row does not count if the edge of the screen or a bar hides a part of it."""


def measured(element: Locator, script: str) -> Any:
    """What a script says of an element. One that was replaced since it was found has no size, and is found again."""
    if_shown = f"(element) => element.isConnected && [({script})(element)]"
    return eventually(lambda: element.evaluate(if_shown), "the element stays on the page")[0]
