"""Near the limit of its memory a node refuses new alerts of a flood, and pages all others on time."""

import json
import logging

import pytest

from amfast.memory import FEW_TARGETS
from amfast.memory.flush_gate import FlushGate
from amfast.memory.groups import GroupCosts
from tests.support.nodes import Nodes
from tests.support.small_memory import MIB, SmallMachines

CONFIG = """
route:
  receiver: chat
  group_by: [%s]
  group_wait: 5s
  group_interval: 1m
  routes: [{matchers: [team=db], receiver: page, group_by: [alertname]}]
receivers:
- {name: chat, webhook_configs: [{url: 'http://chat/', send_resolved: true}]}
- {name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}
"""
FLOOD = 12_000
SHAPES = {
    "one name": lambda number: {"alertname": "Slow", "path": f"/{number}", "severity": "warning"},
    "critical": lambda number: {"alertname": "Slow", "path": f"/{number}", "severity": "critical"},
    "no name": lambda number: {"path": f"/{number}"},
    "a name each": lambda number: {"alertname": f"Slow{number}", "path": f"/{number}"},
    "names in turns": lambda number: {"alertname": f"Slow{number % 60}", "path": f"/{number}"},
    "name after name": lambda number: {"alertname": f"Slow{number // 100}", "path": f"/{number}"},
    "long labels": lambda number: {"alertname": "Slow", "path": f"/{number}" * 200},
}
slow = SHAPES["one name"]


@pytest.fixture(autouse=True)
def machines(monkeypatch):
    machines = SmallMachines(monkeypatch)
    yield machines
    assert not machines.would_have_killed


def started(group_by="alertname", nodes=1):
    return Nodes(CONFIG % group_by, nodes, "chat page")


def flood(nodes, shape=slow, numbers=range(FLOOD), **how):
    for first in range(0, len(numbers), 500):
        nodes.post(*map(shape, numbers[first : first + 500]), **{"ends_in_s": 240} | how)


def held(nodes, index=0):
    return {
        int(path[1:].partition("/")[0])
        for stored in nodes.nodes[index].app.store
        if (path := stored.labels.get("path"))
    }


def messages(nodes, receiver):
    return [message for message in nodes.notified if message.receiver == receiver]


def assert_others_are_paged(nodes, **how):
    before = len(messages(nodes, "page"))
    nodes.post(
        {"alertname": f"Down{before}", "team": "db", "severity": "critical"},
        {"alertname": f"Full{before}", "team": "db", "severity": "warning"},
        **how,
    )
    nodes.pass_s(5.5)
    assert len(messages(nodes, "page")) == before + 2


@pytest.mark.parametrize(
    ("shape", "group_by"),
    [
        *((shape, "alertname") for shape in SHAPES if shape not in ("a name each", "long labels")),
        *((shape, "path") for shape in ("a name each", "long labels")),
    ],
)
def test_a_flood_of_any_shape_is_cut_short_and_other_alerts_are_paged(shape, group_by):
    with started(group_by) as nodes:
        flood(nodes, SHAPES[shape])
        assert 500 < len(held(nodes)) < FLOOD
        assert_others_are_paged(nodes)
        nodes.pass_s(40)
        assert sum(len(message.firing) for message in messages(nodes, "chat")) == len(held(nodes))


def test_a_flood_with_new_label_names_for_each_alert_leaves_room_for_critical_ones():
    with started() as nodes:
        flood(nodes, lambda number: {"alertname": f"Slow{number}", f"path{number}": "x"})
        assert len(nodes.nodes[0].app.store) < FLOOD
        nodes.post({"alertname": "Down", "team": "db", "severity": "critical"})
        nodes.pass_s(5.5)
        assert len(messages(nodes, "page")) == 1


def test_nothing_is_refused_while_a_fifth_of_the_memory_is_free(machines):
    with Nodes("{route: {receiver: nobody}, receivers: [{name: nobody}]}") as nodes:
        flood(nodes, numbers=range(6000))
        nodes.pass_s(10)
        assert len(held(nodes)) == 6000
        assert machines.peak_bytes > 0.78 * machines.limit_bytes
        assert nodes.get("cluster")["problems"] == []


