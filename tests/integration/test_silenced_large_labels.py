"""Alerts with large labels that have words of many silences: which are notified, and which are not."""

import json
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from amfast.model.timestamp import Time, format_ms
from tests.support.reference import OurAlertmanager
from tests.support.sink import Sink
from tests.support.waiting import eventually

SILENCES = 300
CHARS = 300_000
CONFIG = {
    "route": {
        "receiver": "r",
        "group_by": ["alertname"],
        "group_wait": "100ms",
        "group_interval": "500ms",
        "repeat_interval": "1s",
    }
}


@pytest.fixture
def sink() -> Iterator[Sink]:
    with closing(Sink()) as sink:
        yield sink


@pytest.mark.parametrize("text", [".*disk{0}:.* {0} is full.*", ".*disk{0}:(-[0-9]+)*.* {0} is full.*"])
def test_nobody_is_notified_of_an_alert_that_one_of_many_silences_mutes(
    tmp_path: Path, sink: Sink, text: str
) -> None:
    receivers = {"receivers": [{"name": "r", "webhook_configs": [{"url": sink.url("/hook")}]}]}
    message = " ".join(f"disk{number}:" for number in range(SILENCES)).ljust(CHARS)
    now_ns = time.time_ns()
    with ExitStack() as stack:
        node = stack.enter_context(closing(OurAlertmanager(tmp_path, json.dumps(CONFIG | receivers))))
        for number in range(SILENCES):
            node.post_silence({
                "matchers": [{"name": "message", "value": text.format(number), "isRegex": True}],
                "startsAt": format_ms(Time(now_ns)), "endsAt": format_ms(Time(now_ns + 3600 * 10**9)),
                "createdBy": "ops", "comment": "disks are exchanged",
            })  # fmt: skip
        for number in range(4):
            node.post_alerts([
                {"labels": {"alertname": f"Muted{number}", "message": f"{message} {number} is full"}},
                {"labels": {"alertname": f"Told{number}", "message": f"{message} {number} is slow"}},
            ])  # fmt: skip
        eventually(lambda: len(notified(sink)) == 4, "the others are notified")
        posts = len(sink.posts())
        sink.posts(posts + 4)  # Before these repeats, each group has flushed twice more.
        assert notified(sink) == {f"Told{number}" for number in range(4)}
        silences = {one["labels"]["alertname"]: len(one["status"]["silencedBy"]) for one in node.alerts()}
        assert silences == {
            f"{name}{number}": name == "Muted" for name in ("Muted", "Told") for number in range(4)
        }


def notified(sink: Sink) -> set[str]:
    return {json.loads(body)["groupLabels"]["alertname"] for _, body in sink.posts()}
