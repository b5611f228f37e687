"""The history of a real process, held to what a real receiver took."""

import json
import urllib.error
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from amfast.programs.tool.__main__ import main
from tests.e2e.api import in_seconds
from tests.support.reference import OurAlertmanager
from tests.support.sink import Sink
from tests.support.waiting import eventually

CONFIG = """
route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 2s}
receivers:
- name: team
  webhook_configs: [{url: 'URL'}]
"""
Notified = list[tuple[list[str], list[str]]]


@pytest.fixture
def sink() -> Iterator[Sink]:
    sink = Sink()
    yield sink
    sink.close()


def took(sink: Sink) -> Notified:
    """The fingerprints of the firing and the resolved alerts of each notification that came."""
    return sorted(_by_state(json.loads(body)["alerts"], "status") for _, body in sink.posts())


def _by_state(alerts: list[dict[str, Any]], key: str) -> tuple[list[str], list[str]]:
    firing, resolved = (
        sorted(one["fingerprint"] for one in alerts if one[key] == state) for state in ("firing", "resolved")
    )
    return firing, resolved


def remembered(node: OurAlertmanager) -> Notified:
    """The firing and the resolved alerts of each notification in the history, which is empty for the first second."""
    try:
        page = json.loads(node._request("/api/v2/history?event=notified&limit=1000&alerts=1000"))
    except urllib.error.HTTPError as error:
        with error:
            return []
    return sorted(_by_state(entry["alerts"], "state") for entry in page["entries"])


def test_the_history_has_every_notification_that_a_receiver_took(
    sink: Sink, tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    node = OurAlertmanager(tmp_path, CONFIG.replace("URL", sink.url("/hook")))
    try:
        alerts: list[dict[str, Any]] = [
            {"labels": {"alertname": f"A{number % 30}", "instance": f"{number}"}, "startsAt": in_seconds(0)}
            for number in range(300)
        ]
        node.post_alerts(alerts)
        sink.posts(30)
        node.post_alerts(
            [{**one, "endsAt": in_seconds(0)} for one in alerts if one["labels"]["instance"] < "2"]
        )
        sink.posts(60)
        eventually(lambda: remembered(node) == took(sink), "the history has what was notified")
        assert len(took(sink)) == 60
        url = f"--alertmanager.url={node.url}"
        assert main(["history", url, "A7", "--event=notified"]) == 0
        assert b"notified   team by webhook[0]" in capsysbinary.readouterr().out
        assert main(["replay", url, f"--config.file={tmp_path / 'alertmanager.yml'}"]) == 0
        assert b"Nothing changes for team/webhook[0]." in capsysbinary.readouterr().out
    finally:
        node.close()
    again = OurAlertmanager(tmp_path, CONFIG.replace("URL", sink.url("/hook")))
    try:
        eventually(lambda: remembered(again) == took(sink), "the next life knows it, too")
    finally:
        again.close()


def test_a_killed_node_remembers_all_but_the_last_seconds(sink: Sink, tmp_path: Path) -> None:
    config = CONFIG.replace("URL", sink.url("/hook"))
    node = OurAlertmanager(tmp_path, config)
    try:
        node.post_alerts([{"labels": {"alertname": "A"}, "startsAt": in_seconds(0)}])
        sink.posts(1)
        eventually(lambda: len(remembered(node)) == 1, "the history has it")
    finally:
        node.kill()
        node.close()
    again = OurAlertmanager(tmp_path, config)
    try:
        eventually(lambda: remembered(again) == took(sink), "the next life knows it")
        assert again.metric("amfast_history_set_aside_total") == 0
    finally:
        again.close()
