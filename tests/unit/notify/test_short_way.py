"""Plain flushes are decided without a task and without the rules, and come to what the long way would."""

import cProfile
import json
import re
from collections import Counter
from pathlib import Path
from random import Random

import pytest

from amfast.dispatch import flush_timers
from amfast.dispatch.group import Group
from amfast.notify.decision import rules
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending import delivery
from amfast.runtime.slices import STEP_ITEMS
from tests.support.escalation import got
from tests.support.nodes import Nodes
from tests.support.seed import SEED
from tests.support.virtual import run_virtual

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 10s
  group_interval: 60s
  repeat_interval: 10m
  routes: [{matchers: [alertname=Hours], mute_time_intervals: [pause]}]
receivers:
- name: page
  webhook_configs: [{url: "http://page/"}, {url: "http://chat/", send_resolved: false}]
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [zone=east]}]
time_intervals: [{name: pause, time_intervals: [{times: [{start_time: "08:05", end_time: "08:10"}]}]}]
"""
FALLBACK = "receivers: {page: {fallback: sms}}"
OUTAGE = {"alertname": "Outage"}


def hosts(names: str, zone: str = "west", alertname: str = "Down") -> list[dict[str, str]]:
    return [{"alertname": alertname, "host": name, "zone": zone} for name in names]


def cluster(size: int = 1, extra: str = "") -> Nodes:
    return Nodes(CONFIG, size, "page chat sms", extra).with_equal_delays()


@pytest.fixture
def ways(monkeypatch) -> Counter[str]:
    """Counts the flushes that take the long way, the tasks of flushes, and the decisions of the rules."""
    counts: Counter[str] = Counter()

    def counting(name, function):
        def count(*arguments):
            counts[name] += 1
            return function(*arguments)

        return count

    monkeypatch.setattr(Group, "_take_long_way", counting("long", Group._take_long_way))
    monkeypatch.setattr(Group, "_in_task", counting("tasks", Group._in_task))
    monkeypatch.setattr(delivery, "decide", counting("rules", delivery.decide))
    return counts


@pytest.mark.parametrize(
    ("extra", "size"), [("", 3), (FALLBACK, 1)], ids=["without a fallback", "with a fallback"]
)
def test_only_a_flush_that_sends_has_a_task_in_a_group_that_grows_shrinks_repeats_and_ends(ways, size, extra):
    with cluster(size, extra) as nodes:
        for alerts, ends_in_s, pass_s in (("ab", 9999, 180), ("c", 9999, 180), ("a", 0, 720), ("bc", 0, 120)):
            nodes.post(*hosts(alerts), ends_in_s=ends_in_s)
            nodes.pass_s(pass_s)
        assert [counts for _, *counts in got(nodes, "page")] == [[2, 0], [3, 0], [2, 1], [2, 0], [0, 2]]
        assert [counts for _, *counts in got(nodes, "chat")] == [[2, 0], [3, 0], [2, 0]]
        # The channel's repeat lacks an alert of whose end it never hears, and each node asks the rules about that once.
        assert ways == {"rules": size, "tasks": len({sent.time_us // 10**6 for sent in nodes.notified})}


def test_groups_that_are_partly_or_wholly_muted_take_the_short_way(ways):
    with cluster() as nodes:
        nodes.silence("host=a", for_s=3600)
        nodes.post(OUTAGE, *hosts("ab"), *hosts("xyz", "east"), *hosts("q", alertname="Hours"))
        nodes.pass_s(560)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0], [1, 0]]
        assert (ways["long"], ways["rules"]) == (0, 0)


def test_a_group_that_is_too_large_for_one_step_takes_the_long_way_and_is_still_predicted(ways):
    with cluster() as nodes:
        nodes.post(*({"alertname": "Down", "host": str(number)} for number in range(STEP_ITEMS + 1)))
        nodes.pass_s(100)
        assert got(nodes, "page") == [(40, STEP_ITEMS + 1, 0)]
        assert ways == {"long": 2, "tasks": 2}


def test_a_flush_that_sends_nothing_makes_no_named_tuple():
    """Python code makes each, at several times the cost of a ``Struct``."""
    groups = 100
    with cluster() as nodes:
        nodes.post(*({"alertname": f"Down{number}"} for number in range(groups)))
        nodes.pass_s(20)
        with cProfile.Profile() as profile:
            nodes.pass_s(60)
    calls: Counter[str] = Counter()
    for entry in profile.getstats():
        calls[entry.code if isinstance(entry.code, str) else entry.code.co_qualname] += entry.callcount
    assert calls["Group._take_short_way"] == groups
    assert sum(count for name, count in calls.items() if "method __new__ of type" in name) < groups


def test_the_metrics_count_the_flushes_and_decisions_of_each_way():
    with cluster() as nodes:
        nodes.post(*hosts("a"), *({"alertname": "Many", "host": str(host)} for host in range(STEP_ITEMS + 1)))
        nodes.pass_s(80)
        assert nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ops"})[0] == 200
        nodes.pass_s(60)
        counts = {family.name: dict(family.samples) for family in nodes.nodes[0].app._counts.metrics()}
        assert counts["amfast_flushes_total"] == {("short",): 2, ("long",): 4}
        assert counts["amfast_decisions_total"] == {("prediction",): 10, ("rules",): 2}


def test_an_acknowledgement_sends_only_its_own_group_to_the_rules(ways):
    with cluster() as nodes:
        nodes.silence("alertname=Other", "host=a", for_s=3600)
        nodes.post(*hosts("a"), *hosts("ab", alertname="Other"))
        nodes.pass_s(20)
        assert (
            nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ops"})[0] == 200
        )
        nodes.pass_s(60)
        assert ways["long"] == 1


def company() -> Nodes:
    """Three nodes with the files of ``examples/company``, and a webhook in place of each service."""
    readme = (Path(__file__).parents[3] / "examples/company/README.md").read_text()
    files = dict(re.findall(r"(?s)```yaml\n# (\S+)\n(.*?)```", readme))

    def as_webhook(receiver: re.Match[str]) -> str:
        has_resolutions = "slack" not in receiver[0] and "send_resolved: false" not in receiver[0]
        webhook = {"url": f"http://{receiver[1]}/", "send_resolved": has_resolutions}
        return "- " + json.dumps({"name": receiver[1], "webhook_configs": [webhook]})

    config = re.sub(r"- \{name: ([\w-]+),.*", as_webhook, files["alertmanager.yml"])
    return Nodes(config, 3, "sre db web chat sms dead-mans-switch", files["amfast.yml"])


def test_nearly_all_flushes_of_the_example_company_are_plain():
    random = Random(SEED)
    watchdogs = [{"alertname": "Watchdog", "cluster": name} for name in ("eu-1", "us-1")]
    alerts = [
        {"alertname": name, "severity": severity, "team": team, "cluster": "eu-1", "host": host}
        for name, severity in (("Down", "critical"), ("Slow", "warning"), ("Full", "warning"))
        for team in ("db", "web", "mobile")
        for host in "abc"
    ]
    with company() as nodes:
        for minute in range(120):
            nodes.post(*watchdogs, ends_in_s=240)
            nodes.post(random.choice(alerts), ends_in_s=random.randrange(600, 3600))
            if minute % 30 == 20:
                nodes.silence(f"team={random.choice(['db', 'web'])}", "host=a", for_s=1200)
            nodes.pass_s(60)
        assert {sent.receiver for sent in nodes.notified} == {"sre", "db", "web", "chat", "dead-mans-switch"}
        for counts in (node.app._counts for node in nodes.nodes):
            assert counts.long_flushes < 0.02 * counts.short_flushes
            assert counts.decisions_of_rules < 0.05 * counts.decisions


def test_a_follower_sends_an_alert_that_has_ended_in_its_wait_if_the_leader_is_dead(ways):
    with cluster(2) as nodes:
        nodes.post(*hosts("a"))
        nodes.pass_s(9.9)
        nodes.crash(0)
        nodes.pass_s(2)
        assert not ways["tasks"]
        nodes.post(*hosts("a"), ends_in_s=0, only=1)
        nodes.pass_s(120)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0], [0, 1]]


@pytest.mark.parametrize("interruption", ["reload", "restart"])
def test_a_wait_without_a_task_is_not_lost_when_the_groups_are_halted(interruption):
    with cluster(2) as nodes:
        nodes.post(*hosts("a"))
        nodes.pass_s(9.9)
        nodes.crash(0)
        nodes.pass_s(2)
        nodes.reload() if interruption == "reload" else nodes.restart(1)
        nodes.pass_s(40)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0]]


def test_a_defect_on_the_short_way_is_logged_and_the_next_flush_notifies(monkeypatch):
    with cluster() as nodes:
        nodes.post(*hosts("a"))
        with monkeypatch.context() as patch:
            patch.setattr(Pipeline, "_deliver", lambda *_: 1 / 0)
            nodes.pass_s(20)
        assert "Flush failed" in nodes._defects.lines.pop()
        nodes.pass_s(60)
        assert got(nodes, "page") == [(100, 1, 0)]


def test_the_tests_fail_if_a_rule_is_added_that_the_short_way_does_not_know(monkeypatch, predictions):
    def hold_b(case):
        return case.without(case.alerts.hashes[1:])

    monkeypatch.setattr(rules, "CHOICE", (*rules.CHOICE, hold_b))
    with cluster() as nodes:
        nodes.post(*hosts("ab"))
        nodes.pass_s(20)
    assert len(predictions.disagreements) == 2
    predictions.disagreements.clear()


def muted_for_two_flushes(nodes: Nodes, change: str) -> None:
    """Have x, y and z muted by one cause, which goes at second 130."""
    nodes.post(*hosts("xyz", "east"))
    if change == "the silence ends":
        nodes.silence("zone=east", for_s=100)
    elif change == "the silence is expired":
        silence_id = nodes.silence("zone=east", for_s=9999)
    else:
        nodes.post(OUTAGE, ends_in_s=100 if change == "the source runs out" else 9999)
    nodes.until(130)
    (group,) = (group for group in nodes.nodes[0].app.groups() if group.labels != OUTAGE)
    assert group.silenced.positions + group.inhibited.positions == [0, 1, 2]
    if change == "the silence is expired":
        nodes.expire(silence_id)
    elif change == "the source is resolved":
        nodes.post(OUTAGE, ends_in_s=0)


@pytest.mark.parametrize(
    "change", ["the silence ends", "the silence is expired", "the source runs out", "the source is resolved"]
)
def test_a_remembered_mute_ends_with_its_cause(change):
    with cluster() as nodes:
        muted_for_two_flushes(nodes, change)
        nodes.until(200)
        assert got(nodes, "page") == [(160, 3, 0)]


def test_a_remembered_mute_does_not_cover_the_alert_that_takes_the_position_of_a_muted_one():
    with cluster() as nodes:
        nodes.silence("zone=east", for_s=9999)
        nodes.post(*hosts("xyz", "east"))
        nodes.until(130)
        nodes.post(*hosts("a"))
        nodes.until(200)
        assert got(nodes, "page") == [(160, 1, 0)]


def test_a_pending_silence_begins_although_nothing_has_changed():
    with cluster() as nodes:
        nodes.silence("zone=east", from_s=300, for_s=9999)
        nodes.post(*hosts("xyz", "east"))
        nodes.until(1000)
        assert got(nodes, "page") == [(40, 3, 0)]


def test_flushes_without_a_task_let_other_work_run_when_they_have_used_their_time(monkeypatch):
    async def main(clock):
        order, used_us, monotonic_us = [], [0], clock.monotonic_us
        monkeypatch.setattr(clock, "monotonic_us", lambda: monotonic_us() + used_us[0])

        class Slow:
            due_us = None

            def tick(self):
                used_us[0] += flush_timers.BUDGET_US // 2
                order.append("flush")
                clock.call_later(0, lambda: order.append("other"))

        timers = flush_timers.FlushTimers(clock, 50)
        for _ in range(20):
            timers.put(clock.monotonic_us(), Slow())
        await clock.sleep(1)
        assert order.count("flush") == 20
        assert order.index("other") <= 4

    run_virtual(main)