def test_a_second_outage_and_the_critical_alerts_of_the_floods_own_name_are_taken():
    with started() as nodes:
        flood(nodes)
        before = len(nodes.nodes[0].app.store)
        nodes.post(*({"alertname": "DiskFull", "instance": f"{host}"} for host in range(500)))
        nodes.post(
            *({"alertname": "Slow", "instance": f"{host}", "severity": "critical"} for host in range(500))
        )
        assert len(nodes.nodes[0].app.store) == before + 1000


def test_critical_alerts_are_refused_later_than_warnings():
    counts = []
    for shape in ("one name", "critical"):
        with started() as nodes:
            flood(nodes, SHAPES[shape])
            counts.append(len(held(nodes)))
    assert counts[0] + 100 < counts[1] < FLOOD


def test_alerts_that_the_node_holds_are_prolonged_and_resolved_during_a_flood():
    with started() as nodes:
        for _ in range(4):
            flood(nodes)
            nodes.pass_s(120)
        assert [message.resolved for message in messages(nodes, "chat") if message.resolved] == []
        nodes.post(slow(0), slow(FLOOD - 1), ends_in_s=0)
        nodes.pass_s(61)
        assert len(messages(nodes, "chat")[-1].resolved) == 1


def test_annotations_that_keep_growing_cannot_fill_the_node_and_their_alerts_still_resolve():
    def post(nodes, size, **more):
        alerts = [{"labels": slow(n), "annotations": {"dump": f"{n:04}" * size}, **more} for n in range(1000)]
        for first in range(0, 1000, 20):
            assert nodes.request("POST", "/alerts", alerts[first : first + 20])[0] == 200

    with started() as nodes:
        for size in (1, 500, 5000):
            post(nodes, size)
            nodes.pass_s(10)
        assert len(held(nodes)) == 1000
        post(nodes, 6000, endsAt="2001-01-01T00:00:00Z")
        assert all(stored.ends_at_ns < nodes.nodes[0].now_ns() for stored in nodes.nodes[0].app.store)


@pytest.mark.parametrize("flooded", [0, 1])
def test_the_group_is_not_called_resolved_while_refused_alerts_fire(flooded):
    with started(nodes=2) as nodes:
        flood(nodes, only=flooded)
        nodes.pass_s(30)
        taken = sorted(held(nodes, flooded))
        assert held(nodes, 1 - flooded) == set(taken)
        flood(nodes, numbers=taken, ends_in_s=0, only=flooded)
        nodes.pass_s(100)
        assert all(message.firing for message in messages(nodes, "chat"))
        for _ in range(3):
            flood(nodes, numbers=range(FLOOD - 1000, FLOOD), only=flooded)
            nodes.pass_s(90)
        assert all(message.firing for message in messages(nodes, "chat"))
        assert len(messages(nodes, "chat")[-1].firing) == 1000


def test_the_resolution_comes_when_the_refused_alerts_have_run_out():
    with started() as nodes:
        flood(nodes)
        nodes.pass_s(10)
        flood(nodes, ends_in_s=0)
        nodes.pass_s(225)
        assert len(messages(nodes, "chat")) == 1
        nodes.pass_s(10)
        assert not messages(nodes, "chat")[-1].firing


def test_resolved_alerts_make_room_for_refused_ones():
    with started() as nodes:
        flood(nodes)
        nodes.pass_s(10)
        flood(nodes, numbers=range(2500), ends_in_s=0)
        nodes.pass_s(80)
        flood(nodes, numbers=range(FLOOD - 2000, FLOOD))
        assert held(nodes) >= set(range(FLOOD - 2000, FLOOD))


