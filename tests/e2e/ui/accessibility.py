"""Finds what makes a page hard to use with assistive tools."""

from pathlib import Path

from playwright.sync_api import Page

AXE = Path(__file__).parents[3] / "scripts/ui/node_modules/axe-core/axe.min.js"


def faults(page: Page) -> list[str]:
    """The faults that axe finds, each with its place."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text())
    return page.evaluate(
        "axe.run({ resultTypes: ['violations'] })"
        ".then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`))"
    )
