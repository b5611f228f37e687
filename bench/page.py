"""How soon the web UI can be used in a big outage: on a desktop, and on a phone with a weak connection.

The phone has a processor four times slower and 1.6 Mbit/s with a delay of 150 ms. The front page is usable when the
first group is there. The page of one group, to which notifications link, is usable when its first alerts and all its
links are. The longest task is processor time, which other work on the machine changes little: the least of all rounds,
on the phone times four.

A second table says how soon a change shows through a round-robin nginx in front of the three nodes of the demo.
Needs Chromium and nginx.
"""

import argparse
import json
import math
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, NamedTuple

from playwright.sync_api import Browser, CDPSession, Page, sync_playwright

from examples.cluster.demo import night
from tests.e2e.api import Api
from tests.e2e.ui.five_teams import FiveTeams
from tests.support.browser import launch
from tests.support.reference import OurAlertmanager
from tests.support.sink import Sink
from tests.support.waiting import eventually

CONFIG = """
route:
  receiver: chat
  group_by: [alertname, namespace]
  group_wait: 10s
  routes:
  - {matchers: [severity=critical], receiver: pager, continue: true}
  - {matchers: [severity=critical], receiver: lead, continue: true}
  - {receiver: chat}
receivers:
- {name: pager, webhook_configs: [{url: "SINK", max_alerts: 1}]}
- {name: lead, webhook_configs: [{url: "SINK", max_alerts: 1}]}
- {name: chat, webhook_configs: [{url: "SINK", max_alerts: 1}]}
"""
EXTRA = "receivers: {lead: {min_age: 1h}}"
NOTIFIED = 'alertmanager_notifications_total{integration="webhook"}'
BATCH = 5_000
STORM_NAMES = 8
SLOWER = 4
ROWS_REST_MS = 1_000
TAPS_MAX = 3
"""The web UI refuses a tap on a row that has just moved, and asks for another."""
LINE = {"offline": False, "latency": 150, "downloadThroughput": 200_000, "uploadThroughput": 93_750}
_WATCH = """(selectors) => {
  new MutationObserver(() => {
    if (!window.usable && selectors.every((selector) => document.querySelector(selector))) {
      window.usable = performance.now();
    }
  }).observe(document, { subtree: true, childList: true });
}"""

_FILTER = """async () => {
  const [field, before] = [document.querySelector("[type=search]"), document.querySelector(".view")];
  field.value = 'severity="critical"';
  const began = performance.now();
  field.form.requestSubmit();
  while (document.querySelector(".view") === before || !document.querySelector(".row")) {
    await new Promise(requestAnimationFrame);
  }
  await new Promise(requestAnimationFrame);  // it is painted
  return performance.now() - began;
}"""

_WATCH_ROW = """(words) => {
  window.shownAt = 0;
  addEventListener("click", () => (window.clickedAt = Date.now()), { capture: true, once: true });
  new MutationObserver((_, observer) => {
    if ([...document.querySelectorAll(".row")].some((row) => words.every((word) => row.textContent.includes(word)))) {
      window.shownAt = Date.now();
      observer.disconnect();
    }
  }).observe(document, { subtree: true, childList: true, characterData: true });
}"""


class View(NamedTuple):
    """An address of the web UI, and the elements that make it usable."""

    address: str
    elements: tuple[str, ...]


FRONT = View("/", (".row",))
GROUP = View(
    "/#/group?receiver=pager&filter=alertname%3D%22Alert0%22%2C",
    (".badge", ".summary", ".alerts tbody", "[href*=runbook]", "[href*=graph]", "[href*='silences/new']"),
)