def test_the_log_the_health_check_a_metric_and_explain_name_the_flood_and_the_remedy(caplog):
    with started(nodes=2) as nodes, caplog.at_level(logging.ERROR):
        flood(nodes, only=0)
        (line,) = [record.attrs for record in caplog.records if "Memory is short" in record.message]
        assert line["flood"] == 'alertname="Slow"'
        assert "more than the 20 MiB of its cgroup" in line["remedy"]
        health = nodes.get("cluster", node=1)
        (problem,) = health["problems"]
        assert problem["kind"] == "flood"
        assert problem["text"].startswith(
            'at node0: memory is short, so new alerts with alertname="Slow" are refused'
        )
        assert problem["text"].endswith(line["remedy"])
        assert health["warnings"] == []
        families = {family.name: family for family in nodes.nodes[0].app._memory.metrics()}
        assert families["amfast_flood_refused_alerts_total"].samples == [
            (("Slow",), FLOOD - len(held(nodes)))
        ]
        assert "would be again" in json.dumps(
            nodes.get("explain?filter=alertname=Slow&filter=path=/x", node=1)
        )

        nodes.pass_s(3600)
        assert nodes.get("cluster")["problems"] == []
        for name, is_named in (("Slow", True), ("Slower", False)):
            answer = nodes.get(f"explain?filter=alertname={name}&filter=path=/{FLOOD - 1}", node=1)
            assert ("It may have been refused for lack of memory" in json.dumps(answer)) == is_named


def test_a_start_on_a_folder_that_does_not_fit_keeps_the_other_alerts(machines):
    machines.has_guard = False
    with started("alertname") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        flood(nodes)
        nodes.post({"alertname": "Earlier", "team": "db"})
        machines.has_guard = True
        nodes.restart(0)
        nodes.pass_s(20)
        assert 300 < len(held(nodes)) < FLOOD
        assert len(messages(nodes, "page")) == 1
        assert_others_are_paged(nodes)
        nodes.receivers["chat"].mode = "well"
        nodes.pass_s(130)
        assert sum(len(message.firing) for message in messages(nodes, "chat")) == len(held(nodes))


def test_a_node_at_its_limit_keeps_all_its_alerts_through_a_reload_and_a_restart():
    with started("path") as nodes:
        flood(nodes)
        nodes.pass_s(10)
        before = held(nodes)
        nodes.reload()
        nodes.pass_s(10)
        assert held(nodes) == before
        nodes.restart(0)
        nodes.pass_s(10)
        assert held(nodes) == before


def test_a_reload_that_gives_each_alert_a_group_sheds_the_flood_alone():
    with started() as nodes:
        flood(nodes)
        nodes.post({"alertname": "Earlier", "path": "/99999"})
        before = held(nodes)
        nodes.config = CONFIG % "path"
        nodes.reload()
        assert_others_are_paged(nodes)
        assert 99999 in held(nodes)
        assert held(nodes) < before


def test_a_limit_that_is_lowered_counts_at_once(machines):
    machines.limit_bytes = 1000 * MIB
    with started() as nodes:
        flood(nodes, numbers=range(3000))
        machines.limit_bytes = 20 * MIB
        nodes.pass_s(3)
        flood(nodes)
        assert len(held(nodes)) < FLOOD


def test_flushes_of_a_flood_wait_for_each_other_and_another_group_of_their_route_passes_them():
    with started("path") as nodes:
        chat = nodes.receivers["chat"]
        chat.mode = "refuses"
        flood(nodes, ends_in_s=1000)
        nodes.pass_s(40)
        nodes.post({"alertname": "Other", "path": "/99999"})
        nodes.pass_s(5.5)
        groups = list(nodes.nodes[0].app.groups())
        assert not all(group.is_flushing for group in groups)
        assert groups[-1].is_flushing
        assert any("wait for their flush" in warning["text"] for warning in nodes.get("cluster")["warnings"])
        nodes.reload()
        chat.mode = "well"
        nodes.pass_s(15)
        assert len(messages(nodes, "chat")) == len(held(nodes))


