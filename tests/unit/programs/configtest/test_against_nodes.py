"""``amfast-tool test`` sees the notifications that a whole node sends, for random configurations and alerts.

The whole node skips no flush, has all routes, runs the real integrations, and gets its alerts again each minute as from
Prometheus. ``AMFAST_SEEDS="$(seq 500)"`` tries more.
"""

import json
import os
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from itertools import cycle
from operator import itemgetter
from pathlib import Path
from random import Random
from typing import Any, NamedTuple
from urllib.parse import quote

import pytest

from amfast.client.answers import Answer
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time, format_nano
from amfast.programs.configtest.file import read_tests
from amfast.programs.configtest.messages import Messages
from amfast.programs.configtest.run import ConfigTestResult, run_test
from amfast.programs.virtual.loop import START_NS
from tests.sim.contract.receiver import Client, SimReceiver
from tests.support.nodes import Nodes

SEEDS = [int(seed) for seed in os.environ.get("AMFAST_SEEDS", "0 1 2").split()]
BEGIN_S = 180
"""The cold start of the whole node is over by then."""
DURATION_S = 3600
GRID_S = 30
"""All waits are multiples of this."""
RECOVERY_S = 16
"""A service recovers this far into the grid, so that the retry at a random time comes before anything else happens."""
RECEIVERS = "chat", "pager", "lead", "sms"
WEBHOOKS = dict.fromkeys(RECEIVERS, "webhook")
SERVICES = {"chat": "slack", "pager": "pagerduty", "lead": "slack", "sms": "pagerduty"}
NAMES = "|".join(
    "{{ range .Alerts }}{{ if eq .Status `"
    + status
    + "` }}{{ or .Labels.id .Labels.alertname }} {{ end }}{{ end }}"
    for status in ("firing", "resolved")
)
"""With this template, a message names its alerts as the body of a webhook does."""
MATCHERS = "severity=critical", "severity=warning", "team=a", "team!=a", "alertname=~A|B"


class Message(NamedTuple):
    """What an integration has got. Alerts are named by their label ``id``, and the node's own by their names."""

    whom: str
    firing: list[str]
    resolved: list[str]
    at_s: float


def name_of(labels: Labels) -> str:
    return labels.get("id", labels["alertname"])


def integration(kind: str, host: str) -> dict[str, Any]:
    url = f"http://{host}/"
    keys = {
        "webhook": {"url": url},
        "slack": {"api_url": url, "text": NAMES},
        "pagerduty": {"url": url, "routing_key": host, "description": NAMES},
    }
    return keys[kind]


def names_in(kind: str, message: Any) -> list[list[str]]:
    """The firing and the resolved alerts of a request."""
    if kind == "webhook":
        return [
            sorted(name_of(alert["labels"]) for alert in message["alerts"] if alert["status"] == status)
            for status in ("firing", "resolved")
        ]
    text = message["attachments"][0]["text"] if kind == "slack" else message["payload"]["summary"]
    return [sorted(names.split()) for names in text.removeprefix("PARTLY RESOLVED:").split("|")]


