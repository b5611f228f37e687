"""What explain says of an alert whose page was still waiting when it ended."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import HOST_A

CONFIG = """
route: {receiver: page, group_by: [alertname], group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: "http://page/", send_resolved: %s}]}]
"""
PACE = "receivers: {page: {pace: 1/10m}}"


def text(nodes: Nodes, instance: str = "a") -> str:
    _total, (alert,) = nodes.explain(f'instance="{instance}"', step_s=0.01)
    return " ".join(alert["sentences"]).replace("2027-01-15T", "")


@pytest.fixture(params=["true", "false"])
def waiting(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Nodes]:
    """It is 08:02:31. An alert has expired at 08:01:11, and its page gets a turn at 08:11."""
    with Nodes(CONFIG % request.param, extra=PACE).with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "First"})
        nodes.pass_s(1)
        nodes.post(HOST_A, ends_in_s=40)
        nodes.pass_s(120)
        yield nodes


def test_the_page_is_forecast_and_then_named_as_late(waiting: Nodes) -> None:
    assert "is notified that the alert fired when its turn comes" in text(waiting)
    assert "Nobody" not in text(waiting)
    waiting.until(4000)
    assert "was notified at 08:11:00Z that it fired. It had ended by then." in text(waiting)


def test_a_late_page_does_not_count_for_the_next_episode(waiting: Nodes) -> None:
    waiting.until(725)
    waiting.post(HOST_A, ends_in_s=8)
    waiting.until(4000)
    assert "Nobody was notified that it fired" in text(waiting)
    assert "page/webhook[0] was notified at 08:11:00Z." in text(waiting)


def test_a_page_that_finds_the_alert_firing_anew_is_of_that_firing(waiting: Nodes) -> None:
    waiting.post(HOST_A, ends_in_s=700)
    waiting.until(4000)
    assert "was notified at 08:11:00Z that it fired." in text(waiting)
    assert "ended by then" not in text(waiting)


def test_a_resolution_does_not_stand_for_a_page_that_waited(tmp_path: Path) -> None:
    with Nodes(CONFIG % "true", extra=PACE).with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "First"})
        nodes.pass_s(1)
        nodes.post(HOST_A, ends_in_s=40)
        nodes.post({**HOST_A, "instance": "blip"}, ends_in_s=10)
        nodes.until(4000)
        assert "Nobody was notified that it fired" in text(nodes, "blip")
        assert "it ended while its notification waited" not in text(nodes, "blip")


def test_a_gap_long_after_the_end_may_hide_the_page(tmp_path: Path) -> None:
    with Nodes(CONFIG % "false", extra=PACE).with_histories(tmp_path) as nodes:
        nodes.until(400)
        nodes.post({"alertname": "First"})
        nodes.pass_s(1)
        nodes.post(HOST_A, ends_in_s=40)
        (node,) = nodes.nodes
        for at_s, history_folder in ((900, None), (1300, node.history_folder)):
            nodes.until(at_s)
            node.history_folder = history_folder
            nodes.restart(0)
        nodes.pass_s(60)
        assert len(nodes.notified) == 2
        assert "its page may have come after its end, and the history has no record" in text(nodes)
