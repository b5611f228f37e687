"""The summary lists each problem once and tells its story, in whole nodes on virtual time."""

import random
from typing import Any

import pytest

from amfast.model.timestamp import NS, parse_rfc3339
from tests.support.nodes import Nodes

NAMES = "db web lead chat sms log"
CONFIG = """
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 10s
  group_interval: 1m
  routes:
  - {matchers: [logged=each], receiver: log, group_by: ['...'], continue: true}
  - {matchers: [logged=together], receiver: log, group_by: [logged], continue: true}
  - {matchers: [severity=critical, team=db], receiver: db, continue: true}
  - {matchers: [severity=critical, team=web], receiver: web, continue: true}
  - {matchers: [severity=critical], receiver: lead, continue: true}
  - {matchers: [team=db]}
  - {matchers: [team=web]}
receivers:
""" + "".join(f"- {{name: {name}, webhook_configs: [{{url: 'http://{name}/'}}]}}\n" for name in NAMES.split())
EXTRA = "receivers: {lead: {min_age: 5m}, web: {fallback: sms, fallback_after: 1m}}\n"


def alert(name: str, team: str = "db", severity: str = "critical", **labels: str) -> dict[str, str]:
    return {"alertname": name, "team": team, "severity": severity, **labels}


def summary(nodes: Nodes, query: str = "", node: int = 0) -> Any:
    return nodes.get(f"alerts/groups/summary?incidents=true&{query}", node)


def rows(nodes: Nodes, query: str = "", node: int = 0) -> list[Any]:
    return summary(nodes, query, node)["groups"]


def story(row: Any) -> dict[str, Any]:
    return {receiver["name"]: receiver for receiver in row["receivers"]}


@pytest.mark.parametrize("logged", ["never", "each", "together"])
def test_each_alert_is_in_one_row_however_many_receivers_get_it(logged: str) -> None:
    choose = random.Random(1).choice
    alerts = [
        alert(
            choose("ABCDEFGH"),
            choose(["db", "web"]),
            choose(["critical", "warning"]),
            pod=str(pod),
            logged=logged,
        )
        for pod in range(40)
    ]
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(*alerts)
        answer = summary(nodes)
        assert answer["total"]["groups"] == len({(labels["alertname"], labels["team"]) for labels in alerts})
        assert sum(row["alerts"]["active"] for row in answer["groups"]) == 40


def test_a_row_tells_of_all_receivers_by_whichever_group_it_is_asked_for() -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Down"))
        nodes.pass_s(20)
        nodes.post(alert("Down", pod="later"))
        (row,) = rows(nodes)
        told = [
            (receiver["name"], "notifiedAt" in receiver, receiver["lacks"]) for receiver in row["receivers"]
        ]
        assert row["routedBy"] == {"severity": ["critical"], "team": ["db"]}
        assert told == [("db", True, 1), ("lead", False, 2), ("chat", True, 1)]
        for query in ("receiver=chat", f"id={story(row)['lead']['groups'][0]}"):
            assert [other["receivers"] for other in rows(nodes, query)] == [row["receivers"]]


@pytest.mark.parametrize("pods", [1, 30])
def test_teams_that_share_an_escalation_receiver_escalate_each_at_the_time_that_their_row_gives(
    pods: int,
) -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        for team in ("db", "web"):
            nodes.post(*(alert("Down", team, pod=str(pod)) for pod in range(pods)))
            nodes.pass_s(100)
        times_ns = sorted(parse_rfc3339(story(row)["lead"]["escalatesAt"]).ns for row in rows(nodes))
        for escalated, at_ns in enumerate(times_ns):
            nodes.pass_s((at_ns - nodes.nodes[0].now_ns()) / NS - 2)
            assert [row["stage"] for row in rows(nodes)].count("escalated") == escalated
            nodes.pass_s(4)
            assert [row["stage"] for row in rows(nodes)].count("escalated") == escalated + 1


@pytest.mark.parametrize(("mode", "after_s"), [("fails", 12), ("hangs", 23)])
def test_every_node_says_what_has_not_arrived_before_its_own_turn(mode: Any, after_s: int) -> None:
    with Nodes(CONFIG, 3, NAMES, EXTRA) as nodes:
        nodes.post(alert("Earlier", "web"))
        nodes.pass_s(55)
        nodes.receivers["web"].mode = mode
        nodes.post(alert("Down", "web"))
        for seconds in (after_s, *[7] * 15):
            nodes.pass_s(seconds)
            for node in range(3):
                assert [row["stage"] for row in rows(nodes, node=node)] == ["undelivered", "unacknowledged"]
        assert [story(rows(nodes, node=node)[0])["web"]["fallback"]["name"] for node in range(3)] == [
            "sms"
        ] * 3
        nodes.receivers["web"].mode = "well"
        nodes.pass_s(100)
        assert {row["stage"] for node in range(3) for row in rows(nodes, node=node)} == {"unacknowledged"}


