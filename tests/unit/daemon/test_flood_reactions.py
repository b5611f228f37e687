"""What people first do about a flood has to fit into the memory that the node keeps free for one flush of it."""

import tracemalloc
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

import pytest

from tests.support.nodes import Nodes

ALERTS: Final = 9000
CONFIG: Final = """
route: {receiver: page, group_by: [job], group_wait: 5s, group_interval: 60s}
receivers: [{name: page, webhook_configs: [{url: "http://page/", max_alerts: 1}]}]
"""


def flood(nodes: Nodes, ends_in_s: float = 100_000) -> None:
    """The alerts come over several seconds, so that the history has many entries for them."""
    for first in range(0, ALERTS, 100):
        paths = range(first, first + 100)
        nodes.post(
            *[{"alertname": "Slow", "job": "api", "path": f"/{path}"} for path in paths], ends_in_s=ends_in_s
        )
        nodes.pass_s(1 if ends_in_s else 0)


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Nodes]:
    # The virtual disk would keep its files in the memory that is measured.
    monkeypatch.setattr("tests.sim.disk.LossyFile.change", lambda _file, _data: None)
    with Nodes(CONFIG).with_histories(tmp_path) as flooded:
        flood(flooded)
        flooded.pass_s(70)
        yield flooded


def peak_bytes(work: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        work()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_to_explain_an_unknown_alert_reads_little_of_a_flood_in_the_history(nodes: Nodes) -> None:
    assert peak_bytes(lambda: nodes.explain("alertname=Refused", step_s=0.01)) < 9 << 20


def test_to_silence_a_flood_takes_little_for_each_alert_and_the_history_has_all(nodes: Nodes) -> None:
    nodes.silence("alertname=Slow", for_s=3600)
    peak = peak_bytes(lambda: nodes.pass_s(60))
    assert peak < 400 * ALERTS
    assert sum(entry["total"] for entry in nodes.get("history?event=silenced")["entries"]) == ALERTS


def test_the_resolution_of_a_flood_takes_little_for_each_alert(nodes: Nodes) -> None:
    flood(nodes, ends_in_s=0)
    peak = peak_bytes(lambda: nodes.pass_s(60))
    assert peak < 270 * ALERTS
