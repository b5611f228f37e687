"""The web UI calls queued what is queued and unknown what is unknown, and Status says what is wrong with the files."""

import re
from collections.abc import Iterator
from contextlib import closing

import pytest
from playwright.sync_api import Page, expect

from tests.e2e.api import alert, in_seconds
from tests.e2e.cluster import ProcessCluster
from tests.e2e.settings import config_text
from tests.e2e.ui.conftest import Visitor
from tests.e2e.ui.installation import PATIENT
from tests.support.programs import Programs
from tests.support.sink import Answer, Sink

DESKTOP = {"width": 1280, "height": 900}
SLOW = "  routes: [{matchers: [case=old], group_wait: 1000h}]\nreceivers:"


@pytest.fixture(scope="module")
def sink() -> Iterator[Sink]:
    with closing(Sink(answer=lambda _path, _body: Answer(429))) as sink:
        yield sink


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory, sink: Sink) -> Iterator[ProcessCluster]:
    programs = Programs(tmp_path_factory.mktemp("troubles"))
    config = config_text(sink.url(), group_interval_s=300).replace("receivers:", SLOW)
    cluster = ProcessCluster(programs, ["amfast"] * 2, config)
    for number, node in enumerate(cluster):
        node.flags = [f"--cluster.peer-name=am-{number}", *PATIENT]
    try:
        cluster.start()
        yield cluster
    finally:
        programs.stop()


@pytest.fixture
def pages(visitor: Visitor) -> Iterator[tuple[Page, Page]]:
    """A phone and a desktop."""
    phone, desktop = visitor.open(), visitor.open()
    desktop.set_viewport_size(DESKTOP)
    yield phone, desktop
    assert visitor.errors == []


def test_no_view_of_any_node_takes_throttling_for_a_failure_or_a_missing_record_for_no_message(
    cluster: ProcessCluster, sink: Sink, pages: tuple[Page, Page]
) -> None:
    for node in cluster:
        node.api.post_alerts(alert("busy"), alert("old") | {"startsAt": in_seconds(-86_400)})
    sink.wait_for("busy", 3)
    for node, page in zip(cluster, pages, strict=True):
        page.goto(f"{node.api.base_url}/#/alerts")
        expect(page.locator("main")).to_contain_text("Queued for people")
        expect(page.locator("main")).to_contain_text("Not known whether sent to people")
        page.goto(f"{node.api.base_url}/#/group?receiver=people&filter=case%3Dbusy")
        expect(page.locator(".deliveries td").last).to_have_text("Queued It waits for a rate limit.")
        page.goto(f"{node.api.base_url}/#/status")
        expect(page.locator("tbody")).to_contain_text(re.compile("queued by a rate limit at .*429"))
        expect(page.locator(".findings")).to_contain_text("No node reports a problem.")
        expect(page.locator("#trouble")).to_be_empty()


def test_status_has_the_error_of_a_reload_and_the_file_that_differs(
    cluster: ProcessCluster, pages: tuple[Page, Page]
) -> None:
    edits = ("repeat_interval: 1h", "repeat_interval: 2h"), ("receiver: people", "receiver: poeple")
    for node, page, edit in zip(cluster, pages, edits, strict=True):
        page.goto(f"{node.api.base_url}/#/status")
        node.config_file.write_text(node.config_file.read_text().replace(*edit))
        node.api.reload()
    for page in pages:
        page.reload()
        expect(page.locator(".findings .wrong")).to_have_text(
            [
                re.compile(
                    r"differ in alertmanager.yml, at least since am-0 loaded its files at .*\d\d:\d\d"
                ),
                re.compile(r"am-1 failed to reload at .*there is no receiver named 'poeple'"),
            ]
        )
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
