"""The example tests of a configuration, played on a real Alertmanager, with shorter minutes.

A busy machine makes notifications late, so ``by`` counts only if ``AMFAST_MINUTE_S=2`` asks for longer minutes.
"""

import json
import os
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from copy import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from amfast.model.duration import parse_duration
from amfast.model.timestamp import Time, format_ms
from amfast.programs.configtest import file
from amfast.programs.configtest.verdict import SentNotification, problems
from amfast.programs.replay.node import longest_wait_ns
from tests.e2e.api import matcher
from tests.support.manual import ROOT
from tests.support.reference import ReferenceAlertmanager
from tests.support.sink import Answer, Sink
from tests.support.waiting import stays_quiet, wait_until

FOLDER = ROOT / "examples" / "tests"
IS_PUNCTUAL = "AMFAST_MINUTE_S" in os.environ
SCALE = float(os.environ.get("AMFAST_MINUTE_S", "0.2")) / 60
WEEK = ["sunday:saturday"]


class Play:
    """One test on a node that plays the others too. The label ``test`` keeps their alerts apart."""

    def __init__(self, number: int, test: file.Test, end_ns: int) -> None:
        self.number, self.test, self.end_ns = str(number), test, end_ns
        self.sent: list[SentNotification] = []
        self.began_ns = 0

    @property
    def now_ns(self) -> int:
        return round((time.time_ns() - self.began_ns) / SCALE)

    def moment(self, at_ns: int) -> str:
        return format_ms(Time(self.began_ns + round(at_ns * SCALE)))

    def problems(self, until_ns: int) -> list[str]:
        """What is wrong with the expectations that end by a time."""
        expected = [
            one if IS_PUNCTUAL else replace(one, by_ns=None)
            for one in self.test.notified or ()
            if (one.by_ns or self.end_ns) <= until_ns
        ]
        listed = {one.receiver for one in expected}
        sent = [one for one in self.sent if one.receiver in listed or one.at_ns <= self.end_ns == until_ns]
        return [one.text for one in problems(replace(self.test, notified=expected), sent, self.end_ns)]

    def reach(self, at_ns: int) -> None:
        """Wait for a time of the test, and for what is due by then."""
        stays_quiet(max(at_ns - self.now_ns, 0) * SCALE / 1e9)
        wait_until(lambda: not any("did not come" in text for text in self.problems(at_ns)), self.test.name)

    def run(self, node: ReferenceAlertmanager) -> list[str]:
        self.began_ns = time.time_ns()
        for silence in self.test.silences:
            matchers = [
                matcher("test", self.number),
                *(matcher(one.name, one.value) for one in silence.matchers),
            ]
            times = {"startsAt": self.moment(silence.from_ns), "endsAt": self.moment(silence.to_ns or 0)}
            node.post_silence({"matchers": matchers, "createdBy": "test", "comment": "test", **times})
        steps = [(one.from_ns, False, one) for one in self.test.alerts]
        steps += [(one.to_ns, True, one) for one in self.test.alerts if one.to_ns]
        for at_ns, ends, one in sorted(steps, key=lambda step: step[0]):
            self.reach(at_ns)
            alert = {
                "labels": {**dict(one.labels), "test": self.number},
                "annotations": dict(one.annotations),
            }
            node.post_alerts([alert | {"endsAt": self.moment(self.now_ns)} if ends else alert])
        self.reach(self.end_ns)
        return self.problems(self.end_ns)

    def take(self, receiver: str, body: Any) -> int:
        """Answer a notification. Slack's has its alerts in ``fallback``."""
        if any(one.receiver == receiver and one.holds(self.now_ns) for one in self.test.failing):
            return 503
        shown = body.get("attachments", [{}])[0]
        alerts = json.loads(shown["fallback"]) if shown else body["alerts"]
        firing, resolved = (
            [one["labels"] for one in alerts if one["status"] == status] for status in ("firing", "resolved")
        )
        message = f"{shown['title']}\n{shown['text']}" if shown else json.dumps(body)
        self.sent.append(SentNotification(self.now_ns, f"{receiver}/any[0]", firing, resolved, message))
        return 200


@pytest.fixture
def plays() -> list[Play]:
    config, tests = file.read_tests(str(FOLDER / "routing.test.yml"))
    return [
        Play(number, one, one.duration_ns or one.last_ns + longest_wait_ns(config))
        for number, one in enumerate(tests)
    ]


@pytest.fixture
def port(plays: list[Play]) -> Iterator[int]:
    def answer(path: str, body: bytes) -> Answer:
        number = re.findall(rb'"test\\?":\\?"(\d+)', body)[0]
        return Answer(plays[int(number)].take(path[1:], json.loads(body)), body=b"ok")

    with closing(Sink(answer=answer)) as sink:
        yield sink.port


def shorter(duration: str) -> str:
    return f"{round(parse_duration(duration) * SCALE / 1e6)}ms"


def faster(port: int) -> str:
    """The example's configuration with shorter waits and this machine's addresses. Today is in its weekend."""
    config = yaml.safe_load((FOLDER / "alertmanager.yml").read_text())
    for route in (config["route"], *config["route"]["routes"]):
        for key in route.keys() & {"group_wait", "group_interval", "repeat_interval"}:
            route[key] = shorter(route[key])
    config["route"]["group_by"].append("test")
    config["inhibit_rules"][0]["equal"].append("test")
    config["time_intervals"][0]["time_intervals"] = [{"weekdays": WEEK}]
    alerts = (
        '[{{ range $n, $a := .Alerts }}{{ if $n }},{{ end }}{"status":"{{ .Status }}","labels":{ '
        '{{ range .Labels.SortedPairs }}"{{ .Name }}":"{{ .Value }}",{{ end }}"":""}}{{ end }}]'
    )
    for receiver in config["receivers"]:
        url = f"http://127.0.0.1:{port}/{receiver['name']}"
        for one in receiver.get("slack_configs", ()):
            del one["api_url_file"]
            one.update(api_url=url, fallback=alerts)
        if "webhook_configs" in receiver:
            receiver["webhook_configs"] = [{"url": url}]
    return yaml.safe_dump(config)


def test_alertmanager_meets_the_expectations_of_the_examples(
    plays: list[Play], port: int, tmp_path: Path
) -> None:
    with (
        closing(ReferenceAlertmanager(tmp_path, faster(port))) as node,
        ThreadPoolExecutor(len(plays)) as threads,
    ):
        found = list(threads.map(lambda play: play.run(node), plays))
    assert found == [[]] * len(plays)
    assert sum(len(play.sent) for play in plays) >= 10