def test_many_small_alerts_of_many_rules_are_taken_during_a_flood(machines):
    machines.limit_bytes = 64 * MIB
    with started() as nodes:
        flood(nodes, numbers=range(60_000))
        before = len(nodes.nodes[0].app.store)
        assert before < 60_000
        for rule in range(50):
            nodes.post(*({"alertname": f"Rule{rule}", f"label{rule % 25}": f"{host}"} for host in range(30)))
        assert len(nodes.nodes[0].app.store) == before + 1500


@pytest.mark.parametrize("shape", ["names in turns", "name after name", "a name each"])
def test_a_flood_of_many_names_leaves_room_for_a_second_outage(shape):
    with started() as nodes:
        flood(nodes, SHAPES[shape])
        before = len(nodes.nodes[0].app.store)
        nodes.post(*({"alertname": "DiskFull", "instance": f"{host}"} for host in range(150)))
        assert len(nodes.nodes[0].app.store) == before + 150


def test_requests_that_hang_cannot_fill_the_node(machines):
    machines.limit_bytes, machines.attempt_bytes = 64 * MIB, 35_000
    with started("path") as nodes:
        nodes.receivers["chat"].mode = "hangs"
        flood(nodes, numbers=range(2000))
        nodes.pass_s(20)
        assert_others_are_paged(nodes)
        assert machines.peak_bytes > 48 * MIB


def test_the_inhibition_rules_remember_few_targets_of_a_flood_and_still_inhibit(machines):
    machines.limit_bytes = 48 * MIB
    rules = "inhibit_rules: [{source_matchers: [team=db], target_matchers: [alertname=Slow], equal: [path]}]"
    with Nodes(CONFIG % "alertname" + rules, 1, "chat page") as nodes:
        nodes.post({"alertname": "Down", "team": "db", "path": "/7"})
        flood(nodes, numbers=range(40_000))
        nodes.pass_s(10)
        assert len(messages(nodes, "chat")[0].firing) == len(held(nodes)) - 1 > 2 * FEW_TARGETS
        (equal,) = nodes.nodes[0].app._queries.mutes.inhibitor._equals
        assert len(equal.targets) <= FEW_TARGETS


def test_the_floods_name_is_still_paged_for_another_team(machines):
    machines.limit_bytes = 32 * MIB
    with started() as nodes:
        flood(
            nodes, lambda number: slow(number) | {"team": "shop", "host": f"{number // 300}"}, range(20_000)
        )
        assert len(held(nodes)) < 15_000
        nodes.post(*(slow(number) | {"team": "db", "host": "db1"} for number in range(100)))
        nodes.pass_s(5.5)
        assert [len(message.firing) for message in messages(nodes, "page")] == [100]


def test_a_node_that_is_beyond_all_lines_keeps_its_alerts_at_a_reload_and_takes_an_outage(machines):
    with started() as nodes:
        flood(nodes)
        nodes.pass_s(10)
        before = held(nodes)
        machines.limit_bytes = machines.peak_bytes + MIB // 2
        nodes.pass_s(3)
        nodes.reload()
        nodes.post(*({"alertname": "Down", "team": "db", "instance": f"{host}"} for host in range(100)))
        nodes.pass_s(5.5)
        assert held(nodes) == before
        assert [len(message.firing) for message in messages(nodes, "page")] == [100]


def test_ten_routes_that_take_the_same_alerts_all_hear_at_once_of_what_the_node_has_taken(machines):
    machines.limit_bytes = 64 * MIB
    routes = [{"matchers": [f"path!={route}"], "continue": True} for route in range(10)]
    receivers = [{"name": "chat", "webhook_configs": [{"url": "http://chat/"}]}]
    config = json.dumps({"route": {"receiver": "chat", "routes": routes}, "receivers": receivers})
    with Nodes(config, 1, "chat") as nodes:
        flood(nodes, numbers=range(9000))
        nodes.pass_s(31)
        assert len(held(nodes)) > 6500
        assert [len(message.firing) for message in messages(nodes, "chat")] == [len(held(nodes))] * 10