def fill(post: Callable[[list[dict[str, Any]]], object], alerts: int, groups: int, names: int) -> None:
    """Have so many alerts fire, of three severities. With fewer names than groups, namespaces make the groups."""
    starts = (datetime.now(UTC) - timedelta(minutes=9)).isoformat()
    severities = ("critical", "warning", "info")
    for first in range(0, alerts, BATCH):
        post(
            [
                {
                    "labels": {
                        "alertname": f"Alert{number % names}",
                        "severity": severities[number % names % 3],
                        **({"namespace": f"ns{number % groups // names}"} if names < groups else {}),
                        "instance": f"10.0.{number // 250 % 250}.{number % 250}:9100",
                        **{
                            name: f"{name}-{number % 7}"
                            for name in ("cluster", "job", "team", "zone", "rack", "tier")
                        },
                    },
                    "annotations": {
                        "summary": f"Something is wrong with {number}",
                        "runbook_url": "https://r.example/runbook",
                    },
                    "startsAt": starts,
                    "generatorURL": "https://prometheus.example/graph?g0.expr=up",
                }
                for number in range(first, min(first + BATCH, alerts))
            ]
        )


def open_page(browser: Browser, view: View, *, is_phone: bool) -> tuple[Page, CDPSession]:
    """An empty page of a browser that has none in its cache, and that notes when the view is usable."""
    size = {"width": 390, "height": 844} if is_phone else {"width": 1280, "height": 800}
    page = browser.new_context(viewport=size).new_page()
    page.add_init_script(f"({_WATCH})({json.dumps(view.elements)})")
    session = page.context.new_cdp_session(page)
    session.send("Network.enable")
    if is_phone:
        session.send("Network.emulateNetworkConditions", LINE)
    return page, session


def wait_until_usable(page: Page, session: CDPSession, url: str) -> None:
    page.goto(url)
    while not evaluate(session, "() => window.usable ?? 0"):
        page.wait_for_timeout(50)
    page.wait_for_timeout(500)  # for what comes after the first rows


def look(browser: Browser, url: str, view: View, *, is_phone: bool) -> tuple[float, float, float]:
    """Milliseconds until the view is usable, kilobytes, and what a filter takes from Enter on."""
    page, session = open_page(browser, view, is_phone=is_phone)
    received: list[float] = []
    session.on("Network.loadingFinished", lambda event: received.append(event["encodedDataLength"]))
    if is_phone:
        session.send("Emulation.setCPUThrottlingRate", {"rate": SLOWER})
    wait_until_usable(page, session, url + view.address)
    usable = evaluate(session, "() => window.usable")
    size_kb = sum(received) / 1000
    filtered = evaluate(session, _FILTER) if view is FRONT else math.nan
    page.context.close()
    return usable, size_kb, filtered


def longest_task(browser: Browser, url: str, view: View, *, is_phone: bool) -> float:
    """Milliseconds of processor time that the page keeps its thread for at one time."""
    page, session = open_page(browser, view, is_phone=is_phone)
    browser.start_tracing(page=page, categories=["toplevel", "devtools.timeline"])
    wait_until_usable(page, session, url + view.address)
    events = json.loads(browser.stop_tracing())["traceEvents"]
    page.context.close()
    # The browser draws its own windows in the same way.
    threads = {
        (event["pid"], event["tid"])
        for event in events
        if event["name"] == "CommitLoad" and url in str(event["args"])
    }
    tasks = [event["tdur"] for event in events if (event["pid"], event["tid"]) in threads and "tdur" in event]
    slowdown = SLOWER if is_phone else 1
    return float(max(tasks)) / 1000 * slowdown


def evaluate(session: CDPSession, function: str) -> Any:  # noqa: ANN401 - any JSON value
    """What a function of the page gives. Playwright would load its own scripts there first, which is a long task."""
    parameters = {"expression": f"({function})()", "awaitPromise": True, "returnByValue": True}
    return session.send("Runtime.evaluate", parameters)["result"]["value"]