def test_rows_go_by_severity_and_then_by_trouble_on_pages_of_any_length() -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Escalated"), alert("Taken"), alert("Silenced"))
        nodes.pass_s(320)
        nodes.request("POST", "/acknowledgements?filter=alertname=Taken", {"createdBy": "ada"})
        nodes.silence("alertname=Silenced", for_s=3600)
        nodes.receivers["web"].mode = "fails"
        nodes.post(alert("Warning", severity="warning"), alert("Critical"), alert("Lost", "web"))
        nodes.pass_s(20)
        order = ["Lost", "Escalated", "Critical", "Taken", "Warning", "Silenced"]
        assert [row["labels"]["alertname"] for row in rows(nodes)] == order
        assert "notifiedAt" in story(rows(nodes)[3])["lead"]
        cursor = ""
        for name in order:
            page = summary(nodes, f"limit=1&after={cursor}")
            assert page["groups"][0]["labels"]["alertname"] == name
            cursor = page["next"]
        assert cursor is None


def test_a_heartbeat_is_no_problem_but_an_alert_that_only_counts_as_a_sign_of_life_is() -> None:
    expect = """expect:
- {name: backup, matchers: [alertname=Backup, team=db], within: 1h}
- {name: any, matchers: [team=db], within: 1h}
"""
    with Nodes(CONFIG, 1, NAMES, EXTRA + expect) as nodes:
        nodes.post(alert("Watchdog"), alert("Backup"), alert("Backup", "web"), alert("Down"))
        total = summary(nodes)["total"]
        assert (total["groups"], total["alerts"]["active"], total["heartbeats"]) == (2, 2, 2)
        (heartbeat,) = rows(nodes, "heartbeats=true&search=Watchdog")
        assert rows(nodes, f"id={heartbeat['id']}") == [heartbeat]
        assert nodes.get("alerts/groups/summary")["total"]["alerts"]["active"] == 4


def test_a_further_group_in_a_known_outage_is_undelivered_at_once_at_every_node() -> None:
    with Nodes(CONFIG, 2, NAMES, EXTRA) as nodes:
        nodes.receivers["chat"].mode = "fails"
        nodes.post(alert("Earlier", severity="warning"))
        nodes.pass_s(35)
        nodes.post(alert("Later", severity="warning"))
        for seconds, stage in ((9, "unacknowledged"), (2, "undelivered")):
            nodes.pass_s(seconds)
            assert [rows(nodes, "search=Later", node)[0]["stage"] for node in range(2)] == [stage] * 2
        (waiting,) = story(rows(nodes, "search=Later", 1)[0])["chat"]["undelivered"]
        assert waiting["reason"].startswith("it has failed for another group: ")


def test_a_refused_group_stays_undelivered_at_every_node_when_another_one_arrives() -> None:
    with Nodes(CONFIG, 3, NAMES, EXTRA) as nodes:
        take = nodes.receivers["chat"].take

        async def refuse_one_group(node: int, body: bytes) -> int:
            return 400 if b"Refused" in body else await take(node, body)

        nodes.receivers["chat"].take = refuse_one_group
        nodes.post(alert("Refused", severity="warning"))
        nodes.pass_s(3)
        nodes.post(alert("Taken", severity="warning"))
        nodes.pass_s(8)
        for _ in range(40):
            nodes.pass_s(4)
            for node in range(3):
                assert [row["stage"] for row in rows(nodes, node=node)] == ["undelivered", "unacknowledged"]


def test_a_channel_for_all_teams_has_a_row_only_for_what_no_pager_gets() -> None:
    config = CONFIG.replace("  - {matchers: [team=db]}\n  - {matchers: [team=web]}", "  - {receiver: chat}")
    with Nodes(config, 1, NAMES, EXTRA) as nodes:
        nodes.post(
            alert("Full"), alert("Full", "web"), alert("Full", "ops", "info"), alert("Full", severity="info")
        )
        listed = rows(nodes)
        assert [(row["commonLabels"]["severity"], row["alerts"]["active"]) for row in listed] == [
            ("critical", 1),
            ("critical", 1),
            ("info", 2),
        ]
        assert listed[2]["routedBy"] == {"severity": ["info"], "team": ["db", "ops"]}
        target = "&without=".join([f"/acknowledgements?id={listed[2]['id']}", *listed[2]["without"]])
        _, (made,) = nodes.request("POST", target, {"createdBy": "ada"})
        assert (made["alerts"], sum(made["leftOut"].values())) == (2, 0)
        nodes.request("POST", f"/acknowledgements?id={listed[0]['id']}", {"createdBy": "bob"})
        assert [ended["createdBy"] for ended in nodes.request("DELETE", target)[1]] == ["ada"]


def test_a_row_keeps_count_of_what_was_acknowledged_before_it_was_sent() -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Down", pod="sent"))
        nodes.pass_s(20)
        nodes.post(alert("Down", pod="later"))
        assert nodes.request("POST", "/acknowledgements?filter=team%3Ddb", {"createdBy": "ada"})[0] == 200
        nodes.pass_s(200)
        unsent = {name: told.get("unsent") for name, told in story(rows(nodes)[0]).items()}
        assert unsent == {"db": {"webhook[0]": 1}, "chat": {"webhook[0]": 1}, "lead": None}


