"""The web UI says where the history has gaps, answers for the firing that was clicked, and keeps no old answer."""

import json
import re
import shutil
import time
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from amfast.history.extent import Progress
from amfast.history.store import HistoryStore
from amfast.model.timestamp import NS
from tests.e2e.api import alert, call, ended, in_seconds, matcher, silence
from tests.e2e.cluster import ProcessCluster
from tests.e2e.settings import config_text
from tests.e2e.ui.accessibility import faults
from tests.e2e.ui.conftest import Visitor
from tests.e2e.ui.installation import PATIENT
from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually

DESKTOP = {"width": 1280, "height": 900}
KILLED = re.compile(r"The history has a gap from .* to .* \(the node was killed")
LOST_DISK = re.compile("Earlier failures may be missing: am-1 has a record only from")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ProcessCluster]:
    """Two nodes that ran from three hours ago, and were killed two hours later."""
    programs = Programs(tmp_path_factory.mktemp("gaps"))
    now_ns = time.time_ns()
    with closing(Sink()) as sink:
        cluster = ProcessCluster(programs, ["amfast"] * 2, config_text(sink.url()))
        for number, node in enumerate(cluster):
            node.flags = [f"--cluster.peer-name=am-{number}", *PATIENT]
            node.data_folder.mkdir()
            with closing(HistoryStore(node.data_folder / "history.db", 1 << 26)) as store:
                store.write([], 0, Progress(now_ns - 10_800 * NS, now_ns - 3600 * NS))
        try:
            cluster.start()
            yield cluster
        finally:
            programs.stop()


def recorded(cluster: ProcessCluster, event: str, case: str, count: int = 1) -> Any:
    """Wait for entries of the history, and give the latest."""
    address = f"{cluster[0].api.base_url}/api/v2/history?event={event}&filter=case={case}"
    eventually(lambda: len(json.loads(call("GET", address)[1])["entries"]) >= count, f"{case} has {event}")
    return json.loads(call("GET", address)[1])["entries"][0]


def test_why_answers_for_the_firing_that_was_clicked_and_follows_the_facts(
    cluster: ProcessCluster, page: Page
) -> None:
    api = cluster[0].api
    silence_id = api.add_silence(silence(matcher("case", "twice")))
    api.post_alerts(first := alert("twice"))
    recorded(cluster, "silenced", "twice")
    api.post_alerts(ended(first))
    recorded(cluster, "unannounced", "twice")
    page.goto(f"{cluster[1].api.base_url}/#/history?show=fired&filter=case%3Dtwice")
    page.get_by_text("Why", exact=True).click()
    expect(page.locator(".why")).to_contain_text("Resolved by its sender")
    api.expire_silence(silence_id)
    api.post_alerts(second := alert("twice"))
    recorded(cluster, "notified", "twice")
    api.post_alerts(ended(second))
    expect(page.locator(".why")).to_have_count(2)
    # A tab that is shown again asks at once, which spares the wait for the next round.
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    later, earlier = page.locator(".why").all()
    expect(earlier).to_contain_text("It fired again at")
    expect(earlier).to_contain_text("it was silenced by")
    expect(earlier).not_to_contain_text("/webhook[0] was notified")
    later.get_by_text("Why", exact=True).click()
    expect(later).to_contain_text("/webhook[0] was notified")


def test_who_gets_an_alert_follows_a_reload_of_this_node_and_of_another(
    cluster: ProcessCluster, page: Page, visitor: Visitor
) -> None:
    menu = visitor.open(f"{cluster[1].api.base_url}/#/alerts").get_by_label("Receiver", exact=True)
    menu.dispatch_event("focusin")
    expect(menu.locator("option")).to_have_text(["All receivers", "people"])
    page.goto(f"{cluster[1].api.base_url}/#/status")
    page.get_by_label("Labels of an alert").fill("case=any")
    page.get_by_role("button", name="Find").click()
    expect(page.locator(".routes")).to_have_text("everything → people gets it")
    for node, words in zip(reversed(list(cluster)), ("configurations differ.*", "^"), strict=True):
        node.config_file.write_text(node.config_file.read_text().replace("people", "night"))
        assert node.api.reload()[0] == 200
        expect(page.locator(".routes")).to_contain_text(re.compile(f"{words}everything → night gets it"))
    menu.dispatch_event("focusin")
    expect(menu.locator("option")).to_have_text(["All receivers", "night"])


def test_a_history_that_was_refused_comes_back_by_itself(cluster: ProcessCluster, visitor: Visitor) -> None:
    page = visitor.open()
    page.clock.install()
    page.route("**/history/counts?*", lambda route: route.fulfill(status=503, json="the disk is full"))
    page.goto(f"{cluster[0].api.base_url}/#/history")
    expect(page.locator("#view")).to_contain_text("The history cannot be shown")
    page.unroute("**/history/counts?*")
    page.clock.fast_forward("10:01")
    expect(page.locator(".entries")).to_contain_text("the node started")
    expect(page.locator("#view")).not_to_contain_text("cannot be shown")


def test_gaps_stand_where_they_lie_and_only_in_what_they_touch(
    cluster: ProcessCluster, visitor: Visitor
) -> None:
    first, second = cluster
    first.api.post_alerts(alert("old") | {"startsAt": in_seconds(-7200)}, alert("recent"))
    old, recent = (recorded(cluster, "notified", case)["group"]["id"] for case in ("old", "recent"))
    second.kill()
    shutil.rmtree(second.data_folder)
    second.start()
    second.wait_ready(2)
    first.api.post_alerts(alert("new"))
    new = recorded(cluster, "notified", "new")["group"]["id"]

    phone = visitor.open(f"{second.api.base_url}/#/history/day")
    desktop = visitor.open(f"{first.api.base_url}/#/history/day")
    desktop.set_viewport_size(DESKTOP)  # type: ignore[arg-type]
    for page in (phone, desktop):
        expect(page.locator(".entries > .gap")).to_have_text([LOST_DISK, KILLED])
        expect(page.locator(".time-line .gap")).to_have_count(2)
        expect(page.locator("#view")).not_to_contain_text("damaged")
    assert faults(desktop) == []
    desktop.get_by_role("link", name="Notified", exact=True).click()
    expect(desktop.locator(".entries > .gap")).to_have_text([KILLED])
    for group, gaps in ((old, [LOST_DISK, KILLED]), (recent, [LOST_DISK]), (new, [])):
        phone.goto(f"{second.api.base_url}/#/group/{group}")
        expect(phone.locator(".history > .gap")).to_have_text(gaps)
        expect(phone.locator(".history")).to_contain_text("was notified")
    assert visitor.errors == []
