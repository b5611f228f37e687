"""What the summary says of a group's notifications and hosts, in whole nodes on virtual time."""

import gc
import random
from typing import Any

import pytest

from amfast.model.timestamp import NS, parse_rfc3339
from amfast.notify.escalation.stage import MinAgeStage
from amfast.notify.log.nflog import NotificationLog
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 10s
  group_interval: 1m
  routes: [{matchers: [severity=page], continue: true}, {matchers: [severity=page], receiver: lead}]
receivers:
- {name: page, webhook_configs: [{url: "http://page/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
"""
DOWN = {"alertname": "HostDown", "instance": "db1"}
ESCALATING = "receivers: {lead: {min_age: 15m}}"
ACKNOWLEDGEMENTS = "/acknowledgements?filter=alertname=HostDown"


def groups(nodes: Nodes, query: str = "", node: int = 0) -> list[Any]:
    return nodes.get(f"alerts/groups/summary?limit=100&{query}", node)["groups"]


@pytest.mark.parametrize(("mode", "reason"), [("fails", "503"), ("hangs", "no answer")])
def test_every_group_is_marked_at_every_node_until_its_notification_arrives(mode: Any, reason: str) -> None:
    with Nodes(CONFIG, 2, "page lead") as nodes:
        nodes.post(DOWN)
        nodes.pass_s(50)
        nodes.receivers["page"].mode = mode
        nodes.post(*({"alertname": f"New{number}"} for number in range(40)))
        for seconds in (45, 70, 70):
            nodes.pass_s(seconds)
            for node in range(2):
                marks = {
                    one["labels"]["alertname"]: one.get("undelivered") for one in groups(nodes, node=node)
                }
                assert marks.pop("HostDown") is None
                assert None not in marks.values()
                assert any(reason in mark[0]["reason"] for mark in marks.values()), marks
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(200)
        assert not any("undelivered" in one for node in range(2) for one in groups(nodes, node=node))


def test_a_group_that_is_silenced_has_nothing_left_to_deliver() -> None:
    with Nodes(CONFIG, 1, "page lead") as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(DOWN)
        nodes.pass_s(20)
        assert groups(nodes)[0]["undelivered"][0]["integration"] == "webhook[0]"
        nodes.silence("alertname=HostDown", for_s=3600)
        nodes.pass_s(130)
        assert "undelivered" not in groups(nodes)[0]


@pytest.mark.parametrize("is_taken_back", [False, True])
def test_a_group_escalates_at_the_time_that_the_summary_gives(is_taken_back: bool) -> None:
    with Nodes(CONFIG, 1, "page lead", ESCALATING) as nodes:
        nodes.post(DOWN | {"severity": "page"})
        if is_taken_back:
            nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
            nodes.pass_s(200)
            assert groups(nodes, "receiver=lead")[0]["escalation"] == {"minAge": "15m", "at": None}
            nodes.request("DELETE", ACKNOWLEDGEMENTS)
        times = []
        for seconds in (1, 100):  # before and after the next flush
            nodes.pass_s(seconds)
            times.append(parse_rfc3339(groups(nodes, "receiver=lead")[0]["escalation"]["at"]).ns)
        assert abs(times[0] - times[1]) < NS
        assert "escalation" not in groups(nodes, "receiver=page")[0]
        nodes.pass_s((times[0] - nodes.nodes[0].now_ns()) / NS - 2)
        assert "lead" not in {one.receiver for one in nodes.notified}
        nodes.pass_s(14)
        assert "lead" in {one.receiver for one in nodes.notified}
        assert "escalation" not in groups(nodes, "receiver=lead")[0]


def hosts(first: int, count: int, **labels: str) -> list[dict[str, str]]:
    return [DOWN | {"severity": "page", "instance": f"db{first + n}"} | labels for n in range(count)]


@pytest.mark.parametrize("seed", range(3))
def test_a_large_group_with_mixed_mutes_escalates_at_the_time_that_the_summary_gives(seed: int) -> None:
    rng = random.Random(seed)
    config = CONFIG + "inhibit_rules: [{source_matchers: [alertname=Rack], target_matchers: [wave=w0]}]"
    with Nodes(config, 1, "page lead", ESCALATING) as nodes:
        nodes.until(200)
        for wave in range(5):
            nodes.post(*hosts(wave * 10, 10, wave=f"w{wave}"), began_s=rng.choice([0, 7200]))
            if wave < 4 and rng.random() < 0.7:
                nodes.silence(f"wave=w{wave}", from_s=rng.choice([0, 100, 600]), for_s=rng.uniform(70, 900))
            nodes.pass_s(rng.uniform(35, 120))
        if seed % 2:
            nodes.post({"alertname": "Rack"})
        at_ns = parse_rfc3339(groups(nodes, "receiver=lead")[0]["escalation"]["at"]).ns
        nodes.until((at_ns - START_NS) / NS + 1)
        (escalated_us,) = [sent.time_us for sent in nodes.notified if sent.receiver == "lead"]
        assert abs(START_NS + escalated_us * 1000 - at_ns) < NS / 10


def test_the_summary_waits_with_a_large_group_for_the_alerts_that_follow_closely() -> None:
    with Nodes(CONFIG, 1, "page lead", ESCALATING) as nodes:
        for wave in range(3):
            nodes.until(200 + wave * 20)
            nodes.post(*hosts(wave * 10, 10))
        at_ns = parse_rfc3339(groups(nodes, "receiver=lead")[0]["escalation"]["at"]).ns
        assert (at_ns - START_NS) // NS == 220 + 900


def test_the_summary_forecasts_only_its_page_with_few_alerts_and_only_after_a_change(monkeypatch) -> None:
    sizes, run_stage = [], MinAgeStage.run

    async def counting(stage, view):
        sizes.append(len(view.flush.alerts))
        await run_stage(stage, view)

    monkeypatch.setattr(MinAgeStage, "run", counting)
    with Nodes(CONFIG, 1, "page lead", ESCALATING) as nodes:
        for name in "ABC":
            nodes.post(*hosts(0, 300, alertname=name))
        nodes.get("alerts/groups/summary?receiver=lead&limit=1")
        assert sizes == [1, 1], "the first flush, and the one that escalates"
        nodes.get("alerts/groups/summary?limit=1&receiver=lead&silenced=true")
        assert sizes == [1, 1]


@pytest.mark.parametrize("path", ["alerts/groups/summary", "explain?filter=a=b&at=2027-01-16T00:00:00Z"])
def test_a_forecast_leaves_no_copy_of_the_log_to_the_cycle_collector(path: str) -> None:
    def count_logs() -> int:
        return sum(type(thing) is NotificationLog for thing in gc.get_objects())

    with Nodes(CONFIG, 1, "page lead", ESCALATING) as nodes:
        nodes.post(*hosts(0, 1))
        gc.disable()
        try:
            before = count_logs()
            nodes.get(path)
            assert count_logs() == before
        finally:
            gc.enable()


def test_a_planned_silence_moves_the_escalation_at_once() -> None:
    with Nodes(CONFIG, 1, "page lead", ESCALATING) as nodes:
        nodes.post(*hosts(0, 1))
        before = groups(nodes, "receiver=lead")[0]["escalation"]["at"]
        nodes.silence("instance=db0", from_s=300, for_s=3600)
        after = groups(nodes, "receiver=lead")[0]["escalation"]["at"]
        assert parse_rfc3339(after).ns - parse_rfc3339(before).ns >= 3600 * NS


def test_the_summary_gives_the_escalation_of_a_new_alert_beside_one_that_is_acknowledged() -> None:
    with Nodes(CONFIG, 1, "page lead", "receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post(DOWN | {"severity": "page"})
        nodes.pass_s(1000)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
        nodes.post(DOWN | {"severity": "page", "instance": "another"})
        due_ns = nodes.nodes[0].now_ns() + 900 * NS
        nodes.pass_s(400)
        assert abs(parse_rfc3339(groups(nodes, "receiver=lead")[0]["escalation"]["at"]).ns - due_ns) < NS


def test_an_acknowledged_group_keeps_its_place_and_states_select_groups() -> None:
    with Nodes(CONFIG, 1, "page lead") as nodes:
        nodes.post(DOWN | {"severity": "critical"}, {"alertname": "Mild"}, {"alertname": "Quiet"})
        nodes.silence("alertname=Quiet", for_s=3600)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})

        def names(query: str) -> list[str]:
            return [one["labels"]["alertname"] for one in groups(nodes, query)]

        assert names("") == ["HostDown", "Mild", "Quiet"]
        assert names("state=silenced&state=acknowledged") == ["HostDown", "Quiet"]
        assert nodes.request("GET", "/alerts/groups/summary?state=gone")[0] == 400


def test_a_group_names_the_hosts_of_its_active_alerts() -> None:
    with Nodes(CONFIG, 1, "page lead") as nodes:
        nodes.post(*(DOWN | {"instance": f"db{n}", "disk": f"d{n}"} for n in range(20)))
        nodes.silence('instance!~"db1[89]"', for_s=3600)
        assert groups(nodes)[0]["varying"] == {"name": "instance", "values": ["db18", "db19"]}
