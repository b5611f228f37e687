"""For tests that choose what time it is. They can set the browser's clock, but the page goes by the node's."""

from playwright.sync_api import Page

_HIDE_TIMES = """{
  const get = Headers.prototype.get;
  Headers.prototype.get = function (name) {
    return ["Date", "Amfast-Time"].includes(name) ? null : get.call(this, name);
  };
}"""


def go_by_browser_time(page: Page) -> None:
    """Hide the node's time from the documents that the page loads from now on."""
    page.add_init_script(_HIDE_TIMES)


def pause(page: Page) -> None:
    """Stop the page's clock and its timers. ``pause_at`` alone fails if the page hears of it too late."""
    now_s = page.evaluate("Date.now()") / 1000
    page.clock.set_fixed_time(now_s)
    page.clock.pause_at(now_s)
    page.clock.set_system_time(now_s)
