"""While a real Alertmanager is a member, the web UI and the tool offer a silence in place of an acknowledgement."""

import re
import shlex

import pytest
from playwright.sync_api import Page, expect

from amfast.programs.tool.__main__ import main
from tests.e2e.cluster import ProcessCluster
from tests.e2e.node import RestartableNode
from tests.support.programs import Programs, alertmanager_command

from .conftest import Visitor

CONFIG = """
route: {receiver: db, group_by: [alertname, instance], group_wait: 1h}
receivers: [{name: db, webhook_configs: [{url: "http://pager.invalid/"}]}]
"""
REASON = re.compile(r"the Alertmanager at 127\.0\.0\.1:\d+ is a member")


@pytest.fixture
def node(programs: Programs) -> RestartableNode:
    alertmanager_command("go")  # This skips the test before anything runs.
    cluster = ProcessCluster(programs, ("amfast", "go"), CONFIG)
    cluster.start()
    return cluster[0]


def fire(node: RestartableNode, hosts: int) -> None:
    node.api.post_alerts(
        *({"labels": {"alertname": "HostDown", "instance": f"db {n}"}} for n in range(hosts))
    )


def acknowledge(node: RestartableNode, page: Page, visitor: Visitor) -> None:
    page.goto(node.api.base_url)
    page.get_by_role("button", name="Acknowledge").click()
    page.get_by_label("Your name").fill("ada")
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_contain_text(REASON)
    assert node.api.silences() == {}
    assert "status of 400" in visitor.errors.pop()


def assert_all_are_silenced(node: RestartableNode) -> None:
    (silence,) = node.api.silences().values()
    assert not silence.get("annotations")
    assert {alert["status"]["state"] for alert in node.api.alerts()} == {"suppressed"}


def test_for_a_group_the_page_offers_the_form_of_a_silence_and_the_tool_a_command(
    node: RestartableNode, page: Page, visitor: Visitor, capsys: pytest.CaptureFixture[str]
) -> None:
    fire(node, 1)
    acknowledge(node, page, visitor)
    page.get_by_role("dialog").get_by_role("button", name="Silence…").click()
    expect(page).to_have_url(re.compile(r"#/silences/new\?filter=.*HostDown.*db"))
    expect(page.get_by_label("Why")).to_be_visible()

    url = f"--alertmanager.url={node.api.base_url}"
    assert main([url, "ack", "HostDown", 'instance="db 0"', "--author=ada"]) == 1
    reason, offer = capsys.readouterr().err.strip().splitlines()
    assert REASON.search(reason)
    assert main([url, *shlex.split(offer)[1:], "--author=ada"]) == 0
    assert_all_are_silenced(node)


def test_a_fold_is_silenced_with_one_more_tap(node: RestartableNode, page: Page, visitor: Visitor) -> None:
    fire(node, 12)
    acknowledge(node, page, visitor)
    page.get_by_role("button", name="Silence for 1 h").click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    assert_all_are_silenced(node)