def random_config(random: Random, kinds: dict[str, str]) -> tuple[dict[str, Any], dict[str, Any]]:
    """The contents of the two files."""

    def route(depth: int) -> dict[str, Any]:
        choices = {
            "receiver": RECEIVERS[:3],
            "group_by": (["alertname"], ["team"], ["..."]),
            "group_wait": ("0s", "30s", "2m"),
            "group_interval": ("1m", "90s", "5m"),
            # A repeat that is due at the very time of a flush may come with it or with the next.
            "repeat_interval": ("10m29s900ms", "25m29s900ms", "4h"),
        }
        keys = {
            key: random.choice(values)
            for key, values in choices.items()
            if not depth or random.random() < 0.6
        }
        if depth:
            keys |= {"matchers": [random.choice(MATCHERS)], "continue": random.random() < 0.5}
            if random.random() < 0.25:
                keys[random.choice(("mute_time_intervals", "active_time_intervals"))] = ["break"]
        return keys | {
            "routes": [route(depth + 1) for _ in range(random.randint(0, 3 - depth) * (depth < 2))]
        }

    def integrations(name: str) -> list[dict[str, Any]]:
        count = random.choice((1, 1, 2))
        return [
            integration(kinds[name], f"{name}-{n}") | {"send_resolved": random.random() < 0.7}
            for n in range(count)
        ]

    rule = {
        "source_matchers": ["severity=critical"],
        "target_matchers": ["severity=warning"],
        "equal": ["team"],
    }
    times = [{"times": [{"start_time": "08:20", "end_time": "08:35"}]}]
    config = {
        "route": route(0),
        "receivers": [{"name": name, f"{kinds[name]}_configs": integrations(name)} for name in RECEIVERS],
        "inhibit_rules": [rule] * random.randint(0, 1),
        "time_intervals": [{"name": "break", "time_intervals": times}],
    }
    extras = {
        "chat": {"pace": random.choice(("1/2m", "2/5m")), "only_changes": True},
        "pager": {"fallback": "sms", "pace": "3/2m"},
        "lead": {"min_age": random.choice(("3m", "10m"))},
    }
    return config, {
        "expect": [{"name": "beat", "matchers": ["id=beat"], "within": "5m"}] * random.randint(0, 1),
        "silences": {"remind_before": "3m"} if random.random() < 0.5 else {},
        "receivers": {
            name: {key: value for key, value in keys.items() if random.random() < 0.5}
            for name, keys in extras.items()
        },
    }