def test_a_row_of_the_default_route_names_the_labels_by_which_other_routes_have_left_it() -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Down", "ops", "warning", pod="a"))
        assert rows(nodes)[0]["routedBy"] == {"severity": ["warning"], "team": ["ops"]}


def test_a_part_of_a_group_names_also_the_values_that_no_route_tells_apart() -> None:
    config = CONFIG.replace("  - {matchers: [team=db]}\n  - {matchers: [team=web]}", "  - {receiver: chat}")
    with Nodes(config, 1, NAMES, EXTRA) as nodes:
        nodes.post(*(alert("Full", severity=severity) for severity in ("critical", "warning", "info")))
        assert rows(nodes)[1]["routedBy"] == {"severity": ["info", "warning"], "team": ["db"]}


def stages_in_the_first_turn(nodes: Nodes) -> set[str]:
    """Wait until any node has failed, and give the stages at all nodes while the others still wait for their turn."""
    for _ in range(200):
        nodes.pass_s(2)
        if any(row["stage"] == "undelivered" for node in range(2) for row in rows(nodes, "", node)):
            break
    nodes.pass_s(2)
    return {row["stage"] for node in range(2) for row in rows(nodes, "", node)}


def test_a_failed_page_at_a_deadline_is_undelivered_at_every_node() -> None:
    with Nodes(CONFIG, 2, NAMES) as nodes:
        nodes.post(alert("Down"))
        nodes.pass_s(40)
        nodes.request("POST", "/acknowledgements?filter=team%3Ddb", {"createdBy": "ada", "atMost": "1m"})
        nodes.receivers["db"].mode = "fails"
        assert stages_in_the_first_turn(nodes) == {"undelivered"}


def test_a_failed_repeat_to_a_shared_receiver_is_undelivered_in_the_rows_of_all_teams() -> None:
    with Nodes(CONFIG.replace("group_wait", "repeat_interval: 2m\n  group_wait"), 2, NAMES) as nodes:
        nodes.post(alert("Down"), alert("Down", "web"))
        nodes.pass_s(40)
        nodes.receivers["lead"].mode = "fails"
        assert stages_in_the_first_turn(nodes) == {"undelivered"}


@pytest.mark.parametrize("event", ["gap", "new matchers"])
def test_an_acknowledged_alert_that_the_log_no_longer_lists_does_not_count_as_unsent(event: str) -> None:
    with Nodes(CONFIG.replace("{url", "{send_resolved: false, url"), 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Down"))
        nodes.pass_s(400)
        nodes.request("POST", "/acknowledgements?filter=team%3Ddb", {"createdBy": "ada"})
        if event == "gap":
            nodes.post(alert("Down"), ends_in_s=0)
            nodes.pass_s(130)
            nodes.post(alert("Down"))
        else:
            nodes.config = nodes.config.replace("team=db", "team=~db|dba")
            nodes.reload()
        nodes.pass_s(130)
        receivers = rows(nodes)[0]["receivers"]
        assert [told.get("unsent") for told in receivers] == [None] * 3
        assert ["notifiedEarlier" in told for told in receivers] == [event == "gap"] * 3


def test_a_recovered_host_of_other_routes_is_not_acknowledged_with_a_row() -> None:
    config = CONFIG.replace("severity=critical, team=web", "host=web1")
    with Nodes(config, 1, NAMES) as nodes:
        nodes.post(*(alert("Down", host=host) for host in ("db1", "db2", "web1")))
        nodes.pass_s(40)
        nodes.post(*(alert("Down", host=host) for host in ("db2", "web1")), ends_in_s=0)
        nodes.pass_s(70)
        target = f"/acknowledgements?id={rows(nodes)[0]['id']}&recovered=true"
        _, (answer,) = nodes.request("POST", target, {"createdBy": "ada"})
        assert 'host=~"db1|db2"' in answer["matchers"]


def test_an_alert_stays_unsent_when_its_pager_works_again() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        pager = nodes.receivers["db"]
        working, pager.mode = pager.mode, "fails"
        nodes.post(alert("Down"))
        nodes.pass_s(20)
        nodes.request("POST", "/acknowledgements?filter=team%3Ddb", {"createdBy": "ada"})
        pager.mode = working
        nodes.post(alert("Other"))
        nodes.pass_s(200)
        assert story(rows(nodes, "search=Down")[0])["db"]["unsent"] == {"webhook[0]": 1}


@pytest.mark.parametrize(("gap_s", "is_same_episode"), [(100, True), (400, False)])
def test_a_relapse_says_that_its_episode_has_escalated_before(gap_s: int, is_same_episode: bool) -> None:
    with Nodes(CONFIG, 1, NAMES, EXTRA) as nodes:
        nodes.post(alert("Down"))
        nodes.pass_s(400)
        nodes.post(alert("Down"), ends_in_s=0)
        nodes.pass_s(gap_s)
        nodes.post(alert("Down"))
        assert ("notifiedEarlier" in story(rows(nodes)[0])["lead"]) == is_same_episode
        assert (rows(nodes)[0]["stage"] == "escalated") == is_same_episode
