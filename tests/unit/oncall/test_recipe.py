"""The recipe of docs/on-call.md does what the page says, from the page's own text."""

import json
from collections.abc import Iterator

import pytest

from tests.support.manual import ROOT, blocks
from tests.support.nodes import Nodes

DOWN = {"alertname": "HostDown", "instance": "db1", "severity": "page"}
WATCHDOG = {"alertname": "Watchdog", "cluster": "prod"}


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    """A node with the recipe's files. The heartbeat is reported every two minutes, for the last time at 3000 s."""
    files = {block.file_name: block.text for block in reversed(blocks(ROOT / "docs" / "on-call.md"))}
    hosts = " ".join(f"{name}.example.org" for name in ("chat", "pager", "lead", "sms"))
    with Nodes(files["alertmanager.yml"], 1, hosts, files["amfast.yml"]) as found:
        for time_s in range(120, 3001, 120):
            found.loop.at(time_s * 10**6, found.nodes[0].post, json.dumps([{"labels": WATCHDOG}]).encode())
        found.until(60)
        yield found


def until(nodes: Nodes, minute: int) -> list[str]:
    """The notifications from now until a minute, each with its own minute."""
    nodes.notified.clear()
    nodes.until(minute * 60)
    return [
        f"{one.time_us // 60_000_000} {one.receiver.partition('.')[0]} {'firing' if one.firing else 'resolved'}"
        for one in nodes.notified
    ]


def test_the_pager_is_notified_then_the_lead_and_both_of_the_resolution(nodes: Nodes) -> None:
    nodes.post(DOWN)
    assert until(nodes, 20) == ["1 pager firing", "16 lead firing"]
    nodes.post(DOWN, ends_in_s=0)
    assert sorted(until(nodes, 30)) == ["21 lead resolved", "21 pager resolved"]


def test_the_fallback_is_notified_if_the_lead_cannot_be(nodes: Nodes) -> None:
    nodes.receivers["lead.example.org"].mode = "refuses"
    nodes.post(DOWN)
    assert until(nodes, 30) == ["1 pager firing", "18 sms firing"]


def test_the_lead_sleeps_on_if_somebody_acknowledges(nodes: Nodes) -> None:
    nodes.post(DOWN)
    assert until(nodes, 15) == ["1 pager firing"]
    assert nodes.request("POST", "/acknowledgements?filter=instance%3Ddb1", {"createdBy": "ada"})[0] == 200
    assert until(nodes, 30) == []
    nodes.post(DOWN, ends_in_s=0)
    assert until(nodes, 50) == ["31 pager resolved"]


def test_a_missing_heartbeat_pages_and_a_reminder_goes_to_the_channel(nodes: Nodes) -> None:
    nodes.post(DOWN)
    nodes.silence("instance=db1", for_s=5400)
    assert until(nodes, 75) == ["31 chat firing", "55 pager firing", "70 lead firing"]