def measure(browser: Browser, name: str, view: View, size: tuple[int, int, int], rounds: int) -> None:
    """Print a line for the desktop and one for the phone. ``size`` has the numbers of alerts, groups and names."""
    _, groups, names = size
    with tempfile.TemporaryDirectory() as folder, closing(Sink()) as sink:
        extra_file = Path(folder, "amfast.yml")
        extra_file.write_text(EXTRA)
        node = OurAlertmanager(
            Path(folder), CONFIG.replace("SINK", sink.url()), more=[f"--config.extra={extra_file}"]
        )
        try:
            fill(node.post_alerts, *size)
            notifications = groups + math.ceil(names / 3) * (groups // names)
            eventually(
                lambda: Api(node.url).metric(NOTIFIED) >= notifications,
                "the chat and the pager have all their groups",
                within_s=120,
            )
            for is_phone in (False, True):
                looks = [look(browser, node.url, view, is_phone=is_phone) for _ in range(rounds)]
                usable, size_kb, filtered = map(statistics.median, zip(*looks, strict=True))
                task = min(longest_task(browser, node.url, view, is_phone=is_phone) for _ in range(rounds))
                filter_time = "" if math.isnan(filtered) else f"{filtered:.0f} ms"
                device = "phone" if is_phone else "desktop"
                print(
                    f"| {name} | {device} | {usable:.0f} ms | {size_kb:.0f} kB | {task:.0f} ms | {filter_time} |"
                )
        finally:
            node.close()


def delays_ms(page: Page, api: Api, name: str) -> tuple[float, float]:
    """How long the list takes to show a new alert that is posted to a node, and then its acknowledgement."""

    def shown_at_ms() -> float:
        return eventually(lambda: page.evaluate("window.shownAt"), "the change shows", within_s=90)

    page.evaluate(_WATCH_ROW, [name])
    posted_at_ms = time.time() * 1000
    api.post_alerts(*night.FLAPPING._replace(name=name).alerts(datetime.now(UTC)))
    alert_delay_ms = shown_at_ms() - posted_at_ms
    refusal = page.get_by_text("the rows have just moved")
    for _ in range(TAPS_MAX):
        page.wait_for_timeout(ROWS_REST_MS)
        page.evaluate(_WATCH_ROW, [name, "grace"])
        page.locator(".row", has_text=name).get_by_role("button", name="Acknowledge").click()
        if not refusal.count():
            break
        refusal.wait_for(state="hidden")
    return alert_delay_ms, shown_at_ms() - page.evaluate("window.clickedAt")


def measure_balancer(browser: Browser, changes: int) -> None:
    """Print the table of delays. The nodes take turns to get the alert, and gossip at their default pace."""
    with tempfile.TemporaryDirectory() as folder, closing(FiveTeams(Path(folder))) as teams:
        for node in teams:
            node.timers = ()
        teams.start()
        teams.begin_night()
        page = browser.new_page(viewport={"width": 1366, "height": 768})
        page.add_init_script("localStorage.setItem('defaultCreator', 'grace')")
        page.goto(teams.url)
        page.wait_for_selector(".row")
        rounds = []
        for number in range(changes):
            # The changes must not keep step with the timers of the web UI.
            page.wait_for_timeout(700 * (number % 5))
            rounds.append(delays_ms(page, teams[number % len(teams)].api, f"NewProblem{number:03}"))
        page.close()
    print("\n| through a balancer | shows after | at worst |")
    print("| --- | ---: | ---: |")
    for name, delays in zip(
        ("a new alert", "one's own acknowledgement"), zip(*rounds, strict=True), strict=True
    ):
        print(f"| {name} | {statistics.median(delays):.0f} ms | {max(delays):.0f} ms |")


def main() -> None:
    """Print the tables."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=50_000)
    parser.add_argument("--groups", type=int, default=2_000)
    parser.add_argument("--group", type=int, nargs="*", default=(50_000,), help="alerts of one group")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--changes", type=int, default=9, help="new alerts behind the balancer")
    flags = parser.parse_args()
    with sync_playwright() as playwright:
        browser = launch(playwright)
        if browser is None:
            sys.exit("needs chromium")
        print("| | | usable | transferred | longest task | filter to result |")
        print("| --- | --- | ---: | ---: | ---: | ---: |")
        if flags.alerts:
            measure(browser, "front page", FRONT, (flags.alerts, flags.groups, flags.groups), flags.rounds)
            names = min(STORM_NAMES, flags.groups)
            measure(
                browser, "front page in a storm", FRONT, (flags.alerts, flags.groups, names), flags.rounds
            )
        for alerts in flags.group:
            measure(browser, f"a group of {alerts:,}", GROUP, (alerts, 1, 1), flags.rounds)
        if flags.changes:
            measure_balancer(browser, flags.changes)
        browser.close()


if __name__ == "__main__":
    main()
