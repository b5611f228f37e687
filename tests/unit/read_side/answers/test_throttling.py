"""What a service throttles is queued in every answer, until it takes nothing for two minutes, or not that for ten."""

import asyncio
import math

import pytest

from amfast.client.answers import Answer
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: chat, group_by: [i], group_wait: 1s, group_interval: 40s}
receivers: [{name: chat, %s}]
"""
TOO_MANY = Answer(429, b"slow down", {})
WITH_TIME = Answer(429, b"slow down", {"retry-after": "2"})
WITH_LONG_TIME = Answer(429, b"slow down", {"retry-after": "15"})
WEBHOOK = "webhook_configs: [{url: 'http://chat/'}]"
SLACK = "slack_configs: [{api_url: 'http://chat/'}]"
PAGERDUTY = "pagerduty_configs: [{routing_key: k, url: 'http://chat/'}]"
WAYS = {
    "webhook": (WEBHOOK, TOO_MANY),
    "webhook with a time": (WEBHOOK, WITH_TIME),
    "webhook with a long time": (WEBHOOK, WITH_LONG_TIME),
    "slack": (SLACK, WITH_TIME),
    "slack with a long time": (SLACK, WITH_LONG_TIME),
    "pagerduty": (PAGERDUTY, TOO_MANY),
    "pagerduty's API 1": (PAGERDUTY.replace("routing", "service"), Answer(403, b"", {})),
    "opsgenie": ("opsgenie_configs: [{api_key: k, api_url: 'http://chat/'}]", WITH_TIME),
    "telegram": (
        "telegram_configs: [{bot_token: t, chat_id: 1, api_url: 'http://chat'}]",
        Answer(429, b'{"ok": false, "error_code": 429, "parameters": {"retry_after": 2}}', {}),
    ),
    "discord": ("discord_configs: [{webhook_url: 'http://chat/'}]", Answer(429, b'{"retry_after": 1.5}', {})),
    "teams": (
        "msteams_configs: [{webhook_url: 'http://chat/'}]",
        Answer(
            200,
            b"Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429",
            {},
        ),
    ),
}


class Service:
    """Takes a message every few seconds, and refuses the others. Without a refusal, it does not answer them."""

    def __init__(self, monkeypatch, refusal, every_s=3.0):
        self.refusal, self.every_s = refusal, every_s
        self.taken_s = [0.0]
        self.refused = 0
        monkeypatch.setattr("tests.sim.contract.receiver.Client.request", self.request)

    async def request(self, *what, **more):
        await asyncio.sleep(0.1 if self.refusal else math.inf)
        if (now_s := asyncio.get_running_loop().time()) < self.taken_s[-1] + self.every_s:
            self.refused += 1
            return self.refusal
        self.taken_s.append(now_s)
        is_telegram = "sendMessage" in str((what, more))
        return Answer(200, b'{"ok": true, "result": {"chat": {}}}' if is_telegram else b"ok", {})


def storm(nodes, count):
    nodes.post(*({"alertname": "Down", "i": str(number)} for number in range(count)))


def saying_failing(nodes, node=0):
    """The answers of a node that speak of a failure."""
    rows, (fold, *_) = (
        nodes.get(f"alerts/groups/summary?incidents=true&limit=100&fold={fold}", node)["groups"]
        for fold in ("false", "true")
    )
    integrations = [each for receiver in nodes.get("receivers", node) for each in receiver["integrations"]]
    (metric,) = (f for f in nodes.nodes[node].app._coordinator.metrics() if "failing_seconds" in f.name)
    _, explained = nodes.explain("i=~.*", node=node, limit=2)
    places = {
        "rows": any(row["stage"] == "undelivered" for row in rows),
        "fold": fold["stage"] == "undelivered",
        "receivers": any(
            "failingSince" in each or (each["lastNotifyAttemptError"] and "throttled" not in each)
            for each in integrations
        ),
        "health check": nodes.get("cluster", node)["health"] == "failing",
        "metric": bool(metric.samples),
        "explain": "fail" in str([alert["sentences"] for alert in explained]),
    }
    return {place for place, says_so in places.items() if says_so}


EVERYWHERE = {"rows", "fold", "receivers", "health check", "metric", "explain"}


@pytest.mark.parametrize(("way", "count"), [*((way, 1) for way in WAYS), ("slack", 3)])
def test_a_service_that_takes_a_message_now_and_then_is_not_failing(monkeypatch, way, count):
    integration, refusal = WAYS[way]
    service = Service(monkeypatch, refusal, every_s=12)
    with Nodes(CONFIG % integration, count, "chat") as nodes:
        storm(nodes, 16)
        for turn in range(14):
            nodes.pass_s(10.7)
            assert saying_failing(nodes, turn % count) == set(), nodes.now_s
        health = nodes.get("cluster")
    assert health["warnings"][0]["kind"] == "backlog"
    assert "fail" not in str(health["warnings"])
    assert service.refused > 3 < len(service.taken_s)


@pytest.mark.parametrize(("way", "count"), [("webhook", 1), ("slack with a long time", 1), ("pagerduty", 3)])
def test_a_service_that_takes_nothing_for_two_minutes_is_failing_until_it_does(monkeypatch, way, count):
    integration, refusal = WAYS[way]
    service = Service(monkeypatch, refusal, every_s=math.inf)
    with Nodes(CONFIG % integration, count, "chat") as nodes:
        storm(nodes, 6)
        nodes.pass_s(115)
        assert saying_failing(nodes) == set()
        nodes.pass_s(15)
        assert [saying_failing(nodes, node) for node in range(count)] == [EVERYWHERE] * count
        nodes.restart(0)
        nodes.pass_s(1)
        assert "health check" in saying_failing(nodes)
        service.every_s = 10
        nodes.pass_s(50)
        assert saying_failing(nodes) == set()


@pytest.mark.parametrize("refusal", [Answer(500, b"", {}), Answer(401, b"", {}), None])
def test_another_error_after_throttling_is_a_failure_at_once_and_after_a_kill(monkeypatch, refusal):
    service = Service(monkeypatch, WITH_TIME, every_s=math.inf)
    with Nodes(CONFIG % WEBHOOK, 1, "chat") as nodes:
        storm(nodes, 1)
        nodes.pass_s(10)
        assert saying_failing(nodes) == set()
        service.refusal = refusal
        nodes.pass_s(25)
        assert saying_failing(nodes) >= EVERYWHERE - {"explain"}
        service.refusal = WITH_TIME
        nodes.crash(0)
        nodes.start(0)
        assert saying_failing(nodes) >= {"receivers", "health check", "metric"}


def test_a_receiver_is_not_failing_while_its_service_takes_the_messages_of_another(monkeypatch):
    Service(monkeypatch, WITH_LONG_TIME, every_s=12)
    config = (CONFIG % f"{WEBHOOK}}}, {{name: last, {WEBHOOK}").replace(
        "40s", "40s, routes: [{matchers: [i=last], receiver: last}]"
    )
    with Nodes(config, 1, "chat") as nodes:
        nodes.post(*({"alertname": "Down", "i": str(number), "severity": "critical"} for number in range(20)))
        nodes.pass_s(2)
        nodes.post({"alertname": "Down", "i": "last"})
        nodes.pass_s(140)
        assert saying_failing(nodes) == set()


def total(nodes, name):
    coordinator = nodes.nodes[0].app._coordinator
    families = [*coordinator.metrics(), *coordinator._parts.context.counts.metrics()]
    return sum(value for family in families if family.name == name for _, value in family.samples)


def recorded(nodes, event):
    return [entry for entry in nodes.get("history?limit=500")["entries"] if entry["event"] == event]


@pytest.mark.parametrize(
    ("integration", "what"),
    [(PAGERDUTY, "page"), (WEBHOOK, "page"), (PAGERDUTY, "ended page"), (PAGERDUTY, "resolution")],
)
def test_a_message_that_alone_is_throttled_waits_for_ten_minutes_and_has_then_failed(
    monkeypatch, tmp_path, integration, what
):
    async def request(*asked, **more):
        return TOO_MANY if starved in str((asked, more)) else Answer(202, b"", {})

    starved = "nothing" if what == "resolution" else "starved"
    monkeypatch.setattr("tests.sim.contract.receiver.Client.request", request)
    with Nodes(CONFIG % integration, 1, "chat").with_histories(tmp_path) as nodes:
        nodes.post({"i": "starved"}, ends_in_s=9000 if what == "page" else 20)
        nodes.pass_s(5)
        starved = "starved"
        for minute in range(1, 15):
            nodes.post({"i": str(minute)})
            nodes.pass_s(60)
            health = nodes.get("cluster")
            if 2 <= minute < 10:
                assert "backlog" in [warning["kind"] for warning in health["warnings"]], minute
                assert total(nodes, "amfast_notifications_waiting") == 1
                assert not health["problems"] + recorded(nodes, "failed")
            elif minute > 11:
                assert ["429" in problem["text"] for problem in health["problems"]] == [True], minute
                assert total(nodes, "amfast_integration_failing_seconds") > 120
                assert recorded(nodes, "failed")
        assert total(nodes, "alertmanager_notifications_failed_total") > 0
        if what == "page":
            assert saying_failing(nodes) >= EVERYWHERE - {"fold", "explain"}
            assert "waits in line" not in str(nodes.explain("i=starved", step_s=0.05)[1][0]["sentences"])
        starved = "nothing"
        nodes.pass_s(90)
        assert nodes.get("cluster")["health"] == "ok"
        assert total(nodes, "amfast_notifications_waiting") == 0


def test_the_history_has_the_wait_of_a_throttled_message_and_no_failure(monkeypatch, tmp_path):
    Service(monkeypatch, TOO_MANY, every_s=12)
    with Nodes(CONFIG % WEBHOOK, 1, "chat").with_histories(tmp_path) as nodes:
        storm(nodes, 8)
        nodes.pass_s(300)
        assert (len(recorded(nodes, "notified")), recorded(nodes, "failed")) == (8, [])
        told = [str(alert["sentences"]) for alert in nodes.explain("i=~.*", limit=8, step_s=0.05)[1]]
    assert "fail" not in str(told)
    assert sum("waited in line" in sentences for sentences in told) >= 6


@pytest.mark.parametrize("pause_s", ["2", "150", "900"])
def test_the_history_has_the_failure_of_a_service_that_took_nothing_for_two_minutes(
    monkeypatch, tmp_path, pause_s
):
    service = Service(monkeypatch, Answer(429, b"slow down", {"retry-after": pause_s}), every_s=math.inf)
    with Nodes(CONFIG % SLACK, 1, "chat").with_histories(tmp_path) as nodes:
        storm(nodes, 1)
        nodes.pass_s(115)
        assert recorded(nodes, "failed") == []
        nodes.pass_s(15)
        service.every_s = 0
        nodes.pass_s(45)
        assert {"429" in entry["error"] for entry in recorded(nodes, "failed")} == {True}


@pytest.mark.parametrize(("silenced_at_s", "failure_count"), [(180, 1), (20, 0)])
def test_a_silence_does_not_hide_from_the_history_that_a_throttled_page_had_failed(
    monkeypatch, tmp_path, silenced_at_s, failure_count
):
    pause_s = str(silenced_at_s + 30)
    Service(monkeypatch, Answer(429, b"slow down", {"retry-after": pause_s}), every_s=math.inf)
    with Nodes(CONFIG.replace("40s", "5m") % SLACK, 1, "chat").with_histories(tmp_path) as nodes:
        storm(nodes, 1)
        nodes.pass_s(silenced_at_s)
        nodes.silence("i=0", for_s=9000)
        nodes.pass_s(400)
        assert [entry["firing"] for entry in recorded(nodes, "failed")] == [1] * failure_count