def test_a_large_outage_is_paged_on_time_although_no_estimate_of_it_fits(machines):
    machines.limit_bytes = 96 * MIB
    with started("host") as nodes:
        nodes.receivers["chat"].mode = "hangs"
        flood(
            nodes, lambda number: slow(number) | {"host": f"{number % 500}"}, range(100_000), ends_in_s=1000
        )
        nodes.pass_s(10)
        machines.limit_bytes = machines.peak_bytes + 2 * MIB
        nodes.pass_s(3)
        pod = {"alertname": "PodDown", "team": "db", "severity": "critical"}
        flood(nodes, lambda number: pod | {"pod": f"{number}"}, range(2000))
        nodes.pass_s(5.5)
        assert [len(message.firing) for message in messages(nodes, "page")] == [2000]


@pytest.mark.parametrize("groups", [5, 220], ids=["large", "small"])
def test_another_alert_in_a_group_of_the_flood_does_not_wait_with_it(machines, groups):
    machines.limit_bytes = 48 * MIB
    with with_pager_and_dead_chat("service") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        flood(nodes, lambda number: slow(number) | {"service": f"{number % groups}"}, range(50_000))
        nodes.post(*({"alertname": "Down", "service": f"{service}"} for service in range(groups)))
        nodes.pass_s(6)
        assert len(held(nodes)) < 50_000
        assert len(messages(nodes, "page")) == groups


def test_flushes_that_wait_for_a_dead_chat_count_as_measured_and_hold_up_no_other_while_memory_is_free(
    machines,
):
    machines.limit_bytes = 48 * MIB
    with with_pager_and_dead_chat("...") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        flood(nodes, lambda number: {"alertname": f"Rule{number % 20}", "host": f"{number}"}, range(1800))
        nodes.pass_s(15)
        assert len(messages(nodes, "page")) == 1800


def test_far_from_the_limit_the_guard_looks_at_no_group(machines, monkeypatch):
    machines.limit_bytes = 8000 * MIB
    monkeypatch.delattr(GroupCosts, "survey")
    monkeypatch.delattr(FlushGate, "lets_begin")
    with started("path") as nodes:
        flood(nodes, numbers=range(3000))
        nodes.pass_s(20)
        assert len(messages(nodes, "chat")) == 3000


def test_a_guard_that_cannot_measure_says_that_it_is_off(machines, caplog):
    machines.can_measure = False
    with started() as nodes:
        assert "The memory guard is off" in caplog.text
        assert_others_are_paged(nodes)


def test_a_log_that_does_not_fit_is_read_in_part_and_other_receivers_keep_their_entries(machines):
    machines.has_guard = False
    with started("path") as nodes:
        flood(nodes, ends_in_s=1000)
        nodes.pass_s(10)
        nodes.post({"alertname": "Earlier", "team": "db"})
        nodes.pass_s(10)
        machines.has_guard = True
        nodes.restart(0)
        nodes.pass_s(70)
        assert nodes.nodes[0].app.nflog.count_entries() < 0.75 * FLOOD
        assert len(messages(nodes, "page")) == 1
        assert_others_are_paged(nodes)


def test_a_flood_whose_alerts_come_and_go_leaves_no_log_that_fills_the_node():
    with started("path") as nodes:
        for wave in range(8):
            flood(nodes, numbers=range(750 * wave, 750 * wave + 750), ends_in_s=30)
            nodes.pass_s(90)
        assert len(messages(nodes, "chat")) > 2 * 3750
        assert nodes.nodes[0].app.nflog.count_entries() < 3750