def random_test(random: Random) -> dict[str, Any]:
    """A test without its expectations. No two events have the same place in the grid, so none meets a flush."""
    # None is a whole second, at which the node checks heartbeats and reminders.
    offsets_ms = random.sample(range(450, 15_000, 400), 37)

    def moment(first_s: int, last_s: int) -> int:
        return random.randrange(first_s // GRID_S + 1, last_s // GRID_S) * GRID_S * 1000 + offsets_ms.pop()

    def span(first_s: int = -GRID_S, last_s: int = 1500) -> dict[str, int]:
        from_ms = moment(first_s, last_s)
        return {
            "from": from_ms,
            "to": moment(from_ms // 1000, from_ms // 1000 + random.choice((120, 600, 1200))),
        }

    alerts = []
    for number in range(random.randint(2, 6)):
        labels = {
            "id": str(number),
            "alertname": random.choice("ABC"),
            "team": random.choice("ab"),
            "severity": random.choice(("critical", "warning")),
        }
        first = span()
        again = span(first["to"] // 1000, first["to"] // 1000 + 600)
        episodes = random.choice(([first], [{"from": first["from"]}], [first, again]))
        alerts += [{"labels": labels, **episode} for episode in episodes]
    beat = {
        "labels": {"id": "beat", "alertname": "Watchdog"},
        "from": moment(-GRID_S, 60),
        "to": moment(60, 2400),
    }
    lasting = [alert for alert in alerts if "to" not in alert][: random.randint(0, 1)]
    down_ms = random.randrange(40) * GRID_S * 1000 + RECOVERY_S * 1000
    failure = {"from": down_ms, "to": down_ms + random.choice((60_000, 600_000))}
    return {
        "alerts": [*alerts, beat],
        "silences": [{"matchers": [random.choice(MATCHERS[:3])], **span()}] * random.randint(0, 1),
        "acknowledgements": [
            {
                "at": moment(alert["from"] // 1000, 2000),
                "matchers": [f"id={alert['labels']['id']}"],
                "at_most": 630_000,
            }
            for alert in lasting
        ],
        "failing": [{"receiver": random.choice(RECEIVERS[:2]), **failure}] * random.randint(0, 1),
        "restarts": [moment(0, 2400)] * (random.random() < 0.3),
    }


def with_units(value: Any) -> Any:
    """The test as its file has it, where all numbers are milliseconds."""
    if isinstance(value, dict):
        return {key: with_units(member) for key, member in value.items()}
    if isinstance(value, list):
        return list(map(with_units, value))
    return f"{value}ms" if isinstance(value, int) else value


class Prompt(SimReceiver):
    """A service that answers at once, as those of a test do."""

    def __init__(self, whom: str, kind: str, node: WholeNode) -> None:
        super().__init__(whom, lambda: 0, Random(0))
        self.spacing_s = 0
        """It refuses a message that follows the last one sooner."""
        self._taken_s = 0.0
        self._kind = kind
        self._node = node

    async def take(self, _node: int, body: bytes) -> int:
        if self.mode == "fails":
            return 503
        if self._node.now_s < self._taken_s + self.spacing_s:
            return 429
        self._taken_s = self._node.now_s
        message = json.loads(body)
        if self._kind == "slack" and message["attachments"][0]["title"] == "Notice":
            return 200  # A notice takes a permit, and is no message of a group.
        firing, resolved = names_in(self._kind, message)
        self._node.got.append(Message(self.name, firing, resolved, self._node.now_s - BEGIN_S))
        return 200


class SlackLike(Client):
    """Gives the answers of the services the body and the header that Slack's have."""

    async def request(self, *arguments: Any, **keywords: Any) -> Answer:
        status = (await super().request(*arguments, **keywords)).status
        return Answer(status, b"ok", {"retry-after": "1"} if status == 429 else {})


class WholeNode(Nodes):
    """Plays a test."""

    def __init__(
        self, config: dict[str, Any], extra: dict[str, Any], test: dict[str, Any], kinds: dict[str, str]
    ) -> None:
        self._kinds = kinds
        hosts = " ".join(f"{name}-{n}" for name in RECEIVERS for n in range(2))
        super().__init__(json.dumps(config), receivers=hosts, extra=json.dumps(extra))
        self.nodes[0].clients = lambda process: (SlackLike(0, self.receivers, process), None)
        self.got: list[Message] = []
        self.has_refused = False
        self._test = test

    def _receiver(self, name: str) -> SimReceiver:
        kind = self._kinds[name[:-2]]
        return Prompt(f"{name[:-2]}/{kind}[{name[-1]}]", kind, self)

    def play(self) -> None:
        for at_ms, step in sorted(self._steps(), key=itemgetter(0)):
            if at_ms < DURATION_S * 1000:
                self.until(BEGIN_S + at_ms / 1000)
                step()
        self.until(BEGIN_S + DURATION_S)

    def _steps(self) -> Iterator[tuple[int, Callable[[], object]]]:
        test = self._test
        for alert in test["alerts"]:
            for at_ms in range(alert["from"], alert.get("to", DURATION_S * 1000), 60_000):
                yield at_ms, partial(self._report, alert, 240)
            if "to" in alert:
                yield from self._resolutions(alert)
        for silence in test["silences"]:
            from_s, for_s = silence["from"] / 1000, (silence["to"] - silence["from"]) / 1000
            yield 0, partial(self.silence, *silence["matchers"], from_s=from_s, for_s=for_s)
        for wish in test["acknowledgements"]:
            yield wish["at"], partial(self._acknowledge, wish)
        for failure in test["failing"]:
            for host in (f"{failure['receiver']}-{n}" for n in range(2)):
                yield failure["from"], partial(setattr, self.receivers[host], "mode", "fails")
                yield failure["to"], partial(setattr, self.receivers[host], "mode", "well")
        for at_ms in test["restarts"]:
            yield at_ms, partial(self._restart, at_ms)

    def _resolutions(self, alert: dict[str, Any]) -> Iterator[tuple[int, Callable[[], object]]]:
        """Prometheus reports a resolution for 15 minutes, unless the alert fires again."""
        same = (other for other in self._test["alerts"] if other["labels"] == alert["labels"])
        until_ms = min(
            [alert["to"] + 900_000, *(other["from"] for other in same if other["from"] > alert["to"])]
        )
        for at_ms in range(alert["to"], until_ms, 60_000):
            yield at_ms, partial(self._report, alert, (alert["to"] - at_ms) / 1000)

    def _report(self, alert: dict[str, Any], ends_in_s: float) -> None:
        self.post(alert["labels"], ends_in_s=ends_in_s, began_s=self.now_s - BEGIN_S - alert["from"] / 1000)

    def _acknowledge(self, wish: dict[str, Any]) -> None:
        body = {"createdBy": "ada", "atMost": f"{wish['at_most']}ms"}
        status, answer = self.request("POST", f"/acknowledgements?filter={quote(wish['matchers'][0])}", body)
        self.has_refused = status != 200 or not answer

    def _restart(self, at_ms: int) -> None:
        node = self.nodes[0]
        self.loop.at(self.loop.now_us, node.stop, node.start)
        self.pass_s(0.001)
        while not node.serving:
            self.pass_s(0.01)
        for alert in self._test["alerts"]:
            if alert["from"] <= at_ms < alert.get("to", at_ms + 1):
                self._report(alert, 240)


def result_of(
    config: object, extra: object, test: dict[str, Any], notified: object, folder: Path
) -> ConfigTestResult:
    head = {"name": "it", "start": format_nano(Time(START_NS + BEGIN_S * NS)), "duration": f"{DURATION_S}s"}
    tests = {
        "config": "am.yml",
        "extra": "x.yml",
        "tests": [head | with_units(test) | {"notified": notified}],
    }
    for name, content in (("am.yml", config), ("x.yml", extra), ("t.yml", tests)):
        (folder / name).write_text(json.dumps(content))
    loaded, (read,) = read_tests(str(folder / "t.yml"))
    with closing(Messages(loaded)) as messages:
        return run_test(read, loaded, messages)


@pytest.mark.parametrize(("seed", "kinds"), list(zip(SEEDS, cycle([WEBHOOKS, SERVICES]))))
def test_a_test_sees_what_a_whole_node_sends(seed: int, kinds: dict[str, str], tmp_path: Path) -> None:
    random = Random(seed)
    (config, extra), test = random_config(random, kinds), random_test(random)
    with WholeNode(config, extra, test, kinds) as node:
        node.play()
    slack_s = 12 if test["failing"] else 1
    receivers = sorted({message.whom for message in node.got})
    notified = [
        {
            "receiver": whom,
            "status": "firing" if first.firing else "resolved",
            "by": f"{round(first.at_s) + slack_s}s",
        }
        for whom in receivers
        for first in [next(message for message in node.got if message.whom == whom)]
    ]
    result = result_of(config, extra, test, notified, tmp_path)

    seen = sorted(
        Message(
            sent.whom,
            *(sorted(name_of(labels) for labels in alerts) for alerts in (sent.firing, sent.resolved)),
            sent.at_ns / NS,
        )
        for sent in result.sent
    )
    assert seen == [
        message._replace(at_s=pytest.approx(message.at_s, abs=slack_s)) for message in sorted(node.got)
    ]
    assert bool(result.problems) == node.has_refused, result.problems


@pytest.mark.parametrize(("count", "by_s"), [(5, 10), (30, 25), (30, 45), (100, 60)])
def test_a_test_warns_just_if_a_slack_that_keeps_its_pace_gets_the_messages_too_late(
    count: int, by_s: int, tmp_path: Path
) -> None:
    config = {
        "route": {"receiver": "chat", "group_by": ["id"], "group_wait": "1s"},
        "receivers": [{"name": "chat", "slack_configs": [integration("slack", "chat-0")]}],
    }
    alerts = [{"labels": {"alertname": "A", "id": str(number)}, "from": 0} for number in range(count)]
    test = {"alerts": alerts, "silences": [], "acknowledgements": [], "failing": [], "restarts": []}
    with WholeNode(config, {}, test, SERVICES) as node:
        node.receivers["chat-0"].spacing_s = 1
        node.play()
    assert len(node.got) == count
    result = result_of(config, {}, test, [{"receiver": "chat", "by": f"{by_s}s", "count": count}], tmp_path)
    assert result.problems == []
    assert bool(result.warnings) == (node.got[-1].at_s > by_s), node.got[-1]