@pytest.mark.parametrize(("limit_mib", "is_whole"), [(1000, True), (96, False)])
def test_a_payload_lists_all_alerts_if_it_can_and_takes_no_room_from_them(machines, limit_mib, is_whole):
    machines.limit_bytes = limit_mib * MIB
    payload = {"alerts": "{{ .Alerts | toJson }}", "groupKey": "all", "notification_reason": "new"}
    receivers = [{"name": "chat", "webhook_configs": [{"url": "http://chat/", "payload": payload}]}]
    with Nodes(json.dumps({"route": {"receiver": "chat"}, "receivers": receivers}), 1, "chat") as nodes:
        flood(nodes, lambda number: slow(number) | {"query": "x" * 300}, range(7000))
        nodes.pass_s(35)
        assert len(held(nodes)) == 7000
        (message,) = messages(nodes, "chat")
        assert 1000 < len(message.firing) <= 7000
        assert (len(message.firing) == 7000) == is_whole


def with_pager_and_dead_chat(*group_by):
    receivers = [{"name": "team", "webhook_configs": [{"url": "http://page/"}, {"url": "http://chat/"}]}]
    route = {"receiver": "team", "group_by": group_by, "group_wait": "5s"}
    return Nodes(json.dumps({"route": route, "receivers": receivers}), 1, "chat page")


def test_a_second_outage_reaches_the_pager_while_the_floods_flushes_wait_for_a_dead_chat(machines):
    machines.limit_bytes = 48 * MIB
    with with_pager_and_dead_chat("...") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        flood(nodes, ends_in_s=1000)
        nodes.pass_s(10)
        before = len(nodes.nodes[0].app.store)
        for first in range(0, 1000, 50):
            hosts = range(first, first + 50)
            nodes.post(*({"alertname": "Down", "host": f"{host}", "severity": "warning"} for host in hosts))
        taken = len(nodes.nodes[0].app.store) - before
        nodes.pass_s(6)
        assert sum("Down" in message.group for message in messages(nodes, "page")) == taken > 90


def test_a_large_group_of_a_second_outage_passes_the_large_groups_of_a_flood(machines):
    machines.limit_bytes = 48 * MIB
    with with_pager_and_dead_chat("alertname", "service") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        text = {"text": "x" * 400}
        flood(nodes, lambda number: slow(number) | text | {"service": f"{number // 50}"}, range(25_000))
        nodes.pass_s(20)
        nodes.post(
            *({"alertname": "Down", "host": f"{host}", "severity": "critical"} | text for host in range(40))
        )
        nodes.pass_s(6)
        assert [len(message.firing) for message in messages(nodes, "page") if "Down" in message.group] == [40]


def test_the_floods_name_in_another_namespace_does_not_wait_behind_it(machines):
    machines.limit_bytes = 48 * MIB
    with with_pager_and_dead_chat("...") as nodes:
        nodes.receivers["chat"].mode = "refuses"
        flood(nodes, lambda number: slow(number) | {"namespace": "shop"}, ends_in_s=1000)
        nodes.pass_s(10)
        flood(nodes, lambda number: slow(number) | {"namespace": "bank"}, range(150))
        nodes.pass_s(6)
        assert sum("bank" in message.group for message in messages(nodes, "page")) == 150


def test_a_silenced_alert_among_the_refused_ones_does_not_have_the_group_called_resolved():
    with started() as nodes:
        nodes.silence("path=/0", for_s=3600)
        flood(nodes, numbers=range(1, FLOOD), ends_in_s=1000)
        taken = sorted(held(nodes))
        for minute in range(8):
            flood(nodes, numbers=taken, ends_in_s=240 if minute < 6 else 0)
            nodes.post(slow(0), *map(slow, range(FLOOD, FLOOD + 200)), ends_in_s=240)
            nodes.pass_s(120)
        assert all(message.firing for message in messages(nodes, "chat"))


def test_a_silenced_flood_holds_back_no_resolution_of_another_alert_in_its_group():
    with started("namespace") as nodes:
        nodes.silence("alertname=Slow", for_s=3600)
        nodes.post({"alertname": "Down"})
        flood(nodes)
        nodes.pass_s(10)
        nodes.post({"alertname": "Down"}, ends_in_s=0)
        nodes.pass_s(60)
        assert [len(message.firing) for message in messages(nodes, "chat")] == [1, 0]
